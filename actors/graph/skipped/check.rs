//! Compares a plan with what a queue would have done after the skipped commits.

use super::{Course, Skipped, Trace};
use crate::codes;
use crate::graph::ResourceGraph;
use crate::graph::successors::Successors;
use crate::run::RunError;
use crate::trunk::given_way;
use pravo_plan::{Action, Change, Plan};
use pravo_state::transaction::short_hash;
use pravo_state::{Address, Diagnostic, Mode, Severity};
use std::collections::HashMap;

/// The maximum number of resources that a message names.
const MOST_NAMED: usize = 10;

impl ResourceGraph {
    /// Returns warnings about the deletes of a plan that could not be compared.
    ///
    /// # Errors
    /// Fails if the plan would destroy or duplicate an object that a queue keeps.
    pub(crate) fn check_skipped(&self, plan: &Plan) -> Result<Vec<String>, RunError> {
        let Some(skipped) = &self.skipped else {
            return Ok(Vec::new());
        };
        let changes = plan.changes.iter().filter(|it| it.mode == Mode::Managed);
        let by_home = changes.map(|it| (it.moved_from().unwrap_or(&it.address), it));
        let check = Check {
            graph: self,
            skipped,
            successors: Successors::of(&self.nodes),
            changes: by_home.collect(),
        };

        check.refuse_new_records()?;
        let records = skipped
            .traces()
            .filter_map(|(home, trace)| Some(refusal(trace, &check.objection(home, trace)?)));
        let imports = skipped
            .imports
            .iter()
            .filter_map(|trace| Some(refusal(trace, &check.objection_to_create(trace)?)));
        match RunError::all(records.chain(imports).collect()) {
            Some(error) => Err(error),
            None => check.report_gaps(plan),
        }
    }
}

struct Check<'a> {
    graph: &'a ResourceGraph,
    skipped: &'a Skipped,
    successors: Successors,
    /// The changes of resources, by the addresses at which applies have left their records.
    changes: HashMap<&'a Address, &'a Change>,
}

impl Check<'_> {
    /// Fails if the plan destroys the object of a record that came after the replay.
    fn refuse_new_records(&self) -> Result<(), RunError> {
        let is_new = |(home, change): &(&&Address, &&Change)| {
            change.destroys_object()
                && change.extras.imported.is_none()
                && !self.skipped.replayed.contains(**home)
        };
        match self.changes.iter().find(is_new) {
            Some((home, _)) => Err(RunError::stale(
                false,
                &[format!("{} is new", self.graph.spell(home))],
                &self.graph.spelling.commands,
            )),
            None => Ok(()),
        }
    }

    /// Says how the plan of a record differs from that of a queue, if that does harm.
    fn objection(&self, home: &Address, trace: &Trace) -> Option<String> {
        let change = self.changes.get(home);
        let is_destroyed = change.is_some_and(|it| it.destroys_object());
        let destroying = |verb| {
            is_destroyed.then(|| {
                format!(
                    "{verb} {}, which this plan destroys",
                    self.graph.spell(home)
                )
            })
        };

        match trace.course {
            Course::Destroyed => None,
            Course::Forgotten => destroying("forgets"),
            Course::Undecided => destroying("may move"),
            Course::Recorded => {
                let planned = change.map_or(home, |it| &it.address);
                let fate = trace.fate(&self.graph.undeclared);
                match self.destination(&fate.address) {
                    Some(to) if to != planned => {
                        let moved = &trace.address;
                        Some(format!(
                            "moves {} to {}, which this plan can't do",
                            self.graph.spell(home),
                            self.graph.spell(moved)
                        ))
                    }
                    None if fate.lifecycle.is_some_and(|it| it.forget) => destroying("keeps"),
                    _ => None,
                }
            }
        }
    }

    /// Says so if the plan creates what a queue would have imported.
    fn objection_to_create(&self, trace: &Trace) -> Option<String> {
        let address = self.destination(&trace.fate(&self.graph.undeclared).address)?;
        let change = self.changes.get(address)?;
        let is_created = change.action == Action::Create && !change.gone;
        (is_created && trace.course == Course::Recorded).then(|| {
            format!(
                "imports {}, which this plan creates",
                self.graph.spell(address)
            )
        })
    }

    /// Returns the address of the resource that takes the record at an address.
    fn destination(&self, address: &Address) -> Option<&Address> {
        let graph = &self.graph.graph;
        let index = graph.index(address).or(self.successors.get(address))?;
        Some(graph.address(index))
    }

    fn report_gaps(&self, plan: &Plan) -> Result<Vec<String>, RunError> {
        let changes = plan.changes.iter();
        let deleted = changes.filter(|it| it.removed && it.destroys_object());
        let deleted = Vec::from_iter(deleted.map(|it| &it.address));
        if deleted.is_empty() {
            return Ok(Vec::new());
        }

        let names = self.graph.spelling.few(deleted, MOST_NAMED);
        let mut warnings = Vec::new();
        for gap in &self.skipped.gaps {
            let mut gap = gap.clone();
            gap.add_subject(&format!("a skipped commit may keep {names}"));
            if gap.severity == Severity::Error {
                return Err(given_way(gap, codes::SKIPPED_COMMIT));
            }
            warnings.push(gap.summary);
        }
        Ok(warnings)
    }
}

fn refusal(trace: &Trace, objection: &str) -> RunError {
    let commit = short_hash(&trace.commit);
    let summary = format!("the skipped commit {commit} {objection}");
    let diagnostic = Diagnostic::error(summary).with_help(Skipped::advice(&commit));
    given_way(diagnostic, codes::SKIPPED_COMMIT)
}

impl Skipped {
    /// Says how to get past a skipped commit.
    pub fn advice(commit: &str) -> String {
        format!(
            "run the jobs up to commit {commit} first, in their order and with -allow-older if they \
             are superseded; then run this job again"
        )
    }
}
