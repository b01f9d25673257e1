//! Standard base64 with padding.

use base64::engine::{GeneralPurpose, GeneralPurposeConfig};
use base64::{DecodeError, Engine, alphabet};

const ENGINE: GeneralPurpose = GeneralPurpose::new(
    &alphabet::STANDARD,
    GeneralPurposeConfig::new().with_decode_allow_trailing_bits(true),
);

/// Returns the base64 text of bytes.
pub fn encode(bytes: &[u8]) -> String {
    ENGINE.encode(bytes)
}

/// Decodes base64, ignoring CR and LF. An error is the offset of a wrong byte, or of an incomplete
/// last group.
pub fn decode(text: &str) -> Result<Vec<u8>, usize> {
    let mut kept = text
        .bytes()
        .enumerate()
        .filter(|(_, byte)| !b"\r\n".contains(byte));
    let symbols = Vec::from_iter(kept.clone().map(|(_, byte)| byte));

    ENGINE.decode(&symbols).map_err(|error| {
        let index = match error {
            DecodeError::InvalidByte(index, _) => index,
            _ => symbols.len() / 4 * 4,
        };
        kept.nth(index).map_or(text.len(), |(offset, _)| offset)
    })
}
