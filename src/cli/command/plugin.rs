//! `pravo plugin serve`: this process becomes a bundled plugin.

use crate::system;
use pravo_bundled::Environment;

/// Returns the bundled plugin that a program of this name is.
pub(crate) fn called_as(program: &str) -> Option<&'static str> {
    let name = std::path::Path::new(program).file_name()?.to_str()?;
    pravo_bundled::name_of_program(name)
}

/// Serves a bundled plugin until its host exits. Returns the exit code.
pub(crate) fn serve(name: &str) -> u8 {
    pravo_bundled::serve(name, &Environment::new(system::variables()))
}

/// Recognises the arguments with which pravo starts a bundled plugin. Building the whole grammar
/// would take a third of its start-up time.
pub(crate) fn asked_for(words: &[String]) -> Option<&str> {
    match words {
        [plugin, serve, name]
            if plugin == "plugin" && serve == "serve" && !name.starts_with('-') =>
        {
            Some(name)
        }
        _ => None,
    }
}
