//! Relates a root in Terragrunt's cache to the files that git tracks.
//!
//! Terragrunt copies a unit and its module into the cache. So a commit can be read if it differs
//! from the checkout only in such copies, or in other units. pravo does not evaluate Terragrunt's
//! own files, so any other difference makes a gap.

use super::imports::has_lost_line;
use crate::platform::git::{Edit, Snapshot, home_of, is_source};
use crate::run::commits::may_declare_resources;
use pravo_model::InputFiles;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

const UNIT_FILE: &str = "terragrunt.hcl";

/// A unit of Terragrunt.
pub(super) struct TerragruntUnit {
    home: PathBuf,
    /// The target of each link that was copied, and the place of that link in the cache.
    links: Vec<(PathBuf, PathBuf)>,
    /// Each tracked directory that was copied, and its place in the cache.
    origins: Vec<(PathBuf, PathBuf)>,
    /// True if all resources of the root come from those directories.
    is_local: bool,
}

impl TerragruntUnit {
    /// Returns `None` for a root that git tracks itself.
    pub(super) fn around(
        inputs: &InputFiles,
        root: &Path,
        tracked: &BTreeSet<PathBuf>,
    ) -> Option<Self> {
        let home = Some(home_of(root)).filter(|it| *it != root)?;
        let is_copy_in = |file: &Path, directory: &Path| {
            let other = directory.join(file.file_name().unwrap_or_default());
            inputs
                .read(&other)
                .is_ok_and(|bytes| inputs.read(file).is_ok_and(|it| it == bytes))
        };

        let files = fs::read_dir(root)
            .into_iter()
            .flatten()
            .flatten()
            .map(|it| it.path());
        let is_foreign = |it: &PathBuf| {
            is_terraform(it) && may_declare_resources(inputs, it) && !is_copy_in(it, home)
        };
        let foreign = Vec::from_iter(files.filter(is_foreign));

        // The module is the one directory whose files are all in the cache.
        let mut is_module = BTreeMap::new();
        for file in tracked.iter().filter(|it| is_terraform(it)) {
            *is_module.entry(file.parent()?).or_insert(true) &= is_copy_in(file, root);
        }
        is_module.retain(|directory, is_copied| {
            *is_copied && *directory != home && foreign.iter().all(|it| is_copy_in(it, directory))
        });

        let mut origins = vec![(home.to_owned(), root.to_owned())];
        if let [module] = Vec::from_iter(is_module.into_keys())[..]
            && !foreign.is_empty()
        {
            // With `//` in the source, directories above the module are copied too.
            let mut above = module.ancestors().zip(root.ancestors());
            let top = above.find(|(tracked, copy)| tracked.file_name() != copy.file_name());
            origins.extend(top.map(|(tracked, copy)| (tracked.to_owned(), copy.to_owned())));
        }

        // A module whose last resource was just removed has left nothing to know it by.
        let has_own_resources = tracked
            .iter()
            .any(|it| it.parent() == Some(home) && is_terraform(it));
        let is_local = origins.len() > 1 || foreign.is_empty() && has_own_resources;

        let mut unit = Self {
            home: home.to_owned(),
            links: Vec::new(),
            origins,
            is_local,
        };
        for link in tracked.iter().filter(|it| it.is_symlink()) {
            let copies = link.canonicalize().ok().zip(unit.place_in_cache(link));
            unit.links.extend(copies);
        }
        Some(unit)
    }

    pub(super) fn is_changed_by(&self, edit: &Edit) -> bool {
        !self.copies_of(&edit.path).is_empty() || self.is_setting(&edit.path)
    }

    /// Gives the cache in a snapshot the code of that commit.
    ///
    /// # Errors
    /// Returns a sentence if the commit also differs in a file that Terragrunt may read.
    pub(super) fn restore(&self, snapshot: &Snapshot, changed: &[PathBuf]) -> Result<(), String> {
        let name = |path| {
            pravo_model::file_path::relative(
                &self.home.to_string_lossy(),
                &Path::to_string_lossy(path),
            )
        };
        for file in changed {
            for copy in self.copies_of(file) {
                let restored = snapshot.restore_copy(file, &copy);
                restored.map_err(|error| format!("cannot copy {}: {error}", name(file)))?;
            }
        }

        match changed.iter().find(|it| self.is_setting(it)) {
            Some(file) => Err(format!(
                "it differs in {}, which Terragrunt may read",
                name(file)
            )),
            None => Ok(()),
        }
    }

    /// Returns true if Terragrunt may have generated an import, or have taken another module.
    pub(super) fn may_hide_import(&self, snapshot: &Snapshot, changed: &[PathBuf]) -> bool {
        let mut settings = changed.iter().filter(|it| self.is_setting(it));
        !self.is_local || settings.any(|it| has_lost_line(snapshot, it, &["import", "source"]))
    }

    /// Returns the places in the cache of a tracked file of code.
    fn copies_of(&self, file: &Path) -> Vec<PathBuf> {
        let behind_link = |(target, copy): &(PathBuf, PathBuf)| {
            Some(copy.iter().chain(file.strip_prefix(target).ok()?).collect())
        };
        let all = self
            .links
            .iter()
            .filter_map(behind_link)
            .chain(self.place_in_cache(file));
        all.filter(|_| is_code(file)).collect()
    }

    fn place_in_cache(&self, path: &Path) -> Option<PathBuf> {
        let mut origins = self.origins.iter();
        origins.find_map(|(tracked, copy)| Some(copy.join(path.strip_prefix(tracked).ok()?)))
    }

    /// Returns true if a file may reach the root in another way than as a copy.
    fn is_setting(&self, file: &Path) -> bool {
        let unit = file.ancestors().find(|it| it.join(UNIT_FILE).exists());
        let is_of_other_unit = unit.is_some_and(|it| !self.home.starts_with(it));
        let is_only_copied = is_code(file) && (self.is_local || !self.copies_of(file).is_empty());

        let name = file.to_string_lossy();
        !is_of_other_unit
            && !is_only_copied
            && !name.ends_with(".md")
            && !name.ends_with(".lock.hcl")
    }
}

fn is_terraform(file: &Path) -> bool {
    pravo_terraform::is_configuration_file(&file.file_name().unwrap_or_default().to_string_lossy())
}

/// Returns true for a source file that only pravo reads. Terragrunt can read files of values too.
fn is_code(file: &Path) -> bool {
    is_source(file) && !file.to_string_lossy().contains(".tfvars")
}
