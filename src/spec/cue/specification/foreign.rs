//! Finds references in the syntax of Terraform: to CUE, `"${web.id}"` is plain text.

use crate::Specification;
use pravo_model::{Address, AttributePath, Data, Diagnostic, PathStep};

impl Specification {
    /// Returns a warning, with its position, for each string in a configuration or an output that
    /// refers to another node in that syntax.
    pub fn foreign_references(&mut self, address: &Address, config: &Data) -> Vec<Diagnostic> {
        if self.called_node(address).is_some() {
            return Vec::new();
        }
        let mut found = foreign_references(config, &|address| self.node(address).is_some());
        for warning in &mut found {
            let path = warning.attribute.as_deref().unwrap_or_default();
            let subject = format!("{address}.{path}");
            let path = AttributePath::parse(path).unwrap_or_default();
            warning.add_subject(&subject);
            let output = self
                .outputs
                .iter()
                .find(|output| output.address == *address);
            let declared = output.and_then(|output| output.position.clone());
            if let Some(place) = declared.or_else(|| self.position_of(address, &path)) {
                warning.add_position(place);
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
            if let Some((written, reference)) = reference(text, is_node) {
                let mut warning = Diagnostic::warning(format!(
                    "\"${{{written}}}\" is taken as plain text; write \"\\({reference})\" for \
                     the value"
                ));
                warning.attribute = Some(path.to_string());
                found.push(warning.with_code(crate::codes::PLAIN_TEXT));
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

/// Returns the first interpolation of Terraform in a text, and what to write in its place. A
/// shell's `${HOME}` is none.
fn reference<'a>(text: &'a str, is_node: &dyn Fn(&Address) -> bool) -> Option<(&'a str, &'a str)> {
    let leads_to_node = |reference: &str| {
        let steps =
            Address::parse(reference).map_or_else(|_| Vec::new(), |address| address.steps());
        (1..=steps.len()).any(|length| is_node(&Address::from_steps(&steps[..length])))
    };
    let instead = |inner: &'a str| {
        if leads_to_node(inner) {
            return Some(inner);
        }
        if let Some((function, _)) = inner.split_once('(') {
            return crate::cue::functions::instead_of(function).map(|_| "…");
        }
        Address::parse(inner).ok()?;
        match inner.split_once('.')? {
            ("var" | "local" | "module", rest) => Some(rest),
            ("each", _) | ("count", "index") | ("terraform", "workspace") => Some("…"),
            ("path", "module" | "root" | "cwd") => Some("…"),
            ("data", rest) => Some(rest.split_once('.')?.1).filter(|it| leads_to_node(it)),
            (type_name, rest) => (type_name.contains('_') && leads_to_node(rest)).then_some(rest),
        }
    };

    text.split("${").skip(1).find_map(|rest| {
        let inner = rest.split_once('}')?.0.trim();
        Some((inner, instead(inner)?))
    })
}

#[cfg(test)]
mod tests;
