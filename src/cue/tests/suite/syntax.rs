//! Golden files of the syntax, and properties that hold for any text.
//!
//! `PRAVO_UPDATE=1` rewrites the expectations in `tests/cue/syntax`.

use pravo_archive::Archive;
use pravo_cue::syntax::attribute::{Argument, arguments};
use pravo_cue::syntax::format::{Node, Style, format};
use pravo_cue::syntax::literal::{Content, quote_bytes, quote_multi, quote_string, unquote};
use pravo_cue::syntax::names::{Name, Names};
use pravo_cue::syntax::parser::{Options, Parsed, parse_expr, parse_file};
use pravo_cue::syntax::source::Sources;
pub(crate) use pravo_cue::syntax::tree::{self, Tree};
use proptest::prelude::*;

fn parse(text: &str) -> (Sources, Names, Parsed) {
    let (mut sources, mut names) = (Sources::new(), Names::new());
    let file = sources.add("t.cue", text).unwrap();
    let parsed = parse_file(&sources, file, &mut names, &Options::default());
    (sources, names, parsed)
}

fn errors(text: &str) -> String {
    let (sources, _, mut parsed) = parse(text);
    parsed
        .errors
        .sort_by(|a, b| a.pos.cmp(&b.pos).then_with(|| a.text.cmp(&b.text)));
    parsed.errors.dedup();
    let mut out = String::new();
    for e in parsed.errors {
        let at = sources.locate(e.pos).unwrap();
        out.push_str(&format!("{}:{}: {}\n", at.line, at.column, e.text));
    }
    out
}

pub(crate) fn formatted(text: &str) -> Option<String> {
    let (_, names, parsed) = parse(text);
    let done = parsed.errors.is_empty();
    done.then(|| format(&parsed.tree, &names, Node::File, Style::default()))
}

/// Runs all cases of a file: an input section followed by an output section.
pub(crate) fn golden(name: &str, run: impl Fn(&str) -> String) {
    let path = format!(
        "{}/../../tests/cue/syntax/{name}.txtar",
        env!("CARGO_MANIFEST_DIR")
    );
    let mut archive = Archive::read(&path);
    let mut wrong = Vec::new();
    for pair in archive.sections.chunks_mut(2) {
        let [(name, input), (_, want)] = pair else {
            panic!("{path} has an odd part")
        };
        let got = run(input);
        if *want != got {
            wrong.push(format!("{name}:\n{got}"));
            *want = got;
        }
    }
    archive.settle(&wrong);
}

#[test]
fn errors_are_as_recorded() {
    golden("errors", errors);
}

#[test]
fn trees_print_as_recorded() {
    golden("format", |text| {
        formatted(text).unwrap_or_else(|| errors(text))
    });
}

#[test]
fn formatting_twice_changes_nothing() {
    let path = format!(
        "{}/../../tests/cue/syntax/format.txtar",
        env!("CARGO_MANIFEST_DIR")
    );
    let text = std::fs::read_to_string(path).unwrap();
    for section in text.split("\n-- ").filter(|it| it.contains(".out --\n")) {
        let (_, body) = section.split_once(".out --\n").unwrap();
        let body = format!("{}\n", body.trim_end_matches('\n'));
        assert_eq!(formatted(&body).as_deref(), Some(body.as_str()));
    }
}

#[test]
fn ten_thousand_levels_parse_and_more_are_refused() {
    for (open, inner, close) in [
        ("{a: ", "1", "}"),
        ("[", "1", "]"),
        ("(", "1", ")"),
        ("-", "1", ""),
    ] {
        let deep = |n: usize| format!("a: {}{inner}{}", open.repeat(n), close.repeat(n));
        let (_, names, parsed) = parse(&deep(9_990));
        assert!(parsed.errors.is_empty(), "{open}: {:?}", parsed.errors);
        assert!(format(&parsed.tree, &names, Node::File, Style::default()).starts_with("a: "));
        let text = errors(&deep(10_001));
        assert!(
            text.contains("expression exceeds maximum nesting depth of 10000"),
            "{text}"
        );
    }
}

#[test]
fn long_chains_do_not_nest() {
    let sum = format!("a: {}1", "1 + ".repeat(30_000));
    assert_eq!(formatted(&sum), Some(format!("{sum}\n")));
    let fields = format!("{}1\n", "a: ".repeat(30_000));
    assert_eq!(formatted(&fields), Some(fields));
    let lines = format!("a: \"\"\"\n{}\t\"\"\"\n", "\tline\n".repeat(100_000));
    assert_eq!(formatted(&lines), Some(lines));
}

#[test]
fn what_can_hold_itself_is_refused_where_it_nests_too_deeply() {
    let conditions = errors(&format!(
        "{}a: 1{}",
        "if b {".repeat(10_001),
        "}".repeat(10_001)
    ));
    assert!(conditions.contains("expression exceeds maximum nesting depth of 10000"));
    let attributes = errors(&format!(
        "a: 1 {}{}",
        "@b(".repeat(1_001),
        ")".repeat(1_001)
    ));
    assert!(attributes.contains("attribute exceeds maximum nesting depth of 1000"));
}

#[test]
fn positions_are_bytes_from_one() {
    let (sources, _, parsed) = parse("a: 1\n\"é\": b +\n");
    let at = sources.locate(parsed.errors[0].pos).unwrap();
    assert_eq!((at.line, at.column), (2, 11));
}

fn root(tree: &Tree) -> tree::ExprId {
    tree.root.unwrap()
}

#[test]
fn a_single_expression_keeps_its_form() {
    let (mut sources, mut names) = (Sources::new(), Names::new());
    let file = sources.add("--expression", "a.b[0] & {c: 1}").unwrap();
    let parsed = parse_expr(&sources, file, &mut names, &Options::default());
    let text = format(
        &parsed.tree,
        &names,
        Node::Expr(root(&parsed.tree)),
        Style::default(),
    );
    assert_eq!(text, "a.b[0] & {c: 1}");
}

#[test]
fn surrogate_pairs_join() {
    assert_eq!(
        unquote(r#""\uD83D\uDE00""#),
        Ok(Content::String("😀".to_owned()))
    );
    assert_eq!(
        unquote(r#""\uD83D""#).unwrap_err().0,
        "unmatched surrogate pair"
    );
}

const WORDS: &[&str] = &[
    "a",
    "b: ",
    "{",
    "}",
    "[",
    "]",
    "(",
    ")",
    ",",
    ":",
    "?",
    "!",
    "...",
    "..",
    "~",
    "=",
    "&",
    "|",
    "*",
    "\"x\"",
    "\"",
    "'",
    "\\(",
    "for x in y ",
    "if ",
    "let ",
    "in ",
    "else ",
    "try ",
    "@x(",
    "// c\n",
    "\n",
    "1",
    "_",
    "#a",
    "1.5",
    "0x",
    "_|_",
    "null",
    ".",
    "<-",
    "-",
    "#\"",
    "\"\"\"",
    "\n\n",
    "package q\n",
    "import \"x\"\n",
    " ",
    "\t",
    "é",
    "\u{0}",
];

proptest! {
    #[test]
    fn any_text_parses_or_fails_in_place(text in any::<String>()) {
        errors(&text);
    }

    #[test]
    fn any_words_parse_or_fail_in_place(
        words in proptest::collection::vec(proptest::sample::select(WORDS), 0..40)
    ) {
        let text = words.concat();
        errors(&text);
        if let Some(once) = formatted(&text) {
            prop_assert!(errors(&once).is_empty(), "{text:?} prints as {once:?}");
        }
    }

    #[test]
    fn quoted_strings_read_back(text in any::<String>()) {
        let want = Ok(Content::String(text.clone()));
        prop_assert_eq!(unquote(&quote_string(&text)), want.clone());
        let multi = quote_multi(text.as_bytes(), pravo_cue::syntax::literal::Form::String, "\t");
        prop_assert_eq!(unquote(&multi), want);
    }

    #[test]
    fn quoted_bytes_read_back(bytes in any::<Vec<u8>>()) {
        prop_assert_eq!(unquote(&quote_bytes(&bytes)), Ok(Content::Bytes(bytes)));
    }
}

#[test]
fn arguments_are_parted_at_commas_outside_quotes() {
    let cases: &[(&str, &[(&str, &str)])] = &[
        ("", &[("", "")]),
        ("a", &[("", "a")]),
        ("\"a\"", &[("", "a")]),
        ("'a'", &[("", "a")]),
        ("#\"a\"#", &[("", "a")]),
        ("\"a, b\", c", &[("", "a, b"), ("", "c")]),
        ("e, short=a|b", &[("", "e"), ("short", "a|b")]),
        ("file='d.yaml'", &[("file", "d.yaml")]),
        (
            "file = \"a=b.json\" , type=json",
            &[("file", "a=b.json"), ("type", "json")],
        ),
        ("a=b=c", &[("a", "b=c")]),
        ("f(1, 2), [3, 4]", &[("", "f(1, 2)"), ("", "[3, 4]")]),
        ("a,\n\tb\n", &[("", "a"), ("", "b")]),
        ("a,", &[("", "a"), ("", "")]),
        ("it's", &[("", "it's")]),
    ];
    for (body, want) in cases {
        let got = arguments(body);
        let want = Vec::from_iter(want.iter().map(|(key, value)| match *key {
            "" => Argument::Plain((*value).to_owned()),
            key => Argument::Named(key, (*value).to_owned()),
        }));
        assert_eq!(got, want, "{body}");
    }
}

#[test]
fn names_are_found_again_and_say_how_they_begin() {
    let mut names = Names::new();
    let texts = ["", "_", "__", "#a", "_#a", "é", "a"].map(str::to_owned);
    let texts: Vec<String> = texts
        .into_iter()
        .chain((0..5000).map(|i| format!("name_{i}")))
        .collect();
    let made: Vec<Name> = texts.iter().map(|t| names.intern(t)).collect();
    assert_eq!(names.len(), texts.len());
    for (text, name) in texts.iter().zip(made) {
        assert_eq!(names.lookup(text), Some(name));
        assert_eq!(names.intern(text), name);
        assert_eq!(names.get(name), text);
        assert_eq!(names.first(name), text.bytes().next().unwrap_or(0));
        assert_eq!(names.is_blank(name), text == "_");
    }
    assert_eq!(names.lookup("name_5000"), None);
}
