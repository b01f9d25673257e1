//! Reads the `$lifecycle` of a resource.

use crate::cue::view::{Path, Shape, View};
use crate::{NodeDecl, SpecErrors};
use pravo_cue::eval::label::Label;
use pravo_cue::eval::vertex::VId;
use pravo_model::schema::AttributePathError;
use pravo_model::{Address, AttributePath, Block, Record, RecordedLifecycle};
use serde::{Deserialize, Serialize};

/// The fields of `$lifecycle` that pravo acts on.
pub(crate) const FIELDS: [&str; 6] = [
    "refresh",
    "prevent_destroy",
    "destroy",
    "create_before_destroy",
    "ignore_changes",
    TRIGGERS,
];

/// The field with the id of an existing object to import.
pub(crate) const IMPORT: &str = "$import";

/// The field with the values that trigger a replacement.
pub(crate) const TRIGGERS: &str = "replace_triggered_by";

/// The `$lifecycle` of a resource, without its refresh age. A setting that is not written is
/// `None`, and the record decides it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lifecycle {
    /// The value of `prevent_destroy`.
    pub prevent_destroy: Option<bool>,
    /// The value of `destroy`. If false, the object is forgotten instead of destroyed.
    pub destroy: Option<bool>,
    /// The value of `create_before_destroy`.
    pub create_before_destroy: Option<bool>,
    /// The value of `ignore_changes`.
    pub ignored: Ignored,
    /// A name for each value of `replace_triggered_by`, such as `net.id`.
    pub triggers: Vec<String>,
    /// In Terraform, the nodes in `replace_triggered_by`, each with a path into it that may be
    /// empty.
    pub watched: Vec<(Address, AttributePath)>,
}

/// The parts of a resource that are left as they are (`ignore_changes`).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Ignored {
    /// These, as they were written.
    Parts(Vec<AttributePath>),
    /// All.
    All,
}

impl Lifecycle {
    /// The lifecycle of a node that sets none of it.
    pub(crate) const NONE: Self = Self {
        prevent_destroy: None,
        destroy: None,
        create_before_destroy: None,
        ignored: Ignored::Parts(Vec::new()),
        triggers: Vec::new(),
        watched: Vec::new(),
    };
}

impl Default for Ignored {
    fn default() -> Self {
        Self::Parts(Vec::new())
    }
}

impl Lifecycle {
    /// Returns the effective settings: those that are written, and else the recorded ones. So
    /// deleting a line does not remove a protection; the opposite has to be written.
    pub fn recorded_lifecycle(&self, record: Option<&Record>) -> RecordedLifecycle {
        self.over(record.map(Record::recorded_lifecycle).unwrap_or_default())
    }

    /// Like [`Lifecycle::recorded_lifecycle`], given the recorded settings.
    pub fn over(&self, kept: RecordedLifecycle) -> RecordedLifecycle {
        RecordedLifecycle {
            prevent_destroy: self.prevent_destroy.unwrap_or(kept.prevent_destroy),
            forget: self.destroy.map_or(kept.forget, |destroy| !destroy),
            create_before_destroy: (self.create_before_destroy)
                .unwrap_or(kept.create_before_destroy),
        }
    }

    /// Returns the ignored parts, as the schema has them.
    pub fn ignored(&self, block: &Block) -> Vec<AttributePath> {
        match &self.ignored {
            Ignored::All => block.configurable(),
            Ignored::Parts(parts) => {
                // Only HCL may name an attribute that the provider sets. It then keeps its value.
                let located = parts.iter().filter_map(|part| match block.locate(part) {
                    Err(AttributePathError::Computed) => Some(part.clone()),
                    found => found.ok(),
                });
                located.collect()
            }
        }
    }
}

/// Reads the `$lifecycle` of the struct at a path.
///
/// # Errors
/// Fails if a field is not concrete, because a plan needs it from the start.
pub(crate) fn read(view: &mut View, path: &[Label], v: VId) -> Result<Lifecycle, SpecErrors> {
    let mut lifecycle = Lifecycle::default();
    let Some(fields) = view.composite(v).and_then(|v| view.named(v, "$lifecycle")) else {
        return Ok(lifecycle);
    };
    let mut errors = SpecErrors::default();
    for field in view.children(fields) {
        let name = view.label(view.ev.label(field));
        if name == "ignore_changes" {
            match ignored(view, path, field) {
                Ok(ignored) => lifecycle.ignored = ignored,
                Err(error) => errors.append(error),
            }
            continue;
        }
        if name == TRIGGERS {
            lifecycle.triggers = triggers(view, path, field);
            continue;
        }
        let Shape::Bool(value) = view.shape(field) else {
            if FIELDS[1..].contains(&name.as_str()) {
                errors.append(not_concrete(view, path, &name, field));
            }
            continue;
        };
        match name.as_str() {
            "prevent_destroy" => lifecycle.prevent_destroy = Some(value),
            "destroy" => lifecycle.destroy = Some(value),
            "create_before_destroy" => lifecycle.create_before_destroy = Some(value),
            _ => {}
        }
    }
    errors.into_result().map(|()| lifecycle)
}

/// Returns the path of `replace_triggered_by` in the struct at a path.
pub(crate) fn triggers_path(view: &mut View, path: &[Label]) -> Path {
    let names = ["$lifecycle", TRIGGERS].map(|name| view.ev.string_label(name));
    [path, &names].concat()
}

/// Names the elements of `replace_triggered_by` by what they refer to, else by their number.
fn triggers(view: &mut View, path: &[Label], list: VId) -> Vec<String> {
    let path = triggers_path(view, path);
    let mut names: Vec<String> = Vec::new();
    for (index, element) in view.below(&path, list).into_iter().enumerate() {
        let reads = view.own_positions(&element).into_iter();
        let mut reads: Vec<String> = reads.map(|(target, _)| view.text(&target)).collect();
        reads.dedup();
        let name = reads.join(" and ");
        names.push(if name.is_empty() || names.contains(&name) {
            format!("{TRIGGERS}[{index}]")
        } else {
            name
        });
    }
    names
}

fn ignored(view: &View, path: &[Label], field: VId) -> Result<Ignored, SpecErrors> {
    let list = match view.shape(field) {
        Shape::String(_) => return Ok(Ignored::All),
        Shape::List(list) => list,
        _ => return Err(not_concrete(view, path, "ignore_changes", field)),
    };
    let mut parts = Vec::new();
    for element in view.children(list) {
        let Shape::String(text) = view.shape(element) else {
            return Err(not_concrete(view, path, "ignore_changes", element));
        };
        match AttributePath::parse(&text) {
            Some(part) if !part.0.is_empty() => parts.push(part),
            _ => {
                let name = view.text(path);
                let text = format!(
                    "{name}.$lifecycle.ignore_changes: want the name of an attribute, such as \
                     \"tags\", \"tags.owner\" or \"rule[0].port\", found {text:?}"
                );
                return Err(SpecErrors::at(text, view.position(element).as_ref()));
            }
        }
    }
    Ok(Ignored::Parts(parts))
}

/// Checks that each path in `ignore_changes` names a configurable attribute.
pub(crate) fn check(
    view: &mut View,
    path: &[Label],
    node: &NodeDecl,
    block: &Block,
) -> Result<(), SpecErrors> {
    let Ignored::Parts(parts) = &node.extras.lifecycle.ignored else {
        return Ok(());
    };
    let mut errors = SpecErrors::default();
    for (index, part) in parts.iter().enumerate() {
        let Err(why) = block.locate(part) else {
            continue;
        };
        let mut path = path.to_vec();
        path.extend(["$lifecycle", "ignore_changes"].map(|name| view.ev.string_label(name)));
        path.push(Label::index_of(index));
        let place = view.vertex(&path).and_then(|v| view.position(v));
        errors.append(SpecErrors::at(
            format!("{}.$lifecycle.ignore_changes: {part}: {why}", node.address),
            place.as_ref().or(node.position.as_ref()),
        ));
    }
    errors.into_result()
}

fn not_concrete(view: &View, path: &[Label], name: &str, field: VId) -> SpecErrors {
    let text = format!(
        "{}.$lifecycle.{name}: has to be known before anything is planned, and is not concrete",
        view.text(path)
    );
    SpecErrors::at(text, view.position(field).as_ref())
}
