//! Looks up a field of a vertex that may still be being evaluated.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

use super::Resolver;
use crate::eval::library::R;
use crate::eval::model::error::{Arg, ErrId};
use crate::eval::model::kind::{ArcType, Code, Kind};
use crate::eval::model::label::Label;
use crate::eval::model::state::{Cond, Flags, Mode, TaskState};
use crate::eval::model::value::Data;
use crate::eval::model::vertex::{Status, VId, Vertex};
use crate::syntax::source::Pos;

impl Resolver<'_> {
    fn root_of(&self, mut v: VId) -> VId {
        while self.ev.vertices[v].parent.is_some() {
            v = self.ev.vertices[v].parent;
        }
        v
    }

    /// Returns a field of another vertex. Every task reads fields through this method. If there is
    /// no such field, it records an error and returns 0.
    pub(crate) fn lookup_field(&mut self, v: VId, pos: Pos, label: Label, flags: Flags) -> R<VId> {
        let mut v = self.ev.deref(v);
        let mut state = self.ev.scheduler().start(v)?;
        if state {
            self.advance(v)?;
        }
        let w = self.ev.deref(v);
        if w != v {
            v = w;
            state = self.ev.scheduler().start(v)?;
        }
        let found = self.ev.vertices.arc_raw(v, label);
        let target = match found {
            Some(a) => {
                let arc = self.ev.vertices.deref_non_rooted(a);
                if self.ev.vertices[arc].arc == ArcType::Member {
                    return Ok(a);
                }
                self.ev.scheduler().start(arc)?;
                arc
            }
            None if !state || self.ev.vertices.state(v).meets(Cond::NEED_TASKS) => {
                self.field_error(v, pos, label);
                return Ok(VId::NONE);
            }
            None => {
                if !self.ev.vertices.is_open_struct(v) && !self.accepts(v, label)? {
                    self.field_error(v, pos, label);
                    return Ok(VId::NONE);
                }
                let a = self.ev.new_vertex(Vertex::new(v, label, ArcType::Pending));
                if !matches!(flags.mode, Mode::Finalize | Mode::Ignore) {
                    self.ev.vertices.push_arc(v, a);
                    self.ev.unknown_values().inherit_writes(a);
                }
                self.ev.scheduler().start(a)?;
                a
            }
        };
        if found.is_some() && flags.mode == Mode::Yield && self.is_no_member(v, state, target) {
            return self.answer(v, target, target, pos, label);
        }
        let busy = self.ev.vertices.has_state(target)
            && (!self.ev.vertices.state(target).meets(Cond::NEED_TASKS)
                || !self.ev.vertices.state(target).meets(Cond::ARC_TYPE));
        if busy && self.may_come(v, state, target, flags)? {
            self.ev.reads.order_matters |= self.ev.vertices[v].status == Status::Evaluating;
            // A pending field does not exist yet. The task that waits for it looks it up again.
            return Ok(found.unwrap_or(VId::NONE));
        }
        let result = found.unwrap_or(target);
        self.answer(v, target, result, pos, label)
    }

    /// Returns true if a field is declared but absent, and no task is left that could add it. A
    /// task that waited for it in vain would be skipped if its own field is a disjunction.
    fn is_no_member(&self, v: VId, state: bool, arc: VId) -> bool {
        matches!(
            self.ev.vertices[arc].arc,
            ArcType::Optional | ArcType::Required
        ) && (!state || self.ev.vertices.state(v).meets(Cond::NEED_TASKS))
            && !self.ev.view().has_active_parent_task(arc)
    }

    /// Runs the ready tasks of a vertex before one of its fields is looked up.
    fn advance(&mut self, v: VId) -> R<()> {
        let n = self.ev.vertices.state(v);
        let second = self.ev.reg.errs;
        let first = n.errs;
        let own = self.ev.reporter().combine(first, second);
        if own.is_some() {
            let node = self.ev.errors[own].node;
            if node.is_some() && self.root_of(node) != self.root_of(v) {
                self.ev.reporter().add_error(own);
            }
        }
        let x = &self.ev.vertices[v];
        let (free, parent) = (x.dynamic() || x.label.is_let(), x.parent);
        if free || self.ev.scheduler().child_conjuncts_known(parent)? {
            self.ev.scheduler().signal(v, Cond::ANCESTORS);
        }
        if self.ev.vertices.has_state(v) && !self.ev.view().all_tasks_started(v) {
            let needs = Cond::VALUE.or(Cond::FIELD_CONJUNCTS).or(Cond::ALL_TASKS);
            self.ev.scheduler().process(v, needs, Mode::Attempt)?;
            self.ev.unifier().update_scalar(v);
        }
        Ok(())
    }

    /// Waits for the type of an arc as far as the mode allows. Returns true if it is still
    /// undecided.
    fn may_come(&mut self, v: VId, state: bool, arc: VId, flags: Flags) -> R<bool> {
        let needs = flags.cond.or(Cond::ARC_TYPE);
        match flags.mode {
            Mode::Ignore | Mode::Attempt => {
                if self.ev.vertices[arc].arc != ArcType::Pending {
                    return Ok(false);
                }
                if flags.mode == Mode::Ignore {
                    return Ok(true);
                }
                if state {
                    if self.ev.view().has_active_parent_task(v) {
                        self.ev.reg.pending_parent = true;
                        return Ok(true);
                    }
                    let n = self.ev.vertices.state(v);
                    if n.provided.any(Cond::ALL_TASKS) && n.counters[6] > 0 {
                        return Ok(true);
                    }
                }
                if self.ev.view().has_active_parent_task(arc) {
                    self.ev.reg.pending_parent = true;
                    return Ok(true);
                }
                self.ev.vertices[arc].arc = ArcType::NotPresent;
            }
            Mode::Yield => {
                self.ev.scheduler().process(arc, needs, Mode::Yield)?;
            }
            Mode::Finalize => {
                if matches!(
                    self.ev.vertices[arc].arc,
                    ArcType::Pending | ArcType::Optional
                ) {
                    let current = self.ev.tasks.current();
                    let running = self.ev.vertices.state(arc).parent_tasks.iter().any(|t| {
                        self.ev.tasks[*t].state == TaskState::Running && Some(*t) != current
                    });
                    if running {
                        self.ev
                            .scheduler()
                            .process(arc, Cond::ARC_TYPE, Mode::Yield)?;
                        return Ok(false);
                    }
                }
                if needs == Cond::ARC_TYPE.or(Cond::FIELD_SET) {
                    self.ev
                        .unifier()
                        .unify(arc, Flags::new(needs, Mode::Finalize))?;
                } else if !self
                    .ev
                    .unifier()
                    .unify(arc, Flags::new(needs, Mode::Attempt))?
                {
                    self.ev.scheduler().process(arc, needs, Mode::Attempt)?;
                }
                if self.ev.vertices[arc].arc == ArcType::Pending
                    && !self.ev.view().has_active_parent_task(arc)
                {
                    self.ev.vertices[arc].arc = ArcType::NotPresent;
                }
            }
        }
        Ok(false)
    }

    fn answer(&mut self, v: VId, arc: VId, result: VId, pos: Pos, label: Label) -> R<VId> {
        let kind = self.ev.vertices[arc].arc;
        match kind {
            ArcType::Member => return Ok(result),
            _ if self.ev.unknown_values().wait_for_field(v, label) => return Ok(VId::NONE),
            ArcType::Required => {
                self.arc_error(
                    v,
                    pos,
                    Code::Incomplete,
                    "required field missing: {}",
                    label,
                );
                return Ok(result);
            }
            ArcType::Optional => {
                if let Some(state) = self.ev.unknown_values().state_field(v, label) {
                    return Ok(state);
                }
                self.arc_error(
                    v,
                    pos,
                    Code::Incomplete,
                    "cannot reference optional field: {}",
                    label,
                );
                return Ok(VId::NONE);
            }
            ArcType::Pending => {
                let busy = self.ev.vertices.state(arc).parent_tasks.iter().any(|t| {
                    matches!(
                        self.ev.tasks[*t].state,
                        TaskState::Running | TaskState::Waiting | TaskState::Failed
                    )
                });
                if busy {
                    self.arc_error(v, pos, Code::Cycle, "cyclic reference to field {}", label);
                    return Ok(VId::NONE);
                }
            }
            ArcType::NotPresent => {}
        }
        self.field_error(v, pos, label);
        Ok(VId::NONE)
    }

    fn arc_error(&mut self, v: VId, pos: Pos, code: Code, template: &'static str, label: Label) {
        let m = self.ev.message_at(pos, template, vec![Arg::Label(label)]);
        let e = self.ev.reporter().error_at(code, m, v);
        self.ev.reporter().add_error(e);
    }

    pub(crate) fn field_error_code(&mut self, v: VId, label: Label) -> Code {
        let own = self.ev.vertices.bottom(v);
        if own.is_some() && own != ErrId::CYCLE {
            return self.ev.errors.code(own);
        }
        let errs = self.ev.vertices.state(v).errs;
        if errs.is_some() && self.ev.errors.code(errs) == Code::Cycle {
            return Code::Cycle;
        }
        match self.accepts(v, label) {
            Ok(false) => Code::Eval,
            _ => Code::Incomplete,
        }
    }

    /// Records that a vertex has no such field.
    fn field_error(&mut self, v: VId, pos: Pos, label: Label) {
        if self.ev.unknown_values().wait_for_field(v, label) {
            return;
        }
        let code = self.field_error_code(v, label);
        let m = if label.is_int() {
            let len = self.ev.elements(v).count();
            let args = vec![Arg::Int(label.index() as i64), Arg::Int(len as i64)];
            self.ev
                .message_at(pos, "index out of range [{}] with length {}", args)
        } else {
            self.ev
                .message_at(pos, "undefined field: {}", vec![Arg::Label(label)])
        };
        let e = self.ev.reporter().error_at(code, m, v);
        self.ev.reporter().add_error(e);
    }

    /// Returns true if a vertex can have a field with a label.
    pub(crate) fn accepts(&mut self, v: VId, label: Label) -> R<bool> {
        if label.always_allowed() {
            return Ok(true);
        }
        let v = self.ev.deref(v);
        if let Data::Disj(d) = self.ev.vertices[v].base.data {
            for w in self.ev.disjunction(d).values.clone() {
                if let Data::Vertex(w) = w.data
                    && self.accepts(w, label)?
                {
                    return Ok(true);
                }
            }
            return Ok(false);
        }
        if label.is_int() {
            return Ok(match self.ev.vertices[v].base.data {
                Data::List(open) => label.index() < self.ev.elements(v).count() || open,
                _ => self.ev.view().vertex_kind(v).meets(Kind::LIST),
            });
        }
        let k = self.ev.view().vertex_kind(v);
        if !k.meets(Kind::STRUCT) && (k != Kind::BOTTOM || self.ev.vertices[v].structs.is_empty()) {
            return Ok(false);
        }
        if self.ev.vertices.is_open_struct(v) || self.ev.vertices.arc_raw(v, label).is_some() {
            return Ok(true);
        }
        for p in self.ev.vertices[v].patterns().to_vec() {
            if self.ev.inserter().matches_pattern(p.pattern, label)? {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
