//! Ephemeral values: secret environment variables, ephemeral resources and function calls.
//!
//! In the graph they are numbered after the nodes, and references end at them too. A node that
//! reads one depends on the nodes that it reads in turn.

use super::Specification;
use super::build::{built, has_value, text_of, vertex};
use super::calls::Calls;
use super::edges::{Edges, Passage};
use super::environment::{Environment, unset};
use crate::cue::discover::{Kind, KindStruct};
use crate::cue::fill::Filling;
use crate::cue::generate::parameter_name;
use crate::cue::graph::Graph;
use crate::cue::view::View;
use crate::{Ephemeral, EphemeralDecl, Needs, ProviderDecl, SpecErrors};
use pravo_cue::eval::label::Label;
use pravo_cue::syntax::source::Pos;
use pravo_model::{
    Attribute, AttributeKind, AttributePath, Block, Data, Function, Parameter, PathStep, Schema,
    Type,
};
use std::collections::{BTreeMap, BTreeSet, HashSet};

impl Edges {
    /// Replaces each edge to an ephemeral value by edges to the nodes that it reads, and records
    /// which ephemeral values are needed.
    ///
    /// # Errors
    /// Fails if an ephemeral value decides which nodes exist.
    pub(super) fn look_past(&mut self, found: &[KindStruct]) -> Result<(), SpecErrors> {
        let first = found.iter().filter(|f| f.kind.is_node()).count();
        let valued: Vec<&KindStruct> = found.iter().filter(|f| has_value(f.kind)).collect();
        let mut errors = SpecErrors::default();
        for waiting in &self.gaps {
            let mut things = waiting.nodes.range(first..).map(|number| valued[*number]);
            if let Some(thing) =
                things.find(|thing| !thing.kind.is_remote() && thing.kind != Kind::OfCall)
            {
                let what = format!(
                    "which resources exist depends on {}, {}; its value is known only while a plan \
                     runs",
                    thing.address,
                    thing.kind.words()
                );
                errors.append(SpecErrors::at(what, waiting.gap.position.as_ref()));
            }
        }
        errors.into_result()?;
        let direct = self.nodes.clone();
        let mut read = Needs::default();
        for edges in &mut self.nodes {
            let (nodes, ephemerals) = behind(&direct, first, edges);
            *edges = nodes;
            read.nodes.push(ephemerals);
        }
        let lists = [
            (&mut self.outputs, &mut read.outputs),
            (&mut self.providers, &mut read.providers),
        ];
        for (all, read) in lists {
            for numbers in all {
                let edges = numbers.iter().map(|number| (*number, Pos::NONE)).collect();
                let (nodes, ephemerals) = behind(&direct, first, &edges);
                *numbers = nodes.into_keys().collect();
                read.push(ephemerals);
            }
        }
        self.needs = read;
        self.find_passages(found, &valued, first);
        Ok(())
    }

    /// Takes the parts of calls out of the needs and the gaps, and notes the ends of their edges.
    fn find_passages(&mut self, found: &[KindStruct], valued: &[&KindStruct], first: usize) {
        for number in (first..valued.len()).filter(|it| valued[*it].kind == Kind::OfCall) {
            let needed = self.needs.nodes[number].iter().map(|index| first + index);
            let unread = needed.filter(|it| valued[*it].kind.is_remote());
            let awaited = self.nodes[number].keys().copied().chain(unread).collect();
            self.passages.insert(
                number,
                Passage {
                    awaited,
                    ..Passage::default()
                },
            );
        }

        let is_part = |index: &mut usize| valued[first + *index].kind == Kind::OfCall;
        for (reader, needs) in self.needs.nodes.iter_mut().enumerate() {
            for index in needs.extract_if(.., is_part).filter(|_| reader < first) {
                self.passages
                    .entry(first + index)
                    .or_default()
                    .readers
                    .insert(reader);
            }
        }
        let outputs = found.iter().filter(|it| it.kind == Kind::Output);
        for (output, needs) in outputs.zip(&mut self.needs.outputs) {
            for index in needs.extract_if(.., is_part) {
                self.passages
                    .entry(first + index)
                    .or_default()
                    .outputs
                    .insert(output.address.clone());
            }
        }
        for needs in &mut self.needs.providers {
            needs.retain_mut(|index| !is_part(index));
        }
        self.needs
            .nodes
            .truncate(valued.len() - self.passages.len());

        for mut gap in std::mem::take(&mut self.gaps) {
            gap.nodes = self.past_calls(&gap.nodes);
            for part in gap.readers.split_off(&self.needs.nodes.len()) {
                gap.readers.extend(&self.passages[&part].readers);
                gap.outputs.extend(self.passages[&part].outputs.clone());
            }
            self.gaps.push(gap);
        }
    }

    /// Replaces the parts of calls among some numbers by all that these wait for.
    pub(super) fn past_calls(&self, numbers: &BTreeSet<usize>) -> BTreeSet<usize> {
        let mut found = BTreeSet::new();
        for number in numbers {
            match self.passages.get(number) {
                Some(passage) => found.extend(&passage.awaited),
                None => found.extend([number]),
            }
        }
        found
    }
}

/// Returns the nodes behind some edges, and the indexes of the ephemeral values on the way.
fn behind(
    direct: &[BTreeMap<usize, Pos>],
    first: usize,
    edges: &BTreeMap<usize, Pos>,
) -> (BTreeMap<usize, Pos>, Vec<usize>) {
    let mut nodes: BTreeMap<usize, Pos> = BTreeMap::new();
    let mut order = Vec::new();
    let mut seen = HashSet::new();
    let mut stack: Vec<(usize, Pos, bool)> = Vec::new();
    stack.extend(edges.iter().map(|(number, pos)| (*number, *pos, false)));
    while let Some((number, pos, done)) = stack.pop() {
        if done {
            order.push(number - first);
        } else if number < first {
            nodes.entry(number).or_insert(pos);
        } else if seen.insert(number) {
            stack.push((number, pos, true));
            stack.extend(direct[number].keys().map(|next| (*next, pos, false)));
        }
    }
    (nodes, order)
}

impl Specification {
    /// Returns the ephemeral values.
    pub fn ephemerals(&self) -> &[EphemeralDecl] {
        let is_declared = |it: &EphemeralDecl| !matches!(it.what, Ephemeral::OfCall { .. });
        &self.ephemerals[..self.ephemerals.partition_point(is_declared)]
    }

    /// Returns the ephemeral values that each node, provider and output reads.
    pub fn needs(&self) -> &Needs {
        &self.needs
    }

    /// Returns the ephemeral value with a number, or `None` if that is the number of a node.
    pub(super) fn ephemeral(&self, number: usize) -> Option<&EphemeralDecl> {
        self.ephemerals.get(number.checked_sub(self.nodes.len())?)
    }

    pub(super) fn is_call(&self, number: usize) -> bool {
        let ephemeral = self.ephemeral(number);
        ephemeral.is_some_and(|ephemeral| matches!(ephemeral.what, Ephemeral::Call(_)))
    }

    /// Fills in the secret environment variables. Returns their values, for masking.
    ///
    /// # Errors
    /// Fails if a variable is not set, or violates its constraint.
    pub fn open_secrets(&mut self) -> Result<Vec<String>, SpecErrors> {
        let secrets = secrets(&self.environment, &self.ephemerals)?;
        let first = self.nodes.len();
        for (number, value) in &secrets {
            let value = ("value".to_owned(), Filling::String(value.clone()));
            let path = &self.links[first + number].path;
            self.has_current_bodies &= !self.view.answer(path, Filling::Struct(vec![value]));
            self.calls.note_change(first + number);
        }
        for (number, _) in &secrets {
            let path = self.links[first + number].path.clone();
            // The evaluator's own error would quote the value.
            if self.view.current(&path).is_err() {
                let EphemeralDecl {
                    address, position, ..
                } = &self.ephemerals[*number];
                let what = format!(
                    "{address}: the value of the environment variable is not what the \
                     specification asks for"
                );
                return Err(SpecErrors::outside(what, position.as_ref()));
            }
        }
        Ok(secrets.into_iter().map(|(_, value)| value).collect())
    }
}

/// Returns the secret variables among the ephemeral values, by number, with their values.
///
/// # Errors
/// Fails if any is not set.
pub(crate) fn secrets(
    environment: &Environment,
    ephemerals: &[EphemeralDecl],
) -> Result<Vec<(usize, String)>, SpecErrors> {
    let mut errors = SpecErrors::default();
    let mut secrets = Vec::new();
    for (number, ephemeral) in ephemerals.iter().enumerate() {
        let (Ephemeral::Variable(name) | Ephemeral::Sensitive(name)) = &ephemeral.what else {
            continue;
        };
        let (address, position) = (&ephemeral.address, ephemeral.position.as_ref());
        match environment.read(name, address, position) {
            Ok(Some(value)) => secrets.push((number, value)),
            Ok(None) => errors.append(unset(name, address, position, "")),
            Err(error) => errors.append(error),
        }
    }
    errors.into_result().map(|()| secrets)
}

/// Returns the declarations of the ephemeral values, in the order of their numbers.
pub(super) fn declared(
    view: &mut View,
    found: &[KindStruct],
    graph: &Graph<Label>,
    edges: &Edges,
    providers: &[ProviderDecl],
    calls: &Calls,
) -> Result<Vec<EphemeralDecl>, SpecErrors> {
    let first = found.iter().filter(|f| f.kind.is_node()).count();
    let mut ephemerals = Vec::new();
    for thing in found.iter().filter(|f| f.kind.is_ephemeral()) {
        let what = match thing.part {
            Some(part) => calls.ephemeral(part, thing.kind),
            None => describe(view, thing, graph, providers)?,
        };
        let reads = edges.nodes[first + ephemerals.len()].keys();
        ephemerals.push(EphemeralDecl {
            address: thing.address.clone(),
            what,
            dependencies: edges.sorted(reads.copied()),
            position: thing.position.clone(),
        });
    }
    Ok(ephemerals)
}

fn describe(
    view: &mut View,
    thing: &KindStruct,
    graph: &Graph<Label>,
    providers: &[ProviderDecl],
) -> Result<Ephemeral, SpecErrors> {
    let v = vertex(view, thing)?;
    Ok(match thing.kind {
        Kind::SensitiveEnv if text_of(view, v, &["default"]).is_some() => {
            let text = format!(
                "{}: a sensitive variable has no default; remove it",
                thing.address
            );
            return Err(SpecErrors::at(text, thing.position.as_ref()));
        }
        Kind::SensitiveEnv => Ephemeral::Sensitive(text_of(view, v, &["name"]).unwrap_or_default()),
        Kind::UnreadOutputs | Kind::PlannedOutputs => Ephemeral::Unread,
        Kind::SecretEnv => Ephemeral::Variable(text_of(view, v, &["name"]).unwrap_or_default()),
        kind => {
            let (resource_type, _) = built(view, thing, graph, providers)?;
            match kind {
                Kind::Ephemeral => Ephemeral::Ephemeral(resource_type),
                _ => Ephemeral::Call(resource_type),
            }
        }
    })
}

/// Builds a schema for a function call, as if it were a resource: the parameters by name, a
/// variadic one as a list, and `result`.
pub fn function_schema(function: &Function) -> Schema {
    let attribute = |name: &str, kind: Type, required: bool, computed: bool| Attribute {
        name: name.to_owned(),
        kind: AttributeKind::Value(kind),
        required,
        optional: !required && !computed,
        computed,
        sensitive: false,
        write_only: false,
        deprecated: false,
        description: String::new(),
    };
    let given = |p: &Parameter| {
        attribute(
            parameter_name(&p.name),
            p.kind.clone(),
            !p.allow_null,
            false,
        )
    };
    let mut attributes: Vec<Attribute> = function.parameters.iter().map(given).collect();
    if let Some(more) = &function.variadic {
        let kind = match more.kind {
            // Each argument may be of another type.
            Type::Dynamic => Type::Dynamic,
            ref kind => Type::List(Box::new(kind.clone())),
        };
        attributes.push(attribute(parameter_name(&more.name), kind, false, false));
    }
    attributes.push(attribute("result", function.result.clone(), false, true));
    attributes.sort_by(|a, b| a.name.cmp(&b.name));
    Schema {
        version: 0,
        block: Block {
            attributes,
            ..Block::default()
        },
    }
}

/// Returns the arguments of a call in the order of the parameters, each with the path of the field
/// that gives it.
pub fn arguments(function: &Function, config: &Data) -> Vec<(AttributePath, Data)> {
    let field = |parameter: &Parameter| {
        let name = parameter_name(&parameter.name);
        let value = config.get(name).cloned().unwrap_or_default();
        (AttributePath::attribute(name), value)
    };
    let mut arguments: Vec<_> = function.parameters.iter().map(field).collect();
    if let Some((path, more)) = function.variadic.as_ref().map(field) {
        match more {
            Data::Null => {}
            Data::List(items) => {
                let items = items.into_iter().enumerate();
                arguments.extend(items.map(|(at, item)| (path.then(PathStep::Index(at)), item)));
            }
            Data::Dynamic(kind, value) => match (*kind, *value) {
                (Type::Tuple(kinds), Data::List(items)) => {
                    let items = kinds.into_iter().zip(items).enumerate();
                    arguments.extend(items.map(|(at, (kind, item))| {
                        let item = Data::Dynamic(Box::new(kind), Box::new(item));
                        (path.then(PathStep::Index(at)), item)
                    }));
                }
                (kind, value) => {
                    arguments.push((path, Data::Dynamic(Box::new(kind), Box::new(value))));
                }
            },
            other => arguments.push((path, other)),
        }
    }
    arguments
}
