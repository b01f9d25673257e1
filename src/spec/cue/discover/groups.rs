//! Refuses the fields of a resource on a struct that only contains resources.
//!
//! `$from` works there, so people expect that of `$lifecycle` and `$depends_on` too. But the first
//! would protect nothing, and the second would declare a copy of each resource that it lists.

use super::{KindStruct, children};
use crate::SpecErrors;
use crate::cue::view::{Path, View};
use pravo_cue::eval::label::Label;
use pravo_cue::eval::vertex::VId;

const LIFECYCLE: &str = "$lifecycle";
const DEPENDS_ON: &str = "$depends_on";

/// Returns true for a field that belongs to a resource.
pub(super) fn is_field_of_resource(view: &View, field: VId) -> bool {
    matches!(view.name(field), LIFECYCLE | DEPENDS_ON)
}

/// Checks such a field, which was found outside of any declaration. It may be a mere value, from
/// which resources take their own.
pub(super) fn check(view: &mut View, path: &Path, field: VId, found: &[KindStruct]) -> SpecErrors {
    let nodes = found.iter().filter(|it| it.kind.is_node());
    let refusal = |view: &View, name: String, field| {
        let message = format!("{name}: only a resource can have this field; put it on each one");
        SpecErrors::at(message, view.position(field).as_ref())
    };
    if nodes.clone().any(|it| it.path.starts_with(path)) {
        return refusal(view, view.text(path), field);
    }

    let group = &path[..path.len() - 1];
    let members = Vec::from_iter(nodes.filter(|it| it.path.starts_with(group)));
    let mut errors = SpecErrors::default();
    if view.name(field) != LIFECYCLE || members.is_empty() {
        return errors;
    }

    for (setting_path, setting) in children(view, path, field) {
        let labels = &setting_path[group.len()..];
        if !members.iter().any(|it| has_field(view, &it.path, labels)) {
            errors.append(refusal(view, view.text(&setting_path), setting));
        }
    }
    errors
}

fn has_field(view: &mut View, node: &[Label], labels: &[Label]) -> bool {
    let Some((name, parents)) = labels.split_last() else {
        return false;
    };
    let parent = view.vertex(&[node, parents].concat());
    let fields = parent.map(|it| view.children(it)).unwrap_or_default();
    fields.iter().any(|it| view.ev.label(*it) == *name)
}
