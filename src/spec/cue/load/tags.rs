//! Reports tag values that do not fit their fields. Everything that reads such a field fails
//! too, so this error is reported alone.

use crate::SpecErrors;
use crate::cue::view::{Path, View};
use pravo_cue::eval::error::ErrId;
use pravo_cue::eval::validate::Config;
use pravo_cue::print::{Explained, Reason};
use pravo_cue::syntax::literal::{quote_string, unquote_string};
use pravo_cue_load::Taken;

/// Returns an error for each field whose tag value does not fit it.
pub(super) fn wrong(view: &mut View, taken: &[Taken]) -> SpecErrors {
    let mut errors = SpecErrors::default();
    for (number, field) in taken.iter().enumerate() {
        let same = |other: &&Taken| other.pos == field.pos;
        if taken[..number].iter().any(|other| same(&other)) {
            continue;
        }
        let mut others = taken.iter().filter(same);
        if let Some(other) = others.find(|other| other.value != field.value) {
            let what = format!(
                "two values are given, {} and {}",
                shown(field),
                shown(other)
            );
            errors.append(error(view, field, &what));
            continue;
        }
        let reports = path(view, field).map(|path| reports(view, &path));
        if let Some(what) = reports.and_then(|reports| problem(view, field, &reports)) {
            errors.append(error(view, field, &what));
        }
    }
    errors
}

fn error(view: &View, field: &Taken, what: &str) -> SpecErrors {
    let position = view.locate(field.pos);
    SpecErrors::at(format!("tag {}: {what}", field.tag), position.as_ref())
        .with_code(crate::codes::TAG)
}

/// Returns the path of a field; `None` if a label on the way is computed.
fn path(view: &mut View, field: &Taken) -> Option<Path> {
    let package = view.ev.package_id(view.package).to_owned();
    let labels = field.path.iter().map(|text| match text.chars().next()? {
        '"' => Some(view.ev.string_label(&unquote_string(text).ok()?)),
        _ => Some(view.ev.identifier_label(text, &package)),
    });
    labels.collect()
}

/// Returns the errors of the value at a path.
fn reports(view: &mut View, path: &Path) -> Vec<Explained> {
    let root = view.root();
    let error = match view.ev.eval_path(root, path) {
        Ok(v) => view.ev.validate(v, Config::default()),
        Err(error) => error,
    };
    if error == ErrId::default() || view.ev.is_unknown(error) {
        return Vec::new();
    }
    view.ev.explain(error)
}

fn shown(field: &Taken) -> String {
    if field.is_text {
        quote_string(&field.value)
    } else {
        field.value.clone()
    }
}

/// Describes the errors of a field that got a tag value.
fn problem(view: &View, field: &Taken, reports: &[Explained]) -> Option<String> {
    let value = shown(field);
    let reported = reports.iter();
    let mut reported: Vec<&Explained> = reported
        .filter(|r| r.reason != Reason::NoAlternative)
        .collect();
    reported.sort_by_key(|it| {
        let positions = it.report.positions(&view.ev.sources);
        positions.first().map(|pos| pos.place())
    });
    let first = reported.first()?;
    let others: Option<Vec<&str>> = reported.iter().map(|r| other(&r.reason, &value)).collect();
    let Some(mut others) = others else {
        return Some(format!("{value} does not fit: {}", first.report.message));
    };
    others.dedup();
    if let Some(kind) = others
        .iter()
        .try_fold("", |kind, other| joined(kind, kind_of(other)))
        && field.is_text
    {
        let tag = &field.tag;
        return Some(format!(
            "{value} is text, and the field takes {}: write @tag({tag},type={kind})",
            others.join(" or ")
        ));
    }
    Some(match others[..] {
        [only] => format!("{value} is not {only}"),
        _ => format!("{value} is not one of {}", others.join(", ")),
    })
}

/// Returns what a value conflicts with.
fn other<'a>(reason: &'a Reason, value: &str) -> Option<&'a str> {
    match reason {
        Reason::OutOfBound(bound) => Some(bound),
        Reason::Conflict {
            values: [own, other] | [other, own],
            ..
        } if own == value => Some(other),
        _ => None,
    }
}

/// Returns the `type=` that a tag needs for a field with this constraint, or `None` for a string.
fn kind_of(taken: &str) -> Option<&'static str> {
    match taken {
        "int" => Some("int"),
        "number" | "float" => Some("number"),
        "bool" | "true" | "false" => Some("bool"),
        _ if taken.parse::<i64>().is_ok() => Some("int"),
        _ if taken.parse::<f64>().is_ok() => Some("number"),
        _ => None,
    }
}

/// Returns the tag type for a disjunction of two constraints.
fn joined(one: &'static str, other: Option<&'static str>) -> Option<&'static str> {
    match (one, other?) {
        ("", other) => Some(other),
        (one, other) if one == other => Some(one),
        ("int" | "number", "int" | "number") => Some("number"),
        _ => None,
    }
}
