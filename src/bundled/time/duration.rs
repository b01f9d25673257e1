//! Durations as Go's standard library writes them: `1h30m`, `-1.5h`, `500ms`.

/// Reads a duration in nanoseconds; `None` if it is none, or longer than 64 bits hold.
pub(super) fn parse(text: &str) -> Option<i64> {
    let (negative, mut rest) = match text.strip_prefix('-') {
        Some(rest) => (true, rest),
        None => (false, text.strip_prefix('+').unwrap_or(text)),
    };
    if rest == "0" {
        return Some(0);
    }
    let mut sum: i128 = 0;
    loop {
        let (nanos, tail) = one(rest)?;
        sum += i128::from(nanos);
        rest = tail;
        if rest.is_empty() {
            break;
        }
    }
    i64::try_from(if negative { -sum } else { sum }).ok()
}

/// The first number with its unit, and what follows.
fn one(text: &str) -> Option<(u64, &str)> {
    let (whole, rest) = digits(text);
    let (fraction, rest) = rest.strip_prefix('.').map_or(("", rest), digits);
    if whole.is_empty() && fraction.is_empty() {
        return None;
    }
    let end = rest.find(|c: char| c == '.' || c.is_ascii_digit());
    let (name, rest) = rest.split_at(end.unwrap_or(rest.len()));
    let unit: u64 = match name {
        "ns" => 1,
        "us" | "\u{b5}s" | "\u{3bc}s" => 1_000,
        "ms" => 1_000_000,
        "s" => 1_000_000_000,
        "m" => 60_000_000_000,
        "h" => 3_600_000_000_000,
        _ => return None,
    };
    let whole: u64 = if whole.is_empty() {
        0
    } else {
        whole.parse().ok()?
    };
    // Digits beyond the 18th are less than a nanosecond of any unit.
    let fraction = &fraction[..fraction.len().min(18)];
    let scale = 10_f64.powi(i32::try_from(fraction.len()).ok()?);
    let part = fraction.parse::<u64>().unwrap_or(0) as f64 * (unit as f64 / scale);
    Some((whole.checked_mul(unit)?.checked_add(part as u64)?, rest))
}

fn digits(text: &str) -> (&str, &str) {
    let end = text.find(|c: char| !c.is_ascii_digit());
    text.split_at(end.unwrap_or(text.len()))
}

#[cfg(test)]
mod tests;
