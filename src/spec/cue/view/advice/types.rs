//! Explains references to a type that a provider does not have.

use super::fields;
use super::spelling::nearest_type;
use crate::cue::view::View;
use pravo_cue::eval::label::Label;
use pravo_cue::eval::vertex::VId;

/// The definitions of a provider that hold its types, and what each of these is.
const KINDS: [(&str, &str); 4] = [
    ("#Resource", "resource type"),
    ("#Data", "data source"),
    ("#Ephemeral", "ephemeral resource"),
    ("#Function", "function"),
];

/// Returns the missing type that the value at `path` refers to, with advice. `undefined` is the
/// field that the evaluator missed: the type, or its definition if the provider has none of a kind.
pub(super) fn missing_type(
    view: &mut View,
    path: &[Label],
    undefined: &str,
) -> Option<(String, String)> {
    let targets = view.own_positions(path);
    targets.iter().find_map(|(target, _)| {
        let kind_of = |label: &Label| KINDS.iter().find(|(name, _)| *name == view.label(*label));
        let at = target.iter().position(|label| kind_of(label).is_some())?;
        let (definition, noun) = kind_of(&target[at])?;
        let wrong = view.label(*target.get(at + 1)?);
        let provider = &target[..at];
        let names = types(view, provider, definition);
        let is_provider = is_provider(view, view.vertex(provider)?);
        if !is_provider || names.contains(&wrong) || ![definition, &*wrong].contains(&undefined) {
            return None;
        }
        let name = view.text(provider);
        let has_it = |(other, _): &&(&str, &str)| types(view, provider, other).contains(&wrong);
        let advice = match (KINDS.iter().find(has_it), nearest_type(&wrong, &names)) {
            (Some((other, _)), _) => format!("did you mean {name}.{other}.{wrong}?"),
            (None, Some(meant)) => format!("did you mean {meant}?"),
            (None, None) => format!("the provider {name} has no such {noun}"),
        };
        Some((wrong, advice))
    })
}

/// Returns the names of the types in one definition of a provider.
fn types(view: &View, provider: &[Label], definition: &str) -> Vec<String> {
    let Some(provider) = view.vertex(provider) else {
        return Vec::new();
    };
    let mut arcs = view.ev.arcs(view.ev.deref(provider)).iter();
    let found = arcs.find(|arc| view.label(view.ev.label(**arc)) == definition);
    found.map_or_else(Vec::new, |arc| fields(view, *arc))
}

pub(super) fn is_provider(view: &View, v: VId) -> bool {
    let names = fields(view, v);
    names.iter().any(|name| name == "$source") && names.iter().all(|name| name != "$type")
}
