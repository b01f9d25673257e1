//! Tests through the console, on a folder in memory.

mod folders;
mod properties;

use crate::{Console, FileKind, Host};
use pravo_state::Time;
use std::collections::BTreeMap;
use std::io;

/// Files by their paths, and environment variables by `$NAME`.
struct Memory(BTreeMap<String, String>);

impl Memory {
    fn new(entries: &[(&str, &str)]) -> Self {
        Self(
            entries
                .iter()
                .map(|(name, text)| (name.to_string(), text.to_string()))
                .collect(),
        )
    }

    /// Returns the answer on one line, or the code and the position of the error.
    fn ask(&self, expression: &str) -> String {
        let console = Console::load(self).map_err(|mut errors| errors.remove(0));
        match console.and_then(|console| console.answer(expression)) {
            Ok(text) => Vec::from_iter(text.split_whitespace()).join(" "),
            Err(error) => format!("{} at {}", error.code().unwrap(), error.position.unwrap()),
        }
    }
}

impl Host for Memory {
    fn root(&self) -> String {
        "/root".to_owned()
    }

    fn start_directory(&self) -> String {
        self.root()
    }

    fn read(&self, path: &str) -> io::Result<Vec<u8>> {
        Ok(self
            .0
            .get(path)
            .ok_or(io::ErrorKind::NotFound)?
            .clone()
            .into())
    }

    fn kind(&self, path: &str) -> io::Result<FileKind> {
        Ok(match (self.0.get(path), self.list(path)?.len()) {
            (Some(_), _) => FileKind::File,
            (None, 0) => FileKind::Absent,
            (None, _) => FileKind::Directory,
        })
    }

    fn list(&self, directory: &str) -> io::Result<Vec<String>> {
        let prefix = format!("{directory}/").replace("./", "");
        let names = self
            .0
            .keys()
            .filter_map(|path| path.strip_prefix(&prefix)?.split('/').next());
        Ok(names.map(str::to_owned).collect())
    }

    fn variable(&self, name: &str) -> Option<String> {
        self.0.get(&format!("${name}")).cloned()
    }

    fn now(&self) -> Time {
        Time::parse("2030-01-02T03:04:05Z").unwrap()
    }

    fn random(&self) -> [u8; 16] {
        [7; 16]
    }
}

/// Each line of `answers.jsonl` has an expression and what OpenTofu 1.11.5 prints for it, or null
/// for an error.
#[test]
fn expressions_have_the_answers_of_opentofu() {
    let host = Memory::new(&[("main.tf", include_str!("tests/main.tf"))]);
    let console = Console::load(&host).unwrap();

    for line in include_str!("tests/answers.jsonl").lines() {
        let (expression, wanted): (String, Option<String>) = serde_json::from_str(line).unwrap();
        assert_eq!(console.answer(&expression).ok(), wanted, "{expression}");
    }
}
