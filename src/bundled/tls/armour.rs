//! PEM: bytes as text between a line that says what they are and one that ends them.

use crate::kit::Fault;
use pem::{EncodeConfig, LineEnding, Pem};

/// Text in lines of 64 characters.
pub(super) fn write(label: &str, bytes: Vec<u8>) -> String {
    let lines = EncodeConfig::new().set_line_ending(LineEnding::LF);
    pem::encode_config(&Pem::new(label, bytes), lines)
}

/// The label and the bytes of the first block of a text.
///
/// # Errors
/// Fails if there is none. The text may be a secret, so it is not quoted.
pub(super) fn read(text: &str) -> Result<(String, Vec<u8>), Fault> {
    let block = pem::parse(text).map_err(|error| {
        Fault::error(
            "There is no PEM block in the text",
            format!("It must begin with a line such as -----BEGIN CERTIFICATE-----: {error}."),
        )
    })?;
    Ok((block.tag().to_owned(), block.into_contents()))
}

/// The bytes of the first block of a text, which must have this label.
///
/// # Errors
/// Fails if there is none, or it has another label.
pub(super) fn read_labelled(label: &str, text: &str) -> Result<Vec<u8>, Fault> {
    let (found, bytes) = read(text)?;
    if found == label {
        return Ok(bytes);
    }
    Err(Fault::error(
        format!("The text holds a {found}, not a {label}"),
        "The first PEM block counts.",
    ))
}
