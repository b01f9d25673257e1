//! `-backup=FILE`: saves the state of a Terraform folder as a state file, before a command changes
//! it.

use crate::context::Context;
use crate::exit::Failure;
use pravo_engine::NewFile;
use std::io;
use std::path::Path;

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

        let file = NewFile::beside(&target, NewFile::PRIVATE)?;
        file.with(&text)?.synced()?.replace()
    };
    attempt().map_err(|error| Failure::new(format!("cannot write {}: {error}", path.display())))
}
