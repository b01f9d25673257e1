//! Holds all that the judge knows of one command.

use super::line::{EXCEPT, ONLY};
use super::snapshot::{Object, Snapshot};
use super::{Ended, Line};
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeSet;
use std::ops::Deref;

#[derive(Clone, Copy, Debug, Deserialize, PartialEq)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Verb {
    Read,
    Create,
    Update,
    Delete,
}

/// The start of a call of the provider, or its end if it has taken effect.
#[derive(Debug)]
pub(crate) struct Call {
    pub(crate) verb: Verb,
    pub(crate) has_ended: bool,
    pub(crate) object: Object,
}

pub(crate) struct Run {
    pub(super) ended: Ended,
    /// The command before this one.
    pub(crate) previous: Option<Ended>,
    /// The command that has made the saved or stored plan which this one applies.
    pub(super) given_plan: Option<Ended>,
    /// True if the command plans again what has just been applied with exit code 0.
    pub(crate) is_recheck: bool,
    /// The creates, updates and deletes, in their order.
    pub(crate) calls: Vec<Call>,
    /// The `id`s of the objects that the provider was asked to read.
    pub(crate) read: BTreeSet<String>,
    /// The addresses that each of its transactions has changed. Each round is one of those.
    pub(super) transactions: Vec<BTreeSet<String>>,
    pub(crate) before: Snapshot,
    pub(crate) after: Snapshot,
}

/// One entry in the text of a plan.
pub(crate) struct ShownChange<'a> {
    pub(crate) address: &'a str,
    /// The address from which its record moves.
    pub(super) former_address: Option<&'a str>,
    /// The rest of its heading, such as `must be replaced`.
    pub(crate) action: &'a str,
}

impl Verb {
    pub(super) const CHANGES: [Self; 3] = [Self::Create, Self::Update, Self::Delete];
}

impl Call {
    pub(super) fn parse(line: &str) -> Self {
        let entry: Value = serde_json::from_str(line).unwrap();
        Self {
            verb: Verb::deserialize(&entry["verb"]).unwrap(),
            has_ended: entry["has_ended"] == true,
            object: Object::of(&entry["object"]),
        }
    }
}

impl std::fmt::Display for Call {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "{:?} {}", self.verb, self.object.name)
    }
}

impl Deref for Run {
    type Target = Ended;

    fn deref(&self) -> &Ended {
        &self.ended
    }
}

impl Run {
    pub(crate) fn has_succeeded(&self) -> bool {
        self.code == Some(0)
    }

    pub(crate) fn says(&self, text: &str) -> bool {
        self.printed.contains(text)
    }

    /// Returns the command line that has chosen what is planned.
    pub(super) fn options(&self) -> &Line {
        &self.given_plan.as_ref().unwrap_or(&self.ended).line
    }

    /// Returns true if the plan, or its apply, selects a part.
    pub(crate) fn is_partial(&self) -> bool {
        let mut flags = ONLY.iter().chain(&EXCEPT).chain(&["base", "skip-unmerged"]);
        flags.any(|it| self.line.has(it) || self.options().has(it))
    }

    /// Returns true if the command has written to the state that the snapshots show.
    pub(crate) fn has_used_state(&self) -> bool {
        !self.transactions.is_empty()
    }

    /// Forgets the state and the previous command, which others may have changed meanwhile.
    pub(crate) fn forget_surroundings(&mut self) {
        self.before = Snapshot::default();
        self.after = Snapshot::default();
        self.transactions.clear();
        self.previous = None;
    }

    /// Returns the start of each change, also if that has failed.
    pub(crate) fn started(&self) -> impl Iterator<Item = &Call> + Clone {
        self.calls.iter().filter(|it| !it.has_ended)
    }

    /// Returns the objects of the started changes of one kind.
    pub(crate) fn tried(&self, verb: Verb) -> impl Iterator<Item = &Object> {
        let of_kind = self.started().filter(move |it| it.verb == verb);
        of_kind.map(|it| &it.object)
    }

    /// Returns an object whose delete has begun before that of a user has ended, and that user.
    pub(crate) fn early_delete(
        &self,
        uses: impl Fn(&Object, &Object) -> bool,
    ) -> Option<(&Object, &Object)> {
        let mut left = Vec::from_iter(self.tried(Verb::Delete));
        for call in self.calls.iter().filter(|it| it.verb == Verb::Delete) {
            let used = &call.object;
            if call.has_ended {
                left.retain(|it| it.id != used.id);
            } else if let Some(user) = left.iter().find(|user| uses(user, used)) {
                return Some((used, user));
            }
        }
        None
    }

    /// Returns the changes in the plans that the command has shown or was given.
    pub(crate) fn shown(&self) -> Vec<ShownChange<'_>> {
        let commands = self.given_plan.iter().chain([&self.ended]);
        commands.flat_map(|it| shown_changes(&it.printed)).collect()
    }
}

impl<'a> ShownChange<'a> {
    fn parse(heading: &'a str) -> Option<Self> {
        // A key may contain spaces, and in CUE the type follows the address.
        let ends = [" will ", " must ", " is tainted", " has moved", " ("];
        let end = ends.iter().filter_map(|it| heading.find(it)).min()?;
        let (address, action) = heading.split_at(end);

        let former = action.split_once("moved from ").map(|it| it.1);
        Some(Self {
            address,
            former_address: former.and_then(|it| it.split([' ', ')']).next()),
            action,
        })
    }

    pub(super) fn announces(&self, verb: Verb) -> bool {
        let words: &[&str] = match verb {
            Verb::Read => &[],
            Verb::Create => &["created", "replaced"],
            Verb::Update => &["updated"],
            Verb::Delete => &["destroyed", "replaced"],
        };
        !self.action.contains("not be") && words.iter().any(|it| self.action.contains(it))
    }
}

/// Returns the entries in the text of a plan.
pub(crate) fn shown_changes(plan: &str) -> Vec<ShownChange<'_>> {
    let headings = plan.lines().filter_map(|it| it.trim().strip_prefix("# "));
    headings.filter_map(ShownChange::parse).collect()
}
