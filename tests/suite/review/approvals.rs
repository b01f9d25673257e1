//! The keys whose approval counts.

use crate::support::commands::APPLY;
use crate::support::estate::Estate;
use crate::support::sealing::{REKEY, SEAL, TEAM, readers, seal};
use crate::support::stored_plans::{CAREFUL, store};
use crate::support::things::{applied, edit};
use crate::support::world::has;

#[test]
fn an_approval_counts_for_one_plan_while_its_key_is_a_writer() {
    let estate = seal(applied(&format!("{CAREFUL}a: T; b: T")));
    let other = store(estate.by("dan"), "-replace b");
    let id = store(&estate, "-replace a -out p");
    let (approve, apply) = (&format!("plan approve {id}"), &format!("apply {id}"));
    for line in ["apply p", "destroy -auto-approve"] {
        has(&estate.ends(5, line), "store it with pravo plan --store");
    }
    has(&estate.ends(0, approve), "you stored this plan");
    has(
        &estate.by("rae").ends(1, approve),
        "rae has the role reader",
    );
    has(&estate.by("eve").ends(5, apply), "and has 0");
    estate.ends(0, approve);
    estate.by("dan").ends(5, &format!("apply {other}"));
    readers(&estate, "ada:admin dan:writer eve:reader rae:reader");
    has(
        &estate.by("dan").ends(5, apply),
        "the approval of eve does not count",
    );
    readers(&estate, "ada:admin dan:writer rae:reader");
    has(&estate.by("dan").ends(1, apply), "is still sealed for eve,");
    readers(&estate, TEAM);
    estate.ends(0, REKEY);
    estate.by("dan").ends(0, apply);
    has(&estate.ends(0, "state log"), "  approved: dan, eve\n");
    estate.by("ada").ends(0, &format!("apply {other}"));
}

#[test]
fn the_strongest_demand_of_several_rules_holds() {
    let rule = |name, demand| format!("{name}: pravo.#Policy & {{rule: approvals: {demand}}};");
    let rules =
        rule("p", "{min: 2, self: true}") + &rule("q", "{min: 1, role: \"admin\", self: true}");
    let estate = seal(applied(&(rules + "a: T")));
    readers(&estate, "ada:admin bea:admin dan:writer");
    estate.ends(0, REKEY);
    let id = store(&estate, "-destroy");
    for (who, count) in [("dan", 0), ("bea", 1), ("bea", 1)] {
        estate.by(who).ends(0, &format!("plan approve {id}"));
        let reported = estate.by("dan").ends(5, &format!("apply {id}"));
        has(
            &reported,
            &format!("needs 2 approvals by admins (p@1, q@1) and has {count}.\n"),
        );
    }
    estate.by("ada").ends(0, &format!("plan approve {id}"));
    estate.by("dan").ends(0, &format!("apply {id}"));
}

#[test]
fn no_writer_ends_a_rule_that_asks_for_approvals() {
    let estate = seal(applied(CAREFUL));
    edit(&estate, "");
    estate.by("dan").ends(5, APPLY);
    estate.ends(0, "state pull copy");
    has(
        &estate.ends(1, "state push copy -force"),
        "needs the role admin",
    );
    let id = store(&estate, "");
    estate.by("eve").ends(0, &format!("plan approve {id}"));
    has(
        &estate.ends(5, &format!("apply {id}")),
        "1 approval by an admin (careful@1) and has 0",
    );
    estate.by("ada").ends(0, &format!("plan approve {id}"));
    has(
        &estate.by("dan").ends(0, &format!("apply {id}")),
        "-1 removed",
    );
}

#[test]
fn once_a_rule_asks_for_approvals_no_writer_goes_around_any() {
    let other = "other: pravo.#Policy & {rule: summary: add: <9};";
    let estate = seal(applied(&format!("{other}a: T; b: T")));
    estate.by("dan").ends(0, "state mv b c");
    estate.ends(0, "state mv c b");
    let rules = format!("{CAREFUL}{other}");
    edit(&estate, &format!("{rules}a: T; b: T"));
    estate.apply();
    for edited in [CAREFUL, &rules.replace("<9", "<99")] {
        edit(&estate, &format!("{edited}a: T; b: T"));
        has(
            &estate.ends(0, "plan"),
            "1 approval by an admin (careful@1)",
        );
        estate.ends(5, APPLY);
    }
    for line in [
        "state mv a c",
        "state rm a -auto-approve",
        "state import-tfstate any",
    ] {
        has(&estate.ends(5, line), "needs the role admin");
    }
    estate.by("ada").ends(0, "state rm a -auto-approve");
}

#[test]
fn the_key_that_the_actor_names_is_no_second_person() {
    let estate = seal(applied(&format!("{CAREFUL}a: T")));
    let id = store(estate.by("dan"), "-destroy --actor Eve");
    let (approve, apply) = (&format!("plan approve {id}"), &format!("apply {id}"));
    has(&estate.by("eve").ends(0, approve), "was stored for you");
    has(&estate.ends(5, apply), "has 0. It was stored for eve");
    estate.by("ada").ends(0, approve);
    estate.by("dan").ends(0, apply);
}

const REVIEWED: &str = "all: pravo.#Policy & {rule: approvals: min: 1};";

/// Returns an estate whose plans `ci` stores for `dan` and `eve`.
fn with_job() -> Estate {
    let estate = applied(&format!("{REVIEWED}a: T"));
    readers(&estate, "ada:admin dan:writer eve:writer ci:writer");
    estate.ends(0, SEAL);
    estate
}

fn job(estate: &Estate, actor: &str, declared: &str) -> String {
    edit(estate, &format!("{REVIEWED}{declared}"));
    store(estate.by("ci"), &format!("--actor {actor}"))
}

/// Returns true if the approvals of these people are enough for the newest plan.
fn is_enough(estate: &Estate, id: &str, people: &[&'static str]) -> bool {
    let each = |line: String| {
        people
            .iter()
            .for_each(|who| drop(estate.by(who).ends(0, &line)))
    };
    each(format!("plan approve {id}"));
    let listing = estate.json("plan list");
    each(format!("plan approve {id} --withdraw"));

    assert_eq!(listing["plans"][0]["id"], id);
    listing["plans"][0]["approvals_missing"] == 0
}

/// Returns the people who can approve a plan alone.
fn reviewers(estate: &Estate, id: &str) -> Vec<&'static str> {
    ["dan", "eve"]
        .into_iter()
        .filter(|who| is_enough(estate, id, &[who]))
        .collect()
}

#[test]
fn a_change_belongs_to_the_first_actor_for_whom_it_was_stored() {
    let estate = with_job();
    job(&estate, "dan", "a: T & {size: 2}");

    let rival = job(&estate, "eve", "a: T & {size: 3}");
    assert_eq!(reviewers(&estate, &rival), ["dan"]);

    let merged = job(&estate, "eve", "a: T & {size: 2}");
    assert_eq!(reviewers(&estate, &merged), ["eve"]);
}

#[test]
fn the_authors_of_a_plan_approve_the_changes_of_each_other() {
    for both in ["a: T & {size: 2}; b: T", "a: T & {size: 2, note: \"x\"}"] {
        let estate = with_job();
        job(&estate, "dan", "a: T & {size: 2}");
        let id = job(&estate, "eve", both);

        assert_eq!(reviewers(&estate, &id), [""; 0]);
        assert!(is_enough(&estate, &id, &["dan", "eve"]));
    }
}

#[test]
fn a_change_that_is_made_again_has_a_new_author() {
    let estate = with_job();
    job(&estate, "dan", "a: T; b: T");
    let merged = job(&estate, "eve", "a: T; b: T");
    estate.by("ada").ends(0, &format!("apply {merged}"));
    estate.ends(0, "destroy -auto-approve -only b");

    let again = job(&estate, "eve", "a: T; b: T");
    assert_eq!(reviewers(&estate, &again), ["dan"]);
}

#[test]
fn an_approval_can_be_withdrawn_until_it_is_used() {
    let estate = seal(applied(&format!("{CAREFUL}a: T")));
    let id = store(estate.by("dan"), "-destroy");
    let (approve, apply) = (&format!("plan approve {id}"), &format!("apply {id}"));
    let withdraw = &format!("{approve} --withdraw");
    estate.by("eve").ends(0, approve);
    has(&estate.by("dan").ends(1, withdraw), "no approval by dan");
    estate.by("eve").ends(0, withdraw);
    has(&estate.ends(5, apply), "and has 0");
    estate.ends(0, approve);
    estate.ends(0, apply);
    has(&estate.ends(1, withdraw), "is applied");
}

#[test]
fn reads_moves_and_changes_of_lifecycle_are_judged_and_can_be_approved() {
    let rule = "all: pravo.#Policy & {rule: approvals: min: 1};";
    let estate = seal(applied(&format!("{rule}a: T; b: T")));
    for (code, declared) in [
        (2, "a: T & {$lifecycle: prevent_destroy: true}; b: T"),
        (2, "a: T & {$lifecycle: prevent_destroy: false}; b: T"),
        (2, "a: T & {$lifecycle: replace_triggered_by: [b.id]}; b: T"),
        (2, "a: T; b: T"),
        (0, "a: T; b: T; l: L & {name: \"x\"}"),
    ] {
        edit(&estate, &format!("{rule}{declared}"));
        estate.by("dan").ends(code, "plan -detailed-exitcode");
        estate.ends(5, APPLY);
        let id = store(&estate, "");
        estate.by("eve").ends(0, &format!("plan approve {id}"));
        estate.by("dan").ends(0, &format!("apply {id}"));
        has(&estate.ends(0, "plan -detailed-exitcode"), "No changes");
    }
    let moved = "a: T; c: T & {name: \"b\", $from: \"b\"}; l: L & {name: \"x\"}";
    edit(&estate, &format!("{rule}{moved}"));
    estate.ends(5, APPLY);
}

#[test]
fn no_approval_counts_if_no_key_has_the_name_of_the_author() {
    let estate = seal(applied(&format!("{CAREFUL}a: T")));
    has(
        &estate.by("dan").ends(1, "plan -destroy -store -actor="),
        "the actor is empty",
    );
    let id = store(&estate, "-destroy -actor eve-at-work");

    let approval = estate.by("eve").ends(0, &format!("plan approve {id}"));
    has(&approval, "who could be you");
    let refusal = estate.by("dan").ends(5, &format!("apply {id}"));
    has(&refusal, "has 0. No key is named \"eve-at-work\"");
}
