//! Compares the plan of a job with a plan that was saved for the same commit.
//!
//! Older jobs have done a part of the saved plan since, so the new plan starts from other records.
//! The new plan may give up only objects, and set only values, that the saved plan has shown.

use super::{covers_loss, is_work, keeps_all_known, loses_object};
use crate::saved::Saved;
use crate::{Action, Change, Plan};
use pravo_model::{Data, Mode};
use std::collections::HashMap;

/// Returns a sentence for each thing that a plan does beyond a saved plan. Policies are left out.
pub fn excess(saved: &Saved, plan: &Plan) -> Vec<String> {
    if let Some(reason) = other_root(&saved.plan, plan) {
        return vec![reason.to_owned()];
    }

    let shown = HashMap::<_, _>::from_iter(saved.pending().map(|it| (&it.address, it)));
    let mut reasons = Vec::new();
    for change in plan
        .changes
        .iter()
        .filter(|it| it.mode == Mode::Managed && is_work(it))
    {
        let shown = shown.get(&change.address);
        let address = plan.address_of(change);
        if loses_object(change) && !shown.is_some_and(|it| covers_loss(it, change)) {
            reasons.push(format!(
                "it destroys or forgets an object of {address} that was not shown"
            ));
        } else if !shown.is_some_and(|it| stays_within(it, change)) {
            reasons.push(format!("it changes {address} in a way that was not shown"));
        }
    }

    for (name, output) in &plan.outputs.changed {
        let shown = saved.plan.outputs.changed.get(name);
        if !shown.is_some_and(|it| keeps_all_known(it.after.as_ref(), output.after.as_ref())) {
            reasons.push(format!(
                "it changes the output {name} in a way that was not shown"
            ));
        }
    }
    reasons
}

fn other_root(saved: &Plan, plan: &Plan) -> Option<&'static str> {
    let has_other_version = plan.providers.iter().any(|now| {
        let mut then = saved.providers.iter();
        then.any(|it| it.source == now.source && it.version != now.version)
    });

    if saved.header.fingerprint != plan.header.fingerprint {
        Some("the configuration changed since the plan was made")
    } else if saved.header.lineage != plan.header.lineage {
        Some("the state has another lineage")
    } else {
        has_other_version.then_some("a provider has another version")
    }
}

/// Returns true if a change is the one that was shown, or what an older job has left of it.
fn stays_within(shown: &Change, change: &Change) -> bool {
    let does_less = matches!(
        (shown.action, change.action),
        (
            Action::Create | Action::Replace,
            Action::Create | Action::Update
        ) | (_, Action::NoOp)
    );
    if shown.action != change.action && !does_less {
        return false;
    }

    let Some(Data::Map(after)) = change.after.as_deref() else {
        return true;
    };
    after.iter().all(|(name, value)| {
        let [before, promised] = [&change.before, &shown.after].map(|it| it.as_deref()?.get(name));
        let is_of_provider = change
            .schema
            .attribute(name)
            .is_some_and(|it| it.is_only_computed());
        is_of_provider || before == Some(value) || keeps_all_known(promised, Some(value))
    })
}
