//! Keeps a recorded result of `base64gzip` if the configured one has the same content.
//!
//! OpenTofu 1.13 compresses to other bytes than OpenTofu 1.12 and pravo do. Without this, the
//! first plan would replace every server whose `user_data_base64` that release has written. A hash
//! of those bytes can't be unpacked, so a plan stops where one would replace a resource.

use base64::prelude::{BASE64_STANDARD, Engine};
use pravo_model::Data;
use std::io::Read;

/// The start of every result of `base64gzip`. An archive that `gzip` has made begins differently.
const HEADER: &str = "H4sIAAAAAAAA/";

/// A value that unpacks to more bytes than this is compared as it is.
const MAX_BYTES: u64 = 16 << 20;

/// Returns the arguments that would differ with other bytes from `base64gzip`, although recorded
/// results are kept. The configurations are those with pravo's bytes and with others.
pub fn opaque_arguments([own, mut other]: [Data; 2]) -> Vec<String> {
    keep_recorded(&own, &mut other);
    let Data::Map(arguments) = &own else {
        return Vec::new();
    };
    let differing = arguments
        .iter()
        .filter(|(name, value)| other.get(name) != Some(value));
    differing.map(|(name, _)| name.to_owned()).collect()
}

/// Puts each string of `prior` in place of its counterpart in `config`, if they differ only in how
/// some texts are packed.
pub(crate) fn keep_recorded(prior: &Data, config: &mut Data) {
    match (prior, config) {
        (Data::String(old), Data::String(new)) if has_other_packing(old, new) => {
            new.clone_from(old)
        }
        (Data::Dynamic(_, old), Data::Dynamic(_, new)) => keep_recorded(old, new),
        (Data::List(old), Data::List(new)) => old
            .iter()
            .zip(new)
            .for_each(|(old, new)| keep_recorded(old, new)),
        (Data::Map(old), Data::Map(new)) => {
            for (name, old) in old.iter() {
                if let Some(new) = new.get_mut(name) {
                    keep_recorded(old, new);
                }
            }
        }
        _ => {}
    }
}

fn has_other_packing(old: &str, new: &str) -> bool {
    old != new && old.contains(HEADER) && pieces(old) == pieces(new)
}

/// A part of a string.
#[derive(PartialEq)]
enum Piece<'a> {
    Text(&'a str),
    Unpacked(Vec<u8>),
}

/// Cuts a string at each result of `base64gzip` in it.
fn pieces(mut text: &str) -> Vec<Piece<'_>> {
    let is_base64 = |c: char| c.is_ascii_alphanumeric() || "+/=".contains(c);

    let mut pieces = Vec::new();
    while let Some(start) = text.find(HEADER) {
        let (before, rest) = text.split_at(start);
        let (packed, after) = rest.split_at(rest.find(|c| !is_base64(c)).unwrap_or(rest.len()));
        pieces.push(Piece::Text(before));
        pieces.push(unpack(packed).map_or(Piece::Text(packed), Piece::Unpacked));
        text = after;
    }
    pieces.push(Piece::Text(text));
    pieces
}

fn unpack(text: &str) -> Option<Vec<u8>> {
    let packed = BASE64_STANDARD.decode(text).ok()?;
    let mut reader = flate2::read::MultiGzDecoder::new(&packed[..]).take(MAX_BYTES + 1);

    let mut content = Vec::new();
    reader.read_to_end(&mut content).ok()?;
    (reader.limit() > 0).then_some(content)
}
