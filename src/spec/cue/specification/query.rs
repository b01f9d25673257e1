//! Evaluates query expressions over given values, some of which are sensitive.

use super::Showing;
use super::mask::MASK;
use super::show::{Shown, sound};
use crate::SpecErrors;
use crate::cue::explain::{Invocation, evaluating};
use pravo_cue::builtin::StandardLibrary;
use pravo_cue::eval::Evaluator;
use pravo_cue::eval::altered::Instead;
use pravo_cue::eval::label::{Label, text as label_text};
use pravo_cue::eval::package::PackageSource;
use pravo_cue::eval::value::{Data, Val};
use pravo_cue::syntax::parser::{Options, parse_file};
use serde_json::Value;
use std::sync::Arc;

/// The values that an expression can read.
#[derive(Clone, Debug, Default)]
pub struct Given {
    /// The fields by name, which the expression reads.
    pub fields: Vec<(&'static str, Value)>,
    /// The paths of the sensitive values. Each starts with the name of one of the fields.
    pub sensitive: Vec<Vec<String>>,
}

impl Given {
    /// Evaluates an expression over the fields, and formats it with tabs. Standard packages need no
    /// import. A value that is sensitive, or depends on a secret, is shown as `_ // (sensitive)`,
    /// except in JSON and when the expression selects it directly.
    ///
    /// # Errors
    /// Fails if the expression is invalid, its value is an error, or JSON is requested and it is
    /// not concrete.
    pub fn query(&self, expression: &str, showing: Showing) -> Result<String, SpecErrors> {
        let mut answer = Answer::of(&self.fields, expression, showing)?;
        if showing.json || answer.leads_into(&self.sensitive) {
            return answer.text();
        }
        let Some(other) = self.with_other_secrets() else {
            return answer.text();
        };
        let other = Answer::of(&other, expression, showing);
        let other = other.and_then(|other| other.json()).ok();
        let mut parts = Vec::new();
        match (answer.json().ok(), other) {
            (Some(answer), Some(other)) => differing(&answer, &other, &mut Vec::new(), &mut parts),
            _ => parts.push(Vec::new()),
        }
        answer.mask(&parts);
        answer.text()
    }

    /// Returns the fields with a different value for each secret, or `None` if there are no
    /// secrets.
    fn with_other_secrets(&self) -> Option<Vec<(&'static str, Value)>> {
        let mut fields = self.fields.clone();
        let mut found = false;
        for path in &self.sensitive {
            let Some((first, rest)) = path.split_first() else {
                continue;
            };
            let field = fields.iter_mut().find(|(name, _)| name == first);
            let mut steps = rest.iter();
            let inner = field.map(|(_, value)| value);
            let inner = inner.and_then(|v| steps.try_fold(v, |v, step| v.get_mut(step.as_str())));
            if let Some(inner) = inner {
                *inner = MASK.into();
                found = true;
            }
        }
        found.then_some(fields)
    }
}

/// Evaluates one file by itself, to plain data.
///
/// # Errors
/// Fails if the file has an error or a value that is not concrete.
pub fn export(name: &str, text: String) -> Result<Value, SpecErrors> {
    let mut ev = Evaluator::new(Arc::new(StandardLibrary));
    let shown = single_file(&mut ev, name, text, Showing::default())?;
    let root = ev.root(shown.package);
    ev.finalize(root);
    match ev.error_of_value(root) {
        Some(error) => Err(evaluating(&ev, ev.explain(error), &Invocation::default())),
        None => Answer {
            ev,
            shown,
            value: Val::bare(Data::Vertex(root)),
        }
        .json(),
    }
}

/// Makes a package of one file.
fn single_file(
    ev: &mut Evaluator,
    name: &str,
    text: String,
    showing: Showing,
) -> Result<Shown, SpecErrors> {
    let too_large = |_| SpecErrors::one(format!("{name} is too large to be evaluated"));
    let file = ev.sources.add(name, text).map_err(too_large)?;
    let parsed = parse_file(&ev.sources, file, &mut ev.names, &Options::default());
    let source = PackageSource {
        id: "_".to_owned(),
        files: vec![Arc::new(sound(ev, parsed, &Invocation::default())?)],
        ..PackageSource::default()
    };
    let package = ev.add_package(source).map_err(|messages| {
        let reports = ev.message_reports(&messages);
        evaluating(ev, reports, &Invocation::default())
    })?;
    Ok(Shown {
        package,
        invocation: Invocation::default(),
        showing: Showing {
            all: true,
            ..showing
        },
    })
}

/// A step of a path in a value.
#[derive(Clone, Debug)]
enum At {
    Field(String),
    Element(usize),
}

/// Collects the paths at which two values differ.
fn differing(one: &Value, other: &Value, at: &mut Vec<At>, found: &mut Vec<Vec<At>>) {
    match (one, other) {
        (Value::Object(one), Value::Object(other)) => {
            for (name, value) in one {
                at.push(At::Field(name.clone()));
                match other.get(name) {
                    Some(other) => differing(value, other, at, found),
                    None => found.push(at.clone()),
                }
                at.pop();
            }
        }
        (Value::Array(one), Value::Array(other)) if one.len() == other.len() => {
            for (index, (one, other)) in one.iter().zip(other).enumerate() {
                at.push(At::Element(index));
                differing(one, other, at, found);
                at.pop();
            }
        }
        _ if one == other => {}
        _ => found.push(at.clone()),
    }
}

/// The value of an expression with the evaluator that made it.
struct Answer {
    ev: Evaluator,
    shown: Shown,
    value: Val,
}

impl Answer {
    fn of(
        fields: &[(&str, Value)],
        expression: &str,
        showing: Showing,
    ) -> Result<Self, SpecErrors> {
        let mut ev = Evaluator::new(Arc::new(StandardLibrary));
        let fields = fields.iter();
        let text: String = fields.map(|(name, v)| format!("{name}: {v}\n")).collect();
        let shown = single_file(&mut ev, "state", text, showing)?;
        let value = shown.expression(&mut ev, expression)?;
        let error = match value.data {
            Data::Vertex(v) => ev.error_of_value(v),
            Data::Err(error) => Some(error),
            _ => None,
        };
        match error {
            Some(error) => Err(evaluating(&ev, ev.explain(error), &Invocation::default())),
            None => Ok(Self { ev, shown, value }),
        }
    }

    /// Returns true if the expression selects one of the paths, or something below it.
    fn leads_into(&self, paths: &[Vec<String>]) -> bool {
        let Data::Vertex(v) = self.value.data else {
            return false;
        };
        let labels = self.ev.path(self.ev.deref(v)).into_iter();
        let at: Vec<String> = labels.map(|l| label_text(&self.ev.names, l)).collect();
        paths.iter().any(|path| at.starts_with(path))
    }

    fn json(&self) -> Result<Value, SpecErrors> {
        let text = self.shown.json(&self.ev, self.value)?;
        serde_json::from_str(&text).map_err(|error| SpecErrors::one(error.to_string()))
    }

    /// Masks parts of the value.
    fn mask(&mut self, parts: &[Vec<At>]) {
        let mask = self.ev.new_string(MASK);
        let whole = parts.iter().any(Vec::is_empty);
        self.value = match self.value.data {
            Data::Vertex(v) if !whole => {
                let mut label = |at: &At| match at {
                    At::Field(name) => self.ev.string_label(name),
                    At::Element(index) => Label::index_of(*index),
                };
                let parts: Vec<(Vec<Label>, Instead)> = parts
                    .iter()
                    .map(|path| (path.iter().map(&mut label).collect(), Instead::Value(mask)))
                    .collect();
                Val::bare(Data::Vertex(self.ev.altered(v, &parts)))
            }
            _ if whole => mask,
            _ => self.value,
        };
    }

    fn text(mut self) -> Result<String, SpecErrors> {
        self.shown.value(&mut self.ev, self.value)
    }
}
