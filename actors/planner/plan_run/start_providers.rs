//! Starts the providers that a plan is certain to need, before it comes to their nodes.
//!
//! A large plugin takes a second to start and log in. With one for each region, and with nodes that
//! wait for each other, those seconds would otherwise add up.

use super::PlanRun;
use crate::evaluator::Configure;
use crate::graph::ephemerals::EphemeralReader;
use pravo_model::Mode;
use pravo_plan::{Age, Refresh};
use std::collections::BTreeSet;

impl PlanRun<'_> {
    pub(super) async fn start_needed_providers(&self) {
        let (graph, providers) = (&self.context.graph, &self.context.nodes.providers);
        if graph.conventions.test.is_some() {
            return;
        }

        let read = (0..graph.nodes.len()).filter(|it| self.will_be_read(*it));
        let keys = BTreeSet::from_iter(
            read.map(|it| graph.nodes[it].decl.resource_type.provider_key.as_str()),
        );
        let started = providers.used_instances();

        for (key, instance) in &graph.instances {
            // A configuration that reads other nodes is final only once they are planned.
            let is_final = instance.dependencies.is_empty()
                && graph
                    .ephemerals
                    .of(EphemeralReader::Instance(key))
                    .is_empty();
            if is_final
                && keys.contains(key.as_str())
                && !started.contains(key)
                && let Ok(Ok(config)) = self.context.evaluator.ask(Configure(key.clone())).await
                && config.is_known()
            {
                providers
                    .of_instance(&config, &instance.decl.source)
                    .start();
            }
        }
    }

    /// Returns true if the plan reads a node whatever it finds in the others.
    fn will_be_read(&self, index: usize) -> bool {
        let graph = &self.context.graph;
        let (node, record) = (&graph.nodes[index], self.results.records.at(index));
        if *node.age != Age::Always || self.is_left_out(index) || graph.undecided.holds(index) {
            return false;
        }

        match (self.options.refresh, node.decl.mode) {
            (Refresh::Nothing, Mode::Managed) => false,
            (Refresh::Nothing, Mode::Data) if !graph.conventions.always_reads_data => false,
            // One with dependencies may have to wait for the apply.
            (_, Mode::Data) => {
                graph.graph.upstream(index).is_empty()
                    && record.is_none_or(|it| !graph.trusts_answer(index, it))
            }
            (refresh, Mode::Managed) => {
                record.is_some() && (refresh != Refresh::Age || node.own_age)
            }
        }
    }
}
