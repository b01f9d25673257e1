//! Durations that no scenario has.

use super::parse;

#[test]
fn durations() {
    for (text, expected) in [
        ("+5s", Some(5_000_000_000)),
        (".5s", Some(500_000_000)),
        ("5.s", Some(5_000_000_000)),
        ("1h1ns", Some(3_600_000_000_001)),
        ("1.0000000000000000000000001s", Some(1_000_000_000)),
        ("-9223372036854775808ns", Some(i64::MIN)),
        ("9223372036854775808ns", None),
        ("-0", Some(0)),
        ("00", None),
        (".s", None),
        ("1", None),
        ("1s1", None),
        ("s", None),
        ("--1s", None),
        ("1\u{e9}", None),
    ] {
        assert_eq!(parse(text), expected, "{text}");
    }
}
