//! Finds the changed nodes, from which a plan propagates, in one pass.

use super::diff::present;
use super::{EvalState, NodeDecision, NodeEvalState, PlanInput};
use pravo_plan::propagation::DirtyReason;
use pravo_plan::reach;
use pravo_spec::saved::Configured;
use pravo_state::{Mode, Record};
use std::collections::BTreeMap;
use std::sync::Arc;

impl EvalState {
    /// Clears the published values of these nodes, and returns those that may have changed. They
    /// must be in dependency order.
    ///
    /// Dependents of a changed node are not evaluated here. Its new values are not known yet, so
    /// they would have to be evaluated again.
    pub(crate) fn find_changed(
        &mut self,
        input: PlanInput,
        indexes: &[usize],
    ) -> Vec<(usize, DirtyReason)> {
        self.take_input(input);
        let graph = Arc::clone(&self.graph);
        let mut providers = BTreeMap::new();
        let mut dirty = Vec::new();
        for index in indexes.iter().copied() {
            self.nodes[index] = NodeEvalState {
                inputs: self.inputs(index),
                ..NodeEvalState::default()
            };
            let key = &graph.nodes[index].decl.resource_type.provider_key;
            let provider = providers
                .entry(key)
                .or_insert_with(|| self.cached_provider(key));
            let dirty_reason = self.dirty_reason(index, provider.as_ref());
            dirty.extend(dirty_reason.map(|dirty_reason| (index, dirty_reason)));
        }
        self.check_topmost(indexes, dirty)
    }

    /// Evaluates the dirty nodes that depend on no other dirty node. Returns those that stay dirty.
    fn check_topmost(
        &mut self,
        indexes: &[usize],
        all: Vec<(usize, DirtyReason)>,
    ) -> Vec<(usize, DirtyReason)> {
        if all
            .iter()
            .all(|(_, dirty_reason)| *dirty_reason == DirtyReason::Changed)
        {
            return all;
        }
        let graph = Arc::clone(&self.graph);
        let mut is_affected = vec![false; graph.nodes.len()];
        let (mut all, mut dirty) = (all.into_iter().peekable(), Vec::new());
        for index in indexes.iter().copied() {
            let is_below = graph
                .graph
                .upstream(index)
                .iter()
                .any(|up| is_affected[*up]);
            let dirty_reason = match all.next_if(|(node, _)| *node == index) {
                Some((_, DirtyReason::Unchecked)) if !is_below => {
                    (!self.is_skipped_with_known_inputs(index)).then_some(DirtyReason::Changed)
                }
                other => other.map(|(_, dirty_reason)| dirty_reason),
            };
            is_affected[index] = is_below || dirty_reason.is_some();
            dirty.extend(dirty_reason.map(|dirty_reason| (index, dirty_reason)));
        }
        dirty
    }

    /// Evaluates a node, and returns true if its record is up to date.
    pub(crate) fn is_skipped(&mut self, index: usize) -> bool {
        self.nodes[index].inputs = self.inputs(index);
        self.is_skipped_with_known_inputs(index)
    }

    fn is_skipped_with_known_inputs(&mut self, index: usize) -> bool {
        let is_skipped = matches!(self.diff_with_known_inputs(index), NodeDecision::Skipped);
        if is_skipped {
            self.settle(index);
        }
        is_skipped
    }

    /// Returns the reason why a node is dirty, without evaluating it.
    fn dirty_reason(&self, index: usize, provider: Option<&Configured>) -> Option<DirtyReason> {
        match self.record(index) {
            Some(record) if !self.has_cause(index, record, provider) => {
                let is_cached = provider.is_some() && self.is_cached_node(index, record);
                (!is_cached).then_some(DirtyReason::Unchecked)
            }
            _ => Some(DirtyReason::Changed),
        }
    }

    /// Returns true if a node needs work even though its configuration may be unchanged.
    fn has_cause(&self, index: usize, record: &Record, provider: Option<&Configured>) -> bool {
        let (input, address) = (&self.input, &record.addr);
        let present = present(
            &self.graph,
            index,
            Some(record),
            Some(&record.config_hash),
            &[],
        );
        let config = provider.map(|provider| &provider.summary);
        let read = match present.mode {
            Mode::Data => self.data_read(index, config),
            Mode::Managed => self.resource_read(index, record, &[], config),
        };
        input.full
            || read.is_some()
            || self.must_plan(record, config)
            || input.requests.contains_key(address)
            || input.answers.contains_key(address)
            || self.graph.open.holds(index)
            || !reach::causes(Some(record), &present, input.drifted.contains(address)).is_empty()
    }
}
