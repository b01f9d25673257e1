//! A diff shows no secret and every other difference, in both languages and for any values.

use super::{Differ, Pair, Shape, TOP};
use crate::terraform_text::values;
use pravo_model::{AttributePath, Data, PathStep};
use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::{Config, RngSeed};
use std::collections::BTreeSet;

/// The characters of [`PIECES`] that take no room on a screen.
const UNSEEN: [char; 5] = ['\u{8}', '\u{200b}', '\u{ad}', '\u{3164}', '\u{e0041}'];

const PIECES: [&str; 20] = [
    "a",
    "b",
    "1",
    " ",
    "\n",
    "\r",
    "\t",
    "\\t",
    "\\u0020",
    "\"",
    ".",
    "[0]",
    "\u{a0}",
    "\u{8}",
    "\u{200b}",
    "\u{ad}",
    "\u{3164}",
    "\u{e0041}",
    r#"{"a":1,"b":2}"#,
    r#"{"b":2,"a":1}"#,
];

/// A value in which any part may be sensitive.
#[derive(Clone, Debug)]
enum Tree {
    Text(String),
    Null,
    Secret(Box<Tree>),
    List(Vec<Tree>),
    Map(Vec<(String, Tree)>),
}

fn text() -> impl Strategy<Value = String> {
    prop::collection::vec(select(&PIECES[..]), 0..3).prop_map(|it| it.concat())
}

fn tree() -> impl Strategy<Value = Tree> {
    let leaf = prop_oneof![6 => text().prop_map(Tree::Text), 1 => Just(Tree::Null)];
    leaf.prop_recursive(4, 24, 3, |inner| {
        let key = prop_oneof![Just("a".to_owned()), text()];
        let entries = prop::collection::btree_map(key, inner.clone(), 0..3);
        prop_oneof![
            inner.clone().prop_map(|it| Tree::Secret(it.into())),
            prop::collection::vec(inner, 0..4).prop_map(Tree::List),
            entries.prop_map(|it| Tree::Map(it.into_iter().collect())),
        ]
    })
}

impl Tree {
    /// Returns the value, and adds its sensitive paths. Each text and key in a secret gets a mark.
    fn data(&self, path: &AttributePath, mark: &str, paths: &mut Vec<AttributePath>) -> Data {
        match self {
            Self::Text(text) => Data::String(format!("{mark}{text}")),
            Self::Null => Data::Null,
            Self::Secret(inner) => {
                paths.push(path.clone());
                let inner = inner.data(path, "hush", &mut Vec::new());
                if inner.as_str().is_some() {
                    inner
                } else {
                    Data::List(vec![inner, "hush".into()])
                }
            }
            Self::List(items) => {
                let item = |(at, it): (usize, &Self)| {
                    it.data(&path.then(PathStep::Index(at)), mark, paths)
                };
                Data::List(items.iter().enumerate().map(item).collect())
            }
            Self::Map(entries) => {
                let entry = |(key, it): &(String, Self)| {
                    (
                        format!("{mark}{key}"),
                        it.data(&path.then(PathStep::Key(key.clone())), mark, paths),
                    )
                };
                Data::Map(entries.iter().map(entry).collect())
            }
        }
    }

    fn plain_texts(&mut self) -> Vec<&mut String> {
        match self {
            Self::Text(text) => vec![text],
            Self::Null | Self::Secret(_) => Vec::new(),
            Self::List(items) => items.iter_mut().flat_map(Self::plain_texts).collect(),
            Self::Map(entries) => entries
                .iter_mut()
                .flat_map(|it| it.1.plain_texts())
                .collect(),
        }
    }
}

/// Returns the diff in each language, as a reader sees it.
fn seen(before: &Tree, after: &Tree) -> [String; 2] {
    let mut paths = Vec::new();
    let [before, after] = [before, after]
        .map(|it| Tree::Map(vec![("value".to_owned(), it.clone())]).data(TOP, "", &mut paths));
    let pair = Pair {
        before: Some(&before),
        after: Some(&after),
    };

    [false, true].map(|is_cue| {
        let mut differ = Differ::new(BTreeSet::new());
        differ.verbose = true;
        differ.hide(paths.iter(), pair, Shape::Free);
        if is_cue {
            differ.fields(pair, Shape::Free, TOP, 0);
        } else {
            values::body(&mut differ, pair, values::top(Shape::Free));
        }

        let lines = differ.lines.iter().map(|line| {
            let text = line.text.replace(UNSEEN, "").replace('\u{a0}', " ");
            format!("{} {}\n", line.glyph.columns(), text.trim_end())
        });
        lines.collect()
    })
}

proptest! {
    #![proptest_config(Config {
        cases: 3000,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..Config::default()
    })]

    #[test]
    fn no_secret_is_shown(before in tree(), after in tree(), kept in tree()) {
        let moved = Tree::List(vec![after.clone(), kept.clone()]);
        let texts = [seen(&before, &after), seen(&Tree::List(vec![kept, before]), &moved)];
        prop_assert!(!texts.concat().concat().contains("hush"), "{texts:?}");
    }

    /// If two values looked the same, the diff would not tell which of them is the new one.
    #[test]
    fn two_plain_values_never_look_the_same(
        around in tree(),
        place: Index,
        [start, old, new] in [text(), text(), text()],
    ) {
        let [before, after] = [&old, &new].map(|end| {
            let mut whole = Tree::List(vec![around.clone(), Tree::Text(String::new())]);
            **place.get_mut(&mut whole.plain_texts()) = format!("{start}{end}");
            whole
        });

        for (there, back) in seen(&before, &after).into_iter().zip(seen(&after, &before)) {
            let is_told = there != back || there.contains("# whitespace changes");
            prop_assert_eq!(is_told, old != new, "{}", there);
        }
    }
}
