//! The durations of Go, which backends and flags take.

/// Returns the whole seconds that cover a duration such as `0`, `1.5m` or `2m500ms`. Returns `None`
/// for a negative one.
pub fn seconds_in_go(text: &str) -> Option<u64> {
    let nanos = u64::try_from(pravo_cue::builtin::parse_duration(text)?).ok()?;
    Some(nanos.div_ceil(1_000_000_000))
}
