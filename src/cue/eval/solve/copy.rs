//! Follows a reference by copying the conjuncts of its target (rule 3), unless that would never end
//! (rule 7). A reference that stands alone shares its target instead.

use smallvec::SmallVec;

use crate::eval::Evaluator;
use crate::eval::model::error::ErrId;
use crate::eval::model::history::Turn;
use crate::eval::model::key::Key;
use crate::eval::model::kind::{Code, Kind};
use crate::eval::model::program::{Expr, Op, XId};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{CloseInfo, Conjunct, Item, RefId, RefNode, Role, Stage, VId};
use crate::eval::model::work::{Job, State, Step, Wait};
use crate::eval::solve::meaning::Names;
use crate::eval::solve::steps::Question;
use crate::eval::store::stack::Activity;

/// After this many references in a row, a finished atom is taken as it is. Messages then name fewer
/// positions, but a long chain takes linear time.
const SHORT_CHAIN: usize = 6;

impl Evaluator {
    pub(super) fn run_reference(&mut self, v: VId, mut conjunct: Conjunct) -> Result<(), ErrId> {
        let x = self.program.conjunct_expr(&conjunct);
        let target = match conjunct.item {
            Item::Val(Val {
                data: Data::Vertex(target),
                ..
            }) => target,
            _ => self.resolve(x, conjunct.env)?,
        };

        let key = self.vertices[target].key;
        let own = self.vertices[v].key;
        let mut repeats = false;
        let mut length = 0;
        for visit in self.frames.trail(conjunct.info.trail) {
            if visit.target == key && self.vertices[visit.copy].key == own {
                return Ok(());
            }
            repeats |= visit.target == key;
            length += 1;
        }
        self.count_looks(v, length + self.vertices[v].depth as usize);
        if key == own {
            return Ok(());
        }

        repeats |= self.is_within(self.vertices[v].parent, key);
        if repeats && self.is_call(v, conjunct) {
            conjunct.info.trail = self.trail_of_call(v, conjunct, key);
            repeats = false;
        }
        if repeats && !self.may_repeat(v, conjunct, key) && !self.is_smaller_call(v, conjunct, key)
        {
            self.order_matters = true;
            self.note_repeat(v, conjunct, key);
            return Ok(());
        }
        if !repeats && self.share(v, conjunct, target) {
            return Ok(());
        }

        let visit = RefNode {
            expr: x,
            next: RefId::NONE,
            target: key,
            copy: v,
            repeats,
        };
        self.copy(
            conjunct,
            target,
            visit,
            self.copies_scalars || length > SHORT_CHAIN,
        )
    }

    /// Returns true if a vertex or one of its ancestors has this key.
    pub(super) fn is_within(&self, v: VId, key: Key) -> bool {
        self.vertices
            .upwards(v)
            .any(|above| self.vertices[above].key == key)
    }

    fn copy(
        &mut self,
        reference: Conjunct,
        target: VId,
        visit: RefNode,
        takes_atoms: bool,
    ) -> Result<(), ErrId> {
        let v = visit.copy;
        let wait = self.settle(target, Question::Conjuncts);
        let is_computed = self
            .conjuncts(target)
            .iter()
            .any(|conjunct| self.gives_atom(conjunct, reference));
        if is_computed {
            self.head(target);
        }
        let source = &self.vertices[self.vertices.shared(target)];
        // A wrong scalar is reported once, and not again for each copy.
        let error = source.base.err().unwrap_or_default();
        if source.is_finished()
            && !source.kind.meets(Kind::COMPOSITE)
            && self.errors.is_fatal(error)
            && self.errors.code(error) != Code::Structural
        {
            return Err(error);
        }

        let is_atom = source.is_finished()
            && source.base.is_atom()
            && source.arcs.is_empty()
            && !source.may_change();
        if wait.is_undecided || is_atom && (takes_atoms || is_computed) {
            return self.copy_atom(v, reference, target, wait);
        }
        // The step runs again after the wait, and copies what has come meanwhile.
        self.reg.wait.add(wait);

        let mut info = self.after_reads(reference.info, visit.expr);
        if self.names_definition(visit.expr) {
            let Some(sealed) = self.seal_copy(v, Conjunct { info, ..reference }, target) else {
                return Ok(());
            };
            info = sealed;
        }
        info.trail = self.longer_trail(info.trail, target, visit);
        if self.expects_answers()
            && let Some(value) = self.unknown_values().copy_unknowns(v, target)?
        {
            if self
                .vertices
                .work_mut(v)
                .seen
                .insert(visit.target.with(info.within))
            {
                self.take_value(v, Conjunct { info, ..reference }, value);
            }
            return Ok(());
        }

        let copy = visit
            .target
            .with(self.witness_key(info.marks))
            .with(info.within);
        for index in 0..self.vertices[target].conjuncts.len() {
            let original = self.vertices[target].conjuncts[index];
            let key = copy
                .with(self.key_of(&original))
                .with(self.frames[original.info.marks].key);
            if !self.is_echo(&original, visit) && self.vertices.work_mut(v).seen.insert(key) {
                let info = self.copied_info(info, visit.expr, &original);
                let item = self.copied_item(target, original)?;
                self.take(
                    v,
                    Conjunct {
                        item,
                        info,
                        ..original
                    },
                );
            }
        }
        Ok(())
    }

    /// A finished lone reference to a part of a definition, such as `p: #D.part`, hands on that
    /// part without a seal. `cue` accepts further fields there, and programs rely on that.
    fn copied_item(&mut self, target: VId, original: Conjunct) -> Result<Item, ErrId> {
        let x = self.program.conjunct_expr(&original);
        let vertex = &self.vertices[target];
        if vertex.is_shared()
            && vertex.is_finished()
            && self.names_definition(x)
            && !self.ends_in_definition(x)
        {
            return Ok(Item::Val(Val::of(self.resolve(x, original.env)?)));
        }
        Ok(original.item)
    }

    /// Returns true if a target with this conjunct is better read than copied. A calculation need
    /// not be repeated, and a decided value must not bring its defaults into an alternative.
    fn gives_atom(&self, conjunct: &Conjunct, reference: Conjunct) -> bool {
        match self.program.expr(self.program.conjunct_expr(conjunct)) {
            Expr::Binary(op, ..) => op != Op::And,
            Expr::Val(value) => value.is_atom() && reference.info.within > 0,
            other => matches!(other, Expr::Interpolation(..)),
        }
    }

    /// Returns true for a conjunct that an alternative of an embedded field has given to that
    /// field.
    fn is_echo(&self, original: &Conjunct, visit: RefNode) -> bool {
        self.vertices[visit.copy].owner.is_some()
            && self.frames[original.env].vertex == visit.copy
            && matches!(
                self.frames[self.frames[original.info.place].up].turn,
                Turn::Alternative(_)
            )
            && self
                .frames
                .trail(original.info.trail)
                .any(|earlier| earlier.target == visit.target)
    }

    /// Takes the atom of a target, which is all that can be read while a choice above it is open.
    fn copy_atom(
        &mut self,
        v: VId,
        reference: Conjunct,
        target: VId,
        wait: Wait,
    ) -> Result<(), ErrId> {
        let atom = self.read(target)?;
        if !atom.is_atom() {
            self.reg.wait.add(wait);
            return Err(ErrId::CYCLE);
        }
        self.reg.wait = Wait::NONE;
        self.take_value(v, reference, atom);
        Ok(())
    }

    /// Adds a visit to a trail. A reference into a copy forgets the visit that made that copy.
    fn longer_trail(&mut self, trail: RefId, target: VId, visit: RefNode) -> RefId {
        let stays = |earlier: &&RefNode| {
            earlier.copy == visit.copy || !self.is_within(target, self.vertices[earlier.copy].key)
        };
        let mut next = trail;
        if !self.frames.trail(trail).all(|earlier| stays(&earlier)) {
            let mut kept: SmallVec<RefNode, 8> =
                self.frames.trail(trail).filter(stays).copied().collect();
            // The position of the first reference still decides the order in which fields are
            // printed.
            let first = self
                .frames
                .trail(trail)
                .last()
                .filter(|first| !stays(first));
            kept.extend(first.map(|first| RefNode {
                expr: first.expr,
                ..self.frames[RefId::NONE]
            }));
            next = self.extended(RefId::NONE, kept);
        }
        self.frames.add_reference(RefNode { next, ..visit })
    }

    pub(super) fn extended(&mut self, trail: RefId, latest_first: SmallVec<RefNode, 8>) -> RefId {
        let visits = latest_first.into_iter().rev();
        visits.fold(trail, |next, visit| {
            self.frames.add_reference(RefNode { next, ..visit })
        })
    }

    /// Joins the history of a reference with that of a conjunct which it copies.
    fn copied_info(&mut self, reference: CloseInfo, at: XId, original: &Conjunct) -> CloseInfo {
        let x = self.program.conjunct_expr(original);
        let mut info = reference;
        info.is_data = original.info.is_data;

        let mut looks = 0;
        let is_new = |visit: &&RefNode| {
            let mut known = self.frames.trail(reference.trail).inspect(|_| looks += 1);
            !known.any(|known| known.target == visit.target && known.repeats >= visit.repeats)
        };
        let more = self
            .frames
            .trail(original.info.trail)
            .filter(is_new)
            .copied()
            .collect();
        self.count_looks(self.reg.vertex, looks);
        info.trail = self.extended(reference.trail, more);

        if !matches!(self.program.expr(x), Expr::Val(value) if value.is_atom()) {
            info.marks = self.copied_marks(reference.marks, original.info.marks);
            info.place =
                self.frames
                    .add_place(reference.place, at, Turn::Copy(original.info.place, x));
        }
        info
    }

    /// Points a vertex at the target of its reference, if nothing else can ever be said about it.
    fn share(&mut self, v: VId, reference: Conjunct, target: VId) -> bool {
        let parts = self.so_far(v).parts;
        if parts != 1 && !self.repeats_one_reference(v, reference)
            || self.reg.wait.is_some()
            || self.settle(v, Question::Conjuncts).is_some()
        {
            return false;
        }
        let end = self.vertices.shared(target);
        let is_alone = self.so_far(v).parts == parts
            && self.so_far(v).taken == self.vertices[v].conjuncts.len();
        if !is_alone
            || self.is_within(v, self.vertices[end].key)
            || !self.view().may_share(v, target)
            || self.ignores_closedness(v)
        {
            return false;
        }

        self.refresher().note_read(target);
        self.so_far_mut(v).shared = Some(reference);
        self.vertices[v].base = Val::new(Data::Vertex(end), self.reg.src);
        self.vertices[v].is_closed = self.frames[reference.info.marks].has_seal;
        self.vertices[v].prints_as_copy = if end == target {
            !matches!(reference.item, Item::Val(_)) && self.is_temporary(target)
        } else {
            self.vertices[target].prints_as_copy
        };

        if parts > 1 {
            let steps = self.vertices.work_mut(v).steps.iter_mut();
            for repetition in steps.filter(|step| step.state == State::Ready) {
                repetition.state = State::Done;
            }
        }
        true
    }

    /// Returns true for a `let`, an operand and the parts of an operand.
    fn is_temporary(&self, v: VId) -> bool {
        self.vertices[v].is_let
            || self
                .vertices
                .upwards(v)
                .map(|it| &self.vertices[it])
                .any(|it| it.role == Role::Operand && !it.is_let)
    }

    /// Returns true for `a & a`, which is `a` and so keeps its order of fields.
    fn repeats_one_reference(&mut self, v: VId, reference: Conjunct) -> bool {
        let steps = self.open_steps(v);
        let count = steps.len();
        let is_ready = |step: &Step| step.job == Job::Reference && step.state == State::Ready;
        if count != self.so_far(v).parts as usize || !steps.iter().skip(1).all(is_ready) {
            return false;
        }

        let target_of = |ev: &mut Self, it: Conjunct| {
            ev.meaning_key(ev.program.conjunct_expr(&it), it.env, Names::ByTarget)
        };
        let target = target_of(self, reference);
        target.is_some()
            && (1..count).all(|index| target_of(self, self.open_steps(v)[index].conjunct) == target)
    }

    pub(super) fn evaluate_shared(&mut self, v: VId, question: Question) -> Wait {
        let Some(target) = self.vertices[v].base.vertex() else {
            return Wait::NONE;
        };
        let depth = self.so_far(v).sharing_at;
        if depth > 0 && question == Question::All {
            return self.meet_again(depth);
        }

        let wait = if question == Question::All && !self.vertices[target].is_finished() {
            self.finish_target(v, target)
        } else {
            self.head(target)
        };
        let Some(reference) = self.so_far(v).shared else {
            return self.finish(v);
        };

        // The target may contain this very trial, which only a copy with its trail can tell.
        let is_in_trial = || {
            self.vertices
                .upwards(v)
                .any(|above| self.vertices[above].owner.is_some())
        };
        if wait.is_some() && question == Question::All && is_in_trial() {
            self.unshare(v);
            self.put_off(v, Job::Reference, reference);
            return self.finish(v);
        }

        let end = self.vertices.shared(target);
        if end != target {
            self.vertices[v].base.data = Data::Vertex(end);
            self.vertices[v].prints_as_copy = self.vertices[target].prints_as_copy;
        }
        if !self.vertices[target].is_finished() {
            return wait;
        }

        // A part of an operand has no path at which its error would be reported.
        let error = self.vertices.error(target);
        if self.errors.is_fatal(error) && !self.errors[error].child_error && !self.has_path(target)
        {
            self.vertices[v].base = Val::error(error);
        }
        self.conclude(v, Wait::NONE)
    }

    fn finish_target(&mut self, v: VId, target: VId) -> Wait {
        let depth = self.stack.push(Activity::Sharing, v, XId::NONE);
        self.so_far_mut(v).sharing_at = depth;
        let wait = self.finish(target);
        self.so_far_mut(v).sharing_at = 0;
        let promises = self.stack.pop();
        self.check_promises(v, XId::NONE, promises);
        self.stack.remaining(wait)
    }

    /// Handles a lone reference that is met while its own target is being finished.
    fn meet_again(&mut self, depth: u32) -> Wait {
        self.order_matters = true;
        let between = &self.stack.running[depth as usize - 1..];
        let Some(other) = between
            .iter()
            .rposition(|running| running.activity != Activity::Sharing)
        else {
            let last = between[between.len() - 1].vertex;
            let error = self.structural_cycle(last);
            self.unshare(last);
            self.fail(last, error);
            self.vertices[last].base = Val::error(error);
            return self.stack.wait_for(self.stack.depth());
        };
        self.stack.wait_for(depth + other as u32)
    }

    fn unshare(&mut self, v: VId) {
        let so_far = self.so_far_mut(v);
        so_far.shared = None;
        so_far.parts += 1;
        self.vertices[v].base = Val::UNSET;
        self.vertices[v].prints_as_copy = false;
        self.vertices[v].stage = Stage::Begun;
    }
}
