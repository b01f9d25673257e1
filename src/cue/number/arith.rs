//! Arithmetic at 34 digits, half up, with the exponent limits ±100,000 of the reference.

use super::coefficient::Coefficient;
use super::decimal::{Decimal, Form};
use std::cmp::Ordering;
use std::fmt;

/// Digits that an operation keeps.
pub const PRECISION: u32 = 34;

/// Largest and (negated) smallest exponent of a number's first digit.
pub(super) const EXPONENT_LIMIT: i64 = 100_000;

/// The reason why an operation has no result. It is printed after `failed arithmetic: `.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ArithmeticError {
    /// The result's first digit is beyond the limits.
    ExponentOutOfRange,
    /// The operands are too far apart to be aligned; names the operation.
    TooFarApart(&'static str),
    /// A finite number was divided by zero.
    DivisionByZero,
    /// Zero was divided by zero.
    DivisionUndefined,
    /// The integer part of a quotient has too many digits.
    DivisionImpossible,
    /// The result is not a number, as for infinity minus infinity.
    InvalidOperation,
    /// Too large for the type.
    Overflow,
}

impl fmt::Display for ArithmeticError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::ExponentOutOfRange => f.write_str("exponent out of range"),
            Self::TooFarApart(operation) => write!(f, "{operation}: exponent out of range"),
            Self::DivisionByZero => f.write_str("division by zero"),
            Self::DivisionUndefined => f.write_str("division undefined"),
            Self::DivisionImpossible => f.write_str("division impossible"),
            Self::InvalidOperation => f.write_str("invalid operation"),
            Self::Overflow => f.write_str("overflow"),
        }
    }
}

impl std::error::Error for ArithmeticError {}

pub(super) type Result<T> = std::result::Result<T, ArithmeticError>;

/// Each operation finds the exact result, or enough of its digits, and rounds once.
impl Decimal {
    /// Returns the power of ten of the first digit.
    pub(super) fn magnitude(&self) -> i64 {
        i64::from(self.exponent) + self.digits() - 1
    }

    /// Multiplies by a power of ten. Fails if that power or the result is out of range.
    pub(super) fn shifted(mut self, places: i64) -> Result<Self> {
        check_range(places)?;
        check_range(self.magnitude() + places)?;
        self.exponent += places as i32;
        Ok(self)
    }

    /// Rounds half up to a number of digits. Fails if the result is out of range.
    pub fn rounded(self, precision: u32) -> Result<Self> {
        // The second step only drops the zero that a carry has added.
        self.shortened(precision)?.shortened(precision)?.shifted(0)
    }

    /// Rounds off the digits beyond a precision. A carry makes the result one digit longer.
    fn shortened(mut self, precision: u32) -> Result<Self> {
        let excess = self.digits() - i64::from(precision);
        if excess <= 0 || precision == 0 {
            return Ok(self);
        }
        check_range(self.exponent.into())?;

        let half = Coefficient::Small(5).scaled(excess as u32 - 1);
        self.coefficient = self.coefficient.add(&half).split(excess as u32).0;
        self.shifted(excess)
    }

    /// Returns the rounded sum.
    pub fn add(&self, other: &Self) -> Result<Self> {
        self.sum(other)?
            .with_last_digit_in_range()?
            .rounded(PRECISION)
    }

    /// Returns the rounded difference.
    pub fn sub(&self, other: &Self) -> Result<Self> {
        self.add(&other.with_sign(!other.negative))
    }

    /// Returns the rounded product.
    pub fn mul(&self, other: &Self) -> Result<Self> {
        check_range(self.exponent.into())?;
        self.product(other)?
            .with_last_digit_in_range()?
            .rounded(PRECISION)
    }

    /// A literal may have digits below the limit, but a sum or a product may not.
    fn with_last_digit_in_range(self) -> Result<Self> {
        check_range(self.exponent.into())?;
        Ok(self)
    }

    /// Returns the rounded quotient, which has all 34 digits unless it is zero.
    pub fn quo(&self, other: &Self) -> Result<Self> {
        self.quotient(other, PRECISION)
    }

    /// Returns the quotient without trailing zeros. If they were its whole fraction, one stays.
    pub(crate) fn quo_reduced(&self, other: &Self) -> Result<Self> {
        let full = self.quo(other)?;
        let short = full.clone().reduced();
        if full.exponent >= 0 || short.exponent < 0 {
            return Ok(short);
        }
        Ok(Self::new(
            short.negative,
            short.coefficient.scaled(1),
            short.exponent - 1,
        ))
    }

    /// Returns the same value without trailing zeros.
    pub fn reduced(self) -> Self {
        if self.is_zero() || !self.is_finite() {
            return if self.is_zero() { Self::ZERO } else { self };
        }
        let zeros = self
            .coefficient
            .text()
            .bytes()
            .rev()
            .take_while(|it| *it == b'0')
            .count();
        Self::new(
            self.negative,
            self.coefficient.split(zeros as u32).0,
            self.exponent + zeros as i32,
        )
    }

    /// Returns the exact sum.
    pub(super) fn sum(&self, other: &Self) -> Result<Self> {
        if let Some(result) = self.unless_finite(other, |a, b| a + b) {
            return result;
        }
        if i64::from(self.exponent.abs_diff(other.exponent)) > EXPONENT_LIMIT {
            return Err(ArithmeticError::TooFarApart("add"));
        }

        let exponent = self.exponent.min(other.exponent);
        let [a, b] = [self, other].map(|it| it.coefficient.scaled(it.exponent.abs_diff(exponent)));
        let is_negative = match a.order(&b) {
            Ordering::Greater => self.negative,
            Ordering::Less => other.negative,
            Ordering::Equal => self.negative && other.negative,
        };
        let coefficient = if self.negative == other.negative {
            a.add(&b)
        } else {
            a.distance(&b)
        };
        Ok(Self::new(is_negative, coefficient, exponent))
    }

    /// Returns the exact product.
    pub(super) fn product(&self, other: &Self) -> Result<Self> {
        self.unless_finite(other, |a, b| a * b).unwrap_or_else(|| {
            let coefficient = self.coefficient.mul(&other.coefficient);
            Self::new(self.negative != other.negative, coefficient, self.exponent)
                .shifted(other.exponent.into())
        })
    }

    pub(super) fn quotient(&self, other: &Self, precision: u32) -> Result<Self> {
        if let Some(result) = self.unless_finite(other, |a, b| a / b) {
            return result;
        }

        // Rounding half up needs only one more digit, and no remainder.
        let places = match (self.is_zero(), other.is_zero()) {
            (true, true) => return Err(ArithmeticError::DivisionUndefined),
            (false, true) => return Err(ArithmeticError::DivisionByZero),
            (true, false) => 0,
            (false, false) => (i64::from(precision) + 1 + other.digits() - self.digits()).max(0),
        };
        let (digits, _) = self
            .coefficient
            .scaled(places as u32)
            .div_rem(&other.coefficient);
        Self::new(self.negative != other.negative, digits, -places as i32)
            .shortened(precision)?
            .shifted(i64::from(self.exponent) - i64::from(other.exponent))
    }

    /// Returns the result if an operand is infinite or NaN. The rules are those of binary floats.
    fn unless_finite(&self, other: &Self, operation: fn(f64, f64) -> f64) -> Option<Result<Self>> {
        let stand_in =
            |it: &Self| f64::from(it.sign()) * if it.is_finite() { 1.0 } else { f64::INFINITY };

        Some(match (self.form, other.form) {
            (Form::Finite, Form::Finite) => return None,
            (Form::NaN, _) | (_, Form::NaN) => Ok(Self::NAN),
            _ => match operation(
                stand_in(self),
                stand_in(other).copysign(if other.negative { -1.0 } else { 1.0 }),
            ) {
                0.0 => Ok(Self::from_parts(0, -1)),
                result if result.is_nan() => Err(ArithmeticError::InvalidOperation),
                result => Ok(Self::INFINITY.with_sign(result < 0.0)),
            },
        })
    }
}

pub(super) fn check_range(exponent: i64) -> Result<()> {
    (-EXPONENT_LIMIT..=EXPONENT_LIMIT)
        .contains(&exponent)
        .then_some(())
        .ok_or(ArithmeticError::ExponentOutOfRange)
}
