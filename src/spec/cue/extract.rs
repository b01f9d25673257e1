//! Extracts the body of a node from the evaluator, with the reason for each value that is not
//! concrete.

use crate::SpecErrors;
use crate::cue::body::{Body, Entry, Item, Open};
use crate::cue::fill::STATE;
use crate::cue::graph::{Graph, Hit, Reference, References};
use crate::cue::reason::{Reasons, errors};
use crate::cue::view::{Path, Shape, View};
use pravo_cue::eval::error::ErrId;
use pravo_cue::eval::kind::ArcType;
use pravo_cue::eval::label::Label;
use pravo_cue::eval::unknown::{AddressId, Cause, FieldsToCome};
use pravo_cue::eval::vertex::VId;
use pravo_model::Number;
use rustc_hash::FxHashSet;

/// The maximum nesting depth of a value, which bounds the recursion. Providers accept far less.
const MAX_DEPTH: usize = 256;

/// Extracts bodies from a specification.
pub(crate) struct Extract<'a> {
    view: &'a mut View,
    graph: &'a mut Graph<Label>,
    /// The node that is being extracted. References to itself are ignored.
    this: Option<usize>,
    /// Its address. The attributes that it leaves open are not unknown to itself.
    own: Option<AddressId>,
    /// The obstacles that were found.
    pub met: Met,
}

/// Obstacles in an extraction that evaluating again may remove.
#[derive(Clone, Copy, Default)]
pub(crate) struct Met {
    /// An unknown that waits for the node itself.
    pub own_answer: bool,
    /// A value that is not concrete although it waits for no answer.
    pub failure: bool,
}

impl<'a> Extract<'a> {
    /// Prepares to extract values from the node with this number, or from outside any node.
    pub(crate) fn new(
        view: &'a mut View,
        graph: &'a mut Graph<Label>,
        this: Option<usize>,
    ) -> Self {
        Self {
            own: this.map(|node| view.ev.address(graph.node(node))),
            view,
            graph,
            this,
            met: Met::default(),
        }
    }

    /// Extracts the body of a struct with `$kind`, without pravo's own fields.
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

    /// Builds the error for a struct with `$kind` that is open as a whole.
    fn shapeless(&self, path: &[Label], open: &Open) -> SpecErrors {
        let what = format!("{}: which attributes it has", self.view.text(path));
        errors(open, &what).unwrap_or_else(|| {
            SpecErrors::one(format!(
                "{what} is known only after an apply; write their names as literals"
            ))
        })
    }

    /// Extracts the value at a path.
    pub(crate) fn value_at(&mut self, path: &[Label], v: VId) -> Result<Body, SpecErrors> {
        self.value(&mut path.to_vec(), v, 0)
    }

    /// Extracts one field of the struct at a path, whatever is undecided about the others. Returns
    /// `None` if it is certainly absent.
    pub(crate) fn field(
        &mut self,
        path: &[Label],
        v: VId,
        label: Label,
    ) -> Result<Option<Body>, SpecErrors> {
        let inner = match self.view.shape(v) {
            Shape::Struct(inner) => inner,
            Shape::Open if self.view.is_partial(v) && self.view.ev.unknown_operand(v).is_none() => {
                self.view.ev.deref(v)
            }
            _ => {
                let open = match self
                    .view
                    .ev
                    .unknown_operand(v)
                    .or(self.view.ev.noted_unknown(v))
                {
                    Some(unknown) => self.waiting(unknown),
                    None => self.open(path, v),
                };
                return Ok(Some(Body::Open(open)));
            }
        };

        let field = self.view.ev.field(inner, label);
        if let Some(field) = field.filter(|it| self.view.ev.arc_type(*it) == ArcType::Member) {
            return self.value_at(&[path, &[label]].concat(), field).map(Some);
        }
        let unknown = self.view.ev.unknown_field(inner, label, None);
        Ok(unknown.map(|unknown| Body::Open(self.waiting(unknown))))
    }

    fn value(&mut self, path: &mut Path, v: VId, depth: usize) -> Result<Body, SpecErrors> {
        if depth > MAX_DEPTH {
            return Ok(Body::Foreign("a value nested too deeply"));
        }
        let shape = self.view.shape_so_far(v);
        if shape == Shape::Null
            && let Some(unfit) = self.unfit(path, v)
        {
            return Ok(unfit);
        }
        if let Some(unknown) = self.view.ev.unknown_value(v, self.own) {
            return Ok(Body::Open(self.waiting(unknown)));
        }
        Ok(match shape {
            Shape::Null => Body::Null,
            Shape::Bool(value) => Body::Bool(value),
            Shape::Number(text) => match Number::parse(&text) {
                Some(number) => Body::Number(number),
                None => Body::Foreign("a number that is too large to write out"),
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
            let position = self.view.position(arc);
            let is_left_open = position.is_some() && body == Some(Body::Open(Open::Nothing));
            entries.push(Entry {
                label: self.view.label(label),
                rejects_null: is_left_open && self.view.rejects_null(arc),
                is_bare_type: is_left_open && self.view.is_bare_type(arc),
                is_required: is_left_open && self.view.is_marked_required(arc),
                body,
                position,
            });
        }
        let Some(open) = self.add_fields_to_come(v, top, &mut entries) else {
            return Ok(Body::Struct(entries));
        };
        if !top {
            return Ok(Body::Open(open));
        }
        Err(self.shapeless(path, &open))
    }

    /// Adds the attributes that a struct may still get, as open values. Returns why the struct is
    /// open as a whole if it may get other fields, as the keys of a map: a key that is absent in
    /// the end is not the same as one that is null.
    fn add_fields_to_come(&mut self, v: VId, top: bool, entries: &mut Vec<Entry>) -> Option<Open> {
        let FieldsToCome { named, any } = self.view.ev.fields_to_come(v, self.own);
        if let Some(unknown) = any {
            return Some(self.waiting(unknown));
        }
        for (label, unknown) in named {
            let name = self.view.label(label);
            if top && name.starts_with('$') {
                continue;
            }
            let open = self.waiting(unknown);
            let is_attribute = top || self.this.is_some() && self.view.ev.field(v, label).is_some();
            if !is_attribute {
                return Some(open);
            }
            let body = Some(Body::Open(open));
            match entries.iter_mut().find(|entry| entry.label == name) {
                // A clause that no answer decides matters more than one that waits.
                Some(Entry {
                    body: Some(Body::Open(Open::Depends { .. } | Open::Fails(_))),
                    ..
                }) => {}
                Some(entry) => entry.body = body,
                None => entries.push(Entry {
                    label: name,
                    body,
                    rejects_null: false,
                    is_bare_type: false,
                    is_required: false,
                    position: None,
                }),
            }
        }
        None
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

    /// Returns the source of a null, if that source is unknown and can't have the type that is
    /// needed here.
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

    /// Returns why a value that reads as an unknown is not known.
    fn waiting(&mut self, unknown: ErrId) -> Open {
        let ev = &self.view.ev;
        self.met.failure |= ev.is_outdated(unknown);
        let own = ev
            .causes(unknown)
            .into_iter()
            .find_map(|cause| match cause {
                Cause::Attribute {
                    node, attribute, ..
                } if Some(node) == self.own => Some((node, attribute)),
                _ => None,
            });
        let Some((node, attribute)) = own else {
            let open = self.reasons().of_unknown(unknown);
            self.met.failure |= matches!(open, Open::Fails(_));
            return open;
        };
        // The node gets no answer before its configuration is known.
        self.met.own_answer = true;
        let on = self.view.text(&ev.attribute_path(node, attribute));
        Open::Depends { on, tag: false }
    }

    /// Returns the reason why the value at a path is not concrete.
    fn open(&mut self, path: &[Label], v: VId) -> Open {
        let open = match self.view.ev.stored_unknown(v) {
            Some(unknown) => match self.beside_unknown(path, v, unknown) {
                Some(open) => open,
                None => return self.waiting(unknown),
            },
            None => self.not_concrete(path, v),
        };
        self.met.failure |= matches!(open, Open::Depends { .. } | Open::Fails(_));
        open
    }

    /// Returns what is wrong with the other parts of an expression in which one part is unknown.
    fn beside_unknown(&mut self, path: &[Label], v: VId, unknown: ErrId) -> Option<Open> {
        let error = self.view.ev.errors_beside_unknown(unknown)?;
        if self.view.ev.is_missing(error) {
            return Some(Open::Fails(self.view.errors_of(v, error)));
        }
        let references = self.view.references(path);
        self.reasons().plain(references)
    }

    /// Returns why a value that waits for no answer is not concrete.
    fn not_concrete(&mut self, path: &[Label], v: VId) -> Open {
        let references = self.view.written_references(path);
        let direct = references.len() == 1 && references[0].own;
        if let Some(errors) = self.undefined(&references, v) {
            return Open::Fails(errors);
        }
        let hits = self.through_own(references.clone());
        let this = self.this;
        if let Some(open) = self.reasons().plain(references) {
            return open;
        }
        let others: Vec<_> = hits.iter().filter(|h| Some(h.node) != this).collect();
        if let Some(first) = others.first() {
            // Everything that it reads is known, so an attribute that is still open there is null.
            let state = self.view.ev.string_label(STATE);
            // `$state` has every null, so what is missing there does not exist.
            if others.iter().all(|hit| hit.rest.first() == Some(&state))
                && let Some(errors) = self.view.incomplete(v)
            {
                return Open::Fails(errors);
            }
            if direct && self.is_unset(first, v) {
                return Open::Null;
            }
            let missing = self
                .missing_step(v)
                .map(|error| Open::Fails(self.view.errors_of(v, error)));
            return self
                .reasons()
                .of_null(path, &others)
                .or(missing)
                .unwrap_or_else(|| Open::Depends {
                    on: self.name(first),
                    tag: false,
                });
        }
        // A reference to itself is harmless, but one to another open part of its own node would
        // wait forever.
        if let Some(hit) = hits.iter().find(|hit| !self.is_at(hit, path)) {
            let on = self.name(hit);
            return Open::Depends { on, tag: false };
        }
        match self.view.incomplete(v) {
            Some(errors) => Open::Fails(errors),
            None => Open::Nothing,
        }
    }

    /// Returns true if a reference ends at something that its node has, but without a value.
    fn is_unset(&mut self, hit: &Hit<Label>, reader: VId) -> bool {
        let node = self.graph.node(hit.node).to_vec();
        let state = self.view.ev.string_label(STATE);
        let answered = self.view.vertex(&[&node[..], &[state], &hit.rest].concat());
        if answered.is_some_and(|v| self.view.shape(v) == Shape::Null) {
            return true;
        }
        let field = self.view.vertex(&[&node[..], &hit.rest].concat());
        field.is_some() && self.missing_step(reader).is_none()
    }

    /// Returns the error of a value that reads a key or an index which does not exist.
    fn missing_step(&self, v: VId) -> Option<ErrId> {
        self.view
            .unmade(v)
            .filter(|error| self.view.ev.is_missing(*error))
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

    /// Returns the error for a value that reads a field which will never exist, even if its other
    /// references wait for an apply.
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
        // The reference may be inside plain data that the value uses.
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
}
