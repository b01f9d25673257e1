//! Passes unknowns through references, tests, alternatives and builtins. In plain CUE each of them
//! would lose it: a reference copies conjuncts without reading a value, and the others swallow an
//! incomplete error.

use super::{Cause, UnknownValues};
use crate::eval::library::Func;
use crate::eval::model::error::ErrId;
use crate::eval::model::label::Label;
use crate::eval::model::notes::{NodeNote, Part};
use crate::eval::model::program::{Expr, XId};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Conjunct, EnvId, Role, VId};
use crate::eval::view::View;

/// The part of its first argument that a builtin reads.
#[derive(Clone, Copy)]
pub(crate) enum Reads {
    /// Its fields or elements, and those of the lists in it down to this depth, but not their
    /// values.
    Shape(u64),
    /// The same, with the depth in the second argument.
    ShapeToDepth,
    /// All of it.
    Everything,
    /// All of it, with its fields in the order in which they are printed.
    AsPrinted,
}

pub(crate) fn reads(f: Func, index: usize) -> Reads {
    match (f.package, f.name) {
        _ if index > 0 => Reads::Everything,
        ("", "len")
        | ("struct", "MinFields" | "MaxFields")
        | ("list", "Drop" | "Take" | "Slice" | "Repeat" | "Reverse")
        | ("list", "MinItems" | "MaxItems") => Reads::Shape(0),
        ("list", "Concat") => Reads::Shape(1),
        ("list", "FlattenN") => Reads::ShapeToDepth,
        ("encoding/json" | "encoding/yaml" | "encoding/toml", "Marshal") => Reads::AsPrinted,
        _ => Reads::Everything,
    }
}

impl UnknownValues<'_> {
    /// Gives a vertex that copies the conjuncts of another what is still to come for that one.
    /// Returns the value to take instead, if no conjunct has to be copied.
    pub(crate) fn copy_unknowns(&mut self, v: VId, source: VId) -> Result<Option<Val>, ErrId> {
        self.ev.refresher().note_read(source);
        if self.ev.vertices[source].may_change() {
            self.copy_writes(v, source);
        }
        let source = self.ev.vertices.shared(source);
        let mut nodes = self.ev.view().enclosing_nodes(source);
        nodes.retain(|node| node.attribute != Label::NONE);
        if nodes.is_empty() && !self.is_tag(source) {
            self.note_copy(v, source);
            return Ok(None);
        }
        let wait = self.ev.head(source);
        let unknown = self.ev.unknown_value(source, None);
        if let Some(unknown) = unknown.filter(|_| wait.is_some()) {
            // A running step may still decide the attribute.
            self.ev.reg.wait.add(wait);
            return Err(unknown);
        }
        if let Some(unknown) = unknown {
            self.note_unknown_value(v, unknown);
        }
        if let Some(value) = self.value_of_chain(source) {
            return value.err().map_or(Ok(Some(value)), Err);
        }
        if unknown.is_none() && !self.ev.vertices[self.ev.deref(source)].base.is_atom() {
            let copies = nodes.into_iter().map(|node| NodeNote {
                is_copy: true,
                ..node
            });
            self.ev.vertices[v].notes_mut().nodes.extend(copies);
        }
        Ok(None)
    }

    /// Returns the value of a finished attribute without fields that was taken from elsewhere. To
    /// copy its conjuncts would follow every link of a chain of such attributes again.
    fn value_of_chain(&self, source: VId) -> Option<Val> {
        let x = &self.ev.vertices[source];
        let is_written = |c: &Conjunct| {
            matches!(
                self.ev.program.expr(self.ev.program.conjunct_expr(c)),
                Expr::Val(_) | Expr::Disjunction(..)
            )
        };
        if !x.is_finished() || x.conjuncts.iter().all(is_written) || !x.structs().is_empty() {
            return None;
        }
        let is_simple = |val: &Val| val.is_atom() || matches!(val.data, Data::Kind(_));
        let has_all = match x.base.data {
            Data::Err(e) => self.ev.is_unknown(e) && x.arcs.is_empty(),
            Data::Disj(d) => self.ev.disjunction(d).values.iter().all(is_simple),
            _ => is_simple(&x.base),
        };
        has_all.then_some(x.base)
    }

    /// Notes which addresses a vertex is a copy of, so that the nodes in it get their answers.
    pub(crate) fn note_copy(&mut self, v: VId, source: VId) {
        let x = &self.ev.vertices[source];
        if x.is_finished() && x.base.is_atom() {
            return;
        }
        for standing in self.standings(source) {
            let copy_of = &mut self.ev.vertices[v].notes_mut().copy_of;
            if !copy_of.contains(&standing.address) {
                copy_of.push(standing.address);
            }
        }
    }

    /// Returns the unknown that decides whether a tested value is an error. A value with a path is
    /// there whatever it holds: if it turns into an error, the whole specification fails.
    pub(crate) fn unknown_test(&mut self, v: VId) -> Option<ErrId> {
        self.ev.unknowns.as_ref()?;
        let mut above = std::iter::successors(Some(v), |v| self.ev.parent(*v));
        if above.all(|v| self.ev.vertices[v].role != Role::Operand) {
            return None;
        }
        let unknowns = self.unknown_constraints(v);
        self.join_unknowns(unknowns)
    }

    /// Returns true if two alternatives that are equal now hold an unknown that could set them
    /// apart.
    pub(crate) fn may_differ_later(&mut self, a: VId, b: VId) -> bool {
        let expects = self.ev.expects_answers();
        let mut holds_unknown = |v: VId| !self.unknown_constraints(v).is_empty();
        expects && (holds_unknown(a) || holds_unknown(b))
    }

    /// Returns the unknown that decides which of several alternatives fit. What an alternative
    /// waits for of its own nodes does not count: they answer only once it is chosen. Nor does
    /// a clause that no answer decides, which plain CUE does not wait for either.
    pub(crate) fn unknown_choice(&mut self, v: VId, alternatives: &[VId]) -> Option<ErrId> {
        self.ev.unknowns.as_ref()?;
        let is_leaf = |x: &VId| self.ev.arcs(*x).is_empty();
        let is_noted = self.ev.vertices[v]
            .notes()
            .is_some_and(|n| n.value.is_some());
        if is_noted && alternatives.iter().all(is_leaf) {
            return None;
        }
        let mut unknowns = Vec::new();
        for alternative in alternatives {
            unknowns.extend(self.unknown_constraints(*alternative));
        }
        if !unknowns.is_empty() {
            let own = self.standings(v);
            let own: Vec<_> = own
                .iter()
                .map(|at| self.ev.address_path(at.address))
                .collect();
            let is_own = |cause: &Cause| match cause {
                Cause::Attribute { node, .. } => {
                    let path = self.ev.address_path(*node);
                    own.iter().any(|top| path.starts_with(top))
                }
                Cause::Clause(_) => true,
                Cause::Tag(_) => false,
            };
            unknowns.retain(|unknown| !self.ev.causes(*unknown).iter().all(is_own));
        }
        let unknown = self.join_unknowns(unknowns)?;
        self.ev
            .note_undecided(v, Part::Value(XId::NONE), EnvId::NONE, unknown);
        Some(unknown)
    }

    /// Returns the unknown in what a builtin reads of its arguments.
    pub(crate) fn unknown_arguments(&mut self, f: Func, args: &[Val]) -> Option<ErrId> {
        let mut unknowns = Vec::new();
        for (index, arg) in args.iter().enumerate() {
            let Data::Vertex(v) = arg.data else { continue };
            match (reads(f, index), args.get(1).map(|depth| depth.data)) {
                (Reads::Shape(depth), _) => self.unknown_shapes(v, depth, &mut unknowns),
                (Reads::ShapeToDepth, Some(Data::Int(depth))) => {
                    self.unknown_shapes(v, u64::try_from(depth).unwrap_or(u64::MAX), &mut unknowns)
                }
                _ => {
                    let unknown = self.unknown_data_inner(v, None);
                    unknowns.extend(
                        unknown.filter(|e| index == 0 || self.ev.view().waits_for_input(*e)),
                    );
                }
            }
        }
        self.join_unknowns(unknowns)
    }

    fn unknown_shapes(&mut self, top: VId, depth: u64, unknowns: &mut Vec<ErrId>) {
        let mut stack = vec![(top, depth)];
        while let Some((v, depth)) = stack.pop() {
            self.ev.head(v);
            self.ev.refresher().note_read(v);
            unknowns.extend(self.ev.stored_unknown(v));
            let shape = if v == top {
                self.unknown_shape(v, None)
            } else {
                self.ev.unknown_value(v, None)
            };
            unknowns.extend(shape);
            if depth > 0 {
                let list = self.ev.default_vertex(v);
                stack.extend(self.ev.elements(list).map(|element| (element, depth - 1)));
            }
        }
    }

    /// Notes that a validator or a `try` of a vertex waits, so that it runs again after the answer.
    pub(crate) fn note_waiting_check(&mut self, v: VId, unknown: ErrId) {
        let known = self.ev.vertices[v].notes_mut().check;
        self.ev.vertices[v].notes_mut().check = self.ev.combine(known, unknown);
    }
}

impl View<'_> {
    /// Returns false if a vertex has to copy another and can't point at it, because an answer or a
    /// clause could make them differ.
    pub(crate) fn may_share(&self, v: VId, target: VId) -> bool {
        if !self.ev.expects_answers() {
            return true;
        }
        let is_attribute = |node: &NodeNote| node.attribute != Label::NONE;
        !self.ev.vertices[v].may_change()
            && !self.enclosing_nodes(target).iter().any(is_attribute)
            && (!self.has_address(v) || self.has_address(target))
    }

    /// Returns true if an unknown waits for a node or a tag. Other clauses that are not decided are
    /// usual in the comparators and schemas that builtins take after their data.
    pub(crate) fn waits_for_input(&self, unknown: ErrId) -> bool {
        let mut causes = self.ev.causes(unknown).into_iter();
        causes.any(|cause| !matches!(cause, Cause::Clause(_)))
    }
}
