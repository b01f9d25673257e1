//! Finds everything that a specification declares, by searching it for structs with `$kind`.

mod gaps;

use crate::lifecycle;
use crate::view::{Path, Shape, View};
use crate::{Position, SpecErrors};
use pravo_cue::eval::label::Label;
use pravo_cue::eval::vertex::VId;
use pravo_state::{Address, Diagnostic};

pub(crate) use gaps::Gap;

/// The value of `$kind`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Resource,
    Data,
    Ephemeral,
    Call,
    Provider,
    Output,
    Env,
    SecretEnv,
    SensitiveEnv,
    RemoteOutputs,
    /// Remote outputs in a command that reads no state.
    UnreadOutputs,
    Policy,
    /// A call of a Terraform module.
    Module,
    /// A part of such a call that is no resource, such as an input.
    OfCall,
}

impl Kind {
    fn parse(text: &str) -> Option<Self> {
        Some(match text {
            "resource" => Self::Resource,
            "data" => Self::Data,
            "ephemeral" => Self::Ephemeral,
            "call" => Self::Call,
            "provider" => Self::Provider,
            "output" => Self::Output,
            "env" => Self::Env,
            "secret_env" => Self::SecretEnv,
            "remote_outputs" => Self::RemoteOutputs,
            "policy" => Self::Policy,
            "module" => Self::Module,
            _ => return None,
        })
    }

    /// Returns its name for messages.
    pub(crate) fn words(self) -> &'static str {
        match self {
            Self::Resource => "a resource",
            Self::Data => "a data source",
            Self::Ephemeral => "an ephemeral resource",
            Self::Call => "a function call",
            Self::Provider => "a provider",
            Self::Output => "an output",
            Self::Env => "an environment variable",
            Self::SecretEnv => "a secret environment variable",
            Self::SensitiveEnv => "a sensitive environment variable",
            Self::RemoteOutputs | Self::UnreadOutputs => "remote outputs",
            Self::Policy => "a policy",
            Self::Module => "a call of a module",
            Self::OfCall => "a value of a module",
        }
    }

    /// Returns true for a resource or data source, which has a record.
    pub(crate) fn is_node(self) -> bool {
        matches!(self, Self::Resource | Self::Data)
    }

    /// Returns true for an ephemeral value, which exists only while a command runs.
    pub(crate) fn is_ephemeral(self) -> bool {
        matches!(
            self,
            Self::SensitiveEnv
                | Self::SecretEnv
                | Self::Ephemeral
                | Self::Call
                | Self::UnreadOutputs
                | Self::OfCall
        )
    }
}

/// A struct with `$kind`.
#[derive(Clone, Debug)]
pub(crate) struct Found {
    /// Its path; every step is a regular field or an element.
    pub path: Path,
    /// The same as an address.
    pub address: Address,
    /// Its kind.
    pub kind: Kind,
    /// The position of its declaration.
    pub position: Option<Position>,
    /// Its place in a call, if it comes from a Terraform module.
    pub part: Option<crate::specification::Part>,
}

/// The field that marks a struct as a resource, provider, output and so on.
pub(crate) const KIND: &str = "$kind";

/// The top-level field that is not searched.
const SETTINGS: &str = "$settings";

/// The declarations of a package.
pub(crate) struct Discovery {
    /// Every struct with `$kind`.
    pub found: Vec<Found>,
    /// The paths at which the content is undecided.
    pub gaps: Vec<Gap>,
    /// The paths of plain values that are not concrete.
    pub open: Vec<Path>,
}

/// Finds every struct with `$kind`, in printing order. It searches regular fields and list
/// elements, but not definitions, hidden or optional fields, or `$settings`.
///
/// # Errors
/// Fails on an unknown `$kind`, on one such struct inside another, and on unsupported fields.
pub(crate) fn discover(view: &mut View) -> Result<Discovery, SpecErrors> {
    let (discovery, errors) = discover_despite_errors(view);
    errors.into_result().map(|()| discovery)
}

/// Like [`discover`], but also returns what was found beside the errors.
pub(crate) fn discover_despite_errors(view: &mut View) -> (Discovery, SpecErrors) {
    let (mut found, mut open) = (Vec::new(), Vec::new());
    let mut errors = SpecErrors::default();
    let root = view.root();
    let mut gaps = gaps::gaps(view, &[], root);
    gaps.extend(gaps::whole(view, &[], root, None));
    let settings = view.ev.string_label(SETTINGS);
    let mut stack = below(view, &[], view.printed(root));
    stack.retain(|(path, _)| path[..] != [settings]);
    stack.reverse();
    while let Some((path, v)) = stack.pop() {
        let kind = kind_of(view, &path, v);
        let whole = gaps::whole(view, &path, v, kind.as_ref().ok().copied().flatten());
        let mut parts = whole.iter().filter_map(|gap| gap.whole);
        let left_out = parts.any(|whole| whole.holds && !whole.fixed);
        gaps.extend(whole);
        if left_out {
            continue;
        }
        match kind {
            Ok(Some(kind)) => match read(view, path, v, kind) {
                Ok(thing) => found.push(thing),
                Err(error) => errors.append(error),
            },
            Ok(None) => {
                errors.append(type_that_is_not_there(view, &path, v));
                gaps.extend(gaps::gaps(view, &path, v));
                if view.shape(v) == Shape::Open {
                    open.push(path.clone());
                }
                let mut inner = below(view, &path, view.printed(v));
                inner.retain(|(_, field)| !view.only_refers(v, *field));
                stack.extend(inner.into_iter().rev());
            }
            Err(error) => errors.append(error),
        }
    }
    (Discovery { found, gaps, open }, errors)
}

/// Reports a value that is built from a type which its provider lacks. To CUE that is only a field
/// that may still be added.
fn type_that_is_not_there(view: &mut View, path: &[Label], v: VId) -> SpecErrors {
    if view.shape(v) != Shape::Open || !view.lacks_type(path) {
        return SpecErrors::default();
    }
    let error = view.ev.error_of_value(view.ev.deref(v));
    error.map_or_else(SpecErrors::default, |error| view.errors_of(v, error))
}

/// Returns the regular fields or elements of a struct or list, in any order.
fn children(view: &View, path: &[Label], v: VId) -> Vec<(Path, VId)> {
    below(view, path, view.children(v))
}

fn below(view: &View, path: &[Label], children: Vec<VId>) -> Vec<(Path, VId)> {
    let with_path = |child: VId| ([path, &[view.ev.label(child)]].concat(), child);
    children.into_iter().map(with_path).collect()
}

fn kind_of(view: &mut View, path: &[Label], v: VId) -> Result<Option<Kind>, SpecErrors> {
    let Some(inner) = view.composite(v) else {
        return Ok(None);
    };
    let Some(field) = view.named(inner, KIND) else {
        return Ok(None);
    };
    let Shape::String(text) = view.shape(field) else {
        return Ok(None);
    };
    if let Some(kind) = Kind::parse(&text) {
        // A sensitive variable is followed like a secret one. Any doubt makes it sensitive.
        if kind == Kind::Env && may_be_sensitive(view, inner) {
            return Ok(Some(Kind::SensitiveEnv));
        }
        return Ok(Some(kind));
    }
    let name = view.text(path);
    Err(SpecErrors::at(
        format!("{name}: $kind {text:?} is not known"),
        view.position(v).as_ref(),
    ))
}

fn may_be_sensitive(view: &mut View, variable: VId) -> bool {
    let label = view.ev.string_label("sensitive");
    match view.named(variable, "sensitive") {
        Some(flag) => view.shape(flag) != Shape::Bool(false),
        None => view.ev.may_get_field(variable, label),
    }
}

fn read(view: &mut View, path: Path, v: VId, kind: Kind) -> Result<Found, SpecErrors> {
    let position = view.position(v);
    check(view, &path, v, kind)?;
    let address = view
        .address(&path)
        .expect("only regular fields and elements are walked");
    Ok(Found {
        path,
        address,
        kind,
        position,
        part: None,
    })
}

/// Checks a found struct for nested declarations and unsupported fields.
fn check(view: &mut View, path: &[Label], v: VId, kind: Kind) -> Result<(), SpecErrors> {
    let mut errors = SpecErrors::default();
    if kind.is_node() {
        refuse_fields(view, path, v, &mut errors);
    }

    let mut fields = view.children(v);
    fields.retain(|field| !view.is_meta_field(*field) && view.composite(*field).is_some());
    let mut stack = below(view, path, fields);
    stack.reverse();
    while let Some((inner, v)) = stack.pop() {
        match kind_of(view, &inner, v) {
            Ok(Some(found)) => {
                let (words, inner_words) = (kind.words(), found.words());
                let name = view.text(path);
                let inner = view.text(&inner);
                errors.0.push(Diagnostic::error(format!(
                    "{name} is {words}, so it cannot contain {inner}, which is {inner_words}"
                )));
            }
            Ok(None) => stack.extend(children(view, &inner, v).into_iter().rev()),
            Err(error) => errors.append(error),
        }
    }
    errors.into_result()
}

/// Rejects those of pravo's fields that it does not implement, so that they are not silently
/// ignored.
fn refuse_fields(view: &mut View, path: &[Label], v: VId, errors: &mut SpecErrors) {
    let Some(settings) = view
        .composite(v)
        .and_then(|inner| view.named(inner, "$lifecycle"))
    else {
        return;
    };

    let mut refused = children(view, &[path, &[view.ev.label(settings)]].concat(), settings);
    refused.retain(|(_, field)| !lifecycle::FIELDS.contains(&view.name(*field)));
    for (path, field) in refused {
        let name = view.text(&path);
        errors.append(SpecErrors::at(
            format!("{name}: this version of pravo does not support this field; remove it"),
            view.position(field).as_ref(),
        ));
    }
}
