//! Looks for imports in the files of a commit, which works where evaluating it does not.
//!
//! A job must not create an object that a skipped commit would have imported. Without this search,
//! every commit that can't be evaluated would block all creates.

use crate::context::Context;
use crate::platform::git::Snapshot;
use pravo_model::InputFiles;
use pravo_terraform::{import_blocks, is_configuration_file};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Returns false if a commit has no import that the checkout lacks. `changed` has the files in
/// which the two differ.
pub(super) fn may_import_more(context: &Context, snapshot: &Snapshot, changed: &[PathBuf]) -> bool {
    if !context.is_folder() {
        let mut files = changed
            .iter()
            .filter(|it| it.extension().is_some_and(|it| it == "cue"));
        return files.any(|it| has_lost_line(snapshot, it, &["$import"]));
    }

    // A module can import too, so each directory counts in which the commit had other blocks.
    let has_imports = |file: &&PathBuf| {
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        is_configuration_file(&name) && snapshot.text_of(file).contains("import {")
    };
    let located = snapshot.located();
    let modules = changed
        .iter()
        .filter(|file| file.parent().is_some_and(|it| located.contains(it)))
        .filter(has_imports)
        .filter_map(|it| it.parent());

    modules.chain([&*context.root]).any(|directory| {
        let own = imports_in(context.files(), directory).unwrap_or_default();
        imports_in(context.files(), &snapshot.locate(directory))
            .is_none_or(|it| !it.is_subset(&own))
    })
}

/// Returns true if a commit has a line with one of these words that the checkout's file lacks.
pub(super) fn has_lost_line(snapshot: &Snapshot, file: &Path, words: &[&str]) -> bool {
    let old = snapshot.text_of(file);
    let new = snapshot.text_in_checkout(file);

    // Two resources may have the same line, so losing one of them shows only in the count.
    let count = |text: &str, line| text.lines().filter(|it| *it == line).count();
    let mut lines = old
        .lines()
        .filter(|line| words.iter().any(|it| line.contains(it)));
    lines.any(|line| count(&new, line) < count(&old, line))
}

/// Returns the `import` blocks of a folder, or `None` if they are not known.
fn imports_in(files: &InputFiles, folder: &Path) -> Option<BTreeSet<String>> {
    let mut found = BTreeSet::new();
    for name in files.names(folder).ok()? {
        if is_configuration_file(&name) {
            let text = pravo_spec::decode(files.read(&folder.join(&name)).ok()?).text;
            found.extend(import_blocks(&name, &text)?.into_iter().map(str::to_owned));
        }
    }
    Some(found)
}
