//! Creates the fields of a vertex, adds conjuncts to them, and applies pattern constraints.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

use super::Inserter;
use crate::eval::Evaluator;
use crate::eval::library::R;
use crate::eval::model::error::Arg;
use crate::eval::model::kind::{ArcType, Code, Kind};
use crate::eval::model::label::Label;
use crate::eval::model::program::Op;
use crate::eval::model::state::{Cond, Flags, Mode};
use crate::eval::model::value::{Bound, Data, Val};
use crate::eval::model::vertex::index::{ConjunctKey, MAX_LINEAR};
use crate::eval::model::vertex::{
    CloseInfo, Conjunct, Cyclic, Env, Item, Pattern, Status, VId, Vertex,
};

impl Inserter<'_> {
    /// Removes the pending arcs that were never added.
    pub(crate) fn drop_absent(&mut self, v: VId) {
        let absent = |e: &Evaluator, a: &VId| e.vertices[*a].arc == ArcType::NotPresent;
        if !self.ev.vertices[v].arcs.iter().any(|a| absent(self.ev, a)) {
            return;
        }
        let mut arcs = std::mem::take(&mut self.ev.vertices[v].arcs);
        arcs.retain(|a| {
            let gone = absent(self.ev, a);
            if gone
                && self.ev.vertices[*a].status == Status::Finalized
                && self.ev.vertices.state(*a).ref_count == 0
            {
                self.ev.scheduler().free_state(*a);
            }
            !gone
        });
        self.ev.vertices[v].arcs = arcs;
        self.ev.vertices.index_arcs(v);
    }

    pub(crate) fn clear_arcs(&mut self, v: VId) {
        let x = &mut self.ev.vertices[v];
        x.set_index(None);
        for a in std::mem::take(&mut x.arcs) {
            self.ev.unifier().discard(a);
        }
    }

    pub(crate) fn get_arc(&mut self, v: VId, label: Label, arc: ArcType) -> (VId, bool) {
        if let Some(a) = self.ev.vertices.arc_raw(v, label) {
            if label.is_let() {
                self.ev.vertices[a].set_multi_let(true);
            }
            self.update_arc_type(a, arc);
            return (a, false);
        }
        let x = &self.ev.vertices[v];
        let mut a = Vertex::new(v, label, arc);
        a.set_non_rooted(x.dynamic() || x.non_rooted());
        a.set_anonymous(x.anonymous() || x.label.is_let());
        if self.ev.vertices.state(v).frozen.any(Cond::FIELD_SET) {
            let e = self.ev.errf(
                "adding field {} not allowed as field set was already referenced",
                vec![Arg::Label(label)],
            );
            self.ev.reporter().add_error(e);
            a.arc = ArcType::NotPresent;
        }
        let a = self.ev.new_vertex(a);
        self.ev.vertices.push_arc(v, a);
        self.ev.unknown_values().inherit_writes(a);
        (a, true)
    }

    pub(crate) fn update_arc_type(&mut self, a: VId, t: ArcType) {
        let x = &self.ev.vertices[a];
        if x.arc == ArcType::Pending
            && x.state.is_some()
            && self.ev.vertices.state(a).frozen.has(Cond::ARC_TYPE)
        {
            let (parent, label, pos) = (x.parent, x.label, self.ev.reg.src);
            let code = self.ev.resolver().field_error_code(parent, label);
            let m =
                self.ev
                    .message_at(pos, "cyclic reference to field {}", vec![Arg::Label(label)]);
            let e = self.ev.reporter().error_at(code, m, parent);
            self.ev.reporter().add_error(e);
            return;
        }
        if t >= x.arc || x.arc == ArcType::NotPresent {
            return;
        }
        let parent = x.parent;
        if parent.is_some()
            && self.ev.vertices[parent].arc == ArcType::Pending
            && self.ev.vertices.has_state(parent)
        {
            // Unsharing only schedules tasks, so it can't be suspended here.
            let _ = self.ev.unifier().unshare(parent);
        }
        self.ev.vertices[a].arc = t;
    }

    /// Returns the conjunct of a vertex that has the same item in the same frame.
    fn find_conjunct(&mut self, v: VId, c: &Conjunct) -> Option<Conjunct> {
        let conjuncts = &self.ev.vertices[v].conjuncts;
        let key = self.conjunct_key(c)?;
        if conjuncts.len() <= MAX_LINEAR {
            self.ev
                .count_looks(v, 4 * self.ev.vertices[v].conjuncts.len());
            let same = |x: &&Conjunct| self.conjunct_key(x) == Some(key);
            return self.ev.vertices[v].conjuncts.iter().find(same).copied();
        }
        self.ev.count_looks(v, 4);
        let mut index = self.ev.vertices[v].take_conjunct_index();
        let conjuncts = &self.ev.vertices[v].conjuncts;
        for (i, c) in conjuncts.iter().enumerate().skip(index.known_conjuncts) {
            if let Some(key) = self.conjunct_key(c) {
                index.conjuncts.entry(key).or_insert(i);
            }
        }
        index.known_conjuncts = conjuncts.len();
        let found = index.conjuncts.get(&key).map(|i| conjuncts[*i]);
        self.ev.vertices[v].set_conjunct_index(index);
        found
    }

    /// Returns the identity of a conjunct, or `None` if it is not equal to any other.
    fn conjunct_key(&self, c: &Conjunct) -> Option<ConjunctKey> {
        let unset = matches!(c.item, Item::Val(val) if val.is_unset());
        let Env { up, vertex, .. } = self.ev.frames[c.env];
        (!unset).then_some((c.item, up, vertex))
    }

    fn add_to_arc(
        &mut self,
        a: VId,
        c: Conjunct,
        info: CloseInfo,
        arc: ArcType,
        check: bool,
    ) -> R<bool> {
        if self.ev.vertices[a].status == Status::Finalized || self.ev.is_over() {
            return Ok(false);
        }
        let old = check.then(|| self.find_conjunct(a, &c)).flatten();
        if old.is_some() || arc == ArcType::Pending || self.ev.vertices[a].arc == ArcType::Pending {
            self.ev.scheduler().create_state(a);
        } else if !self.ev.vertices.has_state(a) {
            self.ev.vertices.inherit_closedness(a);
            self.update_arc_type(a, arc);
            self.ev.vertices[a].conjuncts.push(c);
            return Ok(true);
        }
        self.mark_non_cyclic(a, info);
        self.update_arc_type(a, arc);
        match old {
            None => self.ev.vertices[a].conjuncts.push(c),
            Some(old) if old.info.def != 0 => {
                self.ev
                    .closedness()
                    .replace_group(a, info.def, old.info.def)
            }
            Some(_) => {}
        }
        if self.ev.vertices.state(a).initialized {
            self.schedule_conjunct(a, c, info)?;
        }
        let mut i = 0;
        while let Some(r) = self.ev.vertices.state(a).notify.get(i).copied() {
            i += 1;
            if self.ev.vertices.has_state(r.vertex)
                && self.ev.vertices[r.vertex].status != Status::Finalized
            {
                if !self.ev.vertices.state(r.vertex).initialized {
                    self.ev.scheduler().start(r.vertex)?;
                }
                self.schedule_conjunct(r.vertex, c, r.info)?;
            }
        }
        Ok(old.is_none())
    }

    pub(crate) fn insert_arc(
        &mut self,
        v: VId,
        label: Label,
        arc: ArcType,
        c: Conjunct,
        info: CloseInfo,
        check: bool,
    ) -> R<VId> {
        let (a, _) = self.get_arc(v, label, arc);
        let saved = std::mem::replace(&mut self.ev.reg.vertex, a);
        let r = self.insert_into(v, a, arc, c, info, check);
        self.ev.reg.vertex = saved;
        r?;
        self.ev.unknown_values().note_field(v, a, &c)?;
        Ok(a)
    }

    fn insert_into(
        &mut self,
        v: VId,
        a: VId,
        arc: ArcType,
        c: Conjunct,
        info: CloseInfo,
        check: bool,
    ) -> R<()> {
        if !self.add_to_arc(a, c, info, arc, check)? {
            return Ok(());
        }
        let label = self.ev.vertices[a].label;
        let mut i = 0;
        while let Some(p) = self.ev.vertices[v].patterns().get(i).cloned() {
            i += 1;
            self.ev.count_looks(a, 4);
            if self.matches_pattern(p.pattern, label)? {
                for c in self.ev.vertices[p.constraint].conjuncts.clone() {
                    self.add_constraint(a, arc, c, check)?;
                }
            }
        }
        Ok(())
    }

    fn add_constraint(&mut self, a: VId, arc: ArcType, mut c: Conjunct, check: bool) -> R<()> {
        let label = self.ev.vertices[a].label;
        let env = self.ev.frames[c.env];
        c.env = self.ev.push_env(Env { label, ..env });
        self.add_to_arc(a, c, c.info, arc, check).map(|_| ())
    }

    pub(crate) fn insert_pattern(&mut self, v: VId, pattern: Val, c: Conjunct) -> R<()> {
        if !self.insert_constraint(v, pattern, c)? {
            return Ok(());
        }
        let mut i = 0;
        while let Some(a) = self.ev.vertices[v].arcs.get(i).copied() {
            i += 1;
            let (label, arc) = (self.ev.vertices[a].label, self.ev.vertices[a].arc);
            self.ev.count_looks(a, 4);
            if arc != ArcType::Pending && self.matches_pattern(pattern, label)? {
                self.add_constraint(a, arc, c, true)?;
            }
        }
        Ok(())
    }

    fn insert_constraint(&mut self, v: VId, pattern: Val, c: Conjunct) -> R<bool> {
        let mut found = VId::NONE;
        for p in self.ev.vertices[v].patterns().to_vec() {
            if self.ev.expressions().equal(p.pattern, pattern, 0)? {
                found = p.constraint;
                break;
            }
        }
        if found.is_some() {
            if let Some(old) = self.find_conjunct(found, &c) {
                self.ev
                    .closedness()
                    .replace_group(v, c.info.def, old.info.def);
                return Ok(false);
            }
        } else {
            let mut x = Vertex::new(VId::NONE, Label::NONE, ArcType::Member);
            x.set_is_pattern(true);
            found = self.ev.new_vertex(x);
            let constraint = found;
            let p = Pattern {
                pattern,
                constraint,
            };
            self.ev.vertices[v].patterns_mut().push(p);
        }
        self.ev.vertices[found].conjuncts.push(c);
        Ok(true)
    }

    pub(crate) fn matches_pattern(&mut self, pattern: Val, label: Label) -> R<bool> {
        if pattern.is_unset() || !label.is_regular() {
            return Ok(false);
        }
        if let Data::Vertex(p) = pattern.data {
            self.ev
                .unifier()
                .unify(p, Flags::new(Cond::SCALAR, Mode::Finalize))?;
        }
        let pattern = self.ev.view().unwrap(pattern);
        let k = if label.is_string() {
            Kind::STRING
        } else {
            Kind::INT
        };
        if let Some(e) = pattern.err() {
            if !k.meets(self.ev.kind(pattern)) && e != crate::eval::model::error::ErrId::CYCLE {
                return Ok(false);
            }
        } else if !k.meets(self.ev.kind(pattern)) {
            return Ok(false);
        }
        match pattern.data {
            Data::Err(_) => {
                self.ev
                    .add_errf(Code::Eval, pattern.pos, "cyclic pattern constraint", vec![]);
                Ok(false)
            }
            Data::Kind(x) => Ok(k.within(x)),
            Data::Bound(b) => {
                let b = self.ev.bound(b);
                self.label_in_bound(b, label)
            }
            Data::Int(_) | Data::Num(_) => {
                let i = self.ev.number(pattern).and_then(|n| n.value.to_i64());
                Ok(label.is_int() && i == Some(label.index() as i64))
            }
            Data::Str(s) => Ok(label.is_string() && label.name() == s),
            Data::Conj(c) => {
                for p in self.ev.conjunction(c).to_vec() {
                    if !self.matches_pattern(p, label)? {
                        return Ok(false);
                    }
                }
                Ok(true)
            }
            Data::Disj(d) => {
                for p in self.ev.disjunction(d).values.clone() {
                    if self.matches_pattern(p, label)? {
                        return Ok(true);
                    }
                }
                Ok(false)
            }
            _ => {
                let label = self.ev.label_value(label);
                let items = [Item::Val(pattern), Item::Val(label)];
                let (env, info) = (self.ev.reg.env, self.ev.reg.info);
                let n = self.inline_vertex(items.map(|item| Conjunct { item, env, info }));
                self.ev.unifier().finalize_inner(n)?;
                Ok(!self.ev.vertices.is_err(n))
            }
        }
    }

    fn label_in_bound(&mut self, b: Bound, label: Label) -> R<bool> {
        let kind = self.ev.view().bound_kind(b);
        let fits = match kind {
            Kind::STRING => label.is_string(),
            Kind::NUMBER => label.is_int(),
            _ => true,
        };
        if !fits {
            return Ok(false);
        }
        let value = self.ev.label_value(label);
        if matches!(b.op, Op::Match | Op::NotMatch) && self.ev.str(b.value).is_some() {
            let saved = self.ev.reporter().take_err();
            let r = self.ev.expressions().binary_values(
                crate::syntax::source::Pos::NONE,
                b.op,
                value,
                b.value,
            )?;
            let failed = r.err().unwrap_or_else(|| self.ev.reporter().take_err());
            self.ev.reg.errs = self.ev.reporter().combine(saved, failed);
            return Ok(r.data == Data::Bool(true));
        }
        match self.ev.view().scalar_op(b.op, value, b.value) {
            Some(r) => Ok(r),
            None => Ok(b.op == Op::NotEqual),
        }
    }

    pub(crate) fn inline_vertex(&mut self, conjuncts: impl IntoIterator<Item = Conjunct>) -> VId {
        let mut x = Vertex::new(VId::NONE, Label::NONE, ArcType::Member);
        x.set_dynamic(true);
        x.conjuncts = conjuncts.into_iter().collect();
        x.set_anonymous(self.ev.reg.detached > 0);
        let v = self.ev.new_vertex(x);
        if let Some(t) = self.ev.tasks.current() {
            let owner = self.ev.tasks[t].node;
            if self.ev.vertices.has_state(owner) {
                self.ev
                    .vertices
                    .if_unfinished(owner, |state| state.temporaries.push(v));
            }
        }
        v
    }

    pub(super) fn mark_non_cyclic(&mut self, v: VId, info: CloseInfo) {
        if info.cycle <= Cyclic::Optional {
            self.ev
                .vertices
                .if_unfinished(v, |state| state.has_non_cyclic = true);
        }
    }
}
