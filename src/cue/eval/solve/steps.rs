//! Runs the steps that could change the answer to a question (rule 2), and puts back a step that
//! fails because another is still running (rule 4).

use smallvec::SmallVec;

use crate::eval::Evaluator;
use crate::eval::model::error::ErrId;
use crate::eval::model::key::Key;
use crate::eval::model::kind::Kind;
use crate::eval::model::label::Label;
use crate::eval::model::notes::{Part, WritesId};
use crate::eval::model::vertex::{Conjunct, Role, Stage, VId};
use crate::eval::model::work::{Job, State, Step, Wait};
use crate::eval::solve::limit;
use crate::eval::store::stack::{Activity, Registers};

/// A vertex with more steps than this gets an index.
pub(super) const FEW_STEPS: usize = 16;

/// What is asked of a vertex.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Question {
    /// Whether it has this field.
    Field(Label),
    /// Which fields it has.
    Labels,
    /// Its value without the fields.
    Value,
    /// Which conjuncts it gets from above. Its own steps do not run.
    Conjuncts,
    All,
}

/// What one pass over some steps has found.
#[derive(Default)]
struct Pass {
    has_run: bool,
    wait: Wait,
}

impl Evaluator {
    pub(super) fn put_off(&mut self, v: VId, job: Job, conjunct: Conjunct) {
        let shape = match job {
            Job::Clause(c) => self.shapes.of(&self.program, Part::Comprehension(c)),
            Job::Label(d) | Job::Pattern(d) => self.shapes.of(&self.program, Part::Label(d)),
            _ => WritesId::ANYTHING,
        };
        self.so_far_mut(v).loose_clauses +=
            u32::from(matches!(job, Job::Clause(_) | Job::Label(_)) && self.shapes.is_loose(shape));
        self.vertices.work_mut(v).steps.push(Step {
            job,
            conjunct,
            shape,
            state: State::Ready,
            was_unknown: false,
            retries: 0,
        });
    }

    /// Runs the steps at and above a vertex that touch a question. Returns those that can't run
    /// now.
    #[inline]
    pub(super) fn settle(&mut self, v: VId, question: Question) -> Wait {
        if self.vertices[v].stage >= Stage::Settled {
            return Wait::NONE;
        }
        self.settle_line(v, question)
    }

    fn settle_line(&mut self, v: VId, question: Question) -> Wait {
        let mut line: SmallVec<VId, 8> = SmallVec::from([v]);
        let mut top = &self.vertices[v];
        while top.role == Role::Field && self.vertices[top.parent].stage < Stage::Settled {
            line.push(top.parent);
            top = &self.vertices[top.parent];
        }
        line.reverse();
        self.count_looks(v, line.len() * limit::FAR_LOOKS);

        // What the vertex is known to be decides which steps touch it.
        if line.len() > 1 && question != Question::Conjuncts {
            self.take_new(v);
        }
        loop {
            let mut pass = Pass::default();
            let mut is_quiet = true;
            for (level, at) in line.iter().copied().enumerate() {
                if self.vertices[at].stage >= Stage::Settled {
                    continue;
                }
                self.pull(at);
                if at == v && question == Question::Conjuncts {
                    break;
                }
                self.take_new(at);
                self.run_touching(&line[level..], question, &mut pass);

                let work = self.vertices.work(at);
                let is_undecided = work.so_far.open_choices > 0;
                pass.wait.is_undecided |= is_undecided
                    && (at != v || matches!(question, Question::Field(_) | Question::Labels));
                is_quiet |=
                    at == v && question == Question::All && !pass.has_run && !pass.wait.is_some();
                is_quiet &= !is_undecided
                    && work.so_far.sweep_at == 0
                    && work.steps.len() == work.so_far.first_step;
                if is_quiet {
                    self.vertices[at].stage = self.vertices[at].stage.max(Stage::Settled);
                }
            }
            if is_quiet || !pass.has_run {
                return pass.wait;
            }
        }
    }

    /// Runs the steps of the first vertex of a line that touch a question about the last.
    fn run_touching(&mut self, line: &[VId], question: Question, pass: &mut Pass) {
        let v = line[0];
        let label = match (line.get(1), question) {
            (Some(field), _) => Some(self.label(*field)),
            (None, Question::Field(label)) => Some(label),
            (None, Question::Value) if self.vertices[v].kind == Kind::STRUCT => Some(Label::NONE),
            _ => None,
        };

        let mut next = self.so_far(v).first_step;
        if let Some(label) = label
            && self.open_steps(v).len() > FEW_STEPS
        {
            next = self.vertices.work(v).steps.len();
            let found = self.steps_for(v, label, pass);
            if self.has_piled_labels(v, &found) && self.wants_sweep(v) {
                pass.has_run = true;
                return self.deeper(v, |ev| ev.sweep(v));
            }
            for index in found {
                self.visit_step(line, question, label, index, pass);
            }
        } else if label.is_none() && self.so_far(v).sweep_at > 0 {
            return pass.wait.add(self.stack.wait_for(self.so_far(v).sweep_at));
        }
        while next < self.vertices.work(v).steps.len() || self.unfold(v) {
            next = next.min(self.vertices.work(v).steps.len() - 1);
            self.visit_step(line, question, label.unwrap_or(Label::NONE), next, pass);
            next += 1;
        }
    }

    /// Returns true if many computed labels are ready. Every question has to look at each of them
    /// until it has run.
    fn has_piled_labels(&self, v: VId, indexes: &[usize]) -> bool {
        let steps = indexes
            .iter()
            .map(|index| &self.vertices.work(v).steps[*index]);
        let ready =
            steps.filter(|step| matches!(step.job, Job::Label(_)) && step.state == State::Ready);
        ready.count() > FEW_STEPS
    }

    /// Returns the steps of a vertex that may write to a field. A sweep stands for a long list.
    fn steps_for(&mut self, v: VId, label: Label, pass: &mut Pass) -> Vec<usize> {
        let work = self.vertices.work_mut(v);
        let index = work.index.get_or_insert_default();
        for (number, step) in work.steps.iter().enumerate().skip(index.len) {
            let fixed = self
                .shapes
                .get(step.shape)
                .into_iter()
                .flat_map(|writes| writes.fields.keys().copied());
            for label in fixed.chain(self.shapes.is_loose(step.shape).then_some(Label::NONE)) {
                index.by_label.entry(label).or_default().push(number);
            }
        }
        index.len = work.steps.len();

        let mut found = Vec::new();
        for label in [label, Label::NONE] {
            let Some(numbers) = index.by_label.get_mut(&label) else {
                continue;
            };
            if work.so_far.sweep_at > 0 && numbers.len() > FEW_STEPS {
                pass.wait.add(self.stack.wait_for(work.so_far.sweep_at));
            } else {
                numbers.retain(|number| work.steps[*number].state != State::Done);
                found.extend_from_slice(numbers);
            }
        }
        found.sort();
        found
    }

    /// `label` is the field of the step's vertex that the question is about, if any.
    fn visit_step(
        &mut self,
        line: &[VId],
        question: Question,
        label: Label,
        index: usize,
        pass: &mut Pass,
    ) {
        let v = line[0];
        self.count_looks(v, 1);
        let Some(step) = self.vertices.work(v).steps.get(index) else {
            return;
        };
        if step.state == State::Done || !self.touches(step.shape, line, question) {
            return;
        }

        let sweep_at = self.so_far(v).sweep_at;
        if sweep_at > 0
            && !self
                .shapes
                .get(step.shape)
                .is_some_and(|writes| writes.fields.contains_key(&label))
        {
            return pass.wait.add(self.stack.wait_for(sweep_at));
        }
        if let Some(wait) = self.obstacle_to_step(v, index) {
            return pass.wait.add(wait);
        }

        pass.has_run = true;
        if self.wants_sweep(v) {
            self.deeper(v, |ev| ev.sweep(v));
        } else {
            self.deeper(v, |ev| ev.run(v, index));
        }
    }

    /// Returns what a step waits for, if it can't run now.
    fn obstacle_to_step(&self, v: VId, index: usize) -> Option<Wait> {
        let step = &self.vertices.work(v).steps[index];
        match step.state {
            State::Done => Some(Wait::NONE),
            State::Running(depth) => Some(self.stack.wait_for(depth)),
            State::PutBack(wait, _) if self.stack.still_waits(wait) => Some(wait),
            // Each trial runs the clause anyway, and knows more.
            _ => (matches!(step.job, Job::Clause(_)) && self.so_far(v).open_choices > 0)
                .then_some(Wait::NONE),
        }
    }

    pub(super) fn run_if_ready(&mut self, v: VId, index: usize) {
        if self.obstacle_to_step(v, index).is_none() {
            self.deeper(v, |ev| ev.run(v, index));
        }
    }

    fn touches(&self, shape: WritesId, line: &[VId], question: Question) -> bool {
        let Some(writes) = self.shapes.get(shape) else {
            return true;
        };
        if self
            .kind_label()
            .is_some_and(|kind| writes.fields.contains_key(&kind))
        {
            // A struct that becomes a node gets its answer, which may have any field.
            return true;
        }
        if let Some(field) = line.get(1) {
            let mut shapes = writes.below(self.label(*field));
            return shapes
                .any(|shape| crate::syntax::deeper(|| self.touches(shape, &line[1..], question)));
        }

        let v = line[0];
        let is_new = |label: &Label| label.is_regular() && self.member(v, *label).is_none();
        match question {
            Question::Conjuncts | Question::All => true,
            Question::Field(label) => writes.below(label).next().is_some(),
            _ if self.vertices[v].kind != Kind::STRUCT => true,
            Question::Labels => writes.computed.is_some() || writes.fields.keys().any(is_new),
            Question::Value => false,
        }
    }

    /// Runs the steps from `first` on, and forgets those that are done.
    pub(super) fn run_from(&mut self, v: VId, first: usize) {
        let mut next = first;
        while next < self.vertices.work(v).steps.len() {
            self.run_if_ready(v, next);
            next += 1;
        }

        let work = self.vertices.work_mut(v);
        let kept = work
            .index
            .as_ref()
            .map_or(first, |index| index.len.max(first));
        while work.steps.len() > kept
            && work
                .steps
                .last()
                .is_some_and(|step| step.state == State::Done)
        {
            work.steps.pop();
        }
    }

    fn run(&mut self, v: VId, index: usize) {
        let Step { job, conjunct, .. } = self.vertices.work(v).steps[index];
        let x = self.program.conjunct_expr(&conjunct);
        if let Some(wait) = self.holding_back(x) {
            let error = if job == Job::Compute {
                ErrId::CYCLE
            } else {
                ErrId::NONE
            };
            return self.set_state(v, index, State::PutBack(wait, error));
        }

        let depth = self.stack.push(
            if job.is_clause() {
                Activity::Clause
            } else {
                Activity::Value
            },
            v,
            x,
        );
        self.set_state(v, index, State::Running(depth));
        let registers = Registers {
            src: self.program.pos(x),
            trail: conjunct.info.trail,
            ..Registers::at(v)
        };
        let outer = std::mem::replace(&mut self.reg, registers);

        let parts = self.so_far(v).parts;
        self.so_far_mut(v).running += 1;
        let result = self.perform(v, job, conjunct);
        self.so_far_mut(v).running -= 1;
        // An embedded field may have added to itself.
        let may_copy_more =
            job == Job::Reference && self.reg.wait.inner == depth && self.so_far(v).parts > parts;

        let promises = self.stack.pop();
        let wait = self
            .stack
            .remaining(std::mem::replace(&mut self.reg, outer).wait);
        if may_copy_more {
            self.set_state(v, index, State::Ready);
        } else {
            self.end_step(v, index, wait, result.err().unwrap_or_default());
        }
        self.check_promises(v, x, promises);
    }

    /// Puts a step back if it may do better after a wait, and otherwise records its outcome.
    pub(super) fn end_step(&mut self, v: VId, index: usize, mut wait: Wait, error: ErrId) {
        let Step { job, conjunct, .. } = self.vertices.work(v).steps[index];
        if self.is_unknown(error) && wait.inner > 0 && !wait.is_undecided {
            let step = self.step_key(v, &conjunct);
            if self.stack.unknown_steps.contains(&step) {
                self.order_matters = true;
                wait = Wait::NONE;
            }
        }
        if wait.is_some() && !self.is_over() && (error.is_some() || job == Job::Reference) {
            self.order_matters = true;
            self.vertices.work_mut(v).steps[index].was_unknown |= self.is_unknown(error);
            self.meter().count_retry(v, index);
            if !error.is_some() && self.open_steps(v).len() > FEW_STEPS / 2 {
                wait = self.stack.until_outermost_of(v, wait);
            }
            return self.set_state(v, index, State::PutBack(wait, error));
        }

        if self.vertices.work(v).steps[index].was_unknown && self.is_unknown(error) {
            let step = self.step_key(v, &conjunct);
            self.stack.put_back_in_vain.push(step);
        }
        self.set_state(v, index, State::Done);
        self.fail(v, error);
        self.note_outcome(v, job, conjunct, error);
    }

    /// Returns a key for a step that stays the same when the evaluation starts again.
    fn step_key(&self, v: VId, conjunct: &Conjunct) -> Key {
        self.path_key(v)
            .with(self.program.conjunct_expr(conjunct).0)
    }

    fn perform(&mut self, v: VId, job: Job, conjunct: Conjunct) -> Result<(), ErrId> {
        if self.meter().step(v) {
            return Err(self.over_limit());
        }
        match job {
            Job::Reference => self.run_reference(v, conjunct),
            Job::Compute => self.run_computation(v, conjunct),
            Job::List => self.add_elements(v, conjunct),
            Job::Clause(c) => self.run_clause(v, conjunct, c),
            Job::Label(d) => self.run_label(v, conjunct, d),
            Job::Pattern(d) => self.run_pattern(v, conjunct, d),
            // Messages name the alternative after what all alternatives have in common.
            Job::Alternative
                if self
                    .open_steps(v)
                    .iter()
                    .rev()
                    .take_while(|step| step.state == State::Ready)
                    .any(|step| step.job == Job::Reference) =>
            {
                self.put_off(v, job, conjunct);
                Ok(())
            }
            Job::Alternative | Job::Answer => {
                self.take(v, conjunct);
                Ok(())
            }
        }
    }

    fn set_state(&mut self, v: VId, index: usize, state: State) {
        let work = self.vertices.work_mut(v);
        work.steps[index].state = state;
        while work
            .steps
            .get(work.so_far.first_step)
            .is_some_and(|step| step.state == State::Done)
        {
            work.so_far.first_step += 1;
        }
    }

    /// Returns the steps of a vertex from the first that is not done.
    pub(super) fn open_steps(&self, v: VId) -> &[Step] {
        let work = self.vertices.work(v);
        &work.steps[work.so_far.first_step..]
    }
}
