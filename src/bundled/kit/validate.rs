//! Validation: whether a configuration, which may hold unknown values, fits a shape.

use super::{Check, Fault, Faults, Field, Object, Presence, Shape};
use pravo_model::{AttributePath, Data, PathStep};

/// Returns every problem with the configuration of a type.
pub fn validate(name: &str, shape: &Shape, config: &Object) -> Faults {
    let mut faults = Faults::default();
    all_faults(
        &shape.fields,
        config,
        &AttributePath::default(),
        &mut faults,
    );
    if !shape.any_of.is_empty()
        && let Some(fault) = none_set(shape.any_of, config)
    {
        faults.push(fault);
    }
    if let Some(advice) = shape.deprecated {
        faults.push(Fault::warning(format!("{name} is deprecated"), advice));
    }
    faults
}

/// The integers of an object that do not fit 64 bits or have a fraction.
pub fn misfits(shape: &Shape, object: &Object) -> Faults {
    let mut faults = Faults::default();
    for field in &shape.fields {
        if let Some(fault) = misfit(field, object.get(field.name)) {
            faults.push(fault.on(field.name));
        }
    }
    faults
}

/// Adds the problems with the attributes of the object at a path.
fn all_faults(fields: &[Field], config: &Object, place: &AttributePath, faults: &mut Faults) {
    for field in fields {
        let path = place.then(PathStep::Attribute(field.name.to_owned()));
        field_faults(field, config, &path, faults);
        let blocks = config.list(field.name).iter().enumerate();
        for (index, block) in blocks.filter(|_| !field.nested.is_empty()) {
            if let Some(block) = Object::of(block) {
                let path = path.then(PathStep::Index(index));
                all_faults(&field.nested, &block, &path, faults);
            }
        }
    }
}

fn field_faults(field: &Field, config: &Object, path: &AttributePath, faults: &mut Faults) {
    let value = config.get(field.name);
    let name = field.name;
    if field.presence == Presence::Computed && !value.is_null() {
        let fault = Fault::error(
            format!("`{name}` cannot be set"),
            "The provider decides its value. Remove it from the configuration.",
        );
        faults.push(fault.at(path.clone()));
    }
    if field.presence == Presence::Required && value.is_null() {
        let fault = Fault::error(
            format!("`{name}` is missing"),
            "The configuration must set it to a value other than null.",
        );
        faults.push(fault.at(path.clone()));
    }
    if let Some(fault) = misfit(field, value) {
        faults.push(fault.at(path.clone()));
        return;
    }
    for check in &field.checks {
        check_faults(check, name, value, config, path, faults);
    }
    if let Some(advice) = field.deprecated
        && !value.is_null()
        && *value != Data::Unknown
    {
        let fault = Fault::warning(format!("`{name}` is deprecated"), advice);
        faults.push(fault.at(path.clone()));
    }
}

fn misfit(field: &Field, value: &Data) -> Option<Fault> {
    let Data::Number(number) = value else {
        return None;
    };
    (field.whole && number.as_i64().is_none()).then(|| {
        Fault::error(
            format!("`{}` is not a whole number of 64 bits", field.name),
            format!("It is {number}."),
        )
    })
}

fn check_faults(
    check: &Check,
    name: &str,
    value: &Data,
    config: &Object,
    path: &AttributePath,
    faults: &mut Faults,
) {
    match (check, value) {
        (Check::Each(check), Data::List(items)) => {
            for (index, item) in items.iter().enumerate() {
                let path = path.then(PathStep::Index(index));
                check_faults(check, name, item, config, &path, faults);
            }
        }
        _ => {
            if let Some(fault) = check_fault(check, name, value, config) {
                faults.push(fault.at(path.clone()));
            }
        }
    }
}

fn check_fault(check: &Check, name: &str, value: &Data, config: &Object) -> Option<Fault> {
    match check {
        Check::ExactlyOneOf(group) => return exactly_one(group, name, value, config),
        Check::AnyOf(group) => return none_set(group, config),
        _ if value.is_null() || *value == Data::Unknown => return None,
        _ => {}
    }
    match check {
        Check::AtLeast(least) => {
            let number = number(value)?;
            (number < *least).then(|| {
                Fault::error(
                    format!("`{name}` is too small"),
                    format!("It must be {least} or more, and is {number}."),
                )
            })
        }
        Check::OneOf(texts) => {
            let text = value.as_str()?;
            (!texts.contains(&text)).then(|| {
                Fault::error(
                    format!("`{name}` cannot be {text:?}"),
                    format!("It must be one of {}.", texts.join(", ")),
                )
            })
        }
        Check::AtMostItems(most) => {
            let Data::List(items) = value else {
                return None;
            };
            (items.len() > *most).then(|| {
                Fault::error(
                    format!("There are too many of `{name}`"),
                    format!("There may be {most}, and there are {}.", items.len()),
                )
            })
        }
        Check::AtLeastSumOf(parts) => at_least_sum(parts, name, value, config),
        Check::Without(other) => {
            let value = config.get(other);
            (!value.is_null() && *value != Data::Unknown).then(|| {
                Fault::error(
                    format!("`{name}` and `{other}` cannot be set together"),
                    "Remove one of them.",
                )
            })
        }
        Check::With(other) => config.get(other).is_null().then(|| {
            Fault::error(
                format!("`{name}` needs `{other}`"),
                format!("Set `{other}` as well, or remove `{name}`."),
            )
        }),
        Check::Rule(rule) => rule(value, config),
        Check::Each(_) | Check::ExactlyOneOf(_) | Check::AnyOf(_) => None,
    }
}

fn number(value: &Data) -> Option<i64> {
    match value {
        Data::Number(number) => number.as_i64(),
        _ => None,
    }
}

fn quoted(names: &[&str]) -> String {
    let names: Vec<String> = names.iter().map(|name| format!("`{name}`")).collect();
    names.join(", ")
}

fn none_set(group: &[&str], config: &Object) -> Option<Fault> {
    let none = group.iter().all(|name| config.get(name).is_null());
    none.then(|| {
        Fault::error(
            format!("One of {} must be set", quoted(group)),
            "The configuration sets none of them.",
        )
    })
}

fn exactly_one(group: &[&str], name: &str, value: &Data, config: &Object) -> Option<Fault> {
    if *value == Data::Unknown {
        return None;
    }
    let others = group.iter().filter(|other| **other != name);
    let mut set = usize::from(!value.is_null());
    for other in others {
        match config.get(other) {
            Data::Unknown => return None,
            Data::Null => {}
            _ => set += 1,
        }
    }
    (set != 1).then(|| {
        let found = if set == 0 {
            "none".to_owned()
        } else {
            set.to_string()
        };
        Fault::error(
            format!("Exactly one of {} must be set", quoted(group)),
            format!("The configuration sets {found} of them."),
        )
    })
}

fn at_least_sum(parts: &[&str], name: &str, value: &Data, config: &Object) -> Option<Fault> {
    let number = number(value)?;
    let mut sum: i128 = 0;
    for part in parts {
        match config.get(part) {
            Data::Unknown => return None,
            _ => sum += i128::from(config.integer(part).unwrap_or(0)),
        }
    }
    (i128::from(number) < sum).then(|| {
        Fault::error(
            format!("`{name}` is too small"),
            format!(
                "It must be {sum} or more, the sum of {}, and is {number}.",
                parts.join(", ")
            ),
        )
    })
}

#[cfg(test)]
mod tests;
