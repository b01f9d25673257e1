//! Fuzzes all stages with a folder whose words and lines are mixed up. `PROPTEST_CASES` makes a
//! longer run.

use super::properties::expression;
use super::{Memory, schema};
use pravo_model::{Data, Diagnostic};
use proptest::prelude::*;
use proptest::sample::Index;
use proptest::test_runner::{Config, RngSeed};

const SAMPLE: [(&str, &str); 3] = [
    ("main.tf", include_str!("sample/main.tf")),
    ("override.tf", include_str!("sample/override.tf")),
    ("m/main.tf.json", include_str!("sample/m/main.tf.json")),
];

#[derive(Clone, Debug)]
enum Mutation {
    /// Replaces a word or a sign by another of the file.
    Word(Index, Index),
    /// Replaces a line by another of the file.
    Line(Index, Index),
    /// Gives an argument a random value, in which its old one takes part.
    Value(Index, String),
}

impl Mutation {
    fn apply(&self, text: &str) -> String {
        let mut parts = Vec::from_iter(text.split_inclusive('\n').map(str::to_owned));
        if let Self::Word(..) = self {
            let characters = Vec::from_iter(text.chars());
            let is_word = |c: &char| c.is_alphanumeric() || *c == '_';
            parts = characters
                .chunk_by(|a, b| is_word(a) && is_word(b))
                .map(String::from_iter)
                .collect();
        }

        match self {
            Self::Word(to, from) | Self::Line(to, from) => {
                *to.get_mut(&mut parts) = from.get(&parts).clone()
            }
            Self::Value(line, new) => {
                let line = line.get_mut(&mut parts);
                if let Some((name, old)) = line.split_once(" = ") {
                    *line = format!("{name} = {}\n", new.replace("var.x", old.trim()));
                }
            }
        }
        parts.concat()
    }
}

fn mutation() -> impl Strategy<Value = (&'static str, Mutation)> {
    let file = prop_oneof![8 => Just(SAMPLE[0].0), 1 => Just(SAMPLE[1].0), 2 => Just(SAMPLE[2].0)];
    let mutation = prop_oneof![
        any::<[Index; 2]>().prop_map(|[to, from]| Mutation::Word(to, from)),
        any::<[Index; 2]>().prop_map(|[to, from]| Mutation::Line(to, from)),
        (any::<Index>(), expression()).prop_map(|(line, new)| Mutation::Value(line, new)),
    ];
    (file, mutation)
}

/// Asks all that two applies would ask, and returns the outputs.
fn apply(host: &Memory) -> Result<Vec<Data>, Vec<Diagnostic>> {
    let mut evaluation = host.load()?;
    evaluation.configuration().backend()?;
    evaluation.begin_apply();

    for _ in 0..2 {
        for (index, node) in evaluation.declare()?.nodes.iter().enumerate() {
            let mut fill = || {
                evaluation.provider_config(node.provider)?;
                if node.is_imported {
                    evaluation.import_id(index)?;
                }

                let mut object = evaluation.config(index)?.data;
                if let Data::Map(entries) = &mut object {
                    entries.insert("id", Data::String("id".to_owned()));
                }
                evaluation.fill(&node.address, &schema().block, &object)
            };
            fill().map_err(|error| vec![error])?;
        }
    }

    let outputs = evaluation.declare()?.outputs;
    evaluation.check()?;
    let values = outputs
        .iter()
        .map(|it| Ok(evaluation.output(&it.name).map_err(|error| vec![error])?.0));
    values.collect()
}

#[test]
fn the_sample_reaches_the_last_stage() {
    let outputs = apply(&Memory::new(&SAMPLE)).unwrap();
    assert_eq!(outputs, [Data::String("id id  id\n".to_owned())]);
}

proptest! {
    #![proptest_config(Config {
        cases: pravo_trials::rounds(300, 2000),
        rng_seed: RngSeed::Fixed(62),
        failure_persistence: None,
        ..Config::default()
    })]

    #[test]
    fn a_damaged_folder_gets_errors_with_lines(mutations in prop::collection::vec(mutation(), 1..3)) {
        let mut host = Memory::new(&SAMPLE);
        for (file, mutation) in mutations {
            let text = host.0.get_mut(file).unwrap();
            *text = mutation.apply(text);
        }

        for error in apply(&host).err().unwrap_or_default() {
            prop_assert!(error.position.is_some(), "{error:?}");
        }
    }
}
