//! Tests for excerpts of source.

use super::for_terminal;
use crate::paint::Paint;
use pravo_model::{Diagnostic, Position};

fn render(file: &str, source: &str, line: usize, column: usize) -> String {
    let position = Position {
        file: file.into(),
        line: line.try_into().unwrap(),
        column: column.try_into().unwrap(),
    };
    let error = Diagnostic::error("wrong").at(Some(&position));
    for_terminal(&error, Paint::default(), &|_| Some(source.to_owned()))
}

/// Renders an error at the word `oops`.
fn at_oops(file: &str, source: &str) -> String {
    let before = Vec::from_iter(source.split_once("oops").unwrap().0.split('\n'));
    render(file, source, before.len(), before.last().unwrap().len() + 1)
}

#[test]
fn the_underline_stands_below_its_token() {
    for source in [
        "\ta:\toops",
        "é: \"éé\" + oops",
        "a: 1\r\nb: oops\r\n",
        "a: \"a string that is blanked\" + oops",
    ] {
        let text = at_oops("a.cue", source);
        let column = |word: &str| {
            let (before, _) = text.lines().find_map(|line| line.split_once(word)).unwrap();
            before.chars().count()
        };
        assert_eq!(column("oops"), column("^^^^"), "{text}");
    }
}

#[test]
fn a_quoted_line_hides_what_may_be_a_secret() {
    for (file, source) in [
        ("a.cue", r#"a: "hunter2-is-long", oops"#),
        ("a.cue", r#"password: "hunter2" oops // was hunter2"#),
        ("a.cue", r#"password: oops ? "hunter2" : "b""#),
        ("a.cue", r#"a: oops, token: "hunter2"#),
        ("a.cue", r#"a: {default: "hunter2", sensitive: oops}"#),
        ("a.cue", "secrets: {\ndb: \"hunter2\" oops\n}"),
        ("a.cue", "a: \"\"\"\n\thunter2 \\(oops) and more\n\t\"\"\""),
        ("a.tf", r#"provider "a" { token = "hunter2" oops }"#),
        ("a.tf", r#"token = "a${trim("hunter2", oops)}hunter2""#),
        ("a.tf", r#"token = "$${hunter2}" oops"#),
        ("a.cue", r#"token: "a${hunter2}" oops"#),
        ("./secrets.cue", "a: hunter2 oops"),
        ("prod.tfvars", "a = hunter2 oops"),
    ] {
        let text = at_oops(file, source);
        assert!(text.contains(file) && !text.contains("hunter2"), "{text}");
    }
}

#[test]
fn any_position_is_named_whether_the_file_has_it_or_not() {
    let long = format!("a: {}", "é日 ".repeat(200));
    for source in [
        "",
        "\n",
        "é: \"a long string, é\"\r\n\u{1b}[2J",
        "a: <<E\nlong enough\n",
        &long,
    ] {
        for line in 0..5 {
            for column in (0..30).chain(700..710) {
                let text = render("a.cue", source, line, column);
                assert!(text.contains(&format!("a.cue:{line}:{column}")));
                assert!(!text.contains('\u{1b}'));
            }
        }
    }
}

#[test]
fn a_quoted_line_keeps_the_code_in_a_string() {
    for (source, shown) in [
        (
            r#"a = "hidden-${var.oops}-as-well""#,
            r#"a = "…${var.oops}…""#,
        ),
        ("a = <<E\nhidden ${oops} as well\nE", "…${oops}…"),
        (r#"source = "./modules/of/oops""#, "./modules/of/oops"),
    ] {
        let text = at_oops("a.tf", source);
        assert!(text.contains(shown), "{text}");
    }
}
