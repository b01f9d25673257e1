//! Compares the plan of a job with a plan that was saved for the same commit.
//!
//! Older jobs have done a part of the saved plan since, so the new plan starts from other records.
//! The new plan may give up only objects, and change only attributes, that the saved plan has
//! shown.

use super::{covers_loss, is_work, keeps_all_known, loses_object};
use crate::saved::SavedPlanData;
use crate::{Action, Change, Plan, Reason};
use pravo_model::{Data, Mode};
use std::collections::HashMap;

/// Returns a sentence for each thing that a plan does beyond a saved plan. Policies are left out.
pub fn excess(saved: &SavedPlanData, plan: &Plan) -> Vec<String> {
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
        // A new object may have the ID of the one that it has replaced.
        let [then, now] =
            [&saved.plan, plan].map(|it| it.expects.get(&change.address).map(|it| &it.generation));
        if loses_object(change) && !shown.is_some_and(|it| then == now && covers_loss(it, change)) {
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

/// Returns a reason for which the two plans may differ that is not the work of an older job.
fn other_root(saved: &Plan, plan: &Plan) -> Option<&'static str> {
    let has_other_version = plan.providers.iter().any(|now| {
        let mut then = saved.providers.iter();
        then.any(|it| it.source == now.source && it.version != now.version)
    });

    let imports = saved
        .seen
        .imported_tfstate
        .as_ref()
        .zip(plan.seen.imported_tfstate.as_ref());

    if saved.header.fingerprint != plan.header.fingerprint {
        Some("the configuration changed since the plan was made")
    } else if saved.lineage() != plan.lineage() {
        Some("the state has another lineage")
    } else if imports.is_some_and(|(then, now)| then != now) {
        Some("Terraform's state file changed since the plan was made")
    } else if !plan.stopped.is_subset(&saved.stopped) {
        Some("an apply was cut off since the plan was made")
    } else {
        has_other_version.then_some("a provider has another version")
    }
}

/// Returns true if a change is the one that was shown, or what an older job has left of it.
fn stays_within(shown: &Change, change: &Change) -> bool {
    // If an older job has already made the object, only an update of it may be left.
    let does_less = matches!(
        (shown.action, change.action),
        (
            Action::Create | Action::Replace,
            Action::Create | Action::Update
        ) | (_, Action::NoOp)
    );
    let mut settings = change.reasons.iter().filter(|it| must_be_shown(it));
    let has_same_settings =
        shown.provider == change.provider && settings.all(|it| shown.reasons.contains(it));
    if shown.action != change.action && !does_less || !has_same_settings {
        return false;
    }

    let Some(Data::Map(after)) = change.after.as_deref() else {
        return true;
    };
    let objects =
        [&shown.before, &shown.after, &change.before, &change.after].map(Option::as_deref);
    after.keys().all(|name| {
        let is_of_provider = change
            .schema
            .attribute(name)
            .is_some_and(|it| it.is_only_computed());

        // The values are those before and after the saved plan, and then those of the new plan. A
        // create sets every attribute, also those that the saved replacement showed as unchanged.
        let mut values = objects.map(|it| it?.get(name));
        if change.action == Action::Create {
            values[0] = None;
        }
        is_of_provider || is_shown_as_changed(values)
    })
}

/// Returns true if a change lifts a protection, or reaches its object in another way.
fn must_be_shown(reason: &Reason) -> bool {
    match reason {
        Reason::LifecycleChanged(was, now) => {
            was.prevent_destroy && !now.prevent_destroy || was.forget && !now.forget
        }
        other => *other == Reason::ProviderConfigChanged,
    }
}

/// Compares a value before and after the saved plan with the same before and after the new plan.
fn is_shown_as_changed(values: [Option<&Data>; 4]) -> bool {
    let values = values.map(|value| match value {
        Some(Data::Dynamic(_, inner)) => inner,
        other => other.unwrap_or(&Data::Null),
    });

    match values {
        [.., before, after] if before == after => true,
        // A plan that has shown one new tag does not allow a change of another tag.
        [
            Data::Map(_),
            Data::Map(_),
            Data::Map(before),
            Data::Map(after),
        ] => {
            let mut keys = before.keys().chain(after.keys());
            keys.all(|key| is_shown_as_changed(values.map(|it| it.get(key))))
        }
        // A nested block is mostly a list of one element.
        [Data::List(a), Data::List(b), Data::List(c), Data::List(d)]
            if [a, b, c, d].iter().all(|it| it.len() == 1) =>
        {
            is_shown_as_changed([a, b, c, d].map(|it| it.first()))
        }
        // If the saved plan left a value alone, the new one would undo what somebody has set since.
        [old, promised, _, after] => {
            old != promised && keeps_all_known(Some(promised), Some(after))
        }
    }
}
