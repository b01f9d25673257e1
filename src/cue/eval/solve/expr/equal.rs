//! Compares values: by meaning for `==`, and by structure for merging disjuncts.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

use super::Expressions;
use crate::eval::Evaluator;
use crate::eval::library::R;
use crate::eval::model::kind::ArcType;
use crate::eval::model::program::Op;
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::VId;
use crate::eval::view::View;

/// Optional fields are compared, and defaults are not selected.
pub(crate) const STRUCTURAL: u8 = 1;
/// Only regular fields are compared.
pub(crate) const REGULAR: u8 = 2;
/// An open list may equal a closed one.
pub(crate) const ANY_LENGTH: u8 = 4;

impl Expressions<'_> {
    pub(crate) fn equal(&mut self, a: Val, b: Val, flags: u8) -> R<bool> {
        let (mut a, mut b) = (a, b);
        if flags & STRUCTURAL == 0 {
            a = self.ev.view().plain_default(a);
            b = self.ev.view().plain_default(b);
        }
        match (a.data, b.data) {
            (Data::Vertex(x), Data::Vertex(y)) => {
                self.ev.count_looks(
                    x,
                    8 + self.ev.vertices[x].arcs.len() + self.ev.vertices[y].arcs.len(),
                );
                // A value that contains itself would recurse forever.
                if self.ev.is_over() {
                    return Ok(false);
                }
                self.ev
                    .nested(|e| e.expressions().equal_vertices(x, y, flags))
            }
            (Data::Vertex(x), _) => self.equal_to_plain(x, b, flags),
            (_, Data::Vertex(y)) => self.equal_to_plain(y, a, flags),
            _ => self.equal_terminal(a, b, flags),
        }
    }

    fn equal_to_plain(&mut self, x: VId, v: Val, flags: u8) -> R<bool> {
        let base = self.ev.vertices[self.ev.deref(x)].base;
        match base.data {
            Data::Struct | Data::List(_) | Data::Unset | Data::Vertex(_) => Ok(false),
            _ => self.equal_terminal(base, v, flags),
        }
    }

    fn equal_vertices(&mut self, x: VId, y: VId, flags: u8) -> R<bool> {
        if self.ev.vertices[x].arc != self.ev.vertices[y].arc {
            return Ok(false);
        }
        let (x, y) = (self.ev.deref(x), self.ev.deref(y));
        if x == y {
            return Ok(true);
        }
        if self.ev.view().vertex_kind(x) != self.ev.view().vertex_kind(y) {
            return Ok(false);
        }
        let structural = flags & STRUCTURAL != 0;
        if structural
            && (self.ev.vertices.is_closed_struct(x) != self.ev.vertices.is_closed_struct(y)
                || flags & ANY_LENGTH == 0
                    && self.ev.vertices.is_closed_list(x) != self.ev.vertices.is_closed_list(y))
        {
            return Ok(false);
        }
        let flags = flags & !ANY_LENGTH;
        let most = if structural {
            ArcType::Optional
        } else {
            ArcType::Required
        };
        let counts = |e: &Evaluator, a: VId| {
            let a = &e.vertices[a];
            a.arc <= most && (flags & REGULAR == 0 || a.label.is_regular())
        };
        for a in self.ev.vertices[x].arcs.clone() {
            if !counts(self.ev, a) {
                continue;
            }
            let Some(b) = self.ev.vertices.arc_raw(y, self.ev.vertices[a].label) else {
                return Ok(false);
            };
            if self.ev.vertices[a].arc != self.ev.vertices[b].arc {
                return Ok(false);
            }
            if self.ev.vertices[a].arc == ArcType::Optional {
                self.ev.unifier().finalize_inner(a)?;
                self.ev.unifier().finalize_inner(b)?;
            }
            let (a, b) = (Val::bare(Data::Vertex(a)), Val::bare(Data::Vertex(b)));
            if !self.equal(a, b, flags)? {
                return Ok(false);
            }
        }
        for b in self.ev.vertices[y].arcs.clone() {
            if counts(self.ev, b)
                && !self
                    .ev
                    .vertices
                    .arc_raw(x, self.ev.vertices[b].label)
                    .is_some_and(|a| counts(self.ev, a))
            {
                return Ok(false);
            }
        }
        let (a, b) = (self.ev.vertices[x].base, self.ev.vertices[y].base);
        let mark = |v: Val| matches!(v.data, Data::Struct | Data::List(_) | Data::Unset);
        if mark(a) && mark(b) {
            return Ok(true);
        }
        self.equal_terminal(a, b, flags)
    }

    fn equal_terminal(&mut self, a: Val, b: Val, flags: u8) -> R<bool> {
        if a.data == b.data {
            return Ok(true);
        }
        let lists = match (a.data, b.data) {
            (Data::Err(_), Data::Err(_)) => return Ok(true),
            (Data::Bound(x), Data::Bound(y)) => {
                let (x, y) = (self.ev.bound(x), self.ev.bound(y));
                return Ok(x.op == y.op && self.equal(x.value, y.value, flags)?);
            }
            (Data::Conj(x), Data::Conj(y)) => (
                self.ev.conjunction(x).to_vec(),
                self.ev.conjunction(y).to_vec(),
            ),
            (Data::Disj(x), Data::Disj(y)) => (
                self.ev.disjunction(x).values.clone(),
                self.ev.disjunction(y).values.clone(),
            ),
            (Data::Validator(x), Data::Validator(y)) => {
                let (x, y) = (self.ev.validator(x).clone(), self.ev.validator(y).clone());
                if x.func != y.func {
                    return Ok(false);
                }
                (x.args, y.args)
            }
            (Data::Kind(_), _) | (_, Data::Kind(_)) => return Ok(false),
            _ => return Ok(self.ev.view().scalar_op(Op::Equal, a, b) == Some(true)),
        };
        self.ev
            .count_looks(self.ev.reg.vertex, lists.0.len() + lists.1.len());
        if lists.0.len() != lists.1.len() {
            return Ok(false);
        }
        for (p, q) in lists.0.iter().zip(&lists.1) {
            if !self.equal(*p, *q, flags)? {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

impl View<'_> {
    /// Returns the default of a value if it has exactly one, else the value.
    pub(crate) fn plain_default(&self, v: Val) -> Val {
        match v.data {
            Data::Vertex(x) => {
                let x = self.ev.deref(x);
                match self.ev.vertices[x].base.data {
                    Data::Disj(_) => self.plain_default(self.ev.vertices[x].base),
                    _ => Val::new(Data::Vertex(x), v.pos),
                }
            }
            Data::Disj(d) if self.ev.disjunction(d).defaults == 1 => {
                self.plain_default(self.ev.disjunction(d).values[0])
            }
            _ => v,
        }
    }
}
