//! Loads CUE packages, modules, imports and tags from disk. Start with [`load`].
//!
//! - [`load`] reads what the arguments name, and its imports, into a [`Set`]. It evaluates nothing.
//! - [`Set::build`] adds an instance and its imports to an evaluator.
//! - [`Set::files`] lists every file that was read.
//!
//! All of a specification's disk access happens here. Errors are
//! [`Report`]s.

mod args;
mod assemble;
mod data;
mod directory;
mod disk;
mod file;
mod form;
mod heads;
mod import;
mod instance;
mod module;
mod path_rules;
mod pattern;
mod problem;
mod rewrite;
mod standard;
mod tag;
mod text;

pub use assemble::BuildError;
pub use data::{DataFile, Encoding};
pub use disk::{Answer, Disk, Names, Question, Seen, Snapshot};
pub use heads::{Head, heads, is_misnamed, misnamed, module_root};
pub use import::members::{Definition, Member, MemberOf};
pub use import::survey::{CachedModule, UsedFile, dependencies, imports, survey};
pub use instance::{Instance, Set, Shadow};
pub use module::Module;
pub use pravo_model::encoding::{Decoded, decode};
pub use pravo_model::file_path as path;
pub use rewrite::{Sources, sources};
pub use tag::Taken;
pub use text::is_damaged_at;

use pravo_cue::eval::Evaluator;
use pravo_cue::print::Report;
use problem::Problem;
use std::borrow::Cow;
use std::path::PathBuf;

/// The arguments and outside values of a load.
#[derive(Clone, Debug, Default)]
pub struct Request {
    /// The working directory, absolute. File names in messages are relative to it.
    pub dir: PathBuf,
    /// Packages and files, as on the command line; none means the package in `dir`.
    pub args: Vec<String>,
    /// Values of `@tag` fields and names of `@if`, each `NAME=VALUE` or `NAME`.
    pub tags: Vec<String>,
    /// Those of the tags that no file has to use.
    pub optional_tags: Vec<String>,
    /// System variables by name; `None` if they are not to be injected.
    pub variables: Option<Vec<(String, String)>>,
    /// The standard input, for the argument `-`.
    pub stdin: Vec<u8>,
    /// The encoding of standard input.
    pub stdin_encoding: Option<Encoding>,
    /// True if data files are an error without a package or CUE file.
    pub data_needs_schema: bool,
    /// The module cache of the real `cue`, which holds the dependencies.
    pub modules: Option<PathBuf>,
    /// True to reject invalid UTF-8 instead of replacing it, and to point out likely accidents such
    /// as merge markers.
    pub strict: bool,
    /// True to include the `_test.cue` files of `dir`.
    pub tests: bool,
    /// True if there is no registry. Loading fetches nothing, so this only changes the error for
    /// a missing one.
    pub no_registry: bool,
    /// The quoted command that installs a missing module, if it needs flags.
    pub install_command: Option<String>,
}

/// Reads everything that the arguments name, with imports.
///
/// # Errors
/// Returns the problems of the first instance that can't be read, in printing order.
pub fn load(ev: &mut Evaluator, request: &Request) -> Result<Set, Vec<Report>> {
    load_with(ev, request, &Generated::default(), &Disk::default())
}

/// The handling of the packages below `cue.mod/gen`.
#[derive(Clone, Debug, Default)]
pub struct Generated {
    /// Packages that are not taken from disk: import path and text of each, whatever lies there.
    pub given: Vec<(Cow<'static, str>, Cow<'static, str>)>,
    /// Says which files are read only where something refers to what they hold.
    pub member_of: Option<MemberOf>,
}

/// Like [`load`], with this handling of generated packages and this disk.
///
/// # Errors
/// See [`load`].
pub fn load_with(
    ev: &mut Evaluator,
    request: &Request,
    generated: &Generated,
    disk: &Disk,
) -> Result<Set, Vec<Report>> {
    let mut set = Set::new(request);
    set.generated = generated.clone();
    set.disk = disk.clone();
    match set.fill(ev, request) {
        Ok(()) => Ok(set),
        Err(problems) => {
            let mut reports: Vec<Report> = problems.into_iter().map(Problem::into_report).collect();
            pravo_cue::print::sort_reports(&mut reports, &ev.sources);
            Err(reports)
        }
    }
}

#[cfg(test)]
mod tests;
