//! The distinguished names of subjects and issuers.

use super::key::not_made;
use crate::kit::{Fault, Field, Object, Presence};
use pravo_model::Data;
use pravo_model::hash::hex;
use std::collections::BTreeSet;
use x509_cert::attr::AttributeTypeAndValue;
use x509_cert::der::asn1::{Any, ObjectIdentifier};
use x509_cert::der::{Encode, Tag, Tagged};
use x509_cert::name::{Name, RdnSequence, RelativeDistinguishedName};

const EMAIL: ObjectIdentifier = oid("1.2.840.113549.1.9.1");

/// The attributes of a name that have a field of their own, in the order in which released plugins
/// write them: the field, the object identifier, and the short name.
const PARTS: [(&str, ObjectIdentifier, &str); 9] = [
    ("country", oid("2.5.4.6"), "C"),
    ("province", oid("2.5.4.8"), "ST"),
    ("locality", oid("2.5.4.7"), "L"),
    ("street_address", oid("2.5.4.9"), "STREET"),
    ("postal_code", oid("2.5.4.17"), "POSTALCODE"),
    ("organization", oid("2.5.4.10"), "O"),
    ("organizational_unit", oid("2.5.4.11"), "OU"),
    ("common_name", oid("2.5.4.3"), "CN"),
    ("serial_number", oid("2.5.4.5"), "SERIALNUMBER"),
];

/// The texts of a name by part, and what else it holds.
#[derive(Default)]
pub(super) struct Parts {
    texts: [Vec<String>; PARTS.len()],
    others: Vec<AttributeTypeAndValue>,
}

/// The block that says who holds a certificate.
pub(super) fn field() -> Field {
    use crate::kit::Check;
    let mut fields =
        vec![Field::text("email_address", Presence::Optional).about("An e-mail address.")];
    fields.extend(PARTS.iter().map(|(name, ..)| match *name {
        "street_address" => {
            Field::texts(name, Presence::Optional).about("The lines of a street address.")
        }
        _ => Field::text(name, Presence::Optional).about("This part of the name."),
    }));
    Field::blocks("subject", fields)
        .check(Check::AtMostItems(1))
        .replace()
        .about("Who holds the certificate.")
}

/// Returns the name that the block of a configuration gives; empty without one.
///
/// # Errors
/// Fails if a string can't be encoded.
pub(super) fn configured(planned: &Object) -> Result<Name, Fault> {
    let Some(block) = planned.list("subject").first().and_then(Object::of) else {
        return Ok(Name::default());
    };
    let mut parts = Parts::default();
    for ((name, ..), texts) in PARTS.iter().zip(&mut parts.texts) {
        let items = match block.get(name) {
            Data::List(items) => items.as_slice(),
            single => std::slice::from_ref(single),
        };
        let known = items.iter().filter_map(Data::as_str);
        texts.extend(known.filter(|text| !text.is_empty()).map(str::to_owned));
    }
    let mut name = RdnSequence::from(parts.name()?);
    if let Some(address) = block.text("email_address").filter(|text| !text.is_empty()) {
        if !address.is_ascii() {
            return Err(Fault::error(
                format!("{address:?} is not an e-mail address for a certificate"),
                "It must be ASCII.",
            ));
        }
        name.push(one(EMAIL, Any::new(Tag::Ia5String, address.as_bytes()))?);
    }
    Ok(Name::hazmat_from_rdn_sequence(name))
}

impl Parts {
    /// Takes a name apart.
    pub(super) fn of(name: &Name) -> Self {
        let mut parts = Self::default();
        for attribute in name.iter() {
            let index = PARTS.iter().position(|part| part.1 == attribute.oid);
            match (index, text(&attribute.value)) {
                (Some(index), Some(text)) => {
                    // There is one common name and one serial number; the last counts.
                    if matches!(PARTS[index].0, "common_name" | "serial_number") {
                        parts.texts[index].clear();
                    }
                    parts.texts[index].push(text);
                }
                (Some(_), None) => {}
                (None, _) => parts.others.push(attribute.clone()),
            }
        }
        parts
    }

    /// The name of the parts with a field of their own.
    ///
    /// # Errors
    /// Fails if a string can't be encoded.
    pub(super) fn name(&self) -> Result<Name, Fault> {
        let mut name = RdnSequence::default();
        for (part, texts) in PARTS.iter().zip(&self.texts) {
            let mut set = RelativeDistinguishedName::default();
            // The same text twice is one member of the set.
            for text in BTreeSet::from_iter(texts) {
                let oid = part.1;
                let value = text_value(text).map_err(not_made)?;
                set.insert(AttributeTypeAndValue { oid, value })
                    .map_err(not_made)?;
            }
            if !set.is_empty() {
                name.push(set);
            }
        }
        Ok(Name::hazmat_from_rdn_sequence(name))
    }

    /// Returns the name as people read it: the last part first.
    pub(super) fn shown(&self) -> String {
        let escaped = |part: &(&str, ObjectIdentifier, &str), texts: &Vec<String>| {
            let texts = texts
                .iter()
                .map(|text| format!("{}={}", part.2, escape(text)));
            texts.collect::<Vec<_>>().join("+")
        };
        let known = PARTS.iter().zip(&self.texts).rev();
        let known = known
            .filter(|(_, texts)| !texts.is_empty())
            .map(|(part, texts)| escaped(part, texts));
        let others = self.others.iter().rev().map(|other| {
            let rewritten = text(&other.value).and_then(|text| text_value(&text).ok());
            let value = rewritten.as_ref().unwrap_or(&other.value).to_der();
            format!("{}=#{}", other.oid, hex(&value.unwrap_or_default()))
        });
        known.chain(others).collect::<Vec<_>>().join(",")
    }
}

const fn oid(dotted: &str) -> ObjectIdentifier {
    ObjectIdentifier::new_unwrap(dotted)
}

fn one(
    oid: ObjectIdentifier,
    value: x509_cert::der::Result<Any>,
) -> Result<RelativeDistinguishedName, Fault> {
    let value = value.map_err(not_made)?;
    RelativeDistinguishedName::try_from(vec![AttributeTypeAndValue { oid, value }])
        .map_err(not_made)
}

/// A text in the narrowest form that holds it.
fn text_value(text: &str) -> x509_cert::der::Result<Any> {
    let plain = |b: u8| b.is_ascii_alphanumeric() || b" '()+,-./:=?".contains(&b);
    let tag = if text.bytes().all(plain) {
        Tag::PrintableString
    } else {
        Tag::Utf8String
    };
    Any::new(tag, text.as_bytes())
}

/// Returns the text that a value is; `None` if it is none.
fn text(value: &Any) -> Option<String> {
    let bytes = value.value();
    match value.tag() {
        Tag::PrintableString
        | Tag::Utf8String
        | Tag::Ia5String
        | Tag::NumericString
        | Tag::TeletexString => Some(String::from_utf8_lossy(bytes).into_owned()),
        Tag::BmpString => {
            let (pairs, _) = bytes.as_chunks();
            let units = pairs.iter().copied().map(u16::from_be_bytes);
            Some(String::from_utf16_lossy(&units.collect::<Vec<_>>()))
        }
        _ => None,
    }
}

/// Escapes a value as section 2.4 of RFC 4514 says. The released plugin leaves a NUL as it is.
fn escape(text: &str) -> String {
    // The backslash comes first, so that those which are added stay single.
    let mut escaped = text.to_owned();
    for sign in r#"\"+,;<>"#.chars() {
        escaped = escaped.replace(sign, &format!("\\{sign}"));
    }

    if escaped.ends_with(' ') {
        escaped.insert(escaped.len() - 1, '\\');
    }
    if escaped.starts_with([' ', '#']) {
        escaped.insert(0, '\\');
    }
    escaped
}

#[cfg(test)]
mod tests;
