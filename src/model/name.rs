//! Addresses as file names and object keys.

use crate::{Address, hash};

/// The maximum length in bytes of an encoded name that is not truncated.
const LONGEST: usize = 200;

/// The number of bytes that are kept of a longer name.
const KEPT: usize = 150;

/// Encodes an address as a file name without an extension. ASCII letters, digits, `.`, `_` and `-`
/// are kept. Any other character becomes `%` and four hexadecimal digits for each of its UTF-16
/// units. A name above 200 bytes is truncated and ends in a digest of the address.
pub fn encode(address: &Address) -> String {
    let mut name = String::with_capacity(address.as_str().len());
    for character in address.as_str().chars() {
        if character.is_ascii_alphanumeric() || matches!(character, '.' | '_' | '-') {
            name.push(character);
            continue;
        }
        for unit in character.encode_utf16(&mut [0; 2]) {
            name.push_str(&format!("%{unit:04X}"));
        }
    }
    if name.len() > LONGEST {
        name.truncate(KEPT);
        name.push_str("%-");
        name.push_str(&hash::sha256_hex(address.as_str().as_bytes())[..32]);
    }
    name
}

/// Decodes a file name. Returns `None` if it was truncated or is not an address. The address inside
/// the object takes precedence.
pub fn decode(name: &str) -> Option<Address> {
    let mut units = Vec::new();
    let mut rest = name;
    while let Some(character) = rest.chars().next() {
        if let Some(encoded) = rest.strip_prefix('%') {
            let digits = encoded.get(..4)?;
            units.push(u16::from_str_radix(digits, 16).ok()?);
            rest = &encoded[4..];
        } else {
            units.extend(character.encode_utf16(&mut [0; 2]).iter());
            rest = &rest[character.len_utf8()..];
        }
    }
    let address = Address::parse(&String::from_utf16(&units).ok()?).ok()?;
    (encode(&address) == name).then_some(address)
}

#[cfg(test)]
mod tests;
