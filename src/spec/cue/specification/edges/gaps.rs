//! Sorts the gaps of a specification into plain data, errors, and those that wait for nodes.

use super::{Edges, Waiting};
use crate::SpecErrors;
use crate::cue::body::Open;
use crate::cue::discover::Gap;
use crate::cue::reason::{Reasons, depends};
use crate::cue::view::{Path, View};
use std::collections::{BTreeSet, HashMap};

impl Edges {
    /// Keeps the gaps that may hold nodes, each with the nodes that it waits for.
    pub(super) fn add_gaps(&mut self, gaps: Vec<Gap>, reasons: &mut Reasons<'_>) {
        let waiting = Vec::from_iter(
            gaps.into_iter()
                .filter_map(|gap| self.sort_out(gap, reasons)),
        );
        self.check_waiting_bodies(&waiting, reasons);

        // The gaps at one path count as one. All enter the graph first, as one may read another.
        let mut indexes: HashMap<Path, usize> = HashMap::new();
        for gap in &waiting {
            if !indexes.contains_key(&gap.path) {
                indexes.insert(gap.path.clone(), indexes.len());
                reasons.graph.add_gap(&gap.path);
            }
        }

        let Reasons { view, graph } = reasons;
        for gap in waiting {
            let references = gap.deciding(view);
            let (hits, mut awaited) = graph.lead(references, *view);
            let seen = self.waits.of_unknown(view, graph, gap.error(), &hits);
            awaited.extend(graph.lead(seen, *view).1);

            let index = indexes[&gap.path];
            if index == self.gaps.len() {
                self.gaps.push(Waiting {
                    gap,
                    nodes: BTreeSet::new(),
                    readers: BTreeSet::new(),
                    outputs: BTreeSet::new(),
                });
            }
            self.gaps[index].nodes.extend(awaited.into_keys());
        }

        self.resolve_waits_between_gaps();
    }

    /// Returns the gap if it may hold nodes and waits for others. Otherwise notes it as data or an
    /// error.
    fn sort_out(&mut self, gap: Gap, reasons: &mut Reasons<'_>) -> Option<Gap> {
        // Whatever a clause could write into a node or a call is an unknown value there.
        let is_in_call =
            (1..=gap.path.len()).any(|length| reasons.view.calls.contains(&gap.path[..length]));
        if (is_in_call && gap.whole.is_none()) || reasons.graph.is_in_node(&gap.path) {
            return None;
        }

        if !gap.may_hold_nodes(reasons.view, reasons.graph) {
            // A wrong name is an error in plain data too, because it may have been meant to declare
            // nodes.
            let is_missing = gap
                .whole
                .is_some_and(|it| reasons.view.ev.is_missing(it.error));
            if is_missing && let fails @ Open::Fails(_) = reasons.of_gap(&gap) {
                self.refuse(&gap, &fails, reasons.view);
            }
            self.data_gaps.push(gap);
            return None;
        }

        if gap.outer < gap.path.len() {
            self.data_gaps.push(gap.clone());
        }
        match reasons.of_gap(&gap) {
            Open::Node if gap.whole.is_some_and(|it| it.fixed) => self
                .errors
                .append(unknown_attribute_names(&gap, reasons.view)),
            Open::Node => return Some(gap),
            other => self.refuse(&gap, &other, reasons.view),
        }
        None
    }

    /// Reports errors in the bodies of waiting conditions now, instead of in the next plan.
    fn check_waiting_bodies(&mut self, waiting: &[Gap], reasons: &mut Reasons<'_>) {
        // A clause has a gap for each of its fields.
        for of_clause in waiting.chunk_by(|a, b| a.part == b.part) {
            if let Some(clause) = of_clause[0].part
                && let Err(errors) = reasons.wrong_bodies(&clause).into_result()
                && self.refused.insert(errors.to_string())
            {
                self.errors.append(errors);
            }
        }
    }

    /// Makes a gap that waits for another gap wait for that one's nodes.
    fn resolve_waits_between_gaps(&mut self) {
        let first_gap = self.addresses.len();

        let mut has_grown = true;
        while has_grown {
            has_grown = false;
            for index in 0..self.gaps.len() {
                let inherited: Vec<usize> = self.gaps[index]
                    .nodes
                    .range(first_gap..)
                    .flat_map(|other| &self.gaps[other - first_gap].nodes)
                    .copied()
                    .collect();
                for number in inherited {
                    has_grown |= self.gaps[index].nodes.insert(number);
                }
            }
        }

        for gap in &mut self.gaps {
            gap.nodes.retain(|number| *number < first_gap);
        }
    }

    /// Notes the error of a gap that no apply can decide.
    fn refuse(&mut self, gap: &Gap, open: &Open, view: &View) {
        let what = match &gap.path[..] {
            [] => "which resources exist".to_owned(),
            path => format!("{}: which resources exist", view.text(path)),
        };
        let errors = match open {
            Open::Depends { on, tag } => {
                SpecErrors::at(depends(&what, on, *tag), gap.position.as_ref())
            }
            Open::Fails(errors) => errors.clone(),
            Open::Node | Open::Nothing | Open::Null => return,
        };
        if self.refused.insert(errors.to_string()) {
            self.errors.append(errors);
        }
    }
}

fn unknown_attribute_names(gap: &Gap, view: &View) -> SpecErrors {
    let name = match &gap.path[..] {
        [] => "the package".to_owned(),
        path => view.text(path),
    };
    let message = format!(
        "{name}: which attributes it has is known only after an apply; write their names as literals"
    );
    SpecErrors::at(message, gap.position.as_ref())
}
