//! Finds who wrote each change of a plan that is about to be stored.
//!
//! A job acts for whoever opened or merged a pull request, and its plan may hold the changes of
//! others. So a change belongs to the first actor for whom the job stored it.

use crate::error::Error;
use pravo_model::policy::Role;
use pravo_model::{Address, Mode, hash};
use pravo_plan::{Change, Plan, Reason};
use pravo_seal::Sealed;
use pravo_store::plans::{AuthoredChange, Authors, ListedPlan, Summary};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// Writes the authors of a plan into its summary. `earlier` are the stored plans, newest first.
pub(super) fn assign(
    summary: &mut Summary,
    plan: &Plan,
    mut earlier: Vec<ListedPlan>,
    seal: &Sealed,
) -> Result<(), Error> {
    let key = seal.acting_as(Role::Reader)?.key;
    earlier.retain(|it| {
        seal.author_of(&it.summary)
            .is_ok_and(|author| author.key == key)
    });

    // A plan without `authors` does not say who wrote what.
    let vague = earlier
        .iter()
        .map(|it| &it.summary)
        .filter(|it| it.authors.is_none() && it.overlaps(summary));
    let suspects = BTreeSet::from_iter(vague.flat_map(Summary::actors).cloned());

    let mut authors = Authors {
        changes: changes(plan),
        ..Authors::default()
    };
    for (subject, change) in &mut authors.changes {
        change.by = authors_of(
            change,
            &unapplied(subject, &earlier),
            summary.actor.as_ref(),
        );
        change.by.extend(suspects.iter().cloned());
    }

    // The summary's signature covers these names. So they still count if `authors` is removed.
    let others = authors
        .names()
        .filter(|name| Some(*name) != summary.actor.as_ref());
    summary.coauthors = BTreeSet::from_iter(others.cloned()).into_iter().collect();
    summary.authors = Some(authors).filter(|it| !it.changes.is_empty());
    Ok(())
}

fn authors_of(
    change: &AuthoredChange,
    earlier: &[&AuthoredChange],
    actor: Option<&String>,
) -> BTreeSet<String> {
    if let Some(first) = earlier
        .iter()
        .rfind(|it| it.digest == change.digest && !it.by.is_empty())
    {
        return first.by.clone();
    }

    // A merge can combine edits of one resource, or put an edit onto a newer revision.
    let contained = earlier
        .iter()
        .filter(|it| !it.edits.is_empty() && it.edits.is_subset(&change.edits));
    contained
        .flat_map(|it| &it.by)
        .chain(actor)
        .cloned()
        .collect()
}

/// Returns the stored changes of a subject that no stored plan has applied since, newest first.
fn unapplied<'a>(subject: &str, plans: &'a [ListedPlan]) -> Vec<&'a AuthoredChange> {
    let address = Address::parse(subject).ok();
    let applied_at = |plan: &ListedPlan| {
        let progress = plan.progress.as_ref()?;
        let part = address.as_ref().and_then(|it| progress.applied.get(it));
        part.map(|done| done.at).or(progress.finished)
    };

    let stored = plans
        .iter()
        .filter_map(|plan| Some((plan, plan.summary.authors.as_ref()?.changes.get(subject)?)));
    let applied = Vec::from_iter(
        stored
            .clone()
            .filter_map(|(plan, change)| Some((&change.digest, applied_at(plan)?))),
    );

    stored
        .filter(|(plan, change)| {
            !applied
                .iter()
                .any(|(digest, at)| **digest == change.digest && *at >= plan.summary.created)
        })
        .map(|(_, change)| change)
        .collect()
}

/// Returns the changes that somebody wrote, without their authors.
fn changes(plan: &Plan) -> BTreeMap<String, AuthoredChange> {
    let mut all = BTreeMap::new();
    let mut add = |subject: String, content: Value, edits| {
        all.insert(
            subject,
            AuthoredChange {
                digest: digest(&content),
                edits,
                by: BTreeSet::new(),
            },
        );
    };

    for change in &plan.changes {
        if change.is_shown() && change.reasons != [Reason::DataDiffers] {
            add(
                change.address.to_string(),
                content(plan, change),
                edits(change),
            );
        }
    }
    for (name, change) in &plan.outputs.changed {
        add(format!("output {name}"), json!(change), BTreeSet::new());
    }
    for change in &plan.policies {
        add(
            format!("policy {}", change.addr),
            json!([change.version, change.after]),
            BTreeSet::new(),
        );
    }
    all
}

/// Returns all that tells a change from another one of the same node.
fn content(plan: &Plan, change: &Change) -> Value {
    let address = &change.address;
    json!([
        change.action,
        change.order,
        change.type_name,
        change.provider,
        change.dependencies,
        change.lifecycle(),
        change.moved_from(),
        change.extras.imported,
        change.extras.commands,
        plan.expects.get(address),
        plan.planned_states.get(address).map(|it| &it.config_hash),
        change
            .after
            .as_ref()
            .filter(|_| change.mode == Mode::Managed),
    ])
}

fn edits(change: &Change) -> BTreeSet<String> {
    let Some(after) = &change.after else {
        return BTreeSet::from([digest(&json!(change.action))]);
    };
    let names = change.changed_attributes().into_iter();
    names
        .map(|name| digest(&json!([name, after.get(name)])))
        .collect()
}

fn digest(value: &Value) -> String {
    hash::sha256_hex(value.to_string().as_bytes())[..32].to_owned()
}
