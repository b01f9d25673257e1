//! Asks git which of two commits is the newer. Whatever it can't prove is unknown.

use super::{Git, is_hash};
use pravo_team::{Ancestry, CommitHeader, CommitRelation};
use std::collections::{HashMap, HashSet};
use std::sync::{Mutex, PoisonError};

/// The history of a repository. It is asked about one commit of its own.
#[derive(Debug)]
pub(crate) struct History {
    git: Git,
    answers: Mutex<HashMap<String, CommitRelation>>,
}

impl History {
    pub(crate) fn new(git: Git) -> Self {
        Self {
            git,
            answers: Mutex::default(),
        }
    }

    /// Returns the lines that git prints for some commits, or `None` if it fails.
    fn lines(&self, arguments: &[&str], commits: &[&str]) -> Option<HashSet<String>> {
        let input = String::from_iter(commits.iter().map(|commit| format!("{commit}\n")));
        let output = self.git.run(arguments, &input).ok()?;
        let text = String::from_utf8_lossy(&output.stdout);
        let lines = text.lines().map(str::to_owned).collect();
        output.status.success().then_some(lines)
    }

    /// Returns the relations that git knows, with the same few calls for any number of commits.
    fn ask(&self, own: &str, others: &[&str]) -> Option<HashMap<String, CommitRelation>> {
        let check = ["cat-file", "--batch-check=%(objectname) %(objecttype)"];
        let objects = self.lines(&check, others)?;
        let is_present = |hash: &&str| objects.contains(&format!("{hash} commit"));
        let present = Vec::from_iter(others.iter().copied().filter(is_present));
        if present.is_empty() {
            return None;
        }

        let not_own = format!("^{own}");
        let outside = self.lines(&["rev-list", &not_own, "--stdin"], &present)?;
        let (mut newer, mut is_whole) = (HashSet::new(), false);
        if !outside.is_empty() {
            newer = self.lines(
                &["rev-list", "--ancestry-path", &not_own, "--stdin"],
                &present,
            )?;
            is_whole = !self.git.is_shallow().ok()?;
        }

        let relation = |hash: &str| match (outside.contains(hash), newer.contains(hash)) {
            (false, _) => CommitRelation::Older,
            (true, true) => CommitRelation::Newer,
            (true, false) if is_whole => CommitRelation::Unrelated,
            (true, false) => CommitRelation::Unknown,
        };
        let relations = present
            .iter()
            .map(|&hash| (hash.to_owned(), relation(hash)));
        Some(relations.collect())
    }
}

impl Ancestry for History {
    fn relations(&self, own: &str, others: &[&str]) -> Vec<CommitRelation> {
        let mut answers = self.answers.lock().unwrap_or_else(PoisonError::into_inner);

        let mut ancestors = self
            .git
            .cache
            .ancestors
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        for &other in others {
            if ancestors.contains(&(own.to_owned(), other.to_owned())) {
                answers.insert(other.to_owned(), CommitRelation::Older);
            }
        }

        // The commits come from the state, so git must not get any other text.
        let is_new = |text: &&str| is_hash(text) && !answers.contains_key(*text);
        let new = Vec::from_iter(others.iter().copied().filter(is_new));
        if !new.is_empty() {
            answers.extend(
                new.iter()
                    .map(|&hash| (hash.to_owned(), CommitRelation::Unknown)),
            );
            answers.extend(self.ask(own, &new).unwrap_or_default());

            let older = new
                .iter()
                .filter(|&&it| answers[it] == CommitRelation::Older);
            ancestors.extend(older.map(|&it| (own.to_owned(), it.to_owned())));
        }

        let relation = |hash: &&str| {
            answers
                .get(*hash)
                .copied()
                .unwrap_or(CommitRelation::Unknown)
        };
        others.iter().map(relation).collect()
    }

    fn header(&self, own: &str) -> CommitHeader {
        let mut headers = self
            .git
            .cache
            .headers
            .lock()
            .unwrap_or_else(PoisonError::into_inner);

        // Only the raw text has the parents that a shallow clone lacks.
        if !headers.contains_key(own)
            && let Ok(text) = self.git.text(&["cat-file", "commit", own])
        {
            headers.insert(own.to_owned(), parse_header(&text));
        }
        headers.get(own).cloned().unwrap_or_default()
    }
}

fn parse_header(text: &str) -> CommitHeader {
    let lines = || text.lines().take_while(|line| !line.is_empty());
    let parents = lines().filter_map(|line| line.strip_prefix("parent "));

    // The line ends in the seconds and the zone.
    let committer = lines().find(|line| line.starts_with("committer "));
    let seconds = committer.and_then(|line| line.rsplit(' ').nth(1));
    CommitHeader {
        parents: parents.map(str::to_owned).collect(),
        time: seconds.and_then(super::parse_time),
    }
}
