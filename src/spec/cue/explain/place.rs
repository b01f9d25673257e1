//! Looks at the text at the positions of an evaluation error, to label them and to give advice.

use super::{Files, Finding};
use crate::cue::view::nearest;
use pravo_cue::builtin::StandardLibrary;
use pravo_cue::eval::library::Library;
use pravo_cue::print::Reason;
use pravo_cue::syntax::source::Pos;
use pravo_model::Label;
use pravo_model::diagnostic::tokens::{Kind, tokens};

/// The maximum number of bytes before a position that are looked at.
const MAX_BEFORE: usize = 400;

/// Returns the labels of an error. The place that sets the wrong field comes first.
pub(super) fn labels(files: Files<'_>, finding: &Finding, positions: &[Pos]) -> Vec<Label> {
    let field = finding.report.path.last().map(|label| format!("{label}:"));
    let sets_field = |pos: Pos| {
        field
            .as_ref()
            .is_some_and(|it| before(files, pos).trim_end().ends_with(it))
    };
    let mut positions = positions.to_vec();
    let is_conflict = matches!(finding.reason, Reason::Conflict { .. });
    if is_conflict {
        positions.sort_by_key(|pos| !sets_field(*pos));
    }

    let label = |(at, pos): (usize, Pos)| {
        let token = files.token(pos)?;
        let text = match tokens(token).next().map(|first| first.kind) {
            _ if at == 0 || !is_conflict => "",
            Some(Kind::Word) if token.contains('#') => "the type",
            _ if sets_field(pos) => "also set here",
            Some(Kind::String | Kind::Number) => "the value",
            _ => "",
        };
        Some(files.label(pos)?.with_text(text))
    };
    positions
        .into_iter()
        .enumerate()
        .filter_map(label)
        .collect()
}

/// Returns advice that depends on the words at the positions of an error.
pub(super) fn advice(files: Files<'_>, finding: &Finding, positions: &[Pos]) -> Option<String> {
    let first = *positions.first()?;
    match &finding.reason {
        Reason::NotCallable => missing_function(files.token(first)?),
        Reason::Undefined(name) if name.contains('_') => {
            let owner = before(files, first)
                .strip_suffix('.')?
                .rsplit(char::is_whitespace)
                .next()?;
            let is_provider = owner.starts_with('$') && !owner.contains('.');
            is_provider.then(|| format!("a resource type is written {owner}.#Resource.{name}"))
        }
        Reason::Conflict { types: None, .. } => {
            let path = &finding.report.path;
            if ["$kind", "$source", "$type"].contains(&path.last()?.as_str()) {
                return Some(
                    "two declarations have one name, which has no type in it; rename one"
                        .to_owned(),
                );
            }
            let is_loop_variable = |label: &&String| {
                let clauses = [
                    format!("for {label} in "),
                    format!("for {label}, "),
                    format!(", {label} in "),
                ];
                positions
                    .iter()
                    .any(|pos| clauses.iter().any(|it| before(files, *pos).contains(it)))
            };
            let name = path[..path.len() - 1].iter().find(is_loop_variable)?;
            Some(format!(
                "to name a field after the loop's value, write parentheses: ({name}): …"
            ))
        }
        _ => None,
    }
}

/// Returns the text just before a position.
fn before(files: Files<'_>, pos: Pos) -> &str {
    let (text, offset) = files.text(pos).unwrap_or_default();
    &text[text.floor_char_boundary(offset.saturating_sub(MAX_BEFORE))..offset]
}

/// Returns advice for a call such as `strings.Lower`, whose package has no such function.
fn missing_function(callee: &str) -> Option<String> {
    let (name, wrong) = callee.split_once('.')?;
    let Some(path) = StandardLibrary.import_path(name) else {
        return crate::cue::functions::instead_of(wrong.trim_start_matches('#'));
    };
    let package = StandardLibrary.package(path)?;
    let members = package.items.iter().map(|(member, _)| *member);
    let has_word = |member: &&str| member.to_lowercase().contains(&wrong.to_lowercase());
    Some(
        match nearest(wrong, members.clone()).or_else(|| members.clone().find(has_word)) {
            Some(meant) => format!("did you mean {name}.{meant}?"),
            None => format!("the package has {}", Vec::from_iter(members).join(", ")),
        },
    )
}
