//! Files of `age` for all readers: the store keys, saved plans and recovery files.

use crate::{Identity, Readers};
use age::armor::{ArmoredReader, ArmoredWriter, Format};
use std::io::{self, Read, Write};

/// Returns true if the bytes are such a file.
pub fn is_sealed(bytes: &[u8]) -> bool {
    bytes.starts_with(b"-----BEGIN AGE ENCRYPTED FILE-----")
}

pub(crate) fn seal(readers: &Readers, clear: &[u8]) -> io::Result<Vec<u8>> {
    let recipients = readers
        .0
        .iter()
        .map(|member| member.recipient.parse().map_err(io::Error::other));
    let recipients: Vec<age::pq::Recipient> = recipients.collect::<Result<_, _>>()?;
    let encryptor =
        age::Encryptor::with_recipients(recipients.iter().map(|one| one as &dyn age::Recipient));
    let armor = ArmoredWriter::wrap_output(Vec::new(), Format::AsciiArmor)?;
    let mut writer = encryptor.map_err(io::Error::other)?.wrap_output(armor)?;
    writer.write_all(clear)?;
    writer.finish()?.finish()
}

/// Decrypts such a file.
///
/// # Errors
/// Returns the rest of a sentence that begins with the file's name.
pub fn open(identity: &Identity, sealed: &[u8]) -> Result<Vec<u8>, String> {
    let decrypt = || -> Result<Vec<u8>, age::DecryptError> {
        // The unbuffered form parses the header again after every few bytes.
        let decryptor = age::Decryptor::new_buffered(ArmoredReader::new(sealed))?;
        let mut clear = Vec::new();
        decryptor
            .decrypt(std::iter::once(&identity.decrypting as &dyn age::Identity))?
            .read_to_end(&mut clear)?;
        Ok(clear)
    };
    decrypt().map_err(|error| match error {
        age::DecryptError::NoMatchingKeys => format!(
            "is sealed, and not for the key of {}",
            identity.member().name
        ),
        _ => "is sealed, and damaged or cut off".to_owned(),
    })
}
