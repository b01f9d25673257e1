//! Why a value is not concrete, or a part of one not decided.

use crate::SpecErrors;
use crate::body::Open;
use crate::discover::Gap;
use crate::graph::{Graph, Hit, Reference, References};
use crate::view::{Path, Shape, View};
use pravo_cue::eval::kind::ArcType;
use pravo_cue::eval::label::Label;
use pravo_cue::eval::reference::{Part, Undecided};
use pravo_cue::eval::vertex::VId;
use pravo_cue::syntax::source::Pos;
use rustc_hash::FxHashSet;

/// Whoever asks for reasons.
pub(crate) struct Reasons<'a> {
    pub view: &'a mut View,
    pub graph: &'a mut Graph<Label>,
    /// Whether all values of a node are known to its readers.
    pub known: &'a dyn Fn(usize) -> bool,
}

impl Reasons<'_> {
    /// Why a part of a value is not decided; nothing where it is. One that was decided by a look at
    /// something that an apply may still change is not.
    pub(crate) fn of_part(&mut self, part: &Undecided) -> Option<Open> {
        let references = self.view.deciding(part);
        let (hits, _) = self.graph.lead(references.clone(), self.view);
        let Some(error) = part.error else {
            let open = hits.iter().any(|hit| self.may_change(hit));
            return open.then_some(Open::Node);
        };
        if let Some(plain) = self.plain(references) {
            return Some(plain);
        }
        // The definitions of a provider do not change with its configuration.
        let fixed = matches!(part.part, Part::Value(_)) && self.view.ev.is_missing(error);
        let mut hits_that_count = hits.iter().filter(|hit| !(fixed && hit.by_provider));
        let unknown = hits_that_count.any(|hit| !(self.known)(hit.node));
        let lacks = hits.iter().any(|hit| self.lacks(hit));
        Some(match unknown && !lacks {
            true => Open::Node,
            false => Open::Fails(self.view.errors(error)),
        })
    }

    /// Why it is not decided what stands in a gap; nothing where it is.
    pub(crate) fn of_gap(&mut self, gap: &Gap) -> Option<Open> {
        if let Some(part) = &gap.part {
            return self.of_part(part);
        }
        let references = self.view.references(&gap.path);
        let (hits, _) = self.graph.lead(references.clone(), self.view);
        if let Some(plain) = self.plain(references) {
            return Some(plain);
        }
        if hits.iter().any(|hit| !(self.known)(hit.node)) {
            return Some(Open::Node);
        }
        if let Some(whole) = gap.whole {
            return Some(Open::Fails(self.view.errors(whole.error)));
        }
        let name = self.view.text(&gap.path);
        Some(Open::Fails(SpecErrors::at(
            format!("{name}: several alternatives fit; say which one it is"),
            gap.position.as_ref(),
        )))
    }

    /// Whether an apply may still change what is read: give it a value, or bring it or take it away
    /// with a clause that was decided by a test for something else that may change.
    pub(crate) fn may_change(&mut self, hit: &Hit<Label>) -> bool {
        let mut seen: FxHashSet<Path> = FxHashSet::default();
        let mut stack = vec![hit.clone()];
        while let Some(hit) = stack.pop() {
            // Which nodes there are does not change with what an apply gives them.
            if hit.rest.is_empty() || (self.known)(hit.node) {
                continue;
            }
            let mut path = self.graph.node(hit.node).to_vec();
            let node = path.len();
            path.extend_from_slice(&hit.rest);
            match self.view.evaluated(&path) {
                Some(v) if self.view.ev.arc_type(v) == ArcType::Member => {
                    if self.view.shape(v) == Shape::Open {
                        return true;
                    }
                }
                _ => return true,
            }
            if seen.insert(path.clone()) {
                for part in self.view.brought_by(&path, node) {
                    let references = self.view.deciding(&part);
                    stack.extend(self.graph.lead(references, self.view).0);
                }
            }
        }
        false
    }

    /// Whether a reference names an attribute that the type of its node does not have.
    pub(crate) fn lacks(&self, hit: &Hit<Label>) -> bool {
        let node = self.graph.node(hit.node);
        hit.node < self.graph.nodes() && self.view.lacking(node, &hit.rest).is_some()
    }

    /// Whether a path ends at a field that will never be there: what it should be in is decided.
    pub(crate) fn is_undefined(&mut self, path: &[Label], field: Label) -> bool {
        let Some(at) = path.iter().position(|label| *label == field) else {
            return false;
        };
        let (above, below) = path.split_at(at);
        if self.graph.node_of(path, self.view).is_some() {
            return false;
        }
        let Some(v) = self.view.evaluated(above) else {
            return false;
        };
        let inner = self.view.ev.deref(v);
        let settled = matches!(self.view.shape(v), Shape::Struct(_) | Shape::List(_));
        if !settled || self.view.ev.field(inner, below[0]).is_some() {
            return false;
        }
        let parts = self.view.ev.undecided(inner).to_vec();
        !parts.iter().any(|part| self.of_part(part).is_some())
    }

    /// What is wrong with the body of a condition that waits for an apply, whatever that brings,
    /// and with those of the conditions written in it.
    pub(crate) fn wrong_bodies(&mut self, part: &Undecided) -> SpecErrors {
        let mut errors = SpecErrors::default();
        let mut stack = vec![*part];
        while let Some(part) = stack.pop() {
            let Some(body) = self.view.ev.try_body(&part) else {
                continue;
            };
            match self.view.check(body) {
                Ok(()) => errors.append(self.undefined_in(body, &part)),
                Err(wrong) => errors.append(wrong),
            }
            stack.extend(self.view.clauses_inside(body, &part));
        }
        errors
    }

    /// What reads fields in a body that will never be there.
    fn undefined_in(&mut self, body: VId, part: &Undecided) -> SpecErrors {
        let (references, _) = self.view.bringing(part);
        let mut errors = SpecErrors::default();
        let mut stack = vec![body];
        while let Some(v) = stack.pop() {
            stack.extend(self.view.children(v));
            if let Some(error) = self.view.unmade(v)
                && let Some(field) = self.view.ev.absent_field(error)
                && references.iter().any(|r| self.is_undefined(&r.path, field))
            {
                errors.append(self.view.errors(error));
            }
        }
        errors
    }

    /// What plain field keeps references from being concrete: the last on the way, one that takes
    /// its value from the command line before others. Definitions are types, not values, and what
    /// reads a node waits for that.
    pub(crate) fn plain(&mut self, references: Vec<Reference<Label>>) -> Option<Open> {
        let reads = self.graph.plain_reads(references, self.view);
        let mut found: Option<Open> = None;
        for plain in reads {
            if plain.iter().any(|label| label.is_definition()) {
                continue;
            }
            let Some(v) = self.view.evaluated(&plain) else {
                continue;
            };
            let there = self.view.ev.arc_type(v) == ArcType::Member;
            if !there || self.view.shape(v) != Shape::Open {
                continue;
            }
            let tag = self.view.has_tag(v);
            let tagged = matches!(&found, Some(Open::Depends { tag: true, .. }));
            if (tag || !tagged) && self.reads_nothing(&plain) {
                let on = self.view.text(&plain);
                found = Some(Open::Depends { on, tag });
            }
        }
        found
    }

    /// Whether a plain value is made of no attribute of a node.
    fn reads_nothing(&mut self, plain: &[Label]) -> bool {
        let itself = Reference {
            path: plain.to_vec(),
            position: Pos::NONE,
            own: true,
            shape: false,
        };
        let (hits, _) = self.graph.lead(vec![itself], self.view);
        hits.iter()
            .all(|hit| hit.rest.iter().any(|step| self.view.hides(step)))
    }

    /// What a value refers to, and where it comes from if something around it was taken as a whole.
    fn made_of(&mut self, path: &[Label], top: bool) -> Vec<Reference<Label>> {
        let mut references = self.view.references(path);
        if !top {
            references.extend(
                self.view
                    .inherited(path, 0)
                    .into_iter()
                    .map(|mut reference| {
                        reference.own = true;
                        reference
                    }),
            );
        }
        references
    }

    /// Whether a value that is concrete rests on something that an apply may still change: a
    /// default that was chosen, an alternative that was dropped, a test whether a field is there;
    /// in the value itself or in one that it is made of.
    pub(crate) fn may_differ(&mut self, path: &[Label]) -> bool {
        let mut seen: FxHashSet<Path> = FxHashSet::from_iter([path.to_vec()]);
        let mut stack = vec![path.to_vec()];
        while let Some(next) = stack.pop() {
            let Some(v) = self.view.evaluated(&next) else {
                continue;
            };
            for part in self.view.ev.undecided(v).to_vec() {
                if part.error.is_none() && self.of_part(&part).is_some() {
                    return true;
                }
            }
            let references = self.made_of(&next, next == path);
            if self.view.is_default(v) {
                let (hits, _) = self.graph.lead(references.clone(), self.view);
                if hits.iter().any(|hit| self.may_change(hit)) {
                    return true;
                }
            }
            let mut below: Vec<Path> = references.into_iter().map(|r| r.path).collect();
            if next != path {
                below.extend(self.view.below(&next, v));
            }
            for path in below {
                if !self.graph.is_container(&path) && seen.insert(path.clone()) {
                    stack.push(path);
                }
            }
        }
        false
    }

    /// Whether a list or struct is taken from a node as a whole, and an apply gives it.
    pub(crate) fn is_given(&mut self, path: &[Label]) -> bool {
        let mut seen: FxHashSet<Path> = FxHashSet::from_iter([path.to_vec()]);
        let mut stack = vec![path.to_vec()];
        while let Some(next) = stack.pop() {
            let references = self.made_of(&next, next == path).into_iter();
            let references = references.filter(|r| r.own);
            for Reference { path, .. } in references.collect::<Vec<_>>() {
                if !seen.insert(path.clone()) || self.graph.is_container(&path) {
                    continue;
                }
                if let Some(node) = self.graph.node_of(&path, self.view)
                    && !(self.known)(node)
                    && !self.view.is_settled(&path)
                {
                    return true;
                }
                stack.push(path);
            }
        }
        false
    }
}

/// An error that says what depends on a value that is not concrete.
pub(crate) fn depends(what: &str, on: &str, tag: bool) -> String {
    let hint = if tag { " (is a -t tag missing?)" } else { "" };
    format!("{what} depends on {on}, which is not concrete{hint}")
}

/// What keeps something open as errors about it; nothing where it only waits for an apply.
pub(crate) fn errors(open: &Open, what: &str) -> Option<SpecErrors> {
    match open {
        Open::Depends { on, tag } => Some(SpecErrors::one(depends(what, on, *tag))),
        Open::Fails(errors) => Some(errors.clone()),
        Open::Node | Open::Nothing | Open::Null => None,
    }
}
