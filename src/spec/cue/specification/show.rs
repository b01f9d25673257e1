//! Formats the specification, or expressions over it, for `pravo eval`.

use super::Specification;
use super::mask::PRINTED_MASK;
use super::secrets::Scope;
use crate::SpecErrors;
use crate::cue::explain::{EVALUATING, Invocation, evaluating};
use crate::cue::view::{EXPRESSION, Shape};
use pravo_cue::eval::Evaluator;
use pravo_cue::eval::error::ErrId;
use pravo_cue::eval::package::PackageId;
use pravo_cue::eval::validate::Config;
use pravo_cue::eval::value::{Data, Val};
use pravo_cue::eval::vertex::VId;
use pravo_cue::print::{
    DataError, DataStyle, JsonStyle, Profile, Report, print_value, to_data, write_json,
};
use pravo_cue::syntax::format::Style;
use pravo_cue::syntax::parser::{Options, Parsed, parse_expr};
use std::sync::Arc;

/// The options for formatting values.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Showing {
    /// True to include definitions, hidden fields and provider structs.
    pub all: bool,
    /// True for JSON, which requires concrete values.
    pub json: bool,
}

impl Specification {
    /// Formats expressions over the specification, or all of it if there are none, as CUE or JSON.
    /// Sensitive attributes are shown as `_ // (sensitive)`, except in JSON and when an expression
    /// selects one directly.
    ///
    /// # Errors
    /// Fails if an expression is invalid, its value is an error, or JSON is requested and it is not
    /// concrete.
    pub fn show(
        &mut self,
        expressions: &[String],
        showing: Showing,
    ) -> Result<Vec<String>, SpecErrors> {
        self.evaluate_for_show()?;
        let shown = Shown {
            package: self.view.package,
            invocation: self.view.invocation().clone(),
            showing,
        };
        if expressions.is_empty() {
            let root = Val::bare(Data::Vertex(self.view.root()));
            let root = self.for_show(root, true, showing);
            return Ok(vec![shown.value(&mut self.view.ev, root)?]);
        }
        let mut texts = Vec::new();
        for text in expressions {
            let printed = self.show_expression(&shown, text);
            texts.push(printed.map_err(|errors| self.mask_errors_of_expression(errors))?);
        }
        Ok(texts)
    }

    fn show_expression(&mut self, shown: &Shown, text: &str) -> Result<String, SpecErrors> {
        let v = shown.vertex(&mut self.view.ev, text)?;
        self.refuse_incomplete(v)?;

        let value = Val::bare(Data::Vertex(v));
        if shown.showing.json || self.is_selected(v) {
            let value = self.for_show(value, false, shown.showing);
            return shown.value(&mut self.view.ev, value);
        }
        if !self.is_exposed(Scope::Data) {
            return shown.value(&mut self.view.ev, value);
        }

        // Only regular fields are compared with the shadow, so no others are printed.
        let regular = Shown {
            showing: Showing::default(),
            invocation: shown.invocation.clone(),
            package: shown.package,
        };
        let value = self.evaluate_masked(&regular, text)?;
        regular.value(&mut self.view.ev, value)
    }

    /// Fails if a value can't be made, as for a misspelt field, unless it only waits for an apply.
    pub(super) fn refuse_incomplete(&mut self, v: VId) -> Result<(), SpecErrors> {
        let is_error = matches!(self.view.ev.base(self.view.ev.deref(v)).data, Data::Err(_));
        let ev = &mut self.view.ev;
        if !is_error || ev.stored_unknown(v).is_some() || ev.unknown_value(v, None).is_some() {
            return Ok(());
        }
        self.view.incomplete(v).map_or(Ok(()), Err)
    }

    /// Returns true for a value of the specification that prints as data. Any other may print the
    /// values that it is made from.
    fn is_selected(&mut self, v: VId) -> bool {
        let v = self.view.ev.deref(v);
        let at_its_path = self.view.vertex(&self.view.ev.path(v));
        at_its_path.is_some_and(|it| self.view.ev.deref(it) == v)
            && (self.view.shape(v) != Shape::Open || self.view.composite(v).is_some())
    }

    /// Brings the whole value up to date with all that is filled in.
    pub(crate) fn evaluate_for_show(&mut self) -> Result<(), SpecErrors> {
        self.carry_all()?;
        self.evaluate_with_secrets()?;
        self.view.evaluate()
    }
}

/// The values that are to be formatted.
pub(super) struct Shown {
    pub(super) package: PackageId,
    pub(super) invocation: Invocation,
    pub(super) showing: Showing,
}

impl Shown {
    pub(super) fn expression(&self, ev: &mut Evaluator, text: &str) -> Result<Val, SpecErrors> {
        Ok(Val::bare(Data::Vertex(self.vertex(ev, text)?)))
    }

    pub(super) fn vertex(&self, ev: &mut Evaluator, text: &str) -> Result<VId, SpecErrors> {
        let too_large = |_| SpecErrors::one("the expression is too large");
        let file = ev.sources.add(EXPRESSION, text).map_err(too_large)?;
        let parsed = parse_expr(&ev.sources, file, &mut ev.names, &Options::default());
        let tree = Arc::new(sound(ev, parsed, &self.invocation)?);
        let v = ev.eval_in(self.package, tree).map_err(|messages| {
            let reports = ev.message_reports(&messages);
            evaluating(ev, reports, &self.invocation)
        })?;
        let v = ev.selected(v);
        let config = Config {
            all: true,
            ..Config::default()
        };
        let error = ev.validate(v, config);
        if error != ErrId::default() {
            return Err(evaluating(ev, ev.explain(error), &self.invocation));
        }
        Ok(v)
    }

    pub(super) fn value(&self, ev: &mut Evaluator, value: Val) -> Result<String, SpecErrors> {
        if self.showing.json {
            return self.json(ev, value);
        }
        let package = ev.package_id(self.package).to_owned();
        let profile = Profile {
            definitions: self.showing.all,
            hidden: self.showing.all,
            optional: self.showing.all,
            attributes: self.showing.all,
            ..Profile::eval(&package)
        };
        let text = print_value(ev, value, &profile, Style::default())
            .map_err(|error| evaluating(ev, ev.explain(error), &self.invocation))?;
        Ok(text.replace(PRINTED_MASK, "_ // (sensitive)"))
    }

    pub(super) fn json(&self, ev: &Evaluator, value: Val) -> Result<String, SpecErrors> {
        match to_data(ev, value, DataStyle::default()) {
            Ok(data) => {
                let style = JsonStyle {
                    indent: Some("  "),
                    escape_html: false,
                };
                Ok(write_json(&data, style) + "\n")
            }
            Err(DataError::Error(error)) => {
                Err(evaluating(ev, ev.explain(error), &self.invocation))
            }
            Err(DataError::NotData(e)) => Err(SpecErrors::under(EVALUATING, e.text)),
        }
    }
}

/// Returns the tree, or fails if it has syntax errors.
pub(super) fn sound(
    ev: &Evaluator,
    parsed: Parsed,
    invocation: &Invocation,
) -> Result<pravo_cue::syntax::tree::Tree, SpecErrors> {
    if parsed.errors.is_empty() {
        return Ok(parsed.tree);
    }
    Err(evaluating(
        ev,
        parsed.errors.iter().map(Report::of_syntax).collect(),
        invocation,
    ))
}
