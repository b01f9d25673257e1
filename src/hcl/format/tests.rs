//! Tests of the formatter: its rules, and that it keeps the meaning.

use super::format;
use crate::{Body, Item, parse};
use proptest::prelude::*;

#[test]
fn each_rule_gives_the_layout_of_opentofu() {
    for (text, want) in [
        ("a=1\nlong=2 # b\n", "a    = 1\nlong = 2 # b\n"),
        ("a {\nb=[\n1,\n]\n}\n", "a {\n  b = [\n    1,\n  ]\n}\n"),
        ("a = f ( - 1 , ! b ) [ 0 ] . c-1", "a = f(-1, !b)[0].c-1"),
        (
            "a = {for k,v in[1]:k=>v...}",
            "a = { for k, v in [1] : k => v... }",
        ),
        ("a = \"x ${ b } $${ c }\"", "a = \"x ${b} $${ c }\""),
        ("a=<<-E\n   b  ${ c }\n  E\n", "a = <<-E\n   b  ${c}\n  E\n"),
        ("é=1\r\nabc=2\r\n", "é   = 1\r\nabc = 2\r\n"),
        ("\u{feff}a = 1\n", "a = 1\n"),
        ("block label {}", "block \"label\" {}"),
        ("a = \"${b}\"", "a = b"),
        ("a = \"${b}${c}\"", "a = \"${b}${c}\""),
        ("a = \"${b ?\n1 : 2}\"", "a = (b ?\n1 : 2)"),
        ("a = \"${(b) +\n(c)}\"", "a = ((b) +\n(c))"),
        (
            "variable a { type = \"list\" }",
            "variable \"a\" { type = list(string) }",
        ),
        (
            "other a { type = \"list\" }",
            "other \"a\" { type = \"list\" }",
        ),
    ] {
        assert_eq!(format(text).as_deref(), Ok(want));
    }
}

#[test]
fn a_mistake_is_named_with_its_line() {
    for text in [
        "\na = 1 +\n",
        "\na { b = 1\n}\n",
        "\na { b {} }\n",
        "\na = b[\n*]",
    ] {
        assert_eq!(format(text).map_err(|it| it.line), Err(2), "{text}");
    }
}

/// Describes a tree without its positions, its comments, and the quotes around whole values.
fn meaning(body: &Body) -> String {
    let items = body.items.iter().map(|item| match item {
        Item::Attribute(attribute) => format!("{} = {}", attribute.name, of(&attribute.value)),
        Item::Block(it) => format!("{} {:?} {{{}}}", it.name, it.labels, meaning(&it.body)),
    });
    Vec::from_iter(items).join("; ")
}

fn of(expr: &crate::Expr) -> String {
    let mut children = Vec::new();
    expr.kind.for_each_child(&mut |it| children.push(of(it)));
    if expr.is_bare_interpolation {
        return children.concat();
    }

    let own = match &*expr.kind {
        crate::Kind::Name(text) | crate::Kind::Number(text) | crate::Kind::Get(_, text) => {
            text.clone()
        }
        crate::Kind::Binary(sign, ..) => (*sign).to_owned(),
        crate::Kind::Unary(sign, _) => sign.to_string(),
        crate::Kind::Template(parts) => {
            let texts = parts.iter().map(|part| match part {
                crate::Part::Text(text) => text,
                _ => "$",
            });
            texts.collect()
        }
        other => format!("{:?}", std::mem::discriminant(other)),
    };
    format!("{own}({})", children.join(", "))
}

/// Generates an expression in which each `_` is a place for white space.
fn expression() -> impl Strategy<Value = String> {
    let leaves = ["a", "b-c", "1", "1.5e3", "\"t  x\"", "(<<E\n  t\nE\n)"];
    let forms = [
        "(_A_-_B_)",
        "-_A",
        "!_A",
        "[_A_,_B_]",
        "f(_A_,_B_..._)",
        "(A)[_B_]",
        "(A).x",
        "\"${_A_}\"",
        "\"t ${~_A_} %{_if B_}x%{endif}\"",
        "(_A_?_B_:_A_)",
        "{ k = A, l : B }",
        "[_for x in A_:_B_]",
    ];

    let leaf = prop::sample::select(leaves.to_vec()).prop_map(str::to_owned);
    leaf.prop_recursive(3, 12, 2, move |inner| {
        (prop::sample::select(forms.to_vec()), inner.clone(), inner)
            .prop_map(|(form, a, b)| form.replace('A', &a).replace('B', &b))
    })
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: prop::test_runner::RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::with_cases(1000)
    })]

    #[test]
    fn formatting_keeps_the_meaning_and_is_done_after_one_run(
        values in prop::collection::vec(expression(), 1..4),
        gaps in prop::collection::vec(0..6_usize, 1..20),
    ) {
        let lines = values.iter().enumerate();
        let lines = lines.map(|(at, value)| format!("{}={value} # c\n", "n".repeat(at + 1)));
        let pattern = format!("block label {{\n{}}}\n", String::from_iter(lines));

        let mut gaps = gaps.iter().map(|at| ["", " ", "\t ", "\n", " /* c */", " # c\n"][*at]).cycle();
        let text = String::from_iter(pattern.split('_').flat_map(|it| [it, gaps.next().unwrap()]));

        let Ok(before) = parse(&text) else {
            prop_assert!(format(&text).is_err());
            return Ok(());
        };
        let once = format(&text).unwrap();
        prop_assert_eq!(meaning(&parse(&once).unwrap()), meaning(&before));
        prop_assert_eq!(format(&once).unwrap(), once);
    }
}
