//! Tests for importing existing objects.

use super::actions;
use crate::run::ErrorKind;
use crate::testing::World;
use crate::testing::estate::{Piece, Sketch, Sketched, address, of, text};
use pravo_model::{Data, TransactionKind};

/// A world with a thing that nobody manages.
fn world() -> World {
    let world = World::new();
    for id in ["x", "y!"] {
        let values = [("id", id), ("name", "a"), ("input", "1"), ("echo", "[1]")];
        let mut thing = Data::Map(values.map(|(k, v)| (k.to_owned(), v.into())).into());
        if let Data::Map(entries) = &mut thing {
            entries.extend(["force", "secret"].map(|name| (name.to_owned(), Data::Null)));
        }
        world.cloud.lock().things.insert(id.to_owned(), thing);
    }
    world
}

fn sketch(id: Vec<Piece>, input: &str) -> Sketch {
    let lookup = Sketched::lookup("ids", text("y"));
    let thing = Sketched::thing("a").with("input", text(input)).import(id);
    Sketch::new([lookup, thing])
}

fn refused(world: &World, sketch: &Sketch) -> String {
    let error = world.plan(sketch).unwrap_err();
    error.diagnostics[0].summary.clone()
}

#[test]
fn a_plan_records_an_object_that_exists_and_an_apply_takes_it_over() {
    let world = world();
    let plan = world.plan(&sketch(text("x"), "1")).unwrap();
    assert_eq!(world.cloud.calls().len(), 4, "look up, import, read, plan");
    assert_eq!(actions(&plan), ["read ids", "no-op a"]);
    let heading = plan.changes[1]
        .heading(false, pravo_model::Syntax::Cue)
        .unwrap();
    assert_eq!(heading, r#"was imported as "x""#);
    assert_eq!((plan.summary.imported, plan.has_changes()), (1, false));
    let record = world.records()[&address("a")].value.clone();
    assert_eq!((record.revision, record.config_hash.as_str()), (1, ""));
    let log = &world.transactions()[0];
    assert_eq!(log.kind, TransactionKind::Plan);
    assert!(
        log.changes
            .iter()
            .any(|c| c.action == pravo_model::Action::Import)
    );

    let plan = world.plan(&sketch(text("x"), "2")).unwrap();
    assert_eq!(plan.summary.imported, 0);
    let heading = plan.changes[1]
        .heading(false, pravo_model::Syntax::Cue)
        .unwrap();
    assert_eq!(heading, r#"will be updated in place (imported as "x")"#);
    let applied = world.apply(&sketch(text("x"), "2")).unwrap();
    assert_eq!((applied.error, applied.changed), (None, 1));
    let record = world.records()[&address("a")].value.clone();
    assert_eq!((record.revision, &record.extras.imported), (2, &None));
    // The record counts now, whatever the specification goes on saying.
    assert!(world.plan(&sketch(text("gone"), "2")).unwrap().is_empty());
    assert_eq!(world.cloud.names(), ["a", "a"]);
}

#[test]
fn an_id_can_come_from_a_data_source_and_from_nothing_that_an_apply_makes() {
    let world = world();
    world.cloud.lock().suffix = "!".to_owned();
    let plan = world.plan(&sketch(of("ids", "value"), "1")).unwrap();
    assert_eq!(plan.summary.imported, 1);
    let mut late = sketch(of("new", "id"), "1");
    late.nodes.push(Sketched::thing("new"));
    late.nodes[1].name = "b".to_owned();
    assert_eq!(
        refused(&world, &late),
        "b.$import: the ID has to be known before an apply; use a literal or a data source"
    );
}

#[test]
fn what_can_not_be_imported_is_one_error_and_no_record() {
    let world = world();
    assert_eq!(
        refused(&world, &sketch(text("z"), "1")),
        r#"a: there is no cloud_thing with the ID "z" to import"#
    );
    assert!(world.records().is_empty() && world.locks().is_empty());
}

#[test]
fn a_corrected_id_takes_the_place_of_the_one_that_was_only_planned() {
    let world = world();
    world.plan(&sketch(text("x"), "1")).unwrap();
    world.plan(&sketch(text("y!"), "1")).unwrap();
    let record = world.records()[&address("a")].value.clone();
    assert_eq!(record.extras.imported.as_deref(), Some("y!"));
}

#[test]
fn an_object_that_was_only_looked_at_is_never_destroyed() {
    let world = world();
    world.plan(&sketch(text("x"), "1")).unwrap();
    let applied = world.apply(&Sketch::new([])).unwrap();
    assert_eq!((applied.destroyed, applied.forgotten), (0, 0));
    assert_eq!(world.cloud.names(), ["a", "a"]);
    assert!(world.records().is_empty());
}

#[test]
fn a_node_that_another_command_holds_is_not_imported() {
    let world = world();
    let lock = r#"{"addr":"a","pid":1,"host":"elsewhere","user":"u","command":"pravo apply",
        "nonce":"n","since":"2023-11-14T22:13:20Z","kind":"lock","txn":"t",
        "renewed_at":"2023-11-14T22:13:20Z"}"#;
    world.objects.plant("locks/a.lock", lock);
    let error = world.plan(&sketch(text("x"), "1")).unwrap_err();
    assert_eq!(error.error_kind, ErrorKind::Locked);
    assert!(world.records().is_empty());
}
