//! Decides whether a reference that repeats is followed (rule 7).
//!
//! A recursive *type* unfolds as far as data feeds it, and is otherwise a structural cycle, which a
//! disjunction may drop. A recursive *call* is followed. If it does not end, that is a
//! limit, which nothing can catch.

use crate::eval::Evaluator;
use crate::eval::model::error::{ErrId, args};
use crate::eval::model::history::Turn;
use crate::eval::model::key::Key;
use crate::eval::model::kind::Code;
use crate::eval::model::label::Label;
use crate::eval::model::program::{Decl, Expr, XId};
use crate::eval::model::value::Data;
use crate::eval::model::vertex::{Conjunct, EnvId, Literal, RefId, RefNode, Role, VId};
use crate::eval::model::work::Job;
use crate::syntax::source::Pos;

impl Evaluator {
    /// Returns true for a reference that is given arguments, and of which only a result is used:
    /// `(#F & {in: x}).out`, or a field that a clause adds inside such an expression.
    pub(super) fn is_call(&self, v: VId, reference: Conjunct) -> bool {
        let vertex = &self.vertices[v];
        // The braces of `{a}.b` are no argument.
        let only_embeds = |it: &Literal| match self.program.expr(it.x) {
            Expr::Struct(literal) => {
                it.env == reference.env && self.program.struct_decls(literal).len() == 1
            }
            _ => false,
        };
        let least = if vertex.literals().iter().any(only_embeds) {
            3
        } else {
            2
        };
        if self.so_far(v).parts < least || vertex.owner.is_some() || self.has_path(v) {
            return false;
        }

        let turns = self
            .frames
            .turns(reference.info.place)
            .map(|place| place.turn);
        let mut ends =
            turns.filter(|turn| !matches!(turn, Turn::Field | Turn::Computed | Turn::OwnRead));
        matches!(ends.next(), None | Some(Turn::Round(_)))
    }

    /// Returns true if a disjunction calls itself with an argument that is smaller than ever
    /// before.
    ///
    /// No clause ends `#F: {of: string, …} | {of: [_], … #F & {of: inner} …}`, and an alternative
    /// that does not fit makes its call too. So such a call is followed only where it has to end.
    pub(super) fn is_smaller_call(&mut self, v: VId, reference: Conjunct, function: Key) -> bool {
        if !self.vertices[v].owner.is_some() || reference.info.within > 0 || self.has_path(v) {
            return false;
        }

        let visits = self
            .frames
            .trail(reference.info.trail)
            .filter(|it| it.target == function);
        let earlier =
            Vec::from_iter(visits.flat_map(|it| self.written_arguments(it.copy, function)));

        self.written_arguments(v, function)
            .into_iter()
            .any(|(label, x, env)| {
                let mut rivals = earlier.iter().filter(|it| it.0 == label).peekable();
                let size = rivals.peek().and_then(|_| self.size_of_data(x, env));
                size.is_some() && rivals.all(|(_, x, env)| size < self.size_of_data(*x, *env))
            })
    }

    /// Returns the fields that are written beside a function.
    fn written_arguments(&self, call: VId, function: Key) -> Vec<(Label, XId, EnvId)> {
        let mut arguments = Vec::new();
        for literal in self.vertices[call].literals() {
            let mut trail = self.frames.trail(literal.info.trail);
            if let Expr::Struct(written) = self.program.expr(literal.x)
                && !trail.any(|it| it.target == function && it.copy == call)
            {
                for d in self.program.struct_decls(written) {
                    if let Decl::Field { label, value, .. } = self.program.decl(*d) {
                        arguments.push((label, value, literal.env));
                    }
                }
            }
        }
        arguments
    }

    /// Counts values, with more for a longer string and for a larger positive integer.
    fn size_of_data(&mut self, x: XId, env: EnvId) -> Option<u64> {
        let mut left = vec![self.operand(x, env)];
        let mut size = 0;
        while let Some(v) = left.pop() {
            self.spend(v, 1);
            let value = self.read(v).ok().filter(|_| !self.is_over())?;
            size += 1 + match value.data {
                Data::Vertex(inner) => {
                    self.read_whole(inner).ok()?;
                    left.extend(self.data_fields(inner));
                    0
                }
                Data::Int(number) => u64::try_from(number).unwrap_or(0),
                _ if value.is_atom() => self.text_of(value).map_or(0, |it| it.len() as u64),
                _ => return None,
            };
        }
        Some(size)
    }

    /// Returns the trail on which a call goes on, as if it were the first of its function.
    pub(super) fn trail_of_call(&mut self, v: VId, reference: Conjunct, function: Key) -> RefId {
        if self.is_third_bare_call(v, reference) {
            self.meter().stop(
                "structural cycle: a struct calls itself more than twice; put the call into a \
                 struct or a list of its result",
            );
        }

        let trail = reference.info.trail;
        // A call whose result is that of the next one adds to the trail, and not to the ancestors.
        let depth = self
            .vertices
            .upwards(v)
            .count()
            .max(2 * self.frames.trail(trail).count());
        self.count_looks(v, depth);
        self.meter().check_calls(v, depth);

        let visits = self.frames.trail(trail);
        let first = visits.filter(|visit| visit.target == function).last();
        first.map_or(trail, |visit| visit.next)
    }

    /// Returns true if a clause makes the same call three times over, with no field in between.
    /// `cue` refuses that, whatever the data.
    fn is_third_bare_call(&self, v: VId, reference: Conjunct) -> bool {
        let text = |v: VId| {
            let vertex = &self.vertices[v];
            (
                vertex.role,
                vertex
                    .conjuncts
                    .first()
                    .map(|it| self.program.conjunct_expr(it)),
            )
        };
        let calls = self
            .vertices
            .upwards(v)
            .take_while(|it| text(*it) == (Role::Operand, text(v).1));

        let around = || self.vertices[self.vertices[v].parent].literals();
        let is_of_clause = |it: &Literal| {
            let above = self.frames[it.info.place].up;
            it.env == reference.env && matches!(self.frames[above].turn, Turn::Round(_))
        };
        calls.take(3).count() == 3 && around().iter().any(is_of_clause)
    }

    /// Returns true if the vertex is fed or, for a field, if the vertex of the last visit was. The
    /// value that a validator is checking may repeat too.
    pub(super) fn may_repeat(&self, v: VId, reference: Conjunct, target: Key) -> bool {
        let last = self
            .frames
            .trail(reference.info.trail)
            .find(|visit| visit.target == target);
        self.is_fed(v, target)
            || self.is_checked_value(v, target)
            || self.vertices[v].role == Role::Field
                && last.is_some_and(|last| self.is_fed(last.copy, target))
    }

    /// Returns true if a schema gives the value that it checks to one of its own fields.
    fn is_checked_value(&self, v: VId, target: Key) -> bool {
        let checked = self.stack.validators.last().map(|(_, checked)| *checked);
        checked.is_some_and(|checked| {
            self.vertices[checked].key == target
                && self.vertices[self.vertices[v].parent].key == target
        })
    }

    /// Returns true if a vertex has a value that came neither from the target nor from a
    /// repetition.
    fn is_fed(&self, v: VId, target: Key) -> bool {
        let is_fresh = |literal: &Literal| {
            let mut trail = self.frames.trail(literal.info.trail);
            !trail.any(|visit| visit.repeats || visit.target == target && visit.copy == v)
        };
        self.so_far(v).is_fed || self.vertices[v].literals().iter().any(is_fresh)
    }

    /// Keeps a repeating reference until the vertex is fed. A step that was put back brings it
    /// again.
    pub(super) fn note_repeat(&mut self, v: VId, reference: Conjunct, target: Key) {
        self.count_looks(v, self.vertices.work(v).repeats.len());
        let repeats = &mut self.vertices.work_mut(v).repeats;
        if !repeats.contains(&(reference, target)) {
            repeats.push((reference, target));
        }
    }

    /// Turns a repeating reference back into a step, if the vertex has been fed since.
    #[inline]
    pub(super) fn unfold(&mut self, v: VId) -> bool {
        let mut repeats = self.vertices.work(v).repeats.iter();
        let Some(index) =
            repeats.position(|(reference, target)| self.may_repeat(v, *reference, *target))
        else {
            return false;
        };
        let (reference, _) = self.vertices.work_mut(v).repeats.remove(index);
        self.put_off(v, Job::Reference, reference);
        true
    }

    pub(super) fn structural_cycle(&mut self, v: VId) -> ErrId {
        self.at_vertex(v, |ev| {
            ev.errf_at(Code::Structural, Pos::NONE, "structural cycle", args![])
        })
    }

    /// Returns the trail of a loop's round. Data that was given to a repeated copy feeds that copy.
    pub(super) fn trail_of_round(&mut self, trail: RefId, element: VId) -> RefId {
        let repeats = |trail| self.frames.trail(trail).any(|visit| visit.repeats);
        if !repeats(trail)
            || self
                .conjuncts(element)
                .iter()
                .all(|conjunct| repeats(conjunct.info.trail))
        {
            return trail;
        }
        let fed = |visit: &RefNode| RefNode {
            repeats: visit.repeats && !self.is_within(element, self.vertices[visit.copy].key),
            ..*visit
        };
        self.extended(RefId::NONE, self.frames.trail(trail).map(fed).collect())
    }
}
