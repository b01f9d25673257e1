//! Keeps a plan for a later apply: in a file, in the state, and with a reservation.

use super::{Planned, Purpose};
use crate::context::Context;
use crate::document::commands::apply_command;
use crate::error::Error;
use crate::plan_file::PlanFile;
use crate::project::Project;
use crate::stored::{PlanDraft, PlanStore};
use pravo_model::Event;
use pravo_model::policy::unknown_author_problem;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The options of [`Planned::keep`]. Start from the default and set the fields that you need.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct SaveOptions {
    /// The file to save the plan to. A relative path starts from the root.
    pub file: Option<PathBuf>,
    /// If true, the plan is stored in the state, unless it has nothing to apply or approve.
    pub store: bool,
    /// The lifetime of a stored plan. The default is seven days.
    pub ttl: Option<Duration>,
    /// The time for which to reserve the resources that the plan changes.
    pub reserve: Option<Duration>,
}

impl Project {
    /// Checks that a plan can be saved to a file, before the time is spent on making it.
    ///
    /// # Errors
    /// Fails if the path is a directory, lies in none that can be written, or ends in `.cue`.
    pub fn check_plan_file(&self, path: impl AsRef<Path>) -> Result<(), Error> {
        PlanFile::to_write(&Context::begin(self), path.as_ref()).map(drop)
    }
}

impl Planned {
    /// Reserves, saves and stores the plan, as the options say. Returns the ID of a stored plan.
    ///
    /// # Errors
    /// Fails if a policy refuses the plan, if a resource is locked, or if the plan can't be
    /// written.
    pub fn keep(&mut self, options: &SaveOptions) -> Result<Option<String>, Error> {
        let purpose = self.options.allowed_purpose();
        if options.store && purpose == Purpose::Save {
            return Err(Error::failed("a read-only plan cannot be stored"));
        }
        if (options.store || options.file.is_some()) && !purpose.can_be_saved() {
            return Err(Error::failed("the plan was not made to be saved"));
        }

        if options.store || options.file.is_some() {
            self.refuse_split()?;
        }

        // A stored plan and a reservation need a place in the state.
        let needs_state = options.store || options.reserve.is_some();
        if needs_state && self.run.is_temporary && purpose.can_be_applied() {
            self.check()?;
            self.take_over_and_plan_again(Purpose::Store)?;
            self.pause();
        }

        let needs_approval = self.check()? > 0;
        let file = options
            .file
            .as_ref()
            .map(|path| PlanFile::to_write(&self.context, path))
            .transpose()?;
        let store = PlanStore {
            locker: self.run.locker.clone(),
            seal: self.run.seal.clone(),
        };

        // A job hands on each plan that `-detailed-exitcode` does not call empty. Reads and moves
        // are no changes, but they can only be approved in a stored plan.
        let draft = if options.store && (self.document.has_work() || needs_approval) {
            Some(store.draft(&self.context, &self.document.saved, options)?)
        } else {
            None
        };
        let id = draft.as_ref().map(|it| it.summary.id.clone());

        let demand = self.document.verdict().approvals_needed.as_ref();
        if draft.is_some() && demand.is_some_and(|it| !it.own) && self.context.has_empty_actor() {
            return Err(Error::failed(
                "the actor is empty, so its author could approve this plan; give -actor or \
                 PRAVO_ACTOR the author's name, or leave both out",
            ));
        }
        if let Some(actor) = draft
            .as_ref()
            .and_then(|it| store.unknown_author(&it.summary))
            && demand.is_some_and(|it| !it.own)
        {
            self.context.warn(&unknown_author_problem(actor));
        }

        if let Some(span) = options.reserve {
            let span = draft.as_ref().map_or(span, |it| span.min(it.ttl));
            self.run
                .reserve(self.document.plan(), span, id.as_deref())?;
        }

        let written = self.write(&store, file.as_ref(), draft.as_ref());
        if written.is_err()
            && let Some(draft) = &draft
        {
            store.end_reservations(&self.context, &draft.summary);
        }
        written.map(|()| id)
    }

    /// Saves the plan to a file that only its owner can read. A relative path starts from the root.
    ///
    /// # Errors
    /// Returns [`Error::Refused`] if a policy refuses the plan.
    pub fn save(&mut self, path: impl AsRef<Path>) -> Result<(), Error> {
        let options = SaveOptions {
            file: Some(path.as_ref().to_owned()),
            ..SaveOptions::default()
        };
        self.keep(&options).map(drop)
    }

    /// Stores the plan in the state for seven days. Returns its ID, or `None` if it has no work.
    ///
    /// # Errors
    /// Returns [`Error::Refused`] if a policy refuses the plan.
    pub fn store(&mut self) -> Result<Option<String>, Error> {
        self.keep(&SaveOptions {
            store: true,
            ..SaveOptions::default()
        })
    }

    /// Reserves the resources that the plan changes, for its actor.
    ///
    /// # Errors
    /// Fails if a policy refuses the plan, or if somebody else holds one of the resources.
    pub fn reserve(&mut self, span: Duration) -> Result<(), Error> {
        let options = SaveOptions {
            reserve: Some(span),
            ..SaveOptions::default()
        };
        self.keep(&options).map(drop)
    }

    fn write(
        &mut self,
        store: &PlanStore,
        file: Option<&PlanFile>,
        draft: Option<&PlanDraft>,
    ) -> Result<(), Error> {
        if let Some(file) = file {
            // The file is sealed like the stored state, even if that has no records yet.
            let state = if self.run.is_temporary {
                &self.context.storage.open(&self.run.location)?
            } else {
                store.state()
            };
            file.write(state, &self.document.saved)?;

            self.document.file = Some(file.to_string());
            self.context.emit(&Event::PlanSaved {
                file: file.to_string(),
                command: file.command(),
            });
        }

        if let Some(draft) = draft {
            store.store(&self.context, draft, &self.run.baseline)?;

            let id = draft.summary.id.clone();
            let command = apply_command(&draft.summary);
            self.document.id = Some(id.clone());
            self.document.apply_command = Some(command.clone());
            self.context.emit(&Event::PlanStored {
                id,
                ttl: draft.ttl,
                command,
            });
        }
        Ok(())
    }
}
