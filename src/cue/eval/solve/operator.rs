//! The operators of the language, interpolations and slices.

use std::cmp::Ordering;
use std::sync::Arc;

use crate::eval::Evaluator;
use crate::eval::model::error::{ErrId, args};
use crate::eval::model::kind::{Code, Kind};
use crate::eval::model::program::{Op, Run, XId};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Conjunct, EnvId};
use crate::eval::solve::validate::Config;
use crate::number::Number;
use crate::regexp::TOO_LARGE;

/// The most times that `*` repeats a string.
const MAX_REPEATS: usize = 1_000_000;

const LIST_SUM: &str = "Addition of lists is superseded by list.Concat; \
    see https://cuelang.org/e/v0.11-list-arithmetic";
const LIST_PRODUCT: &str = "Multiplication of lists is superseded by list.Repeat; \
    see https://cuelang.org/e/v0.11-list-arithmetic";

impl Evaluator {
    pub(super) fn unary(&mut self, x: XId, op: Op, operand: XId, env: EnvId) -> Result<Val, ErrId> {
        let value = self.evaluate(operand, env)?;
        let kind = self.kind(value);
        match (op, value.data, self.number(value)) {
            (Op::Not, Data::Bool(truth), _) => Ok(self.new_bool(!truth)),
            (Op::Add, _, Some(_)) => Ok(value),
            (Op::Subtract, _, Some(number)) => Ok(self.new_number(number.neg(), self.reg.src)),
            _ if kind.meets(if op == Op::Not {
                Kind::BOOL
            } else {
                Kind::NUMBER
            }) =>
            {
                let template = "operand {} of '{}' not concrete (was {})";
                Err(self.errf_at(
                    Code::Incomplete,
                    self.program.pos(operand),
                    template,
                    args![operand, op, kind],
                ))
            }
            _ => Err(self.errf("invalid operation {} ({} {})", args![x, op, kind])),
        }
    }

    pub(super) fn binary(
        &mut self,
        op: Op,
        left: XId,
        right: XId,
        env: EnvId,
    ) -> Result<Val, ErrId> {
        if matches!(op, Op::Equal | Op::NotEqual) {
            for (tested, other) in [(left, right), (right, left)] {
                if self.view().is_literal_bottom(other) {
                    let is_bottom = self.is_bottom(tested, env)?;
                    if op == Op::Equal && !is_bottom && !self.stack.promised.is_empty() {
                        let field = self.resolve(tested, env)?;
                        self.check_rivals(field, tested)?;
                    }
                    return Ok(self.new_bool(is_bottom == (op == Op::Equal)));
                }
            }
        }

        let a = self.concrete_operand(op, left, env);
        let decides = matches!(op, Op::LogicAnd | Op::LogicOr)
            && a.is_ok_and(|a| a.data == Data::Bool(op == Op::LogicOr));
        if decides && self.program.experiments(left).shortcircuit {
            return a;
        }
        let b = self.concrete_operand(op, right, env);
        let (a, b) = self.both(a, b)?;
        self.apply(op, a, b)
    }

    fn concrete_operand(&mut self, op: Op, x: XId, env: EnvId) -> Result<Val, ErrId> {
        let value = self.evaluate(x, env)?;
        if value.is_atom() || value.vertex().is_some() {
            return Ok(value);
        }
        Err(self.errf_at(
            Code::Incomplete,
            self.reg.src,
            "non-concrete value {} in operand to {}",
            args![value, op],
        ))
    }

    /// Applies an operator to two concrete values.
    pub(super) fn apply(&mut self, op: Op, a: Val, b: Val) -> Result<Val, ErrId> {
        let truth = match op {
            Op::LogicAnd => Some(self.truth(a, Some(op))? && self.truth(b, Some(op))?),
            Op::LogicOr => Some(self.truth(a, Some(op))? || self.truth(b, Some(op))?),
            Op::Equal | Op::NotEqual => self
                .equal_operands(op, a, b)?
                .map(|is_equal| is_equal == (op == Op::Equal)),
            Op::Match | Op::NotMatch => Some(self.matches_regexp(op, a, b)? == (op == Op::Match)),
            Op::Less => self.compare_atoms(a, b).map(Ordering::is_lt),
            Op::LessEqual => self.compare_atoms(a, b).map(Ordering::is_le),
            Op::Greater => self.compare_atoms(a, b).map(Ordering::is_gt),
            Op::GreaterEqual => self.compare_atoms(a, b).map(Ordering::is_ge),
            _ => return self.calculate(op, a, b),
        };
        match truth {
            Some(truth) => Ok(self.new_bool(truth)),
            None => Err(self.invalid_operands(op, a, b)),
        }
    }

    fn invalid_operands(&mut self, op: Op, a: Val, b: Val) -> ErrId {
        self.errf(
            "invalid operands {} and {} to '{}' (type {} and {})",
            args![a, b, op, self.kind(a), self.kind(b)],
        )
    }

    pub(super) fn truth(&mut self, value: Val, op: Option<Op>) -> Result<bool, ErrId> {
        match value.data {
            Data::Bool(truth) => Ok(truth),
            _ => Err(self.wrong_type(value, Kind::BOOL, op.map(Op::as_str))),
        }
    }

    /// Returns the error for a value that is no atom of the wanted kind.
    pub(super) fn wrong_type(&mut self, value: Val, wanted: Kind, purpose: Option<&str>) -> ErrId {
        let kind = self.kind(value);
        let (code, template, args) = match (kind.meets(wanted), purpose) {
            (true, None) => (Code::Incomplete, "incomplete {}: {}", args![wanted, value]),
            (true, Some(purpose)) => (
                Code::Incomplete,
                "incomplete {} in {}: {}",
                args![wanted, purpose, value],
            ),
            (false, None) => (
                Code::Eval,
                "cannot use {} (type {}) as type {}",
                args![value, kind, wanted],
            ),
            (false, Some(purpose)) => (
                Code::Eval,
                "cannot use {} (type {}) as type {} in {}",
                args![value, kind, wanted, purpose],
            ),
        };
        self.errf_at(code, self.reg.src, template, args)
    }

    /// Returns `None` if the language version can't compare these kinds.
    fn equal_operands(&mut self, op: Op, a: Val, b: Val) -> Result<Option<bool>, ErrId> {
        let kinds = self.kind(a) | self.kind(b);
        let is_one_sort = kinds.count() == 1 || kinds == Kind::NUMBER;
        let is_classic = kinds.meets(Kind::NULL) || is_one_sort && kinds != Kind::STRUCT;
        if kinds.meets(Kind::FUNC)
            || !is_classic && !self.view().experiments_at(self.reg.src).structcmp
        {
            return Ok(None);
        }
        let (Some(left), Some(right)) = (a.vertex(), b.vertex()) else {
            return Ok(Some(self.equal_atoms(a, b)));
        };

        for (v, side) in [(left, "left"), (right, "right")] {
            self.read_whole(v)?;
            if let Some(unknown) = self.unknown_data(v, None) {
                return Err(unknown);
            }
            let error = self.validate(
                v,
                Config {
                    concrete: true,
                    required: true,
                    ..Config::default()
                },
            );
            if error.is_some() {
                let template = "invalid {}-hand value to '{}' (type {}): {}";
                return Err(self.errf_at(
                    self.errors.code(error),
                    self.reg.src,
                    template,
                    args![side, op, self.kind(a), error],
                ));
            }
        }
        Ok(Some(self.equal_data(a, b)))
    }

    /// Returns the content of a string or of bytes.
    pub(crate) fn text_of(&self, value: Val) -> Option<&[u8]> {
        self.str(value)
            .map(str::as_bytes)
            .or_else(|| self.bytes_of(value))
    }

    fn matches_regexp(&mut self, op: Op, text: Val, pattern: Val) -> Result<bool, ErrId> {
        let name = match pattern.data {
            Data::Str(name) => name,
            Data::Bytes(id) => self
                .names
                .intern(&String::from_utf8_lossy(&self.values[id])),
            _ => return Err(self.wrong_type(pattern, Kind::STRING | Kind::BYTES, None)),
        };
        let compile = || self.library.regexp(self.names.get(name)).map(Arc::new);
        let compiled = self
            .caches
            .regexps
            .entry(name)
            .or_insert_with(compile)
            .clone();
        if compiled
            .as_ref()
            .is_err_and(|problem| problem.contains(TOO_LARGE))
        {
            self.meter().stop(TOO_LARGE);
        }
        let matcher =
            compiled.map_err(|problem| self.errf("invalid regexp: {}", args![&*problem]))?;

        self.count_looks(self.reg.vertex, self.text_of(text).map_or(0, <[u8]>::len));
        match self.str(text) {
            Some(text) => Ok(matcher(text.as_bytes())),
            None => Err(self.wrong_type(text, Kind::STRING, Some(op.as_str()))),
        }
    }

    fn calculate(&mut self, op: Op, a: Val, b: Val) -> Result<Val, ErrId> {
        if let Some((x, y)) = self.number(a).zip(self.number(b)) {
            let result = match op {
                Op::Add => x.add(&y),
                Op::Subtract => x.sub(&y),
                Op::Multiply => x.mul(&y),
                _ => x.quo(&y),
            };
            let number = result.map_err(|problem| {
                self.errf("failed arithmetic: {}", args![&*problem.to_string()])
            })?;
            return Ok(self.new_number(number, self.reg.src));
        }

        match (op, self.kind(a), self.kind(b)) {
            (Op::Add, Kind::STRING, Kind::STRING) | (Op::Add, Kind::BYTES, Kind::BYTES) => {
                let joined = [a, b]
                    .map(|part| self.text_of(part).unwrap_or_default())
                    .concat();
                self.new_text(self.kind(a), joined)
            }
            (Op::Multiply, Kind::STRING | Kind::BYTES, Kind::INT) => self.repeat(a, b),
            (Op::Multiply, Kind::INT, Kind::STRING | Kind::BYTES) => self.repeat(b, a),
            (Op::Add, Kind::LIST, Kind::LIST) => Err(self.errf(LIST_SUM, args![])),
            (Op::Multiply, Kind::LIST, Kind::INT) | (Op::Multiply, Kind::INT, Kind::LIST) => {
                Err(self.errf(LIST_PRODUCT, args![]))
            }
            (Op::Subtract, ..) => {
                let [a, b] = [a, b].map(|side| {
                    if self.kind(side).meets(Kind::NUMBER) {
                        ErrId::NONE
                    } else {
                        self.wrong_type(side, Kind::NUMBER, Some("-"))
                    }
                });
                Err(self.combine(a, b))
            }
            _ => Err(self.invalid_operands(op, a, b)),
        }
    }

    fn new_text(&mut self, kind: Kind, text: Vec<u8>) -> Result<Val, ErrId> {
        let value = if kind == Kind::BYTES {
            self.new_bytes(text)
        } else {
            self.new_string(&valid_text(&text))
        };
        value.err().map_or(Ok(value), Err)
    }

    fn repeat(&mut self, text: Val, times: Val) -> Result<Val, ErrId> {
        let kind = self.kind(text);
        let count = self.count(times, "multiplication")?;
        if count > MAX_REPEATS {
            return Err(self.errf(
                "{} multiplication count {} exceeds limit of {}",
                args![kind, times, MAX_REPEATS],
            ));
        }
        let text = self.text_of(text).unwrap_or_default().to_vec();
        if !self.meter().would_fit(text.len() * count) {
            return Err(self.over_limit());
        }
        self.new_text(kind, text.repeat(count))
    }

    /// Converts a value to a number of things.
    fn count(&mut self, value: Val, purpose: &str) -> Result<usize, ErrId> {
        let Some(number) = self.number(value).filter(Number::is_int) else {
            return Err(self.wrong_type(value, Kind::INT, Some(purpose)));
        };
        if number.value.sign() < 0 {
            return Err(self.errf("cannot convert negative number to uint64", args![]));
        }
        let count = number
            .value
            .to_bigint()
            .and_then(|count| usize::try_from(count).ok());
        count.ok_or_else(|| self.errf("cannot convert number {} to uint64", args![value]))
    }

    pub(super) fn interpolate(
        &mut self,
        is_bytes: bool,
        parts: Run,
        env: EnvId,
    ) -> Result<Val, ErrId> {
        let mut text = Vec::with_capacity(32);
        let mut unknown = ErrId::NONE;
        for at in parts.range() {
            let spelled = self
                .evaluate(self.program.args[at], env)
                .and_then(|value| self.spell(value, &mut text));
            match spelled {
                Ok(()) if !self.meter().would_fit(text.len()) => return Err(self.over_limit()),
                Ok(()) => {}
                // The value waits for all its parts, and a later one may be a mistake.
                Err(error) if self.is_unknown(error) => unknown = self.combine(unknown, error),
                Err(error) if unknown.is_some() => return Err(self.combine(unknown, error)),
                Err(error) => {
                    let error = self.wrap(error, "invalid interpolation", args![]);
                    for message in &self.errors[error].messages.clone() {
                        self.errors[*message].no_path = true;
                    }
                    return Err(error);
                }
            }
        }
        unknown.into_result()?;
        self.new_text(if is_bytes { Kind::BYTES } else { Kind::STRING }, text)
    }

    /// Appends a value as an interpolation shows it.
    pub(super) fn spell(&mut self, value: Val, out: &mut Vec<u8>) -> Result<(), ErrId> {
        match value.data {
            Data::Str(_) | Data::Bytes(_) => {
                out.extend_from_slice(self.text_of(value).unwrap_or_default())
            }
            Data::Bool(_) | Data::Int(_) | Data::Num(_) => {
                out.extend_from_slice(self.compact(value).as_bytes())
            }
            _ if self.view().is_concrete(value) => {
                return Err(self.wrong_type(
                    value,
                    Kind::BOOL | Kind::STRING | Kind::BYTES | Kind::NUMBER,
                    None,
                ));
            }
            _ => {
                return Err(self.errf_at(
                    Code::Incomplete,
                    self.reg.src,
                    "non-concrete value {} (type {})",
                    args![value, self.kind(value)],
                ));
            }
        }
        Ok(())
    }

    pub(super) fn slice(&mut self, from: XId, ends: [XId; 2], env: EnvId) -> Result<Val, ErrId> {
        let value = self.evaluate(from, env)?;
        let kind = self.kind(value);
        match value.data {
            Data::Bytes(id) => {
                let range = self.slice_range(ends, self.values[id].len(), env)?;
                self.new_text(Kind::BYTES, self.values[id][range].to_vec())
            }
            Data::Vertex(list) if kind == Kind::LIST => {
                let elements = self.read_fields(list)?;
                let range = self.slice_range(ends, elements.len(), env)?;
                let items: Vec<XId> = elements[range]
                    .iter()
                    .map(|element| self.data_vertex(*element))
                    .collect();
                let literal = self.data_list(&items);
                let result = self.new_operand([Conjunct::new(literal, EnvId::NONE)]);
                self.read(result)
            }
            _ if kind.meets(Kind::LIST | Kind::BYTES) => Err(self.errf_at(
                Code::Incomplete,
                self.reg.src,
                "non-concrete slice subject {}",
                args![from],
            )),
            _ => Err(self.errf("cannot slice {} (type {})", args![value, kind])),
        }
    }

    fn slice_range(
        &mut self,
        ends: [XId; 2],
        length: usize,
        env: EnvId,
    ) -> Result<std::ops::Range<usize>, ErrId> {
        let mut range = [0, length];
        for (end, x) in range.iter_mut().zip(ends).filter(|(_, x)| x.is_some()) {
            let value = self.evaluate(x, env)?;
            *end = self.count(value, "slice index")?;
        }
        match range {
            [_, high] if high > length => Err(self.errf("index {} out of range", args![high])),
            [low, high] if low > high => {
                Err(self.errf("invalid slice index: {} > {}", args![low, high]))
            }
            [low, high] => Ok(low..high),
        }
    }
}

/// Replaces each run of bytes that are not UTF-8 with one U+FFFD.
fn valid_text(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        let goes_on = chunk.valid().is_empty() && !text.is_empty();
        text.push_str(chunk.valid());
        if !chunk.invalid().is_empty() && !goes_on {
            text.push(char::REPLACEMENT_CHARACTER);
        }
    }
    text
}
