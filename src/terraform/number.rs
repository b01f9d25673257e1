//! Terraform's numbers: binary floats, each with its own precision.
//!
//! Their texts stand in states, so every digit has to agree with OpenTofu's. A result has the
//! greater precision of its operands, and is rounded to even.

mod decimal;

use crate::error::{Error, Result};
use crate::limits::MAX_EXPONENT;
use num_bigint::{BigInt, Sign};
use std::cmp::Ordering;
use std::sync::Arc;

/// The bits of a number that is read from text.
const TEXT_PRECISION: u64 = 512;

/// The bits of a count, such as a length or an index.
const COUNT_PRECISION: u64 = 64;

/// The bits of a result of `pow` or `log`.
const FLOAT_PRECISION: u64 = 53;

#[derive(Clone, Debug)]
pub(crate) struct Number {
    form: Form,
    precision: u64,
}

/// Each number has only one form.
#[derive(Clone, Debug, PartialEq)]
enum Form {
    Small(i64),
    /// An odd mantissa, and the power of two that it is multiplied by.
    Large(Arc<(BigInt, i64)>),
    NegativeZero,
    Infinite {
        is_negative: bool,
    },
}

impl From<i64> for Number {
    fn from(count: i64) -> Self {
        Self {
            form: Form::Small(count),
            precision: COUNT_PRECISION,
        }
    }
}

impl Number {
    /// Reads a decimal number such as `-1.5e3`.
    pub(crate) fn parse(text: &str) -> Result<Self> {
        let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
        let magnitude = match unsigned {
            "Inf" | "inf" => Self::infinite(false),
            _ => Self::parse_unsigned(unsigned)?,
        };
        Ok(if text.starts_with('-') {
            magnitude.negate()
        } else {
            magnitude
        })
    }

    fn parse_unsigned(text: &str) -> Result<Self> {
        let wrong = || Error::invalid("this string is not a number");
        let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
        let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
        let digits = [whole, fraction].concat();
        if !digits.bytes().all(|byte| byte.is_ascii_digit()) {
            return Err(wrong());
        }

        let exponent: i64 = exponent.parse().map_err(|_| wrong())?;
        if exponent.unsigned_abs() > MAX_EXPONENT || digits.len() as u64 > 2 * MAX_EXPONENT {
            return Err(out_of_range());
        }

        let digits: BigInt = digits.parse().map_err(|_| wrong())?;
        let exponent = exponent - fraction.len() as i64;
        let power = BigInt::from(10).pow(exponent.unsigned_abs() as u32);
        if exponent >= 0 {
            Self::rounded(digits * power, 0, TEXT_PRECISION)
        } else {
            Self::quotient(digits, &power, 0, TEXT_PRECISION)
        }
    }

    /// Returns a whole number with all its bits.
    pub(crate) fn from_integer(integer: BigInt) -> Result<Self> {
        let precision = integer.bits().max(COUNT_PRECISION);
        Self::rounded(integer, 0, precision)
    }

    pub(crate) fn from_float(float: f64) -> Result<Self> {
        if float.is_nan() {
            return Err(undefined());
        }
        if float.is_infinite() {
            return Ok(Self::infinite(float < 0.0));
        }

        let (fraction, exponent) = libm::frexp(float);
        let mantissa = libm::ldexp(fraction, FLOAT_PRECISION as i32) as i64;
        let exponent = i64::from(exponent) - FLOAT_PRECISION as i64;
        Ok(Self::rounded(mantissa.into(), exponent, FLOAT_PRECISION)?
            .with_sign(float.is_sign_negative()))
    }

    pub(crate) fn infinite(is_negative: bool) -> Self {
        Self {
            form: Form::Infinite { is_negative },
            precision: FLOAT_PRECISION,
        }
    }

    /// Returns the number of a precision that is nearest to `mantissa * 2^exponent`.
    fn rounded(mantissa: BigInt, mut exponent: i64, precision: u64) -> Result<Self> {
        let (sign, mut magnitude) = mantissa.into_parts();
        let excess = magnitude.bits().saturating_sub(precision);
        if excess > 0 {
            let is_tie = magnitude.trailing_zeros() == Some(excess - 1);
            let rounds_up = magnitude.bit(excess - 1) && (!is_tie || magnitude.bit(excess));
            magnitude = (magnitude >> excess) + u32::from(rounds_up);
            exponent += excess as i64;
        }

        let Some(zeros) = magnitude.trailing_zeros() else {
            return Ok(Self {
                form: Form::Small(0),
                precision,
            });
        };
        let mantissa = BigInt::from_biguint(sign, magnitude >> zeros);
        let exponent = exponent + zeros as i64;

        // A decimal digit has a little less than 10/3 bits.
        if (exponent + mantissa.bits() as i64).unsigned_abs() > MAX_EXPONENT * 10 / 3 {
            return Err(out_of_range());
        }
        let form = if (0..64).contains(&exponent)
            && let Ok(small) = i64::try_from(&mantissa << exponent)
        {
            Form::Small(small)
        } else {
            Form::Large(Arc::new((mantissa, exponent)))
        };
        Ok(Self { form, precision })
    }

    /// Returns `dividend / divisor * 2^exponent` for two integers that are not negative.
    fn quotient(dividend: BigInt, divisor: &BigInt, exponent: i64, precision: u64) -> Result<Self> {
        let shift = precision + divisor.bits() + 2;
        let dividend = dividend << shift;

        // One more bit says if anything remains, which decides a tie.
        let has_rest = (&dividend % divisor).sign() != Sign::NoSign;
        let mantissa = dividend / divisor * 2 + u32::from(has_rest);
        Self::rounded(mantissa, exponent - shift as i64 - 1, precision)
    }

    /// Returns the mantissa and the exponent of a finite number.
    fn parts(&self) -> Option<(BigInt, i64)> {
        match &self.form {
            Form::Small(small) => Some(((*small).into(), 0)),
            Form::Large(parts) => Some(parts.as_ref().clone()),
            Form::NegativeZero => Some((0.into(), 0)),
            Form::Infinite { .. } => None,
        }
    }

    /// Returns the mantissas of two finite numbers for a common exponent, and that exponent.
    fn aligned(&self, other: &Self) -> Option<(BigInt, BigInt, i64)> {
        let (left, left_exponent) = self.parts()?;
        let (right, right_exponent) = other.parts()?;
        let exponent = left_exponent.min(right_exponent);
        Some((
            left << (left_exponent - exponent),
            right << (right_exponent - exponent),
            exponent,
        ))
    }

    /// Returns true if it has a minus sign, as `-0` does too.
    pub(crate) fn is_negative(&self) -> bool {
        match &self.form {
            Form::Small(small) => *small < 0,
            Form::Large(parts) => parts.0.sign() == Sign::Minus,
            Form::NegativeZero => true,
            Form::Infinite { is_negative } => *is_negative,
        }
    }

    pub(crate) fn is_zero(&self) -> bool {
        matches!(self.form, Form::Small(0) | Form::NegativeZero)
    }

    pub(crate) fn is_infinite(&self) -> bool {
        matches!(self.form, Form::Infinite { .. })
    }

    fn has_fraction(&self) -> bool {
        matches!(&self.form, Form::Large(parts) if parts.1 < 0)
    }

    /// Returns its value if that is a whole number.
    pub(crate) fn to_integer(&self) -> Option<BigInt> {
        let (mantissa, exponent) = self.parts()?;
        (exponent >= 0).then(|| mantissa << exponent)
    }

    pub(crate) fn to_i64(&self) -> Option<i64> {
        match self.form {
            Form::Small(small) => Some(small),
            _ => self.to_integer()?.try_into().ok(),
        }
    }

    pub(crate) fn to_float(&self) -> f64 {
        self.to_string().parse().unwrap_or(f64::NAN)
    }

    pub(crate) fn negate(&self) -> Self {
        let form = match &self.form {
            Form::Small(0) => Form::NegativeZero,
            Form::Small(i64::MIN) => Form::Large(Arc::new((1.into(), 63))),
            Form::Small(small) => Form::Small(-small),
            Form::Large(parts) => Form::Large(Arc::new((-&parts.0, parts.1))),
            Form::NegativeZero => Form::Small(0),
            Form::Infinite { is_negative } => Form::Infinite {
                is_negative: !is_negative,
            },
        };
        Self { form, ..*self }
    }

    pub(crate) fn with_sign(&self, is_negative: bool) -> Self {
        if self.is_negative() == is_negative {
            self.clone()
        } else {
            self.negate()
        }
    }

    pub(crate) fn add(&self, other: &Self) -> Result<Self> {
        let Some((left, right, exponent)) = self.aligned(other) else {
            if self.form == other.negate().form {
                return Err(undefined());
            }
            return Ok(if self.is_infinite() { self } else { other }.clone());
        };

        let sum = Self::rounded(left + right, exponent, self.precision.max(other.precision))?;
        Ok(sum.with_sign(sum.is_negative() || self.is_negative() && other.is_negative()))
    }

    /// Returns the product, whose precision grows as far as it has to.
    pub(crate) fn multiply(&self, other: &Self) -> Result<Self> {
        let mut product = self.product(other, TEXT_PRECISION)?;
        let needed = product.parts().map_or(0, |(mantissa, _)| {
            mantissa.bits() - mantissa.trailing_zeros().unwrap_or(0)
        });
        product.precision = needed.max(self.precision).max(other.precision);
        Ok(product)
    }

    fn product(&self, other: &Self, precision: u64) -> Result<Self> {
        let product = match self.parts().zip(other.parts()) {
            Some((left, right)) => Self::rounded(left.0 * right.0, left.1 + right.1, precision)?,
            None if self.is_zero() || other.is_zero() => return Err(undefined()),
            None => Self::infinite(false),
        };
        Ok(product.with_sign(self.is_negative() != other.is_negative()))
    }

    pub(crate) fn divide(&self, other: &Self) -> Result<Self> {
        let precision = self.precision.max(other.precision);
        let quotient = match (
            self.with_sign(false).parts(),
            other.with_sign(false).parts(),
        ) {
            _ if self.is_zero() && other.is_zero() => return Err(undefined()),
            (None, None) => return Err(undefined()),
            (Some(_), None) => 0.into(),
            (Some(left), Some(right)) if !other.is_zero() => {
                Self::quotient(left.0, &right.0, left.1 - right.1, precision)?
            }
            _ => Self::infinite(false),
        };
        Ok(quotient.with_sign(self.is_negative() != other.is_negative()))
    }

    /// Returns the remainder, which has the sign and the precision of this number.
    pub(crate) fn remainder(&self, other: &Self) -> Result<Self> {
        if other.is_zero() {
            return Ok(self.clone());
        }

        let quotient = self.divide(other)?;
        let times = if quotient.is_negative() {
            quotient.ceil()?
        } else {
            quotient.floor()?
        };
        let taken = other.product(&times, self.precision)?;
        self.add(&taken.negate())
    }

    pub(crate) fn floor(&self) -> Result<Self> {
        match self.parts() {
            Some((mantissa, exponent)) if exponent <= 0 => {
                Self::rounded(mantissa >> -exponent, 0, self.precision)
            }
            _ => Ok(self.clone()),
        }
    }

    pub(crate) fn ceil(&self) -> Result<Self> {
        let opposite = self.negate().floor()?;
        Ok(if opposite.is_zero() {
            opposite
        } else {
            opposite.negate()
        })
    }

    pub(crate) fn compare(&self, other: &Self) -> Ordering {
        if let (Form::Small(left), Form::Small(right)) = (&self.form, &other.form) {
            return left.cmp(right);
        }
        let rank = |number: &Self| match number.form {
            Form::Infinite { is_negative: true } => -1,
            Form::Infinite { is_negative: false } => 1,
            _ => 0,
        };
        match self.aligned(other) {
            Some((left, right, _)) => left.cmp(&right),
            None => rank(self).cmp(&rank(other)),
        }
    }

    /// Returns true if both are the same number. Fractions are if they print the same, whatever
    /// their precisions.
    pub(crate) fn equals(&self, other: &Self) -> bool {
        if self.has_fraction() && other.has_fraction() {
            return self.to_string() == other.to_string();
        }
        self.compare(other).is_eq()
    }
}

fn undefined() -> Error {
    Error::invalid("the result is not a number")
}

pub(crate) fn out_of_range() -> Error {
    Error::limit(format!(
        "the exponent of a number may be at most {MAX_EXPONENT}"
    ))
}
