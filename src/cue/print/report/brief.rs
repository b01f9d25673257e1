//! Shortens errors for a person who wrote one wrong value: what conflicts, and where they wrote it.

use std::fmt::Write;

use super::{Report, ReportStyle, position_text};
use crate::syntax::source::{Pos, Sources};

/// The maximum number of messages that are shown for one position.
const MAX_MESSAGES: usize = 3;

/// The maximum number of other positions that are shown with them.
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
    let mut text = String::new();
    for block in brief_blocks(reports, sources, is_own) {
        let mut lines = Vec::from_iter(block.reports.iter().map(|at| reports[*at].headline()));
        if block.omitted > 0 {
            lines.push(format!("(and {} more alternatives)", block.omitted));
        }
        text.push_str(&lines.join("\n"));
        if !block.positions.is_empty() {
            text.push(':');
        }
        for place in block.positions {
            let _ = write!(text, "\n    {}", position_text(place, sources, style));
        }
        text.push('\n');
    }

    let full = super::write_reports(reports, sources, style);
    let hidden = full.lines().count().saturating_sub(text.lines().count());
    (text, hidden)
}

/// The errors about one position in the user's own files.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct BriefBlock {
    /// The indexes of the reports to show.
    pub reports: Vec<usize>,
    /// The number of further reports with a path as short as theirs.
    pub omitted: usize,
    /// The position, followed by the user's other positions that it conflicts with.
    pub positions: Vec<Pos>,
}

/// Returns the blocks that [`write_brief`] prints.
pub fn brief_blocks(
    reports: &[Report],
    sources: &Sources,
    is_own: impl Fn(&str) -> bool,
) -> Vec<BriefBlock> {
    let mut by_place: Vec<(Pos, Vec<usize>)> = Vec::new();
    for (at, report) in reports.iter().enumerate() {
        let place = own_place(report, sources, &is_own);
        match by_place
            .iter_mut()
            .find(|(p, _)| *p == place && p.is_valid())
        {
            Some((_, list)) => list.push(at),
            None => by_place.push((place, vec![at])),
        }
    }

    // The summary of a failed disjunction adds nothing to the errors of its alternatives.
    let is_told = |at: &usize| reports.iter().any(|other| told_by(&reports[*at], other));
    by_place.retain(|(_, list)| !list.iter().all(is_told));

    let block = |(place, mut shown): (Pos, Vec<usize>)| {
        let all = Vec::from_iter(shown.iter().map(|at| &reports[*at]));
        let shortest = all.iter().map(|it| it.path.len()).min().unwrap_or(0);
        shown.retain(|at| {
            reports[*at].path.len() == shortest && (all.len() == 1 || !is_summary(&reports[*at]))
        });

        let omitted = shown.len().saturating_sub(MAX_MESSAGES);
        shown.truncate(MAX_MESSAGES);
        BriefBlock {
            reports: shown,
            omitted,
            positions: own_places(place, &all, sources, &is_own),
        }
    };
    by_place.into_iter().map(block).collect()
}

/// Returns true for the count of failed alternatives. A report that a caller built has only its
/// text.
fn is_summary(report: &Report) -> bool {
    report.message.ends_with(" errors in empty disjunction:")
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
    is_summary(report) && report.path == other.path && report.message != other.message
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
