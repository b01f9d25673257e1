//! Reads the data sources that configure providers, for commands that plan no declared node.
//!
//! Such a data source often gives a short-lived token, so its record is of no use.

use super::PlanRun;
use crate::estate::transients::Reader;
use crate::evaluator::state::{Settled, Task};
use crate::evaluator::{Configure, EvaluateConfig, Restore};
use crate::node::plan::{self, Aim, Planned};
use crate::run::RunError;
use pravo_plan::Refresh;
use pravo_plan::reach::ReadCause;
use pravo_state::{Mode, hash};
use std::collections::BTreeSet;
use std::sync::Arc;

impl PlanRun<'_> {
    /// Reads the data sources that these provider instances depend on. Where a read fails, the
    /// record stands in, with a warning.
    pub(super) async fn read_provider_inputs(&mut self, keys: &BTreeSet<String>) {
        let estate = Arc::clone(&self.context.estate);
        let instances = keys.iter().filter_map(|key| estate.instances.get(key));
        let inputs = instances.flat_map(|instance| &instance.dependencies);
        let needed = estate
            .graph
            .needed(inputs.filter_map(|at| estate.place(at)));
        for place in estate.sorted.iter().copied().filter(|place| needed[*place]) {
            let decl = &estate.nodes[place].decl;
            let is_due = self.options.refresh != Refresh::Nothing && !self.answered[place];
            if decl.mode == Mode::Data
                && is_due
                && let Err(error) = self.read_data_source(place).await
            {
                let text = format!("{} could not be read again: {error}", decl.address);
                self.findings.warn(&decl.address, text);
            }
        }
    }

    async fn read_data_source(&mut self, place: usize) -> Result<(), RunError> {
        let estate = Arc::clone(&self.context.estate);
        let (context, node) = (self.context, &estate.nodes[place]);
        context
            .nodes
            .ephemerals
            .provide(Reader::Node(place))
            .await?;
        let config = context
            .evaluator
            .ask(EvaluateConfig(node.decl.address.clone()))
            .await??;
        let key = node.decl.offered.provider_key.to_string();
        let provider = context.evaluator.ask(Configure(key)).await??;
        if !config.is_wholly_known() || !provider.is_known() {
            return Ok(());
        }
        let task = Task {
            hash: hash::config_hash(&config, &node.typed.block, &node.ignored).ok(),
            config,
            causes: Vec::new(),
            read: Some(ReadCause::Older),
            import: None,
            is_by_hand: false,
            write: false,
            provider,
        };
        let work = self
            .node_input(place)
            .work(&context.nodes, Aim::Declared(Box::new(task)));
        let report = plan::run(&context.nodes, work).await;
        self.findings.note_read(&report);
        let answer = match report.result? {
            Planned::Same { news, .. } => news,
            Planned::Entry(entry) => entry.after,
        };
        let pending = false;
        let settled = answer.map(|object| (place, Settled::Planned { object, pending }));
        context
            .evaluator
            .ask(Restore(Vec::from_iter(settled)))
            .await
    }
}
