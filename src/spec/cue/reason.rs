//! Explains why a value is not concrete, or why a part of it is undecided.

use crate::SpecErrors;
use crate::cue::body::Open;
use crate::cue::discover::Gap;
use crate::cue::fill::STATE;
use crate::cue::graph::{Graph, Hit, Reference, References};
use crate::cue::view::{Shape, View};
use pravo_cue::eval::error::ErrId;
use pravo_cue::eval::kind::ArcType;
use pravo_cue::eval::label::Label;
use pravo_cue::eval::reference::Undecided;
use pravo_cue::eval::unknown::Cause;
use pravo_cue::eval::vertex::VId;

/// The context for finding such reasons.
pub(crate) struct Reasons<'a> {
    pub view: &'a mut View,
    pub graph: &'a mut Graph<Label>,
}

impl Reasons<'_> {
    /// Returns why a value that reads as an unknown is not known.
    pub(crate) fn of_unknown(&mut self, unknown: ErrId) -> Open {
        match self.view.ev.first_cause(unknown) {
            Some(Cause::Tag(address)) => Open::Depends {
                on: self.view.text(&self.view.ev.address_path(address)),
                tag: true,
            },
            Some(Cause::Clause(part)) => {
                let references = self.view.deciding(&part);
                self.of_error(part.error.unwrap_or(unknown), references)
            }
            Some(Cause::Attribute { .. }) | None => Open::Node,
        }
    }

    /// Returns why something with these references failed with an error that no answer removes.
    fn of_error(&mut self, error: ErrId, references: Vec<Reference<Label>>) -> Open {
        self.plain(references.clone()).unwrap_or_else(|| {
            let mut errors = self.view.errors(error);
            let (hits, _) = self.graph.lead(references, self.view);
            let hint = hits.iter().find_map(|hit| self.null_hint(hit));
            if let (Some(hint), Some(last)) = (hint, errors.0.last_mut()) {
                last.add_help(hint);
            }
            Open::Fails(errors)
        })
    }

    /// Returns the error for a value that is computed from a collection which is null in an answer.
    pub(crate) fn of_null(&mut self, path: &[Label], hits: &[&Hit<Label>]) -> Option<Open> {
        let hint = hits.iter().find_map(|hit| self.null_hint(hit))?;
        let position = self.view.vertex(path).and_then(|v| self.view.position(v));
        let text = format!("{}: {hint}", self.view.text(path));
        Some(Open::Fails(SpecErrors::at(text, position.as_ref())))
    }

    /// Says how to read an attribute that has no value although its node has answered.
    fn null_hint(&mut self, hit: &Hit<Label>) -> Option<String> {
        let node = self.graph.node(hit.node).to_vec();
        let state = self.view.ev.string_label(STATE);
        let has_state = self.view.vertex(&[&node[..], &[state]].concat()).is_some();
        if !has_state || !self.view.is_answered(&node) || hit.rest.first() == Some(&state) {
            return None;
        }
        let is_unset = |length: &usize| {
            let field = self
                .view
                .vertex(&[&node[..], &hit.rest[..*length]].concat());
            field.is_some_and(|v| {
                self.view.ev.arc_type(v) != ArcType::Member || self.view.shape(v) == Shape::Open
            })
        };
        let attribute = &hit.rest[..(1..=hit.rest.len()).find(is_unset)?];
        if !attribute.iter().all(|label| label.is_regular()) {
            return None;
        }
        let (node, attribute) = (self.view.text(&node), self.view.text(attribute));
        Some(format!(
            "{node}.{attribute} is not set; test it with \"!= _|_\", or read the provider's value, \
             which may be null, as {node}.{STATE}.{attribute}"
        ))
    }

    /// Returns the reason why a gap is undecided.
    pub(crate) fn of_gap(&mut self, gap: &Gap) -> Open {
        let error = gap.error();
        if let Some(unknown) = error.filter(|error| self.view.ev.is_unknown(*error)) {
            let beside = self.view.ev.errors_beside_unknown(unknown);
            return match beside.filter(|error| self.view.ev.is_missing(*error)) {
                Some(missing) => Open::Fails(self.view.errors(missing)),
                None => self.of_unknown(unknown),
            };
        }
        let references = gap.deciding(self.view);
        if let Some(error) = error {
            return self.of_error(error, references);
        }
        self.plain(references).unwrap_or_else(|| {
            let name = self.view.text(&gap.path);
            let text = format!("{name}: several alternatives match; choose one");
            Open::Fails(SpecErrors::at(text, gap.position.as_ref()))
        })
    }

    /// Returns true if a path ends at a field that will never exist, because its parent is decided.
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
        let is_composite = matches!(self.view.shape(v), Shape::Struct(_) | Shape::List(_));
        is_composite
            && self.view.ev.field(inner, below[0]).is_none()
            && !self.view.ev.may_get_field(inner, below[0])
    }

    /// Returns the errors in the body of a waiting condition that hold whatever the apply decides,
    /// including those of nested conditions.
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

    /// Returns errors for the references in a body to fields that will never exist.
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

    /// Finds the plain field that keeps references from being concrete: a tag if there is one, and
    /// else the last field on the way. Definitions and values that wait for a node do not count.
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

    /// Returns true if a plain value reads no attribute of a node.
    fn reads_nothing(&mut self, plain: &[Label]) -> bool {
        let itself = Reference::reading(plain.to_vec());
        let (hits, _) = self.graph.lead(vec![itself], self.view);
        hits.iter()
            .all(|hit| hit.rest.iter().any(|step| self.view.hides(step)))
    }
}

/// Formats the error for something that depends on a value which is not concrete.
pub(crate) fn depends(what: &str, on: &str, tag: bool) -> String {
    let hint = if tag { " (is a -t tag missing?)" } else { "" };
    format!("{what} depends on {on}, which is not concrete{hint}")
}

/// Turns the reason why something is open into errors. Returns `None` if it only waits for an
/// apply.
pub(crate) fn errors(open: &Open, what: &str) -> Option<SpecErrors> {
    match open {
        Open::Depends { on, tag } => Some(SpecErrors::one(depends(what, on, *tag))),
        Open::Fails(errors) => Some(errors.clone()),
        Open::Node | Open::Nothing | Open::Null => None,
    }
}
