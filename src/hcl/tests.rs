//! Texts with their trees or errors, the limits, and a fuzzer.

use crate::{Expr, Item, Kind, MAX_BYTES, Part, parse, parse_expression, parse_template};
use proptest::prelude::*;

/// Returns a tree as text, with brackets around each operation.
fn show(value: &Expr) -> String {
    let mut children = Vec::new();
    value
        .kind
        .for_each_child(&mut |child| children.push(show(child)));
    let head = match &*value.kind {
        Kind::Null => return "null".to_owned(),
        Kind::Bool(flag) => return flag.to_string(),
        Kind::Number(text) | Kind::Name(text) => return text.clone(),
        Kind::Element => return "*".to_owned(),
        Kind::Template(parts) => return format!("'{}'", show_parts(parts)),
        Kind::Get(_, name) => return format!("{}.{name}", children[0]),
        Kind::Tuple(_) => "tuple".to_owned(),
        Kind::Object(_) => "object".to_owned(),
        Kind::Index(..) => "index".to_owned(),
        Kind::Splat(..) => "splat".to_owned(),
        Kind::Call { name, expands, .. } => format!("{name}{}", if *expands { "..." } else { "" }),
        Kind::Unary(sign, _) => sign.to_string(),
        Kind::Binary(sign, ..) => (*sign).to_owned(),
        Kind::Conditional(..) => "?".to_owned(),
        Kind::For { groups, .. } => format!("for{}", if *groups { "..." } else { "" }),
    };
    format!("({head} {})", children.join(" "))
}

fn show_parts(parts: &[Part]) -> String {
    let part = |part: &Part| match part {
        Part::Text(text) => text.clone(),
        Part::Value(value) => format!("<{}>", show(value)),
        Part::If(test, a, b) => format!("<if {}|{}|{}>", show(test), show_parts(a), show_parts(b)),
        Part::For(head, body) => format!("<for {}|{}>", head.value, show_parts(body)),
    };
    parts.iter().map(part).collect()
}

const EXPRESSIONS: [(&str, &str); 23] = [
    (
        "a || b && !c == -1 + 2 * 3 % 4",
        "(|| a (&& b (== (! c) (+ (- 1) (% (* 2 3) 4)))))",
    ),
    ("a-b - 1.5e-3", "(- a-b 1.5e-3)"),
    ("a ? b : c ? d : e", "(? a b (? c d e))"),
    ("(a\n ? b\n : c)", "(? a b c)"),
    ("a.b[0].c.1[2]", "(index (index (index a.b 0).c 1) 2)"),
    ("a[*].b[0]", "(splat a (index *.b 0))"),
    ("a.*.b[0]", "(index (splat a *.b) 0)"),
    (
        "provider::aws::f(a, [1, 2,]...)",
        "(provider::aws::f... a (tuple 1 2))",
    ),
    (
        "{a = 1, (a) : 2\n null = 3\n a = 4}",
        "(object 'a' 1 a 2 'null' 3 'a' 4)",
    ),
    (
        "{for k, v in m :\n v => k... if k != null}",
        "(for... m k v (!= k null))",
    ),
    ("[for x in l : x]", "(for l x)"),
    ("[format, iffy]", "(tuple format iffy)"),
    (
        r#""\u00e9\"\n$${a} %%{b} $ % $$""#,
        "'é\"\n${a} %{b} $ % $$'",
    ),
    (r#""a ${"b${c}"} ${~ d ~} e""#, "'a <'b<c>'><d>e'"),
    (r#""%{if a}b%{else}c%{ endif }""#, "'<if a|b|c>'"),
    ("<<EOT\n  a\\n \"b\"\n  EOT\n", "'  a\\n \"b\"\n'"),
    ("<<EOT\nEOT\n", "''"),
    ("<<EOT\n${a}EOT\nEOT\n", "'<a>EOT\n'"),
    ("<<-EOT\n    a\n\n      ${b}\n  EOT\n", "'a\n\n  <b>\n'"),
    ("<<-EOT\ndatabase:\n  a\nEOT\n", "'database:\n  a\n'"),
    ("<<-EOT\n${a}\n  b\nEOT\n", "'<a>\n  b\n'"),
    (
        "<<-EOT\n  %{for x in l~}\n  ${x}\n  %{endfor~}\nEOT\n",
        "'<for x|  <x>\n>'",
    ),
    ("<<EOT\r\na\r\nEOT\r\n", "'a\r\n'"),
];

#[test]
fn expressions_have_the_trees_of_terraform() {
    for (text, wanted) in EXPRESSIONS {
        assert_eq!(show(&parse_expression(text).unwrap()), wanted, "{text}");
    }
    assert_eq!(show(&parse_template("\"${a}\"\n").unwrap()), "'\"<a>\"\n'");
}

const FILE: &str = "# one\n/* two */\nresource \"t\" n {\n  a = [\n    // three\n    1, # four\n  ] # five\n\n  \
                    b { c = 1 }\n  # six\n}\n";

#[test]
fn comments_and_lines_are_kept_also_with_crlf_and_a_byte_order_mark() {
    check_comments(FILE);
    check_comments(&format!("\u{feff}{}", FILE.replace('\n', "\r\n")));
}

fn check_comments(text: &str) {
    let body = parse(text).unwrap();
    let block = body.blocks().next().unwrap();
    assert_eq!((block.line, block.labels.join(" ")), (3, "t n".to_owned()));
    assert_eq!(block.comments.above, ["one", "two"]);
    assert_eq!(block.body.last_comments, ["six"]);
    let [Item::Attribute(a), Item::Block(b)] = &block.body.items[..] else {
        panic!("{block:?}");
    };
    assert_eq!(a.comments.after.as_deref(), Some("five"));
    assert!(a.value.is_multiline && b.comments.is_set_apart);
    let Kind::Tuple(items) = &*a.value.kind else {
        panic!("{a:?}");
    };
    assert_eq!(items[0].1.above, ["three"]);
    assert_eq!(items[0].1.after.as_deref(), Some("four"));
}

#[test]
fn an_error_has_its_line_and_column() {
    for (text, wanted) in [
        (
            "a = 1\né = \"x",
            "2:5: the string is not closed on its line",
        ),
        ("a = 1\na = 2", "2:1: this argument is already set"),
        ("a = 1 2", "1:7: expected the end of the line"),
        ("a = b ?\n 1 : 2", "1:8: expected an expression"),
        ("a = [1 2]", "1:8: expected \",\" or \"]\""),
        ("a = 'x'", "1:5: a string is written in double quotes"),
        (
            "a = \"\\d\"",
            "1:6: this escape is not valid; write a backslash as \\\\",
        ),
        ("a = \"%{if b}\"", "1:5: expected %{endif}"),
        (
            "a = \"%{endfor}\"",
            "1:8: this endfor belongs to no if or for",
        ),
        ("a = <<E\nx", "1:8: the heredoc is not closed by its marker"),
        ("\n b {\n", "2:2: this block is not closed by \"}\""),
        ("}", "1:1: this \"}\" closes no block"),
        ("/* a", "1:1: the comment is not closed by */"),
    ] {
        assert_eq!(parse(text).unwrap_err().to_string(), wanted);
    }
}

#[test]
fn input_past_a_limit_is_refused() {
    for unit in [
        "[",
        "(",
        "{a=",
        "-",
        "f(",
        "\"${",
        "b?",
        "1+",
        "b.",
        "b[*].",
        "[for b in ",
    ] {
        let error = parse(&format!("a = {}", unit.repeat(100_000))).unwrap_err();
        assert!(error.message.contains("levels"), "{unit}: {error}");
    }
    for text in [
        "b {".repeat(100_000),
        format!("a = \"{}\"", "%{if b}".repeat(1000)),
    ] {
        assert!(parse(&text).unwrap_err().message.contains("levels"));
    }
    assert!(
        parse(&" ".repeat(MAX_BYTES + 1))
            .unwrap_err()
            .message
            .contains("32 MiB")
    );
}

/// Returns texts that are spliced together from valid ones and stray tokens.
fn spliced() -> impl Strategy<Value = String> {
    let whole = prop::sample::select(Vec::from_iter(
        EXPRESSIONS.iter().map(|it| it.0).chain([FILE]),
    ));
    let cut = (whole.clone(), 0..60_usize, 0..60_usize);
    let cut = cut.prop_map(|(text, skip, take)| text.chars().skip(skip).take(take).collect());
    let stray = r#"[\[\]{}()"$%~<\-=,.*:?\\#/\r\n é😀0a]{1,3}|\PC"#;
    let pieces = prop::collection::vec(prop_oneof![whole.prop_map(String::from), cut, stray], 0..8);
    pieces.prop_map(|pieces| pieces.concat())
}

proptest! {
    // `PROPTEST_CASES` sets the length of a longer run.
    #![proptest_config(ProptestConfig {
        rng_seed: prop::test_runner::RngSeed::Fixed(51),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn any_text_gets_a_tree_or_an_error_inside_the_text(text in spliced()) {
        let errors = [
            parse(&text).err(),
            parse(&format!("a = {text}")).err(),
            parse_expression(&text).err(),
            parse_template(&text).err(),
        ];
        for error in errors.into_iter().flatten() {
            prop_assert!(error.line <= text.split('\n').count());
        }
    }
}

#[test]
fn a_range_covers_its_node_and_nothing_around_it() {
    for value in [
        "(1 + 2) * 3",
        "(a).b[*].c",
        "c ? -1 : f(é)",
        "\"é ${a}\"",
        "{ a = [1] }",
        "<<EOT\nx\nEOT",
    ] {
        let text = format!("# é\r\nb \"l\" {{\r\n\ta = {value}\n}} # end\r\n");
        let body = crate::parse(&format!("\u{feff}{text}")).unwrap();
        let block = body.blocks().next().unwrap();
        let attribute = block.body.attributes().next().unwrap();

        assert_eq!(&text[block.header.clone()], "b \"l\" {");
        assert_eq!(&text[block.range.end..], " # end\r\n");
        assert_eq!(text[attribute.range.clone()], format!("a = {value}"));
        assert_eq!(&text[attribute.value.range.clone()], value);
    }
}
