//! Loads the policies of `--policy`.

use crate::SpecErrors;
use crate::specification::{LoadOptions, Specification};
use pravo_load::{Disk, decode};
use pravo_state::policy::Rules;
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
    let Some(directory) = path.parent().filter(|_| !path.is_dir()) else {
        let place = |inside: &str| shown.join(inside).display().to_string();
        return load(&Disk::default(), path, options).map_err(|errors| located(errors, place));
    };
    let mut bytes = std::fs::read(path)
        .map_err(|error| SpecErrors::outside(format!("cannot be read: {error}"), None))?;
    let decoded = decode(&bytes);
    let is_clause = |line: &str| line.split_whitespace().next() == Some("package");
    let lacks_clause = decoded.bad.is_none() && !decoded.text.lines().any(is_clause);
    if lacks_clause {
        bytes = format!("{CLAUSE}{}", decoded.text).into();
    }
    let files = [(LOADED_AS.to_owned(), bytes)].into();
    let disk = Disk::with_files([(directory.to_owned(), files)].into());
    let place = |inside: &str| {
        let Some(position) = inside.strip_prefix(LOADED_AS) else {
            return shown.with_file_name(inside).display().to_string();
        };
        let column = position.strip_prefix(":1:").filter(|_| lacks_clause);
        match column.and_then(|column| column.parse::<usize>().ok()?.checked_sub(CLAUSE.len())) {
            Some(column) => format!("{}:1:{column}", shown.display()),
            None => format!("{}{position}", shown.display()),
        }
    };
    load(&disk, directory, options).map_err(|errors| located(errors, place))
}

fn load(disk: &Disk, root: &Path, options: LoadOptions) -> Result<Rules, SpecErrors> {
    let options = LoadOptions {
        root: root.to_owned(),
        tags: Vec::new(),
        ..options
    };
    let rules = Specification::load_from(disk, &options)?.rules;
    if rules.is_empty() {
        return Err(SpecErrors::one(
            "declares no policy; want a field such as name: pravo.#Policy & {rule: …}",
        ));
    }
    Ok(rules)
}

/// Rewrites the positions in errors, which are relative to the loaded directory.
fn located(mut errors: SpecErrors, place: impl Fn(&str) -> String) -> SpecErrors {
    for error in &mut errors.0 {
        let lines = error.detail.split('\n').map(|line| {
            let position = line.strip_prefix("    ./");
            position.map_or(line.to_owned(), |inside| format!("    {}", place(inside)))
        });
        error.detail = Vec::from_iter(lines).join("\n");
        // The position names the file as it was loaded, which is not a file of the root.
        error.position = None;
    }
    errors
}
