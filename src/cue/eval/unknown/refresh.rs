//! Evaluating again what waited, once an answer is there.
//!
//! What is known never changes, so only a vertex that holds an unknown can be *outdated*. Nothing
//! is done for it until somebody asks. Then it is reset and evaluated in place. If it met other
//! outdated vertices on the way, these come first and it is tried again. A reset never happens in
//! the middle of an evaluation, and each is followed by the evaluation of all that was reset. Where
//! that does not help, the whole package is evaluated from the start.

use rustc_hash::FxHashSet;

use super::notes::NodeNote;
use crate::eval::context::Evaluator;
use crate::eval::error::ErrId;
use crate::eval::kind::ArcType;
use crate::eval::label::Label;
use crate::eval::value::Data;
use crate::eval::vertex::{NId, VId, Vertex};

/// How often one vertex or path is tried before the whole package is evaluated from the start.
const MAX_ATTEMPTS: usize = 300;

/// What it takes to evaluate again, in place or from the start.
pub(super) struct Refresh {
    /// True if a node has answered since the last evaluation from the start.
    pub(super) has_new_answers: bool,
    /// True if values that were taken for known may be wrong.
    is_discarded: bool,
    /// The outdated vertices that the running evaluation has read.
    outdated: Vec<VId>,
    /// The vertices as they were before anything was evaluated.
    first_vertices: Vec<Vertex>,
    first_envs: usize,
    first_refs: usize,
    first_groups: usize,
}

impl Refresh {
    pub(super) fn starting_at(ev: &Evaluator) -> Self {
        let mut first_vertices = ev.v.clone();
        for vertex in &mut first_vertices {
            vertex.state = NId::NONE;
        }
        Self {
            has_new_answers: false,
            is_discarded: false,
            outdated: Vec::new(),
            first_vertices,
            first_envs: ev.envs.len(),
            first_refs: ev.refs.len(),
            first_groups: ev.groups.len(),
        }
    }
}

/// Says that only an evaluation from the start brings a vertex up to date.
struct NeedsRestart;

impl Evaluator {
    /// Says that known values have changed, so the next [`Evaluator::refresh`] starts from nothing.
    pub fn discard_values(&mut self) {
        self.unknowns_mut().refresh.is_discarded = true;
    }

    /// Returns true if the values are those that an evaluation from the start would give.
    pub fn is_fresh(&self) -> bool {
        let refresh = self.unknowns.as_ref().map(|unknowns| &unknowns.refresh);
        refresh.is_none_or(|refresh| !refresh.has_new_answers && !refresh.is_discarded)
    }

    /// Evaluates the package from the start with all answers. Its root stays the same vertex; all
    /// other vertices and frames of earlier evaluations are gone.
    pub fn evaluate_from_start(&mut self) {
        let unknowns = self.unknowns_mut();
        unknowns.clauses.by_label.clear();
        let (root, refresh) = (unknowns.root, &mut unknowns.refresh);
        (refresh.has_new_answers, refresh.is_discarded) = (false, false);
        refresh.outdated.clear();
        let vertices = refresh.first_vertices.clone();
        let (envs, refs, groups) = (refresh.first_envs, refresh.first_refs, refresh.first_groups);
        self.standard.retain(|_, v| v.i() < vertices.len());
        self.v.clear();
        self.v.extend(vertices);
        self.envs.truncate(envs);
        self.refs.truncate(refs);
        self.groups.truncate(groups);
        // The first two entries are the idle states that stand in for a missing one.
        self.nodes.truncate(2);
        self.free_vertices.clear();
        self.free_nodes.clear();
        self.tasks.clear();
        self.free_tasks.clear();
        self.blocking.clear();
        self.lets.clear();
        self.spent.start_again();
        self.finalize(root);
    }

    /// Brings the value at a path up to date with all answers, and returns it. The meta fields of
    /// nodes below the path are left as they are.
    pub fn refresh(&mut self, path: &[Label]) -> Option<VId> {
        let is_discarded = self.unknowns().refresh.is_discarded;
        if is_discarded || !self.is_fresh() && self.refresh_in_place(path).is_err() {
            self.evaluate_from_start();
        }
        self.vertex_at(self.unknowns().root, path)
    }

    /// Returns the vertex at a path below another, looking into defaults.
    pub fn vertex_at(&self, top: VId, path: &[Label]) -> Option<VId> {
        let step = |v: VId, label: &Label| self.arc_raw(self.chosen(v), *label);
        path.iter().try_fold(top, step)
    }

    /// Returns the vertex that holds the fields of a value: its default, if it has one.
    pub fn chosen(&self, v: VId) -> VId {
        let v = self.deref(v);
        let Data::Disj(d) = self.vx(v).base.data else {
            return v;
        };
        let choice = self.disjunction(d);
        match choice.values.first().map(|value| value.data) {
            Some(Data::Vertex(default)) if choice.defaults == 1 => self.chosen(default),
            _ => v,
        }
    }

    /// Returns the outermost vertices at and below one that pass a test. Lets, meta fields and the
    /// values that hidden fields and definitions only point at are left out.
    pub fn find_below(&self, top: VId, test: impl Fn(VId) -> bool) -> Vec<VId> {
        let (mut found, mut seen, mut stack) = (Vec::new(), FxHashSet::default(), vec![top]);
        while let Some(v) = stack.pop() {
            let x = self.vx(v);
            if test(v) {
                found.push(v);
            } else if !x.is_shared() || x.label.is_regular() && seen.insert(self.deref(v)) {
                let counts = |field: &VId| {
                    let x = self.vx(*field);
                    x.arc == ArcType::Member && !x.label.is_let() && !self.is_meta_field(x.label)
                };
                let fields = self.vx(self.chosen(v)).arcs.iter().rev().copied();
                stack.extend(fields.filter(counts));
            }
        }
        found
    }

    fn refresh_in_place(&mut self, path: &[Label]) -> Result<(), NeedsRestart> {
        for _ in 0..MAX_ATTEMPTS {
            let top = self.vertex_at(self.unknowns().root, path);
            let top = top.ok_or(NeedsRestart)?;
            let outdated = self.find_below(top, |v| self.outdated_holder(v, true).is_some());
            if outdated.is_empty() {
                return Ok(());
            }
            let holders = outdated.into_iter();
            let holders = holders.filter_map(|v| self.outdated_holder(v, true));
            let holders = holders.collect();
            if !self.renew_all(holders, &mut FxHashSet::default())? {
                break;
            }
        }
        Err(NeedsRestart)
    }

    /// Returns true if one of the vertices was brought up to date.
    fn renew_all(
        &mut self,
        list: Vec<VId>,
        busy: &mut FxHashSet<VId>,
    ) -> Result<bool, NeedsRestart> {
        let mut has_progress = false;
        for v in list {
            has_progress |= self.nested(|e| e.renew(v, busy))?;
        }
        Ok(has_progress)
    }

    /// Evaluates an outdated vertex again, or the one around it that made it outdated. Returns true
    /// if it did. `busy` has the vertices that wait for this one.
    fn renew(&mut self, v: VId, busy: &mut FxHashSet<VId>) -> Result<bool, NeedsRestart> {
        if self.is_orphan(v) {
            return Ok(false);
        }
        let mut v = self.origin_of_outdated(v);
        if self.outdated_holder(v, true).is_none() {
            return Ok(false);
        }
        loop {
            if v == self.unknowns().root {
                return Err(NeedsRestart);
            }
            if !self.can_reset(v) || !busy.insert(v) {
                return Ok(false);
            }
            let is_done = self.try_until_current(v, busy);
            busy.remove(&v);
            if is_done? {
                return Ok(true);
            }
            // Its frames lead to vertices that were replaced; those of its parent are made anew.
            match self.holding_parent(v) {
                Some(parent) => v = self.original(parent),
                None => return Ok(false),
            }
        }
    }

    /// Resets and evaluates a vertex until it is up to date. Returns false if it stays outdated.
    fn try_until_current(
        &mut self,
        v: VId,
        busy: &mut FxHashSet<VId>,
    ) -> Result<bool, NeedsRestart> {
        for _ in 0..MAX_ATTEMPTS {
            let first_new = self.v.len();
            self.unknowns_mut().refresh.outdated.clear();
            self.reset(v);
            self.finalize(v);
            if self.outdated_holder(v, true).is_none() {
                return Ok(true);
            }
            let mut read = std::mem::take(&mut self.unknowns_mut().refresh.outdated);
            read.retain(|w| w.i() < first_new && *w != v);
            // In the order in which they were made, which is close to that of the text.
            read.sort_unstable();
            read.dedup();
            if !self.renew_all(read, busy)? {
                return Ok(false);
            }
            if self.is_orphan(v) {
                return Ok(true);
            }
        }
        Err(NeedsRestart)
    }

    fn can_reset(&self, v: VId) -> bool {
        self.vx(v).arc == ArcType::Member && !self.is_data(v)
    }

    /// Takes a vertex back to before its evaluation. Its old fields stay for those that point
    /// there.
    fn reset(&mut self, v: VId) {
        self.free_state(v);
        self.unknowns_mut().clauses.by_label.remove(&v);
        let is_field = self.holding_parent(v).is_some();
        *self.vm(v) = self.vm(v).take_unevaluated();
        if is_field {
            self.inherit_writes(v);
        }
    }

    /// Returns the vertex that has this one among its fields or elements.
    fn holding_parent(&self, v: VId) -> Option<VId> {
        let x = self.vx(v);
        let is_field = !x.dynamic() && !x.label.is_let() && x.label != Label::NONE;
        self.parent(v).filter(|_| is_field)
    }

    /// Returns the vertex that an alternative was tried for, or the vertex itself.
    fn original(&self, v: VId) -> VId {
        let x = self.vx(v);
        if !x.is_disjunct() {
            return v;
        }
        let field = self.holding_parent(v);
        let field = field.and_then(|parent| self.arc_raw(parent, x.label));
        field.unwrap_or(x.underlying)
    }

    /// Returns true if a vertex was replaced when something around it was evaluated again.
    fn is_orphan(&self, mut v: VId) -> bool {
        loop {
            let original = self.original(v);
            let alternatives = match self.vx(self.deref(original)).base.data {
                Data::Disj(d) => &self.disjunction(d).values[..],
                _ => &[],
            };
            let is_held = original == v
                || self.deref_disjunct(original) == self.deref_disjunct(v)
                || alternatives.iter().any(|one| one.data == Data::Vertex(v));
            let Some(parent) = self.holding_parent(v) else {
                return !is_held;
            };
            if !is_held || self.arc_raw(parent, self.vx(v).label) != Some(original) {
                return true;
            }
            v = parent;
        }
    }

    /// Returns the outermost vertex that an outdated one has its outdated notes from.
    fn origin_of_outdated(&self, v: VId) -> VId {
        let mut origin = self.original(v);
        let mut at = origin;
        while let Some(parent) = self.holding_parent(at) {
            let parent = self.original(parent);
            let inherits = self.vx(at).notes().is_some_and(|notes| {
                let mut writes = notes.writes.iter();
                writes.any(|write| write.is_inherited && self.is_outdated(write.unknown))
            });
            if origin == at && inherits || self.has_outdated_answer(parent) {
                origin = parent;
            }
            at = parent;
        }
        origin
    }

    fn has_outdated_answer(&self, v: VId) -> bool {
        let is_old = |node: &NodeNote| self.answer_version(node.address) != node.version;
        let notes = self.vx(self.deref_disjunct(v)).notes();
        notes.is_some_and(|notes| notes.nodes.iter().any(is_old))
    }

    /// Returns the vertex that makes a value outdated: the vertex itself or one that it points at.
    /// Pending writes are looked at only if asked for, as a large struct may have many.
    fn outdated_holder(&self, mut v: VId, with_writes: bool) -> Option<VId> {
        loop {
            let x = self.vx(v);
            let is_outdated = |e: ErrId| self.is_outdated(e);
            let has_old_notes = x.notes().is_some_and(|notes| {
                let count = if with_writes { usize::MAX } else { 2 };
                notes.unknowns().take(count).any(is_outdated) || self.has_outdated_answer(v)
            });
            if has_old_notes || x.base.err().is_some_and(is_outdated) || is_outdated(self.n(v).errs)
            {
                return Some(self.original(v));
            }
            let Data::Vertex(target) = x.base.data else {
                return None;
            };
            if x.is_shared()
                && !self.is_plain_scalar(self.vx(target).base)
                && self.is_orphan(target)
            {
                return Some(self.original(v));
            }
            v = target;
        }
    }

    /// Remembers a vertex that the running evaluation reads, if it is outdated.
    #[inline]
    pub(crate) fn note_read(&mut self, v: VId) {
        if !self.is_fresh()
            && let Some(holder) = self.outdated_holder(v, false)
        {
            self.unknowns_mut().refresh.outdated.push(holder);
        }
    }

    /// Remembers the vertex at which an unknown was found, if that is outdated. Returns the
    /// unknown.
    pub(super) fn seen_at(&mut self, v: VId, unknown: Option<ErrId>) -> Option<ErrId> {
        if unknown.is_some_and(|e| self.is_outdated(e)) {
            self.unknowns_mut().refresh.outdated.push(v);
        }
        unknown
    }
}
