//! `pravo completions` and `pravo manual`: shell completions and man pages.

use crate::args;
use crate::exit::Failure;
use clap_complete::Shell;
use std::path::Path;

/// Returns the script that completes commands and flags in a shell.
pub(crate) fn completions(shell: Shell) -> String {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut args::whole_grammar(), "pravo", &mut script);
    String::from_utf8_lossy(&script).into_owned()
}

/// Writes a page for each command into a directory.
///
/// # Errors
/// Fails if the directory can't be written.
pub(crate) fn manual(directory: &Path) -> Result<(), Failure> {
    clap_mangen::generate_to(args::whole_grammar(), directory).map_err(|error| {
        Failure::new(format!(
            "cannot write into {}: {error}",
            directory.display()
        ))
    })
}
