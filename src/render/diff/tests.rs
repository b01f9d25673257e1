//! Changes as lines: the examples of the documents and one case for each rule.

use super::*;
use pravo_model::{Attribute, Entries, Number};

fn attribute(name: &str, kind: Type) -> Attribute {
    Attribute {
        name: name.into(),
        kind: AttributeKind::Value(kind),
        required: false,
        optional: true,
        computed: false,
        sensitive: name == "secret",
        write_only: false,
        deprecated: false,
        description: String::new(),
    }
}

fn block() -> Block {
    let kinds = [
        ("id", Type::String),
        ("keepers", Type::Map(Box::new(Type::String))),
        ("list", Type::List(Box::new(Type::String))),
        ("max", Type::Number),
        ("min", Type::Number),
        ("secret", Type::String),
        ("set", Type::Set(Box::new(Type::String))),
        ("text", Type::String),
    ];
    let attributes = kinds.map(|(name, kind)| attribute(name, kind)).to_vec();
    Block {
        attributes,
        ..Block::default()
    }
}

fn data(entries: &[(&str, Data)]) -> Data {
    let mut all: Entries = block()
        .attributes
        .into_iter()
        .map(|a| (a.name, Data::Null))
        .collect();
    all.extend(
        entries
            .iter()
            .map(|(name, value)| (name.to_string(), value.clone())),
    );
    Data::Map(all)
}

fn map(entries: &[(&str, Data)]) -> Data {
    Data::Map(
        entries
            .iter()
            .map(|(name, value)| (name.to_string(), value.clone()))
            .collect(),
    )
}

fn list(items: &[&str]) -> Data {
    Data::List(items.iter().map(|item| Data::from(*item)).collect())
}

fn render(before: Option<&Data>, after: Option<&Data>, replace: &[&str]) -> String {
    let schema = block();
    let mut differ = Differ::new(
        replace
            .iter()
            .map(|path| AttributePath::parse(path).unwrap())
            .collect(),
    );
    differ.fields(Pair { before, after }, Shape::Block(&schema), TOP, 0);
    let line = |l: Line| {
        format!(
            "{} {}{}\n",
            l.glyph.columns(),
            "    ".repeat(l.depth),
            l.text
        )
    };
    differ.lines.into_iter().map(line).collect()
}

#[test]
fn a_replacement_aligns_to_hidden_names_and_names_its_cause() {
    let before = data(&[
        ("id", "28969".into()),
        ("max", Data::Number(Number::from(29999_i64))),
        ("min", Data::from(20000)),
    ]);
    let after = data(&[
        ("id", Data::Unknown),
        ("max", Data::from(29998)),
        ("min", Data::from(20000)),
    ]);
    let want = "  ~ id:      \"28969\" -> (known after apply)\n  ~ max:     29999 -> 29998 # forces replacement\n    min:     20000\n";
    assert_eq!(render(Some(&before), Some(&after), &["max"]), want);
}

#[test]
fn a_create_aligns_to_what_it_shows() {
    let after = data(&[
        ("id", Data::Unknown),
        ("keepers", map(&[("a-b", "x".into())])),
    ]);
    let want = "  + id:      (known after apply)\n  + keepers: {\n  +     \"a-b\": \"x\"\n    }\n";
    assert_eq!(render(None, Some(&after), &[]), want);
}

#[test]
fn a_key_of_a_map_is_named_as_what_forces_the_replacement() {
    let before = data(&[("keepers", map(&[("k", "a".into()), ("gone", "b".into())]))]);
    let after = data(&[("keepers", map(&[("k", "c".into()), ("new", Data::Unknown)]))]);
    let want = "  ~ keepers: {\n  -     gone: \"b\"\n  ~     k:    \"a\" -> \"c\" # forces replacement\n  +     new:  (known after apply)\n    }\n";
    assert_eq!(
        render(Some(&before), Some(&after), &["keepers[\"k\"]"]),
        want
    );
}

#[test]
fn lists_show_what_moved_and_sets_what_is_new() {
    let before = data(&[("list", list(&["a", "b", "c"])), ("set", list(&["x", "y"]))]);
    let after = data(&[("list", list(&["a", "c", "d"])), ("set", list(&["y", "z"]))]);
    let want = "  ~ list:    [\n        \"a\",\n  -     \"b\",\n        \"c\",\n  +     \"d\",\n    ]\n  ~ set:     [\n  -     \"x\",\n        \"y\",\n  +     \"z\",\n    ]\n";
    assert_eq!(render(Some(&before), Some(&after), &[]), want);
}

#[test]
fn sensitive_values_never_show() {
    let before = data(&[("secret", "alpha".into())]);
    let after = data(&[("secret", "beta".into())]);
    let want = "  ~ secret:  (sensitive) -> (sensitive)\n";
    assert_eq!(render(Some(&before), Some(&after), &[]), want);
    assert_eq!(render(None, Some(&after), &[]), "  + secret: (sensitive)\n");
    let unknown = data(&[("secret", Data::Unknown)]);
    assert_eq!(
        render(None, Some(&unknown), &[]),
        "  + secret: (known after apply)\n"
    );
}

#[test]
fn long_equal_values_fold_and_texts_show_their_changed_lines() {
    let long = |n: usize| (1..=n).map(|i| format!("line {i}\n")).collect::<String>();
    let before = data(&[("text", long(12).into()), ("id", "a".into())]);
    let same = data(&[("text", long(12).into()), ("id", "b".into())]);
    let want =
        "  ~ id:      \"a\" -> \"b\"\n    text:    \"\"\"…\"\"\" # (12 unchanged lines hidden)\n";
    assert_eq!(render(Some(&before), Some(&same), &[]), want);
    let other = data(&[
        ("text", long(12).replace("line 6\n", "six\n").into()),
        ("id", "a".into()),
    ]);
    let shown = render(Some(&before), Some(&other), &[]);
    assert!(
        shown.contains("  -     line 6\n  +     six\n        line 7\n"),
        "{shown}"
    );
    let counted = "        … (2 unchanged lines hidden)\n        line 3\n";
    assert!(shown.contains(counted), "{shown}");
}

#[test]
fn what_goes_is_shown_where_the_new_value_is_not_known() {
    let before = data(&[
        ("keepers", map(&[("k", "a".into())])),
        ("list", list(&["a", "b"])),
        ("text", "one\ntwo\n".into()),
    ]);
    let after = data(&[
        ("keepers", Data::Unknown),
        ("list", Data::Unknown),
        ("text", Data::Unknown),
    ]);
    let want = "  ~ keepers: {\n  -     k: \"a\"\n    } -> (known after apply)\n  ~ list:    [\"a\", \"b\"] -> (known after apply) # forces replacement\n  ~ text:    \"\"\"\n  -     one\n  -     two\n  -     \n  -     \"\"\" -> (known after apply)\n";
    assert_eq!(render(Some(&before), Some(&after), &["list"]), want);
}

#[test]
fn a_key_of_a_map_that_is_null_is_another_thing_than_none() {
    let with = |entries: &[(&str, Data)]| data(&[("keepers", map(entries))]);
    let (none, null, some) = (
        with(&[]),
        with(&[("k", Data::Null)]),
        with(&[("k", "a".into())]),
    );
    for (before, after, want) in [
        (None, &null, "  + keepers: {\n  +     k: null\n    }\n"),
        (
            Some(&none),
            &null,
            "  ~ keepers: {\n  +     k: null\n    }\n",
        ),
        (
            Some(&some),
            &null,
            "  ~ keepers: {\n  ~     k: \"a\" -> null\n    }\n",
        ),
        (
            Some(&null),
            &some,
            "  ~ keepers: {\n  ~     k: null -> \"a\"\n    }\n",
        ),
        (
            Some(&null),
            &none,
            "  ~ keepers: {\n  -     k: null\n    }\n",
        ),
        (
            Some(&null),
            &null,
            "    keepers: {\n        k: null\n    }\n",
        ),
    ] {
        assert_eq!(render(before, Some(after), &[]), want);
    }
}

#[test]
fn json_texts_are_compared_as_what_they_say() {
    let text = |text: &str| data(&[("text", text.into())]);
    let before = text(r#"{"Version": 1, "Allow": ["read", "list"], "Note": null}"#);
    let after = text("{\n  \"Version\": 1,\n  \"Allow\": [\"read\", \"write\"]\n}");
    let want = "  ~ text:    json.Marshal({\n  ~     Allow:   [\n            \"read\",\n  -         \"list\",\n  +         \"write\",\n        ]\n  -     Note:    null\n        Version: 1\n    }) # forces replacement\n";
    assert_eq!(render(Some(&before), Some(&after), &["text"]), want);
    // Where only the spelling differs, that is what is shown.
    let spaced = text(r#"{"a":  1}"#);
    let want = "  ~ text:    \"{\\\"a\\\": 1}\" -> \"{\\\"a\\\":  1}\"\n";
    assert_eq!(render(Some(&text(r#"{"a": 1}"#)), Some(&spaced), &[]), want);
    // A text that only looks like one is a text.
    let want = "  ~ text:    \"{a\" -> \"{b\"\n";
    assert_eq!(render(Some(&text("{a")), Some(&text("{b")), &[]), want);
}

#[test]
fn what_is_made_from_a_secret_is_never_shown() {
    let before = data(&[
        (
            "keepers",
            map(&[("k", "pw-a".into()), ("open", "x".into())]),
        ),
        ("list", list(&["a", "pw-a"])),
        ("text", "{\"pw\": \"a\"}".into()),
    ]);
    let after = data(&[
        (
            "keepers",
            map(&[("k", "pw-b".into()), ("open", "y".into())]),
        ),
        ("list", list(&["pw-b"])),
        ("text", "{\"pw\": \"b\"}".into()),
    ]);
    let schema = block();
    let paths = ["keepers.k", "list[1]", "text"].map(|path| AttributePath::parse(path).unwrap());
    for (pair, want) in [
        (
            Pair {
                before: Some(&before),
                after: Some(&after),
            },
            ["k:    (sensitive) -> (sensitive)", "open: \"x\" -> \"y\""],
        ),
        (
            Pair {
                before: Some(&before),
                after: None,
            },
            ["k:    (sensitive)", "open: \"x\""],
        ),
    ] {
        let mut differ = Differ::new(BTreeSet::new());
        differ.hide(paths.iter(), pair, Shape::Block(&schema));
        differ.fields(pair, Shape::Block(&schema), TOP, 0);
        let lines: Vec<&str> = differ.lines.iter().map(|line| line.text.as_str()).collect();
        assert!(want.iter().all(|line| lines.contains(line)), "{lines:?}");
        assert!(!lines.iter().any(|line| line.contains("pw")), "{lines:?}");
    }
}

/// Renders a change between two JSON objects that have no schema.
fn render_json(before: &str, after: &str, verbose: bool) -> String {
    let read = |text| pravo_model::json::from_plain(&serde_json::from_str(text).unwrap()).unwrap();
    let (before, after) = (Some(&read(before)), Some(&read(after)));
    let mut differ = Differ::new(BTreeSet::new());
    differ.verbose = verbose;
    differ.fields(Pair { before, after }, Shape::Plain, TOP, 0);
    let line = |l: &Line| format!("{}{}", l.glyph.columns().trim(), l.text.replace(' ', ""));
    differ.lines.iter().map(line).collect::<Vec<_>>().join(" ")
}

#[test]
fn unchanged_empty_attributes_are_left_out_at_any_depth() {
    let object = |n| {
        format!(
            r#"{{"a": "", "b": [{{"c": [], "n": {n}}}], "d": {{}}, "e": {{"f": null}}, "g": 0}}"#
        )
    };
    let short = render_json(&object(1), &object(2), false);
    assert_eq!(short, "~b:[ ~{ ~n:1->2 }, ] g:0");
    let all = render_json(&object(1), &object(2), true);
    assert_eq!(all, r#"a:"" ~b:[ ~{ c:[] ~n:1->2 }, ] d:{} e:{ } g:0"#);
}

#[test]
fn an_empty_secret_looks_like_any_other() {
    let with = |id: &str| data(&[("id", id.into()), ("secret", "".into())]);
    let shown = render(Some(&with("a")), Some(&with("b")), &[]);
    assert!(shown.contains("secret:  (sensitive)"), "{shown}");
}

#[test]
fn many_unchanged_attributes_and_elements_are_counted() {
    let fields: String = (0..9).map(|n| format!(r#""f{n}": {n}, "#)).collect();
    let object = |n| format!(r#"{{{fields}"name": "x", "n": {n}}}"#);
    let short = render_json(&object(1), &object(2), false);
    assert_eq!(short, r#"~n:1->2 name:"x" #(9unchangedattributeshidden)"#);
    assert!(render_json(&object(1), &object(2), true).contains("f8:8"));

    let list = |n| format!(r#"{{"l": [1, 2, 3, 4, 5, {n}, 7, 8, 9, 10]}}"#);
    assert_eq!(
        render_json(&list(6), &list(0), false),
        "~l:[ #(4unchangedelementshidden) 5, -6, +0, 7, #(3unchangedelementshidden) ]"
    );
    assert!(!render_json(&list(6), &list(0), true).contains("hidden"));
}

#[test]
fn edited_elements_of_a_list_are_compared_with_what_they_were() {
    for (before, after, want) in [
        (
            r#"["a\nb", "c\nd"]"#,
            r#"["a\nB", "c\nD"]"#,
            r#"~""" a -b +B """, ~""" c -d +D ""","#,
        ),
        (
            r#"["a\nb"]"#,
            r#"["x\ny", "a\nB"]"#,
            r#"+""" +x +y +""", ~""" a -b +B ""","#,
        ),
        (
            r#"["{\"a\": 1, \"b\": 2}"]"#,
            r#"["{\"a\": 1, \"b\": 3}"]"#,
            "~json.Marshal({ a:1 ~b:2->3 }),",
        ),
        (
            r#"[{"k": 1, "v": 1}, {"k": 2, "v": 2}]"#,
            r#"[{"k": 2, "v": 3}]"#,
            "-{ -k:1 -v:1 }, ~{ k:2 ~v:2->3 },",
        ),
    ] {
        let object = |list| format!(r#"{{"l": {list}}}"#);
        let shown = render_json(&object(before), &object(after), false);
        assert_eq!(shown, format!("~l:[ {want} ]"));
    }
}

#[test]
fn a_multi_line_string_in_a_set_gets_a_line_diff() {
    let set = |items| data(&[("set", list(items))]);
    let shown = render(Some(&set(&["a\nb", "x"])), Some(&set(&["a\nc", "y"])), &[]);
    let want = "  -     \"x\",\n  ~     \"\"\"\n            a\n  -         b\n  +         c\n";
    assert!(shown.contains(want), "{shown}");
}

#[test]
fn new_json_is_laid_out_unless_that_would_hide_a_key() {
    let created = |text: &str| render(None, Some(&data(&[("list", list(&[text]))])), &[]);
    let want =
        "  + list: [\n  +     json.Marshal({\n  +         a: \"x:\\\"\"\n        }),\n    ]\n";
    assert_eq!(created(r#"{"a": "x:\""}"#), want);
    assert!(!created(r#"{"a": 1, "a": 2}"#).contains("json.Marshal"));
    assert_eq!(created("{}"), "  + list: [\"{}\"]\n");
}
