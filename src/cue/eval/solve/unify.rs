//! Evaluates a vertex until the requested conditions are met.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

mod release;
mod share;

use smallvec::SmallVec;

use crate::eval::Evaluator;
use crate::eval::library::R;
use crate::eval::model::error::{Arg, ErrId};
use crate::eval::model::kind::{ArcType, Code, Kind};
use crate::eval::model::state::{Cond, Flags, KindOrigin, Mode};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Conjunct, Cyclic, EnvId, Item, Status, VId};
use crate::syntax::source::Pos;

/// Takes a vertex through its evaluation, from its conjuncts to its final value.
pub(crate) struct Unifier<'e> {
    ev: &'e mut Evaluator,
}

impl Evaluator {
    pub(crate) fn unifier(&mut self) -> Unifier<'_> {
        Unifier { ev: self }
    }

    /// Evaluates a vertex and everything below it.
    pub fn finalize(&mut self, v: VId) {
        // Without a running task, nothing can be suspended.
        let _ = self.unifier().finalize_inner(v);
    }

    /// Evaluates a vertex far enough to decide which fields it has, but not their values.
    pub fn eval_fields(&mut self, v: VId) {
        let saved = self.reg;
        let _ = self.unifier().complete_arcs_only(v);
        self.reg = saved;
    }
}

impl Unifier<'_> {
    pub(crate) fn finalize_inner(&mut self, v: VId) -> R<()> {
        let saved = self.ev.reporter().take_err();
        let r = self.unify(v, Flags::new(Cond::ALL, Mode::Finalize).typos());
        self.ev.reg.errs = saved;
        r.map(|_| ())
    }

    /// Finalizes a vertex. If it is already being evaluated, closedness is not checked.
    pub(crate) fn finalize_early(&mut self, v: VId) -> R<()> {
        let saved = self.ev.reporter().take_err();
        let typos = !self.ev.vertices.has_state(v);
        let flags = Flags::new(Cond::ALL, Mode::Finalize);
        let r = self.unify(v, Flags { typos, ..flags });
        self.ev.reg.errs = saved;
        r.map(|_| ())
    }

    pub(super) fn complete_arcs_only(&mut self, v: VId) -> R<()> {
        self.unify(
            v,
            Flags::new(Cond::ALL.without(Cond::SUB_FIELDS), Mode::Finalize),
        )?;
        if self.ev.vertices[v].arc == ArcType::Pending {
            let label = self.ev.vertices[v].label;
            let pos = self.ev.reg.src;
            self.ev.add_errf(
                Code::Incomplete,
                pos,
                "undefined field: {}",
                vec![Arg::Label(label)],
            );
        }
        Ok(())
    }

    pub(super) fn unify(&mut self, v: VId, flags: Flags) -> R<bool> {
        if flags.mode == Mode::Ignore {
            return Ok(false);
        }
        if self.ev.is_over() {
            self.ev.meter().give_up(v);
            return Ok(true);
        }
        if !self.ev.scheduler().start(v)? {
            return Ok(true);
        }
        self.ev.reads.order_matters |= self.ev.view().has_depth_cycle(v);
        self.ev.vertices.hold(v);
        let depth = self.ev.vertices.state(v).eval_depth;
        let saved = (self.ev.reg.vertex, self.ev.reg.eval_depth);
        let r = self.ev.deeper(v, |e| e.unifier().unify_inner(v, flags));
        (self.ev.reg.vertex, self.ev.reg.eval_depth) = saved;
        if self.ev.vertices.has_state(v) {
            self.ev
                .vertices
                .if_unfinished(v, |state| state.eval_depth = depth);
            self.ev.vertices.release_hold(v);
            if self.ev.vertices[v].status == Status::Finalized {
                self.reclaim(v);
            }
        }
        r
    }

    fn unify_inner(&mut self, v: VId, flags: Flags) -> R<bool> {
        let Flags {
            cond: needs, mode, ..
        } = flags;
        let parent = self.ev.vertices[v].parent;
        if !self.ev.vertices[v].rooted()
            || self.ev.scheduler().child_conjuncts_known(parent)?
            || mode == Mode::Finalize
        {
            self.ev.scheduler().signal(v, Cond::ANCESTORS);
        }
        let own = needs.without(Cond::SUB_FIELDS);
        if self.ev.vertices[v].base.is_unset() {
            self.ev.vertices[v].base = Val::CYCLE;
        }
        self.update_scalar(v);
        if own == Cond::AUTO_UNBLOCK && self.ev.vertices.state(v).meets(own) {
            return Ok(true);
        }
        if self.ev.vertices[v].status == Status::Evaluating
            && self.ev.vertices.state(v).eval_depth == self.ev.reg.eval_depth
        {
            let wait = matches!(mode, Mode::Finalize | Mode::Yield);
            if !wait && !needs.any(Cond::FIELD_SET) {
                return Ok(false);
            }
        }
        self.ev.vertices[v].status = Status::Evaluating;
        let eval_depth = self.ev.reg.eval_depth;
        self.ev
            .vertices
            .if_unfinished(v, |state| state.eval_depth = eval_depth);
        self.ev.cycles().flush_cyclic(v)?;
        self.ev.scheduler().process(v, own, mode)?;
        if self.ev.is_over() {
            self.ev.meter().give_up(v);
            return Ok(true);
        }
        if !self.ev.vertices.has_state(v) {
            return Ok(true);
        }
        if self.ev.vertices[v].arc != ArcType::Pending
            && self.ev.vertices.state(v).meets(Cond::ANCESTORS)
            && self.ev.view().all_tasks_finished(v)
        {
            self.ev.scheduler().signal(v, Cond::ARC_TYPE);
        }
        self.ev.reg.vertex = v;
        let w = self.ev.vertices.deref_disjunct(v);
        if w != v {
            return Ok(self.follow_disjunct(v, w, needs));
        }
        self.update_scalar(v);
        if !self.ev.vertices.state(v).meets(own) && mode != Mode::Finalize {
            return Ok(false);
        }
        self.resolve_base(v, flags)?;
        self.complete(v, flags)
    }

    fn follow_disjunct(&mut self, v: VId, w: VId, needs: Cond) -> bool {
        let (closed, status, errs) = {
            let w = &self.ev.vertices[w];
            (w.closed_recursive(), w.status, w.child_errors())
        };
        let first = self.ev.vertices[v].child_errors();
        let errs = self.ev.reporter().combine(first, errs);
        let x = &mut self.ev.vertices[v];
        x.set_closed_recursive(closed);
        x.status = status;
        x.set_child_errors(errs);
        self.ev.inserter().clear_arcs(v);
        status == Status::Finalized || self.ev.vertices.state(w).meets(needs)
    }

    fn resolve_base(&mut self, v: VId, flags: Flags) -> R<()> {
        if self.ev.vertices.state(v).shared {
            if self
                .ev
                .vertices
                .is_cycle(self.ev.vertices.state(v).share_base)
            {
                self.ev
                    .vertices
                    .if_unfinished(v, |state| state.share_base = Val::UNSET);
            }
        } else {
            if self.ev.vertices.is_cycle(self.ev.vertices[v].base) {
                self.ev.vertices[v].base = Val::UNSET;
            }
            self.validate_base(v)?;
        }
        if let Data::Vertex(w) = self.ev.vertices[v].base.data
            && self.ev.vertices.state(v).share_cycle == Cyclic::No
        {
            if self.ev.view().has_depth_cycle(w) {
                self.ev.cycles().report_cycle(v);
                return Ok(());
            }
            self.unify(w, flags)?;
        }
        Ok(())
    }

    fn complete(&mut self, v: VId, flags: Flags) -> R<bool> {
        let Flags {
            cond: needs, mode, ..
        } = flags;
        if self.ev.vertices.state(v).completed.any(Cond::SUB_FIELDS) {
        } else if needs.any(Cond::SUB_FIELDS) {
            let is_trial = mode == Mode::Finalize && self.ev.trial.copy == v;
            if is_trial && self.ev.has_fast_paths && self.ev.closedness().has_certain_typo(v) {
                self.ev
                    .vertices
                    .if_unfinished(v, |state| state.rejected = true);
                return Ok(true);
            }
            if !self.ev.cycles().assert_structural_cycle(v)
                && self.ev.vertices[v].status != Status::Finalized
                && self.ev.vertices.state(v).kind != Kind::BOTTOM
            {
                self.complete_all_arcs(v, flags)?;
            }
            if self.ev.is_over() {
                self.ev.meter().give_up(v);
                return Ok(true);
            }
            if mode == Mode::Finalize {
                self.ev.scheduler().signal(v, Cond::SUB_FIELDS);
            }
            self.run_checks(v)?;
        } else if needs.any(Cond::FIELD_SET) {
            self.eval_arc_types(v, mode)?;
        }
        let err = {
            let own = self.ev.reporter().take_err();
            let first = self.ev.vertices.state(v).errs;
            self.ev.reporter().combine(first, own)
        };
        self.ev
            .vertices
            .if_unfinished(v, |state| state.errs = ErrId::NONE);
        if err.is_some() {
            let base = self.ev.vertices.bottom(v);
            let err = self.ev.reporter().combine(base, err);
            self.ev.vertices[v].base = Val::bare(Data::Err(err));
        }
        self.ev.disjunctions().finalize_disjunctions(v);
        if mode == Mode::Attempt {
            return Ok(self.ev.vertices.state(v).meets(needs));
        }
        let met = self.ev.vertices.state(v).completed.and(needs);
        if met != Cond::NONE {
            self.ev.scheduler().signal(v, met);
        }
        self.finish(v, flags)
    }

    fn finish(&mut self, v: VId, flags: Flags) -> R<bool> {
        let needs = flags.cond;
        let w = self.ev.deref(v);
        if w != v {
            return self.finish_shared(v, w, flags);
        }
        if !self.ev.vertices.state(v).completed.any(Cond::SUB_FIELDS) {
            return Ok(self.ev.vertices.state(v).meets(needs));
        }
        self.ev.reg.eval_depth += 1;
        let n = self.ev.vertices.state(v);
        let block = n.has_top && !n.has_struct;
        if n.is_def && !block {
            self.ev.vertices[v].set_closed_recursive(true);
        }
        if flags.typos {
            self.ev.closedness().check_typos(v)?;
        }
        let x = &mut self.ev.vertices[v];
        x.status = Status::Finalized;
        x.drop_conjunct_index();
        Ok(self.ev.vertices.state(v).meets(needs))
    }

    fn finish_shared(&mut self, v: VId, w: VId, flags: Flags) -> R<bool> {
        self.ev.inserter().clear_arcs(v);
        self.ev.vertices[v].set_child_errors(ErrId::NONE);
        if !self.ev.vertices.state(v).completed.any(Cond::SUB_FIELDS) {
            if self.ev.vertices[w].status == Status::Unprocessed {
                self.unify(
                    w,
                    Flags {
                        typos: false,
                        ..flags
                    },
                )?;
            }
            return Ok(self.ev.vertices.state(v).meets(flags.cond));
        }
        let (closed, ellipsis, status) = {
            let w = &self.ev.vertices[w];
            (w.closed_recursive(), w.has_ellipsis(), w.status)
        };
        let x = &mut self.ev.vertices[v];
        x.set_closed_recursive(x.closed_recursive() || closed);
        x.set_has_ellipsis(x.has_ellipsis() || ellipsis);
        x.status = status;
        self.finalize_sharing(v)?;
        if self.ev.cycles().is_above(v, w) || self.ev.cycles().target_in_cycle(w)? {
            self.ev.cycles().report_cycle(v);
            return Ok(true);
        }
        self.unify(w, flags)?;
        self.shorten(v);
        Ok(true)
    }

    /// Makes a vertex point past a target that is shared too, so that chains stay short.
    fn shorten(&mut self, v: VId) {
        if let Data::Vertex(w) = self.ev.vertices[v].base.data
            && self.ev.vertices[w].is_shared()
            && self.ev.vertices[w].status == Status::Finalized
            && let Data::Vertex(next) = self.ev.vertices[w].base.data
            && !self.ev.vertices[next].is_disjunct()
        {
            self.ev.vertices[v].base.data = Data::Vertex(next);
        }
    }

    /// Runs the validators that need the whole struct or list.
    fn run_checks(&mut self, v: VId) -> R<()> {
        let val = self.ev.value(v);
        if val.is_unset() || !self.ev.vertices.is_concrete(val) {
            return Ok(());
        }
        // A function that needs a value which already failed adds no error of its own.
        let mut mute = None;
        for c in self.ev.vertices.take(v, |state| &mut state.checks) {
            let Item::Val(check) = c.item else { continue };
            if self.wants_a_value(check)
                && *mute.get_or_insert(self.ev.vertices.state(v).errs.is_some())
            {
                continue;
            }
            let e = self.validate_check(check, c, Val::bare(Data::Vertex(v)))?;
            self.ev.reporter().add_bottom(v, e);
        }
        Ok(())
    }

    /// Returns true if a check is a function that only accepts concrete values.
    fn wants_a_value(&self, check: Val) -> bool {
        match check.data {
            Data::Validator(id) => {
                !self
                    .ev
                    .functions
                    .get(self.ev.validator(id).func)
                    .non_concrete
            }
            _ => false,
        }
    }

    pub(crate) fn validate_check(&mut self, check: Val, c: Conjunct, val: Val) -> R<ErrId> {
        let saved = (self.ev.reg.src, self.ev.reg.info, self.ev.reg.env);
        self.ev.reg.src = check.pos;
        self.ev.reg.info = c.info;
        self.ev.reg.env = c.env;
        let r = match check.data {
            Data::Bound(_) => self.ev.inserter().validate_bound(check, val),
            Data::Validator(_) => self.ev.expressions().validate_validator(check, val),
            _ => Ok(ErrId::NONE),
        };
        (self.ev.reg.src, self.ev.reg.info, self.ev.reg.env) = saved;
        r
    }

    pub(super) fn update_scalar(&mut self, v: VId) {
        let scalar = self.ev.vertices.state(v).scalar;
        if scalar.is_unset()
            || self.ev.vertices.is_err(v) && !self.ev.vertices.is_cycle(self.ev.vertices[v].base)
        {
            return;
        }
        let disjunct = match self.ev.vertices[v].base.data {
            Data::Vertex(w) => self.ev.vertices[w].is_disjunct(),
            _ => false,
        };
        if !disjunct {
            self.ev.vertices[v].base = scalar;
        }
        self.ev.scheduler().signal(v, Cond::SCALAR);
    }

    /// Decides the value of a vertex from its conjuncts, before its fields are evaluated.
    fn validate_base(&mut self, v: VId) -> R<()> {
        let n = self.ev.vertices.state(v);
        let mut mark = n.a_struct;
        if !mark && !self.ev.vertices[v].structs.is_empty() {
            mark = n.kind.meets(Kind::STRUCT) && !n.has_top
                || self.ev.vertices[v].arcs.iter().any(|a| {
                    let a = &self.ev.vertices[*a];
                    a.label.is_regular() && a.arc != ArcType::Optional
                });
        }
        if self.ev.vertices[v].base.is_unset() && mark {
            // A struct can't have bounds, so the conflict is reported at one of its fields.
            self.ev.vertices[v].base = Val::bare(Data::Struct);
            return Ok(());
        }
        let val = self.ev.value(self.ev.deref(v));
        if val.is_unset() || !self.ev.vertices.is_concrete(val) {
            let base = self.validators(v);
            self.ev.vertices[v].base = base;
            return Ok(());
        }
        for bound in [
            self.ev.vertices.state(v).lower,
            self.ev.vertices.state(v).upper,
        ] {
            if bound.is_unset() {
                continue;
            }
            let c = Conjunct {
                item: Item::Val(bound),
                env: EnvId::NONE,
                info: Default::default(),
            };
            let e = self.validate_check(bound, c, val)?;
            if e.is_some() {
                let extra = [self.ev.vertices.pos_of(bound), self.ev.vertices.pos_of(val)];
                let messages = self.ev.errors[e].messages.clone();
                self.ev.count_looks(v, 2 * messages.len());
                for m in messages {
                    self.ev.errors[m].more.extend(extra);
                }
                self.ev.reporter().add_bottom(v, e);
            }
        }
        Ok(())
    }

    /// Returns the value of a vertex that is not concrete: its bounds, validators and kind.
    pub(super) fn validators(&mut self, v: VId) -> Val {
        let n = self.ev.vertices.state(v);
        let (lower, upper, kind) = (n.lower, n.upper, n.kind);
        let mut parts: Vec<Val> = [lower, upper]
            .into_iter()
            .filter(|b| !b.is_unset())
            .collect();
        for c in self.ev.vertices.state(v).checks.clone() {
            let Item::Val(check) = c.item else { continue };
            if let Data::Bound(b) = check.data
                && self.ev.bound(b).op == crate::eval::model::program::Op::NotEqual
            {
                let out = |e: &mut Evaluator, b: Val| {
                    !b.is_unset() && e.inserter().simplify_bounds(kind, b, check).is_some()
                };
                if out(self.ev, upper) || out(self.ev, lower) {
                    continue;
                }
            }
            parts.push(check);
        }
        let all = parts.iter().fold(Kind::TOP, |k, p| k & self.ev.kind(*p));
        if !all.within(kind) {
            let pos = self.source_pos(self.ev.vertices.state(v).kind_src);
            parts.push(Val::new(Data::Kind(kind), pos));
        }
        match parts.len() {
            0 => Val::bare(Data::Kind(kind)),
            1 => parts[0],
            _ => self
                .ev
                .values
                .new_conj(parts, crate::syntax::source::Pos::NONE),
        }
    }

    fn source_pos(&self, s: KindOrigin) -> Pos {
        match s {
            crate::eval::model::state::KindOrigin::Val(v) => self.ev.vertices.pos_of(v),
            crate::eval::model::state::KindOrigin::Expr(x) => self.ev.program.pos(x),
            crate::eval::model::state::KindOrigin::Struct(s) => self.ev.program.struct_lit(s).pos,
            crate::eval::model::state::KindOrigin::None => crate::syntax::source::Pos::NONE,
        }
    }

    fn complete_all_arcs(&mut self, v: VId, flags: Flags) -> R<()> {
        self.ev.scheduler().complete_node_tasks(v, Mode::Finalize)?;
        self.ev.reg.eval_depth += 1;
        let typos = flags.typos && !self.ev.vertices.state(v).has_disjunction;
        let flags = Flags { typos, ..flags };
        let mut left = SmallVec::new();
        let mut i = 0;
        while let Some(a) = self.ev.vertices[v].arcs.get(i).copied()
            && !self.ev.is_over()
        {
            i += 1;
            if self.ev.view().is_left_out(v, a) {
                continue;
            }
            if self.ev.vertices[a].arc == ArcType::Optional && !self.ev.eager_optional {
                left.push(a);
            } else {
                self.complete_arc(v, a, flags)?;
            }
        }
        self.complete_left(v, left, flags)?;
        self.ev.reg.eval_depth -= 1;
        self.ev.inserter().drop_absent(v);
        let mut failed = Vec::new();
        for a in &self.ev.vertices[v].arcs {
            let x = &self.ev.vertices[*a];
            if !x.label.is_let() && x.arc <= ArcType::Required {
                let e = self.ev.vertices.bottom(*a);
                if e.is_some() {
                    failed.push(e);
                }
            }
        }
        if !failed.is_empty() {
            self.ev.reporter().add_child_errors(v, &failed);
        }
        self.repeat_bottom_tests(v)?;
        self.finalize_sharing(v)
    }

    fn complete_arc(&mut self, v: VId, a: VId, flags: Flags) -> R<()> {
        let settled = flags.mode == Mode::Finalize && !self.ev.vertices.state(v).is_disjunct;
        if !settled || !self.ev.fast_paths().finish_leaf(a) {
            self.unify(a, flags)?;
        }
        if self.ev.vertices[a].arc == ArcType::Pending {
            self.ev.inserter().update_arc_type(a, ArcType::NotPresent);
            self.ev.vertices[a].arc = ArcType::NotPresent;
            return Ok(());
        }
        self.check_field_fits(v, a);
        if self.is_unchecked_root(v) && self.ev.vertices[a].status == Status::Finalized {
            self.free_arc_state(a);
        }
        Ok(())
    }

    /// Completes the fields that were skipped as optional and have become regular.
    fn complete_left(&mut self, v: VId, mut left: SmallVec<[VId; 8]>, flags: Flags) -> R<()> {
        while let Some(i) = left
            .iter()
            .position(|a| self.ev.vertices[*a].arc != ArcType::Optional)
        {
            let a = left.remove(i);
            self.complete_arc(v, a, flags)?;
        }
        Ok(())
    }

    /// Reports a regular field beside an embedded value that is not a struct.
    fn check_field_fits(&mut self, v: VId, a: VId) {
        let (arc, label) = (self.ev.vertices[a].arc, self.ev.vertices[a].label);
        if arc > ArcType::Required
            || !label.is_string()
            || self.ev.vertices.state(v).kind.meets(Kind::STRUCT)
        {
            return;
        }
        if self.ev.vertices.is_err(v) || self.ev.vertices.is_err(a) {
            return;
        }
        let pos = self.ev.vertices.pos_of(self.ev.value(a));
        let val = self.ev.value(v);
        let label = Arg::Text(
            format!(
                "{:?}",
                crate::eval::model::label::text(&self.ev.names, label)
            )
            .into(),
        );
        let e = self.ev.errf_at(
            Code::Eval,
            pos,
            "cannot combine regular field {} with {}",
            vec![label, Arg::Val(val)],
        );
        self.ev.errors[e].node = v;
        self.ev.reporter().add_bottom(v, e);
    }

    fn repeat_bottom_tests(&mut self, v: VId) -> R<()> {
        for c in self.ev.vertices.take(v, |state| &mut state.post_checks) {
            let saved = self.ev.reg;
            self.ev.reg.env = c.env;
            self.ev.reg.errs = ErrId::NONE;
            let pos = self.ev.program.pos(c.expr);
            self.ev.reg.src = pos;
            let flags = Flags {
                late: true,
                ..Flags::new(Cond::ALL, Mode::Ignore)
            };
            let r = self
                .ev
                .expressions()
                .eval(c.expr, flags)
                .and_then(|val| self.ev.expressions().default_of(val));
            let val = self.ev.view().unwrap(r.map(|(val, _)| val)?);
            let is_unknown = val.err().is_some_and(|e| self.ev.is_unknown(e));
            if val.err().is_some() != c.expect_error && !is_unknown {
                let e = self.ev.errf_at(
                    Code::Cycle,
                    pos,
                    "circular dependency in evaluation of conditionals: {} changed after evaluation",
                    vec![Arg::Expr(c.expr)],
                );
                self.ev.errors[e].node = v;
                let old = self.ev.value(v).err().unwrap_or(ErrId::NONE);
                let e = self.ev.reporter().combine(old, e);
                self.ev.vertices[v].base = Val::bare(Data::Err(e));
                self.ev.vertices[v].status = Status::Finalized;
            }
            self.ev.reg = saved;
        }
        Ok(())
    }

    fn eval_arc_types(&mut self, v: VId, mode: Mode) -> R<()> {
        let mut i = 0;
        while let Some(a) = self.ev.vertices[v].arcs.get(i).copied() {
            i += 1;
            if self.ev.vertices[a].arc != ArcType::Pending {
                continue;
            }
            self.unify(a, Flags::new(Cond::ARC_TYPE, mode))?;
            if self.ev.vertices[a].arc == ArcType::Pending {
                self.ev.vertices[a].arc = ArcType::NotPresent;
            }
        }
        Ok(())
    }
}
