//! Evaluates the configuration of a node, so that two commits can be compared with its record.

use super::EvalState;
use super::diff::declared_node;
use pravo_model::branch::ConfigDigests;
use pravo_model::{Address, Data, Mode, Record, hash};
use pravo_plan::Reason;
use pravo_plan::normal::without_write_only;
use pravo_plan::reach::{self, DeclaredNode};
use std::sync::Arc;

/// The result of comparing a text with a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ConfigMatch {
    Same,
    Differs,
    /// The configuration is not known, or the record does not say which one made it.
    Unknown,
}

/// The configuration of a node, evaluated with the values that its dependencies have so far.
pub(crate) struct NodeDescription {
    /// A digest of its configuration, with the unknown parts, and of all else that the text says.
    pub(crate) digest: String,
    pub(crate) against_record: ConfigMatch,
    /// The configuration in the form that the note in its record has.
    pub(crate) digests: ConfigDigests,
    /// The digest of the arguments in the form that its next record has. That differs if the record
    /// is of a version of the provider with other arguments.
    pub(crate) next_arguments: String,
    /// True if the arguments have unknown parts.
    pub(crate) has_unknowns: bool,
    /// True if the record is of another version of its provider.
    pub(crate) has_other_version: bool,
    /// The configuration, or an unknown value if it has errors. The plan reports those.
    pub(crate) config: Data,
}

impl EvalState {
    /// Describes a node. `stored` is its record, if the evaluator has only an upgraded copy.
    pub(crate) fn describe(&mut self, index: usize, stored: Option<&Record>) -> NodeDescription {
        let graph = Arc::clone(&self.graph);
        let node = &graph.nodes[index];
        let resource_type = &node.decl.resource_type;

        let config = self.config_at(index).unwrap_or(Data::Unknown);
        let next_hash = self.hash_of(index, &config).ok().flatten();
        let hash = match stored.or(self.record(index)) {
            Some(record)
                if *record.origin.provider_version != *graph.version(&resource_type.source) =>
            {
                let recorded = record.attributes.value();
                self.hash_like(index, &config, Some(&recorded))
                    .ok()
                    .flatten()
            }
            _ => next_hash.clone(),
        };
        let triggers = self.triggers_at(index).unwrap_or_default();
        let provider = self.provider(&resource_type.provider_key).ok();
        let provider = provider
            .filter(|it| it.is_usable() && !it.is_never_known)
            .map(|it| it.summary);

        // A condition or an import is no part of the configuration, but can make a plan fail.
        let is_acceptable = self.check_answer(index, None).is_ok();
        let import = self.import(index).ok().flatten().map(|key| key.to_string());
        let root = self.spec.evaluated();
        let conditions = root.map(|it| it.condition_texts(&node.decl.address));
        let statements = (is_acceptable, import, conditions, &node.decl.extras);

        // The record has to learn that a value has become sensitive, or its destroy would show it.
        let lacks_marks = self.lacks_marks(index);

        let record = self.record(index);
        let now = DeclaredNode {
            triggers: Some(&triggers),
            ..declared_node(&graph, index, record, hash.as_deref(), &[])
        };
        let unknown_config = hash.is_none().then_some(&config);
        let facts = (now, unknown_config, &provider, statements, lacks_marks);

        let causes = reach::causes(record, &now, false);
        let is_elsewhere = record
            .zip(provider.as_ref())
            .is_some_and(|(record, now)| reach::has_other_provider_config(record, now));
        let against_record = match record {
            None if node.decl.mode == Mode::Data => ConfigMatch::Unknown,
            _ if is_elsewhere || causes.iter().any(is_difference) => ConfigMatch::Differs,
            _ if causes.iter().any(is_doubt) => ConfigMatch::Unknown,
            _ => ConfigMatch::Same,
        };

        // No digest of a write-only value may reach a record.
        let without_secrets = || without_write_only(&node.typed.schema.block, config.clone()).0;
        let arguments = |hash: Option<String>| {
            let text = hash.unwrap_or_else(|| format!("{:?}", without_secrets()));
            ConfigDigests::of_arguments(now.type_name, &text, now.recorded_lifecycle)
        };
        let files = self.files.as_ref().filter(|_| node.tracks_files);
        let files = files.and_then(|it| it.digest(&node.tracked_part(&config), &node.typed.kind));
        let digests = ConfigDigests {
            arguments: Some(arguments(hash.clone())),
            provider: provider
                .as_ref()
                .map(|it| ConfigDigests::of_provider(now.provider_key, it)),
            files: files.map(|it| it.to_string()),
            version: Some(now.provider_version.to_owned()),
        };

        NodeDescription {
            digests,
            next_arguments: arguments(next_hash),
            has_unknowns: hash.is_none(),
            digest: hash::sha256_hex(format!("{facts:?}").as_bytes()),
            against_record,
            has_other_version: causes
                .iter()
                .any(|it| matches!(it, Reason::ProviderVersion(..))),
            config,
        }
    }

    /// Returns the names of the root's variables that a node reads, if the language can tell.
    pub(crate) fn variables_of(&mut self, address: &Address) -> Option<Vec<String>> {
        self.spec.evaluated()?.variables_of(address)
    }
}

/// Returns true for the causes which show that a record was made from another text.
fn is_difference(cause: &Reason) -> bool {
    matches!(
        cause,
        Reason::New
            | Reason::SpecificationChanged(..)
            | Reason::LifecycleChanged(..)
            | Reason::TypeChanged(..)
            | Reason::SourceChanged(..)
            | Reason::InstanceChanged(..)
    )
}

fn is_doubt(cause: &Reason) -> bool {
    matches!(
        cause,
        Reason::InputsUnknown(_) | Reason::Imported(_) | Reason::LastApplyUnfinished
    )
}
