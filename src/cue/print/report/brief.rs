//! Shortens errors for a person who wrote one wrong value: what conflicts, and where they wrote it.

use std::fmt::Write;

use super::{Report, ReportStyle, position_text};
use crate::syntax::source::{Pos, Sources};

/// The most messages that are shown for one position.
const MAX_MESSAGES: usize = 3;

/// The most other positions that are shown with them.
const MAX_POSITIONS: usize = 3;

/// Formats errors with one block for each position in the user's own files.
///
/// A value that conflicts with a definition is an error wherever the definition uses it, and in
/// each alternative. The block shows only the error with the shortest path, the position, and the
/// user's other positions that it conflicts with. `is_own` says whether a file name is the user's.
/// Also returns how many more lines [`super::write_reports`] would print.
pub fn write_brief(
    reports: &[Report],
    sources: &Sources,
    style: ReportStyle<'_>,
    is_own: impl Fn(&str) -> bool,
) -> (String, usize) {
    let mut blocks: Vec<(Pos, Vec<&Report>)> = Vec::new();
    for report in reports {
        let place = own_place(report, sources, &is_own);
        match blocks.iter_mut().find(|(p, _)| *p == place && p.is_valid()) {
            Some((_, list)) => list.push(report),
            None => blocks.push((place, vec![report])),
        }
    }
    // The summary of a failed disjunction adds nothing to the errors of its alternatives.
    let in_place = |r: &Report| blocks.iter().any(|(_, l)| l.iter().any(|o| told_by(r, o)));
    let heads: Vec<bool> = blocks
        .iter()
        .map(|(_, list)| list.iter().all(|r| in_place(r)))
        .collect();
    let mut text = String::new();
    for ((place, list), _) in blocks.iter().zip(heads).filter(|(_, head)| !head) {
        let places = own_places(*place, list, sources, &is_own);
        write_block(&mut text, &places, list, sources, style);
    }
    let full = super::write_reports(reports, sources, style);
    let hidden = full.lines().count().saturating_sub(text.lines().count());
    (text, hidden)
}

fn write_block(
    text: &mut String,
    places: &[Pos],
    list: &[&Report],
    sources: &Sources,
    style: ReportStyle<'_>,
) {
    let shortest = list.iter().map(|r| r.path.len()).min().unwrap_or(0);
    let nearest = list.iter().filter(|r| r.path.len() == shortest);
    let mut lines: Vec<String> = nearest.map(|r| r.headline()).collect();
    lines.retain(|line| !line.ends_with(" errors in empty disjunction:") || list.len() == 1);
    let more = lines.len().saturating_sub(MAX_MESSAGES);
    lines.truncate(MAX_MESSAGES);
    if more > 0 {
        lines.push(format!("(and {more} more alternatives)"));
    }
    text.push_str(&lines.join("\n"));
    if !places.is_empty() {
        text.push(':');
    }
    for place in places {
        let _ = write!(text, "\n    {}", position_text(*place, sources, style));
    }
    text.push('\n');
}

/// Returns the position of a block, and others in somebody's own files that its errors name.
fn own_places(
    place: Pos,
    list: &[&Report],
    sources: &Sources,
    is_own: &impl Fn(&str) -> bool,
) -> Vec<Pos> {
    let own = |p: &Pos| sources.locate(*p).is_some_and(|at| is_own(&at.name));
    let named = list.iter().flat_map(|r| r.more.iter().copied());
    let mut places: Vec<Pos> = Vec::new();
    for place in std::iter::once(place).chain(named.filter(own)) {
        if place.is_valid() && !places.contains(&place) && places.len() < MAX_POSITIONS {
            places.push(place);
        }
    }
    places
}

/// Returns true if `report` only summarises failed alternatives, and `other` is one of them.
fn told_by(report: &Report, other: &Report) -> bool {
    report.message.ends_with(" errors in empty disjunction:")
        && report.path == other.path
        && report.message != other.message
}

/// Returns the first position of an error in the user's own files. That of a conflicting value
/// comes first.
fn own_place(report: &Report, sources: &Sources, is_own: &impl Fn(&str) -> bool) -> Pos {
    let own = |p: &Pos| sources.locate(*p).is_some_and(|at| is_own(&at.name));
    let places = std::iter::once(report.primary).chain(report.more.iter().copied());
    let mut places = places.filter(|p| p.is_valid());
    places
        .clone()
        .find(own)
        .or_else(|| places.next())
        .unwrap_or(Pos::NONE)
}
