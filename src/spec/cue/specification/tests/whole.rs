//! Compares random specifications with a fresh evaluation of the whole text in plain CUE.
//!
//! There all answers are written down from the start, so nothing is unknown and nothing is
//! evaluated twice. The specification gets the same answers one by one, as in an apply. Its
//! declarations are in a random order.

mod focus;
mod forms;

use super::laws::{covers, load};
use super::{Root, schema_of, unpack};
use crate::{Specification, testing};
use pravo_cue::builtin::StandardLibrary;
use pravo_cue::eval::Evaluator;
use pravo_cue::eval::package::PackageSource;
use pravo_cue::syntax::parser::{Options, parse_file};
use pravo_model::address::push_step;
use pravo_model::{Address, Step};
use proptest::prelude::*;
use proptest::test_runner::{RngSeed, TestCaseResult, TestRunner};
use serde_json::Value as Json;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

const IMPORTS: &str = "import (\n\"encoding/json\"\n\"list\"\n\"strings\"\n)\n";

/// The provider for plain CUE: its answers follow from the configuration.
const PROVIDER: &str = r#"$random: #Resource: {
	random_integer: {$kind: "resource", min: int, max: int, result: int}
	random_pet: {$kind: "resource", prefix: string, id: prefix + "!"}
	random_shuffle: {$kind: "resource", input: [...string], result: input}
}
"#;

/// The attributes that the forms set.
const CONFIGURED: [&str; 2] = ["prefix", "input"];

/// The resources of a specification with all their attributes.
type Resources = BTreeMap<Address, Json>;

/// Evaluates a text in plain CUE, with these answers of `n0` and `n1`.
fn evaluate_plainly(text: &str, [n0, n1]: [u8; 2]) -> Result<Resources, TestCaseError> {
    let answers = format!("n0: result: {n0}\nn1: result: {n1}");
    let text = format!("{IMPORTS}all: {{\n{PROVIDER}{text}{answers}\n}}\nout: json.Marshal(all)\n");
    let mut ev = Evaluator::new(Arc::new(StandardLibrary));
    let file = ev.sources.add("/whole.cue", text.as_str()).unwrap();
    let parsed = parse_file(&ev.sources, file, &mut ev.names, &Options::default());
    prop_assert!(parsed.errors.is_empty(), "{:?}", parsed.errors);
    let package = ev.add_package(PackageSource {
        id: "_".into(),
        files: vec![Arc::new(parsed.tree)],
        ..PackageSource::default()
    });
    let root = ev.root(package.unwrap());
    ev.finalize(root);
    let label = ev.string_label("out");
    let out = ev.eval_path(root, &[label]).ok();
    let Some(json) = out.and_then(|out| ev.str(ev.base(ev.deref(out)))) else {
        return Err(TestCaseError::fail("plain CUE gives no value"));
    };
    let mut resources = Resources::new();
    let all = serde_json::from_str(json).unwrap();
    collect(String::new(), all, &mut resources);
    Ok(resources)
}

fn collect(path: String, value: Json, resources: &mut Resources) {
    let below: Vec<(Step, Json)> = match value {
        Json::Object(mut fields) if fields.contains_key("$kind") => {
            fields.remove("$kind");
            resources.insert(Address::parse(&path).unwrap(), Json::Object(fields));
            return;
        }
        Json::Object(fields) => (fields.into_iter().map(|(k, v)| (Step::Field(k), v))).collect(),
        Json::Array(items) => ((0..).map(Step::Index).zip(items)).collect(),
        _ => return,
    };
    for (step, value) in below {
        let mut path = path.clone();
        push_step(&mut path, &step);
        collect(path, value, resources);
    }
}

/// Returns true if all that is known of a value is as in the final one.
fn agrees(so_far: &Json, last: &Json) -> bool {
    match (so_far, last) {
        (Json::Array(a), Json::Array(b)) => {
            a.len() == b.len() && a.iter().zip(b).all(|(a, b)| agrees(a, b))
        }
        _ => so_far == "<unknown>" || so_far == last,
    }
}

/// The shortcuts that an evaluation may take.
#[derive(Clone, Copy, PartialEq)]
enum Shortcuts {
    All,
    /// Every undecided place is taken to hold nodes.
    NoGuess,
    NoFastPaths,
}

/// A specification on its way through an apply.
struct Run<'a> {
    spec: Specification,
    expected: &'a Resources,
    answered: BTreeSet<Address>,
}

impl Run<'_> {
    fn addresses(&self) -> Vec<Address> {
        let nodes = self.spec.nodes().iter();
        nodes.map(|node| node.address.clone()).collect()
    }

    /// Returns true if a node has no answer yet and nothing that it depends on is missing.
    fn is_ready(&self, address: &Address) -> bool {
        let (mut open, before) = (self.spec.open_containers().iter(), &self.answered);
        let mut dependencies = self.spec.dependencies(address).iter();
        !before.contains(address)
            && dependencies.all(|node| before.contains(node))
            && !open.any(|container| container.readers.contains(address))
    }

    /// Checks that each resource is found or lies in an open container, and that no other is found.
    fn check_addresses(&self) -> TestCaseResult {
        let open = self.spec.open_containers().iter();
        let open: Vec<Option<Address>> = open.map(|container| container.path.clone()).collect();
        for address in self.expected.keys() {
            let is_there = self.spec.node(address).is_some() || covers(&open, address);
            prop_assert!(is_there, "{address} would be deleted");
        }
        for address in self.addresses() {
            let is_wanted = self.expected.contains_key(&address);
            prop_assert!(is_wanted, "{address} would be created");
        }
        Ok(())
    }

    /// Checks that what is known of a configuration is final, and that all is once it is ready.
    fn check_config(&mut self, address: &Address) -> TestCaseResult {
        let config = self
            .spec
            .evaluate_config(address, &schema_of(&self.spec, address))?;
        let is_known = config.is_wholly_known();
        prop_assert!(is_known || !self.is_ready(address), "{address} still waits");
        let config = testing::json_of_data(&config);
        for name in CONFIGURED {
            let (found, last) = (&config[name], &self.expected[address][name]);
            prop_assert!(
                agrees(found, last),
                "{address}.{name} is {found}, not {last}"
            );
        }
        Ok(())
    }

    /// Answers the nodes that are ready, one after the other; `order` chooses among them.
    fn answer_ready_nodes(&mut self, order: usize) -> TestCaseResult {
        loop {
            let all = self.addresses();
            let ready: Vec<&Address> = all.iter().filter(|node| self.is_ready(node)).collect();
            let pick = order.wrapping_mul(self.answered.len() + 1);
            let Some(next) = ready.get(pick % ready.len().max(1)).copied() else {
                return Ok(());
            };
            self.check_config(&all[pick % all.len()])?;
            self.check_config(next)?;
            let answer = testing::data(&self.expected[next]);
            (self.spec).fill(next, &schema_of(&self.spec, next), &answer)?;
            self.answered.insert(next.clone());
        }
    }

    /// Returns true if a node depends on another, directly or through others.
    fn depends_on(&self, address: &Address, source: &Address) -> bool {
        let mut dependencies = self.spec.dependencies(address).iter();
        address == source || dependencies.any(|node| self.depends_on(node, source))
    }
}

/// Answers all nodes of a specification and checks it on the way. `other` are the resources that
/// another answer of `n0` gives: each that differs has to depend on `n0`.
fn check(
    root: &Root,
    text: &str,
    answers: [u8; 3],
    order: usize,
    shortcuts: Shortcuts,
) -> TestCaseResult {
    let expected = &evaluate_plainly(text, [answers[0], answers[1]])?;
    let other = evaluate_plainly(text, [answers[2], answers[1]])?;
    let mut spec = load(root, &[format!("{IMPORTS}{text}")])?;
    if shortcuts != Shortcuts::All {
        spec.view.guesses = shortcuts != Shortcuts::NoGuess;
        spec.view.ev.has_fast_paths = shortcuts != Shortcuts::NoFastPaths;
        spec.view.ev.evaluate_from_start();
        spec = spec.discover_again()?;
    }
    let mut run = Run {
        spec,
        expected,
        answered: BTreeSet::new(),
    };
    run.check_addresses()?;
    for address in run.addresses() {
        run.check_config(&address)?;
    }
    while run.answered.len() < expected.len() || !run.spec.open_containers().is_empty() {
        let before = (run.answered.len(), run.addresses());
        run.answer_ready_nodes(order)?;
        run.spec = run.spec.discover_again()?;
        run.check_addresses()?;
        prop_assert_ne!(before, (run.answered.len(), run.addresses()), "it is stuck");
    }
    let found = BTreeSet::from_iter(run.addresses());
    prop_assert!(found.iter().eq(expected.keys()), "it ends with {found:?}");
    let source = Address::parse("n0").unwrap();
    for (address, resource) in expected {
        let is_same = other.get(address) == Some(resource);
        prop_assert!(
            is_same || run.depends_on(address, &source),
            "{address} lacks an edge"
        );
    }
    Ok(())
}

#[test]
fn answers_one_by_one_give_what_plain_cue_gives() {
    check_random_specifications("whole", Shortcuts::All);
}

#[test]
fn the_same_objects_exist_without_fast_paths() {
    check_random_specifications("slow", Shortcuts::NoFastPaths);
}

/// This uses the same seed and the same plain evaluation as the test above.
#[test]
fn the_same_objects_exist_when_the_guess_is_switched_off() {
    check_random_specifications("unguessed", Shortcuts::NoGuess);
}

#[test]
fn an_edge_outlasts_an_unrelated_loop_that_waits_for_the_same_node() {
    check_specification(
        "outlasts",
        r#"
        v: *{size: <3, tier: "s"} | {size: >=3, tier: "l"}
        v: size: n0.result
        r: PET & {prefix: v.tier}
        _keys: a: 1
        for k, _ in _keys {"pet\(k)": PET & {prefix: k}}
        if n0.result > 1 {_keys: b: 1}
        "#,
    );
}

#[test]
fn an_element_may_read_its_neighbour_in_a_branch() {
    check_specification(
        "neighbours",
        r#"
        _l: ["a", "b", "c"]
        before: [for i, x in _l {PET & {prefix: [if i > 0 {before[i-1].id}, x][0]}}]
        after: [for i, x in _l {PET & {prefix: [if i+1 < len(_l) {after[i+1].id}, x][0]}}]
        named: {for i, x in _l {"p\(i)": PET & {prefix: [if i > 0 {named["p\(i-1)"].id}, x][0]}}}
        keyed: {for i, x in _l {(x): PET & {prefix: [if i > 0 {keyed[_l[i-1]].id}, x][0]}}}
        split: [for i, x in _l {PET & {if i > 0 {prefix: split[i-1].id}, if i == 0 {prefix: x}}}]
        "#,
    );
}

fn check_specification(name: &str, declarations: &str) {
    let text = forms::with_start(declarations);
    check(&unpack(name, &[]), &text, [0, 0, 3], 0, Shortcuts::All).unwrap();
}

/// `PROPTEST_RNG_SEED` in the environment asks for other cases.
fn check_random_specifications(name: &str, shortcuts: Shortcuts) {
    let mut config = ProptestConfig {
        cases: pravo_trials::rounds(24, 128),
        failure_persistence: None,
        ..ProptestConfig::default()
    };
    if config.rng_seed == RngSeed::Random {
        config.rng_seed = RngSeed::Fixed(1);
    }
    let root = unpack(name, &[]);
    let lines = forms::steps()
        .prop_map(|steps| Vec::from_iter(forms::text(&steps).lines().map(str::to_owned)));
    let text = lines
        .prop_shuffle()
        .prop_map(|lines| lines.join("\n") + "\n");
    let cases = (text, proptest::array::uniform3(0..5u8), 0..1000usize);
    let outcome = TestRunner::new(config).run(&cases, |(text, answers, order)| {
        let failed = |error| TestCaseError::fail(format!("{error}\n{text}"));
        check(&root, &text, answers, order, shortcuts).map_err(failed)
    });
    if let Err(error) = outcome {
        panic!("{error}");
    }
}
