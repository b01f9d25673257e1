//! Finds the providers that are only another name for an instance, as in `#Site & {$cloud: $aws}`.
//!
//! What is built from such a field belongs to the instance that was passed on, so it can still be
//! destroyed after the field is gone. A field that adds anything is an instance of its own.

use crate::ProviderDecl;
use crate::cue::discover::{Kind, KindStruct};
use crate::cue::graph::{Graph, References};
use crate::cue::view::{Path, Shape, View};
use pravo_cue::eval::label::Label;
use pravo_cue::eval::vertex::VId;

/// Returns the instance that each of `providers` stands for.
pub(super) fn instances(
    view: &mut View,
    found: &[KindStruct],
    graph: &Graph<Label>,
    providers: &[ProviderDecl],
) -> Vec<ProviderDecl> {
    let declared = found.iter().filter(|thing| thing.kind == Kind::Provider);
    let paths: Vec<&Path> = declared.map(|thing| &thing.path).collect();
    let mut origins = Vec::with_capacity(paths.len());
    for (number, path) in paths.iter().enumerate() {
        let (mut built_from, _) = graph.instances(path, view);
        built_from.retain(|other| *other != number);
        origins.push(match built_from[..] {
            [origin] if adds_nothing(view, path, paths[origin]) => origin,
            _ => number,
        });
    }
    let instance = |number: usize| {
        let mut at = number;
        for _ in &origins {
            if origins[at] == at {
                return at;
            }
            at = origins[at];
        }
        // Providers that are built from each other keep their names.
        number
    };
    (0..paths.len())
        .map(|number| providers[instance(number)].clone())
        .collect()
}

/// Returns true if the provider at `copy` has the configuration of the one at `origin`, whatever
/// values are still to come.
pub(crate) fn adds_nothing(view: &mut View, copy: &Path, origin: &Path) -> bool {
    let mut stack: Vec<Path> = vec![Vec::new()];
    while let Some(below) = stack.pop() {
        let paths = [copy, origin].map(|top| [&top[..], &below].concat());
        let [Some(one), Some(other)] = paths.each_ref().map(|path| view.vertex(path)) else {
            return false;
        };
        let is_same = match (view.shape(one), view.shape(other)) {
            (Shape::Struct(_), Shape::Struct(_)) | (Shape::List(_), Shape::List(_)) => true,
            (Shape::Open, Shape::Open) => {
                let inherited = view.references(&paths[1]);
                view.references(&paths[0]).iter().all(|reference| {
                    reference.path.starts_with(origin)
                        || inherited.iter().any(|own| own.path == reference.path)
                })
            }
            (one, other) => one == other,
        };
        let fields = settings(view, one);
        if !is_same || fields != settings(view, other) {
            return false;
        }
        stack.extend(
            fields
                .into_iter()
                .map(|label| [&below[..], &[label]].concat()),
        );
    }
    true
}

/// Returns the sorted labels below a value, without `$version`, which configures nothing.
fn settings(view: &View, v: VId) -> Vec<Label> {
    let children = view.children(v).into_iter();
    let mut labels: Vec<Label> = children.map(|child| view.ev.label(child)).collect();
    labels.retain(|label| view.label(*label) != "$version");
    labels.sort();
    labels
}
