//! Chooses the action for one object by comparing its prior and planned values.

pub mod destroy;
pub mod naming;
pub mod same;

use crate::propose::inside;
use crate::{Action, Path, PathStep};
use pravo_model::Data;
use pravo_model::schema::{Attribute, AttributeKind, Block};

/// Filters the provider's `requires_replace` paths down to those that force a replacement: their
/// values differ, may differ, or are write-only. Without a prior object there are none.
///
/// # Errors
/// Returns a path that exists in neither object.
pub fn forcing_paths(
    block: &Block,
    prior: &Data,
    planned: &Data,
    listed: &[Path],
) -> Result<Vec<Path>, Path> {
    if prior.is_null() {
        return Ok(Vec::new());
    }
    let mut kept = Vec::new();
    for path in listed {
        let (was, will) = (value_at(prior, path), value_at(planned, path));
        if was.is_none() && will.is_none() {
            return Err(path.clone());
        }
        let was = was.unwrap_or(&Data::Null);
        let will = will.unwrap_or(&Data::Null);
        let differs = !was.means(will) || !was.is_wholly_known() || !will.is_wholly_known();
        if (differs || is_write_only(block, path)) && !kept.contains(path) {
            kept.push(path.clone());
        }
    }
    Ok(kept)
}

/// Returns the value at a path. A path into an unknown value returns that unknown value.
pub fn value_at<'a>(data: &'a Data, path: &Path) -> Option<&'a Data> {
    let mut at = data;
    for step in &path.0 {
        at = match (step, at) {
            (_, Data::Unknown) => return Some(at),
            (_, Data::Dynamic(_, inner)) => step_into(step, inner)?,
            _ => step_into(step, at)?,
        };
    }
    Some(at)
}

fn step_into<'a>(step: &PathStep, data: &'a Data) -> Option<&'a Data> {
    match (step, data) {
        (PathStep::Attribute(name) | PathStep::Key(name), Data::Map(entries)) => entries.get(name),
        (PathStep::Index(at), Data::List(items)) => items.get(*at),
        _ => None,
    }
}

fn is_write_only(block: &Block, path: &Path) -> bool {
    let mut block = Some(block);
    let mut attributes: Option<&[Attribute]> = block.map(|b| b.attributes.as_slice());
    for step in &path.0 {
        let PathStep::Attribute(name) = step else {
            continue;
        };
        let attribute = attributes.and_then(|all| all.iter().find(|a| a.name == *name));
        if let Some(attribute) = attribute {
            if attribute.write_only {
                return true;
            }
            block = None;
            attributes = match &attribute.kind {
                AttributeKind::Nested(_, inner) => Some(inner),
                AttributeKind::Value(_) => None,
            };
        } else {
            let nested = block.and_then(|b| b.nested(name));
            block = nested.map(|n| &n.block);
            attributes = block.map(|b| b.attributes.as_slice());
        }
    }
    false
}

/// Returns the action that turns a prior object into a planned one.
///
/// `forcing` is the result of [`forcing_paths`]. `requested` is true if the user asked for a
/// replacement.
pub fn decide(prior: &Data, planned: &Data, forcing: &[Path], requested: bool) -> Action {
    if prior.is_null() {
        return Action::Create;
    }
    if !forcing.is_empty() || requested {
        return Action::Replace;
    }
    if prior.means(planned) && planned.is_wholly_known() {
        return Action::NoOp;
    }
    Action::Update
}

/// Returns the top-level attributes whose values differ, sorted.
pub fn differing(before: &Data, after: &Data) -> Vec<String> {
    let (Data::Map(b), Data::Map(a)) = (before, after) else {
        return Vec::new();
    };
    let differs = |name: &&str| {
        let (was, will) = (inside(before, name), inside(after, name));
        !was.means(will) || !will.is_wholly_known()
    };
    let gone = b.keys().filter(|name| !a.contains_key(name));
    let mut names: Vec<String> = a
        .keys()
        .chain(gone)
        .filter(differs)
        .map(str::to_owned)
        .collect();
    names.sort_unstable();
    names
}

#[cfg(test)]
mod tests;
