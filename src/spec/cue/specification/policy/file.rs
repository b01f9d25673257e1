//! Loads the policies of `--policy`.

use crate::SpecErrors;
use crate::cue::specification::{LoadOptions, Specification};
use pravo_cue_load::{Disk, decode};
use pravo_model::Position;
use pravo_model::policy::Rules;
use std::path::Path;

/// The name that a file is loaded under, as the loader skips many others.
const LOADED_AS: &str = "policy.cue";

/// Put before the first line of a file that has no package clause.
const CLAUSE: &str = "package policy, ";

/// Loads the policies of a file, or of the package in a directory. The path is absolute, and errors
/// call it `shown`.
///
/// # Errors
/// Fails if it can't be read or evaluated, or declares no policy.
pub fn load_rules(path: &Path, shown: &Path, options: LoadOptions) -> Result<Rules, SpecErrors> {
    let options = LoadOptions {
        tags: Vec::new(),
        ..options
    };
    let loaded = if path.is_dir() {
        let place = |old: &Position| in_file(&shown.join(name(old)), old);
        load(&options.disk(), path, options).map_err(|errors| located(errors, place))?
    } else {
        load_file(path, shown, options)?
    };

    if loaded.rules.is_empty() {
        return Err(SpecErrors::one(
            "declares no policy; want a field such as name: pravo.#Policy & {rule: …}",
        ));
    }
    Ok(loaded.rules)
}

/// Loads one file by itself, which needs no package clause. The path is absolute, and errors call
/// it `shown`.
pub(crate) fn load_file(
    path: &Path,
    shown: &Path,
    options: LoadOptions,
) -> Result<Specification, SpecErrors> {
    let directory = path.parent().unwrap_or(path);
    let mut bytes = options
        .files
        .read(path)
        .map_err(|error| SpecErrors::outside(format!("cannot be read: {error}"), None))?;
    let decoded = decode(&bytes);
    let is_clause = |line: &str| line.split_whitespace().next() == Some("package");
    let lacks_clause = decoded.bad.is_none() && !decoded.text.lines().any(is_clause);
    if lacks_clause {
        bytes = format!("{CLAUSE}{}", decoded.text).into();
    }
    let files = [(LOADED_AS.to_owned(), bytes)].into();
    let disk = options
        .disk()
        .with_files([(directory.to_owned(), files)].into());
    let place = |old: &Position| {
        if name(old) != LOADED_AS {
            return in_file(&shown.with_file_name(name(old)), old);
        }
        let mut position = in_file(shown, old);
        if lacks_clause && old.line == 1 {
            position.column = old.column.saturating_sub(CLAUSE.len() as u32).max(1);
        }
        position
    };
    load(&disk, directory, options).map_err(|errors| located(errors, place))
}

fn load(disk: &Disk, root: &Path, options: LoadOptions) -> Result<Specification, SpecErrors> {
    Specification::load_from(
        disk,
        &LoadOptions {
            root: root.to_owned(),
            ..options
        },
    )
}

/// Rewrites the positions in errors, which are relative to the loaded directory.
fn located(mut errors: SpecErrors, place: impl Fn(&Position) -> Position) -> SpecErrors {
    for error in &mut errors.0 {
        error.map_positions(&place);
    }
    errors
}

fn name(position: &Position) -> &str {
    position.file.trim_start_matches("./")
}

fn in_file(file: &Path, position: &Position) -> Position {
    Position {
        file: file.display().to_string().into(),
        ..*position
    }
}
