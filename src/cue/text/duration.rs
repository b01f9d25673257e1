//! Durations such as `1h2m3.5s`.

/// Returns the nanoseconds of a duration such as `-1.5h` or `1h30m`, if they fit in 64 bits.
pub fn parse_duration(text: &str) -> Option<i64> {
    let terms = text.strip_prefix(['+', '-']).unwrap_or(text);
    if terms == "0" {
        return Some(0);
    }

    // Numbers and units take turns.
    let is_in_number = |c: char| c.is_ascii_digit() || c == '.';
    let numbers = terms
        .split(|c| !is_in_number(c))
        .filter(|it| !it.is_empty());
    let units = terms.split(is_in_number).filter(|it| !it.is_empty());
    if !terms.starts_with(is_in_number) || terms.ends_with(is_in_number) {
        return None;
    }

    let total: i128 = numbers.zip(units).map(nanoseconds).sum::<Option<_>>()?;
    i64::try_from(if text.starts_with('-') { -total } else { total }).ok()
}

fn nanoseconds((number, unit): (&str, &str)) -> Option<i128> {
    let unit: u64 = match unit {
        "ns" => 1,
        "us" | "µs" | "μs" => 1_000,
        "ms" => 1_000_000,
        "s" => 1_000_000_000,
        "m" => 60_000_000_000,
        "h" => 3_600_000_000_000,
        _ => return None,
    };
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    if number == "." || fraction.contains('.') {
        return None;
    }

    // The reference scales as many digits as fit in an integer by a float, which shows in the last
    // nanosecond.
    let prefixes = (1..=fraction.len().min(40))
        .rev()
        .map(|length| &fraction[..length]);
    let mut scaled = prefixes.filter_map(|digits| {
        Some(digits.parse::<i64>().ok()? as f64 * (unit as f64 / 10_f64.powi(digits.len() as i32)))
    });

    let whole = format!("0{whole}").parse::<u64>().ok()?.checked_mul(unit)?;
    Some(i128::from(whole) + scaled.next().unwrap_or_default() as i128)
}

/// Returns the text of nanoseconds: hours, minutes and seconds, or one smaller unit.
pub(crate) fn format(nanos: i64) -> String {
    let magnitude = nanos.unsigned_abs();
    let sign = if nanos < 0 { "-" } else { "" };
    let body = match magnitude {
        0 => "0s".to_owned(),
        1..1_000 => format!("{magnitude}ns"),
        1_000..1_000_000 => format!("{}\u{b5}s", decimal(magnitude, 3)),
        1_000_000..1_000_000_000 => format!("{}ms", decimal(magnitude, 6)),
        _ => {
            let minutes = magnitude / 60_000_000_000;
            let seconds = format!("{}s", decimal(magnitude % 60_000_000_000, 9));
            match (minutes / 60, minutes % 60) {
                (0, 0) => seconds,
                (0, m) => format!("{m}m{seconds}"),
                (h, m) => format!("{h}h{m}m{seconds}"),
            }
        }
    };
    format!("{sign}{body}")
}

/// Returns a number with so many fraction digits, trailing zeros left out.
fn decimal(value: u64, places: usize) -> String {
    let scale = 10u64.pow(places as u32);
    let fraction = format!("{:0places$}", value % scale);
    let fraction = fraction.trim_end_matches('0');
    let point = if fraction.is_empty() { "" } else { "." };
    format!("{}{point}{fraction}", value / scale)
}
