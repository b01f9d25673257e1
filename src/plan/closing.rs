//! The counts of a plan, and the summary lines at its end.

use crate::{Action, Change, ReplaceOrder};
use pravo_model::Syntax;
use pravo_model::time::brief_span;
use serde::{Deserialize, Serialize};
use std::borrow::Borrow;
use std::time::Duration;

/// The counts of a plan. A replacement counts in `add`, `destroy` and `replace`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Summary {
    /// Objects to be created.
    pub add: usize,
    /// Objects to be changed in place.
    pub change: usize,
    /// Objects to be destroyed.
    pub destroy: usize,
    /// Replacements among them.
    pub replace: usize,
    /// Data sources that are read in the apply or differ from their records.
    pub read: usize,
    /// Records to be dropped without touching their objects.
    pub forget: usize,
    /// Records that moved.
    pub moved: usize,
    /// Objects that were imported.
    pub imported: usize,
    /// The changed nodes and every node that depends on them by the recorded edges.
    pub blast_radius: usize,
    /// Nodes that were planned by their provider, deleted, moved or imported, and data sources that
    /// changed or are deferred.
    pub planned: usize,
    /// Declared resources and data sources, and records that are no longer declared.
    pub total: usize,
    /// Nodes left alone.
    pub skipped: usize,
    /// Nodes that `-only` or `-except` leave out. They count neither as planned nor as skipped.
    #[serde(default)]
    pub left_out: usize,
    /// True with `-only`, which leaves out policies and outputs even if it takes all nodes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_targeted: bool,
    /// Nodes and records that wait for the next apply. They are neither planned nor skipped.
    #[serde(default)]
    pub held: usize,
    /// The names of everything that is left for the next apply: those nodes, outputs and undecided
    /// paths.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub left: Vec<String>,
    /// Nodes that other applies are working on.
    #[serde(default)]
    pub in_flight: usize,
    /// Records of resources.
    pub resources: usize,
    /// The number of these that were read from their providers.
    pub resources_read: usize,
    /// Records read from their providers.
    pub refreshed: usize,
    /// The number of these that have drifted.
    pub drifted: usize,
    /// Those of them that the line `Graph:` leaves out, because they lead to no change.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub harmless_drift: usize,
    /// Records not read that are within their refresh age.
    pub within_refresh_age: usize,
    /// Records not read that are past their refresh age.
    pub not_read: usize,
    /// The seconds since the oldest resource among these was read, if that is an hour or more.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub oldest_unread_seconds: Option<u64>,
    /// Data sources that were not read, because their answers follow from their arguments.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub reused: usize,
    /// Ephemeral resources opened.
    pub ephemeral: usize,
    /// Functions called.
    pub calls: usize,
    /// True if some resources can only be determined after an apply.
    pub open: bool,
    /// True if changes of this checkout may be left out because of other branches.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub waits_for_branches: bool,
    /// True if refreshing was turned off.
    pub refresh_off: bool,
    /// True if the root sets no refresh age, and its reasons mention none.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_refresh_age: bool,
    /// True for a plan of `-refresh-only`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub refresh_only: bool,
    /// True if such a plan has found drift that is not in the state yet.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_drift_unrecorded: bool,
    /// The imports that count as changes, until an apply has confirmed them.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub to_import: usize,
}

fn is_zero(count: &usize) -> bool {
    *count == 0
}

impl Summary {
    /// Returns true if the user has selected only a part of the root.
    pub fn is_partial(&self) -> bool {
        self.left_out > 0 || self.is_targeted
    }

    /// Counts the actions of one entry.
    pub fn count(&mut self, change: &Change) {
        self.destroy += change.extras.deposed.len();
        match change.action {
            Action::Create => self.add += 1,
            Action::Update => self.change += 1,
            Action::Replace => {
                self.add += 1;
                match change.order {
                    ReplaceOrder::LeaveOld => self.forget += 1,
                    ReplaceOrder::CreateFirst if change.extras.keeps_deposed => {}
                    ReplaceOrder::DeleteFirst | ReplaceOrder::CreateFirst => self.destroy += 1,
                }
                self.replace += 1;
            }
            Action::Delete => self.destroy += 1,
            Action::Read => self.read += 1,
            Action::Forget => self.forget += 1,
            Action::NoOp => {}
        }
    }

    /// Returns `Plan: N to add, N to change, N to destroy.`
    pub fn plan_line(&self) -> String {
        let import = match self.to_import {
            0 => String::new(),
            n => format!("{n} to import, "),
        };
        let forget = match self.forget {
            0 => String::new(),
            n => format!(", {n} to forget"),
        };
        let left = match self.left.len() {
            0 => String::new(),
            n => format!(" {n} left for the next apply."),
        };
        format!(
            "Plan: {import}{} to add, {} to change, {} to destroy{forget}.{left}",
            self.add, self.change, self.destroy
        )
    }

    /// Names what is left for the next apply. Returns `None` if nothing is.
    pub fn left_line(&self) -> Option<String> {
        let names = &self.left;
        (!names.is_empty()).then(|| format!("Left for the next apply: {}.", some_of(names)))
    }

    /// Returns the "No changes" sentence, which depends on how much was read.
    pub fn no_changes_sentence(&self, syntax: Syntax) -> String {
        let matches = format!("No changes. The {} matches the state.", syntax.noun());
        match self.not_read {
            _ if self.in_flight > 0 => {
                "No changes for now, but another apply is still running.".to_owned()
            }
            _ if self.refresh_only && self.drifted > 0 && self.is_drift_unrecorded => {
                "This plan has not recorded what was changed outside pravo; apply it to do so. No \
                 output changes."
                    .to_owned()
            }
            _ if self.refresh_only && self.drifted > 0 => {
                "The records now hold what was changed outside pravo. No output changes.".to_owned()
            }
            _ if self.refresh_only => {
                "No changes. Your infrastructure still matches the state.".to_owned()
            }
            _ if self.open => "No changes. Which other resources exist is known only after an \
                               apply."
                .to_owned(),
            _ if self.waits_for_branches => {
                "Nothing can be applied now, but changes wait for other branches.".to_owned()
            }
            _ if self.is_partial() => "No changes in the selected part.".to_owned(),
            _ if self.refresh_off && self.refreshed > 0 => {
                format!("{matches} Only data sources were read.")
            }
            _ if self.refresh_off => format!("{matches} Nothing was read from the infrastructure."),
            0 => "No changes. Your infrastructure matches the configuration.".to_owned(),
            1 => format!(
                "{matches} 1 record was not read; run pravo drift to compare it with the \
                 infrastructure."
            ),
            n => format!(
                "{matches} {n} records were not read; \
                 run pravo drift to compare them with the infrastructure."
            ),
        }
    }

    /// Returns `Graph: planned R of T[, part]….`, without the parts that are zero.
    pub fn graph_line(&self) -> String {
        let within = if self.refresh_off {
            0
        } else {
            self.within_refresh_age
        };
        let not_read = if self.refresh_off { 0 } else { self.not_read };
        let reused = if self.refresh_off { 0 } else { self.reused };
        let unread = match self.oldest_unread_seconds {
            Some(seconds) => format!(
                "not read (the oldest for {})",
                brief_span(Duration::from_secs(seconds))
            ),
            None => "not read".to_owned(),
        };
        let parts = [
            (self.skipped, "unchanged and skipped"),
            (self.held, "waiting"),
            (self.left_out, "left out"),
            (self.refreshed, "refreshed"),
            (self.drifted.saturating_sub(self.harmless_drift), "drifted"),
            (within, "within refresh age"),
            (not_read, &unread),
            (reused, "reused"),
            (self.ephemeral, "ephemeral opened"),
            (
                self.calls,
                if self.calls == 1 {
                    "function called"
                } else {
                    "functions called"
                },
            ),
            (self.imported, "imported"),
            (self.moved, "moved"),
        ];
        let mut line = format!("Graph: planned {} of {}", self.planned, self.total);
        for (count, words) in parts {
            if count > 0 {
                line.push_str(&format!(", {count} {words}"));
            }
        }
        line.push('.');
        line
    }

    /// Returns the summary that is stored in the plan's transaction. It includes counts that are
    /// zero.
    pub fn recorded(&self) -> String {
        format!(
            "{} to add, {} to change, {} to destroy; {} of {} reached, {} skipped, {} refreshed, \
             {} within refresh age, {} not read, {} ephemeral opened, {} functions called, \
             {} imported, {} moved",
            self.add,
            self.change,
            self.destroy,
            self.planned,
            self.total,
            self.skipped,
            self.refreshed,
            self.within_refresh_age,
            self.not_read,
            self.ephemeral,
            self.calls,
            self.imported,
            self.moved
        )
    }
}

/// Lists the first few names, and says how many more there are.
pub fn some_of(names: &[impl Borrow<str>]) -> String {
    const SHOWN: usize = 10;
    match names.len().checked_sub(SHOWN) {
        Some(more) if more > 1 => format!("{} and {more} more", names[..SHOWN].join(", ")),
        _ => names.join(", "),
    }
}

#[cfg(test)]
mod tests;
