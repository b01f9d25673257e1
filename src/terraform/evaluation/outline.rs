//! Describes the instances of a folder for the planner: their edges, providers and lifecycles.

use super::edges::{Edges, Found};
use super::frame::Frame;
use super::tree::Expansion;
use super::{Evaluation, Lifecycle};
use crate::configuration::ROOT;
use crate::convert::require;
use crate::error::{Errors, Result};
use crate::expression::evaluate;
use crate::expression::trace::Trace;
use crate::module::names::Item;
use crate::module::resource::{Category, Repeat};
use crate::module::statement::instance_key;
use crate::moves::Moves;
use pravo_model::command::ProvisionerPhase;
use pravo_model::{Address, Diagnostic, Name, Position, Type};
use std::collections::BTreeSet;
use std::sync::Arc;

/// The instances that a folder declares, given the objects that are filled in so far.
pub struct Outline {
    /// The instances of resources of all categories. Each comes after those that it depends on.
    pub nodes: Vec<Node>,
    /// The instances of providers.
    pub providers: Vec<Provider>,
    /// The outputs of the root.
    pub outputs: Vec<Output>,
    /// The dependencies of [`Evaluation::check`], or `None` if it has nothing to do.
    pub checked: Option<Edges>,
    /// The IDs of the imports into undecided blocks. One that is not known is `None`.
    pub waiting_imports: Vec<Option<String>>,
    /// Warnings about the keys of blocks.
    pub warnings: BTreeSet<String>,
    /// The rules for the records that are not declared.
    pub moves: Arc<Moves>,
}

/// An instance of a resource, a data source or an ephemeral resource.
pub struct Node {
    /// The address of its record.
    pub address: Address,
    /// The type of its block.
    pub category: Category,
    /// Its type, such as `aws_vpc`.
    pub kind: Name,
    /// The index of its provider instance.
    pub provider: usize,
    /// The position of its block.
    pub position: Position,
    /// Its dependencies, with those of its provider.
    pub edges: Edges,
    /// Its `lifecycle`.
    pub lifecycle: Lifecycle,
    /// True if an `import` block names it.
    pub is_imported: bool,
    /// For a data source, the groups of resources whose changes defer its read. `None` stands for
    /// all dependencies.
    pub awaited: Option<Vec<Address>>,
    /// True for the data source of a `check` block, whose failure is only a warning.
    pub is_in_check: bool,
    /// True for a `terraform_data` with a `store` block.
    pub has_store: bool,
    /// True if its block has provisioners.
    pub has_provisioners: bool,
    /// True if one of them has `when = destroy`.
    pub has_destroy_commands: bool,
    /// True if a block with `create_before_destroy` depends on its block.
    pub inherits_create_first: bool,
    /// True if anything may read one of its attributes that the configuration does not set.
    pub has_unset_reads: bool,
    /// True if a `count` or `for_each` reads one.
    pub has_unset_reads_in_loop: bool,
}

/// An instance of a provider configuration.
pub struct Provider {
    /// The `provider_key` in the records of its resources.
    pub key: String,
    /// Its source, with the host.
    pub source: String,
    /// The position of its block, if it has one.
    pub position: Option<Position>,
    /// True if that is an empty block in a module.
    pub is_empty_in_module: bool,
    /// Its dependencies.
    pub edges: Edges,
}

/// An output of the root.
pub struct Output {
    /// Its name.
    pub name: String,
    /// The value of `sensitive`.
    pub is_sensitive: bool,
    /// The position of its block.
    pub position: Position,
    /// Its dependencies.
    pub edges: Edges,
    /// The addresses of the resource blocks and the whole calls that it names, sorted.
    pub blocks: Vec<String>,
}

impl Evaluation {
    pub(super) fn outline(&mut self) -> Result<Outline, Vec<Diagnostic>> {
        let (imported, waiting_imports) = self.imports()?;
        let mut errors = Errors::default();
        let described = (0..self.tree.nodes.len())
            .map(|node| self.describe_node(node, imported.contains(&node)));
        let mut nodes = Vec::from_iter(described.filter_map(|node| errors.keep(node)));
        errors.check()?;
        let warnings = self.revealing_keys();

        if self.is_validating() {
            self.validate_items(&mut errors);
        } else {
            self.trace_edges(&mut nodes, &mut errors);
            self.describe_undecided();
        }
        errors.check()?;

        Ok(Outline {
            nodes,
            providers: self.providers(),
            outputs: self.outputs(),
            checked: self.edges_of_checks(),
            waiting_imports,
            warnings,
            moves: Arc::clone(&self.program.moves),
        })
    }

    /// Gives the nodes their edges, and adds the errors that no object can fix.
    fn trace_edges(&mut self, nodes: &mut [Node], errors: &mut Errors) {
        self.cells.clear();
        self.found = Found::default();
        self.trace = Some(Trace::default());
        self.try_all_cells(errors);
        for (index, node) in nodes.iter_mut().enumerate() {
            node.edges = self.edges_of_node(index);
        }
        self.found = Found::default();
        self.trace = None;
        self.cells.clear();
    }

    /// Notes what the instances of each undecided block will share with other blocks.
    fn describe_undecided(&mut self) {
        let expansions = self.tree.expansions.iter();
        let blocks = Vec::from_iter(expansions.filter_map(|(place, expansion)| match expansion {
            Expansion::Undecided(index) => Some((*place, *index)),
            Expansion::Decided(_) => None,
        }));

        for ((instance, keys), index) in blocks {
            let (block, triggers) = match keys {
                Item::ResourceKeys(at) => {
                    (Item::Resource(at), self.possible_triggers(instance, at))
                }
                // A trigger can't name a resource outside of its module.
                Item::CallKeys(at) => (Item::Call(at), Vec::new()),
                _ => continue,
            };

            let mut ephemerals = self.edges_of(instance, block).nodes.to_vec();
            ephemerals.retain(|node| self.resource_of(*node).category == Category::Ephemeral);
            self.tree.undecided[index].ephemerals = ephemerals;
            self.tree.undecided[index].triggers = triggers;
        }
    }

    /// Returns a warning for each `for_each` whose keys seem to repeat a secret.
    fn revealing_keys(&self) -> BTreeSet<String> {
        let mut warnings = BTreeSet::new();
        for (instance, item) in self.tree.expansions.keys().copied() {
            if let Repeat::ForEach(expression) = self.repeat(instance, item)
                && self
                    .item(instance, item)
                    .is_ok_and(|it| it.marks().suspected)
            {
                warnings.insert(format!(
                    "{}: the keys of for_each may hold a secret, and addresses show them",
                    expression.span().start()
                ));
            }
        }
        warnings
    }

    fn edges_of(&self, instance: usize, item: Item) -> Edges {
        self.edges_to_all(
            instance,
            self.program.graph.reach(self.symbol(instance, item)),
        )
    }

    /// Describes a node, without its edges.
    fn describe_node(&self, node: usize, is_imported: bool) -> Result<Node> {
        let resource = self.resource_of(node);

        if resource.category == Category::Managed && !self.is_validating() {
            self.check_not_moved(node)?;
        }
        let lifecycle = self.lifecycle(node);
        let lifecycle =
            lifecycle.map_err(|error| error.inside(|| self.name_of(node).to_string()))?;

        let place = &self.tree.nodes[node];
        let block = self.symbol(place.instance, Item::Resource(place.resource));
        let is_plain_read =
            resource.category == Category::Data && resource.conditions().next().is_none();
        Ok(Node {
            address: place.address.clone(),
            category: resource.category,
            kind: resource.kind.as_str().into(),
            provider: self.provider_of(node)?,
            position: resource.span.start(),
            edges: Edges::default(),
            lifecycle,
            is_imported,
            awaited: is_plain_read.then(|| self.awaited(node)),
            is_in_check: resource.check.is_some(),
            has_provisioners: !resource.provisioners.is_empty(),
            has_destroy_commands: resource
                .provisioners
                .iter()
                .any(|it| it.when == ProvisionerPhase::Destroy),
            has_store: resource.has_store(),
            inherits_create_first: self.program.created_first.contains(&block),
            has_unset_reads: self.program.unset_reads.by_anything.contains(&block),
            has_unset_reads_in_loop: self.program.unset_reads.by_loops.contains(&block),
        })
    }

    fn check_not_moved(&self, node: usize) -> Result<()> {
        let name = self.name_of(node);
        let Some(rule) = self.program.moves.rule_moving(&name) else {
            return Ok(());
        };

        let (module, index) = rule.place;
        let error = self.configuration().text(module).moved[index]
            .span
            .invalid(format!("{name} has moved, but is still declared"));
        Err(error.through(self.resource_of(node).span.clone()))
    }

    fn provider_of(&self, node: usize) -> Result<usize> {
        let choice = &self.linked_of(node).provider;
        let mut key = None;
        if let Some((expression, symbol)) = &choice.key
            && !self.is_validating()
            && let Some(owner) = self
                .tree
                .owners(node)
                .find(|it| self.symbol(it.instance, it.item) == *symbol)
        {
            let value = require(
                &evaluate(expression, &Frame::new(self, owner))?,
                &Type::String,
            )
            .map_err(|error| error.at(expression.span()))?;
            if value.is_unknown() {
                return Err(expression
                    .span()
                    .unsupported("a key of a provider that is not known before a plan"));
            }
            key = Some(instance_key(&value).map_err(|error| error.at(expression.span()))?);
        }

        let mut all = self.tree.providers.iter();
        let found = all.position(|it| {
            it.block == choice.block
                && it.owner.as_ref().and_then(|owner| owner.key.as_ref()) == key.as_ref()
        });
        found.ok_or_else(|| {
            self.resource_of(node).provider.span.invalid(format!(
                "{}: its provider has no instance with this key",
                self.name_of(node)
            ))
        })
    }

    fn providers(&self) -> Vec<Provider> {
        let providers = self.tree.providers.iter().map(|instance| {
            let block = &self.program.providers[instance.block];
            Provider {
                key: instance.key.clone(),
                source: block.name.source.clone(),
                position: block.own_span().map(|span| span.start()),
                is_empty_in_module: block.empty_in_module.is_some(),
                edges: instance
                    .owner
                    .as_ref()
                    .map(|it| self.edges_of(it.instance, it.item))
                    .unwrap_or_default(),
            }
        });
        providers.collect()
    }

    fn outputs(&self) -> Vec<Output> {
        let outputs = self
            .text_of(ROOT)
            .outputs
            .iter()
            .enumerate()
            .map(|(index, output)| Output {
                name: output.name.clone(),
                is_sensitive: output.is_sensitive,
                position: output.span.start(),
                edges: self.edges_of(ROOT, Item::Output(index)),
                blocks: self.blocks_named_by(Item::Output(index)),
            });
        outputs.collect()
    }

    fn blocks_named_by(&self, item: Item) -> Vec<String> {
        let reach = self.program.graph.reach(self.symbol(ROOT, item)).iter();
        let names = reach.filter_map(|reached| {
            let module = &self.configuration().modules[reached.block.module];
            let name = match reached.block.item {
                Item::Resource(index) => module.text.resources[index].to_string(),
                Item::Call(index) => format!("module.{}", module.text.calls[index].name),
                _ => return None,
            };
            Some(module.prefix() + &name)
        });
        Vec::from_iter(std::collections::BTreeSet::from_iter(names))
    }
}
