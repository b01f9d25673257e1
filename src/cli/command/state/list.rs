//! `pravo state list`: the addresses of the records.

use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::state::{Attribute, RecordedResource};
use pravo_render::text::pretty_json;

/// Selects the records to list.
pub(super) struct Filter {
    /// Only addresses that start with one of these.
    pub(super) prefixes: Vec<String>,
    /// Only this type.
    pub(super) kind: Option<String>,
    /// Only this mode.
    pub(super) mode: Option<String>,
}

impl Filter {
    fn takes(&self, record: &RecordedResource) -> bool {
        self.kind
            .as_ref()
            .is_none_or(|kind| record.type_name() == kind)
            && self
                .mode
                .as_ref()
                .is_none_or(|mode| record.mode().as_str() == mode)
    }

    /// Returns the message for a filter that matches no record.
    fn nothing(&self, count: usize, id: Option<&str>) -> String {
        let mut wanted = Vec::new();
        if !self.prefixes.is_empty() {
            let prefixes = self.prefixes.join(" or ");
            wanted.push(format!("an address that starts with {prefixes}"));
        }
        if let Some(kind) = &self.kind {
            wanted.push(format!("the type {kind}"));
        }
        if let Some(mode) = &self.mode {
            wanted.push(format!("the mode {mode}"));
        }
        wanted.extend(id.map(|id| format!("the id {id}")));
        format!("None of {count} records has {}.", wanted.join(" and "))
    }
}

/// Runs the command.
pub(super) fn run(context: &Context, filter: &Filter) -> Result<Code, Failure> {
    // An unset variable of the shell would otherwise select everything.
    if filter.prefixes.iter().any(String::is_empty) {
        return Err(Failure::new(
            "an address is empty; leave it out to list all resources",
        ));
    }

    let state = context.project.state()?;
    let records = state.records()?;
    if records.is_empty() && !state.exists() && context.global.is_terraform {
        return Err(Failure::new(format!(
            "there is no state at {}, nor a state file",
            state.location()
        )));
    }

    // As in Terraform, a whole address selects no other that only begins like it.
    let is_below = |record: &RecordedResource, prefix: &str| {
        if context.global.is_terraform && prefix.contains('.') && !prefix.ends_with('.') {
            record.address().is_in(prefix)
        } else {
            record.address().as_str().starts_with(prefix)
        }
    };
    if context.global.is_terraform
        && let Some(unknown) =
            (filter.prefixes.iter()).find(|prefix| !records.iter().any(|it| is_below(it, prefix)))
    {
        return Err(Failure::new(format!(
            "the state has no record of {unknown}"
        )));
    }

    let mut listed = Vec::from_iter(records.iter().filter(|it| filter.takes(it)));
    if !filter.prefixes.is_empty() {
        listed.retain(|it| filter.prefixes.iter().any(|prefix| is_below(it, prefix)));
    }
    let id = context.global.folder.id.as_deref();
    if let Some(id) = id {
        let is_id =
            |it: &Attribute| it.name == "id" && it.value.as_ref().is_some_and(|it| it == id);
        listed.retain(|record| state.attributes(record).iter().any(is_id));
    }
    if context.global.is_terraform {
        listed.sort_by_cached_key(|it| it.terraform_sort_key());
    }
    let shown = if context.global.json {
        pretty_json(&Vec::from_iter(listed.iter().map(|it| it.address())))
    } else {
        listed
            .iter()
            .map(|it| context.address_of(it) + "\n")
            .collect()
    };
    context.ui.result(&shown);
    if listed.is_empty() && !records.is_empty() {
        context.ui.note(&filter.nothing(records.len(), id));
    }
    Ok(Code::Done)
}
