//! The fast path for expressions whose operands are finished. They need no tasks or working state.

use std::io::Write;

use smallvec::SmallVec;

use crate::eval::model::kind::ArcType;
use crate::eval::model::label::Label;
use crate::eval::model::program::{Expr, Run, XId};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{EnvId, Status, VId};
use crate::eval::view::View;

impl View<'_> {
    /// Returns the target of a reference, if it and everything on its path is finished enough to
    /// read. Nothing is evaluated or recorded.
    pub(super) fn finished_vertex(&self, x: XId, env: EnvId) -> Option<VId> {
        let v = self.ev.deref(self.finished_path(x, env)?);
        (self.ev.vertices[v].status == Status::Finalized && !self.ev.vertices[v].may_change())
            .then_some(v)
    }

    fn finished_path(&self, mut x: XId, env: EnvId) -> Option<VId> {
        // Collect the selectors and indices in a loop, because a chain may be deeper than the
        // stack.
        let mut steps: SmallVec<[XId; 8]> = SmallVec::new();
        let mut v = loop {
            match self.ev.program.expr(x) {
                Expr::Field {
                    up,
                    label,
                    optional: false,
                } => {
                    break self.present_arc(
                        self.ev.frames[self.ev.frames.outer(env, up)].vertex,
                        label,
                    )?;
                }
                Expr::Selector {
                    x: y,
                    optional: false,
                    ..
                }
                | Expr::Index {
                    x: y,
                    optional: false,
                    ..
                } => {
                    steps.push(x);
                    x = y;
                }
                _ => return None,
            }
        };
        while let Some(x) = steps.pop() {
            let label = match self.ev.program.expr(x) {
                Expr::Selector { sel, .. } => sel,
                Expr::Index { index, .. } => self.finished_label(index, env)?,
                _ => return None,
            };
            v = self.present_arc(v, label)?;
        }
        Some(v)
    }

    /// Returns a field that certainly exists, in a struct that does not come from a disjunction.
    pub(super) fn present_arc(&self, v: VId, label: Label) -> Option<VId> {
        let v = self.ev.deref(v);
        let x = &self.ev.vertices[v];
        if x.base.err().is_some() || self.ev.vertices.state(v).has_disjunction {
            return None;
        }
        let a = self.ev.vertices.arc_raw(v, label)?;
        let x = &self.ev.vertices[a];
        let loops = x.anonymous() && x.dynamic() && matches!(x.base.data, Data::Vertex(_));
        (x.arc == ArcType::Member || loops).then_some(a)
    }

    fn finished_label(&self, x: XId, env: EnvId) -> Option<Label> {
        match self.finished_scalar(x, env)? {
            Data::Str(name) => Some(Label::string(name)),
            Data::Int(i) => usize::try_from(i).ok().map(Label::index_of),
            _ => None,
        }
    }

    /// Returns the value of a finished scalar. A computed string is only found if it is already
    /// interned.
    fn finished_scalar(&self, x: XId, env: EnvId) -> Option<Data> {
        let data = match self.ev.program.expr(x) {
            Expr::Val(val) => val.data,
            Expr::Interpolation(false, parts) => {
                let mut text = Vec::with_capacity(32);
                self.push_finished_parts(parts, env, &mut text)?;
                let text = std::str::from_utf8(&text).ok()?;
                return self.ev.names.lookup(text).map(Data::Str);
            }
            Expr::Call(fun, args) => return self.finished_division(fun, args, env),
            _ => self.ev.vertices[self.finished_vertex(x, env)?].base.data,
        };
        matches!(data, Data::Bool(_) | Data::Int(_) | Data::Str(_)).then_some(data)
    }

    /// Computes an integer division of small numbers.
    fn finished_division(&self, fun: XId, args: Run, env: EnvId) -> Option<Data> {
        let Expr::Val(Val {
            data: Data::Func(f),
            ..
        }) = self.ev.program.expr(fun)
        else {
            return None;
        };
        let &[x, y] = self.ev.program.arg_list(args) else {
            return None;
        };
        let f = self.ev.func(f);
        if !f.package.is_empty() {
            return None;
        }
        let (Data::Int(x), Data::Int(y)) =
            (self.finished_scalar(x, env)?, self.finished_scalar(y, env)?)
        else {
            return None;
        };
        let result = match f.name {
            "div" => x.checked_div_euclid(y)?,
            "mod" => x.checked_rem_euclid(y)?,
            "quo" => x.checked_div(y)?,
            "rem" => x.checked_rem(y)?,
            _ => return None,
        };
        Some(Data::Int(result))
    }

    /// Appends an interpolation to `out`, if all its parts are finished.
    pub(super) fn push_finished_parts(
        &self,
        parts: Run,
        env: EnvId,
        out: &mut Vec<u8>,
    ) -> Option<()> {
        let from = out.len();
        let mut parts = self.ev.program.arg_list(parts).iter();
        let all = parts.try_for_each(|part| self.push_finished(*part, env, out));
        if all.is_none() {
            out.truncate(from);
        }
        all
    }

    /// Appends a finished scalar to `out`.
    pub(crate) fn push_finished(&self, x: XId, env: EnvId, out: &mut Vec<u8>) -> Option<()> {
        match self.ev.program.expr(x) {
            Expr::Interpolation(false, parts) => self.push_finished_parts(parts, env, out),
            _ => {
                match self.finished_scalar(x, env)? {
                    Data::Bool(true) => out.extend_from_slice(b"true"),
                    Data::Bool(false) => out.extend_from_slice(b"false"),
                    Data::Int(i) => write!(out, "{i}").ok()?,
                    Data::Str(name) => out.extend_from_slice(self.ev.names.get(name).as_bytes()),
                    _ => return None,
                }
                Some(())
            }
        }
    }
}
