//! `pravo eval`: the value of the specification, with what the state records filled in.

use super::schemas::Schemas;
use crate::args;
use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_actors::{Secrets, marked_paths};
use pravo_spec::{Marked, NodeDecl, Showing, Specification};
use pravo_state::{Address, Data, Record, Schema, json};
use pravo_store::State;
use std::collections::HashMap;
use std::sync::Arc;

/// Runs the command.
pub(super) fn run(context: &Context, arguments: &args::Eval) -> Result<Code, Failure> {
    // An expression can refer to types that the specification does not.
    let mut specification = if arguments.all || !arguments.expressions.is_empty() {
        Specification::load_whole(&context.load_options())?
    } else {
        Specification::load(&context.load_options())?
    };
    if !arguments.expressions.is_empty() {
        specification.keep_states();
    }
    let state = context.open(&specification.settings().state)?;
    let showing = Showing {
        all: arguments.all,
        json: context.global.json,
    };
    let mut marks = HashMap::new();
    let (mut specification, secrets) = fill(context, specification, &state, &mut marks)?;
    let marks = |address: &Address| marks.get(address).cloned();
    let texts = specification.show_marked(&arguments.expressions, showing, &marks);
    let texts = texts.map_err(|errors| secrets.mask_errors(errors))?;
    context.screen.result(&if showing.json && texts.len() > 1 {
        one_document(&texts)?
    } else {
        texts.concat()
    });
    Ok(Code::Done)
}

/// Several JSON texts as one list.
fn one_document(texts: &[String]) -> Result<String, Failure> {
    let values: Result<Vec<serde_json::Value>, _> = texts
        .iter()
        .map(|text| serde_json::from_str(text))
        .collect();
    let values = values.map_err(|error| format!("the values are no JSON: {error}"))?;
    Ok(json::pretty(&values))
}

/// Puts what is recorded at the addresses of the nodes, and tells what their schemas keep secret.
/// Returns the recorded secrets too, which no error may quote, and adds the parts that records mark
/// as sensitive to `marks`.
fn fill(
    context: &Context,
    specification: Specification,
    state: &State,
    marks: &mut HashMap<Address, Marked>,
) -> Result<(Specification, Secrets), Failure> {
    let records = context.wait(state.records())?;
    let mut schemas = Schemas::default();
    let declared = specification.nodes().iter();
    let declared: HashMap<Address, Arc<NodeDecl>> = declared
        .map(|node| (node.address.clone(), node.clone()))
        .collect();
    let mut secrets = Secrets::default();
    let filled = specification.fill_all(&mut |address| {
        let record = &records.get(address)?.value;
        let schema = schemas.of(&record.origin.provider, record.mode, &record.origin.kind)?;
        let data = recorded(record, declared.get(address).map(Arc::as_ref), schema)?;
        secrets.take(&schema.block, &data);
        secrets.take_recorded(record, &data);
        let marked = Marked {
            paths: marked_paths(&schema.block, record, &data).into(),
            is_complete: false,
        };
        marks.insert(address.clone(), marked);
        Some((schema.clone(), data))
    });
    let mut filled = filled.map_err(|errors| secrets.mask_errors(errors))?;
    for node in filled.nodes().to_vec() {
        if let Some(schema) = schemas.of(&node.offered.source, node.mode, &node.offered.kind) {
            filled.know(&node.address, schema);
        }
    }
    Ok((filled, secrets))
}

/// The recorded attributes. A record of another type or schema version says nothing of a node.
fn recorded(record: &Record, node: Option<&NodeDecl>, schema: &Schema) -> Option<Data> {
    let is_its = |node: &NodeDecl| {
        record.origin.kind == node.offered.kind
            && record.mode == node.mode
            && record.origin.provider == node.offered.source
    };
    if !node.is_none_or(is_its) || record.schema_version != schema.version {
        return None;
    }
    record.attributes.data(&schema.block.implied_type()).ok()
}
