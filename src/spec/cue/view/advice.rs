//! Adds the advice to evaluation errors that needs a look at the evaluated package.

mod spelling;
mod types;

use super::{Path, Shape, View};
use crate::cue::explain::Finding;
use pravo_cue::eval::label::Label;
use pravo_cue::eval::vertex::VId;
use pravo_cue::print::{Explained, Reason};
use pravo_cue::syntax::literal::unquote_string;
use pravo_cue::syntax::source::Pos;
use pravo_model::diagnostic::tokens::tokens;
use spelling::is_transposition;
pub(crate) use spelling::nearest;

/// The maximum number of errors that get advice.
const MOST: usize = 50;

/// The maximum number of attributes that a type may have for swapped letters in one of them to be
/// obvious. A log then has the message exactly as `cue` words it, which the specification of
/// `validate` shows.
const FEW_ATTRIBUTES: usize = 5;

/// The maximum number of fields that advice lists.
const MAX_LISTED: usize = 16;

/// Fields that Terraform users write in a resource out of habit, with advice for each.
const HABITS: [(&[&str], &str); 7] = [
    (
        &[
            "prevent_destroy",
            "create_before_destroy",
            "ignore_changes",
            "replace_triggered_by",
        ],
        "it belongs inside $lifecycle: {…}",
    ),
    (
        &["count", "for_each"],
        "write a loop around the resource: for name, x in … {(name): …}",
    ),
    (&["depends_on"], "it is called $depends_on"),
    (&["lifecycle"], "it is called $lifecycle"),
    (
        &["provider", "providers"],
        "a resource belongs to the provider that it is built from: $name.#Resource",
    ),
    (
        &["dynamic"],
        "write a loop in the list of the block: [for x in … {…}]",
    ),
    (
        &["provisioner", "connection"],
        "pravo runs nothing on a new machine; pass its first commands as user data",
    ),
];

/// Adds suggestions to errors.
pub(crate) fn explained(view: &mut View, errors: Vec<Explained>) -> Vec<Finding> {
    let mut findings = Vec::from_iter(errors.into_iter().map(Finding::from));
    for finding in findings.iter_mut().take(MOST) {
        if let Some(path) = path(view, &finding.report.path) {
            explain(view, &path, finding);
        }
    }
    findings
}

/// Returns `None` if there is nothing to add.
fn explain(view: &mut View, path: &[Label], finding: &mut Finding) -> Option<()> {
    match finding.reason.clone() {
        Reason::NotAllowed => match instead_of_field(view, path) {
            Some(advice) => finding.suggest(advice.to_owned()),
            None => allowed_field(view, path, finding)?,
        },
        Reason::Undefined(wrong) => match types::missing_type(view, path, &wrong) {
            Some((type_name, advice)) => {
                finding.reword(format!("undefined field: {type_name}"));
                finding.suggest(advice);
            }
            None => finding.suggest(instead_of_selector(view, path, &wrong)?),
        },
        Reason::Unsatisfied { validator, length } => {
            finding.reword(wrong_length(&validator, length)?)
        }
        Reason::InInterpolation(cause) => match *cause {
            Reason::WrongType { found, .. } if found == "struct" => {
                whole_node(view, path, finding, |name| {
                    format!("the whole of {name} is not a string")
                })?;
            }
            Reason::Undefined(wrong) => finding.suggest(instead_of_selector(view, path, &wrong)?),
            _ => {}
        },
        // A conflict with null says nothing about the expected type.
        Reason::Conflict {
            values,
            types: Some(types),
        } if !types.iter().any(|kind| kind == "null") => {
            let wanted = types.iter().find(|kind| *kind != "struct")?;
            let message = |name: &str| format!("want a {wanted}, found the whole of {name}");
            if whole_node(view, path, finding, message).is_none() {
                let (message, help) = list_or_struct(&view.label(*path.last()?), &values, &types)?;
                finding.correct(message, help);
            }
        }
        _ => {}
    }
    Some(())
}

/// Suggests the closest existing name for a missing step of a path.
pub(crate) fn meant(view: &View, target: &[Label], wrong: Label) -> Option<String> {
    let above = &target[..target.iter().position(|label| *label == wrong)?];
    let parent = view.vertex(above)?;
    let name = view.text(above);
    let wrong = view.label(wrong);
    if let Shape::List(_) = view.shape(parent) {
        return Some(format!("{name} is a list; write {name}[0].{wrong}"));
    }

    let names = fields(view, parent);
    if let Some(meant) = nearest(&wrong, names.iter().map(String::as_str)) {
        return Some(format!("did you mean {meant}?"));
    }
    if types::is_provider(view, parent) {
        return Some(format!(
            "a type is written {name}.#Resource.TYPE or {name}.#Data.TYPE"
        ));
    }
    let mut members = view.children(parent).into_iter();
    let member = members.find(|member| fields(view, *member).contains(&wrong))?;
    let member = view.text(&[above, &[view.ev.label(member)]].concat());
    Some(format!("did you mean {member}.{wrong}?"))
}

/// Suggests the allowed field that is nearest to the last label of `path`, or lists them.
fn allowed_field(view: &mut View, path: &[Label], finding: &mut Finding) -> Option<()> {
    let (last, above) = path.split_last()?;
    let wrong = view.label(*last);
    let parent = view.vertex(above)?;

    let arcs = view.ev.arcs(view.ev.deref(parent)).iter();
    let arcs = arcs.filter(|arc| !matches!(view.shape(**arc), Shape::Error(_)));
    let labels = arcs
        .map(|arc| view.ev.label(*arc))
        .filter(|l| l.is_string());
    let names: Vec<String> = labels.map(|label| view.label(label)).collect();
    let names = names.iter().map(String::as_str);
    let plain = Vec::from_iter(
        names
            .clone()
            .filter(|it| !it.starts_with('$') && *it != wrong),
    );

    let Some(meant) = nearest(&wrong, names) else {
        finding.help = Some(match plain.len() {
            1..=MAX_LISTED => format!("the fields here are {}", plain.join(", ")),
            _ => "pravo schema TYPE lists the attributes of a resource type".to_owned(),
        });
        return Some(());
    };
    let help = format!("did you mean {meant}?");
    if plain.len() <= FEW_ATTRIBUTES && is_transposition(&wrong, meant) && is_node(view, parent) {
        finding.help = Some(help);
    } else {
        finding.suggest(help);
    }
    Some(())
}

/// Rewords the errors of `list.MinItems` and `list.MaxItems`, which print the whole list.
fn wrong_length(validator: &str, found: usize) -> Option<String> {
    let (bound, limit) = match validator.strip_suffix(')')?.split_once('(')? {
        ("list.MinItems", limit) => ("least", limit),
        ("list.MaxItems", limit) => ("most", limit),
        _ => return None,
    };
    let plural = if limit == "1" { "" } else { "s" };
    Some(format!(
        "want at {bound} {limit} element{plural}, found {found}"
    ))
}

/// Returns the labels of a path that an error names; `None` if something on the way is not there.
fn path(view: &View, texts: &[String]) -> Option<Path> {
    let mut v = view.root();
    let mut path = Path::new();
    for text in texts {
        let inner = view.ev.deref(v);
        let is = |arc: &&VId| view.ev.label_text(view.ev.label(**arc)) == *text;
        let arc = view.ev.arcs(inner).iter().find(is);
        match arc {
            Some(arc) => {
                path.push(view.ev.label(*arc));
                v = *arc;
            }
            // A field that is not allowed does not always exist as a vertex.
            None if path.len() + 1 == texts.len() => {
                let name = if text.starts_with('"') {
                    unquote_string(text).ok()?
                } else {
                    text.clone()
                };
                path.push(Label::string(view.ev.names.lookup(&name)?));
            }
            None => return None,
        }
    }
    Some(path)
}

/// Returns the names of the regular fields that a struct has or may have.
fn fields(view: &View, v: VId) -> Vec<String> {
    let inner = view.ev.deref(v);
    let arcs = view.ev.arcs(inner).iter();
    let regular = arcs.filter(|arc| view.ev.label(**arc).is_string());
    regular.map(|arc| view.label(view.ev.label(*arc))).collect()
}

/// Returns true if a vertex was built from a type of a provider.
fn is_node(view: &mut View, v: VId) -> bool {
    let kind = view.named(v, "$kind");
    let kind = kind.map(|kind| view.shape(kind));
    matches!(kind, Some(Shape::String(kind)) if kind == "resource" || kind == "data")
}

/// Returns advice for a field name that comes from Terraform.
fn instead_of_field(view: &mut View, path: &[Label]) -> Option<&'static str> {
    let (last, above) = path.split_last()?;
    let wrong = view.label(*last);
    let parent = view.vertex(above)?;
    if !is_node(view, parent) {
        return None;
    }
    let mut habits = HABITS.iter();
    let (_, advice) = habits.find(|(words, _)| words.contains(&wrong.as_str()))?;
    Some(advice)
}

/// Returns the nearest name to one that a value selects and that is not there.
fn instead_of_selector(view: &mut View, path: &[Label], wrong: &str) -> Option<String> {
    let targets = view.own_positions(path).into_iter();
    let mut found = targets.filter_map(|(target, _)| {
        let wrong = *target.iter().find(|label| view.label(**label) == wrong)?;
        meant(view, &target, wrong)
    });
    found.next()
}

/// Rewords an error if a whole resource was given instead of one of its attributes.
fn whole_node(
    view: &mut View,
    path: &[Label],
    finding: &mut Finding,
    message: impl Fn(&str) -> String,
) -> Option<()> {
    let (node, position) = node_in(view, path)?;
    finding.correct(
        message(&view.text(&node)),
        format!("write {}", read(view, &node)),
    );
    finding.report.primary = position;
    finding.report.more.clear();
    Some(())
}

/// Returns a node that a value refers to as a whole, and the position of that reference.
fn node_in(view: &mut View, path: &[Label]) -> Option<(Path, Pos)> {
    let mut targets = view.own_positions(path).into_iter();
    targets.find(|(target, _)| {
        view.vertex(target)
            .is_some_and(|v| view.named(v, "$kind").is_some())
            && !target.iter().any(|label| label.is_definition())
    })
}

/// Returns an example of reading an attribute of a node.
fn read(view: &mut View, node: &[Label]) -> String {
    let name = view.text(node);
    let v = view.vertex(node);
    match v.and_then(|v| view.named(v, "id")) {
        Some(_) => format!("{name}.id, or another attribute of it"),
        None if v.is_some_and(|v| view.named(v, "value").is_some()) => format!("{name}.value"),
        None => format!("one of its attributes, {name}.NAME"),
    }
}

/// Returns a message and advice if a struct was written for a list, or the other way round.
fn list_or_struct(
    label: &str,
    values: &[String; 2],
    types: &[String; 2],
) -> Option<(String, String)> {
    let is_type = |value: &str| {
        value.starts_with("[...") || value == "string" || tokens(value).any(|it| it.text == "?")
    };
    let (wanted, found) = match (is_type(&values[0]), is_type(&values[1])) {
        (true, false) => (0, 1),
        (false, true) => (1, 0),
        _ => return None,
    };

    let value = values[found].as_str();
    let (shown, help) = match (types[wanted].as_str(), types[found].as_str()) {
        ("list", "struct") => (
            "a struct",
            format!("write it in brackets, also a single one: {label}: [{{…}}]"),
        ),
        ("list", _) => (value, format!("write {label}: [{value}]")),
        ("string", "struct") => (
            "a struct",
            format!("for JSON, import \"encoding/json\" and write {label}: json.Marshal({{…}})"),
        ),
        ("struct", _) if values[wanted].contains("value!:") => {
            (value, "write pravo.#Output & {value: …}".to_owned())
        }
        ("struct", "list") => (
            "a list",
            format!("write it without brackets: {label}: {{…}}"),
        ),
        _ => return None,
    };
    Some((format!("want a {}, found {shown}", types[wanted]), help))
}
