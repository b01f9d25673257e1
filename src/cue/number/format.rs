//! Formats decimals, as plain digits or as the to-scientific-string of General Decimal Arithmetic.

use super::decimal::{Decimal, Form};
use std::fmt;

/// Zeros with more fraction digits than this print with an exponent.
const ZERO_DIGITS_LIMIT: i32 = 2000;

impl Decimal {
    fn push_sign_or_special(&self, out: &mut String) -> bool {
        if self.negative {
            out.push('-');
        }
        match self.form {
            Form::Finite => return false,
            Form::NaN => out.push_str("NaN"),
            Form::Infinite => out.push_str("Infinity"),
        }
        true
    }

    /// Returns `1.50`, `1E+3`, `0.000001` or `1E-7`. The digits are plain if the exponent is at
    /// most 0 and the first digit stands at or above 10⁻⁶.
    pub fn to_scientific(&self) -> String {
        let smallest = if self.is_zero() {
            -ZERO_DIGITS_LIMIT
        } else {
            -6
        };
        if !self.is_finite() || self.exponent <= 0 && self.magnitude() >= smallest.into() {
            return self.to_plain();
        }

        let mantissa = Self {
            exponent: 1 - self.digits() as i32,
            ..self.clone()
        };
        format!("{}E{:+}", mantissa.to_plain(), self.magnitude())
    }

    /// Returns all digits without an exponent.
    pub fn to_plain(&self) -> String {
        let mut out = String::new();
        if !self.push_sign_or_special(&mut out) {
            self.push_plain(&self.coefficient.text(), &mut out);
        }
        out
    }

    fn push_plain(&self, digits: &str, out: &mut String) {
        if self.exponent >= 0 {
            out.push_str(digits);
            out.extend(std::iter::repeat_n(
                '0',
                self.exponent.unsigned_abs() as usize,
            ));
            return;
        }
        let places = self.exponent.unsigned_abs() as usize;
        if places >= digits.len() {
            out.push_str("0.");
            out.extend(std::iter::repeat_n('0', places - digits.len()));
            out.push_str(digits);
        } else {
            let (whole, fraction) = digits.split_at(digits.len() - places);
            out.push_str(whole);
            out.push('.');
            out.push_str(fraction);
        }
    }
}

impl fmt::Display for Decimal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.to_scientific())
    }
}
