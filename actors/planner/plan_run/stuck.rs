//! Checks the containers that neither a plan nor an apply can decide, such as a loop over a tag
//! without a value.

use super::PlanRun;
use crate::graph::undecided::{path_of, prefixes};
use crate::run::RunError;
use pravo_model::Address;
use pravo_spec::{Obstacle, OpenContainer, SpecErrors, Undecided};
use std::collections::HashMap;

impl PlanRun<'_> {
    /// Fails if such a container may declare a recorded resource or output. Returns warnings about
    /// the others.
    pub(super) fn check_stuck_containers(&self) -> Result<Vec<String>, RunError> {
        let (graph, results) = (&self.context.graph, &self.results);
        if graph.undecided.stuck.is_empty() {
            return Ok(Vec::new());
        }
        let outputs = results.outputs.iter().flat_map(|outputs| outputs.0.keys());
        let is_declared = |name: &str| graph.outputs.iter().any(|o| o.address.as_str() == name);
        let outputs = outputs.map(String::as_str).filter(|at| !is_declared(at));
        let records = results.records.undeclared().map(|r| r.addr.as_str());
        let undeclared = by_path(records.chain(outputs));
        let all = by_path(results.records.sorted().map(|r| r.addr.as_str()));
        let (mut errors, mut warnings) = (SpecErrors::default(), Vec::new());
        for container in &graph.undecided.stuck {
            let Undecided::Stuck(obstacle) = &container.undecided else {
                continue;
            };
            let path = path_of(container);
            let with_tag = all.get(path).filter(|_| obstacle.is_tag);
            match undeclared.get(path).or(with_tag) {
                Some(text) => {
                    let name = Address::parse(text)
                        .map_or_else(|_| (*text).to_owned(), |it| graph.spell(&it));
                    let summary = format!("{}, so {name} can't be planned", obstacle.why);
                    errors.append(SpecErrors::at(summary, container.position.as_ref()));
                }
                None if obstacle.is_notable => warnings.push(warning(container, obstacle)),
                None => {}
            }
        }
        errors.into_result()?;
        Ok(warnings)
    }
}

/// Returns, for each path, the first of the addresses that is at or below it.
fn by_path<'a>(addresses: impl Iterator<Item = &'a str>) -> HashMap<&'a str, &'a str> {
    let mut paths = HashMap::new();
    for address in addresses {
        for path in prefixes(address) {
            paths.entry(path).or_insert(address);
        }
    }
    paths
}

fn warning(container: &OpenContainer, obstacle: &Obstacle) -> String {
    let container = container.position.as_ref().map(|at| format!(" ({at})"));
    format!(
        "{}{}; any resources in it are not planned",
        obstacle.why,
        container.unwrap_or_default()
    )
}
