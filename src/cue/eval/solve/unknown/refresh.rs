//! Evaluates again the vertices that waited for an answer.
//!
//! A known value never changes, so only a vertex that holds an unknown can be *outdated*. Nothing
//! is done for it until somebody asks. Then it is reset and evaluated in place. If it met other
//! outdated vertices on the way, these come first and it is tried again. A reset never happens in
//! the middle of an evaluation, and each is followed by the evaluation of all that was reset. Where
//! that does not help, the whole package is evaluated from the start.

use rustc_hash::FxHashSet;

use crate::eval::Evaluator;
use crate::eval::model::error::ErrId;
use crate::eval::model::kind::ArcType;
use crate::eval::model::label::Label;
use crate::eval::model::notes::NodeNote;
use crate::eval::model::value::Data;
use crate::eval::model::vertex::{VId, Vertex};
use crate::eval::store::frames::Frames;

/// The number of attempts at one vertex or path before the whole package is evaluated from the
/// start.
const MAX_ATTEMPTS: usize = 300;

/// The state that is needed to evaluate again, in place or from the start.
#[derive(Clone)]
pub(super) struct Refresh {
    /// True if a node has answered since the last evaluation from the start.
    pub(super) has_new_answers: bool,
    /// True if values that were taken for known may be wrong.
    is_discarded: bool,
    /// The outdated vertices that the running evaluation has read.
    outdated: Vec<VId>,
    /// The vertices as they were before anything was evaluated.
    first_vertices: Vec<Vertex>,
}

impl Refresh {
    pub(super) fn starting_at(ev: &Evaluator) -> Self {
        Self {
            has_new_answers: false,
            is_discarded: false,
            outdated: Vec::new(),
            first_vertices: ev.vertices.snapshot(),
        }
    }
}

/// Signals that only an evaluation from the start can bring a vertex up to date.
struct NeedsRestart;

/// Evaluates again the vertices that waited for an answer.
pub(crate) struct Refresher<'e> {
    ev: &'e mut Evaluator,
}

impl Evaluator {
    pub(crate) fn refresher(&mut self) -> Refresher<'_> {
        Refresher { ev: self }
    }

    /// Records that known values have changed, so that the next [`Evaluator::refresh`] starts from
    /// scratch.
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

        self.caches.standard.retain(|_, v| v.i() < vertices.len());
        self.vertices.restore(vertices);
        self.frames = Frames::new();
        self.has_resets = false;
        self.caches.forget_values();
        self.budget.start_again();
        self.finalize(root);
    }

    /// Brings the value at a path up to date with all answers, and returns it. The meta fields of
    /// nodes below the path are left as they are.
    pub fn refresh(&mut self, path: &[Label]) -> Option<VId> {
        let is_discarded = self.unknowns().refresh.is_discarded;
        if is_discarded || !self.is_fresh() && self.refresher().refresh_in_place(path).is_err() {
            self.evaluate_from_start();
        }
        self.vertex_at(self.unknowns().root, path)
    }

    /// Returns the vertex at a path below another, looking into defaults.
    pub fn vertex_at(&self, top: VId, path: &[Label]) -> Option<VId> {
        let step = |v: VId, label: &Label| self.vertices.field(self.chosen(v), *label);
        path.iter().try_fold(top, step)
    }

    /// Returns the vertex that holds the fields of a value: its default, if it has one.
    pub fn chosen(&self, v: VId) -> VId {
        let v = self.deref(v);
        let Data::Disj(d) = self.vertices[v].base.data else {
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
            let x = &self.vertices[v];
            if test(v) {
                found.push(v);
            } else if !x.is_shared() || x.label.is_regular() && seen.insert(self.deref(v)) {
                let counts = |field: &VId| {
                    let x = &self.vertices[*field];
                    x.arc == ArcType::Member && !self.view().is_meta_field(x.label)
                };
                let fields = self.vertices[self.chosen(v)].arcs.iter().rev().copied();
                stack.extend(fields.filter(counts));
            }
        }
        found
    }
}

impl Refresher<'_> {
    fn refresh_in_place(&mut self, path: &[Label]) -> Result<(), NeedsRestart> {
        for _ in 0..MAX_ATTEMPTS {
            let top = self.ev.vertex_at(self.ev.unknowns().root, path);
            let top = top.ok_or(NeedsRestart)?;
            let outdated = self
                .ev
                .find_below(top, |v| self.outdated_holder(v, true).is_some());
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
            has_progress |= self.ev.nested(|e| e.refresher().renew(v, busy))?;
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
            if v == self.ev.unknowns().root {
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
            let first_new = self.ev.vertices.len();
            self.ev.unknowns_mut().refresh.outdated.clear();
            self.reset(v);
            self.ev.finalize(v);
            if self.outdated_holder(v, true).is_none() {
                return Ok(true);
            }
            let mut read = std::mem::take(&mut self.ev.unknowns_mut().refresh.outdated);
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
        self.ev.vertices[v].arc == ArcType::Member
    }

    /// Takes a vertex back to before its evaluation. Its old fields stay for those that point
    /// there.
    fn reset(&mut self, v: VId) {
        self.ev.has_resets = true;
        self.ev.caches.forget_operands();
        self.ev.unknowns_mut().clauses.by_label.remove(&v);
        let is_field = self.holding_parent(v).is_some();
        self.ev.vertices.reset(v);
        if is_field {
            self.ev.unknown_values().inherit_writes(v);
        }
    }

    /// Returns the vertex that has this one among its fields or elements.
    fn holding_parent(&self, v: VId) -> Option<VId> {
        self.ev
            .parent(v)
            .filter(|_| self.ev.label(v) != Label::NONE)
    }

    /// Returns the vertex that an alternative was tried for, or the vertex itself.
    fn original(&self, v: VId) -> VId {
        let owner = self.ev.vertices[v].owner;
        if owner.is_some() { owner } else { v }
    }

    /// Returns true if a vertex was replaced when something around it was evaluated again.
    fn is_orphan(&self, mut v: VId) -> bool {
        loop {
            let original = self.original(v);
            let alternatives = match self.ev.vertices[self.ev.deref(original)].base.data {
                Data::Disj(d) => &self.ev.disjunction(d).values[..],
                _ => &[],
            };
            let is_held = original == v
                || self.ev.vertices.alternative(original) == self.ev.vertices.alternative(v)
                || alternatives.iter().any(|one| one.data == Data::Vertex(v));
            let Some(parent) = self.holding_parent(v) else {
                return !is_held;
            };
            if !is_held
                || self.ev.vertices.field(parent, self.ev.vertices[v].label) != Some(original)
            {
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
            let inherits = self.ev.vertices[at].notes().is_some_and(|notes| {
                let mut writes = notes.writes.iter();
                writes.any(|write| write.is_inherited && self.ev.is_outdated(write.unknown))
            });
            if origin == at && inherits || self.has_outdated_answer(parent) {
                origin = parent;
            }
            at = parent;
        }
        origin
    }

    fn has_outdated_answer(&self, v: VId) -> bool {
        let is_old = |node: &NodeNote| self.ev.view().answer_version(node.address) != node.version;
        let notes = self.ev.vertices[self.ev.vertices.alternative(v)].notes();
        notes.is_some_and(|notes| notes.nodes.iter().any(is_old))
    }

    /// Returns the vertex that makes a value outdated: the vertex itself or one that it points at.
    /// Pending writes are looked at only if asked for, as a large struct may have many.
    fn outdated_holder(&self, mut v: VId, with_writes: bool) -> Option<VId> {
        loop {
            let x = &self.ev.vertices[v];
            let is_outdated = |e: ErrId| self.ev.is_outdated(e);
            let has_old_notes = x.notes().is_some_and(|notes| {
                let count = if with_writes { usize::MAX } else { 2 };
                notes.unknowns().take(count).any(is_outdated) || self.has_outdated_answer(v)
            });
            if has_old_notes
                || x.base.err().is_some_and(is_outdated)
                || is_outdated(self.ev.so_far(v).error)
            {
                return Some(self.original(v));
            }
            let Data::Vertex(target) = x.base.data else {
                return None;
            };
            if x.is_shared() && !self.ev.vertices[target].base.is_atom() && self.is_orphan(target) {
                return Some(self.original(v));
            }
            v = target;
        }
    }

    /// Remembers a vertex that the running evaluation reads, if it is outdated.
    #[inline]
    pub(crate) fn note_read(&mut self, v: VId) {
        if !self.ev.is_fresh()
            && let Some(holder) = self.outdated_holder(v, false)
        {
            self.ev.unknowns_mut().refresh.outdated.push(holder);
        }
    }

    /// Remembers the vertex at which an unknown was found, if that is outdated. Returns the
    /// unknown.
    pub(super) fn seen_at(&mut self, v: VId, unknown: Option<ErrId>) -> Option<ErrId> {
        if unknown.is_some_and(|e| self.ev.is_outdated(e)) {
            self.ev.unknowns_mut().refresh.outdated.push(v);
        }
        unknown
    }
}
