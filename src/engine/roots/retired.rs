//! Finds the roots that a skipped commit has, and that this commit lacks.
//!
//! A root is retired in two commits: the first empties it, and the second deletes it. A job that
//! skipped the first would leave its objects behind.

use super::preview::Previews;
use crate::context::Context;
use crate::error::Error;
use crate::platform::git::{Git, Range, Snapshots, checkout_of, is_source};
use crate::platform::real_path;
use crate::run::find_history;
use crate::search::{self, relative};
use pravo_actors::SkippedEffects;
use pravo_model::{Mode, StateLocation};
use std::collections::BTreeMap;
use std::path::Path;

impl Previews<'_> {
    /// Fails if a skipped commit has a root that is gone, while its state may have resources.
    pub(super) fn refuse_retired_roots(&self) -> Result<(), Error> {
        let context = &Context::begin_job(&self.roots.top, self.options.sequence);
        let trunk = self.options.trunk(context);
        let Some(trunk) = trunk.filter(|it| it.is_unattended && !self.options.destroy) else {
            return Ok(());
        };

        let holder = context.holder();
        let own = holder.commit.as_ref().map(|it| it.hash.as_str());
        let plans = self.all.iter().flat_map(|it| &it.report.plan);
        let marks = plans.filter_map(|it| {
            Some(
                trunk
                    .commit_range(&holder, &it.plan().seen.newest)?
                    .finished,
            )
        });
        let marks = BTreeMap::from_iter(marks.filter_map(|it| Some((it.commit.clone()?, it))));

        for finished in marks.values() {
            match find_history(context, finished, own) {
                Ok((git, range)) => self.check_range(context, &git, &range)?,
                Err(gap) => context.warn(&format!(
                    "a deleted root may have left objects behind: {}",
                    gap.summary
                )),
            }
        }
        Ok(())
    }

    fn check_range(&self, context: &Context, git: &Git, range: &Range) -> Result<(), Error> {
        // A directory was last a root in the commit before an edit of it.
        let mut suspects = BTreeMap::new();
        for (parent, edits) in range
            .steps
            .iter()
            .flat_map(|it| it.parents.iter().zip(&it.edits))
        {
            let sources = edits
                .iter()
                .filter(|it| is_source(&it.path) && !it.path.exists());
            let directories = sources.filter_map(|it| it.path.parent());
            if range.finished.as_ref() != Some(parent) {
                suspects.extend(
                    directories
                        .filter(|it| self.lacks(it))
                        .map(|it| (it, parent)),
                );
            }
        }

        for (directory, commit) in suspects {
            let deed = match self.has_resources(git, commit, directory) {
                Ok(false) => continue,
                Ok(true) => "whose state has resources".to_owned(),
                Err(error) => format!("whose state can't be read ({error})"),
            };
            let name = relative(directory, &context.root);
            let objection = SkippedEffects::objection(
                commit,
                &format!("has the root {name}, which is gone and {deed}"),
            );
            if self.options.needs_proof() {
                return Err(SkippedEffects::refusal(objection).into());
            }
            context.warn(&SkippedEffects::allowed(&objection));
        }
        Ok(())
    }

    /// Returns true if the command would take a root in this directory, and has none there.
    fn lacks(&self, directory: &Path) -> bool {
        let roots = self.roots;
        let is_below = |name| directory.starts_with(real_path(&roots.top.root.join(name)));
        let only = &roots.options.only;

        directory.starts_with(&roots.top.root)
            && (only.is_empty() || only.iter().any(is_below))
            && !roots.options.except.iter().any(is_below)
            && roots.members.iter().all(|it| it.project.root != directory)
    }

    /// Returns true if a commit has a root in a directory, with resources that no root has today.
    fn has_resources(&self, git: &Git, commit: &str, directory: &Path) -> Result<bool, Error> {
        let top = &self.roots.top;
        let snapshot = Snapshots::default().of(git, commit)?;
        snapshot.write_all(checkout_of(&top.root).unwrap_or(&top.root));
        snapshot.check()?;
        let place = real_path(&snapshot.locate(directory));
        let found = search::below(top, &real_path(&snapshot.locate(&top.root)))?;
        let Some(root) = found.roots.iter().find(|it| it.project.root == place) else {
            return Ok(false);
        };

        // A folder that is gone has no `init`.
        let project = root.with_own_inputs();
        let of_commit = Context::begin(&project);
        let mut settings = match of_commit.folder() {
            Some(folder) => folder.unchecked_settings()?,
            None => of_commit.kind.early_settings(&of_commit)?,
        };

        // The path of a local state starts in the checkout.
        if let StateLocation::Local(path) = &mut settings.state {
            *path = real_path(&directory.join(&path))
                .display()
                .to_string()
                .into();
        }
        if self
            .writers
            .contains_key(&of_commit.state_id(&settings.state))
        {
            return Ok(false);
        }

        let records = of_commit.wait(of_commit.storage.open(&settings.state)?.records())?;
        Ok(records.values().any(|it| it.mode == Mode::Managed))
    }
}
