//! Keeps the objects that a record uses while that record waits for the next apply.

use super::PlanRun;
use crate::evaluator::rounds::DeferNodes;
use crate::run::RunError;
use pravo_plan::Action;

impl PlanRun<'_> {
    /// Leaves each delete for the next apply whose object a held record may use. A replacement that
    /// destroys first waits as a whole, with all that depends on it.
    pub(super) async fn hold_used_objects(&mut self) -> Result<(), RunError> {
        let graph = &self.context.graph;
        let mut postponed = Vec::new();
        loop {
            self.results.hold_undeclared(graph);
            let blocked = self.blocked_replacements();
            if blocked.is_empty() {
                break;
            }

            for address in blocked.iter().map(|index| graph.graph.address(*index)) {
                let text = format!(
                    "{} has to be replaced, but a resource that waits for the next apply uses its \
                     object, so it waits too",
                    graph.spell(address)
                );
                self.results.warn(address, text);
            }

            let is_below = graph.graph.reachable(blocked.iter().copied());
            let below = Vec::from_iter((0..is_below.len()).filter(|index| is_below[*index]));
            self.results.forget(graph, &below);
            let addresses = below.iter().map(|index| graph.graph.address(*index));
            self.results.held.extend(addresses.cloned());
            postponed.extend(blocked);
        }

        if !postponed.is_empty() {
            graph.replace(self.context.evaluator.ask(DeferNodes(postponed)).await??);
        }
        Ok(())
    }

    /// Returns the nodes whose replacements would destroy an object that a held record may use.
    /// Those that decide a container are exempt, because the held records wait for them.
    fn blocked_replacements(&self) -> Vec<usize> {
        let graph = &self.context.graph;
        let destroys_first = |index: &usize| {
            let entry = self.results.entries.get(*index);
            entry.is_some_and(|entry| entry.action == Action::Replace) && !graph.renewed[*index]
        };
        let used = self.results.used_by_held.iter();
        let mut blocked = Vec::from_iter(
            used.filter_map(|node| graph.index(node))
                .filter(destroys_first),
        );

        if !blocked.is_empty() {
            let deciders = self.results.deciders.all();
            let decides = graph
                .graph
                .needed(deciders.filter_map(|node| graph.index(node)));
            blocked.retain(|index| !decides[*index]);
        }
        blocked
    }
}
