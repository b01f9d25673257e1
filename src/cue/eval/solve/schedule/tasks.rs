//! Runs each kind of task.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

use super::Scheduler;
use crate::eval::library::R;
use crate::eval::model::error::Arg;
use crate::eval::model::kind::{ArcType, Code, Kind};
use crate::eval::model::label::Label;
use crate::eval::model::notes::Part;
use crate::eval::model::program::{Decl, Elem, Expr, Op, XId};
use crate::eval::model::state::{Cond, Flags, KindOrigin, Mode, Run, Subject, Task, TaskState};
use crate::eval::model::value::{Concreteness, Data, Val};
use crate::eval::model::vertex::{CloseInfo, Conjunct, Cyclic, Env, EnvId, Item, Status, TId, VId};

impl Scheduler<'_> {
    fn subject_expr(&self, t: TId) -> XId {
        match self.ev.tasks[t].subject {
            Subject::Expr(x) => x,
            Subject::Decl(d) => self.ev.program.decl_value(d),
            _ => XId::NONE,
        }
    }

    pub(super) fn task_expr(&mut self, t: TId, mode: Mode) -> R<()> {
        let x = self.subject_expr(t);
        let (val, info) = self
            .ev
            .expressions()
            .eval_info(x, Flags::new(Cond::SCALAR, mode))?;
        let task = self.ev.tasks[t];
        if info.cycle == Cyclic::Yes && self.ev.vertices[task.node].is_pattern() {
            return Ok(());
        }
        self.ev
            .inserter()
            .insert_value(task.node, task.env, val, info)
    }

    pub(super) fn task_resolver(&mut self, t: TId, mode: Mode) -> R<()> {
        let x = self.subject_expr(t);
        let saved = std::mem::replace(&mut self.ev.reg.pending_parent, false);
        let arc = self
            .ev
            .resolver()
            .resolve(x, Flags::new(Cond::FIELD_SET, mode))?;
        let pending = std::mem::replace(&mut self.ev.reg.pending_parent, saved);
        if !arc.is_some() || arc == VId::EMPTY {
            if !arc.is_some() && mode == Mode::Attempt && !self.ev.has_err() && pending {
                self.ev.tasks[t].retry = true;
            }
            return Ok(());
        }
        let task = self.ev.tasks[t];
        let mut info = self.ev.reg.info;
        info.opened |= self.ev.vertices[arc].opened_shared() || task.info.opened;
        info.conjunct_opened |= task.info.conjunct_opened;
        let arc = self.ev.vertices.deref_non_disjunct(arc);
        let d = self.ev.vertices.deref_disjunct(arc);
        let (info, skip) = self
            .ev
            .cycles()
            .detect_cycle(task.node, d, Some(task.env), x, info);
        let busy = self.ev.vertices[d].status == Status::Evaluating;
        self.ev.reads.order_matters |= busy || skip || info.cycle == Cyclic::Yes;
        if skip {
            return self.ev.unifier().unshare(task.node);
        }
        if self.ev.tasks[t].defunct {
            return Ok(());
        }
        if let Some(e) = self.ev.vertices[d].base.err()
            && self.ev.errors.code(e) == Code::Structural
        {
            self.ev.reporter().add_error(e);
            return Ok(());
        }
        let c = Conjunct {
            item: Item::Expr(x),
            env: task.env,
            info,
        };
        self.ev
            .inserter()
            .schedule_vertex_conjuncts(task.node, c, arc, info)
    }

    pub(super) fn task_answer(&mut self, t: TId) -> R<()> {
        let Task {
            node, env, info, ..
        } = self.ev.tasks[t];
        let item = Item::Expr(self.subject_expr(t));
        self.ev
            .inserter()
            .schedule_conjunct(node, Conjunct { item, env, info }, info)
    }

    pub(super) fn task_dynamic(&mut self, t: TId, mode: Mode) -> R<()> {
        let task = self.ev.tasks[t];
        let Subject::Decl(d) = task.subject else {
            return Ok(());
        };
        let Decl::Dynamic {
            key, arc, named, ..
        } = self.ev.program.decl(d)
        else {
            return Ok(());
        };
        let v = task.node;
        let val = self
            .ev
            .expressions()
            .eval_value(key, Flags::new(Cond::SCALAR_VALUE, mode))?;
        if val.is_unset() || self.ev.is_unknown(self.ev.reg.errs) {
            return Ok(());
        }
        let pos = self.ev.program.pos(key);
        if let Data::Vertex(x) = val.data
            && self.ev.vertices[self.ev.deref(x)].status == Status::Evaluating
        {
            let e = self.ev.errf_at(
                Code::Incomplete,
                pos,
                "key value of dynamic field not yet known",
                vec![],
            );
            self.ev.tracer().note_undecided(&task, e);
            self.ev.reporter().add_bottom(v, e);
            return Ok(());
        }
        if self.ev.vertices.concreteness(val) != Concreteness::Concrete {
            let e = self.ev.errf_at(
                Code::Incomplete,
                pos,
                "key value of dynamic field must be concrete, found {}",
                vec![Arg::Val(val)],
            );
            self.ev.tracer().note_undecided(&task, e);
            self.ev.reporter().add_bottom(v, e);
            return Ok(());
        }
        let label = self.ev.expressions().label_of(key, val);
        if label.is_int() {
            let e = self
                .ev
                .errf_at(Code::Eval, pos, "integer fields not supported", vec![]);
            self.ev.reporter().add_bottom(v, e);
            return Ok(());
        }
        if label == Label::NONE {
            return Ok(());
        }
        let mut env = task.env;
        if named {
            let frame = self.ev.frames[env];
            env = self.ev.push_env(Env { label, ..frame });
        }
        let c = Conjunct {
            item: Item::Decl(d),
            env,
            info: task.info,
        };
        self.ev
            .inserter()
            .insert_arc(v, label, arc, c, task.info, true)
            .map(|_| ())
    }

    pub(super) fn task_pattern(&mut self, t: TId) -> R<()> {
        let task = self.ev.tasks[t];
        let Subject::Decl(d) = task.subject else {
            return Ok(());
        };
        let Decl::Pattern { filter, .. } = self.ev.program.decl(d) else {
            return Ok(());
        };
        let val = self
            .ev
            .expressions()
            .eval(filter, Flags::new(Cond::SCALAR_VALUE, Mode::Yield))?;
        if val.is_unset() || self.ev.is_unknown(self.ev.reg.errs) {
            return Ok(());
        }
        let c = Conjunct {
            item: Item::Decl(d),
            env: task.env,
            info: task.info,
        };
        self.ev.inserter().insert_pattern(task.node, val, c)
    }

    fn index_label(&mut self, v: VId, index: usize) -> Label {
        if index as i64 > crate::eval::model::label::MAX_INDEX {
            let e = self.ev.errf(
                "int label out of range ({} not >=0 and <= 268435454)",
                vec![Arg::Int(index as i64)],
            );
            self.ev.reporter().add_bottom(v, e);
        }
        Label::index_of(index)
    }

    pub(super) fn task_list(&mut self, t: TId, mode: Mode) -> R<()> {
        let task = self.ev.tasks[t];
        let (v, x) = (task.node, self.subject_expr(t));
        let Expr::List(run) = self.ev.program.expr(x) else {
            return Ok(());
        };
        self.ev.cycles().update_cyclic(v, task.info)?;
        let info = CloseInfo {
            from_embed: false,
            ..task.info
        };
        let (mut index, mut comprehends, mut open) = (0, false, false);
        self.ev.vertices[v].arcs.reserve(run.len as usize);
        for at in run.range() {
            if self.ev.is_over() {
                return Ok(());
            }
            match self.ev.program.elems[at] {
                Elem::Comprehension(c) => {
                    comprehends = true;
                    if !self.list_comprehension(v, c, task.env, info, mode, &mut index)? {
                        return Ok(());
                    }
                }
                Elem::Ellipsis(elem, pos) => {
                    open = true;
                    self.list_tail(v, elem, pos, task.env, info, index)?;
                }
                Elem::Expr(e) => {
                    let label = self.index_label(v, index);
                    index += 1;
                    let c = Conjunct {
                        item: Item::Expr(e),
                        env: task.env,
                        info,
                    };
                    self.ev
                        .inserter()
                        .insert_arc(v, label, ArcType::Member, c, info, true)?;
                }
            }
        }
        if self.list_length(v, index, !open, Some(comprehends)) {
            self.update_list_type(v, KindOrigin::Expr(x), info, !open);
        }
        Ok(())
    }

    fn list_tail(
        &mut self,
        v: VId,
        elem: XId,
        pos: crate::syntax::source::Pos,
        env: EnvId,
        mut info: CloseInfo,
        index: usize,
    ) -> R<()> {
        let item = if elem.is_some() {
            Item::Expr(elem)
        } else {
            Item::Val(Val::bare(Data::Kind(Kind::TOP)))
        };
        info.set_optional();
        let bound = Val::bare(Data::Int(index as i32));
        let pattern = self.ev.values.new_bound(Op::GreaterEqual, bound, pos);
        self.ev
            .inserter()
            .insert_pattern(v, pattern, Conjunct { item, env, info })
    }

    /// Inserts the elements that a comprehension yields. Returns false if it failed.
    fn list_comprehension(
        &mut self,
        v: VId,
        c: crate::eval::model::program::CId,
        env: EnvId,
        info: CloseInfo,
        mode: Mode,
        index: &mut usize,
    ) -> R<bool> {
        let comp = self.ev.program.comprehension(c);
        let mut envs = Vec::new();
        let err = self.ev.comprehensions().run_comprehension(
            VId::NONE,
            env,
            c,
            Flags::new(Cond::NONE, mode),
            &mut envs,
        )?;
        let mut bodies: Vec<_> = envs.into_iter().map(|e| (e, comp.body)).collect();
        if bodies.is_empty() && comp.orelse.is_some() && !err.is_some() {
            bodies.push((env, comp.orelse));
        }
        for (env, body) in bodies {
            if self.ev.is_over() {
                return Ok(false);
            }
            let label = self.index_label(v, *index);
            *index += 1;
            let c = Conjunct {
                item: Item::Expr(body),
                env,
                info,
            };
            self.ev
                .inserter()
                .insert_arc(v, label, ArcType::Member, c, info, true)?;
        }
        if err.is_some() {
            if self.ev.errors.incomplete(err) {
                self.ev.tracer().note_part(v, Part::Elements(c), env, err);
            }
            self.ev.reporter().add_bottom(v, err);
            return Ok(false);
        }
        Ok(true)
    }

    /// Checks the length of another list against the earlier ones. Returns false on a conflict.
    fn list_length(&mut self, v: VId, len: usize, closed: bool, comprehends: Option<bool>) -> bool {
        let n = self.ev.vertices.state(v);
        let (max, was_closed) = (n.list_len, n.list_closed);
        if len < max {
            if closed {
                self.length_conflict(v, len, max);
                return false;
            }
        } else if len > max {
            if was_closed {
                self.length_conflict(v, max, len);
                return false;
            }
            self.ev
                .vertices
                .if_unfinished(v, |state| state.list_len = len);
            self.ev
                .vertices
                .if_unfinished(v, |state| state.list_closed = closed);
        } else if closed && !was_closed || comprehends == Some(false) && closed == was_closed {
            self.ev
                .vertices
                .if_unfinished(v, |state| state.list_len = len);
            self.ev
                .vertices
                .if_unfinished(v, |state| state.list_closed = closed);
        }
        true
    }

    fn length_conflict(&mut self, v: VId, a: usize, b: usize) {
        let args = vec![Arg::Int(a as i64), Arg::Int(b as i64)];
        let e = self.ev.errf("incompatible list lengths ({} and {})", args);
        self.ev.errors[e].node = v;
        self.ev.reporter().add_bottom(v, e);
    }

    pub(super) fn task_list_vertex(&mut self, t: TId) -> R<()> {
        let task = self.ev.tasks[t];
        let Subject::Vertex(list) = task.subject else {
            return Ok(());
        };
        let v = task.node;
        let elems: Vec<_> = self.ev.elements(list).collect();
        let closed = self.ev.vertices.is_closed_list(list);
        if !self.list_length(v, elems.len(), closed, None) {
            return Ok(());
        }
        for a in elems {
            if self.ev.is_over() {
                return Ok(());
            }
            let label = self.ev.vertices[a].label;
            let conjuncts = self.ev.vertices[a].conjuncts.clone();
            if conjuncts.is_empty() {
                let item = Item::Val(Val::bare(Data::Vertex(a)));
                let c = Conjunct {
                    item,
                    env: EnvId::NONE,
                    info: task.info,
                };
                self.ev
                    .inserter()
                    .insert_arc(v, label, ArcType::Member, c, task.info, true)?;
            }
            for c in conjuncts {
                self.ev
                    .inserter()
                    .insert_arc(v, label, ArcType::Member, c, task.info, true)?;
            }
        }
        self.update_list_type(
            v,
            KindOrigin::Val(Val::bare(Data::Vertex(list))),
            task.info,
            closed,
        );
        Ok(())
    }

    fn update_list_type(&mut self, v: VId, src: KindOrigin, info: CloseInfo, closed: bool) {
        if self.ev.vertices.state(v).kind == Kind::BOTTOM {
            return;
        }
        let open = match self.ev.vertices[v].base.data {
            Data::List(open) => open,
            _ => true,
        };
        self.ev.vertices[v].base = Val::bare(Data::List(open && !closed));
        if self.ev.vertices.state(v).kind != Kind::LIST {
            self.ev.inserter().update_type(v, Kind::LIST, src, info);
        }
    }

    pub(super) fn task_comprehension(&mut self, t: TId) -> R<()> {
        let task = self.ev.tasks[t];
        let Subject::Comp(c) = task.subject else {
            return Ok(());
        };
        let v = task.node;
        let comp = self.ev.program.comprehension(c);
        let mut envs = Vec::new();
        let err = self.ev.comprehensions().run_comprehension(
            v,
            task.env,
            c,
            Flags::new(Cond::ALL, Mode::Ignore),
            &mut envs,
        )?;
        if err.is_some() {
            if self.ev.errors.incomplete(err) {
                self.ev.tasks[t].err = err;
            } else {
                self.ev.reporter().add_bottom(v, err);
            }
            return Ok(());
        }
        self.ev.tasks[t].inserting = true;
        let r = self.insert_bodies(v, task.env, comp, envs, task.info);
        self.ev.tasks[t].inserting = false;
        r
    }

    fn insert_bodies(
        &mut self,
        v: VId,
        env: EnvId,
        comp: crate::eval::model::program::Comprehension,
        envs: Vec<EnvId>,
        info: CloseInfo,
    ) -> R<()> {
        if envs.is_empty() && comp.orelse.is_some() {
            let c = Conjunct {
                item: Item::Expr(comp.orelse),
                env,
                info,
            };
            return self.ev.inserter().schedule_conjunct(v, c, info);
        }
        for env in envs {
            let c = Conjunct {
                item: Item::Expr(comp.body),
                env,
                info,
            };
            self.ev.inserter().schedule_conjunct(v, c, info)?;
        }
        Ok(())
    }

    /// Returns the conditions that a comprehension can affect. Its fixed labels become pending
    /// fields.
    pub(super) fn contribution(&mut self, v: VId, t: TId, x: XId) -> R<Cond> {
        self.ev
            .nested(|e| e.scheduler().contribution_inner(v, t, x))
    }

    fn contribution_inner(&mut self, v: VId, t: TId, x: XId) -> R<Cond> {
        let Expr::Struct(s) = self.ev.program.expr(x) else {
            return Ok(Cond::VALUE.or(Cond::FIELD_CONJUNCTS).or(Cond::ALL_TASKS));
        };
        let mut completes = Cond::ALL_TASKS;
        for i in self.ev.program.struct_lit(s).decls.range() {
            let d = self.ev.program.decl_lists[i];
            completes = completes.or(match self.ev.program.decl(d) {
                Decl::Field { label, value, .. } => {
                    let (arc, _) = self.ev.inserter().get_arc(v, label, ArcType::Pending);
                    if self.create_state(arc) {
                        self.ev
                            .vertices
                            .if_unfinished(arc, |state| state.parent_tasks.push(t));
                        self.contribution(arc, t, value)?;
                    }
                    Cond::NONE
                }
                Decl::Let { .. } => {
                    self.ev.vertices[v].set_multi_let(true);
                    Cond::FIELD_CONJUNCTS
                }
                Decl::Pattern { .. } | Decl::Ellipsis | Decl::Dynamic { .. } => {
                    Cond::FIELD_CONJUNCTS
                }
                Decl::Comprehension(c) => {
                    self.contribution(v, t, self.ev.program.comprehension(c).body)?
                }
                Decl::Embed(x) => match self.ev.program.expr(x) {
                    Expr::Val(_) => Cond::VALUE,
                    _ => self.contribution(v, t, x)?,
                },
            });
        }
        Ok(completes)
    }

    pub(super) fn task_disjunctions(&mut self, t: TId) -> R<()> {
        let v = self.ev.tasks[t].node;
        self.decide_awaited_fields(v)?;
        let err = self.ev.disjunctions().process_disjunctions(v)?;
        if err.is_some() && self.ev.tasks[t].state != TaskState::Waiting {
            self.ev.tasks[t].err = err;
        }
        Ok(())
    }

    /// Decides the conditional fields that the expressions of a vertex wait for. Otherwise its
    /// alternatives would be tried without the values of these expressions.
    fn decide_awaited_fields(&mut self, v: VId) -> R<()> {
        let tasks = self
            .ev
            .vertices
            .state(v)
            .open_tasks()
            .iter()
            .map(|t| &self.ev.tasks[*t]);
        let waiting =
            tasks.filter(|task| task.run == Run::Expr && task.state == TaskState::Waiting);
        let awaited: Vec<VId> = waiting.map(|task| task.blocked_on).collect();
        for field in awaited {
            if field.is_some() && field != v && self.ev.vertices[field].arc == ArcType::Pending {
                self.ev.unifier().finalize_inner(field)?;
            }
        }
        Ok(())
    }
}
