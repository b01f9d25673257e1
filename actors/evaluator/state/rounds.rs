//! Finds the nodes of the specification again between the rounds of a plan.

use super::{EvalState, Passing};
use crate::estate::Estate;
use crate::known::Known;
use crate::run::RunError;
use std::sync::Arc;

/// The nodes that exist with the values of all rounds so far.
pub(crate) struct Discovered {
    pub(crate) estate: Arc<Estate>,
    /// For each node whose plan still holds, its index in the previous graph.
    pub(crate) planned: Vec<Option<usize>>,
}

impl EvalState {
    /// Fills in the values of the `planned` nodes, which include all their dependencies, and finds
    /// the nodes again.
    pub(crate) fn discover(&mut self, planned: &[bool]) -> Result<Discovered, RunError> {
        let places: Vec<usize> = (0..planned.len()).filter(|at| planned[*at]).collect();
        self.fill(&places)?;
        // The results of calls stay in the specification: planned nodes are made of them.
        for (passing, transient) in self.passing.iter_mut().zip(&self.estate.transients.list) {
            if transient.is_call() {
                *passing = Passing::Asleep;
            }
        }
        self.forget_transients();
        let found = self.spec.discover_again();
        self.discreet(found)?;
        let (before, nodes) = (Arc::clone(&self.estate), self.nodes.clone());
        let estate = self.take_stock(true)?;
        let mut kept = vec![None; estate.nodes.len()];
        for place in estate.sorted.iter().copied() {
            let node = &estate.nodes[place];
            let mut upstream = estate.graph.upstream(place).iter();
            let has_same_inputs = upstream.all(|up| kept[*up].is_some());
            // A computed label can add to a node that exists, which then has another dependency.
            kept[place] = before.place(&node.decl.address).filter(|old| {
                planned[*old]
                    && has_same_inputs
                    && before.nodes[*old].dependencies == node.dependencies
                    && !estate.open.holds(place)
            });
            if let Some(old) = kept[place] {
                self.nodes[place] = nodes[old].clone();
            }
        }
        Ok(Discovered {
            estate,
            planned: kept,
        })
    }

    /// Goes back to the nodes that exist without any values.
    pub(crate) fn start_over(&mut self) -> Result<Discovered, RunError> {
        let loaded = self.spec.reload();
        self.discreet(loaded)?;
        let estate = self.take_stock(false)?;
        Ok(Discovered {
            planned: vec![None; estate.nodes.len()],
            estate,
        })
    }

    /// Replaces the graph, and everything that is indexed by node.
    fn take_stock(&mut self, has_answers: bool) -> Result<Arc<Estate>, RunError> {
        let records = self.input.records.all();
        let mut estate = Estate::new(self.spec.as_mut(), self.estate.installed.clone(), &records)?;
        estate.has_answers = has_answers;
        let estate = Arc::new(estate);
        self.input.records = Known::new(&estate, records);
        self.use_estate(Arc::clone(&estate));
        Ok(estate)
    }
}
