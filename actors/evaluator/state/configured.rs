//! Evaluates the arguments that a commit gives a resource, so that a job can tell if it edits them.

use super::{EvalState, PublishedValue};
use crate::graph::skipped::Arguments;
use crate::secrets::recorded_paths;
use pravo_model::command::{PlannedCommand, ProvisionerPhase};
use pravo_model::schema::{Nesting, ObjectSchema};
use pravo_model::{Data, Mode, Record, hash};
use pravo_plan::propose::proposed_new;
use pravo_spec::terraform::Provisioned;
use std::sync::Arc;

/// The configuration of a resource in one commit.
pub(crate) struct ConfiguredResource {
    pub(crate) arguments: Arguments,
    /// The hash that an apply would record, if the configuration is known.
    hash: Option<String>,
    has_destroy_commands: bool,
    /// True if the record at its address is from Terraform's file, and has the configured values.
    shows_in_record: bool,
}

impl ConfiguredResource {
    /// Says if a record was made from this configuration, or returns `None` if that is not known.
    pub(crate) fn is_that_of(&self, record: &Record) -> Option<bool> {
        if record.is_taken_over() {
            return self.shows_in_record.then_some(true);
        }
        if self.has_destroy_commands != record.extras.destroy_commands.is_some() {
            return Some(false);
        }

        // Only a finished apply writes the hash. A failed create has had all its arguments.
        let hash = self.hash.as_ref()?;
        let is_failed_create = record.tainted && record.config_hash.is_empty();
        (!is_failed_create).then(|| *hash == record.config_hash)
    }
}

impl EvalState {
    /// Returns `None` if the configuration has errors. The dependencies have to be asked first.
    pub(crate) fn arguments_of(&mut self, index: usize) -> Option<ConfiguredResource> {
        let config = self.config_at(index).ok()?;
        let hash = self.hash_of(index, &config).ok()?;

        let node = &self.graph.nodes[index];
        let has_destroy_commands = node.decl.extras.destroy_commands.is_some();
        let facts = (hash.as_ref().ok_or(&config), has_destroy_commands);
        let digest = hash::sha256_hex(format!("{facts:?}").as_bytes());

        let ignored = node.ignored.clone();
        let block = node.typed.schema.block.object_schema();
        let shows_in_record = self.record(index).is_some_and(Record::is_taken_over)
            && matches!(self.recorded(index), Ok(Some(object)) if shows(block, &config, &object));
        let configured = ConfiguredResource {
            arguments: Arguments {
                digest: digest.as_str().into(),
                values: config,
                ignored,
            },
            hash,
            has_destroy_commands,
            shows_in_record,
        };

        if self
            .record(index)
            .is_some_and(|it| configured.is_that_of(it) != Some(true))
        {
            self.show_edit(index, &configured.arguments.values);
        }
        Some(configured)
    }

    /// Returns the provisioners that this text runs before it destroys the object of a record, or
    /// `None` if they have errors.
    pub(crate) fn destroy_commands_of(&mut self, record: &Record) -> Option<Vec<PlannedCommand>> {
        let graph = Arc::clone(&self.graph);
        let may_have_any = match graph.index(&record.addr) {
            Some(index) => graph.nodes[index].decl.extras.destroy_commands.is_some(),
            None => graph.undeclared.may_have_commands(&record.addr),
        };
        let typed = graph.type_of(record);
        let Some(typed) = typed.filter(|_| may_have_any && !record.tainted) else {
            return Some(Vec::new());
        };

        let object = typed.object(record).unwrap_or(Data::Unknown);
        let subject = Provisioned {
            module: record.extras.destroy_commands.as_deref(),
            when: ProvisionerPhase::Destroy,
            address: &record.addr,
            type_name: &record.origin.type_name,
            block: &typed.block,
            object: &object,
            sensitive: &recorded_paths(record),
        };
        let commands = self.spec.language().ok()?.commands(subject).ok()?;
        Some(commands.into_iter().map(|it| it.planned).collect())
    }

    /// Lets the dependents of a node see its edited arguments. An edited data source has no answer.
    fn show_edit(&mut self, index: usize, config: &Data) {
        let node = &self.graph.nodes[index];
        let recorded = self.recorded(index).ok().flatten();
        let prior = recorded
            .filter(|_| node.decl.mode == Mode::Managed)
            .unwrap_or(Data::Unknown);

        let object = proposed_new(&node.typed.schema.block, &prior, config);
        self.enter(index, PublishedValue::of(object.into(), true));
    }
}

/// Returns true if an object has each configured value, and no other that a user could have set.
fn shows(object_schema: ObjectSchema<'_>, config: &Data, object: &Data) -> bool {
    let values = |name| [config, object].map(|it| it.get(name).unwrap_or(&Data::Null).untyped());

    let has_attributes = object_schema
        .attributes
        .iter()
        .all(|it| match values(&it.name) {
            [Data::Null, found] => it.computed || is_blank(found),
            [wanted, found] => it.write_only || wanted.means(found),
        });
    has_attributes
        && object_schema.blocks.iter().all(|nested| {
            let [wanted, found] = values(&nested.name);
            let inner = nested.block.object_schema();
            match (nested.nesting, wanted, found) {
                (_, Data::List(wanted), Data::List(found)) if wanted.len() == found.len() => {
                    wanted.iter().zip(found).all(|(a, b)| shows(inner, a, b))
                }
                (Nesting::Single | Nesting::Group, Data::Map(_), _) => shows(inner, wanted, found),
                _ => wanted.means(found),
            }
        })
}

/// Returns true for the values that older plugins record in place of null.
fn is_blank(value: &Data) -> bool {
    match value {
        Data::Null | Data::Bool(false) => true,
        Data::String(text) => text.is_empty(),
        Data::List(items) => items.is_empty(),
        Data::Map(entries) => entries.is_empty(),
        other => *other == Data::from(0),
    }
}
