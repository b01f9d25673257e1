//! Policies: their versions in the state, and their judgement at plan and at apply.

use crate::support::commands::{APPLY, assert_unlocked};
use crate::support::stored_plans::{CAREFUL, status, store};
use crate::support::things::{applied, edit, fresh};
use crate::support::world::has;
use serde_json::json;

fn policy(rule: &str) -> String {
    format!("p: pravo.#Policy & {{description: \"Be good.\", rule: {{{rule}}}}};")
}

/// Rules, the exit code of a plan that creates `a` and `b`, and a part of what it prints.
const RULES: [(&str, i32, &str); 21] = [
    ("summary: #Empty", 5, "summary.add: field not allowed"),
    (
        "summary: {#Empty, add: 2}",
        5,
        "summary.calls: field not allowed",
    ),
    ("summary: {#Empty, ...}", 0, "1 satisfied"),
    (
        "changes: [...{after: b_group: close({})}]",
        5,
        "after.b_group.made (a)",
    ),
    (
        "changes: [...{after: b_group: #Empty}]",
        5,
        "after.b_group.made (a)",
    ),
    (
        "summary: add: <=limit",
        5,
        "summary.add: invalid value 2 (out of bound <=1)",
    ),
    ("summary: add: <=(limit+1)", 0, "Policies: 1 satisfied."),
    (
        "changes: [...{after: size: <5}]",
        5,
        "changes.1.after.size (b): invalid value 7",
    ),
    (
        "changes: [...{after: #Small}]",
        5,
        "changes.1.after.size (b)",
    ),
    ("changes: [...{name: =~env.value}]", 5, "changes.1.name (b)"),
    (
        "changes: [...{after: tags: owner!: string}]",
        5,
        "after.tags.owner (a): field is required",
    ),
    (
        "changes: [...{after: tags: owner: string}]",
        5,
        "changes.0.after.tags.owner (a): the plan has no such field",
    ),
    (
        "changes: [...{after: id: string}]",
        5,
        "after.id (a): the value is known only after apply",
    ),
    (
        "changes: [...{after: id: {x: 1}}]",
        5,
        "known only after apply",
    ),
    (
        "changes: [...{after: token: null | \"x\"}]",
        5,
        "(sensitive)",
    ),
    ("changes: [...{after: null}]", 5, "changes.0.after (a)"),
    (
        "changes: [...({action: \"delete\"} | {after: tags: owner!: _})]",
        5,
        "is required",
    ),
    (
        "changes: [...({deferred!: _} | {after: tags: owner!: _})]",
        5,
        "is required",
    ),
    (
        "changes: [...({action: \"create\"} | {after: tags: owner!: _})]",
        0,
        "1 satisfied",
    ),
    (
        "changes: [...], _n: len([for c in changes if c.name != \"\" {c}]) & <2",
        5,
        "_n: invalid",
    ),
    (
        "{} | {approvals: min: 2}",
        0,
        "needs 2 approvals by writers or admins",
    ),
];

#[test]
fn a_rule_judges_alone_and_names_path_and_value() {
    let helpers = "#Empty: {}; limit: 1; #Small: {size: <5, ...}; env: pravo.#Env & {name: \"N\", \
         default: \"a\"};";
    let (estate, mut faults) = (fresh(""), Vec::new());
    for (version, (rule, code, wanted)) in (1..).zip(RULES) {
        edit(&estate, &(policy(rule) + helpers));
        estate.apply();
        // Neither the rule nor its helpers are in the specification any more.
        edit(
            &estate,
            "a: T & {size: 1, tags: {}, token: \"hush-hush\"}; b: T & {size: 7, tags: {}}",
        );
        let (ended, reported) = crate::support::commands::ended(estate.start("plan"));
        let reported = &reported[reported.find("Graph:").unwrap()..];
        let is_named = reported.contains(&format!(
            "Error: policy p@{version} refuses the plan: Be good."
        ));
        if ended != code
            || !reported.contains(wanted)
            || reported.contains("hush")
            || is_named != (code == 5)
        {
            faults.push(format!("{rule}: {ended}\n{reported}"));
        }
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

#[test]
fn a_refusal_leaves_nothing_behind_and_the_rule_can_be_changed_alone() {
    let strict = policy("summary: {add: 0, destroy: 0}");
    let estate = applied("a: T");
    edit(&estate, &format!("{strict}a: T"));
    estate.apply();
    edit(&estate, "a: T; b: T");
    for line in [
        APPLY,
        "plan --store -out p --reserve 1h",
        "destroy -auto-approve -refresh=false",
    ] {
        has(&estate.ends(5, line), "Policies: 0 satisfied, 1 refused.");
    }
    assert_unlocked(&estate);
    assert_eq!(estate.json("state log").as_array().unwrap().len(), 2);
    assert!(!estate.world.dir.join("p").exists() && estate.json("plan list")["plans"] == json!([]));
    edit(&estate, "a: T");
    estate.ends(2, "plan -detailed-exitcode");
    assert_eq!(estate.json("plan")["policies"]["removed"], json!(["p"]));
    estate.apply();
    edit(&estate, &format!("{strict}a: T; b: T"));
    has(&estate.ends(5, APPLY), "policy p refuses");
    edit(&estate, &format!("{strict}a: T"));
    estate.apply();
    has(&estate.ends(5, "plan -destroy"), "p@3");
    estate.world.write("pravo.state/policies/p.json", "{");
    has(
        &estate.ends(1, "plan -destroy"),
        "policies/p.json is damaged",
    );
}

#[test]
fn the_rules_at_the_time_of_the_apply_judge_all_that_is_left() {
    let estate = fresh("a: T; b: T");
    let id = store(&estate, "");
    edit(&estate, &policy("summary: add: <3"));
    let other = store(&estate, "");
    edit(&estate, &policy("summary: add: <2"));
    estate.apply();
    assert_eq!(status(&estate, &other), "stale");
    edit(&estate, &policy("summary: add: <3"));
    has(
        &estate.ends(3, &format!("apply {other}")),
        "policy p changed in state",
    );
    edit(&estate, "a: T; b: T");
    estate.ends(5, &format!("apply {id} --only a"));
    has(
        &estate
            .world
            .read(&crate::support::stored_plans::part(&id, "progress")),
        "\"claims\": []",
    );
}

#[test]
fn a_value_that_was_unknown_is_judged_before_its_node_is_changed() {
    for rule in [
        r#"changes: [...{after: note: null | "fine" | {$unknown: true}}]"#,
        r#"changes: [...{after: {note: _, if note == "made-a" {size: 1}}}]"#,
        r#"changes: [...], for c in changes if c.after.note == "made-a" {approvals: min: 1}"#,
    ] {
        let estate = applied(&policy(rule));
        edit(&estate, &(policy(rule) + "a: T; b: T & {note: a.id}"));
        estate.ends(0, "plan");
        has(&estate.ends(5, APPLY), "p@1");
        assert_eq!(estate.deeds(), ["create a"]);
        assert_unlocked(&estate);
    }
}

#[test]
fn policies_of_a_file_or_a_directory_judge_too() {
    let (estate, rule) = (fresh("a: T"), policy("summary: add: 0").replace(';', "\n"));
    let text = format!("import \"pravo.dev/pravo\"\n{rule}");
    estate.world.write(
        "rules/one.cue",
        format!("\u{feff}package rules\n{text}").replace('\n', "\r\n"),
    );
    estate.world.write("none/none.cue", "package none\n");
    for name in ["more/a.CUE", "b", ".c_test.cue"] {
        estate.world.write(name, &text);
    }
    estate.ends(0, "plan -out p");

    // In the root, such a file has to be given.
    estate.world.write("_bare.cue", &text);
    has(
        &estate.ends(5, "plan --policy _bare.cue"),
        "policy p of _bare.cue refuses",
    );
    has(&estate.ends(6, "plan"), "_bare.cue would have no effect");
    std::fs::remove_file(estate.world.dir.join("_bare.cue")).unwrap();

    for path in ["more/a.CUE", "b", ".c_test.cue", "rules", "rules/one.cue"] {
        for line in ["plan", APPLY, "apply p"] {
            has(
                &estate.ends(5, &format!("{line} --policy {path}")),
                &format!("policy p of {path} refuses"),
            );
        }
    }
    has(
        &estate.ends(6, "plan --policy none"),
        "--policy none: declares no policy",
    );
    has(
        &estate.ends(1, "plan --policy gone.cue"),
        "--policy gone.cue",
    );
}

#[test]
fn a_rule_that_can_never_work_is_an_error_of_the_specification() {
    let estate = fresh("");
    for (short, wanted) in [
        (policy("actor: a.id") + "a: T", "it reads a, a resource"),
        (
            policy("actor: s.value") + "s: pravo.#SecretEnv & {name: \"HOME\"}",
            "it reads s",
        ),
        (
            "p: pravo.#Policy & {rule: true}".to_owned(),
            "no plan can satisfy it",
        ),
        (
            policy("summary: destory: 0"),
            "p.rule: summary.destory: no plan has this field (did you mean destroy?)",
        ),
        (
            policy("_most: 0, sumary: destroy: <=_most"),
            "p.rule: sumary: no plan has this field (did you mean summary?)",
        ),
        (
            policy("changes: [...#C]") + "#C: {action: !=verb, ...}; verb: \"destroy\"",
            "changes[].action: it is never \"destroy\"",
        ),
        ("p: pravo.#Policy".to_owned(), "p.rule: field is required"),
    ] {
        edit(&estate, &short);
        has(&estate.ends(6, "validate"), wanted);
    }
}

#[test]
fn a_state_without_keys_has_no_approvals() {
    let estate = applied(&format!("{CAREFUL}a: T"));
    let id = store(&estate, "-destroy");
    has(
        &estate.ends(1, &format!("plan approve {id}")),
        "is not sealed",
    );
    has(
        &estate.ends(5, &format!("apply {id}")),
        "only a sealed state",
    );
}

#[test]
fn errors_name_the_file_of_a_policy_as_it_was_given() {
    let estate = fresh("");
    estate.world.write("_p.cue", "q: nope\n");
    estate.world.write("rules/one.cue", "package r\nq: nope\n");
    for (path, position) in [
        ("_p.cue", "_p.cue:1:4"),
        ("rules", "rules/one.cue:2:4"),
        ("rules/one.cue", "rules/one.cue:2:4"),
    ] {
        let reported = estate.ends(6, &format!("plan --policy {path}"));
        has(&reported, &format!("\n    {position}\n"));
    }
}

#[test]
fn a_recorded_rule_with_a_mistake_is_warned_of_and_can_be_removed() {
    let estate = applied(&(policy("summary: destroy: 0") + "a: T"));
    estate.world.alter("pravo.state/policies/p.json", |record| {
        record["rule"] = "changes: [...{action: !=\"destroy\"}]".into();
    });
    edit(&estate, "");
    has(&estate.ends(0, APPLY), "policy p@1 has a mistake: changes");
}

#[test]
fn the_schema_has_every_field_of_a_plan() {
    let first = "$lifecycle: create_before_destroy: true";
    let estate = applied(&format!("a: T; b: T; c: T & {{{first}}}; d: T; e: T"));
    let declared = format!(
        "a: T & {{note: f.id}}; b: T & {{$lifecycle: prevent_destroy: true}}; c: T & {{{first}}}
         e: T; f: T; o: #Output & {{value: 1}}; q: pravo.#Policy & {{rule: _}};"
    );
    edit(&estate, &declared);
    let document = estate.json("plan -replace c --include-skipped --actor a --reason b");
    edit(&estate, &policy(""));
    let rule = format!("package main\np: rule: {document}");
    estate.world.write("rule.cue", rule);
    estate.ends(0, "validate");
}

#[test]
fn a_rule_that_builds_a_huge_list_is_an_error() {
    let estate = fresh("a: T");
    for (count, code) in [("1000000", 6), ("len([for c in changes {c}]) * 1000000", 5)] {
        let text = format!(
            "import \"list\"\nimport \"pravo.dev/pravo\"\n\
             p: pravo.#Policy & {{rule: {{changes: _, _all: list.Range(0, {count}, 1)}}}}"
        );
        estate.world.write("_p.cue", text);
        has(
            &estate.ends(code, "plan --policy _p.cue"),
            "takes more than",
        );
    }
}

#[test]
fn a_rule_sees_which_protection_is_lifted() {
    let rule = policy("changes: [...{lifecycle?: prevent_destroy?: true}]");
    let estate = applied(&format!("{rule}a: T"));
    for (code, value) in [(0, true), (5, false)] {
        let declared = format!("{rule}a: T & {{$lifecycle: prevent_destroy: {value}}}");
        edit(&estate, &declared);
        estate.ends(code, APPLY);
    }
}
