//! Evaluates a folder with the values of its records, for the commands that make no plan.

use crate::context::Context;
use crate::error::Error;
use crate::root::Variables;
use crate::schemas::Schemas;
use crate::surroundings::require_same_text;
use pravo_plan::Plan;
use pravo_render::terraform::{Root, Surroundings};
use pravo_spec::terraform::Folder;
use pravo_spec::{Language, fill_nodes, resolve_containers};
use pravo_state::{Address, AttributePath, Output, Outputs, Record, Type, json};
use pravo_store::{Records, State};
use serde_json::Value;
use std::collections::BTreeMap;

/// Loads a folder and fills in the records. A variable without a value is unknown.
pub(crate) fn evaluate(context: &Context, state: &State) -> Result<Box<dyn Language>, Error> {
    let records = context.wait(state.records())?;
    with_records(context, &records)
}

pub(crate) fn with_records(
    context: &Context,
    records: &Records,
) -> Result<Box<dyn Language>, Error> {
    context.find_dialect()?;

    let mut options = context.load_options();
    options.environment = options.environment.without_outputs();
    let mut own = context.folder_options(Variables::MayBeUnknown)?;
    own.is_lenient = true;
    let folder = Folder::load(&options, &own)?;

    let mut schemas = Schemas::new(context);
    let mut recorded = |address: &Address| {
        let record = records.get(address)?;
        let schema = schemas.of(
            &record.origin.provider,
            record.mode,
            &record.origin.type_name,
        )?;
        Some((schema.clone(), crate::eval::recorded(record, None, schema)?))
    };
    let mut folder = resolve_containers(Box::new(folder), &mut recorded)?;
    fill_nodes(folder.as_mut(), &mut recorded)?;

    for record in records
        .values()
        .filter(|it| !it.extras.sensitive.is_empty())
    {
        let paths = record
            .extras
            .sensitive
            .iter()
            .filter_map(|it| AttributePath::parse(it));
        folder.mark(&record.addr, paths.collect());
    }
    Ok(folder)
}

/// Adds what Terraform's JSON of a plan says about the text of a folder.
pub(super) fn describe(
    context: &Context,
    plan: &Plan,
    state: &State,
    found: &mut Surroundings,
    redact: bool,
) -> Result<(), Error> {
    let mut root = evaluate(context, state)?;
    require_same_text(root.as_ref(), plan)?;

    let planned = plan.outputs.iter().filter_map(|(name, change)| {
        let value = json::to_plain(change.after.as_ref()?).ok()?;
        Some((
            name.clone(),
            Output {
                value,
                sensitive: change.sensitive,
            },
        ))
    });
    found.recorded_types = output_types(root.as_mut(), &found.outputs);
    found.planned_types = output_types(root.as_mut(), &Outputs(planned.collect()));

    fill_planned(root.as_mut(), plan)?;

    if let Some(folder) = root.as_terraform() {
        if !plan.is_destroy() {
            found.checks = folder.evaluation().check_results();
        }
        found.variables = folder.evaluation().configuration().known_values();
        found.root = Root::Folder(folder.evaluation().describe_blocks(redact));
    }
    Ok(())
}

/// Gives the nodes the objects that a plan expects, in place of the recorded ones.
fn fill_planned(root: &mut dyn Language, plan: &Plan) -> Result<(), Error> {
    let Some(evaluation) = root.as_terraform().map(Folder::evaluation) else {
        return Ok(());
    };
    for change in plan.changes.iter().filter(|it| !it.removed) {
        match change.after.as_ref().or(change.before.as_ref()) {
            Some(object) if !change.deferred() => evaluation
                .fill(&change.address, &change.schema, object)
                .map_err(|error| Error::Specification(vec![error]))?,
            _ => evaluation.forget(&change.address),
        }
    }
    Ok(())
}

/// Returns the types that the folder gives its recorded outputs, as far as their values still fit
/// them.
pub(crate) fn output_types(root: &mut dyn Language, outputs: &Outputs) -> BTreeMap<String, Type> {
    let typed = outputs.0.iter().filter_map(|(name, output)| {
        let (_, kind) = root
            .as_terraform()?
            .evaluation()
            .output(&Address::parse(name).ok()?.name())
            .ok()?;
        conforms(&output.value, &kind).then(|| (name.clone(), kind))
    });
    typed.collect()
}

/// Drops the sensitive marks that the configuration of a record's block does not explain.
pub(crate) fn keep_configured_marks(root: &mut dyn Language, records: &mut [Record]) {
    let Some(evaluation) = root.as_terraform().map(Folder::evaluation) else {
        return;
    };
    for record in records
        .iter_mut()
        .filter(|it| !it.extras.sensitive.is_empty())
    {
        if let Some(node) = evaluation.find_node(&record.addr)
            && let Ok(config) = evaluation.config(node)
        {
            record.extras.sensitive.retain(|text| {
                let marked = AttributePath::parse(text).unwrap_or_default();
                config
                    .sensitive_paths()
                    .any(|it| it.0.starts_with(&marked.0) || marked.0.starts_with(&it.0))
            });
        }
    }
}

fn conforms(value: &Value, kind: &Type) -> bool {
    match (value, kind) {
        (Value::Null, _)
        | (Value::Bool(_), Type::Bool)
        | (Value::Number(_), Type::Number)
        | (Value::String(_), Type::String) => true,
        (Value::Array(items), Type::List(element) | Type::Set(element)) => {
            items.iter().all(|it| conforms(it, element))
        }
        (Value::Array(items), Type::Tuple(kinds)) => {
            items.len() == kinds.len()
                && items.iter().zip(kinds).all(|(it, kind)| conforms(it, kind))
        }
        (Value::Object(entries), Type::Map(element)) => {
            entries.values().all(|it| conforms(it, element))
        }
        (Value::Object(entries), Type::Object(kinds, _)) => {
            entries.len() == kinds.len()
                && entries
                    .iter()
                    .all(|(name, it)| kinds.get(name).is_some_and(|kind| conforms(it, kind)))
        }
        _ => false,
    }
}
