//! Evaluates a folder with the values of its records, for the commands that make no plan.

use super::Variables;
use crate::context::Context;
use crate::error::Error;
use crate::schemas::Schemas;
use pravo_spec::terraform::Folder;
use pravo_spec::{Language, fill_nodes, resolve_containers};
use pravo_state::{Address, AttributePath, Outputs, Type};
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

    let mut schemas = Schemas::new(&context.root);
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
