//! Looks an unknown name up among fields, packages, and Terraform's functions and keywords.

use super::text::Text;
use crate::cue::functions;
use crate::cue::generate::{FUNCTIONS_IMPORT, PRAVO_IMPORT};
use crate::cue::view::nearest;
use pravo_cue::builtin::by_short_name;
use pravo_model::CommandHints;
use std::collections::BTreeSet;

/// The definitions of a provider instance that hold its types.
const TYPES: [&str; 4] = ["#Resource", "#Data", "#Ephemeral", "#Function"];

/// The names that are in scope everywhere.
const PREDECLARED: [&str; 7] = ["true", "false", "null", "string", "number", "int", "bool"];

/// Returns advice for the reference that begins a line of text. `labels` are those of the user's
/// files.
pub(super) fn advice(
    line: &str,
    labels: &BTreeSet<&str>,
    command_hints: &CommandHints,
) -> Option<String> {
    let text = Text::new(line);
    let name = text.tokens.first()?.text;
    let steps = Vec::from_iter(text.between(0, text.end_of_chain(0, &["."])).split('.'));

    if text.at(1) == "(" {
        let general = "CUE's functions are in packages, such as \"strings\" and \"list\"";
        return Some(functions::instead_of(name).unwrap_or_else(|| general.to_owned()));
    }
    if let Some(help) = package(&steps, labels, command_hints).or_else(|| keyword(&steps)) {
        return Some(help);
    }

    let dashed = text.between(0, text.end_of_chain(0, &["-"]));
    if labels.contains(format!("\"{dashed}\"").as_str()) {
        return Some(format!(
            "a label in quotes can't be read by its name; call it {} without quotes, or read it \
             through its parent: parent[\"{dashed}\"]",
            dashed.replace('-', "_")
        ));
    }
    if labels.contains(name) {
        return Some(format!(
            "{name} is visible only inside the braces that declare it; refer to it by its path, or \
             declare it outside its loop or condition too: {name}: {{}}"
        ));
    }

    let is_type = name.trim_start_matches('_').contains('_');
    let provider = name.split('_').next()?;
    let has_provider = labels.contains(format!("${provider}").as_str());
    let known = labels.iter().copied().filter(|it| !it.starts_with('"'));
    Some(
        match (nearest(name, known.chain(PREDECLARED)), &steps[1..]) {
            (_, rest @ [field, ..]) if is_type && labels.contains(field) => {
                format!("a resource is read without its type: {}", rest.join("."))
            }
            (meant, []) if is_type && (has_provider || meant.is_none() && text.at(1) == "&") => {
                format!("a type belongs to its provider: ${provider}.#Resource.{name}")
            }
            (Some(meant), _) => format!("did you mean {meant}?"),
            (None, []) if !name.starts_with(['#', '_', '$']) => {
                "declare a field of this name, or put the word in double quotes if it is text"
                    .to_owned()
            }
            (None, _) => format!("declare it in a file of this package: {name}: …"),
        },
    )
}

/// Returns advice if a reference begins with a package or a provider.
fn package(
    steps: &[&str],
    labels: &BTreeSet<&str>,
    command_hints: &CommandHints,
) -> Option<String> {
    let [name, member, ..] = *steps else {
        return None;
    };
    let provider = name.trim_start_matches('$');
    let path = match name {
        "pravo" => PRAVO_IMPORT.to_owned(),
        "terraform" if member.starts_with('#') => FUNCTIONS_IMPORT.to_owned(),
        _ if member == "#Provider" => format!("pravo.dev/providers/NAMESPACE/{name}"),
        _ if TYPES.contains(&member) => {
            let instances = labels.iter().copied().filter(|it| it.starts_with('$'));
            return Some(match nearest(name, instances) {
                Some(meant) => format!("did you mean {meant}?"),
                None => format!(
                    "import \"pravo.dev/providers/NAMESPACE/{provider}\", declare ${provider}: \
                     {provider}.#Provider, and run {}",
                    command_hints.quote("init")
                ),
            });
        }
        "path" if !member.starts_with(char::is_uppercase) => return None,
        _ => by_short_name(name)?.path.to_owned(),
    };
    Some(format!(
        "add import \"{path}\" below the package clause; each file has its own imports"
    ))
}

/// Returns advice if a reference begins with a word that another language knows.
fn keyword(steps: &[&str]) -> Option<String> {
    let text = match *steps {
        ["var", name, ..] => {
            return Some(format!(
                "a variable is a field with a tag, {name}: string @tag({name}), and read by its \
                 name: {name}"
            ));
        }
        ["local" | "locals", _, ..] => "any field can be read by its name, without local",
        ["data", _, ..] => {
            "a data source is read by the name of its field, as a resource is, without data and \
             its type"
        }
        ["module", _, ..] => {
            "what a definition made is read by the name of its field, without module"
        }
        ["each", _, ..] => "a loop names what it goes through: for name, x in … {(name): …}",
        ["count", _, ..] => "a loop names its index: [for i in list.Range(0, 3, 1) {…}]",
        ["path", _, ..] => "file names are relative to the root, so leave this part out",
        ["terraform", _, ..] => {
            "what differs between environments comes from a tag: env: string @tag(env)"
        }
        ["self" | "this", _, ..] => "read another attribute through the name of the resource",
        ["all"] => "put it in quotes: \"all\"",
        ["any"] => "the type of any value is written _",
        ["nil" | "None" | "undefined"] => "write null, or leave the field out",
        ["yes" | "no"] => "write true or false",
        ["boolean" | "integer" | "str" | "list" | "map" | "object"] => {
            "the types are string, number, int, bool, [...string] and {[string]: string}"
        }
        _ => return None,
    };
    Some(text.to_owned())
}
