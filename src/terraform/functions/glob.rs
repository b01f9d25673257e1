//! `fileset`. It lists only the directories that its pattern can lead through.

use super::files::unreadable;
use super::{Call, patterns};
use crate::dialect::Rules;
use crate::error::{Error, Result};
use crate::host::FileKind;
use crate::limits::check_elements;
use crate::value::Value;
use pravo_cue::regexp::quote_meta;
use pravo_model::Type;
use pravo_model::file_path::{clean, relative};

/// As in Terraform, the directory is joined to the pattern first, so it may have wildcards too.
pub(super) fn file_set(call: &Call<'_>) -> Result<Value> {
    let base = clean(call.string(0)?);
    let pattern = clean(&format!("{base}/{}", call.string(1)?));
    let matcher = patterns::compile(&to_regexp(&pattern, call.scope.rules())?, 1)?;

    let plain = pattern
        .split(['*', '?', '[', '{', '\\'])
        .next()
        .unwrap_or_default();
    let deepest = if pattern.contains("**") {
        usize::MAX
    } else {
        pattern.matches('/').count()
    };

    let host = call.scope.host();
    let mut found = Vec::new();
    let mut seen = 0;
    let mut open = vec![clean(plain.trim_end_matches(|c| c != '/'))];
    while let Some(path) = open.pop() {
        call.scope.check_readable(&path)?;
        let prefix = match path.as_str() {
            "." => String::new(),
            "/" => path.clone(),
            _ => format!("{path}/"),
        };

        let is_match = matcher.is_match(path.as_bytes());
        let kind = match host.kind(&path) {
            // As in OpenTofu, a link that leads nowhere matters only if the pattern names it.
            Err(_) if !is_match && host.link_target(&path).is_some() => continue,
            kind => kind.map_err(|error| unreadable(call, &error))?,
        };

        match kind {
            FileKind::File if is_match => {
                found.push(relative(&base, &path).into());
            }
            FileKind::Directory if prefix.matches('/').count() <= deepest => {
                let names = host.list(&path).map_err(|error| unreadable(call, &error))?;
                seen += names.len();
                check_elements(seen)?;
                open.extend(names.iter().map(|name| format!("{prefix}{name}")));
            }
            _ => {}
        }
    }
    Ok(Value::set(Type::String, found))
}

fn to_regexp(pattern: &str, rules: Rules) -> Result<String> {
    let wrong = || Error::argument(1, "the pattern ends too early");

    let mut out = String::new();
    let mut open_braces = 0;
    let mut rest = pattern;
    while let Some(first) = rest.chars().next() {
        let before = &pattern[..pattern.len() - rest.len()];
        let begins_step = before.is_empty() || before.ends_with(['/', '{', ',']);
        let is_whole_step = |after: &str| after.is_empty() || after.starts_with([',', '}']);

        let (piece, length) = match first {
            '*' if begins_step && rest.starts_with("**/") => ("(?:.*/)?".to_owned(), 3),
            '*' if begins_step && rest.strip_prefix("**").is_some_and(is_whole_step) => {
                (".*".to_owned(), 2)
            }
            '*' => ("[^/]*".to_owned(), 1),
            '?' => ("[^/]".to_owned(), 1),
            '[' => {
                let length = rest.find(']').ok_or_else(wrong)? + 1;
                match rest[..length].strip_prefix("[!") {
                    Some(class) if rules.negates_with_bang => (format!("[^{class}"), length),
                    _ => (rest[..length].to_owned(), length),
                }
            }
            '\\' => {
                let length = 1 + rest[1..].chars().next().ok_or_else(wrong)?.len_utf8();
                (quote_meta(&rest[1..length]), length)
            }
            '{' => {
                open_braces += 1;
                ("(?:".to_owned(), 1)
            }
            ',' if open_braces > 0 => ("|".to_owned(), 1),
            '}' if open_braces > 0 => {
                open_braces -= 1;
                (")".to_owned(), 1)
            }
            _ => (quote_meta(&first.to_string()), first.len_utf8()),
        };
        out.push_str(&piece);
        rest = &rest[length..];
    }
    Ok(format!("(?s)^{out}$"))
}
