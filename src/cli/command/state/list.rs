//! `pravo state list`: the addresses of the records.

use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::state::Reader;
use pravo_state::{Record, json};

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
    let addresses: Vec<&str> = records
        .values()
        .filter(|r| filter.takes(r))
        .map(|r| r.addr.as_str())
        .collect();
    let shown = if context.global.json {
        json::pretty(&serde_json::json!(addresses))
    } else {
        addresses
            .iter()
            .map(|address| format!("{address}\n"))
            .collect()
    };
    context.ui.result(&shown);
    if addresses.is_empty() && !records.is_empty() {
        context.ui.note(&filter.nothing(records.len()));
    }
    Ok(Code::Done)
}
