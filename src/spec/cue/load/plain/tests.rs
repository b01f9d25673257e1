//! Answers stand where the text leaves an attribute open, and change nothing else.

use super::{Answer, PlainEvaluation};
use crate::{LoadOptions, SecondOpinion, testing};
use pravo_cue_load::Disk;
use pravo_model::{Address, Block};
use serde_json::{Value, json};
use std::sync::Arc;

fn pet() -> Block {
    testing::schema("random").1.resources["random_pet"]
        .block
        .clone()
}

/// Evaluates a text until nothing changes. Also returns the number of passes.
fn evaluate(text: &str, answers: &Value) -> (PlainEvaluation, usize) {
    let root = tempfile::tempdir().unwrap();
    let head = r#"package site
        #Pet: {$kind: "resource", id: string, prefix?: string | null, length?: int}"#;
    std::fs::write(root.path().join("main.cue"), format!("{head}\n{text}\n")).unwrap();
    let block = Arc::new(pet());
    let answer = |(address, object): (&String, &Value)| Answer {
        address: Address::parse(address).unwrap(),
        block: Arc::clone(&block),
        object: Arc::new(testing::data(object)),
    };
    let answers = answers.as_object().unwrap().iter().map(answer).collect();
    let options = LoadOptions {
        root: root.path().to_owned(),
        ..LoadOptions::default()
    };
    let mut plain = PlainEvaluation::load(&Disk::default(), &options, answers, None).unwrap();
    let mut passes = 1;
    while plain.refine() {
        passes += 1;
    }
    (plain, passes)
}

fn out(text: &str, answers: &Value) -> Value {
    let value = evaluate(text, answers)
        .0
        .output(&Address::parse("out").unwrap());
    testing::json_of_data(&value.unwrap())
}

#[test]
fn an_answer_creates_no_address() {
    let text = r#"pets: [string]: #Pet, pets: {for name in ["a"] {(name): _}}"#;
    let answers = json!({"pets.a": {"id": "1"}, "pets.b": {"id": "2"}, "c": {"id": "3"}});
    let nodes = evaluate(text, &answers).0.nodes();
    assert_eq!(nodes, [Address::parse("pets.a").unwrap()]);
}

#[test]
fn answers_keep_the_order_of_the_text_and_reach_copies() {
    let text = r#"
        first: #Pet
        pets: {for name in [first.id, "a"] {(name): #Pet}, for name in ["m"] {(name): #Pet}}
        list: [#Pet, #Pet]
        _copy: pets & {}
        out: value: [for pet in _copy {pet.id}, list[1].id]"#;
    let answers = json!({
        "first": {"id": "z"}, "list[1]": {"id": "4"},
        "pets.a": {"id": "2"}, "pets.m": {"id": "3"}, "pets.z": {"id": "1"},
    });
    assert_eq!(out(text, &answers), json!(["1", "2", "3", "4"]));
}

#[test]
fn the_text_wins_over_an_answer_and_a_configuration_lacks_its_own() {
    let text = r#"
        a: #Pet & {length: 3, prefix: string}
        b: #Pet & {prefix: "\(a.prefix)-\(a.length)"}
        out: value: b.prefix"#;
    let answers = json!({
        "a": {"id": "1", "length": 9, "prefix": "picked"},
        "b": {"id": "2", "length": 2, "prefix": "recorded"},
    });
    assert_eq!(out(text, &answers), "picked-3");
    let config = evaluate(text, &answers)
        .0
        .config(&Address::parse("b").unwrap(), &pet());
    let config = testing::json_of_data(&config.unwrap());
    assert_eq!(config["prefix"], "picked-3");
    assert_eq!([&config["id"], &config["length"]], [&Value::Null; 2]);
}

#[test]
fn the_number_of_passes_does_not_grow_with_a_chain() {
    let link = |n: usize| {
        format!(
            "p{n}: #Pet & {{prefix: p{0}.id, length: p{0}.length}}\n",
            n - 1
        )
    };
    let text = "p0: #Pet & {length: 1}\n".to_owned() + &(1..100).map(link).collect::<String>();
    let object = |n: usize| {
        (
            format!("p{n}"),
            json!({"id": "x", "prefix": "old", "length": n}),
        )
    };
    let (mut plain, passes) = evaluate(&text, &(0..100).map(object).collect());
    assert!(passes <= 4, "{passes} passes");
    let config = plain
        .config(&Address::parse("p99").unwrap(), &pet())
        .unwrap();
    assert_eq!(testing::json_of_data(&config)["length"], 1);
}
