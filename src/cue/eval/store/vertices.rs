//! The vertices, and the working state of those that are being evaluated.

mod queries;

use super::index_by;
use super::paged::Paged;
use crate::eval::model::kind::ArcType;
use crate::eval::model::label::Label;
use crate::eval::model::state::VertexState;
use crate::eval::model::vertex::{Conjunct, NId, VId, Vertex};

/// The arena of vertices. Entry 0 stands for no vertex.
#[derive(Clone)]
pub(crate) struct Vertices {
    list: Paged<Vertex>,
    /// The entries that can be reused, because nothing points to them.
    free: Vec<VId>,
    /// The watched vertices whose evaluation has begun.
    touched: Vec<VId>,
    /// The working states. Entry 0 is read for a vertex that has none, and is never written.
    states: Vec<VertexState>,
    free_states: Vec<NId>,
}

index_by!(mut Vertices, list, VId, Vertex);
index_by!(mut Vertices, states, NId, VertexState);

impl Vertices {
    pub(crate) fn new() -> Self {
        let blank = || Vertex::new(VId::NONE, Label::NONE, ArcType::Member);
        let mut list = Paged::new(blank);
        list.push(blank());

        Self {
            list,
            free: Vec::new(),
            touched: Vec::new(),
            states: vec![VertexState::new()],
            free_states: Vec::new(),
        }
    }

    /// Returns the number of entries, including free ones.
    pub(crate) fn len(&self) -> usize {
        self.list.len()
    }

    /// Returns the number of entries that are in use.
    pub(crate) fn used(&self) -> usize {
        self.list.len() - self.free.len()
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Vertex> {
        self.list.iter()
    }

    /// Adds a vertex, in a free entry if there is one.
    #[inline]
    pub(crate) fn add(&mut self, vertex: Vertex) -> VId {
        if let Some(v) = self.free.pop() {
            self[v] = vertex;
            return v;
        }
        self.list.push(vertex);
        VId(self.list.len() as u32 - 1)
    }

    /// Frees the entry of a vertex. Nothing may point to it any more.
    pub(crate) fn remove(&mut self, v: VId) {
        self[v] = Vertex::new(VId::NONE, Label::NONE, ArcType::NotPresent);
        self.free.push(v);
    }

    /// Returns a copy of all vertices, without working states.
    pub(crate) fn snapshot(&self) -> Vec<Vertex> {
        let mut vertices = Vec::from_iter(self.list.iter().cloned());
        for vertex in &mut vertices {
            vertex.state = NId::NONE;
        }
        vertices
    }

    /// Replaces all vertices with a [`Vertices::snapshot`], and drops all working states.
    pub(crate) fn restore(&mut self, snapshot: Vec<Vertex>) {
        self.list.clear();
        for vertex in snapshot {
            self.list.push(vertex);
        }
        self.free.clear();
        self.states.truncate(1);
        self.free_states.clear();
    }

    /// Records that a watched vertex is being evaluated. Call it wherever evaluation can begin.
    #[inline]
    pub(crate) fn note_touch(&mut self, v: VId) {
        if self[v].is_watched() {
            self[v].set_is_watched(false);
            self.touched.push(v);
        }
    }

    pub(crate) fn take_touched(&mut self) -> Vec<VId> {
        std::mem::take(&mut self.touched)
    }

    #[inline]
    pub(crate) fn has_state(&self, v: VId) -> bool {
        self[v].state.is_some()
    }

    /// Returns the working state of a vertex, or an empty one if it has none.
    #[inline]
    pub(crate) fn state(&self, v: VId) -> &VertexState {
        &self[self[v].state]
    }

    /// Returns the working state of a vertex for writing, or `None` if the vertex is finished.
    ///
    /// In a cycle, a vertex can finish while one of its own tasks is still running further up the
    /// stack. Its value is final by then, so that task has nothing left to record.
    #[inline]
    pub(crate) fn state_mut(&mut self, v: VId) -> Option<&mut VertexState> {
        let id = self[v].state;
        id.is_some().then(|| &mut self[id])
    }

    /// Changes the working state of a vertex, unless the vertex is finished.
    #[inline]
    pub(crate) fn if_unfinished(&mut self, v: VId, change: impl FnOnce(&mut VertexState)) {
        if let Some(state) = self.state_mut(v) {
            change(state);
        }
    }

    /// Takes a field out of the working state of a vertex. A finished vertex gives an empty one.
    #[inline]
    pub(crate) fn take<T: Default>(
        &mut self,
        v: VId,
        field: impl FnOnce(&mut VertexState) -> &mut T,
    ) -> T {
        self.state_mut(v)
            .map(field)
            .map(std::mem::take)
            .unwrap_or_default()
    }

    /// Returns an empty working state that belongs to no vertex yet.
    pub(crate) fn new_state(&mut self) -> NId {
        self.free_states.pop().unwrap_or_else(|| {
            self.states.push(VertexState::new());
            NId(self.states.len() as u32 - 1)
        })
    }

    /// Empties a working state, and keeps its memory for the next vertex.
    pub(crate) fn remove_state(&mut self, id: NId) {
        self[id].reset();
        self.free_states.push(id);
    }

    /// Returns the number of working states that are in use.
    pub(crate) fn states_used(&self) -> usize {
        self.states.len() - self.free_states.len()
    }

    /// Returns the most working states that were in use at once.
    pub(crate) fn states_len(&self) -> usize {
        self.states.len()
    }

    /// Returns the bytes of the entries, without the lists that they own.
    pub(crate) fn table_bytes(&self) -> usize {
        let vertices = self.list.len() * (size_of::<Vertex>() + size_of::<Conjunct>());
        vertices + self.states.len() * size_of::<VertexState>()
    }

    /// Returns the bytes of the lists that the entries own. It visits every entry.
    pub(crate) fn list_bytes(&self) -> usize {
        let vertices: usize = self.list.iter().map(Vertex::list_bytes).sum();
        vertices
            + self
                .states
                .iter()
                .map(VertexState::list_bytes)
                .sum::<usize>()
    }
}
