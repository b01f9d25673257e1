//! The wire encodings of numbers, and their precision.

use crate::ValueError;
use num_bigint::BigUint;
use pravo_model::Number;
use std::cmp::Ordering;

/// The precision of numbers in plugins, in bits.
const PRECISION: u64 = 512;

/// Decimals with up to this many digits stay distinct when they are rounded to [`PRECISION`].
const DISTINCT_DIGITS: usize = 153;

/// This many decimal digits identify every rounded number.
const ENOUGH_DIGITS: usize = 156;

/// The form of a number in msgpack.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Form<'a> {
    /// A whole number of 64 bits, in the fewest bytes.
    Integer(i64),
    /// A fraction that a double holds exactly.
    Double(f64),
    /// Everything else, as decimal text.
    Text(&'a str),
}

/// Chooses the form.
pub(crate) fn form(number: &Number) -> Form<'_> {
    if let Some(integer) = number.as_i64() {
        return Form::Integer(integer);
    }
    let text = number.as_str();
    match text.split_once('.') {
        Some((_, fraction)) => match exact_double(text, fraction.len()) {
            Some(double) => Form::Double(double),
            None => Form::Text(text),
        },
        None => Form::Text(text),
    }
}

/// Returns the double that is exactly the decimal of that text, which has so many fraction digits
/// and ends in none that is zero. A double with `n` binary fraction digits has exactly `n` decimal
/// ones, so its text to that many digits is exact.
fn exact_double(text: &str, fraction_digits: usize) -> Option<f64> {
    let double: f64 = text.parse().ok()?;
    let same = binary_fraction_digits(double) == fraction_digits
        && format!("{double:.fraction_digits$}") == text;
    same.then_some(double)
}

fn binary_fraction_digits(double: f64) -> usize {
    let bits = double.to_bits();
    let exponent = ((bits >> 52) & 0x7ff) as i64;
    let fraction = bits & ((1 << 52) - 1);
    let (mantissa, exponent) = match exponent {
        0 => (fraction, -1074),
        _ => (fraction | (1 << 52), exponent - 1075),
    };
    if mantissa == 0 {
        return 0;
    }
    let digits = -exponent - i64::from(mantissa.trailing_zeros());
    usize::try_from(digits).unwrap_or(0)
}

/// Converts a double from the wire. A whole number keeps all its digits, and a fraction gets its
/// shortest decimal form. Returns `None` for infinity and NaN.
pub(crate) fn from_double(double: f64) -> Option<Number> {
    if double.is_finite() && double.fract() == 0.0 {
        return Number::parse(&format!("{double:.0}")).map(rounded);
    }
    Number::from_f64(double)
}

/// Parses a decimal, rounded to 512 bits as plugins do.
///
/// # Errors
/// Fails if the text is not a decimal, or is too long.
pub(crate) fn from_text(text: &str) -> Result<Number, ValueError> {
    let number = Number::parse(text)
        .ok_or_else(|| ValueError::new("expected a decimal number of at most 5000 digits"))?;
    Ok(rounded(number))
}

fn rounded(number: Number) -> Number {
    let text = number.as_str();
    if text.len() <= DISTINCT_DIGITS {
        return number;
    }
    let (sign, size) = match text.strip_prefix('-') {
        Some(size) => ("-", size),
        None => ("", text),
    };
    let rounded = format!("{sign}{}", Binary::nearest(size).decimal());
    Number::parse(&rounded).unwrap_or(number)
}

/// `mantissa / 2^places`, where the mantissa is odd and has at most [`PRECISION`] digits.
#[derive(Debug, PartialEq)]
struct Binary {
    mantissa: BigUint,
    places: i64,
}

impl Binary {
    /// The number nearest to a decimal without sign; of two equally near ones the even one.
    fn nearest(text: &str) -> Self {
        let number = text.split_once('e').unwrap_or((text, "0"));
        let exponent: i64 = number.1.parse().unwrap_or_default();
        let (whole, fraction) = number.0.split_once('.').unwrap_or((number.0, ""));
        let digits: BigUint = format!("{whole}{fraction}").parse().unwrap_or_default();
        let tens = exponent - fraction.len() as i64;
        let power = BigUint::from(10u8).pow(tens.unsigned_abs() as u32);
        let (above, below) = if tens >= 0 {
            (digits * power, BigUint::from(1u8))
        } else {
            (digits, power)
        };
        let mut places = PRECISION as i64 - above.bits() as i64 + below.bits() as i64;
        let mut mantissa = quotient(&above, &below, places);
        if mantissa.bits() > PRECISION {
            places -= 1;
            mantissa = quotient(&above, &below, places);
        }
        let zeros = mantissa.trailing_zeros().unwrap_or_default();
        Self {
            mantissa: mantissa >> zeros,
            places: places - zeros as i64,
        }
    }

    /// Returns the decimal text with the fewest digits that no other number of this precision is
    /// nearer to.
    fn decimal(&self) -> String {
        let shift = self.places.unsigned_abs();
        let (digits, places) = if self.places > 0 {
            // Dividing by 2 is multiplying by 5 and dividing by 10.

            (
                &self.mantissa * BigUint::from(5u8).pow(shift as u32),
                self.places,
            )
        } else {
            (&self.mantissa << shift, 0)
        };
        let length = digits.to_string().len();
        let shortened = (DISTINCT_DIGITS..=ENOUGH_DIGITS).map(|wanted| {
            let dropped = length.saturating_sub(wanted) as u32;
            let unit = BigUint::from(10u8).pow(dropped);
            let kept = (&digits + (&unit >> 1u8)) / unit;
            format!("{kept}e{}", i64::from(dropped) - places)
        });
        let mut shortened = shortened.filter(|text| Self::nearest(text) == *self);
        shortened
            .next()
            .unwrap_or_else(|| format!("{digits}e-{places}"))
    }
}

/// `above / below * 2^places`, rounded to a whole number; a half to the even one.
fn quotient(above: &BigUint, below: &BigUint, places: i64) -> BigUint {
    let shift = places.unsigned_abs();
    let (above, below) = if places >= 0 {
        (above << shift, below.clone())
    } else {
        (above.clone(), below << shift)
    };
    let whole = &above / &below;
    let twice_rest = (above - &whole * &below) << 1u8;
    let up = match twice_rest.cmp(&below) {
        Ordering::Less => false,
        Ordering::Equal => whole.bit(0),
        Ordering::Greater => true,
    };
    whole + u8::from(up)
}

#[cfg(test)]
mod tests;
