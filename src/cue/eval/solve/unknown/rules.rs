//! Passes unknowns through references, tests, alternatives and builtins. In plain CUE each of them
//! would lose it: a reference copies conjuncts without reading a value, and the others swallow an
//! incomplete error.

use super::{Cause, UnknownValues};
use crate::eval::library::{Func, R};
use crate::eval::model::error::ErrId;
use crate::eval::model::label::Label;
use crate::eval::model::notes::{NodeNote, Part};
use crate::eval::model::program::XId;
use crate::eval::model::state::{Cond, Flags, Mode};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{CloseInfo, EnvId, Status, VId};
use crate::eval::view::View;

/// The part of its first argument that a builtin reads.
#[derive(Clone, Copy)]
enum Reads {
    /// Only that it is there.
    Nothing,
    /// Its fields or elements, and those of the lists in it down to this depth, but not their
    /// values.
    Shape(u64),
    /// All of it.
    Everything,
}

impl UnknownValues<'_> {
    /// Turns the value of an expression into the unknown that it reads as, if there is one.
    #[inline]
    pub(crate) fn or_unknown(&mut self, val: Val) -> Val {
        match val.data {
            Data::Vertex(v) if self.ev.expects_answers() => {
                let unknown = self.ev.unknown_value(v, None);
                // The fields of a struct can be read although one of its clauses waits.
                let has_fields = !self.ev.vertices[self.ev.deref(v)].structs.is_empty();
                let unknown = unknown.or_else(|| self.ev.stored_unknown(v).filter(|_| !has_fields));
                unknown.map_or(val, |unknown| Val::bare(Data::Err(unknown)))
            }
            _ => val,
        }
    }

    /// Turns the cycle error of an argument into an unknown if the argument names an attribute of a
    /// node without an answer. A loop with computed labels keeps the fields beside it unfinished.
    pub(crate) fn unknown_for_cycle(&mut self, x: XId, val: Val, flags: Flags) -> R<Val> {
        if val.data != Val::CYCLE.data
            || !self.ev.expects_answers()
            || !self.ev.program.is_reference(x)
        {
            return Ok(val);
        }
        let cycle = self.ev.reporter().take_err();
        let v = self.ev.resolver().resolve(x, flags)?;
        let nodes = v.is_some().then(|| self.unanswered_nodes(v, None));
        let Some(node) = nodes.and_then(|nodes| nodes.first().copied()) else {
            self.ev.reg.errs = cycle;
            return Ok(val);
        };
        let unknown = self.unknown_attribute(node, Label::NONE);
        self.ev.refresher().seen_at(v, Some(unknown));
        self.ev.reg.errs = unknown;
        Ok(Val::bare(Data::Err(unknown)))
    }

    /// Records an unknown as the error of a lookup if the field may still come. Returns true if it
    /// did.
    pub(crate) fn wait_for_field(&mut self, v: VId, label: Label) -> bool {
        let unknown = self.ev.unknown_field(v, label, None);
        unknown
            .inspect(|e| self.ev.reporter().add_error(*e))
            .is_some()
    }

    /// Gives a vertex that copies the conjuncts of another what is still to come for that one.
    /// Returns true if the vertex got the value instead, so that no conjunct has to be copied.
    pub(crate) fn copy_unknowns(&mut self, v: VId, source: VId, info: CloseInfo) -> R<bool> {
        self.ev.refresher().note_read(source);
        if self.ev.vertices[source].may_change() {
            self.copy_writes(v, source);
        }
        let source = self.ev.vertices.deref_non_disjunct(source);
        let mut nodes = self.ev.view().enclosing_nodes(source);
        nodes.retain(|node| node.attribute != Label::NONE);
        if nodes.is_empty() && !self.is_tag(source) {
            self.note_copy(v, source);
            return Ok(false);
        }
        if self.ev.vertices[source].status == Status::Unprocessed {
            let needs = Cond::GENERIC_DISJUNCTION.or(Cond::ARC_TYPE);
            self.ev
                .unifier()
                .unify(source, Flags::new(needs, Mode::Attempt))?;
        }
        let unknown = self.ev.unknown_value(source, None);
        self.ev.unifier().unshare(v)?;
        if let Some(unknown) = unknown {
            self.note_unknown_value(v, unknown);
        }
        if let Some(value) = self.value_of_chain(source) {
            self.ev
                .inserter()
                .insert_value(v, EnvId::NONE, value, info)?;
            return Ok(true);
        }
        if unknown.is_none()
            && !self
                .ev
                .vertices
                .is_plain_scalar(self.ev.vertices[self.ev.deref(source)].base)
        {
            let copies = nodes.into_iter().map(|node| NodeNote {
                is_copy: true,
                ..node
            });
            self.ev.vertices[v].notes_mut().nodes.extend(copies);
        }
        Ok(false)
    }

    /// Returns the value of a finished attribute without fields that was taken from elsewhere. To
    /// copy its conjuncts would follow every link of a chain of such attributes again.
    fn value_of_chain(&self, source: VId) -> Option<Val> {
        let x = &self.ev.vertices[source];
        if x.status != Status::Finalized || x.is_leaf() || !x.structs.is_empty() {
            return None;
        }
        let is_simple =
            |val: &Val| self.ev.vertices.is_plain_scalar(*val) || matches!(val.data, Data::Kind(_));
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
        if x.status == Status::Finalized && self.ev.vertices.is_plain_scalar(x.base) {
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
        if above.all(|v| self.ev.vertices[v].rooted()) {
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
            .tracer()
            .note_part(v, Part::Value(XId::NONE), EnvId::NONE, unknown);
        Some(unknown)
    }

    /// Returns the unknown in what a builtin reads of its arguments.
    pub(crate) fn unknown_arguments(&mut self, f: &Func, args: &[Val]) -> R<Option<ErrId>> {
        let mut unknowns = Vec::new();
        for (index, arg) in args.iter().enumerate() {
            let Data::Vertex(v) = arg.data else { continue };
            match self.reads(f, index, args) {
                Reads::Nothing => {}
                Reads::Shape(depth) => self.unknown_shapes(v, depth, &mut unknowns)?,
                Reads::Everything => {
                    let unknown = self.unknown_data_inner(v, None)?;
                    unknowns.extend(
                        unknown.filter(|e| index == 0 || self.ev.view().waits_for_input(*e)),
                    );
                }
            }
        }
        Ok(self.join_unknowns(unknowns))
    }

    fn reads(&self, f: &Func, index: usize, args: &[Val]) -> Reads {
        match (f.package, f.name) {
            _ if index > 0 => Reads::Everything,
            ("", "close" | "__closeAll" | "__reclose" | "testExperiment") => Reads::Nothing,
            ("", "len" | "and" | "or")
            | ("struct", "MinFields" | "MaxFields")
            | ("list", "Drop" | "Take" | "Slice" | "Repeat" | "Reverse")
            | ("list", "MinItems" | "MaxItems") => Reads::Shape(0),
            ("list", "Concat") => Reads::Shape(1),
            ("list", "FlattenN") => match args
                .get(1)
                .map(|depth| self.ev.view().unwrap(*depth).data)
            {
                Some(Data::Int(depth)) => Reads::Shape(u64::try_from(depth).unwrap_or(u64::MAX)),
                _ => Reads::Everything,
            },
            _ => Reads::Everything,
        }
    }

    fn unknown_shapes(&mut self, top: VId, depth: u64, unknowns: &mut Vec<ErrId>) -> R<()> {
        let mut stack = vec![(top, depth)];
        while let Some((v, depth)) = stack.pop() {
            if v != top && self.ev.vertices[v].status == Status::Unprocessed {
                self.ev.unifier().finalize_inner(v)?;
            }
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
        Ok(())
    }

    /// Notes that a validator or a `try` of a vertex waits, so that it runs again after the answer.
    pub(crate) fn note_waiting_check(&mut self, v: VId, unknown: ErrId) {
        let known = self.ev.vertices[v].notes_mut().check;
        self.ev.vertices[v].notes_mut().check = self.ev.reporter().combine(known, unknown);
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

    /// Returns true if a list is in a node, whose answer may give parts of its elements.
    pub(crate) fn is_in_node(&self, v: VId) -> bool {
        self.ev.expects_answers() && !self.enclosing_nodes(v).is_empty()
    }

    /// Returns true if an unknown waits for a node or a tag. Other clauses that are not decided are
    /// usual in the comparators and schemas that builtins take after their data.
    pub(crate) fn waits_for_input(&self, unknown: ErrId) -> bool {
        let mut causes = self.ev.causes(unknown).into_iter();
        causes.any(|cause| !matches!(cause, Cause::Clause(_)))
    }

    /// Returns the unknown that a validator or a `try` of a vertex waits for.
    pub(crate) fn waiting_check(&self, v: VId) -> Option<ErrId> {
        let check = self.ev.vertices[v].notes()?.check;
        check.is_some().then_some(check)
    }
}
