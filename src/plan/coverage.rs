//! Keeps one account of what a plan leaves out, and why.
//!
//! A plan may cover only a part of a root for six reasons, which [`Outside`] lists. Each raises the
//! same two questions, so each is answered in one place:
//!
//! - May a change go ahead although it has a [`Tie`] with something outside? [`ties`] finds those,
//!   and [`verdict`] decides.
//! - Is the command done afterwards? [`Coverage::is_unfinished`] decides, and the exit code, the
//!   closing sentence and the verdict of `drift` follow from it.
//!
//! Read next: `coverage/verdict.rs` has the table, and `actors/planner/plan_run/settle.rs` acts on
//! it.

pub mod namesakes;
mod since_plan;
pub mod ties;
pub mod uses;
mod verdict;

pub use since_plan::new_users;
pub use ties::{Effect, PlannedChange, Tie, TieKind};
pub use verdict::{Otherwise, Verdict, verdict};

use crate::Plan;
use pravo_model::Address;
use std::collections::BTreeMap;

/// The reason why a plan does not cover a node or a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Outside {
    /// `-target`, `-exclude` or `-base` does not select it.
    Unselected,
    /// It can be planned only after this apply.
    LaterRound,
    /// It is the work of a branch that this checkout has not merged, or waits for that.
    OtherBranch,
    /// Its change is in a part of the plan that is applied later.
    LaterPart,
    /// Its provider can be configured only after this apply, so it was not read.
    AwaitsProvider,
    /// Another apply has given it a dependency that the text of the plan lacks.
    NewSincePlan,
}

impl Outside {
    /// Returns true if pravo has put the work off. All other work was left out by choice, or
    /// belongs to somebody else, and so counts as done.
    pub fn is_put_off(self) -> bool {
        match self {
            Self::LaterRound | Self::AwaitsProvider => true,
            Self::Unselected | Self::OtherBranch | Self::LaterPart | Self::NewSincePlan => false,
        }
    }
}

/// All that a plan leaves out.
#[derive(Clone, Debug, Default)]
pub struct Coverage {
    outside: BTreeMap<Address, Outside>,
    /// True if a loop or a condition may bring resources that have no address yet.
    has_open_parts: bool,
}

impl Coverage {
    /// Adds nodes, records or outputs. One that is outside already keeps its first reason.
    pub fn leave_out<'a>(&mut self, all: impl IntoIterator<Item = &'a Address>, why: Outside) {
        for address in all {
            self.outside.entry(address.clone()).or_insert(why);
        }
    }

    /// Keeps only these among the resources that await their providers. The apply has shown that
    /// the others are still where they were.
    pub fn narrow_awaiting(&mut self, unchecked: &[Address]) {
        self.outside
            .retain(|_, why| *why != Outside::AwaitsProvider);
        self.leave_out(unchecked, Outside::AwaitsProvider);
    }

    /// Returns the reason why an address is outside, if it is.
    pub fn get(&self, address: &Address) -> Option<Outside> {
        self.outside.get(address).copied()
    }

    /// Returns each address that is outside, in order and with the reason.
    pub fn iter(&self) -> impl Iterator<Item = (&Address, Outside)> {
        self.outside.iter().map(|(address, why)| (address, *why))
    }

    /// Returns the addresses whose work pravo has put off, in order.
    pub fn put_off(&self) -> impl Iterator<Item = &Address> {
        let put_off = self.iter().filter(|(_, why)| why.is_put_off());
        put_off.map(|(address, _)| address)
    }

    /// Returns true if the same command would have more to do after this plan. It must then not
    /// end with exit code 0.
    pub fn is_unfinished(&self) -> bool {
        self.has_open_parts || self.put_off().next().is_some()
    }

    /// Returns true if nothing is left out, for any reason.
    pub fn is_whole(&self) -> bool {
        self.outside.is_empty() && !self.has_open_parts
    }
}

impl Plan {
    /// Returns what the plan leaves out. `later` are the changes of a later part.
    ///
    /// A finished plan has settled its ties with other branches, so their work is only unselected
    /// here.
    pub fn coverage(&self, later: &[Address]) -> Coverage {
        let postponed = &self.postponed;
        let mut coverage = Coverage {
            outside: BTreeMap::new(),
            has_open_parts: !postponed.open.is_empty(),
        };
        coverage.leave_out(&postponed.left_out, Outside::Unselected);
        coverage.leave_out(later, Outside::LaterPart);
        coverage.leave_out(&postponed.held, Outside::LaterRound);
        coverage.leave_out(&postponed.awaiting_provider, Outside::AwaitsProvider);
        coverage
    }
}

#[cfg(test)]
mod tests;
