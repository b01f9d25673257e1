//! Finds the versions that a specification asks of its providers before any of them is installed.
//!
//! The specification is evaluated with a placeholder for each provider's package. Resources are
//! errors then, as their types are missing, but `$version` gets its value in whatever way it is
//! written.

use super::{package_with, provider_imports};
use crate::cue::discover::{Kind, KindStruct, discover_despite_errors};
use crate::cue::explain::Invocation;
use crate::cue::functions::package::Builtins;
use crate::cue::generate::{built_in_packages, module_import, module_of_import, package_name};
use crate::cue::specification::{Answers, text_of};
use crate::cue::view::View;
use crate::settings::LoadScope;
use crate::{LoadOptions, SpecErrors};
use pravo_cue::eval::Evaluator;
use pravo_cue::eval::error::ErrId;
use pravo_cue::eval::limit::Limits;
use pravo_cue_load::{Disk, Generated, heads};
use pravo_model::Address;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The maximum number of steps of one evaluation, about a fifth of a second. Resources that refer
/// to each other pass their errors on, which can cost far more than a specification without errors.
const MAX_STEPS: u64 = 2_000_000;

/// The version constraints of a specification's providers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Versions {
    /// The constraints by source. Those of several instances are joined.
    pub constraints: BTreeMap<String, String>,
    /// The instances whose `$version` has no value.
    pub undecided: Vec<Address>,
}

/// Evaluates the `$version` of each provider instance, whatever is wrong with the rest.
///
/// # Errors
/// Fails if the files ask for a version and the instances can't be read.
pub fn provider_versions(options: &LoadOptions) -> Result<Versions, SpecErrors> {
    let generated = placeholders(options);
    if let Ok(Some(versions)) = evaluate(&options.disk(), options, &generated) {
        return Ok(versions);
    }
    let part = LoadScope::Providers.cut_out(options);
    let read = part.and_then(|(disk, options)| evaluate(&disk, &options, &generated));
    // If even that is too much work, the load with the real packages checks the versions.
    let read = read.map(Option::unwrap_or_default);
    read.or_else(|errors| {
        let files = heads(&options.disk(), &options.root);
        let mut texts = files
            .iter()
            .map(|file| String::from_utf8_lossy(&file.bytes));
        if texts.any(|text| text.contains("$version")) {
            return Err(errors);
        }
        Ok(Versions::default())
    })
}

/// Returns a package for each imported provider and module, which takes any configuration.
pub(super) fn placeholders(options: &LoadOptions) -> Generated {
    let mut given = built_in_packages();
    for (source, import) in provider_imports(options) {
        let path = import.split([':', '@']).next().unwrap_or_default();
        let package = package_name(source.rsplit('/').next().unwrap_or_default());
        let text = format!(
            "package {package}\n#source: \"{source}\"\n\
             #Provider: {{$kind: \"provider\", $source: #source, $version?: string, ...}}\n"
        );
        given.push((path.to_owned().into(), text.into()));
    }
    for import in options.imports(&options.disk()) {
        if let Some(name) = module_of_import(&import) {
            let text = format!("package {}\n#Module: {{...}}\n", package_name(name));
            given.push((module_import(name).into(), text.into()));
        }
    }
    Generated {
        given,
        member_of: None,
    }
}

/// Returns `None` if the evaluation takes more than [`MAX_STEPS`].
fn evaluate(
    disk: &Disk,
    options: &LoadOptions,
    generated: &Generated,
) -> Result<Option<Versions>, SpecErrors> {
    let Some((mut view, found)) = evaluate_early(disk, options, generated)? else {
        return Ok(None);
    };
    let mut versions = Versions::default();
    for instance in found.iter().filter(|found| found.kind == Kind::Provider) {
        versions.add(&mut view, instance);
    }
    Ok(Some(versions))
}

/// Evaluates a package with placeholders and the environment, in at most [`MAX_STEPS`] steps.
pub(super) fn evaluate_early(
    disk: &Disk,
    options: &LoadOptions,
    generated: &Generated,
) -> Result<Option<(View, Vec<KindStruct>)>, SpecErrors> {
    let mut ev = Evaluator::new(Arc::new(Builtins));
    ev.set_limits(Limits {
        steps: MAX_STEPS,
        ..Limits::default()
    });
    let (package, _) = package_with(&mut ev, disk, options, generated)?;
    let mut view = View::new(ev, package, Invocation::of(options));
    view.expect_answers();
    let mut answers = Answers::default();
    // Errors are reported by the load that has the real packages.
    loop {
        let _ = view.evaluate();
        if view.ev.over_limit() != ErrId::default() {
            return Ok(None);
        }
        let found = discover_despite_errors(&mut view).0.found;
        let mut is_filled = false;
        for variable in found.chunks(1) {
            let filled = options.environment.fill(&mut view, variable, &mut answers);
            is_filled |= filled.unwrap_or(false);
        }
        if !is_filled {
            return Ok(Some((view, found)));
        }
    }
}

impl Versions {
    fn add(&mut self, view: &mut View, instance: &KindStruct) -> Option<()> {
        let v = view.composite(view.vertex(&instance.path)?)?;
        view.named(v, "$version")?;
        let Some(version) = text_of(view, v, &["$version"]) else {
            self.undecided.push(instance.address.clone());
            return None;
        };
        let source = text_of(view, v, &["$source"])?;
        let asked = self.constraints.entry(source).or_default();
        if !asked.is_empty() {
            asked.push_str(", ");
        }
        asked.push_str(&version);
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use super::provider_versions;
    use crate::LoadOptions;

    #[test]
    fn a_long_chain_of_resources_does_not_hide_a_version() {
        let text = r#"package site
import ("list", "pravo.dev/providers/hashicorp/random")
$random: random.#Provider & {$version: "~> 3.0"}
pets: k0: $random.#Resource.random_pet
pets: {for i in list.Range(1, 400, 1) {
    "k\(i)": $random.#Resource.random_pet & {$depends_on: [pets["k\(i-1)"]]}
}}
"#;
        let root = tempfile::tempdir().unwrap();
        std::fs::write(root.path().join("main.cue"), text).unwrap();
        let options = LoadOptions {
            root: root.path().to_owned(),
            ..LoadOptions::default()
        };
        let constraints = provider_versions(&options).unwrap().constraints;
        assert_eq!(Vec::from_iter(constraints.values()), ["~> 3.0"]);
    }
}
