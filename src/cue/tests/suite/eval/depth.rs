//! Input of any depth neither overflows the stack nor takes much more than linear time.

use super::{eval, load};

/// Returns the steps that a text takes for each of its `count` lines or iterations.
fn steps(text: &str, count: u64) -> u64 {
    let (mut e, p) = load(&[text]);
    let root = e.root(p);
    e.finalize(root);
    assert!(!e.over_limit().is_some() && e.error_of_value(root).is_none());
    e.counters().steps / count
}

#[test]
fn nested_structs() {
    let n = 9_000;
    let text = format!("a: {}1{}\n", "{b: ".repeat(n), "}".repeat(n));
    assert!(eval(&text).starts_with("{a:{b:{b:"));
}

#[test]
fn nested_lists() {
    let n = 9_000;
    let text = format!("a: {}1{}\n", "[".repeat(n), "]".repeat(n));
    assert!(eval(&text).starts_with("{a:[[["));
}

#[test]
fn chains_of_references() {
    let n = 10_000;
    let forward: String = (0..n).map(|i| format!("a{i}: a{} + 1\n", i + 1)).collect();
    assert!(eval(&format!("{forward}a{n}: 0\n")).contains(&format!("a0:{n},")));
    let shared: String = (0..n).map(|i| format!("a{i}: a{}\n", i + 1)).collect();
    assert!(eval(&format!("{shared}a{n}: 7\n")).starts_with("{a0:7,a1:7"));
}

#[test]
fn long_sums() {
    let text = format!("a: {}\n", vec!["1"; 30_000].join(" + "));
    assert_eq!(eval(&text), "{a:30000}");
}

#[test]
fn long_unifications() {
    let text = format!("a: {} & 3\n", vec!["int"; 30_000].join(" & "));
    assert_eq!(eval(&text), "{a:3}");
}

#[test]
fn wide_structs() {
    let fields: String = (0..20_000).map(|i| format!("f{i}: {i}\n")).collect();
    assert!(eval(&fields).ends_with("f19999:19999}"));
}

#[test]
fn recursion_without_end() {
    assert_eq!(
        eval("#A: {n: int, a: #A}\nx: #A\n"),
        "#A.a: structural cycle"
    );
}

#[test]
fn long_selectors() {
    let n = 100_000;
    let text = format!("a: 1\nx: a{}\n", ".a".repeat(n));
    assert!(eval(&text).starts_with("x: invalid operand a"));
    let text = format!("a: [1]\nx: a{}\n", "[0]".repeat(n));
    assert!(eval(&text).starts_with("x: invalid operand a[0]"));
}

/// A name, the factor by which the steps per item may grow at eight times the size, and the text.
type Form<'a> = (&'a str, u64, &'a dyn Fn(u64) -> String);

/// Each line adds to the same struct, as the definitions of a provider do, or each round of a loop.
/// Rounds are groups of their own, of which some lists are gone through; that costs little.
#[test]
fn many_that_add_to_one() {
    let count = |n: u64| (0..n).map(|i| i.to_string()).collect::<Vec<_>>().join(", ");
    let lines = |n| (0..n).map(|i| format!("x: f{i}: {i}\n")).collect();
    let definition = |i| format!("#B: r{i}: #item: {{v: int, w?: [...#B.r{i}.#item]}}\n");
    let definitions = |n| (0..n).map(definition).collect();
    let rounds = |n| {
        let body = r#"{x: "a\(i)": v: i, if true {x: "b\(i)": v: i}}"#;
        format!("for i in [{}] {body}\n", count(n))
    };
    let loops = |n| {
        let clauses = "for j in [1, 2, 3, 4] for k in [1, 2, 3, 4, 5]";
        let body = r#"{x: "a\(i)": "b\(j)": "c\(k)": v: i}"#;
        format!("for i in [{}] {clauses} {body}\n", count(n / 20))
    };
    let forms: [Form<'_>; 4] = [
        ("lines", 2, &lines),
        ("definitions", 2, &definitions),
        ("rounds", 5, &rounds),
        ("loops in loops", 5, &loops),
    ];
    for (name, times, form) in forms {
        let (few, many) = (steps(&form(400), 400), steps(&form(3200), 3200));
        assert!(
            many <= times * few + 2,
            "{name}: {few} steps each, then {many}"
        );
    }
}
