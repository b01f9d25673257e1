//! Reads the folders of `folders.txtar`, and writes them out at a size.

use pravo_archive::Archive;
use std::collections::BTreeMap;

const ARCHIVE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/benches/folders/folders.txtar");

/// A Terraform folder whose files have placeholders for its size.
pub struct Folder {
    pub name: String,
    /// The path and the text of each file.
    files: Vec<(String, String)>,
}

impl Folder {
    /// Returns the folders with these names, or all if there are no names.
    pub fn named(names: &[String]) -> Result<Vec<Self>, String> {
        let mut all = BTreeMap::<String, Vec<_>>::new();
        for (path, text) in Archive::read(ARCHIVE).sections {
            let (name, path) = path.split_once('/').ok_or("a file lies in no folder")?;
            let files = all.entry(name.to_owned()).or_default();
            files.push((path.to_owned(), text));
        }

        if let Some(name) = names.iter().find(|it| !all.contains_key(*it)) {
            let known = Vec::from_iter(all.into_keys()).join(", ");
            return Err(format!("unknown folder {name}; want one of {known}"));
        }
        all.retain(|name, _| names.is_empty() || names.contains(name));
        Ok(Vec::from_iter(
            all.into_iter().map(|(name, files)| Self { name, files }),
        ))
    }

    /// Returns the path and the text of each file.
    pub fn files(&self, size: usize) -> impl Iterator<Item = (&str, String)> {
        self.files.iter().map(move |(path, text)| {
            let text = text.replace("SIZE", &size.to_string());
            let lines = text.split_inclusive('\n').map(|line| repeated(line, size));
            (path.as_str(), lines.collect())
        })
    }
}

fn repeated(line: &str, size: usize) -> String {
    if !line.contains("THIS") {
        return line.to_owned();
    }

    let numbered = |number: usize| {
        line.replace("THIS", &number.to_string())
            .replace("LAST", &(number - 1).to_string())
    };
    (1..=size).map(numbered).collect()
}
