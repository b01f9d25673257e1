//! Prepares the records that a checkout is compared with.
//!
//! The evaluator can't read a record of an older schema. All that uses it would be unknown in both
//! texts, and an edit there would not show. So its provider upgrades it first, only in memory.

use crate::graph::{PluginInfo, SchemaRegistry, TypedSchema};
use crate::plugin::{Plugin, Plugins, own_runtime};
use crate::run::{ErrorKind, RunError};
use pravo_model::record::Attributes;
use pravo_model::{Diagnostic, Mode, Record, Spelling};
use pravo_store::Records;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The records of a state, without the moves and imports that no apply has confirmed.
pub struct ComparedRecords {
    /// The records as they are stored.
    pub stored: Records,
    /// The same with their objects in the installed schemas, as far as they could be upgraded.
    pub(super) upgraded: Records,
}

impl ComparedRecords {
    /// Takes the records as they are stored.
    pub fn new(stored: Records) -> Self {
        Self {
            upgraded: stored.clone(),
            stored,
        }
    }

    /// Upgrades the objects of older schemas. Without any, no provider is started.
    ///
    /// # Errors
    /// Fails if a provider can't upgrade one before it is configured.
    pub fn upgrade(
        &mut self,
        installed: &BTreeMap<String, PluginInfo>,
        plugins: &dyn Plugins,
        spelling: &Spelling,
    ) -> Result<(), RunError> {
        let schemas = SchemaRegistry::new(installed);
        let mut by_source = BTreeMap::<&str, Vec<_>>::new();
        for record in self.stored.values().filter(|it| it.mode == Mode::Managed) {
            let origin = &record.origin;
            if let Some(typed) = schemas.get(Mode::Managed, &origin.provider, &origin.type_name)
                && typed.is_newer_than(record)
            {
                by_source
                    .entry(&origin.provider)
                    .or_default()
                    .push((record, typed));
            }
        }

        for (source, records) in by_source {
            let runtime = own_runtime().map_err(RunError::failed)?;
            let launched = runtime.block_on(plugins.launch(source));
            let plugin = launched.map_err(|_| not_upgraded(records[0].0, spelling))?;

            let upgrade_all = async {
                for (record, typed) in records {
                    let attributes = upgraded_object(&*plugin, record, typed).await;
                    let attributes = attributes.ok_or_else(|| not_upgraded(record, spelling))?;

                    let mut next = Arc::clone(record);
                    let value = &mut Arc::make_mut(&mut next).value;
                    (value.attributes, value.schema_version) = (attributes, typed.schema.version);
                    self.upgraded.insert(record.addr.clone(), next);
                }
                Ok::<_, RunError>(())
            };
            let result = runtime.block_on(upgrade_all);
            runtime.block_on(plugin.close());
            result?;
        }
        Ok(())
    }
}

async fn upgraded_object(
    plugin: &dyn Plugin,
    record: &Record,
    typed: &TypedSchema,
) -> Option<Attributes> {
    let (type_name, version) = (&record.origin.type_name, record.schema_version);
    let upgraded = plugin
        .upgrade(type_name, version, &record.attributes)
        .await
        .ok()?;
    let object = pravo_provider::object::normalise(&typed.schema.block, upgraded.state);
    Attributes::from_data(&object, &typed.kind).ok()
}

/// The provider's own error may quote the object, whose secrets nothing masks yet. A plan of main
/// reports it.
fn not_upgraded(record: &Record, spelling: &Spelling) -> RunError {
    let summary = format!(
        "the record of {} has an older schema, and its provider can't upgrade it here",
        spelling.of(&record.addr)
    );
    let help = "merge the upgrade of the provider, and apply main first";
    RunError::of(
        ErrorKind::Failed,
        Diagnostic::error(summary).with_help(help),
    )
}
