//! The one check that every write without a plan passes.
//!
//! The policies check plans, and can't see these writes. So a command needs one role, whatever its
//! arguments, and a policy that asks for approvals leaves the edits to the admins.

use super::Context;
use crate::error::Error;
use pravo_model::policy::{Demand, Role};

/// A command that changes records, outputs or locks without a plan.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum StateEdit {
    Import,
    ImportTfstate,
    Move,
    Push,
    /// `state recover` with a file that an apply has left.
    Recover,
    Remove,
    ReplaceProvider,
    Taint,
    TakeOver,
    /// `state recover` with the backup of an edit.
    Undo,
    Unlock,
    Untaint,
}

impl StateEdit {
    fn name(self) -> &'static str {
        match self {
            Self::Import => "import",
            Self::ImportTfstate => "state import-tfstate",
            Self::Move => "state mv",
            Self::Push => "state push",
            Self::Recover | Self::Undo => "state recover",
            Self::Unlock => "state unlock",
            Self::Remove => "state rm",
            Self::ReplaceProvider => "state replace-provider",
            Self::Taint => "taint",
            Self::TakeOver => "migrating a state file",
            Self::Untaint => "untaint",
        }
    }

    /// Returns true if it only cleans up after an apply, which has had its approvals.
    fn follows_apply(self) -> bool {
        matches!(self, Self::Recover | Self::Unlock)
    }

    /// A push can replace all that a state holds.
    fn least_role(self) -> Role {
        match self {
            Self::Push => Role::Admin,
            _ => Role::Writer,
        }
    }
}

impl Context {
    /// Fails if the caller may not run a command on the state of the root.
    pub(crate) fn admit(&self, edit: StateEdit) -> Result<(), Error> {
        let (state, Some(seal)) = self.storage.open_with_seal(&self.settings()?.state)? else {
            return Ok(());
        };
        let member = seal.acting_as(edit.least_role())?;
        if member.role == Role::Admin || edit.follows_apply() {
            return Ok(());
        }

        let Some(demand) = Demand::of_admin(&self.wait(state.policies())?) else {
            return Ok(());
        };
        Err(Error::refused(format!(
            "{} needs the role admin while a policy asks for approvals ({}), and {} is a writer; \
             ask an admin, or make the change in the {} and store a plan",
            edit.name(),
            demand.by.join(", "),
            member.name,
            self.syntax.noun()
        )))
    }
}
