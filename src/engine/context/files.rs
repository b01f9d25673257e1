//! Reads single files of the root.

use super::Context;
use std::io::ErrorKind;
use std::path::Path;

impl Context {
    /// Reads a text file that the user has named.
    pub(crate) fn read_text(&self, path: &Path) -> Result<String, String> {
        let shown = path.display();
        let bytes = std::fs::read(self.root.join(path))
            .map_err(|error| format!("cannot read {shown}: {error}"))?;
        let decoded = pravo_spec::decode(bytes);
        match decoded.bad {
            None => Ok(decoded.text),
            Some(_) => Err(format!("{shown} is neither UTF-8 nor UTF-16")),
        }
    }

    /// Reads a file of the root that need not exist.
    pub(crate) fn read_optional(&self, path: &str) -> Result<Option<Vec<u8>>, pravo_store::Error> {
        match std::fs::read(self.provider_dir.join(path)) {
            Ok(bytes) => Ok(Some(bytes)),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(source) => Err(pravo_store::Error::Io {
                what: format!("read {path}"),
                source,
            }),
        }
    }
}
