//! Checks which fields an excerpt keeps.

use super::{Contents, Omitted};
use crate::{Request, load};
use pravo_cue::builtin::StandardLibrary;
use pravo_cue::eval::Evaluator;
use std::sync::Arc;

/// The first file as it is loaded when `a` is wanted; nothing if it has no contents.
fn excerpt(text: &str, other: &str) -> Option<String> {
    let folder = tempfile::tempdir().unwrap();
    let (head, text) = text.split_once("package p\n").unwrap_or(("", text));
    std::fs::write(
        folder.path().join("a.cue"),
        format!("{head}package p\n{text}"),
    )
    .unwrap();
    std::fs::write(folder.path().join("b.cue"), format!("package p\n{other}")).unwrap();
    let read = |omitted| {
        let mut ev = Evaluator::new(Arc::new(StandardLibrary));
        let request = Request {
            dir: folder.path().to_owned(),
            strict: true,
            omitted,
            ..Request::default()
        };
        let mut set = load(&mut ev, &request).unwrap();
        set.build(&mut ev, 0).unwrap();
        let text = set.instances[0].files[0].tree.source.to_string();
        (Contents::of(&set, &mut ev), text)
    };
    let omitted = read(Omitted::default()).0?.omit(|label| label == "a");
    Some(read(omitted).1.replacen("package p\n", "", 1))
}

#[test]
fn what_the_wanted_fields_name_is_kept_in_its_lines_and_columns() {
    for (text, other, want) in [
        ("a: 1\nb: 2\n", "", "a: 1\n\n"),
        ("b: {\n\tc: a\n}, a: 1\n", "", "\n\n   a: 1\n"),
        ("b: \"é\", a: 1", "", "         a: 1"),
        (
            "\u{feff}package p\nb: 2\r\nc: 3\r\na: c\r\n",
            "",
            "\nc: 3\na: c\n",
        ),
        (
            "a: \"\\(_b)\"\n_b: #c\n#c: 1\nd: 1\n",
            "",
            "a: \"\\(_b)\"\n_b: #c\n#c: 1\n\n",
        ),
        (
            "a: b\nb: int\nc: 1\n\"b\": 1\n",
            "",
            "a: b\nb: int\n\n\"b\": 1\n",
        ),
        ("a: b\nc: 1\nd: 1\n", "b: d\n", "a: b\n\nd: 1\n"),
        ("b: true\nc: 1\n", "if b {a: 1}\n", "b: true\n\n"),
        ("b: \"a\"\nc: 1\n(b): 1\n", "", "b: \"a\"\n\n(b): 1\n"),
        (
            "let x = b\nb: 1\nc: 1\na: x\n",
            "",
            "let x = b\nb: 1\n\na: x\n",
        ),
        (
            "a: 1\nb: string @tag(b)\nc: 1\n",
            "",
            "a: 1\nb: string @tag(b)\n\n",
        ),
        (
            "import \"math\"\na: 1\nb: math.Pi\n",
            "",
            "import \"math\"\na: 1\n\n",
        ),
        ("a: [X=string]: X\nb: 1\n", "", "a: [X=string]: X\n\n"),
    ] {
        assert_eq!(excerpt(text, other).as_deref(), Some(want), "{text}");
    }
}

#[test]
fn nothing_is_left_out_where_a_field_may_be_read_without_its_name() {
    for text in [
        "X=\"b\": _\nb: 1\na: X\n",
        "for k in [\"b\"] {X=(k): _, a: X}\nb: 1\n",
        "{a: 1}\nb: 1\n",
        "@experiment(aliasv2)\npackage p\na: self[\"b\"]\nb: 1\n",
    ] {
        assert_eq!(excerpt(text, ""), None, "{text}");
    }
}

#[test]
fn an_omission_is_within_another_that_covers_each_of_its_runs() {
    let omitted = |file: &str, runs: &[(u32, u32)]| {
        let runs = runs.iter().map(|(start, end)| *start..*end).collect();
        Omitted([(file.to_owned(), runs)].into())
    };
    let large = omitted("a", &[(0, 4), (6, 9)]);
    assert!(omitted("a", &[(0, 1), (2, 4), (6, 9)]).is_within(&large));
    assert!(Omitted::default().is_within(&large));
    for runs in [(3, 7), (4, 6), (8, 10)] {
        assert!(!omitted("a", &[runs]).is_within(&large), "{runs:?}");
    }
    assert!(!omitted("b", &[(0, 1)]).is_within(&large));
}
