//! Compares a value with its shadow.
//!
//! A known part is secret if the shadow does not have the same. A part that is not known yet shows
//! nothing, and is compared again once it is known. It counts as secret already if it waits for a
//! secret in the shadow, so that `validate` and `plan` refuse what the apply would.

use super::{SENSITIVE, Scope, Secrecy, SecretPart, Source, Specification};
use crate::cue::discover::KIND;
use crate::cue::graph::References;
use crate::cue::view::{Path, Shape, View};
use pravo_cue::eval::error::ErrId;
use pravo_cue::eval::kind::ArcType;
use pravo_cue::eval::label::Label;
use pravo_cue::eval::unknown::{AddressId, Cause};
use pravo_cue::eval::vertex::VId;
use pravo_model::{Data, Number};

/// A specification with one of its shadows.
pub(super) struct Comparison<'a> {
    pub(super) spec: &'a mut Specification,
    pub(super) shadow: &'a mut View,
    pub(super) secrecy: Secrecy,
}

/// The value at one path, in both evaluations.
struct Pair {
    path: Path,
    real: VId,
    shadow: Option<VId>,
    /// The secrets that keep the shadow from having the value.
    sources: Vec<Source>,
}

/// One walk over a value.
struct Walk<'a, 'b> {
    sides: &'a mut Comparison<'b>,
    scope: Scope,
    /// The value that the walk starts from.
    top: VId,
    /// The node whose configuration is compared. What it leaves open is not unknown to itself.
    own: Option<AddressId>,
    open: Vec<Pair>,
    found: Vec<SecretPart>,
}

impl Comparison<'_> {
    /// Returns the parts of the value at a path that are made from secrets, sorted by path.
    pub(super) fn parts(&mut self, scope: Scope, top: &[Label]) -> Vec<SecretPart> {
        let parts = self.compare(scope, top);
        if self.shadow.ev.is_fresh() || parts.iter().all(|part| !part.sources.is_empty()) {
            return parts;
        }

        // No secret explains a difference, so it may come from the order of evaluation.
        self.shadow.ev.evaluate_from_start();
        self.compare(scope, top)
    }

    fn compare(&mut self, scope: Scope, top: &[Label]) -> Vec<SecretPart> {
        let Some(mut real) = self.spec.view.ev.refresh(top) else {
            return Vec::new();
        };
        let (mut shadow, sources) = self.find_in_shadow(top);

        // A configuration never contains the answer of its own node, nor waits for it.
        let own = matches!(scope, Scope::Node(_)).then(|| self.spec.view.ev.address(top));
        let is_in_the_way = |own: &AddressId| {
            self.spec.view.is_answered(top) || waits_for_itself(&mut self.spec.view, real, *own)
        };
        let separate = own.filter(is_in_the_way);
        if let Some(own) = separate {
            real = self.spec.view.ev.evaluate_config(real, own);
            shadow = shadow.map(|v| self.shadow.ev.evaluate_config(v, own));
        }

        let path = top.to_vec();
        let mut walk = Walk {
            sides: self,
            scope,
            top: real,
            own,
            open: vec![Pair {
                path,
                real,
                shadow,
                sources,
            }],
            found: Vec::new(),
        };
        while let Some(pair) = walk.open.pop() {
            walk.visit(pair);
        }
        let mut parts = walk.found;

        if separate.is_some() {
            self.spec.view.ev.drop_config(real);
            if let Some(shadow) = shadow {
                self.shadow.ev.drop_config(shadow);
            }
        }

        // This evaluates other paths, so it has to wait until no vertex is held.
        parts.retain_mut(|part| self.look_through_calls(scope, part));
        parts.sort_by(|a, b| a.path.cmp(&b.path));
        parts
    }

    /// Returns the current value at a path in the shadow, or the secrets that keep it from
    /// existing.
    fn find_in_shadow(&mut self, path: &[Label]) -> (Option<VId>, Vec<Source>) {
        let path = self.shadow.path_from(&self.spec.view, path);
        // Asking for a path that does not exist would cost an evaluation from the start each time.
        let sources = self.sources_of_missing(&path);
        if !sources.is_empty() {
            return (None, sources);
        }
        (
            self.shadow.ev.refresh(&path),
            self.sources_of_missing(&path),
        )
    }

    /// Returns the secrets that the first missing step of a path in the shadow waits for.
    pub(super) fn sources_of_missing(&mut self, path: &[Label]) -> Vec<Source> {
        let mut v = self.shadow.root();
        for label in path {
            let Some(next) = member(self.shadow, v, *label) else {
                let ev = &mut self.shadow.ev;
                let unknown = ev
                    .unknown_field(v, *label, None)
                    .or_else(|| ev.stored_unknown(v));
                let unknown = unknown.filter(|unknown| !ev.is_outdated(*unknown));
                return self.sources(unknown);
            };
            v = next;
        }
        Vec::new()
    }

    /// Returns the secrets among the causes of an unknown in the shadow, and the function calls,
    /// whose results may be secret.
    pub(super) fn sources(&mut self, unknown: Option<ErrId>) -> Vec<Source> {
        let causes = unknown.map(|unknown| self.shadow.ev.causes(unknown));
        let mut sources = Vec::new();
        for cause in causes.unwrap_or_default() {
            let Cause::Attribute {
                node, attribute, ..
            } = cause
            else {
                continue;
            };
            let path = self.shadow.ev.attribute_path(node, attribute);
            let field = self.shadow.vertex(&path);
            let is_declared = field.is_some_and(|v| self.shadow.has_flag(v, SENSITIVE));
            let is_sensitive = is_declared || self.shadow.ev.is_withheld(node);

            let path = self.spec.view.path_from(self.shadow, &path);
            let node = self.spec.graph.node_of(&path, &self.spec.view);
            let node = node.filter(|number| *number < self.spec.links.len());
            let ephemeral = node.and_then(|number| self.spec.ephemeral(number));
            if is_sensitive && self.secrecy.covers_sensitive_attributes()
                || ephemeral.is_some_and(|it| self.secrecy.covers_all_of(&it.what))
                || node.is_some_and(|number| self.spec.is_call(number))
            {
                sources.push(Source {
                    path,
                    node,
                    is_sensitive,
                });
            }
        }
        sources
    }

    /// Replaces the calls among the sources of a part by the secrets in their arguments. Returns
    /// false if the part only waits for calls that get none.
    fn look_through_calls(&mut self, scope: Scope, part: &mut SecretPart) -> bool {
        let is_call = |source: &mut Source| source.node.is_some_and(|n| self.spec.is_call(n));
        let calls = Vec::from_iter(
            part.sources
                .extract_if(.., is_call)
                .filter_map(|it| it.node),
        );

        let mut is_secret = calls.is_empty() || !part.sources.is_empty();
        for number in calls
            .into_iter()
            .filter(|number| scope != Scope::Node(*number))
        {
            let call = self.spec.links[number].path.clone();
            // The shadow lacks a result that is there only if it is secret.
            is_secret |= self.spec.view.is_answered(&call);
            for argument in self.parts(Scope::Node(number), &call) {
                is_secret = true;
                part.sources.extend(argument.sources);
            }
        }
        part.sources.sort();
        part.sources.dedup();
        is_secret
    }
}

impl Walk<'_, '_> {
    fn visit(&mut self, mut pair: Pair) {
        let unknown = pair
            .shadow
            .and_then(|v| unknown_of(self.sides.shadow, v, self.own));
        pair.sources.extend(self.sides.sources(unknown));
        let shadow = pair.shadow.filter(|_| unknown.is_none());

        let view = &mut self.sides.spec.view;
        let is_waiting = unknown_of(view, pair.real, self.own).is_some();
        let has_fields = view.composite(pair.real).is_some();
        let is_unset = !has_fields && !is_waiting && view.shape_so_far(pair.real) == Shape::Open;

        let is_plain = match shadow {
            Some(shadow) if has_fields => self.visit_fields(&mut pair, shadow),
            Some(shadow) => is_waiting || self.are_equal(pair.real, shadow),
            None if has_fields && self.has_plain_keys(&pair) => {
                self.visit_without_shadow(&pair);
                true
            }
            None if is_unset && pair.shadow.is_none() => true,
            None => (is_waiting || is_unset) && pair.sources.is_empty(),
        };
        if !is_plain {
            self.add_part(pair);
        }
    }

    /// Goes on with the fields or elements of a value. Returns false instead if a secret decides
    /// which there are.
    fn visit_fields(&mut self, pair: &mut Pair, shadow: VId) -> bool {
        let Some(shadow) = self.sides.shadow.composite(shadow) else {
            return false;
        };
        let has_plain_keys = self.has_plain_keys(pair);
        // The name of an attribute comes from its schema, even if a secret decides that it is set.
        let is_plain_key = |view: &View, label: Label| {
            let field = view.ev.field(shadow, label);
            has_plain_keys || field.is_some()
        };

        let to_come = self.sides.shadow.ev.fields_to_come(shadow, self.own);
        let mut deciding = self.sides.sources(to_come.any.filter(|_| !has_plain_keys));
        let mut absent = Vec::new();
        for (label, unknown) in to_come.named {
            let sources = self.sides.sources(Some(unknown));
            let real_label = self.sides.spec.view.label_from(self.sides.shadow, label);
            if !is_plain_key(self.sides.shadow, label) {
                deciding.extend(sources);
            } else if !sources.is_empty()
                && self.is_in_scope(pair.real, real_label)
                && member(&self.sides.spec.view, pair.real, real_label).is_none()
            {
                let path = [&pair.path[..], &[real_label]].concat();
                absent.push(SecretPart {
                    path,
                    sources,
                    ..SecretPart::default()
                });
            }
        }

        let mut fields = self.fields_of(pair);
        let mut has_secret_key = !deciding.is_empty();
        for field in fields.iter_mut().filter(|field| field.shadow.is_none()) {
            let label = self.shadow_label(field.real);
            let unknown = self.sides.shadow.ev.unknown_field(shadow, label, None);
            field.sources = self.sides.sources(unknown);
            has_secret_key |= label.is_regular() && !is_plain_key(self.sides.shadow, label);
        }
        if has_secret_key {
            pair.sources.extend(deciding);
            return false;
        }

        self.found.extend(absent);
        self.open.extend(fields);
        true
    }

    /// Goes on with the fields of a value that the shadow does not have.
    fn visit_without_shadow(&mut self, pair: &Pair) {
        for field in self.fields_of(pair) {
            self.open.push(Pair {
                shadow: None,
                sources: pair.sources.clone(),
                ..field
            });
        }
    }

    /// Returns true if the keys of a value are the names of attributes, or the steps of addresses,
    /// which are checked separately.
    fn has_plain_keys(&mut self, pair: &Pair) -> bool {
        pair.path.is_empty()
            || self.sides.spec.graph.is_container(&pair.path)
            || self.has_kind(pair.real)
    }

    fn has_kind(&mut self, real: VId) -> bool {
        let view = &mut self.sides.spec.view;
        let kind = view.ev.string_label(KIND);
        member(view, real, kind).is_some()
    }

    /// Returns the fields or elements of a value that the scope includes.
    fn fields_of(&mut self, pair: &Pair) -> Vec<Pair> {
        let view = &self.sides.spec.view;
        let mut arcs = view
            .composite(pair.real)
            .map_or_else(Vec::new, |v| view.ev.arcs(v).to_vec());
        arcs.retain(|arc| view.ev.arc_type(*arc) == ArcType::Member);

        let mut fields = Vec::new();
        for real in arcs {
            let label = self.sides.spec.view.ev.label(real);
            if self.is_in_scope(pair.real, label) {
                let in_shadow = self.shadow_label(real);
                fields.push(Pair {
                    path: [&pair.path[..], &[label]].concat(),
                    real,
                    shadow: pair
                        .shadow
                        .and_then(|v| member(self.sides.shadow, v, in_shadow)),
                    sources: Vec::new(),
                });
            }
        }
        fields
    }

    fn is_in_scope(&self, parent: VId, label: Label) -> bool {
        let view = &self.sides.spec.view;
        if let Scope::Printed { with_hidden } = self.scope {
            return label.is_regular() || with_hidden && !label.is_let() && !view.builds(&label);
        }
        let is_meta = label.is_string() && view.ev.names.get(label.name()).starts_with('$');
        let is_own = matches!(self.scope, Scope::Node(_)) && self.top == parent;
        label.is_regular() && !(is_meta && is_own)
    }

    fn shadow_label(&mut self, real: VId) -> Label {
        let view = &self.sides.spec.view;
        self.sides.shadow.label_from(view, view.ev.label(real))
    }

    /// Compares two values without fields.
    fn are_equal(&self, real: VId, shadow: VId) -> bool {
        let real = self.sides.spec.view.shape_so_far(real);
        match (real, self.sides.shadow.shape_so_far(shadow)) {
            (Shape::Error(_), Shape::Error(_)) => true,
            (real, shadow) => real == shadow,
        }
    }

    /// Notes a secret part, with the scalars and keys in it that the shadow lacks.
    fn add_part(&mut self, mut top: Pair) {
        let mut part = SecretPart {
            path: top.path.clone(),
            sources: std::mem::take(&mut top.sources),
            ..SecretPart::default()
        };

        let mut open = vec![top];
        while let Some(pair) = open.pop() {
            let unknown = pair
                .shadow
                .and_then(|v| unknown_of(self.sides.shadow, v, self.own));
            part.sources.extend(self.sides.sources(unknown));
            for field in self.fields_of(&pair) {
                let view = &self.sides.spec.view;
                let label = view.ev.label(field.real);
                if field.shadow.is_none() && label.is_string() {
                    part.keys.push(view.label(label));
                }
                open.push(field);
            }

            let is_plain =
                unknown.is_none() && pair.shadow.is_some_and(|v| self.are_equal(pair.real, v));
            if !is_plain && let Some(value) = scalar(&self.sides.spec.view, pair.real) {
                part.values.push((pair.path, value));
            }
        }
        self.found.push(part);
    }
}

/// Returns the unknown that a value is as a whole. The fields of a struct can be known although one
/// of its clauses is not.
pub(super) fn unknown_of(view: &mut View, v: VId, own: Option<AddressId>) -> Option<ErrId> {
    let stored = view.ev.stored_unknown(v).filter(|_| !view.is_partial(v));
    view.ev.unknown_value(v, own).or(stored)
}

/// Returns true if a node reads one of its own attributes that it leaves open.
fn waits_for_itself(view: &mut View, v: VId, own: AddressId) -> bool {
    let is_own = |cause: &Cause| matches!(cause, Cause::Attribute { node, .. } if *node == own);
    let unknown = view.ev.unknown_data(v, Some(own));
    unknown.is_some_and(|unknown| view.ev.causes(unknown).iter().any(is_own))
}

/// Returns a field or an element that exists.
pub(super) fn member(view: &View, v: VId, label: Label) -> Option<VId> {
    let field = view.ev.vertex_at(v, &[label])?;
    (view.ev.arc_type(field) == ArcType::Member).then_some(field)
}

/// Returns a value if it is a string, a number or a bool.
pub(super) fn scalar(view: &View, v: VId) -> Option<Data> {
    match view.shape(v) {
        Shape::String(text) => Some(Data::String(text)),
        Shape::Number(text) => Number::parse(&text).map(Data::Number),
        Shape::Bool(value) => Some(Data::Bool(value)),
        _ => None,
    }
}
