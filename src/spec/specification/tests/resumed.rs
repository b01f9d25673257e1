//! A specification that is resumed from its outline answers as one that was evaluated as a whole.

use super::laws::{applied, load};
use super::{Root, know_all, schema_of, unpack};
use crate::saved::Outline;
use crate::{LoadOptions, Specification};
use pravo_load::{Disk, Snapshot};
use pravo_programs::estate::estate;
use pravo_state::Address;

/// The same specification with only these nodes evaluated; nothing where it can't be resumed.
pub(super) fn of(options: &LoadOptions, expected: &[Address]) -> Option<Specification> {
    let disk = Disk::watching();
    let outline = Specification::load_from(&disk, options).unwrap().outline();
    let outline: Outline = postcard::from_bytes(&postcard::to_allocvec(&outline).unwrap()).unwrap();
    let files = Snapshot::take(&disk.seen().unwrap()).unwrap();
    let text = (&files, outline.omit(expected));
    let saved = (&outline, outline.resumable.as_ref()?);
    let mut resumed = Specification::resume(saved, text, options).unwrap();
    resumed.cover(expected).unwrap();
    Some(resumed)
}

/// The node or output that a line of a script asks about.
pub(super) fn subject(line: &str) -> Option<Address> {
    let (command, rest) = line.split_once(' ')?;
    let asks = ["desired", "fill", "triggers", "secrets", "place", "output"].contains(&command);
    Address::parse(rest.split(' ').next().filter(|_| asks)?).ok()
}

/// Evaluates what a line of a script needs.
pub(super) fn cover_for(spec: &mut Specification, line: &str) {
    if !["show", "open", "provider"].contains(&line.split(' ').next().unwrap()) {
        spec.cover_also(subject(line).as_ref()).unwrap();
    }
}

fn resumed(root: &Root, expected: &[Address]) -> Option<Specification> {
    let root = root.0.clone();
    of(
        &LoadOptions {
            root,
            ..LoadOptions::default()
        },
        expected,
    )
}

/// These nodes and all that they depend on, each after what it depends on.
fn with_inputs(spec: &Specification, nodes: &[Address]) -> Vec<Address> {
    let order = spec.in_order().into_iter().rev();
    let mut all: Vec<Address> = order.map(|at| spec.nodes()[at].address.clone()).collect();
    let mut needed = nodes.to_vec();
    all.retain(|address| {
        let is_needed = needed.contains(address);
        if is_needed {
            needed.extend_from_slice(spec.dependencies(address));
        }
        is_needed
    });
    all.reverse();
    all
}

/// Applies nodes, then does it again with other values. Answers all that the specification says.
fn walk(spec: &mut Specification, nodes: &[Address], seed: u64) -> Vec<String> {
    let mut said = Vec::new();
    know_all(spec);
    for (address, round) in (0..2).flat_map(|round| nodes.iter().zip(std::iter::repeat(round))) {
        for address in nodes.iter().skip_while(|other| *other != address) {
            spec.cover_also(Some(address)).unwrap();
            let schema = schema_of(spec, address);
            let (desired, secrets) = (spec.desired(address, &schema), spec.secrets(address));
            said.push(format!("{address}: {desired:?} {secrets:?}"));
        }
        if let Some(data) = applied(spec, address, seed + round) {
            let schema = schema_of(spec, address);
            said.push(format!("{:?}", spec.fill(address, &schema, &data)));
        }
    }
    said
}

/// `PRAVO_CASES` in the environment says how many specifications are looked at.
#[test]
fn random_specifications_answer_the_same_in_parts() {
    #[expect(
        clippy::disallowed_methods,
        reason = "only whoever runs the tests decides this"
    )]
    let cases = std::env::var("PRAVO_CASES").map_or(300, |text| text.parse().unwrap());
    let root = unpack("resumed", &[]);
    let (mut in_part, mut widened, mut excerpts) = (0, 0, 0);
    for seed in 0..cases {
        let files = estate(seed).declarations;
        let Ok(mut whole) = load(&root, &files) else {
            continue;
        };
        let pick = |number: u64| {
            whole.nodes()[number as usize % whole.nodes().len()]
                .address
                .clone()
        };
        let (expected, other) = ([pick(seed), pick(seed / 7)], [pick(seed / 3)]);
        let Some(mut part) = resumed(&root, &expected) else {
            continue;
        };
        excerpts += u64::from(part.excerpt.is_some());
        for nodes in [&expected[..], &other] {
            let nodes = with_inputs(&whole, nodes);
            let said = walk(&mut part, &nodes, seed);
            assert_eq!(
                said,
                walk(&mut whole, &nodes, seed),
                "seed {seed}:\n{}",
                files.concat()
            );
            match part.refill.covers_all() {
                true => widened += 1,
                false => in_part += 1,
            }
        }
    }
    assert!(
        in_part > cases / 5 && widened > cases / 20 && excerpts > cases / 10,
        "{in_part}, {widened}, {excerpts}"
    );
}

#[test]
fn only_what_the_expected_nodes_read_is_evaluated() {
    let text = r#"
        zone: [string]: net: $random.#Resource.random_pet
        zone: {for z in ["a", "b"] {(z): {net: _, vm: $random.#Resource.random_pet & {prefix: net.id}}}}
        _name: zone.a.vm.id
        dns: $random.#Resource.random_pet & {prefix: _name}
        log: $random.#Resource.random_pet & {prefix: dns.id}
    "#;
    let root = unpack("part", &[]);
    let whole = load(&root, &[text.to_owned()]).unwrap();
    let mut part = resumed(&root, &[Address::parse("dns").unwrap()]).unwrap();
    let mut evaluated = Vec::new();
    for node in whole.nodes() {
        let path = part.view.path_of(&node.address);
        if part
            .view
            .vertex(&path)
            .is_some_and(|v| part.view.ev.is_final(v))
        {
            evaluated.push(node.address.as_str());
        }
    }
    evaluated.sort_unstable();
    assert_eq!(evaluated, ["dns", "zone.a.net", "zone.a.vm"]);
}

#[test]
fn the_whole_text_is_loaded_where_an_excerpt_has_a_let_that_nothing_uses() {
    let text = r#"
        let word = "x"
        a: $random.#Resource.random_pet
        b: $random.#Resource.random_pet & {prefix: word}
    "#;
    let root = unpack("let", &[]);
    load(&root, &[text.to_owned()]).unwrap();
    let is_excerpt = |name| {
        let part = resumed(&root, &[Address::parse(name).unwrap()]);
        part.unwrap().excerpt.is_some()
    };
    assert_eq!(["a", "b"].map(is_excerpt), [false, true]);
}

#[test]
fn a_node_that_a_clause_adds_to_is_not_evaluated_from_half_of_its_text() {
    let text = r#"
        a: $random.#Resource.random_pet & {prefix: "a"}
        b: $random.#Resource.random_pet & {prefix: "written"}
        if a.prefix == "a" {"b": $random.#Resource.random_pet & {length: 3}}
    "#;
    let root = unpack("clause", &[]);
    let mut whole = load(&root, &[text.to_owned()]).unwrap();
    let [a, b] = ["a", "b"].map(|name| [Address::parse(name).unwrap()]);
    let mut part = resumed(&root, &a).unwrap();
    assert_eq!(walk(&mut part, &b, 1), walk(&mut whole, &b, 1));
}
