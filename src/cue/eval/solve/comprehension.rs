//! Evaluates the clauses of a comprehension, and yields a frame for each copy of its body.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

use crate::eval::Evaluator;
use crate::eval::library::R;
use crate::eval::model::error::{Arg, ErrId};
use crate::eval::model::kind::{ArcType, Code};
use crate::eval::model::label::Label;
use crate::eval::model::program::{CId, Clause, Comprehension, Expr, XId};
use crate::eval::model::state::{Cond, Flags, Mode};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Conjunct, Env, EnvId, Item, Status, VId, Vertex};

/// The state of a running comprehension.
struct Iterations<'a> {
    comp: Comprehension,
    run: u32,
    flags: Flags,
    out: &'a mut Vec<EnvId>,
}

/// Evaluates the clauses of comprehensions.
pub(crate) struct Comprehensions<'e> {
    ev: &'e mut Evaluator,
}

impl Evaluator {
    pub(crate) fn comprehensions(&mut self) -> Comprehensions<'_> {
        Comprehensions { ev: self }
    }
}

impl Comprehensions<'_> {
    /// Collects the frames that a comprehension yields. Returns the error of a clause that fails.
    pub(super) fn run_comprehension(
        &mut self,
        v: VId,
        env: EnvId,
        c: CId,
        flags: Flags,
        out: &mut Vec<EnvId>,
    ) -> R<ErrId> {
        let comp = self.ev.program.comprehension(c);
        let mut rounds = Iterations {
            comp,
            run: self.ev.frames.next_run(),
            flags,
            out,
        };
        let saved = self.ev.reg;
        if v.is_some() {
            self.ev.reg.vertex = v;
        }
        self.ev.reg.errs = ErrId::NONE;
        self.ev.reg.env = env;
        self.clause(&mut rounds, 0)?;
        let err = self.ev.reg.errs;
        self.ev.reg = saved;
        Ok(err)
    }

    /// Runs clause `i` and the following ones in the current frame. Returns false to stop.
    fn clause(&mut self, r: &mut Iterations<'_>, i: usize) -> R<bool> {
        self.ev.spend(self.ev.reg.vertex, 2);
        if self.ev.is_over() {
            let error = self.ev.over_limit();
            self.ev.reporter().add_error(error);
            return Ok(false);
        }
        let Some(clause) = self.ev.program.clause_list(r.comp.clauses).get(i).copied() else {
            r.out.push(self.ev.reg.env);
            return Ok(true);
        };
        let saved = self.ev.reg;
        self.ev.reg.errs = ErrId::NONE;
        match clause {
            Clause::If { cond, pos } => {
                self.ev.reg.src = pos;
                let v = self.ev.expressions().eval_value(
                    cond,
                    Flags {
                        late: r.flags.late,
                        ..Flags::SCALAR
                    },
                )?;
                if self.ev.expressions().condition(v, None) {
                    self.clause(r, i + 1)?;
                }
            }
            Clause::For {
                key,
                value,
                source,
                pos,
            } => {
                self.ev.reg.src = pos;
                self.for_clause(r, i, key, value, source)?;
            }
            Clause::Let { label, value, pos } => {
                self.ev.reg.src = pos;
                let env = self.binding(label, value, r.run);
                self.ev.reg.env = env;
                self.clause(r, i + 1)?;
            }
            Clause::Try { label, value, pos } => {
                self.ev.reg.src = pos;
                self.try_clause(r, i, label, value)?;
            }
        }
        let err = self.ev.reg.errs;
        self.ev.reg = saved;
        self.ev.reporter().add_error(err);
        Ok(!self.ev.has_err())
    }

    /// Creates a frame that binds one name to an expression of the current frame.
    fn binding(&mut self, label: Label, value: XId, run: u32) -> EnvId {
        let env = self.ev.reg.env;
        let mut arc = Vertex::new(VId::NONE, label, ArcType::Member);
        arc.set_dynamic(true);
        arc.set_anonymous(true);
        arc.conjuncts.push(Conjunct {
            item: Item::Expr(value),
            env,
            info: self.ev.reg.info,
        });
        let arc = self.ev.new_vertex(arc);
        let mut n = Vertex::new(VId::NONE, Label::NONE, ArcType::Member);
        n.arcs.push(arc);
        let vertex = self.ev.new_vertex(n);
        self.ev.push_env(Env {
            up: env,
            vertex,
            label: Label::NONE,
            run,
        })
    }

    fn try_clause(&mut self, r: &mut Iterations<'_>, i: usize, label: Label, value: XId) -> R<()> {
        let (env, info) = (self.ev.reg.env, self.ev.reg.info);
        let expr = if value.is_some() { value } else { r.comp.body };
        let v = self.ev.inserter().inline_vertex([Conjunct {
            item: Item::Expr(expr),
            env,
            info,
        }]);
        if self.ev.scheduler().start(v)? {
            self.ev
                .vertices
                .if_unfinished(v, |state| state.try_body = v);
            self.ev.vertices.hold(v);
        }
        self.ev.unifier().finalize_inner(v)?;
        let skip = self.ev.vertices.state(v).try_failed;
        self.ev.vertices.release_hold(v);
        if skip {
            return Ok(());
        }
        if let Some(unknown) = self.ev.view().waiting_check(v) {
            self.ev.reporter().add_error(unknown);
            return Ok(());
        }
        if value.is_some() {
            self.ev.reg.env = self.binding(label, value, r.run);
        }
        self.clause(r, i + 1)?;
        Ok(())
    }

    fn for_clause(
        &mut self,
        r: &mut Iterations<'_>,
        i: usize,
        key: Label,
        value: Label,
        source: XId,
    ) -> R<()> {
        let env = self.ev.reg.env;
        let n = self.ev.resolver().loop_source(source)?;
        if self.ev.scheduler().start(n)? {
            self.ev.scheduler().freeze(n, Cond::FIELD_SET);
        }
        // The elements of a list literal can be finished on the fast path.
        let literal = matches!(self.ev.program.expr(source), Expr::List(_));
        let mut leaves = literal;
        let mut at = 0;
        // After an unknown iteration, the rest only run to find what else the loop waits for.
        let (mut unknown, mut known_rounds) = (ErrId::NONE, r.out.len());
        while let Some(a) = self.ev.vertices[n].arcs.get(at).copied() {
            at += 1;
            if !self.ev.vertices[a].label.is_regular() {
                continue;
            }
            let finished = literal && self.ev.fast_paths().finish_leaf(a);
            leaves &= finished;
            if !finished && self.ev.scheduler().start(a)? {
                self.ev
                    .scheduler()
                    .process(a, Cond::ARC_TYPE, Mode::Attempt)?;
            }
            match self.ev.vertices[a].arc {
                ArcType::Member => {}
                ArcType::Required => {
                    self.missing_required(source, a);
                    continue;
                }
                _ => continue,
            }
            self.ev.reg.env = self.loop_frame(env, a, key, value, r.run);
            self.clause(r, i + 1)?;
            self.ev.reg.env = env;
            if !unknown.is_some() {
                known_rounds = r.out.len();
            }
            self.ev.unknown_values().set_unknown_aside(&mut unknown);
            if self.ev.has_err() {
                break;
            }
        }
        if unknown.is_some() {
            r.out.truncate(known_rounds);
            self.ev.reporter().add_error(unknown);
        }
        if leaves {
            self.ev.unifier().finalize_inner(n)?;
        }
        Ok(())
    }

    fn missing_required(&mut self, source: XId, a: VId) {
        let label = self.ev.vertices[a].label;
        let pos = self.ev.reg.src;
        let m = self.ev.message_at(
            pos,
            "missing required field in for comprehension: {}",
            vec![Arg::Label(label)],
        );
        let mut more = vec![self.ev.program.pos(source)];
        self.ev.view().conjunct_positions(a, &mut more);
        self.ev.errors[m].more.extend(more);
        let e = self.ev.reporter().error_at(Code::Incomplete, m, VId::NONE);
        self.ev.reporter().add_error(e);
    }

    /// Creates the frame of one iteration. The value variable refers to the element itself.
    fn loop_frame(&mut self, env: EnvId, a: VId, key: Label, value: Label, run: u32) -> EnvId {
        let parent = self.ev.frames[env].vertex;
        let mut n = Vertex::new(parent, Label::NONE, ArcType::Member);
        n.status = Status::Finalized;
        n.set_dynamic(true);
        n.set_anonymous(true);
        if value != Label::NONE {
            let mut b = Vertex::new(VId::NONE, value, ArcType::Pending);
            b.base = Val::bare(Data::Vertex(a));
            b.set_dynamic(true);
            b.set_anonymous(true);
            n.arcs.push(self.ev.new_vertex(b));
        }
        if key != Label::NONE {
            let label = self.ev.vertices[a].label;
            let mut val = self.ev.label_value(label);
            val.pos = self.ev.reg.src;
            let mut k = Vertex::new(VId::NONE, key, ArcType::Member);
            k.set_dynamic(true);
            k.set_anonymous(true);
            k.conjuncts.push(Conjunct {
                item: Item::Val(val),
                env,
                info: Default::default(),
            });
            k.base = val;
            k.status = Status::Finalized;
            n.arcs.push(self.ev.new_vertex(k));
        }
        let vertex = self.ev.new_vertex(n);
        self.ev.push_env(Env {
            up: env,
            vertex,
            label: Label::NONE,
            run,
        })
    }
}
