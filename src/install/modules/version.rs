//! The versions of modules, and the constraints on them.
//!
//! They have other rules than those of providers. A version may begin with `v` and have any number
//! of parts, what follows a `+` is ignored, and `~> 1` has no upper bound.

use std::cmp::Ordering;
use std::fmt;

/// The version of a module.
#[derive(Clone, Debug)]
pub(super) struct Version {
    /// The numbers as they are written. Any others count as 0.
    numbers: Vec<u64>,
    /// The parts of the text after a `-`. A release has none.
    prerelease: Vec<Part>,
}

/// A part of a prerelease. Numbers come before words.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Part {
    Number(u64),
    Word(String),
}

/// The `version` of a call.
#[derive(Default)]
pub(super) struct Constraint {
    text: String,
    clauses: Vec<(Operator, Version)>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Operator {
    Equal,
    NotEqual,
    Above,
    AtLeast,
    Below,
    AtMost,
    /// `~>`: the last written number may grow.
    Compatible,
}

/// The signs of the operators, each before those that it begins with.
const SIGNS: [(&str, Operator); 8] = [
    ("~>", Operator::Compatible),
    (">=", Operator::AtLeast),
    ("<=", Operator::AtMost),
    ("!=", Operator::NotEqual),
    (">", Operator::Above),
    ("<", Operator::Below),
    ("=", Operator::Equal),
    ("", Operator::Equal),
];

impl Version {
    pub(super) fn parse(text: &str) -> Option<Self> {
        let is_word = |part: &str| {
            !part.is_empty()
                && part
                    .chars()
                    .all(|c| c.is_ascii_alphanumeric() || "-~".contains(c))
        };
        let text = text.strip_prefix('v').unwrap_or(text);
        let (text, build) = text.split_once('+').unwrap_or((text, "0"));
        let end = text.find(|c: char| !c.is_ascii_digit() && c != '.');
        let (numbers, rest) = text.split_at(end.unwrap_or(text.len()));

        let mut words = Vec::new();
        if !rest.is_empty() {
            words.extend(rest.strip_prefix('-').unwrap_or(rest).split('.'));
        }
        if !words.iter().copied().chain(build.split('.')).all(is_word) {
            return None;
        }

        let part = |word: &str| {
            word.parse()
                .map_or_else(|_| Part::Word(word.to_owned()), Part::Number)
        };
        Some(Self {
            numbers: numbers
                .split('.')
                .map(|it| it.parse().ok())
                .collect::<Option<_>>()?,
            prerelease: words.into_iter().map(part).collect(),
        })
    }

    /// Compares two versions. `1.0` equals `1.0.0`, and a prerelease comes before its release.
    pub(super) fn compare(&self, other: &Self) -> Ordering {
        let count = self.numbers.len().max(other.numbers.len());
        self.first(count)
            .cmp(other.first(count))
            .then(self.is_release().cmp(&other.is_release()))
            .then_with(|| self.prerelease.cmp(&other.prerelease))
    }

    fn first(&self, count: usize) -> impl Iterator<Item = u64> {
        (0..count).map(|at| self.numbers.get(at).copied().unwrap_or(0))
    }

    fn is_release(&self) -> bool {
        self.prerelease.is_empty()
    }
}

impl Constraint {
    /// Parses clauses between commas. An empty text allows every release.
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let clause = |clause: &str| {
            SIGNS.into_iter().find_map(|(sign, operator)| {
                let rest = clause.trim().strip_prefix(sign)?;
                Some((operator, Version::parse(rest.trim())?))
            })
        };

        let written = text.split(',').filter(|_| !text.trim().is_empty());
        match written.map(clause).collect() {
            Some(clauses) => Ok(Self {
                text: text.to_owned(),
                clauses,
            }),
            None => Err(format!(
                "{text:?} is no constraint on a version; want one such as \">= 1.2, < 2\" or \"~> 1.2\""
            )),
        }
    }

    /// Returns true if a version meets every clause. A prerelease has to be named exactly.
    /// Returns true if it allows only one version.
    pub(super) fn is_exact(&self) -> bool {
        self.clauses.iter().any(|(it, _)| *it == Operator::Equal)
    }

    pub(super) fn allows(&self, version: &Version) -> bool {
        let is_named = self
            .clauses
            .iter()
            .any(|(operator, _)| *operator == Operator::Equal);
        let meets = |(operator, bound): &(Operator, Version)| operator.holds(version, bound);
        (version.is_release() || is_named) && self.clauses.iter().all(meets)
    }
}

impl Operator {
    fn holds(self, version: &Version, bound: &Version) -> bool {
        let order = version.compare(bound);
        match self {
            Self::Equal => order.is_eq(),
            Self::NotEqual => order.is_ne(),
            Self::Above => order.is_gt(),
            Self::AtLeast => order.is_ge(),
            Self::Below => order.is_lt(),
            Self::AtMost => order.is_le(),
            Self::Compatible => {
                let fixed = bound.numbers.len() - 1;
                order.is_ge()
                    && version.is_release() == bound.is_release()
                    && version.first(fixed).eq(bound.first(fixed))
            }
        }
    }
}

impl fmt::Display for Constraint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

#[cfg(test)]
mod tests {
    use super::{Constraint, Version};

    #[test]
    fn the_newest_version_that_opentofu_allows_is_chosen() {
        let offered = [
            "0.9",
            "v1.0.0",
            "1.2.5",
            "1.2.5.1",
            "2.1.0+build.7",
            "3.0.0-rc.2",
        ];
        for (constraint, chosen) in [
            ("", Some("2.1.0+build.7")),
            ("~> 1", Some("2.1.0+build.7")),
            ("~> v1.0", Some("1.2.5.1")),
            ("~> 1.0.0", Some("v1.0.0")),
            ("= v1", Some("v1.0.0")),
            ("2.1.0", Some("2.1.0+build.7")),
            (">=  1.0,<  1.2.5.1", Some("1.2.5")),
            ("!= 2.1, <= 1.2.5", Some("1.2.5")),
            ("3.0.0-rc.2", Some("3.0.0-rc.2")),
            (">= 3.0.0-rc.1", None),
        ] {
            let parsed = Constraint::parse(constraint).unwrap();
            let allowed = offered
                .iter()
                .map(|text| (Version::parse(text).unwrap(), *text))
                .filter(|(version, _)| parsed.allows(version));
            let newest = allowed.max_by(|one, other| one.0.compare(&other.0));
            assert_eq!(newest.map(|it| it.1), chosen, "{constraint}");
        }

        for wrong in ["latest", "1.", ">= 1 < 2", "1.0,", "=> 1", "1.0+"] {
            assert!(Constraint::parse(wrong).is_err(), "{wrong}");
        }
    }
}
