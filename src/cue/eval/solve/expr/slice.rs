//! Evaluates slices of lists and bytes.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

use super::Expressions;
use crate::eval::library::R;
use crate::eval::model::error::Arg;
use crate::eval::model::kind::Code;
use crate::eval::model::label::Label;
use crate::eval::model::program::XId;
use crate::eval::model::state::{Cond, Flags, Mode};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Status, VId};

impl Expressions<'_> {
    fn slice_ends(&mut self, lo: XId, hi: XId, len: u64) -> R<Option<(u64, u64)>> {
        let (mut from, mut to) = (0, len);
        if lo.is_some() {
            let v = self.eval_value(lo, Flags::SCALAR)?;
            from = self.uint(v, "slice index");
        }
        if hi.is_some() {
            let v = self.eval_value(hi, Flags::SCALAR)?;
            to = self.uint(v, "slice index");
            if to > len {
                let e = self
                    .ev
                    .errf("index {} out of range", vec![Arg::Int(to as i64)]);
                self.ev.reporter().add_error(e);
                return Ok(None);
            }
        }
        if self.ev.is_unknown(self.ev.reg.errs) {
            return Ok(None);
        }
        if from > to {
            let args = vec![Arg::Int(from as i64), Arg::Int(to as i64)];
            let e = self.ev.errf("invalid slice index: {} > {}", args);
            self.ev.reporter().add_error(e);
            return Ok(None);
        }
        Ok(Some((from, to)))
    }

    pub(super) fn eval_slice(&mut self, x: XId, lo: XId, hi: XId) -> R<Val> {
        let v = self.eval_value(x, Flags::new(Cond::FIELD_SET, Mode::Yield))?;
        if v.is_unset() {
            let pos = self.ev.reg.src;
            self.ev.add_errf(
                Code::Incomplete,
                pos,
                "non-concrete slice subject {}",
                vec![Arg::Expr(x)],
            );
            return Ok(v);
        }
        if let Data::Vertex(list) = v.data
            && self.ev.vertices.is_list(list)
        {
            let elems: Vec<_> = self.ev.vertices[list].arcs.to_vec();
            let Some((from, to)) = self.slice_ends(lo, hi, elems.len() as u64)? else {
                return Ok(Val::UNSET);
            };
            return Ok(self.slice_list(list, &elems[from as usize..to as usize]));
        }
        if let Some(b) = self.ev.bytes_of(v).map(<[u8]>::to_vec) {
            let Some((from, to)) = self.slice_ends(lo, hi, b.len() as u64)? else {
                return Ok(Val::UNSET);
            };
            return Ok(self.ev.new_bytes(b[from as usize..to as usize].to_vec()));
        }
        if v.err().is_some() {
            return Ok(v);
        }
        let args = vec![Arg::Val(v), Arg::Kind(self.ev.kind(v))];
        Ok(self
            .ev
            .err_val(Code::Eval, "cannot slice {} (type {})", args))
    }

    fn slice_list(&mut self, list: VId, elems: &[VId]) -> Val {
        let n = self.ev.inserter().inline_vertex(Vec::new());
        self.ev.vertices[n].base = Val::bare(Data::List(false));
        let is_in_node = self.ev.view().is_in_node(list);
        for (i, a) in elems.iter().enumerate() {
            let mut arc = self.ev.vertices[*a].clone();
            arc.parent = n;
            arc.label = Label::index_of(i);
            if self.ev.vertices.has_state(*a) || is_in_node {
                // The element is still being evaluated or may get an answer, so the copy points to
                // it.
                arc.state = crate::eval::model::vertex::NId::NONE;
                arc.arcs.clear();
                arc.set_index(None);
                arc.base = Val::bare(Data::Vertex(*a));
                arc.set_is_shared(true);
                arc.status = Status::Finalized;
            }
            let arc = self.ev.new_vertex(arc);
            self.ev.vertices.push_arc(n, arc);
        }
        self.ev.vertices[n].status = Status::Finalized;
        Val::bare(Data::Vertex(n))
    }
}
