//! Builds a specification from an evaluated package: its declarations, settings and edges.

pub(super) mod handed_on;

use super::calls::{Calls, Part};
use super::check;
use super::edges::Edges;
use super::environment::{Answers, Environment, nameless};
use super::undecided::OpenContainers;
use super::{Links, Specification, doubts, ephemeral, former, policy, settings};
use crate::config::{missing_field, missing_fields};
use crate::discover::{Discovery, Found, Kind, discover};
use crate::fingerprint::Fingerprint;
use crate::graph::{Graph, Target};
use crate::lifecycle::{self, IMPORT};
use crate::modules::Library;
use crate::view::{Path, Shape, View};
use crate::{
    Age, Counts, Mode, NodeDecl, NodeExtras, OutputDecl, ProviderDecl, ResourceType, SpecErrors,
};
use pravo_cue::eval::kind::ArcType;
use pravo_cue::eval::label::Label;
use pravo_cue::eval::vertex::VId;
use pravo_state::Address;
use rustc_hash::FxHashMap;
use std::collections::HashMap;
use std::sync::Arc;

/// The most discoveries in a row. Each call that exists only because of the outputs of another
/// takes one.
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
        Self::find(
            view,
            fingerprint,
            environment,
            Answers::default(),
            Calls::new(library),
        )?
        .settle()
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
        let (evaluated, discovery) = evaluated(&mut view, &environment, &mut answers, &mut calls)?;
        let Discovery { found, gaps, open } = discovery;
        let mut graph = graph(&found);
        let mut edges = Edges::new(&found, gaps, &mut graph, &mut view);
        edges.check(&view)?;
        names(&mut view, &found, &edges, evaluated.is_err())?;
        settings::check(&mut view)?;
        evaluated?;
        let mut wrong = SpecErrors::default();
        let values = open.iter().map(|path| (&path[..], false));
        for (path, deep) in values.chain(edges.wrong.iter().map(|path| (&path[..], true))) {
            wrong.append(check::wrong_names(&mut view, &graph, path, deep));
        }
        wrong.into_result()?;
        edges.decided()?;

        let settings = settings::read(&mut view)?;
        required(&view, &found)?;
        nameless(&mut view, &found)?;

        let mut providers = providers(&mut view, &found)?;
        let instances = handed_on::instances(&mut view, &found, &graph, &providers);
        calls.choose_providers(&mut view, &graph, &instances, &mut providers)?;
        calls.join(&mut edges, &providers, &mut graph, &mut view)?;
        edges.look_past(&found)?;
        calls.declare_rules(&mut view, &edges)?;

        let nodes = nodes(&mut view, &found, &mut graph, &instances, &calls, &edges)?;
        let outputs = outputs(&mut view, &found, &edges)?;
        let provider_dependencies = edges
            .providers
            .iter()
            .map(|to| edges.sorted(to.iter().copied()))
            .collect();
        let mut open =
            OpenContainers::new(&mut view, &mut graph, &found, &edges).containers(&open)?;
        open.extend(calls.containers(&edges));
        let ephemerals =
            ephemeral::declared(&mut view, &found, &graph, &edges, &instances, &calls)?;

        let copies = found
            .iter()
            .filter(|f| f.kind.is_node())
            .zip(&nodes)
            .filter(|(_, (_, copy))| *copy);
        let copies: Vec<&Found> = copies.map(|(thing, _)| thing).collect();
        let warnings = [
            doubts::about_inputs(&mut view, &found),
            calls.warnings(&mut view),
        ]
        .concat();
        let alias_warnings = doubts::about_copies(&mut view, &found, &copies);
        let paths = |kind: &dyn Fn(Kind) -> bool| -> Vec<Path> {
            let found = found.iter().filter(|f| kind(f.kind));
            found.map(|f| f.path.clone()).collect()
        };
        Ok(Self {
            counts: counts(&found, &nodes, providers.len()),
            rules: policy::declared(&mut view, &found, &mut graph)?,
            provider_dependencies,
            needs: std::mem::take(&mut edges.needs),
            reads: std::mem::take(&mut edges.reads),
            links: links(&found, &edges, &nodes),
            provider_paths: paths(&|kind| kind == Kind::Provider),
            output_paths: paths(&|kind| kind == Kind::Output),
            numbers: numbers(nodes.iter().map(|(node, _)| node)),
            nodes: nodes.into_iter().map(|(node, _)| node.into()).collect(),
            ephemerals,
            environment,
            answers,
            view,
            graph,
            settings,
            providers,
            open,
            warnings,
            alias_warnings,
            outputs,
            fingerprint,
            bodies: Default::default(),
            has_current_bodies: false,
            secrets: Default::default(),
            schemas: Default::default(),
            calls,
        })
    }
}

/// Evaluates a package with the environment filled in, and finds its declarations. Nodes come
/// before ephemeral values.
fn evaluated(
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
        if !environment.reads_outputs {
            let remote = discovery
                .found
                .iter_mut()
                .filter(|f| f.kind == Kind::RemoteOutputs);
            remote.for_each(|thing| thing.kind = Kind::UnreadOutputs);
        }
        if assume_new_labels(view, &discovery) {
            view.ev.discard_values();
            continue;
        }
        let found = &discovery.found;
        let is_filled = calls.update(view, found)?
            || evaluated.is_ok()
                && (environment.fill(view, found, answers)?
                    || environment.fill_remote(view, found, answers)?);
        if !is_filled {
            let evaluated = evaluated.and_then(|()| environment.check_remote(view, found));
            calls.add_parts(view, &mut discovery.found);
            return Ok((evaluated, discovery));
        }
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
            && gap.may_hold_nodes(view, nodes.get_or_insert_with(|| graph(&discovery.found)))
        {
            view.ev.assume_new_labels(undecided.part);
            is_assumed = true;
        }
    }
    is_assumed
}

/// Checks for misleading names: in nodes that refer to themselves, and in all nodes if the
/// evaluation failed.
fn names(view: &mut View, found: &[Found], edges: &Edges, failed: bool) -> Result<(), SpecErrors> {
    let nodes = found.iter().filter(|f| has_value(f.kind)).enumerate();
    let mut errors = SpecErrors::default();
    for (number, thing) in nodes.filter(|(_, thing)| thing.part.is_none()) {
        if failed || edges.to_themselves.binary_search(&number).is_ok() {
            errors.append(check::own_names(view, thing));
        }
    }
    errors.into_result()
}

/// Returns true if its values are known only while a command runs, so that references end there.
pub(super) fn has_value(kind: Kind) -> bool {
    kind.is_node() || kind.is_ephemeral()
}

fn numbers<'a>(nodes: impl Iterator<Item = &'a NodeDecl>) -> FxHashMap<Address, usize> {
    let numbered = nodes.enumerate();
    numbered.map(|(i, n)| (n.address.clone(), i)).collect()
}

fn graph(found: &[Found]) -> Graph<Label> {
    let (mut nodes, mut providers) = (0, 0);
    let mut targets = Vec::new();
    for thing in found {
        let target = match thing.kind {
            kind if has_value(kind) => {
                nodes += 1;
                match thing.part {
                    None => Target::Node(nodes - 1),
                    Some(part) if part.is_input() => Target::Plain(nodes - 1),
                    Some(_) => Target::Value(nodes - 1),
                }
            }
            Kind::Provider => {
                providers += 1;
                Target::Provider(providers - 1)
            }
            _ => continue,
        };
        targets.push((thing.path.clone(), target));
    }
    Graph::new(&targets)
}

fn counts(found: &[Found], nodes: &[(NodeDecl, bool)], providers: usize) -> Counts {
    let mut counts = Counts {
        providers,
        imports: nodes.iter().filter(|(node, _)| node.imports).count(),
        moves: nodes
            .iter()
            .filter(|(node, _)| !node.extras.from.is_empty())
            .count(),
        ..Counts::default()
    };
    for thing in found {
        match thing.kind {
            Kind::Resource => counts.managed += 1,
            Kind::Data => counts.data += 1,
            Kind::Ephemeral => counts.ephemeral += 1,
            Kind::Call => counts.calls += 1,
            Kind::Output => counts.outputs += 1,

            Kind::Policy => counts.policies += 1,
            Kind::Provider | Kind::Env | Kind::SecretEnv | Kind::SensitiveEnv => {}
            Kind::RemoteOutputs | Kind::UnreadOutputs | Kind::Module | Kind::OfCall => {}
        }
    }
    counts
}

fn links(found: &[Found], edges: &Edges, nodes: &[(NodeDecl, bool)]) -> Vec<Links> {
    let things = found.iter().filter(|f| has_value(f.kind));
    let dependencies = edges
        .nodes
        .iter()
        .map(|to| edges.sorted(to.keys().copied()));
    things
        .zip(dependencies)
        .enumerate()
        .map(|(number, (thing, dependencies))| Links {
            path: thing.path.clone(),
            part: thing.part,
            dependencies,
            copy: nodes.get(number).is_some_and(|(_, copy)| *copy),
            has_open_constraints: false,
            decides: false,
        })
        .collect()
}

/// Checks that the found structs and the settings have all their required fields, at any depth.
fn required(view: &View, found: &[Found]) -> Result<(), SpecErrors> {
    let mut lines = Vec::new();
    let finished = |thing: &&Found| !(view.unfinished && thing.kind == Kind::Resource);
    // The fields that a rule requires are those of a plan.
    for thing in found
        .iter()
        .filter(finished)
        .filter(|thing| thing.kind != Kind::Policy && thing.part.is_none())
    {
        let Some(v) = view.vertex(&thing.path) else {
            continue;
        };
        for path in missing(view, &thing.path, v) {
            lines.push(missing_field(&view.text(&path), thing.position.as_ref()));
        }
    }
    if lines.is_empty() {
        return Ok(());
    }
    Err(missing_fields(lines))
}

pub(super) fn missing(view: &View, path: &[Label], top: VId) -> Vec<Path> {
    let mut found = Vec::new();
    let mut stack = vec![(path.to_vec(), top)];
    while let Some((path, v)) = stack.pop() {
        let (Shape::Struct(inner) | Shape::List(inner)) = view.shape(v) else {
            continue;
        };
        for arc in view.ev.arcs(inner).iter().rev() {
            let label = view.ev.label(*arc);
            let is_own =
                || v == top && ["$depends_on", "$lifecycle", IMPORT].contains(&view.name(*arc));
            let below = || [&path[..], &[label]].concat();
            match view.ev.arc_type(*arc) {
                ArcType::Optional => {}
                _ if !label.is_regular() || is_own() => {}
                ArcType::Required if !view.ev.may_get_field(inner, label) => found.push(below()),
                ArcType::Member if view.composite(*arc).is_some() => stack.push((below(), *arc)),
                _ => {}
            }
        }
    }
    found
}

/// Returns the text of a field, where it is one.
pub(crate) fn text_of(view: &mut View, v: VId, names: &[&str]) -> Option<String> {
    let mut v = v;
    for name in names {
        let inner = view.composite(v)?;
        v = view.named(inner, name)?;
    }
    match view.shape(v) {
        Shape::String(text) => Some(text),
        _ => None,
    }
}

fn providers(view: &mut View, found: &[Found]) -> Result<Vec<ProviderDecl>, SpecErrors> {
    let mut providers: Vec<ProviderDecl> = Vec::new();
    let mut keys: HashMap<String, usize> = HashMap::new();
    for thing in found.iter().filter(|f| f.kind == Kind::Provider) {
        let address = thing.address.clone();
        let v = vertex(view, thing)?;
        let key = address
            .as_str()
            .strip_prefix('$')
            .unwrap_or(address.as_str());
        let source = text_of(view, v, &["$source"]).ok_or_else(|| {
            SpecErrors::at(
                format!("{address}.$source: want a string"),
                thing.position.as_ref(),
            )
        })?;
        if let Some(other) = keys.insert(key.to_owned(), providers.len()) {
            let other = &providers[other].address;
            return Err(SpecErrors::at(
                format!("providers {other} and {address} share the key {key}"),
                thing.position.as_ref(),
            ));
        }
        providers.push(ProviderDecl {
            key: key.to_owned(),
            source,
            version: text_of(view, v, &["$version"]),
            position: thing.position.clone(),
            address,
        });
    }
    Ok(providers)
}

pub(super) fn vertex(view: &View, thing: &Found) -> Result<VId, SpecErrors> {
    let lost = || SpecErrors::one(format!("{}: not found again", thing.address));
    view.vertex(&thing.path).ok_or_else(lost)
}

/// Returns the declarations of the nodes, each with true if it is built from another node.
fn nodes(
    view: &mut View,
    found: &[Found],
    graph: &mut Graph<Label>,
    providers: &[ProviderDecl],
    calls: &Calls,
    edges: &Edges,
) -> Result<Vec<(NodeDecl, bool)>, SpecErrors> {
    let (mut nodes, mut types) = (Vec::new(), FxHashMap::default());
    let mut errors = check::copied_containers(view, graph, found);
    for thing in found.iter().filter(|f| f.kind.is_node()) {
        if let Some(member) = thing.part.and_then(Part::as_node) {
            let mut node = calls.declaration(member, edges);
            node.extras.from = former::addresses(view, thing)?;
            nodes.push((node, false));
            continue;
        }
        match node(view, thing, graph, providers) {
            Ok((mut node, copy)) => {
                node.resource_type = Arc::clone(
                    types
                        .entry(node.resource_type)
                        .or_insert_with_key(Arc::clone),
                );
                if copy && let Err(error) = check::handed_over(view, graph, thing) {
                    errors.append(error);
                }
                nodes.push((node, copy));
            }
            Err(error) => errors.append(error),
        }
        if let Err(error) = check::depends_on(view, graph, thing) {
            errors.append(error);
        }
    }
    errors.into_result().map(|()| nodes)
}

fn node(
    view: &mut View,
    thing: &Found,
    graph: &Graph<Label>,
    providers: &[ProviderDecl],
) -> Result<(NodeDecl, bool), SpecErrors> {
    let address = &thing.address;
    let v = vertex(view, thing)?;
    let fail = |what: String| SpecErrors::at(what, thing.position.as_ref());
    let (resource_type, copy) = built(view, thing, graph, providers)?;
    let refresh = match text_of(view, v, &["$lifecycle", "refresh"]) {
        Some(text) => Some(Age::parse(&text).ok_or_else(|| {
            fail(format!(
                "{address}.$lifecycle.refresh: {text:?} is not a refresh age"
            ))
        })?),
        None => None,
    };
    let lifecycle = lifecycle::read(view, &thing.path, v)?;
    let imports = view
        .composite(v)
        .is_some_and(|v| view.named(v, IMPORT).is_some());
    let mode = match thing.kind {
        Kind::Data => Mode::Data,
        _ => Mode::Managed,
    };
    let node = NodeDecl {
        address: address.clone(),
        mode,
        resource_type: Arc::new(resource_type),
        imports,
        position: thing.position.clone(),
        extras: NodeExtras {
            refresh,
            lifecycle,
            from: former::addresses(view, thing)?,
            ..NodeExtras::default()
        }
        .into(),
    };
    Ok((node, copy))
}

/// Returns the type and provider of a node, and true if it is built from another one.
pub(super) fn built(
    view: &mut View,
    thing: &Found,
    graph: &Graph<Label>,
    providers: &[ProviderDecl],
) -> Result<(ResourceType, bool), SpecErrors> {
    let address = &thing.address;
    let v = vertex(view, thing)?;
    let fail = |what: String| SpecErrors::at(what, thing.position.as_ref());
    let text = |view: &mut View, name: &str| {
        text_of(view, v, &[name]).ok_or_else(|| fail(format!("{address}.{name}: want a string")))
    };
    let kind = text(view, "$type")?;
    let source = text(view, "$source")?;
    let (mut instances, copy) = graph.instances(&thing.path, view);
    // A node that is chosen from a list or comes out of a function has no reference of its own.
    if instances.is_empty() {
        for path in view.instances_of_type(v) {
            instances.extend(graph.instances_at(&path, view));
        }
        instances.sort_unstable();
        instances.dedup();
    }
    let provider_key = match instances[..] {
        [one] => providers[one].key.as_str().into(),
        [] => return Err(fail(without_provider(address, &source))),
        [one, two, ..] => {
            let (one, two) = (&providers[one].address, &providers[two].address);
            return Err(fail(format!(
                "{address} is built from two providers, {one} and {two}; build it from one"
            )));
        }
    };
    let resource_type = ResourceType {
        type_name: kind.into(),
        source: source.into(),
        provider_key,
    };
    Ok((resource_type, copy))
}

fn without_provider(address: &Address, source: &str) -> String {
    let kind = source.rsplit('/').next().unwrap_or(source);
    let package = crate::generate::package_name(kind);
    format!(
        "{address} belongs to no provider of this root: it is built from the package itself, or \
         from a provider at the top of an imported package. Declare ${kind}: {package}.#Provider \
         here or in the definition that is used, and build it from that"
    )
}

fn outputs(view: &mut View, found: &[Found], edges: &Edges) -> Result<Vec<OutputDecl>, SpecErrors> {
    let mut outputs = Vec::new();
    let things = found.iter().filter(|f| f.kind == Kind::Output);
    for (thing, reads) in things.zip(&edges.outputs) {
        let v = vertex(view, thing)?;
        let inner = view.composite(v);
        let flag = inner.and_then(|inner| view.named(inner, "sensitive"));
        let flag = flag.map(|field| view.shape(field));
        outputs.push(OutputDecl {
            address: thing.address.clone(),
            // An output counts as sensitive unless its flag is definitely false.
            sensitive: flag != Some(Shape::Bool(false)),
            dependencies: edges.sorted(reads.iter().copied()),
            position: thing.position.clone(),
        });
    }
    Ok(outputs)
}
