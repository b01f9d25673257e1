//! The inputs and the check for the readers of YAML and TOML.

use pravo_cue::decode::{toml, yaml};
use pravo_cue::syntax::format::{Node, Style, format};
use pravo_cue::syntax::names::Names;
use pravo_cue::syntax::source::Sources;
use pravo_programs::dice::Dice;

const SAMPLES: [&str; 2] = [
    include_str!("../../cue/syntax/yaml.txtar"),
    include_str!("../../cue/syntax/toml.txtar"),
];

/// Returns a sample with a few signs put in.
pub(crate) fn document(dice: &mut Dice) -> String {
    let sections = dice.pick(&SAMPLES).split(".in --\n").skip(1);
    let samples = Vec::from_iter(sections.filter_map(|it| it.split("\n-- ").next()));
    let signs = Vec::from_iter(" \t\r\n\u{85}é:?-,.=[]{}#&*!|>\"'\\%0".chars());

    let mut text = Vec::from_iter(dice.pick(&samples).chars());
    for _ in 0..dice.below(5) {
        text.insert(dice.below(text.len() + 1), *dice.pick(&signs));
    }
    String::from_iter(text)
}

/// A text gives trees that can be printed, or an error with words.
pub(crate) fn decode(text: &str) -> Result<(), String> {
    let mut sources = Sources::new();
    let mut names = Names::new();
    let file = sources.add("t", text).map_err(|it| it.to_string())?;

    let (trees, error) = yaml::read(&sources, &mut names, file);
    let of_toml = toml::read(&sources, &mut names, file);
    for outcome in trees
        .into_iter()
        .map(Ok)
        .chain(error.map(Err))
        .chain([of_toml])
    {
        let shown = outcome.map_or_else(
            |error| error.text,
            |tree| format(&tree, &names, Node::File, Style::default()),
        );
        if shown.is_empty() {
            return Err("an error without words".to_owned());
        }
    }
    Ok(())
}
