//! The answer of a tool, and how it is cut to the size that the agent has asked for.

use pravo_engine::{Diagnostic, Error};
use serde_json::{Map, Value, json};

/// The default size of an answer. With the protocol's envelope it stays under 8,000 bytes.
const DEFAULT_BYTES: usize = 7600;

/// The least size that can be asked for.
const MIN_BYTES: usize = 1000;

/// The bytes that are reserved for the counts and the names of fields.
const SPARE_BYTES: usize = 150;

/// The maximum number of warnings in an answer.
const MAX_WARNINGS: usize = 5;

/// The part of an answer that the agent wants. Every tool takes these arguments.
#[derive(Clone, Debug)]
pub(crate) struct Window {
    start: usize,
    max_bytes: usize,
}

impl Default for Window {
    fn default() -> Self {
        Self {
            start: 0,
            max_bytes: DEFAULT_BYTES,
        }
    }
}

impl Window {
    /// Removes `start` and `max_bytes` from the arguments of a call.
    pub(crate) fn take(arguments: &mut Map<String, Value>) -> Result<Self, Error> {
        let mut take = |name: &str, default: usize| match arguments.shift_remove(name) {
            None | Some(Value::Null) => Ok(default),
            Some(value) => {
                serde_json::from_value(value).map_err(|_| format!("{name}: want a whole number"))
            }
        };
        let (start, max_bytes) = (take("start", 0)?, take("max_bytes", DEFAULT_BYTES)?);
        Ok(Self {
            start,
            max_bytes: max_bytes.max(MIN_BYTES),
        })
    }

    /// Adds those arguments to the properties in the schema of a tool.
    pub(crate) fn describe(properties: &mut Value) {
        properties["start"] = json!({"type": "integer", "description": "Items to skip"});
        properties["max_bytes"] = json!({"type": "integer", "default": DEFAULT_BYTES});
    }
}

/// A few fields, and a list that may be of any length.
pub(crate) struct Answer {
    pub(crate) is_error: bool,
    fields: Value,
    list_name: &'static str,
    items: Vec<Value>,
}

impl Answer {
    pub(crate) fn new(
        fields: Value,
        list_name: &'static str,
        items: impl IntoIterator<Item = impl Into<Value>>,
    ) -> Self {
        let items = items.into_iter().map(Into::into).collect();
        Self {
            is_error: false,
            fields,
            list_name,
            items,
        }
    }

    /// Returns an answer that is a text, as the list of its lines.
    pub(crate) fn of_text(fields: Value, text: &str) -> Self {
        Self::new(fields, "lines", text.lines())
    }

    /// Adds the fields of an object.
    pub(crate) fn with(mut self, more: Value) -> Self {
        if let (Value::Object(fields), Value::Object(more)) = (&mut self.fields, more) {
            fields.extend(more);
        }
        self
    }

    pub(crate) fn add_warnings(&mut self, mut warnings: Vec<String>) {
        if warnings.len() > MAX_WARNINGS {
            self.fields["more_warnings"] = (warnings.len() - MAX_WARNINGS).into();
            warnings.truncate(MAX_WARNINGS);
        }
        if !warnings.is_empty() {
            self.fields["warnings"] = warnings.into();
        }
    }

    /// Returns the JSON text of the part that fits. The fields get at most half of the budget.
    pub(crate) fn text(&self, window: &Window) -> String {
        let budget = window.max_bytes - SPARE_BYTES;
        let mut document = self.fields.clone();
        shrink(&mut document, budget / 2);
        let (mut left, mut items) = (budget.saturating_sub(size(&document)), Vec::new());
        for item in self.items.iter().skip(window.start) {
            let mut item = item.clone();
            shrink(&mut item, budget / 4);
            let Some(rest) = left.checked_sub(size(&item)) else {
                break;
            };
            left = rest;
            items.push(item);
        }
        let end = window.start.saturating_add(items.len());
        document["total"] = self.items.len().into();
        if end < self.items.len() {
            document["next_start"] = end.into();
        }
        document[self.list_name] = items.into();
        document.to_string()
    }
}

impl From<Error> for Answer {
    fn from(error: Error) -> Self {
        let fields = json!({"exit_code": error.exit_code()});
        let diagnostics = diagnostics(error.diagnostics());
        Self {
            is_error: true,
            ..Self::new(fields, "diagnostics", diagnostics)
        }
    }
}

/// Converts diagnostics to JSON, with one entry for each mistake.
pub(crate) fn diagnostics(all: &[Diagnostic]) -> impl Iterator<Item = Value> {
    all.iter()
        .flat_map(Diagnostic::mistakes)
        .map(Diagnostic::to_json)
}

/// Returns the field that names the objects which a list lacks, if there are any.
pub(crate) fn unreadable(errors: &[Error]) -> Value {
    let messages = Vec::from_iter(errors.iter().map(Error::to_string));
    compact(json!({ "unreadable": messages }))
}

/// Removes the fields of an object that are null, false or empty.
pub(crate) fn compact(mut object: Value) -> Value {
    if let Value::Object(fields) = &mut object {
        fields
            .retain(|_, value| ![Value::Null, json!(false), json!(""), json!([])].contains(value));
    }
    object
}

/// Returns the bytes of a value in a message, where its JSON text is quoted once more.
fn size(value: &Value) -> usize {
    Value::from(value.to_string()).to_string().len()
}

/// Shrinks a value to a size, and marks each cut. An object loses its largest field first.
fn shrink(value: &mut Value, limit: usize) {
    let whole = size(value);
    if whole <= limit {
        return;
    }
    let note = format!("(left out: about {whole} bytes; raise max_bytes)");
    let budget = limit.saturating_sub(note.len() + 12);
    match value {
        Value::String(text) => {
            let mut used = 0;
            let fits = |c: &char| {
                used += size(&c.to_string().into()) - size(&"".into());
                used <= budget
            };
            *text = String::from_iter(text.chars().take_while(fits)) + "…" + &note;
        }
        Value::Array(items) => {
            let mut used = 0;
            items.retain(|item| {
                used += size(item);
                used <= budget
            });
            items.push(note.into());
        }
        Value::Object(fields) if fields.len() <= 20 => {
            let mut largest_first = Vec::from_iter(fields.values_mut());
            largest_first.sort_by_cached_key(|field| std::cmp::Reverse(size(field)));
            let mut excess = whole - limit;
            for field in largest_first {
                let before = size(field);
                shrink(field, before.saturating_sub(excess).max(2 * note.len()));
                excess = excess.saturating_sub(before.saturating_sub(size(field)));
            }
        }
        _ => {}
    }
    if size(value) > limit {
        *value = json!({"left_out_bytes": whole});
    }
}

#[cfg(test)]
mod tests {
    use super::{Answer, Window, size};
    use serde_json::{Value, json};

    #[test]
    fn pages_fit_and_together_hold_every_item() {
        let long = "\"é\u{1}\\".repeat(3000);
        let item =
            |n: usize| json!({"n": n, "value": if n.is_multiple_of(7) { &long } else { "short" }});
        let fields = json!({"id": "kept", "text": long, "list": vec![1; 9000]});
        let answer = Answer::new(fields, "items", (0..200).map(item));
        for max_bytes in [1000, 7600, 100_000] {
            let (mut seen, mut start) = (Vec::new(), Some(0));
            while let Some(at) = start {
                let text = answer.text(&Window {
                    start: at,
                    max_bytes,
                });
                let page: Value = serde_json::from_str(&text).unwrap();
                assert!(size(&page) <= max_bytes);
                assert_eq!(page["id"], "kept");
                seen.extend(
                    page["items"]
                        .as_array()
                        .unwrap()
                        .iter()
                        .map(|it| it["n"].clone()),
                );
                start = page["next_start"].as_u64().map(|next| next as usize);
                assert_ne!(start, Some(at));
            }
            assert_eq!(seen, Vec::from_iter((0..200).map(Value::from)));
        }
    }
}
