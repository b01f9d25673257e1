//! Protects the objects that an earlier release has made through an empty `provider` block.
//!
//! Such a block in a module is a configuration of its own. Earlier releases took the caller's in
//! its place, so the objects may be in an account where the empty one would not find them.

use super::{GraphNode, ResourceGraph};
use crate::run::{ErrorKind, RunError};
use pravo_model::{Diagnostic, Mode, Record};
use std::collections::BTreeMap;

impl ResourceGraph {
    /// Fails if one of these nodes would leave a provider that has settings for an empty block.
    pub(crate) fn refuse_empty_blocks<'a>(
        &self,
        recorded: impl Iterator<Item = (&'a GraphNode, &'a Record)>,
    ) -> Result<(), RunError> {
        if !self.instances.values().any(|it| it.decl.is_empty_in_module) {
            return Ok(());
        }

        let mut by_block = BTreeMap::<_, Vec<&Record>>::new();
        for (node, record) in recorded {
            let key = node.decl.resource_type.provider_key.as_str();
            if record.mode == Mode::Managed
                && self.leaves_for_empty_block(node, &record.origin.provider_key)
                && self.may_have_had_settings(record)
            {
                by_block.entry(key).or_default().push(record);
            }
        }

        let error = |(key, records): (&str, Vec<&Record>)| {
            let summary = format!(
                "the block of the provider {} is empty, so it has none of the settings of {}, \
                 which has made {}",
                self.spelling.provider(key),
                self.spelling.provider(&records[0].origin.provider_key),
                self.list(records.iter().map(|it| &it.addr))
            );
            let diagnostic = Diagnostic::error(summary)
                .at(self.instances[key].decl.position.as_ref())
                .with_help(
                    "remove the block, or name the configuration that has these objects in the \
                     providers of the module call",
                );
            RunError::of(ErrorKind::Specification, diagnostic)
        };
        RunError::all(by_block.into_iter().map(error).collect()).map_or(Ok(()), Err)
    }

    /// Returns true if the provider of a node is an empty block, and not the instance `former`.
    pub(crate) fn leaves_for_empty_block(&self, node: &GraphNode, former: &str) -> bool {
        let key = node.decl.resource_type.provider_key.as_str();
        key != former
            && self
                .instances
                .get(key)
                .is_some_and(|it| it.decl.is_empty_in_module)
    }

    /// Terraform's file names the provider of an object, but does not have its settings.
    fn may_have_had_settings(&self, record: &Record) -> bool {
        let config = &record.extras.provider_config;
        let former = self.instances.get(record.origin.provider_key.as_str());
        config.digest.is_some()
            || config.is_hidden()
            || record.is_from_tfstate() && former.is_some_and(|it| it.decl.position.is_some())
    }
}
