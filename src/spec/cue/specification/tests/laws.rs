//! Laws of random specifications: nothing that stood there is lost without being said, whatever is
//! written beside it, in whatever order, and whatever becomes known.

use super::{Root, load_at, schema_of, unpack};
use crate::{SpecErrors, Specification};
use pravo_model::{Address, AttributeKind, Data, Number, Schema, Type};
use pravo_programs::estate::{Estate, estate};
use std::collections::{BTreeMap, BTreeSet};

const HEAD: &str = r#"package estate

import (
	rnd "pravo.dev/providers/hashicorp/random"
	nul "pravo.dev/providers/hashicorp/null:null_"
)

$random: rnd.#Provider
$null:   nul.#Provider
"#;

pub(super) fn load(root: &Root, files: &[String]) -> Result<Specification, SpecErrors> {
    let text = |body: &String| format!("package estate\n\n{body}");
    let mut files: Vec<String> = files.iter().map(text).collect();
    files.insert(0, HEAD.to_owned());
    load_at(root, &files)
}

/// Returns the addresses of the nodes and the paths of the open containers.
fn places(spec: &Specification) -> (BTreeSet<Address>, Vec<Option<Address>>) {
    let nodes = spec.nodes().iter().map(|n| n.address.clone()).collect();
    let open = spec.open_containers().iter().map(|o| o.path.clone());
    (nodes, open.collect())
}

pub(super) fn covers(open: &[Option<Address>], address: &Address) -> bool {
    open.iter().any(|path| match path {
        Some(path) => address.steps().starts_with(&path.steps()),
        None => true,
    })
}

/// Returns true if the known parts of a value are the same in a later one.
fn agrees(before: &Data, after: &Data) -> bool {
    match (before, after) {
        (Data::Unknown, _) => true,
        (Data::List(a), Data::List(b)) => {
            a.len() == b.len() && a.iter().zip(b).all(|(a, b)| agrees(a, b))
        }
        (Data::Map(a), Data::Map(b)) => {
            a.len() == b.len()
                && a.iter()
                    .all(|(k, a)| b.get(k).is_some_and(|b| agrees(a, b)))
        }
        (a, b) => a == b,
    }
}

fn wants(spec: &mut Specification) -> BTreeMap<Address, Result<Data, SpecErrors>> {
    let addresses: Vec<Address> = spec.nodes().iter().map(|n| n.address.clone()).collect();
    let want = |address: Address| {
        let schema = schema_of(spec, &address);
        let data = spec.evaluate_config(&address, &schema);
        (address, data)
    };
    addresses.into_iter().map(want).collect()
}

/// The values of a node once it is applied.
pub(super) fn applied(spec: &mut Specification, address: &Address, seed: u64) -> Option<Data> {
    let schema = schema_of(spec, address);
    let Ok(Data::Map(mut fields)) = spec.evaluate_config(address, &schema) else {
        return None;
    };
    for attribute in &schema.block.attributes {
        let value = fields.get_mut(&attribute.name)?;
        if !value.is_null() || !attribute.computed {
            continue;
        }
        let text = Data::String(format!("v{}", seed % 3));
        *value = match &attribute.kind {
            AttributeKind::Value(Type::String) => text,
            AttributeKind::Value(Type::Number) => Data::Number(Number::parse("3")?),
            AttributeKind::Value(Type::List(_)) => Data::List(vec![text, Data::String("w".into())]),
            _ => continue,
        };
    }
    Some(Data::Map(fields))
}

fn nothing_is_lost(root: &Root, estate: &Estate) -> Result<(), String> {
    let Ok(before) = load(root, &estate.declarations) else {
        return Ok(());
    };
    let mut more = estate.declarations.clone();
    more.push(estate.clause.clone());
    let Ok(after) = load(root, &more) else {
        return Ok(());
    };
    let ((before, open), (after, now)) = (places(&before), places(&after));
    for address in &before {
        if !after.contains(address) && !covers(&now, address) {
            return Err(format!("{address} is lost"));
        }
    }
    for path in open.iter().flatten() {
        if !covers(&now, path) {
            return Err(format!("{path} is not open any more"));
        }
    }
    Ok(())
}

fn order_changes_nothing(root: &Root, estate: &Estate) -> Result<(), String> {
    let mut files = estate.declarations.clone();
    files.push(estate.clause.clone());
    let one = load(root, &files).map(|mut s| (places(&s), wants(&mut s)));
    files.reverse();
    let other = load(root, &files).map(|mut s| (places(&s), wants(&mut s)));
    match (one, other) {
        (Ok(((nodes, open), wants)), Ok(((nodes_2, open_2), wants_2))) => {
            let open: BTreeSet<_> = open.into_iter().collect();
            let open_2: BTreeSet<_> = open_2.into_iter().collect();
            let differ = |a: &Address| wants[a].as_ref().ok() != wants_2[a].as_ref().ok();
            if nodes != nodes_2 || open != open_2 {
                return Err(format!("{nodes:?} {open:?}, else {nodes_2:?} {open_2:?}"));
            }
            match nodes.iter().find(|a| differ(a)) {
                Some(a) => Err(format!("{a}: {:?}, else {:?}", wants[a], wants_2[a])),
                None => Ok(()),
            }
        }
        (Err(_), Err(_)) => Ok(()),
        (one, other) => Err(format!("{:?}, else {:?}", one.err(), other.err())),
    }
}

/// Fills one node after the other with what an apply gives it: what was known of the others stays.
/// Answers whether the specification is without errors, so that there was something to look at.
fn what_is_known_stays(root: &Root, estate: &Estate, seed: u64) -> Result<bool, String> {
    let mut files = estate.declarations.clone();
    files.push(estate.clause.clone());
    let Ok(mut spec) = load(root, &files) else {
        return Ok(false);
    };
    let mut known = wants(&mut spec);
    let mut left: Vec<Address> = known.keys().cloned().collect();
    while !left.is_empty() {
        let ready = |a: &Address| spec.dependencies(a).iter().all(|d| !left.contains(d));
        let Some(at) = left.iter().position(ready) else {
            return Err(format!("nothing is ready of {left:?}"));
        };
        let address = left.remove(at);
        let Some(data) = applied(&mut spec, &address, seed) else {
            continue;
        };
        let schema = schema_of(&spec, &address);
        if let Err(errors) = spec.fill(&address, &schema, &data) {
            return Err(format!("{address}: {errors}"));
        }
        let now = wants(&mut spec);
        for (node, before) in &known {
            if let (Ok(before), Ok(after)) = (before, &now[node])
                && !agrees(before, after)
            {
                return Err(format!(
                    "{node} after {address}: {before:?} became {after:?}"
                ));
            }
        }
        known = now;
    }
    Ok(true)
}

/// Fills all nodes twice in two copies of a specification. One is asked about every node after each
/// fill and the other about one, which leaves most of it untouched. Their answers agree.
fn asking_less_changes_nothing(root: &Root, estate: &Estate, seed: u64) -> Result<(), String> {
    let mut files = estate.declarations.clone();
    files.push(estate.clause.clone());
    let (Ok(mut eager), Ok(mut lazy)) = (load(root, &files), load(root, &files)) else {
        return Ok(());
    };
    let (order, mut done) = (eager.in_order(), BTreeSet::new());
    for (step, number) in (0..).zip(order.iter().chain(&order)) {
        let address = eager.nodes()[*number].address.clone();
        let Some(data) = applied(&mut eager, &address, seed + step) else {
            continue;
        };
        let schema = schema_of(&eager, &address);
        let filled = [&mut eager, &mut lazy].map(|spec| spec.fill(&address, &schema, &data));
        done.insert(address.clone());
        let mut all = wants(&mut eager);
        // A run asks only about nodes whose dependencies are filled.
        all.retain(|node, _| eager.dependencies(node).iter().all(|up| done.contains(up)));
        let pick = (seed + 7 * step * step) as usize % all.len();
        let (node, wanted) = all.into_iter().nth(pick).unwrap();
        let found = lazy.evaluate_config(&node, &schema_of(&eager, &node));
        if filled[0].is_ok() != filled[1].is_ok() || found.as_ref().ok() != wanted.as_ref().ok() {
            return Err(format!("{node} after {address}: {found:?}, not {wanted:?}"));
        }
    }
    Ok(())
}

#[test]
fn a_value_that_was_read_through_another_is_looked_at_again() {
    let declarations = [
        "p1: $random.#Resource.random_pet & {length: 3}\n",
        "#D: {\n\t_on: _\n\town: $random.#Resource.random_pet & {prefix: _on.id}\n\
         \tother: $random.#Resource.random_pet & {prefix: p1.id & (*\"d\" | string)}\n}\n",
        "p4: $random.#Resource.random_pet & {prefix: p1.separator}\n",
        "p5: $random.#Resource.random_pet & {length: 3}\n",
        "_t6: p1.separator\n",
        "p8: $random.#Resource.random_pet & {prefix: _t6}\n",
        "d9: #D & {_on: p8}\n",
    ];
    let estate = Estate {
        declarations: declarations.map(str::to_owned).to_vec(),
        clause: String::new(),
    };
    let root = unpack("through", &[]);
    assert_eq!(what_is_known_stays(&root, &estate, 2), Ok(true));
}

#[test]
fn a_filled_value_is_seen_by_what_a_label_of_the_package_reads() {
    let mut declarations = [
        "p1: $random.#Resource.random_pet & {length: 3}\n",
        "if p1.prefix == _|_ {}\n",
        "p6: $random.#Resource.random_pet & {length: 3}\n",
        "c7: one: $random.#Resource.random_pet & {if p6.prefix != _|_ {prefix: p6.id}}\n",
        "c11: one: $random.#Resource.random_pet & {prefix: c7.one.id}\n",
        "\"k-\\(c11.one.id)\": $random.#Resource.random_pet & {prefix: c11.one.id}\n",
    ];
    let root = unpack("label", &[]);
    for _ in 0..declarations.len() {
        declarations.rotate_right(1);
        let estate = Estate {
            declarations: declarations.map(str::to_owned).to_vec(),
            clause: String::new(),
        };
        assert_eq!(what_is_known_stays(&root, &estate, 2), Ok(true));
    }
}

/// Fills each node with an unknown value, and then with what an apply gives it.
fn kept_bodies_change_nothing(root: &Root, estate: &Estate, seed: u64) -> Result<(), String> {
    let files = &estate.declarations;
    let (Ok(mut plain), Ok(mut keeping)) = (load(root, files), load(root, files)) else {
        return Ok(());
    };
    keeping.expect_second_pass();
    for is_applied in [false, true] {
        for number in plain.in_order() {
            let (expected, found) = (wants(&mut plain), wants(&mut keeping));
            if expected != found {
                return Err(format!("kept: {found:?}, not {expected:?}"));
            }
            let address = plain.nodes()[number].address.clone();
            let schema = schema_of(&plain, &address);
            let data = if is_applied {
                applied(&mut plain, &address, seed).unwrap_or(Data::Unknown)
            } else {
                Data::Unknown
            };
            if plain.fill(&address, &schema, &data) != keeping.fill(&address, &schema, &data) {
                return Err(format!("{address} is filled in two ways"));
            }
        }
    }
    Ok(())
}

fn check(root: &Root, seed: u64) -> Result<bool, String> {
    let estate = estate(seed);
    kept_bodies_change_nothing(root, &estate, seed)?;
    nothing_is_lost(root, &estate)?;
    order_changes_nothing(root, &estate)?;
    asking_less_changes_nothing(root, &estate, seed)?;
    what_is_known_stays(root, &estate, seed)
}

/// `PRAVO_SEED` gives the first seed.
#[test]
fn random_specifications_lose_nothing() {
    #[expect(
        clippy::disallowed_methods,
        reason = "only whoever runs the tests decides this"
    )]
    let number = |name: &str| std::env::var(name).ok()?.parse::<u64>().ok();
    let (first, cases) = (
        number("PRAVO_SEED").unwrap_or(0),
        u64::from(pravo_trials::rounds(12, 60)),
    );
    let root = unpack("laws", &[]);
    let mut wrong = Vec::new();
    let mut sound = 0;
    for seed in first..first + cases {
        match check(&root, seed) {
            Ok(loaded) => sound += u64::from(loaded),
            Err(what) => {
                let estate = estate(seed);
                let text = estate.declarations.concat() + "// clause\n" + &estate.clause;
                wrong.push(format!("seed {seed}: {what}\n{text}"));
            }
        }
        if wrong.len() > 4 {
            break;
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(2 * sound >= cases, "{sound} of {cases} are without errors");
}

/// The recorded values of all nodes, as applies in the order of their edges leave them.
fn records(spec: &mut Specification, seed: u64) -> BTreeMap<Address, (Schema, Data)> {
    let mut records = BTreeMap::new();
    for number in spec.in_order() {
        let address = spec.nodes()[number].address.clone();
        if let Some(data) = applied(spec, &address, seed) {
            let schema = schema_of(spec, &address);
            spec.fill(&address, &schema, &data).unwrap();
            records.insert(address, (schema, data));
        }
    }
    records
}

#[test]
fn records_take_nothing_away() {
    let root = unpack("records", &[]);
    let mut more = 0;
    for seed in 0..40 {
        let estate = estate(seed);
        let mut files = estate.declarations.clone();
        files.push(estate.clause.clone());
        let Ok(mut spec) = load(&root, &files) else {
            continue;
        };
        let (before, open) = places(&spec);
        let records = records(&mut spec, seed);
        let fresh = load(&root, &files).unwrap();
        let settled = fresh.resolve_containers(&mut |address| records.get(address).cloned());
        let settled = settled.unwrap_or_else(|errors| panic!("seed {seed}: {errors}"));
        let (after, now) = places(&settled);
        for address in &before {
            let there = after.contains(address) || covers(&now, address);
            assert!(there, "seed {seed}: {address} is lost");
        }
        for node in settled
            .nodes()
            .iter()
            .filter(|n| !before.contains(&n.address))
        {
            more += 1;
            let decided = covers(&open, &node.address);
            assert!(decided, "seed {seed}: {} comes from nowhere", node.address);
        }
    }
    assert!(more > 20, "records decided {more} nodes");
}
