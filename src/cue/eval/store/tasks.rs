//! The tasks of all vertices that are being evaluated.

use super::index_by;
use crate::eval::model::state::{Cond, Task, VertexState};
use crate::eval::model::vertex::{TId, VId};

/// The arena of tasks.
#[derive(Clone, Default)]
pub(crate) struct Tasks {
    list: Vec<Task>,
    free: Vec<TId>,
    /// The tasks that are running, outermost first.
    pub(crate) running: Vec<TId>,
    /// The tasks that wait for a condition of some vertex.
    pub(crate) blocked: Vec<TId>,
}

index_by!(mut Tasks, list, TId, Task);

impl Tasks {
    pub(crate) fn add(&mut self, task: Task) -> TId {
        if let Some(t) = self.free.pop() {
            self[t] = task;
            return t;
        }
        self.list.push(task);
        TId(self.list.len() as u32 - 1)
    }

    /// Returns the innermost running task.
    pub(crate) fn current(&self) -> Option<TId> {
        self.running.last().copied()
    }

    /// Ends the tasks of a vertex that loses its working state, and detaches those that wait for
    /// it.
    pub(crate) fn abandon(&mut self, v: VId, state: &VertexState) {
        for t in &state.blocking {
            let task = &mut self[*t];
            if task.blocked_on == v {
                task.blocked_on = VId::NONE;
                task.block_cond = Cond::NEVER;
            }
        }
        for t in &state.tasks {
            self[*t].blocked_on = VId::NONE;
            self[*t].defunct = true;
            if self[*t].on_stack == 0 {
                self.free.push(*t);
            }
        }
    }

    pub(crate) fn clear(&mut self) {
        self.list.clear();
        self.free.clear();
        self.blocked.clear();
    }

    pub(crate) fn table_bytes(&self) -> usize {
        self.list.len() * size_of::<Task>()
    }
}
