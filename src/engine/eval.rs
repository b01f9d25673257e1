//! Evaluates the specification with the recorded values filled in.

use crate::context::Context;
use crate::error::Error;
use crate::project::Project;
use crate::schemas::Schemas;
use pravo_actors::{Secrets, marked_paths};
use pravo_model::{Address, Data, Record, Schema};
use pravo_spec::{NodeDecl, Showing, Specification};
use pravo_store::State;
use std::collections::HashMap;
use std::sync::Arc;

/// The options of [`Project::eval`]. Start from the default and set the fields that you need.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct EvalOptions {
    /// If true, definitions, hidden fields and providers are shown too.
    pub all: bool,
    /// If true, the values are JSON instead of CUE, and have to be concrete.
    pub json: bool,
}

impl Project {
    /// Returns the text of each expression, or of the whole package, without sensitive values.
    ///
    /// # Errors
    /// Fails if the specification or an expression is wrong, or the state can't be read.
    pub fn eval(
        &self,
        expressions: &[String],
        options: &EvalOptions,
    ) -> Result<Vec<String>, Error> {
        let context = &Context::begin(self);
        if context.is_folder() {
            return Err(Error::failed(format!(
                "eval is for CUE; in a Terraform folder, use {}",
                context.command("console")
            )));
        }

        // An expression can refer to types that the specification does not.
        let mut specification = if options.all || !expressions.is_empty() {
            Specification::load_whole(&context.load_options())?
        } else {
            Specification::load(&context.load_options())?
        };
        if !expressions.is_empty() {
            specification.keep_states();
        }
        let state = context.open(&specification.settings().state)?;
        let (mut specification, secrets) = fill(context, specification, &state)?;
        let showing = Showing {
            all: options.all,
            json: options.json,
        };
        let texts = specification.show(expressions, showing);
        Ok(texts.map_err(|errors| secrets.mask_errors(errors))?)
    }
}

/// Fills the recorded values and their schemas into the specification. Returns the recorded
/// secrets, for masking errors.
pub(crate) fn fill(
    context: &Context,
    specification: Specification,
    state: &State,
) -> Result<(Specification, Secrets), Error> {
    let records = context.wait(state.records())?;
    let mut schemas = Schemas::new(context);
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
