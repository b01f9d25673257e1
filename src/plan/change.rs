//! The planned change of one node.

use crate::causes::Link;
use crate::reason::imported_as;
use crate::{Path, Reason};
use pravo_model::command::PlannedCommand;
use pravo_model::schema::Block;
use pravo_model::transaction::Authorship;
use pravo_model::{
    Address, Data, Mode, Name, SharedDefault, SparseBox, Syntax, Term, TransactionId,
};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The action that an apply takes on a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Action {
    /// The object is created.
    Create,
    /// The object is changed in place.
    Update,
    /// The object is destroyed and created again.
    Replace,
    /// The object is destroyed.
    Delete,
    /// A data source is read during the apply, or its new result is recorded.
    Read,
    /// The record is removed, and the object is kept.
    Forget,
    /// The object is unchanged, but its record has to be written.
    NoOp,
}

impl Action {
    /// Returns its name in documents, transactions and messages.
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

    /// Returns true if it changes an object or stops managing it.
    pub fn is_change(self) -> bool {
        !matches!(self, Self::Read | Self::NoOp)
    }
}

/// The order of the two halves of a replacement.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ReplaceOrder {
    /// The old object is destroyed before the new one is created.
    #[default]
    DeleteFirst,
    /// The new object is created before the old one is destroyed.
    CreateFirst,
    /// The new object is created, and the old one is kept but no longer managed.
    LeaveOld,
}

/// The reason why a data source appears in a plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ReadKind {
    /// The read is deferred to the apply, because its configuration is unknown or a dependency
    /// changes.
    Deferred,
    /// It was read during the plan, and the result differs from its record.
    Differs,
    /// It was read during the plan, and has no record yet.
    First,
}

/// One entry of a plan.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Change {
    /// The node.
    pub address: Address,
    /// Resource or data source.
    pub mode: Mode,
    /// The resource type, such as `aws_vpc`.
    pub type_name: Name,
    /// The planned action.
    pub action: Action,
    /// The key of the provider instance.
    pub provider: Name,
    /// The reasons, in the order in which they are shown: causes, refresh, consequences.
    pub reasons: Vec<Reason>,
    /// The current object. `None` for a create and for a first read.
    pub before: Option<Arc<Data>>,
    /// The planned object, which may contain unknown values. Write-only values are null in it.
    /// `None` for a delete.
    pub after: Option<Arc<Data>>,
    /// The schema of both objects, which says which values are sensitive and which lists are sets.
    #[serde(skip)]
    pub schema: Arc<Block>,
    /// The reason why a data source is read. `None` for a resource.
    pub read: Option<ReadKind>,
    /// True if this plan read the object from its provider.
    pub refreshed: bool,
    /// True if this or an earlier read found drift.
    pub drifted: bool,
    /// True if a read found that the object no longer exists.
    pub gone: bool,
    /// True if the node is no longer declared, so that its record is removed.
    pub removed: bool,
    /// The direct dependencies, sorted. A plan file has them in its table of edges.
    #[serde(default, skip_serializing)]
    pub dependencies: Arc<[Address]>,
    /// The nodes that depend on it directly, sorted. They are in that table too.
    #[serde(default, skip_serializing)]
    pub dependents: Arc<[Address]>,
    /// The order of a replacement.
    pub order: ReplaceOrder,
    /// The fields that most changes leave empty.
    #[serde(flatten)]
    pub extras: SparseBox<ChangeExtras>,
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
    /// The attributes that were sensitive when the record was written.
    pub sensitive_before: Vec<Path>,
    /// The `id` of each deposed object that is destroyed now, or `None` if it has none to show.
    pub deposed: Vec<Option<String>>,
    /// The keys of the deposed objects that are removed from the record without being destroyed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub spared: Vec<String>,
    /// True if no deposed object is destroyed now, because a record that waits for the next apply
    /// may still use it. This includes the old object of this replacement.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keeps_deposed: bool,
    /// The import id, if no apply has written the record since the import. It is empty if the id is
    /// a secret.
    pub imported: Option<String>,
    /// True if a plan made that import, and false if a command did.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_planned_import: bool,
    /// The node that creates an object with the same configuration as the one destroyed here. That
    /// may be the very same object, so the node waits for this destroy.
    #[serde(rename = "heir")]
    pub successor: Option<Address>,
    /// The records that may use the destroyed object without depending on it directly, sorted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub indirect_users: Vec<Address>,
    /// For the delete of something undeclared: who created it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub created: Option<Authorship>,
    /// True if the apply works with the new values, but does not lock the record. See
    /// [`Change::is_unused_answer`] and [`Change::is_mere_refresh`].
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unused: bool,
    /// True if the plan does not show such an answer.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub hidden: bool,
    /// True for a data source of a folder that the plan has read, and that has a record. Other jobs
    /// may have other answers, so the apply uses this one, and records it without a lasting lock.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_carried_answer: bool,
    /// The commands that its provisioners run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub commands: Vec<PlannedCommand>,
    /// The other changes that cause this one, as far as the plan has noted them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub links: Vec<Link>,
    /// True if those are known not to explain all that has changed in its configuration.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_also_edited: bool,
    /// True for the delete of an object whose record has `prevent_destroy`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lifts_protection: bool,
    /// Warnings about this node, one line each.
    pub warnings: Vec<String>,
    /// The transaction that applied it, where a saved plan is applied in parts.
    pub applied: Option<TransactionId>,
}

impl SharedDefault for ChangeExtras {
    const USUAL: &'static Self = &Self {
        requires_replace: Vec::new(),
        write_only_set: Vec::new(),
        sensitive: Vec::new(),
        sensitive_before: Vec::new(),
        deposed: Vec::new(),
        spared: Vec::new(),
        keeps_deposed: false,
        imported: None,
        is_planned_import: false,
        successor: None,
        indirect_users: Vec::new(),
        created: None,
        unused: false,
        hidden: false,
        is_carried_answer: false,
        commands: Vec::new(),
        links: Vec::new(),
        is_also_edited: false,
        lifts_protection: false,
        warnings: Vec::new(),
        applied: None,
    };
}

impl Change {
    /// Returns true if the read is deferred to the apply.
    pub fn deferred(&self) -> bool {
        self.read == Some(ReadKind::Deferred)
    }

    /// Returns true for a data source whose answer differs only in what nothing uses. The apply
    /// does not record it.
    pub fn is_unused_answer(&self) -> bool {
        self.extras.unused && self.mode == Mode::Data
    }

    /// Returns true for a resource that has drifted and needs no change. The apply records the new
    /// values under the same revision, unless another command is working on the record.
    pub fn is_mere_refresh(&self) -> bool {
        self.extras.unused && self.mode == Mode::Managed
    }

    /// Returns true if the text of a plan shows this change.
    pub fn is_shown(&self) -> bool {
        self.has_heading() || !self.extras.deposed.is_empty()
    }

    /// Returns true if it destroys an object: its own, or a deposed one.
    pub fn destroys(&self) -> bool {
        self.action == Action::Delete
            || self.action == Action::Replace && self.order != ReplaceOrder::LeaveOld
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

    /// Returns the address that the resource is moved from, as the user writes it.
    pub fn former_address(&self, syntax: Syntax) -> Option<String> {
        Some(syntax.address(self.moved_from()?, self.mode, self.former_type()))
    }

    /// Returns the type that its record has.
    pub fn former_type(&self) -> &str {
        let other = self.reasons.iter().find_map(|reason| match reason {
            Reason::TypeChanged(was, _) => Some(&**was),
            _ => None,
        });
        other.unwrap_or(&self.type_name)
    }

    /// Returns true if the text of a plan has a heading for the resource itself.
    pub(crate) fn has_heading(&self) -> bool {
        self.heading(false, Syntax::default()).is_some()
    }

    /// Returns the heading after `# ADDR (TYPE) `, or `None` if the entry is not shown. `destroy`
    /// is true if the whole plan is a destroy.
    pub fn heading(&self, destroy: bool, syntax: Syntax) -> Option<String> {
        let mut moved = self
            .former_address(syntax)
            .map(|from| format!("moved from {from}"));
        let mut imported = self.extras.imported.as_deref().map(imported_as);
        let mut converted = self
            .converted_from()
            .map(|was| format!("converted from {was}"));
        let mut heading = match self.action {
            Action::NoOp if moved.is_some() => format!("has {}", moved.take()?),
            Action::NoOp if syntax.has_blocks() && self.planned_import().is_some() => {
                format!("will be {}", imported.take()?)
            }
            Action::NoOp if imported.is_some() => format!("was {}", imported.take()?),
            Action::NoOp if converted.is_some() => format!("will be {}", converted.take()?),
            _ => self.what_happens(destroy, syntax)?,
        };
        let first = (self.order == ReplaceOrder::CreateFirst).then(|| {
            if self.extras.keeps_deposed {
                "created first; the old object stays until the next apply".to_owned()
            } else {
                "created first".to_owned()
            }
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

    /// Returns the import id, if the apply confirms an import that the configuration asks for.
    pub fn planned_import(&self) -> Option<&str> {
        let id = self.extras.imported.as_deref();
        id.filter(|_| self.extras.is_planned_import && !self.removed)
    }

    /// Returns the address that its record had before this plan.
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

    fn what_happens(&self, destroy: bool, syntax: Syntax) -> Option<String> {
        let lifecycle = syntax.word(Term::Lifecycle);
        Some(String::from(match self.action {
            Action::Create if self.gone => "will be created (the object is gone)",
            Action::Create => "will be created",
            Action::Update => "will be updated in place",
            Action::Replace if self.reasons.contains(&Reason::ReplacementRequested) => {
                "will be replaced, as requested"
            }
            Action::Replace if self.is_tainted() && self.order != ReplaceOrder::LeaveOld => {
                "is tainted, so it must be replaced"
            }
            Action::Replace if self.order == ReplaceOrder::LeaveOld => {
                "must be replaced; the old object stays"
            }
            Action::Replace if self.is_triggered() && self.extras.requires_replace.is_empty() => {
                return Some(format!("will be replaced, as {lifecycle} says"));
            }
            Action::Replace => "must be replaced",
            Action::Delete if destroy => "will be destroyed",
            Action::Delete => {
                let cause = self.reasons.iter().find_map(|reason| match reason {
                    Reason::Undeclared(cause) => Some(&**cause),
                    _ => None,
                });
                return Some(match cause {
                    Some(cause) => format!("will be destroyed ({cause})"),
                    None => format!("will be destroyed (not in the {})", syntax.noun()),
                });
            }
            Action::Read if self.extras.hidden => return None,
            Action::Read => match self.read {
                Some(ReadKind::Differs) => "was read and differs from its record",
                Some(ReadKind::First) => "was read",
                _ if !self.awaited_changes().is_empty() && syntax.names_pending_changes() => {
                    "will be read (it depends on a resource with pending changes)"
                }
                _ => "will be read (configuration depends on values known after apply)",
            },
            Action::Forget if self.gone => "will be forgotten; its provider found no object",
            Action::Forget => "will be forgotten; the object stays",
            Action::NoOp if self.lifecycle().is_empty() && self.gains_marks() => {
                "stays as it is; some of its values become sensitive"
            }
            Action::NoOp if self.lifecycle().is_empty() => return None,
            Action::NoOp => {
                return Some(format!(
                    "stays as it is; its record takes what {lifecycle} says"
                ));
            }
        }))
    }

    /// Returns the nodes whose changes a data source with a known configuration waits for.
    pub fn awaited_changes(&self) -> &[Address] {
        let found = self.reasons.iter().find_map(|reason| match reason {
            Reason::ChangesPending(nodes) => Some(&nodes[..]),
            _ => None,
        });
        found.unwrap_or_default()
    }

    /// Returns true if its object is replaced because its create did not finish.
    pub fn is_tainted(&self) -> bool {
        self.reasons.contains(&Reason::Tainted)
    }

    /// Returns true if `replace_triggered_by` causes its replacement.
    pub fn is_triggered(&self) -> bool {
        let mut reasons = self.reasons.iter();
        reasons.any(|reason| matches!(reason, Reason::Triggered(_)))
    }

    /// Describes each changed field of `$lifecycle`, with its old and its new value.
    pub fn lifecycle(&self) -> Vec<String> {
        let settings = self.lifecycle_settings().into_iter();
        settings
            .map(|(name, values)| format!("{name}: {values}"))
            .collect()
    }

    /// Returns the name of each lifecycle setting that changes, and the text of its values.
    pub fn lifecycle_settings(&self) -> Vec<(&'static str, String)> {
        let mut settings = Vec::new();
        for reason in &self.reasons {
            match reason {
                Reason::LifecycleChanged(was, now) => {
                    let fields = was.changed_fields(*now);
                    settings.extend(fields.map(|(name, is)| (name, format!("{} -> {is}", !is))));
                }
                Reason::TriggersDiffer => {
                    settings.push(("replace_triggered_by", "other values".to_owned()));
                }
                _ => {}
            }
        }
        settings
    }

    /// Returns true if its record gets `prevent_destroy`.
    pub fn gains_protection(&self) -> bool {
        let gains = |reason: &Reason| {
            matches!(reason, Reason::LifecycleChanged(was, now)
                if now.prevent_destroy && !was.prevent_destroy)
        };
        self.reasons.iter().any(gains)
    }

    /// Returns true if the record of a resource shows a value that has become sensitive.
    fn gains_marks(&self) -> bool {
        self.mode == Mode::Managed && self.reasons.contains(&Reason::NewlySensitive)
    }

    /// Returns true if its present object is destroyed, replaced or forgotten.
    pub fn gives_up_object(&self) -> bool {
        matches!(
            self.action,
            Action::Delete | Action::Replace | Action::Forget
        ) && !self.gone
    }

    /// Returns true if it destroys the present object of its record.
    pub fn destroys_object(&self) -> bool {
        match self.action {
            Action::Delete => !self.gone,
            Action::Replace => self.order != ReplaceOrder::LeaveOld,
            _ => false,
        }
    }

    /// Returns true if the entry changes an object, what `$lifecycle` says of it, or which of its
    /// values are hidden. An apply asks about such an entry, and `-detailed-exitcode` gives 2.
    pub fn needs_consent(&self) -> bool {
        let is_lifecycle = |reason: &Reason| {
            matches!(
                reason,
                Reason::LifecycleChanged(..) | Reason::TriggersDiffer
            )
        };
        self.is_change() || self.reasons.iter().any(is_lifecycle) || self.gains_marks()
    }

    /// Returns true if its provider creates, updates or destroys an object.
    pub fn touches_object(&self) -> bool {
        self.is_change() && (self.action != Action::Forget || !self.extras.deposed.is_empty())
    }

    /// Returns true if the entry changes an object.
    pub fn is_change(&self) -> bool {
        self.action.is_change() || !self.extras.deposed.is_empty()
    }
}

#[cfg(test)]
mod tests;
