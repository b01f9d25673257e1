//! Formatting keeps the value and the comments of any program, and is done after one run.

use crate::syntax::formatted;
use pravo_cue::builtin::StandardLibrary;
use pravo_cue::eval::Evaluator;
use pravo_cue::eval::value::{Data, Val};
use pravo_cue::print::{DataStyle, JsonStyle, to_data, write_json};
use pravo_programs::dice::Dice;
use pravo_programs::program::program;
use std::sync::Arc;

const GAPS: [&str; 6] = [" ", "\n", "\n\n", " // N\n", "\n// N\n", "\n\n// N\n\n"];

/// Returns a program with further white space and comments, wherever the grammar allows them.
fn untidy(seed: u64) -> String {
    let mut dice = Dice::new(seed);
    let mut text = program(seed).text;
    for number in 0..20 {
        let (before, after) = text.split_at(text.floor_char_boundary(dice.below(text.len() + 1)));
        let is_in_word =
            before.ends_with(char::is_alphanumeric) && after.starts_with(char::is_alphanumeric);
        let gap = dice.pick(&GAPS).replace('N', &format!("§{number}§"));
        let edited = [before, &gap, after].concat();
        if !is_in_word && formatted(&edited).is_some() {
            text = edited;
        }
    }
    text
}

fn data(text: &str) -> Option<String> {
    let mut ev = Evaluator::new(Arc::new(StandardLibrary));
    let package = pravo_cue::compile(&mut ev, "t.cue", text).ok()?;
    let root = ev.root(package);
    ev.finalize(root);

    let data = to_data(&ev, Val::bare(Data::Vertex(root)), DataStyle::default()).ok()?;
    Some(write_json(&data, JsonStyle::default()))
}

fn comments(text: &str) -> Vec<&str> {
    Vec::from_iter(
        text.lines()
            .filter_map(|it| Some(it.split_once("//")?.1))
            .filter(|it| it.contains('§')),
    )
}

#[test]
fn formatting_keeps_values_and_comments_and_is_done_after_one_run() {
    let mut with_data = 0;
    for seed in 0..1000 {
        let text = untidy(seed);
        let Some(once) = formatted(&text) else {
            continue;
        };
        assert_eq!(formatted(&once).as_ref(), Some(&once), "{text}");
        assert_eq!(comments(&once), comments(&text), "{text}");

        let before = data(&text);
        assert_eq!(data(&once), before, "{text}");
        with_data += usize::from(before.is_some());
    }
    assert!(with_data > 50, "only {with_data} programs have data");
}
