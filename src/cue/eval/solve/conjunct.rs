//! Inserts a conjunct into a vertex: at once if it is a literal, or else by scheduling a task.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

mod arcs;
mod bounds;
mod insert;

use crate::eval::Evaluator;
use crate::eval::library::R;
use crate::eval::model::kind::{ArcType, Kind};
use crate::eval::model::program::{DId, Decl, Expr, Op, SId, XId};
use crate::eval::model::state::{
    Alternative, CyclicConjunct, DefaultMode, HAS_ELLIPSIS, HAS_STRUCT, KindOrigin,
    PendingDisjunction, ReqKind, Run, Subject,
};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{CloseInfo, Conjunct, Cyclic, Env, EnvId, Item, Status, VId};

/// The cost of inserting a conjunct, in looks.
const SCHEDULE_LOOKS: usize = 16;

/// Inserts conjuncts, fields and values into a vertex.
pub(crate) struct Inserter<'e> {
    ev: &'e mut Evaluator,
}

impl Evaluator {
    pub(crate) fn inserter(&mut self) -> Inserter<'_> {
        Inserter { ev: self }
    }
}

impl Inserter<'_> {
    pub(super) fn schedule_conjuncts(&mut self, v: VId) -> R<()> {
        self.ev.budget.begun += 1;
        self.ev
            .vertices
            .if_unfinished(v, |state| state.initialized = true);
        self.ev.vertices[v].base = Val::CYCLE;
        let saved = std::mem::replace(&mut self.ev.reg.vertex, v);
        let mut i = 0;
        // Conjuncts that are added in the meantime schedule themselves.
        let count = self.ev.vertices[v].conjuncts.len();
        let mut result = Ok(());
        while i < count && result.is_ok() {
            let c = self.ev.vertices[v].conjuncts[i];
            let mut info = c.info;
            if self.ev.reg.info.cycle == Cyclic::Yes {
                info.cycle = Cyclic::Yes;
                info.refs = self.ev.reg.info.refs;
            }
            result = self.schedule_conjunct(v, c, info);
            i += 1;
        }
        self.ev.reg.vertex = saved;
        result
    }

    pub(super) fn schedule_conjunct(&mut self, v: VId, c: Conjunct, info: CloseInfo) -> R<()> {
        self.ev.count_looks(v, SCHEDULE_LOOKS);
        if self.ev.is_over() {
            return Ok(());
        }
        self.ev.nested(|e| e.inserter().schedule_item(v, c, info))
    }

    fn schedule_item(&mut self, v: VId, mut c: Conjunct, mut info: CloseInfo) -> R<()> {
        if c.info.from_def {
            self.ev.vertices[v].set_closed_recursive(true);
        }
        self.mark_non_cyclic(v, info);
        let x = match c.item {
            Item::Val(val) => return self.schedule_value(v, c, val, info),
            Item::Expr(x) => x,
            Item::Decl(d) => self.ev.program.decl_value(d),
        };
        match self.ev.program.expr(x) {
            Expr::Val(val) => self.schedule_value(v, c, val, info),
            Expr::Open(y) => {
                c.item = Item::Expr(y);
                c.info.opened = true;
                info.opened = true;
                self.schedule_conjunct(v, c, info)
            }
            Expr::Binary(Op::And, a, b) => self.schedule_and(v, c.env, x, a, b, info),
            Expr::Struct(s) => {
                self.ev.unifier().unshare(v)?;
                self.schedule_struct(v, c.env, s, info)
            }
            Expr::List(_) => {
                self.ev.unifier().unshare(v)?;
                self.ev.cycles().update_cyclic(v, info)?;
                let env = self.ev.new_env(c.env, v);
                self.update_type(v, Kind::LIST, KindOrigin::Expr(x), info);
                self.ev
                    .scheduler()
                    .schedule(v, Run::List, env, Subject::Expr(x), info)?;
                Ok(())
            }
            Expr::Disjunction(items, marked) => {
                self.ev.unifier().unshare(v)?;
                let list = self.ev.program.disjunct_list(items);
                let alternatives = list
                    .iter()
                    .map(|(x, d)| Alternative::new(Item::Expr(*x), marked, *d));
                let alternatives = alternatives.collect();
                self.schedule_disjunction(v, c.env, info, alternatives)?;
                self.ev.closedness().add_evidence(v, info, 0);
                Ok(())
            }
            Expr::Field { .. }
            | Expr::ValueRef { .. }
            | Expr::DynamicRef { .. }
            | Expr::Let { .. }
            | Expr::Import(..)
            | Expr::Selector { .. }
            | Expr::Index { .. } => self.add_task(v, Run::Resolver, c, info),
            e => {
                self.ev.unifier().unshare(v)?;
                if self.waits_in_cycle(v, e, info) {
                    if let Some(n) = self.ev.vertices.state_mut(v) {
                        n.has_ancestor_cycle = true;
                        let arc = VId::NONE;
                        n.cyclic_conjuncts.push(CyclicConjunct { conjunct: c, arc });
                    }
                    return Ok(());
                }
                self.add_task(v, Run::Expr, c, info)
            }
        }
    }

    /// Schedules the task that evaluates a conjunct.
    fn add_task(&mut self, v: VId, run: Run, c: Conjunct, info: CloseInfo) -> R<()> {
        let subject = self.subject(c.item);
        self.ev.scheduler().schedule(v, run, c.env, subject, info)?;
        Ok(())
    }

    /// Returns true if an expression is a call that would only repeat a structural cycle.
    fn waits_in_cycle(&self, v: VId, e: Expr, info: CloseInfo) -> bool {
        let n = self.ev.vertices.state(v);
        let Expr::Call(_, args) = e else { return false };
        info.cycle == Cyclic::Yes
            && !n.has_non_cycle
            && !n.has_non_cyclic
            && self
                .ev
                .program
                .arg_list(args)
                .iter()
                .any(|a| self.has_reference(*a))
    }

    fn schedule_and(
        &mut self,
        v: VId,
        env: EnvId,
        x: XId,
        a: XId,
        b: XId,
        mut info: CloseInfo,
    ) -> R<()> {
        if info.opened {
            info.opened = false;
            info.conjunct_opened = true;
            info.from_embed = true;
            let pos = self.ev.program.pos(x);
            info = self
                .ev
                .closedness()
                .new_requirement(v, pos, info, ReqKind::Embedding);
        }
        for item in [Item::Expr(a), Item::Expr(b)] {
            self.schedule_conjunct(v, Conjunct { item, env, info }, info)?;
        }
        Ok(())
    }

    fn subject(&self, item: Item) -> Subject {
        match item {
            Item::Expr(x) => Subject::Expr(x),
            Item::Decl(d) => Subject::Expr(self.ev.program.decl_value(d)),
            Item::Val(_) => Subject::None,
        }
    }

    fn schedule_value(&mut self, v: VId, c: Conjunct, val: Val, info: CloseInfo) -> R<()> {
        let Data::Vertex(x) = val.data else {
            // An answer contains a literal unknown for a value that the provider does not know yet.
            if let Some(unknown) = val.err().filter(|e| self.ev.is_unknown(*e)) {
                self.ev.unifier().unshare(v)?;
                self.ev.unknown_values().note_unknown_value(v, unknown);
                return Ok(());
            }
            return self.insert_value(v, c.env, val, info);
        };
        if self.ev.vertices.is_data(x) {
            self.ev.unifier().unshare(v)?;
            return self.insert_value(v, c.env, val, info);
        }
        let mut info = info;
        if self.ev.vertices[x].closed_here() {
            self.ev.vertices[v].set_closed_here(true);
            let pos = self.ev.vertices.pos_of(val);
            info = self.ev.closedness().add_resolver(v, pos, x, info, false);
        }
        self.schedule_vertex_conjuncts(v, c, x, info)
    }

    fn schedule_disjunction(
        &mut self,
        v: VId,
        env: EnvId,
        mut info: CloseInfo,
        alternatives: Vec<Alternative>,
    ) -> R<()> {
        info.set_optional();
        if self.ev.vertices.state(v).disjunctions.is_empty() {
            self.ev.scheduler().schedule(
                v,
                Run::Disjunctions,
                EnvId::NONE,
                Subject::None,
                CloseInfo::default(),
            )?;
        }
        if let Some(n) = self.ev.vertices.state_mut(v) {
            n.disjunctions.push(PendingDisjunction {
                env,
                info,
                alternatives,
            });
            n.has_disjunction = true;
        }
        Ok(())
    }

    /// Returns true if evaluating an expression may resolve a reference.
    fn has_reference(&self, x: XId) -> bool {
        match self.ev.program.expr(x) {
            Expr::Val(_) => false,
            Expr::Binary(_, a, b) => self.has_reference(a) || self.has_reference(b),
            Expr::Unary(_, a) => self.has_reference(a),
            Expr::Call(_, args) => self
                .ev
                .program
                .arg_list(args)
                .iter()
                .any(|a| self.has_reference(*a)),
            Expr::List(run) => self.ev.program.elem_list(run).iter().any(|e| match e {
                crate::eval::model::program::Elem::Expr(x) => self.has_reference(*x),
                _ => false,
            }),
            _ => true,
        }
    }

    fn run_of(&self, mut env: EnvId) -> u32 {
        while env.is_some() {
            let Env { up, run, .. } = self.ev.frames[env];
            if run != 0 {
                return run;
            }
            env = up;
        }
        0
    }

    fn schedule_struct(&mut self, v: VId, env: EnvId, s: SId, info: CloseInfo) -> R<()> {
        self.ev.cycles().update_cyclic(v, info)?;
        self.ev.closedness().add_evidence(v, info, HAS_STRUCT);
        let inner = self.ev.new_env(env, v);
        self.ev
            .vertices
            .if_unfinished(v, |state| state.has_struct = true);
        let run = self.run_of(env);
        self.ev.count_looks(v, 1);
        self.ev.vertices[v].add_literal(s, run);
        let lit = self.ev.program.struct_lit(s);
        let info = if lit.embeds {
            self.ev.closedness().split_struct(v, s, info)
        } else {
            info
        };
        let arcs = &mut self.ev.vertices[v].arcs;
        if arcs.capacity() == 0 {
            arcs.reserve_exact(lit.decls.len as usize);
        }
        let mut ellipsis = false;
        for i in lit.decls.range() {
            let d = self.ev.program.decl_lists[i];
            ellipsis |= self.ev.program.decl(d) == Decl::Ellipsis;
            self.schedule_decl(v, inner, s, d, info)?;
        }
        if ellipsis {
            self.ev.vertices[v].set_has_ellipsis(true);
            self.ev.closedness().add_evidence(v, info, HAS_ELLIPSIS);
        }
        if !lit.embeds {
            self.is_struct(v, s, info);
        }
        Ok(())
    }

    fn is_struct(&mut self, v: VId, s: SId, info: CloseInfo) {
        self.ev
            .vertices
            .if_unfinished(v, |state| state.a_struct = true);
        self.update_type(v, Kind::STRUCT, KindOrigin::Struct(s), info);
    }

    fn schedule_decl(&mut self, v: VId, env: EnvId, s: SId, d: DId, info: CloseInfo) -> R<()> {
        let field = |info| Conjunct {
            item: Item::Decl(d),
            env,
            info,
        };
        let mut sub = info;
        sub.from_embed = false;
        match self.ev.program.decl(d) {
            Decl::Field { label, arc, .. } => {
                if label.is_string() && arc == ArcType::Member {
                    self.is_struct(v, s, info);
                }
                if arc == ArcType::Optional {
                    sub.set_optional();
                }
                let a = self.insert_arc(v, label, arc, field(sub), sub, true)?;
                if let Some(unknown) = self.ev.unknown_values().withheld_by(d, a) {
                    let item = Item::Expr(unknown);
                    self.insert_arc(v, label, arc, Conjunct { item, ..field(sub) }, sub, true)?;
                }
            }
            Decl::Let { label, multi, .. } => {
                let a = self.insert_arc(v, label, ArcType::Member, field(sub), sub, true)?;
                let x = &mut self.ev.vertices[a];
                x.set_multi_let(x.multi_let() || multi);
            }
            Decl::Comprehension(c) => {
                let pos = self.ev.program.comprehension(c).pos;
                let info = self.ev.closedness().embed(v, None, pos, info);
                self.ev
                    .scheduler()
                    .schedule(v, Run::Comprehension, env, Subject::Comp(c), info)?;
            }
            Decl::Ellipsis => {}
            Decl::Dynamic { arc, .. } => {
                if arc == ArcType::Member {
                    self.is_struct(v, s, info);
                }
                self.ev
                    .scheduler()
                    .schedule(v, Run::Dynamic, env, Subject::Decl(d), sub)?;
            }
            Decl::Pattern { .. } => {
                sub.set_optional();
                self.ev
                    .scheduler()
                    .schedule(v, Run::Pattern, env, Subject::Decl(d), sub)?;
            }
            Decl::Embed(x) => {
                let pos = self.ev.program.pos(x);
                let info = self.ev.closedness().embed(v, Some(x), pos, info);
                self.schedule_conjunct(
                    v,
                    Conjunct {
                        item: Item::Expr(x),
                        env,
                        info,
                    },
                    info,
                )?;
            }
        }
        Ok(())
    }

    pub(super) fn schedule_vertex_conjuncts(
        &mut self,
        v: VId,
        c: Conjunct,
        arc: VId,
        mut info: CloseInfo,
    ) -> R<()> {
        let (open, label) = {
            let a = &self.ev.vertices[arc];
            (!a.closed_recursive() && !a.closed_here(), a.label)
        };
        if open && info.embed != 0 {
            info.from_def = false;
        }
        let opened = c.info.opened || c.info.conjunct_opened;
        if opened {
            self.ev.vertices.set_embed_closedness(v, arc);
        }
        if self.ev.vertices.same(v, arc) {
            if self.ev.vertices.state(v).shared {
                self.ev.vertices.add_shared(v, info);
            }
            return Ok(());
        }
        if self.ev.unifier().share_if_possible(v, c, arc, info) {
            self.ev.scheduler().start(arc)?;
            return Ok(());
        }
        let expr = self.ev.program.conjunct_expr(&c);
        let pos = match c.item {
            Item::Val(val) => self.ev.vertices.pos_of(val),
            _ => self.ev.program.pos(expr),
        };
        if self.is_definition_ref(expr) || label.is_definition() || info.top_def {
            if opened {
                self.ev
                    .vertices
                    .if_unfinished(v, |state| state.embed_closedness = 2);
            }
            self.ev
                .vertices
                .if_unfinished(v, |state| state.is_def = true);
            info.from_def = true;
            info.top_def = false;
            info = self.ev.closedness().add_resolver(v, pos, arc, info, false);
        } else {
            info = self.ev.closedness().add_resolver(v, pos, arc, info, true);
        }
        self.ev
            .count_looks(v, self.ev.vertices.state(v).arc_map.len());
        if self.ev.vertices.state(v).arc_map.contains(&arc) {
            return Ok(());
        }
        self.ev
            .vertices
            .if_unfinished(v, |state| state.arc_map.push(arc));
        self.copy_conjuncts(v, arc, info)
    }

    /// Schedules the conjuncts of `arc` in `v`, or its value where that is enough.
    fn copy_conjuncts(&mut self, v: VId, arc: VId, info: CloseInfo) -> R<()> {
        if self.ev.expects_answers() && self.ev.unknown_values().copy_unknowns(v, arc, info)? {
            return Ok(());
        }
        if self.ev.copies_scalars
            && let Some(value) = self.evaluated_scalar(arc)
        {
            self.ev.unifier().unshare(v)?;
            return self.insert_value(v, EnvId::NONE, value, info);
        }
        let parent = self.ev.vertices[arc].parent;
        let x = &self.ev.vertices[v];
        if parent.is_some() && (!x.non_rooted() || x.dynamic()) {
            let known = !self.ev.scheduler().start(parent)?
                || self
                    .ev
                    .vertices
                    .state(parent)
                    .meets(crate::eval::model::state::Cond::NEED_FIELD_CONJUNCTS);
            if self.ev.scheduler().create_state(arc) && !known {
                self.add_notify(arc, v, info);
            }
        }
        let mut i = 0;
        while let Some(c) = self.ev.vertices[arc].conjuncts.get(i).copied() {
            self.schedule_conjunct(v, c, info)?;
            i += 1;
        }
        if self.ev.scheduler().create_state(arc) {
            self.ev
                .vertices
                .if_unfinished(v, |state| state.to_complete = true);
        }
        Ok(())
    }

    /// Returns the value of a vertex that is evaluated, is a concrete scalar and has no fields.
    fn evaluated_scalar(&self, v: VId) -> Option<Val> {
        let x = &self.ev.vertices[self.ev.deref(v)];
        let is_final = x.status == Status::Finalized && x.arcs.is_empty();
        (is_final && self.ev.vertices.is_plain_scalar(x.base)).then_some(x.base)
    }

    fn add_notify(&mut self, arc: VId, v: VId, info: CloseInfo) {
        let n = self.ev.vertices.state(arc);
        if n.initialized && n.meets(crate::eval::model::state::Cond::ANCESTORS)
            || n.notify.iter().any(|r| r.vertex == v)
        {
            return;
        }
        self.ev.vertices.if_unfinished(arc, |state| {
            state
                .notify
                .push(crate::eval::model::state::Receiver { vertex: v, info })
        });
    }

    /// Returns true if the path of a reference contains a definition.
    fn is_definition_ref(&self, mut x: XId) -> bool {
        loop {
            match self.ev.program.expr(x) {
                Expr::Field { label, .. } => return label.is_definition(),
                Expr::Selector { sel, .. } if sel.is_definition() => return true,
                Expr::Selector { x: y, .. } | Expr::Index { x: y, .. } => x = y,
                _ => return false,
            }
        }
    }

    /// Narrows the kind of a vertex. Returns false if no kind is left.
    pub(super) fn update_type(
        &mut self,
        v: VId,
        k: Kind,
        src: KindOrigin,
        info: CloseInfo,
    ) -> bool {
        self.ev.closedness().add_evidence(v, info, 0);
        let n = self.ev.vertices.state(v);
        let kind = n.kind & k;
        if n.kind == Kind::BOTTOM || k == Kind::BOTTOM {
            return false;
        }
        if kind == Kind::BOTTOM {
            let old = (n.kind_src, n.kind, n.kind_group);
            self.ev.reporter().conflict(v, old, (src, k, info.def));
        }
        if let Some(n) = self.ev.vertices.state_mut(v) {
            if n.kind != kind || n.kind_src == KindOrigin::None {
                n.kind_src = src;
            }
            n.kind = kind;
            n.kind_group = info.def;
        }
        kind != Kind::BOTTOM
    }
}

impl CloseInfo {
    pub(crate) fn set_optional(&mut self) {
        if self.cycle == Cyclic::No {
            self.cycle = Cyclic::Optional;
        }
    }
}

impl Alternative {
    pub(crate) fn new(item: Item, has_defaults: bool, is_default: bool) -> Alternative {
        let mode = match (has_defaults, is_default) {
            (false, _) => DefaultMode::Maybe,
            (true, true) => DefaultMode::Is,
            (true, false) => DefaultMode::Not,
        };
        Alternative {
            item,
            mode,
            err: crate::eval::model::error::ErrId::NONE,
        }
    }
}
