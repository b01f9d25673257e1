//! The table of DynamoDB in which Terraform keeps its lock and the MD5 of its state file.

use crate::Store;
use crate::http::{Request, Response};
use serde_json::{Value, json};

/// The start of the header that names an action.
const TARGET: &str = "DynamoDB_20120810.";

impl Store {
    /// Answers a request, if it is one for the table.
    pub(crate) fn table_answer(&mut self, request: &Request) -> Option<Response> {
        let action = request.header("x-amz-target")?.strip_prefix(TARGET)?;
        let question: Value = serde_json::from_slice(&request.body).ok()?;

        let item = question.get("Item").unwrap_or(&question["Key"]);
        let id = item["LockID"]["S"].as_str()?.to_owned();
        let must_be_new = question.get("ConditionExpression").is_some();

        let answer = match action {
            "GetItem" => self.items.get(&id).map(|it| json!({"Item": it})),
            "PutItem" if must_be_new && self.items.contains_key(&id) => {
                let refusal = json!({"__type": "ConditionalCheckFailedException"});
                return Some(Response::with_body(400, refusal.to_string()));
            }
            "PutItem" => self.items.insert(id, item.clone()).and(None),
            "DeleteItem" => self.items.remove(&id).and(None),
            _ => return None,
        };
        Some(Response::with_body(
            200,
            answer.unwrap_or(json!({})).to_string(),
        ))
    }
}
