//! Reduces evaluation errors to their causes.

use super::{Files, Finding, places};
use crate::cue::view::GENERATED;
use pravo_cue::print::Reason;
use std::collections::{BTreeMap, HashSet};
use std::mem::discriminant;

/// Drops the errors that follow from others, and merges those about one value.
pub(super) fn reduce(files: Files<'_>, findings: Vec<Finding>) -> Vec<Finding> {
    let findings = without_null_branches(files, without_consequences(findings));
    let mut findings = one_for_each_value(&findings);
    findings.iter_mut().for_each(value_first);
    findings
}

/// Drops errors that only follow from another: an interpolation or a call with a wrong value in it,
/// and the count of failed alternatives.
fn without_consequences(findings: Vec<Finding>) -> Vec<Finding> {
    let mut wrong_paths = HashSet::new();
    let mut causes = HashSet::new();
    for Finding { report, reason, .. } in &findings {
        if !matches!(reason, Reason::InInterpolation(_)) {
            wrong_paths.insert(report.path.clone());
        }
        if !matches!(reason, Reason::InCall(_)) {
            let known = places(report).filter(|at| at.is_valid());
            causes.extend(known.map(|at| (at, discriminant(reason))));
        }
    }

    let follows = |finding: &Finding| match &finding.reason {
        Reason::NoAlternative => true,
        Reason::InInterpolation(_) => {
            finding.help.is_none() && wrong_paths.contains(&finding.report.path)
        }
        Reason::InCall(cause) => {
            places(&finding.report).any(|at| causes.contains(&(at, discriminant(&**cause))))
        }
        _ => false,
    };
    let (consequences, left): (Vec<_>, Vec<_>) = findings.into_iter().partition(follows);
    if left.is_empty() { consequences } else { left }
}

/// Leaves out the branch for null of an attribute that may be null: only what is wrong with the
/// other one helps.
fn without_null_branches(files: Files<'_>, findings: Vec<Finding>) -> Vec<Finding> {
    let is_null_branch = |finding: &Finding| {
        let mut positions = places(&finding.report).filter_map(|pos| files.position(pos));
        sides(finding).is_some_and(|sides| sides.iter().any(|side| side.value == "null"))
            && positions.any(|position| position.file.contains(GENERATED))
    };
    let (mut nulls, left): (Vec<_>, Vec<_>) = findings.into_iter().partition(is_null_branch);

    nulls.retain(|null| {
        // If a struct or list fails for no reason of its own, it reads something that is wrong.
        let has_parts =
            sides(null).is_some_and(|[one, _]| matches!(one.kind, Some("struct" | "list")));
        let is_below = |other: &Finding| other.report.path.starts_with(&null.report.path);
        left.is_empty() || !has_parts && !left.iter().any(is_below)
    });
    left.into_iter().chain(nulls).collect()
}

/// Merges the errors about the alternatives that one value does not fit.
fn one_for_each_value(findings: &[Finding]) -> Vec<Finding> {
    let mut values: BTreeMap<&[String], Vec<&Finding>> = BTreeMap::new();
    for finding in findings.iter().filter(|it| sides(it).is_some()) {
        values
            .entry(&finding.report.path)
            .or_default()
            .push(finding);
    }

    let merged = |finding: &Finding| {
        let Some(conflicts) = values.get(&finding.report.path[..]) else {
            return Some(finding.clone());
        };
        // An alternative without that field says nothing where another has it.
        if finding.reason == Reason::NotAllowed {
            return None;
        }
        match wanted(conflicts) {
            Some(one) => std::ptr::eq(conflicts[0], finding).then_some(one),
            None => Some(finding.clone()),
        }
    };
    findings.iter().filter_map(merged).collect()
}

/// Puts the position of a value before that of the bound that it violates.
fn value_first(finding: &mut Finding) {
    if matches!(
        finding.reason,
        Reason::OutOfBound(_) | Reason::Unsatisfied { length: 0, .. }
    ) && let Some(value) = finding.report.more.first_mut()
    {
        std::mem::swap(value, &mut finding.report.primary);
    }
}

/// Combines several errors about one value into one that says what was expected and what was found.
fn wanted(findings: &[&Finding]) -> Option<Finding> {
    let conflicts = Vec::from_iter(findings.iter().filter_map(|it| sides(it)));
    let [first, _, ..] = &conflicts[..] else {
        return None;
    };
    let is_in_all = |side: &&Side<'_>| {
        conflicts
            .iter()
            .all(|pair| pair.iter().any(|it| it.value == side.value))
    };
    let found = first.iter().find(is_in_all)?.value;
    let others = Vec::from_iter(
        conflicts
            .iter()
            .map(|[a, b]| if a.value == found { b } else { a }),
    );

    // A type that fits stands for its default.
    let is_type = |side: &Side<'_>| side.kind == Some(side.value);
    let has_type = |side: &Side<'_>| others.iter().any(|it| is_type(it) && it.kind == side.kind);
    let listed = others
        .iter()
        .filter(|side| is_type(side) || !has_type(side));
    let mut listed = Vec::from_iter(listed.map(|side| side.value));
    listed.dedup();
    let wanted = match listed.split_last()? {
        (last, []) => (*last).to_owned(),
        (last, first) => format!("{} or {last}", first.join(", ")),
    };

    let typed = others.iter().position(|side| is_type(side));
    let mut one = findings[0].clone();
    one.reword(format!("want {wanted}, found {found}"));
    one.reason = typed.map_or(Reason::NoAlternative, |at| findings[at].reason.clone());
    let is_common = |pos: &&_| findings.iter().all(|it| it.report.more.contains(*pos));
    if let Some(common) = one.report.more.iter().find(is_common) {
        one.report.primary = *common;
    }
    Some(one)
}

/// One side of a conflict, with its type if the types conflict too.
struct Side<'a> {
    value: &'a str,
    kind: Option<&'a str>,
}

/// Returns the sides of a conflict that has no explanation of its own.
fn sides(finding: &Finding) -> Option<[Side<'_>; 2]> {
    let (Reason::Conflict { values, types }, None) = (&finding.reason, &finding.help) else {
        return None;
    };
    Some([0, 1].map(|at| Side {
        value: &values[at],
        kind: types.as_ref().map(|types| types[at].as_str()),
    }))
}
