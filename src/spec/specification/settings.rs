//! Validates and reads `$settings`.

pub(super) mod state;

use super::build::missing;
use crate::body::Open;
use crate::config::{missing_field, missing_fields};
use crate::graph::{Graph, References};
use crate::reason::{Reasons, depends};
use crate::view::{Shape, View};
use crate::{Age, Settings, SpecErrors};
use pravo_cue::eval::label::Label;
use pravo_cue::eval::vertex::VId;
use pravo_state::meta::Dialect;

/// The message for an invalid `$settings.refresh`.
const REFRESH: &str = "want \"always\", \"never\" or a duration such as \"15m\", \"1h\" or \"7d\"";

/// The message for an invalid `$settings`.
const SETTINGS: &str = "want {refresh: AGE, state: path: FOLDER}";

/// Rejects unknown fields and wrong types in `$settings`, even if it does not use its definition. A
/// state that is looked for in the wrong location would seem to be empty.
pub(super) fn check(view: &mut View) -> Result<(), SpecErrors> {
    let root = view.root();
    let Some(top) = view.named(root, "$settings") else {
        return Ok(());
    };
    let mut wrong = SpecErrors::default();
    let mut refuse = |view: &View, v: VId, problem: String| {
        wrong.append(SpecErrors::at(problem, view.position(v).as_ref()));
    };
    if !may_be_struct(view, top) {
        refuse(view, top, format!("$settings: {SETTINGS}"));
    }
    for field in view.children(top) {
        match view.label(view.ev.label(field)).as_str() {
            "refresh" if !may_be_text(view, field) => {
                refuse(view, field, format!("$settings.refresh: {REFRESH}"));
            }
            // The modules are read before the package is loaded.
            "refresh" | "modules" | "omit_null_outputs" | "dialect" | "publish_tfstate" => {}
            "state" => {
                for (part, problem) in state::wrong_parts(view, field, "$settings.state") {
                    refuse(view, part, problem);
                }
            }
            other => {
                let problem = format!("$settings has no field {other:?}; {SETTINGS}");
                refuse(view, field, problem);
            }
        }
    }
    wrong.into_result()
}

/// Returns true if a value is a struct, or is open or an error, which is reported elsewhere.
fn may_be_struct(view: &View, v: VId) -> bool {
    matches!(
        view.shape(v),
        Shape::Struct(_) | Shape::Open | Shape::Error(_)
    )
}

/// Does the same for a string.
fn may_be_text(view: &View, v: VId) -> bool {
    matches!(
        view.shape(v),
        Shape::String(_) | Shape::Open | Shape::Error(_)
    )
}

/// Returns the value of a setting, or `None` if it is not set. A value that is not concrete is an
/// error.
fn setting(view: &mut View, top: &[Label], names: &[&str]) -> Result<Option<Shape>, SpecErrors> {
    let mut path = top.to_vec();
    let Some(mut at) = view.vertex(top) else {
        return Ok(None);
    };
    for name in names {
        if view.shape(at) == Shape::Open {
            break;
        }
        let inner = view.composite(at);
        let Some(field) = inner.and_then(|inner| view.named(inner, name)) else {
            return Ok(None);
        };
        path.push(view.ev.string_label(name));
        at = field;
    }
    match view.shape(at) {
        Shape::Open => {
            let references = view.references(&path);
            let mut reasons = Reasons {
                view,
                graph: &mut Graph::new(&[]),
            };
            let open = reasons.plain(references);
            let what = match open {
                Some(Open::Depends { on, tag }) => depends("value", &on, tag),
                _ => "value is not concrete".to_owned(),
            };
            let position = view.position(at);
            let error = format!("{}: {what}", view.text(&path));
            Err(SpecErrors::at(error, position.as_ref()))
        }
        shape => Ok(Some(shape)),
    }
}

/// Reads the settings of an evaluated specification.
pub(super) fn read(view: &mut View) -> Result<Settings, SpecErrors> {
    let mut settings = Settings::default();
    let root = view.root();
    let Some(v) = view.named(root, "$settings") else {
        return Ok(settings);
    };
    let position = view.position(v);
    let label = view.ev.string_label("$settings");
    let missing = missing(view, &[label], v);
    if !missing.is_empty() {
        let lines = missing
            .iter()
            .map(|p| missing_field(&view.text(p), position.as_ref()));
        return Err(missing_fields(lines.collect()));
    }
    if let Some(Shape::String(text)) = setting(view, &[label], &["refresh"])? {
        settings.refresh = Age::parse(&text).ok_or_else(|| {
            let field = view.named(v, "refresh");
            let position = field.and_then(|field| view.position(field));
            SpecErrors::at(format!("$settings.refresh: {REFRESH}"), position.as_ref())
        })?;
        settings.is_refresh_set = true;
    }
    if let Some(written) = setting(view, &[label], &["dialect"])? {
        settings.dialect = match written {
            Shape::String(name) => Dialect::named(&name),
            _ => None,
        };
        if settings.dialect.is_none() {
            let problem = "$settings.dialect: want \"terraform\" or \"opentofu\"";
            return Err(SpecErrors::at(problem.to_owned(), position.as_ref()));
        }
    }
    let mut flag = |name: &str| match setting(view, &[label], &[name])? {
        Some(Shape::Bool(value)) => Ok(Some(value)),
        Some(_) => Err(SpecErrors::at(
            format!("$settings.{name}: want true or false"),
            position.as_ref(),
        )),
        None => Ok(None),
    };
    settings.omit_null_outputs = flag("omit_null_outputs")?.unwrap_or_default();
    settings.publish_tfstate = flag("publish_tfstate")?;

    settings.state = state::read(view, &[label])?;
    Ok(settings)
}
