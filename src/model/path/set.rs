//! A set of paths that tells quickly which other paths they lead to.

use super::{AttributePath, PathStep};
use std::collections::BTreeMap;

/// A set of paths. An attribute counts as the key of the same name, as it does in CUE.
#[derive(Debug, Default)]
pub struct PathSet {
    /// True if the empty path is a member.
    is_member: bool,
    /// The rest of the other members, by their first step.
    by_name: BTreeMap<String, Self>,
    by_index: BTreeMap<usize, Self>,
}

impl PathSet {
    /// Adds a path.
    pub fn insert(&mut self, path: &AttributePath) {
        let end = path.0.iter().fold(self, |set, step| match step {
            PathStep::Attribute(name) | PathStep::Key(name) => {
                set.by_name.entry(name.clone()).or_default()
            }
            PathStep::Index(index) => set.by_index.entry(*index).or_default(),
        });
        end.is_member = true;
    }

    /// Returns true if a path begins with a member, or is one.
    pub fn covers(&self, path: &AttributePath) -> bool {
        let mut set = self;
        for step in &path.0 {
            let next = match step {
                PathStep::Attribute(name) | PathStep::Key(name) => set.by_name.get(name),
                PathStep::Index(index) => set.by_index.get(index),
            };
            match next {
                Some(next) if !set.is_member => set = next,
                _ => break,
            }
        }
        set.is_member
    }

    /// Sorts paths, and removes each that another one covers. Of two equal ones the first stays.
    pub fn keep_outermost(paths: &mut Vec<AttributePath>) {
        let mut kept = Self::default();
        paths.sort_by_key(|path| path.0.len());
        paths.retain(|path| {
            let is_new = !kept.covers(path);
            kept.insert(path);
            is_new
        });
        paths.sort();
    }
}

impl FromIterator<AttributePath> for PathSet {
    fn from_iter<I: IntoIterator<Item = AttributePath>>(paths: I) -> Self {
        let mut set = Self::default();
        for path in paths {
            set.insert(&path);
        }
        set
    }
}

#[cfg(test)]
mod tests {
    use super::{AttributePath, PathSet};

    fn paths(texts: &[&str]) -> Vec<AttributePath> {
        Vec::from_iter(texts.iter().map(|it| AttributePath::parse(it).unwrap()))
    }

    #[test]
    fn a_path_covers_what_lies_below_it() {
        let set = PathSet::from_iter(paths(&["tags.a", "rule[1]"]));

        let covered = paths(&["tags.a", r#"tags["a"].b"#, "rule[1].port"]);
        assert!(covered.iter().all(|it| set.covers(it)));
        let others = paths(&["", "tags", "tags.ab", "tags.b.a", "rule[0]", r#"rule["1"]"#]);
        assert!(!others.iter().any(|it| set.covers(it)));
    }

    #[test]
    fn only_the_outermost_paths_are_kept() {
        let mut all = paths(&["b.c", r#"a["x"]"#, "b", "a.x", "a.x[0]", "a.y"]);
        PathSet::keep_outermost(&mut all);
        assert_eq!(all, paths(&["a.y", r#"a["x"]"#, "b"]));
    }
}
