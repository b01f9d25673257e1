//! `-backup=FILE`: saves the state of a Terraform folder as a state file, before a command changes
//! it.

use crate::context::Context;
use crate::exit::Failure;
use std::io::{self, Write};
use std::path::Path;
use tempfile::NamedTempFile;

/// Writes a file that only its owner can read, unless there is no state yet.
pub(super) fn write(context: &Context, path: &Path) -> Result<(), Failure> {
    let target = context.project.root().join(path);
    if target != Path::new("/dev/null") {
        context.project.refuse_clear_copy("-backup")?;
    }

    let state = context.project.state()?;
    let Some(text) = state.to_tfstate_with_secrets()? else {
        return Ok(());
    };
    if state.is_sealed() {
        context.warn(&format!("{} is not encrypted", path.display()));
    }

    let attempt = || -> io::Result<()> {
        // A device such as /dev/null must not be replaced.
        if target.exists() && !target.is_file() {
            return std::fs::write(&target, &text);
        }

        let mut file = NamedTempFile::new_in(target.parent().unwrap_or(&target))?;
        file.write_all(text.as_bytes())?;
        file.as_file().sync_all()?;
        file.persist(&target)?;
        Ok(())
    };
    attempt().map_err(|error| Failure::new(format!("cannot write {}: {error}", path.display())))
}
