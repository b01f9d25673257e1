//! Decides when tasks run.
//!
//! A task that needs a condition of another vertex is suspended until the condition is met. If
//! tasks wait for each other, the scheduler freezes the conditions as they are, and runs the tasks
//! again.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

mod tasks;

use crate::eval::Evaluator;
use crate::eval::library::{R, Yield};
use crate::eval::model::error::ErrId;
use crate::eval::model::kind::{ArcType, Code};
use crate::eval::model::program::Expr;
use crate::eval::model::state::{Cond, Mode, Run, Subject, Task, TaskState};
use crate::eval::model::vertex::{CloseInfo, Cyclic, EnvId, NId, Status, TId, VId};
use crate::eval::view::View;
use crate::syntax::source::Pos;

/// Runs the tasks of vertices, and tracks which conditions they have met.
pub(crate) struct Scheduler<'e> {
    ev: &'e mut Evaluator,
}

impl Evaluator {
    pub(crate) fn scheduler(&mut self) -> Scheduler<'_> {
        Scheduler { ev: self }
    }
}

impl Scheduler<'_> {
    /// Creates the working state of a vertex, without scheduling its conjuncts. Returns false if
    /// the vertex is finished.
    pub(crate) fn create_state(&mut self, v: VId) -> bool {
        if self.ev.vertices[v].status == Status::Finalized {
            return false;
        }
        if self.ev.vertices.has_state(v) {
            return true;
        }
        self.ev.vertices.note_touch(v);
        let id = self.ev.vertices.new_state();
        let parent = self.ev.vertices[v].parent;
        let above = if parent.is_some() {
            self.ev.vertices[parent].state
        } else {
            NId::NONE
        };
        let mut provided = Cond::AUTO_UNBLOCK;
        if above.is_some() {
            let (is_disjunct, depth) = {
                let above = &self.ev.vertices[above];
                (above.is_disjunct, above.depth)
            };
            self.ev.meter().check_depth(v, depth + 1);
            let node = &mut self.ev.vertices[id];
            node.is_disjunct = is_disjunct;
            node.depth = depth + 1;
            provided = provided.or(Cond::ANCESTORS);
        }
        let mut conjuncts = self.ev.vertices[v].conjuncts.iter();
        let has_non_cyclic =
            parent.is_some() && conjuncts.any(|c| c.info.cycle <= Cyclic::Optional);
        let node = &mut self.ev.vertices[id];
        node.provided = provided;
        node.has_non_cyclic = has_non_cyclic;
        self.ev.vertices.inherit_closedness(v);
        self.ev.vertices[v].state = id;
        true
    }

    /// Creates the working state of a vertex, and schedules its conjuncts. Returns false if the
    /// vertex is finished.
    pub(crate) fn start(&mut self, v: VId) -> R<bool> {
        if !self.create_state(v) {
            return Ok(false);
        }
        if !self.ev.vertices.state(v).initialized {
            self.ev.inserter().schedule_conjuncts(v)?;
        }
        Ok(true)
    }

    /// Frees the working state of a vertex.
    pub(crate) fn free_state(&mut self, v: VId) {
        let id = self.ev.vertices[v].state;
        if !id.is_some() {
            return;
        }
        self.ev.vertices[v].state = NId::NONE;
        self.ev.tasks.abandon(v, &self.ev.vertices[id]);
        self.ev.vertices.remove_state(id);
    }

    pub(super) fn schedule(
        &mut self,
        v: VId,
        run: Run,
        env: EnvId,
        subject: Subject,
        info: CloseInfo,
    ) -> R<TId> {
        let t = self.ev.tasks.add(Task {
            run,
            state: TaskState::Ready,
            completes: run.completes(),
            defunct: false,
            unblocked: false,
            inserting: false,
            retry: false,
            on_stack: 0,
            blocked_on: VId::NONE,
            block_cond: Cond::NONE,
            err: ErrId::NONE,
            node: v,
            env,
            info,
            subject,
        });
        if let (Run::Comprehension, Subject::Comp(c)) = (run, subject) {
            let body = self.ev.program.comprehension(c).body;
            self.ev.tasks[t].completes = self.contribution(v, t, body)?;
        }
        let completes = self.ev.tasks[t].completes;
        let last = |e: &Evaluator, t: TId| e.tasks[t].run == Run::Disjunctions;
        let mut at = self.ev.vertices.state(v).tasks.len();
        if run != Run::Disjunctions {
            while at > 0 && last(self.ev, self.ev.vertices.state(v).tasks[at - 1]) {
                at -= 1;
            }
        }
        if let Some(n) = self.ev.vertices.state_mut(v) {
            n.provided = n.provided.or(completes);
            for (i, counter) in n.counters.iter_mut().enumerate() {
                if completes.and(Cond::COUNTED).0 & 1 << i != 0 {
                    *counter += 1;
                }
            }
            n.tasks.insert(at, t);
            n.finished = n.finished.min(at);
        }
        Ok(t)
    }

    pub(super) fn decrement(&mut self, v: VId, completes: Cond) {
        let mut done = Cond::NONE;
        if let Some(n) = self.ev.vertices.state_mut(v) {
            for (i, counter) in n.counters.iter_mut().enumerate() {
                let bit = Cond(1 << i);
                if completes.and(Cond::COUNTED).any(bit) {
                    *counter -= 1;
                    if *counter == 0 {
                        done = done.or(bit);
                    }
                }
            }
        }
        self.signal(v, done);
    }

    /// Marks conditions as met, and runs the tasks that waited for them.
    pub(super) fn signal(&mut self, v: VId, done: Cond) {
        let was = self.ev.vertices.state(v).completed;
        self.ev
            .vertices
            .if_unfinished(v, |state| state.completed = was.or(done));
        let freeze = self.without_busy_field_set(v, done);
        if self.ev.vertices.state(v).completed == was {
            self.ev
                .vertices
                .if_unfinished(v, |state| state.frozen = state.frozen.or(freeze));
            return;
        }
        let more = self.completions(v);
        if let Some(n) = self.ev.vertices.state_mut(v) {
            n.completed = n.completed.or(more);
            n.frozen = n.frozen.or(freeze);
        }
        let mut i = 0;
        while let Some(t) = self.ev.vertices.state(v).blocking.get(i).copied() {
            i += 1;
            let completed = self.ev.vertices.state(v).completed;
            let task = &mut self.ev.tasks[t];
            if task.blocked_on == v && completed.has(task.block_cond) {
                task.block_cond = Cond::NEVER;
                task.blocked_on = VId::NONE;
                self.run_task(t, Mode::Attempt);
            }
        }
    }

    pub(super) fn freeze(&mut self, v: VId, cond: Cond) {
        let freeze = self.without_busy_field_set(v, cond);
        if let Some(n) = self.ev.vertices.state_mut(v) {
            n.frozen = n.frozen.or(freeze);
            n.completed = n.completed.or(cond);
        }
        self.completions(v);
    }

    /// Removes the set of labels from the conditions to freeze, while a task that adds labels has
    /// not run.
    fn without_busy_field_set(&self, v: VId, cond: Cond) -> Cond {
        if !cond.any(Cond::FIELD_SET) {
            return cond;
        }
        let without = cond.without(Cond::FIELD_SET);
        let current = self.ev.tasks.current();
        let n = self.ev.vertices.state(v);
        if n.frozen.has(Cond::FIELD_SET) {
            return cond;
        }
        if n.parent_tasks
            .iter()
            .any(|t| self.ev.tasks[*t].state < TaskState::Success && Some(*t) != current)
        {
            return without;
        }
        for t in n.open_tasks() {
            let t = &self.ev.tasks[*t];
            let busy = match t.state {
                TaskState::Ready => true,
                TaskState::Running => t.run != Run::Comprehension,
                _ => false,
            };
            if busy && t.run.completes().any(Cond::FIELD_CONJUNCTS) {
                return without;
            }
        }
        cond
    }

    /// Returns the conditions that follow from those that are met.
    fn completions(&mut self, v: VId) -> Cond {
        let mut x = self.ev.vertices.state(v).completed;
        if x.has(Cond::ANCESTORS) {
            x = x.or(Cond::COUNTED.without(self.ev.vertices.state(v).provided));
            if self.ev.vertices.state(v).counters[2] == 0 && x.has(Cond::SUB_FIELDS) {
                x = x.or(Cond::ARC_TYPE);
            }
        }
        match self.ev.vertices[v].arc {
            ArcType::Member | ArcType::NotPresent => x = x.or(Cond::ARC_TYPE),
            ArcType::Pending
                if x.has(Cond::ARC_TYPE) && !self.ev.view().has_active_parent_task(v) =>
            {
                self.ev.vertices[v].arc = ArcType::NotPresent;
            }
            _ => {}
        }
        if x.has(Cond::VALUE)
            && matches!(
                self.ev.vertices[v].arc,
                ArcType::Member | ArcType::NotPresent
            )
        {
            x = x.or(Cond::SCALAR);
        }
        if !x.has(Cond::FIELD_SET) && x.has(Cond::NEED_FIELD_CONJUNCTS.or(Cond::NEED_TASKS)) {
            let n = self.ev.vertices.state(v);
            if n.counters[6] > 0 || n.counters[4] > 0 {
                return x;
            }
            let pending = |e: &Evaluator| {
                e.vertices[v]
                    .arcs
                    .iter()
                    .any(|a| e.vertices[*a].arc == ArcType::Pending)
            };
            if x.has(Cond::SUB_FIELDS) || !pending(self.ev) {
                x = x.or(Cond::FIELD_SET);
            }
        }
        x
    }

    /// Returns true if the parent can no longer add conjuncts to its fields.
    pub(super) fn child_conjuncts_known(&mut self, parent: VId) -> R<bool> {
        if !parent.is_some() || !self.start(parent)? {
            return Ok(true);
        }
        Ok(self
            .ev
            .vertices
            .state(parent)
            .meets(Cond::FIELD_CONJUNCTS.or(Cond::ANCESTORS)))
    }

    fn handle_parents(&mut self, v: VId, needs: Cond, mode: Mode) -> R<bool> {
        if self.ev.vertices.state(v).meets(needs) {
            return Ok(true);
        }
        self.process_ancestors(v, mode)
    }

    fn process_ancestors(&mut self, v: VId, mode: Mode) -> R<bool> {
        if self.ev.vertices.state(v).meets(Cond::ANCESTORS) {
            return Ok(true);
        }
        let mut done = true;
        let p = self.ev.vertices[v].parent;
        if p.is_some()
            && self.ev.vertices.has_state(p)
            && !self.ev.vertices.state(p).meets(Cond::CHILD_CONJUNCTS)
        {
            self.ev.count_looks(v, 1);
            done = self
                .ev
                .nested(|e| e.scheduler().process_ancestors(p, mode))?;
            if self.ev.vertices.state(p).counters[4] > 0 {
                self.process(p, Cond::FIELD_CONJUNCTS, mode)?;
            }
            if done
                && self.ev.vertices.state(p).counters[4] == 0
                && let Some(n) = self.ev.vertices.state_mut(p)
            {
                n.completed = n.completed.or(Cond::CHILD_CONJUNCTS);
            }
        }
        let x = &self.ev.vertices[v];
        if x.dynamic() || x.label.is_let() || self.child_conjuncts_known(p)? {
            self.signal(v, Cond::ANCESTORS);
        }
        Ok(done)
    }

    /// Runs the tasks of a vertex until the conditions are met, as far as the mode demands.
    pub(super) fn process(&mut self, v: VId, needs: Cond, mode: Mode) -> R<bool> {
        let more = self.completions(v);
        self.signal(v, more);
        self.handle_parents(v, needs, mode)?;
        let mut ran_parent = false;
        for i in 0..self.ev.vertices.state(v).parent_tasks.len() {
            let Some(t) = self.ev.vertices.state(v).parent_tasks.get(i).copied() else {
                break;
            };
            if self.ev.tasks[t].state == TaskState::Ready {
                self.run_task(t, mode);
                ran_parent = true;
            }
        }
        if ran_parent {
            self.handle_parents(v, needs, mode)?;
        }
        if !self.ev.vertices.has_state(v) {
            return Ok(true);
        }
        if self.ev.vertices[v].arc == ArcType::Pending
            && mode == Mode::Finalize
            && let Some(n) = self.ev.vertices.state_mut(v)
        {
            n.tasks.clear();
            n.finished = 0;
        }
        self.ev
            .vertices
            .if_unfinished(v, |state| state.started = true);
        let mut at = 0;
        self.run_ready(v, needs, mode, &mut at);
        match mode {
            Mode::Ignore | Mode::Attempt => return Ok(self.ev.vertices.state(v).meets(needs)),
            Mode::Yield => {
                if self.ev.vertices.state(v).meets(needs) {
                    return Ok(true);
                }
                if let Some(t) = self.ev.tasks.current() {
                    self.wait_for(t, v, needs);
                    return Err(Yield);
                }
            }
            Mode::Finalize => {}
        }
        self.break_deadlock(v, needs, mode, at);
        Ok(true)
    }

    /// Breaks a deadlock: freezes the conditions that tasks wait for, and runs those tasks.
    fn break_deadlock(&mut self, v: VId, needs: Cond, mode: Mode, mut at: usize) {
        self.ev.reads.order_matters |= !self.ev.tasks.blocked.is_empty();
        loop {
            self.ev.count_looks(v, self.ev.tasks.blocked.len());
            let mut i = 0;
            while let Some(t) = self.ev.tasks.blocked.get(i).copied() {
                i += 1;
                let on = self.ev.tasks[t].blocked_on;
                if on.is_some() && self.ev.vertices.has_state(on) {
                    self.signal(on, Cond::AUTO_UNBLOCK);
                }
            }
            let mut i = 0;
            while let Some(t) = self.ev.tasks.blocked.get(i).copied() {
                i += 1;
                let (on, cond) = (self.ev.tasks[t].blocked_on, self.ev.tasks[t].block_cond);
                if on.is_some() && self.ev.vertices.has_state(on) {
                    self.freeze(on, cond);
                    self.ev.tasks[t].unblocked = true;
                }
            }
            let count = self.ev.tasks.blocked.len();
            let mut i = 0;
            while let Some(t) = self.ev.tasks.blocked.get(i).copied() {
                i += 1;
                if i > count {
                    break;
                }
                let task = &mut self.ev.tasks[t];
                let (on, cond) = (task.blocked_on, task.block_cond);
                if on.is_some() && !task.defunct {
                    task.blocked_on = VId::NONE;
                    task.block_cond = Cond::NEVER;
                    if self.ev.vertices.has_state(on) {
                        self.signal(on, cond);
                    }
                    self.run_task(t, Mode::Attempt);
                }
            }
            if at < self.ev.vertices.state(v).tasks.len() {
                self.run_ready(v, needs, mode, &mut at);
                continue;
            }
            if count < self.ev.tasks.blocked.len() {
                continue;
            }
            self.ev.tasks.blocked.clear();
            return;
        }
    }

    fn run_ready(&mut self, v: VId, needs: Cond, mode: Mode, at: &mut usize) {
        let mut select = needs;
        if needs.any(Cond::SCALAR) {
            select = select.or(Cond::VALUE);
        }
        if needs.any(Cond::FIELD_SET) {
            select = select.or(Cond::FIELD_CONJUNCTS);
        }
        let (mut running, mut inserting, mut disjunction) = (false, false, false);
        *at = self.ev.vertices.state(v).finished.max(*at);
        self.ev
            .count_looks(v, self.ev.vertices.state(v).open_tasks().len());
        for t in self.ev.vertices.state(v).open_tasks() {
            let t = &self.ev.tasks[*t];
            if t.state == TaskState::Running && t.run == Run::Comprehension {
                running = true;
                inserting |= t.inserting;
            }
            disjunction |= t.state == TaskState::Ready && t.run == Run::Disjunctions;
        }
        while let Some(t) = self.ev.vertices.state(v).tasks.get(*at).copied() {
            *at += 1;
            let task = &self.ev.tasks[t];
            let comp = task.run == Run::Comprehension;
            let skip = task.state != TaskState::Ready
                || !task.completes.any(select)
                || running && comp
                || inserting && task.run == Run::Resolver
                || disjunction && comp && task.completes == Cond::ALL_TASKS;
            if !skip {
                self.run_task(t, mode);
            }
        }
    }

    pub(super) fn wait_for(&mut self, t: TId, v: VId, needs: Cond) {
        if let Some(n) = self.ev.vertices.state_mut(v) {
            n.needs = n.needs.or(needs);
            n.blocking.push(t);
        }
        let task = &mut self.ev.tasks[t];
        task.state = TaskState::Waiting;
        task.block_cond = needs;
        task.blocked_on = v;
        self.ev.tasks.blocked.push(t);
    }

    /// Returns the position of the value that a task evaluates.
    fn subject_pos(&self, s: Subject) -> Pos {
        match s {
            Subject::Expr(x) => self.ev.program.pos(x),
            Subject::Decl(d) => self.ev.program.pos(self.ev.program.decl_value(d)),
            Subject::Comp(c) => self.ev.program.pos(self.ev.program.comprehension(c).body),
            Subject::None | Subject::Vertex(_) => Pos::NONE,
        }
    }

    fn run_task(&mut self, t: TId, mode: Mode) {
        let task = self.ev.tasks[t];
        if task.defunct {
            self.ev.tasks[t].state = TaskState::Cancelled;
            return;
        }
        let v = task.node;
        if self.ev.vertices.state(v).has_ancestor_cycle {
            let skip = match task.run {
                Run::Comprehension => self.ev.vertices.state(v).only_cyclic(),
                Run::Disjunctions => true,
                _ => false,
            };
            if skip {
                self.ev.tasks[t].state = TaskState::Success;
                return;
            }
        }
        if matches!(task.state, TaskState::Success | TaskState::Failed) {
            return;
        }
        if self.ev.meter().step(v) {
            self.ev.meter().drop_task(t);
            return;
        }
        let saved = self.ev.reg;
        let paths = self.ev.errors.path_override.len();
        self.ev.reg.vertex = v;
        self.ev.tasks.running.push(t);
        self.ev.tasks[t].on_stack += 1;
        if task.run != Run::Disjunctions {
            self.ev.reg.env = task.env;
            self.ev.reg.info = task.info;
            self.ev.reg.errs = ErrId::NONE;
            let pos = self.subject_pos(task.subject);
            if pos.is_valid() {
                self.ev.reg.src = pos;
            }
        }
        self.ev.tasks[t].state = TaskState::Running;
        self.ev.tasks[t].err = ErrId::NONE;
        let result = self.ev.deeper(v, |e| {
            e.scheduler()
                .run_subject(t, mode)
                .and_then(|()| e.scheduler().finish_task(t))
        });
        if result.is_err() && self.ev.tasks[t].state == TaskState::Running {
            let failed = self.ev.tasks[t].err.is_some();
            self.ev.tasks[t].state = if failed {
                TaskState::Failed
            } else {
                TaskState::Success
            };
        }
        self.ev.tasks.running.pop();
        self.ev.tasks[t].on_stack -= 1;
        self.ev.reg = saved;
        self.ev.errors.path_override.truncate(paths);
        self.count_finished(v);
        if self.ev.vertices.has_state(v) && self.ev.vertices.state(v).to_complete {
            self.ev
                .vertices
                .if_unfinished(v, |state| state.to_complete = false);
            // A suspension here belongs to the task that is now current.
            let _ = self.complete_node_tasks(v, Mode::Attempt);
        }
    }

    /// Counts the leading tasks that are done, so that later searches skip them.
    fn count_finished(&mut self, v: VId) {
        let n = self.ev.vertices.state(v);
        let done = |t: &&TId| self.ev.tasks[**t].state >= TaskState::Success;
        let more = n.open_tasks().iter().take_while(done).count();
        if more > 0 {
            self.ev
                .vertices
                .if_unfinished(v, |state| state.finished += more);
        }
    }

    fn run_subject(&mut self, t: TId, mode: Mode) -> R<()> {
        match self.ev.tasks[t].run {
            Run::Expr => self.task_expr(t, mode),
            Run::Resolver => self.task_resolver(t, mode),
            Run::Dynamic => self.task_dynamic(t, mode),
            Run::Pattern => self.task_pattern(t),
            Run::Comprehension => self.task_comprehension(t),
            Run::List => self.task_list(t, mode),
            Run::ListVertex => self.task_list_vertex(t),
            Run::Answer => self.task_answer(t),
            Run::Disjunctions => self.task_disjunctions(t),
        }
    }

    fn finish_task(&mut self, t: TId) -> R<()> {
        let errs = self.ev.reporter().take_err();
        let v = self.ev.tasks[t].node;
        let mut i = 0;
        while let Some(d) = self.ev.vertices.state(v).deferred.get(i).copied() {
            i += 1;
            self.ev.unifier().complete_arcs_only(d)?;
            if let Some(e) = self.ev.vertices[d].base.err() {
                self.ev.reporter().add_bottom(v, e);
            }
        }
        if self.ev.tasks[t].retry {
            self.ev.tasks[t].retry = false;
            self.ev.tasks[t].state = TaskState::Ready;
            return Ok(());
        }
        if self.ev.tasks[t].state != TaskState::Waiting {
            let first = self.ev.tasks[t].err;
            let err = self.ev.reporter().combine(first, errs);
            let task = &mut self.ev.tasks[t];
            task.blocked_on = VId::NONE;
            task.block_cond = Cond::NEVER;
            task.err = err;
            task.state = if err.is_some() {
                TaskState::Failed
            } else {
                TaskState::Success
            };
            let completes = std::mem::take(&mut task.completes);
            let task = *task;
            if self.ev.partial {
                self.ev.tracer().note_outcome(&task, err);
            }
            self.ev.reporter().add_bottom(v, err);
            self.decrement(v, completes);
        }
        Ok(())
    }

    /// Runs the tasks that copied conjuncts have added.
    pub(super) fn complete_node_tasks(&mut self, v: VId, mode: Mode) -> R<()> {
        if !self.ev.vertices.has_state(v)
            || mode == Mode::Attempt && !self.ev.vertices.state(v).initialized
            || self.ev.vertices.state(v).completing
        {
            return Ok(());
        }
        self.ev
            .vertices
            .if_unfinished(v, |state| state.completing = true);
        let r = self.complete_node_tasks_inner(v, mode);
        if self.ev.vertices.has_state(v) {
            self.ev
                .vertices
                .if_unfinished(v, |state| state.completing = false);
        }
        r
    }

    fn complete_node_tasks_inner(&mut self, v: VId, mode: Mode) -> R<()> {
        let x = &self.ev.vertices[v];
        let (free, parent) = (x.dynamic() || x.label.is_let(), x.parent);
        if free || self.child_conjuncts_known(parent)? {
            self.signal(v, Cond::ANCESTORS);
        }
        if !self.ev.view().all_tasks_started(v) {
            self.process(v, Cond::VALUE.or(Cond::FIELD_CONJUNCTS), mode)?;
            self.ev.unifier().update_scalar(v);
        }
        Ok(())
    }
}

impl View<'_> {
    pub(super) fn has_active_parent_task(&self, v: VId) -> bool {
        self.ev
            .vertices
            .state(v)
            .parent_tasks
            .iter()
            .any(|t| self.ev.tasks[*t].state < TaskState::Success)
    }

    pub(super) fn all_tasks_started(&self, v: VId) -> bool {
        self.ev
            .vertices
            .state(v)
            .open_tasks()
            .iter()
            .all(|t| self.ev.tasks[*t].state != TaskState::Ready)
    }

    pub(super) fn all_tasks_finished(&self, v: VId) -> bool {
        self.ev
            .vertices
            .state(v)
            .open_tasks()
            .iter()
            .all(|t| self.ev.tasks[*t].state >= TaskState::Success)
    }

    /// Returns true if an expression is the literal `_|_`.
    pub(crate) fn is_literal_bottom(&self, x: crate::eval::model::program::XId) -> bool {
        match self.ev.program.expr(x) {
            Expr::Val(v) => v
                .err()
                .is_some_and(|e| self.ev.errors.code(e) == Code::Literal),
            _ => false,
        }
    }
}
