//! The file of a root or a suite: command lines, files and recorded answers.

use crate::{answers, data_path};
use pravo_archive::Archive;
use serde_json::Value;
use std::fs;
use std::path::PathBuf;

const ANSWERS: &str = "answers.json";

#[derive(Clone)]
pub(crate) struct Case {
    path: PathBuf,
    archive: Archive,
}

impl Case {
    pub(crate) fn all(directory: &str) -> Vec<Self> {
        let entries = fs::read_dir(data_path(directory)).unwrap();
        let mut paths = Vec::from_iter(entries.map(|it| it.unwrap().path()));
        paths.sort();

        let read = |path| Self {
            archive: Archive::read(&path),
            path,
        };
        paths.into_iter().map(read).collect()
    }

    pub(crate) fn name(&self) -> &str {
        self.path.file_stem().unwrap().to_str().unwrap()
    }

    /// Returns true if the case uses a provider that is not bundled.
    pub(crate) fn needs_mirror(&self) -> bool {
        self.lines("needs").next().is_some()
    }

    /// Returns the name of the program whose answers are recorded.
    pub(crate) fn peer(&self) -> &str {
        self.lines("only").next().unwrap_or("tofu")
    }

    /// Returns the rest of each line of the head that begins with a keyword.
    fn lines<'a>(&'a self, keyword: &'a str) -> impl Iterator<Item = &'a str> {
        self.archive.comment.lines().filter_map(move |line| {
            let (first, rest) = line.split_once(' ').unwrap_or((line, ""));
            (first == keyword).then_some(rest)
        })
    }

    /// Returns the steps of a keyword, which may have these options.
    pub(crate) fn steps(&self, keyword: &str, options: &[&str]) -> Vec<Step> {
        let mut steps = Vec::new();
        for (line, number) in self.lines(keyword).zip(1..) {
            let mut step = Step {
                number,
                name: format!("{keyword} {number}"),
                ..Step::default()
            };

            for word in shlex::split(line).unwrap() {
                let (name, value) = word.split_once('=').unwrap_or((&word, ""));
                if word.starts_with('-') || !step.flags.is_empty() {
                    step.flags.push(word);
                } else if name.starts_with("TF_VAR_") {
                    step.environment.push((name.to_owned(), value.to_owned()));
                } else {
                    assert!(options.contains(&name), "there is no option {name}");
                    step.options.push((name.to_owned(), value.to_owned()));
                }
            }
            steps.push(step);
        }

        assert!(!steps.is_empty(), "no line begins with {keyword}");
        steps
    }

    /// Returns the title and the text of each file.
    pub(crate) fn files(&self) -> impl Iterator<Item = &(String, String)> {
        self.archive.sections.iter().filter(|it| it.0 != ANSWERS)
    }

    pub(crate) fn answers(&self) -> Value {
        let section = self.archive.sections.iter().find(|it| it.0 == ANSWERS);
        let (_, text) = section.expect("the case has no answers; record them");
        serde_json::from_str(text).unwrap()
    }

    pub(crate) fn save_answers(&self, answers: &Value) {
        let title = format!("-- {ANSWERS} --\n");
        let text = fs::read_to_string(&self.path).unwrap();
        let before = text.split(&title).next().unwrap();

        let answers = answers::layout(answers, 3);
        fs::write(&self.path, format!("{before}{title}{answers}\n")).unwrap();
    }
}

/// A line `step …` or `test …`.
#[derive(Default)]
pub(crate) struct Step {
    pub(crate) number: usize,
    /// The key of its answer.
    pub(crate) name: String,
    pub(crate) flags: Vec<String>,
    pub(crate) environment: Vec<(String, String)>,
    options: Vec<(String, String)>,
}

impl Step {
    pub(crate) fn has(&self, option: &str) -> bool {
        self.values(option).next().is_some()
    }

    pub(crate) fn values<'a>(&'a self, option: &'a str) -> impl Iterator<Item = &'a str> {
        let given = self.options.iter().filter(move |(name, _)| name == option);
        given.map(|(_, value)| value.as_str())
    }

    /// Checks the options about what is printed, wherever its lines are wrapped.
    pub(crate) fn check_printed(&self, printed: &str) {
        let name = &self.name;
        let unwrapped = Vec::from_iter(printed.split_whitespace()).join(" ");

        for text in self.values("says") {
            assert!(
                unwrapped.contains(text),
                "{name} lacks {text:?}:\n{printed}"
            );
        }
        for text in self.values("hides").chain(self.values("forgets")) {
            assert!(!unwrapped.contains(text), "{name} prints {text:?}");
        }
    }
}
