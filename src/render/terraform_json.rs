//! Renders a plan in the format of `terraform show -json`, for the tools that read that.
//!
//! As in Terraform, sensitive values are in the document, with marks beside them. A rule that finds
//! nothing passes silently, so each field has to be where OpenTofu puts it.
//! `docs/guides/formats.md` lists the differences that are left.

mod changes;
pub mod compare;
mod configuration;
mod outputs;
mod resource;
pub mod schemas;
mod sets;
mod tree;
mod values;

pub use configuration::{DeclaredProvider, Root, Written};

pub(crate) use changes::reason as action_reason;

use changes::ResourceChange;
use pravo_model::terraform::Names;
use pravo_model::terraform::checks::Check;
use pravo_model::terraform::configuration::Configuration;
use pravo_model::{AttributePath, Data, Outputs, Record, Type};
use pravo_plan::Change;
use pravo_plan::saved::SavedPlanData;
use resource::Resource;
use serde::Serialize;
use serde_json::{Map, Value, json};
use std::collections::{BTreeMap, BTreeSet};
use tree::ModuleValues;

/// The release of Terraform whose format this follows. Tools know a plan by this field.
pub const TERRAFORM_VERSION: &str = "1.11.0";

/// A recorded resource or data source that a plan does not change.
pub struct Unchanged {
    /// Its record.
    pub record: Record,
    /// Its attributes, with the sensitive values.
    pub value: Data,
    /// The paths of those values.
    pub sensitive: Vec<AttributePath>,
    /// The type of its object, if its schema is installed.
    pub kind: Option<Type>,
}

/// Instances of modules, each as its calls with their keys.
pub type ModuleInstances = std::collections::HashSet<Vec<(String, Option<pravo_model::Step>)>>;

/// The facts that this format has and a plan does not hold.
#[derive(Default)]
pub struct Surroundings {
    /// The records that the plan has no change for.
    pub unchanged: Vec<Unchanged>,
    /// The recorded outputs, with the sensitive values.
    pub outputs: Outputs,
    /// The types of the outputs that change, where they are known.
    pub planned_types: BTreeMap<String, Type>,
    /// The instances of a Terraform folder's modules, each as the calls that lead to it.
    pub module_instances: ModuleInstances,
    /// The values of a Terraform folder's variables.
    pub variables: BTreeMap<String, Data>,
    /// The text of the root.
    pub root: Root,
    /// The results of a Terraform folder's conditions.
    pub checks: Vec<Check>,
}

#[derive(Serialize)]
struct Document<'a> {
    format_version: &'static str,
    terraform_version: &'static str,
    #[serde(skip_serializing_if = "Map::is_empty")]
    variables: Map<String, Value>,
    planned_values: Values<'a>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    resource_drift: Vec<ResourceChange<'a>>,
    resource_changes: Vec<ResourceChange<'a>>,
    output_changes: BTreeMap<String, values::Change>,
    prior_state: PriorState<'a>,
    configuration: Configuration,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    checks: Vec<Check>,
    timestamp: &'a str,
    applyable: bool,
    complete: bool,
    errored: bool,
}

#[derive(Serialize)]
struct PriorState<'a> {
    format_version: &'static str,
    terraform_version: &'static str,
    values: Values<'a>,
}

#[derive(Serialize)]
struct Values<'a> {
    outputs: BTreeMap<String, outputs::Output>,
    root_module: ModuleValues<'a>,
}

/// Returns the document. With `redact`, sensitive values are null.
pub fn document(saved: &SavedPlanData, surroundings: &Surroundings, redact: bool) -> Value {
    let plan = &saved.plan;
    let changed = plan
        .changes
        .iter()
        .map(|it| Resource::changed(plan, it, redact));
    let unchanged = surroundings
        .unchanged
        .iter()
        .map(|it| Resource::unchanged(it, redact));

    let mut resources = Vec::from_iter(changed.chain(unchanged));
    resources.sort_by_key(|it| it.address);
    let postponed = &plan.postponed;
    let held = BTreeSet::from_iter(postponed.held.iter().chain(&postponed.awaiting_provider));
    for resource in &mut resources {
        resource.is_held =
            held.contains(resource.address) && !resource.change.is_some_and(Change::needs_consent);
    }
    let names = &names_of(&resources);

    let accepted = plan
        .drift
        .iter()
        .map(|it| Resource::changed(plan, it, redact));
    let accepted = Vec::from_iter(accepted);
    let mut resource_drift = changes::drift(&resources, names, saved, redact);
    resource_drift.extend(changes::drift(
        &accepted,
        &names_of(&accepted),
        saved,
        redact,
    ));

    // A message may be made from any value.
    let mut checks = surroundings.checks.clone();
    for instance in checks.iter_mut().flat_map(|it| &mut it.instances) {
        instance.problems.retain(|_| !redact);
    }

    let configuration = configuration::of(&surroundings.root, &resources, names, redact);
    let folder = matches!(surroundings.root, Root::Folder(_)).then_some(&configuration.root_module);
    let outputs = outputs::of(plan, surroundings, redact);

    // Any variable may end up in a sensitive attribute.
    let variables = surroundings.variables.iter().map(|(name, value)| {
        let value = (!redact).then(|| pravo_plan::document::value(value));
        (name.clone(), json!({ "value": value }))
    });

    let document = Document {
        format_version: "1.2",
        terraform_version: TERRAFORM_VERSION,
        variables: variables.collect(),
        planned_values: Values {
            outputs: outputs.planned,
            root_module: tree::planned(&resources, names),
        },
        resource_drift,
        resource_changes: changes::planned(
            &resources,
            names,
            plan,
            folder,
            &surroundings.module_instances,
        ),
        output_changes: outputs.changes,
        prior_state: PriorState {
            format_version: "1.0",
            terraform_version: TERRAFORM_VERSION,
            values: Values {
                outputs: outputs.prior,
                root_module: tree::prior(&resources, names),
            },
        },
        configuration,
        checks,
        timestamp: &plan.header.created,
        applyable: plan.has_work(),
        complete: plan.coverage(&[]).is_whole() && !plan.summary.is_partial(),
        errored: false,
    };
    json!(document)
}

/// Returns the document of a state, with its sensitive values. `outputs` are in Terraform's form.
pub fn state(records: &[Unchanged], outputs: Map<String, Value>) -> Value {
    if records.is_empty() && outputs.is_empty() {
        return json!({"format_version": "1.0"});
    }

    let resources = Vec::from_iter(records.iter().map(|it| Resource::unchanged(it, false)));
    let mut values = json!({"root_module": tree::prior(&resources, &names_of(&resources))});
    if !outputs.is_empty() {
        values["outputs"] = outputs.into();
    }
    json!({"format_version": "1.0", "terraform_version": TERRAFORM_VERSION, "values": values})
}

fn names_of(resources: &[Resource<'_>]) -> Names {
    Names::of(
        resources
            .iter()
            .map(|it| (it.address, it.mode, it.type_name)),
    )
    .with_groups(resources.iter().flat_map(|it| it.dependencies))
}
