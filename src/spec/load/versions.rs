//! Finds the versions that a specification asks of its providers before any of them is installed.
//!
//! The specification is evaluated with a placeholder for each provider's package. Resources are
//! errors then, as their types are missing, but `$version` gets its value in whatever way it is
//! written.

use super::{package_with, provider_imports};
use crate::discover::{Found, Kind, discover_despite_errors};
use crate::generate::{PRAVO_IMPORT, PRAVO_TEXT, package_name};
use crate::settings::Part;
use crate::specification::{Answers, text_of};
use crate::view::View;
use crate::{LoadOptions, SpecErrors};
use pravo_cue::builtin::StandardLibrary;
use pravo_cue::eval::Evaluator;
use pravo_load::{Disk, Generated, heads};
use pravo_state::Address;
use std::collections::BTreeMap;
use std::sync::Arc;

/// What a specification asks of the versions of its providers.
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
    let read = evaluate(&Disk::default(), options, &generated).or_else(|_| {
        let (disk, options) = Part::Providers.cut_out(options)?;
        evaluate(&disk, &options, &generated)
    });
    read.or_else(|errors| {
        let files = heads(&Disk::default(), &options.root);
        let mut texts = files
            .iter()
            .map(|file| String::from_utf8_lossy(&file.bytes));
        if texts.any(|text| text.contains("$version")) {
            return Err(errors);
        }
        Ok(Versions::default())
    })
}

/// Returns a package for each imported provider, whose instances take any configuration.
fn placeholders(options: &LoadOptions) -> Generated {
    let mut given = vec![(PRAVO_IMPORT.into(), PRAVO_TEXT.into())];
    for (source, import) in provider_imports(&options.root) {
        let path = import.split([':', '@']).next().unwrap_or_default();
        let package = package_name(source.rsplit('/').next().unwrap_or_default());
        let text = format!(
            "package {package}\n#source: \"{source}\"\n\
             #Provider: {{$kind: \"provider\", $source: #source, $version?: string, ...}}\n"
        );
        given.push((path.to_owned().into(), text.into()));
    }
    Generated {
        given,
        member_of: None,
    }
}

fn evaluate(
    disk: &Disk,
    options: &LoadOptions,
    generated: &Generated,
) -> Result<Versions, SpecErrors> {
    let mut ev = Evaluator::new(Arc::new(StandardLibrary));
    let (package, _) = package_with(&mut ev, disk, options, generated)?;
    let mut view = View::new(ev, package, options.root.to_string_lossy().into_owned());
    view.expect_answers();
    let mut answers = Answers::default();
    // Errors are reported by the load that has the real packages.
    let found = loop {
        let _ = view.evaluate();
        let found = discover_despite_errors(&mut view).0.found;
        let mut is_filled = false;
        for variable in found.chunks(1) {
            let filled = options.environment.fill(&mut view, variable, &mut answers);
            is_filled |= filled.unwrap_or(false);
        }
        if !is_filled {
            break found;
        }
    };
    let mut versions = Versions::default();
    for instance in found.iter().filter(|found| found.kind == Kind::Provider) {
        versions.add(&mut view, instance);
    }
    Ok(versions)
}

impl Versions {
    fn add(&mut self, view: &mut View, instance: &Found) -> Option<()> {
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
