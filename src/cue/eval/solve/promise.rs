//! Checks the answers that were given while a step could still change them (rule 5).
//!
//! A broken promise is an error. It may also teach an order of two steps, and `entry` then starts
//! the evaluation again.

use rustc_hash::FxHashMap;

use crate::eval::Evaluator;
use crate::eval::model::error::{ErrId, args};
use crate::eval::model::key::Key;
use crate::eval::model::kind::{ArcType, Code};
use crate::eval::model::program::{Decl, Expr, XId};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Conjunct, Item, VId};
use crate::eval::model::work::Wait;
use crate::eval::solve::steps::Question;
use crate::eval::store::stack::{Activity, Promise, Read, Registers};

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
        self.reads.order_matters = true;
        self.stack.promised.insert((promise.read, wait.run));
        self.stack.running[wait.inner as usize - 1]
            .promises
            .push(promise);
    }

    /// Asks again what was promised about a step that has just ended.
    #[inline]
    pub(super) fn check_promises(&mut self, v: VId, writer: XId, promises: Vec<Promise>) {
        for promise in promises {
            if !self.is_kept(v, promise) {
                let is_other_clause = promise.clause_depth > self.stack.depth() + 1;
                self.learn(
                    if is_other_clause {
                        promise.clause
                    } else {
                        promise.step
                    },
                    writer,
                );
            }
        }
    }

    pub(super) fn check_sweep(&mut self, v: VId, promises: Vec<Promise>) {
        for promise in promises {
            if !self.is_kept(v, promise) {
                self.stack.has_learnt |= self.stack.without_sweep.insert(self.vertices[v].key);
            }
        }
    }

    /// Checks a promise, or hands it to the next step that could break it. A wrong answer fails `v`.
    fn is_kept(&mut self, v: VId, promise: Promise) -> bool {
        self.spend(v, 1);
        let outer = std::mem::replace(&mut self.reg, Registers::at(promise.reader));
        let (answer, wait) = self.ask_again(promise.read);
        self.reg = outer;

        match answer {
            _ if wait.is_undecided || self.is_over() => true,
            Ok(answer) if answer != promise.answer => {
                let error = self.at_vertex(v, |ev| ev.broken_promise(promise));
                self.fail(v, error);
                false
            }
            _ if wait.is_some() => {
                self.keep_promise(wait, promise);
                true
            }
            // The writer is not decided, so a clause that ran meanwhile has to learn that.
            Err(error) => {
                !self.errors.incomplete(error) || promise.clause_depth <= self.stack.depth() + 1
            }
            Ok(_) => true,
        }
    }

    fn ask_again(&mut self, read: Read) -> (Result<Key, ErrId>, Wait) {
        let (v, wait) = match read {
            Read::Test(x, env) => {
                let (answer, wait) = self.waiting(|ev| ev.is_bottom_now(x, env));
                return (answer.map(|answer| Key::NONE.with(answer)), wait);
            }
            Read::Absent(v) => {
                let wait = self.finish(v);
                return (Ok(Key::NONE.with(self.has_absent_reference(v))), wait);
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
            Read::Test(..) | Read::Absent(_) => Key::NONE,
        }
    }

    /// Refuses two clauses of which each fires only if the other does not. Either alone would be
    /// consistent, so the order of evaluation would decide. `field` is what the running clause tests.
    pub(super) fn check_rivals(&mut self, field: VId, x: XId) -> Result<(), ErrId> {
        let Some(running) = self
            .stack
            .running
            .last()
            .filter(|running| running.activity == Activity::Clause)
        else {
            return Ok(());
        };
        let body = running.step;
        let is_member = |conjunct: &&Conjunct| matches!(conjunct.item, Item::Decl(d) if matches!(self.program.decl(d), Decl::Field { arc: ArcType::Member, .. }));
        let is_rival = |promise: &&Promise| {
            let Read::Test(tested, _) = promise.read else {
                return false;
            };
            let comes_from_it = |conjunct: &Conjunct| {
                self.frames
                    .turns(conjunct.info.place)
                    .any(|place| place.at == promise.clause)
            };
            let mut declarations = self.conjuncts(field).iter().filter(is_member).peekable();
            promise.clause != body
                && promise.answer == Key::NONE.with(true)
                && declarations.peek().is_some()
                && declarations.all(comes_from_it)
                && self.declares(body, tested)
        };
        let Some(rival) = running
            .promises
            .iter()
            .find(is_rival)
            .map(|promise| promise.clause)
        else {
            return Ok(());
        };

        // Between two optional fields the first clause has always won, and programs rely on that.
        if self
            .conjuncts(field)
            .iter()
            .any(|conjunct| !is_member(&conjunct))
        {
            self.learn(rival, body);
        }
        Err(self.errf_at(
            Code::Cycle,
            self.program.pos(x),
            "cyclic reference to field {}",
            args![self.label(field)],
        ))
    }

    /// Returns true if a body spells out a field with the last label of a reference.
    fn declares(&self, body: XId, reference: XId) -> bool {
        let (Expr::Field { label: wanted, .. } | Expr::Selector { sel: wanted, .. }) =
            self.program.expr(reference)
        else {
            return false;
        };
        let Expr::Struct(literal) = self.program.expr(body) else {
            return false;
        };
        self.program
            .struct_decls(literal)
            .iter()
            .any(|d| match self.program.decl(*d) {
                Decl::Field { label, value, .. } => {
                    label == wanted || crate::syntax::deeper(|| self.declares(value, reference))
                }
                _ => false,
            })
    }

    fn learn(&mut self, reader: XId, writer: XId) {
        if reader == writer || !reader.is_some() || !writer.is_some() {
            return;
        }
        let writers = self.stack.held_back.entry(reader).or_default();
        if !writers.contains(&writer) {
            writers.push(writer);
            self.stack.has_learnt = true;
        }
    }

    /// Returns the running step that a step must wait for, if an earlier attempt has shown one.
    #[inline]
    pub(super) fn holding_back(&self, step: XId) -> Option<Wait> {
        let writers = self.stack.held_back.get(&step)?;
        let index = self
            .stack
            .running
            .iter()
            .position(|running| writers.contains(&running.step))?;
        Some(self.stack.wait_for(index as u32 + 1))
    }

    fn broken_promise(&mut self, promise: Promise) -> ErrId {
        const CHANGED: &str =
            "circular dependency in evaluation of conditionals: {} changed after evaluation";
        let pos = self.program.pos(promise.step);
        match promise.read {
            Read::Labels(v) => {
                let template = "adding field {} not allowed as field set was already referenced";
                let fields = self.data_fields(v);
                let known =
                    (0..fields.len()).find(|count| Key::NONE.with(*count as u64) == promise.answer);
                let added = fields[known.unwrap_or_default()..].iter();
                let errors: Vec<ErrId> = added
                    .map(|field| {
                        self.at_vertex(v, |ev| {
                            ev.errf_at(Code::Eval, pos, template, args![ev.label(*field)])
                        })
                    })
                    .collect();
                self.combine_many(&errors)
            }
            Read::Test(x, _) => self.errf_at(Code::Cycle, self.program.pos(x), CHANGED, args![x]),
            Read::Absent(_) => self.errf_at(Code::Cycle, pos, CHANGED, args![promise.step]),
            Read::Value(v) | Read::Data(v) => {
                let path = self.path_texts(&self.path(v)).join(".");
                self.errf_at(Code::Eval, pos, CHANGED, args![&*path])
            }
        }
    }

    /// Runs `ask`, and returns the steps that it has blamed. The running step does not blame them.
    #[inline]
    pub(super) fn waiting<T>(&mut self, ask: impl FnOnce(&mut Self) -> T) -> (T, Wait) {
        let outer = std::mem::take(&mut self.reg.wait);
        let answer = ask(self);
        (answer, std::mem::replace(&mut self.reg.wait, outer))
    }
}
