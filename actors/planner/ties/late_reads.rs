//! Finds the replacements that may only be due to a data source whose provider waits for a change.
//!
//! OpenTofu gives such a provider its unknown values, reads the data source, and mostly finds the
//! old answer. pravo reads it only in the apply, since the provider may point elsewhere by then.

use super::TieSearch;
use crate::graph::ResourceGraph;
use crate::planner::results::PlanResults;
use pravo_model::Address;
use pravo_plan::coverage::{Outside, Tie, TieKind};
use pravo_plan::{Action, Reason};

/// Returns the indexes of the data sources that wait for their providers.
pub(super) fn find<'a>(
    graph: &'a ResourceGraph,
    results: &'a PlanResults,
) -> impl Iterator<Item = usize> + 'a {
    results.entries.indexes().filter(|index| {
        let entry = results.entries.get(*index);
        entry.is_some_and(|it| it.action == Action::Read)
            && awaited_by(graph, results, *index).next().is_some()
    })
}

/// Returns the changes from which the provider of a node is configured.
pub(super) fn awaited_by<'a>(
    graph: &'a ResourceGraph,
    results: &'a PlanResults,
    index: usize,
) -> impl Iterator<Item = &'a Address> {
    let key = graph.nodes[index].decl.resource_type.provider_key.as_str();
    let inputs = graph.instances.get(key).into_iter();
    inputs.flat_map(|it| &*it.dependencies).filter(|input| {
        let entry = graph.index(input).and_then(|it| results.entries.get(it));
        entry.is_some_and(|it| it.action != Action::NoOp)
    })
}

impl TieSearch<'_> {
    pub(super) fn with_late_reads(&self) -> Vec<Tie> {
        let (graph, results) = (&self.context.graph, self.results);
        let late = Vec::from_iter(find(graph, results));
        if late.is_empty() {
            return Vec::new();
        }

        // The answer is unknown, and so may be whatever is made from it.
        let answer_behind = graph.graph.first_reaching(&late);
        let answer_of = |input: &Address| {
            let index = graph.index(input)?;
            late.binary_search(&index)
                .map_or(answer_behind[index], |_| Some(index))
        };

        let mut ties = Vec::new();
        for change in self
            .changes
            .iter()
            .filter(|it| it.action == Action::Replace)
        {
            let entry = graph
                .index(change.address)
                .and_then(|it| results.entries.get(it));
            let answer = entry
                .iter()
                .flat_map(|it| &it.reasons)
                .find_map(|it| match it {
                    // A long list is not complete, so any dependency may be such an input.
                    Reason::InputsUnknown(inputs) if inputs.len() > Reason::MAX_INPUTS => {
                        let mut all = graph.dependencies_of(change.address).iter();
                        all.find_map(answer_of)
                    }
                    Reason::InputsUnknown(inputs) => inputs.iter().find_map(answer_of),
                    _ => None,
                });
            ties.extend(answer.map(|index| {
                let answer = graph.graph.address(index);
                change.tie(TieKind::UnknownInput, answer, Outside::AwaitsProvider)
            }));
        }
        ties
    }
}
