//! Checks the constraints and conditions of the specification, as values become known.

use super::EvalState;
use pravo_model::{Data, Diagnostic};
use pravo_spec::SpecErrors;
use rustc_hash::FxHashSet;
use std::sync::Arc;

impl EvalState {
    /// Checks an object of a node, or its record for `None`, even if nothing reads the node.
    ///
    /// # Errors
    /// Fails if the provider chose a value, or left one null, that a constraint does not allow.
    pub(crate) fn check_answer(
        &mut self,
        index: usize,
        object: Option<Arc<Data>>,
    ) -> Result<(), SpecErrors> {
        if !self.nodes[index].has_open_constraints {
            return Ok(());
        }
        let Some(object) = object.or(self.recorded(index)?.map(Arc::new)) else {
            return Ok(());
        };
        self.learn(index, &object);
        let object = self.for_readers(index, object)?;
        let node = &self.graph.nodes[index];
        let address = &node.decl.address;
        let checked = self
            .spec
            .language()?
            .check_answer(address, &node.typed.schema, &object);
        self.redact_errors(checked)
    }

    /// Checks the conditions of a root with the values of these nodes. Returns the warnings.
    pub(crate) fn check_conditions(
        &mut self,
        nodes: &[usize],
    ) -> Result<Vec<Diagnostic>, SpecErrors> {
        // The cache has stood in for all nodes, so an earlier plan has checked these very values.
        if self.spec.evaluated().is_none() {
            return Ok(Vec::new());
        }
        self.fill(nodes)?;
        let checked = self.spec.language()?.check();

        let mut warnings = self.redact_errors(checked)?;
        for warning in &mut warnings {
            let secrets = self.secrets();
            warning.map_texts(&|text| secrets.mask(text));
        }
        Ok(warnings)
    }

    pub(crate) fn has_unknown_conditions(&mut self) -> bool {
        let root = self.spec.evaluated();
        root.is_some_and(|root| root.has_unknown_conditions())
    }

    /// Checks the conditions of all that a node depends on, which must be applied. A node without a
    /// change has no step of its own that could do so.
    pub(crate) fn check_dependencies(&mut self, index: usize) -> Result<(), SpecErrors> {
        let graph = &Arc::clone(&self.graph).graph;
        let unchecked = self.unchecked_above(index);

        let mut nodes = Vec::from_iter(unchecked.iter().copied().filter(|it| *it < graph.len()));
        nodes.sort_by_key(|node| self.ranks[*node]);
        self.fill(&nodes)?;

        for node in nodes {
            let address = graph.address(node);
            let root = self.spec.language()?;
            let awaited = root.check_awaited(address);
            let checked = awaited.and_then(|()| root.check_finished(address));
            self.redact_errors(checked)?;
        }
        self.passed.extend(unchecked);

        let checked = self.spec.language()?.check_awaited(graph.address(index));
        self.redact_errors(checked)
    }

    /// Returns the nodes and groups that a node depends on, also indirectly, and that have not
    /// passed yet.
    fn unchecked_above(&self, index: usize) -> FxHashSet<usize> {
        let graph = &self.graph.graph;
        let mut unchecked = FxHashSet::default();
        let mut open = vec![index];

        while let Some(below) = open.pop() {
            for &above in graph
                .upstream(below)
                .iter()
                .chain(graph.groups_before(below))
            {
                if !self.passed.contains(&above) && unchecked.insert(above) {
                    open.push(above);
                }
            }
        }
        unchecked
    }
}
