//! Compares a plan with the JSON of a plan that OpenTofu or Terraform has made.
//!
//! A difference names attributes and never their values, so it can't show a secret.

mod postponed;

use postponed::PostponedReads;
use pravo_model::Data;
use pravo_model::json::type_to_json;
use pravo_plan::{Change, Plan};
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// The result of comparing two plans.
#[derive(Clone, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct PlanComparison {
    /// The number of resources and outputs that a plan changes, or on which the two differ.
    pub changes: usize,
    /// The differences, one for each resource or output.
    pub differences: Vec<PlanDifference>,
}

/// A resource or an output on which two plans differ.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct PlanDifference {
    /// Its address. That of an output begins with `output.`.
    pub address: String,
    /// A sentence without any value.
    pub description: String,
    /// The reason, if the manual lists this difference as intended.
    pub intended: Option<&'static str>,
}

/// The entries of one resource or output. A missing one is null.
struct EntryPair<'a> {
    theirs: &'a Value,
    ours: &'a Value,
    /// The type of its value, which tells sets from lists.
    kind: Value,
    /// False if pravo has taken the old object from its record.
    is_refreshed: bool,
}

/// Compares `ours`, the document of a plan with its secrets, with `theirs`.
pub fn compare(plan: &Plan, ours: &Value, theirs: &Value) -> PlanComparison {
    // Only Terraform writes this field.
    let tool = if theirs["applyable"].is_null() {
        "OpenTofu"
    } else {
        "Terraform"
    };
    let changes = BTreeMap::from_iter(plan.changes.iter().map(|it| (it.address.as_str(), it)));
    let state = &theirs["prior_state"]["values"]["root_module"];
    let [ours, theirs] = [ours, theirs].map(entries);
    let postponed = PostponedReads::find(&ours, &theirs, state);

    let mut result = PlanComparison::default();
    for address in BTreeSet::from_iter(ours.keys().chain(theirs.keys())) {
        let [ours, theirs] = [&ours, &theirs].map(|it| it.get(address).unwrap_or(&Value::Null));
        let change = ours["pravo_address"]
            .as_str()
            .and_then(|it| changes.get(it));
        let pair = EntryPair {
            theirs,
            ours,
            kind: change.map_or_else(|| ours["value_type"].clone(), |it| type_of(it)),
            is_refreshed: change.is_none_or(|it| it.refreshed),
        };

        // With `-target` or `-destroy`, only pravo lists the other resources.
        let is_left_out = theirs.is_null()
            && !is_change(ours)
            && (!plan.seen.scope.is_whole() || plan.is_destroy());
        let found = match pair.difference(tool) {
            _ if is_left_out => None,
            Some(text) => Some((
                text,
                pair.intention(plan).or_else(|| postponed.intention(&pair)),
            )),
            None => pair.hidden_by_one(tool),
        };
        result.changes += usize::from(is_change(ours) || found.is_some());
        result
            .differences
            .extend(found.map(|(description, intended)| PlanDifference {
                address: address.clone(),
                description,
                intended,
            }));
    }
    result
}

/// Returns the variables that have different values in two plans.
pub fn other_variables(ours: &Value, theirs: &Value) -> Vec<String> {
    let variables = ours["variables"].as_object().into_iter().flatten();
    variables
        .filter(|(name, own)| is_other_input(&own["value"], &theirs["variables"][name]["value"]))
        .map(|(name, _)| format!("var.{name}"))
        .collect()
}

/// The other plan has a variable as it was given, and ours has it converted to its type. So a
/// number may be a string there, an object may lack its defaults, and a set is in any order.
fn is_other_input(ours: &Value, theirs: &Value) -> bool {
    let text = |value: &Value| {
        value
            .as_str()
            .map_or_else(|| value.to_string(), str::to_owned)
    };
    match (ours, theirs) {
        (Value::Object(ours), _) => ours
            .iter()
            .any(|(name, it)| is_other_input(it, &theirs[name])),
        (Value::Array(ours), Value::Array(theirs)) => {
            let is_new = |own| theirs.iter().all(|it| is_other_input(own, it));
            ours != theirs && ours.iter().any(is_new)
        }
        (Value::Array(_) | Value::Null, _) | (_, Value::Null) => false,
        _ => text(ours) != text(theirs),
    }
}

/// Returns the changes of resources and outputs, by addresses that both tools agree on.
fn entries(document: &Value) -> BTreeMap<String, Value> {
    let mut all = BTreeMap::new();
    for mut entry in document["resource_changes"]
        .as_array()
        .cloned()
        .unwrap_or_default()
    {
        // pravo does not move what it destroys.
        let is_deleted = actions(&entry) == "delete";
        if is_deleted && entry["previous_address"].is_string() {
            entry["address"] = entry["previous_address"].take();
        }
        let mut address = entry["address"]
            .as_str()
            .unwrap_or("(no address)")
            .to_owned();
        if is_deleted && entry["deposed"].is_string() {
            address += " (deposed)";
            entry["change"]["before"].take();
        }
        if all.contains_key(&address) {
            let same = all
                .range(address.clone()..)
                .map(|(key, _): (&String, _)| key);
            address = format!(
                "{address} #{}",
                same.take_while(|it| it.starts_with(&address)).count() + 1
            );
        }
        all.insert(address, entry);
    }

    for (name, change) in document["output_changes"].as_object().into_iter().flatten() {
        if !change["before"].is_null()
            || !change["after"].is_null()
            || change["after_unknown"] == true
        {
            let kind = &document["planned_values"]["outputs"][name]["type"];
            all.insert(
                format!("output.{name}"),
                json!({"change": change, "value_type": kind}),
            );
        }
    }
    all
}

impl EntryPair<'_> {
    fn difference(&self, tool: &str) -> Option<String> {
        let both = [self.theirs, self.ours];
        if actions(self.theirs) != actions(self.ours) {
            return Some(format!(
                "{tool} {}, and pravo {}",
                verb(self.theirs),
                verb(self.ours)
            ));
        }

        let mut found = Vec::new();
        if differ(both.map(|it| &it["previous_address"])) {
            found.push("the address that it moves from".to_owned());
        }
        if differ(both.map(|it| it["change"].get("importing").map(|it| &it["id"]))) {
            found.push("its import".to_owned());
        }
        if differ(both.map(replace_paths)) {
            found.push("the attributes that force its replacement".to_owned());
        }

        // A quick plan has not refreshed the resources that stay as they are.
        if is_change(self.ours) || self.is_output() || !self.has_same_sides(self.theirs) {
            found.extend(self.other_values("after", "new"));
        }
        if is_change(self.ours) && self.is_refreshed {
            found.extend(self.other_values("before", "old"));
        }
        (!found.is_empty()).then(|| format!("{tool} and pravo differ in {}", found.join("; ")))
    }

    /// Describes the new values that only one of the tools would hide from a log.
    fn hidden_by_one(&self, tool: &str) -> Option<(String, Option<&'static str>)> {
        let values = self.ours["change"]["after"]
            .as_object()
            .filter(|_| is_change(self.ours) && !self.is_output())?;
        let only_in = |one: &Value, other: &Value| {
            let [one, other] = [one, other].map(|it| &it["change"]["after_sensitive"]);
            let hidden = values
                .iter()
                .filter(|(name, it)| hides_more(it, &one[name], &other[name]));
            let names = Vec::from_iter(hidden.map(|(name, _)| name.as_str()));
            (!names.is_empty()).then(|| names.join(", "))
        };

        if let Some(names) = only_in(self.theirs, self.ours) {
            return Some((format!("only {tool} hides the value of {names}"), None));
        }
        let names = only_in(self.ours, self.theirs)?;
        Some((
            format!("only pravo hides the value of {names}"),
            Some("a value that is made from a secret stays hidden"),
        ))
    }

    fn other_values(&self, side: &str, adjective: &str) -> Option<String> {
        let [theirs, ours] = [self.theirs, self.ours].map(|it| self.value(it, side));
        if theirs == ours {
            return None;
        }

        // The keys of an output may be secrets, and the attributes of a resource are not.
        let names = [&theirs, &ours]
            .into_iter()
            .filter_map(Value::as_object)
            .flat_map(|it| it.keys());
        let names = BTreeSet::from_iter(
            names
                .map(String::as_str)
                .filter(|it| theirs.get(it) != ours.get(it)),
        );
        Some(if self.is_output() || names.is_empty() {
            format!("its {adjective} value")
        } else {
            format!(
                "the {adjective} value of {}",
                Vec::from_iter(names).join(", ")
            )
        })
    }

    fn value(&self, entry: &Value, side: &str) -> Value {
        let change = &entry["change"];
        comparable(
            &change[side],
            &change[format!("{side}_unknown")],
            &self.kind,
        )
    }

    fn has_same_sides(&self, entry: &Value) -> bool {
        self.value(entry, "before") == self.value(entry, "after")
    }

    fn is_output(&self) -> bool {
        self.ours.get("value_type").is_some()
    }

    /// Recognises differences of `docs/reference/terraform.md` and `docs/guides/formats.md`.
    fn intention(&self, plan: &Plan) -> Option<&'static str> {
        let change = &self.theirs["change"];
        let has_other_marks = change["before_sensitive"] != change["after_sensitive"];
        match (&*actions(self.theirs), &*actions(self.ours)) {
            ("update", "no-op") if has_other_marks && self.has_same_sides(self.theirs) => {
                Some("becoming sensitive is no update")
            }
            ("update", "delete")
                if self.is_output() && self.value(self.theirs, "after").is_null() =>
            {
                Some("an output that becomes null is deleted")
            }
            ("delete", "forget") if plan.is_destroy() => {
                Some("destroy = false holds in a destroy too")
            }
            ("read", "") if self.theirs["action_reason"] == "read_because_check_nested_block" => {
                Some("the data source of a check is not read after the apply")
            }
            _ => None,
        }
    }
}

/// Returns true if the first sensitive marks cover a part of a value that the second leave open.
fn hides_more(value: &Value, marks: &Value, other: &Value) -> bool {
    let is_marked = *marks == true;
    match value {
        _ if *other == true => false,
        Value::Null => false,
        Value::Object(fields) => fields.iter().any(|(name, it)| {
            hides_more(
                it,
                if is_marked { marks } else { &marks[name] },
                &other[name],
            )
        }),
        Value::Array(items) => items
            .iter()
            .enumerate()
            .any(|(at, it)| hides_more(it, if is_marked { marks } else { &marks[at] }, &other[at])),
        _ => is_marked,
    }
}

/// Returns a value with a marker for each unknown part, and with its sets sorted.
fn comparable(value: &Value, unknown: &Value, kind: &Value) -> Value {
    match value {
        _ if *unknown == true => json!({"\0unknown": true}),
        Value::Object(fields) => {
            let marked = unknown
                .as_object()
                .into_iter()
                .flatten()
                .filter(|(_, it)| **it == true);
            let names = BTreeSet::from_iter(fields.iter().chain(marked).map(|(name, _)| name));
            let inner = |name: &String| {
                if kind[0] == "object" {
                    &kind[1][name]
                } else {
                    &kind[1]
                }
            };
            names
                .into_iter()
                .map(|it| (it, comparable(&value[it], &unknown[it], inner(it))))
                .collect()
        }
        Value::Array(items) => {
            let inner = |index: usize| {
                if kind[0] == "tuple" {
                    &kind[1][index]
                } else {
                    &kind[1]
                }
            };
            let items = items.iter().enumerate();
            let mut items = Vec::from_iter(
                items.map(|(index, it)| comparable(it, &unknown[index], inner(index))),
            );
            if kind[0] == "set" {
                items.sort_by_cached_key(Value::to_string);
            }
            items.into()
        }
        scalar => scalar.clone(),
    }
}

/// Returns the type of a resource, with the types that its dynamic attributes have now.
fn type_of(change: &Change) -> Value {
    let mut kind = type_to_json(&change.schema.implied_type());
    for object in change.before.iter().chain(&change.after) {
        for attribute in &change.schema.attributes {
            if let Some(Data::Dynamic(own, _)) = object.get(&attribute.name) {
                kind[1][&attribute.name] = type_to_json(own);
            }
        }
    }
    kind
}

fn differ<T: PartialEq>([one, other]: [T; 2]) -> bool {
    one != other
}

fn replace_paths(entry: &Value) -> BTreeSet<String> {
    let paths = entry["change"]["replace_paths"]
        .as_array()
        .into_iter()
        .flatten();
    paths.map(Value::to_string).collect()
}

fn actions(entry: &Value) -> String {
    let words = entry["change"]["actions"].as_array().into_iter().flatten();
    Vec::from_iter(words.filter_map(Value::as_str)).join(" ")
}

fn is_change(entry: &Value) -> bool {
    actions(entry) != "no-op"
        || entry["previous_address"].is_string()
        || entry["change"]["importing"].is_object()
}

fn verb(entry: &Value) -> &'static str {
    match &*actions(entry) {
        "" => "does not list it",
        "no-op" => "leaves it unchanged",
        "create" => "creates it",
        "read" => "reads it during the apply",
        "update" => "updates it",
        "delete" => "destroys it",
        "forget" => "forgets it",
        "delete create" => "replaces it",
        "create delete" => "creates its replacement first",
        "forget create" => "forgets it and creates another",
        _ => "has an unknown action for it",
    }
}
