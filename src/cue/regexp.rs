//! Regular expressions in the syntax of RE2 as Go reads it.

mod parse;
mod tokens;

use regex_automata::meta::{Config, Regex};
use regex_automata::util::captures::Captures;
use std::fmt;
use std::sync::LazyLock;

/// Memory a compiled expression may take, in bytes.
const SIZE_LIMIT: usize = 256 << 20;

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
    regex: Regex,
    /// Names of the groups, the whole match first; groups without name have an empty one.
    names: Vec<String>,
}

impl Regexp {
    /// Compiles an expression. Fails if it is invalid or too large.
    pub fn new(source: &str) -> Result<Self, RegexpError> {
        let error = |what| RegexpError {
            what,
            fragment: source.to_owned(),
        };
        let (hir, names) = parse::parse(source).map_err(error)?;

        let regex = Regex::builder()
            .configure(
                Config::new()
                    .utf8_empty(true)
                    .nfa_size_limit(Some(SIZE_LIMIT))
                    .onepass_size_limit(Some(1 << 20)),
            )
            .build_from_hir(&hir)
            .map_err(|_| error(TOO_LARGE))?;
        Ok(Self { regex, names })
    }

    /// Returns true if it matches somewhere.
    pub fn is_match(&self, text: &[u8]) -> bool {
        self.regex.is_match(text)
    }

    /// Names of all groups, the whole match (unnamed) first.
    pub fn names(&self) -> &[String] {
        &self.names
    }

    /// Returns the first `limit` matches, each with the ranges of its groups; a group that took no
    /// part has none.
    pub fn matches(&self, text: &str, limit: usize) -> Vec<Vec<Option<(usize, usize)>>> {
        self.regex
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
