//! Compares a plan with the preview that a person has approved.
//!
//! The preview was made with the planned outputs of other roots, and the plan with the recorded
//! ones. So the plan may know more, and may do less.

mod limit;

pub use limit::excess;

use crate::decide::same;
use crate::{Action, Change, OutputChange, Plan};
use pravo_model::{Address, Data, Mode};
use std::collections::HashMap;

/// The part of a plan that its preview has not shown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UnpreviewedChange {
    /// The preview covers the plan.
    Nothing,
    /// The plan adds or updates more.
    Changes,
    /// The plan destroys or forgets objects of these resources.
    Losses(Vec<String>),
}

/// Returns what a plan does beyond its preview.
pub fn compare(preview: &Plan, plan: &Plan) -> UnpreviewedChange {
    let shown: HashMap<&Address, &Change> = entries(preview).map(|it| (&it.address, it)).collect();

    let mut losses = Vec::new();
    let mut is_covered = covers_rest(preview, plan);
    for change in entries(plan) {
        let shown = shown.get(&change.address);
        if loses_object(change) && !shown.is_some_and(|it| covers_loss(it, change)) {
            losses.push(plan.address_of(change));
        }

        is_covered &= !is_work(change) || shown.is_some_and(|it| covers_change(it, change));
    }
    is_covered &= plan.drift.iter().all(|it| {
        shown
            .get(&it.address)
            .is_some_and(|old| old.gone == it.gone)
    });

    if !losses.is_empty() {
        UnpreviewedChange::Losses(losses)
    } else if is_covered {
        UnpreviewedChange::Nothing
    } else {
        UnpreviewedChange::Changes
    }
}

/// Returns true if a preview has a change, a move, an import or something that waits. Unlike other
/// plans, it has not written its moves and imports.
pub fn has_work(preview: &Plan) -> bool {
    preview.has_work() || !preview.summary.left.is_empty() || preview.changes.iter().any(is_work)
}

fn is_work(change: &Change) -> bool {
    change.needs_consent() || change.moved_from().is_some() || change.planned_import().is_some()
}

fn entries(plan: &Plan) -> impl Iterator<Item = &Change> {
    plan.changes.iter().chain(&plan.drift)
}

/// Returns true if a change gives up its present object, or a deposed one.
fn loses_object(change: &Change) -> bool {
    change.mode == Mode::Managed && (change.gives_up_object() || !change.extras.deposed.is_empty())
}

fn covers_loss(shown: &Change, change: &Change) -> bool {
    let destroys_now = |it: &Change| it.destroys_object() && !it.extras.keeps_deposed;
    let covers_present = shown.action == change.action
        && has_same_object(shown, change)
        && (destroys_now(shown) || !destroys_now(change));

    let deposed = &change.extras.deposed;
    let covers_deposed = deposed.len() <= shown.extras.deposed.len()
        && deposed.iter().all(|id| shown.extras.deposed.contains(id));

    covers_deposed && (covers_present || !change.gives_up_object())
}

fn covers_change(shown: &Change, change: &Change) -> bool {
    let does_less = matches!(
        (shown.action, change.action),
        (Action::Replace, Action::Update) | (_, Action::NoOp)
    );
    (shown.action == change.action || does_less)
        && has_same_object(shown, change)
        && change
            .lifecycle()
            .iter()
            .all(|it| shown.lifecycle().contains(it))
        && keeps_all_known(shown.after.as_deref(), change.after.as_deref())
}

fn has_same_object(shown: &Change, change: &Change) -> bool {
    let is_same = match (&shown.before, &change.before) {
        (Some(old), Some(new)) => match same::distinctive_id(old) {
            Some(id) => same::distinctive_id(new) == Some(id),
            None => same::may_be_one_object(&change.schema, old, new),
        },
        (old, new) => old == new,
    };
    is_same && shown.type_name == change.type_name
}

/// Returns true if a preview has shown all that a plan does to outputs and policies.
fn covers_rest(preview: &Plan, plan: &Plan) -> bool {
    let is_shown = |(name, output): (&String, &OutputChange)| {
        let shown = preview.outputs.changed.get(name);
        shown.is_some_and(|it| keeps_all_known(it.after.as_ref(), output.after.as_ref()))
    };
    plan.outputs.changed.iter().all(is_shown)
        && plan.policies.iter().all(|it| preview.policies.contains(it))
}

fn keeps_all_known(shown: Option<&Data>, now: Option<&Data>) -> bool {
    keeps_known(shown.unwrap_or(&Data::Null), now.unwrap_or(&Data::Null))
}

/// Returns true if a value has every part that was known when it was shown.
fn keeps_known(shown: &Data, now: &Data) -> bool {
    match (shown, now) {
        (Data::Unknown, _) => true,
        (Data::Dynamic(_, inner), _) => keeps_known(inner, now),
        (_, Data::Dynamic(_, inner)) => keeps_known(shown, inner),
        (Data::Map(old), Data::Map(new)) => {
            old.keys().eq(new.keys())
                && old
                    .values()
                    .zip(new.values())
                    .all(|(a, b)| keeps_known(a, b))
        }
        (Data::List(old), Data::List(new)) if old.len() == new.len() => {
            // The elements of a set may come in another order once they are known.
            let is_anywhere = |item: &Data| new.iter().any(|other| keeps_known(item, other));
            old.iter().zip(new).all(|(a, b)| keeps_known(a, b))
                || !shown.is_wholly_known() && old.iter().all(is_anywhere)
        }
        _ => shown == now,
    }
}
