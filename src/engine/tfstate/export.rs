//! Writes records as a state file of format 4.

use super::dependencies::BlockGraph;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use pravo_model::meta::Dialect;
use pravo_model::record::{Attributes, PrivateData};
use pravo_model::terraform::{
    InstanceName, Names, ProviderName, ProviderNames, TfstateVersion, output_names, valid_label,
};
use pravo_model::{AttributePath, CommandHints, Mode, Outputs, PathStep, Record, Step};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The release that the file names. Every later one reads its files.
const TERRAFORM_VERSION: &str = "1.5.0";

/// The facts of a state file that records do not hold.
#[derive(Default)]
pub(crate) struct TfstateExtras {
    /// True if the records belong to a Terraform folder.
    pub(crate) is_terraform: bool,
    /// The tool whose host a provider gets if `version` does not have it.
    pub(crate) dialect: Dialect,
    /// The lineage, the serial number and the sources to write.
    pub(crate) version: TfstateVersion,
}

/// A state file, and the names that things have in it.
pub(crate) struct Export {
    /// The content of the file.
    pub(crate) file: Value,
    /// The name of each record.
    pub(crate) names: Names,
    /// The outputs that were renamed, each with both names.
    pub(crate) outputs: Vec<(String, String)>,
    /// The provider instances that were given an alias, each with its key and its name in the file.
    pub(crate) providers: Vec<(String, String)>,
}

/// Returns the state file. A name that is valid in Terraform is kept, and any other gets one of its
/// own.
///
/// # Errors
/// Returns a sentence if the instances of one block belong to different provider configurations,
/// and no block of a folder says which counts.
pub(crate) fn export(
    records: &[&Record],
    outputs: &Outputs,
    tfstate_extras: &TfstateExtras,
    command_hints: &CommandHints,
) -> Result<Export, String> {
    let names = Names::of(
        records
            .iter()
            .map(|it| (&it.addr, it.mode, it.origin.type_name.as_str())),
    )
    .with_groups(records.iter().flat_map(|it| it.all_dependencies()));
    let instances = records
        .iter()
        .map(|it| (it.origin.provider.as_str(), it.origin.provider_key.as_str()));
    let providers = ProviderNames::of(instances, tfstate_extras.is_terraform);
    let provider = |record: &Record| {
        let mut name = providers.get(&record.origin.provider, &record.origin.provider_key);
        name.source = match tfstate_extras.version.sources.get(&name.source) {
            Some(original) => original.clone(),
            None => tfstate_extras.dialect.spell(&name.source),
        };
        name
    };

    let mut blocks = BTreeMap::<InstanceName, Vec<(&Option<Step>, &Record)>>::new();
    for (record, name) in records
        .iter()
        .filter_map(|it| Some((*it, names.get(&it.addr)?)))
    {
        let block = InstanceName {
            key: None,
            ..name.clone()
        };
        blocks.entry(block).or_default().push((&name.key, record));
    }
    for (block, instances) in &blocks {
        let providers = instances.iter().map(|(_, it)| (*it, provider(it)));
        // In a folder the block names the provider of all its instances, also before each of them
        // is applied with it.
        let follows_block =
            tfstate_extras.is_terraform && providers.clone().all(|(_, it)| it.each.is_none());
        if !follows_block {
            check_one_provider(block, providers, command_hints)?;
        }
    }

    let graph = BlockGraph::of(records, &names, tfstate_extras.is_terraform);
    let creating_first = graph.creating_first(records);
    let resources = blocks.into_iter().map(|(block, mut instances)| {
        instances.sort_by_key(|(key, _)| *key);
        let objects = instances.iter().flat_map(|(key, record)| {
            // Only an instance can name a provider that has a key.
            let own = provider(record);
            let is_inherited =
                tfstate_extras.is_terraform && creating_first.contains(&*block.block());
            let creates_first = record.create_before_destroy || is_inherited;
            let mut objects = objects(record, key, creates_first, &graph);
            for object in objects.iter_mut().filter(|_| own.each.is_some()) {
                object["provider"] = own.to_string().into();
            }
            objects
        });
        let newest = instances.iter().max_by_key(|(_, it)| it.applied_at);
        let shared = provider(newest.unwrap_or(&instances[0]).1);
        let mut resource = json!({
            "module": block.module(),
            "mode": block.mode.as_str(),
            "type": block.kind,
            "name": block.name,
            "provider": shared.each.is_none().then(|| shared.to_string()),
        });
        resource["instances"] = objects.collect();
        without_empty(resource)
    });

    // A job that gets only this file has to follow the same release.
    let release = tfstate_extras
        .version
        .release
        .map(|minor| format!("1.{minor}.0"));
    let mut file = json!({
        "version": 4,
        "terraform_version": release.as_deref().unwrap_or(TERRAFORM_VERSION),
        "serial": tfstate_extras.version.serial,
        "lineage": tfstate_extras.version.lineage,
        "outputs": outputs.in_terraform_form(),
    });
    // `json!` would copy the large parts.
    file["resources"] = resources.collect();

    let renamed = output_names(outputs.0.keys())
        .into_iter()
        .filter(|(name, label)| valid_label(name).as_ref() != Some(label));
    Ok(Export {
        file,
        outputs: renamed.collect(),
        providers: providers.with_new_aliases(),
        names,
    })
}

/// Fails unless the instances of a block share a provider configuration, apart from its key. A
/// state file has room for only one, so the others would be looked for in the wrong account.
fn check_one_provider<'a>(
    block: &InstanceName,
    instances: impl Iterator<Item = (&'a Record, ProviderName)>,
    command_hints: &CommandHints,
) -> Result<(), String> {
    let mut configurations =
        instances.map(|(record, name)| (record, ProviderName { each: None, ..name }));
    let Some((first, shared)) = configurations.next() else {
        return Ok(());
    };

    match configurations.find(|(_, name)| *name != shared) {
        None => Ok(()),
        Some((other, _)) => Err(format!(
            "{block} can have only one provider in a state file, but {} belongs to {} and {} to \
             {}; move one to a name of its own with {}",
            first.addr,
            first.origin.provider_key,
            other.addr,
            other.origin.provider_key,
            command_hints.quote("state mv")
        )),
    }
}

/// Returns the current object of a record, and its deposed ones. An object that a plan has found
/// gone stays, because that plan may have looked in the wrong account.
fn objects(
    record: &Record,
    key: &Option<Step>,
    creates_first: bool,
    graph: &BlockGraph<'_>,
) -> Vec<Value> {
    let key = key.as_ref().map(|key| match key {
        Step::Field(name) => json!(name),
        Step::Index(index) => json!(index),
    });
    let is_managed = record.mode == Mode::Managed;
    let paths = record
        .extras
        .sensitive
        .iter()
        .filter_map(|text| AttributePath::parse(text));
    let paths = Vec::from_iter(paths.map(|path| Value::from_iter(path.0.iter().map(step))));
    let object = |version: i64,
                  attributes: &Attributes,
                  private: &Option<PrivateData>,
                  dependencies: Option<Vec<&str>>| {
        let mut object = json!({
            "index_key": key,
            "schema_version": version,
            "attributes": null,
            "sensitive_attributes": paths,
            "private": private.as_ref().map(|private| STANDARD.encode(private.bytes())),
            "dependencies": dependencies,
            "create_before_destroy": creates_first && is_managed,
            "skip_destroy": record.forget,
        });
        object["attributes"] = attributes.value();
        object
    };

    let mut current = object(
        record.schema_version,
        &record.attributes,
        &record.extras.private,
        is_managed.then(|| graph.of_record(record)),
    );
    current["status"] = record.tainted.then_some("tainted").into();
    current["identity"] = record
        .extras
        .identity
        .as_ref()
        .map(Attributes::value)
        .into();
    current["identity_schema_version"] = record.extras.identity_schema_version.into();
    let deposed = record.extras.deposed.iter().map(|old| {
        let used = Some(graph.of_deposed(record, &old.dependencies));
        let mut deposed = object(old.schema_version, &old.attributes, &old.private, used);
        deposed["deposed"] = old.key.as_str().into();
        deposed
    });
    std::iter::once(current)
        .chain(deposed)
        .map(without_empty)
        .collect()
}

fn step(step: &PathStep) -> Value {
    match step {
        PathStep::Attribute(name) => json!({"type": "get_attr", "value": name}),
        PathStep::Key(key) => json!({"type": "index", "value": {"value": key, "type": "string"}}),
        PathStep::Index(at) => json!({"type": "index", "value": {"value": at, "type": "number"}}),
    }
}

/// Removes the fields of an object that are null or false, and an empty `module`.
fn without_empty(mut object: Value) -> Value {
    if let Value::Object(fields) = &mut object {
        fields.retain(|name, value| {
            !value.is_null() && *value != false && (name != "module" || value != "")
        });
    }
    object
}
