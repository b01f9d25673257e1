//! Describes the ties between a change and something outside of its plan, and finds those that
//! come from the text: triggers and ephemeral values.
//!
//! Read next: `uses.rs` and `namesakes.rs` find the ties that come from records.

use super::{Outside, Verdict, verdict};
use crate::Action;
use crate::decide::differing;
use crate::triggers::fires;
use pravo_model::{Address, AttributePath, Data};
use std::collections::{BTreeMap, HashMap};

/// The way in which something outside of a plan is bound to a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TieKind {
    /// It uses the object, at most through data sources and groups.
    Uses,
    /// It uses the object, through any others.
    UsesIndirectly,
    /// It does so, and has `prevent_destroy`.
    UsesWhileProtected,
    /// It reads a value that the change alters.
    Reads,
    /// Its object has the name of the one that the change makes.
    SameObject,
    /// Its object has no name, but the configuration of the one that the change makes.
    AlikeObject,
    /// The change fires its `replace_triggered_by`.
    Trigger,
    /// Both have to get the same value of an ephemeral resource.
    SharedEphemeral,
    /// Its answer is not known, and the change is a replacement that may be due to that alone.
    UnknownInput,
}

/// What a change does to the objects that exist.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// It destroys none.
    Keeps,
    /// It destroys its object, and then makes another.
    Replaces,
    /// It makes another object, and then destroys the old one.
    Renews,
    /// It destroys only deposed objects.
    Clears,
    /// It destroys its object for good.
    Deletes,
}

/// A change, and something outside of its plan that is bound to it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tie {
    /// The way in which they are bound.
    pub kind: TieKind,
    /// The node or record that changes.
    pub changed: Address,
    /// The effect of that change.
    pub effect: Effect,
    /// The node, record or undecided part that is outside.
    pub other: Address,
    /// The reason why it is.
    pub outside: Outside,
    /// The ephemeral resource, if they share one.
    pub shared: Option<Address>,
}

impl Tie {
    /// Looks the tie up in the table.
    pub fn verdict(&self) -> Verdict {
        verdict(self.kind, self.outside, self.effect)
    }
}

/// The facts about a change from which its ties follow.
#[derive(Clone, Debug)]
pub struct PlannedChange<'a> {
    /// The node or record.
    pub address: &'a Address,
    /// The planned action.
    pub action: Action,
    /// What that does to the objects that exist.
    pub effect: Effect,
    /// The object before the change.
    pub before: Option<&'a Data>,
    /// The object after it.
    pub after: Option<&'a Data>,
    /// The write-only attributes that are set.
    pub write_only_set: &'a [AttributePath],
    /// The ephemeral resources whose values it may leave in its object.
    pub ephemerals: Vec<&'a Address>,
}

impl<'a> PlannedChange<'a> {
    /// Returns a change of which only the effect is known.
    pub fn with_effect(address: &'a Address, action: Action, effect: Effect) -> Self {
        Self {
            address,
            action,
            effect,
            before: None,
            after: None,
            write_only_set: &[],
            ephemerals: Vec::new(),
        }
    }

    /// Returns its tie with something outside.
    pub fn tie(&self, kind: TieKind, other: &Address, outside: Outside) -> Tie {
        Tie {
            kind,
            changed: self.address.clone(),
            effect: self.effect,
            other: other.clone(),
            outside,
            shared: None,
        }
    }

    fn fires(&self, path: &AttributePath) -> bool {
        let objects = self.before.zip(self.after);
        matches!(self.action, Action::Update | Action::Replace)
            && objects.is_some_and(|(before, after)| fires(before, after, path))
    }

    /// Returns true if it may send a write-only value anew. A provider can't compare those, so an
    /// update goes by an argument beside them, such as `password_wo_version` or `data_wo_revision`.
    pub fn may_send_secret(&self) -> bool {
        let is_signal = |name: &String| {
            let mut secrets = self.write_only_set.iter();
            ["_wo", "version", "revision"]
                .iter()
                .any(|it| name.contains(it))
                || secrets.any(|path| path.to_string().starts_with(name.as_str()))
        };

        match (self.action, self.before.zip(self.after)) {
            (Action::Update, Some((before, after))) => {
                !self.write_only_set.is_empty() && differing(before, after).iter().any(is_signal)
            }
            (action, _) => matches!(action, Action::Create | Action::Update | Action::Replace),
        }
    }
}

/// A node or an undecided part outside of the plan, with the inputs that it shares with others.
#[derive(Clone, Debug)]
pub struct Waiter<'a> {
    /// Its address or path.
    pub address: Address,
    /// The reason why it is outside.
    pub outside: Outside,
    /// The triggers that would replace an object of it.
    pub triggers: &'a [(Address, AttributePath)],
    /// The ephemeral resources that it may read.
    pub ephemerals: Vec<&'a Address>,
}

/// Finds the changes that fire a trigger of a waiter.
pub fn fired_triggers(changes: &[PlannedChange<'_>], waiters: &[Waiter<'_>]) -> Vec<Tie> {
    let by_address = HashMap::<_, _>::from_iter(changes.iter().map(|it| (it.address, it)));

    let mut ties = Vec::new();
    for waiter in waiters {
        for (watched, path) in waiter.triggers {
            if let Some(change) = by_address.get(watched).filter(|it| it.fires(path)) {
                ties.push(change.tie(TieKind::Trigger, &waiter.address, waiter.outside));
            }
        }
    }
    ties
}

/// Finds the changes that send an ephemeral value which a waiter reads too.
pub fn shared_ephemerals(changes: &[PlannedChange<'_>], waiters: &[Waiter<'_>]) -> Vec<Tie> {
    let mut first_readers = BTreeMap::new();
    for waiter in waiters.iter().rev() {
        first_readers.extend(waiter.ephemerals.iter().map(|it| (*it, waiter)));
    }

    let tie = |change: &PlannedChange<'_>| {
        let mut sent = change.ephemerals.iter();
        let (value, reader) = sent.find_map(|it| first_readers.get_key_value(it))?;
        change.may_send_secret().then(|| Tie {
            shared: Some((*value).clone()),
            ..change.tie(TieKind::SharedEphemeral, &reader.address, reader.outside)
        })
    };
    changes.iter().filter_map(tie).collect()
}
