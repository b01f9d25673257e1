//! Compares the second opinion on one address with that on the whole specification.

use super::super::laws::load;
use super::super::{Root, unpack};
use super::{IMPORTS, evaluate_plainly, forms};
use crate::{Answer, LoadOptions, PlainEvaluation, SecondOpinion, testing};
use pravo_cue_load::Disk;
use pravo_model::{Address, Block, Data};
use proptest::prelude::*;
use proptest::test_runner::{RngSeed, TestRunner};
use serde_json::Value as Json;
use std::cell::Cell;
use std::sync::{Arc, LazyLock};

/// The result of an opinion that has no doubt about an address.
#[derive(Debug, PartialEq)]
enum Verdict {
    Declared(Data),
    Absent,
}

fn block_of(resource: &Json) -> Arc<Block> {
    static SCHEMA: LazyLock<pravo_model::ProviderSchema> =
        LazyLock::new(|| testing::schema("random").1);
    let name = match (resource.get("prefix"), resource.get("input")) {
        (Some(_), _) => "random_pet",
        (_, Some(_)) => "random_shuffle",
        _ => "random_integer",
    };
    Arc::new(SCHEMA.resources[name].block.clone())
}

fn verdict(
    root: &Root,
    answers: &[Answer],
    address: &Address,
    block: &Block,
    is_focused: bool,
) -> Option<Verdict> {
    let options = LoadOptions {
        root: root.0.clone(),
        ..LoadOptions::default()
    };
    let focus = is_focused.then_some(std::slice::from_ref(address));
    let mut plain =
        PlainEvaluation::load(&Disk::default(), &options, answers.to_vec(), focus).unwrap();

    if plain.nodes().contains(address) {
        return plain
            .config(address, block)
            .filter(Data::is_wholly_known)
            .map(Verdict::Declared);
    }
    if plain.may_appear(address) || is_focused && plain.is_uncertain(address) {
        return None;
    }
    let may_be_declared = plain.assume_conditions() && plain.nodes().contains(address);
    (!may_be_declared).then_some(Verdict::Absent)
}

#[test]
fn an_opinion_on_one_address_confirms_only_what_the_whole_one_does() {
    let root = unpack("focus", &[]);
    let config = ProptestConfig {
        cases: pravo_trials::rounds(16, 96),
        failure_persistence: None,
        rng_seed: RngSeed::Fixed(1),
        ..ProptestConfig::default()
    };
    let text = forms::steps().prop_map(|steps| forms::text(&steps));
    let cases = (
        text,
        proptest::array::uniform4(0..5u8),
        prop::bool::weighted(0.25),
    );
    let by_focus = Cell::new(0);
    let by_whole = Cell::new(0);

    let outcome = TestRunner::new(config).run(&cases, |(text, numbers, lacks_answer)| {
        load(&root, &[format!("{IMPORTS}{text}")])?;
        // The records are those of other answers, so some of them are no longer declared.
        let mut resources = evaluate_plainly(&text, [numbers[2], numbers[3]])?;
        resources.extend(evaluate_plainly(&text, [numbers[0], numbers[1]])?);

        let mut answers = Vec::from_iter(resources.iter().map(|(address, resource)| Answer {
            address: address.clone(),
            block: block_of(resource),
            object: Arc::new(testing::data(resource)),
        }));
        answers.retain(|answer| !lacks_answer || answer.address.as_str() != "n0");

        for (address, resource) in &resources {
            let [focused, whole] =
                [true, false].map(|it| verdict(&root, &answers, address, &block_of(resource), it));
            prop_assert!(
                focused.is_none() || focused == whole,
                "{address}: {focused:?}, not {whole:?}\n{text}"
            );
            by_focus.update(|count| count + usize::from(focused.is_some()));
            by_whole.update(|count| count + usize::from(whole.is_some()));
        }
        Ok(())
    });

    if let Err(error) = outcome {
        panic!("{error}");
    }
    assert!(
        by_focus.get() * 10 > by_whole.get() * 9,
        "{by_focus:?} of {by_whole:?}"
    );
}
