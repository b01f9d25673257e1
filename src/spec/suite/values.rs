//! Checks the `values` of a run against the root, once its objects are filled in.
//!
//! Unification alone would let a misspelt field pass, and one that is not known yet. So each field
//! is looked up first.

use super::TESTS;
use crate::cue::specification::policy::{check_rule, source_of};
use crate::cue::view::{Shape, View};
use crate::{Position, Showing, SpecErrors, Specification};
use pravo_cue::eval::label::Label;
use pravo_cue::eval::vertex::VId;
use pravo_model::Diagnostic;
use serde_json::{Value, json};

/// A field of `values` that does not hold.
struct Mismatch {
    /// Its path in the package.
    path: Vec<Label>,
    problem: String,
    /// True if the message should end with the value.
    has_value: bool,
    position: Option<Position>,
}

impl Specification {
    /// Returns a diagnostic for each field in the `values` of a run that does not hold.
    ///
    /// # Errors
    /// Fails if the root or the constraint can't be evaluated.
    pub fn check_values(&mut self, test: &str, run: usize) -> Result<Vec<Diagnostic>, SpecErrors> {
        self.evaluate_for_show()?;
        let view = &mut self.view;

        let mut own = Vec::from([TESTS, test, "runs"].map(|it| view.ev.string_label(it)));
        own.push(Label::index_of(run));
        let root = view.test_root.clone();
        let Some((run, actual)) = view.evaluated(&own).zip(view.evaluated(&root)) else {
            return Err(SpecErrors::one(format!(
                "the test {test} does not exist with the tags of this run"
            )));
        };
        let Some(wanted) = field(view, run, "values") else {
            return Ok(Vec::new());
        };

        let mismatches = compare(view, wanted, actual, &root)?;
        Ok(mismatches.into_iter().map(|it| self.describe(it)).collect())
    }

    fn describe(&mut self, mismatch: Mismatch) -> Diagnostic {
        let address = self
            .view
            .address(&mismatch.path)
            .filter(|it| !it.as_str().is_empty());
        let name = match address {
            Some(address) => address.to_string(),
            None if mismatch.path.iter().any(|it| it.is_hidden()) => self.view.text(&mismatch.path),
            None => "the root".to_owned(),
        };
        let mut failure = Diagnostic::error(format!("{name} {}", mismatch.problem))
            .at(mismatch.position.as_ref());

        // This hides secrets as `pravo eval` does.
        let expression = self.view.text(&mismatch.path);
        if mismatch.has_value
            && let Ok(shown) = self.show(&[expression], Showing::default())
        {
            let shown = shown.concat().replace("_ // (sensitive)", "(sensitive)");
            failure.add_help(format!("{name} is {}", shown.trim()));
        }
        failure
    }
}

/// Returns the innermost fields of a constraint that a value does not satisfy.
fn compare(
    view: &mut View,
    wanted: VId,
    actual: VId,
    path: &[Label],
) -> Result<Vec<Mismatch>, SpecErrors> {
    let mismatch = |view: &View, place, path: &[Label], problem: &str| Mismatch {
        path: path.to_vec(),
        problem: problem.to_owned(),
        has_value: false,
        position: view.position(place),
    };
    if view.shape(actual) == Shape::Open {
        return Ok(vec![mismatch(view, wanted, path, "has no known value")]);
    }

    let mut found = Vec::new();
    for inner in view.hidden_children(wanted) {
        let label = view.ev.label(inner);
        let below = [path, &[label]].concat();
        let mut own = view.hidden_children(actual).into_iter();
        match own.find(|it| view.ev.label(*it) == label) {
            Some(value) => found.extend(compare(view, inner, value, &below)?),
            None => found.push(mismatch(view, inner, &below, "does not exist")),
        }
    }
    for inner in view.children(wanted) {
        let label = view.ev.label(inner);
        let below = [path, &[label]].concat();
        match view
            .children(actual)
            .into_iter()
            .find(|it| view.ev.label(*it) == label)
        {
            Some(value) => found.extend(compare(view, inner, value, &below)?),
            None => found.push(mismatch(view, inner, &below, "does not exist")),
        }
    }
    if !found.is_empty() {
        return Ok(found);
    }

    let source = source_of(view, wanted)?;
    match check_rule(
        &source,
        &document(view, actual),
        &pravo_model::Spelling::default(),
    )
    .map(|it| it.constant)
    {
        Ok(None) => {}
        Ok(Some(name)) => found.push(mismatch(view, wanted, path, &format!("has no {name}"))),
        // The constraint is not quoted, because it may be computed from a secret.
        Err(_) => found.push(Mismatch {
            has_value: true,
            ..mismatch(view, wanted, path, "is not as the test expects")
        }),
    }
    Ok(found)
}

pub(super) fn field(view: &View, parent: VId, name: &str) -> Option<VId> {
    view.children(parent)
        .into_iter()
        .find(|it| view.name(*it) == name)
}

/// Returns a value as JSON, in which an open part has the form that it has in a plan.
pub(super) fn document(view: &View, value: VId) -> Value {
    let children = || view.children(value).into_iter();
    match view.shape(value) {
        Shape::Null => Value::Null,
        Shape::Bool(flag) => flag.into(),
        Shape::Number(text) => text.parse().unwrap_or_else(|_| text.into()),
        Shape::String(text) => text.into(),
        Shape::List(_) => children().map(|it| document(view, it)).collect(),
        Shape::Struct(_) => {
            let fields = children()
                .filter(|it| ![TESTS, "$depends_on", "$lifecycle"].contains(&view.name(*it)));
            fields
                .map(|it| (view.name(it), document(view, it)))
                .collect()
        }
        Shape::Foreign(_) | Shape::Open | Shape::Error(_) => json!({"$unknown": true}),
    }
}

pub(super) fn has_unknown(value: &Value) -> bool {
    match value {
        Value::Array(items) => items.iter().any(has_unknown),
        Value::Object(fields) => {
            fields.contains_key("$unknown") || fields.values().any(has_unknown)
        }
        _ => false,
    }
}
