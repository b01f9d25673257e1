//! What is running, from the outside in, and what was promised about it.

use rustc_hash::{FxHashMap, FxHashSet};

use crate::eval::model::key::Key;
use crate::eval::model::label::Label;
use crate::eval::model::program::XId;
use crate::eval::model::vertex::{EnvId, RefId, TId, VId};
use crate::eval::model::work::Wait;
use crate::syntax::source::Pos;

/// The state of the innermost running step.
#[derive(Clone, Copy)]
pub(crate) struct Registers {
    /// The vertex that the step writes to. New errors get its path.
    pub(crate) vertex: VId,
    /// The position that new values and errors get.
    pub(crate) src: Pos,
    /// The frame of the running call.
    pub(crate) env: EnvId,
    /// The references that brought the step.
    pub(crate) trail: RefId,
    /// The steps that are to blame if this step fails.
    pub(crate) wait: Wait,
    /// True once the step has read a field or a `let` of its own vertex.
    pub(crate) reads_own: bool,
    /// The first of those fields.
    pub(crate) own_label: Option<Label>,
}

impl Registers {
    pub(crate) fn at(vertex: VId) -> Self {
        Self {
            vertex,
            src: Pos::NONE,
            env: EnvId::NONE,
            trail: RefId::NONE,
            wait: Wait::NONE,
            reads_own: false,
            own_label: None,
        }
    }
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Activity {
    /// A clause, a computed label or a pattern.
    Clause,
    /// Any other step.
    Value,
    /// The trials of a vertex.
    Trials,
    /// The steps of a vertex, one after another.
    Sweep,
    /// The target of a lone reference is being finished.
    Sharing,
}

/// A question that was answered early.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Read {
    Labels(VId),
    /// The value without its fields, with the default taken.
    Value(VId),
    Data(VId),
    /// Whether an expression is an error.
    Test(XId, EnvId),
    /// The same test of a field that is there, but is not concrete.
    Open(XId, EnvId),
    /// Whether a reference with `?` in the body of a `try` finds no field.
    Absent(VId),
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Promise {
    pub(crate) read: Read,
    /// A digest of the answer.
    pub(crate) answer: Key,
    /// The vertex and the expression of the step that asked.
    pub(crate) reader: VId,
    pub(crate) step: XId,
    /// The innermost clause that was running then, and its depth. That entry may have ended, so
    /// the depth only says whether it ran inside the writer.
    pub(crate) clause: XId,
    pub(crate) clause_depth: u32,
}

#[derive(Clone)]
pub(crate) struct Running {
    id: TId,
    pub(crate) activity: Activity,
    pub(crate) vertex: VId,
    /// The expression that stands for the step in every copy.
    pub(crate) step: XId,
    /// The promises to check when the step ends.
    pub(crate) promises: Vec<Promise>,
}

/// The steps that run inside each other.
///
/// A *depth* counts from 1, so the entry at depth `d` is `running[d - 1]`, and 0 means none. A bare
/// depth is kept only while its entry runs: whoever pushes the entry also clears `State::Running`,
/// `Choosing::Trying`, `sweep_at` or `sharing_at`. A promise is kept by the innermost entry that it
/// waits for, and moves outwards when that ends. An empty stack has no promises.
#[derive(Clone, Default)]
pub(crate) struct Stack {
    pub(crate) running: Vec<Running>,
    runs: u32,
    /// The running calls that take a schema, with their arguments.
    pub(crate) calls: FxHashSet<Key>,
    /// The running validators that take a schema: a key for the call and the data, and the vertex.
    pub(crate) validators: Vec<(Key, VId)>,
    /// The reads that have a promise, each with the run that will check it.
    pub(crate) promised: FxHashSet<(Read, TId)>,
    /// For a step, the steps during which it must not run, each with its path.
    pub(crate) held_back: FxHashMap<XId, FxHashSet<Key>>,
    /// The vertices at which a sweep has broken a promise.
    pub(crate) without_sweep: FxHashSet<Key>,
    /// The steps that end at once if they meet an unknown, each with its path.
    pub(crate) unknown_steps: FxHashSet<Key>,
    /// True if one of these three has grown since the evaluation last started.
    pub(crate) has_learnt: bool,
    /// The steps that were put back with an unknown, and have ended with one all the same.
    pub(crate) put_back_in_vain: Vec<Key>,
    /// The number of times that a trial was read in place of its vertex.
    pub(crate) trials_read: u64,
    /// True while a public method evaluates.
    pub(crate) is_entered: bool,
}

impl Stack {
    /// Notes that the steps which were put back in vain need not wait. Returns true if that is
    /// news.
    pub(crate) fn learn_unknown_steps(&mut self) -> bool {
        let known = self.unknown_steps.len();
        self.unknown_steps.extend(self.put_back_in_vain.drain(..));

        let is_news = self.unknown_steps.len() > known;
        self.has_learnt |= is_news;
        is_news
    }

    /// Returns the depth of the new entry.
    #[inline]
    pub(crate) fn push(&mut self, activity: Activity, vertex: VId, step: XId) -> u32 {
        self.runs = self.runs.wrapping_add(1);
        self.running.push(Running {
            id: TId(self.runs),
            activity,
            vertex,
            step,
            promises: Vec::new(),
        });
        self.depth()
    }

    /// Ends the innermost entry, and returns its promises.
    #[inline]
    pub(crate) fn pop(&mut self) -> Vec<Promise> {
        let Some(ended) = self.running.pop() else {
            return Vec::new();
        };
        for promise in &ended.promises {
            self.promised.remove(&(promise.read, ended.id));
        }
        ended.promises
    }

    #[inline]
    pub(crate) fn depth(&self) -> u32 {
        self.running.len() as u32
    }

    pub(crate) fn wait_for(&self, depth: u32) -> Wait {
        Wait {
            outer: depth,
            inner: depth,
            run: self.running[depth as usize - 1].id,
            is_undecided: false,
        }
    }

    /// Returns true if there is something to wait for, and none of it has ended.
    #[inline]
    pub(crate) fn still_waits(&self, wait: Wait) -> bool {
        match wait.inner {
            0 => wait.is_undecided,
            depth => self
                .running
                .get(depth as usize - 1)
                .is_some_and(|running| running.id == wait.run),
        }
    }

    /// Makes a wait for a step of `v` last until the steps of `v` right around that have ended too.
    /// Embeddings of a struct's own fields all wait for each other, and would take exponential time
    /// if each ran again after each of the others.
    pub(crate) fn until_outermost_of(&self, v: VId, wait: Wait) -> Wait {
        let is_own = |depth: &u32| {
            let running = &self.running[*depth as usize - 1];
            running.vertex == v && running.activity == Activity::Value
        };
        let depths = (wait.outer.max(1)..=wait.inner).rev();
        match depths.take_while(is_own).last() {
            Some(inner) => Wait {
                inner,
                run: self.wait_for(inner).run,
                ..wait
            },
            None => wait,
        }
    }

    /// Removes from a wait the entry that has just ended.
    #[inline]
    pub(crate) fn remaining(&self, wait: Wait) -> Wait {
        let depth = self.depth();
        if wait.inner <= depth {
            return wait;
        }
        let rest = if wait.outer > depth {
            Wait::NONE
        } else {
            Wait {
                outer: wait.outer,
                ..self.wait_for(depth)
            }
        };
        Wait {
            is_undecided: wait.is_undecided,
            ..rest
        }
    }
}
