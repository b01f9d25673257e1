//! Reads the declarations of providers, nodes and outputs from the structs that discovery has
//! found.

use super::{text_of, vertex};
use crate::cue::discover::{Kind, KindStruct};
use crate::cue::graph::{Graph, References};
use crate::cue::lifecycle::{self, IMPORT};
use crate::cue::specification::calls::{Calls, Part};
use crate::cue::specification::edges::Edges;
use crate::cue::specification::{check, former};
use crate::cue::view::{Shape, View};
use crate::{Age, Mode, NodeDecl, NodeExtras, OutputDecl, ProviderDecl, ResourceType, SpecErrors};
use pravo_cue::eval::label::Label;
use pravo_model::Address;
use rustc_hash::FxHashMap;
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

pub(super) fn providers(
    view: &mut View,
    found: &[KindStruct],
) -> Result<Vec<ProviderDecl>, SpecErrors> {
    let mut providers: Vec<ProviderDecl> = Vec::new();
    let mut keys: HashMap<String, usize> = HashMap::new();

    for declared in found.iter().filter(|it| it.kind == Kind::Provider) {
        let address = declared.address.clone();
        let value = vertex(view, declared)?;
        let key = address
            .as_str()
            .strip_prefix('$')
            .unwrap_or(address.as_str());

        let source = text_of(view, value, &["$source"]).ok_or_else(|| {
            SpecErrors::at(
                format!("{address}.$source: want a string"),
                declared.position.as_ref(),
            )
        })?;

        if let Some(other) = keys.insert(key.to_owned(), providers.len()) {
            let other = &providers[other].address;
            return Err(SpecErrors::at(
                format!("providers {other} and {address} share the key {key}"),
                declared.position.as_ref(),
            ));
        }

        providers.push(ProviderDecl {
            key: key.to_owned(),
            source,
            version: text_of(view, value, &["$version"]),
            position: declared.position.clone(),
            is_empty_in_module: false,
            address,
        });
    }
    Ok(providers)
}

/// The declaration of a resource or data source.
pub(super) struct Node {
    pub(super) decl: NodeDecl,
    /// True if it is built from another node.
    pub(super) is_copy: bool,
}

/// Returns the declarations of the nodes, or the errors of all that are wrong.
pub(super) fn nodes(
    view: &mut View,
    found: &[KindStruct],
    graph: &mut Graph<Label>,
    providers: &[ProviderDecl],
    calls: &Calls,
    edges: &Edges,
) -> Result<Vec<Node>, SpecErrors> {
    let mut errors = check::copied_containers(view, graph, found);
    let mut nodes = Vec::new();
    // Thousands of nodes may have one type, and they share its description.
    let mut types = FxHashMap::default();

    for declared in found.iter().filter(|it| it.kind.is_node()) {
        if let Some(in_module) = declared.part.and_then(Part::as_node) {
            let mut decl = calls.declaration(in_module, edges);
            decl.extras.from = former::addresses(view, declared)?;
            nodes.push(Node {
                decl,
                is_copy: false,
            });
            continue;
        }

        match node(view, declared, graph, providers) {
            Ok(mut node) => {
                let shared = types
                    .entry(node.decl.resource_type)
                    .or_insert_with_key(Arc::clone);
                node.decl.resource_type = Arc::clone(shared);

                if node.is_copy
                    && let Err(error) = check::handed_over(view, graph, declared)
                {
                    errors.append(error);
                }
                nodes.push(node);
            }
            Err(error) => errors.append(error),
        }

        if let Err(error) = check::depends_on(view, graph, declared) {
            errors.append(error);
        }
    }
    errors.into_result().map(|()| nodes)
}

fn node(
    view: &mut View,
    declared: &KindStruct,
    graph: &Graph<Label>,
    providers: &[ProviderDecl],
) -> Result<Node, SpecErrors> {
    let address = &declared.address;
    let value = vertex(view, declared)?;
    let fail = |what: String| SpecErrors::at(what, declared.position.as_ref());
    let (resource_type, is_copy) = built(view, declared, graph, providers)?;

    let refresh = match text_of(view, value, &["$lifecycle", "refresh"]) {
        Some(text) => Some(Age::parse(&text).ok_or_else(|| {
            fail(format!(
                "{address}.$lifecycle.refresh: {text:?} is not a refresh age"
            ))
        })?),
        None => None,
    };

    let lifecycle = lifecycle::read(view, &declared.path, value)?;
    let imports = view
        .composite(value)
        .is_some_and(|value| view.named(value, IMPORT).is_some());
    let mode = match declared.kind {
        Kind::Data => Mode::Data,
        _ => Mode::Managed,
    };

    let decl = NodeDecl {
        address: address.clone(),
        mode,
        resource_type: Arc::new(resource_type),
        imports,
        position: declared.position.clone(),
        extras: NodeExtras {
            refresh,
            lifecycle,
            from: former::addresses(view, declared)?,
            ..NodeExtras::default()
        }
        .into(),
    };
    Ok(Node { decl, is_copy })
}

/// Returns the type and provider of a node, and true if it is built from another one.
pub(crate) fn built(
    view: &mut View,
    declared: &KindStruct,
    graph: &Graph<Label>,
    providers: &[ProviderDecl],
) -> Result<(ResourceType, bool), SpecErrors> {
    let address = &declared.address;
    let value = vertex(view, declared)?;
    let fail = |what: String| SpecErrors::at(what, declared.position.as_ref());
    let text = |view: &mut View, name: &str| {
        text_of(view, value, &[name])
            .ok_or_else(|| fail(format!("{address}.{name}: want a string")))
    };

    let kind = text(view, "$type")?;
    let source = text(view, "$source")?;

    let (mut instances, copy) = graph.instances(&declared.path, view);
    // A node that is chosen from a list or comes out of a function has no reference of its own.
    if instances.is_empty() {
        for path in view.instances_of_type(value) {
            instances.extend(graph.instances_at(&path, view));
        }
        instances.sort_unstable();
        instances.dedup();
    }

    let provider_key = match instances[..] {
        [one] => providers[one].key.as_str().into(),
        [] => return Err(fail(without_provider(address, &source))),
        [one, two, ..] => {
            let one = &providers[one].address;
            let two = &providers[two].address;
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
    let package = crate::cue::generate::package_name(kind);
    format!(
        "{address} belongs to no provider of this root: it is built from the package itself, or \
         from a provider at the top of an imported package. Declare ${kind}: {package}.#Provider \
         here or in the definition that is used, and build it from that"
    )
}

pub(super) fn outputs(
    view: &mut View,
    found: &[KindStruct],
    graph: &Graph<Label>,
    calls: &Calls,
    edges: &Edges,
) -> Result<Vec<OutputDecl>, SpecErrors> {
    let constants = calls.outputs_without_resources(view);
    let mut outputs = Vec::new();
    let all = found.iter().filter(|it| it.kind == Kind::Output);
    for (declared, reads) in all.zip(&edges.outputs) {
        let value = vertex(view, declared)?;
        let inner = view.composite(value);
        let flag = inner.and_then(|inner| view.named(inner, "sensitive"));
        let flag = flag.map(|field| view.shape(field));

        outputs.push(OutputDecl {
            address: declared.address.clone(),
            // An output counts as sensitive unless its flag is definitely false.
            sensitive: flag != Some(Shape::Bool(false)),
            dependencies: edges.sorted(reads.iter().copied()),
            loops: fields_named_by(view, graph, &declared.path, &constants),
            position: declared.position.clone(),
        });
    }
    Ok(outputs)
}

/// Returns the top-level fields that a value refers to, also through plain fields. An empty loop
/// looks like plain data, so no edge leads to it. References into the `constants` do not count.
fn fields_named_by(
    view: &mut View,
    graph: &Graph<Label>,
    path: &[Label],
    constants: &[Vec<Label>],
) -> Vec<String> {
    let mut seen = BTreeSet::new();
    let mut open = vec![path.to_vec()];
    while let Some(path) = open.pop() {
        for reference in view.references(&path) {
            let is_plain =
                !graph.is_in_node(&reference.path) && !graph.is_container(&reference.path);
            if seen.insert(reference.path.clone()) && is_plain {
                open.push(reference.path);
            }
        }
    }

    seen.retain(|path| !constants.iter().any(|it| path.starts_with(it)));
    let tops = seen.iter().filter_map(|it| view.address(it.get(..1)?));
    Vec::from_iter(BTreeSet::from_iter(tops.map(|it| it.to_string())))
}
