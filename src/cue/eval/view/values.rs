//! Creates values, and reads their kinds and parts.

use super::View;
use crate::eval::Evaluator;
use crate::eval::model::kind::{Code, Kind};
use crate::eval::model::label::{Label, LabelKind};
use crate::eval::model::program::{Expr, Op, XId};
use crate::eval::model::value::{
    Bound, BoundId, ConjId, Data, DisjId, Disjunction, Val, Validator, ValidatorId,
};
use crate::eval::model::vertex::{Conjunct, Item, VId};
use crate::number::Number;
use crate::syntax::source::Pos;

/// The maximum number of positions that are reported for one value.
const MAX_POSITIONS: usize = 1000;

/// A string of at least this many bytes is checked against the limit before it is stored.
const LONG_TEXT: usize = 1 << 12;

impl Evaluator {
    /// Returns a number value.
    pub fn new_number(&mut self, n: Number, pos: Pos) -> Val {
        self.values.new_number(n, pos)
    }

    /// Returns an int value at the current position.
    pub fn new_int(&mut self, i: i64) -> Val {
        let pos = self.reg.src;
        match i32::try_from(i) {
            Ok(small) => Val::new(Data::Int(small), pos),
            Err(_) => self.new_number(Number::int(i), pos),
        }
    }

    /// Returns a string value at the current position.
    pub fn new_string(&mut self, s: &str) -> Val {
        let pos = self.reg.src;
        self.string_at(s, pos)
    }

    pub(crate) fn string_at(&mut self, s: &str, pos: Pos) -> Val {
        let known = self.names.len();
        if s.len() >= LONG_TEXT && !self.meter().has_room(s.len()) {
            return Val::bare(Data::Err(self.over_limit()));
        }
        let name = self.names.intern(s);
        if s.len() < LONG_TEXT && self.names.len() > known {
            self.meter().charge(s.len());
        }
        Val::new(Data::Str(name), pos)
    }

    /// Returns a bytes value at the current position.
    pub(crate) fn new_bytes(&mut self, b: Vec<u8>) -> Val {
        let pos = self.reg.src;
        self.bytes_at(b, pos)
    }

    pub(crate) fn bytes_at(&mut self, b: Vec<u8>, pos: Pos) -> Val {
        if !self.meter().has_room(b.len()) {
            return Val::bare(Data::Err(self.over_limit()));
        }
        self.values.new_bytes(b, pos)
    }

    /// Returns a bool value at the current position.
    pub(crate) fn new_bool(&mut self, b: bool) -> Val {
        Val::new(Data::Bool(b), self.reg.src)
    }

    /// Returns the number of a value, if it is one.
    pub fn number(&self, v: Val) -> Option<Number> {
        match v.data {
            Data::Int(i) => Some(Number::int(i64::from(i))),
            Data::Num(n) => Some(self.values[n].clone()),
            _ => None,
        }
    }

    /// Returns the text of a string value.
    pub fn str(&self, v: Val) -> Option<&str> {
        match v.data {
            Data::Str(n) => Some(self.names.get(n)),
            _ => None,
        }
    }

    /// Returns the bytes of a bytes value.
    pub fn bytes_of(&self, v: Val) -> Option<&[u8]> {
        match v.data {
            Data::Bytes(b) => Some(&self.values[b]),
            _ => None,
        }
    }

    /// Returns a bound.
    pub fn bound(&self, b: BoundId) -> Bound {
        self.values[b]
    }

    /// Returns the parts of a conjunction.
    pub fn conjunction(&self, c: ConjId) -> &[Val] {
        &self.values[c]
    }

    /// Returns a disjunction.
    pub fn disjunction(&self, d: DisjId) -> &Disjunction {
        &self.values[d]
    }

    /// Returns a validator.
    pub fn validator(&self, v: ValidatorId) -> &Validator {
        &self.values[v]
    }

    /// Returns the kinds a value has or may have; empty for errors.
    pub fn kind(&self, v: Val) -> Kind {
        match v.data {
            Data::Unset | Data::Err(_) => Kind::BOTTOM,
            Data::Null => Kind::NULL,
            Data::Bool(_) => Kind::BOOL,
            Data::Int(_) => Kind::INT,
            Data::Num(n) if self.values[n].is_int() => Kind::INT,
            Data::Num(_) => Kind::FLOAT,
            Data::Str(_) => Kind::STRING,
            Data::Bytes(_) => Kind::BYTES,
            Data::Kind(k) => k,
            Data::Bound(b) => self.admitted_kinds(self.values[b]),
            Data::Conj(c) => self.values[c]
                .iter()
                .fold(Kind::TOP, |k, v| k & self.kind(*v)),
            Data::Disj(d) => self.values[d]
                .values
                .iter()
                .fold(Kind::BOTTOM, |k, v| k | self.kind(*v)),
            Data::Func(_) => Kind::FUNC,
            Data::Validator(x) => {
                let f = self.functions.get(self.values[x].func);
                f.params.first().map_or(Kind::TOP, |p| p.kind)
            }
            Data::Struct => Kind::STRUCT,
            Data::List(_) => Kind::LIST,
            Data::Vertex(v) => self.view().vertex_kind(v),
        }
    }

    /// Returns the kinds that a bound admits: those that can be compared with its limit.
    fn admitted_kinds(&self, bound: Bound) -> Kind {
        match self.kind(bound.value) {
            Kind::NULL if bound.op == Op::NotEqual => Kind::TOP.without(Kind::NULL),
            limit if limit.meets(Kind::NUMBER) => limit | Kind::NUMBER,
            limit => limit,
        }
    }

    /// Returns the vertex that holds the value, following shared structure and chosen disjuncts.
    pub fn deref(&self, v: VId) -> VId {
        self.vertices.deref(v)
    }

    /// Returns the value of a vertex. For a struct or list that is the vertex itself.
    pub fn value(&self, v: VId) -> Val {
        let base = self.vertices[v].base;
        match base.data {
            Data::Struct | Data::List(_) => Val::new(Data::Vertex(v), base.pos),
            _ => base,
        }
    }

    /// Returns the elements of a list vertex, in order.
    pub fn elements(&self, v: VId) -> impl Iterator<Item = VId> + '_ {
        self.vertices[v]
            .arcs
            .iter()
            .copied()
            .filter(|a| self.vertices[*a].label.is_int())
    }

    /// Returns the value of a label: a string or an int.
    pub(crate) fn label_value(&mut self, label: Label) -> Val {
        match label.kind() {
            LabelKind::Int => Val::bare(Data::Int(label.index() as i32)),
            LabelKind::String | LabelKind::Definition => Val::bare(Data::Str(label.name())),
            _ => {
                let text = crate::eval::model::label::text(&self.names, label);
                self.string_at(&text, Pos::NONE)
            }
        }
    }
}

impl View<'_> {
    pub(crate) fn vertex_kind(&self, v: VId) -> Kind {
        let vertex = &self.ev.vertices[self.ev.deref(v)];
        match vertex.base.data {
            Data::Unset => vertex.kind,
            Data::Err(error) if self.ev.is_partial(v, error) => Kind::STRUCT,
            _ => self.ev.kind(vertex.base),
        }
    }

    /// Like [`Evaluator::value`], for a value that may be a reference.
    pub(crate) fn unwrap(&self, value: Val) -> Val {
        let holder = value.vertex().map(|v| self.ev.deref(v));
        holder.map_or(value, |v| self.ev.value(v))
    }

    /// Returns the position of a value, and those of the conjuncts that it was made from. One of
    /// these may have conjuncts itself, as the data has that a validator joins with its schema.
    pub(crate) fn positions_of(&self, value: Val) -> impl Iterator<Item = Pos> {
        let mut parts = vec![Conjunct::of_value(value)];
        let mut next = 0;
        while let Some(part) = parts.get(next) {
            if let Item::Val(value) = part.item
                && let Some(v) = value.vertex()
            {
                let room = MAX_POSITIONS - parts.len();
                parts.extend(self.ev.conjuncts(v).iter().take(room));
            }
            next += 1;
        }

        let positions = parts.into_iter().map(|it| self.conjunct_pos(&it));
        positions.filter(|pos| pos.is_valid())
    }

    /// Returns the default of a value if it has exactly one, and otherwise the value itself.
    pub(crate) fn plain_default(&self, value: Val) -> Val {
        match (self.ev.vertices.base_of(value).data, value.data) {
            (Data::Disj(d), _) if self.ev.values[d].defaults == 1 => self.ev.values[d].values[0],
            (_, Data::Vertex(v)) => Val::new(Data::Vertex(self.ev.deref(v)), value.pos),
            _ => value,
        }
    }

    pub(crate) fn is_concrete(&self, value: Val) -> bool {
        let base = self.ev.vertices.base_of(value);
        base.is_atom() || matches!(base.data, Data::Struct | Data::List(_))
    }

    /// Returns the position at which a value was written or computed.
    pub(crate) fn pos_of(&self, value: Val) -> Pos {
        self.ev.vertices.base_of(value).pos
    }

    pub(crate) fn conjunct_pos(&self, conjunct: &Conjunct) -> Pos {
        match conjunct.item {
            Item::Val(value) => self.pos_of(value),
            _ => self.ev.program.pos(self.ev.program.conjunct_expr(conjunct)),
        }
    }

    /// Returns false for a type or a bound, which no operator takes.
    pub(crate) fn can_be_concrete(&self, x: XId) -> bool {
        !matches!(
            self.ev.program.expr(x),
            Expr::Bound(..)
                | Expr::Val(Val {
                    data: Data::Kind(_) | Data::Conj(_),
                    ..
                })
        )
    }

    pub(crate) fn is_literal_bottom(&self, x: XId) -> bool {
        let Expr::Val(value) = self.ev.program.expr(x) else {
            return false;
        };
        value
            .err()
            .is_some_and(|error| self.ev.errors.code(error) == Code::Literal)
    }
}
