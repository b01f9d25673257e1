//! The fields of a plan file that other programs may read. pravo regenerates them on every write.

use super::SavedPlanData;
use crate::PlanProvider;
use crate::document::{Document, EntryFilter, SecretHandling, Tags};
use pravo_model::{Address, Revision, TransactionId};
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;

#[derive(Serialize)]
pub(super) struct Overview<'a> {
    document: Document<'a>,
    created: &'a str,
    command: &'a str,
    actor: Option<&'a str>,
    user: Option<&'a str>,
    host: Option<&'a str>,
    tags: Tags<'a>,
    lineage: &'a str,
    fingerprint: &'a str,
    files: &'a BTreeMap<String, String>,
    providers: &'a [PlanProvider],
    options: Value,
    expects: &'a BTreeMap<Address, Revision>,
    reads: &'a BTreeMap<Address, Revision>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    applied: BTreeMap<&'a Address, &'a TransactionId>,
}

impl<'a> Overview<'a> {
    pub(super) fn of(SavedPlanData { plan, inputs, .. }: &'a SavedPlanData) -> Self {
        let (header, changes) = (&plan.header, plan.changes.iter());
        let document = Document::new(plan, EntryFilter::Planned, SecretHandling::Kept);
        Self {
            created: &header.created,
            command: &header.command,
            actor: header.actor.as_deref(),
            user: header.user.as_deref(),
            host: header.host.as_deref(),
            tags: document.tags,
            lineage: &header.lineage,
            fingerprint: &header.fingerprint,
            files: &inputs.files,
            providers: &plan.providers,
            options: json!({"mode": header.mode, "refresh": header.refresh}),
            expects: &plan.expects,
            reads: &plan.reads,
            applied: changes
                .filter_map(|c| Some((&c.address, c.extras.applied.as_ref()?)))
                .collect(),
            document: document.without_edges(),
        }
    }
}
