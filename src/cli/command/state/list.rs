//! `pravo state list`: the addresses of the records.

use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::state::Reader;
use pravo_state::record::tfstate::InstanceName;
use pravo_state::{Record, json};
use std::cmp::Reverse;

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
    fn takes(&self, record: &Record) -> bool {
        self.prefix
            .as_ref()
            .is_none_or(|prefix| record.addr.as_str().starts_with(prefix.as_str()))
            && self
                .kind
                .as_ref()
                .is_none_or(|kind| record.origin.type_name == *kind)
            && self
                .mode
                .as_ref()
                .is_none_or(|mode| record.mode.as_str() == mode)
    }
}

impl Filter {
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
    let state = Reader::open(&context.project)?;
    let records = state.records()?;
    let mut listed = Vec::from_iter(records.values().filter(|it| filter.takes(it)));
    if context.is_terraform {
        // As in Terraform, a whole address selects no other that only begins like it.
        if let Some(whole) = filter
            .prefix
            .as_ref()
            .filter(|it| it.contains('.') && !it.ends_with('.'))
        {
            listed.retain(|it| it.addr.is_in(whole));
        }
        listed.sort_by_cached_key(|it| {
            InstanceName::parse(&it.addr, it.mode, &it.origin.type_name).map(|name| {
                (
                    name.modules.len(),
                    name.modules.clone(),
                    Reverse(name.mode),
                    name,
                )
            })
        });
    }

    let shown = if context.global.json {
        json::pretty(&Vec::from_iter(listed.iter().map(|it| &it.addr)))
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
