//! Adds advice to evaluation errors.

mod spelling;
mod types;

use super::{Path, Shape, View};
use pravo_cue::eval::label::Label;
use pravo_cue::eval::vertex::VId;
use pravo_cue::print::Report;
use pravo_cue::syntax::literal::unquote_string;
use pravo_cue::syntax::source::Pos;
use spelling::is_transposition;
pub(crate) use spelling::nearest;

/// The maximum number of errors that get advice.
const MOST: usize = 50;

/// The most attributes that a type may have for swapped letters in one of them to be obvious. The
/// message then stays exactly as `cue` words it, which the specification of `validate` shows.
const FEW_ATTRIBUTES: usize = 5;

/// Fields that Terraform users write in a resource out of habit, with advice for each.
const HABITS: [(&[&str], &str); 6] = [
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
pub(crate) fn explained(view: &mut View, mut reports: Vec<Report>) -> Vec<Report> {
    for report in reports.iter_mut().take(MOST) {
        if let Some(path) = path(view, &report.path) {
            explain(view, &path, report);
        }
    }
    reports
}

fn explain(view: &mut View, path: &[Label], report: &mut Report) {
    let message = &mut report.message;
    if message == "field not allowed" {
        if let Some(advice) = instead_of_field(view, path) {
            message.push_str(&format!(" ({advice})"));
        } else if let Some(meant) = allowed_field(view, path) {
            message.push_str(&format!(" (did you mean {meant}?)"));
        }
    } else if let Some(wrong) = message.strip_prefix("undefined field: ") {
        if let Some(reported) = types::missing_type(view, path, wrong) {
            *message = reported;
        } else if let Some(meant) = instead_of_selector(view, path, wrong) {
            message.push_str(&meant);
        }
    } else if let Some(reported) = wrong_length(message) {
        *message = reported;
    } else if message.starts_with("invalid interpolation: cannot use {") {
        if let Some((node, position)) = node_in(view, path) {
            let (name, read) = (view.text(&node), read(view, &node));
            *message = format!("the whole of {name} is not a string; write {read}");
            report.primary = position;
            report.more.clear();
        }
    } else if let Some((one, other)) = mismatch(message) {
        if let Some((reported, position)) = whole_node(view, path, &one, &other) {
            *message = reported;
            report.primary = position;
            report.more.clear();
        } else if let Some(advice) = list_or_struct(path, view, &one, &other) {
            *message = advice;
        }
    }
}

/// Suggests the closest existing name for a missing step of a path.
pub(crate) fn meant(view: &View, target: &[Label], wrong: Label) -> String {
    let parent = target.iter().position(|label| *label == wrong);
    let above = parent.map(|at| &target[..at]);
    let parent = above.and_then(|above| view.vertex(above));
    if let (Some(above), Some(Shape::List(_))) = (above, parent.map(|v| view.shape(v))) {
        let (list, wrong) = (view.text(above), view.label(wrong));
        return format!(" ({list} is a list; write {list}[0].{wrong})");
    }
    let names = parent.map_or_else(Vec::new, |parent| fields(view, parent));
    match nearest(&view.label(wrong), names.iter().map(String::as_str)) {
        Some(meant) => format!(" (did you mean {meant}?)"),
        None => String::new(),
    }
}

/// Returns the allowed field that is nearest to the last label of `path`.
fn allowed_field(view: &mut View, path: &[Label]) -> Option<String> {
    let (last, above) = path.split_last()?;
    let (wrong, parent) = (view.label(*last), view.vertex(above)?);
    let arcs = view.ev.arcs(view.ev.deref(parent)).iter();
    let arcs = arcs.filter(|arc| !matches!(view.shape(**arc), Shape::Error(_)));
    let labels = arcs
        .map(|arc| view.ev.label(*arc))
        .filter(|l| l.is_string());
    let names: Vec<String> = labels.map(|label| view.label(label)).collect();
    let meant = nearest(&wrong, names.iter().map(String::as_str))?;
    let is_attribute = |name: &&String| !name.starts_with('$') && **name != wrong;
    let is_obvious = names.iter().filter(is_attribute).count() <= FEW_ATTRIBUTES
        && is_transposition(&wrong, meant)
        && is_node(view, parent);
    (!is_obvious).then(|| meant.to_owned())
}

/// Rewords the errors of `list.MinItems` and `list.MaxItems`, which print the whole list.
fn wrong_length(message: &str) -> Option<String> {
    let (_, cause) = message.rsplit_once("): len(list) ")?;
    let (_, counts) = cause.strip_suffix(')')?.rsplit_once(" (")?;
    let (bound, (found, limit)) = match counts.split_once(" > ") {
        Some(counts) => ("most", counts),
        None => ("least", counts.split_once(" < ")?),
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
        Some(meant(view, &target, wrong))
    });
    found.find(|meant| !meant.is_empty())
}

/// One side of a type conflict: its text and its type.
type Side = (String, String);

/// Returns the sides of an error about types.
fn mismatch(message: &str) -> Option<(Side, Side)> {
    let (values, types) = message
        .strip_prefix("conflicting values ")?
        .rsplit_once(" (mismatched types ")?;
    let (one, other) = types.strip_suffix(')')?.split_once(" and ")?;
    let (first, second) = values.split_once(" and ")?;
    // A conflict with null says nothing about the expected type.
    if [one, other].contains(&"null") {
        return None;
    }
    Some((
        (first.to_owned(), one.to_owned()),
        (second.to_owned(), other.to_owned()),
    ))
}

/// Returns advice, with its position, if a whole resource was given instead of one of its
/// attributes.
fn whole_node(view: &mut View, path: &[Label], one: &Side, other: &Side) -> Option<(String, Pos)> {
    let (_, wanted) = [one, other].into_iter().find(|side| side.1 != "struct")?;
    let (node, position) = node_in(view, path)?;
    let (name, read) = (view.text(&node), read(view, &node));
    let message = format!("want a {wanted}, found the whole of {name}; write {read}");
    Some((message, position))
}

/// Returns a node that a value refers to as a whole, and the position of that reference.
fn node_in(view: &mut View, path: &[Label]) -> Option<(Path, Pos)> {
    let mut targets = view.own_positions(path).into_iter();
    targets.find(|(target, _)| view.vertex(target).is_some_and(|v| is_node(view, v)))
}

/// Returns an example of reading an attribute of a node.
fn read(view: &mut View, node: &[Label]) -> String {
    let name = view.text(node);
    let v = view.vertex(node);
    match v.and_then(|v| view.named(v, "id")) {
        Some(_) => format!("{name}.id, or another attribute of it"),
        None => format!("one of its attributes, {name}.NAME"),
    }
}

/// Returns advice if a struct was written for a list of structs, or the other way round.
fn list_or_struct(path: &[Label], view: &View, one: &Side, other: &Side) -> Option<String> {
    let is_type =
        |side: &Side| side.0.starts_with("[...") || side.0.contains("?:") || side.0 == "string";
    let (wanted, found) = match (is_type(one), is_type(other)) {
        (true, false) => (one, other),
        (false, true) => (other, one),
        _ => return None,
    };
    let label = view.label(*path.last()?);
    match (wanted.1.as_str(), found.1.as_str()) {
        ("list", "struct") => Some(format!(
            "want a list, found a struct; write it in brackets, also a single one: {label}: [{{…}}]"
        )),
        ("list", _) => Some(format!(
            "want a list, found {}; write {label}: [{}]",
            found.0, found.0
        )),
        ("string", "struct") => Some(format!(
            "want a string, found a struct; for JSON, import \"encoding/json\" and write \
             {label}: json.Marshal({{…}})"
        )),
        ("struct", "list") => Some(format!(
            "want a struct, found a list; write it without brackets: {label}: {{…}}"
        )),
        _ => None,
    }
}
