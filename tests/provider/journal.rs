//! Tells the judge of the tests what happens to each `test_thing`: one JSON object a line, in the
//! file that `TEST_JOURNAL` names.
//!
//! A read has one line. A change has one for its start, and one more if it has taken effect.

use crate::log::append;
use crate::script::shown;
use pravo_model::Data;
use serde::Serialize;
use serde_json::json;
use std::path::Path;

#[derive(Clone, Copy, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Verb {
    Read,
    Create,
    Update,
    Delete,
}

impl Verb {
    pub(crate) fn of_change(prior: &Data, planned: &Data) -> Self {
        match (prior.is_null(), planned.is_null()) {
            (true, _) => Self::Create,
            (false, false) => Self::Update,
            (false, true) => Self::Delete,
        }
    }
}

pub(crate) fn note_start(kind: &str, verb: Verb, object: &Data) {
    note(kind, verb, object, false);
}

pub(crate) fn note_end(kind: &str, verb: Verb, object: &Data) {
    note(kind, verb, object, true);
}

fn note(kind: &str, verb: Verb, object: &Data, has_ended: bool) {
    if let (Some(path), "test_thing") = (std::env::var_os("TEST_JOURNAL"), kind) {
        let entry = json!({"verb": verb, "has_ended": has_ended, "object": shown(object)});
        append(Path::new(&path), &entry);
    }
}
