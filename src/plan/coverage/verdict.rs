//! Decides what becomes of a change that has a tie with something outside of its plan.
//!
//! No `match` here has a wildcard. So a new way to leave something out, a new tie or a new effect
//! does not compile until all its cases are decided.

use super::{Effect, Outside, TieKind};
use Effect::{Clears, Deletes, Keeps, Renews, Replaces};
use TieKind::{
    AlikeObject, Reads, SameObject, SharedEphemeral, Trigger, UnknownInput, Uses, UsesIndirectly,
    UsesWhileProtected,
};
use Verdict::{Allow, KeepOld, Refuse, Wait};

/// The decision about one tie.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The change goes ahead.
    Allow,
    /// The change goes ahead, but its old objects stay deposed.
    KeepOld,
    /// The change is left out too. It can't be if the rest waits for it, or if the user has named
    /// it.
    Wait(Otherwise),
    /// The plan fails.
    Refuse,
}

/// The decision about a change that should wait, and can't.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Otherwise {
    /// It goes ahead.
    Allow,
    /// It goes ahead, and the next round of the same command makes up for that.
    MakeUp,
    /// The plan fails.
    Refuse,
}

/// Decides about a change with this effect, and with this tie to something outside.
pub fn verdict(tie: TieKind, outside: Outside, effect: Effect) -> Verdict {
    match outside {
        Outside::Unselected => with_unselected(tie, effect),
        Outside::LaterRound => with_later_round(tie, effect),
        Outside::OtherBranch => with_other_branch(tie, effect),
        Outside::LaterPart => with_later_part(tie),
        Outside::AwaitsProvider => with_waiting_provider(tie),
        Outside::NewSincePlan => with_new_user(tie, effect),
    }
}

/// The user has asked for this split, so it is allowed as in OpenTofu, unless it loses an object.
fn with_unselected(tie: TieKind, effect: Effect) -> Verdict {
    match tie {
        Uses => match effect {
            Keeps | Replaces => Allow,
            // `create_before_destroy` promises that the users let go first.
            Renews | Clears => KeepOld,
            Deletes => Refuse,
        },
        // The delete that is left out would take the new object with it.
        SameObject => Refuse,
        UsesIndirectly | UsesWhileProtected | Reads | AlikeObject | Trigger | SharedEphemeral
        | UnknownInput => Allow,
    }
}

/// Rounds have to give the result of one apply, so what belongs together waits together.
fn with_later_round(tie: TieKind, effect: Effect) -> Verdict {
    match tie {
        Uses => match effect {
            Keeps => Allow,
            Replaces => Wait(Otherwise::Allow),
            Renews | Clears => KeepOld,
            Deletes => Wait(Otherwise::Refuse),
        },
        // The user may go with the object, and only the next round could tell.
        UsesWhileProtected => match effect {
            Replaces => Wait(Otherwise::Refuse),
            Keeps | Renews | Clears | Deletes => Allow,
        },
        SameObject => Wait(Otherwise::Refuse),
        AlikeObject => Wait(Otherwise::Allow),
        Trigger | SharedEphemeral => Wait(Otherwise::MakeUp),
        UsesIndirectly | Reads | UnknownInput => Allow,
    }
}

/// Nobody who could repair the work of another branch sees this plan, so nothing may reach it.
fn with_other_branch(tie: TieKind, effect: Effect) -> Verdict {
    match tie {
        Uses => match effect {
            Keeps => Allow,
            Clears => KeepOld,
            Replaces | Renews | Deletes => Wait(Otherwise::Refuse),
        },
        // Before a delete, the resource in between lets go of the object.
        UsesIndirectly => match effect {
            Keeps | Clears | Deletes => Allow,
            Replaces | Renews => Wait(Otherwise::Refuse),
        },
        Reads | SameObject => Wait(Otherwise::Refuse),
        UsesWhileProtected | AlikeObject | Trigger | SharedEphemeral | UnknownInput => Allow,
    }
}

/// The whole plan was reviewed, and `Plan::needs` keeps a delete together with its users and its
/// namesake. So a part has no tie left that could do harm.
fn with_later_part(tie: TieKind) -> Verdict {
    match tie {
        Uses | UsesIndirectly | UsesWhileProtected | Reads | SameObject | AlikeObject | Trigger
        | SharedEphemeral | UnknownInput => Allow,
    }
}

/// What waits for a provider is checked in the next round. An answer that waits is mostly the old
/// one, and must not cost an object.
fn with_waiting_provider(tie: TieKind) -> Verdict {
    match tie {
        UnknownInput => Refuse,
        Uses | UsesIndirectly | UsesWhileProtected | Reads | SameObject | AlikeObject | Trigger
        | SharedEphemeral => Allow,
    }
}

/// Whoever has reviewed the plan did not know of this user.
fn with_new_user(tie: TieKind, effect: Effect) -> Verdict {
    match tie {
        Uses | UsesIndirectly => match effect {
            Keeps | Clears => Allow,
            Replaces | Renews | Deletes => Refuse,
        },
        UsesWhileProtected | Reads | SameObject | AlikeObject | Trigger | SharedEphemeral
        | UnknownInput => Allow,
    }
}
