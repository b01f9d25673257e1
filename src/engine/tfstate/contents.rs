//! Reads a state file for a Terraform folder that takes it over. Every instance comes in at its own
//! address, declared or not, with its provider and its dependencies.

use super::instances::InstancesByBlock;
use super::{File, Tfstate, check_format, path, repeats, unreadable};
use pravo_model::hash::sha256_hex;
use pravo_model::meta::Dialect;
use pravo_model::secret_search::SecretSearch;
use pravo_model::terraform::{
    InstanceName, ProviderName, TAKEN_OVER, TfstateVersion, source, with_source,
};
use pravo_model::{Address, Mode, Outputs, Record};
use pravo_plan::decide::same;
use pravo_store::TakenOver;
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// A block with more instances than this is not taken whole as a dependency of a declared node.
const MAX_WHOLE_BLOCK: usize = 16;

/// All that a state file holds.
#[derive(Debug, Default)]
pub(crate) struct TfstateContents {
    /// Its version.
    pub(crate) version: TfstateVersion,
    /// The records of its resources and data sources, without their dependencies.
    pub(crate) records: BTreeMap<Address, Record>,
    /// Its outputs.
    pub(crate) outputs: Outputs,
    /// The sources of its providers, as it spells them.
    pub(crate) providers: BTreeSet<String>,
    /// The tool that has written it, once the importer has decided that.
    pub(crate) dialect: Option<Dialect>,
    /// The release of that tool.
    pub(crate) release: String,
    /// True if OpenTofu had encrypted it.
    pub(crate) is_encrypted: bool,
    /// True if no file was seen in the backend for which it is imported.
    pub(crate) is_from_elsewhere: bool,
    /// The blocks that each record depends on.
    used_blocks: HashMap<Address, Vec<String>>,
    /// The same for its deposed objects, by their keys.
    used_by_deposed: HashMap<(Address, String), Vec<String>>,
    /// The name that each record has in the file.
    names: HashMap<Address, InstanceName>,
}

impl TfstateContents {
    /// Reads the text of a state file.
    ///
    /// # Errors
    /// Returns the rest of a sentence that begins with the file's name. It quotes no value.
    pub(crate) fn parse(text: &str) -> Result<Self, String> {
        let mut whole = Self::parse_as_written(text)?;
        whole.mark_repeated_secrets();
        Ok(whole)
    }

    /// Like [`TfstateContents::parse`], but marks nothing as sensitive that the file does not.
    pub(crate) fn parse_as_written(text: &str) -> Result<Self, String> {
        check_format(text)?;
        let file: File = pravo_model::json::from_str(text).map_err(unreadable)?;
        let mut state = Tfstate::of_file(&file)?;
        let version = TfstateVersion {
            lineage: file.lineage.clone(),
            serial: file.serial,
            sha256: sha256_hex(text.as_bytes()),
            ..TfstateVersion::default()
        };
        let mut whole = Self {
            version,
            outputs: std::mem::take(&mut state.outputs),
            release: file
                .terraform_version
                .as_str()
                .unwrap_or_default()
                .to_owned(),
            ..Self::default()
        };
        let mut records = state.into_records()?;

        for resource in file
            .resources
            .iter()
            .flatten()
            .filter(|it| it.mode != "ephemeral")
        {
            let mode = if resource.mode == "data" {
                Mode::Data
            } else {
                Mode::Managed
            };
            for object in &resource.instances {
                let name = resource.name_of(object, mode);
                let used = object.dependencies.clone().unwrap_or_default();
                if let Some(key) = object.deposed.clone() {
                    whole
                        .used_by_deposed
                        .insert((name.record_address(), key), used);
                    continue;
                }

                let mut record = records
                    .remove(&name)
                    .ok_or_else(|| format!("holds {name} twice"))?;

                let written = object.provider.as_ref().unwrap_or(&resource.provider);
                let written = &*with_source(written);
                let provider = ProviderName::parse(written)
                    .ok_or_else(|| format!("has no valid provider for {name}"))?;
                whole.providers.insert(source(written).to_owned());
                if provider.source != source(written) {
                    whole
                        .version
                        .sources
                        .insert(provider.source.clone(), source(written).to_owned());
                }

                record.addr = name.record_address();
                record.name = record.addr.name().into();
                record.config_hash = TAKEN_OVER.to_owned();
                record.extras.imported = None;
                record.extras.sensitive = object
                    .sensitive_attributes
                    .iter()
                    .flatten()
                    .map(|it| path(it).to_string())
                    .collect();
                record.origin_mut().provider_key = provider.key().into();
                record.origin_mut().provider = provider.source.into();

                whole.names.insert(record.addr.clone(), name);
                whole.used_blocks.insert(record.addr.clone(), used);
                whole.records.insert(record.addr.clone(), record);
            }
        }
        Ok(whole)
    }

    /// Gives the records the protections that a state file has no place for, from the `stored`
    /// records that they replace. An object keeps them at a new address.
    pub(crate) fn keep_protections(&mut self, stored: &pravo_store::Records) {
        let identity = |it: &Record| (it.mode, it.origin.type_name.clone(), same::key(it));
        let has_left = |old: &&Record| {
            self.records
                .get(&old.addr)
                .is_none_or(|it| identity(it) != identity(old))
        };
        let moved = stored.values().map(|it| &it.value).filter(has_left);
        let moved = HashMap::<_, _>::from_iter(moved.map(|it| (identity(it), it)));

        for record in self.records.values_mut() {
            let own = identity(record);
            let at_address = stored.get(&record.addr).map(|it| &it.value);
            let same_object = at_address
                .filter(|it| identity(it) == own)
                .or(moved.get(&own).copied());
            if let Some(old) = same_object.or(at_address) {
                record.prevent_destroy = old.prevent_destroy;
                record.forget |= old.forget;
            }
            if let Some(old) = same_object {
                super::keep_marks(record, old);
            }

            // This keeps a delete in the account in which the object was made.
            if let Some(old) =
                same_object.filter(|it| it.origin.provider_key == record.origin.provider_key)
            {
                record.extras.provider_config = old.extras.provider_config.clone();
            }
        }
    }

    /// Keeps each of the `stored` records that Terraform has left as it was, so that its hash still
    /// spares it a plan. [`TfstateContents::link`] has to come first.
    pub(crate) fn keep_unchanged(
        &mut self,
        stored: &pravo_store::Records,
        declared: &HashMap<Address, Vec<Address>>,
    ) {
        for (address, record) in &mut self.records {
            let Some(old) = stored.get(address) else {
                continue;
            };

            // Only the file knows the edges to what has been removed from the text since.
            let is_declared = |it: &Address| it.is_group() || declared.contains_key(it);
            let has_same_edges = declared
                .get(address)
                .is_some_and(|it| **it == *old.dependencies)
                && record.dependencies.iter().all(is_declared);
            if !has_same_edges || !is_settled(old) || !has_same_object(old, record) {
                continue;
            }

            let new = std::mem::replace(record, old.value.clone());
            super::keep_marks(record, &new);
            record.extras.private = new.extras.private.clone();
            record.extras.move_history = None;
        }
    }

    /// Returns the parts that go into a state.
    pub(crate) fn contents(&self) -> TakenOver<'_> {
        TakenOver {
            version: &self.version,
            records: &self.records,
            outputs: &self.outputs,
            dialect: self.dialect,
            is_from_elsewhere: self.is_from_elsewhere,
        }
    }

    /// Hides each secret in the record that has it, in those that depend on it, and in the outputs.
    fn mark_repeated_secrets(&mut self) {
        let mut own: HashMap<Address, BTreeSet<String>> = HashMap::new();
        for (address, record) in &self.records {
            let secrets = repeats::secrets_of(record);
            if !secrets.is_empty() {
                own.insert(address.clone(), secrets);
            }
        }

        let distinct_in = |instances: &[Address]| {
            let all = instances.iter().filter_map(|it| own.get(it)).flatten();
            SecretSearch::new(all.filter(|it| repeats::is_distinct(it)))
        };
        let instances = InstancesByBlock::of(self.names.values());
        let of_block: HashMap<&String, SecretSearch> = instances
            .iter()
            .map(|(block, instances)| (block, distinct_in(instances)))
            .filter(|(_, search)| !search.is_empty())
            .collect();

        for (address, record) in &mut self.records {
            let of_record = own.get(address).map(SecretSearch::new);
            let used = self.used_blocks[address].iter();
            let secrets = Vec::from_iter(used.filter_map(|it| of_block.get(it)).chain(&of_record));
            if !secrets.is_empty() {
                repeats::mark(record, &secrets);
            }
        }

        let all = SecretSearch::new(own.values().flatten());
        for output in self.outputs.0.values_mut() {
            output.sensitive |= repeats::is_in(&output.value, &[&all]);
        }
    }

    /// Gives the records their dependencies.
    ///
    /// The file names only blocks, and two large ones would have an edge for each pair of
    /// instances. So between nodes that are in `declared`, a large block counts as far as their
    /// edges there say.
    pub(crate) fn add_edges(&mut self, declared: &HashMap<Address, Vec<Address>>) {
        let all = InstancesByBlock::of(self.names.values());
        let undeclared = self.names.iter().filter(|it| !declared.contains_key(it.0));
        let undeclared = InstancesByBlock::of(undeclared.map(|(_, name)| name));
        let block_of = HashMap::<_, _>::from_iter(
            all.iter()
                .flat_map(|(block, instances)| instances.iter().map(move |it| (it, block))),
        );

        for (address, record) in &mut self.records {
            let modules = &self.names[address].modules;
            let mut dependencies: Vec<&Address> = Vec::new();
            for block in &self.used_blocks[address] {
                let instances = all.used_from(modules, block);
                match declared
                    .get(address)
                    .filter(|_| instances.len() > MAX_WHOLE_BLOCK)
                {
                    Some(edges) => {
                        dependencies
                            .extend(edges.iter().filter(|it| block_of.get(it) == Some(&block)));
                        dependencies.extend(undeclared.used_from(modules, block));
                    }
                    None => dependencies.extend(instances),
                }
            }

            let edges = declared.get(address).into_iter().flatten();
            dependencies.extend(edges.filter(|it| it.is_group()));

            dependencies.sort();
            dependencies.dedup();
            record.dependencies = dependencies
                .into_iter()
                .filter(|it| *it != address)
                .cloned()
                .collect();

            for at in 0..record.extras.deposed.len() {
                let old = &mut record.extras.deposed[at];
                let blocks = self
                    .used_by_deposed
                    .get(&(address.clone(), old.key.clone()));
                let instances = blocks
                    .into_iter()
                    .flatten()
                    .flat_map(|it| all.used_from(modules, it));
                let used = BTreeSet::from_iter(instances.filter(|it| *it != address));
                old.dependencies = used.into_iter().cloned().collect();
            }
        }
    }
}

/// Returns true if a record notes no work that Terraform may have done since. A trigger is such a
/// note, because a replacement can have the same attributes.
fn is_settled(record: &Record) -> bool {
    let extras = &record.extras;
    !record.config_hash.is_empty()
        && !record.is_from_tfstate()
        && !record.is_marked()
        && extras.triggers.is_empty()
        && extras.moved_from.is_empty()
        && extras.pending_move.is_none()
}

fn has_same_object(old: &Record, new: &Record) -> bool {
    let is_whole = |it: &Record| !it.tainted && it.extras.deposed.is_empty();
    is_whole(old)
        && is_whole(new)
        && old.origin.type_name == new.origin.type_name
        && old.origin.provider == new.origin.provider
        && old.origin.provider_key == new.origin.provider_key
        && old.forget == new.forget
        && old.schema_version == new.schema_version
        && old.attributes.value() == new.attributes.value()
}
