//! Regular expressions in the syntax of RE2 as Go reads it.

mod automata;
mod parse;
mod tokens;

use automata::Automata;
use regex_automata::meta::Regex;
use regex_automata::util::captures::Captures;
use rustc_hash::FxHashMap;
use std::fmt;
use std::sync::{Arc, LazyLock, Mutex, PoisonError};

/// The number of expressions that the process keeps for their next use.
const MAX_KEPT: usize = 1024;

/// The expressions that were used last. Validations call one for each of their values.
static KEPT: LazyLock<Mutex<Kept>> = LazyLock::new(Mutex::default);

#[derive(Default)]
struct Kept {
    by_source: FxHashMap<String, Regexp>,
    /// The sum of their weights.
    weight: usize,
}

/// The reason why a regular expression is invalid.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RegexpError {
    /// The description of the problem.
    pub what: &'static str,
    /// The expression that has the problem.
    pub fragment: String,
}

impl RegexpError {
    /// Returns true for a group or a class that another dialect may accept.
    pub(crate) fn may_be_other_dialect(&self) -> bool {
        [tokens::BAD_CLASS, tokens::BAD_FLAGS, tokens::BAD_RANGE].contains(&self.what)
    }
}

impl fmt::Display for RegexpError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "in the pattern `{}`: {}", self.fragment, self.what)
    }
}

impl std::error::Error for RegexpError {}

/// The problem of an expression that is valid, but exceeds the limit on its compiled size.
pub(crate) const TOO_LARGE: &str = "expression too large";

/// A compiled regular expression. Matching prefers the leftmost, then the first alternative.
#[derive(Clone, Debug)]
pub struct Regexp {
    automata: Arc<Automata>,
    /// Names of the groups, the whole match first; groups without name have an empty one.
    names: Arc<[String]>,
}

impl Regexp {
    /// Compiles an expression. Fails if it is invalid or too large.
    pub fn new(source: &str) -> Result<Self, RegexpError> {
        let kept = || KEPT.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = kept().by_source.get(source) {
            return Ok(known.clone());
        }

        let error = |what| RegexpError {
            what,
            fragment: source.to_owned(),
        };
        let (hir, names) = parse::parse(source).map_err(error)?;
        let regexp = Self {
            automata: Arc::new(Automata::new(hir).ok_or_else(|| error(TOO_LARGE))?),
            names: names.into(),
        };
        kept().add(source, &regexp);
        Ok(regexp)
    }

    /// Returns true if it matches somewhere.
    pub fn is_match(&self, text: &[u8]) -> bool {
        self.automata.for_text(text).is_match(text)
    }

    /// Names of all groups, the whole match (unnamed) first.
    pub fn names(&self) -> &[String] {
        &self.names
    }

    /// Returns the first `limit` matches, each with the ranges of its groups; a group that took no
    /// part has none.
    pub fn matches(&self, text: &str, limit: usize) -> Vec<Vec<Option<(usize, usize)>>> {
        self.automata
            .for_text(text.as_bytes())
            .captures_iter(text)
            .take(limit)
            .map(|captures| groups(&captures))
            .collect()
    }

    /// Returns the pieces of the replacement for one match. In the template, `$1` and `${name}`
    /// stand for groups, and `$$` for a dollar sign.
    pub fn expand<'a>(
        &self,
        template: &'a str,
        text: &'a str,
        groups: &[Option<(usize, usize)>],
    ) -> Vec<&'a str> {
        static PLACEHOLDER: LazyLock<Regex> = LazyLock::new(|| {
            Regex::new(r"\$(?:\$|[\pL\d_]+|\{[\pL\d_]+\})").expect("the pattern is valid")
        });
        if !template.contains('$') {
            return vec![template];
        }

        let mut pieces = Vec::new();
        let mut copied = 0;
        for found in PLACEHOLDER.find_iter(template) {
            pieces.push(&template[copied..found.start()]);
            copied = found.end();

            let name = template[found.start() + 1..copied].trim_matches(['{', '}']);
            let span = match name.parse::<usize>() {
                Ok(number @ ..1_000_000_000) if number.to_string() == name => {
                    groups.get(number).copied().flatten()
                }
                _ => self
                    .names
                    .iter()
                    .zip(groups)
                    .filter(|(it, _)| *it == name)
                    .find_map(|(_, span)| *span),
            };
            pieces.extend(span.map(|(start, end)| &text[start..end]));
            pieces.extend((name == "$").then_some(name));
        }
        pieces.push(&template[copied..]);
        pieces
    }

    /// Replaces each match with what `f` appends.
    pub fn replace(
        &self,
        text: &str,
        mut f: impl FnMut(&[Option<(usize, usize)>], &mut String),
    ) -> String {
        let mut out = String::new();
        let mut end = 0;
        for found in self.matches(text, usize::MAX) {
            let Some((start, stop)) = found.first().copied().flatten() else {
                continue;
            };
            out.push_str(&text[end..start]);
            f(&found, &mut out);
            end = stop;
        }
        out.push_str(&text[end..]);
        out
    }
}

impl Kept {
    /// Keeps an expression. If that takes too much memory, it drops all the others.
    fn add(&mut self, source: &str, regexp: &Regexp) {
        let weight = regexp.automata.weight;
        if self.by_source.len() == MAX_KEPT || self.weight + weight > automata::MAX_WEIGHT {
            *self = Self::default();
        }
        self.weight += weight;
        self.by_source.insert(source.to_owned(), regexp.clone());
    }
}

fn groups(captures: &Captures) -> Vec<Option<(usize, usize)>> {
    (0..captures.group_len())
        .map(|i| captures.get_group(i).map(|span| (span.start, span.end)))
        .collect()
}

/// Returns the text with everything that has a meaning in expressions escaped.
pub fn quote_meta(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        if r"\.+*?()|[]{}^$".contains(c) {
            out.push('\\');
        }
        out.push(c);
    }
    out
}
