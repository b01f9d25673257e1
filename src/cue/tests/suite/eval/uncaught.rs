//! No limit of pravo can be caught by a default, a disjunction or a test for `_|_`.

use std::sync::Arc;

use super::load_with;
use pravo_cue::builtin::StandardLibrary;
use pravo_cue::eval::limit::Limits;
use pravo_cue::eval::validate::Config;

const HEAD: &str = r#"import ("encoding/json", "encoding/yaml", "list", "math/bits", "regexp", "strings", "text/template")
_used: [json.Valid, yaml.Marshal, list.Sum, bits.Len, regexp.Valid, strings.Join, template.Execute]
"#;

#[track_caller]
fn assert_fatal(expression: &str, lower: fn(&mut Limits), message: &str) {
    for catcher in ["x: *(@) | null", "x: null | (@)", "if (@) == _|_ {x: null}"] {
        let text = format!("{HEAD}{}", catcher.replace('@', expression));
        let (mut ev, package) = load_with(Arc::new(StandardLibrary), &[&text]);
        let mut limits = Limits::default();
        lower(&mut limits);
        ev.set_limits(limits);

        let root = ev.root(package);
        ev.finalize(root);
        let error = ev.validate(root, Config::default());
        let error = ev.error_text(error);
        assert!(error.contains(message), "{catcher}: {error:?}");
    }
}

const SQUARE: &str = "[for a in list.Range(0, 200, 1) for b in list.Range(0, 200, 1) {c: a}]";

/// Repeats a line, with its number for `THIS` and the next one for `NEXT`.
fn chain(line: &str, count: usize) -> String {
    let numbered = |n: usize| {
        line.replace("THIS", &n.to_string())
            .replace("NEXT", &(n + 1).to_string())
    };
    (0..count).map(numbered).collect()
}

#[test]
fn steps() {
    assert_fatal(SQUARE, |it| it.steps = 20_000, "20000 steps");
}

#[test]
fn memory() {
    assert_fatal(
        SQUARE,
        |it| it.bytes = 2 << 20,
        "evaluation takes more than 2097152 bytes",
    );
}

#[test]
fn stack() {
    let text = format!("{{{} a9000: 0}}.a0", chain("aTHIS: aNEXT + 1, ", 9000));
    assert_fatal(&text, |it| it.stack = 8 << 20, "bytes of stack");
}

#[test]
fn depth() {
    assert_fatal(
        &format!("{{{}1}}", "a: ".repeat(30)),
        |it| it.depth = 20,
        "20 levels deep",
    );
}

#[test]
fn size_of_a_string() {
    assert_fatal(
        r#"strings.Repeat("a" * 1000, 999999)"#,
        |_| {},
        "a value takes more than",
    );
}

#[test]
fn parts_of_a_value() {
    let text = format!(
        "json.Marshal({{a0: 1{}}}.a20)",
        chain(", aNEXT: [aTHIS, aTHIS]", 20)
    );
    assert_fatal(&text, |it| it.bytes = 8 << 20, "parts");
}

#[test]
fn recursive_calls() {
    let text = "{f: {N=n: int, out: {if N > 0 {(f & {n: N + 1}).out}}}, r: (f & {n: 1}).out}.r";
    assert_fatal(text, |_| {}, "calls are nested more than");
}

#[test]
fn retries_of_a_cycle() {
    let text = r#"{let L = {c | _h, c: a: "k\(a)"}, c: L, _h: V={b: {} & c, V.a}, c: _h}.c"#;
    assert_fatal(text, |_| {}, "a cycle of references is tried more than");
}

#[test]
fn aliases_of_yaml() {
    let lines = chain(r"aNEXT: &aNEXT [*aTHIS, *aTHIS]\n", 20);
    assert_fatal(
        &format!(r#"yaml.Unmarshal("a0: &a0 1\n{lines}")"#),
        |_| {},
        "aliases expand",
    );
}

#[test]
fn merges_of_yaml() {
    let lines = chain(r"aNEXT: &aNEXT {<<: [*aTHIS, *aTHIS]}\n", 25);
    assert_fatal(
        &format!(r#"yaml.Unmarshal("a0: &a0 {{}}\n{lines}")"#),
        |_| {},
        "merges expand",
    );
}

#[test]
fn depth_of_templates() {
    let text = "template.Execute(\"{{define `a`}}{{template `a`}}{{end}}{{template `a`}}\", 1)";
    assert_fatal(text, |_| {}, "templates may call each other");
}

#[test]
fn size_of_a_regular_expression() {
    assert_fatal(
        r#""a" =~ ("[ab]{1000}" * 9000)"#,
        |_| {},
        "expression too large",
    );
}

#[test]
fn size_of_a_shift() {
    assert_fatal("bits.Lsh(1, 10000000000)", |_| {}, "shift count too large");
}

#[test]
fn calls_without_a_field_in_between() {
    let text = "{f: {N=n: int, out: *1 | int, if N > 1 {out: (f & {n: N - 1}).out}}, r: (f & {n: 4}).out}.r";
    assert_fatal(text, |_| {}, "calls itself more than twice");
}
