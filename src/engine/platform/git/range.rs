//! Lists the commits of a branch between two others.

use super::{Git, SOURCES, is_hash};
use std::path::PathBuf;

/// The character before each commit in the output of `git log`.
const SEPARATOR: char = '\u{1}';

/// The commits after one, up to and with another.
pub(crate) struct Range<'a> {
    git: &'a Git,
    revisions: String,
}

/// A commit, and the files in which it differs from the one before it.
pub(crate) struct Step {
    pub(crate) commit: String,
    pub(crate) changed: Vec<PathBuf>,
}

impl<'a> Range<'a> {
    /// Returns `None` unless both are hashes. `git` has to run at the top of the checkout.
    pub(crate) fn new(git: &'a Git, after: &str, last: &str) -> Option<Self> {
        let revisions = format!("{after}..{last}");
        (is_hash(after) && is_hash(last)).then_some(Self { git, revisions })
    }

    /// Returns the commits, the newest first. A merge stands for all that it has merged.
    ///
    /// # Errors
    /// Returns git's complaint.
    pub(crate) fn steps(&self) -> Result<Vec<Step>, String> {
        let format = format!("--format={SEPARATOR}%H");
        let text = self.log(&[&format, "--name-only", "-z"], &[])?;

        let step = |entry: &str| {
            let mut fields = entry.split('\0').map(|it| it.trim_start_matches('\n'));
            let commit = fields.next()?.trim_end().to_owned();
            let names = fields.filter(|name| !name.is_empty());
            let changed = names.map(|name| self.git.directory.join(name)).collect();
            Some(Step { commit, changed })
        };
        Ok(text.split(SEPARATOR).skip(1).filter_map(step).collect())
    }

    /// Returns true if one of the commits adds or removes a line of source with one of these words.
    ///
    /// # Errors
    /// Returns git's complaint.
    pub(crate) fn mentions(&self, words: &[&str]) -> Result<bool, String> {
        let pattern = format!("-G(^|[^[:alnum:]_])({})([^[:alnum:]_]|$)", words.join("|"));
        let files = SOURCES.map(|ending| format!("*{ending}"));
        let files = files.each_ref().map(String::as_str);

        let found = self.log(&["--format=%H", "--no-patch", "-1", &pattern], &files)?;
        Ok(!found.is_empty())
    }

    fn log(&self, options: &[&str], files: &[&str]) -> Result<String, String> {
        let log = [
            "log",
            "--first-parent",
            "-m",
            "--no-renames",
            "--no-show-signature",
        ];
        let end = [self.revisions.as_str(), "--"];
        self.git.text(&[&log, options, &end, files].concat())
    }
}
