//! Gives the variables of the root their values.

use super::variable::Variable;
use super::{files, unexpected};
use crate::error::Result;
use crate::eval::{Names, evaluate};
use crate::functions::json;
use crate::host::Host;
use crate::source::{Source, Span};
use crate::value::Value;
use pravo_hcl::Item;
use std::collections::{BTreeMap, BTreeSet};

/// The values that are given, each with its place.
type Given = BTreeMap<String, (Value, Span)>;

/// Assigns values from `TF_VAR_NAME`, `terraform.tfvars` and `*.auto.tfvars`. The later one wins.
pub(super) fn assign(
    host: &dyn Host,
    names: &BTreeSet<String>,
    variables: &mut BTreeMap<String, Variable>,
) -> Result<()> {
    let default = names
        .iter()
        .filter(|name| matches!(name.as_str(), "terraform.tfvars" | "terraform.tfvars.json"));
    let automatic = names
        .iter()
        .filter(|name| name.ends_with(".auto.tfvars") || name.ends_with(".auto.tfvars.json"));

    let mut given = Given::new();
    for name in default.chain(automatic) {
        let source = files::read(host, name)?;
        if name.ends_with(".json") {
            given.extend(from_json(&source)?);
        } else {
            given.extend(from_hcl(&source, host)?);
        }
    }

    for (name, variable) in variables {
        let found = match given.remove(name) {
            None => from_environment(name, variable, host)?,
            found => found,
        };
        if let Some((value, span)) = found {
            variable.assign(&value).map_err(|error| error.at(span))?;
        }
    }
    Ok(())
}

fn from_hcl(source: &Source, host: &dyn Host) -> Result<Given> {
    let mut given = Given::new();
    for item in &source.parse(pravo_hcl::parse)?.items {
        let Item::Attribute(attribute) = item else {
            return Err(unexpected(source, item));
        };
        let value = evaluate(&attribute.value, source, Names::Constant, host)?;
        given.insert(
            attribute.name.clone(),
            (value, source.span(&attribute.value.range)),
        );
    }
    Ok(given)
}

fn from_json(source: &Source) -> Result<Given> {
    let span = source.span(&(0..0));
    let document = json::decode(source.text()).map_err(|error| error.at(span.clone()))?;
    let entries = document
        .entries()
        .ok_or_else(|| document.instead_of("an object").at(span.clone()))?;
    Ok(entries
        .iter()
        .map(|(name, value)| (name.clone(), (value.clone(), span.clone())))
        .collect())
}

fn from_environment(
    name: &str,
    variable: &Variable,
    host: &dyn Host,
) -> Result<Option<(Value, Span)>> {
    let name = format!("TF_VAR_{name}");
    let Some(text) = host.variable(&name) else {
        return Ok(None);
    };

    let source = Source::new(&name, &text);
    let value = if variable.takes_plain_text() {
        text.into()
    } else {
        evaluate(
            &source.parse(pravo_hcl::parse_expression)?,
            &source,
            Names::Constant,
            host,
        )?
    };
    Ok(Some((value, source.span(&(0..0)))))
}
