//! Exponential, logarithms, powers and roots at 34 digits.

use super::arith::{ArithmeticError, PRECISION, Result};
use super::decimal::{Decimal, Form};
use super::parse::parse_decimal;
use num_bigint::Sign;

/// Digits of intermediate results.
const WORK: u32 = PRECISION + 26;

/// The natural logarithm of ten.
const LN10: &str =
    "2.302585092994045684017991454684364207601101488628772976033327900967572609677352480";

/// The natural logarithm of two.
const LN2: &str =
    "0.6931471805599453094172321214581765680755001343602552541206800094933936219696947156";

/// Largest argument of the exponential: beyond it the result is out of range.
const EXP_LIMIT: i64 = 23_000;

/// Most terms of a series.
const TERMS: u32 = 2_000;

fn add(a: &Decimal, b: &Decimal) -> Result<Decimal> {
    a.sum(b)?.rounded(WORK)
}

fn sub(a: &Decimal, b: &Decimal) -> Result<Decimal> {
    add(a, &b.negated())
}

fn mul(a: &Decimal, b: &Decimal) -> Result<Decimal> {
    a.product(b)?.rounded(WORK)
}

fn quo(a: &Decimal, b: &Decimal) -> Result<Decimal> {
    a.quotient(b, WORK)
}

fn int(value: i64) -> Decimal {
    Decimal::from_i64(value)
}

fn ln10() -> Decimal {
    parse_decimal(LN10).unwrap_or(Decimal::ZERO)
}

/// Returns true if a term no longer changes a sum of about one.
fn is_negligible(term: &Decimal) -> bool {
    term.is_zero() || term.digits() + i64::from(term.exponent()) < -i64::from(WORK)
}

impl Decimal {
    /// e to the power of the value. Fails beyond the range of exponents.
    pub fn exp(&self) -> Result<Self> {
        match self.form {
            Form::NaN => return Ok(Self::NAN),
            Form::Infinite if self.negative => return Ok(Self::ZERO),
            Form::Infinite => return Ok(Self::INFINITY),
            Form::Finite => {}
        }
        if self.is_zero() {
            return Ok(int(1));
        }
        self.exp_exact()?.rounded(PRECISION)
    }

    fn exp_exact(&self) -> Result<Self> {
        if self.abs().order(&int(EXP_LIMIT)).is_gt() {
            return Err(ArithmeticError::Overflow);
        }
        // e^x = 10^k · e^r with |r| below ln(10)
        let k = quo(self, &ln10())?
            .to_integral()
            .and_then(|k| k.to_i64())
            .unwrap_or(0);
        let r = sub(self, &mul(&int(k), &ln10())?)?;
        let (mut sum, mut term) = (int(1), int(1));
        for n in 1..TERMS {
            term = quo(&mul(&term, &r)?, &int(i64::from(n)))?;
            sum = add(&sum, &term)?;
            if is_negligible(&term) {
                break;
            }
        }
        sum.shifted(k)
    }

    /// Returns the natural logarithm. Negative numbers have none; that of zero is minus infinity.
    pub fn ln(&self) -> Result<Self> {
        self.logarithm(Ok)
    }

    /// Returns the logarithm to the base of ten.
    pub fn log10(&self) -> Result<Self> {
        self.logarithm(|natural| quo(&natural, &ln10()))
    }

    fn logarithm(&self, to_base: fn(Self) -> Result<Self>) -> Result<Self> {
        match (self.form, self.sign()) {
            (Form::Finite, 1) => match self.ln_exact()? {
                natural if natural.is_zero() => Ok(Self::ZERO),
                natural => to_base(natural)?.rounded(PRECISION),
            },
            (Form::Finite, 0) => Ok(Self::INFINITY.with_sign(true)),
            (Form::Infinite, 1) | (Form::NaN, _) => Ok(self.abs()),
            _ => Err(ArithmeticError::InvalidOperation),
        }
    }

    /// Writes a positive number as `rest · 2^twos · 10^tens`, and adds the three logarithms.
    ///
    /// Both powers are the nearest ones. So they are zero for a number close to one, whose tiny
    /// logarithm would otherwise lose its digits in the sum.
    fn ln_exact(&self) -> Result<Self> {
        let tripled = mul(self, &int(3))?;
        let tens = tripled.digits() + i64::from(tripled.exponent) - 1;
        let scaled = self.clone().shifted(-tens)?;
        let twos = scaled.to_f64().log2().round() as i32;
        let rest = scaled.product(&Self::from_f64(libm::ldexp(1.0, -twos)))?;

        // ln(1 + d) = d · (1 - d · (1/2 - d · (1/3 - …))). Each three terms give a digit at least.
        let distance = sub(&rest, &int(1))?;
        let mut log = Self::ZERO;
        for n in (1..=3 * i64::from(WORK)).rev() {
            log = mul(&distance, &sub(&quo(&int(1), &int(n))?, &log)?)?;
        }

        let ln2 = parse_decimal(LN2).unwrap_or(Self::ZERO);
        log = add(&log, &mul(&int(twos.into()), &ln2)?)?;
        add(&log, &mul(&int(tens), &ln10())?)
    }

    /// Returns the logarithm to the base of two: a quotient, without trailing zeros.
    pub(crate) fn log2(&self) -> Result<Self> {
        let two = int(2).ln()?;
        self.ln()?.quo_reduced(&two)
    }

    /// Returns the value to the power of another.
    pub fn pow(&self, y: &Self) -> Result<Self> {
        if self.form == Form::NaN || y.form == Form::NaN {
            return Ok(Self::NAN);
        }
        let is_whole = y.is_finite() && y.is_integral();
        if self.is_zero() && y.is_zero() || self.sign() < 0 && !is_whole {
            return Err(ArithmeticError::InvalidOperation);
        }

        let size = match (self.is_zero(), self.form) {
            _ if y.is_zero() => int(1),
            (false, Form::Finite) => self.abs().positive_power(y)?,
            (is_zero, _) if is_zero == y.negative => Self::INFINITY,
            _ => Self::ZERO,
        };
        let is_odd = is_whole && y.to_bigint().is_some_and(|it| it.bit(0));
        size.with_sign(self.negative && is_odd).rounded(PRECISION)
    }

    /// Multiplies out the whole part of the power, so that `1.5²` is exactly `2.25`.
    fn positive_power(&self, y: &Self) -> Result<Self> {
        let whole = y.truncated().ok_or(ArithmeticError::InvalidOperation)?;
        let (sign, count) = whole.to_bigint().unwrap_or_default().into_parts();

        let mut power = int(1);
        for bit in (0..count.bits()).rev() {
            power = mul(&power, &power)?;
            if count.bit(bit) {
                power = mul(&power, self)?;
            }
        }
        if sign == Sign::Minus {
            power = quo(&int(1), &power)?;
        }

        if y.is_integral() {
            return Ok(power);
        }
        mul(
            &power,
            &mul(&sub(y, &whole)?, &self.ln_exact()?)?.exp_exact()?,
        )
    }

    /// Returns the cube root.
    pub(crate) fn cbrt(&self) -> Result<Self> {
        if self.form != Form::Finite {
            return Ok(self.clone());
        }
        if self.is_zero() {
            let mut zero = self.clone();
            zero.exponent /= 3;
            return Ok(zero);
        }
        super::arith::check_range(self.exponent.into())?;

        let x = self.abs();
        // To [1, 1000) by powers of a thousand.
        let shift = (x.digits() + i64::from(x.exponent) - 1).div_euclid(3);
        let reduced = x.shifted(-3 * shift)?;
        let mut z = Self::from_f64(reduced.to_f64().cbrt());
        for _ in 0..6 {
            // Z = (2z + x/z²) / 3.
            let step = quo(&reduced, &mul(&z, &z)?)?;
            z = quo(&add(&add(&z, &z)?, &step)?, &int(3))?;
        }
        Ok(z.shifted(shift)?
            .rounded(PRECISION)?
            .with_sign(self.negative))
    }
}
