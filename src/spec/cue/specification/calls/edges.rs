//! Joins the edges inside of modules with those of CUE, and makes open containers of undecided
//! blocks.

use super::flow::Flow;
use super::{Calls, Part, Role};
use crate::Undeclared;
use crate::cue::discover::KindStruct;
use crate::cue::graph::{Graph, Reference, References};
use crate::cue::specification::edges::Edges;
use crate::cue::specification::{Specification, check, former};
use crate::cue::view::View;
use crate::node::SharedInputs;
use crate::{Obstacle, OpenContainer, ProviderDecl, SpecErrors, Undecided};
use pravo_cue::eval::label::Label;
use pravo_cue::syntax::source::Pos;
use pravo_terraform::evaluation;
use std::collections::BTreeSet;
use std::sync::Arc;

impl Part {
    /// Returns the references that CUE has for a part, or `None` if its edges come from the module.
    pub(crate) fn references(
        self,
        thing: &KindStruct,
        graph: &Graph<Label>,
        view: &mut View,
    ) -> Option<Vec<Reference<Label>>> {
        match self.role {
            Role::Input(_) => Some(graph.behind(&thing.path, false, view)),
            Role::Start => {
                let (_, call) = thing.path.split_last()?;
                let mut references = view.shape_references(call);
                for built_from in references.iter_mut().filter(|it| it.own) {
                    built_from.shape = true;
                }
                references.extend(graph.members(view.depends_on(call)));
                Some(references)
            }
            Role::Output(_) | Role::Undecided(_) | Role::Node(_) => None,
        }
    }
}

impl Calls {
    /// Adds the edges inside of the modules, and those of the provider instances that CUE does not
    /// declare.
    ///
    /// # Errors
    /// Fails if that closes a cycle.
    pub(crate) fn join(
        &mut self,
        edges: &mut Edges,
        providers: &[ProviderDecl],
        graph: &mut Graph<Label>,
        view: &mut View,
    ) -> Result<(), SpecErrors> {
        self.flow = Flow::default();
        if self.is_empty() {
            return Ok(());
        }

        for index in 0..self.list.len() {
            check::depends_on(view, graph, &self.list[index].found)?;
            self.join_call(index, edges, graph, view);
        }
        for provider in providers.iter().filter_map(|it| self.provider(&it.key)) {
            let own = &self.list[provider.call].outline.providers[provider.index];
            edges
                .providers
                .push(self.numbers_of(provider.call, &own.edges));
        }
        edges.refuse_cycles(view)?;

        self.flow = Flow::new(
            edges
                .nodes
                .iter()
                .map(|it| it.keys().copied().collect())
                .collect(),
        );
        self.flow.providers.clone_from(&edges.providers);
        self.flow.outputs.clone_from(&edges.outputs);
        Ok(())
    }

    fn join_call(
        &self,
        index: usize,
        edges: &mut Edges,
        graph: &mut Graph<Label>,
        view: &mut View,
    ) {
        let call = &self.list[index];
        let start = self.number(index, Role::Start);
        for role in call.roles() {
            let inner = match role {
                Role::Start | Role::Input(_) => continue,
                Role::Output(at) => &call.outline.outputs[at].edges,
                Role::Undecided(at) => &call.evaluation.undecided()[at].edges,
                Role::Node(at) => &call.outline.nodes[at].edges,
            };
            let read = self.numbers_of(index, inner).into_iter().chain([start]);
            edges.nodes[self.number(index, role)].extend(read.map(|number| (number, Pos::NONE)));
        }

        for (at, node) in call.outline.nodes.iter().enumerate() {
            if let Some(instance) = call.providers[node.provider]
                .as_ref()
                .and_then(|it| it.in_cue.as_ref())
            {
                let number = self.number(index, Role::Node(at));
                let (_, read) = graph.lead(vec![Reference::reading(view.path_of(instance))], view);
                let read = edges.with_gaps(read, Some(number));
                edges.nodes[number].extend(read);
            }
        }
    }

    /// Translates the edges of a module into numbers of the whole graph.
    pub(super) fn numbers_of(&self, call: usize, edges: &evaluation::Edges) -> Vec<usize> {
        let nodes = edges.nodes.iter().copied().map(Role::Node);
        let blocks = edges.undecided.iter().copied().map(Role::Undecided);
        let inputs = edges.inputs.iter().copied().map(Role::Input);
        nodes
            .chain(blocks)
            .chain(inputs)
            .map(|role| self.number(call, role))
            .collect()
    }

    /// Returns an open container for each undecided block.
    pub(crate) fn containers(&self, edges: &Edges) -> Vec<OpenContainer> {
        let mut containers = Vec::new();
        for (index, call) in self.list.iter().enumerate() {
            for (at, block) in call.evaluation.undecided().iter().enumerate() {
                let number = self.number(index, Role::Undecided(at));
                let passage = &edges.passages[&number];
                containers.push(OpenContainer {
                    shared: SharedInputs {
                        ephemerals: None,
                        triggers: block.triggers.clone(),
                    },
                    undecided: Undecided::Resources,
                    path: Some(edges.addresses[number].clone()),
                    waits_for: edges.sorted(passage.awaited.iter().copied()),
                    readers: edges.sorted(passage.readers.iter().copied()),
                    outputs: passage.outputs.iter().cloned().collect(),
                    position: Some(block.position.clone()),
                });
            }
        }
        containers
    }

    /// Works out the rules for undeclared records, and what the conditions of the calls read.
    pub(crate) fn declare_rules(
        &mut self,
        view: &mut View,
        edges: &Edges,
    ) -> Result<(), SpecErrors> {
        let mut undeclared = Undeclared::default();
        let mut all_checked = None::<Vec<_>>;
        for (index, call) in self.list.iter().enumerate() {
            undeclared.add_call(
                call.found.address.clone(),
                former::addresses(view, &call.found)?,
                Arc::clone(&call.outline.moves),
            );

            if let Some(checked) = &call.outline.checked {
                let nodes = edges.past_calls(&BTreeSet::from_iter(self.numbers_of(index, checked)));
                all_checked
                    .get_or_insert_default()
                    .extend(edges.sorted(nodes.into_iter()));
            }
        }

        self.undeclared = undeclared.into();
        self.checked = all_checked;
        Ok(())
    }
}

impl Specification {
    /// Looks at the containers that wait for a value of a call, although no node is behind that.
    ///
    /// # Errors
    /// Fails if one may hold resources.
    pub(crate) fn refuse_endless_waits(&mut self) -> Result<(), SpecErrors> {
        if self.calls.is_empty() {
            return Ok(());
        }
        for container in self
            .open
            .iter_mut()
            .filter(|it| it.waits() && it.waits_for.is_empty())
        {
            let name = container
                .path
                .as_ref()
                .map_or("the package", |it| it.as_str());
            let why = format!(
                "{name} depends on a value that is known only while a command runs, such as a secret variable, a function call or the time"
            );
            if container.undecided != Undecided::Data {
                let problem = format!("{why}; such a value can't decide which resources exist");
                return Err(SpecErrors::at(problem, container.position.as_ref()));
            }
            container.undecided = Undecided::Stuck(Obstacle {
                why,
                is_tag: false,
                is_notable: false,
            });
        }
        Ok(())
    }
}
