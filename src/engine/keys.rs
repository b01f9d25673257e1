//! Creates identities, and seals, rekeys and unseals a state.

use crate::context::{Context, ContextGuard};
use crate::error::Error;
use crate::project::Project;
use crate::schemas::Schemas;
use crate::storage::Storage;
use pravo_model::{
    Record, Spelling, StateLocation, Status, Transaction, TransactionId, TransactionKind,
};
use pravo_seal::protect::{self, Outcome};
use pravo_seal::{Access, Identity};
use pravo_store::State;
use std::path::PathBuf;
use std::time::Duration;

pub use pravo_model::policy::Role;
pub use pravo_seal::protect::{Admissions, Work};
pub use pravo_seal::{Member, Overview, READERS_FILE};

impl Project {
    /// Returns the handle for your identity, and for sealing the state.
    pub fn keys(&self) -> Keys {
        Keys {
            project: self.clone(),
        }
    }
}

/// Your identity, and the seal of the state. [`crate::State::seal`] shows the present members.
#[derive(Clone, Debug)]
pub struct Keys {
    project: Project,
}

/// The result of [`Protection::run`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Protected {
    /// The number of objects that were rewritten.
    pub rewritten: usize,
    /// The members who can't read the state any more.
    pub removed: Vec<Member>,
    /// The records and outputs whose secrets those members may know.
    pub exposed: Vec<String>,
}

impl Keys {
    /// Returns the public part of the caller's identity.
    ///
    /// # Errors
    /// Fails if there is none.
    pub fn identity(&self) -> Result<Member, Error> {
        Ok(Context::begin(&self.project).storage.identity()?.member())
    }

    /// Creates an identity. Returns its public part and the path of its file.
    ///
    /// # Errors
    /// Fails if there is one already.
    pub fn new_identity(&self, name: Option<String>) -> Result<(Member, PathBuf), Error> {
        let identity = Identity::generate(&name.unwrap_or_else(|| self.project.platform.user()))?;
        let path = Context::begin(&self.project)
            .storage
            .save_identity(&identity)?;
        Ok((identity.member(), path))
    }

    /// Prepares a change of the seal, without writing anything. A state in a directory is sealed
    /// only with `allow_local`.
    ///
    /// # Errors
    /// Fails if the identity or the readers file is missing or wrong.
    pub fn prepare(&self, work: Work, allow_local: bool) -> Result<Protection, Error> {
        let context = Context::begin(&self.project);
        let settings = context.settings()?;
        let location = settings.state.clone();
        if work == Work::Init && !allow_local && matches!(location, StateLocation::Local(_)) {
            return Err(Error::failed(format!(
                "{location} is a directory on the machine that holds your identity, so a seal \
                 protects only its copies; add --allow-local to seal it"
            )));
        }
        let (access, stored) = (
            context.storage.access(&location)?,
            context.storage.open_as_stored(&location)?,
        );
        if let Some(folder) = context.folder().filter(|_| work == Work::Init) {
            folder.check_before_seal(&settings, &stored)?;
        }

        let description = match work {
            Work::Off => "in the clear".to_owned(),
            _ => format!(
                "sealed for {}",
                crate::document::texts(&access.readers.0).join(", ")
            ),
        };
        let mut prepared = Protection {
            location,
            description,
            admitted: Admissions::default(),
            work,
            access,
            stored,
            context,
        };
        prepared.admitted = prepared.admissions()?;
        Ok(prepared)
    }
}

/// A change of the seal that is prepared, so that the user can be asked.
pub struct Protection {
    location: StateLocation,
    /// A description of the result, such as `in the clear`.
    pub description: String,
    /// The members who gain access.
    pub admitted: Admissions,
    work: Work,
    access: Access,
    stored: State,
    context: ContextGuard,
}

impl Protection {
    /// Returns the location of the state.
    pub fn location(&self) -> String {
        self.location.to_string()
    }

    fn admissions(&self) -> Result<Admissions, Error> {
        match self.work {
            Work::Rekey => self
                .context
                .wait(protect::admissions(&self.stored, &self.access)),
            Work::Init | Work::Off => Ok(Admissions::default()),
        }
    }

    /// Returns true if the state is going to be sealed with a single admin.
    pub fn has_one_admin(&self) -> bool {
        self.work != Work::Off && self.access.readers.admins().count() == 1
    }

    /// Changes the seal and logs that.
    ///
    /// # Errors
    /// Fails if the caller is no admin, or if objects are left to do.
    pub fn run(&self) -> Result<Protected, Error> {
        let (context, location, work) = (&self.context, &self.location, self.work);
        if self.admissions()? != self.admitted {
            return Err(Error::failed(
                "the readers of the state changed in the meantime; update the checkout and run \
                 the command again",
            ));
        }
        let mut stored = self.stored.clone();
        if work != Work::Init {
            stored = Storage::existing(stored)?;
        } else if !stored.is_sealed() {
            context.storage.forget_seen(location);
        }
        let locker = context.storage.writer_for_protect(stored)?;
        let outcome = context.wait(protect::run(&locker, &self.access, work))?;
        refuse_unfinished(&outcome, &context.spelling())?;
        if work == Work::Off {
            context.storage.forget_seen(location);
        }
        let state = context.storage.open(location)?;
        log(context, &state, &self.description)?;
        if work == Work::Init {
            context.catch_up(Duration::ZERO)?;
        }

        let exposed = if outcome.removed.is_empty() {
            Vec::new()
        } else {
            warn_of_other_workspaces(context);
            with_secrets(context, &state)?
        };
        Ok(Protected {
            rewritten: outcome.rewritten,
            removed: outcome.removed,
            exposed,
        })
    }
}

/// Warns that a reader who is removed here can still read the other workspaces.
fn warn_of_other_workspaces(context: &Context) {
    match context.folder().map(|it| it.other_workspaces()) {
        Some(Ok(others)) if !others.is_empty() => context.warn(&format!(
            "each workspace has a seal of its own, so run {} in these too: {}",
            context.command("protect rekey"),
            others.join(", ")
        )),
        Some(Err(error)) => {
            let summary = "other workspaces may need a rekey too, and can't be listed";
            context.warn_of_errors(summary, error.diagnostics());
        }
        Some(Ok(_)) | None => {}
    }
}

fn refuse_unfinished(
    Outcome {
        rewritten, left, ..
    }: &Outcome,
    spelling: &Spelling,
) -> Result<(), Error> {
    if left.is_empty() {
        return Ok(());
    }
    let objects = if *rewritten == 1 { "object" } else { "objects" };
    let summary = format!(
        "{rewritten} {objects} rewritten and {} still to do; run the command again:",
        left.len()
    );
    let lines = left
        .iter()
        .map(|why| format!("  - {}\n", why.text(spelling)));
    Err(Error::detailed(summary, String::from_iter(lines)))
}

fn log(context: &Context, state: &State, summary: &str) -> Result<(), Error> {
    let (locker, id, now) = (
        context.storage.writer_for_protect(state.clone())?,
        TransactionId::make(context.clock().as_ref()),
        context.now(),
    );
    let mut edit = Transaction::new(id, TransactionKind::Edit, locker.holder().clone(), now);
    edit.finish(Status::Applied, summary, now);
    context.wait(locker.state().log(&edit))
}

/// Returns the records and outputs that hold a sensitive value, or whose schema is not there to
/// tell.
fn with_secrets(context: &Context, state: &State) -> Result<Vec<String>, Error> {
    let mut schemas = Schemas::new(context);
    let mut is_plain = |record: &Record| {
        let block = &schemas
            .of(
                &record.origin.provider,
                record.mode,
                &record.origin.type_name,
            )?
            .block;
        let object = record.attributes.data(&block.implied_type()).ok()?;
        let is_null =
            |path| pravo_plan::decide::value_at(&object, path).is_some_and(|value| value.is_null());
        Some(
            record.extras.sensitive.is_empty()
                && pravo_model::sensitive(block, &object).iter().all(is_null),
        )
    };
    let records = context
        .wait(state.uncached_records())?
        .into_values()
        .filter(|record| is_plain(record) != Some(true));
    let outputs = context
        .wait(state.outputs())?
        .unwrap_or_default()
        .0
        .into_iter();
    let outputs = outputs
        .filter(|(_, output)| output.sensitive)
        .map(|(name, _)| name);
    Ok(records
        .map(|record| record.addr.to_string())
        .chain(outputs)
        .collect())
}
