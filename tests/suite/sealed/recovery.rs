//! Who may give a recovery file to a sealed state whose policy asks for approvals.

use crate::support::bucket::served;
use crate::support::sealing::seal;
use crate::support::things::edit;
use crate::support::world::has;
use pravo_test_bucket::Fault;
use serde_json::{Value, json};

const GUARDED: &str = "db: T; reviewed: pravo.#Policy & {rule: approvals: min: 1}";

#[test]
fn a_writer_recovers_what_an_apply_has_signed_and_only_an_admin_anything_else() {
    let (estate, server) = served(&[], GUARDED);
    estate.apply();
    let estate = seal(estate);

    edit(&estate, &format!("{GUARDED}; web: T"));
    let stored = estate.by("dan").ends(0, "plan -store");
    let plan = stored.split_whitespace().last().unwrap();
    estate.by("ada").ends(0, &format!("plan approve {plan}"));
    server.fail(|request| {
        let is_record = request.method == "PUT" && request.key == "resources/web.json";
        is_record.then_some(Fault::Refuse(403, "AccessDenied"))
    });
    let printed = estate.by("dan").ends(1, &format!("apply {plan}"));
    server.fail(|_| None);

    // Without its apply in the log, only the signature speaks for the file.
    let (_, advised) = printed.split_once("run: pravo ").unwrap();
    let advised = advised.lines().next().unwrap();
    let (_, txn) = advised.split_once("pravo.recovery-").unwrap();
    server
        .store()
        .objects
        .remove(&format!("txn/{txn}"))
        .unwrap();
    estate.by("eve").ends(0, advised);

    let read = |key: &str| serde_json::from_slice::<Value>(&server.store().objects[key].bytes);
    let (meta, db) = (
        read("meta.json").unwrap(),
        read("resources/db.json").unwrap(),
    );
    let expects = json!({"revision": db["revision"], "generation": db["generation"]});
    let typed = json!({
        "format": 1,
        "txn": txn.trim_end_matches(".json"),
        "lineage": meta["lineage"],
        "created": "2026-01-01T00:00:00Z",
        "writes": [{"addr": "db", "expects": expects}],
        "signature": "AAAA",
    });
    estate.world.write("typed.json", typed.to_string());
    has(
        &estate.by("dan").ends(5, "state recover typed.json"),
        "only an admin can recover it",
    );
    assert_eq!(estate.ends(0, "state list"), "db\nweb\n");

    estate.by("ada").ends(0, "state recover typed.json");
    assert_eq!(estate.ends(0, "state list"), "web\n");
}
