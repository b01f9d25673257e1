//! Evaluates a folder with the objects that its nodes have so far. `pravo_spec` drives it.
//!
//! [`Evaluation::declare`] finds the instances and their edges. After that, the caller fills in the
//! objects that a node depends on and asks for its configuration. A node without an object is
//! unknown.
//!
//! Evaluation is lazy. Each variable, local and output of a module's instance is a *cell* that is
//! computed once, until an object that it has read changes. So two modules may read each other's
//! outputs.

mod caller;
mod cells;
mod checks;
mod commands;
mod decode;
mod edges;
mod expand;
mod files_before_apply;
mod frame;
mod gates;
mod imports;
mod items;
mod judge;
mod lifecycle;
mod outline;
mod plain_parts;
mod provider_functions;
mod remote_reads;
mod remote_state;
mod report;
mod seen_secrets;
mod tree;
mod validation;
mod variables;

pub use commands::{Command, Process, Provisioned};
pub use decode::Config;
pub use edges::Edges;
pub use judge::Verdict;
pub use lifecycle::Lifecycle;
pub use outline::{Node, Outline, Output, Provider};
pub use tree::Undecided;

use crate::configuration::{Configuration, ROOT};
use crate::data::{from_data, mark_all, mark_each, to_plain};
use crate::error::{Error, Result};
use crate::expression::references::{self, Step};
use crate::expression::trace::Trace;
use crate::expression::{Evaluator, Site, evaluate};
use crate::host::Installation;
use crate::module::names::{Item, Target};
use crate::module::resource::{Category, Resource};
use crate::program::graph::Symbol;
use crate::program::{Linked, Program, uses};
use crate::syntax::Expression;
use crate::value::{Marks, Value};
use cells::{Cell, Cells};
use decode::{Ephemerals, decode};
use frame::{Frame, Owner};
use pravo_model::meta::Dialect;
use pravo_model::{Address, AttributePath, Block, Data, Diagnostic, Position, Type};
use rustc_hash::{FxHashMap, FxHashSet};
use std::cell::RefCell;
use std::sync::Arc;
use tree::Tree;

/// The minor release of OpenTofu from which `base64gzip` gives other bytes.
const OTHER_GZIP_SINCE: u32 = 13;

/// An evaluation of a folder. Nodes, providers and outputs are named by their indexes in the last
/// [`Outline`].
pub struct Evaluation {
    program: Arc<Program>,
    tree: Tree,
    /// The objects that are filled in.
    objects: FxHashMap<Address, Value>,
    /// The marked parts of each node's last configuration. Its object gets the same marks.
    marks: FxHashMap<Address, Vec<(AttributePath, Marks)>>,
    /// The values that a caller has given, by the indexes of their variables.
    inputs: FxHashMap<usize, caller::Input>,
    cells: Cells,
    /// The cells that fail while the nodes are unknown, or whose conditions wait for the time of
    /// the apply. They are tried again at the end.
    doubtful: FxHashSet<(usize, Item)>,
    /// The entries of `depends_on` whose conditions have held in this apply, each with the instance
    /// of the module in which it is written.
    passed_gates: FxHashSet<(usize, Symbol)>,
    /// If true, a wrong cell is an error only for those that read it.
    is_lenient: bool,
    /// If false, the outputs of other roots are unknown.
    reads_states: bool,
    awaited_changes: remote_state::AwaitedChanges,
    /// The trace, while the edges are being found.
    trace: Option<Trace>,
    /// The results that the search for edges can use again.
    found: edges::Found,
    /// The mistakes that a validation has found, and that OpenTofu's lets pass.
    doubts: RefCell<Vec<Diagnostic>>,
    seen_secrets: RefCell<seen_secrets::SeenSecrets>,
    /// The values that an apply has computed from files. They are only set in the evaluation that
    /// checks that apply, since the files may have changed in the meantime.
    files_of_apply: files_before_apply::FileValues,
    /// True while `base64gzip` gives other bytes than usual.
    packs_otherwise: bool,
    /// During an apply, the result of each call such as `uuid()`.
    impure: Option<RefCell<FxHashMap<(Owner, Site), Value>>>,
}

/// A reference in an argument of a node to a resource of the same module.
pub struct Reference {
    /// The name of the argument.
    pub argument: String,
    /// The address of the resource's block.
    pub block: Address,
    /// The attribute that is read.
    pub attribute: Option<String>,
}

impl Evaluation {
    /// Checks a folder against the schemas of its providers. It has no instances yet.
    ///
    /// # Errors
    /// Returns the mistakes that show without any value.
    pub fn new(
        configuration: Configuration,
        installation: Arc<dyn Installation>,
    ) -> Result<Self, Vec<Diagnostic>> {
        Ok(Self::of(Program::link(configuration, installation)?.into()))
    }

    /// Starts an independent evaluation of the same folder, with all these objects filled in. No
    /// computed value is shared, except for what an apply has made from files.
    ///
    /// # Errors
    /// See [`Evaluation::fill`].
    pub fn afresh<'a>(
        &self,
        objects: impl Iterator<Item = (&'a Address, &'a Block, &'a Data)>,
    ) -> Result<Self, Diagnostic> {
        let mut other = Self::of(Arc::clone(&self.program));
        other.reads_states = self.reads_states;
        other.awaited_changes = self.awaited_changes.clone();
        if self.impure.is_some() {
            other.files_of_apply = self.read_files();
        }
        for (address, schema, object) in objects {
            other
                .objects
                .insert(address.clone(), self.object_from(address, schema, object)?);
        }
        Ok(other)
    }

    pub(crate) fn of(program: Arc<Program>) -> Self {
        Self {
            program,
            tree: Tree::default(),
            objects: FxHashMap::default(),
            marks: FxHashMap::default(),
            inputs: FxHashMap::default(),
            cells: Cells::default(),
            doubtful: FxHashSet::default(),
            passed_gates: FxHashSet::default(),
            is_lenient: false,
            reads_states: false,
            awaited_changes: remote_state::AwaitedChanges::default(),
            trace: None,
            found: edges::Found::default(),
            doubts: RefCell::default(),
            seen_secrets: RefCell::default(),
            files_of_apply: files_before_apply::FileValues::default(),
            packs_otherwise: false,
            impure: None,
        }
    }

    /// Lets [`Evaluation::declare`] skip wrong locals and outputs, so that the console can
    /// help to fix them.
    pub fn make_lenient(&mut self) {
        self.is_lenient = true;
    }

    /// Returns the configuration that is evaluated.
    pub fn configuration(&self) -> &Configuration {
        &self.program.configuration
    }

    /// Describes the blocks of the folder, as a plan in Terraform's JSON does. With `redact`, only
    /// the arguments of resources and providers have constants, unless their schemas call them
    /// sensitive.
    pub fn describe_blocks(
        &self,
        redact: bool,
    ) -> pravo_model::terraform::configuration::Configuration {
        crate::program::describe::describe(&self.program, redact)
    }

    /// Finds the instances that the objects so far decide, and their edges.
    ///
    /// # Errors
    /// Returns the errors that would remain whatever objects are filled in later.
    pub fn declare(&mut self) -> Result<Outline, Vec<Diagnostic>> {
        self.expand().check()?;
        self.outline()
    }

    /// Finds only the instances, and returns their addresses. A block whose keys are wrong is
    /// undecided.
    pub fn instances(&mut self) -> Vec<Address> {
        self.expand();

        let recorded =
            (0..self.tree.nodes.len()).filter(|node| self.resource_of(*node).category.has_record());
        recorded
            .map(|node| self.tree.nodes[node].address.clone())
            .collect()
    }

    /// Returns the blocks whose instances are not known yet.
    pub fn undecided(&self) -> &[Undecided] {
        &self.tree.undecided
    }

    /// Returns the index of a node.
    pub fn find_node(&self, address: &Address) -> Option<usize> {
        self.tree.by_address.get(address).copied()
    }

    /// Gives `timestamp`, `uuid` and `bcrypt` their values from now on. What does not wait for a
    /// resource keeps the files as they are now.
    pub fn begin_apply(&mut self) {
        self.impure = Some(RefCell::default());
        self.passed_gates.clear();
        self.cells.clear();
        self.read_files();
    }

    /// Checks the preconditions of a node, and returns its configuration.
    ///
    /// # Errors
    /// Fails if a condition is false, or a value is wrong.
    pub fn config(&mut self, node: usize) -> Result<Config, Diagnostic> {
        self.check_conditions(node, &self.resource_of(node).preconditions)?;
        let config = self.config_with_marks(node)?;
        Ok(self.with_seen_secrets(config))
    }

    fn with_seen_secrets(&self, mut config: Config) -> Config {
        config.newly_seen_secrets = self.seen_secrets.borrow_mut().take_new();
        config
    }

    /// Returns true if the tool that has written the state packs otherwise than pravo does.
    fn has_other_gzip(&self) -> bool {
        let inputs = &self.configuration().inputs;
        inputs.dialect == Dialect::OpenTofu && inputs.release >= Some(OTHER_GZIP_SINCE)
    }

    /// Returns the instances that would have other keys with that tool's `base64gzip`.
    pub fn instances_with_packed_keys(&self) -> Vec<Address> {
        if !self.has_other_gzip() {
            return Vec::new();
        }

        let [mut own, others] = [false, true].map(|packs_otherwise| {
            let mut copy = Self::of(Arc::clone(&self.program));
            copy.objects.clone_from(&self.objects);
            copy.reads_states = self.reads_states;
            copy.packs_otherwise = packs_otherwise;
            copy.instances()
        });
        let others = FxHashSet::from_iter(others);
        own.retain(|it| !others.contains(it));
        own
    }

    /// Returns the configuration of each node twice: as it is, and with other bytes from
    /// `base64gzip`. Returns `None` unless the tool of the state packs otherwise than pravo does.
    pub fn configs_with_other_gzip(&mut self, nodes: &[Address]) -> Option<Vec<[Data; 2]>> {
        if !self.has_other_gzip() {
            return None;
        }

        let nodes = Vec::from_iter(nodes);
        let mut configs = |packs_otherwise| {
            self.packs_otherwise = packs_otherwise;
            self.cells.clear();
            self.configs_with(std::iter::empty(), &nodes).ok()
        };
        let (others, own) = (configs(true), configs(false));
        let pairs = own?.into_iter().zip(others?);
        Some(Vec::from_iter(pairs.map(|(own, other)| {
            [own, other].map(Option::unwrap_or_default)
        })))
    }

    /// Returns the configurations that some nodes would have if others had these objects, without
    /// checking any condition. Afterwards every object is as it was.
    ///
    /// # Errors
    /// See [`Evaluation::fill`].
    pub fn configs_with<'a>(
        &mut self,
        objects: impl Iterator<Item = (&'a Address, &'a Block, &'a Data)>,
        nodes: &[&Address],
    ) -> Result<Vec<Option<Data>>, Diagnostic> {
        let mut others = Vec::new();
        for (address, schema, object) in objects {
            others.push((address, Some(self.object_from(address, schema, object)?)));
        }

        self.swap_objects(&mut others);
        let config_of = |address: &&Address| {
            let node = self.find_node(address)?;
            let frame = Frame::of_node(self, node);
            let config = self.decode_node(node, &mut Evaluator::new(Some(&frame)));
            Some(config.ok()?.data)
        };
        let configs = nodes.iter().map(config_of).collect();
        self.swap_objects(&mut others);

        Ok(configs)
    }

    /// Exchanges these objects with those that are filled in. No address may occur twice.
    fn swap_objects(&mut self, others: &mut [(&Address, Option<Value>)]) {
        for (address, other) in others {
            *other = match other.take() {
                Some(object) => self.objects.insert((*address).clone(), object),
                None => self.objects.remove(*address),
            };
            self.invalidate(address);
        }
    }

    fn config_with_marks(&mut self, node: usize) -> Result<Config> {
        let config =
            self.decode_node(node, &mut Evaluator::new(Some(&Frame::of_node(self, node))))?;
        self.marks
            .insert(self.tree.nodes[node].address.clone(), config.marks());
        Ok(config)
    }

    fn decode_node<'a>(&'a self, node: usize, evaluator: &mut Evaluator<'a>) -> Result<Config> {
        let resource = self.resource_of(node);
        let linked = self.linked_of(node);
        let ephemerals = match resource.category {
            Category::Ephemeral => Ephemerals::Anywhere,
            Category::Managed | Category::Data | Category::RemoteState => Ephemerals::WriteOnly,
        };

        let mut schema = std::borrow::Cow::Borrowed(&linked.schema.block);

        // Its configuration is yet to be generated, so it can have none of the required blocks.
        if resource.is_placeholder {
            for nested in &mut schema.to_mut().blocks {
                nested.min_items = 0;
            }
        }

        let config = decode(evaluator, &linked.content, &schema, ephemerals);
        config.map_err(|error| {
            error
                .inside(|| self.name_of(node).to_string())
                .at(resource.span.clone())
        })
    }

    /// Returns the configuration of a provider instance. In a validation an empty one is unknown,
    /// because a caller may pass another.
    ///
    /// # Errors
    /// Fails if a value is wrong.
    pub fn provider_config(&self, provider: usize) -> Result<Config, Diagnostic> {
        let instance = &self.tree.providers[provider];
        let block = &self.program.providers[instance.block];
        let schema = &self.program.schemas[&block.name.source].provider.block;
        if self.is_validating() && block.content.is_empty() {
            return Ok(Config::unknown());
        }

        let frame = instance.owner.clone().map(|owner| Frame::new(self, owner));
        let mut evaluator = Evaluator::new(frame.as_ref().map(|it| it as _));
        let config = block
            .content
            .check_required(schema)
            .and_then(|()| decode(&mut evaluator, &block.content, schema, Ephemerals::Anywhere));
        let config = config.map(|it| self.with_seen_secrets(it));
        config.map_err(|error| {
            let error = error.inside(|| format!("provider {}", instance.key));
            match &block.written {
                Some((_, span)) => error.at(span.clone()).into(),
                None => error.with_help("add a provider block").into(),
            }
        })
    }

    /// Returns the text of the references that set an argument of a provider instance.
    pub fn provider_references(&self, provider: usize, path: &AttributePath) -> Vec<String> {
        let content = &self.program.providers[self.tree.providers[provider].block].content;
        let Some(span) = content.span_of(&path.0) else {
            return Vec::new();
        };

        let mut found = Vec::new();
        content.visit(&[], &mut |expression, _| {
            if span.contains(&expression.span()) {
                found.extend(
                    references::find(&expression.expr)
                        .iter()
                        .map(references::Reference::names),
                );
            }
        });
        found
    }

    /// Returns the value of an output of the root, with its type.
    ///
    /// # Errors
    /// Fails if it is wrong, or would reveal a sensitive value.
    pub fn output(&self, name: &str) -> Result<(Data, Type), Diagnostic> {
        let item = self.configuration().text(ROOT).names.output(name);
        let value = self.item(
            ROOT,
            item.ok_or_else(|| Error::invalid(format!("there is no output {name}")))?,
        )?;

        // Only a test allows an ephemeral output, and does not record it.
        if value.all_marks().ephemeral {
            return Ok((Data::Null, value.kind()));
        }
        Ok((
            to_plain(&value).map_err(|error| error.about(&format!("output {name}")))?,
            value.kind(),
        ))
    }

    /// Returns true if an output of the root seems to repeat a secret.
    pub fn is_output_suspected(&self, name: &str) -> bool {
        let item = self.configuration().text(ROOT).names.output(name);
        let value = item.and_then(|item| self.item(ROOT, item).ok());
        value.is_some_and(|it| it.all_marks().suspected)
    }

    /// Fills in the object of a node, in place of any earlier one. The objects of its dependencies
    /// must be filled in first, because the object inherits the sensitive marks of its
    /// configuration. The node need not be declared yet.
    ///
    /// # Errors
    /// Fails if the object has a number that is out of range.
    pub fn fill(
        &mut self,
        address: &Address,
        schema: &Block,
        object: &Data,
    ) -> Result<(), Diagnostic> {
        if let Some(node) = self.find_node(address)
            && !self.marks.contains_key(address)
        {
            // An error here is reported when the node is planned.
            self.config_with_marks(node).ok();
        }

        self.objects
            .insert(address.clone(), self.object_from(address, schema, object)?);
        self.invalidate(address);
        Ok(())
    }

    /// Converts the object of a node, and gives it the marks of its schema and its configuration.
    fn object_from(&self, address: &Address, schema: &Block, object: &Data) -> Result<Value> {
        let kind = match self.find_node(address) {
            Some(node) => Arc::clone(&self.linked_of(node).schema.kind),
            None => schema.implied_type().into(),
        };

        let value = from_data(object, &kind).map_err(|error| error.about(address.as_str()))?;
        let by_schema = pravo_model::sensitive(schema, object);
        let value = mark_all(&value, &by_schema, Marks::SENSITIVE);

        let configured = self.marks.get(address).into_iter().flatten();
        Ok(mark_each(
            &value,
            configured.map(|(path, marks)| (&*path.0, *marks)).collect(),
        ))
    }

    /// Marks the parts of a node's object that seem to repeat a secret. Values that are computed
    /// from them are hidden too.
    pub fn suspect(&mut self, address: &Address, paths: &[AttributePath]) {
        if let Some(object) = self.objects.get_mut(address)
            && !paths.is_empty()
        {
            *object = mark_all(object, paths, Marks::SUSPECTED);
            self.invalidate(address);
        }
    }

    /// Removes the object of a node.
    pub fn forget(&mut self, address: &Address) {
        self.objects.remove(address);
        self.invalidate(address);
    }

    /// Removes the objects of all resources and data sources. The instances stay as they are.
    pub fn forget_all(&mut self) {
        for node in 0..self.tree.nodes.len() {
            if self.resource_of(node).category.has_record() {
                self.objects.remove(&self.tree.nodes[node].address);
                self.cells.invalidate(Cell::Object(node));
            }
        }

        // An apply keeps what it has read from files.
        if self.impure.is_none() {
            self.cells.clear();
        }
    }

    fn invalidate(&mut self, address: &Address) {
        if let Some(node) = self.find_node(address) {
            self.cells.invalidate(Cell::Object(node));
        }
    }

    /// Returns the position of the text that sets a path of a node, or else that of its block.
    pub fn position_of(&self, node: usize, path: &AttributePath) -> Position {
        self.linked_of(node)
            .content
            .span_of(&path.0)
            .unwrap_or(&self.resource_of(node).span)
            .start()
    }

    /// Returns the references in the arguments of a node.
    pub fn references(&self, node: usize) -> Vec<Reference> {
        let instance = self.tree.nodes[node].instance;
        let mut found = Vec::new();

        for argument in &self.linked_of(node).content.arguments {
            for reference in references::find(&argument.value.expr) {
                let target = self
                    .text_of(instance)
                    .names
                    .find(reference.root, &reference.literal_keys());
                if let Ok((Target::Item(Item::Resource(index)), taken)) = target {
                    found.push(Reference {
                        argument: argument.name.clone(),
                        block: self.address_of(instance, index, None),
                        attribute: reference.steps[taken..]
                            .iter()
                            .find_map(Step::name)
                            .map(str::to_owned),
                    });
                }
            }
        }
        found
    }

    /// Evaluates an expression in the root that is not part of the text.
    pub(crate) fn evaluate(&self, expression: &Expression) -> Result<Value, Vec<Diagnostic>> {
        uses::check(&self.program, expression)?;
        Ok(evaluate(expression, &Frame::of_console(self))?)
    }

    fn resource_of(&self, node: usize) -> &Resource {
        let node = &self.tree.nodes[node];
        &self.text_of(node.instance).resources[node.resource]
    }

    fn linked_of(&self, node: usize) -> &Linked {
        let node = &self.tree.nodes[node];
        &self.program.resources[self.tree.instances[node.instance].module][node.resource]
    }
}
