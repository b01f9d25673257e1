//! Finds everything that a specification declares, by searching it for structs with `$kind`.
//!
//! `specification/build.rs` calls [`discover`] after each evaluation.
//!
//! A resource that is not found gets destroyed, so "not there" and "not known yet" must never be
//! confused. Wherever a loop, a condition or a label waits for a value, the search notes a [`Gap`],
//! and the plan leaves the records in it alone.
//!
//! Read next: `discover/gaps.rs` recognises the gaps, and `specification/edges.rs` finds what they
//! wait for.

mod gaps;
mod groups;
mod kind;

use crate::cue::lifecycle;
use crate::cue::view::{Path, Shape, View};
use crate::{Position, SpecErrors};
use pravo_cue::eval::label::Label;
use pravo_cue::eval::vertex::VId;
use pravo_model::{Address, Diagnostic};

pub(crate) use gaps::Gap;
pub(crate) use kind::Kind;

/// A struct with `$kind`.
#[derive(Clone, Debug)]
pub(crate) struct KindStruct {
    /// Its path; every step is a regular field or an element.
    pub path: Path,
    /// The same as an address.
    pub address: Address,
    /// Its kind.
    pub kind: Kind,
    /// The position of its declaration.
    pub position: Option<Position>,
    /// Its place in a call, if it comes from a Terraform module.
    pub part: Option<crate::cue::specification::Part>,
}

/// The field that marks a struct as a resource, provider, output and so on.
pub(crate) const KIND: &str = "$kind";

/// The top-level field that is not searched.
const SETTINGS: &str = "$settings";

/// The declarations of a package.
#[derive(Default)]
pub(crate) struct Discovery {
    /// Every struct with `$kind`.
    pub found: Vec<KindStruct>,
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
    let root = view.root();
    let mut discovery = Discovery::default();
    discovery.gaps.extend(gaps::gaps(view, &[], root));
    discovery.gaps.extend(gaps::whole(view, &[], root, None));

    // Children go onto the stack in reverse, so that they come off it in printing order.
    let settings = view.ev.string_label(SETTINGS);
    let mut stack = with_paths(view, &[], view.printed(root));
    stack.retain(|(path, _)| path[..] != [settings]);
    if view.has_tests {
        let tests = view.ev.string_label(crate::suite::TESTS);
        stack.retain(|(path, _)| path[..] != [tests]);
    }
    let test_root = view.test_root.clone();
    if !test_root.is_empty() {
        stack.extend(
            view.evaluated(&test_root)
                .map(|value| (test_root.clone(), value)),
        );
    }
    stack.reverse();

    let mut errors = SpecErrors::default();
    let mut stray_fields = Vec::new();
    while let Some((path, value)) = stack.pop() {
        if groups::is_field_of_resource(view, value) {
            stray_fields.push((path.clone(), value));
        }

        let kind = kind_of(view, &path, value);
        let known_kind = kind.as_ref().ok().copied().flatten();

        // A value that is undecided as a whole may still become anything, so it is not searched.
        let own_gap = gaps::whole(view, &path, value, known_kind);
        let is_undecided = own_gap
            .iter()
            .filter_map(|gap| gap.whole)
            .any(|whole| whole.holds && !whole.fixed);
        discovery.gaps.extend(own_gap);
        if is_undecided {
            continue;
        }

        match kind {
            Ok(Some(kind)) => match read_declaration(view, path, value, kind) {
                Ok(declared) => discovery.found.push(declared),
                Err(error) => errors.append(error),
            },
            Ok(None) => {
                errors.append(missing_type_error(view, &path, value));
                discovery.note_plain_value(view, &path, value);
                stack.extend(children_to_search(view, &path, value).into_iter().rev());
            }
            Err(error) => errors.append(error),
        }
    }
    for (path, field) in stray_fields {
        errors.append(groups::check(view, &path, field, &discovery.found));
    }
    discovery.keep_nodes_in(&test_root);
    (discovery, errors)
}

impl Discovery {
    /// Drops the nodes, outputs and policies outside of the `root` of a test. Providers and the
    /// values that may configure them stay.
    fn keep_nodes_in(&mut self, root: &[Label]) {
        self.found.retain(|it| {
            it.path.starts_with(root)
                || !matches!(
                    it.kind,
                    Kind::Resource | Kind::Data | Kind::Output | Kind::Policy | Kind::Module
                )
        });
        self.gaps.retain(|it| it.path.starts_with(root));
        self.open.retain(|path| path.starts_with(root));
    }

    /// Notes what is still undecided in a value that has no `$kind`.
    fn note_plain_value(&mut self, view: &mut View, path: &[Label], value: VId) {
        self.gaps.extend(gaps::gaps(view, path, value));
        if view.shape(value) == Shape::Open {
            self.open.push(path.to_vec());
        }
    }
}

/// Returns the children in printing order, without a `$depends_on`, which declares nothing.
fn children_to_search(view: &mut View, path: &[Label], value: VId) -> Vec<(Path, VId)> {
    let mut children = with_paths(view, path, view.printed(value));
    children.retain(|(_, child)| !view.only_refers(value, *child));
    children
}

/// Reports a value that is built from a type which its provider lacks. To CUE that is only a field
/// that may still be added.
fn missing_type_error(view: &mut View, path: &[Label], value: VId) -> SpecErrors {
    if view.shape(value) != Shape::Open || !view.lacks_type(path) {
        return SpecErrors::default();
    }
    let error = view.ev.error_of_value(view.ev.deref(value));
    error.map_or_else(SpecErrors::default, |error| view.errors_of(value, error))
}

/// Returns the regular fields or elements of a struct or list, in any order.
fn children(view: &View, path: &[Label], value: VId) -> Vec<(Path, VId)> {
    with_paths(view, path, view.children(value))
}

fn with_paths(view: &View, path: &[Label], children: Vec<VId>) -> Vec<(Path, VId)> {
    let with_path = |child: VId| ([path, &[view.ev.label(child)]].concat(), child);
    children.into_iter().map(with_path).collect()
}

/// Returns the kind of a declaration, or `None` for any other value.
fn kind_of(view: &mut View, path: &[Label], value: VId) -> Result<Option<Kind>, SpecErrors> {
    let Some(inner) = view.composite(value) else {
        return Ok(None);
    };
    let Some(field) = view.named(inner, KIND) else {
        return Ok(None);
    };
    let Shape::String(text) = view.shape(field) else {
        return Ok(None);
    };

    match Kind::parse(&text) {
        // A sensitive variable is followed like a secret one. Any doubt makes it sensitive.
        Some(Kind::Env) if may_be_sensitive(view, inner) => Ok(Some(Kind::SensitiveEnv)),
        Some(kind) => Ok(Some(kind)),
        None => {
            let message = format!("{}: $kind {text:?} is not known", view.text(path));
            Err(SpecErrors::at(message, view.position(value).as_ref()))
        }
    }
}

fn may_be_sensitive(view: &mut View, variable: VId) -> bool {
    let label = view.ev.string_label("sensitive");
    match view.named(variable, "sensitive") {
        Some(flag) => view.shape(flag) != Shape::Bool(false),
        None => view.ev.may_get_field(variable, label),
    }
}

fn read_declaration(
    view: &mut View,
    path: Path,
    value: VId,
    kind: Kind,
) -> Result<KindStruct, SpecErrors> {
    let position = view.position(value);

    let mut errors = SpecErrors::default();
    if kind.is_node() {
        refuse_unknown_lifecycle_fields(view, &path, value, &mut errors);
    }
    refuse_nested_declarations(view, &path, value, kind, &mut errors);
    errors.into_result()?;

    let address = view
        .address(&path)
        .expect("only regular fields and elements are walked");
    Ok(KindStruct {
        path,
        address,
        kind,
        position,
        part: None,
    })
}

/// Refuses a declaration inside another, such as a resource in the attribute of a resource.
fn refuse_nested_declarations(
    view: &mut View,
    path: &[Label],
    value: VId,
    kind: Kind,
    errors: &mut SpecErrors,
) {
    // Fields such as `$depends_on` name other declarations on purpose.
    let mut fields = view.children(value);
    fields.retain(|field| !view.is_meta_field(*field) && view.composite(*field).is_some());

    let mut stack = with_paths(view, path, fields);
    stack.reverse();
    while let Some((inner_path, inner)) = stack.pop() {
        match kind_of(view, &inner_path, inner) {
            Ok(Some(inner_kind)) => errors.0.push(Diagnostic::error(format!(
                "{} is {}, so it cannot contain {}, which is {}",
                view.text(path),
                kind.words(),
                view.text(&inner_path),
                inner_kind.words()
            ))),
            Ok(None) => stack.extend(children(view, &inner_path, inner).into_iter().rev()),
            Err(error) => errors.append(error),
        }
    }
}

/// Refuses the fields of `$lifecycle` that pravo does not implement, so that none is silently
/// ignored.
fn refuse_unknown_lifecycle_fields(
    view: &mut View,
    path: &[Label],
    node: VId,
    errors: &mut SpecErrors,
) {
    let Some(settings) = view
        .composite(node)
        .and_then(|inner| view.named(inner, "$lifecycle"))
    else {
        return;
    };
    let path = [path, &[view.ev.label(settings)]].concat();

    for (field_path, field) in children(view, &path, settings) {
        if !lifecycle::FIELDS.contains(&view.name(field)) {
            let name = view.text(&field_path);
            errors.append(SpecErrors::at(
                format!("{name}: this version of pravo does not support this field; remove it"),
                view.position(field).as_ref(),
            ));
        }
    }
}
