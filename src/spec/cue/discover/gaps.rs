//! Finds gaps: paths at which the content is still undecided.

use super::{KIND, Kind};
use crate::Position;
use crate::cue::graph::{Graph, Reference, References};
use crate::cue::view::{Path, View};
use pravo_cue::eval::error::ErrId;
use pravo_cue::eval::kind::ArcType;
use pravo_cue::eval::label::Label;
use pravo_cue::eval::reference::{Part, Pathless, Undecided};
use pravo_cue::eval::vertex::VId;
use std::collections::HashSet;

/// A path at which an undecided condition, loop or label may add something.
#[derive(Clone, Debug)]
pub(crate) struct Gap {
    /// The path, which includes everything below it.
    pub path: Path,
    /// The length of the shortest part of the path whose value may turn out differently: a field
    /// that does not exist yet may get a type, and a choice may go to another alternative.
    pub outer: usize,
    /// The undecided part. `None` if several alternatives fit, of which one holds nodes.
    pub part: Option<Undecided>,
    /// The source position of that part.
    pub position: Option<Position>,
    /// The details, if the gap is a value that could not be evaluated at all.
    pub whole: Option<Whole>,
}

/// A value that could not be evaluated, because something that it is built from is missing or
/// unknown.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Whole {
    /// The evaluation error.
    pub error: ErrId,
    /// True if the part that could be evaluated contains nodes, providers or outputs.
    pub holds: bool,
    /// True for a provider, an output or the whole package, which exists in any case.
    pub fixed: bool,
}

/// Returns the gaps of a struct or list.
pub(super) fn gaps(view: &View, path: &[Label], v: VId) -> Vec<Gap> {
    let mut gaps = Vec::new();
    let unmade = view.unmade(v).is_some();
    for part in view.ev.undecided(v) {
        // `whole` handles these.
        if unmade && matches!(part.part, Part::Value(_)) {
            continue;
        }
        let position = view.locate(view.ev.undecided_pos(part));
        for below in view.ev.undecided_fields(part) {
            let outer = path.len() + affected_length(view, v, &below);
            gaps.push(Gap {
                path: [path, &below].concat(),
                outer,
                part: Some(*part),
                position: position.clone(),
                whole: None,
            });
        }
    }
    if view
        .alternatives(v)
        .iter()
        .any(|one| holds_nodes(view, *one))
    {
        gaps.push(Gap {
            path: path.to_vec(),
            outer: path.len(),
            part: None,
            position: view.position(v),
            whole: None,
        });
    }
    gaps
}

/// Returns the length of a relative path up to its first step that is not a plain existing field.
fn affected_length(view: &View, mut v: VId, below: &[Label]) -> usize {
    for (at, label) in below.iter().enumerate() {
        let field = view.ev.field(view.ev.deref(v), *label);
        match field.filter(|field| view.ev.arc_type(*field) == ArcType::Member) {
            Some(field) if !view.is_default(field) => v = field,
            _ => return at + 1,
        }
    }
    below.len()
}

/// Returns the gaps of a value that could not be evaluated. Its partial result lacks whatever the
/// rest would add, so it is not used as the value.
pub(super) fn whole(view: &View, path: &[Label], v: VId, kind: Option<Kind>) -> Vec<Gap> {
    let Some(error) = view.unmade(v) else {
        return Vec::new();
    };
    let open = view.ev.undecided(v);
    let is_value = |part: &&Undecided| matches!(part.part, Part::Value(_));
    // A clause that waits may hide that the struct is also unified with an unknown.
    let pending = view.ev.unknown_operand(v);
    let pending = pending.filter(|_| !open.is_empty() && !open.iter().any(|p| is_value(&p)));
    let whole = Whole {
        error: pending.unwrap_or(error),
        holds: kind.is_some() || holds_nodes(view, v),
        fixed: path.is_empty() || matches!(kind, Some(Kind::Provider | Kind::Output)),
    };
    let gap = |part: Option<Undecided>| Gap {
        path: path.to_vec(),
        outer: path.len(),
        part,
        position: part
            .and_then(|part| view.locate(view.ev.undecided_pos(&part)))
            .or_else(|| view.position(v)),
        whole: Some(whole),
    };
    if (open.is_empty() || pending.is_some()) && !path.is_empty() {
        return vec![gap(None)];
    }
    let values = open.iter().filter(is_value);
    values.map(|part| gap(Some(*part))).collect()
}

/// Returns true if a value contains a struct with `$kind`.
fn holds_nodes(view: &View, v: VId) -> bool {
    let (mut stack, mut seen) = (vec![v], HashSet::new());
    while let Some(v) = stack.pop() {
        if !seen.insert(view.ev.deref(v)) {
            continue;
        }
        let children = view.children(v);
        let kind = |child: &VId| view.name(*child) == KIND;
        if children.iter().any(kind) {
            return true;
        }
        stack.extend(children);
    }
    false
}

impl Gap {
    /// Returns the references that decide the gap.
    pub(crate) fn deciding(&self, view: &mut View) -> Vec<Reference<Label>> {
        match &self.part {
            Some(part) => view.deciding(part),
            None => view.references(&self.path),
        }
    }

    /// Returns the error that left it undecided; none where several alternatives fit.
    pub(crate) fn error(&self) -> Option<ErrId> {
        let of_part = self.part.and_then(|part| part.error);
        of_part.or(self.whole.map(|whole| whole.error))
    }

    /// Guesses from the text if nodes will appear there. A wrong "no" costs only good wording and
    /// early errors, because every gap is an open container either way.
    pub(crate) fn may_hold_nodes(&self, view: &mut View, graph: &Graph<Label>) -> bool {
        if !view.guesses || self.whole.is_some_and(|whole| whole.holds) {
            return true;
        }
        let (mut references, mut pathless) = match &self.part {
            Some(part) => view.bringing(part),
            None if self.whole.is_some() => (Vec::new(), Pathless::default()),
            None => return true,
        };
        if self.whole.is_some() {
            let (more, loose) = view.made_of(&self.path);
            references.extend(more);
            pathless.import |= loose.import;
        }
        if let Some(part) = &self.part
            && (matches!(part.part, Part::Value(_)) || pathless.variable)
        {
            references.extend(view.deciding(part).into_iter().map(|mut r| {
                r.own = true;
                r
            }));
        }
        let mut seen: HashSet<Path> = HashSet::new();
        loop {
            if pathless.import {
                return true;
            }
            let own = references.into_iter().filter(|r| r.own);
            let new = own.filter(|r| seen.insert(r.path.clone()));
            let mut next = Vec::new();
            for reference in new.collect::<Vec<_>>() {
                match graph.makes_nodes(&reference.path, view) {
                    Some(true) => return true,
                    Some(false) => {}
                    None => {
                        let (more, loose) = view.made_of(&reference.path);
                        next.extend(more);
                        pathless.import |= loose.import;
                    }
                }
            }
            if next.is_empty() && !pathless.import {
                return false;
            }
            references = next;
        }
    }
}
