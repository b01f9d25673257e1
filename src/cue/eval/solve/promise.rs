//! Checks the answers that were given while a step could still change them (rule 5).
//!
//! A broken promise is an error. It may also teach an order of two steps, and `entry` then starts
//! the evaluation again.

use rustc_hash::FxHashMap;

use crate::eval::Evaluator;
use crate::eval::model::error::{ErrId, args};
use crate::eval::model::key::Key;
use crate::eval::model::kind::Code;
use crate::eval::model::program::XId;
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Conjunct, EnvId, VId};
use crate::eval::model::work::{Job, Wait};
use crate::eval::solve::steps::Question;
use crate::eval::store::stack::{Activity, Promise, Read, Registers, Running};

impl Evaluator {
    /// Notes that the running step relies on an answer, although it would have to wait for it.
    ///
    /// # Errors
    /// Fails if the answer depends on a choice that is not made.
    #[inline]
    pub(super) fn promise(
        &mut self,
        wait: Wait,
        read: Read,
        answer: impl FnOnce(&mut Self) -> Key,
    ) -> Result<(), ErrId> {
        if wait.is_undecided {
            self.reg.wait.add(wait);
            return Err(ErrId::CYCLE);
        }
        if !wait.is_some()
            || self.stack.promised.contains(&(read, wait.run)) && !self.has_new_reader(wait)
        {
            return Ok(());
        }

        let (clause_depth, clause) = self.innermost_clause();
        let step = self
            .stack
            .running
            .last()
            .map_or(XId::NONE, |running| running.step);
        let promise = Promise {
            read,
            answer: answer(self),
            reader: self.reg.vertex,
            step,
            clause,
            clause_depth,
        };
        self.keep_promise(wait, promise);
        Ok(())
    }

    fn innermost_clause(&self) -> (u32, XId) {
        let running = &self.stack.running;
        let found = running
            .iter()
            .rposition(|running| running.activity == Activity::Clause);
        found.map_or((0, XId::NONE), |index| {
            (index as u32 + 1, running[index].step)
        })
    }

    fn has_new_reader(&self, wait: Wait) -> bool {
        let last = self.stack.running[wait.inner as usize - 1].promises.last();
        last.is_none_or(|promise| promise.clause != self.innermost_clause().1)
    }

    fn keep_promise(&mut self, wait: Wait, promise: Promise) {
        self.order_matters = true;
        self.stack.promised.insert((promise.read, wait.run));
        self.stack.running[wait.inner as usize - 1]
            .promises
            .push(promise);
    }

    /// Asks again what was promised about a step that has just ended.
    #[inline]
    pub(super) fn check_promises(&mut self, v: VId, writer: XId, promises: Vec<Promise>) {
        for promise in promises {
            let is_other_clause = promise.clause_depth > self.stack.depth() + 1;
            let reader = if is_other_clause {
                promise.clause
            } else {
                promise.step
            };

            // The writer may have failed only because the other clause has acted on a wrong answer.
            let is_suspect = is_other_clause && self.errors.is_fatal(self.so_far(v).error);
            if !self.is_kept(v, writer, promise) || is_suspect {
                self.learn(reader, writer, v);
            }
        }
    }

    pub(super) fn check_sweep(&mut self, v: VId, promises: Vec<Promise>) {
        for promise in promises {
            if !self.is_kept(v, XId::NONE, promise) {
                let path = self.path_key(v);
                self.stack.has_learnt |= self.stack.without_sweep.insert(path);
            }
        }
    }

    /// Checks a promise, or hands it to the next step that could break it. A wrong answer fails
    /// `v`.
    fn is_kept(&mut self, v: VId, writer: XId, promise: Promise) -> bool {
        self.spend(v, 1);
        let outer = std::mem::replace(&mut self.reg, Registers::at(promise.reader));
        let (answer, wait) = self.ask_again(promise.read);
        let is_broken = answer.is_ok_and(|answer| answer != promise.answer)
            && !self.is_filled_in(v, writer, promise);
        self.reg = outer;

        match answer {
            _ if wait.is_undecided || self.is_over() => true,
            _ if is_broken => {
                let error = self.at_vertex(v, |ev| ev.broken_promise(promise));
                self.fail(v, error);
                // Nobody may read a field that rests on the wrong answer.
                self.note_outcome(
                    v,
                    Job::Reference,
                    Conjunct::new(promise.step, EnvId::NONE),
                    error,
                );
                false
            }
            _ if wait.is_some() => {
                self.keep_promise(wait, promise);
                true
            }
            // A step that was put back has ended as unknown, which the reader would have had to
            // see.
            Err(error) if self.is_unknown(error) && self.stack.learn_unknown_steps() => true,
            // The writer is not decided, so a clause that ran meanwhile has to learn that.
            Err(error) => {
                !self.errors.incomplete(error) || promise.clause_depth <= self.stack.depth() + 1
            }
            Ok(_) => true,
        }
    }

    fn ask_again(&mut self, read: Read) -> (Result<Key, ErrId>, Wait) {
        let (v, wait) = match read {
            Read::Test(x, env) | Read::Open(x, env) => {
                let (answer, wait) = self.waiting(|ev| ev.is_bottom_now(x, env));
                return (answer.map(|answer| Key::NONE.with(answer)), wait);
            }
            Read::Absent(v) => {
                let wait = self.finish(v);
                return (self.is_absent(v).map(|answer| Key::NONE.with(answer)), wait);
            }
            Read::Labels(v) => (v, self.settle(v, Question::Labels)),
            Read::Value(v) => (v, self.head(v)),
            Read::Data(v) => (v, self.finish(v)),
        };

        let errors = [
            self.so_far(v).error,
            self.vertices.error(v),
            self.unknown_values()
                .unknown_shape(v, None)
                .unwrap_or_default(),
        ];
        let error = errors.into_iter().find(|error| error.is_some());
        (error.map_or_else(|| Ok(self.digest(read)), Err), wait)
    }

    /// Returns a digest of what a vertex answers at present.
    pub(super) fn digest(&mut self, read: Read) -> Key {
        match read {
            Read::Labels(v) => Key::NONE.with(self.data_count(v) as u64),
            Read::Value(v) => {
                let value = self.view().plain_default(Val::of(v));
                match self.vertices.base_of(value).data {
                    Data::Struct | Data::List(_) => Key::NONE.with(self.chosen(v).0),
                    _ => self.value_key(self.vertices.base_of(value)),
                }
            }
            Read::Data(v) => self.data_key(v, &mut FxHashMap::default()),
            Read::Test(..) | Read::Open(..) | Read::Absent(_) => Key::NONE,
        }
    }

    /// Notes that the reader must not run while the writer runs at the path of `v`.
    pub(super) fn learn(&mut self, reader: XId, writer: XId, v: VId) {
        if reader != writer && reader.is_some() && writer.is_some() {
            let writer = self.path_key(v).with(writer.0);
            self.stack.has_learnt |= self
                .stack
                .held_back
                .entry(reader)
                .or_default()
                .insert(writer);
        }
    }

    /// Returns a key for a vertex that stays the same when the evaluation starts again.
    pub(super) fn path_key(&self, v: VId) -> Key {
        self.vertices
            .upwards(v)
            .fold(Key::NONE, |key, above| key.with(self.label(above).bits()))
    }

    /// Returns the running step that a step must wait for, if an earlier attempt has shown one.
    #[inline]
    pub(super) fn holding_back(&mut self, step: XId) -> Option<Wait> {
        let writers = self.stack.held_back.get(&step)?;
        let is_writer = |running: &Running| {
            writers.contains(&self.path_key(running.vertex).with(running.step.0))
        };
        let index = self.stack.running.iter().position(is_writer);

        self.spend(self.reg.vertex, self.stack.depth().into());
        Some(self.stack.wait_for(index? as u32 + 1))
    }

    /// In a definition or a hidden field the error is not fatal, because a copy may well be valid.
    fn broken_promise(&mut self, promise: Promise) -> ErrId {
        const CHANGED: &str =
            "circular dependency in evaluation of conditionals: {} changed after evaluation";

        let pos = self.program.pos(promise.step);
        let is_data = self
            .path(self.reg.vertex)
            .iter()
            .all(|label| label.is_regular());
        let code = if is_data { Code::Eval } else { Code::Cycle };

        match promise.read {
            Read::Labels(v) => self.at_vertex(v, |ev| ev.late_fields(v, promise, code)),
            Read::Test(x, _) | Read::Open(x, _) => {
                self.errf_at(Code::Cycle, self.program.pos(x), CHANGED, args![x])
            }
            Read::Absent(_) => self.errf_at(Code::Cycle, pos, CHANGED, args![promise.step]),
            Read::Value(v) | Read::Data(v) => {
                let path = self.path_texts(&self.path(v)).join(".");
                self.errf_at(code, pos, CHANGED, args![&*path])
            }
        }
    }

    /// Returns an error for each field that a struct has got after its labels were read.
    fn late_fields(&mut self, v: VId, promise: Promise, code: Code) -> ErrId {
        const LATE: &str = "adding field {} not allowed as field set was already referenced";

        let pos = self.program.pos(promise.step);
        let fields = self.data_fields(v);
        let known = (0..fields.len()).find(|count| Key::NONE.with(*count as u64) == promise.answer);

        let mut errors = Vec::new();
        for field in &fields[known.unwrap_or_default()..] {
            errors.push(self.errf_at(code, pos, LATE, args![self.label(*field)]));
        }
        self.combine_many(&errors)
    }

    /// Runs `ask`, and returns the steps that it has blamed. The running step does not blame them.
    #[inline]
    pub(super) fn waiting<T>(&mut self, ask: impl FnOnce(&mut Self) -> T) -> (T, Wait) {
        let outer = std::mem::take(&mut self.reg.wait);
        let answer = ask(self);
        (answer, std::mem::replace(&mut self.reg.wait, outer))
    }
}
