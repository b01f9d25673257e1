//! Unifies a rule with the document of a plan.

use super::check::{DEMAND, mistakes};
use super::schema::{DocumentPath, is_field_of_change};
use crate::SpecErrors;
use crate::cue::explain::{Invocation, evaluating};
use crate::cue::specification::show::sound;
use crate::cue::view::{Shape, View};
use pravo_cue::builtin::StandardLibrary;
use pravo_cue::eval::Evaluator;
use pravo_cue::eval::error::ErrId;
use pravo_cue::eval::limit::Limits;
use pravo_cue::eval::package::PackageSource;
use pravo_cue::eval::validate::Config;
use pravo_cue::eval::value::{Data, Val};
use pravo_cue::eval::vertex::VId;
use pravo_cue::print::{DataStyle, JsonStyle, to_data, write_json};
use pravo_cue::syntax::parser::{Options, parse_file};
use pravo_model::policy::{Demand, Role};
use pravo_model::{Address, Diagnostic, Spelling};
use serde_json::Value;
use std::sync::Arc;

const UNKNOWN: &str = r#"{"$unknown":true}"#;

/// An unknown value that conflicts with a demand for fields as well.
const CLOSED_UNKNOWN: &str = r#"__close({"$unknown":true})"#;

/// The memory that a rule may take for the smallest plan.
const BASE_BYTES: u64 = 256 << 20;

/// The additional memory that it may take for each byte of the plan document.
const BYTES_PER_BYTE: u64 = 1 << 10;

/// The findings of a rule that lets a plan pass.
#[derive(Debug, Default)]
pub struct RuleResult {
    /// The approvals that it asks for.
    pub demand: Option<Demand>,
    /// A field at its top that no plan has, such as a constant.
    pub constant: Option<String>,
    /// The suspected mistakes in its source.
    pub mistakes: Vec<String>,
}

/// Checks a plan document against the source of a rule.
///
/// # Errors
/// Returns a line for each conflict. A rule that can't be decided also refuses the plan, and so
/// does one with a plain field that the plan lacks.
pub fn check_rule(
    source: &str,
    document: &Value,
    spelling: &Spelling,
) -> Result<RuleResult, Vec<String>> {
    let document = &*super::addresses::as_named_by(source, document, spelling);
    let explain = |errors| lines(&errors, document, spelling);
    let plan = document.to_string().replace(UNKNOWN, CLOSED_UNKNOWN);
    let (mut view, root) =
        evaluate(source, &plan.replace('\u{feff}', "\\ufeff")).map_err(explain)?;
    validate(&mut view, root).map_err(explain)?;
    let mut branches = view.alternatives(root);
    branches.extend(view.composite(root));
    if let Some(path) = absent_field(&view, root, document, &[]) {
        let problem = "the plan has no such field; mark it with ? if it need not be there";
        return Err(vec![at_path(&path, problem, document, spelling)]);
    }

    let mut demands = Vec::new();
    for branch in &branches {
        demands.extend(demand(&mut view, *branch)?);
    }
    let fields = branches.iter().flat_map(|it| view.children(*it));
    let mut names = fields.map(|it| view.label(view.ev.label(it)));
    Ok(RuleResult {
        demand: Demand::strongest(demands),
        constant: names.find(|it| is_constant(it) && step(document, it).is_none()),
        mistakes: mistakes(source),
    })
}

/// Rejects a rule that no plan can satisfy, because it is not a struct or is not self-contained.
pub(super) fn check(source: &str) -> Result<(), String> {
    let checked = evaluate(source, "{format: 1}").and_then(|(mut view, _)| view.evaluate());
    checked.map_err(|errors| {
        format!(
            "no plan can satisfy it: {}",
            lines(&errors, &Value::Null, &Spelling::default()).join("; ")
        )
    })
}

/// Puts a rule at a field. At the top of a file it would be embedded, which opens the structs that
/// it closes.
pub(super) fn as_file(rule: &str) -> String {
    let (imports, rule) = rule
        .split_once("\n\n")
        .filter(|_| rule.starts_with("import "))
        .unwrap_or(("", rule));
    format!("{imports}\n\"plan\": {{\n{rule}\n}}")
}

/// Unifies a rule with a plan.
fn evaluate(rule: &str, plan: &str) -> Result<(View, VId), SpecErrors> {
    let (rule, plan) = (as_file(rule), format!("\"plan\": {plan}"));
    let (mut ev, mut files) = (Evaluator::new(Arc::new(StandardLibrary)), Vec::new());
    // A recorded rule runs on everybody's machine, so it has to fail before memory runs out.
    let limits = Limits::default();
    let bytes = (BASE_BYTES + BYTES_PER_BYTE * plan.len() as u64).min(limits.bytes);
    ev.set_limits(Limits { bytes, ..limits });
    for (name, text) in [("rule", rule), ("plan", plan)] {
        let file = ev
            .sources
            .add(name, text)
            .map_err(|_| SpecErrors::under("", format!("the {name} is too large")))?;
        let parsed = parse_file(&ev.sources, file, &mut ev.names, &Options::default());
        files.push(Arc::new(sound(&ev, parsed, &Invocation::default())?));
    }
    let package = ev.add_package(PackageSource {
        id: "_".to_owned(),
        files,
        ..PackageSource::default()
    });
    let package = package.map_err(|messages| {
        evaluating(&ev, ev.message_reports(&messages), &Invocation::default())
    })?;
    let root = ev.root(package);
    ev.finalize(root);
    let mut view = View::new(ev, package, Invocation::default());
    let field = view
        .named(root, "plan")
        .ok_or_else(|| SpecErrors::under("", "the rule is damaged"))?;
    Ok((view, field))
}

/// Finds conflicts, missing required fields and references that lead nowhere. Of alternatives that
/// are left over, one has to be free of all three.
fn validate(view: &mut View, top: VId) -> Result<(), SpecErrors> {
    let error = view.ev.validate(
        top,
        Config {
            required: true,
            incomplete: true,
            all: true,
            ..Config::default()
        },
    );
    if error != ErrId::default() {
        return Err(evaluating(
            &view.ev,
            view.ev.explain(error),
            &Invocation::default(),
        ));
    }
    let mut open = vec![top];
    while let Some(v) = open.pop() {
        let results = view
            .alternatives(v)
            .into_iter()
            .map(|branch| validate(view, branch));
        results.reduce(Result::or).transpose()?;
        open.extend(view.children(v));
    }
    Ok(())
}

fn demand(view: &mut View, top: VId) -> Result<Option<Demand>, Vec<String>> {
    let Some(field) = view.named(top, "approvals") else {
        return Ok(None);
    };
    let data = to_data(
        &view.ev,
        Val::bare(Data::Vertex(field)),
        DataStyle::default(),
    )
    .ok();
    let text = data.map(|data| {
        write_json(
            &data,
            JsonStyle {
                indent: None,
                escape_html: false,
            },
        )
    });
    match text.and_then(|text| serde_json::from_str::<Demand>(&text).ok()) {
        Some(demand) if demand.role >= Role::Writer => Ok(Some(demand)),
        _ => Err(vec![format!("approvals: {DEMAND}")]),
    }
}

/// Returns the path of the first plain field that the rule has added to the document. To CUE that
/// is no conflict, but the rule has checked nothing there. Of alternatives, one has to add none.
fn absent_field(view: &View, v: VId, given: &Value, path: &[String]) -> Option<Vec<String>> {
    let alternatives = view.alternatives(v);
    if !alternatives.is_empty() {
        let found = alternatives
            .iter()
            .map(|it| absent_field(view, *it, given, path));
        return found.collect::<Option<Vec<_>>>()?.into_iter().next();
    }

    let is_list = matches!(view.shape(v), Shape::List(_));
    let is_entry = matches!(path, [list, _] if list == "changes" || list == "outputs");
    let may_be_absent = |name: &str| match name {
        _ if path.is_empty() => name == "approvals" || is_constant(name),
        // A create has no `before`, and a delete no `after`.
        "before" | "after" => is_entry,
        _ => is_entry && given.get("skipped").is_some() && is_field_of_change(name),
    };

    let mut children = view.children(v).into_iter().enumerate();
    children.find_map(|(index, child)| {
        let name = if is_list {
            index.to_string()
        } else {
            view.label(view.ev.label(child))
        };
        let below = [path, std::slice::from_ref(&name)].concat();
        match step(given, &name) {
            Some(inner) => absent_field(view, child, inner, &below),
            None => (!may_be_absent(&name)).then_some(below),
        }
    })
}

/// Returns true if no plan has a field of this name at its top.
fn is_constant(name: &str) -> bool {
    let names = DocumentPath::plan().names();
    !names.is_some_and(|it| it.contains(&name))
}

fn step<'a>(value: &'a Value, name: &str) -> Option<&'a Value> {
    value
        .get(name)
        .or_else(|| value.get(name.parse::<usize>().ok()?))
}

/// Returns a line for each error, without its positions, which refer to generated text.
fn lines(errors: &SpecErrors, document: &Value, spelling: &Spelling) -> Vec<String> {
    let mistakes = errors.0.iter().flat_map(Diagnostic::mistakes);
    let all = mistakes.flat_map(|mistake| std::iter::once(mistake).chain(mistake.causes()));
    all.map(|error| explained(error, document, spelling))
        .collect()
}

fn explained(error: &Diagnostic, document: &Value, spelling: &Spelling) -> String {
    // The first label is the field that holds the plan.
    match error.path().get(1..).filter(|path| !path.is_empty()) {
        Some(path) => at_path(path, error.message(), document, spelling),
        None => error.summary.clone(),
    }
}

/// Adds to a problem which resource its path means, and whether the value there is unknown.
fn at_path(path: &[String], problem: &str, document: &Value, spelling: &Spelling) -> String {
    let on_path = path.iter().scan(document, |value, name| {
        *value = step(value, name.trim_matches('"'))?;
        Some(*value)
    });
    let on_path: Vec<&Value> = on_path.collect();
    let owner = on_path
        .get(1)
        .and_then(|change| change["addr"].as_str())
        .map(|addr| Address::parse(addr).map_or_else(|_| addr.to_owned(), |it| spelling.of(&it)))
        .map(|addr| format!(" ({addr})"));
    let is_unknown = on_path.iter().any(|value| value.get("$unknown").is_some());
    let problem = if is_unknown {
        "the value is known only after apply"
    } else {
        problem
    };
    format!("{}{}: {problem}", path.join("."), owner.unwrap_or_default())
}
