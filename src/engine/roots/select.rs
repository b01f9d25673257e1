//! Selects the roots of a command, and checks that they take its inputs.

use super::RootsOptions;
use crate::error::Error;
use crate::project::Project;
use crate::search::{FoundRoots, PassedOver};
use pravo_terraform::Assignment;
use std::path::{Path, PathBuf};

impl FoundRoots {
    /// Keeps the directories that `-only` and `-except` select.
    pub(super) fn select(&mut self, top: &Path, options: &RootsOptions) -> Result<(), Error> {
        let only = self.resolve("-only", &options.only, top)?;
        let except = self.resolve("-except", &options.except, top)?;
        let is_selected = |directory: &Path| {
            let is_in = |all: &[PathBuf]| all.iter().any(|it| directory.starts_with(it));
            (only.is_empty() || is_in(&only)) && !is_in(&except)
        };

        self.roots.retain(|it| is_selected(&it.project.root));
        self.passed_over
            .retain(|it| is_selected(&top.join(&it.dir)));
        if self.roots.is_empty() {
            return Err(self.no_root(format!("no root is selected at or below {}", top.display())));
        }
        Ok(())
    }

    /// Returns the real paths of the directories in a flag. Each has to select something.
    fn resolve(&self, flag: &str, named: &[PathBuf], top: &Path) -> Result<Vec<PathBuf>, Error> {
        let resolve = |name: &PathBuf| {
            let subject = format!("{flag} {}", name.display());
            let real = top.join(name).canonicalize().map_err(|error| {
                format!("{subject}: {error}; with -all, the flag takes the directories of roots")
            })?;

            let has_root = self
                .roots
                .iter()
                .any(|it| it.project.root.starts_with(&real));
            let has_other = self
                .passed_over
                .iter()
                .any(|it| top.join(&it.dir).starts_with(&real));
            if has_root || has_other && flag == "-except" {
                return Ok(real);
            }
            Err(self.no_root(format!(
                "{subject} names none of the roots in {}",
                top.display()
            )))
        };
        named.iter().map(resolve).collect()
    }

    fn no_root(&self, summary: String) -> Error {
        let mut detail = String::new();
        for PassedOver { dir, reason } in &self.passed_over {
            detail += &format!("  {dir} is skipped: {reason}\n");
        }
        detail += "  A root holds a state, or names one with a backend block or in its settings.";
        Error::detailed(summary, detail)
    }

    /// Fails if an input would reach no root, or can't be shared by several.
    pub(super) fn check_inputs(&self, caller: &Project) -> Result<(), Error> {
        let options = &caller.options;
        let unused = |flag: &str, name: &str| {
            Err(Error::failed(format!(
                "no selected root takes {flag} {name}; correct it, or leave it out"
            )))
        };

        for tag in &options.tags {
            if !self.roots.iter().any(|it| it.sketch.tags.contains(tag)) {
                return unused("-t", tag);
            }
        }
        for given in &options.variables {
            match given {
                _ if self.roots.iter().any(|it| it.takes(given)) => {}
                Assignment::Value(name, _) => return unused("-var", name),
                Assignment::File(path) => return unused("-var-file", path),
            }
        }

        let folders = self
            .roots
            .iter()
            .filter(|it| it.project.is_terraform())
            .count();
        if let Some(name) = options.workspace.as_ref()
            && folders == 0
        {
            return unused("-workspace", name);
        }
        if options.state_file.is_some() {
            return Err(Error::failed("-state does not go with -all"));
        }

        let data = caller.platform.variable("TF_DATA_DIR");
        if folders > 1 && data.is_some_and(|it| Path::new(&it).is_absolute()) {
            return Err(Error::failed(
                "TF_DATA_DIR is absolute, so all folders would share one backend and one set of \
                 modules; make it relative",
            ));
        }
        Ok(())
    }
}
