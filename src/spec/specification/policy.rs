//! Takes the rules out of a specification, each as CUE that stands alone.

mod judge;

pub use judge::{Judgement, judge};

use super::build::{has_value, text_of, vertex};
use super::{LoadOptions, Specification};
use crate::SpecErrors;
use crate::discover::{Found, Kind};
use crate::graph::Graph;
use crate::view::View;
use pravo_cue::eval::label::Label;
use pravo_cue::print::{Profile, print_open};
use pravo_cue::syntax::format::Style;
use pravo_load::{Disk, decode};
use pravo_state::policy::{Rule, Rules};
use std::path::Path;

pub(super) fn declared(
    view: &mut View,
    found: &[Found],
    graph: &mut Graph<Label>,
) -> Result<Rules, SpecErrors> {
    let mut rules = Rules::new();
    for thing in found.iter().filter(|thing| thing.kind == Kind::Policy) {
        let wrong = |problem: &str| {
            SpecErrors::at(
                format!("{}.rule: {problem}", thing.address),
                thing.position.as_ref(),
            )
        };
        let valued: Vec<&Found> = found.iter().filter(|thing| has_value(thing.kind)).collect();
        let mut read = graph
            .sources(&thing.path, view)
            .into_iter()
            .filter_map(|hit| valued.get(hit.node));
        if let Some(other) = read.find(|other| other.kind != Kind::UnreadOutputs) {
            return Err(wrong(&format!(
                "it reads {}, {}; a rule has to be known before a plan",
                other.address,
                other.kind.words()
            )));
        }
        let v = vertex(view, thing)?;
        let rule = view
            .composite(v)
            .and_then(|inner| view.named(inner, "rule"));
        let rule = rule.ok_or_else(|| wrong("field is required but not present"))?;
        let profile = Profile {
            inline: true,
            contained: true,
            docs: false,
            attributes: false,
            ..Profile::def(view.ev.package_id(view.package))
        };
        let style = Style {
            simplify: true,
            spaces: false,
        };
        // `#Policy` closes the rule, and plans have more fields than it names.
        let source =
            print_open(&mut view.ev, rule, &profile, style).map_err(|error| view.errors(error))?;
        let source = source.trim().to_owned();
        judge::check(&source).map_err(|problem| wrong(&problem))?;
        let description = text_of(view, v, &["description"]).unwrap_or_default();
        rules.insert(
            thing.address.clone(),
            Rule {
                description,
                source,
            },
        );
    }
    Ok(rules)
}

/// Loads the policies of a file, or of the package in a directory. The path is absolute.
///
/// # Errors
/// Fails if it can't be read or evaluated, or declares no policy.
pub fn load_rules(path: &Path, options: LoadOptions) -> Result<Rules, SpecErrors> {
    let (root, disk) = match (path.parent(), path.file_name()) {
        (Some(folder), Some(name)) if !path.is_dir() => {
            let bytes = std::fs::read(path)
                .map_err(|error| SpecErrors::outside(format!("cannot be read: {error}"), None))?;
            let decoded = decode(&bytes);
            let is_ready = decoded.bad.is_some()
                || decoded
                    .text
                    .lines()
                    .any(|line| line.starts_with("package "));
            let bytes = if is_ready {
                bytes
            } else {
                format!("package policy, {}", decoded.text).into()
            };
            // A name that begins with `_` keeps the file out of the root's own package.
            let name = name
                .to_string_lossy()
                .trim_start_matches(['_', '.'])
                .to_owned();
            (
                folder.to_owned(),
                Disk::with_files([(folder.to_owned(), [(name, bytes)].into())].into()),
            )
        }
        _ => (path.to_owned(), Disk::default()),
    };
    let loaded = Specification::load_from(
        &disk,
        &LoadOptions {
            root,
            tags: Vec::new(),
            ..options
        },
    )?;
    match loaded.rules.is_empty() {
        true => Err(SpecErrors::one(
            "declares no policy; want a field such as name: pravo.#Policy & {rule: …}",
        )),
        false => Ok(loaded.rules),
    }
}
