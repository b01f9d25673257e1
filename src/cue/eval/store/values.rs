//! The parts of values that do not fit into a [`Val`].

use std::sync::Arc;

use rustc_hash::FxHashMap;

use super::index_by;
use crate::eval::model::program::Op;
use crate::eval::model::value::{
    Bound, BoundId, BytesId, ConjId, Data, DisjId, Disjunction, NumId, Val, Validator, ValidatorId,
};
use crate::number::Number;
use crate::syntax::source::Pos;

/// The arena of large numbers, bytes, bounds, conjunctions, disjunctions and validators. An entry
/// never changes once it is added.
#[derive(Clone, Default)]
pub(crate) struct Values {
    numbers: Vec<Number>,
    number_index: FxHashMap<Number, u32>,
    bytes: Vec<Arc<[u8]>>,
    bounds: Vec<Bound>,
    conjs: Vec<Vec<Val>>,
    disjs: Vec<Disjunction>,
    validators: Vec<Validator>,
}

index_by!(Values, numbers, NumId, Number);
index_by!(Values, bytes, BytesId, Arc<[u8]>);
index_by!(Values, bounds, BoundId, Bound);
index_by!(Values, conjs, ConjId, Vec<Val>);
index_by!(Values, disjs, DisjId, Disjunction);
index_by!(Values, validators, ValidatorId, Validator);

impl Values {
    pub(crate) fn new_bytes(&mut self, bytes: Vec<u8>, pos: Pos) -> Val {
        self.bytes.push(bytes.into());
        Val::new(Data::Bytes(BytesId(self.bytes.len() as u32 - 1)), pos)
    }

    /// Returns a number value.
    pub(crate) fn new_number(&mut self, n: Number, pos: Pos) -> Val {
        if n.is_int()
            && n.value.exponent() == 0
            && (!n.value.is_negative() || !n.value.is_zero())
            && let Some(i) = n.value.to_i64()
            && let Ok(small) = i32::try_from(i)
        {
            return Val::new(Data::Int(small), pos);
        }
        if let Some(id) = self.number_index.get(&n) {
            return Val::new(Data::Num(NumId(*id)), pos);
        }
        let id = self.numbers.len() as u32;
        self.number_index.insert(n.clone(), id);
        self.numbers.push(n);
        Val::new(Data::Num(NumId(id)), pos)
    }

    pub(crate) fn new_bound(&mut self, op: Op, value: Val, pos: Pos) -> Val {
        self.bounds.push(Bound { op, value });
        Val::new(Data::Bound(BoundId(self.bounds.len() as u32 - 1)), pos)
    }

    pub(crate) fn new_conj(&mut self, values: Vec<Val>, pos: Pos) -> Val {
        self.conjs.push(values);
        Val::new(Data::Conj(ConjId(self.conjs.len() as u32 - 1)), pos)
    }

    pub(crate) fn new_disj(&mut self, d: Disjunction, pos: Pos) -> Val {
        self.disjs.push(d);
        Val::new(Data::Disj(DisjId(self.disjs.len() as u32 - 1)), pos)
    }

    pub(crate) fn new_validator(&mut self, v: Validator, pos: Pos) -> Val {
        self.validators.push(v);
        Val::new(
            Data::Validator(ValidatorId(self.validators.len() as u32 - 1)),
            pos,
        )
    }
}
