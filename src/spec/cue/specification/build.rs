//! Builds a specification from an evaluated package: its declarations, settings and edges.
//!
//! `load.rs` calls [`Specification::of_package`]. During a plan, [`Specification::find`] runs again
//! whenever new values may decide which resources exist.
//!
//! One mistake often causes several errors, so the order of the checks matters: the one that names
//! the cause comes first. A specification that comes out of here has no dependency cycle, and each
//! of its nodes has exactly one provider instance.
//!
//! Read next: `discover.rs` finds the declarations, and `edges.rs` their dependencies.

mod declare;
pub(super) mod handed_on;

pub(super) use declare::built;

use super::calls::Calls;
use super::constraints::Constraints;
use super::edges::Edges;
use super::environment::{
    Answers, Environment, RemoteBlocks, check_variable_names, mark_planned_outputs,
};
use super::undecided::OpenContainers;
use super::{Links, Specification, check, doubts, ephemeral, policy, settings};
use crate::cue::config::{missing_field, missing_fields};
use crate::cue::discover::{Discovery, Kind, KindStruct, discover};
use crate::cue::graph::{Graph, Target};
use crate::cue::lifecycle::IMPORT;
use crate::cue::modules::Library;
use crate::cue::view::{Path, Shape, View};
use crate::fingerprint::Fingerprint;
use crate::{Counts, SpecErrors};
use declare::Node;
use pravo_cue::eval::kind::ArcType;
use pravo_cue::eval::label::Label;
use pravo_cue::eval::vertex::VId;
use std::sync::Arc;

/// The maximum number of discoveries in a row. Each call that exists only because of the outputs of
/// another takes one.
const MAX_DISCOVERIES: usize = 64;

impl Specification {
    /// Finds the declarations of a package, and their dependencies.
    ///
    /// # Errors
    /// Reports a dependency cycle first, because the evaluator can't name it, then evaluation
    /// errors, then discovery errors.
    pub(crate) fn of_package(
        view: View,
        fingerprint: Fingerprint,
        environment: Environment,
        library: Arc<Library>,
    ) -> Result<Self, SpecErrors> {
        let calls = Calls::new(library);
        let first = Self::find(view, fingerprint, environment, Answers::default(), calls)?;
        first.settle()
    }

    /// Discovers the specification again and again, until its calls have nothing new.
    pub(super) fn settle(mut self) -> Result<Self, SpecErrors> {
        for _ in 0..MAX_DISCOVERIES {
            if !self.advance_calls()? {
                self.refuse_endless_waits()?;
                return Ok(self);
            }
            self = self.discover_once()?;
        }
        Err(SpecErrors::one(format!(
            "the outputs of modules may decide on further calls at most {MAX_DISCOVERIES} times in a row"
        )))
    }

    /// Like [`Specification::of_package`], but keeps the answers that are in the view.
    pub(super) fn find(
        mut view: View,
        fingerprint: Fingerprint,
        environment: Environment,
        mut answers: Answers,
        mut calls: Calls,
    ) -> Result<Self, SpecErrors> {
        let (evaluated, discovery) =
            evaluate_and_discover(&mut view, &environment, &mut answers, &mut calls)?;
        let Discovery {
            found,
            gaps,
            open: open_values,
        } = discovery;
        let mut graph = graph_of(&found);
        let mut edges = Edges::new(&found, gaps, &mut graph, &mut view);

        // These three checks explain a failed evaluation better than its own errors do.
        edges.refuse_cycles(&view)?;
        check_own_names(&mut view, &found, &edges, evaluated.is_err())?;
        settings::check(&mut view)?;
        evaluated?;

        // CUE accepts the following mistakes as values that are not complete yet.
        check_referenced_names(&mut view, &graph, &open_values, &edges)?;
        edges.refuse_undecidable_gaps()?;
        let settings = settings::read(&mut view)?;
        check_required_fields(&view, &found)?;
        check_variable_names(&mut view, &found)?;

        // The resources in Terraform modules get their providers, and their edges join those of
        // CUE.
        let mut providers = declare::providers(&mut view, &found)?;
        let instances = handed_on::instances(&mut view, &found, &graph, &providers);
        calls.choose_providers(&mut view, &graph, &instances, &mut providers)?;
        calls.join(&mut edges, &providers, &mut graph, &mut view)?;

        // An ephemeral value has no record, so its readers depend on whatever it reads.
        edges.look_past(&found)?;
        calls.declare_rules(&mut view, &edges)?;

        let nodes = declare::nodes(&mut view, &found, &mut graph, &instances, &calls, &edges)?;
        let outputs = declare::outputs(&mut view, &found, &graph, &calls, &edges)?;
        let mut open =
            OpenContainers::new(&mut view, &mut graph, &found, &edges).containers(&open_values)?;
        open.extend(calls.containers(&edges));
        let ephemerals =
            ephemeral::declared(&mut view, &found, &graph, &edges, &instances, &calls)?;

        doubts::check_inputs(&mut view, &mut graph, &found)?;
        let warnings = calls.warnings(&mut view);
        let alias_warnings = doubts::about_copies(&mut view, &found, &copies(&found, &nodes));
        let constraints =
            Constraints::among(&open_values, &open, &mut view, &mut graph, &found, &edges);
        let rules = policy::declared(&mut view, &found, &mut graph)?;

        Ok(Self {
            counts: counts(&found, &nodes, providers.len()),
            links: links(&found, &edges, &nodes),
            numbers: nodes
                .iter()
                .map(|it| it.decl.address.clone())
                .zip(0..)
                .collect(),
            nodes: nodes.into_iter().map(|it| Arc::new(it.decl)).collect(),
            provider_dependencies: edges.provider_dependencies(),
            provider_paths: paths_of(&found, Kind::Provider),
            output_paths: paths_of(&found, Kind::Output),
            remote: RemoteBlocks::among(&found),
            needs: edges.needs,
            reads: edges.reads,
            view,
            graph,
            fingerprint,
            settings,
            ephemerals,
            open,
            constraints,
            providers,
            outputs,
            rules,
            calls,
            warnings,
            alias_warnings,
            environment,
            answers,
            bodies: Default::default(),
            has_current_bodies: false,
            secrets: Default::default(),
            schemas: Default::default(),
        })
    }
}

/// Evaluates the package and finds its declarations, until nothing more can be filled in. A
/// variable or a remote output may bring further declarations, which may read further variables.
///
/// The errors of the evaluation are returned beside what was found, so that the caller can look for
/// their cause first. Nodes come before ephemeral values.
fn evaluate_and_discover(
    view: &mut View,
    environment: &Environment,
    answers: &mut Answers,
    calls: &mut Calls,
) -> Result<(Result<(), SpecErrors>, Discovery), SpecErrors> {
    loop {
        let evaluated = view.evaluate();
        let mut discovery = match discover(view) {
            Ok(discovery) => discovery,
            Err(error) => return Err(evaluated.err().unwrap_or(error)),
        };

        for declared in &mut discovery.found {
            if declared.kind == Kind::RemoteOutputs && !environment.reads_outputs {
                declared.kind = Kind::UnreadOutputs;
            }
        }

        // Each of these steps returns true if it has changed what the evaluator knows.
        let found = &discovery.found;
        if assume_new_labels(view, &discovery) {
            view.ev.discard_values();
            continue;
        }
        if calls.update(view, found)? {
            continue;
        }
        if evaluated.is_ok()
            && (environment.fill(view, found, answers)?
                || environment.fill_remote(view, found, answers)?)
        {
            continue;
        }

        mark_planned_outputs(view, &mut discovery.found);
        let evaluated =
            evaluated.and_then(|()| environment.check_remote(view, &discovery.found, answers));
        calls.add_parts(view, &mut discovery.found);
        return Ok((evaluated, discovery));
    }
}

/// Tells the evaluator that the computed labels which bring nodes name only new fields. Else a loop
/// that makes resources would make every default beside it unknown, also those that its own source
/// reads. Returns true if the package has to be evaluated again for that.
fn assume_new_labels(view: &mut View, discovery: &Discovery) -> bool {
    let mut nodes = None;
    let mut is_assumed = false;

    for gap in &discovery.gaps {
        if let Some(undecided) = gap.part
            && view.ev.may_name_existing_field(undecided.part)
            && gap.may_hold_nodes(
                view,
                nodes.get_or_insert_with(|| graph_of(&discovery.found)),
            )
        {
            view.ev.assume_new_labels(undecided.part);
            is_assumed = true;
        }
    }
    is_assumed
}

/// Checks for misleading names: in nodes that refer to themselves, and in all nodes if the
/// evaluation failed.
fn check_own_names(
    view: &mut View,
    found: &[KindStruct],
    edges: &Edges,
    failed: bool,
) -> Result<(), SpecErrors> {
    let nodes = found.iter().filter(|it| has_value(it.kind)).enumerate();
    let mut errors = SpecErrors::default();

    for (number, declared) in nodes.filter(|(_, declared)| declared.part.is_none()) {
        if failed || edges.to_themselves.binary_search(&number).is_ok() {
            errors.append(check::own_names(view, declared));
        }
    }
    errors.into_result()
}

/// Checks for references to attributes that the type of their node does not have.
fn check_referenced_names(
    view: &mut View,
    graph: &Graph<Label>,
    open_values: &[Path],
    edges: &Edges,
) -> Result<(), SpecErrors> {
    let mut errors = SpecErrors::default();
    for path in open_values {
        errors.append(check::wrong_names(view, graph, path, false));
    }
    for path in &edges.wrong {
        errors.append(check::wrong_names(view, graph, path, true));
    }
    errors.into_result()
}

/// Returns true if its values are known only while a command runs, so that references end there.
pub(super) fn has_value(kind: Kind) -> bool {
    kind.is_node() || kind.is_ephemeral()
}

/// Returns the graph in which references are looked up. Nodes and providers are numbered
/// separately.
fn graph_of(found: &[KindStruct]) -> Graph<Label> {
    let mut targets = Vec::new();
    let mut next_node = 0;
    let mut next_provider = 0;

    for declared in found {
        if has_value(declared.kind) {
            let target = match declared.part {
                None => Target::Node(next_node),
                Some(part) if part.is_input() => Target::Plain(next_node),
                Some(_) => Target::Value(next_node),
            };
            targets.push((declared.path.clone(), target));
            next_node += 1;
        } else if declared.kind == Kind::Provider {
            targets.push((declared.path.clone(), Target::Provider(next_provider)));
            next_provider += 1;
        }
    }
    Graph::new(&targets)
}

fn paths_of(found: &[KindStruct], kind: Kind) -> Vec<Path> {
    found
        .iter()
        .filter(|it| it.kind == kind)
        .map(|it| it.path.clone())
        .collect()
}

/// Returns the nodes that are built from other nodes.
fn copies<'a>(found: &'a [KindStruct], nodes: &[Node]) -> Vec<&'a KindStruct> {
    found
        .iter()
        .filter(|it| it.kind.is_node())
        .zip(nodes)
        .filter(|(_, node)| node.is_copy)
        .map(|(declared, _)| declared)
        .collect()
}

fn counts(found: &[KindStruct], nodes: &[Node], providers: usize) -> Counts {
    let mut counts = Counts {
        providers,
        imports: nodes.iter().filter(|it| it.decl.imports).count(),
        moves: nodes
            .iter()
            .filter(|it| !it.decl.extras.from.is_empty())
            .count(),
        ..Counts::default()
    };

    for declared in found {
        match declared.kind {
            Kind::Resource => counts.managed += 1,
            Kind::Data => counts.data += 1,
            Kind::Ephemeral => counts.ephemeral += 1,
            Kind::Call => counts.calls += 1,
            Kind::Output => counts.outputs += 1,

            Kind::Policy => counts.policies += 1,
            Kind::Provider | Kind::Env | Kind::SecretEnv | Kind::SensitiveEnv => {}
            Kind::RemoteOutputs | Kind::UnreadOutputs | Kind::PlannedOutputs => {}
            Kind::Module | Kind::OfCall => {}
        }
    }
    counts
}

fn links(found: &[KindStruct], edges: &Edges, nodes: &[Node]) -> Vec<Links> {
    let numbered = found
        .iter()
        .filter(|it| has_value(it.kind))
        .zip(&edges.nodes)
        .enumerate();
    numbered
        .map(|(number, (declared, dependencies))| Links {
            path: declared.path.clone(),
            part: declared.part,
            dependencies: edges.sorted(dependencies.keys().copied()),
            copy: nodes.get(number).is_some_and(|it| it.is_copy),
            has_open_constraints: false,
            decides: false,
        })
        .collect()
}

/// Checks that the declarations have all their required fields, at any depth.
fn check_required_fields(view: &View, found: &[KindStruct]) -> Result<(), SpecErrors> {
    let mut errors = Vec::new();
    for declared in found {
        // The fields that a rule requires are those of a plan, and a module checks its own.
        let is_still_to_write = view.unfinished && declared.kind == Kind::Resource;
        if is_still_to_write || declared.kind == Kind::Policy || declared.part.is_some() {
            continue;
        }

        let Some(value) = view.vertex(&declared.path) else {
            continue;
        };
        for path in missing(view, &declared.path, value) {
            errors.push(missing_field(&view.text(&path), declared.position.as_ref()));
        }
    }

    if errors.is_empty() {
        return Ok(());
    }
    Err(missing_fields(errors))
}

/// Returns the paths of the required fields below a value that nothing sets, or may still set.
pub(super) fn missing(view: &View, path: &[Label], top: VId) -> Vec<Path> {
    let mut found = Vec::new();
    let mut stack = vec![(path.to_vec(), top)];

    while let Some((path, value)) = stack.pop() {
        let (Shape::Struct(inner) | Shape::List(inner)) = view.shape(value) else {
            continue;
        };

        for arc in view.ev.arcs(inner).iter().rev() {
            let label = view.ev.label(*arc);
            let is_meta_argument =
                || value == top && ["$depends_on", "$lifecycle", IMPORT].contains(&view.name(*arc));
            let below = || [&path[..], &[label]].concat();

            match view.ev.arc_type(*arc) {
                ArcType::Optional => {}
                _ if !label.is_regular() || is_meta_argument() => {}
                ArcType::Required if !view.ev.may_get_field(inner, label) => found.push(below()),
                ArcType::Member if view.composite(*arc).is_some() => stack.push((below(), *arc)),
                _ => {}
            }
        }
    }
    found
}

/// Returns the string at a path of fields below a value, if there is one.
pub(crate) fn text_of(view: &mut View, mut value: VId, names: &[&str]) -> Option<String> {
    for name in names {
        let inner = view.composite(value)?;
        value = view.named(inner, name)?;
    }
    match view.shape(value) {
        Shape::String(text) => Some(text),
        _ => None,
    }
}

/// Returns the value of a declaration.
pub(super) fn vertex(view: &View, declared: &KindStruct) -> Result<VId, SpecErrors> {
    let lost = || SpecErrors::one(format!("{}: not found again", declared.address));
    view.vertex(&declared.path).ok_or_else(lost)
}
