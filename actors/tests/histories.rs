//! Random estates of up to 60 nodes that are edited, drift, fail and are killed, with answers that
//! come in any order. `PROPTEST_CASES` says how many.

mod damage;
mod teams;

use super::{actions, crash, waves::tamper};
use crate::testing::World;
use crate::testing::cloud::{DOCUMENT, REGION};
use crate::testing::estate::{Sketch, Sketched, address, of, text};
use crate::{Applied, ErrorKind, RunError};
use pravo_model::{Address, Revision};
use pravo_plan::saved::{PlanInputs, SavedPlanData, Selection, SelectionError};
use pravo_plan::{Action, EntryFilter, Plan, Refresh, document};
use proptest::prelude::*;
use proptest::sample::Index;
use std::collections::BTreeMap;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Edit {
    PublishValue,
    Change,
    Add,
    Remove,
}

#[derive(Clone, Debug)]
struct Node {
    /// Earlier nodes, each with the attribute that is read.
    reads: Vec<(Index, &'static str)>,
    /// `key` makes it a data source, and a change of `force` replaces it.
    sets: &'static str,
    edit: Edit,
}

fn nodes() -> impl Strategy<Value = Vec<Node>> {
    let read = (
        any::<Index>(),
        prop::sample::select(&["id", "echo", "name"][..]),
    );
    let sets = prop::sample::select(&["input", "input", "input", "force", "key"][..]);
    let edit = prop_oneof![
        12 => Just(Edit::PublishValue),
        2 => Just(Edit::Change),
        1 => Just(Edit::Add),
        1 => Just(Edit::Remove),
    ];
    let node = (prop::collection::vec(read, 0..3), sets, edit);
    prop::collection::vec(
        node.prop_map(|(reads, sets, edit)| Node { reads, sets, edit }),
        1..=60,
    )
}

fn name(at: usize) -> String {
    format!("n{at}")
}

/// The estate before its edits, or after them.
fn sketch(nodes: &[Node], edited: bool) -> Sketch {
    let absent = if edited { Edit::Remove } else { Edit::Add };
    let present = nodes
        .iter()
        .enumerate()
        .filter(|(_, node)| node.edit != absent);
    Sketch::new(present.map(|(at, node)| {
        let mut value = text(format!("{at} {}", edited && node.edit == Edit::Change));
        for (up, attribute) in node.reads.iter().filter(|_| at > 0) {
            let up = up.index(at);
            if nodes[up].edit != absent {
                value.extend(of(
                    name(up),
                    if nodes[up].sets == "key" {
                        "value"
                    } else {
                        attribute
                    },
                ));
            }
        }
        match node.sets {
            "key" if at % 3 == 0 => Sketched::lookup(name(at), value).aged("always"),
            "key" if at % 3 == 1 => Sketched::lookup(name(at), value).of_type(DOCUMENT),
            "key" => {
                // Without its number, the key may equal that of another node.
                let read = value.split_off(1);
                Sketched::lookup(name(at), read)
                    .of_type(REGION)
                    .aged("always")
            }
            sets => Sketched::thing(name(at)).with(sets, value),
        }
    }))
}

/// A world in which the estate stands as before its edits, the same each time. From then on
/// the low byte of `order` decides who is answered first. Its high byte draws the conventions.
fn applied_estate(nodes: &[Node], order: u16) -> World {
    let mut world = World::drawn((order >> 8).into());
    world.cloud.lock().named_ids = true;
    assert_eq!(world.apply(&sketch(nodes, false)).unwrap().error, None);
    world.cloud.lock().named_ids = false;
    world.cloud.lock().serial = order.into();
    world.parallelism = 1 + usize::from(order % 12);
    world.cloud.calls();
    world
}

/// Changes or removes things by hand, and lets all records grow old.
fn drift(world: &World, count: usize, drifts: &[(Index, bool)]) {
    for (at, is_gone) in drifts {
        let name = name(at.index(count));
        tamper(world, &name, "echo");
        if *is_gone {
            world.cloud.lock().things.remove(&format!("id-{name}"));
        }
    }
    world.clock.advance(7200);
}

fn drifts() -> impl Strategy<Value = Vec<(Index, bool)>> {
    prop::collection::vec(any::<(Index, bool)>(), 0..6)
}

fn outcome(plan: &Plan) -> Vec<String> {
    plan.changes
        .iter()
        .map(|c| format!("{} {:?} {:?}", c.address, c.action, c.after))
        .collect()
}

pub(super) fn through_a_file(saved: &SavedPlanData) -> SavedPlanData {
    SavedPlanData::parse(&saved.to_bytes().unwrap()).unwrap()
}

fn apply_part(
    world: &World,
    sketch: &Sketch,
    saved: &SavedPlanData,
    selection: &Selection,
) -> Result<Applied, RunError> {
    let part = match saved.select(selection) {
        Err(SelectionError::NotClosed { closed, .. }) => saved.select(&Selection::Only(closed)),
        other => other,
    };
    world.apply_saved(sketch, part.unwrap())
}

/// The calls since the last time that changed an object, sorted.
pub(super) fn deeds(world: &World) -> Vec<String> {
    let mut calls = world.cloud.calls();
    calls.retain(|call| {
        ["create ", "update ", "delete "]
            .iter()
            .any(|deed| call.starts_with(deed))
    });
    calls.sort();
    calls
}

/// The calls that a plan announces.
pub(super) fn announced(plan: &Plan) -> Vec<String> {
    let calls = plan.changes.iter().flat_map(|change| {
        let words = match change.action {
            Action::Replace => vec!["create", "delete"],
            action => vec![action.as_str()],
        };
        words
            .into_iter()
            .map(|word| format!("{word} {}", change.address))
    });
    calls.collect()
}

/// Returns a configuration that tries the same cases on every run.
fn seeded(cases: u32) -> ProptestConfig {
    ProptestConfig {
        cases,
        rng_seed: prop::test_runner::RngSeed::Fixed(1),
        ..ProptestConfig::default()
    }
}

proptest! {
    #![proptest_config(seeded(pravo_trials::rounds(5, 24)))]

    #[test]
    fn reach_finds_what_a_full_plan_finds(nodes in nodes(), order: u16, anew: Index) {
        let mut world = applied_estate(&nodes, order);
        let sketch = sketch(&nodes, true).caching();
        for round in 0..3 {
            world.clock.advance(7200);
            world.full = false;
            let reached = outcome(&world.plan(&sketch).unwrap());
            world.full = true;
            prop_assert_eq!(&reached, &outcome(&world.plan(&sketch).unwrap()));
            world.full = false;
            world.refresh = Refresh::All;
            prop_assert_eq!(reached, outcome(&world.plan(&sketch).unwrap()));
            world.refresh = Refresh::Age;
            world.full = true;
            // The later rounds change what the saved evaluation knows nothing of.
            world.replace.clear();
            world.apply(&sketch).unwrap();
            world.full = false;
            // An answer that nothing uses is not recorded, so each plan finds it again.
            prop_assert!(world.plan(&sketch).unwrap().writes_nothing());
            let at = anew.index(nodes.len());
            if round == 0 {
                world.cloud.lock().suffix.push('!');
            } else if nodes[at].sets != "key" && nodes[at].edit != Edit::Remove {
                world.replace.push(address(&name(at)));
            }
        }
    }

    #[test]
    fn the_order_of_answers_shows_nowhere(nodes in nodes(), drifts in drifts(), orders: [u16; 2]) {
        let [one, other] = orders.map(|order| {
            let world = applied_estate(&nodes, orders[0] & 0xff00 | order & 0xff);
            drift(&world, nodes.len(), &drifts);
            let plan = world.plan(&sketch(&nodes, true)).unwrap();
            let changes = document(&plan, EntryFilter::WithSkipped)["changes"].to_string();
            (changes, plan.summary, plan.warnings)
        });
        prop_assert_eq!(one, other);
    }

    #[test]
    fn a_saved_plan_does_what_it_says_in_any_parts(
        nodes in nodes(), parts in drifts(), order: u16,
    ) {
        let (world, sketch) = (applied_estate(&nodes, order), sketch(&nodes, true));
        let mut saved = SavedPlanData::new(world.plan(&sketch).unwrap(), PlanInputs::default());
        let mut allowed = announced(&saved.plan);
        let names: Vec<_> = saved.plan.expects.keys().cloned().collect();
        let parts = parts.iter().filter(|_| !names.is_empty()).map(|(at, only)| {
            let named = vec![at.get(&names).clone()];
            if *only { Selection::Only(named) } else { Selection::Except(named) }
        });
        for selection in parts.chain([Selection::All]) {
            saved = through_a_file(&saved);
            let applied = apply_part(&world, &sketch, &saved, &selection).unwrap();
            prop_assert_eq!(applied.error, None);
            if let Some(txn) = applied.txn {
                saved.mark(&txn, &applied.done);
            }
        }
        for deed in deeds(&world) {
            let at = allowed.iter().position(|call| *call == deed);
            prop_assert!(at.map(|at| allowed.remove(at)).is_some(), "not in the plan: {}", deed);
        }
        prop_assert_eq!(saved.pending().count(), 0);
        prop_assert_eq!(actions(&world.plan(&sketch).unwrap()), Vec::<String>::new());
    }

    #[test]
    fn a_saved_plan_is_refused_for_a_write_to_its_records_and_for_nothing_else(
        nodes in nodes(), other: Index, order: u16,
    ) {
        let (world, edited) = (applied_estate(&nodes, order), sketch(&nodes, true));
        let saved = through_a_file(&SavedPlanData::new(world.plan(&edited).unwrap(), PlanInputs::default()));
        let mut theirs = sketch(&nodes, false);
        theirs.nodes.push(Sketched::thing("extra"));
        let value = other.get_mut(&mut theirs.nodes).attributes.values_mut().next().unwrap();
        value.extend(text("theirs"));
        let before = world.records();
        world.apply(&theirs).unwrap();
        let written = |expected: &BTreeMap<Address, Revision>| {
            let now = world.records();
            expected.keys().any(|it| now.get(it).map(|it| it.at()) != before.get(it).map(|it| it.at()))
        };
        let is_written = written(&saved.plan.expects) || written(&saved.plan.reads);

        // A folder judges a record that the plan only reads by its values, which may still fit.
        let must_refuse = if world.conventions.carries_writes {
            written(&saved.plan.expects)
        } else {
            is_written
        };
        world.cloud.calls();
        match apply_part(&world, &edited, &saved, &Selection::All) {
            Ok(applied) => {
                prop_assert_eq!((applied.error, must_refuse), (None, false));
                let mut planned = announced(&saved.plan);
                for deed in deeds(&world) {
                    let at = planned.iter().position(|call| *call == deed);
                    prop_assert!(at.map(|at| planned.remove(at)).is_some(), "not in the plan: {}", deed);
                }
            }
            Err(error) => {
                prop_assert_eq!((error.error_kind, is_written), (ErrorKind::Stale, true));
                prop_assert_eq!(deeds(&world), Vec::<String>::new());
            }
        }
        prop_assert!(world.locks().is_empty());
    }

    #[test]
    fn the_next_apply_recovers_from_a_kill_at_any_step(nodes in nodes(), step: Index, order: u16) {
        let sketch = sketch(&nodes, true);
        let whole = applied_estate(&nodes, order).start(&sketch, None).unwrap();
        whole.session.apply(whole.session.plan().unwrap()).unwrap();
        let step = step.index(usize::try_from(whole.life.steps()).unwrap());
        crash::dies(&applied_estate(&nodes, order), &sketch, step as u64);
    }
}
