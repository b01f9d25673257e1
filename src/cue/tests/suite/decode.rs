//! The readers of YAML and TOML: recorded documents, and their limits.

use crate::syntax::golden;
use pravo_cue::decode::{toml, yaml};
use pravo_cue::syntax::format::{Node, Style, format};
use pravo_cue::syntax::names::Names;
use pravo_cue::syntax::source::Sources;

fn of_yaml(text: &str) -> String {
    let mut sources = Sources::new();
    let mut names = Names::new();
    let file = sources.add("t", text).unwrap();
    match yaml::read(&sources, &mut names, file) {
        (_, Some(error)) => error.text + "\n",
        (trees, None) => trees
            .iter()
            .map(|it| format(it, &names, Node::File, Style::default()) + "---\n")
            .collect(),
    }
}

fn of_toml(text: &str) -> String {
    let mut sources = Sources::new();
    let mut names = Names::new();
    let file = sources.add("t", text).unwrap();
    match toml::read(&sources, &mut names, file) {
        Ok(tree) => format(&tree, &names, Node::File, Style::default()),
        Err(error) => error.text + "\n",
    }
}

#[test]
fn documents_have_their_recorded_values() {
    golden("yaml", of_yaml);
    golden("toml", of_toml);
}

#[test]
fn ten_thousand_levels_are_read_and_more_are_refused() {
    let lists = |depth| "[".repeat(depth) + &"]".repeat(depth);
    assert!(of_yaml(&lists(10_000)).contains(&lists(10_000)));
    assert!(of_toml(&format!("a = {}", lists(10_000))).contains(&lists(10_000)));

    for text in [lists(10_001), "- ".repeat(100_000)] {
        let refusal = of_yaml(&text);
        assert!(refusal.contains("at most 10000 deep"), "{refusal}");
    }

    let refusal = of_toml(&format!("a = {}", "{a = ".repeat(100_000)));
    assert!(refusal.contains("depth"), "{refusal}");
}

#[test]
fn aliases_and_merges_that_double_are_refused() {
    for pattern in ["[*a, *a]", "{<<: [*a, *a]}"] {
        let mut text = "- &a0 {}\n".to_owned();
        for level in 0..60 {
            text += &format!(
                "- &a{} {}\n",
                level + 1,
                pattern.replace("*a", &format!("*a{level}"))
            );
        }
        assert!(of_yaml(&text).contains("expand to more than"));
    }
}
