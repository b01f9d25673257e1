//! Evaluates only some paths of a plain evaluation. CUE is lazy, so this needs no edges.

use super::read::{self, MAX_DEPTH};
use crate::cue::discover::KIND;
use crate::cue::view::{Path, View};
use pravo_cue::eval::kind::ArcType;
use pravo_cue::eval::label::Label;

/// The kinds whose values come from outside of the package.
const EXTERNAL: [&str; 3] = ["env", "secret_env", "remote_outputs"];

/// Evaluates the values at these paths, and all that they read.
pub(super) fn evaluate(view: &mut View, paths: &[Path]) {
    for path in paths {
        follow(view, path);
    }
    complete_begun_structs(view);
}

/// Decides the fields of each struct on a path, and evaluates the value at its end.
fn follow(view: &mut View, path: &[Label]) -> Option<()> {
    let mut v = view.root();
    for label in path {
        view.ev.eval_fields(v);
        v = view.ev.vertex_at(v, &[*label])?;
    }
    view.ev.finalize(v);
    Some(())
}

/// Evaluates the structs that were read far enough to show their kinds and their undecided clauses.
fn complete_begun_structs(view: &mut View) {
    let mut open = vec![(view.root(), 0)];
    while let Some((v, depth)) = open.pop() {
        let inner = view.ev.chosen(v);
        if view.ev.arcs(inner).is_empty() || view.ev.is_final(inner) || depth > MAX_DEPTH {
            continue;
        }

        if let Some(kind) = view.named(inner, KIND) {
            view.ev.finalize(kind);
            if read::kind(view, v).is_some_and(|kind| EXTERNAL.contains(&kind.as_str())) {
                view.ev.finalize(v);
            }
            continue;
        }

        view.ev.eval_fields(v);
        for field in view.ev.arcs(view.ev.chosen(v)) {
            let label = view.ev.label(*field);
            if !label.is_definition()
                && !label.is_let()
                && view.ev.arc_type(*field) == ArcType::Member
            {
                open.push((*field, depth + 1));
            }
        }
    }
}
