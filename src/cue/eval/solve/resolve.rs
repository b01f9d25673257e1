//! Resolves references, selectors and indices to vertices.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

mod lookup;

use crate::eval::Evaluator;
use crate::eval::library::R;
use crate::eval::model::error::{Arg, ErrId};
use crate::eval::model::kind::{ArcType, Code, Kind};
use crate::eval::model::label::Label;
use crate::eval::model::program::{Expr, XId};
use crate::eval::model::state::{Cond, Flags, Mode};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Conjunct, Item, VId, Vertex};
use crate::eval::store::caches::LetEntry;
use crate::syntax::source::Pos;
use crate::syntax::tree;

/// Resolves references to vertices.
pub(crate) struct Resolver<'e> {
    ev: &'e mut Evaluator,
}

impl Evaluator {
    pub(crate) fn resolver(&mut self) -> Resolver<'_> {
        Resolver { ev: self }
    }
}

impl Resolver<'_> {
    /// Returns the target of a reference. If there is none, it returns 0 and may record an error.
    pub(crate) fn resolve(&mut self, x: XId, flags: Flags) -> R<VId> {
        let v = self.resolve_reference(x, flags)?;
        self.ev.refresher().note_read(v);
        Ok(v)
    }

    #[inline]
    fn resolve_reference(&mut self, x: XId, flags: Flags) -> R<VId> {
        match self.ev.program.expr(x) {
            Expr::Field {
                up,
                label,
                optional,
            } => {
                let v = self.frame_vertex(up)?;
                let pos = self.ev.program.pos(x);
                let saved = self.ev.reporter().take_err();
                let r = self.lookup_field(v, pos, label, flags)?;
                let first = self.ev.reg.errs;
                self.ev.reg.errs = self.ev.reporter().combine(first, saved);
                Ok(self.maybe_skip(optional, r))
            }
            Expr::ValueRef { up: 0, .. } => Ok(self.ev.reg.vertex),
            Expr::ValueRef { up, .. } => self.frame_vertex(up - 1),
            Expr::DynamicRef { up, label, .. } => self.resolve_dynamic(x, up, label, flags),
            Expr::Let { up, label } => self.resolve_let(x, up, label, flags),
            Expr::Import(i, _) => Ok(self.resolve_import(x, i)),
            Expr::Selector {
                x: y,
                sel,
                pos,
                optional,
            } => {
                let v = self.container(x, y, sel.is_regular())?;
                self.select(v, pos, sel, optional, flags)
            }
            Expr::Index {
                x: y,
                index,
                optional,
            } => {
                let v = self.container(x, y, true)?;
                let i = self.ev.expressions().eval_value(index, Flags::SCALAR)?;
                if v == VId::EMPTY {
                    return Ok(v);
                }
                let label = self.ev.expressions().label_of(index, i);
                if self.ev.has_err() {
                    return Ok(VId::NONE);
                }
                let pos = self.written_index(x).unwrap_or(self.ev.program.pos(index));
                let r = self.lookup_field(v, pos, label, flags)?;
                Ok(self.maybe_skip(optional, r))
            }
            _ => Ok(VId::NONE),
        }
    }

    /// Returns the position of the index of an expression, including its parentheses.
    fn written_index(&self, x: XId) -> Option<Pos> {
        let (source, node) = self.ev.program.origin(x)?;
        match source.tree.expr(node) {
            tree::Expr::Index(_, index, _) => Some(source.tree.pos(index)),
            _ => None,
        }
    }

    fn select(&mut self, v: VId, pos: Pos, sel: Label, optional: bool, flags: Flags) -> R<VId> {
        if v == VId::EMPTY {
            return Ok(v);
        }
        let saved = self.ev.reporter().take_err();
        let r = self.lookup_field(v, pos, sel, flags)?;
        let first = self.ev.reg.errs;
        self.ev.reg.errs = self.ev.reporter().combine(first, saved);
        Ok(self.maybe_skip(optional, r))
    }

    fn frame_vertex(&mut self, up: u32) -> R<VId> {
        let env = self.ev.frames.outer(self.ev.reg.env, up);
        let v = self.ev.frames[env].vertex;
        self.ev
            .unifier()
            .unify(v, Flags::new(Cond::ALL, Mode::Ignore))?;
        Ok(v)
    }

    fn maybe_skip(&mut self, optional: bool, arc: VId) -> VId {
        if arc.is_some() || !optional || !self.ev.errors.incomplete(self.ev.reg.errs) {
            return arc;
        }
        let mut v = self.ev.reg.vertex;
        while v.is_some() {
            if self.ev.vertices.has_state(v) && self.ev.vertices.state(v).try_body.is_some() {
                let body = self.ev.vertices.state(v).try_body;
                if self.ev.is_unknown(self.ev.reg.errs) {
                    let unknown = self.ev.reg.errs;
                    self.ev.unknown_values().note_waiting_check(body, unknown);
                } else {
                    self.ev
                        .vertices
                        .if_unfinished(body, |state| state.try_failed = true);
                }
                break;
            }
            v = self.ev.vertices[v].parent;
        }
        arc
    }

    fn resolve_dynamic(&mut self, x: XId, up: u32, label: XId, flags: Flags) -> R<VId> {
        let env = self.ev.frames.outer(self.ev.reg.env, up);
        let saved = self.ev.reg;
        self.ev.reg.env = env;
        self.ev.reg.errs = ErrId::NONE;
        let v = self.ev.expressions().eval_value(label, Flags::SCALAR)?;
        self.ev.reg.env = saved.env;
        self.ev.reg.errs = saved.errs;
        self.ev.reg.src = saved.src;
        if let Some(unknown) = v.err().filter(|e| self.ev.is_unknown(*e)) {
            self.ev.reporter().add_error(unknown);
        }
        let f = self.ev.expressions().label_of(label, v);
        let pos = self.ev.program.pos(x);
        let owner = self.ev.frames[env].vertex;
        if f == Label::NONE {
            return Ok(VId::NONE);
        }
        self.lookup_field(owner, pos, f, flags)
    }

    fn resolve_let(&mut self, x: XId, up: u32, label: Label, flags: Flags) -> R<VId> {
        let env = self.ev.frames.outer(self.ev.reg.env, up);
        let owner = self.ev.frames[env].vertex;
        let pos = self.ev.program.pos(x);
        let arc = self.lookup_field(owner, pos, label, flags)?;
        if !arc.is_some() {
            return Ok(arc);
        }
        let e = self.ev.vertices.bottom(arc);
        let state = self.ev.scheduler().start(arc)?;
        if !self.ev.vertices[arc].multi_let() && (!e.is_some() && !state || e == ErrId::CYCLE) {
            return Ok(arc);
        }
        let Some(c) = self.ev.vertices[arc].conjuncts.first().copied() else {
            return Ok(arc);
        };
        let expr = self.ev.program.conjunct_expr(&c);
        if !expr.is_some() {
            return Ok(arc);
        }
        let key = (env, expr, arc);
        let found = self.ev.caches.lets.get(&key).copied();
        if let Some(entry) = found {
            let cyclic = self
                .ev
                .vertices
                .is_cycle(self.ev.vertices[entry.vertex].base);
            let open =
                self.ev.vertices[arc].status != crate::eval::model::vertex::Status::Finalized;
            if !(cyclic && open && !entry.recomputed) {
                return Ok(entry.vertex);
            }
        }
        let mut v = Vertex::new(self.ev.vertices[arc].parent, label, ArcType::Member);
        v.set_dynamic(e.is_some() && self.ev.errors.code(e) == Code::Structural);
        v.conjuncts.push(Conjunct {
            item: Item::Expr(expr),
            env,
            info: c.info,
        });
        let vertex = self.ev.new_vertex(v);
        self.ev.caches.lets.insert(
            key,
            LetEntry {
                vertex,
                recomputed: found.is_some(),
            },
        );
        Ok(vertex)
    }

    /// Returns the struct or list that a selector or index applies to.
    fn container(&mut self, orig: XId, x: XId, scalar: bool) -> R<VId> {
        let saved = self.ev.reg.info.from_def;
        if !self.ev.program.is_reference(x) {
            self.ev.reg.info.from_def = false;
        }
        let r = self
            .ev
            .nested(|e| e.resolver().container_inner(orig, x, scalar));
        self.ev.reg.info.from_def = saved;
        r
    }

    fn container_inner(&mut self, orig: XId, x: XId, scalar: bool) -> R<VId> {
        let v = self.unified(x, Flags::new(Cond::NEED_FIELD_SET, Mode::Yield))?;
        let pos = self.ev.program.pos(x);
        let Some((mut val, node)) = self.look_into(v, scalar)? else {
            return Ok(VId::EMPTY);
        };
        if let Some(n) = node
            && !self.ev.vertices.is_cycle(self.ev.vertices[n].base)
        {
            val = self.ev.value(n);
        }
        match val.data {
            Data::Unset => {
                let args = vec![Arg::Expr(orig), Arg::Expr(x)];
                self.ev.add_errf(
                    Code::Incomplete,
                    pos,
                    "{} undefined ({} is incomplete)",
                    args,
                );
                Ok(VId::EMPTY)
            }
            Data::Err(e) => {
                if let Data::Vertex(n) = v.data
                    && self.ev.partial
                    && self.ev.errors.incomplete(e)
                    && self.ev.tracer().selects_decided(orig, n)?
                {
                    return Ok(n);
                }
                self.ev.reporter().add_error(e);
                Ok(VId::EMPTY)
            }
            Data::Vertex(w) => {
                if self.ev.vertices[w].non_rooted() {
                    self.ev.unifier().complete_arcs_only(w)?;
                }
                Ok(node.unwrap_or(w))
            }
            _ => {
                let kind = self.ev.kind(val);
                if kind.meets(Kind::STRUCT) {
                    let args = vec![Arg::Expr(orig), Arg::Expr(x), Arg::Kind(kind)];
                    let template = "{} undefined as {} is incomplete (type {})";
                    self.ev.add_errf(Code::Incomplete, pos, template, args);
                    return Ok(VId::EMPTY);
                }
                if node.is_none() {
                    let args = vec![Arg::Source(x), Arg::Kind(kind)];
                    let template = "invalid operand {} (found {}, want list or struct)";
                    self.ev.add_errf(Code::Eval, pos, template, args);
                    return Ok(VId::EMPTY);
                }
                Ok(node.unwrap_or(VId::EMPTY))
            }
        }
    }

    /// Selects the default of a value, and returns it with its vertex. Returns `None` after an
    /// error.
    fn look_into(&mut self, v: Val, scalar: bool) -> R<Option<(Val, Option<VId>)>> {
        let (mut v, ok) = self.ev.expressions().default_of(v)?;
        if !ok {
            return Ok(None);
        }
        if scalar {
            let w = self.ev.view().unwrap(v);
            if !self.ev.vertices.is_cycle(w) {
                v = w;
            }
        }
        let node = match v.data {
            Data::Vertex(n) => Some(n),
            _ => None,
        };
        Ok(Some((v, node)))
    }

    /// Resolves or evaluates an expression, far enough that its fields are known.
    fn unified(&mut self, x: XId, flags: Flags) -> R<Val> {
        let src = std::mem::replace(&mut self.ev.reg.src, self.ev.program.pos(x));
        let outer = self.ev.reporter().take_err();
        let mut val = if self.ev.program.is_reference(x) {
            self.unified_reference(x, flags)?
        } else {
            match self.ev.program.expr(x) {
                Expr::Val(v) => v,
                _ => self.eval_plain(x, flags)?,
            }
        };
        let first = self.ev.reg.errs;
        self.ev.reg.errs = self.ev.reporter().combine(first, outer);
        val = self.ev.expressions().error_or_value(val);
        if let Some(e) = val.err() {
            let e = self.ev.reporter().position_cycle_error(e);
            self.ev.reporter().add_error(e);
        }
        if self.ev.has_err() {
            val = Val::bare(Data::Err(self.ev.reg.errs));
        }
        self.ev.reg.src = src;
        Ok(val)
    }

    fn eval_plain(&mut self, x: XId, flags: Flags) -> R<Val> {
        let info = self.ev.reg.info;
        let v = self.ev.expressions().eval(x, flags)?;
        self.ev.reg.info = info;
        Ok(v)
    }

    fn unified_reference(&mut self, x: XId, flags: Flags) -> R<Val> {
        let v = self.resolve(x, flags)?;
        if self.ev.has_err() || !v.is_some() {
            return Ok(Val::UNSET);
        }
        let v = self.ev.deref(v);
        if self.ev.scheduler().start(v)? {
            self.ev.vertices.hold(v);
            let r = self.process_container(v);
            self.ev.vertices.release_hold(v);
            r?;
        }
        Ok(Val::bare(Data::Vertex(v)))
    }

    fn process_container(&mut self, v: VId) -> R<()> {
        if self.ev.reg.info.cycle != crate::eval::model::vertex::Cyclic::Yes {
            self.ev
                .vertices
                .if_unfinished(v, |state| state.has_non_cycle = true);
        }
        let needs = Cond::ARC_TYPE.or(Cond::FIELD_SET);
        self.ev.scheduler().process(v, needs, Mode::Yield)?;
        if !self.ev.vertices.state(v).disjuncts.is_empty()
            || !self.ev.vertices.state(v).cheap_disjunction.is_unset()
        {
            self.ev.unifier().unify(v, Flags::new(needs, Mode::Yield))?;
        }
        Ok(())
    }

    /// Returns the source of a loop, or the empty vertex after an error.
    pub(super) fn loop_source(&mut self, x: XId) -> R<VId> {
        let needs = Cond::NEED_FIELD_SET;
        self.ev.reg.detached += 1;
        let v = self.unified(x, Flags::new(needs, Mode::Attempt));
        self.ev.reg.detached -= 1;
        let v = v?;
        if let Data::Vertex(n) = v.data {
            self.ev
                .unifier()
                .unify(n, Flags::new(needs, Mode::Finalize).typos())?;
            let chosen = self.ev.chosen(n);
            let unknown = self.ev.unknown_value(n, None);
            if let Some(unknown) =
                unknown.or_else(|| self.ev.unknown_values().unknown_shape(chosen, None))
            {
                self.ev.reporter().add_error(unknown);
                return Ok(VId::EMPTY);
            }
        }
        let pos = self.ev.program.pos(x);
        let Some((mut val, node)) = self.look_into(v, true)? else {
            return Ok(VId::EMPTY);
        };
        if let Some(n) = node
            && !self.ev.vertices.is_cycle(self.ev.vertices[n].base)
        {
            val = self.ev.value(n);
        }
        let kind = self.ev.kind(val);
        match val.data {
            Data::Unset => {
                self.ev.add_errf(
                    Code::Incomplete,
                    pos,
                    "cannot range over {} (incomplete)",
                    vec![Arg::Expr(x)],
                );
                return Ok(VId::EMPTY);
            }
            Data::Err(e) => {
                self.ev.reporter().add_error(e);
                return Ok(VId::EMPTY);
            }
            Data::Vertex(_) => {}
            _ if !kind.meets(Kind::COMPOSITE) && node.is_none() => {
                let template = "cannot range over {} (found {}, want list or struct)";
                self.ev.add_errf(
                    Code::Eval,
                    pos,
                    template,
                    vec![Arg::Source(x), Arg::Kind(kind)],
                );
                return Ok(VId::EMPTY);
            }
            _ => {}
        }
        let mixed = kind.meets(Kind::COMPOSITE) && kind != Kind::STRUCT && kind != Kind::LIST;
        if mixed || !matches!(val.data, Data::Vertex(_)) {
            let template = "cannot range over {} (incomplete type {})";
            self.ev.add_errf(
                Code::Incomplete,
                pos,
                template,
                vec![Arg::Expr(x), Arg::Kind(kind)],
            );
            return Ok(VId::EMPTY);
        }
        Ok(node.unwrap_or(VId::EMPTY))
    }

    fn resolve_import(&mut self, x: XId, i: u32) -> VId {
        let import = self.ev.program.imports[i as usize].clone();
        let v = match import.package {
            Some(p) => self.ev.loader().package_root(p),
            None => self.ev.loader().standard_package(&import.path),
        };
        if !v.is_some() {
            let pos = self.ev.program.pos(x);
            let path = Arg::Text(format!("{:?}", import.path).into());
            self.ev
                .add_errf(Code::Eval, pos, "cannot find package {}", vec![path]);
        }
        v
    }
}
