//! Makes the plan of `-refresh-only`: all is read, the outputs follow, and no object changes.

use super::PlanRun;
use crate::evaluator::Load;
use crate::run::RunError;
use pravo_plan::Plan;
use pravo_state::Mode;

impl PlanRun<'_> {
    pub(super) async fn plan_refresh_only(&mut self) -> Result<Plan, RunError> {
        self.select()?;
        let load = Load(self.evaluator_input());
        self.context.evaluator.ask(load).await?;

        let records = self.findings.records.clone();
        let mut selected = Vec::from_iter(records.sorted());
        selected
            .retain(|it| it.mode == Mode::Managed && !self.findings.left_out.contains(&it.addr));
        self.read_all(selected.into_iter()).await?;

        self.leave_resources_as_recorded();
        let all = vec![true; self.context.graph.nodes.len()];
        self.propagate(&all).await?;
        self.fail_on_node_errors()?;

        let mut warnings = self.context.graph.warnings.clone();
        warnings.extend(self.marks(0).changed.iter().map(|it| {
            let what = if it.gone {
                "was deleted"
            } else {
                "has changed"
            };
            format!("{} {what} outside pravo", it.address)
        }));
        self.gather_plan(warnings).await
    }

    /// Leaves only the data sources in the plan. Whatever reads a resource without an object stays
    /// as it is, too.
    fn leave_resources_as_recorded(&mut self) {
        let graph = &self.context.graph;
        let findings = &mut self.findings;
        let is_managed = |index: &usize| graph.nodes[*index].decl.mode == Mode::Managed;
        let has_object = |index: &usize| findings.records.at(*index).is_some_and(|it| !it.gone);

        let resources = (0..graph.nodes.len()).filter(is_managed);
        let is_unknown = graph
            .graph
            .reachable(resources.filter(|it| !has_object(it)));
        for (index, node) in graph.nodes.iter().enumerate() {
            let address = &node.decl.address;
            if is_unknown[index] && !(is_managed(&index) && has_object(&index)) {
                findings.left_out.insert(address.clone());
            } else if is_managed(&index) && findings.left_out.insert(address.clone()) {
                findings.as_recorded.insert(address.clone());
            }
        }
    }
}
