//! A sealed state whose objects somebody changes without a key, by the table in
//! `SECURITY.md`.

use crate::support::commands::{APPLY, shell};
use crate::support::sealing::{READERS, REKEY, SEAL, TEAM, readers, seal};
use crate::support::stored_plans::{CAREFUL, part, store};
use crate::support::things::{applied, edit, fresh};
use crate::support::world::has;

const A: &str = "pravo.state/resources/a.json";

#[test]
fn a_record_that_is_moved_altered_or_planted_is_refused() {
    let estate = applied("a: T; b: T");
    let clear = estate.world.read(A);
    let estate = seal(estate);
    let (own, other) = (
        estate.world.read(A),
        estate.world.read("pravo.state/resources/b.json"),
    );
    let signature = |text: &str| text[text.find("\"signature\"").unwrap()..].to_owned();
    for (text, wanted) in [
        (other.clone(), "does not match its signature"),
        (
            own.replace(&signature(&own), &signature(&other)),
            "a.json does not match its signature",
        ),
        (
            other.replace("\"b\"", "\"a\""),
            "does not match its signature",
        ),
        (
            own.replace("\"revision\": 1", "\"revision\": 2"),
            "does not match its signature",
        ),
        (
            own.replace("\"generation\": \"", "\"generation\": \"0"),
            "does not match its signature",
        ),
        (
            own.replace("\"data\": \"", "\"data\": \"AAAA"),
            "does not match its signature",
        ),
        (own.replace("\"epoch\": 1", "\"epoch\": 0"), "may not write"),
        (own.replace("\"epoch\": 1", "\"epoch\": 9"), "may not write"),
        (seal(applied("a: T")).world.read(A), "may not write"),
        (clear, "is not sealed"),
    ] {
        estate.world.write(A, text);
        has(&estate.ends(1, "plan"), wanted);
    }
    has(&estate.ends(1, REKEY), "a.json is not sealed");
}

#[test]
fn an_old_record_stops_an_earlier_plan_also_on_a_fresh_machine() {
    let estate = seal(applied("a: T"));
    let old = estate.world.read(A);
    edit(&estate, "a: T & {size: 2}");
    estate.apply();
    let id = store(&estate, "-destroy");
    estate.world.write(A, old);
    has(
        &estate.by("dan").ends(3, &format!("apply {id}")),
        "revision 1, plan expected 2",
    );
}

#[test]
fn a_checkout_with_a_readers_file_writes_no_clear_state() {
    let estate = applied("a: T");
    edit(&estate, "a: T; b: T");
    estate.ends(0, "plan -out p");
    shell(&estate, "cp -r pravo.state clear");
    readers(&estate, TEAM);
    let writes = [APPLY, "plan --store", "state push clear -force"];
    let edits = ["apply p", "state mv a c", "state rm a -auto-approve"];
    for line in writes.into_iter().chain(edits) {
        has(&estate.ends(1, line), "writes nothing in the clear");
    }
    shell(&estate, "diff -r clear pravo.state; rm -r pravo.state");
    for line in writes {
        has(&estate.ends(1, line), "writes nothing in the clear");
    }
    assert!(!estate.world.dir.join("pravo.state").exists());
    assert_eq!(estate.deeds(), [""; 0]);
    let mut allowed = estate.command(&["apply", "-auto-approve"]);
    let allowed = allowed.env("PRAVO_ALLOW_CLEAR_STATE", "1").output();
    assert!(allowed.unwrap().status.success());
}

#[test]
fn another_keyring_or_a_clear_state_is_refused_or_told() {
    let estate = applied("a: T");
    shell(&estate, "cp -r pravo.state clear");
    let put = |name: &str| {
        shell(
            &estate,
            &format!("rm -r pravo.state; cp -r {name} pravo.state"),
        )
    };
    for (people, admin, name) in [
        ("mal:admin ada:admin dan:writer", "mal", "forged"),
        (TEAM, "ada", "old"),
    ] {
        put("clear");
        readers(&estate, people);
        estate.by(admin).ends(0, SEAL);
        shell(&estate, &format!("cp -r pravo.state {name}"));
    }
    readers(&estate, "ada:admin dan:writer");
    estate.ends(0, REKEY);
    let keyring = "pravo.state/access/roster.json";
    estate.world.write(
        keyring,
        estate
            .world
            .read(keyring)
            .replace("\"writer\"", "\"admin\""),
    );
    has(&estate.ends(1, "plan"), "has a wrong signature");
    // The machine of ada has seen the state, and that of dan has not.
    for (name, to_ada, code, to_dan) in [
        (
            "clear",
            "was sealed and is not any more",
            0,
            "Warning: state at ./pravo.state is not sealed",
        ),
        ("old", "is older than", 0, "differ in eve, rae"),
        (
            "forged",
            "which is not an admin",
            1,
            "which is not an admin",
        ),
    ] {
        put(name);
        has(&estate.by("ada").ends(1, "plan"), to_ada);
        has(&estate.by("dan").ends(code, "plan"), to_dan);
    }
    readers(&estate, "mal:admin ada:admin dan:writer");
    has(&estate.ends(1, "plan"), "has other keys than");
}

#[test]
fn an_edit_of_the_readers_file_gives_no_rights() {
    let estate = seal(applied(&format!("{CAREFUL}a: T")));
    readers(
        &estate,
        "ada:admin dan:admin eve:writer rae:reader mal:admin",
    );
    estate.by("dan").ends(5, "destroy -auto-approve");
    for line in [REKEY, "protect off --yes"] {
        has(&estate.by("dan").ends(1, line), "dan has the role writer");
        has(&estate.by("mal").ends(1, line), "not for the key of mal");
    }
    shell(&estate, &format!("rm {READERS}"));
    has(&estate.by("dan").ends(1, APPLY), "readers.txt is missing");
}

#[test]
fn nothing_is_written_for_a_removed_reader_until_the_rekey() {
    let estate = seal(applied("a: T"));
    readers(&estate, "ada:admin dan:writer eve:writer");

    let replace = "apply -auto-approve -replace a";
    has(
        &estate.by("dan").ends(1, replace),
        "is still sealed for rae,",
    );
    estate.ends(0, "plan -replace a -out p");
    has(
        &estate.by("rae").ends(1, "show p"),
        "not for the key of rae",
    );

    estate.by("ada").ends(0, REKEY);
    estate.by("dan").ends(0, replace);
}

#[test]
#[ignore = "needs git; .ci/run runs it"]
fn a_checkout_that_is_only_older_than_a_newcomer_applies_followed_with_git() {
    let estate = seal(applied("a: T"));
    let commit = "git add -A; git -c user.name=a -c user.email=a@example.com commit -qm readers";
    shell(
        &estate,
        &format!("git init -q -b main; {commit}; git branch old"),
    );
    readers(
        &estate,
        "ada:admin dan:writer eve:writer rae:reader new:reader",
    );
    estate.by("ada").ends(0, REKEY);
    shell(&estate, commit);

    let replace = "apply -auto-approve -replace a";
    readers(&estate, TEAM);
    has(
        &estate.by("dan").ends(1, replace),
        "is still sealed for new,",
    );
    shell(&estate, "git checkout -qf old");
    estate.ends(0, replace);
}

#[test]
fn approvals_can_be_taken_away_and_not_be_carried_over() {
    let estate = seal(applied(&format!("{CAREFUL}a: T")));
    let [id, other] = [(); 2].map(|()| store(estate.by("dan"), "-destroy"));
    let progress = part(&id, "progress");
    let unapproved = estate.world.read(&progress);
    estate.by("eve").ends(0, &format!("plan approve {id}"));
    estate
        .world
        .write(&part(&other, "progress"), estate.world.read(&progress));
    has(
        &estate.by("dan").ends(1, &format!("apply {other}")),
        "does not match its signature",
    );
    estate.world.write(&progress, unapproved);
    has(&estate.ends(5, &format!("apply {id}")), "and has 0");
}

#[test]
fn a_plan_under_the_name_of_another_is_refused_or_shows_its_key() {
    let estate = fresh("a: T");
    let planted = store(&estate, "--actor ada");
    shell(&estate, "mv pravo.state/plans clear");
    let estate = seal(estate);
    store(estate.by("dan"), "--actor ada");
    shell(&estate, "cp clear/* pravo.state/plans");
    has(
        &estate.ends(0, "plan list"),
        "  pending  dan (as \"ada\")  ",
    );
    has(
        &estate.ends(1, &format!("apply {planted}")),
        "is not sealed",
    );
}
