//! Finds the work of others in records that Terraform has written, for a plan with `-base`.
//!
//! Such a record has no digest of its configuration. So before a branch changes it, the provider
//! plans the configuration of the base against it. A difference is the work of others.

use super::PlanRun;
use crate::branch::{BaseConfig, Branch, EditScope, Foreign};
use crate::evaluator::Configure;
use crate::graph::ephemerals::EphemeralReader;
use crate::node::ask::{Object, ResourceClient};
use crate::run::RunError;
use futures_util::{StreamExt, stream};
use pravo_model::{Address, Data, Record};
use pravo_plan::Action;
use pravo_plan::refreshed::has_known_parts;
use std::collections::BTreeMap;

/// A resource that has to be compared with the base.
struct Candidate<'a> {
    record: &'a Record,
    base: BaseConfig<'a>,
    /// The object as this plan has read it.
    refreshed: Option<&'a Data>,
    /// True if the plan destroys its object.
    is_destroyed: bool,
}

impl PlanRun<'_> {
    /// Returns the resources that Terraform has given another configuration than the base has.
    ///
    /// # Errors
    /// Fails if the branch edits one of them, or may do so.
    pub(super) async fn changed_by_terraform(
        &mut self,
        branch: &Branch,
        scope: &EditScope,
    ) -> Result<BTreeMap<Address, Foreign>, RunError> {
        let records = self.results.records.indexed();
        let candidates = records.filter_map(|(index, it)| self.candidate(scope, index, it));
        let compare = async |it: Candidate<'_>| {
            let differs = self.differs_from_base(&it).await;
            let value = it.base.outside_value.map(str::to_owned);
            (it.record.addr.clone(), differs, it.is_destroyed, value)
        };
        let comparisons = stream::iter(candidates.map(compare));
        let results: Vec<_> = comparisons
            .buffered(self.context.parallelism)
            .collect()
            .await;

        let mut found = BTreeMap::new();
        for (address, differs, is_destroyed, outside_value) in results {
            self.compared_with_base.insert(address.clone());
            match (differs, outside_value) {
                (Some(false), _) => {}
                (Some(true), Some(value)) if scope.is_current => {
                    return Err(branch.unclear_value(
                        scope,
                        &address,
                        &value,
                        &Foreign::OF_UNKNOWN,
                    ));
                }
                (None, _) if !is_destroyed => {
                    let text = format!(
                        "{}: its provider can't plan the configuration of the base, so pravo can't \
                         tell if Terraform has applied a later one",
                        self.spell(&address)
                    );
                    self.results.warn(&address, text);
                }
                _ => {
                    found.insert(address, Foreign::OF_UNKNOWN);
                }
            }
        }

        let edited = found.keys().filter(|it| scope.edited.contains(*it));
        self.refuse_conflicts(branch, edited.collect())?;
        Ok(found)
    }

    /// Returns a record without a digest if the plan changes it, or if an outside value may.
    fn candidate<'a>(
        &'a self,
        scope: &'a EditScope,
        index: Option<usize>,
        record: &'a Record,
    ) -> Option<Candidate<'a>> {
        let address = &record.addr;
        let base = scope.unrecorded(address)?;
        if self.compared_with_base.contains(address) || self.results.foreign.contains_key(address) {
            return None;
        }

        let entry = index.and_then(|it| self.results.entries.get(it));
        let action = match entry {
            Some(entry) => entry.action,
            None if index.is_none() && !self.results.left_out.contains(address) => Action::Delete,
            None => Action::NoOp,
        };
        let is_unplanned = self.results.left_out.contains(address);
        (action.is_change() || base.outside_value.is_some() && is_unplanned).then(|| Candidate {
            record,
            base,
            refreshed: entry.and_then(|it| it.before.as_deref()),
            is_destroyed: matches!(action, Action::Delete | Action::Replace),
        })
    }

    /// Returns true if the base would change the recorded object, and the refreshed one too.
    /// Returns `None` if its provider can't tell.
    async fn differs_from_base(&self, candidate: &Candidate<'_>) -> Option<bool> {
        let Candidate { record, base, .. } = candidate;
        let (context, decl) = (self.context, &base.node.decl);
        let of = &decl.resource_type;

        // Only the plan opens the ephemeral resources that a provider may need.
        let mut provider = base.provider.clone();
        if !provider.is_known() && context.graph.instances.contains_key(&provider.key) {
            let reader = EphemeralReader::Instance(&of.provider_key);
            context.nodes.ephemerals.provide(reader).await.ok()?;
            let own = context.evaluator.ask(Configure(provider.key.clone()));
            provider = own.await.ok()?.ok()?;
        }

        let instance = context.nodes.providers.of_instance(&provider, &of.source);
        let plugin = instance.acquire().await.ok()?;
        let blocks = &context.graph.undeclared;
        let client = ResourceClient {
            plugin: &plugin,
            type_name: &of.type_name,
            typed: &base.node.typed,
            named: context.graph.named(&of.source),
            meta: blocks.provider_meta(&decl.address, decl.mode, &of.type_name),
        };

        // A value that is known only after an apply, such as a `timestamp()`, is no difference.
        let would_change = async |object: &Object| {
            let plan = client
                .propose(object, false, base.node.wants(base.config, false))
                .await
                .ok()?;
            let is_known = base.config.is_wholly_known();
            let differs = is_known || !has_known_parts(&object.data, &plan.planned);
            Some(plan.action != Action::NoOp && differs)
        };

        let stored = client.stored(record).await.ok()?;
        if !would_change(&stored).await? {
            return Some(false);
        }
        match candidate.refreshed.filter(|it| **it != stored.data) {
            Some(data) => {
                let data = data.clone();
                would_change(&Object { data, ..stored }).await
            }
            None => Some(true),
        }
    }
}
