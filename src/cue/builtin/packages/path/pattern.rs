//! Shell patterns: `*`, `?`, `[a-z]`, and a backslash before a character that means itself.

use super::system::System;

const BAD: &str = "the pattern has a wrong class, or ends in a backslash";

/// Returns true if the pattern matches the whole name. Fails if the pattern is invalid.
pub(super) fn matches(pattern: &str, name: &str, os: System) -> Result<bool, &'static str> {
    if pattern.contains("**") {
        return Err("a pattern can't have **");
    }
    let pattern: Vec<char> = pattern.chars().collect();
    let name: Vec<char> = name.chars().collect();
    check(&pattern, os)?;
    let (mut p, mut n) = (0, 0);
    // Where to go on if the text after a star does not match.
    let mut retry: Option<(usize, usize)> = None;
    loop {
        if p == pattern.len() && n == name.len() {
            return Ok(true);
        }
        if p < pattern.len() && pattern[p] == '*' {
            retry = Some((p + 1, n));
            p += 1;
            continue;
        }
        if p < pattern.len() && n < name.len() {
            let (found, next) = one(&pattern, p, name[n], os)?;
            if found {
                (p, n) = (next, n + 1);
                continue;
            }
        }
        match retry {
            // A star matches no separator.
            Some((after, at)) if at < name.len() && !os.separates_strictly(name[at]) => {
                retry = Some((after, at + 1));
                (p, n) = (after, at + 1);
            }
            _ => return Ok(false),
        }
    }
}

/// Validates the whole pattern, because an invalid part is an error even if matching never reaches
/// it.
fn check(pattern: &[char], os: System) -> Result<(), &'static str> {
    let mut p = 0;
    while p < pattern.len() {
        p = if pattern[p] == '*' {
            p + 1
        } else {
            one(pattern, p, 'a', os)?.1
        };
    }
    Ok(())
}

/// Matches the part at `p` against a character. Also returns the start of the next part.
fn one(pattern: &[char], p: usize, c: char, os: System) -> Result<(bool, usize), &'static str> {
    match pattern[p] {
        '?' => Ok((!os.separates_strictly(c), p + 1)),
        '[' => class(pattern, p + 1, c, os),
        '\\' if os != System::Windows => {
            let escaped = pattern.get(p + 1).ok_or(BAD)?;
            Ok((*escaped == c, p + 2))
        }
        plain => Ok((plain == c, p + 1)),
    }
}

/// Like [`one`], for the class whose `[` stands before `start`.
fn class(
    pattern: &[char],
    start: usize,
    c: char,
    os: System,
) -> Result<(bool, usize), &'static str> {
    let is_negated = pattern.get(start) == Some(&'^');
    let mut rest = pattern[start + usize::from(is_negated)..].iter().copied();

    // `None` stands for the dash of a range.
    let mut members = Vec::new();
    loop {
        members.push(match rest.next().ok_or(BAD)? {
            ']' => break,
            '-' => None,
            '\\' if os != System::Windows => rest.next(),
            plain => Some(plain),
        });
    }

    let mut is_member = false;
    for range in members.chunk_by(|a, b| a.is_none() || b.is_none()) {
        is_member |= match *range {
            [Some(only)] => only == c,
            [Some(first), None, Some(last)] => (first..=last).contains(&c),
            _ => return Err(BAD),
        };
    }
    (!members.is_empty())
        .then_some((is_member != is_negated, pattern.len() - rest.len()))
        .ok_or(BAD)
}

impl System {
    fn separates_strictly(self, c: char) -> bool {
        c == if self == Self::Windows { '\\' } else { '/' }
    }
}
