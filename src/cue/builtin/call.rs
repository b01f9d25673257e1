//! The arguments of a call, and their conversion to Rust values.

use super::host::{Data, Elements, Failure, Handle, Host, Place, Purpose, Scalar};
use super::kind::Kind;
use super::registry::Function;
use crate::number::{Decimal, Number};
use num_bigint::BigInt;
use std::ops::RangeInclusive;

const MAX_32: i128 = u32::MAX as i128;
const MAX_64: i128 = u64::MAX as i128;

/// Kinds of values with members.
const COMPOSITE: Kind = Kind(Kind::LIST.0 | Kind::STRUCT.0);

type Converted<T> = Result<T, Failure>;

/// The arguments of a running call.
pub struct Call<'a> {
    /// The evaluator.
    pub host: &'a mut dyn Host,
    /// The function.
    pub function: &'static Function,
    /// All arguments, including defaults for those that were left out.
    pub arguments: Vec<Handle>,
    /// True if the function is used as a validator. The checked value is then the first argument.
    pub validator: bool,
}

impl Call<'_> {
    /// Returns the argument as the evaluator has it.
    pub fn handle(&self, i: usize) -> Handle {
        self.arguments.get(i).copied().unwrap_or(Handle(u64::MAX))
    }

    /// Fails if a result with `count` parts of this size would exceed the limit.
    pub fn room(&mut self, count: usize, size: usize) -> Converted<()> {
        let bytes = count.saturating_mul(size);
        if self.host.has_room(bytes) {
            return Ok(());
        }
        Err(Failure::Fatal(format!(
            "result of {bytes} bytes is too large"
        )))
    }

    /// Returns the argument, which must be concrete.
    pub fn concrete(&mut self, i: usize) -> Converted<Handle> {
        let handle = self.handle(i);
        if let Some(error) = self.host.error(handle) {
            return Err(Failure::Error(error));
        }
        self.host.settle(handle);
        let concrete = self.host.kind(handle) == Kind::FUNC
            || self.host.scalar(handle).is_some()
            || (self.host.kind(handle).within(COMPOSITE)
                && (self.host.shape(handle).is_some()
                    || self
                        .host
                        .elements(handle)
                        .map_err(Failure::Error)?
                        .is_some()));
        if concrete {
            Ok(handle)
        } else {
            if self.host.kind(handle).within(COMPOSITE) {
                self.host.validate(handle)?;
            }
            Err(Failure::Incomplete(format!("non-concrete argument {i}")))
        }
    }

    /// Validates an argument, and returns it as data.
    pub(crate) fn valid_data(&mut self, i: usize, purpose: Purpose) -> Converted<Data> {
        let handle = self.concrete(i)?;
        self.host.validate(handle)?;
        self.host.data(handle, purpose)
    }

    /// Returns a permanent failure with the position of a value.
    pub fn unfit(&mut self, text: impl Into<String>, at: Handle) -> Failure {
        let error = self.host.fault(text.into(), Place::Value(at), false);
        Failure::Error(error)
    }

    /// Returns an incomplete failure with the position of the value that is not concrete.
    pub fn lacking(&mut self, text: impl Into<String>, at: Handle) -> Failure {
        let error = self.host.fault(text.into(), Place::Value(at), true);
        Failure::Error(error)
    }

    /// Returns the failure for a value of the wrong kind.
    pub fn misfit(&mut self, value: Handle, kinds: Kind) -> Failure {
        let kind = self.host.kind(value);
        if kind.meets(kinds) {
            return self.lacking(format!("non-concrete value {kind}"), value);
        }
        let text = self.host.text(value);
        self.unfit(
            format!("cannot use value {text} (type {kind}) as {kinds}"),
            value,
        )
    }

    /// Returns the failure for an argument that is no concrete value of these kinds.
    fn refuse(&mut self, i: usize, kinds: Kind) -> Failure {
        let handle = self.handle(i);
        match self.host.error(handle) {
            Some(error) => Failure::Error(error),
            None => self.misfit(handle, kinds),
        }
    }

    fn scalar(&mut self, i: usize) -> Option<Scalar> {
        let handle = self.handle(i);
        match self.host.error(handle) {
            Some(_) => None,
            None => self.host.scalar(handle),
        }
    }

    fn out_of_range(&mut self, i: usize, target: &str) -> Failure {
        let handle = self.handle(i);
        let kind = self.host.kind(handle);
        let value = self.host.text(handle);
        let text = format!("{kind} {value} overflows {target} in argument {i}");
        Failure::Error(self.host.placed_fault(text, None, false))
    }

    /// Returns an argument as a string.
    pub fn string(&mut self, i: usize) -> Converted<String> {
        match self.scalar(i) {
            Some(Scalar::String(text)) => Ok(text),
            _ => Err(self.refuse(i, Kind::STRING)),
        }
    }

    /// Returns an argument as bytes. It may also be a string.
    pub fn bytes(&mut self, i: usize) -> Converted<Vec<u8>> {
        match self.scalar(i) {
            Some(Scalar::String(text)) => Ok(text.into_bytes()),
            Some(Scalar::Bytes(bytes)) => Ok(bytes),
            _ => Err(self.refuse(i, Kind::STRING | Kind::BYTES)),
        }
    }

    /// Returns a bytes argument as a string, with a replacement character for each invalid run.
    pub fn text(&mut self, i: usize) -> Converted<String> {
        Ok(String::from_utf8_lossy(&self.bytes(i)?).into_owned())
    }

    /// Returns an argument as a bool.
    pub fn bool(&mut self, i: usize) -> Converted<bool> {
        match self.scalar(i) {
            Some(Scalar::Bool(value)) => Ok(value),
            _ => Err(self.refuse(i, Kind::BOOL)),
        }
    }

    /// Returns an argument as a number.
    pub fn number(&mut self, i: usize) -> Converted<Number> {
        match self.scalar(i) {
            Some(Scalar::Number(number)) => Ok(number),
            _ => Err(self.refuse(i, Kind::NUMBER)),
        }
    }

    /// Returns an argument as a decimal.
    pub fn decimal(&mut self, i: usize) -> Converted<Decimal> {
        Ok(self.number(i)?.value)
    }

    /// Returns an argument as a 64-bit float. Fails if it is too large.
    pub fn float(&mut self, i: usize) -> Converted<f64> {
        let exact = self.decimal(i)?;
        let value = exact.to_f64();
        if value.is_infinite() && exact.is_finite() {
            return Err(self.out_of_range(i, "float64"));
        }
        Ok(value)
    }

    /// Returns an argument as an integer of any size.
    pub(crate) fn bigint(&mut self, i: usize) -> Converted<BigInt> {
        match self.scalar(i) {
            Some(Scalar::Number(number)) if number.is_int() => number
                .value
                .to_bigint()
                .ok_or_else(|| self.out_of_range(i, "int")),
            _ => Err(self.refuse(i, Kind::INT)),
        }
    }

    fn int_in(&mut self, i: usize, range: RangeInclusive<i128>, target: &str) -> Converted<i128> {
        match i128::try_from(self.bigint(i)?) {
            Ok(value) if range.contains(&value) => Ok(value),
            _ => Err(self.out_of_range(i, target)),
        }
    }

    /// Returns an argument as a 64-bit integer. One that needs a 65th bit for its sign is clamped.
    pub fn int(&mut self, i: usize) -> Converted<i64> {
        let value = self.int_in(i, -MAX_64..=MAX_64, "int64")?;
        Ok(value.clamp(i64::MIN.into(), i64::MAX.into()) as i64)
    }

    /// Returns an argument that has at most 32 bits beside its sign.
    pub fn int32(&mut self, i: usize) -> Converted<i64> {
        Ok(self.int_in(i, -MAX_32..=MAX_32, "int32")? as i64)
    }

    /// Returns an argument as a code point, which may be any 32-bit integer.
    pub fn rune(&mut self, i: usize) -> Converted<i64> {
        self.int32(i)
    }

    /// Returns an argument as an unsigned 64-bit integer.
    pub fn uint(&mut self, i: usize) -> Converted<u64> {
        Ok(self.int_in(i, 0..=MAX_64, "uint64")? as u64)
    }

    /// Returns the elements of a list argument, and whether it is open.
    pub fn elements(&mut self, i: usize) -> Converted<Elements> {
        let handle = self.handle(i);
        if let Some(elements) = self.host.elements(handle).map_err(Failure::Error)? {
            return Ok(elements);
        }
        if let Some(error) = self.host.error(handle) {
            return Err(Failure::Error(error));
        }
        if self.host.kind(handle).meets(Kind::LIST) {
            return Err(Failure::Incomplete(format!(
                "non-concrete list for argument {i}"
            )));
        }
        Err(self.misfit(handle, Kind::LIST))
    }

    /// Returns the elements of a list.
    pub fn list(&mut self, i: usize) -> Converted<Vec<Handle>> {
        let handle = self.handle(i);
        if self.host.error(handle).is_none()
            && self
                .host
                .elements(handle)
                .map_err(Failure::Error)?
                .is_none()
        {
            let kind = self.host.kind(handle);
            if kind.meets(Kind::LIST) {
                return Err(self.lacking(format!("non-concrete value {kind}"), handle));
            }
        }
        Ok(self.elements(i)?.items)
    }

    fn typed_list<T>(
        &mut self,
        i: usize,
        kinds: Kind,
        name: &str,
        take: impl Fn(Scalar) -> Option<T>,
    ) -> Converted<Vec<T>> {
        let items = self.elements(i)?.items;
        let mut out = Vec::with_capacity(items.len());
        for (j, item) in items.into_iter().enumerate() {
            if let Some(error) = self.host.error(item) {
                return Err(Failure::Error(error));
            }
            if let Some(value) = self.host.scalar(item).and_then(&take) {
                out.push(value);
                continue;
            }
            let (text, kind) = (self.host.text(item), self.host.kind(item));
            let incomplete = kind.meets(kinds);
            let text = if incomplete {
                format!("non-concrete value {text} for element {j} of {name} list argument {i}")
            } else {
                format!("element {j} of argument {i}: want {name}, found {text} ({kind})")
            };
            let error = self.host.placed_fault(text, Some(item), incomplete);
            return Err(Failure::Error(error));
        }
        Ok(out)
    }

    /// Returns a list of strings.
    pub fn strings(&mut self, i: usize) -> Converted<Vec<String>> {
        self.typed_list(i, Kind::STRING, "string", |s| match s {
            Scalar::String(text) => Some(text),
            _ => None,
        })
    }

    /// Returns a list of numbers.
    pub fn decimals(&mut self, i: usize) -> Converted<Vec<Decimal>> {
        self.typed_list(i, Kind::NUMBER, "number", |s| match s {
            Scalar::Number(number) => Some(number.value),
            _ => None,
        })
    }

    /// Returns an argument as data. It must be fully concrete.
    pub fn data(&mut self, i: usize) -> Converted<Data> {
        let handle = self.concrete(i)?;
        self.host.data(handle, Purpose::Json)
    }
}
