//! Copies a subtree that is being evaluated. Each alternative is tried in its own copy.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

use rustc_hash::{FxBuildHasher, FxHashMap};
use smallvec::{SmallVec, smallvec};

use super::Disjunctions;
use crate::eval::library::R;
use crate::eval::model::state::{Cond, Run, TaskState, VertexMap};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Conjunct, EnvId, Item, NId, VId};

/// A copy in progress, with the map from old to new vertices and frames.
struct Copying {
    vertices: Box<VertexMap>,
    /// The copied frames. It is `None` if only one frame is translated.
    envs: Option<FxHashMap<EnvId, EnvId>>,
}

impl Disjunctions<'_> {
    /// Copies a vertex, its fields and their working state. References inside the copy resolve to
    /// the copy.
    pub(super) fn copy_subtree(&mut self, v: VId) -> R<VId> {
        let mut vertices = self
            .ev
            .vertices
            .state(v)
            .vertex_map
            .clone()
            .unwrap_or_default();
        vertices.reserve(2 * self.ev.vertices[v].arcs.len());
        let mut list = Vec::new();
        let root = self.copy_vertex(v, &mut vertices, &mut list)?;
        let pairs: Vec<(VId, VId)> = vertices.iter().map(|(a, b)| (*a, *b)).collect();
        for (from, to) in pairs {
            // Earlier copies of the same original lead to the newest one.
            if let Some(next) = vertices.get(&to).copied() {
                vertices.insert(from, next);
            }
        }
        let mut copying = Copying {
            vertices,
            envs: Some(FxHashMap::with_capacity_and_hasher(24, FxBuildHasher)),
        };
        for (from, to) in &list {
            self.relink(*from, *to, &mut copying);
        }
        self.ev.vertices[root].set_is_disjunct(true);
        self.ev.count_looks(v, copying.vertices.len());
        self.ev
            .vertices
            .if_unfinished(root, |state| state.vertex_map = Some(copying.vertices));
        Ok(root)
    }

    fn copy_vertex(&mut self, v: VId, map: &mut VertexMap, list: &mut Vec<(VId, VId)>) -> R<VId> {
        self.ev.count_looks(v, list.len() / 16);
        if let Some(w) = map.get(&v)
            && list.iter().any(|(a, _)| *a == v)
        {
            return Ok(*w);
        }
        if self.ev.vertices.has_state(v) {
            self.ev.scheduler().start(v)?;
        }
        let mut x = self.ev.vertices[v].clone();
        x.underlying = if x.underlying.is_some() {
            x.underlying
        } else {
            v
        };
        let state = x.state;
        x.state = NId::NONE;
        let arcs = std::mem::take(&mut x.arcs);
        x.set_index(None);
        x.drop_conjunct_index();
        let patterns = x.take_patterns();
        let w = self.ev.new_vertex(x);
        self.ev.spend(v, 4);
        map.insert(v, w);
        list.push((v, w));
        if state.is_some() {
            self.ev.vertices[w].state = self.copy_node(v);
        }
        for a in arcs {
            let b = self
                .ev
                .nested(|e| e.disjunctions().copy_vertex(a, map, list))?;
            self.ev.vertices[b].parent = w;
            self.ev.vertices.push_arc(w, b);
        }
        for mut p in patterns {
            p.constraint = self.copy_vertex(p.constraint, map, list)?;
            self.ev.vertices[w].patterns_mut().push(p);
        }
        Ok(w)
    }

    /// Copies the working state of a vertex, without its tasks and those that wait for them.
    fn copy_node(&mut self, v: VId) -> NId {
        self.ev.budget.begun += 1;
        let id = self.ev.vertices.new_state();
        let mut node = std::mem::take(&mut self.ev.vertices[id]);
        node.copy_known(self.ev.vertices.state(v));
        node.is_disjunct = true;
        node.has_disjunction = false;
        node.frozen = Cond::NONE;
        self.ev.count_looks(v, node.known_len());
        self.ev.vertices[id] = node;
        id
    }

    /// Makes conjuncts, tasks and shared targets of a copy refer to the copy.
    fn relink(&mut self, v: VId, w: VId, c: &mut Copying) {
        let mut conjuncts = std::mem::take(&mut self.ev.vertices[w].conjuncts);
        for x in &mut conjuncts {
            *x = self.relink_conjunct(*x, c);
        }
        self.ev.vertices[w].conjuncts = conjuncts;
        if let Data::Vertex(t) = self.ev.vertices[w].base.data
            && let Some(t) = c.vertices.get(&t)
        {
            self.ev.vertices[w].base.data = Data::Vertex(*t);
        }
        if !self.ev.vertices.has_state(w) {
            return;
        }
        let mut node = self.ev.vertices.take(w, |state| state);
        for x in &mut node.checks {
            *x = self.relink_conjunct(*x, c);
        }
        for d in &mut node.disjunctions {
            d.env = self.relink_env(d.env, c);
        }
        if let Some(x) = &mut node.share_conjunct {
            *x = self.relink_conjunct(*x, c);
        }
        for a in &mut node.arc_map {
            *a = c.vertices.get(a).copied().unwrap_or(*a);
        }
        self.ev.vertices.if_unfinished(w, |state| *state = node);
        self.copy_tasks(v, w, c);
    }

    fn copy_tasks(&mut self, v: VId, w: VId, c: &mut Copying) {
        for t in self.ev.vertices.state(v).tasks.clone() {
            let task = self.ev.tasks[t];
            let copied = match task.state {
                TaskState::Waiting | TaskState::Ready => true,
                TaskState::Running => task.run != Run::Disjunctions,
                _ => false,
            };
            if !copied {
                continue;
            }
            self.ev.tasks[t].defunct = true;
            let mut task = crate::eval::model::state::Task {
                node: w,
                defunct: false,
                inserting: false,
                retry: false,
                on_stack: 0,
                ..task
            };
            task.env = self.relink_env(task.env, c);
            if task.state == TaskState::Running {
                task.state = TaskState::Ready;
            }
            // A task that waits for something outside the copy is not run for the copy.
            let inside = c.vertices.get(&task.blocked_on).copied();
            if task.blocked_on.is_some()
                && let Some(w) = inside
            {
                task.blocked_on = w;
            }
            let on = task.blocked_on;
            let cond = task.block_cond;
            let waiting = task.state == TaskState::Waiting
                && on.is_some()
                && inside.is_some()
                && self.ev.vertices.has_state(on);
            let id = self.ev.tasks.add(task);
            self.ev
                .vertices
                .if_unfinished(w, |state| state.tasks.push(id));
            if waiting {
                if let Some(n) = self.ev.vertices.state_mut(on) {
                    n.blocking.push(id);
                    n.needs = n.needs.or(cond);
                }
                self.ev.tasks.blocked.push(id);
            }
        }
    }

    fn relink_conjunct(&mut self, mut x: Conjunct, c: &mut Copying) -> Conjunct {
        x.env = self.relink_env(x.env, c);
        if let Item::Val(Val {
            data: Data::Vertex(v),
            pos,
        }) = x.item
            && let Some(w) = c.vertices.get(&v)
        {
            x.item = Item::Val(Val::new(Data::Vertex(*w), pos));
        }
        x
    }

    fn relink_env(&mut self, env: EnvId, c: &mut Copying) -> EnvId {
        if !env.is_some() {
            return env;
        }
        let known = |c: &Copying, e: &EnvId| c.envs.as_ref().and_then(|envs| envs.get(e).copied());
        if let Some(e) = known(c, &env) {
            return e;
        }
        let mut chain: SmallVec<[EnvId; 8]> = smallvec![env];
        let mut up = self.ev.frames[env].up;
        let mut new_up = EnvId::NONE;
        while up.is_some() {
            if let Some(known) = known(c, &up) {
                new_up = known;
                break;
            }
            chain.push(up);
            up = self.ev.frames[up].up;
        }
        for e in chain.into_iter().rev() {
            let old = self.ev.frames[e];
            let vertex = c.vertices.get(&old.vertex).copied().unwrap_or(old.vertex);
            let new = if new_up == old.up && vertex == old.vertex {
                e
            } else {
                self.ev.push_env(crate::eval::model::vertex::Env {
                    up: new_up,
                    vertex,
                    ..old
                })
            };
            if let Some(envs) = &mut c.envs {
                envs.insert(e, new);
            }
            new_up = new;
        }
        new_up
    }

    /// Returns the frame that corresponds to `env` in a copy.
    pub(super) fn env_in_copy(&mut self, env: EnvId, copy: VId) -> EnvId {
        let Some(vertices) = self.ev.vertices.take(copy, |state| &mut state.vertex_map) else {
            return env;
        };
        let mut c = Copying {
            vertices,
            envs: None,
        };
        let env = self.relink_env(env, &mut c);
        self.ev
            .vertices
            .if_unfinished(copy, |state| state.vertex_map = Some(c.vertices));
        env
    }
}
