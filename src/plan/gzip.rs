//! Keeps a recorded result of `base64gzip` if the configured one has the same content.
//!
//! OpenTofu 1.13 compresses to other bytes than OpenTofu 1.12 and pravo do. Without this, the
//! first plan would replace every server whose `user_data_base64` that release has written.

use base64::prelude::{BASE64_STANDARD, Engine};
use pravo_model::Data;
use std::io::Read;

/// The start of every result of `base64gzip`. An archive that `gzip` has made begins differently.
const HEADER: &str = "H4sIAAAAAAAA/";

/// A value that unpacks to more bytes than this is compared as it is.
const MAX_BYTES: u64 = 16 << 20;

/// Puts each such string of `prior` in place of its counterpart in `config`.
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
    old.starts_with(HEADER)
        && new.starts_with(HEADER)
        && old != new
        && unpack(old).is_some_and(|it| Some(it) == unpack(new))
}

fn unpack(text: &str) -> Option<Vec<u8>> {
    let packed = BASE64_STANDARD.decode(text).ok()?;
    let mut reader = flate2::read::MultiGzDecoder::new(&packed[..]).take(MAX_BYTES + 1);

    let mut content = Vec::new();
    reader.read_to_end(&mut content).ok()?;
    (reader.limit() > 0).then_some(content)
}
