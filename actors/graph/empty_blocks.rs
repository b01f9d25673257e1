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
            let config = &record.extras.provider_config;
            if record.mode == Mode::Managed
                && record.origin.provider_key != key
                && (config.digest.is_some() || config.is_hidden())
                && self.instances[key].decl.is_empty_in_module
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
}
