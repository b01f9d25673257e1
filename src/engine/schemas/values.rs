//! Checks the values of a root, and fills in the recorded ones, by the stored schemas.

use super::Schemas;
use crate::error::Error;
use crate::invocation::Invocation;
use pravo_actors::{Secrets, marked_paths};
use pravo_model::{Address, Data, Diagnostic, Record, Schema};
use pravo_spec::{Language, NodeDecl, SpecErrors, Specification};
use pravo_store::State;
use std::collections::HashMap;
use std::sync::Arc;

/// Evaluates the configuration of every node that has a schema, and every output. Returns the
/// warnings.
///
/// # Errors
/// Fails if a value is wrong, missing or not concrete.
pub(crate) fn check(
    invocation: &Invocation,
    specification: &mut dyn Language,
) -> Result<Vec<Diagnostic>, Error> {
    let mut schemas = Schemas::new(invocation);
    let mut errors = SpecErrors::default();
    let mut warnings = Vec::new();
    let declared = specification.declarations();

    for node in declared.nodes {
        let Some(schema) = schemas.of(
            &node.resource_type.source,
            node.mode,
            &node.resource_type.type_name,
        ) else {
            continue;
        };
        match specification.evaluate_config(&node.address, schema) {
            Ok(config) => {
                warnings.extend(specification.foreign_references(&node.address, &config));
            }
            Err(wrong) => errors.append(wrong),
        }
    }
    for ephemeral in declared.ephemerals {
        if let Some(schema) = schemas.of_ephemeral(&ephemeral.what)
            && let Err(wrong) = specification.evaluate_config(&ephemeral.address, &schema)
        {
            errors.append(wrong);
        }
    }
    for address in declared.outputs.into_iter().map(|output| output.address) {
        match specification.output(address.as_str()) {
            Ok(output) if output.sensitive => {}
            Ok(output) => {
                let fields = Data::Map([("value", output.value)].into_iter().collect());
                warnings.extend(specification.foreign_references(&address, &fields));
            }
            Err(wrong) => errors.append(wrong),
        }
    }
    errors.into_result()?;
    Ok(warnings)
}

/// Fills the recorded values and their schemas into the specification. Returns the recorded
/// secrets, for masking errors.
pub(crate) fn fill(
    invocation: &Invocation,
    specification: Specification,
    state: &State,
) -> Result<(Specification, Secrets), Error> {
    let records = invocation.wait(state.records())?;
    let mut schemas = Schemas::new(invocation);
    let declared = specification.nodes().iter();
    let declared: HashMap<Address, Arc<NodeDecl>> = declared
        .map(|node| (node.address.clone(), node.clone()))
        .collect();
    let mut secrets = Secrets::default();
    let mut marks = HashMap::new();
    let filled = specification.fill_all(&mut |address| {
        let record = &records.get(address)?.value;
        let schema = schemas.of(
            &record.origin.provider,
            record.mode,
            &record.origin.type_name,
        )?;
        let data = recorded(record, declared.get(address).map(Arc::as_ref), schema)?;
        secrets.take(&schema.block, &data);
        secrets.take_recorded(record, &data);
        let marked = marked_paths(&schema.block, record, &data);
        marks.insert(address.clone(), marked);
        Some((schema.clone(), data))
    });
    let mut filled = filled.map_err(|errors| secrets.mask_errors(errors))?;
    for node in filled.nodes().to_vec() {
        if let Some(schema) = schemas.of(
            &node.resource_type.source,
            node.mode,
            &node.resource_type.type_name,
        ) {
            filled.know(&node.address, schema);
        }
    }
    for (address, paths) in marks {
        filled.mark(&address, paths);
    }
    Ok((filled, secrets))
}

/// Returns the recorded attributes, or `None` if the record has another type or schema version.
pub(crate) fn recorded(record: &Record, node: Option<&NodeDecl>, schema: &Schema) -> Option<Data> {
    let is_its = |node: &NodeDecl| {
        record.origin.type_name == node.resource_type.type_name
            && record.mode == node.mode
            && record.origin.provider == node.resource_type.source
    };
    if !node.is_none_or(is_its) || record.schema_version != schema.version {
        return None;
    }
    record.attributes.data(&schema.block.implied_type()).ok()
}
