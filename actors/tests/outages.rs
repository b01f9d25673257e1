//! A state that fails at every step of a plan in turn, and answers again afterwards.

use super::chain;
use crate::testing::World;
use crate::testing::estate::{Sketch, Sketched, text};
use pravo_model::Data;
use pravo_plan::Refresh;
use pravo_store::Fault;

/// An own reservation, which a plan replaces with a lock while it writes the record.
const RESERVATION: &str = r#"{"addr":"b","pid":1,"host":"x","user":"tester","nonce":"n",
    "command":"pravo plan --reserve 10m","since":"2023-11-14T22:13:20Z","kind":"reservation",
    "expires":"2033-11-14T22:13:20Z","renewed_at":"2023-11-14T22:13:20Z"}"#;

/// A world whose next plan writes in every way: it reads each record and imports an object.
fn prepared() -> (World, Sketch) {
    let (mut world, mut sketch) = (World::new(), chain());
    sketch.nodes.push(Sketched::lookup("found", text("k")));
    assert_eq!(world.apply(&sketch).unwrap().error, None);
    world.objects.plant("locks/b.lock", RESERVATION);
    world.refresh = Refresh::All;
    let values =
        [("id", "x"), ("name", "old")].map(|(name, value)| (name.to_owned(), value.into()));
    let unset = ["echo", "force", "input", "secret"].map(|name| (name.to_owned(), Data::Null));
    let thing = Data::Map(values.into_iter().chain(unset).collect());
    world.cloud.lock().things.insert("x".to_owned(), thing);
    sketch.nodes.push(Sketched::thing("old").import(text("x")));
    sketch.nodes[0].attributes.insert("input", text("two"));
    (world, sketch)
}

#[test]
fn a_plan_gives_its_locks_back_whichever_request_fails() {
    let mut warned = 0;
    for passing in 0.. {
        let (world, sketch) = prepared();
        let running = world.start(&sketch, None).unwrap();
        running.life.fail_after(passing);
        let planned = running.session.plan();
        if !running.life.has_failed() {
            break;
        }
        assert_eq!(world.locks(), ["b"], "after {passing} requests");
        let lock = String::from_utf8(world.objects.contents()["locks/b.lock"].clone()).unwrap();
        assert!(lock.contains("reservation"), "after {passing}: {lock}");
        if let Ok(plan) = planned {
            let says_so = |warning: &String| warning.contains("the state did not answer");
            assert!(plan.warnings.iter().any(says_so), "after {passing}");
            warned += 1;
            let applied = running.session.apply(plan).unwrap();
            assert_eq!(applied.error, None, "after {passing} requests");
        }
    }
    assert!(warned >= 6, "{warned} plans went on");
}

#[test]
fn a_lock_that_a_plan_could_not_give_back_does_not_refuse_its_apply() {
    // A write whose answer is lost is read back, so it takes a second failure to leave a lock.
    for fault in [Fault::NotDone, Fault::AnswerLost] {
        let mut left = 0;
        for passing in 0.. {
            let (world, sketch) = prepared();
            let running = world.start(&sketch, None).unwrap();
            let failing = world.objects.operations() + passing;
            world.objects.inject(failing, fault);
            if fault == Fault::AnswerLost {
                world.objects.inject(failing + 1, Fault::NotDone);
            }
            let planned = running.session.plan();
            if world.objects.operations() <= failing {
                break;
            }
            world.objects.revive();
            let Ok(plan) = planned else { continue };
            left += usize::from(world.locks().len() > 1);
            let about = format!("{fault:?} after {passing} requests");
            let applied = running.session.apply(plan).expect(&about);
            assert_eq!(applied.error, None, "{about}");
        }
        assert!(left > 0, "{fault:?} never left a lock");
    }
}
