//! Reads the outputs of a state as the values that a plan compares.

use crate::run::RunError;
use pravo_model::{Output, Outputs, json};
use pravo_plan::OutputValue;
use std::collections::BTreeMap;

/// Returns the recorded outputs as plain data.
pub(crate) fn recorded_outputs(
    outputs: Option<&Outputs>,
) -> Result<BTreeMap<String, OutputValue>, RunError> {
    let all = outputs.map(|it| &it.0).into_iter().flatten();
    all.map(|(name, output)| Ok((name.clone(), recorded_output(name, output)?)))
        .collect()
}

/// Returns one of them.
pub(crate) fn recorded_output(name: &str, output: &Output) -> Result<OutputValue, RunError> {
    let value = json::from_plain(&output.value)
        .map_err(|problem| RunError::failed(format!("the recorded output {name}: {problem}")))?;
    Ok(OutputValue {
        value,
        sensitive: output.sensitive,
        kind: output.kind.clone(),
    })
}
