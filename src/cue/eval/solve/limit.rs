//! Limits the work of an evaluator, so that a specification that grows without end becomes an error
//! that names a field. The limits are far above what a real specification needs. Their error is
//! kept beside the values, so no default, disjunction or test for `_|_` can catch it.
//!
//! Work is counted in *steps*. A *look*, the cost of visiting one list entry, is a fraction of a
//! step.

use crate::eval::Evaluator;
use crate::eval::model::error::{Arg, ErrId, args};
use crate::eval::model::kind::Code;
use crate::eval::model::program::Expr;
use crate::eval::model::vertex::VId;
use crate::eval::view::View;

pub use crate::eval::store::budget::Limits;

/// The number of steps between two checks of the byte limit.
const STEPS_PER_CHECK: u64 = 1 << 14;

/// The number of new vertices or frames between two checks of the byte limit.
const ENTRIES_PER_CHECK: usize = 1 << 14;

/// The number of looks in a step.
const LOOKS_PER_STEP: u64 = 32;

/// The cost of visiting an entry that is not next to the last one in memory, in looks.
pub(crate) const FAR_LOOKS: usize = 4;

/// The cost of running a reference, a clause or a call, in steps.
const RUN_STEPS: u64 = 8;

/// The lists are measured at most this many times before the step limit is reached. Large tables
/// are measured less often.
const MEASURES: u64 = 64;

/// A single string may take the byte limit divided by this.
const TEXT_PART: u64 = 16;

/// The approximate bytes of one field or element of an exported value. A string of this length
/// counts as another part.
pub(crate) const PART_BYTES: u64 = 200;

/// The most levels above a recursive call. Each call adds two or three.
const MAX_CALL_DEPTH: usize = 5_000;

/// The most retries of one step, beside one for each vertex that it could have waited for.
const MAX_RETRIES: u64 = 50_000;

/// The stack grows when fewer bytes than this are left.
const LOW_STACK: usize = 256 << 10;

/// The bytes by which the stack grows.
const MORE_STACK: usize = 8 << 20;

/// The cost of growing the stack, in steps. The system has to map and unmap it.
const STACK_STEPS: u64 = 100;

/// Counts steps and bytes, and ends an evaluation that exceeds a limit.
pub(crate) struct Meter<'e> {
    ev: &'e mut Evaluator,
}

impl Evaluator {
    pub(crate) fn meter(&mut self) -> Meter<'_> {
        Meter { ev: self }
    }

    /// Replaces the default limits.
    pub fn set_limits(&mut self, limits: Limits) {
        self.budget.limits = limits;
    }

    /// Returns the error for the limit that was exceeded, or 0 if none was.
    pub fn over_limit(&self) -> ErrId {
        self.budget.over
    }

    /// Returns true if a limit was exceeded. The remaining work is then skipped.
    pub(crate) fn is_over(&self) -> bool {
        self.budget.over.is_some()
    }

    /// Counts steps that were spent on a vertex.
    pub(crate) fn spend(&mut self, v: VId, steps: u64) {
        self.budget.steps += steps;
        self.budget.since += steps;
        if self.budget.steps >= self.budget.limits.steps || self.budget.since >= STEPS_PER_CHECK {
            self.budget.since = 0;
            self.meter().check_limits(v);
        }
    }

    /// Counts looks that were spent on a vertex.
    pub(crate) fn count_looks(&mut self, v: VId, count: usize) {
        let looks = self.budget.looks + count as u64;
        self.budget.looks = looks % LOOKS_PER_STEP;
        if looks >= LOOKS_PER_STEP {
            self.spend(v, looks / LOOKS_PER_STEP);
        }
    }

    /// Checks the limits now and then as a table grows. `count` is its new size.
    pub(crate) fn note_growth(&mut self, count: usize) {
        if count.is_multiple_of(ENTRIES_PER_CHECK) {
            let vertex = self.reg.vertex;
            self.meter().check_limits(vertex);
        }
    }

    /// Runs `go`, on a larger stack if little is left.
    pub(crate) fn nested<T>(&mut self, go: impl FnOnce(&mut Self) -> T) -> T {
        self.deeper(self.reg.vertex, go)
    }

    /// Like [`Evaluator::nested`], but an error names the vertex `v`.
    pub(crate) fn deeper<T>(&mut self, v: VId, go: impl FnOnce(&mut Self) -> T) -> T {
        if stacker::remaining_stack().is_some_and(|left| left >= LOW_STACK) {
            return go(self);
        }
        self.budget.stack += MORE_STACK as u64;
        self.spend(v, STACK_STEPS);
        self.meter().check_limits(v);
        let result = stacker::grow(MORE_STACK, || go(self));
        self.budget.stack -= MORE_STACK as u64;
        result
    }
}

impl Meter<'_> {
    /// Counts one such run for a vertex. Returns true if a limit was exceeded.
    pub(super) fn step(&mut self, v: VId) -> bool {
        self.ev.spend(v, RUN_STEPS);
        self.ev.is_over()
    }

    /// Counts bytes that are held outside the tables.
    pub(crate) fn charge(&mut self, bytes: usize) {
        self.ev.budget.other += bytes as u64;
    }

    /// Counts the bytes of a string that is kept. Returns false if a limit was exceeded.
    pub(crate) fn has_room(&mut self, bytes: usize) -> bool {
        if self.would_fit(bytes) {
            self.charge(bytes);
            if bytes >= STEPS_PER_CHECK as usize {
                self.check_limits(self.ev.reg.vertex);
            }
        }
        !self.ev.is_over()
    }

    /// Returns true if a string of this length may be created.
    pub(crate) fn would_fit(&mut self, bytes: usize) -> bool {
        let most = self.ev.budget.limits.bytes / TEXT_PART;
        if bytes as u64 > most {
            self.exceed(self.ev.reg.vertex, "a value takes more than {} bytes", most);
        }
        !self.ev.is_over()
    }

    /// Records that a value has too many parts to export.
    pub(crate) fn too_many_parts(&mut self, v: VId) {
        let most = self.ev.budget.limits.bytes / PART_BYTES;
        self.exceed(v, "value of more than {} parts", most);
    }

    /// Checks that the path of a vertex is not too long.
    pub(super) fn check_depth(&mut self, v: VId, depth: u32) {
        let most = self.ev.budget.limits.depth;
        if depth > most {
            self.exceed(
                v,
                "a value is nested more than {} levels deep",
                u64::from(most),
            );
        }
    }

    /// Checks a recursive call. `depth` counts the fields and the calls that it stands in.
    pub(super) fn check_calls(&mut self, v: VId, depth: usize) {
        if depth > MAX_CALL_DEPTH {
            let template = "structural cycle: calls are nested more than {} levels deep";
            self.exceed(v, template, MAX_CALL_DEPTH as u64);
        }
    }

    /// Counts that a step is put back. Steps that all wait for each other are tried in every order.
    pub(super) fn count_retry(&mut self, v: VId, index: usize) {
        let most = MAX_RETRIES + self.ev.vertices.len() as u64;
        let step = &mut self.ev.vertices.work_mut(v).steps[index];
        step.retries += 1;

        if u64::from(step.retries) > most {
            self.exceed(
                v,
                "a cycle of references is tried more than {} times",
                MAX_RETRIES,
            );
        }
    }

    #[cold]
    fn check_limits(&mut self, v: VId) {
        let limits = self.ev.budget.limits;
        if self.ev.budget.steps >= self.ev.budget.measure_at {
            self.measure();
        }
        if self.ev.budget.steps >= limits.steps {
            self.exceed(v, "evaluation takes more than {} steps", limits.steps);
        } else if self.ev.budget.stack > limits.stack {
            let template = "evaluation takes more than {} bytes of stack";
            self.exceed(v, template, limits.stack);
        } else if self.ev.view().bytes_held() >= limits.bytes {
            self.exceed(v, "evaluation takes more than {} bytes", limits.bytes);
        }
    }

    /// Records that a function has met a limit of its own.
    pub(crate) fn stop(&mut self, problem: &str) {
        self.end_with(self.ev.reg.vertex, "{}", args![problem]);
    }

    fn exceed(&mut self, v: VId, template: &'static str, limit: u64) {
        let limit = i64::try_from(limit).unwrap_or(i64::MAX);
        self.end_with(v, template, vec![Arg::Int(limit)]);
    }

    /// Records that a limit was exceeded, unless one was already.
    #[cold]
    fn end_with(&mut self, v: VId, template: &'static str, args: Vec<Arg>) {
        if self.ev.is_over() || std::mem::replace(&mut self.ev.budget.exceeding, true) {
            return;
        }
        let running = self
            .ev
            .stack
            .running
            .iter()
            .rev()
            .map(|running| running.vertex);
        let named = std::iter::once(v).chain(running);
        let named = named.into_iter().find(|v| !self.ev.path(*v).is_empty());
        let saved = std::mem::replace(&mut self.ev.reg.vertex, named.unwrap_or(v));
        let pos = self.ev.reg.src;
        let e = self.ev.errf_at(Code::Eval, pos, template, args);
        self.ev.reg.vertex = saved;
        self.ev.budget.over = e;
    }

    /// Measures the lists that table entries own. They grow without being counted.
    fn measure(&mut self) {
        self.ev.budget.lists = (self.ev.vertices.list_bytes() + self.ev.errors.list_bytes()) as u64;
        let entries = self.ev.vertices.len() + self.ev.vertices.states_len() + self.ev.errors.len();
        let pause = self.ev.budget.limits.steps / MEASURES + 2 * entries as u64;
        self.ev.budget.measure_at = self.ev.budget.steps + pause;
    }
}

impl View<'_> {
    /// Returns the most parts that an exported value may have.
    pub(crate) fn most_parts(&self) -> usize {
        usize::try_from(self.ev.budget.limits.bytes / PART_BYTES).unwrap_or(usize::MAX)
    }

    pub(crate) fn bytes_held(&self) -> u64 {
        let values = self.ev.vertices.table_bytes() + self.ev.errors.table_bytes();
        let context = self.ev.frames.table_bytes();
        let program = self.ev.program.exprs.len() * size_of::<Expr>();
        let tables = values + context + program;
        tables as u64 + self.ev.budget.lists + self.ev.budget.other
    }
}
