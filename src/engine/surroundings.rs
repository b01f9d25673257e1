//! Reads the facts that a plan leaves out because it does not change them: the other resources,
//! the other outputs and the references in the specification. Terraform's JSON has all of them.

use crate::context::Context;
use crate::error::Error;
use crate::eval::fill;
use crate::project::Project;
use crate::schemas::Schemas;
use crate::terraform::recorded;
use crate::terraform::take_over::{Access, Opened};
use pravo_actors::marked_paths;
use pravo_plan::Plan;
use pravo_render::terraform::{Surroundings, Unchanged};
use pravo_spec::{Language, Specification};
use pravo_state::path::Reference;
use pravo_state::{Address, AttributePath, Record, json, sensitive};
use pravo_store::State;
use std::collections::{HashMap, HashSet};

/// Reads the surroundings of a plan. It warns of each part that can't be read, and leaves it empty.
pub(crate) fn surroundings(project: &Project, plan: &Plan) -> Surroundings {
    let project = project.with_options(|options| {
        options.tags.clone_from(&plan.header.tags);
        options.inject_vars = plan.header.inject_vars;
    });
    let (context, mut found) = (&Context::begin(&project), Surroundings::default());
    let warn = |what: &str, error: Error| {
        let text = format!("the document lacks {what}, so other tools may miss something");
        context.warn_of_errors(&text, error.diagnostics());
    };
    match read_state(context, plan, &mut found) {
        Ok(state) => match references(context, plan, &state) {
            Ok(references) => found.references = references,
            Err(error) => warn("the references between attributes", error),
        },
        Err(error) => warn("the unchanged resources and the references", error),
    }
    found
}

fn read_state(context: &Context, plan: &Plan, found: &mut Surroundings) -> Result<State, Error> {
    let Opened {
        state,
        is_temporary,
        ..
    } = context.open_root(&context.settings()?, Access::Look, None)?;
    let is_first_plan = is_temporary || state.meta().is_none() && plan.summary.skipped == 0;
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
        Schemas::new(&context.root),
    );
    for stored in context.wait(state.records())?.values() {
        if !stored.gone && !changed.contains(&stored.addr) {
            found.unchanged.push(unchanged(stored, &mut schemas)?);
        }
    }
    found.outputs = context.wait(state.outputs())?.unwrap_or_default();
    Ok(state)
}

fn unchanged(record: &Record, schemas: &mut Schemas) -> Result<Unchanged, String> {
    let schema = schemas.of(
        &record.origin.provider,
        record.mode,
        &record.origin.type_name,
    );
    let typed = schema.and_then(|schema| {
        let value = record.attributes.data(&schema.block.implied_type()).ok()?;
        let mut paths = sensitive(&schema.block, &value);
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
    })
}

fn references(
    context: &Context,
    plan: &Plan,
    state: &State,
) -> Result<HashMap<Address, Vec<Reference>>, Error> {
    if plan.is_destroy() {
        return Ok(HashMap::new());
    }
    if context.is_terraform {
        return Ok(all_references(recorded::evaluate(context, state)?.as_mut()));
    }

    let specification = Specification::load(&context.load_options())?;
    if specification.fingerprint() != plan.header.fingerprint {
        return Err(Error::stale(
            "the specification has changed since the plan was made",
        ));
    }
    let (mut specification, _) = fill(context, specification, state)?;
    Ok(all_references(&mut specification))
}

fn all_references(specification: &mut dyn Language) -> HashMap<Address, Vec<Reference>> {
    let nodes = specification.declarations().nodes;
    let of_node = |address: &Address| (address.clone(), specification.references(address));
    nodes
        .iter()
        .map(|node| &node.address)
        .map(of_node)
        .collect()
}
