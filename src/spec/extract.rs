//! Takes the body of a node out of the evaluator and says of each value why it is not concrete.

use crate::SpecErrors;
use crate::body::{Body, Entry, Item, Open};
use crate::discover::Gap;
use crate::graph::{Graph, Hit, Reference, References};
use crate::reason::{Reasons, errors};
use crate::view::{Path, Shape, View};
use pravo_cue::eval::error::ErrId;
use pravo_cue::eval::kind::ArcType;
use pravo_cue::eval::label::Label;
use pravo_cue::eval::reference::Undecided;
use pravo_cue::eval::vertex::VId;
use pravo_state::Number;
use rustc_hash::FxHashSet;

/// How deep a value may be nested. What providers take is far flatter; a limit keeps the recursion
/// over it bounded.
const MAX_DEPTH: usize = 256;

/// Takes bodies out of a specification.
pub(crate) struct Extract<'a> {
    pub view: &'a mut View,
    pub graph: &'a mut Graph<Label>,
    /// The node that is looked at: references to itself are none.
    pub this: Option<usize>,
    /// Whether all values of a node are known to its readers.
    pub known: &'a dyn Fn(usize) -> bool,
    /// Whether something that is read is not known, so that what is concrete may rest on it.
    pub wary: bool,
    /// What undecided clauses around the node may say about it.
    pub outer: &'a [Gap],
}

impl Extract<'_> {
    /// The body of a struct with `$kind`, without pravo's own fields.
    pub(crate) fn body(&mut self, path: &[Label], v: VId) -> Result<Body, SpecErrors> {
        let mut path = path.to_vec();
        match self.view.shape(v) {
            Shape::Struct(inner) => self.fields(&mut path, inner, true, 0),
            Shape::Open if self.view.is_partial(v) => {
                let inner = self.view.ev.deref(v);
                self.fields(&mut path, inner, true, 0)
            }
            _ => match self.value(&mut path, v, 0)? {
                Body::Open(open) => Err(self.shapeless(&path, &open)),
                body => Ok(body),
            },
        }
    }

    /// The error about a struct with `$kind` of which nothing can be said.
    fn shapeless(&self, path: &[Label], open: &Open) -> SpecErrors {
        let what = format!("{}: which attributes it has", self.view.text(path));
        errors(open, &what).unwrap_or_else(|| {
            SpecErrors::one(format!(
                "{what} is known only after an apply; write their names down"
            ))
        })
    }

    /// The value at a path.
    pub(crate) fn value_at(&mut self, path: &[Label], v: VId) -> Result<Body, SpecErrors> {
        self.value(&mut path.to_vec(), v, 0)
    }

    fn value(&mut self, path: &mut Path, v: VId, depth: usize) -> Result<Body, SpecErrors> {
        if depth > MAX_DEPTH {
            return Ok(Body::Foreign("a value nested too deeply"));
        }
        let shape = self.view.shape(v);
        if self.wary && self.is_unsettled(path, &shape) {
            return Ok(Body::Open(Open::Node));
        }
        Ok(match shape {
            Shape::Null => self.unfit(path, v).unwrap_or(Body::Null),
            Shape::Bool(value) => Body::Bool(value),
            Shape::Number(text) => match Number::parse(&text) {
                Some(number) => Body::Number(number),
                None => Body::Foreign("a number beyond what pravo writes out"),
            },
            Shape::String(text) => Body::String(text),
            Shape::Foreign(kind) => Body::Foreign(kind),
            Shape::Struct(inner) => self.fields(path, inner, false, depth)?,
            Shape::List(inner) => self.elements(path, inner, depth)?,
            Shape::Open if self.view.is_partial(v) => {
                let inner = self.view.ev.deref(v);
                self.fields(path, inner, false, depth)?
            }
            Shape::Open => Body::Open(self.open(path, v)),
            Shape::Error(error) => return Err(self.view.errors(error)),
        })
    }

    fn fields(
        &mut self,
        path: &mut Path,
        v: VId,
        top: bool,
        depth: usize,
    ) -> Result<Body, SpecErrors> {
        let mut entries = Vec::new();
        for arc in self.view.ev.arcs(v).to_vec() {
            let label = self.view.ev.label(arc);
            let kind = self.view.ev.arc_type(arc);
            if !label.is_string() || !matches!(kind, ArcType::Member | ArcType::Required) {
                continue;
            }
            if top && self.view.ev.names.get(label.name()).starts_with('$') {
                continue;
            }
            path.push(label);
            let body = match kind {
                ArcType::Member => Some(self.value(path, arc, depth + 1)?),
                _ => None,
            };
            path.pop();
            entries.push(Entry {
                label: self.view.label(label),
                body,
                position: self.view.position(arc),
            });
        }
        let mut parts: Vec<(Undecided, Path)> = Vec::new();
        for part in self.view.ev.undecided(v) {
            let fields = self.view.ev.undecided_fields(part).into_iter();
            parts.extend(fields.map(|below| (*part, below)));
        }
        if top {
            let outer = self.outer.iter();
            let own = |gap: &Gap| Some((gap.part?, gap.path[path.len()..].to_vec()));
            parts.extend(outer.filter_map(own));
        }
        let Some(open) = self.undecided((v, parts), &mut entries) else {
            return Ok(Body::Struct(entries));
        };
        if !top {
            return Ok(Body::Open(open));
        }
        Err(self.shapeless(path, &open))
    }

    fn elements(&mut self, path: &mut Path, v: VId, depth: usize) -> Result<Body, SpecErrors> {
        let mut items = Vec::new();
        for arc in self.view.ev.arcs(v).to_vec() {
            let label = self.view.ev.label(arc);
            if !label.is_int() || self.view.ev.arc_type(arc) != ArcType::Member {
                continue;
            }
            path.push(label);
            let body = self.value(path, arc, depth + 1)?;
            path.pop();
            items.push(Item {
                body,
                position: self.view.position(arc),
            });
        }
        Ok(Body::List(items))
    }

    /// What a null is taken from, where that is not known yet and can't be of the type wanted here.
    fn unfit(&mut self, path: &[Label], v: VId) -> Option<Body> {
        if self.view.is_default(v) {
            return None;
        }
        let references = self.view.references(path).into_iter().filter(|r| r.own);
        for reference in references.collect::<Vec<_>>() {
            let Some(source) = self.view.evaluated(&reference.path) else {
                continue;
            };
            if let Some(found) = self.view.open_kind(source) {
                let on = self.view.text(&reference.path);
                return Some(Body::Unfit { on, found });
            }
        }
        None
    }

    /// Whether a concrete value may come out differently once everything that it reads is known.
    fn is_unsettled(&mut self, path: &[Label], shape: &Shape) -> bool {
        match shape {
            Shape::Struct(_) | Shape::List(_) => self.reasons().is_given(path),
            Shape::Open | Shape::Error(_) => false,
            _ => self.reasons().may_differ(path),
        }
    }

    /// Why the value at a path is not concrete.
    fn open(&mut self, path: &[Label], v: VId) -> Open {
        let references = self.view.references(path);
        let direct = references.len() == 1 && references[0].own;
        if let Some(errors) = self.undefined(&references, v) {
            return Open::Fails(errors);
        }
        let hits = self.through_own(references.clone());
        let this = self.this;
        let mut reasons = self.reasons();
        if let Some(open) = reasons.plain(references) {
            return open;
        }
        let others: Vec<_> = hits.iter().filter(|h| Some(h.node) != this).collect();
        if let Some(first) = others.first() {
            if !others.iter().all(|hit| (reasons.known)(hit.node)) {
                return Open::Node;
            }
            // All that it reads is known: what is left open is null there.
            return match direct {
                true => Open::Null,
                false => Open::Depends {
                    on: self.name(first),
                    tag: false,
                },
            };
        }
        // A value that names itself says nothing; one that waits for another part of its own node
        // waits for ever.
        if let Some(hit) = hits.iter().find(|hit| !self.is_at(hit, path)) {
            let on = self.name(hit);
            return Open::Depends { on, tag: false };
        }
        match self.view.incomplete(v) {
            Some(errors) => Open::Fails(errors),
            None => Open::Nothing,
        }
    }

    /// Follows references to their nodes, also through other attributes of this node.
    fn through_own(&mut self, references: Vec<Reference<Label>>) -> Vec<Hit<Label>> {
        let (mut hits, _) = self.graph.lead(references, self.view);
        let mut seen: FxHashSet<Hit<Label>> = hits.iter().cloned().collect();
        let mut next = 0;
        while let Some(hit) = hits.get(next) {
            next += 1;
            if Some(hit.node) == self.this && !hit.rest.is_empty() {
                let path = [self.graph.node(hit.node), &hit.rest].concat();
                let (more, _) = self.graph.reads(&path, self.view);
                hits.extend(
                    more.into_iter()
                        .filter(|hit| !hit.by_provider && seen.insert(hit.clone())),
                );
            }
        }
        hits
    }

    /// The error of a value that reads a field which will never be there. Other references of the
    /// value, which wait for an apply, say nothing about that one.
    fn undefined(&mut self, references: &[Reference<Label>], v: VId) -> Option<SpecErrors> {
        let whole = self.view.unmade(v)?;
        let mut errors = match references.len() {
            0 | 1 => Vec::new(),
            _ => self.view.ev.part_errors(v),
        };
        errors.push(whole);
        let absent = |error: ErrId| Some((error, self.view.ev.absent_field(error)?));
        let absent: Vec<(ErrId, Label)> = errors.into_iter().filter_map(absent).collect();
        if absent.is_empty() {
            return None;
        }
        // The reference itself may stand in plain data that the value takes.
        let paths = self.graph.plain_reads(references.to_vec(), self.view);
        let mut reasons = self.reasons();
        let undefined = |(_, field): &(ErrId, Label)| {
            paths.iter().any(|path| reasons.is_undefined(path, *field))
        };
        let (error, _) = absent.into_iter().find(undefined)?;
        Some(self.view.errors_of(v, error))
    }

    fn reasons(&mut self) -> Reasons<'_> {
        Reasons {
            view: self.view,
            graph: self.graph,
            known: self.known,
        }
    }

    fn is_at(&self, hit: &Hit<Label>, path: &[Label]) -> bool {
        let node = self.graph.node(hit.node);
        path.strip_prefix(node) == Some(&hit.rest[..])
    }

    fn name(&self, hit: &Hit<Label>) -> String {
        let mut path = self.graph.node(hit.node).to_vec();
        path.extend_from_slice(&hit.rest);
        self.view.text(&path)
    }

    /// Leaves open what the undecided parts of a struct may add or change. Nothing is answered when
    /// that can be any field; then it is why.
    fn undecided(
        &mut self,
        (v, parts): (VId, Vec<(Undecided, Path)>),
        entries: &mut Vec<Entry>,
    ) -> Option<Open> {
        let mut whole = None;
        for (part, below) in parts {
            let Some(open) = self.reasons().of_part(&part) else {
                continue;
            };
            match below.split_first() {
                Some((label, rest)) => {
                    // What is said for good stays, as a clause that comes can only agree with it;
                    // but it may be what a clause said that goes.
                    let firm = part.error.is_some();
                    self.leave_open((v, entries), (*label, rest), (&open, firm));
                }
                None => whole = Some(open),
            }
        }
        whole
    }

    fn leave_open(
        &self,
        (v, entries): (VId, &mut Vec<Entry>),
        (label, rest): (Label, &[Label]),
        (open, firm): (&Open, bool),
    ) {
        let field = self.view.ev.field(self.view.ev.deref(v), label);
        let text = self.view.label(label);
        let entry = match entries.iter_mut().position(|e| e.label == text) {
            Some(at) => &mut entries[at],
            None => {
                entries.push(Entry {
                    label: text,
                    body: None,
                    position: None,
                });
                entries.last_mut().expect("one was just added")
            }
        };
        match (&mut entry.body, rest.split_first(), field) {
            (Some(Body::Struct(inner)), Some((label, rest)), Some(field)) => {
                self.leave_open((field, inner), (*label, rest), (open, firm));
            }
            (Some(body), _, Some(field))
                if firm && body.is_plain() && !self.view.is_default(field) => {}
            (body, ..) => *body = Some(Body::Open(open.clone())),
        }
    }
}
