//! Base64, the escapes of URLs, and encodings of text.

use super::{Call, STRING, Table};
use crate::error::{Error, Result};
use crate::limits::{MAX_BYTES, check_bytes};
use crate::value::Value;
use base64::Engine;
use base64::engine::general_purpose::{GeneralPurpose, PAD};
use encoding_rs::{Encoding, UTF_16BE, UTF_16LE, WINDOWS_1252, WINDOWS_1254};
use pravo_model::Type;
use std::io::Read;

const BASE64: GeneralPurpose = GeneralPurpose::new(
    &base64::alphabet::STANDARD,
    PAD.with_decode_allow_trailing_bits(true),
);

pub(super) fn define(table: &mut Table) {
    table.add("base64encode", &[STRING], Type::String, |call| {
        Ok(to_base64(call.string(0)?.as_bytes()))
    });
    table.add("base64decode", &[STRING], Type::String, |call| {
        to_text(from_base64(call)?)
    });
    table.add("base64gzip", &[STRING], Type::String, |call| {
        let text = call.string(0)?.as_bytes();
        Ok(to_base64(&if call.scope.packs_otherwise() {
            super::gzip::compress_otherwise(text)
        } else {
            super::gzip::compress(text)
        }))
    });
    table.add("base64gunzip", &[STRING], Type::String, gunzip);
    table.add("urlencode", &[STRING], Type::String, url_encode);
    table.add("urldecode", &[STRING], Type::String, url_decode);
    table.add(
        "textencodebase64",
        &[STRING, STRING],
        Type::String,
        |call| {
            let bytes = Charset::named(&call[1])?.encode(call.string(0)?);
            Ok(to_base64(&bytes.ok_or_else(|| {
                Error::argument(0, "that encoding lacks a character of this text")
            })?))
        },
    );
    table.add(
        "textdecodebase64",
        &[STRING, STRING],
        Type::String,
        |call| {
            let text = Charset::named(&call[1])?.decode(&from_base64(call)?);
            Ok(text
                .ok_or_else(|| Error::argument(0, "this is no text in that encoding"))?
                .into())
        },
    );
}

pub(super) fn to_base64(bytes: &[u8]) -> Value {
    BASE64.encode(bytes).into()
}

/// Decodes the first argument, which may have line breaks.
pub(super) fn from_base64(call: &Call<'_>) -> Result<Vec<u8>> {
    let text = call.string(0)?.replace(['\r', '\n'], "");
    BASE64
        .decode(text)
        .map_err(|_| Error::argument(0, "this is not valid Base64"))
}

pub(super) fn to_text(bytes: Vec<u8>) -> Result<Value> {
    String::from_utf8(bytes)
        .map(Value::from)
        .map_err(|_| Error::argument(0, "the content is not UTF-8"))
}

fn gunzip(call: &Call<'_>) -> Result<Value> {
    let packed = from_base64(call)?;
    let mut reader = flate2::read::MultiGzDecoder::new(&packed[..]).take(MAX_BYTES as u64 + 1);

    let mut bytes = Vec::new();
    reader
        .read_to_end(&mut bytes)
        .map_err(|_| Error::argument(0, "this is not valid gzip"))?;
    check_bytes(bytes.len())?;
    to_text(bytes)
}

fn url_encode(call: &Call<'_>) -> Result<Value> {
    Ok(pravo_cue::builtin::query_escape(call.string(0)?).into())
}

fn url_decode(call: &Call<'_>) -> Result<Value> {
    let mut out = Vec::new();
    let mut bytes = call.string(0)?.bytes();
    while let Some(byte) = bytes.next() {
        let mut digit = || {
            let digit = bytes.next().and_then(|it| char::from(it).to_digit(16));
            digit.ok_or_else(|| Error::argument(0, "want two hexadecimal digits after each %"))
        };
        out.push(match byte {
            b'+' => b' ',
            b'%' => (digit()? * 16 + digit()?) as u8,
            _ => byte,
        });
    }
    to_text(out)
}

/// An encoding of text. `encoding_rs` follows browsers, which write no UTF-16 and have no true
/// Latin-1.
enum Charset {
    /// One byte for each character, up to this one.
    Direct(u8),
    /// UTF-16 with a byte order mark.
    MarkedUtf16,
    Other(&'static Encoding),
}

impl Charset {
    fn named(name: &Value) -> Result<Self> {
        let label = name.as_str().unwrap_or_default().to_ascii_lowercase();
        let is_substitute = |it: &'static Encoding| {
            [WINDOWS_1252, WINDOWS_1254].contains(&it) && it.name() != label
        };
        match (
            label.as_str(),
            Encoding::for_label_no_replacement(label.as_bytes()),
        ) {
            ("us-ascii", _) => Ok(Self::Direct(0x7f)),
            ("iso-8859-1" | "iso_8859-1" | "latin1" | "l1", _) => Ok(Self::Direct(0xff)),
            ("utf-16", _) => Ok(Self::MarkedUtf16),
            (_, Some(encoding)) if !is_substitute(encoding) => Ok(Self::Other(encoding)),
            _ => Err(Error::unsupported(&format!("the encoding {}", name.quoted())).in_argument(1)),
        }
    }

    fn encode(&self, text: &str) -> Option<Vec<u8>> {
        match *self {
            Self::Direct(last) => text
                .chars()
                .map(|c| u8::try_from(c).ok().filter(|byte| *byte <= last))
                .collect(),
            Self::MarkedUtf16 => Self::Other(UTF_16BE).encode(&format!("\u{feff}{text}")),
            Self::Other(it) if it == UTF_16BE => {
                Some(text.encode_utf16().flat_map(u16::to_be_bytes).collect())
            }
            Self::Other(it) if it == UTF_16LE => {
                Some(text.encode_utf16().flat_map(u16::to_le_bytes).collect())
            }
            Self::Other(encoding) => {
                let (bytes, _, has_gaps) = encoding.encode(text);
                (!has_gaps).then(|| bytes.into_owned())
            }
        }
    }

    fn decode(&self, bytes: &[u8]) -> Option<String> {
        match *self {
            Self::Direct(last) => bytes
                .iter()
                .map(|byte| (*byte <= last).then(|| char::from(*byte)))
                .collect(),
            Self::MarkedUtf16 => {
                let (encoding, mark) = Encoding::for_bom(bytes).unwrap_or((UTF_16BE, 0));
                Self::Other(encoding).decode(&bytes[mark..])
            }
            Self::Other(encoding) => Some(
                encoding
                    .decode_without_bom_handling_and_without_replacement(bytes)?
                    .into_owned(),
            ),
        }
    }
}
