//! Finds the files that `cue fmt` rewrites: all files of a directory, whatever their conditions and
//! names.

use crate::args::{self, Argument, Named};
use crate::data::Encoding;
use crate::import::Parts;
use crate::instance::Set;
use crate::module::{self, Module};
use crate::pattern::{NO_MODULE, refuse_uncanonical, standard_library};
use crate::problem::{Problem, Problems, fail};
use crate::{Request, path};
use pravo_cue::eval::Evaluator;
use pravo_cue::print::Report;
use pravo_cue::syntax::parser::Options;
use std::path::Path;

/// Files that belong together.
#[derive(Clone, Debug)]
pub struct Sources {
    /// Absolute names in order, or `-`.
    pub files: Vec<String>,
    /// The options for parsing them.
    pub options: Options,
    /// True if they are all of one directory, so that each package of it stands for itself.
    pub is_directory: bool,
    /// The only package that is meant.
    pub package: Option<String>,
}

/// Returns the sources that arguments name; none means the working directory.
///
/// # Errors
/// Fails if an argument is invalid.
pub fn sources(
    ev: &mut Evaluator,
    dir: &Path,
    args: &[String],
) -> Result<Vec<Sources>, Vec<Report>> {
    let found = find(ev, dir, args);
    found.map_err(|problems| problems.into_iter().map(Problem::into_report).collect())
}

fn find(ev: &mut Evaluator, dir: &Path, args: &[String]) -> Result<Vec<Sources>, Problems> {
    let here = vec![".".to_owned()];
    let args = if args.is_empty() { &here } else { args };
    let request = Request {
        dir: dir.to_owned(),
        ..Request::default()
    };
    let mut set = Set::new(&request);
    set.module = module::find(ev, &set.disk, &set.dir, false)?;
    let mut out = Vec::new();
    let mut files = Vec::new();
    for arg in args::classify(args, Encoding::Cue)? {
        match arg {
            Argument::Package(arg) => out.extend(set.directories(&arg)?),
            Argument::File(Named { name, encoding, .. }) => {
                let full = if name == "-" {
                    name
                } else {
                    path::join(&set.dir, &name)
                };
                if full != "-" && set.disk.kind(&full).is_none() {
                    return fail(format!("stat {full}: no such file or directory"));
                }
                if encoding == Encoding::Cue {
                    files.push(full);
                }
            }
        }
    }
    if !files.is_empty() {
        files.sort();
        out.push(Sources {
            files,
            options: set.options(),
            is_directory: false,
            package: None,
        });
    }
    Ok(out)
}

impl Set {
    fn options(&self) -> Options {
        let module = self.module.as_ref();
        module.map_or_else(module::newest, Module::options)
    }

    /// Returns the directories that a package argument stands for.
    fn directories(&self, arg: &str) -> Result<Vec<Sources>, Problems> {
        let parts = Parts::of(arg);
        refuse_uncanonical(&parts)?;
        let rel = parts.path.strip_suffix("...").unwrap_or(&parts.path);
        let local = rel.is_empty() || rel.starts_with(['.', '/']);
        let all = parts.path.ends_with("...");
        if !local && all {
            return fail(format!("there is no package in \"{arg}\""));
        }
        if !local {
            return if parts.path.split('/').next().unwrap_or("").contains('.') {
                fail(NO_MODULE)
            } else {
                standard_library(&parts.path)
            };
        }
        let top = path::join(&self.dir, if rel.is_empty() { "." } else { rel });
        let shown = arg.trim_end_matches('/');
        let dirs = if all {
            self.walk(&top)?
        } else if self.disk.kind(&top).is_some() {
            vec![top]
        } else {
            return fail(format!("cannot find package \"{shown}\""));
        };
        let mut out = Vec::new();
        for dir in dirs {
            let files = self.sources_of(&dir)?;
            if !files.is_empty() {
                out.push(Sources {
                    files,
                    options: self.options(),
                    is_directory: true,
                    package: parts.qualifier.clone().filter(|q| q != "*"),
                });
            }
        }
        if out.is_empty() {
            return fail(format!("there is no package in \"{shown}\""));
        }
        Ok(out)
    }

    /// Returns the sources of one directory by name, without those that are put aside.
    fn sources_of(&self, dir: &str) -> Result<Vec<String>, Problems> {
        let names = self.names(dir)?.unwrap_or_default().known;
        let sources = names
            .iter()
            .filter(|n| n.ends_with(".cue") && !n.starts_with(['_', '.']));
        Ok(sources.map(|n| path::join(dir, n)).collect())
    }
}
