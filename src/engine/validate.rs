//! Checks a specification without the state.

use crate::context::Context;
use crate::error::Error;
use crate::project::Project;
use crate::providers::{constraints, installer_for, warn_of_missing_configuration};
use crate::run::policies::doubts;
use crate::schemas::Schemas;
use pravo_spec::{CachedConfig, Counts, SpecErrors, Specification};
use pravo_state::{Data, Diagnostic, Event, Severity};
use std::time::Instant;

/// Evaluates the specification. Returns what it declares, and the warnings, which are also emitted.
/// Only `ask_providers` starts plugins.
///
/// # Errors
/// Returns [`Error::Specification`] if it is wrong.
pub fn validate(
    project: &Project,
    ask_providers: bool,
) -> Result<(Counts, Vec<Diagnostic>), Error> {
    let context = &Context::begin(project);
    let start = Instant::now();
    let mut specification = context.load()?;
    let counts = specification.counts();
    let mut warnings = check(context, &mut specification)?;
    warnings.extend(unusable_imports(&mut specification));
    warnings.extend(specification.warnings().cloned());
    for (address, rule) in specification.rules() {
        warnings.extend(doubts(address, rule).into_iter().map(Diagnostic::warning));
    }
    let mut errors = Vec::new();
    if ask_providers {
        warn_of_missing_configuration(context);
        let installer = installer_for(context, constraints(specification.providers()));
        for diagnostic in installer.validate(&context.root, &mut specification)? {
            match diagnostic.severity {
                Severity::Error => errors.push(diagnostic),
                Severity::Warning => warnings.push(diagnostic),
            }
        }
    }
    context.emit(&loaded(&counts, start));
    for warning in &warnings {
        context.report(warning.clone());
    }
    if !errors.is_empty() {
        return Err(Error::Specification(errors));
    }
    Ok((counts, warnings))
}

/// Warns of each `$import` that a plan would refuse. It is not an error here, because `$import` has
/// no effect once the resource has a record.
fn unusable_imports(specification: &mut Specification) -> Vec<Diagnostic> {
    let nodes = specification.nodes().iter().filter(|node| node.imports);
    let addresses: Vec<_> = nodes.map(|node| node.address.clone()).collect();
    let errors = addresses
        .iter()
        .filter_map(|address| specification.import(address).err());
    let errors = errors.flat_map(|errors| errors.0);
    let mut warnings = Vec::from_iter(errors.flat_map(|error| error.mistakes().to_vec()));
    for warning in &mut warnings {
        warning.severity = Severity::Warning;
    }
    warnings
}

fn loaded(counts: &Counts, start: Instant) -> Event {
    let counts = [
        ("managed", counts.managed),
        ("data", counts.data),
        ("ephemeral", counts.ephemeral),
        ("calls", counts.calls),
        ("outputs", counts.outputs),
        ("providers", counts.providers),
        ("moves", counts.moves),
        ("imports", counts.imports),
    ];
    Event::PhaseCompleted {
        name: "loaded",
        took: start.elapsed(),
        counts: counts.map(|(name, count)| (name, count as u64)).into(),
    }
}

/// Loads the specification, and emits what was found in it.
///
/// # Errors
/// Fails if it is wrong.
pub(crate) fn load(context: &Context) -> Result<CachedConfig, Error> {
    let start = Instant::now();
    let specification = context.cached_config()?;
    context.emit(&loaded(&specification.counts(), start));
    Ok(specification)
}

/// Evaluates the configuration of every node that has a schema, and every output. Returns the
/// warnings.
///
/// # Errors
/// Fails if a value is wrong, missing or not concrete.
pub(crate) fn check(
    context: &Context,
    specification: &mut Specification,
) -> Result<Vec<Diagnostic>, Error> {
    let mut schemas = Schemas::new(&context.root);
    let mut errors = SpecErrors::default();
    let mut warnings = Vec::new();
    for node in specification.nodes().to_vec() {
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
    for ephemeral in specification.ephemerals().to_vec() {
        if let Some(schema) = schemas.of_ephemeral(&ephemeral.what)
            && let Err(wrong) = specification.evaluate_config(&ephemeral.address, &schema)
        {
            errors.append(wrong);
        }
    }
    let outputs = specification.outputs().iter();
    for address in Vec::from_iter(outputs.map(|output| output.address.clone())) {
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
