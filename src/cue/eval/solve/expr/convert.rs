//! Converts values to strings, numbers and labels. A value of another kind records an error.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

use std::borrow::Cow;

use super::Expressions;
use crate::eval::model::error::Arg;
use crate::eval::model::kind::{Code, Kind};
use crate::eval::model::label::Label;
use crate::eval::model::program::{Expr, XId};
use crate::eval::model::value::{Data, Val};

impl Expressions<'_> {
    /// Returns a scalar as an interpolation shows it.
    pub(super) fn text_of(&mut self, v: Val) -> Cow<'_, str> {
        let v = self.ev.view().unwrap(v);
        if v.is_unset() || v.err().is_some() {
            return Cow::Borrowed("");
        }
        let kinds = Kind::STRING | Kind::NUMBER | Kind::BYTES | Kind::BOOL;
        let k = self.ev.kind(v);
        if !k.meets(kinds) {
            self.type_error(v, kinds, None);
            return Cow::Borrowed("");
        }
        match v.data {
            Data::Str(n) => Cow::Borrowed(self.ev.names.get(n)),
            Data::Bytes(b) => Cow::Owned(crate::eval::view::text::valid_utf8(&self.ev.values[b])),
            Data::Bool(b) => Cow::Borrowed(if b { "true" } else { "false" }),
            Data::Int(i) => Cow::Owned(i.to_string()),
            _ => match self.ev.number(v) {
                Some(n) => Cow::Owned(n.text()),
                None => {
                    let pos = self.ev.reg.src;
                    let args = vec![Arg::Val(v), Arg::Kind(k)];
                    self.ev.add_errf(
                        Code::Incomplete,
                        pos,
                        "non-concrete value {} (type {})",
                        args,
                    );
                    Cow::Borrowed("")
                }
            },
        }
    }

    /// Records that a value has the wrong kind for the operation `for_what`.
    pub(super) fn type_error(&mut self, v: Val, k: Kind, for_what: Option<Arg>) {
        if v.is_unset() || v.err().is_some() {
            return;
        }
        let own = self.ev.kind(v);
        let cyclic = match v.data {
            Data::Vertex(x) => {
                self.ev.vertices.has_state(x) && self.ev.vertices.state(x).only_cyclic()
            }
            _ => false,
        };
        if !self.ev.vertices.is_concrete(v) && own.meets(k) || cyclic {
            let pos = self.ev.vertices.pos_of(v);
            let (template, args) = match for_what {
                None => ("incomplete {}: {}", vec![Arg::Kind(k), Arg::Val(v)]),
                Some(a) => (
                    "incomplete {} in {}: {}",
                    vec![Arg::Kind(k), a, Arg::Val(v)],
                ),
            };
            self.ev.add_errf(Code::Incomplete, pos, template, args);
            return;
        }
        let mut args = vec![Arg::Val(v), Arg::Kind(own), Arg::Kind(k)];
        let template = match for_what {
            None => "cannot use {} (type {}) as type {}",
            Some(a) => {
                args.push(a);
                "cannot use {} (type {}) as type {} in {}"
            }
        };
        let e = self.ev.errf(template, args);
        self.ev.reporter().add_error(e);
    }

    /// Returns the value of a non-negative integer.
    pub(super) fn uint(&mut self, v: Val, what: &'static str) -> u64 {
        let v = self.ev.view().unwrap(v);
        if v.is_unset() || v.err().is_some() {
            return 0;
        }
        let Some(n) = self.ev.number(v) else {
            self.type_error(v, Kind::INT, Some(Arg::Text(what.into())));
            return 0;
        };
        if n.value.is_negative() {
            let e = self
                .ev
                .errf("cannot convert negative number to uint64", vec![]);
            self.ev.reporter().add_error(e);
            return 0;
        }
        match n.value.coefficient().text().parse() {
            Ok(u) => u,
            Err(_) => {
                let e = self.ev.errf(
                    "cannot convert number {} to uint64",
                    vec![Arg::Text(n.text().into())],
                );
                self.ev.reporter().add_error(e);
                0
            }
        }
    }

    /// Returns the label that an index selects, or `Label::NONE` after an error.
    pub(crate) fn label_of(&mut self, x: XId, v: Val) -> Label {
        let Ok((v, _)) = self.default_of(v) else {
            return Label::NONE;
        };
        if v.is_unset() || v.err().is_some() {
            return Label::NONE;
        }
        let plain = self.ev.view().unwrap(v);
        let k = self.ev.kind(v);
        match k {
            Kind::INT | Kind::NUMBER => match self.ev.number(plain) {
                Some(n) => self.index_from(x, plain, &n),
                None => self.not_concrete(v, "int"),
            },
            Kind::STRING => match plain.data {
                Data::Str(s) => Label::string(s),
                _ => self.not_concrete(v, "string"),
            },
            _ => {
                let args = vec![Arg::Expr(x), Arg::Kind(k)];
                let e = self.ev.errf("invalid index {} (invalid type {})", args);
                self.ev.reporter().add_error(e);
                Label::NONE
            }
        }
    }

    fn not_concrete(&mut self, v: Val, what: &'static str) -> Label {
        let pos = self.ev.vertices.pos_of(v);
        let args = vec![Arg::Val(v), Arg::Text(what.into())];
        self.ev.add_errf(
            Code::Incomplete,
            pos,
            "invalid non-ground value {} (must be concrete {})",
            args,
        );
        Label::NONE
    }

    fn index_from(&mut self, x: XId, v: Val, n: &crate::number::Number) -> Label {
        let Some(i) = n.value.to_i64().filter(|_| n.is_int()) else {
            let text = crate::eval::view::text::int64_error(n);
            let e = self.ev.errf(
                "invalid index {}: {}",
                vec![Arg::Expr(x), Arg::Text(text.into())],
            );
            self.ev.reporter().add_error(e);
            return Label::NONE;
        };
        if i < 0 {
            let (template, args) = match self.ev.program.expr(x) {
                Expr::Val(_) | Expr::Unary(..) => (
                    "invalid index {} (index must be non-negative)",
                    vec![Arg::Val(v)],
                ),
                _ => (
                    "index {} out of range [{}]",
                    vec![Arg::Expr(x), Arg::Val(v)],
                ),
            };
            let e = self.ev.errf(template, args);
            self.ev.reporter().add_error(e);
            return Label::NONE;
        }
        if i > crate::eval::model::label::MAX_INDEX {
            let e = self.ev.errf(
                "int label out of range ({} not >=0 and <= 268435454)",
                vec![Arg::Int(i)],
            );
            let m = self.ev.errors[e].messages[0];
            let m = &mut self.ev.errors[m];
            m.path.clear();
            m.more.clear();
            m.pos = crate::syntax::source::Pos::NONE;
            self.ev.reporter().add_error(e);
            return Label::NONE;
        }
        Label::index_of(i as usize)
    }
}
