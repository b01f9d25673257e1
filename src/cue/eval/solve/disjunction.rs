//! Evaluates disjunctions.
//!
//! After all other tasks of a vertex, each alternative is unified with a copy of it. Copies that
//! fail are dropped, equal ones are merged, and the rest become the value, defaults first.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

mod copy;
mod errors;
mod merge;

use thin_vec::ThinVec;

use crate::eval::Evaluator;
use crate::eval::library::R;
use crate::eval::model::error::{Arg, ErrId};
use crate::eval::model::kind::{ArcType, Code};
use crate::eval::model::state::{Cond, DefaultMode, Flags, Mode, PendingDisjunction, Run};
use crate::eval::model::value::{Data, Disjunction, Val};
use crate::eval::model::vertex::{Conjunct, Status, VId};
use crate::syntax::source::Pos;

/// The results of trying the alternatives of a disjunction.
#[derive(Default)]
struct Tried {
    done: Vec<VId>,
    /// True if a surviving result extends an earlier default. `keeps_right` is true if one comes
    /// from a default of this disjunction.
    keeps_left: bool,
    keeps_right: bool,
    /// The alternatives that were dropped early, so that their errors are not known.
    rejected: Vec<usize>,
}

/// Tries the alternatives of disjunctions, and marks their defaults.
pub(crate) struct Disjunctions<'e> {
    ev: &'e mut Evaluator,
}

impl Evaluator {
    pub(crate) fn disjunctions(&mut self) -> Disjunctions<'_> {
        Disjunctions { ev: self }
    }
}

impl Disjunctions<'_> {
    /// Schedules the conjuncts of all fields. Returns false if a field already has an error.
    fn init_arcs(&mut self, v: VId) -> R<bool> {
        let mut i = 0;
        while let Some(a) = self.ev.vertices[v].arcs.get(i).copied() {
            i += 1;
            if self.ev.vertices[a].arc == ArcType::Optional && !self.ev.eager_optional {
                continue;
            }
            let state = self.ev.scheduler().start(a)?;
            if state
                && self.ev.vertices.state(a).errs.is_some()
                && !self.ev.is_unknown(self.ev.vertices.state(a).errs)
            {
                if self.ev.vertices[a].arc == ArcType::Member {
                    return Ok(false);
                }
            } else if !self.ev.nested(|e| e.disjunctions().init_arcs(a))? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn has_deferred_comprehension(&self, v: VId) -> bool {
        let mut p = v;
        while p.is_some() {
            if self.ev.vertices[p].is_disjunct() {
                return self.ev.vertices.state(p).tasks.iter().any(|t| {
                    let t = &self.ev.tasks[*t];
                    t.run == Run::Comprehension && t.completes == Cond::ALL_TASKS
                });
            }
            p = self.ev.vertices[p].parent;
        }
        false
    }

    fn outer_run_mode(&self, v: VId) -> Option<Mode> {
        let mut p = v;
        while p.is_some() {
            if self.ev.vertices[p].is_disjunct() {
                return if self.ev.vertices.has_state(p) {
                    self.ev.vertices.state(p).run_mode
                } else {
                    Some(Mode::Finalize)
                };
            }
            p = self.ev.vertices[p].parent;
        }
        None
    }

    fn attempt_mode(&self, v: VId, outer: Option<Mode>, last: bool) -> Mode {
        match outer {
            Some(_) if !last => Mode::Attempt,
            Some(Mode::Attempt) if self.has_deferred_comprehension(v) => Mode::Finalize,
            Some(mode) => mode,
            None if last => Mode::Finalize,
            None => Mode::Attempt,
        }
    }

    pub(super) fn process_disjunctions(&mut self, v: VId) -> R<ErrId> {
        let list = self.ev.vertices.take(v, |state| &mut state.disjunctions);
        if list.is_empty() {
            // An evaluation further up the stack has taken them.
            return Ok(ErrId::NONE);
        }
        let is_unknown_leaf = self.ev.is_unknown(self.ev.vertices.state(v).errs)
            && self.ev.vertices[v].structs.is_empty();
        if is_unknown_leaf || self.ev.fast_paths().combine_disjunctions(v, &list)? {
            return Ok(ErrId::NONE);
        }
        if !self.init_arcs(v)? {
            return Ok(self.node_error(v));
        }
        let outer = self.outer_run_mode(v);
        let mut cross = vec![v];
        let count = list.len();
        for (i, mut d) in list.into_iter().enumerate() {
            let mode = self.attempt_mode(v, outer, i + 1 == count);
            let depth = self.ev.vertices.state(v).eval_depth;
            let eval_depth = self.ev.reg.eval_depth;
            self.ev
                .vertices
                .if_unfinished(v, |state| state.eval_depth = eval_depth);
            let results = self.cross_product(v, &cross, &mut d, mode);
            self.ev
                .vertices
                .if_unfinished(v, |state| state.eval_depth = depth);
            let results = results?;
            if results.is_empty() {
                return Ok(self.collect_errors(v, &d));
            }
            for p in std::mem::replace(&mut cross, results) {
                if p != v && !cross.contains(&p) {
                    self.free_copy(p);
                }
            }
        }
        if let [one] = cross.as_slice() {
            let one = *one;
            return Ok(self.single_result(v, one));
        }
        self.ev
            .vertices
            .if_unfinished(v, |state| state.disjuncts.extend(cross));
        let (mut defaults, mut completed) = (0, Cond::NONE);
        for d in self.ev.vertices.state(v).disjuncts.clone() {
            if self.ev.vertices.state(d).default_mode == DefaultMode::Is {
                defaults += 1;
                completed = self.ev.vertices.state(d).completed;
            }
        }
        if defaults == 1 {
            self.ev.scheduler().signal(v, completed);
        }
        Ok(ErrId::NONE)
    }

    fn single_result(&mut self, v: VId, one: VId) -> ErrId {
        self.ev.vertices[v].base = Val::bare(Data::Vertex(one));
        if self.ev.vertices.state(v).default_mode == DefaultMode::Maybe {
            let default_mode = self.ev.vertices.state(one).default_mode;
            self.ev
                .vertices
                .if_unfinished(v, |state| state.default_mode = default_mode);
        }
        let attempt = self.ev.vertices.state(v).default_attempt;
        if attempt.is_some() && self.ev.vertices.state(v).default_mode != DefaultMode::Is {
            let e = self.default_cycle("ambiguous default elimination by referencing {}", attempt);
            self.ev.vertices[v].base = Val::bare(Data::Err(e));
            return e;
        }
        ErrId::NONE
    }

    fn default_cycle(&mut self, template: &'static str, attempt: VId) -> ErrId {
        let path = self.ev.path_texts(&self.ev.path(attempt));
        let mark = self.ev.errors.extra_positions.len();
        let mut more = Vec::new();
        self.ev
            .view()
            .positions_of(Val::bare(Data::Vertex(attempt)), &mut more);
        self.ev.errors.extra_positions.extend(more);
        let pos = self.ev.reg.src;
        let e = self.ev.errf_at(
            Code::Cycle,
            pos,
            template,
            vec![Arg::Text(path.join(".").into())],
        );
        self.ev.errors.extra_positions.truncate(mark);
        e
    }

    fn cross_product(
        &mut self,
        v: VId,
        cross: &[VId],
        d: &mut PendingDisjunction,
        mode: Mode,
    ) -> R<Vec<VId>> {
        let mut tried = Tried::default();
        for p in cross.iter().copied() {
            self.init_arcs(p)?;
            tried.rejected.clear();
            let mut fit = self.ev.view().fit(p, mode);
            for j in 0..d.alternatives.len() {
                let item = d.alternatives[j].item;
                if fit
                    .as_mut()
                    .is_some_and(|fit| self.ev.fast_paths().is_misfit(fit, item))
                {
                    tried.rejected.push(j);
                    continue;
                }
                self.attempt(v, p, &mut *d, j, mode, &mut tried)?;
            }
        }
        if let Some(p) = cross.last()
            && tried.done.is_empty()
        {
            self.ev.trial.exact += 1;
            let r = std::mem::take(&mut tried.rejected)
                .into_iter()
                .try_for_each(|j| self.attempt(v, *p, &mut *d, j, mode, &mut tried));
            self.ev.trial.exact -= 1;
            r?;
        }
        // If the value is a list already, its alternatives are all open or all closed.
        let flags = match self.ev.vertices[v].base.data {
            Data::List(_) => super::expr::equal::STRUCTURAL | super::expr::equal::ANY_LENGTH,
            _ => super::expr::equal::STRUCTURAL,
        };
        self.combine_results(tried, flags)
    }

    /// Tries one alternative on `p`, a partial result for `v`.
    fn attempt(
        &mut self,
        v: VId,
        p: VId,
        d: &mut PendingDisjunction,
        j: usize,
        mode: Mode,
        tried: &mut Tried,
    ) -> R<()> {
        let alt = d.alternatives[j];
        let mut env = d.env;
        if p != v {
            env = self.env_in_copy(env, p);
        }
        let c = Conjunct {
            item: alt.item,
            env,
            info: d.info,
        };
        match self.try_disjunct(p, c, alt.mode, mode, v)? {
            Err(ErrId::NONE) => tried.rejected.push(j),
            Err(e) => {
                if self.ev.errors.code(e) == Code::User {
                    self.ev
                        .vertices
                        .if_unfinished(v, |state| state.user_errs.push(e));
                }
                if self.ev.errors.incomplete(e) {
                    let source = self.ev.errors[e].node;
                    let pos = self.ev.reg.src;
                    self.ev.expressions().note_unsettled(source, pos);
                }
                d.alternatives[j].err = e;
            }
            Ok(r) => {
                let n = self.ev.vertices.state(p);
                tried.keeps_left |=
                    n.default_mode == DefaultMode::Is || n.orig_default_mode == DefaultMode::Is;
                tried.keeps_right |= alt.mode == DefaultMode::Is;
                tried.done.push(r);
            }
        }
        Ok(())
    }

    fn combine_results(&mut self, tried: Tried, flags: u8) -> R<Vec<VId>> {
        let (left_drops, right_drops) = (!tried.keeps_left, !tried.keeps_right);
        let mut out: Vec<VId> = Vec::new();
        let mut definite = false;
        for r in tried.done {
            let (own, orig) = (
                self.ev.vertices.state(r).default_mode,
                self.ev.vertices.state(r).orig_default_mode,
            );
            let nested = self.ev.vertices.state(r).disjuncts.clone();
            if nested.is_empty() {
                self.ev.vertices.if_unfinished(r, |state| {
                    state.default_mode = join(own, orig, left_drops, right_drops)
                });
                self.append_disjunct(&mut out, r, flags)?;
                continue;
            }
            for x in nested {
                let m = orig.max(self.ev.vertices.state(x).default_mode);
                let m = join(own, m, left_drops, false);
                self.ev
                    .vertices
                    .if_unfinished(x, |state| state.default_mode = m);
                definite |= m != DefaultMode::Maybe;
                self.append_disjunct(&mut out, x, flags)?;
            }
        }
        if definite {
            for r in &out {
                if let Some(n) = self.ev.vertices.state_mut(*r)
                    && n.default_mode == DefaultMode::Maybe
                {
                    n.default_mode = DefaultMode::Not;
                }
            }
        }
        Ok(out)
    }

    /// Evaluates a copy of `p` with one alternative added. An alternative that is dropped early has
    /// no error.
    fn try_disjunct(
        &mut self,
        p: VId,
        c: Conjunct,
        alt: DefaultMode,
        mode: Mode,
        orig: VId,
    ) -> R<Result<VId, ErrId>> {
        if self.ev.meter().step(orig) {
            return Ok(Err(self.ev.over_limit()));
        }
        let saved_blocking = std::mem::take(&mut self.ev.tasks.blocked);
        let saved = (self.ev.vertices[orig].base, self.ev.vertices[p].base);
        let r = self.try_inner(p, c, alt, mode, orig);
        self.ev.vertices[p].base = saved.1;
        if !self.ev.vertices[orig].is_disjunct() {
            self.ev.vertices[orig].base = saved.0;
        }
        self.ev.tasks.blocked = saved_blocking;
        r
    }

    fn try_inner(
        &mut self,
        p: VId,
        c: Conjunct,
        alt: DefaultMode,
        mode: Mode,
        orig: VId,
    ) -> R<Result<VId, ErrId>> {
        self.ev
            .vertices
            .if_unfinished(p, |state| state.blocking.clear());
        let d = self.copy_subtree(p)?;
        if !self.ev.vertices[orig].is_disjunct() {
            self.ev.vertices[orig].base = Val::bare(Data::Vertex(d));
        }
        self.ev
            .vertices
            .if_unfinished(d, |state| state.run_mode = Some(mode));
        self.ev.vertices[p].base = Val::bare(Data::Vertex(d));
        self.ev.vertices[d].status = Status::Unprocessed;
        let env = self.env_in_copy(c.env, d);
        let c = Conjunct { env, ..c };
        self.ev.inserter().schedule_conjunct(d, c, c.info)?;
        let default_mode = self.ev.vertices.state(p).default_mode;
        if let Some(n) = self.ev.vertices.state_mut(d) {
            n.default_mode = default_mode;
            n.orig_default_mode = alt;
        }
        self.ev.vertices.hold(d);
        let outer = std::mem::replace(&mut self.ev.trial.copy, d);
        let r = self
            .ev
            .unifier()
            .unify(d, Flags::new(Cond::ALL, mode).typos());
        self.ev.trial.copy = outer;
        r?;
        self.ev.vertices.release_hold(d);
        if self.ev.vertices.state(d).rejected {
            self.free_copy(d);
            return Ok(Err(ErrId::NONE));
        }
        let err = self.all_errors(d)?;
        if err.is_some() && err != ErrId::CYCLE && !self.ev.is_unknown(err) {
            self.free_copy(d);
            return Ok(Err(err));
        }
        let orig_mode = self.ev.vertices.state(d).orig_default_mode;
        let d = self.ev.vertices.deref_disjunct(d);
        self.ev
            .vertices
            .if_unfinished(d, |state| state.orig_default_mode = orig_mode);
        Ok(Ok(d))
    }

    fn free_copy(&mut self, d: VId) {
        let mut list = vec![d];
        while let Some(v) = list.pop() {
            list.extend(
                self.ev.vertices[v]
                    .arcs
                    .iter()
                    .copied()
                    .filter(|a| self.ev.vertices[*a].parent == v),
            );
            if self.ev.vertices.state(v).ref_count == 0 {
                self.ev.scheduler().free_state(v);
            }
        }
    }

    fn node_error(&mut self, v: VId) -> ErrId {
        let base = self.ev.vertices.bottom(v);
        if base.is_some() && base != ErrId::CYCLE {
            return base;
        }
        if self.ev.vertices[v].child_errors().is_some() {
            return self.ev.vertices[v].child_errors();
        }
        let errs = self.ev.vertices.state(v).errs;
        if errs.is_some() {
            errs
        } else {
            self.ev.reg.errs
        }
    }

    /// Returns the errors of a vertex and of those descendants that have working state.
    fn all_errors(&mut self, v: VId) -> R<ErrId> {
        let e = self.node_error(v);
        if e.is_some() {
            return Ok(e);
        }
        for a in self.ev.vertices[v].arcs.clone() {
            let x = &self.ev.vertices[a];
            if x.arc > ArcType::Required || x.label.is_let() {
                return Ok(ErrId::NONE);
            }
            if self.ev.scheduler().start(a)? {
                let e = self.ev.nested(|e| e.disjunctions().all_errors(a))?;
                if e.is_some() {
                    return Ok(e);
                }
            }
        }
        Ok(ErrId::NONE)
    }

    /// Turns the surviving disjuncts into the value of the vertex.
    pub(super) fn finalize_disjunctions(&mut self, v: VId) {
        let list = self.ev.vertices.state(v).disjuncts.clone();
        if list.is_empty() {
            let cheap = self.ev.vertices.state(v).cheap_disjunction;
            if !cheap.is_unset() && !self.ev.vertices.is_err(v) {
                self.ev.vertices[v].base = cheap;
            }
            return;
        }
        if self.all_failed(v, &list) {
            let worst = self
                .ev
                .vertices
                .state(v)
                .disjunct_errs
                .iter()
                .map(|e| self.ev.errors.code(*e))
                .max();
            let code = worst.unwrap_or(Code::Incomplete).max(Code::Eval);
            let e = self.disjunct_error(v, code);
            self.ev.vertices[v].base = Val::bare(Data::Err(e));
            self.ev.vertices[v].status = Status::Finalized;
            return;
        }
        let unknown = self.ev.unknown_values().unknown_choice(v, &list);
        let d = self.defaults_first(list);
        let attempt = self.ev.vertices.state(v).default_attempt;
        self.ev.vertices[v].base = if let Some(unknown) = unknown {
            Val::bare(Data::Err(unknown))
        } else if !attempt.is_some() || d.defaults == 1 {
            self.ev.values.new_disj(d, Pos::NONE)
        } else {
            let template = "cycle across unresolved disjunction referenced by {}";
            Val::bare(Data::Err(self.default_cycle(template, attempt)))
        };
        let x = &mut self.ev.vertices[v];
        x.set_index(None);
        x.set_child_errors(ErrId::NONE);
        for a in std::mem::take(&mut x.arcs) {
            self.ev.unifier().release(a);
        }
    }

    /// Collects the errors of the disjuncts. Returns true if all of them failed.
    fn all_failed(&mut self, v: VId, list: &[VId]) -> bool {
        let mut failed = 0;
        for x in list {
            let own = self.ev.reporter().take_err();
            let first = self.ev.vertices.state(*x).errs;
            let e = self.ev.reporter().combine(first, own);
            if !e.is_some() {
                continue;
            }
            failed += 1;
            let user = self.ev.errors.code(e) == Code::User;
            if let Some(n) = self.ev.vertices.state_mut(v) {
                if user {
                    n.user_errs.push(e);
                } else {
                    n.disjunct_errs.push(e);
                }
            }
        }
        failed == list.len()
    }

    fn defaults_first(&self, list: ThinVec<VId>) -> Disjunction {
        let (mut values, mut defaults, mut has_defaults) = (Vec::new(), 0, false);
        for x in list {
            let mode = self.ev.vertices.state(x).default_mode;
            has_defaults |= mode != DefaultMode::Maybe;
            values.push(Val::bare(Data::Vertex(x)));
            if mode == DefaultMode::Is {
                let last = values.len() - 1;
                values.swap(defaults, last);
                defaults += 1;
            }
        }
        Disjunction {
            values,
            defaults,
            has_defaults,
        }
    }
}

pub(in crate::eval) fn join(
    a: DefaultMode,
    b: DefaultMode,
    drop_a: bool,
    drop_b: bool,
) -> DefaultMode {
    let a = if drop_a { DefaultMode::Maybe } else { a };
    let b = if drop_b { DefaultMode::Maybe } else { b };
    a.max(b)
}
