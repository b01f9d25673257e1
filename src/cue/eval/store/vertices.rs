//! The table of vertices and of their working states. Freed entries are used again.

use super::index_by;
use super::paged::Paged;
use crate::eval::model::error::ErrId;
use crate::eval::model::label::Label;
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{NId, Role, Stage, VId, Vertex};
use crate::eval::model::work::Work;

/// A vertex with more fields than this gets an index.
const FEW_FIELDS: usize = 16;

#[derive(Clone)]
pub(crate) struct Vertices {
    list: Paged<Vertex>,
    free: Vec<VId>,
    /// Entry 0 stays empty, and stands for the state of a vertex that has none.
    works: Vec<Work>,
    free_works: Vec<NId>,
}

index_by!(mut Vertices, list, VId, Vertex);

fn blank() -> Vertex {
    let mut vertex = Vertex::new(VId::NONE, Label::NONE, Role::Apart);
    vertex.stage = Stage::Finished;
    vertex
}

impl Vertices {
    pub(crate) fn new() -> Self {
        let mut list = Paged::new(blank);
        list.push(blank());
        Self {
            list,
            free: Vec::new(),
            works: vec![Work::default()],
            free_works: Vec::new(),
        }
    }

    #[inline]
    pub(crate) fn add(&mut self, vertex: Vertex) -> VId {
        if let Some(v) = self.free.pop() {
            self[v] = vertex;
            return v;
        }
        self.list.push(vertex);
        VId(self.list.len() as u32 - 1)
    }

    /// Frees a vertex and all that it owns. Nothing may point to them any more.
    pub(crate) fn remove_tree(&mut self, top: VId) {
        let mut left = vec![top];
        while let Some(v) = left.pop() {
            self.push_owned(v, &mut left);
            self.free_work(v);
            self[v] = blank();
            self.free.push(v);
        }
    }

    /// Adds the fields, patterns, operands and trials of a vertex to `out`.
    fn push_owned(&self, v: VId, out: &mut Vec<VId>) {
        let vertex = &self[v];
        let patterns = vertex.patterns().iter().map(|pattern| &pattern.constraint);
        out.extend(vertex.arcs.iter().chain(patterns));
        out.extend(vertex.body().iter().flat_map(|body| &body.operands));
        out.extend(self.work(v).trials.iter().filter(|trial| trial.is_some()));
    }

    /// Takes a vertex back to before its evaluation. Its old fields stay for those that point
    /// there.
    pub(crate) fn reset(&mut self, v: VId) {
        self.free_work(v);
        self[v] = self[v].unevaluated();
    }

    #[inline]
    pub(crate) fn work(&self, v: VId) -> &Work {
        &self.works[self[v].work.i()]
    }

    #[inline]
    pub(crate) fn work_mut(&mut self, v: VId) -> &mut Work {
        let mut id = self[v].work;
        if !id.is_some() {
            id = self.free_works.pop().unwrap_or_else(|| {
                self.works.push(Work::default());
                NId(self.works.len() as u32 - 1)
            });
            self[v].work = id;
        }
        &mut self.works[id.i()]
    }

    pub(crate) fn free_work(&mut self, v: VId) {
        let id = std::mem::take(&mut self[v].work);
        if id.is_some() {
            self.works[id.i()].clear();
            self.free_works.push(id);
        }
    }

    /// Returns the vertex's own field with this label, even if it is optional.
    #[inline]
    pub(crate) fn field(&self, v: VId, label: Label) -> Option<VId> {
        let vertex = &self[v];
        match vertex.body().and_then(|body| body.index.as_ref()) {
            Some(index) => index.get(&label).copied(),
            None => vertex
                .arcs
                .iter()
                .copied()
                .find(|field| self[*field].label == label),
        }
    }

    pub(crate) fn push_field(&mut self, v: VId, field: VId) {
        self[v].arcs.push(field);
        if self[v].arcs.len() <= FEW_FIELDS {
            return;
        }
        let mut index = self[v].body_mut().index.take().unwrap_or_default();
        for field in &self[v].arcs[index.len()..] {
            index.insert(self[*field].label, *field);
        }
        self[v].body_mut().index = Some(index);
    }

    pub(crate) fn take_fields(&mut self, v: VId) -> thin_vec::ThinVec<VId> {
        if self[v].arcs.len() > FEW_FIELDS {
            self[v].body_mut().index = None;
        }
        std::mem::take(&mut self[v].arcs)
    }

    /// Returns a vertex and its ancestors, from the inside out.
    #[inline]
    pub(crate) fn upwards(&self, v: VId) -> impl Iterator<Item = VId> {
        std::iter::successors(Some(v), |v| Some(self[*v].parent)).take_while(|v| v.is_some())
    }

    /// Follows lone references and lone alternatives to the vertex that holds the value.
    #[inline]
    pub(crate) fn deref(&self, v: VId) -> VId {
        self.follow(v, |_| true)
    }

    /// Follows only lone references.
    pub(crate) fn shared(&self, v: VId) -> VId {
        self.follow(v, |vertex| !vertex.has_choices)
    }

    /// Follows only a lone alternative.
    pub(crate) fn alternative(&self, v: VId) -> VId {
        self.follow(v, |vertex| vertex.has_choices)
    }

    #[inline]
    fn follow(&self, mut v: VId, goes_on: impl Fn(&Vertex) -> bool) -> VId {
        while let Data::Vertex(next) = self[v].base.data
            && goes_on(&self[v])
        {
            v = next;
        }
        v
    }

    #[inline]
    pub(crate) fn error(&self, v: VId) -> ErrId {
        self[self.deref(v)].base.err().unwrap_or_default()
    }

    /// Returns a value without its fields.
    #[inline]
    pub(crate) fn base_of(&self, value: Val) -> Val {
        match value.data {
            Data::Vertex(v) => self[self.deref(v)].base,
            _ => value,
        }
    }

    /// Returns all vertices as they were before their evaluation.
    pub(crate) fn snapshot(&self) -> Vec<Vertex> {
        self.list.iter().skip(1).map(Vertex::unevaluated).collect()
    }

    pub(crate) fn restore(&mut self, snapshot: Vec<Vertex>) {
        *self = Self::new();
        for vertex in snapshot {
            self.list.push(vertex);
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.list.len()
    }

    pub(crate) fn used(&self) -> usize {
        self.list.len() - self.free.len()
    }

    pub(crate) fn states_len(&self) -> usize {
        self.works.len() - 1
    }

    pub(crate) fn states_used(&self) -> usize {
        self.states_len() - self.free_works.len()
    }

    pub(crate) fn table_bytes(&self) -> usize {
        self.list.len() * size_of::<Vertex>() + size_of_val(&self.works[..])
    }

    /// Returns the bytes of the lists that the entries own. It visits every entry.
    pub(crate) fn list_bytes(&self) -> usize {
        let vertices = self.list.iter().map(Vertex::list_bytes);
        vertices
            .chain(self.works.iter().map(Work::list_bytes))
            .sum()
    }
}
