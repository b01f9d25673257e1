//! `pravo state list`: the addresses of the records.

use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::state::RecordedResource;
use pravo_render::text::pretty_json;

/// Selects the records to list.
pub(super) struct Filter {
    /// Only addresses that start with this.
    pub(super) prefix: Option<String>,
    /// Only this type.
    pub(super) kind: Option<String>,
    /// Only this mode.
    pub(super) mode: Option<String>,
}

impl Filter {
    fn takes(&self, record: &RecordedResource) -> bool {
        self.prefix
            .as_ref()
            .is_none_or(|prefix| record.address().as_str().starts_with(prefix.as_str()))
            && self
                .kind
                .as_ref()
                .is_none_or(|kind| record.type_name() == kind)
            && self
                .mode
                .as_ref()
                .is_none_or(|mode| record.mode().as_str() == mode)
    }

    /// Returns the message for a filter that matches no record.
    fn nothing(&self, count: usize) -> String {
        let mut wanted = Vec::new();
        if let Some(prefix) = &self.prefix {
            wanted.push(format!("an address that starts with {prefix}"));
        }
        if let Some(kind) = &self.kind {
            wanted.push(format!("the type {kind}"));
        }
        if let Some(mode) = &self.mode {
            wanted.push(format!("the mode {mode}"));
        }
        format!("None of {count} records has {}.", wanted.join(" and "))
    }
}

/// Runs the command.
pub(super) fn run(context: &Context, filter: &Filter) -> Result<Code, Failure> {
    let state = context.project.state()?;
    let records = state.records()?;
    let mut listed = Vec::from_iter(records.iter().filter(|it| filter.takes(it)));
    if context.global.is_terraform {
        // As in Terraform, a whole address selects no other that only begins like it.
        if let Some(whole) = filter
            .prefix
            .as_ref()
            .filter(|it| it.contains('.') && !it.ends_with('.'))
        {
            listed.retain(|it| it.address().is_in(whole));
        }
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
        context.ui.note(&filter.nothing(records.len()));
    }
    Ok(Code::Done)
}
