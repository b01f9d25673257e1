//! Reduces evaluation errors to their causes, with one short block for each.

use super::GENERATED;
use crate::{Position, SpecErrors};
use pravo_cue::eval::Evaluator;
use pravo_cue::print::{Report, ReportStyle, position_text, write_brief};
use pravo_cue::syntax::source::Pos;
use std::collections::{BTreeMap, HashSet};

/// The directory of dependencies and generated packages.
const MODULE: &str = "cue.mod/";

/// The number of omitted lines from which a note about them is added.
const FEW_LINES: usize = 20;

/// The prefix of an error in an interpolation.
const IN_TEXT: &str = "invalid interpolation: ";

/// The prefix of an error in a call.
const IN_CALL: &str = "error in call to ";

/// Formats evaluation errors: a short block for each wrong value, with its position in the user's
/// own files. If many lines are omitted, it says how to see them all.
pub(crate) fn evaluating(ev: &Evaluator, reports: Vec<Report>, directory: &str) -> SpecErrors {
    let reports = without_null_branches(ev, without_consequences(reports), directory);
    let mut reports = one_for_each_value(reports);
    reports.iter_mut().for_each(value_first);
    let style = ReportStyle {
        directory: Some(directory),
        ..ReportStyle::default()
    };
    let is_own = |file: &str| !file.contains(MODULE);
    let (text, hidden) = write_brief(&reports, &ev.sources, style, is_own);
    let mut text = pravo_state::text::verbatim(&text);
    if hidden > FEW_LINES {
        text.push_str(&format!(
            "{hidden} more lines of positions: \"pravo cue vet\""
        ));
    }
    let mut errors = SpecErrors::with_detail("evaluating .:", text.trim_end_matches('\n'));
    errors.0[0].position = first_position(ev, &reports, style);
    errors
}

/// Returns the first position of these errors that lies in the user's own files.
pub(crate) fn first_position(
    ev: &Evaluator,
    reports: &[Report],
    style: ReportStyle<'_>,
) -> Option<Box<Position>> {
    let all = reports
        .iter()
        .flat_map(|report| [&report.primary].into_iter().chain(&report.more));
    let mut positions = all.filter_map(|pos| {
        let location = ev.sources.locate(*pos)?;
        let text = position_text(*pos, &ev.sources, style);
        Some(Position {
            file: text.rsplitn(3, ':').nth(2)?.into(),
            line: location.line,
            column: location.column,
        })
    });
    positions
        .find(|position| !position.file.contains(MODULE))
        .map(Box::new)
}

/// Drops errors that only follow from another: an interpolation or a call with a wrong value in it,
/// and the count of failed alternatives.
fn without_consequences(reports: Vec<Report>) -> Vec<Report> {
    let counts = |report: &Report| {
        report
            .message
            .trim_end_matches(':')
            .ends_with(" errors in empty disjunction")
    };
    let wrong: Vec<Vec<String>> = reports
        .iter()
        .filter(|report| !report.message.starts_with(IN_TEXT))
        .map(|report| report.path.clone())
        .collect();
    let places =
        |report: &Report| Vec::from_iter(report.more.iter().copied().chain([report.primary]));
    let causes = reports.iter().filter(|it| !it.message.starts_with(IN_CALL));
    let causes: HashSet<(Pos, String)> = causes
        .flat_map(|report| {
            let text = report.message.split(" (").next().unwrap_or_default();
            places(report).into_iter().map(|at| (at, text.to_owned()))
        })
        .collect();
    let has_other_cause = |report: &Report| {
        let text = report.message.split_once(": ").unwrap_or_default().1;
        let text = text.split(" (").next().unwrap_or_default();
        let mut places = places(report).into_iter();
        places.any(|at| causes.contains(&(at, text.to_owned())))
    };
    let follows = |report: &Report| {
        report.message.starts_with(IN_TEXT) && wrong.contains(&report.path)
            || report.message.starts_with(IN_CALL) && has_other_cause(report)
    };
    let (left, consequences): (Vec<Report>, Vec<Report>) = reports
        .into_iter()
        .partition(|report| !counts(report) && !follows(report));
    if left.is_empty() { consequences } else { left }
}

/// Leaves out the branch for null of an attribute that may be null: only what is wrong with the
/// other one helps.
fn without_null_branches(ev: &Evaluator, reports: Vec<Report>, directory: &str) -> Vec<Report> {
    let style = ReportStyle {
        directory: Some(directory),
        ..ReportStyle::default()
    };
    let generated = |report: &Report| {
        let positions = report.positions(&ev.sources);
        let mut texts = positions
            .iter()
            .map(|p| position_text(*p, &ev.sources, style));
        texts.any(|text| text.contains(GENERATED))
    };
    let null = |report: &Report| {
        let message = &report.message;
        let is_null = message.contains(" and null (mismatched types")
            || message.starts_with("conflicting values null and ");
        is_null && generated(report)
    };
    let (nulls, left): (Vec<Report>, Vec<Report>) = reports.into_iter().partition(null);
    let alone = |null: &Report| {
        // If a struct or list fails for no reason of its own, it reads something that is wrong.
        let has_parts = ["struct and null)", "list and null)"].map(|it| null.message.ends_with(it));
        let is_below = |report: &Report| report.path.starts_with(&null.path);
        left.is_empty() || !has_parts.contains(&true) && !left.iter().any(is_below)
    };
    let alone: Vec<Report> = nulls.into_iter().filter(alone).collect();
    left.into_iter().chain(alone).collect()
}

/// Merges the errors about the alternatives that one value does not fit.
fn one_for_each_value(reports: Vec<Report>) -> Vec<Report> {
    let mut values: BTreeMap<&[String], Vec<&Report>> = BTreeMap::new();
    for report in reports
        .iter()
        .filter(|r| Conflict::read(&r.message).is_some())
    {
        values.entry(&report.path).or_default().push(report);
    }
    let merged = |report: &Report| {
        let Some(conflicts) = values.get(&report.path[..]) else {
            return Some(report.clone());
        };
        // An alternative without that field says nothing where another has it.
        if report.message.starts_with("field not allowed") {
            return None;
        }
        match wanted(conflicts) {
            Some(one) => std::ptr::eq(conflicts[0], report).then_some(one),
            None => Some(report.clone()),
        }
    };
    reports.iter().filter_map(merged).collect()
}

/// Puts the position of a value before that of the bound that it violates.
fn value_first(report: &mut Report) {
    if report.message.starts_with("invalid value ")
        && let Some(value) = report.more.first_mut()
    {
        std::mem::swap(value, &mut report.primary);
    }
}

/// Combines several errors about one value into one that says what was expected and what was found.
fn wanted(reports: &[&Report]) -> Option<Report> {
    let sides: Option<Vec<Conflict<'_>>> =
        reports.iter().map(|r| Conflict::read(&r.message)).collect();
    let sides = sides.filter(|sides| sides.len() > 1)?;
    let (found, _) = sides[0].pairs().find(|(found, _)| {
        sides
            .iter()
            .all(|other| other.pairs().any(|pair| pair.0.text == found.text))
    })?;
    let others = sides
        .iter()
        .filter_map(|side| side.pairs().find(|pair| pair.0.text == found.text));
    let others: Vec<Side<'_>> = others.map(|pair| pair.1).collect();
    // A type that fits stands for its default.
    let is_type = |side: &Side<'_>| side.kind == Some(side.text);
    let reported = others.iter().filter(|side| {
        is_type(side)
            || !others
                .iter()
                .any(|other| is_type(other) && other.kind == side.kind)
    });
    let mut reported: Vec<&str> = reported.map(|side| side.text).collect();
    reported.dedup();
    let mut one = reports[0].clone();
    let (last, first) = reported.split_last()?;
    let wanted = match first {
        [] => (*last).to_owned(),
        _ => format!("{} or {last}", first.join(", ")),
    };
    one.message = format!("want {wanted}, found {}", found.text);
    let common = one.more.iter().copied();
    let mut common = common.filter(|position| reports.iter().all(|r| r.more.contains(position)));
    one.primary = common.next().unwrap_or(one.primary);
    Some(one)
}

/// One side of a conflict, with its type if the types conflict too.
#[derive(Clone, Copy)]
struct Side<'a> {
    text: &'a str,
    kind: Option<&'a str>,
}

/// An error about two conflicting values.
struct Conflict<'a> {
    values: &'a str,
    kinds: Option<(&'a str, &'a str)>,
}

impl<'a> Conflict<'a> {
    fn read(message: &'a str) -> Option<Self> {
        let values = message.strip_prefix("conflicting values ")?;
        let typed = values
            .rsplit_once(" (mismatched types ")
            .and_then(|(values, kinds)| {
                Some((values, kinds.strip_suffix(')')?.split_once(" and ")?))
            });
        Some(match typed {
            Some((values, kinds)) => Self {
                values,
                kinds: Some(kinds),
            },
            None => Self {
                values,
                kinds: None,
            },
        })
    }

    /// Returns both orders of the two sides, for each way to split the message.
    fn pairs(&self) -> impl Iterator<Item = (Side<'a>, Side<'a>)> {
        let Self { values, kinds } = *self;
        let divided = values.match_indices(" and ").map(move |(at, and)| {
            let one = Side {
                text: &values[..at],
                kind: kinds.map(|k| k.0),
            };
            let other = Side {
                text: &values[at + and.len()..],
                kind: kinds.map(|k| k.1),
            };
            (one, other)
        });
        divided.flat_map(|(one, other)| [(one, other), (other, one)])
    }
}
