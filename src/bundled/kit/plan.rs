//! Plans a change from the prior state, the configuration and the proposed state.

use super::validate::misfits;
use super::{Change, Draft, Faults, Field, Modifier, Object, Resource, Shape};
use pravo_model::{AttributePath, Data, PathStep};

/// The result of a plan.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Planned {
    /// The state after the apply, with what is not known yet as unknown; null for a destroy.
    pub state: Data,
    /// The attributes that ask for a replacement, sorted, each once.
    pub requires_replace: Vec<AttributePath>,
    /// The errors and warnings.
    pub faults: Faults,
}

/// Plans a change of a type, by the rules of its attributes and then by its own.
///
/// `prior` is null for a create. `proposed` is null for a destroy; else it is the configuration
/// with the prior values of the computed attributes that the configuration leaves out.
pub fn plan(
    shape: &Shape,
    resource: &dyn Resource,
    prior: &Data,
    config: &Data,
    proposed: &Data,
) -> Planned {
    let Some(proposed) = Object::of(proposed) else {
        return Planned::default();
    };
    let config = Object::of(config).unwrap_or_default();
    let prior = Object::of(prior).map(|state| shape.complete(&state));
    let mut planned = shape.complete(&proposed);
    fill_defaults(shape, &config, &mut planned);
    if prior.as_ref() != Some(&planned) {
        mark_unknown(shape, &config, &mut planned);
    }
    let mut faults = misfits(shape, &config);
    let mut draft = Draft {
        prior: prior.as_ref(),
        config: &config,
        planned,
        requires_replace: Vec::new(),
    };
    for field in &shape.fields {
        modify(field, &mut draft, &mut faults);
    }
    if !faults.has_error()
        && let Err(found) = resource.plan(&mut draft)
    {
        faults.extend(found);
    }
    let mut requires_replace = draft.requires_replace;
    requires_replace.sort();
    requires_replace.dedup();
    Planned {
        state: draft.planned.into(),
        requires_replace,
        faults,
    }
}

/// Puts the default of each attribute that the configuration leaves out.
pub fn fill_defaults(shape: &Shape, config: &Object, planned: &mut Object) {
    for field in &shape.fields {
        if let Some(default) = &field.default
            && config.get(field.name).is_null()
        {
            planned.set(field.name, default.clone());
        }
    }
}

fn mark_unknown(shape: &Shape, config: &Object, planned: &mut Object) {
    for field in &shape.fields {
        if field.is_computed() && field.default.is_none() && config.get(field.name).is_null() {
            planned.set(field.name, Data::Unknown);
        }
    }
}

fn modify(field: &Field, draft: &mut Draft<'_>, faults: &mut Faults) {
    for modifier in &field.modifiers {
        let prior = draft.prior;
        let change = Change {
            config: draft.config.get(field.name),
            prior: prior.map_or(&Data::Null, |p| p.get(field.name)),
            planned: draft.planned.get(field.name),
            whole_config: draft.config,
        };
        let differs = prior.is_some() && change.planned != change.prior;
        let mut value = None;
        let mut replace = false;
        match modifier {
            Modifier::Keep => {
                let open = *change.planned == Data::Unknown && *change.config != Data::Unknown;
                value = (prior.is_some() && open).then(|| change.prior.clone());
            }
            Modifier::Replace => replace = differs,
            Modifier::ReplaceIf(agrees) => replace = differs && agrees(&change),
            Modifier::Compute(compute) => match compute(&change) {
                Ok(computed) => value = computed,
                Err(fault) => faults.push(fault),
            },
        }
        if replace {
            let path = AttributePath::attribute(field.name);
            let below = changed_below(field, &change, &path);
            draft.requires_replace.extend(below);
            draft.requires_replace.push(path);
        }
        if let Some(value) = value {
            draft.planned.set(field.name, value);
        }
    }
}

/// Returns the attributes in planned blocks that differ from those of the prior block at the same
/// index.
fn changed_below(field: &Field, change: &Change<'_>, path: &AttributePath) -> Vec<AttributePath> {
    let Data::List(planned) = change.planned else {
        return Vec::new();
    };
    let mut changed = Vec::new();
    for (index, block) in planned.iter().enumerate() {
        let before = match change.prior {
            Data::List(blocks) => blocks.get(index),
            _ => None,
        };
        for inner in &field.nested {
            let value = |block: &Data| block.get(inner.name).cloned().unwrap_or_default();
            if value(block) != before.map(value).unwrap_or_default() {
                let place = path.then(PathStep::Index(index));
                changed.push(place.then(PathStep::Attribute(inner.name.to_owned())));
            }
        }
    }
    changed
}

#[cfg(test)]
mod tests;
