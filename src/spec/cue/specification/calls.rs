//! Calls of Terraform modules.
//!
//! Each call has an evaluation of its own, and neither evaluator knows of the other. The nodes of a
//! module are numbered among those of CUE. Each input and output is a vertex of the same graph,
//! which edges pass through as they do through an ephemeral value. So a CUE resource may stand
//! between an output and an input of one call.
//!
//! Discovery alternates between the two sides: it finds the declarations, carries all values
//! across, and starts again until no value changes.
//!
//! | File | Job |
//! |---|---|
//! | `providers` | gives each call its provider instances |
//! | `edges` | joins the edges of both sides |
//! | `flow` | tracks which inputs and outputs are outdated |
//! | `carry` | computes them, with their secret parts |
//! | `nodes` | answers the questions about the nodes in a module |

mod carry;
mod edges;
mod flow;
mod nodes;
mod providers;

use super::build::{has_value, text_of, vertex};
use crate::cue::discover::{Kind, KindStruct};
use crate::cue::fill::{self, Filling};
use crate::cue::modules::{Library, inside};
use crate::cue::view::{Path, View};
use crate::terraform::flow::ConfigSecrets;
use crate::{Conventions, Declarations, Undeclared};
use crate::{Ephemeral, Position, RemoteRead, SpecErrors};
use flow::Flow;
use pravo_model::{Address, Data, Diagnostic, Step};
use pravo_terraform::evaluation::Outline;
use pravo_terraform::{Callable, Category, Evaluation, Passed, RemoteBlock};
use rustc_hash::FxHashMap;
use std::sync::Arc;

const INPUTS: &str = "inputs";
const OUTPUTS: &str = "outputs";

/// The calls of a specification. They last through all its discoveries.
#[derive(Default)]
pub(super) struct Calls {
    library: Arc<Library>,
    list: Vec<Call>,
    /// The number that each part has in the graph.
    numbers: FxHashMap<Part, usize>,
    flow: Flow,
    /// The provider instances that CUE does not declare, by their keys.
    providers: FxHashMap<String, Member>,
    secrets: ConfigSecrets,
    /// True once functions such as `timestamp` have their values.
    is_applying: bool,
    undeclared: Arc<Undeclared>,
    /// The nodes that the conditions of all calls read, if they have any.
    checked: Option<Vec<Address>>,
}

/// A vertex of the graph that belongs to a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Part {
    call: usize,
    role: Role,
}

/// The meaning of a [`Part`], with its index in the module or in the outline.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Role {
    /// The call's existence and its `$depends_on`. All nodes and outputs depend on it.
    Start,
    Input(usize),
    Output(usize),
    /// A block whose instances are not known yet.
    Undecided(usize),
    Node(usize),
}

/// A node or a provider instance, by its index in the outline of a call.
#[derive(Clone, Copy)]
pub(super) struct Member {
    call: usize,
    index: usize,
}

struct Call {
    found: KindStruct,
    module: Arc<Callable>,
    evaluation: Evaluation,
    outline: Outline,
    /// The last value of each input, or `None` for one that is not set.
    inputs: Vec<Option<Passed>>,
    outputs: Vec<Passed>,
    /// The instance that each provider of the outline stands for, unless no block uses it.
    providers: Vec<Option<providers::Instance>>,
    /// True if an input or an object has changed since the outline was made.
    needs_outline: bool,
    /// True if one has changed since the instances were found.
    needs_instances: bool,
}

impl Calls {
    /// Returns declarations that have only what the calls add to those of CUE.
    pub(super) fn declarations(&self) -> Declarations {
        let modules = &self.library.modules;
        if modules.is_empty() {
            return Declarations::default();
        }

        let providers = modules
            .values()
            .flat_map(|it| it.configuration().requirements().into_keys());
        Declarations {
            conventions: Conventions::CUE_WITH_CALLS,
            undeclared: Arc::clone(&self.undeclared),
            checked: self.checked.clone(),
            module_providers: Some(providers.collect()),
            ..Declarations::default()
        }
    }

    pub(super) fn new(library: Arc<Library>) -> Self {
        Self {
            library,
            ..Self::default()
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.list.is_empty()
    }

    /// Keeps the calls that a discovery has found, and starts the new ones with unknown outputs.
    /// Returns true if any is new.
    pub(super) fn update(
        &mut self,
        view: &mut View,
        found: &[KindStruct],
    ) -> Result<bool, SpecErrors> {
        let mut earlier = FxHashMap::from_iter(
            self.list
                .drain(..)
                .map(|call| (call.found.path.clone(), call)),
        );
        let mut has_new = false;
        for thing in found.iter().filter(|it| it.kind == Kind::Module) {
            if let Some(call) = earlier.remove(&thing.path) {
                self.list.push(call);
                continue;
            }
            let call = Call::start(&self.library, view, thing)?;
            view.calls.insert(thing.path.clone());
            has_new |= view.answer(&thing.path, call.answer());
            self.list.push(call);
        }
        for gone in earlier.keys() {
            view.calls.remove(gone);
        }
        Ok(has_new)
    }

    /// Adds the parts of all calls to the declarations of CUE, and puts all in the order of their
    /// numbers: nodes, then ephemeral values, then the other parts.
    pub(super) fn add_parts(&mut self, view: &mut View, found: &mut Vec<KindStruct>) {
        for (index, call) in self.list.iter().enumerate() {
            found.extend(
                call.roles()
                    .map(|role| call.describe(view, Part { call: index, role })),
            );
        }
        found.sort_by_key(|it| (it.kind.is_ephemeral(), it.kind == Kind::OfCall));

        let numbered = found.iter().filter(|it| has_value(it.kind)).enumerate();
        self.numbers = numbered
            .filter_map(|(number, it)| Some((it.part?, number)))
            .collect();
    }

    fn number(&self, call: usize, role: Role) -> usize {
        self.numbers[&Part { call, role }]
    }

    /// Returns the path of the call that a part belongs to.
    pub(super) fn path_of(&self, part: Part) -> &Path {
        &self.list[part.call].found.path
    }

    /// Returns the paths of the outputs that name no resource, no call and no input.
    pub(super) fn outputs_without_resources(&self, view: &mut View) -> Vec<Path> {
        let mut paths = Vec::new();
        for call in &self.list {
            for (declared, output) in call.module.outputs.iter().zip(&call.outline.outputs) {
                if output.blocks.is_empty() && output.edges.inputs.is_empty() {
                    paths.push(call.path_to(view, &[OUTPUTS, &declared.name]));
                }
            }
        }
        paths
    }

    /// Describes a part that has no record.
    pub(super) fn ephemeral(&self, part: Part, kind: Kind) -> Ephemeral {
        let call = &self.list[part.call];
        match part.role {
            Role::Node(_) if kind.is_remote() => Ephemeral::Unread,
            Role::Node(index) if kind == Kind::Ephemeral => {
                Ephemeral::Ephemeral(call.resource_type(index))
            }
            Role::Output(index) => Ephemeral::OfCall {
                is_sensitive: call.module.outputs[index].is_sensitive,
                is_ephemeral: call.module.outputs[index].is_ephemeral,
            },
            _ => Ephemeral::OfCall {
                is_sensitive: false,
                is_ephemeral: false,
            },
        }
    }

    /// Returns the remote states in all calls.
    pub(super) fn remote_reads(&self) -> Vec<RemoteRead> {
        let of_call = |call: &Call| call.remote_reads(call.evaluation.remote_blocks());
        self.list.iter().flat_map(of_call).collect()
    }

    /// Returns the remote states that a node reads in its own module.
    pub(super) fn remote_reads_of(&self, node: Member) -> Vec<RemoteRead> {
        let call = &self.list[node.call];
        call.remote_reads(call.evaluation.remote_blocks_of_node(node.index))
    }

    /// Returns the paths of the inputs that a node reads.
    pub(super) fn inputs_of(&self, node: Member, view: &mut View) -> Vec<Path> {
        let call = &self.list[node.call];
        let inputs = call.outline.nodes[node.index].edges.inputs.iter();
        inputs
            .map(|index| call.path_to(view, &[INPUTS, &call.module.inputs[*index].name]))
            .collect()
    }

    /// Returns the warnings of the modules, and one for each deprecated input that is set.
    pub(super) fn warnings(&self, view: &mut View) -> Vec<Diagnostic> {
        let modules = self.library.modules.values();
        let mut warnings = Vec::from_iter(
            modules
                .flat_map(|it| it.configuration().warnings())
                .cloned(),
        );
        for call in &self.list {
            for input in &call.module.inputs {
                let path = call.path_to(view, &[INPUTS, &input.name]);
                if let Some(advice) = input.deprecated.as_ref()
                    && view.exists(&path)
                {
                    let warning = Diagnostic::warning(format!(
                        "{} is deprecated: {advice}",
                        view.text(&path)
                    ));
                    warnings.push(warning.at(call.position_of(view, &path).as_ref()));
                }
            }
        }
        warnings
    }
}

impl Part {
    /// Returns true for an input. To the references of CUE, that is plain data.
    pub(super) fn is_input(self) -> bool {
        matches!(self.role, Role::Input(_))
    }

    pub(super) fn as_node(self) -> Option<Member> {
        match self.role {
            Role::Node(index) => Some(Member {
                call: self.call,
                index,
            }),
            _ => None,
        }
    }
}

impl Call {
    fn start(library: &Library, view: &mut View, thing: &KindStruct) -> Result<Self, SpecErrors> {
        let name = text_of(view, vertex(view, thing)?, &["$type"]);
        let Some(module) = name.and_then(|name| library.modules.get(&name)) else {
            let problem = format!(
                "{} is not built from a module that this root imports",
                thing.address
            );
            return Err(SpecErrors::at(problem, thing.position.as_ref()));
        };

        let mut evaluation = module.call();
        evaluation.set_reads_states(library.reads_states);
        let unknown = Passed::plain(Data::Unknown);
        Ok(Self {
            found: thing.clone(),
            module: Arc::clone(module),
            outline: evaluation
                .declare()
                .map_err(|errors| errors_in(thing, errors))?,
            evaluation,
            inputs: vec![Some(unknown.clone()); module.inputs.len()],
            outputs: vec![unknown; module.outputs.len()],
            providers: Vec::new(),
            needs_outline: true,
            needs_instances: false,
        })
    }

    fn roles(&self) -> impl Iterator<Item = Role> + use<> {
        std::iter::once(Role::Start)
            .chain((0..self.inputs.len()).map(Role::Input))
            .chain((0..self.outputs.len()).map(Role::Output))
            .chain((0..self.evaluation.undecided().len()).map(Role::Undecided))
            .chain((0..self.outline.nodes.len()).map(Role::Node))
    }

    /// Describes a part as if discovery had found it. Only inputs and outputs exist in CUE.
    fn describe(&self, view: &mut View, part: Part) -> KindStruct {
        let field = |names: &[&str]| {
            Address::from_steps(&Vec::from_iter(
                names.iter().map(|it| Step::Field((*it).to_owned())),
            ))
        };
        let (inner, kind) = match part.role {
            Role::Start => (field(&["$call"]), Kind::OfCall),
            Role::Input(index) => (
                field(&[INPUTS, &self.module.inputs[index].name]),
                Kind::OfCall,
            ),
            Role::Output(index) => (
                field(&[OUTPUTS, &self.module.outputs[index].name]),
                Kind::OfCall,
            ),
            Role::Undecided(index) => (
                self.evaluation.undecided()[index].address.clone(),
                Kind::OfCall,
            ),
            Role::Node(index) => {
                let node = &self.outline.nodes[index];
                let kind = match node.category {
                    Category::Managed => Kind::Resource,
                    Category::Data => Kind::Data,
                    Category::Ephemeral => Kind::Ephemeral,
                    Category::RemoteState if self.evaluation.has_unknown_outputs(index) => {
                        Kind::PlannedOutputs
                    }
                    Category::RemoteState if self.evaluation.reads_states() => Kind::OfCall,
                    Category::RemoteState => Kind::UnreadOutputs,
                };
                (node.address.clone(), kind)
            }
        };

        let address = self.found.address.join(&inner);
        let path = view.path_of(&address);
        KindStruct {
            position: self.position_of(view, &path),
            path,
            address,
            kind,
            part: Some(part),
        }
    }

    fn path_to(&self, view: &mut View, names: &[&str]) -> Path {
        let mut path = self.found.path.clone();
        path.extend(names.iter().map(|name| view.ev.string_label(name)));
        path
    }

    /// Returns the position of a field in the call, or else that of the call.
    fn position_of(&self, view: &View, path: &Path) -> Option<Position> {
        let written = view.vertex(path).filter(|_| view.exists(path));
        written
            .and_then(|v| view.position(v))
            .or_else(|| self.found.position.clone())
    }

    /// Returns the outputs in the form in which CUE gets them.
    fn answer(&self) -> Filling {
        let outputs = self.module.outputs.iter().zip(&self.outputs);
        let fields = outputs.map(|(output, value)| (output.name.clone(), fill::known(&value.data)));
        Filling::Struct(vec![(
            OUTPUTS.to_owned(),
            Filling::Struct(fields.collect()),
        )])
    }

    fn remote_reads(&self, blocks: Vec<RemoteBlock>) -> Vec<RemoteRead> {
        let in_call = |block: RemoteBlock| RemoteRead {
            block: format!("{}.{}", self.found.address, block.name),
            ..block.into()
        };
        blocks.into_iter().map(in_call).collect()
    }

    fn note_change(&mut self) {
        self.needs_outline = true;
        self.needs_instances = true;
    }

    fn error(&self, error: Diagnostic) -> SpecErrors {
        errors_in(&self.found, vec![error])
    }
}

/// Adds the call to the messages about its module.
fn errors_in(call: &KindStruct, errors: Vec<Diagnostic>) -> SpecErrors {
    SpecErrors::from(
        errors
            .into_iter()
            .map(|error| inside(error, call.address.as_str(), call.position.as_ref()))
            .collect::<Vec<_>>(),
    )
}
