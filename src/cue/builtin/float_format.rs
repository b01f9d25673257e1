//! Formats and parses floats in Go's formats: `e`, `f`, `g`, `x` and `b`.

/// No float has more decimal places than this. Rust's formatter refuses far larger precisions.
const MAX_PLACES: usize = 1100;

/// Formats a float. A negative `precision` means the fewest digits that read back the same. An
/// unknown format gives `%` and its letter. Returns `None` if `bits` is neither 32 nor 64.
pub(crate) fn format_float(value: f64, format: u8, precision: i64, bits: i64) -> Option<String> {
    let single = match bits {
        32 => true,
        64 => false,
        _ => return None,
    };
    let value = if single {
        f64::from(value as f32)
    } else {
        value
    };
    if value.is_nan() {
        return Some("NaN".into());
    }
    if value.is_infinite() {
        return Some(if value > 0.0 { "+Inf" } else { "-Inf" }.into());
    }
    let sign = if value.is_sign_negative() { "-" } else { "" };
    let positive = value.abs();
    let limit = usize::try_from(precision).ok();
    let body = match format {
        b'b' => binary(positive, single),
        b'x' | b'X' => hexadecimal(positive, limit),
        b'e' | b'E' => {
            let (mantissa, power) = scientific(positive, limit, single);
            format!("{mantissa}e{power:+03}")
        }
        b'f' => fixed(positive, limit, single),
        b'g' | b'G' => general(positive, limit, single),
        other => return Some(format!("%{}", char::from(other))),
    };

    let mut text = format!("{sign}{body}");
    if format.is_ascii_uppercase() {
        text.make_ascii_uppercase();
    }
    Some(text)
}

/// Returns the mantissa and the power of ten, such as `1.5` and 3 for 1500.
fn scientific(value: f64, places: Option<usize>, single: bool) -> (String, i64) {
    let text = match places {
        Some(places) => format!("{value:.*e}", places.min(MAX_PLACES)),
        None if single => format!("{:e}", value as f32),
        None => format!("{value:e}"),
    };
    let (mantissa, power) = text.split_once('e').unwrap_or_default();
    (
        mantissa.to_owned() + &spare_zeros(places),
        power.parse().unwrap_or(0),
    )
}

fn fixed(value: f64, places: Option<usize>, single: bool) -> String {
    let text = match places {
        Some(places) => format!("{value:.*}", places.min(MAX_PLACES)),
        None if single => (value as f32).to_string(),
        None => value.to_string(),
    };
    text + &spare_zeros(places)
}

fn spare_zeros(places: Option<usize>) -> String {
    "0".repeat(places.unwrap_or(0).saturating_sub(MAX_PLACES))
}

/// Formats with some significant digits, by the rule that the C standard gives for `%g`.
fn general(value: f64, digits: Option<usize>, single: bool) -> String {
    let digits = digits.map(|it| it.clamp(1, MAX_PLACES));
    let (mantissa, power) = scientific(value, digits.map(|it| it - 1), single);

    if (-4..digits.unwrap_or(6) as i64).contains(&power) {
        let places = digits.map(|it| (it as i64 - 1 - power) as usize);
        without_final_zeros(&fixed(value, places, single)).to_owned()
    } else {
        format!("{}e{power:+03}", without_final_zeros(&mantissa))
    }
}

fn without_final_zeros(number: &str) -> &str {
    if number.contains('.') {
        number.trim_end_matches('0').trim_end_matches('.')
    } else {
        number
    }
}

/// Splits a float into `mantissa · 2^exponent`.
fn parts(value: f64, single: bool) -> (u64, i32) {
    let (bits, width, bias) = if single {
        (u64::from((value as f32).to_bits()), 23, -127)
    } else {
        (value.to_bits(), 52, -1023)
    };
    let exponent = ((bits >> width) & if single { 0xff } else { 0x7ff }) as i32;
    let mantissa = bits & ((1 << width) - 1);
    if exponent == 0 {
        (mantissa, 1 + bias - width)
    } else {
        (mantissa | 1 << width, exponent + bias - width)
    }
}

fn binary(value: f64, single: bool) -> String {
    let (mantissa, exponent) = parts(value, single);
    format!("{mantissa}p{exponent:+}")
}

/// Formats a float as `0x1.8p+01`. Scaling by powers of two is exact, so it can round as a float.
fn hexadecimal(value: f64, precision: Option<usize>) -> String {
    const ALL_PLACES: usize = 13;
    let places = precision.map_or(ALL_PLACES, |it| it.min(ALL_PLACES));
    let bits = 4 * places as i32 + 1;

    let (fraction, power) = libm::frexp(value);
    let (fraction, carry) = libm::frexp(libm::ldexp(fraction, bits).round_ties_even());
    let power = if value == 0.0 {
        0
    } else {
        power - 1 + carry - bits
    };

    let digits = format!("{:x}", libm::ldexp(fraction, bits) as u64);
    let (first, rest) = digits.split_at(1);
    let rest = rest.trim_end_matches('0');
    let zeros = "0".repeat(precision.unwrap_or(0).saturating_sub(rest.len()));
    format!("0x{first}.{rest}{zeros}p{power:+03}").replace(".p", "p")
}

/// Returns true if the text is a spelling of infinity.
pub(crate) fn names_infinity(text: &str) -> bool {
    let text = text
        .strip_prefix(['+', '-'])
        .unwrap_or(text)
        .to_ascii_lowercase();
    text == "inf" || text == "infinity"
}

/// Parses a float in Go's syntax. It is infinite if it is out of range, and `None` if it is
/// invalid.
pub(crate) fn parse_float(text: &str, bits: i64) -> Option<f64> {
    let (negative, body) = match text.as_bytes().first()? {
        b'-' => (true, &text[1..]),
        b'+' => (false, &text[1..]),
        _ => (false, text),
    };
    let lower = body.to_ascii_lowercase();
    if matches!(lower.as_str(), "inf" | "infinity") {
        return Some(if negative {
            f64::NEG_INFINITY
        } else {
            f64::INFINITY
        });
    }
    if lower == "nan" && !text.starts_with(['+', '-']) {
        return Some(f64::NAN);
    }
    if !separators_fine(&lower) {
        return None;
    }
    let hexadecimal = lower.strip_prefix("0x");
    let plain: String = lower.chars().filter(|c| *c != '_').collect();
    let value = match hexadecimal {
        Some(_) => parse_hexadecimal(&plain[2..], bits == 32)?,
        None => {
            if !decimal_syntax(&plain) {
                return None;
            }
            if bits == 32 {
                f64::from(plain.parse::<f32>().ok()?)
            } else {
                plain.parse().ok()?
            }
        }
    };
    Some(if negative { -value } else { value })
}

fn separators_fine(text: &str) -> bool {
    let bytes = text.as_bytes();
    bytes
        .iter()
        .enumerate()
        .filter(|(_, b)| **b == b'_')
        .all(|(i, _)| {
            let before = i.checked_sub(1).and_then(|i| bytes.get(i));
            let after = bytes.get(i + 1);
            before.is_some_and(|b| b.is_ascii_hexdigit() || *b == b'x')
                && after.is_some_and(u8::is_ascii_hexdigit)
        })
}

fn decimal_syntax(text: &str) -> bool {
    let (mantissa, exponent) = text
        .split_once('e')
        .map_or((text, None), |(m, e)| (m, Some(e)));
    let digits = mantissa.bytes().filter(u8::is_ascii_digit).count();
    let points = mantissa.bytes().filter(|b| *b == b'.').count();
    let exponent_fine = exponent.is_none_or(|e| {
        let e = e.strip_prefix(['+', '-']).unwrap_or(e);
        !e.is_empty() && e.bytes().all(|b| b.is_ascii_digit())
    });
    digits > 0 && points <= 1 && digits + points == mantissa.len() && exponent_fine
}

fn parse_hexadecimal(text: &str, single: bool) -> Option<f64> {
    let (mantissa, exponent) = text.split_once('p')?;
    let unsigned = exponent.strip_prefix(['+', '-']).unwrap_or(exponent);
    if unsigned.is_empty() || !unsigned.bytes().all(|b| b.is_ascii_digit()) {
        return None;
    }
    let mut exponent = exponent
        .parse::<i64>()
        .unwrap_or(if exponent.starts_with('-') {
            -1_000_000
        } else {
            1_000_000
        });
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    if whole.is_empty() && fraction.is_empty() {
        return None;
    }
    let mut value: u64 = 0;
    let mut sticky = false;
    for (i, digit) in whole.chars().chain(fraction.chars()).enumerate() {
        let digit = u64::from(digit.to_digit(16)?);
        if value >> 58 == 0 {
            value = value << 4 | digit;
            if i >= whole.len() {
                exponent -= 4;
            }
        } else {
            sticky |= digit != 0;
            if i < whole.len() {
                exponent += 4;
            }
        }
    }
    if value == 0 {
        return Some(0.0);
    }
    Some(round_binary(value, sticky, exponent, single))
}

/// Returns `value · 2^exponent`, rounded half to even. `sticky` is true if non-zero digits were
/// lost.
fn round_binary(value: u64, sticky: bool, exponent: i64, single: bool) -> f64 {
    let (width, smallest) = if single { (24, -149) } else { (53, -1074) };
    let length = i64::from(64 - value.leading_zeros());
    let drop = (length - width).max(smallest - exponent).max(0);
    let (mut mantissa, half, rest) = if drop > 64 {
        (0, false, true)
    } else if drop == 0 {
        (value, false, sticky)
    } else {
        let wide = u128::from(value);
        let kept = (wide >> drop) as u64;
        let half = wide >> (drop - 1) & 1 == 1;
        let rest = sticky || wide & ((1u128 << (drop - 1)) - 1) != 0;
        (kept, half, rest)
    };
    if half && (rest || mantissa & 1 == 1) {
        mantissa += 1;
    }
    let scaled = scale(mantissa as f64, exponent.saturating_add(drop));
    if single {
        f64::from(scaled as f32)
    } else {
        scaled
    }
}

fn scale(mut value: f64, mut exponent: i64) -> f64 {
    while exponent > 1000 && value.is_finite() {
        value *= 2f64.powi(1000);
        exponent -= 1000;
    }
    while exponent < -1000 && value != 0.0 {
        value *= 2f64.powi(-1000);
        exponent += 1000;
    }
    value * 2f64.powi(exponent.clamp(-1074, 1023) as i32)
}
