//! Decides closedness.
//!
//! Each definition, `close` call and embedding opens a *group* of conjuncts. A closed group is a
//! *requirement*: every field must have a conjunct from inside it. The groups of a field's
//! conjuncts are its *evidence*. `typos` reports the fields that lack evidence for some
//! requirement.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

mod typos;

use std::collections::BTreeMap;

use rustc_hash::{FxHashMap, FxHashSet};
use smallvec::SmallVec;
use thin_vec::ThinVec;

use super::limit::FAR_LOOKS;
use crate::eval::Evaluator;
use crate::eval::model::program::{Expr, Op, SId, XId};
use crate::eval::model::state::{
    Evidence, Evidences, HAS_ELLIPSIS, HAS_OPEN_VALIDATOR, HAS_STRUCT, HAS_TOP, KnownSets, ReqKind,
    ReqSet, ReqSets, Requirement,
};
use crate::eval::model::vertex::{CloseInfo, VId};
use crate::syntax::source::Pos;

/// A search that takes more looks than this remembers the groups that it has visited.
const MAX_PLAIN_LOOKS: usize = 64;

/// The state of a search for one group among the ancestors of others.
struct GroupSearch {
    group: u32,
    looked: usize,
    /// The groups that are known to be outside it.
    without: FxHashSet<u32>,
}

/// Lists with more entries than this are compared with a hash set.
const MAX_LINEAR_ENTRIES: usize = 16;

/// Adds the entries that a list lacks. Returns the number of looks that it took.
fn add_missing<T: Copy, K: Eq + std::hash::Hash>(
    list: &mut ThinVec<T>,
    more: ThinVec<T>,
    key: impl Fn(&T) -> K,
) -> usize {
    let looks = list.len() + more.len();
    if looks <= MAX_LINEAR_ENTRIES {
        for x in more {
            if !list.iter().any(|y| key(y) == key(&x)) {
                list.push(x);
            }
        }
    } else {
        let mut known: FxHashSet<K> = list.iter().map(&key).collect();
        list.extend(more.into_iter().filter(|x| known.insert(key(x))));
    }
    looks
}

/// Decides which fields a closed struct allows.
pub(crate) struct Closedness<'e> {
    ev: &'e mut Evaluator,
}

impl Evaluator {
    pub(crate) fn closedness(&mut self) -> Closedness<'_> {
        Closedness { ev: self }
    }
}

impl Closedness<'_> {
    /// Records that everything in group `to` is in group `from` too.
    pub(super) fn replace_group(&mut self, v: VId, from: u32, to: u32) {
        if from == 0 || from == to {
            return;
        }
        if from < to && self.ev.groups[to].parent == 0 {
            self.ev.groups.set_parent(to, from);
            return;
        }
        if let Some(n) = self.ev.vertices.state_mut(v) {
            n.req_sets = None;
            n.replaced.push((from, to));
        }
    }

    pub(super) fn add_evidence(&mut self, v: VId, info: CloseInfo, flags: u8) {
        let Some(n) = self.ev.vertices.state_mut(v) else {
            return;
        };
        n.evidence_flags |= flags;
        // Each iteration of a loop has its own group, with a greater number than the ones before.
        if info.def <= n.newest_evidence {
            let looks = n.evidence.len();
            let known = n.evidence.iter_mut().rev().find(|e| e.id == info.def);
            let found = known.map(|e| e.flags |= flags).is_some();
            self.ev.count_looks(v, looks);
            if found {
                return;
            }
        }
        if let Some(n) = self.ev.vertices.state_mut(v) {
            n.newest_evidence = n.newest_evidence.max(info.def);
            n.evidence.push(Evidence {
                id: info.def,
                embed: info.embed,
                flags,
            });
        }
    }

    /// Opens the group for the conjuncts that a reference to `target` brings into `v`.
    pub(super) fn add_resolver(
        &mut self,
        v: VId,
        pos: Pos,
        target: VId,
        mut info: CloseInfo,
        ignore: bool,
    ) -> CloseInfo {
        self.ev.count_looks(v, self.ev.vertices.state(v).reqs.len());
        let t = &self.ev.vertices[target];
        let (recursive, here) = (t.closed_recursive(), t.closed_here());
        let close_outer = info.from_def && info.from_embed && !info.opened && !info.conjunct_opened;
        if close_outer && !ignore {
            let mut outer = info.outer;
            let state = self.ev.vertices.state_mut(v);
            for r in state.into_iter().flat_map(|it| it.reqs.iter_mut().rev()) {
                if r.id == outer && outer != 0 {
                    r.ignore = false;
                    r.recursive |= recursive;
                    outer = r.parent;
                }
            }
        }
        let ignore = if ignore || info.opened {
            true
        } else if info.embed != 0 || info.outer == 0 {
            !(info.from_def || here || recursive)
        } else {
            info.from_embed
        };
        let mut id = 0;
        if let Some(state) = self.ev.vertices.state_mut(v)
            && let Some(r) = state.reqs.iter_mut().find(|r| r.target == target)
        {
            id = r.id;
            if r.ignore && !ignore {
                r.ignore = false;
                r.parent = info.outer;
                r.embed = info.embed;
            }
        }
        if id == 0 || info.embed != 0 {
            let next = self.ev.groups.add(pos);
            if id != 0 {
                self.replace_group(v, next, id);
            }
            id = next;
            self.ev.vertices.if_unfinished(v, |state| {
                state.reqs.push(Requirement {
                    target,
                    id,
                    parent: info.outer,
                    embed: info.embed,
                    ignore,
                    kind: ReqKind::Reference,
                    recursive,
                    conjunct_opened: info.conjunct_opened,
                })
            });
        }
        let from = info.def;
        info.def = id;
        self.replace_group(v, from, id);
        info
    }

    pub(crate) fn new_requirement(
        &mut self,
        v: VId,
        pos: Pos,
        mut info: CloseInfo,
        kind: ReqKind,
    ) -> CloseInfo {
        let id = self.ev.groups.add(pos);
        self.replace_group(v, info.def, id);
        let parent = info.def;
        info.def = id;
        match kind {
            ReqKind::Embedding => info.embed = id,
            ReqKind::Struct | ReqKind::Reference => info.outer = id,
        }
        let target = VId::EMPTY;
        self.ev.vertices.if_unfinished(v, |state| {
            state.reqs.push(Requirement {
                target,
                id,
                parent,
                embed: info.embed,
                ignore: true,
                kind,
                recursive: info.from_def,
                conjunct_opened: false,
            })
        });
        info
    }

    /// Opens the group for an embedding. A comprehension has no expression.
    pub(super) fn embed(
        &mut self,
        v: VId,
        x: Option<XId>,
        pos: Pos,
        mut info: CloseInfo,
    ) -> CloseInfo {
        if self.explicit_open(pos) {
            return info;
        }
        info.from_embed = true;
        if let Some(x) = x
            && let Expr::Binary(op, ..) = self.ev.program.expr(x)
            && op != Op::And
        {
            return info;
        }
        self.new_requirement(v, pos, info, ReqKind::Embedding)
    }

    fn explicit_open(&self, pos: Pos) -> bool {
        self.ev.view().experiments_at(pos).explicitopen
    }

    /// Opens the group for a struct literal that has embeddings.
    pub(super) fn split_struct(&mut self, v: VId, s: SId, info: CloseInfo) -> CloseInfo {
        let lit = self.ev.program.struct_lit(s);
        if self.explicit_open(lit.pos) || info.outer != 0 || info.from_embed || lit.is_file {
            return info;
        }
        self.new_requirement(v, lit.pos, info, ReqKind::Struct)
    }

    pub(super) fn split_scope(&mut self, v: VId, info: CloseInfo) -> CloseInfo {
        self.new_requirement(v, Pos::NONE, info, ReqKind::Struct)
    }

    fn flatten_replaced(&mut self, v: VId) {
        let mut flat = Vec::new();
        let (mut p, mut up) = (v, 0);
        while p.is_some() && self.ev.vertices.has_state(p) {
            up += 1;
            flat.extend_from_slice(&self.ev.vertices.state(p).replaced);
            p = self.ev.vertices[p].parent;
        }
        flat.sort_by_key(|r| std::cmp::Reverse(r.1));
        self.ev.count_looks(v, FAR_LOOKS * up + flat.len() * 2);
        self.ev
            .vertices
            .if_unfinished(v, |state| state.flat_replaced = Some(flat));
    }

    fn contains(&mut self, v: VId, group: u32, child: u32) -> bool {
        self.find_inside(v, group, [child], |_| true)
    }

    fn contains_any(&mut self, v: VId, group: u32, evidence: &[Evidence]) -> bool {
        self.find_inside(v, group, evidence.iter().map(|e| e.id), |_| true)
    }

    /// Searches `groups` for those inside a given group, and passes their indices on until one is
    /// accepted.
    fn find_inside(
        &mut self,
        v: VId,
        group: u32,
        children: impl IntoIterator<Item = u32>,
        mut found: impl FnMut(usize) -> bool,
    ) -> bool {
        if self.ev.vertices.state(v).flat_replaced.is_none() {
            self.flatten_replaced(v);
        }
        let over = self.ev.is_over();
        let flat = self
            .ev
            .vertices
            .state(v)
            .flat_replaced
            .as_deref()
            .unwrap_or_default();
        let (mut any, mut looked) = (false, 0);
        for (i, child) in children.into_iter().enumerate() {
            let (inside, looks) = if over {
                (true, 0)
            } else if flat.is_empty() {
                self.within(group, child)
            } else {
                let (inside, looks) = self.within_replaced(flat, group, child);
                (inside, looks * (4 + flat.len().ilog2() as usize))
            };
            looked += looks;
            any = inside && found(i);
            if any {
                break;
            }
        }
        self.ev.count_looks(v, looked);
        any
    }

    fn within_replaced(&self, flat: &[(u32, u32)], group: u32, child: u32) -> (bool, usize) {
        let mut walk = GroupSearch {
            group,
            looked: 1,
            without: FxHashSet::default(),
        };
        let found = self.contains_rec(flat, child, child, 0, &mut walk);
        (found, walk.looked)
    }

    /// Returns true if `child` is inside `group`, ignoring replacements, and the number of looks.
    /// An outer group is opened first, so its number is smaller.
    fn within(&self, group: u32, child: u32) -> (bool, usize) {
        let (mut p, mut looked) = (child, 1);
        while p > group {
            looked += 1;
            p = self.ev.groups[p].parent;
        }
        let inside = p == group && (group != 0 || child == 0);
        (inside, FAR_LOOKS / 2 * looked)
    }

    fn contains_rec(
        &self,
        flat: &[(u32, u32)],
        child: u32,
        start: u32,
        depth: u32,
        walk: &mut GroupSearch,
    ) -> bool {
        if depth > 200 || walk.without.contains(&child) {
            return false;
        }
        let mut at = 0;
        let mut p = child;
        while p != 0 {
            if p == walk.group {
                return true;
            }
            at += flat[at..].partition_point(|r| r.1 > p);
            while at < flat.len() && flat[at].1 == p {
                let from = flat[at].0;
                at += 1;
                if from != child && self.contains_rec(flat, from, start, depth + 1, walk) {
                    return true;
                }
            }
            walk.looked += 1;
            p = self.ev.groups[p].parent;
            if p == start || p < walk.group && at == flat.len() {
                break;
            }
        }
        if walk.looked > MAX_PLAIN_LOOKS {
            walk.without.insert(child);
        }
        p == 0 && child == walk.group
    }

    fn req_sets(&mut self, v: VId) -> ReqSets {
        self.find_sets(v);
        let known = self.ev.vertices.state(v).req_sets.as_ref();
        known.map(|known| known.list.clone()).unwrap_or_default()
    }

    /// Computes the requirements that apply to a vertex, unless they are cached.
    fn find_sets(&mut self, v: VId) {
        if self.ev.vertices.state(v).req_sets.is_some() {
            return;
        }
        let parent = self.ev.vertices[v].parent;
        let mut sets = ReqSets::new();
        if parent.is_some()
            && !self.ev.vertices.state(v).drop_parent_reqs
            && self.ev.vertices.has_state(parent)
        {
            self.ev.nested(|e| e.closedness().find_sets(parent));
            sets = self.inherited_sets(v, parent);
        }
        let inherited = sets.len();
        let own: SmallVec<[Requirement; 4]> = SmallVec::from_slice(&self.ev.vertices.state(v).reqs);
        for r in own {
            let known = sets[..inherited].iter().any(|s| s.id == r.id);
            if r.ignore && r.kind == ReqKind::Reference || known {
                continue;
            }
            let once = r.kind != ReqKind::Embedding
                && (self.ev.vertices[r.target].closed_here() || !r.ignore && !r.recursive);
            sets.push(ReqSet {
                id: r.id,
                parent: r.parent,
                embed: r.embed,
                kind: r.kind,
                once,
                ignored: r.ignore,
                removed: false,
                conjunct_opened: r.conjunct_opened,
            });
            if r.parent != 0 && !r.ignore {
                let mut outer = r.parent;
                for s in sets[..inherited].iter_mut().rev() {
                    if outer != 0 && s.id == outer {
                        s.once = !r.recursive && (s.ignored || s.once);
                        s.ignored = false;
                        outer = s.parent;
                    }
                }
            }
        }
        self.ev.count_looks(
            v,
            inherited + sets.len() + self.ev.vertices.state(v).reqs.len() * (1 + inherited),
        );
        self.filter_sets(v, parent, &mut sets);
        let ordered = || sets.is_sorted_by_key(|s| s.id) && sets.iter().all(|s| s.ignored);
        let tidy = sets.len() > MAX_LINEAR_ENTRIES && ordered();
        self.ev.vertices.if_unfinished(v, |state| {
            state.req_sets = Some(KnownSets { list: sets, tidy })
        });
    }

    /// Returns the requirements that a vertex inherits from its parent. Loops can create thousands
    /// of groups, so an ignored one is left out if no conjunct here is inside it. It would stay
    /// ignored further down.
    fn inherited_sets(&mut self, v: VId, parent: VId) -> ReqSets {
        let above = self.ev.vertices.take(parent, |state| &mut state.req_sets);
        let known = above.as_ref();
        let (list, tidy) = known.map_or((&[][..], false), |s| (&s.list[..], s.tidy));
        let mut sets: ReqSets = if list.len() <= MAX_LINEAR_ENTRIES {
            SmallVec::from_slice(list)
        } else if tidy {
            let evidence = self.evidence(v);
            let mut wanted = Vec::from_iter(self.groups_around(v, &evidence).into_keys());
            let mut kept = BTreeMap::new();
            while let Some(id) = wanted.pop() {
                if let Ok(at) = list.binary_search_by_key(&id, |s| s.id)
                    && kept.insert(id, list[at]).is_none()
                {
                    wanted.extend([list[at].parent, list[at].embed]);
                }
            }
            self.ev.count_looks(v, kept.len());
            kept.into_values().collect()
        } else {
            let evidence = self.evidence(v);
            let around = self.groups_around(v, &evidence);
            let mut wanted: FxHashSet<u32> = around.into_keys().collect();
            let mut kept = Vec::new();
            // A requirement only names groups that were opened before it.
            for s in list.iter().rev() {
                if !s.ignored || wanted.contains(&s.id) {
                    wanted.extend([s.parent, s.embed]);
                    kept.push(*s);
                }
            }
            self.ev.count_looks(v, list.len() / 4 + kept.len());
            kept.into_iter().rev().collect()
        };
        self.ev
            .vertices
            .if_unfinished(parent, |state| state.req_sets = above);
        for s in &mut sets {
            s.ignored |= s.once;
        }
        sets
    }

    /// Returns all groups that contain some evidence, each with the flags of that evidence.
    /// Evidence from before a group was opened does not count as one of its structs.
    fn groups_around(&mut self, v: VId, evidence: &[Evidence]) -> FxHashMap<u32, u8> {
        if self.ev.vertices.state(v).flat_replaced.is_none() {
            self.flatten_replaced(v);
        }
        let flat = self
            .ev
            .vertices
            .state(v)
            .flat_replaced
            .as_deref()
            .unwrap_or_default();
        let mut around: FxHashMap<u32, u8> = FxHashMap::default();
        let (mut left, mut seen, mut looked) = (Vec::new(), FxHashSet::default(), 0);
        for e in evidence {
            seen.clear();
            left.push(e.id);
            while let Some(group) = left.pop() {
                if group == 0 || !seen.insert(group) {
                    continue;
                }
                looked += FAR_LOOKS;
                let older = e.id < group;
                let flags = if older {
                    e.flags & !HAS_STRUCT
                } else {
                    e.flags
                };
                *around.entry(group).or_default() |= flags;
                left.push(self.ev.groups[group].parent);
                let at = flat.partition_point(|r| r.1 > group);
                let replaced = flat[at..].iter().take_while(|r| r.1 == group);
                left.extend(replaced.map(|r| r.0));
            }
        }
        self.ev.count_looks(v, looked);
        around
    }

    fn filter_sets(&mut self, v: VId, parent: VId, sets: &mut ReqSets) {
        if sets.is_empty() {
            return;
        }
        let evidence = self.evidence(v);
        let many = sets.len() > MAX_LINEAR_ENTRIES && evidence.len() > MAX_LINEAR_ENTRIES;
        let around = many.then(|| self.groups_around(v, &evidence));
        if self.ev.vertices[v].label.always_allowed() {
            sets.retain(|s| match &around {
                Some(around) => around.contains_key(&s.id),
                None => self.contains_any(v, s.id, &evidence),
            });
        }
        let above = self.open_evidence(parent);
        sets.retain(|s| {
            let touched = match &around {
                Some(around) => around.get(&s.id).copied(),
                None => self.touched(v, s.id, &evidence),
            };
            self.keep_set(v, s, touched, &evidence, &above)
        });
    }

    /// Returns the combined flags of the evidence inside a group, or `None` if there is none.
    fn touched(&mut self, v: VId, group: u32, evidence: &[Evidence]) -> Option<u8> {
        let mut touched = None;
        self.find_inside(v, group, evidence.iter().map(|e| e.id), |i| {
            let e = &evidence[i];
            let flags = if e.id < group {
                e.flags & !HAS_STRUCT
            } else {
                e.flags
            };
            *touched.get_or_insert(0) |= flags;
            false
        });
        touched
    }

    fn keep_set(
        &mut self,
        v: VId,
        s: &mut ReqSet,
        touched: Option<u8>,
        evidence: &[Evidence],
        above: &[Evidence],
    ) -> bool {
        let flags = touched.unwrap_or(0);
        if flags & HAS_TOP != 0 && flags & HAS_STRUCT == 0 || flags & HAS_OPEN_VALIDATOR != 0 {
            return false;
        }
        if touched.is_some() && s.kind != ReqKind::Struct {
            return true;
        }
        let id = self.ellipsis_of(v, s.id, above);
        if id != 0 && (touched.is_none() || !self.contains_any(v, id, evidence)) {
            s.removed = true;
        }
        true
    }

    /// Returns the evidence of the literals with `...` at a vertex.
    fn open_evidence(&self, v: VId) -> Evidences {
        if self.ev.vertices.state(v).evidence_flags & HAS_ELLIPSIS == 0 {
            return Evidences::new();
        }
        let open = |e: &&Evidence| e.flags & HAS_ELLIPSIS != 0;
        let all = self.ev.vertices.state(v).evidence.iter();
        all.filter(open).copied().collect()
    }

    /// Returns the first literal with `...` that is inside a group, or 0.
    fn ellipsis_of(&mut self, v: VId, group: u32, open: &[Evidence]) -> u32 {
        let inside = |e: &&Evidence| self.contains(v, group, e.id);
        open.iter().find(inside).map_or(0, |e| e.id)
    }

    fn evidence_for_all(&mut self, a: VId, sets: &[ReqSet], evidence: &[Evidence]) -> bool {
        sets.iter()
            .all(|s| s.ignored || s.removed || self.evidence_for_one(a, sets, s, evidence))
    }

    fn evidence_for_one(
        &mut self,
        a: VId,
        all: &[ReqSet],
        s: &ReqSet,
        evidence: &[Evidence],
    ) -> bool {
        if self.contains_any(a, s.id, evidence) {
            return true;
        }
        let lookup = |id: u32| {
            if id == 0 {
                None
            } else {
                all.iter().find(|s| s.id == id).copied()
            }
        };
        let Some(embed) = lookup(s.embed) else {
            return false;
        };
        if s.conjunct_opened && s.parent == 0 {
            return !evidence.iter().any(|e| self.contains(a, embed.id, e.embed));
        }
        let outer = lookup(s.parent);
        for e in evidence {
            if self.contains(a, embed.id, e.embed) {
                continue;
            }
            if s.parent == 0 {
                if embed.parent != 0 && lookup(embed.parent).is_none() {
                    continue;
                }
                return true;
            }
            let Some(outer) = outer else { return true };
            if outer.removed || self.contains(a, outer.id, e.id) {
                return true;
            }
        }
        false
    }

    /// Returns the evidence of a field, and the vertex in which its groups are looked up. A field
    /// without working state gets it from its conjuncts.
    fn evidence_of(&self, a: VId) -> (VId, Evidences) {
        if self.ev.vertices.has_state(a) {
            return (a, self.evidence(a));
        }
        let x = &self.ev.vertices[a];
        let evidence = x.conjuncts.iter().map(|c| Evidence {
            id: c.info.def,
            embed: c.info.embed,
            flags: 0,
        });
        (x.parent, evidence.collect())
    }

    fn evidence(&self, v: VId) -> Evidences {
        Evidences::from_slice(&self.ev.vertices.state(v).evidence)
    }

    /// Moves the evidence of a merged disjunct to the one that is kept.
    pub(super) fn merge_evidence(&mut self, keep: VId, gone: VId) {
        if !self.ev.vertices.has_state(keep) || !self.ev.vertices.has_state(gone) {
            return;
        }
        let gone_node = self.ev.vertices.state(gone);
        let evidence = gone_node.evidence.clone();
        let (newest, flags) = (gone_node.newest_evidence, gone_node.evidence_flags);
        let replaced = gone_node.replaced.clone();
        let Some(n) = self.ev.vertices.state_mut(keep) else {
            return;
        };
        n.newest_evidence = n.newest_evidence.max(newest);
        n.evidence_flags |= flags;
        let mut looks = add_missing(&mut n.evidence, evidence, |e| e.id);
        let count = n.replaced.len();
        looks += add_missing(&mut n.replaced, replaced, |r| *r);
        if n.replaced.len() > count {
            n.flat_replaced = None;
        }
        self.ev.count_looks(keep, looks);
        for b in self.ev.vertices[gone].arcs.clone() {
            if let Some(a) = self.ev.vertices.arc_raw(keep, self.ev.vertices[b].label) {
                self.merge_evidence(a, b);
            }
        }
    }
}
