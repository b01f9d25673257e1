//! Compares values: as data for `==`, and with all their constraints for alternatives.

use std::cmp::Ordering;
use std::hash::{DefaultHasher, Hash, Hasher};

use rustc_hash::{FxHashMap, FxHashSet};

use crate::eval::Evaluator;
use crate::eval::model::key::Key;
use crate::eval::model::kind::{ArcType, Kind};
use crate::eval::model::program::Expr;
use crate::eval::model::value::{Data, DisjId, Val};
use crate::eval::model::vertex::{Conjunct, VId};

type Pairs = FxHashSet<(VId, VId)>;

impl Evaluator {
    #[inline]
    pub(crate) fn equal_atoms(&self, a: Val, b: Val) -> bool {
        match (a.data, b.data) {
            (Data::Num(_) | Data::Bytes(_), _) | (_, Data::Num(_)) => {
                self.compare_atoms(a, b) == Some(Ordering::Equal)
            }
            (a, b) => a == b,
        }
    }

    /// Orders two numbers, two strings or two sequences of bytes.
    pub(crate) fn compare_atoms(&self, a: Val, b: Val) -> Option<Ordering> {
        match (a.data, b.data) {
            (Data::Int(a), Data::Int(b)) => Some(a.cmp(&b)),
            (Data::Str(_), Data::Str(_)) | (Data::Bytes(_), Data::Bytes(_)) => {
                Some(self.text_of(a).cmp(&self.text_of(b)))
            }
            _ => Some(self.number(a)?.value.order(&self.number(b)?.value)),
        }
    }

    /// Compares the data of two finished values, with their defaults taken.
    pub(crate) fn equal_data(&mut self, a: Val, b: Val) -> bool {
        let [a, b] = [a, b].map(|value| self.view().unwrap(self.view().plain_default(value)));
        let (Some(left), Some(right)) = (a.vertex(), b.vertex()) else {
            return if !a.is_atom() {
                self.value_key(a) == self.value_key(b)
            } else {
                self.equal_atoms(a, b) && self.kind(a) == self.kind(b)
            };
        };

        self.spend(left, 1);
        let fields = self.data_fields(left);
        if self.is_over()
            || self.kind(a) != self.kind(b)
            || fields.len() != self.data_fields(right).len()
        {
            return false;
        }
        left == right
            || fields.into_iter().all(|field| {
                let other = self.member(right, self.label(field));
                other.is_some_and(|other| {
                    self.nested(|ev| ev.equal_data(Val::of(field), Val::of(other)))
                })
            })
    }

    /// Returns true if two finished values allow the same.
    pub(crate) fn same_value(&mut self, a: VId, b: VId) -> bool {
        // Alternatives of what is a list anyway, or by another disjunction, do not differ by being
        // open. A list that every choice has as its default stays apart.
        let owner = &self.vertices[self.vertices[a].owner];
        let has_default = |it: &Conjunct| match self.program.expr(self.program.conjunct_expr(it)) {
            Expr::Disjunction(run, _) => Some(self.program.disjunct_list(run).iter().any(
                |(x, is_marked)| *is_marked && matches!(self.program.expr(*x), Expr::List(_)),
            )),
            _ => None,
        };
        let choices = || owner.conjuncts.iter().filter_map(has_default);
        if (owner.kind == Kind::LIST || choices().nth(1).is_some() && !choices().all(|it| it))
            && self.node(a).is_list()
            && self.node(b).is_list()
        {
            return self.same_fields(a, b, &mut Pairs::default());
        }
        self.same(Val::of(a), Val::of(b), &mut Pairs::default())
    }

    fn same(&mut self, a: Val, b: Val, seen: &mut Pairs) -> bool {
        let [left, right] = [a, b].map(|value| self.deref(value.vertex().unwrap_or_default()));
        if left.is_some() && right.is_some() && (left == right || !seen.insert((left, right))) {
            return true;
        }

        self.spend(left, 1);
        let [a, b] = [a, b].map(|value| self.vertices.base_of(value));
        match (a.data, b.data) {
            _ if self.is_over() => false,
            (Data::Err(x), Data::Err(y)) if self.errors.is_fatal(x) => self.errors.is_fatal(y),
            (Data::Disj(x), Data::Disj(y)) => x == y || self.same_alternatives(x, y, seen),
            _ => {
                self.value_key(a) == self.value_key(b)
                    && self.nested(|ev| ev.same_fields(left, right, seen))
            }
        }
    }

    fn same_alternatives(&mut self, a: DisjId, b: DisjId, seen: &mut Pairs) -> bool {
        let [a, b] = [a, b].map(|d| self.values[d].clone());
        // In `{a: *1 | 2} | {a: 1 | 2}`, the second alternative adds nothing.
        (a.defaults == b.defaults || b.defaults == 0)
            && a.values.len() == b.values.len()
            && a.values
                .into_iter()
                .zip(b.values)
                .all(|(a, b)| self.same(a, b, seen))
    }

    fn same_fields(&mut self, a: VId, b: VId, seen: &mut Pairs) -> bool {
        let outline = |v: VId| {
            (
                self.vertices[v].arcs.len(),
                self.vertices[v].is_closed && self.vertices[v].kind == Kind::STRUCT,
            )
        };
        if outline(a) != outline(b) {
            return false;
        }

        self.vertices[a].arcs.clone().into_iter().all(|field| {
            let Some(other) = self.vertices.field(b, self.label(field)) else {
                return false;
            };
            if self.arc_type(field) != self.arc_type(other) {
                return false;
            }
            if self.arc_type(field) == ArcType::Optional {
                let keys = |v: VId| {
                    self.conjuncts(v)
                        .iter()
                        .map(|conjunct| self.key_of(conjunct))
                };
                if keys(field).eq(keys(other)) {
                    return true;
                }
                self.finish(field);
                self.finish(other);
            }
            self.same(Val::of(field), Val::of(other), seen)
        })
    }

    /// Returns a key that equal values share. A vertex counts by its identity.
    pub(crate) fn value_key(&self, value: Val) -> Key {
        let hash = |content: &dyn Fn(&mut DefaultHasher)| {
            let mut hasher = DefaultHasher::new();
            content(&mut hasher);
            hasher.finish()
        };
        let list = |start: u64, parts: &[Val]| {
            parts
                .iter()
                .fold(Key::NONE.with(start), |key, part| {
                    key.with(self.value_key(*part))
                })
                .into()
        };

        let (sort, content): (u8, u64) = match value.data {
            Data::Int(number) => (1, number.cast_unsigned().into()),
            Data::Str(name) => (2, name.0.into()),
            Data::Kind(kind) => (3, kind.0.into()),
            Data::Num(id) => (
                4,
                hash(&|to| {
                    (
                        self.values[id].is_int(),
                        self.values[id].value.clone().reduced(),
                    )
                        .hash(to)
                }),
            ),
            Data::Bytes(id) => (5, hash(&|to| self.values[id].hash(to))),
            Data::Bound(id) => (6, list(self.values[id].op as u64, &[self.values[id].value])),
            Data::Conj(id) => (
                7,
                sum(self.values[id].iter().map(|part| self.value_key(*part))),
            ),
            Data::Disj(id) => (
                8,
                list(self.values[id].defaults as u64, &self.values[id].values),
            ),
            Data::Validator(id) => (
                9,
                list(self.values[id].func.0.into(), &self.values[id].args),
            ),
            Data::Vertex(v) => (10, self.vertices[v].key.into()),
            Data::Err(error) => (11, self.errors.is_fatal(error).into()),
            other => (12, hash(&|to| other.hash(to))),
        };
        Key::NONE.with(sort).with(content)
    }

    /// Returns a key for the top two levels of a value, which equal alternatives share.
    pub(super) fn outline_key(&self, v: VId) -> Key {
        let field_key = |field: &VId| {
            let value = self.vertices.base_of(Val::of(*field));
            let is_shown = value.is_atom() && self.arc_type(*field) != ArcType::Optional;
            let key = if is_shown {
                self.value_key(value)
            } else {
                Key::NONE
            };
            key.with(self.label(*field).bits())
        };
        let own = if self.node(v).is_list() {
            Key::NONE
        } else {
            self.value_key(self.base(v))
        };
        own.with(sum(self.arcs(v).iter().map(field_key)))
    }

    /// Returns a key for all the data of a value.
    pub(super) fn data_key(&mut self, v: VId, known: &mut FxHashMap<VId, Key>) -> Key {
        let v = self.chosen(v);
        let own = self.value_key(self.view().plain_default(self.base(v)));
        if self.arcs(v).is_empty() {
            return own;
        }
        if let Some(key) = known.get(&v) {
            return *key;
        }

        known.insert(v, own);
        self.spend(v, 1);
        let fields = self.data_fields(v).into_iter();
        let key = own.with(sum(fields.map(|field| {
            self.nested(|ev| ev.data_key(field, known))
                .with(self.label(field).bits())
        })));
        known.insert(v, key);
        key
    }
}

/// Joins keys whose order does not matter.
fn sum(keys: impl Iterator<Item = Key>) -> u64 {
    keys.map(u64::from).fold(0, u64::wrapping_add)
}
