//! Keeps the files that a command has parsed, since it reads its root many times.

use crate::error::Result;
use crate::syntax::Body;
use rustc_hash::FxHashMap;
use std::sync::{Mutex, PoisonError};

/// The last bytes that were parsed at each path, with their body.
#[derive(Default)]
pub struct ParsedFiles(Mutex<FxHashMap<String, (Vec<u8>, Body)>>);

impl ParsedFiles {
    pub(super) fn get(
        &self,
        path: &str,
        bytes: Vec<u8>,
        parse: impl FnOnce(&[u8]) -> Result<Body>,
    ) -> Result<Body> {
        let files = || self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((_, body)) = files().get(path).filter(|(known, _)| *known == bytes) {
            return Ok(body.clone());
        }

        let body = parse(&bytes)?;
        files().insert(path.to_owned(), (bytes, body.clone()));
        Ok(body)
    }
}
