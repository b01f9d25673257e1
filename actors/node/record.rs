//! The record of a node after an apply.

use super::ask::{Object, kept_identity};
use crate::evaluator::state::ProviderNow;
use crate::graph::{GraphNode, ResourceGraph};
use pravo_model::branch::WriteOrigin;
use pravo_model::record::{Attributes, Mode};
use pravo_model::{AttributePath, Name, PrivateData, Record, Time, TransactionId, json, sensitive};
use pravo_plan::Triggers;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Says how a write affects the generation of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum GenerationChange {
    /// The record continues, or is created where there was none.
    Continues,
    /// A new object replaces the old one. The revision count continues, and the generation is new.
    Replaces,
}

/// The transaction that writes a record, and the time of the write.
#[derive(Clone, Copy)]
pub(crate) struct Writer<'a> {
    pub(crate) graph: &'a ResourceGraph,
    pub(crate) txn: &'a TransactionId,
    pub(crate) origin: WriteOrigin<'a>,
    /// True if the object is created, updated or replaced.
    pub(crate) changes_object: bool,
    pub(crate) now: Time,
    /// The parts that are made from sensitive values.
    pub(crate) sensitive: &'a [AttributePath],
    pub(crate) triggers: &'a Triggers,
    /// The digest of the files that the provider has seen.
    pub(crate) files: Option<&'a Name>,
    /// True if the record gets `prevent_destroy`, which may come from another one of its object.
    pub(crate) protects: bool,
}

impl Writer<'_> {
    /// Builds the record of an object that an apply created, updated or read. `hash` is empty if
    /// the apply did not finish it. `old` is the previous record, even for a replaced object.
    pub(crate) fn record(
        &self,
        node: &GraphNode,
        object: &Object,
        provider: &ProviderNow,
        hash: &str,
        old: Option<&Record>,
        generation_change: GenerationChange,
    ) -> Result<Record, json::Error> {
        let decl = &node.decl;
        let resource_type = &decl.resource_type;
        let mut record = Record::new(
            decl.address.clone(),
            decl.mode,
            resource_type.type_name.clone(),
        );
        let origin = record.origin_mut();
        origin.provider = resource_type.source.clone();
        origin.provider_key = resource_type.provider_key.clone();
        origin.provider_version = self.graph.version(&resource_type.source).into();
        record.schema_version = node.typed.schema.version;
        record.attributes = Attributes::from_data(&object.data, &node.typed.kind)?;
        record.extras.private = PrivateData::new(object.private.clone());
        record.dependencies = Arc::clone(&node.dependencies);
        if decl.mode == Mode::Managed {
            let indirect = self.graph.read_through_data_sources(&decl.address);
            record.add_uses(indirect.into_iter().cloned());
        }
        record.config_hash = hash.to_owned();
        record.extras.provider_config = provider.summary.clone();
        if let Some((identity, version)) = kept_identity(object.identity.as_ref()) {
            record.extras.identity = Some(identity);
            record.extras.identity_schema_version = Some(version);
        }
        let by_schema = sensitive(&node.typed.schema.block, &object.data);
        let paths: BTreeSet<&AttributePath> = by_schema.iter().chain(self.sensitive).collect();
        record.extras.triggers = self.triggers.known();
        record.extras.files = self.files.cloned();
        record.extras.ignored_keys = pravo_plan::ignored::map_keys(&node.ignored);
        record.extras.destroy_commands = decl.extras.destroy_commands.clone();
        record.set_lifecycle(decl.extras.lifecycle.recorded_lifecycle(old));
        record.prevent_destroy |= self.protects;
        record.extras.sensitive = paths.into_iter().map(ToString::to_string).collect();
        record.refreshed_at = Some(self.now);
        record.applied_at = (decl.mode == Mode::Managed).then_some(self.now);
        self.origin.sign(&mut record, old, self.changes_object);
        self.stamp(&mut record, old, generation_change);
        if let Some(old) = old {
            record.extras.rest = old.extras.rest.clone();
            record.extras.configured = old.extras.configured.clone();
            record.extras.deposed = old.extras.deposed.clone();
            record.extras.is_imported =
                old.extras.is_imported && generation_change == GenerationChange::Continues;
        }
        Ok(record)
    }

    /// Sets count, generation, time and transaction.
    pub(crate) fn stamp(
        &self,
        record: &mut Record,
        old: Option<&Record>,
        generation_change: GenerationChange,
    ) {
        record.revision = old.map_or(1, |old| old.revision + 1);
        let kept = match generation_change {
            GenerationChange::Continues => old.and_then(|old| old.generation.clone()),
            GenerationChange::Replaces => None,
        };
        record.generation = kept.or_else(|| Some(self.txn.clone()));
        // Generations are told apart by time, so a slow clock must not make the new one look older.
        let replaced = old.filter(|_| generation_change == GenerationChange::Replaces);
        record.updated_at = Some(self.now).max(replaced.and_then(|old| old.updated_at));
        record.txn = Some(self.txn.clone());
    }
}
