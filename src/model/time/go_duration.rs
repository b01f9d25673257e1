//! Durations as Go's standard library writes them: `1h30m`, `-1.5h`, `500ms`.

/// Returns the nanoseconds of a duration, if they fit in 64 bits.
pub fn parse(text: &str) -> Option<i64> {
    let terms = text.strip_prefix(['+', '-']).unwrap_or(text);
    let nanos = i128::try_from(unsigned(terms)?).ok()?;
    i64::try_from(if text.starts_with('-') { -nanos } else { nanos }).ok()
}

/// Returns the nanoseconds of a duration without a sign.
pub(super) fn unsigned(text: &str) -> Option<u128> {
    if text == "0" {
        return Some(0);
    }

    let (mut sum, mut rest) = first_term(text)?;
    while !rest.is_empty() {
        let (nanos, tail) = first_term(rest)?;
        sum = sum.checked_add(nanos)?;
        rest = tail;
    }
    Some(sum)
}

/// Returns the nanoseconds of the first number with its unit, and the text after it.
fn first_term(text: &str) -> Option<(u128, &str)> {
    let (whole, rest) = digits(text);
    let (fraction, rest) = rest.strip_prefix('.').map_or(("", rest), digits);
    if whole.is_empty() && fraction.is_empty() {
        return None;
    }
    let end = rest.find(|c: char| c == '.' || c.is_ascii_digit());
    let (name, rest) = rest.split_at(end.unwrap_or(rest.len()));
    let unit: u128 = match name {
        "ns" => 1,
        "us" | "\u{b5}s" | "\u{3bc}s" => 1_000,
        "ms" => 1_000_000,
        "s" => 1_000_000_000,
        "m" => 60_000_000_000,
        "h" => 3_600_000_000_000,
        _ => return None,
    };
    let whole: u128 = if whole.is_empty() {
        0
    } else {
        whole.parse().ok()?
    };
    // Digits beyond the 18th are less than a nanosecond of any unit.
    let fraction = &fraction[..fraction.len().min(18)];
    let scale = 10_f64.powi(i32::try_from(fraction.len()).ok()?);
    let part = fraction.parse::<u64>().unwrap_or(0) as f64 * (unit as f64 / scale);
    Some((whole.checked_mul(unit)?.checked_add(part as u128)?, rest))
}

fn digits(text: &str) -> (&str, &str) {
    let end = text.find(|c: char| !c.is_ascii_digit());
    text.split_at(end.unwrap_or(text.len()))
}

#[cfg(test)]
mod tests;
