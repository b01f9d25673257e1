//! Prints numbers as decimals.

use super::{COUNT_PRECISION, Form, Number};
use num_bigint::BigUint;
use std::fmt;

/// A decimal without a sign. Those above zero are ordered by their values.
#[derive(PartialEq, PartialOrd)]
struct Decimal {
    /// The number of digits before the point, which may be negative.
    point: i64,
    /// The digits as numbers, without zeros at either end.
    digits: Vec<u8>,
}

impl fmt::Display for Number {
    /// Writes the shortest decimal that stands for this number alone, without an exponent.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.form {
            Form::Small(small) if self.precision >= COUNT_PRECISION => write!(f, "{small}"),
            _ => f.write_str(&self.signed(|| self.shortest().plain())),
        }
    }
}

impl Number {
    /// Formats it as `%f` does.
    pub(crate) fn fixed(&self, places: i64) -> String {
        self.signed(|| {
            let exact = self.exact();
            exact.rounded(exact.point + places).fixed(places)
        })
    }

    /// Formats it as `%e` does.
    pub(crate) fn scientific(&self, places: i64) -> String {
        self.signed(|| self.exact().rounded(places + 1).scientific(places))
    }

    /// Formats it as `%g` does, with at most this many digits or else with all that it needs.
    pub(crate) fn general(&self, digits: Option<i64>) -> String {
        self.signed(|| {
            let digits = digits.map(|count| count.max(1));
            let decimal =
                digits.map_or_else(|| self.shortest(), |count| self.exact().rounded(count));
            if (-4..digits.unwrap_or(6)).contains(&(decimal.point - 1)) {
                decimal.plain()
            } else {
                decimal.scientific(decimal.length() - 1)
            }
        })
    }

    fn signed(&self, magnitude: impl FnOnce() -> String) -> String {
        match (self.is_infinite(), self.is_negative()) {
            (true, true) => "-Inf".to_owned(),
            (true, false) => "+Inf".to_owned(),
            (false, true) => format!("-{}", magnitude()),
            (false, false) => magnitude(),
        }
    }

    fn exact(&self) -> Decimal {
        let (mantissa, exponent) = self.parts().unwrap_or_default();
        Decimal::new(mantissa.magnitude(), exponent)
    }

    /// Returns the fewest digits that lie within half a unit of the last bit.
    fn shortest(&self) -> Decimal {
        let exact = self.exact();
        let (mantissa, exponent) = self.parts().unwrap_or_default();
        let Some(zeros) = mantissa.trailing_zeros() else {
            return exact;
        };

        // With one bit more than the precision, the two bounds are the neighbours of the number.
        let odd = mantissa.magnitude() >> zeros;
        let shift = (self.precision + 1).saturating_sub(odd.bits());
        let middle = odd << shift;
        let [low, high] = [&middle - 1_u8, &middle + 1_u8]
            .map(|bound| Decimal::new(&bound, exponent + zeros as i64 - shift as i64));

        // A tie is rounded to the even mantissa.
        let is_even = !middle.bit(1);
        let reads_back =
            |it: &Decimal| low < *it && *it < high || is_even && [&low, &high].contains(&it);
        (1..exact.length())
            .flat_map(|length| {
                [
                    exact.rounded(length),
                    exact.cut(length, false),
                    exact.cut(length, true),
                ]
            })
            .find(reads_back)
            .unwrap_or(exact)
    }
}

impl Decimal {
    /// Returns all digits of `mantissa * 2^exponent`.
    fn new(mantissa: &BigUint, exponent: i64) -> Self {
        let whole = match u64::try_from(exponent) {
            Ok(shift) => mantissa << shift,
            Err(_) => mantissa * BigUint::from(5_u32).pow(exponent.unsigned_abs() as u32),
        };
        let digits = whole.to_radix_be(10);
        let point = digits.len() as i64 + exponent.min(0);
        Self::trimmed(digits, point)
    }

    fn trimmed(mut digits: Vec<u8>, point: i64) -> Self {
        while digits.last() == Some(&0) {
            digits.pop();
        }
        let point = if digits.is_empty() { 1 } else { point };
        Self { digits, point }
    }

    fn length(&self) -> i64 {
        self.digits.len() as i64
    }

    /// Returns a digit, which is zero outside of those that it has.
    fn digit(&self, index: i64) -> u8 {
        let found = usize::try_from(index)
            .ok()
            .and_then(|at| self.digits.get(at));
        found.copied().unwrap_or(0)
    }

    /// Rounds to a number of digits. A tie goes to the even one.
    fn rounded(&self, length: i64) -> Self {
        let is_tie = self.digit(length) == 5 && self.length() == length + 1;
        let raises = if is_tie {
            self.digit(length - 1) % 2 == 1
        } else {
            self.digit(length) >= 5
        };
        self.cut(length, raises)
    }

    fn cut(&self, length: i64, raises: bool) -> Self {
        let mut digits = self.digits[..length.clamp(0, self.length()) as usize].to_vec();
        if raises && length < self.length() {
            while digits.last() == Some(&9) {
                digits.pop();
            }
            match digits.last_mut() {
                Some(last) => *last += 1,
                None => return Self::trimmed(vec![1], self.point + 1),
            }
        }
        Self::trimmed(digits, self.point)
    }

    fn plain(&self) -> String {
        self.fixed((self.length() - self.point).max(0))
    }

    fn fixed(&self, places: i64) -> String {
        self.with_point(self.point, places)
    }

    fn scientific(&self, places: i64) -> String {
        format!("{}e{:+03}", self.with_point(1, places), self.point - 1)
    }

    fn with_point(&self, point: i64, places: i64) -> String {
        let mut text = String::new();
        for index in (point - 1).min(0)..point + places {
            if index == point {
                text.push('.');
            }
            text.push(char::from(b'0' + self.digit(index)));
        }
        text
    }
}
