//! Moves that are killed or can't be written, and deletes that fail.

use super::actions;
use crate::WritePolicy;
use crate::testing::World;
use crate::testing::cloud::Mishap;
use crate::testing::estate::{Sketch, Sketched, address, of, text};

/// `db` and a reader of it, with `db` at this address.
fn sketch(at: &str) -> Sketch {
    let mut db = Sketched::thing(at).with("name", text("db"));
    db.from.extend((at != "db").then(|| address("db")));
    Sketch::new([db, Sketched::thing("app").with("force", of(at, "id"))])
}

#[test]
fn a_move_or_a_return_that_is_killed_destroys_nothing_in_either_checkout() {
    let (main, branch) = (sketch("db"), sketch("store"));
    for (first, killed) in [(&main, &branch), (&branch, &main)] {
        for next in [&main, &branch] {
            for step in 0.. {
                let world = World::new();
                world.apply(&main).unwrap();
                world.plan(first).unwrap();
                let things = world.cloud.lock().things.clone();
                let Ok(running) = world.start(killed, Some(step)) else {
                    continue;
                };
                drop(running.session.plan());
                assert_eq!(world.apply(next).unwrap().error, None, "step {step}");
                assert_eq!(world.cloud.lock().things, things, "step {step}");
                assert_eq!(world.records().len(), 2, "step {step}");
                if !running.life.is_dead() {
                    break;
                }
            }
        }
    }
}

#[test]
fn a_plan_that_may_not_write_moves_in_memory_and_says_so() {
    let mut world = World::new();
    world.apply(&sketch("db")).unwrap();
    let before = world.objects.contents();
    world.refuses = Some(String::new());
    world.plan(&sketch("store")).unwrap_err();
    world.writes = WritePolicy::AllIfAllowed;
    let plan = world.plan(&sketch("store")).unwrap();
    assert_eq!(actions(&plan), ["no-op store"]);
    let warning = &plan.warnings[0];
    assert!(warning.contains("so this plan is read-only"), "{warning}");
    assert!(world.objects.contents() == before);
}

#[test]
fn a_delete_that_fails_names_the_way_out() {
    let world = World::new();
    world.apply(&sketch("db")).unwrap();
    world.cloud.mishap("app", Mishap::InUse);
    let error = world.apply(&Sketch::new([])).unwrap().error.unwrap();
    assert!(
        error.to_string().ends_with("\"pravo state rm app\""),
        "{error}"
    );
}
