//! The requests and bytes of commands follow the change, not the estate.

use crate::support::bucket::{served, traffic};
use crate::support::commands::APPLY;
use crate::support::estate::Estate;
use crate::support::things::{applied, edit, things};
use crate::support::world::has;
use pravo_test_bucket::Server;
use serde_json::json;
use std::time::Duration;

/// The requests of a command other than listings, sorted, and their bytes.
fn cost(estate: &Estate, server: &Server, line: &str) -> (Vec<String>, usize) {
    let mut log = traffic(estate, server, line);
    log.retain(|(request, _)| !request.starts_with("LIST"));
    let name = |request: &str| {
        let request = request.split_inclusive("txn/").next().unwrap();
        let request = request.split_inclusive("applied/").next().unwrap();
        request.to_owned()
    };
    let mut requests: Vec<String> = log.iter().map(|(request, _)| name(request)).collect();
    requests.sort();
    (requests, log.iter().map(|(_, bytes)| bytes).sum())
}

#[test]
fn estates_of_two_sizes_differ_by_the_listing_alone() {
    let [small, large] = [10, 100].map(|size| {
        let (estate, server) = served(
            &[],
            &(things(size, 1) + "a: T; b: T & {note: a.id}; c: T & {note: b.note}"),
        );
        [APPLY, "plan", "plan -replace a -out p", "apply p"]
            .map(|line| cost(&estate, &server, line))
    });
    assert!(
        large[0].1 < 10 * small[0].1,
        "creating grows faster than the estate"
    );
    assert_eq!(large[1].0, ["GET meta.json", "GET outputs.json"]);
    for (small, large) in small.iter().zip(&large).skip(1) {
        assert_eq!(small.0, large.0);
        assert!(small.1.abs_diff(large.1) < 100, "{small:?} {large:?}");
    }
}

#[test]
fn in_bulk_a_create_takes_four_requests_and_a_delete_three() {
    let [small, large] = [40, 60].map(|size| {
        let (mut estate, server) = served(&[], &things(size, 1));
        // The larger estate always takes long enough to write its progress.
        estate.rules = json!([{"call": "apply", "name": "t59", "delay": 2000}]);
        [APPLY, "destroy -auto-approve"].map(|line| cost(&estate, &server, line).0.len())
    });
    assert_eq!([large[0] - small[0], large[1] - small[1]], [20 * 4, 20 * 3]);
}

#[test]
fn an_apply_of_one_change_makes_at_most_15_requests_in_a_row() {
    let (estate, server) = served(&[], "a: T; b: T & {note: a.id}");
    estate.apply();
    server.store().clear_counts();
    server.store().latency = Duration::from_millis(300);
    estate.ends(0, "apply -auto-approve -replace b");
    let store = server.store();
    assert!(store.rounds <= 15, "{} in {:#?}", store.rounds, store.log);
}

#[test]
fn an_apply_records_a_read_if_its_time_or_its_news_matter() {
    let text = "old: T & {$lifecycle: refresh: \"1s\"}; drifted: T; same: T
        user: T & {note: old.id + drifted.id + same.id}";
    let (mut estate, server) = served(&[], text);
    estate.apply();
    std::thread::sleep(Duration::from_secs(2));
    estate.rules = json!([{"call": "read", "name": "drifted", "set": {"note": "edited"}}]);
    let (requests, _) = cost(&estate, &server, "apply -auto-approve -replace user");
    let is_written = |name| requests.contains(&format!("PUT resources/{name}.json"));
    assert_eq!(
        ["old", "drifted", "same"].map(is_written),
        [true, true, false]
    );
}

#[test]
fn stored_plans_cost_no_request_for_each_of_their_changes() {
    let [small, large] = [20, 60].map(|size| {
        let (estate, server) = served(&[], &things(size, 1));
        estate.apply();
        edit(&estate, &things(size, 2));
        let stored = estate.ends(0, "plan --store -refresh=false");
        let id = stored.split_whitespace().last().unwrap();
        let part = format!("apply {id} -only t1");
        ["plan list", "plan -only t0", &part].map(|line| cost(&estate, &server, line).0.len())
    });
    assert_eq!(small, large);
}

#[test]
fn the_copy_is_used_only_where_the_bucket_confirms_it() {
    let (estate, server) = served(&[], "a: T & {note: \"old\"}; b: T; c: T");
    estate.apply();
    let read = || cost(&estate, &server, "state list").0.len() - 1;
    assert_eq!(read(), 0);
    let record = crate::support::world::text(&server.store().objects["resources/a.json"].bytes);
    server
        .store()
        .plant("resources/a.json", record.replace("old", "new").into());
    server.store().objects.remove("resources/b.json");
    assert_eq!([read(), read()], [1, 0]);
    assert_eq!(
        estate.json("state query [len(resources),resources.a.attributes.note]"),
        json!([2, "new"])
    );
    for file in estate
        .world
        .dir
        .join(".cache/pravo/buckets")
        .read_dir()
        .unwrap()
    {
        std::fs::write(file.unwrap().path(), [7; 100]).unwrap();
    }
    assert_eq!([read(), read()], [2, 0]);
    // Another program copies the head, and with that the key of the copy is gone.
    let head = server.store().objects["meta.json"].bytes.clone();
    server.store().plant("meta.json", head);
    assert_eq!([read(), read()], [2, 2]);
    estate.plan();
    assert_eq!(read(), 0);
}

#[test]
fn a_changed_leaf_reads_itself_and_its_hub_and_claims_no_more() {
    let leaves: String = (0..60)
        .map(|n| format!("l{n}: T & {{note: t{}.id}};", n % 3))
        .collect();
    let all = things(3, 1) + &leaves;
    let mut estate = applied(&all);
    estate.rules = json!([{"call": "read", "name": "l9", "state": "null"}]);
    has(
        &estate.plan(),
        "The specification matches the state. 63 records were not read",
    );
    edit(&estate, &(all + "l4: size: 2"));
    let reported = estate.ends(0, "plan -v");
    assert_eq!(estate.asked("read").len(), 2);
    for part in ["planned 1 of 63", "61 not read", "\nstate ", "\nplan "] {
        has(&reported, part);
    }
}

#[test]
fn records_list_direct_edges_and_dependents_follows_them_all() {
    let layers: String = (1..5)
        .map(|n| format!("l{n}: T & {{note: l{}.id}};", n - 1))
        .collect();
    let estate = applied(&(layers + "l0: T"));
    assert_eq!(estate.record("l4").unwrap()["dependencies"], json!(["l3"]));
    assert_eq!(estate.ends(0, "state dependents l0"), "l1\nl2\nl3\nl4\n");
}
