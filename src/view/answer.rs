//! The answers to the page's questions. `page/types.js` describes their fields.

mod filter;
mod fold;
mod list;
mod log;
mod overview;
mod picture;
mod plan;
mod resource;
mod scope;

use crate::snapshot::Snapshot;
use scope::Scope;
use serde::Deserialize;
use serde_json::{Value, json};

/// The maximum number of rows in one answer, unless the page asks for more.
const PAGE: usize = 200;

/// The parameters of a request. Empty ones are not set.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Question {
    /// The ID of a plan, or `all` for the resources of every open plan.
    pub(crate) plan: String,
    /// The ID of a transaction.
    txn: String,
    /// The selected resource.
    pub(crate) resource: String,
    /// The number of levels of its dependencies that are drawn.
    up: Option<usize>,
    /// The number of levels of its dependents that are drawn.
    down: Option<usize>,
    /// Words that the address, the type or a value must contain.
    q: String,
    /// The path that addresses must begin with.
    pub(crate) under: String,
    #[serde(rename = "type")]
    pub(crate) kind: String,
    provider: String,
    /// A flag that resources must have, such as `drifted`.
    flag: String,
    /// The least age of the last read, in seconds.
    age: u64,
    /// The maximum number of rows.
    pub(crate) limit: Option<usize>,
}

impl Question {
    fn limit(&self) -> usize {
        self.limit.unwrap_or(PAGE)
    }
}

/// Returns the answer of that name, or `None` if there is none. A question about something that
/// does not exist is answered with a field `error`, which the page shows instead.
pub(crate) fn answer(snapshot: &Snapshot, name: &str, question: &Question) -> Option<Value> {
    let answer: fn(&Scope<'_>) -> Result<Value, String> = match name {
        "overview" => return Some(overview::answer(snapshot)),
        "list" => list::answer,
        "log" => log::answer,
        "picture" => picture::answer,
        "plan" => plan::answer,
        "resource" => resource::answer,
        "transaction" => log::transaction,
        _ => return None,
    };
    let result = Scope::new(snapshot, question).and_then(|scope| answer(&scope));
    Some(result.unwrap_or_else(|error| json!({ "error": error })))
}

/// Returns the first `limit` items, and how many there are in all.
fn page<T>(all: impl IntoIterator<Item = T>, limit: usize, row: impl FnMut(T) -> Value) -> Value {
    let mut all = all.into_iter();
    let rows = Vec::from_iter(all.by_ref().take(limit).map(row));
    json!({"total": rows.len() + all.count(), "rows": rows})
}
