//! Reads `_pravo.cue`, and finds the fields in it that would be ignored.

use super::{CUE_FILE, SETTINGS_FILE, Written};
use crate::cue::specification::load_file;
use crate::cue::view::{View, nearest};
use crate::settings::read::{OF_CUE, OF_FOLDERS};
use crate::settings::words;
use crate::{LoadOptions, SpecErrors, Specification};
use pravo_cue::eval::vertex::VId;
use pravo_model::diagnostic::tokens::{Kind, tokens};
use pravo_model::{Diagnostic, Severity};
use pravo_terraform::Host;
use std::collections::HashSet;
use std::io::ErrorKind;
use std::path::Path;

const SETTINGS: &str = "$settings";

pub(super) fn read(
    host: &dyn Host,
    options: &LoadOptions,
    workspace: &str,
) -> Result<Written, SpecErrors> {
    let bytes = match host.read_input(CUE_FILE, pravo_terraform::MAX_BYTES) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() != ErrorKind::NotFound => {
            return Err(SpecErrors::outside(
                format!("cannot read {CUE_FILE}: {error}"),
                None,
            ));
        }
        Err(_) if options.tags.is_empty() => return Ok(Written::default()),
        Err(_) => {
            return Err(SpecErrors::outside(
                "-t is for CUE; give a variable its value with -var NAME=VALUE",
                None,
            ));
        }
    };

    // CUE refuses a tag that no field takes.
    let mut options = options.clone();
    let text = crate::decode(bytes).text;
    if text
        .lines()
        .any(|line| !line.trim_start().starts_with("//") && line.contains("@tag(workspace"))
    {
        options.tags.push(format!("workspace={workspace}"));
    }

    let mut cue = load_file(&options.root.join(CUE_FILE), Path::new(CUE_FILE), options)
        .map_err(|errors| with_advice(errors, &text))?;
    if !(cue.nodes().is_empty() && cue.providers().is_empty() && cue.outputs().is_empty()) {
        return Err(SpecErrors::one(format!(
            "{CUE_FILE} may declare only $settings and policies"
        )));
    }

    let (errors, warnings): (Vec<_>, _) = ignored_fields(&mut cue, &text)
        .into_iter()
        .partition(|it| it.severity == Severity::Error);
    SpecErrors::from(errors).into_result()?;
    Ok(Written {
        declared: cue.summary(),
        warnings,
    })
}

/// CUE takes `name = value` for an alias, and complains about that.
fn with_advice(mut errors: SpecErrors, text: &str) -> SpecErrors {
    let is_assignment = |line: &str| {
        let all = Vec::from_iter(tokens(line).map(|it| it.text));
        all.contains(&"=") && !all.contains(&"let")
    };

    for error in &mut errors.0 {
        let mut positions = error
            .mistakes()
            .iter()
            .filter_map(|it| it.position.as_ref());
        let has_advice = error.mistakes().iter().any(|it| !it.help().is_empty());
        if !has_advice
            && positions.any(|it| {
                text.lines()
                    .nth(it.line.saturating_sub(1) as usize)
                    .is_some_and(is_assignment)
            })
        {
            *error = Diagnostic::error("CUE has a colon between a name and its value")
                .at(error.mistakes()[0].position.as_deref())
                .with_help(format!(
                    "write name: value, or put name = value into {SETTINGS_FILE}"
                ));
        }
    }
    errors
}

/// Returns an error for each field that is meant as a setting or a policy and is neither, and a
/// warning for any other that nothing reads.
fn ignored_fields(cue: &mut Specification, text: &str) -> Vec<Diagnostic> {
    let policies = Vec::from_iter(cue.rules().keys().cloned());
    let paths = Vec::from_iter(policies.iter().map(|it| cue.view.path_of(it)));
    let view = &cue.view;
    let read = names_read(text);

    let mut found = Vec::new();
    let mut open = vec![(Vec::new(), view.root())];
    while let Some((above, v)) = open.pop() {
        for field in [view.children(v), view.hidden_children(v)].concat() {
            let path = [&above[..], &[view.ev.label(field)]].concat();
            let name = view.text(&path);
            if name == SETTINGS {
                let labels = view.children(field).into_iter().map(|it| view.name(it));
                found.extend(labels.filter(|it| OF_CUE.contains(it)).map(|label| {
                    Diagnostic::warning(format!(
                        "{CUE_FILE}: {SETTINGS}.{label} has no effect in a Terraform folder"
                    ))
                }));
            } else if let Some(policy) = paths.iter().find(|it| it.starts_with(&path)) {
                open.extend((policy.len() > path.len()).then_some((path, field)));
            } else if !read.contains(view.label(view.ev.label(field)).as_str())
                && !view.has_tag(field)
            {
                found.push(complaint(view, field, &name));
            }
        }
    }
    found
}

fn complaint(view: &View, field: VId, name: &str) -> Diagnostic {
    let has_field = |labels: &[&str]| {
        view.children(field)
            .into_iter()
            .any(|it| labels.contains(&view.name(it)))
    };
    let is_hidden = view.ev.label(field).is_hidden();

    let advice = if nearest(name, [SETTINGS].into_iter()).is_some() && has_field(&OF_FOLDERS) {
        format!("did you mean {SETTINGS}?")
    } else if OF_FOLDERS.contains(&name) {
        format!("write {SETTINGS}: {name}: …")
    } else if !is_hidden && (name == "rule" || has_field(&["rule"])) {
        "a policy is written as NAME: pravo.#Policy & {rule: …}".to_owned()
    } else {
        return Diagnostic::warning(format!(
            "{CUE_FILE}: {name} is neither a setting nor a policy, and nothing reads it"
        ));
    };
    Diagnostic::error(format!("{CUE_FILE}: {name} would be ignored; {advice}"))
}

/// Returns the names that a text uses other than as labels.
fn names_read(text: &str) -> HashSet<&str> {
    let all = Vec::from_iter(tokens(text));
    let mut names = HashSet::new();
    for (at, token) in all.iter().enumerate() {
        let is_label = all
            .get(at + 1)
            .is_some_and(|it| matches!(it.text, ":" | "?" | "!"));
        let has_alias = at > 0 && all[at - 1].text == "=";
        match token.kind {
            Kind::Word if !is_label || has_alias => drop(names.insert(token.text)),
            Kind::String => names.extend(token.text.split("\\(").skip(1).flat_map(words)),
            _ => {}
        }
    }
    names
}
