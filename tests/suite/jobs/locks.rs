//! Applies that meet on one state.

use crate::support::bucket::served;
use crate::support::commands::{APPLY, assert_unlocked, ended, together};
use crate::support::estate::Judged;
use crate::support::sealing::seal;
use crate::support::site::Site;
use crate::support::things::{applied, edit, fresh, things};
use crate::support::world::{has, wait_until};
use pravo_model::Time;
use serde_json::json;
use std::time::{Duration, SystemTime};

#[test]
fn on_any_store_one_of_64_gets_a_node_and_the_others_learn_who() {
    let site = Site::any(&[]);
    let mut estate = site.estate("a: T; b: T");
    estate.ends(0, "plan -out p");
    estate.rules = json!([{"call": "apply", "until_stop": true}]);
    let mut applies: Vec<_> = (0..64).map(|_| estate.start("apply p")).collect();
    while applies
        .iter_mut()
        .filter_map(|apply| apply.try_wait().unwrap())
        .count()
        < 63
    {
        assert!(estate.asked("apply").len() <= 2, "two applies run");
        std::thread::sleep(Duration::from_millis(50));
    }
    wait_until(|| estate.count_asked("apply") == 2);
    let winner = applies
        .iter_mut()
        .position(|apply| apply.try_wait().unwrap().is_none());
    let mut winner = applies.remove(winner.unwrap());
    let message = format!(
        r"^Error: apply rejected: a is locked by pravo apply p \(pid {} on .+, tester, since .+Z\)",
        winner.id()
    );
    let message = regex::Regex::new(&message).unwrap();
    let last = estate.ends(4, "apply p");
    winner.kill().unwrap();
    winner.wait().unwrap();
    for (code, reported) in applies.into_iter().map(ended) {
        assert!(
            code == 4 && message.is_match(&reported),
            "{code} {reported}"
        );
    }
    has(&last, "; 1 other node is held as well");
    has(&estate.ends(0, "state unlock a"), "Released a");
}

#[test]
fn on_any_store_applies_of_other_nodes_all_succeed_and_keep_their_outputs() {
    let outputs: String = (0..8)
        .map(|n| format!("o{n}: #Output & {{value: t{n}.id}};"))
        .collect();
    let site = Site::any(&[]);
    let mut estate = site.estate(&(things(8, 1) + &outputs));
    estate.ends(0, "plan -out p");
    estate.rules = json!([{"call": "apply", "delay": 300}]);
    let lines: Vec<String> = (0..8).map(|n| format!("apply p -only t{n}")).collect();
    for (code, reported) in together(&estate, &lines) {
        assert_eq!(code, 0, "{reported}");
    }
    assert_eq!(estate.json("output").as_object().unwrap().len(), 8);
    assert_unlocked(&estate);
}

#[test]
fn an_output_of_two_overlapping_applies_is_said_to_be_out_of_date() {
    let text = |a: u8, b: u8| {
        format!(
            r#"a: T & {{note: "{a}"}}; b: T & {{note: "{b}"}}
            both: #Output & {{value: a.note + b.note}}"#
        )
    };
    let mut estate = fresh(&text(1, 1));
    estate.apply();
    edit(&estate, &text(2, 1));

    estate.rules = json!([{"call": "apply", "name": "a", "until": estate.world.dir.join("go")}]);
    let asked = estate.count_asked("apply");
    let running = estate.start(APPLY);
    wait_until(|| estate.count_asked("apply") > asked);
    edit(&estate, &text(1, 2));
    estate.apply();

    estate.world.write("go", "");
    let (code, reported) = ended(running);
    assert_eq!(code, 0, "{reported}");
    has(
        &reported,
        "the output both may be out of date, because another apply has meanwhile changed b;",
    );
}

#[test]
fn parts_of_a_sealed_file_run_at_once_and_keep_it_sealed() {
    let mut estate = seal(fresh("a: T; slow: T & {note: a.id}; b: T"));
    estate.ends(0, "plan -out p");
    estate.rules = json!([{"call": "apply", "name": "slow", "until": estate.world.dir.join("go")}]);
    let running = estate.start("apply p -except b");
    wait_until(|| estate.count_asked("apply") == 2);

    let bytes = std::fs::read(estate.world.dir.join("p")).unwrap();
    assert!(!String::from_utf8_lossy(&bytes).contains("test_thing"));
    estate.ends(0, "apply p -only b");

    estate.world.write("go", "");
    assert_eq!(ended(running).0, 0);
    estate.ends(0, "plan -detailed-exitcode");
}

#[test]
fn on_any_store_the_loser_of_a_collision_succeeds_alone() {
    let site = Site::any(&[]);
    let estate = site.estate("");
    for round in 0..10 {
        edit(&estate, &things(3, round));
        let ends = together(&estate, &[APPLY, APPLY]);
        assert!(
            ends.iter().all(|(code, _)| [0, 3, 4].contains(code)),
            "{ends:?}"
        );
        assert_unlocked(&estate);
        estate.apply();
        assert_eq!(estate.deeds().len(), 3);
    }
}

#[test]
fn an_expired_reservation_gives_no_privilege_and_a_stale_plan_leaves_no_lock() {
    let (estate, _server) = served(&[], "a: T");
    estate.ends(0, "plan -out p --reserve 1h --actor one");
    has(&estate.ends(4, "plan --actor two"), "a is reserved by one");
    estate.ends(0, "plan -out q --reserve 1s --actor one");
    estate.ends(0, "apply q --actor three -lock-timeout 1m");
    has(&estate.ends(3, "apply p --actor one"), "a changed in state");
    assert_unlocked(&estate);
    estate.apply();
}

#[test]
fn a_lock_that_is_not_renewed_for_ten_minutes_is_reclaimed() {
    let here = rustix::system::uname()
        .nodename()
        .to_string_lossy()
        .into_owned();
    // On this host the number is that of a process which has nothing to do with the lock.
    for host in ["elsewhere", &here] {
        let estate = applied("$settings: refresh: \"never\"; a: T");
        edit(&estate, "$settings: refresh: \"never\"; a: T & {size: 2}");
        for (minutes, code) in [(9, 4), (11, 0)] {
            let then = Time::from(SystemTime::now() - Duration::from_secs(60 * minutes));
            let lock = json!({
                "addr": "a", "kind": "lock", "nonce": "n", "txn": "t", "since": then,
                "renewed_at": then, "host": host, "pid": std::process::id(),
            });
            estate
                .world
                .write("pravo.state/locks/a.lock", lock.to_string());
            assert_eq!(
                estate.ends(0, "state locks").contains("[stale]"),
                code == 0,
                "{host}"
            );
            estate.ends(code, APPLY);
        }
        assert_eq!(estate.asked("read").len(), 1);
    }
}

#[test]
fn an_apply_that_lost_its_lock_in_a_bucket_creates_nothing_and_leaves_the_new_one() {
    let (mut estate, server) = served(&crate::support::bucket::MINIO, "a: T; b: T & {note: a.id}");
    estate.rules = json!([{"call": "apply", "name": "a", "until": estate.world.dir.join("go")}]);
    let apply = estate.start(APPLY);
    estate.wait_for("apply");
    let other = json!({
        "addr": "b", "kind": "lock", "nonce": "n", "since": Time::EPOCH, "command": "other",
    });
    server
        .store()
        .plant("locks/b.lock", other.to_string().into());
    estate.world.write("go", "");

    let (code, reported) = ended(apply);
    has(&reported, "lock lost: b is now held by other");
    assert_eq!((code, estate.deeds()), (4, vec!["create a".to_owned()]));
    assert_eq!(estate.json("state locks")[0]["nonce"], "n");
}

#[test]
fn a_create_and_the_delete_of_what_it_reads_do_not_overlap() {
    const BOTH: &str = "net: T; web: T & {note: net.id}";
    for (first, second) in [(BOTH, ""), ("", BOTH)] {
        let mut estate = fresh("net: T");
        estate.apply();
        estate.forget();
        estate.rules = json!([{"call": "apply", "until": estate.world.dir.join("go")}]);
        edit(&estate, first);
        let running = estate.start(APPLY);
        estate.wait_for("apply");

        estate.rules = json!([]);
        edit(&estate, second);
        has(&estate.ends(4, APPLY), "that the other builds on");

        estate.world.write("go", "");
        assert_eq!((ended(running).0, estate.deeds().len()), (0, 1));
    }
}

#[test]
fn a_question_that_is_not_answered_with_yes_leaves_no_lock() {
    let estate = fresh("a: T");
    for answer in ["no\n", "\x04"] {
        let (mut near, far) = crate::support::world::terminal();
        std::io::Write::write_all(&mut near, answer.as_bytes()).unwrap();
        let output = estate.command(&["apply"]).stdin(far).judged(&estate);
        has(
            &crate::support::world::text(&output.stdout),
            "Apply cancelled",
        );
        assert_eq!((output.status.code(), estate.deeds()), (Some(1), vec![]));
        assert_unlocked(&estate);
    }
    estate.apply();
}
