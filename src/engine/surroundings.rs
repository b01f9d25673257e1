//! Reads the facts that a plan leaves out because it does not change them: the other resources,
//! the other outputs and the text of the root. Terraform's JSON has all of them.

use crate::context::Context;
use crate::error::Error;
use crate::kind::{OpenedState, StateAccess};
use crate::project::Project;
use crate::schemas::Schemas;
use pravo_actors::marked_paths;
use pravo_model::{Address, AttributePath, Record, json, sensitive};
use pravo_plan::Plan;
use pravo_plan::saved::SavedPlanData;
use pravo_render::terraform_json::{Surroundings, Unchanged};
use pravo_store::{State, moves};
use std::collections::HashSet;

/// Reads the surroundings of a plan. It warns of each part that can't be read, and leaves it empty.
pub(crate) fn surroundings(project: &Project, saved: &SavedPlanData, redact: bool) -> Surroundings {
    let plan = &saved.plan;
    let guard = Context::begin(project);
    let context = &guard.as_planned(saved);
    let warn = |what: &str, error: Error| {
        let text = format!("the document lacks {what}, so other tools may miss something");
        context.warn_of_errors(&text, error.diagnostics());
    };

    let mut found = Surroundings::default();
    match read_state(context, plan, &mut found) {
        Ok(state) => {
            let described = context
                .kind
                .describe(context, plan, &state, &mut found, redact);
            if let Err(error) = described {
                warn("the references between attributes", error);
            }
        }
        Err(error) => warn("the unchanged resources and the references", error),
    }
    found
}

fn read_state(context: &Context, plan: &Plan, found: &mut Surroundings) -> Result<State, Error> {
    let OpenedState {
        state,
        is_temporary,
        ..
    } = context.open_root(&context.settings()?, StateAccess::Show, None)?;
    let is_first_plan = is_temporary
        || plan.take_over.is_some()
        || state.meta().is_none() && plan.summary.skipped == 0;
    if state.lineage() != Some(&plan.header.lineage) && !is_first_plan {
        return Err(Error::stale(format!(
            "the plan was not made for {}",
            state.location()
        )));
    }
    let changes = plan.changes.iter();
    let changed =
        changes.flat_map(|change| change.moved_from().into_iter().chain([&change.address]));
    let (changed, mut schemas) = (
        HashSet::<&Address>::from_iter(changed),
        Schemas::new(context),
    );
    let mut records = context.wait(state.records())?;
    moves::as_planned(&mut records, &plan.carried);
    for stored in records.values() {
        if !stored.gone && !changed.contains(&stored.addr) {
            found.unchanged.push(unchanged(stored, &mut schemas)?);
        }
    }
    found.outputs = context.wait(state.outputs())?.unwrap_or_default();
    Ok(state)
}

/// Returns a record with its value and the paths of its sensitive parts.
pub(crate) fn unchanged(record: &Record, schemas: &mut Schemas) -> Result<Unchanged, Error> {
    let schema = schemas.of(
        &record.origin.provider,
        record.mode,
        &record.origin.type_name,
    );
    let kind = schema.map(|it| it.block.implied_type());
    let typed = schema.and_then(|schema| {
        let value = record.attributes.data(kind.as_ref()?).ok()?;
        let mut paths = sensitive(&schema.block, &value);
        let declared = schema.block.attributes.iter().filter(|it| it.sensitive);
        paths.extend(declared.map(|it| AttributePath::attribute(&it.name)));
        paths.extend(marked_paths(&schema.block, record, &value));
        Some((value, paths))
    });
    // Without a schema that fits, any attribute may be sensitive.
    let (value, sensitive) = match typed {
        Some(typed) => typed,
        None => {
            let plain = record.attributes.value();
            let names = plain.as_object().into_iter().flat_map(|all| all.keys());
            let value = json::from_plain(&plain);
            let value = value.map_err(|error| format!("the record of {}: {error}", record.addr))?;
            (value, names.map(AttributePath::attribute).collect())
        }
    };
    Ok(Unchanged {
        record: record.clone(),
        value,
        sensitive,
        kind,
    })
}
