//! Evaluates expressions to values.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

mod binary;
pub mod call;
mod convert;
mod data;
pub(crate) mod equal;
mod predeclared;
mod slice;

use crate::eval::Evaluator;
use crate::eval::library::{R, Yield};
use crate::eval::model::error::{Arg, ErrId};
use crate::eval::model::kind::{Code, Kind};
use crate::eval::model::label::Label;
use crate::eval::model::program::{Expr, Op, XId};
use crate::eval::model::state::{Cond, Flags, Mode};
use crate::eval::model::value::{Concreteness, Data, Val};
use crate::eval::model::vertex::{CloseInfo, Conjunct, Cyclic, Item, Status, VId};
use crate::eval::view::View;

/// Evaluates expressions to values.
pub(crate) struct Expressions<'e> {
    ev: &'e mut Evaluator,
}

impl Evaluator {
    pub(crate) fn expressions(&mut self) -> Expressions<'_> {
        Expressions { ev: self }
    }
}

impl Expressions<'_> {
    pub(crate) fn eval(&mut self, x: XId, flags: Flags) -> R<Val> {
        self.eval_info(x, flags).map(|(v, _)| v)
    }

    /// Replaces a vertex by its fatal error, or by the unknown that it reads as.
    pub(super) fn error_or_value(&mut self, mut val: Val) -> Val {
        if let Data::Vertex(v) = val.data {
            let e = self.ev.vertices.bottom(v);
            if e.is_some() && !self.ev.errors.incomplete(e) {
                val = Val::bare(Data::Err(e));
            }
            val = self.ev.unknown_values().or_unknown(val);
        }
        val
    }

    /// Evaluates an expression, and also returns the history of the references that it followed.
    pub(crate) fn eval_info(&mut self, x: XId, flags: Flags) -> R<(Val, CloseInfo)> {
        if let Expr::Val(v) = self.ev.program.expr(x)
            && v.err().is_none()
        {
            if self.ev.reg.errs.is_some() {
                return Ok((Val::bare(Data::Err(self.ev.reg.errs)), self.ev.reg.info));
            }
            return Ok((v, self.ev.reg.info));
        }
        let saved = (self.ev.reg.src, self.ev.reg.info);
        self.ev.reg.src = self.ev.program.pos(x);
        let outer = self.ev.reporter().take_err();
        let (mut val, info) = self.ev.nested(|e| e.expressions().eval_expr(x, flags))?;
        let first = self.ev.reg.errs;
        self.ev.reg.errs = self.ev.reporter().combine(first, outer);
        val = self.error_or_value(val);
        if let Some(e) = val.err() {
            let e = self.ev.reporter().position_cycle_error(e);
            if self.ev.reg.errs != e {
                self.ev.reporter().add_error(e);
            }
        }
        if self.ev.has_err() {
            val = Val::bare(Data::Err(self.ev.reg.errs));
        }
        (self.ev.reg.src, self.ev.reg.info) = saved;
        Ok((val, info))
    }

    fn eval_expr(&mut self, x: XId, flags: Flags) -> R<(Val, CloseInfo)> {
        match self.ev.program.expr(x) {
            Expr::Val(v) => Ok((v, self.ev.reg.info)),
            Expr::Open(y) => {
                let (v, mut info) = self.eval_info(y, flags)?;
                info.opened = true;
                Ok((v, info))
            }
            Expr::Field { .. }
            | Expr::ValueRef { .. }
            | Expr::DynamicRef { .. }
            | Expr::Let { .. }
            | Expr::Import(..)
            | Expr::Selector { .. }
            | Expr::Index { .. } => self.eval_reference(x, flags),
            _ => {
                let v = self.evaluate(x, flags)?;
                Ok((v, self.ev.reg.info))
            }
        }
    }

    fn evaluate(&mut self, x: XId, flags: Flags) -> R<Val> {
        match self.ev.program.expr(x) {
            Expr::Struct(_) | Expr::List(_) => {
                let v = self.inline_of(x);
                self.ev.unifier().complete_arcs_only(v)?;
                Ok(Val::bare(Data::Vertex(v)))
            }
            Expr::Disjunction(..) => {
                let v = self.inline_of(x);
                let saved = self.ev.reporter().take_err();
                let r = self
                    .ev
                    .unifier()
                    .unify(v, Flags::new(Cond::ALL, Mode::Finalize).typos());
                self.ev.reg.errs = saved;
                r?;
                Ok(Val::bare(Data::Vertex(v)))
            }
            Expr::Bound(op, y) => self.eval_bound(x, op, y),
            Expr::LabelRef { up, .. } => {
                let label = self.ev.frames[self.ev.frames.outer(self.ev.reg.env, up)].label;
                if label == Label::NONE {
                    return Ok(Val::bare(Data::Kind(Kind::STRING)));
                }
                let pos = self.ev.reg.src;
                Ok(Val {
                    pos,
                    ..self.ev.label_value(label)
                })
            }
            Expr::Slice(y, lo, hi) => self.eval_slice(y, lo, hi),
            Expr::Interpolation(bytes, parts) => self.eval_interpolation(x, bytes, parts.range()),
            Expr::Unary(op, y) => self.eval_unary(x, op, y),
            Expr::Binary(op, a, b) => self.eval_binary(x, op, a, b, flags),
            Expr::Call(fun, args) => self.eval_call(x, fun, args, flags),
            _ => Ok(Val::UNSET),
        }
    }

    fn inline_of(&mut self, x: XId) -> VId {
        let (env, info) = (self.ev.reg.env, self.ev.reg.info);
        self.ev.inserter().inline_vertex([Conjunct {
            item: Item::Expr(x),
            env,
            info,
        }])
    }

    fn eval_reference(&mut self, x: XId, flags: Flags) -> R<(Val, CloseInfo)> {
        let orig = self.ev.resolver().resolve(x, flags)?;
        if self.ev.has_err() || !orig.is_some() {
            return Ok((Val::UNSET, self.ev.reg.info));
        }
        let mut arc = self.ev.vertices.deref_non_shared(orig);
        if self.ev.scheduler().start(arc)? {
            let info = self.ev.reg.info;
            self.ev.reg.info = self.ev.cycles().detect_cycle(arc, arc, None, x, info).0;
            self.ev.reads.order_matters |= self.ev.reg.info.cycle == Cyclic::Yes;
            self.ev.vertices.hold(arc);
            let r = self.reference_value(x, orig, arc, flags);
            self.ev.vertices.release_hold(arc);
            if let Some(v) = r? {
                return Ok((v, self.ev.reg.info));
            }
        }
        arc = self.ev.deref(arc);
        let v = self.arc_value(arc, x, flags)?;
        Ok((v, self.ev.reg.info))
    }

    /// Evaluates the target of a reference as far as `flags` ask. Returns a value if that already
    /// decides the result.
    fn reference_value(&mut self, x: XId, orig: VId, arc: VId, flags: Flags) -> R<Option<Val>> {
        let needs = flags.cond.or(Cond::ARC_TYPE);
        match flags.mode {
            Mode::Ignore => Ok(None),
            Mode::Attempt => {
                self.ev
                    .unifier()
                    .unify(arc, Flags::new(needs, Mode::Attempt).typos())?;
                Ok(None)
            }
            Mode::Finalize => {
                self.ev
                    .unifier()
                    .unify(arc, Flags::new(needs, Mode::Attempt).typos())?;
                if self.ev.vertices.has_state(arc) {
                    self.ev.scheduler().freeze(arc, needs);
                }
                Ok(None)
            }
            Mode::Yield => self.yield_value(x, orig, arc, flags, needs),
        }
    }

    fn yield_value(
        &mut self,
        x: XId,
        orig: VId,
        arc: VId,
        flags: Flags,
        needs: Cond,
    ) -> R<Option<Val>> {
        self.ev
            .unifier()
            .unify(arc, Flags::new(needs, Mode::Yield).typos())?;
        let mut evaluating = self.ev.vertices[arc].status == Status::Evaluating;
        if flags.concrete
            && orig != arc
            && self.ev.vertices.has_state(orig)
            && self.ev.vertices.state(orig).meets(Cond::SCALAR)
            && self.recursively_concrete(arc)
        {
            evaluating = false;
        }
        if evaluating && orig != arc && self.ev.vertices[arc].is_disjunct() {
            if flags.cond == Cond::SCALAR
                && !self.ev.vertices.state(orig).meets(Cond::SCALAR)
                && let Some(t) = self.ev.tasks.current()
            {
                let default_attempt = self.ev.tasks[t].node;
                self.ev
                    .vertices
                    .if_unfinished(orig, |state| state.default_attempt = default_attempt);
                self.ev.scheduler().wait_for(t, orig, needs);
                return Err(Yield);
            }
            let e = self.ev.err_val(
                Code::Cycle,
                "unresolved disjunction: {}",
                vec![Arg::Expr(x)],
            );
            return Ok(Some(e));
        }
        let mut known = self.ev.vertices.state(arc).has_field_value
            || !self.ev.vertices.is_cycle(self.ev.vertices[arc].base);
        if evaluating
            && !known
            && self.ev.vertices.state(arc).frozen.has(Cond::SCALAR)
            && self.ev.view().all_tasks_finished(arc)
        {
            self.ev.unifier().finalize_inner(arc)?;
            known = !self.ev.vertices.is_cycle(self.ev.vertices[arc].base);
        }
        if evaluating && !known {
            let pos = self.ev.reg.src;
            self.ev
                .add_errf(Code::Cycle, pos, "cycle with field: {}", vec![Arg::Expr(x)]);
            return Ok(None);
        }
        let v = self.arc_value(arc, x, flags)?;
        if self.ev.vertices[arc].non_rooted()
            && self.ev.vertices.has_state(arc)
            && !self.ev.view().all_tasks_finished(arc)
            && let Some(t) = self.ev.tasks.current()
        {
            let node = self.ev.tasks[t].node;
            self.ev
                .vertices
                .if_unfinished(node, |state| state.deferred.push(arc));
        }
        Ok(Some(v))
    }

    fn recursively_concrete(&self, v: VId) -> bool {
        for a in &self.ev.vertices[v].arcs {
            let x = &self.ev.vertices[*a];
            if !x.label.is_regular() {
                continue;
            }
            if x.arc == crate::eval::model::kind::ArcType::Required
                || !self.recursively_concrete(*a)
            {
                return false;
            }
        }
        self.ev.vertices.concreteness(Val::bare(Data::Vertex(v))) <= Concreteness::Concrete
    }

    /// Returns the value of a resolved vertex, as far as it is known.
    fn arc_value(&mut self, v: VId, x: XId, flags: Flags) -> R<Val> {
        let undefined = self.ev.vertices[v].arc != crate::eval::model::kind::ArcType::Member
            || self.ev.vertices[v].base.is_unset()
            || self.ev.vertices[v].base.data == Val::CYCLE.data;
        if undefined {
            self.ev.reads.order_matters |= self.ev.vertices[v].status == Status::Evaluating;
            self.ev.unifier().unify(v, flags)?;
            if self.ev.vertices[v].arc == crate::eval::model::kind::ArcType::Pending {
                return Ok(self.pending_value(v, x));
            }
        }
        if self.ev.vertices.has_state(v) {
            let n = self.ev.vertices.state(v);
            if n.errs.is_some() && !self.ev.errors.incomplete(n.errs) {
                return Ok(Val::bare(Data::Err(n.errs)));
            }
            if !n.scalar.is_unset() && self.ev.vertices.is_cycle(self.ev.vertices[v].base) {
                return Ok(n.scalar);
            }
        }
        match self.ev.vertices[v].base.data {
            Data::Err(e) if self.ev.errors.incomplete(e) => {
                // An answer will provide the value that a cycle lacks. Through a field with a type,
                // a cycle shows as an operand that is not concrete.
                let may_resolve = self.ev.errors.code(e) == Code::Cycle
                    || self.ev.noted_unknown(v).is_some()
                        && !self.ev.is_unknown(e)
                        && !self.ev.is_missing(e);
                let unknown = may_resolve
                    .then(|| self.ev.unknown_value(v, None))
                    .flatten();
                self.ev.reporter().add_error(unknown.unwrap_or(e));
                Ok(Val::UNSET)
            }
            Data::Err(_) => Ok(self.ev.vertices[v].base),
            Data::Unset => Ok(if self.ev.vertices.has_state(v) {
                self.ev.unifier().validators(v)
            } else {
                Val::UNSET
            }),
            _ => Ok(Val::bare(Data::Vertex(v))),
        }
    }

    fn pending_value(&mut self, v: VId, x: XId) -> Val {
        let vertex = self.ev.vertices[v].parent;
        let own_label = self.ev.vertices[v].label;
        if self.ev.unknown_values().wait_for_field(vertex, own_label) {
            return Val::UNSET;
        }
        if self.ev.vertices[v].status == Status::Evaluating {
            let mut p = v;
            while self.ev.vertices[p].parent.is_some()
                && self.ev.vertices[p].arc == crate::eval::model::kind::ArcType::Pending
            {
                p = self.ev.vertices[p].parent;
            }
            let val = self
                .ev
                .err_val(Code::Cycle, "cycle with field {}", vec![Arg::Expr(x)]);
            if let Some(e) = val.err() {
                self.ev.errors[e].node = p;
            }
            self.ev.vertices[p].base = val;
            return val;
        }
        let label = self.ev.vertices[v].label;
        let pos = self.ev.reg.src;
        self.ev.add_errf(
            Code::Incomplete,
            pos,
            "undefined field: {}",
            vec![Arg::Label(label)],
        );
        Val::UNSET
    }

    /// Evaluates an expression, selects its default and unwraps the vertex.
    pub(crate) fn eval_value(&mut self, x: XId, mut flags: Flags) -> R<Val> {
        flags.concrete = true;
        let v = self.eval(x, flags)?;
        let (v, _) = self.default_of(v)?;
        Ok(self.ev.view().unwrap(v))
    }

    /// Selects the default of a value. If several disjuncts remain, it records an error and returns
    /// false.
    pub(super) fn default_of(&mut self, v: Val) -> R<(Val, bool)> {
        let mut v = v;
        loop {
            let d = match v.data {
                Data::Vertex(x) => match self.ev.vertices[x].base.data {
                    Data::Disj(d) => d,
                    Data::Vertex(_) => {
                        v = self.ev.vertices[x].base;
                        continue;
                    }
                    _ => return Ok((v, true)),
                },
                Data::Disj(d) => d,
                _ => return Ok((v, true)),
            };
            let dj = self.ev.disjunction(d);
            if dj.defaults != 1 {
                let val = Val::bare(Data::Disj(d));
                let kind = self.ev.kind(val);
                let pos = self.ev.reg.src;
                self.ev.add_errf(
                    Code::Incomplete,
                    pos,
                    "unresolved disjunction {} (type {})",
                    vec![Arg::Val(val), Arg::Kind(kind)],
                );
                return Ok((Val::UNSET, false));
            }
            v = dj.values[0];
        }
    }

    /// Evaluates an operand, which must be concrete once its default is selected.
    fn operand(&mut self, x: XId, op: Op) -> R<Val> {
        let saved = std::mem::replace(&mut self.ev.reg.errs, ErrId::NONE);
        let src = self.ev.reg.src;
        self.ev.reg.src = self.ev.program.pos(x);
        let w = self.eval(x, Flags::SCALAR)?;
        self.ev.reg.errs = saved;
        self.ev.reg.src = src;
        let (w, ok) = self.default_of(w)?;
        if !ok {
            return Ok(w);
        }
        let v = self.ev.view().unwrap(w);
        if self.ev.vertices.is_concrete(v) {
            return Ok(v);
        }
        let args = vec![Arg::Val(w), Arg::Op(op)];
        Ok(self.ev.err_val(
            Code::Incomplete,
            "non-concrete value {} in operand to {}",
            args,
        ))
    }

    fn eval_bound(&mut self, x: XId, op: Op, y: XId) -> R<Val> {
        let v = self.eval_value(y, Flags::SCALAR)?;
        if v.is_unset() || v.err().is_some() {
            return Ok(v);
        }
        let k = self.ev.kind(v);
        let equality = matches!(op, Op::Equal | Op::NotEqual);
        let pos = self.ev.program.pos(y);
        let concrete = self.ev.vertices.concreteness(v) <= Concreteness::Concrete;
        match k {
            Kind::INT | Kind::FLOAT | Kind::NUMBER | Kind::STRING | Kind::BYTES => {}
            Kind::NULL | Kind::STRUCT | Kind::LIST => {
                if !equality {
                    let args = vec![Arg::Kind(k), Arg::Op(op)];
                    return Ok(self.error_val_at(
                        Code::Eval,
                        pos,
                        "cannot use {} for bound {}",
                        args,
                    ));
                }
            }
            _ => {
                let mut mask = Kind::NUMBER | Kind::STRING | Kind::BYTES;
                if equality {
                    mask = mask | Kind::NULL | Kind::COMPOSITE;
                }
                if k.meets(mask) {
                    self.non_concrete_bound(y, op);
                    return Ok(Val::UNSET);
                }
                let args = vec![Arg::Val(v), Arg::Kind(k), Arg::Op(op)];
                return Ok(self.error_val_at(
                    Code::Eval,
                    pos,
                    "invalid value {} (type {}) for bound {}",
                    args,
                ));
            }
        }
        if !concrete {
            if matches!(self.ev.program.expr(y), Expr::Val(_)) {
                return Ok(self.ev.err_val(
                    Code::Eval,
                    "bound has fixed non-concrete value",
                    vec![],
                ));
            }
            self.non_concrete_bound(y, op);
            return Ok(Val::UNSET);
        }
        let pos = self.ev.program.pos(x);
        Ok(self.ev.values.new_bound(op, v, pos))
    }

    fn non_concrete_bound(&mut self, y: XId, op: Op) {
        let args = vec![Arg::Expr(y), Arg::Op(op)];
        let none = crate::syntax::source::Pos::NONE;
        self.ev.add_errf(
            Code::Incomplete,
            none,
            "non-concrete value {} for bound {}",
            args,
        );
    }

    fn error_val_at(
        &mut self,
        code: Code,
        pos: crate::syntax::source::Pos,
        template: &'static str,
        args: Vec<Arg>,
    ) -> Val {
        Val::bare(Data::Err(self.ev.errf_at(code, pos, template, args)))
    }

    fn eval_interpolation(&mut self, x: XId, bytes: bool, parts: std::ops::Range<usize>) -> R<Val> {
        let mut out = Vec::with_capacity(32);
        let mut unknown = ErrId::NONE;
        for i in parts {
            self.ev.unknown_values().set_unknown_aside(&mut unknown);
            let part = self.ev.program.args[i];
            if !bytes
                && self
                    .ev
                    .view()
                    .push_finished(part, self.ev.reg.env, &mut out)
                    .is_some()
            {
                continue;
            }
            let v = self.eval_value(part, Flags::SCALAR)?;
            // The reference implementation writes nothing for an incomplete `a & b`. A plan must
            // not do that.
            if let Some(e) = v
                .err()
                .filter(|_| self.ev.expects_answers() && !self.ev.has_err())
            {
                self.ev.reporter().add_error(e);
            }
            match self.ev.bytes_of(v) {
                Some(b) if bytes => out.extend_from_slice(b),
                _ => {
                    let s = self.text_of(v);
                    out.extend_from_slice(s.as_bytes());
                }
            }
        }
        let pos = self.ev.program.pos(x);
        self.ev.reporter().add_error(unknown);
        let e = self.ev.reporter().take_err();
        if self.ev.is_unknown(e) {
            return Ok(Val::bare(Data::Err(e)));
        }
        if e.is_some() {
            let m = self.ev.message_at(pos, "invalid interpolation", vec![]);
            let e = self.ev.reporter().wrap_error(e, m);
            // Such an error keeps the path of its cause.
            for m in self.ev.errors[e].messages.clone() {
                let message = &mut self.ev.errors[m];
                (message.path, message.no_path) = (Vec::new(), true);
            }
            return Ok(Val::bare(Data::Err(e)));
        }
        if bytes {
            return Ok(self.ev.bytes_at(out, pos));
        }
        let s = String::from_utf8(out)
            .unwrap_or_else(|e| crate::eval::view::text::valid_utf8(e.as_bytes()));
        Ok(self.ev.string_at(&s, pos))
    }

    fn eval_unary(&mut self, x: XId, op: Op, y: XId) -> R<Val> {
        if !self.concrete_is_possible(op, y) {
            return Ok(Val::UNSET);
        }
        let v = self.eval_value(y, Flags::SCALAR)?;
        if v.is_unset() || v.err().is_some() {
            return Ok(v);
        }
        let k = self.ev.kind(v);
        let expected = match (op, v.data) {
            (Op::Not, Data::Bool(b)) => return Ok(self.ev.new_bool(!b)),
            (Op::Not, _) => Kind::BOOL,
            (op, _) => {
                if let Some(n) = self.ev.number(v) {
                    if op == Op::Add {
                        return Ok(v);
                    }
                    let pos = self.ev.program.pos(x);
                    return Ok(self.ev.new_number(n.neg(), pos));
                }
                Kind::NUMBER
            }
        };
        if k.meets(expected) {
            let pos = self.ev.program.pos(y);
            let args = vec![Arg::Expr(y), Arg::Op(op), Arg::Kind(k)];
            self.ev.add_errf(
                Code::Incomplete,
                pos,
                "operand {} of '{}' not concrete (was {})",
                args,
            );
            return Ok(Val::UNSET);
        }
        let args = vec![Arg::Expr(x), Arg::Op(op), Arg::Kind(k)];
        Ok(self
            .ev
            .err_val(Code::Eval, "invalid operation {} ({} {})", args))
    }

    /// Returns true if an operand can become concrete. Otherwise it records an error.
    fn concrete_is_possible(&mut self, op: Op, x: XId) -> bool {
        if self.ev.view().can_be_concrete(x) {
            return true;
        }
        let args = vec![Arg::Expr(x), Arg::Op(op)];
        let none = crate::syntax::source::Pos::NONE;
        let m = self.ev.message_at(
            none,
            "invalid operand {} ('{}' requires concrete value)",
            args,
        );
        let e = self.ev.reporter().error_of(Code::Eval, m);
        self.ev.reporter().add_error(e);
        false
    }
}

impl View<'_> {
    pub(crate) fn can_be_concrete(&self, x: XId) -> bool {
        match self.ev.program.expr(x) {
            Expr::Bound(..) => false,
            Expr::Val(v) => {
                v.err().is_some() || self.ev.vertices.concreteness(v) == Concreteness::Concrete
            }
            _ => true,
        }
    }

    fn note_cyclic(&self) -> bool {
        self.ev.reg.info.cycle == Cyclic::Yes
    }
}
