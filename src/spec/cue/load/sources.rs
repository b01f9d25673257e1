//! Reads `$settings.modules` before the packages of those modules exist.

use super::versions::{evaluate_early, placeholders};
use crate::cue::generate::module_of_import;
use crate::cue::modules::Source;
use crate::cue::specification::text_of;
use crate::cue::view::{Shape, View};
use crate::settings::LoadScope;
use crate::{LoadOptions, SpecErrors};
use pravo_cue::eval::vertex::VId;
use pravo_terraform::RemoteModule;

pub(crate) fn module_sources(options: &LoadOptions) -> Result<Vec<Source>, SpecErrors> {
    let imports = options.imports(&options.disk());
    let is_needed = imports.iter().any(|path| module_of_import(path).is_some());
    let mut view = match settings(options) {
        Ok(view) => view,
        Err(errors) if is_needed => return Err(errors),
        // The load of the whole specification reports them.
        Err(_) => return Ok(Vec::new()),
    };

    let path = ["$settings", "modules"].map(|name| view.ev.string_label(name));
    let Some(all) = view.vertex(&path).filter(|_| view.exists(&path)) else {
        return Ok(Vec::new());
    };
    view.check(all)?;
    if !matches!(view.shape(all), Shape::Struct(_)) {
        return Err(SpecErrors::at(
            "$settings.modules: want {NAME: source: SOURCE}",
            view.position(all).as_ref(),
        ));
    }
    view.children(all)
        .into_iter()
        .map(|entry| source(&mut view, entry))
        .collect()
}

fn settings(options: &LoadOptions) -> Result<View, SpecErrors> {
    let (disk, options) = LoadScope::Settings.cut_out(options)?;
    match evaluate_early(&disk, &options, &placeholders(&options))? {
        Some((view, _)) => Ok(view),
        None => Err(SpecErrors::one(
            "$settings takes too long to evaluate; write it as a field of its own that reads no resource",
        )),
    }
}

fn source(view: &mut View, entry: VId) -> Result<Source, SpecErrors> {
    let name = view.name(entry).to_owned();
    let position = view.position(entry);
    let label = view.text(&[view.ev.label(entry)]);
    let wrong = |problem: &str| {
        SpecErrors::at(
            format!("$settings.modules.{label}{problem}"),
            position.as_ref(),
        )
    };

    let is_allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '-');
    if !name.starts_with(|c: char| c.is_ascii_alphabetic()) || !name.chars().all(is_allowed) {
        return Err(wrong(
            ": a name begins with a letter, and goes on with letters, digits, _ and -",
        ));
    }
    for field in view.children(entry) {
        let label = view.name(field);
        if !["source", "version"].contains(&label) {
            return Err(wrong(&format!(
                " has no field {label:?}; want source and version"
            )));
        }
        if !matches!(view.shape(field), Shape::String(_)) {
            return Err(wrong(&format!(
                ".{label}: want a string that is known before anything is installed"
            )));
        }
    }

    let module = RemoteModule {
        source: text_of(view, entry, &["source"])
            .ok_or_else(|| wrong(": want {source: SOURCE}"))?,
        version: text_of(view, entry, &["version"]),
        key: name,
    };
    Ok(Source { module, position })
}
