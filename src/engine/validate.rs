//! Checks a specification without the state.

use crate::context::Context;
use crate::error::Error;
use crate::invocation::plugins::warn_of_missing_configuration;
use crate::kind::Variables;
use crate::project::Project;
use crate::providers::{constraints, installer_for};
use crate::schemas::check;
use pravo_model::policy::Rule;
use pravo_model::{Address, Diagnostic, Event, Severity};
use pravo_spec::{CachedConfig, Counts, Language, Specified};
use std::time::Instant;

pub use pravo_spec::Counts as Declared;

/// The options of [`Project::validate_with_report`].
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct ValidateOptions {
    /// If true, the providers are started and check each configuration too.
    pub ask_providers: bool,
}

/// The findings about a valid specification.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Validation {
    /// The number of declarations of each kind.
    pub declared: Declared,
    /// The warnings, which are also emitted.
    pub warnings: Vec<Diagnostic>,
}

impl Project {
    /// Checks the specification, without reading the state or starting a provider.
    ///
    /// # Errors
    /// Returns [`Error::Specification`] if it is wrong.
    pub fn validate(&self) -> Result<(), Error> {
        self.validate_with_report(&ValidateOptions::default())
            .map(drop)
    }

    /// Like [`Project::validate`], and returns the counts and the warnings.
    ///
    /// # Errors
    /// Returns [`Error::Specification`] if it is wrong.
    pub fn validate_with_report(&self, options: &ValidateOptions) -> Result<Validation, Error> {
        let context = &Context::begin(self);
        let start = Instant::now();
        refuse_unread_files(context)?;
        let specification = &mut *context.load_any(Variables::Ignored)?;
        let declared = specification.declarations();
        let counts = declared.counts;
        let mut warnings = check(context, specification)?;
        warnings.extend(unusable_imports(specification));
        warnings.extend(specification.warnings());
        if declared.is_empty() {
            warnings.extend(context.hidden_folder(Severity::Warning));
        }
        for (address, rule) in &declared.rules {
            warnings.extend(
                rule_warnings(address, rule)
                    .into_iter()
                    .map(Diagnostic::warning),
            );
        }
        warnings.extend(specification.check()?);
        warnings.extend(context.kind.version_warnings(specification));

        let mut errors = Vec::new();
        if options.ask_providers {
            warn_of_missing_configuration(context);
            let installer = installer_for(context, constraints(&declared.providers));
            for diagnostic in installer.validate(specification)? {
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
        Ok(Validation {
            declared: counts,
            warnings,
        })
    }
}

/// Warns of each `$import` that a plan would refuse. It is not an error here, because `$import` has
/// no effect once the resource has a record.
fn unusable_imports(specification: &mut dyn Language) -> Vec<Diagnostic> {
    let nodes = specification
        .declarations()
        .nodes
        .into_iter()
        .filter(|node| node.imports);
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
    let mut specification = context.cached_config()?;
    if let Some(root) = specification.evaluated() {
        for warning in context.kind.version_warnings(root) {
            context.report(warning);
        }
    }
    context.emit(&loaded(&specification.declarations().counts, start));
    Ok(specification)
}

/// Fails if the root has resources, policies or settings in a file that is not read.
pub(crate) fn refuse_unread_files(context: &Context) -> Result<(), Error> {
    let (options, syntax) = (context.load_options(), context.spelling().syntax);
    Ok(pravo_spec::refuse_unread_files(&options, syntax)?)
}

/// Returns a warning for each part of a declared rule that looks like a mistake.
pub(crate) fn rule_warnings(address: &Address, rule: &Rule) -> Vec<String> {
    pravo_spec::rule_mistakes(&rule.source)
        .into_iter()
        .map(|mistake| format!("{address}.rule: {mistake}"))
        .collect()
}
