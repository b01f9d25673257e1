//! The names of hosts, alone and with a port.

/// Splits `host:port` or `[host]:port`.
pub(super) fn split_host_port(text: &str) -> Result<(&str, &str), &'static str> {
    const NO_PORT: &str = "it has no port";

    let (host, port) = match text.strip_prefix('[').filter(|it| it.contains(':')) {
        Some(inner) => {
            let (host, rest) = inner.split_once(']').ok_or("its [ is not closed")?;
            (host, rest.strip_prefix(':').ok_or(NO_PORT)?)
        }
        None => text.split_once(':').ok_or(NO_PORT)?,
    };

    if port.contains(':') {
        return Err("a host with colons needs brackets");
    }
    match host
        .chars()
        .chain(port.chars())
        .find(|c| matches!(c, '[' | ']'))
    {
        Some('[') => Err("it has a stray ["),
        Some(_) => Err("it has a stray ]"),
        None => Ok((host, port)),
    }
}

/// Returns true for a name by RFC 1123. Hyphens in the third and fourth place are reserved for
/// Punycode, by RFC 5890.
pub(super) fn is_domain(text: &str) -> bool {
    let is_label = |label: &str| {
        (1..=63).contains(&label.len())
            && label
                .bytes()
                .all(|it| it.is_ascii_alphanumeric() || it == b'-')
            && label.trim_matches('-') == label
            && (label.get(2..4) != Some("--") || label[..2].eq_ignore_ascii_case("xn"))
    };

    let name = text.strip_suffix('.').unwrap_or(text);
    name.len() <= 253 && name.split('.').all(is_label)
}
