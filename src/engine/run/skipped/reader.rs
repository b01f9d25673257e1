//! Reads the root as one skipped commit has it.

use super::imports::may_import_more;
use super::sources::Sources;
use super::unit::Unit;
use crate::context::Context;
use crate::error::Error;
use crate::platform::git::{Edit, Git, Snapshot, Step, is_source};
use crate::run::commits;
use crate::run::start::Start;
use pravo_actors::{Content, Gap, Replay, SkippedText};
use pravo_spec::codes;
use pravo_state::Diagnostic;
use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;

/// Reads other commits for one job.
pub(super) struct Reader<'a> {
    context: &'a Context,
    start: &'a Start<'a>,
    git: &'a Git,
    /// The unit, if Terragrunt has put the root together.
    unit: Option<Unit>,
    /// True if no job has finished on this state.
    is_first: bool,
}

/// The result of reading a commit, which also holds for a later commit with the same sources.
pub(super) struct Read {
    pub(super) content: Rc<Content>,
    sources: Sources,
}

impl<'a> Reader<'a> {
    pub(super) fn new(
        context: &'a Context,
        start: &'a Start<'a>,
        git: &'a Git,
        is_first: bool,
    ) -> Self {
        Self {
            context,
            start,
            git,
            unit: Unit::around(&context.root, git),
            is_first,
        }
    }

    /// Returns true if a commit with these edits has to be read anew.
    pub(super) fn is_outdated(&self, read: &Read, edits: &[Edit]) -> bool {
        match &self.unit {
            Some(unit) => edits.iter().any(|it| unit.is_changed_by(it)),
            None => read.sources.are_changed_by(edits),
        }
    }

    pub(super) fn read(&self, replay: &Replay<'_>, step: &Step, is_finished: bool) -> Read {
        let (content, sources) = self.try_read(replay, step).unwrap_or_else(|problem| {
            (
                unread(step, &Error::failed(problem), true),
                Sources::AnySource,
            )
        });

        // The part that a failed read has not reached may differ in the next commit.
        let is_partial = is_finished && !matches!(content, Content::Text(_));
        Read {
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
    fn try_read(&self, replay: &Replay<'_>, step: &Step) -> Result<(Content, Sources), String> {
        let snapshot = &Arc::new(Snapshot::of(self.git, &step.commit)?);
        let changed = &self.git.paths_changed_since(&step.commit)?;

        let own = &self.start.specification;
        let restored = match &self.unit {
            Some(unit) => unit.restore(snapshot, changed),
            None => commits::refuse_generated_sources(self.context, own, snapshot),
        };
        let may_import = may_import_more(self.context, snapshot, changed);
        if let Err(problem) = restored {
            let may_hide_import = match &self.unit {
                Some(unit) => unit.may_hide_import(snapshot, changed),
                None => true,
            };
            let may_import = may_import || may_hide_import && !self.is_first;
            return Ok((
                unread(step, &Error::failed(problem), may_import),
                Sources::AnySource,
            ));
        }

        let content = match self.evaluate(replay, step, snapshot) {
            Ok(Some(mut text)) => {
                text.may_import = may_import;
                Content::Text(text.into())
            }
            // The root of a new state need not have existed.
            Ok(None) => {
                let error = Error::failed("it has no root for this state in this directory");
                unread(step, &error, !self.is_first)
            }
            Err(error) if fails_anywhere(&error) => Content::Broken,
            Err(error) => unread(step, &error, may_import),
        };

        // CUE names its files only once it has loaded them all.
        let sources = if self.context.is_folder() || matches!(content, Content::Text(_)) {
            Sources::of(&self.context.root, snapshot)
        } else {
            Sources::AnySource
        };
        Ok((content, sources))
    }

    fn evaluate(
        &self,
        replay: &Replay<'_>,
        step: &Step,
        snapshot: &Arc<Snapshot>,
    ) -> Result<Option<SkippedText>, Error> {
        let own = &self.start.specification;
        let context = &self.context.for_snapshot(Arc::clone(snapshot));
        let found = commits::load(context)?;
        let Some(text) = found.filter(|it| commits::have_same_state(context, own, it)) else {
            return Ok(None);
        };

        for file in commits::files_of(context, &text) {
            snapshot.locate(&file);
        }
        let installed = commits::providers_for(context, own, &text, &self.start.loaded.records)?;
        Ok(Some(replay.read(
            &step.parents,
            Box::new(text),
            installed,
        )?))
    }
}

/// Returns true if a text is wrong whatever variables and providers its job has.
fn fails_anywhere(error: &Error) -> bool {
    let is_of_text = |mistake: &Diagnostic| {
        let file = mistake
            .position
            .as_ref()
            .map(|it| Path::new(it.file.as_str()));
        matches!(mistake.code(), Some(codes::SYNTAX | codes::UNKNOWN_NAME))
            && file.is_some_and(is_source)
    };
    let mut mistakes = error.diagnostics().iter().flat_map(Diagnostic::mistakes);
    matches!(error, Error::Specification(_)) && mistakes.all(is_of_text)
}

fn unread(step: &Step, cause: &Error, may_import: bool) -> Content {
    Content::Unread(Gap::of_commit(&step.commit, cause.diagnostics(), may_import).into())
}
