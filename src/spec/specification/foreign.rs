//! Finds references in the syntax of Terraform: to CUE, `"${web.id}"` is plain text.

use crate::Specification;
use pravo_state::{Address, AttributePath, Data, Diagnostic, PathStep};

impl Specification {
    /// Returns a warning, with its position, for each string in a node's configuration that refers
    /// to another node in that syntax.
    pub fn foreign_references(&mut self, address: &Address, config: &Data) -> Vec<Diagnostic> {
        let mut found = foreign_references(config, &|address| self.node(address).is_some());
        for warning in &mut found {
            let path = warning.attribute.as_deref().unwrap_or_default();
            warning.summary = format!("{address}.{path}: {}", warning.summary);
            let path = AttributePath::parse(path).unwrap_or_default();
            if let Some(place) = self.position_of(address, &path) {
                warning.detail = format!("    {place}");
            }
        }
        found
    }
}

/// Returns a warning for each text of a configuration that refers to a node in that syntax.
pub fn foreign_references(config: &Data, is_node: &dyn Fn(&Address) -> bool) -> Vec<Diagnostic> {
    let mut found = Vec::new();
    if may_refer(config) {
        find(config, &mut AttributePath::default(), is_node, &mut found);
    }
    found
}

/// Returns true if any string has a dollar sign. Most have none, so no paths are needed.
fn may_refer(data: &Data) -> bool {
    match data {
        Data::String(text) => text.contains('$'),
        Data::List(items) => items.iter().any(may_refer),
        Data::Map(entries) => entries.iter().any(|(_, value)| may_refer(value)),
        Data::Dynamic(_, value) => may_refer(value),
        Data::Null | Data::Bool(_) | Data::Number(_) | Data::Unknown => false,
    }
}

/// The path ends at a list: the order of a set is not the one in which it is written.
fn find(
    data: &Data,
    path: &mut AttributePath,
    is_node: &dyn Fn(&Address) -> bool,
    found: &mut Vec<Diagnostic>,
) {
    match data {
        Data::String(text) => {
            if let Some(reference) = reference(text, is_node) {
                let mut warning = Diagnostic::warning(format!(
                    "\"${{{reference}}}\" is taken as plain text; write \"\\({reference})\" for \
                     the value"
                ));
                warning.attribute = Some(path.to_string());
                found.push(warning);
            }
        }
        Data::List(items) => {
            for item in items {
                find(item, path, is_node, found);
            }
        }
        Data::Map(entries) => {
            for (name, value) in entries {
                path.0.push(PathStep::Attribute(name.to_owned()));
                find(value, path, is_node, found);
                path.0.pop();
            }
        }
        Data::Dynamic(_, value) => find(value, path, is_node, found),
        Data::Null | Data::Bool(_) | Data::Number(_) | Data::Unknown => {}
    }
}

/// Returns the first reference in a text that leads to a node or into one.
fn reference<'a>(text: &'a str, is_node: &dyn Fn(&Address) -> bool) -> Option<&'a str> {
    let mut inner = text.split("${").skip(1).filter_map(|rest| {
        let (inner, _) = rest.split_once('}')?;
        Some(inner.trim())
    });
    inner.find(|inner| {
        let steps = Address::parse(inner).map_or_else(|_| Vec::new(), |address| address.steps());
        (1..=steps.len()).any(|length| is_node(&Address::from_steps(&steps[..length])))
    })
}

#[cfg(test)]
mod tests;
