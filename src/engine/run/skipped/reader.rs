//! Reads the root as one skipped commit has it.

use super::imports::may_import_more;
use super::sources::Sources;
use super::unit::TerragruntUnit;
use crate::context::Context;
use crate::error::Error;
use crate::platform::git::{Edit, Git, Snapshot, Step, is_source};
use crate::platform::real_path;
use crate::run::commits;
use crate::run::pending::PendingRun;
use pravo_actors::{CommitContent, HistoryGap, Replay, SkippedText};
use pravo_model::Diagnostic;
use pravo_spec::codes;
use pravo_team::CommitRole;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;

/// Reads other commits for one job.
pub(super) struct CommitReader<'a> {
    context: &'a Context,
    pending_run: &'a PendingRun<'a>,
    git: &'a Git,
    /// The files and submodules of the checkout that git tracks.
    tracked: BTreeSet<PathBuf>,
    /// The unit, if Terragrunt has put the root together.
    unit: Option<TerragruntUnit>,
    /// True if no job has finished on this state.
    is_first: bool,
}

/// The result of reading a commit, which also holds for a later commit with the same sources.
pub(super) struct EvaluatedCommit {
    pub(super) content: Rc<CommitContent>,
    sources: Sources,
}

impl EvaluatedCommit {
    pub(super) fn has_text(&self) -> bool {
        matches!(*self.content, CommitContent::Text(_))
    }

    /// Returns the result for a later commit whose edits do not count.
    pub(super) fn passed_on(&self) -> Self {
        Self {
            content: Rc::clone(&self.content),
            sources: Sources::Unknown,
        }
    }
}

impl<'a> CommitReader<'a> {
    pub(super) fn new(
        context: &'a Context,
        pending_run: &'a PendingRun<'a>,
        git: &'a Git,
        is_first: bool,
    ) -> Self {
        let tracked = context.snapshots.tracked_paths(git).unwrap_or_default();
        Self {
            context,
            pending_run,
            git,
            unit: TerragruntUnit::around(context.files(), &context.root, &tracked),
            tracked,
            is_first,
        }
    }

    /// Returns true if a commit with these edits has to be read anew.
    pub(super) fn is_outdated(&self, read: &EvaluatedCommit, edits: &[Edit]) -> bool {
        match &self.unit {
            _ if matches!(read.sources, Sources::Unknown) => true,
            Some(unit) => edits.iter().any(|it| unit.is_changed_by(it)),
            None => read.sources.are_changed_by(edits),
        }
    }

    pub(super) fn read(
        &self,
        replay: &Replay<'_>,
        step: &Step,
        role: CommitRole,
        is_finished: bool,
    ) -> EvaluatedCommit {
        let (mut content, sources) = self.try_read(replay, step).unwrap_or_else(|problem| {
            (
                unread(step, &Error::failed(problem), true),
                Sources::AnySource,
            )
        });

        if let CommitContent::Text(text) = &mut content {
            text.has_run = role != CommitRole::Skipped;
        }

        // The part that a failed read has not reached may differ in the next commit.
        let is_partial =
            is_finished && self.unit.is_none() && !matches!(content, CommitContent::Text(_));
        EvaluatedCommit {
            content: content.into(),
            sources: if is_partial {
                Sources::Unknown
            } else {
                sources
            },
        }
    }

    /// # Errors
    /// Returns a sentence if the files of the commit can't be had.
    fn try_read(
        &self,
        replay: &Replay<'_>,
        step: &Step,
    ) -> Result<(CommitContent, Sources), String> {
        let snapshot = &self.context.snapshots.of(self.git, &step.commit)?;
        let found = self.read_snapshot(replay, step, snapshot);
        snapshot.check().map(|()| found)
    }

    fn read_snapshot(
        &self,
        replay: &Replay<'_>,
        step: &Step,
        snapshot: &Arc<Snapshot>,
    ) -> (CommitContent, Sources) {
        let changed = &snapshot.changed_paths();
        let own = &self.pending_run.specification;
        let restored = match &self.unit {
            Some(unit) => unit.restore(snapshot, changed),
            None => commits::refuse_generated_sources(self.context, own, |it| !self.is_tracked(it)),
        };
        let may_import = may_import_more(self.context, snapshot, changed);
        if let Err(problem) = restored {
            let may_hide_import = match &self.unit {
                Some(unit) => unit.may_hide_import(snapshot, changed),
                None => true,
            };
            let may_import = may_import || may_hide_import && !self.is_first;
            return (
                unread(step, &Error::failed(problem), may_import),
                Sources::AnySource,
            );
        }

        let content = match self.evaluate(replay, step, snapshot) {
            Ok(Some(mut text)) => {
                text.may_import = may_import;
                CommitContent::Text(text.into())
            }
            // The root of a new state need not have existed.
            Ok(None) => {
                let error = Error::failed("it has no root for this state in this directory");
                unread(step, &error, !self.is_first)
            }
            Err(error) if self.fails_anywhere(&error, snapshot) => CommitContent::Broken,
            Err(error) => {
                let masked = Error::Failed(commits::masked_errors(self.context, &error));
                unread(step, &masked, may_import)
            }
        };

        // CUE names its files only once it has loaded them all.
        let sources = if self.context.is_folder() || matches!(content, CommitContent::Text(_)) {
            Sources::of(&self.context.root, snapshot)
        } else {
            Sources::AnySource
        };
        (content, sources)
    }

    fn evaluate(
        &self,
        replay: &Replay<'_>,
        step: &Step,
        snapshot: &Arc<Snapshot>,
    ) -> Result<Option<SkippedText>, Error> {
        let own = &self.pending_run.specification;
        let context = &self.context.for_snapshot(Arc::clone(snapshot));
        let found = commits::load(context)?;
        let Some(text) = found.filter(|it| commits::have_same_state(context, own, it)) else {
            return Ok(None);
        };

        for file in commits::files_of(context, &text) {
            snapshot.locate(&file);
        }
        let installed =
            commits::providers_for(context, own, &text, &self.pending_run.loaded.records)?;
        Ok(Some(replay.read(
            &step.parents,
            Box::new(text),
            installed,
        )?))
    }

    fn is_tracked(&self, file: &Path) -> bool {
        real_path(file)
            .ancestors()
            .any(|it| self.tracked.contains(it))
    }

    /// Returns true if a commit is wrong whatever variables, providers and generated files its own
    /// job has.
    fn fails_anywhere(&self, error: &Error, snapshot: &Snapshot) -> bool {
        let is_of_commit = |file: &str| {
            let path = real_path(&self.context.root.join(file));
            is_source(&path) && (self.unit.is_some() || !snapshot.shares(&path))
        };
        let is_certain = |mistake: &Diagnostic| {
            let is_of_text = match mistake.code() {
                Some(codes::SYNTAX) => true,
                Some(codes::UNKNOWN_NAME) => !self.may_declare_more(snapshot),
                _ => false,
            };
            is_of_text
                && mistake
                    .position
                    .as_ref()
                    .is_some_and(|it| is_of_commit(&it.file))
        };

        let mut mistakes = error.diagnostics().iter().flat_map(Diagnostic::mistakes);
        matches!(error, Error::Specification(_)) && mistakes.all(is_certain)
    }

    /// Returns true if another job may get further names in CUE, from its secrets or by its tags.
    fn may_declare_more(&self, snapshot: &Snapshot) -> bool {
        let root = &self.context.root;
        let mut files = fs::read_dir(snapshot.locate(root))
            .into_iter()
            .flatten()
            .flatten();
        let has_condition =
            |file: &Path| is_source(file) && snapshot.text_of(file).contains("@if(");

        root.join(commits::SECRETS_FILE).exists()
            || files.any(|it| has_condition(&root.join(it.file_name())))
    }
}

fn unread(step: &Step, cause: &Error, may_import: bool) -> CommitContent {
    CommitContent::Unread(
        HistoryGap::of_commit(&step.commit, cause.diagnostics(), may_import).into(),
    )
}
