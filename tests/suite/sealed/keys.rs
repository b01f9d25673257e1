//! A sealed state: its secrets, its readers, and the way into and out of it.

use super::format;
use crate::support::bucket::served;
use crate::support::commands::{APPLY, ended, shell};
use crate::support::estate::Judged;
use crate::support::sealing::{READERS, REKEY, SEAL, TEAM, readers, seal};
use crate::support::site::Site;
use crate::support::stored_plans::store;
use crate::support::things::{applied, edit, fresh, things};
use crate::support::world::{has, text, wait_until};
use pravo_test_bucket::Fault;
use serde_json::json;

const OFF: &str = "protect off --yes";

#[test]
fn on_any_store_a_state_is_sealed_copied_and_unsealed_whole() {
    let site = Site::any(&[]);
    let estate = site.estate("a: T; o: #Output & {value: a.id}");
    estate.apply();
    estate.ends(0, "state pull before");
    let estate = seal(estate);
    estate.by("rae").ends(0, "state pull sealed");
    assert_eq!(estate.world.holding("sealed", "made-a"), [""; 0]);
    assert_eq!(estate.json("output o"), "made-a");
    has(&estate.ends(0, "plan -replace a"), "1 to add");
    has(
        &estate.ends(1, "apply -auto-approve -replace a"),
        "rae has the role reader",
    );
    has(
        &estate.by("nobody").ends(1, "plan"),
        "is sealed, and there is no identity",
    );
    estate.by("ada").ends(0, "state push sealed");
    estate.ends(0, OFF);
    estate.ends(0, "state pull after");
    shell(&estate, "diff -r -x txn before after");
}

#[test]
fn no_value_lies_in_the_clear_anywhere() {
    const VALUE: &str = "made-a";
    let (estate, server) = served(&[], "a: T; b: T & {note: a.id}; o: #Output & {value: a.id}");
    let mut estate = seal(estate);
    estate.rules = json!([{"call": "apply", "name": "b", "until_stop": true, "error": VALUE}]);
    server.fail(|request| {
        (request.method == "PUT" && request.key == "resources/b.json")
            .then_some(Fault::Refuse(403, ""))
    });
    let apply = estate.start(APPLY);
    wait_until(|| estate.count_asked("apply") == 2);
    if cfg!(target_os = "linux") {
        let script = format!(
            "for p in {0} $(cat /proc/{0}/task/*/children); do cd /proc/$p; cat cmdline \
             environ limits; done > seen",
            apply.id()
        );
        shell(&estate, &script);
        let seen = estate
            .world
            .read("seen")
            .replace(&estate.rules.to_string(), "");
        assert!(!seen.contains(VALUE) && !seen.contains("AGE-SECRET-KEY"));
        assert!(
            regex::Regex::new("core file size +0 +0")
                .unwrap()
                .is_match(&seen)
        );
    }
    shell(&estate, &format!("rm -f seen; kill -INT {}", apply.id()));
    has(&ended(apply).1, "pravo state recover");
    server.store().faults = None;
    estate.rules = json!([]);

    // In the root it would stop the plan. It is still searched below.
    shell(&estate, "mkdir kept && mv pravo.recovery-* kept");
    let plan = estate
        .command(&["plan", "--store", "-out", "p"])
        .env("PRAVO_LOG", "trace,h2=trace")
        .judged(&estate);
    assert!(text(&plan.stdout).contains(VALUE) && !text(&plan.stderr).contains(VALUE));
    estate.forget();
    assert_eq!(estate.world.holding(".", VALUE), [""; 0]);
    assert!(
        server
            .store()
            .objects
            .values()
            .all(|object| !text(&object.bytes).contains(VALUE))
    );
    has(&estate.by("nobody").ends(1, "show p"), "p is sealed");
    shell(&estate, "mv kept/* .");
    assert_eq!(crate::support::commands::recover(estate.by("dan")), 1);
    estate.ends(0, "plan -out p");
    estate.by("eve").ends(0, "apply p");
    has(&estate.world.read("p"), "BEGIN AGE ENCRYPTED FILE");
}

#[test]
fn a_removed_reader_opens_nothing_that_is_written_later() {
    let mut estate = seal(fresh("a: T & {token: \"t\"}; c: T"));
    estate.by("eve").apply();
    let plan = store(&estate, "-destroy");
    let known_to_eve = format::store_keys(&estate.world.dir, "eve");
    edit(&estate, "a: T & {token: \"t\"}; c: T; b: T");
    estate.rules = json!([{"call": "apply", "until_stop": true}]);
    estate.forget();
    let running = estate.by("dan").start(APPLY);
    estate.wait_for("apply");
    readers(&estate, "ada:admin dan:writer");
    has(&estate.ends(0, "state list"), "differ in eve, rae");
    let rekeyed = estate.json(REKEY);
    assert_eq!(
        [&rekeyed["removed"], &rekeyed["exposed"]],
        [&json!(["eve", "rae"]), &json!(["a"])]
    );
    shell(&estate, &format!("kill -INT {}", running.id()));
    has(&ended(running).1, "1 added");
    assert_eq!(format::opened(&estate.world.dir, &known_to_eve).len(), 0);
    assert!(
        format::opened(
            &estate.world.dir,
            &format::store_keys(&estate.world.dir, "dan")
        )
        .contains_key("resources/b.json")
    );
    has(
        &estate.ends(1, &format!("apply {plan}")),
        "is not signed by a key in",
    );
    readers(&estate, TEAM);
    has(
        &estate.by("eve").ends(1, "state list"),
        "not for the key of eve",
    );
}

#[test]
fn work_that_stops_at_any_write_goes_on() {
    let (estate, server) = served(&[], &things(2, 1));
    estate.apply();
    let before = estate.json("state query resources");
    for (people, line) in [
        ("ada:admin bea:admin", SEAL),
        ("ada:admin dan:writer", REKEY),
        ("ada:admin dan:writer", OFF),
    ] {
        readers(&estate, people);
        let start = server.store().objects.clone();
        for allowed in (0..).step_by(pravo_trials::stride()) {
            server.store().objects = start.clone();
            shell(&estate, "rm -rf people/ada/seen");
            let mut writes = 0;
            server.fail(move |request| {
                writes += usize::from(request.is_conditional());
                (writes > allowed).then_some(Fault::Refuse(403, "AccessDenied"))
            });
            let (code, _) = ended(estate.start(line));
            server.store().faults = None;
            let (read, reported) = ended(estate.start("state list"));
            assert!(
                reported.starts_with("t0\nt1\n") || read == 1 && line != REKEY,
                "{reported}"
            );
            let (again, reported) = ended(estate.start(line));
            assert!(
                again == 0
                    || reported.contains("sealed already")
                    || reported.contains("is not sealed"),
                "{reported}"
            );
            assert_eq!(
                estate.json("state query resources"),
                before,
                "{line} after {allowed} writes"
            );
            assert_eq!(
                text(&server.store().objects["resources/t1.json"].bytes).contains("made-"),
                line == OFF
            );
            if code == 0 {
                assert!(allowed > 5);
                break;
            }
        }
    }
}

#[test]
fn a_rekey_lists_the_records_that_are_in_use() {
    let estate = seal(fresh("a: T"));
    estate.by("eve").apply();
    estate.ends(0, "plan -replace a --reserve 1h --actor eve");
    readers(&estate, "ada:admin");
    has(
        &estate.ends(1, REKEY),
        "1 still to do; run the command again:\n  - a is reserved by eve",
    );
    has(
        &estate.ends(0, "state show a"),
        "still sealed with an old key",
    );
    estate.ends(0, "state unlock a");
    has(&estate.ends(0, REKEY), "1 object rewritten");
}

#[test]
fn the_last_admin_cannot_lock_everybody_out() {
    let estate = seal(applied("a: T"));
    shell(&estate, "cp -r pravo.state before");
    let file = estate.world.read(READERS);
    let recipient = |line| file.lines().nth(line).unwrap().split(' ').nth(1).unwrap();
    let (own, others) = file.split_once('\n').unwrap();
    for wrong in [
        String::new(),
        others.replace("writer", "admin"),
        file.replace("role:admin", "role:writer"),
        own.replace(recipient(0), recipient(1)),
        file.replace(recipient(1), &recipient(1)[..200]),
        file.replace(" role:admin", ""),
        format!("{file}{own}"),
    ] {
        estate.world.write(READERS, wrong);
        has(&estate.ends(1, REKEY), READERS);
    }
    has(&estate.ends(1, "id new"), "may be the only key");
    shell(&estate, "diff -r before pravo.state");
    for (people, who) in [
        ("ada:admin dan:admin", "ada"),
        ("ada:admin dan:admin", "dan"),
        ("dan:admin", "dan"),
    ] {
        readers(&estate, people);
        estate.by(who).ends(0, REKEY);
    }
    estate.ends(0, "plan -detailed-exitcode");
}

#[test]
fn keys_work_as_editors_save_them() {
    let estate = seal(applied("a: T"));
    estate.world.write("pravo.state/resources/.DS_Store", "x");
    for path in [READERS, "people/ada/identity.txt"] {
        let saved =
            format!("\u{feff}# a note\n\n{}", estate.world.read(path)).replace('\n', " \r\n");
        for bytes in [
            saved.clone().into_bytes(),
            saved.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        ] {
            estate.world.write(path, bytes);
            assert_eq!(estate.ends(0, "state list"), "a\n");
        }
    }
}

#[test]
fn an_apply_that_waited_at_its_question_writes_nothing_in_the_clear() {
    use std::io::{BufRead, Write};
    let (estate, (mut near, far)) = (fresh("a: T"), crate::support::world::terminal());
    let piped = std::process::Stdio::piped;
    let mut apply = estate
        .command(&["apply"])
        .stdin(far)
        .stdout(piped())
        .stderr(piped())
        .spawn()
        .unwrap();
    std::io::BufReader::new(apply.stdout.as_mut().unwrap())
        .skip_until(b'?')
        .unwrap();
    let estate = seal(estate);
    near.write_all(b"yes\n").unwrap();
    has(&ended(apply).1, "was sealed in the meantime");
    assert_eq!(estate.deeds(), [""; 0]);
}

#[test]
fn a_rekey_names_whom_it_adds_or_promotes_before_it_asks() {
    use std::io::Write;
    let estate = seal(applied("a: T"));
    let old = estate.world.read(READERS);
    readers(&estate, "ada:admin dan:reader rae:reader");
    assert_eq!(estate.json(REKEY)["added"], json!([]));
    estate.world.write(READERS, old);
    let (mut near, far) = crate::support::world::terminal();
    near.write_all(b"no\n").unwrap();
    let asked = estate.command(&["protect", "rekey"]).stdin(far).output();
    let asked = text(&asked.unwrap().stdout);
    let (before, _) = asked.split_once("Type \"yes\"").unwrap();
    has(before, "This adds eve (writer),");
    has(before, "This promotes dan (writer).");
    estate.by("eve").ends(1, "state list");
    let rekeyed = estate.by("ada").json(REKEY);
    assert_eq!(
        [&rekeyed["added"], &rekeyed["promoted"]],
        [&json!(["eve"]), &json!(["dan"])]
    );
}

#[test]
fn the_log_names_the_signing_key_also_after_its_holder_has_left() {
    let estate = applied("a: T");
    shell(
        &estate,
        r#"sed -i.old 's/"kind"/"signer": {"name": "eve", "key": "k"}, &/' pravo.state/txn/*"#,
    );
    assert!(!estate.ends(0, "state log").contains("signed"));
    let estate = seal(estate);
    let line = "apply -auto-approve -replace a -refresh=false --actor ada";
    estate.by("dan").ends(0, line);
    readers(&estate, "ada:admin");
    estate.ends(0, REKEY);
    has(&estate.ends(0, "state log"), "\n  signed: dan\n");
    let log = estate.json("state log");
    let signers = log.as_array().unwrap().iter();
    let signers = Vec::from_iter(signers.map(|txn| txn["signer"]["name"].as_str()));
    assert_eq!(signers, [Some("ada"), Some("dan"), Some("ada"), None]);
}

#[test]
fn a_reader_plans_a_move_and_writes_nothing() {
    let estate = seal(applied("a: T"));
    edit(&estate, "b: T & {name: \"a\", $from: \"a\"}");
    shell(&estate, "cp -r pravo.state before");
    let printed = estate.by("rae").ends(0, "plan");
    has(&printed, "has moved from a");
    assert!(!printed.contains("Warning"), "{printed}");
    estate.ends(0, "why");
    estate.ends(0, "drift");
    shell(&estate, "diff -r before pravo.state");
}
