//! What a plan does with one node.

use crate::reason::imported_as;
use crate::{Path, Reason};
use pravo_state::schema::Block;
use pravo_state::transaction::Authorship;
use pravo_state::{Address, Data, Mode, Name, Rare, TransactionId, Usual};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// What an apply of the plan does with the node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Action {
    /// The object is made.
    Create,
    /// The object is changed in place.
    Update,
    /// The object is destroyed and made again.
    Replace,
    /// The object is destroyed.
    Delete,
    /// A data source: it is read in the apply, or its answer is written.
    Read,
    /// The record goes, the object stays.
    Forget,
    /// Nothing happens to the object; an entry stands for a record that has to be written.
    NoOp,
}

impl Action {
    /// The word in documents, transactions and messages.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Create => "create",
            Self::Update => "update",
            Self::Replace => "replace",
            Self::Delete => "delete",
            Self::Read => "read",
            Self::Forget => "forget",
            Self::NoOp => "no-op",
        }
    }

    /// Whether it changes an object or takes it out of pravo's hands.
    pub fn is_change(self) -> bool {
        !matches!(self, Self::Read | Self::NoOp)
    }
}

/// What a replacement does with the old object, and when.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Order {
    /// The old object goes before the new one is made.
    #[default]
    DeleteFirst,
    /// The new object is made before the old one goes.
    CreateFirst,
    /// The new object is made, and the old one stays where it is without a record.
    LeaveOld,
}

/// Why the action of a data source is a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ReadKind {
    /// It waits for the apply: its configuration or a dependency is not settled before.
    Deferred,
    /// It was read in the plan and its answer differs from its record.
    Differs,
    /// It was read in the plan for the first time.
    First,
}

/// One entry of a plan.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Change {
    /// The node.
    pub address: Address,
    /// Resource or data source.
    pub mode: Mode,
    /// The provider's name of its type.
    pub type_name: Name,
    /// What happens.
    pub action: Action,
    /// The key of the provider instance.
    pub provider: Name,
    /// Why, in the order of the texts: causes, refresh, consequences.
    pub reasons: Vec<Reason>,
    /// The object as it is; nothing before a create and for a first read.
    pub before: Option<Arc<Data>>,
    /// The object as it will be, with unknown parts; nothing after a delete. Write-only values
    /// are null in it.
    pub after: Option<Arc<Data>>,
    /// The schema of both sides: which values are sensitive, which lists are sets.
    #[serde(skip)]
    pub schema: Arc<Block>,
    /// Why a data source is read; nothing for a resource.
    pub read: Option<ReadKind>,
    /// The record was read from the provider in this plan.
    pub refreshed: bool,
    /// A read, now or earlier, found the object to differ from the record or to be gone.
    pub drifted: bool,
    /// The object is gone, as a read found.
    pub gone: bool,
    /// The node is not wanted any more: its record goes, with its object or alone.
    pub removed: bool,
    /// The direct dependencies, sorted.
    pub dependencies: Arc<[Address]>,
    /// The nodes that depend on it directly, sorted.
    pub dependents: Vec<Address>,
    /// What a replacement does with the old object.
    pub order: Order,
    /// The fields that most changes leave empty.
    #[serde(flatten)]
    pub extras: Rare<ChangeExtras>,
}

/// The fields of a [`Change`] that most changes leave empty.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ChangeExtras {
    /// Attributes that the provider cannot change in place and that change.
    pub requires_replace: Vec<Path>,
    /// Attributes that the configuration sets and that are never recorded.
    pub write_only_set: Vec<Path>,
    /// Attributes that are made from sensitive values, whatever their schema says.
    pub sensitive: Vec<Path>,
    /// Those that were when the record was written.
    pub sensitive_before: Vec<Path>,
    /// The objects that earlier replacements left and that are destroyed now: the `id` of each,
    /// where it has one to show.
    pub deposed: Vec<Option<String>>,
    /// The keys of the deposed objects that the record lets go of without destroying them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub spared: Vec<String>,
    /// True if no deposed object is destroyed now, because a record that waits for the next apply
    /// may still use it. This includes the old object of this replacement.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keeps_deposed: bool,
    /// How the object was named when it was imported, if no apply has written its record since.
    /// Empty where the name is a secret.
    pub imported: Option<String>,
    /// The node that gets an object of the same making as the one that is destroyed here, which may
    /// be that very object: it waits for this one.
    pub heir: Option<Address>,
    /// For the delete of something undeclared: who created it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub created: Option<Authorship>,
    /// Warnings about this node, one line each.
    pub warnings: Vec<String>,
    /// The transaction that applied it, where a saved plan is applied in parts.
    pub applied: Option<TransactionId>,
}

impl Usual for ChangeExtras {
    const USUAL: &'static Self = &Self {
        requires_replace: Vec::new(),
        write_only_set: Vec::new(),
        sensitive: Vec::new(),
        sensitive_before: Vec::new(),
        deposed: Vec::new(),
        spared: Vec::new(),
        keeps_deposed: false,
        imported: None,
        heir: None,
        created: None,
        warnings: Vec::new(),
        applied: None,
    };
}

impl Change {
    /// Whether the read waits for the apply.
    pub fn deferred(&self) -> bool {
        self.read == Some(ReadKind::Deferred)
    }

    /// Returns true if the text of a plan shows this change.
    pub fn is_shown(&self) -> bool {
        self.heading(false).is_some() || !self.extras.deposed.is_empty()
    }

    /// Returns true if it destroys an object: its own, or a deposed one.
    pub fn destroys(&self) -> bool {
        self.action == Action::Delete
            || self.action == Action::Replace && self.order != Order::LeaveOld
            || !self.extras.deposed.is_empty()
    }

    /// Returns the names of the attributes that get another known value.
    pub fn changed_attributes(&self) -> Vec<&str> {
        let (Some(before), Some(Data::Map(after))) = (&self.before, self.after.as_deref()) else {
            return Vec::new();
        };
        let known = after.iter().filter(|(_, value)| value.is_wholly_known());
        let changed = known.filter(|(name, value)| before.get(name) != Some(value));
        changed.map(|(name, _)| name).collect()
    }

    /// The heading after `# ADDR (TYPE) `; nothing for an entry that is not shown.
    /// `destroy` is whether the whole plan is one of a destroy.
    pub fn heading(&self, destroy: bool) -> Option<String> {
        let mut moved = self.moved_from().map(|from| format!("moved from {from}"));
        let mut imported = self.extras.imported.as_deref().map(imported_as);
        let mut converted = self
            .converted_from()
            .map(|was| format!("converted from {was}"));
        let mut heading = match self.action {
            Action::NoOp if moved.is_some() => format!("has {}", moved.take()?),
            Action::NoOp if imported.is_some() => format!("was {}", imported.take()?),
            Action::NoOp if converted.is_some() => format!("will be {}", converted.take()?),
            _ => self.what_happens(destroy)?.to_owned(),
        };
        let first = (self.order == Order::CreateFirst).then(|| match self.extras.keeps_deposed {
            true => "created first; the old object stays until the next apply".to_owned(),
            false => "created first".to_owned(),
        });
        let applied = self
            .extras
            .applied
            .as_ref()
            .map(|txn| format!("already applied in txn {txn}"));
        for remark in [moved, imported, first, converted, applied]
            .into_iter()
            .flatten()
        {
            heading.push_str(&format!(" ({remark})"));
        }
        Some(heading)
    }

    /// The address that its record had before this plan.
    pub fn moved_from(&self) -> Option<&Address> {
        self.reasons.iter().find_map(|reason| match reason {
            Reason::Moved(from) => Some(from),
            _ => None,
        })
    }

    /// Returns the type or the provider that the record of a resource has, if the node has another.
    fn converted_from(&self) -> Option<&str> {
        let reasons = self.reasons.iter();
        let mut reasons = reasons.filter(|_| self.mode == Mode::Managed);
        reasons.find_map(|reason| match reason {
            Reason::TypeChanged(was, _) | Reason::SourceChanged(was, _) => Some(&**was),
            _ => None,
        })
    }

    fn what_happens(&self, destroy: bool) -> Option<&'static str> {
        Some(match self.action {
            Action::Create if self.gone => "will be created (the object is gone)",
            Action::Create => "will be created",
            Action::Update => "will be updated in place",
            Action::Replace if self.reasons.contains(&Reason::ReplacementRequested) => {
                "will be replaced, as requested"
            }
            Action::Replace if self.order == Order::LeaveOld => {
                "must be replaced; the old object stays"
            }
            Action::Replace if self.is_triggered() && self.extras.requires_replace.is_empty() => {
                "will be replaced, as $lifecycle says"
            }
            Action::Replace => "must be replaced",
            Action::Delete if destroy => "will be destroyed",
            Action::Delete => "will be destroyed (not in the specification)",
            Action::Read => match self.read {
                Some(ReadKind::Differs) => "was read and differs from its record",
                Some(ReadKind::First) => "was read",
                _ if !self.awaited_changes().is_empty() => {
                    "will be read (it depends on a resource with changes pending)"
                }
                _ => "will be read (configuration depends on values known after apply)",
            },
            Action::Forget if self.gone => "will be forgotten; its provider found no object",
            Action::Forget => "will be forgotten; the object stays",
            Action::NoOp if self.lifecycle().is_empty() => return None,
            Action::NoOp => "stays as it is; its record takes what $lifecycle says",
        })
    }

    /// Returns the nodes whose changes a data source with a known configuration waits for.
    pub fn awaited_changes(&self) -> &[Address] {
        let found = self.reasons.iter().find_map(|reason| match reason {
            Reason::ChangesPending(nodes) => Some(&nodes[..]),
            _ => None,
        });
        found.unwrap_or_default()
    }

    /// Whether it is replaced because of values outside of it.
    pub fn is_triggered(&self) -> bool {
        let mut reasons = self.reasons.iter();
        reasons.any(|reason| matches!(reason, Reason::Triggered(_)))
    }

    /// The promises of `$lifecycle` that the record does not have yet, each with its old and its
    /// new value.
    pub fn lifecycle(&self) -> Vec<String> {
        let changes = self.reasons.iter().map(|reason| match reason {
            Reason::LifecycleChanged(was, now) => was.changes(*now),
            Reason::TriggersDiffer => vec!["replace_triggered_by: other values".to_owned()],
            _ => Vec::new(),
        });
        changes.flatten().collect()
    }

    /// Returns true if its record gets `prevent_destroy`.
    pub fn gains_protection(&self) -> bool {
        let gains = |reason: &Reason| {
            matches!(reason, Reason::LifecycleChanged(was, now)
                if now.prevent_destroy && !was.prevent_destroy)
        };
        self.reasons.iter().any(gains)
    }

    /// Returns true if it destroys the present object of its record.
    pub fn destroys_object(&self) -> bool {
        match self.action {
            Action::Delete => !self.gone,
            Action::Replace => self.order != Order::LeaveOld,
            _ => false,
        }
    }

    /// Returns true if the entry changes an object or what `$lifecycle` says of it. An apply asks
    /// about such an entry, and `-detailed-exitcode` gives 2.
    pub fn needs_consent(&self) -> bool {
        let is_lifecycle = |reason: &Reason| {
            matches!(
                reason,
                Reason::LifecycleChanged(..) | Reason::TriggersDiffer
            )
        };
        self.is_change() || self.reasons.iter().any(is_lifecycle)
    }

    /// Returns true if the entry changes an object.
    pub fn is_change(&self) -> bool {
        self.action.is_change() || !self.extras.deposed.is_empty()
    }
}

#[cfg(test)]
mod tests;
