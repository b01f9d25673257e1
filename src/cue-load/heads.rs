//! Reads the package clauses and imports of a directory's files, even if they do not load.

use crate::disk::Disk;
use crate::file::{self, Source};
use crate::instance::Set;
use crate::module;
use crate::path;
use pravo_cue::eval::Evaluator;
use pravo_cue::syntax::literal::unquote_string;
use pravo_model::InputFiles;
use pravo_model::encoding::decode;
use std::collections::HashMap;
use std::io;
use std::path::{Path, PathBuf};
use std::rc::Rc;

/// The head of a file of the language.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Head {
    /// Its name in the directory.
    pub name: String,
    /// Its bytes.
    pub bytes: Vec<u8>,
    /// The package clause; nothing also for `_`.
    pub package: Option<String>,
    /// The paths it imports, as far as it can be read.
    pub imports: Vec<String>,
    /// True if it has syntax errors or invalid UTF-8.
    pub broken: bool,
}

impl Head {
    /// Returns true if the file can be part of a package. Names that begin with `.` or `_`, and
    /// test and tool files, can't.
    pub fn takes_part(&self) -> bool {
        let name = &self.name;
        !name.starts_with(['.', '_'])
            && !name.ends_with("_test.cue")
            && !name.ends_with("_tool.cue")
    }
}

/// Returns the heads of all files of the language in a directory, sorted by name; none if it cannot
/// be read. Files that cannot be read are left out: loading says why.
pub fn heads(disk: &Disk, dir: &Path) -> Vec<Head> {
    read_heads(disk, dir, &HashMap::new(), |text| text)
}

/// Like [`heads`], but parses each file only up to its first field.
pub(crate) fn preambles(disk: &Disk, dir: &Path) -> Vec<Head> {
    read_heads(disk, dir, &HashMap::new(), preamble)
}

fn preamble(text: &str) -> &str {
    // Before the first field, a colon can stand only in an import path, a comment or an attribute.
    let is_field = |line: &str| {
        line.split(['"', '/', '@', ')'])
            .next()
            .is_some_and(|it| it.contains(':'))
    };
    let lines = text
        .split_inclusive('\n')
        .take_while(|line| !is_field(line));
    &text[..lines.map(str::len).sum()]
}

impl Set {
    /// Like [`heads`], without parsing the files again that this set has loaded.
    pub fn heads(&self, dir: &Path) -> Vec<Head> {
        read_heads(&self.disk, dir, &self.sources, |text| text)
    }
}

fn read_heads(
    disk: &Disk,
    dir: &Path,
    parsed: &HashMap<String, Rc<Source>>,
    part: fn(&str) -> &str,
) -> Vec<Head> {
    let mut ev = Evaluator::new(std::sync::Arc::new(pravo_cue::builtin::StandardLibrary));
    let names = disk.files(dir).unwrap_or_default().known;
    let dir = path::clean(&dir.to_string_lossy());
    let head = |name: String| {
        let path = path::join(&dir, &name);
        let bytes = disk.bytes(&path).ok()?;
        let decoded = decode(&bytes);
        let text = part(&decoded.text).replace("\r\n", "\n");
        // The package clause and imports of such a file may be wrong.
        let garbled = decoded.bad.is_some() || text.contains('\r');
        let source = match parsed.get(&path) {
            Some(source) => Rc::clone(source),
            None => Rc::new(file::parse(&mut ev, &path, text, &module::newest()).ok()?),
        };
        let imports = source.tree.imports();
        let imports = imports.filter_map(|(_, s)| unquote_string(source.tree.text(s.path)).ok());
        Some(Head {
            name,
            bytes,
            package: source.package.clone(),
            imports: imports.collect(),
            broken: garbled || !source.errors.is_empty(),
        })
    };
    let names = names.into_iter().filter(|name| name.ends_with(".cue"));
    names.filter_map(head).collect()
}

/// Returns the root of the module that a directory belongs to: the nearest directory around it, or
/// itself, with a `cue.mod`.
pub fn module_root(disk: &Disk, dir: &Path) -> Option<PathBuf> {
    let mut directories = dir.ancestors();
    let root = directories.find(|directory| disk.kind(directory.join("cue.mod")).is_some());
    root.map(Path::to_owned)
}

/// Endings that editors and Windows put behind the name of a text.
const ADDED: [&str; 4] = [".txt", ".text", ".rtf", ".md"];

/// Returns the files whose names almost end in `.cue`. Nothing reads them.
///
/// # Errors
/// Fails if the directory can't be read.
pub fn misnamed(files: &InputFiles, directory: &Path) -> io::Result<Vec<String>> {
    let mut names = Disk::new(files).files(directory)?.known;
    names.retain(|name| is_misnamed(name));
    Ok(names)
}

/// Returns true for a name such as `B.CUE` or `b.cue.txt`.
pub fn is_misnamed(name: &str) -> bool {
    let lower = name.to_lowercase();
    let trimmed = lower.trim_end();
    let added = ADDED.iter().find_map(|added| trimmed.strip_suffix(added));
    let hidden = name.starts_with(['.', '_']);
    !hidden && !name.ends_with(".cue") && added.unwrap_or(trimmed).ends_with(".cue")
}

#[cfg(test)]
mod tests {
    //! Tests which file names are reported.

    use super::is_misnamed;

    #[test]
    fn only_names_that_look_like_sources_are_told() {
        for name in [
            "B.CUE",
            "b.Cue",
            "b.cue.txt",
            "b.cue.TXT",
            "b.cue ",
            "B.CUE.txt",
        ] {
            assert!(is_misnamed(name), "{name}");
        }
        for name in [
            "b.cue",
            "b.txt",
            "b.cue.bak",
            "b.cue~",
            ".b.cue.txt",
            "_b.CUE",
            "cue",
        ] {
            assert!(!is_misnamed(name), "{name}");
        }
    }
}
