//! Renders a plan in the format of `terraform show -json`, for the tools that read that.
//!
//! As in Terraform, sensitive values are in the document, with marks beside them.

mod values;

use pravo_plan::{Action, Change, Order, Plan, Reason};
use pravo_state::path::Reference;
use pravo_state::record::tfstate::{InstanceName, Names};
use pravo_state::{
    Address, AttributePath, Data, Mode, Outputs, PathStep, Record, Step, json::from_plain,
    sensitive,
};
use serde_json::{Map, Value, json};
use std::collections::HashMap;
use values::Side;

/// The release of Terraform whose format this follows. Tools know a plan by this field.
const TERRAFORM_VERSION: &str = "1.11.0";

/// A recorded resource or data source that a plan does not change.
pub struct Unchanged {
    /// Its record.
    pub record: Record,
    /// Its attributes, with the sensitive values.
    pub value: Data,
    /// The paths of those values.
    pub sensitive: Vec<AttributePath>,
}

/// The surroundings of a plan, as they are now.
#[derive(Default)]
pub struct Surroundings {
    /// The records that the plan has no change for.
    pub unchanged: Vec<Unchanged>,
    /// The recorded outputs, with the sensitive values.
    pub outputs: Outputs,
    /// The references of each declared resource and data source.
    pub references: HashMap<Address, Vec<Reference>>,
}

/// A resource or data source, changed or not.
struct Resource<'a> {
    address: &'a Address,
    mode: Mode,
    type_name: &'a str,
    provider: &'a str,
    schema_version: i64,
    dependencies: &'a [Address],
    before: Side<'a>,
    after: Side<'a>,
    change: Option<&'a Change>,
}

/// Returns the document. With `redact`, sensitive values are null.
pub fn document(plan: &Plan, surroundings: &Surroundings, redact: bool) -> Value {
    let changed = plan
        .changes
        .iter()
        .map(|change| Resource::changed(plan, change, redact));
    let unchanged = surroundings
        .unchanged
        .iter()
        .map(|it| Resource::unchanged(it, redact));
    let mut resources = Vec::from_iter(changed.chain(unchanged));
    resources.sort_by_key(|resource| resource.address);
    let mut names = Names::default();
    for it in &resources {
        names.add(
            it.address,
            terraform_name(it.address, it.mode, it.type_name),
        );
    }

    let planned = resources.iter().filter(|it| it.is_planned());
    let changes = planned
        .clone()
        .flat_map(|resource| resource.changes(&names));
    let remaining = |resource: &&Resource<'_>| resource.after.exists();
    let values = planned
        .filter(remaining)
        .map(|it| it.with_values(&names, &it.after));
    let prior = resources.iter().map(|it| (it, it.prior()));
    let prior = prior
        .filter(|(_, side)| side.exists())
        .map(|(it, side)| it.with_values(&names, side));
    let configured = resources
        .iter()
        .filter(remaining)
        .map(|it| it.configuration(&names, surroundings));
    let (outputs, output_changes) = outputs(plan, surroundings, redact);
    let providers = plan
        .providers
        .iter()
        .map(|provider| provider.source.as_str());
    let providers = providers.chain(resources.iter().map(|it| it.provider));
    let provider = |source| {
        (
            local_name(source),
            json!({"name": local_name(source), "full_name": source}),
        )
    };
    json!({
        "format_version": "1.2",
        "terraform_version": TERRAFORM_VERSION,
        "planned_values": {"outputs": outputs, "root_module": {"resources": Vec::from_iter(values)}},
        "resource_changes": Vec::from_iter(changes),
        "output_changes": output_changes,
        "prior_state": {
            "format_version": "1.0",
            "terraform_version": TERRAFORM_VERSION,
            "values": {"root_module": {"resources": Vec::from_iter(prior)}},
        },
        "configuration": {
            "provider_config": Value::from_iter(providers.map(provider)),
            "root_module": {"resources": Vec::from_iter(configured)},
        },
        "timestamp": plan.header.created,
        "applyable": plan.has_work(),
        "complete": plan.left_out.is_empty() && plan.held.is_empty() && plan.open.is_empty(),
        "errored": false,
    })
}

fn local_name(source: &str) -> &str {
    source.rsplit('/').next().unwrap_or(source)
}

impl<'a> Resource<'a> {
    /// Returns the values in the state that the plan starts from. They include data sources that
    /// the plan has read.
    fn prior(&self) -> &Side<'a> {
        if self.is_planned() {
            &self.before
        } else {
            &self.after
        }
    }

    fn changed(plan: &'a Plan, change: &'a Change, redact: bool) -> Self {
        let side = |data: Option<&'a Data>| {
            let mut paths = data
                .map(|data| sensitive(&change.schema, data))
                .unwrap_or_default();
            paths.extend(
                change
                    .extras
                    .sensitive
                    .iter()
                    .chain(&change.extras.sensitive_before)
                    .cloned(),
            );
            // Terraform also marks a sensitive attribute that is not set.
            let declared = change.schema.attributes.iter().filter(|it| it.sensitive);
            paths.extend(declared.map(|it| AttributePath::attribute(&it.name)));
            Side::new(data, paths, redact)
        };
        let before = change
            .before
            .as_deref()
            .filter(|_| change.action != Action::Create);
        let after = match change.action {
            _ if change.removed => None,
            Action::NoOp => change.after.as_deref().or(before),
            Action::Read => change.after.as_deref().or(Some(&Data::Unknown)),
            _ => change.after.as_deref(),
        };
        let provider = plan.providers.iter().find(|it| *it.key == *change.provider);
        Self {
            address: &change.address,
            mode: change.mode,
            type_name: &change.type_name,
            provider: provider.map_or(&change.provider, |it| it.source.as_str()),
            schema_version: plan
                .planned_states
                .get(&change.address)
                .map_or(0, |it| it.schema_version),
            dependencies: &change.dependencies,
            before: side(before),
            after: side(after),
            change: Some(change),
        }
    }

    fn unchanged(unchanged: &'a Unchanged, redact: bool) -> Self {
        let side = || Side::new(Some(&unchanged.value), unchanged.sensitive.clone(), redact);
        let record = &unchanged.record;
        Self {
            address: &record.addr,
            mode: record.mode,
            type_name: &record.origin.type_name,
            provider: &record.origin.provider,
            schema_version: record.schema_version,
            dependencies: &record.dependencies,
            before: side(),
            after: side(),
            change: None,
        }
    }

    /// Returns false for a data source, unless it is read during the apply.
    fn is_planned(&self) -> bool {
        self.mode == Mode::Managed || self.change.is_some_and(Change::deferred)
    }

    /// Returns an entry with the fields that name the resource, followed by `more`.
    fn entry(&self, names: &Names, more: Value) -> Value {
        let name = names.get(self.address);
        let mut entry = json!({
            "address": name.map(ToString::to_string),
            "pravo_address": self.address,
            "mode": self.mode.as_str(),
            "type": self.type_name,
            "name": name.map(|it| &it.name),
            "provider_name": self.provider,
        });
        if let (Value::Object(entry), Value::Object(more)) = (&mut entry, more) {
            entry.extend(more.into_iter().filter(|(_, value)| !value.is_null()));
        }
        entry
    }

    /// Returns the key of an instance of a block with `count` or `for_each`, or null.
    fn index(&self, names: &Names) -> Value {
        match names.get(self.address).and_then(|name| name.key.as_ref()) {
            Some(Step::Index(index)) => json!(index),
            Some(Step::Field(key)) => json!(key),
            None => Value::Null,
        }
    }

    /// Returns an entry of `resource_changes`, which also names the module and the instance.
    fn change_entry(&self, names: &Names, mut more: Value) -> Value {
        let module = names.get(self.address).map(|name| name.module());
        more["module_address"] = json!(module.filter(|module| !module.is_empty()));
        more["index"] = self.index(names);
        self.entry(names, more)
    }

    fn with_values(&self, names: &Names, side: &Side<'_>) -> Value {
        let more = json!({
            "index": self.index(names),
            "schema_version": self.schema_version,
            "values": side.value(),
            "sensitive_values": side.sensitive(),
        });
        self.entry(names, more)
    }

    /// Returns its entries in `resource_changes`: its own, and one for each deposed object.
    fn changes(&self, names: &Names) -> Vec<Value> {
        let mut change = values::change(
            self.change.map_or(&["no-op"], actions),
            &self.before,
            &self.after,
        );
        let Some(planned) = self.change else {
            return vec![self.change_entry(names, json!({ "change": change }))];
        };
        if !planned.extras.requires_replace.is_empty() {
            change["replace_paths"] = planned.extras.requires_replace.iter().map(steps).collect();
        }
        if let Some(id) = &planned.extras.imported {
            change["importing"] = json!({ "id": id });
        }
        let former_type = planned.reasons.iter().find_map(|reason| match reason {
            Reason::TypeChanged(was, _) => Some(&**was),
            _ => None,
        });
        let previous = planned.moved_from().map(|from| {
            terraform_name(from, self.mode, former_type.unwrap_or(self.type_name)).to_string()
        });
        let own = json!({"previous_address": previous, "change": change, "action_reason": reason(planned)});
        // The plan knows only the ID of a deposed object, and not its key.
        let deposed = planned.extras.deposed.iter().zip(1..).map(|(id, number)| {
            let mut change = values::change(&["delete"], &Side::default(), &Side::default());
            change["before"] = json!({ "id": id });
            json!({"deposed": format!("{number:08}"), "change": change})
        });
        [own]
            .into_iter()
            .chain(deposed)
            .map(|more| self.change_entry(names, more))
            .collect()
    }

    fn configuration(&self, names: &Names, surroundings: &Surroundings) -> Value {
        let mut expressions = json!({});
        for reference in surroundings
            .references
            .get(self.address)
            .into_iter()
            .flatten()
        {
            if let Some(target) = names.get(&reference.to) {
                let attribute = reference
                    .attribute
                    .iter()
                    .map(|name| format!("{target}.{name}"));
                let texts = attribute.chain([target.to_string()]).collect();
                values::add_references(&mut expressions, &reference.from.0, texts);
            }
        }
        let dependencies = self
            .dependencies
            .iter()
            .filter_map(|it| names.get(it))
            .map(ToString::to_string);
        self.entry(
            names,
            json!({
                "provider_config_key": local_name(self.provider),
                "expressions": expressions,
                "schema_version": self.schema_version,
                "depends_on": Vec::from_iter(dependencies),
            }),
        )
    }
}

fn actions(change: &Change) -> &'static [&'static str] {
    match (change.action, change.order) {
        (Action::Create, _) => &["create"],
        (Action::Update, _) => &["update"],
        (Action::Replace, Order::DeleteFirst) => &["delete", "create"],
        (Action::Replace, Order::CreateFirst) => &["create", "delete"],
        (Action::Replace, Order::LeaveOld) => &["forget", "create"],
        (Action::Delete, _) => &["delete"],
        (Action::Read, _) => &["read"],
        (Action::Forget, _) => &["forget"],
        (Action::NoOp, _) => &["no-op"],
    }
}

fn reason(change: &Change) -> Option<&'static str> {
    change
        .reasons
        .iter()
        .find_map(|reason| match (change.action, reason) {
            (Action::Replace, Reason::ReplacementRequested) => Some("replace_by_request"),
            (Action::Replace, Reason::Triggered(_)) => Some("replace_by_triggers"),
            (Action::Replace, Reason::RequiresReplace(_)) => Some("replace_because_cannot_update"),
            (Action::Delete, Reason::NotInSpecification) => {
                Some("delete_because_no_resource_config")
            }
            (Action::Read, Reason::InputsUnknown(_)) => Some("read_because_config_unknown"),
            (Action::Read, Reason::ChangesPending(_)) => Some("read_because_dependency_pending"),
            _ => None,
        })
}

fn steps(path: &AttributePath) -> Value {
    let step = |step: &PathStep| match step {
        PathStep::Attribute(name) | PathStep::Key(name) => json!(name),
        PathStep::Index(index) => json!(index),
    };
    path.0.iter().map(step).collect()
}

/// Returns the planned outputs and their changes.
fn outputs(plan: &Plan, surroundings: &Surroundings, redact: bool) -> (Value, Value) {
    let recorded = surroundings
        .outputs
        .0
        .iter()
        .filter(|(name, _)| !plan.outputs.contains_key(*name));
    let recorded: HashMap<_, _> = recorded
        .filter_map(|(name, it)| Some((name, (from_plain(&it.value).ok()?, it.sensitive))))
        .collect();
    let unchanged = recorded
        .iter()
        .map(|(name, (data, secret))| (*name, "no-op", [Some(data); 2], *secret));
    let changed = plan.outputs.iter().map(|(name, change)| {
        let sides = [change.before.as_ref(), change.after.as_ref()];
        (name, change.action.as_str(), sides, change.sensitive)
    });
    let mut all = Vec::from_iter(unchanged.chain(changed));
    all.sort_by_key(|(name, ..)| *name);
    let (mut planned, mut changes) = (Map::new(), Map::new());
    for (name, action, sides, is_sensitive) in all {
        let name = match Address::parse(name) {
            Ok(address) if plan.header.is_terraform => address.name(),
            _ => name.clone(),
        };
        let paths = Vec::from_iter(is_sensitive.then(AttributePath::default));
        let [before, after] = sides.map(|data| Side::new(data, paths.clone(), redact));
        let mut change = values::change(&[action], &before, &after);
        (change["before_sensitive"], change["after_sensitive"]) =
            (json!(is_sensitive), json!(is_sensitive));
        if let Some(data) = sides[1] {
            let mut output = json!({ "sensitive": is_sensitive });
            if data.is_wholly_known() {
                output["value"] = after.value();
                change["after_unknown"] = false.into();
            }
            planned.insert(name.clone(), output);
        }
        changes.insert(name, change);
    }
    (planned.into(), changes.into())
}

/// Keeps an address that is in Terraform's form. Any other becomes a name in the root module.
fn terraform_name(address: &Address, mode: Mode, type_name: &str) -> InstanceName {
    InstanceName::parse(address, mode, type_name)
        .unwrap_or_else(|| InstanceName::flat(address, mode, type_name))
}
