//! Reads number literals: a text is cut into its parts, and those give the value.

use super::arith::EXPONENT_LIMIT;
use super::{Coefficient, Decimal, Number, NumberKind};
use num_bigint::BigUint;
use std::fmt;

/// The prefixes of integers, with their bases and their names in messages.
const BASES: [(&str, u32, &str); 4] = [
    ("0x", 16, "hexadecimal number"),
    ("0X", 16, "hexadecimal number"),
    ("0o", 8, "octal number"),
    ("0b", 2, "binary number"),
];

/// The reason why a number literal is invalid, in the words of the reference implementation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LiteralError {
    /// A NUL byte.
    Nul,
    /// Two separators in a row, or one at the end.
    Separator,
    /// The named part of the literal is missing or wrong, with the literal.
    Illegal(&'static str, String),
    /// The multiplied number has a fraction.
    NotAnInt,
    /// The exponent is outside the range of decimals.
    ExponentOutOfRange(String),
}

impl fmt::Display for LiteralError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nul => write!(f, "illegal character NUL"),
            Self::Separator => write!(f, "illegal '_' in number"),
            Self::Illegal(_, text) if text.is_empty() => write!(f, "invalid number {text:?}"),
            Self::Illegal(part, text) => write!(f, "illegal {part} {text:?}"),
            Self::NotAnInt => write!(f, "number cannot be represented as int"),
            Self::ExponentOutOfRange(text) => write!(f, "exponent out of range in number {text:?}"),
        }
    }
}

impl std::error::Error for LiteralError {}

/// A suffix of an integer literal: a power of 1000 or, with `i`, of 1024.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Multiplier {
    /// 1 for K up to 5 for P.
    pub power: u32,
    /// True if the base is 1024.
    pub binary: bool,
}

impl Multiplier {
    /// Returns the multiplier that a text begins with, and the rest.
    fn cut(text: &str) -> Option<(Self, &str)> {
        let power = "KMGTP".find(text.chars().next()?)? as u32 + 1;
        let binary = text[1..].starts_with('i');
        Some((Self { power, binary }, &text[1 + usize::from(binary)..]))
    }

    fn apply(self, value: &Decimal) -> Option<Decimal> {
        let base: u64 = if self.binary { 1024 } else { 1000 };
        let product = value.mul(&Decimal::from_u64(base.pow(self.power))).ok()?;
        product.to_integral().filter(|_| product.is_integral())
    }
}

/// Reads a whole number literal, with optional sign.
pub fn parse_literal(source: &str) -> Result<Number, LiteralError> {
    if source.contains('\0') {
        return Err(LiteralError::Nul);
    }

    let (is_negative, text) = cut_sign(source);
    let illegal = |part| Err(LiteralError::Illegal(part, source.to_owned()));
    if let Some(&(prefix, base, name)) = BASES.iter().find(|it| text.starts_with(it.0)) {
        let (digits, rest) = cut_digits(&text[prefix.len()..], base)?;
        return match (digits, rest) {
            ("", _) => illegal(name),
            (_, "") => Ok(Number::from_int_decimal(Decimal::new(
                is_negative,
                coefficient(&[digits], base),
                0,
            ))),
            _ => illegal("number"),
        };
    }

    let parts = Parts::cut(text)?;
    let is_int = parts.fraction.is_none() && parts.exponent.is_none();
    if let Some(part) = parts.missing() {
        return illegal(part);
    }
    if is_int && parts.whole.len() > 1 && parts.whole.starts_with('0') {
        return illegal("integer number");
    }

    let value = parts
        .value(is_negative)
        .ok_or_else(|| LiteralError::ExponentOutOfRange(source.to_owned()));
    match Multiplier::cut(parts.rest).filter(|_| parts.exponent.is_none()) {
        Some((multiplier, "")) => multiplier
            .apply(&value?)
            .map(Number::from_int_decimal)
            .ok_or(LiteralError::NotAnInt),
        Some(_) => illegal("trailing characters in number"),
        None if !parts.rest.is_empty() => illegal("number"),
        None if is_int => value.map(Number::from_int_decimal),
        None => Ok(Number {
            kind: NumberKind::Float,
            value: value?,
        }),
    }
}

/// Reads `digits[.digits][e±digits]` with optional sign. `None` when it is none or out of range.
pub fn parse_decimal(text: &str) -> Option<Decimal> {
    let (is_negative, text) = cut_sign(text);
    let parts = Parts::cut(text).ok()?;
    if text.contains('_') || parts.missing().is_some() || !parts.rest.is_empty() {
        return None;
    }
    parts.value(is_negative)
}

/// The digits of a decimal number, and the text after it.
struct Parts<'a> {
    whole: &'a str,
    fraction: Option<&'a str>,
    /// The flag is true for a negative exponent.
    exponent: Option<(bool, &'a str)>,
    rest: &'a str,
}

impl<'a> Parts<'a> {
    fn cut(text: &'a str) -> Result<Self, LiteralError> {
        let (whole, rest) = cut_digits(text, 10)?;
        let mut parts = Self {
            whole,
            fraction: None,
            exponent: None,
            rest,
        };

        if let Some(text) = parts.rest.strip_prefix('.') {
            let (digits, rest) = cut_digits(text, 10)?;
            parts.fraction = Some(digits);
            parts.rest = rest;
        }
        if let Some((is_negative, text)) = parts.rest.strip_prefix(['e', 'E']).map(cut_sign) {
            let (digits, rest) = cut_digits(text, 10)?;
            parts.exponent = Some((is_negative, digits));
            parts.rest = rest;
        }
        Ok(parts)
    }

    /// Names a part that lacks its digits.
    fn missing(&self) -> Option<&'static str> {
        match (self.whole, self.fraction, self.exponent) {
            ("", None, _) => Some("number start"),
            ("", Some(""), _) => Some("fraction"),
            (_, _, Some((_, ""))) => Some("exponent"),
            _ => None,
        }
    }

    fn value(&self, is_negative: bool) -> Option<Decimal> {
        let fraction = self.fraction.unwrap_or_default();
        let places = fraction.bytes().filter(u8::is_ascii_digit).count() as i64;
        let mut exponent = 0;
        if let Some((is_negative, digits)) = self.exponent {
            exponent = digits.replace('_', "").parse().ok()?;
            exponent *= if is_negative { -1 } else { 1 };
        }

        // Converting many digits is slow, and no exponent could bring so many into range.
        let whole = self
            .whole
            .trim_start_matches('0')
            .bytes()
            .filter(u8::is_ascii_digit);
        if whole.count() as i64 + places > 4 * EXPONENT_LIMIT {
            return None;
        }

        super::arith::check_range(places).ok()?;
        let digits = coefficient(&[self.whole, fraction], 10);
        Decimal::new(is_negative, digits, -places as i32)
            .shifted(exponent)
            .ok()
    }
}

fn cut_sign(text: &str) -> (bool, &str) {
    (
        text.starts_with('-'),
        text.strip_prefix(['+', '-']).unwrap_or(text),
    )
}

/// Returns the digits and separators that a text begins with, and the rest.
fn cut_digits(text: &str, base: u32) -> Result<(&str, &str), LiteralError> {
    let length = text
        .find(|c: char| !c.is_digit(base) && c != '_')
        .unwrap_or(text.len());
    let (digits, rest) = text.split_at(length);
    if digits.ends_with('_') || digits.as_bytes().windows(2).any(|it| it == b"__") {
        return Err(LiteralError::Separator);
    }
    Ok((digits, rest))
}

fn coefficient(texts: &[&str], base: u32) -> Coefficient {
    let digits = || {
        texts
            .iter()
            .flat_map(|it| it.chars())
            .filter_map(|c| c.to_digit(base))
    };
    let small = digits().try_fold(0_u64, |sum, digit| {
        sum.checked_mul(base.into())?.checked_add(digit.into())
    });
    if let Some(small) = small {
        return Coefficient::from_u128(small.into());
    }

    let digits = Vec::from_iter(digits().map(|it| it as u8));
    Coefficient::from_big(BigUint::from_radix_be(&digits, base).unwrap_or_default())
}
