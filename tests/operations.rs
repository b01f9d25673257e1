//! Tests the operations of the public library beyond a plain plan and apply. They start no command.

#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

use pravo::keys::{READERS_FILE, Work};
use pravo::state::TransactionStatus;
use pravo::{
    Action, Address, ApplyOptions, DriftOptions, InitOptions, PlanOptions, PlanRef, Project,
    ProjectOptions, TextOptions,
};
use std::fs;
use std::time::Duration;
use tempfile::TempDir;

const SPECIFICATION: &str = r#"package test
import (
	"pravo.dev/pravo"
	"pravo.dev/providers/hashicorp/local"
)
$local: local.#Provider
text: *"one" | string @tag(text)
note: $local.#Resource.local_file & {filename: "note.txt", content: text}
key: $local.#Resource.local_sensitive_file & {filename: "key.txt", content: "hunter2-\(text)"}
typo: pravo.#Policy & {rule: {contnet: 0, summary: forget: <=contnet}}
"#;

/// Returns a root that is applied.
fn applied() -> (TempDir, Project) {
    let dir = tempfile::tempdir().unwrap();
    fs::write(dir.path().join("main.cue"), SPECIFICATION).unwrap();

    let mut options = ProjectOptions::default();
    options.provider_host = Some(env!("CARGO_BIN_EXE_pravo").into());
    options.environment = vec![("PRAVO_CONFIG_DIR".into(), dir.path().join(".me").into())];
    let project = Project::open(dir.path(), options).unwrap();

    project.init(&InitOptions::default()).unwrap();
    project
        .plan(&PlanOptions::default())
        .unwrap()
        .apply()
        .unwrap();
    (dir, project)
}

fn with_text(project: &Project, text: &str) -> Project {
    project.with_options(|options| options.tags = vec![format!("text={text}")])
}

fn store(project: &Project) -> String {
    project
        .plan(&PlanOptions::default())
        .unwrap()
        .store()
        .unwrap()
        .unwrap()
}

#[test]
fn every_format_has_the_warnings_and_the_verdict_and_no_secret() {
    let (_dir, project) = applied();
    let rival = store(&with_text(&project, "two"));

    let project = with_text(&project, "three");
    let mut planned = project.plan(&PlanOptions::default()).unwrap();
    planned.save("next.plan").unwrap();
    let id = planned.store().unwrap().unwrap();

    let reviewed = project
        .stored_plans()
        .unwrap()
        .find(&id)
        .unwrap()
        .review()
        .unwrap();
    let from_file = project.saved_plan("next.plan").unwrap().into_document();

    for (plan, knows_rival) in [
        (planned.into_document(), true),
        (reviewed, true),
        (from_file, false),
    ] {
        assert_eq!(plan.verdict().satisfied, 1);
        let formats = [
            plan.to_markdown(TextOptions::default(), 65_000).text,
            plan.to_json().to_string(),
            plan.to_terraform_json(&project).to_string(),
            pravo::view::export(&project, plan),
        ];
        for text in formats {
            assert!(
                text.contains("contnet") && text.contains("satisfied"),
                "{text}"
            );
            assert_eq!(text.contains(&rival), knows_rival, "{text}");
            assert!(!text.contains("hunter2"), "{text}");
        }
    }
}

#[test]
fn an_apply_that_was_overtaken_plans_and_asks_again() {
    let (dir, project) = applied();
    let mut options = PlanOptions::default();
    options.lock_timeout = Duration::from_secs(60);

    let mut seen = Vec::new();
    let result = with_text(&project, "mine").plan_and_apply(&options, |planned| {
        if seen.is_empty() {
            with_text(&project, "theirs").plan(&options)?.apply()?;
        }
        let note = planned.as_document().changes().next().unwrap();
        seen.push(note.before().unwrap()["content"].clone());
        Ok(true)
    });

    assert_eq!(result.unwrap().unwrap().added, 2);
    assert_eq!(seen, ["one", "theirs"]);

    assert_eq!(
        project.plan_and_apply(&options, |_| Ok(false)).unwrap(),
        None
    );
    assert_eq!(
        fs::read_to_string(dir.path().join("note.txt")).unwrap(),
        "mine"
    );
}

#[test]
fn drift_is_found_explained_and_logged() {
    let (dir, project) = applied();
    let note = Address::parse("note").unwrap();
    fs::remove_file(dir.path().join("note.txt")).unwrap();

    let drift = project.drift(&DriftOptions::default()).unwrap();
    assert_eq!(drift.changed[0].address, note);
    assert_eq!(
        project.why(&PlanOptions::default()).unwrap()[0].action,
        Action::Create
    );

    let state = project.state().unwrap();
    assert!(state.record(&note).unwrap().is_gone());

    project
        .edit_state()
        .prepare_removal(std::slice::from_ref(&note))
        .unwrap()
        .run()
        .unwrap();
    let newest = &state.log(1, |_| true).unwrap().found[0];
    assert_eq!(newest.status(), TransactionStatus::Applied);
    assert_eq!(newest.changes_to(&note).next().unwrap().after_revision, 0);
    assert_eq!(state.records().unwrap().len(), 1);
}

#[test]
fn a_state_is_sealed_and_its_plan_approved() {
    let (dir, project) = applied();
    let (member, _) = project
        .keys()
        .new_identity(Some("admin".to_owned()))
        .unwrap();
    let readers = dir.path().join(READERS_FILE);
    fs::create_dir_all(readers.parent().unwrap()).unwrap();
    fs::write(readers, format!("{} role:admin\n", member.line())).unwrap();
    project
        .keys()
        .prepare(Work::Init, true)
        .unwrap()
        .run()
        .unwrap();

    let project = with_text(&project, "two");
    let id = store(&project);
    let plans = project.stored_plans().unwrap();
    plans.find(&id).unwrap().approve().unwrap();
    assert_eq!(
        plans.list(false).unwrap().found[0].approvals[0].name,
        "admin"
    );

    let applied = project
        .apply(&PlanRef::Stored(id), &ApplyOptions::default())
        .unwrap();
    assert_eq!(applied.saved.unwrap().remaining, Some(0));

    let verification = project.state().unwrap().verify().unwrap();
    assert!(verification.sealed && verification.problems.is_empty());
}
