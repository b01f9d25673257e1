//! One entry in the `changes` of a plan's document.

use super::{SecretHandling, object};
use crate::causes::Link;
use crate::reason::sentences;
use crate::{Action, Change, LeftAlone, Reason, ReplaceOrder, UsedEphemeral};
use pravo_model::command::PlannedCommand;
use pravo_model::transaction::Authorship;
use pravo_model::{Address, Spelling, TransactionId};
use serde::Serialize;
use serde_json::{Map, Value};
use std::ops::Not;

#[derive(Default, Serialize)]
pub(super) struct Entry<'a> {
    addr: &'a str,
    mode: &'a str,
    #[serde(rename = "type")]
    type_name: &'a str,
    name: String,
    action: &'a str,
    #[serde(skip_serializing_if = "Not::not")]
    skipped: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    provider: Option<&'a str>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    reasons: Vec<String>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    caused_by: &'a [Link],
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    requires_replace: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    before: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    after: Option<Value>,
    #[serde(skip_serializing_if = "Not::not")]
    deferred: bool,
    #[serde(skip_serializing_if = "Not::not")]
    refreshed: bool,
    #[serde(skip_serializing_if = "Not::not")]
    drifted: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    applied: Option<&'a TransactionId>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    pub(super) dependencies: &'a [Address],
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    pub(super) dependents: &'a [Address],
    #[serde(skip_serializing_if = "Option::is_none")]
    moved_from: Option<&'a Address>,
    #[serde(skip_serializing_if = "Option::is_none")]
    imported_id: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    order: Option<ReplaceOrder>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    deposed: &'a [Option<String>],
    #[serde(skip_serializing_if = "Map::is_empty")]
    lifecycle: Map<String, Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    created: Option<&'a Authorship>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    commands: &'a [PlannedCommand],
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    warnings: &'a [String],
}

impl<'a> Entry<'a> {
    fn new(address: &'a Address, mode: &'a str, type_name: &'a str, action: &'a str) -> Self {
        Self {
            addr: address.as_str(),
            mode,
            type_name,
            name: address.name(),
            action,
            ..Self::default()
        }
    }

    /// Returns a `delete` for each deposed object of a change, then the entry of the change itself.
    pub(super) fn with_deposed(
        change: &'a Change,
        spelling: &Spelling,
        secrets: SecretHandling,
    ) -> impl Iterator<Item = Self> {
        let deletes = change.extras.deposed.iter().map(|id| Self {
            provider: Some(&change.provider),
            reasons: texts(&[Reason::Deposed]),
            deposed: std::slice::from_ref(id),
            ..Self::new(
                &change.address,
                change.mode.as_str(),
                &change.type_name,
                Action::Delete.as_str(),
            )
        });
        deletes.chain([Self::change(change, spelling, secrets)])
    }

    fn change(change: &'a Change, spelling: &Spelling, secrets: SecretHandling) -> Self {
        let extras = &change.extras;
        let side = |data| object(change, data, secrets);

        Self {
            provider: Some(change.provider.as_str()).filter(|key| !key.is_empty()),
            reasons: sentences(&change.reasons, spelling),
            caused_by: &extras.links,
            requires_replace: texts(&extras.requires_replace),
            before: change.before.as_deref().map(side),
            after: change.after.as_deref().map(side),
            deferred: change.deferred(),
            refreshed: change.refreshed,
            drifted: change.drifted,
            applied: extras.applied.as_ref(),
            dependencies: &change.dependencies,
            dependents: &change.dependents,
            moved_from: change.moved_from(),
            imported_id: extras.imported.as_deref(),
            order: Some(change.order).filter(|it| *it != ReplaceOrder::DeleteFirst),
            deposed: &extras.deposed,
            lifecycle: lifecycle(change),
            created: extras.created.as_ref(),
            commands: &extras.commands,
            warnings: &extras.warnings,
            ..Self::new(
                &change.address,
                change.mode.as_str(),
                &change.type_name,
                change.action.as_str(),
            )
        }
    }

    pub(super) fn left_alone(node: &'a LeftAlone, spelling: &Spelling) -> Self {
        Self {
            skipped: node.skipped,
            reasons: if node.skipped {
                Vec::new()
            } else {
                sentences(&node.reasons, spelling)
            },
            ..Self::new(
                &node.address,
                node.mode.as_str(),
                &node.type_name,
                Action::NoOp.as_str(),
            )
        }
    }

    pub(super) fn ephemeral(used: &'a UsedEphemeral) -> Self {
        let (mode, action) = if used.is_call {
            ("call", "call")
        } else {
            ("ephemeral", "open")
        };
        Self {
            provider: Some(&used.provider),
            deferred: used.deferred,
            dependencies: &used.dependencies,
            ..Self::new(&used.address, mode, &used.type_name, action)
        }
    }
}

/// Returns the fields of `$lifecycle` that change, with their new values.
fn lifecycle(change: &Change) -> Map<String, Value> {
    let mut fields = Map::new();
    if change.extras.lifts_protection {
        fields.insert("prevent_destroy".to_owned(), false.into());
    }

    for reason in &change.reasons {
        if let Reason::LifecycleChanged(was, now) = reason {
            let changed = was.changed_fields(*now);
            fields.extend(changed.map(|(name, value)| (name.to_owned(), value.into())));
        }
        if *reason == Reason::TriggersDiffer {
            fields.insert("replace_triggered_by".to_owned(), true.into());
        }
    }
    fields
}

fn texts(items: &[impl ToString]) -> Vec<String> {
    items.iter().map(ToString::to_string).collect()
}
