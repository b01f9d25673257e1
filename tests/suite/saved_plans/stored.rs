//! Stored plans: their statuses, their applies and their collection.

use crate::support::commands::{APPLY, ended, together};
use crate::support::estate::Estate;
use crate::support::site::Site;
use crate::support::stored_plans::{part, status, store};
use crate::support::things::{applied, edit, fresh};
use crate::support::world::{has, wait_until};
use pravo_model::Time;
use serde_json::{Value, json};
use std::time::{Duration, SystemTime};

fn minutes_ago(minutes: u64) -> Value {
    json!(Time::from(
        SystemTime::now() - Duration::from_secs(60 * minutes)
    ))
}

fn collected(estate: &Estate) -> Value {
    let would = estate.json("plan gc --dry-run")["removed"].clone();
    assert_eq!(estate.json("plan gc")["removed"], would);
    would
}

#[test]
fn on_any_store_the_live_part_of_a_partly_stale_plan_applies() {
    let site = Site::any(&[]);
    let estate = site.estate("a: T; b: T & {note: a.id}; c: T");
    let (first, second) = (store(&estate, "--actor ann"), store(&estate, "--actor bo"));
    has(
        &estate.ends(0, "plan"),
        &format!("Warning: {first} by ann also changes a, b, c\n"),
    );
    estate.ends(0, &format!("apply {} --only a", &first[5..11]));
    has(
        &estate.ends(0, "plan"),
        &format!("Warning: {first} by ann also changes b, c\n"),
    );
    assert_eq!(
        [status(&estate, &first), status(&estate, &second)],
        ["partial", "partly-stale"]
    );
    let live = format!("apply {second} --only c");
    has(
        &estate.ends(0, "plan list"),
        &format!("2 of 3 changes conflict\n  conflicts: a, b\n  pravo {live} applies"),
    );
    has(&estate.ends(3, &format!("apply {second}")), &live);
    has(
        &estate.ends(3, &format!("apply {second} --only a,b")),
        "a changed in state",
    );
    estate.ends(0, &live);
    estate.ends(0, &format!("apply {first} --except c"));
    assert_eq!(
        [status(&estate, &first), status(&estate, &second)],
        ["stale", "stale"]
    );
    assert_eq!(estate.deeds(), ["create a", "create c", "create b"]);
    has(
        &estate.ends(1, &format!("plan drop {first} --actor bo")),
        "was stored by ann",
    );
    estate.ends(0, &format!("plan drop {first} --actor ann"));
    has(
        &estate.ends(1, &format!("apply {first}")),
        "has no stored plan",
    );
    has(&estate.ends(0, "plan --store"), "it was not stored");
}

#[test]
fn a_record_that_is_only_read_makes_the_whole_plan_stale() {
    let estate = applied("a: T");
    edit(&estate, "a: T; b: T & {note: a.id}; c: T");
    let id = store(&estate, "");
    estate.ends(0, "state rm a -auto-approve");
    assert_eq!(status(&estate, &id), "stale");
    has(
        &estate.ends(3, &format!("apply {id} --only c")),
        "the plan reads it",
    );
}

#[test]
fn other_files_tags_or_bytes_are_refused() {
    let short = "v: *\"1\" | string @tag(v); a: T & {note: v}";
    let estate = fresh(short);
    let id = store(&estate, "-t v=2");
    for verb in ["apply", "plan show"] {
        has(
            &estate.ends(1, &format!("{verb} {id}")),
            &format!("run: pravo -t v=2 {verb} {id}"),
        );
    }
    let (apply, bytes) = (
        format!("-t v=2 apply {id}"),
        estate.world.read(&part(&id, "plan")),
    );
    edit(&estate, &format!("{short} // a comment"));
    has(
        &estate.ends(0, &format!("-t v=2 plan show {id}")),
        "(pending)\n  stale here: the configuration changed",
    );
    has(&estate.ends(3, &apply), "the configuration changed");
    edit(&estate, short);
    estate.world.write(&part(&id, "plan"), format!("{bytes} "));
    has(&estate.ends(1, &apply), "was altered");
    has(&estate.ends(1, &format!("plan drop {id}")), "was altered");
    estate.world.write(&part(&id, "plan"), bytes);
    estate.ends(0, &apply);
    has(
        &estate.ends(1, "plan -destroy list"),
        "-destroy is for a new plan",
    );
}

#[test]
fn a_failed_apply_marks_what_it_finished() {
    let mut estate = fresh("a: T; b: T & {note: a.id}");
    let id = store(&estate, "");
    estate.rules = json!([{"call": "apply", "name": "b", "error": "no", "state": "null"}]);
    has(
        &estate.ends(1, &format!("apply {id}")),
        "Recorded 1 of 2 changes",
    );
    assert_eq!(status(&estate, &id), "partial");
    estate.rules = json!([]);
    has(&estate.ends(0, &format!("apply {id}")), "1 added");
    assert_eq!(estate.json("state log")[0]["plan"], id);
    assert_eq!(estate.ends(0, "plan list"), "No stored plans.\n");
}

#[test]
fn a_collection_waits_as_long_as_each_status_says() {
    let estate = fresh("a: T; b: T");
    let [applied, stale, expired] = [(); 3].map(|()| store(&estate, ""));
    let set = |id, object, field: &str, minutes| {
        estate.world.alter(&part(id, object), |value| {
            value[field] = minutes_ago(minutes)
        })
    };
    estate.ends(0, &format!("apply {applied} --only a"));
    set(&expired, "meta", "expires", 1);
    has(&estate.ends(3, &format!("apply {expired}")), "has expired");
    assert_eq!(collected(&estate), json!([expired]));
    assert_eq!(estate.world.read(&part(&stale, "progress")), "{}\n");
    estate.ends(0, &format!("apply {applied}"));
    set(&applied, "meta", "expires", 1);
    has(
        &estate.ends(0, &format!("apply {applied}")),
        "Nothing is left",
    );
    assert_eq!(collected(&estate), json!([]));
    has(&estate.world.read(&part(&stale, "progress")), "stale_since");
    for (id, field, minutes) in [(&stale, "stale_since", 60), (&applied, "finished", 24 * 60)] {
        set(id, "progress", field, minutes - 1);
        assert_eq!(collected(&estate), json!([]));
        set(id, "progress", field, minutes + 1);
        assert_eq!(collected(&estate), json!([id]));
    }
    assert_eq!(estate.world.holding("pravo.state/plans", "{"), [""; 0]);
}

#[test]
fn a_collection_leaves_what_it_cannot_read_and_clears_old_rests() {
    let estate = fresh("a: T");
    let [unreadable, damaged, half] = [(); 3].map(|()| store(&estate, ""));
    let world = &estate.world;
    world.write("pravo.state/plans/notes.plan.json", "{}");
    world.write(&part(&unreadable, "meta"), "{");
    world.write(&part(&damaged, "progress"), "{");
    std::fs::remove_file(world.dir.join(part(&half, "plan"))).unwrap();
    for (files, warnings) in [(9, 2), (7, 1)] {
        assert_eq!(
            estate.ends(0, "plan gc").matches("is left alone").count(),
            warnings
        );
        assert_eq!(
            estate.ends(0, "plan list").matches("is not listed").count(),
            warnings
        );
        assert_eq!(world.holding("pravo.state/plans", "{").len(), files);
        for id in [&damaged, &half].into_iter().filter(|_| files == 9) {
            world.alter(&part(id, "meta"), |summary| {
                summary["created"] = minutes_ago(61)
            });
        }
    }
    assert_eq!(status(&estate, &damaged), "pending");
}

#[test]
fn a_plan_in_use_stays_and_a_killed_apply_leaves_its_marks() {
    let mut estate = fresh("a: T; b: T & {note: a.id}");
    let id = store(&estate, "");
    estate.rules = json!([{"call": "apply", "name": "b", "until_stop": true}]);
    let mut apply = estate.start(&format!("apply {id}"));
    wait_until(|| estate.count_asked("apply") == 2);
    assert_eq!(status(&estate, &id), "pending");
    has(
        &estate.ends(4, &format!("apply {id}")),
        "is being applied by",
    );
    has(
        &estate.ends(4, &format!("plan drop {id}")),
        "is being applied by",
    );
    estate.world.alter(&part(&id, "meta"), |summary| {
        summary["expires"] = minutes_ago(1)
    });
    assert_eq!(collected(&estate), json!([]));
    apply.kill().unwrap();
    ended(apply);
    assert_eq!(
        estate.json("plan list")["plans"][0]["applied"],
        json!(["a"])
    );
    estate.rules = json!([]);
    let next = store(&estate, "--ttl 0s");
    assert_eq!(
        [status(&estate, &id), status(&estate, &next)],
        ["removed", "expired"]
    );
    has(&estate.ends(0, APPLY), "1 added");
}

#[test]
fn of_two_applies_at_once_one_does_the_work_or_each_its_part() {
    let estate = fresh("");
    for round in 0..pravo_trials::rounds(3, 10) as usize {
        edit(
            &estate,
            &format!(
                "a: T & {{size: {round}}}; b: T & {{size: {round}}}; o: #Output & {{value: \
                 a.size + b.size}}"
            ),
        );
        let id = store(&estate, "");
        let flags = [["", ""], [" --only a", " --only b"]][round % 2];
        let ends = together(&estate, &flags.map(|flags| format!("apply {id}{flags}")));
        assert!(
            ends.iter()
                .all(|(code, _)| *code == 0 || *code == 4 && round % 2 == 0),
            "{ends:?}"
        );
        assert_eq!(
            (status(&estate, &id), estate.deeds().len()),
            ("applied".into(), 2)
        );
        assert_eq!(estate.json("output o"), 2 * round);
    }
}

#[test]
fn the_listing_and_the_apply_agree_on_a_new_indirect_user() {
    let text = "net: T; subnet: T & {note: net.name}; known: T & {note: subnet.name}";
    for (edited, wanted, code) in [
        (
            format!("{text}; new: T & {{note: subnet.name}}"),
            "stale",
            3,
        ),
        (
            text.replace("subnet.name", "subnet.name, size: 2"),
            "pending",
            0,
        ),
        (format!("{text}; new: T"), "pending", 0),
    ] {
        let estate = applied(text);
        let id = store(&estate, "-replace net");
        edit(&estate, &edited);
        estate.apply();

        edit(&estate, text);
        assert_eq!(status(&estate, &id), wanted, "{edited}");
        estate.ends(code, &format!("apply {id}"));
    }
}
