//! Imports and exports the state files of OpenTofu and Terraform.

mod export;
mod loops;
mod transfer;

pub use export::TfstateExport;

use super::{Prefer, StateEditor};
pub(super) use export::lacks_type;

use crate::context::{Context, StateEdit};
use crate::error::Error;
use crate::tfstate::{self, LeftOut, Tfstate};
use pravo_model::{Address, Mode, OutputEdits, Record};
use pravo_spec::{CachedConfig, NodeDecl, Specified};
use pravo_store::Records;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::Path;

/// The result of [`StateEditor::import_tfstate`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct TfstateImport {
    /// The imported instances, each with its address in the file and in the state.
    pub imported: Vec<(String, Address)>,
    /// The other instances, each with the reason.
    pub left_out: Vec<(String, String)>,
    /// The providers whose source in the file differs from that in the specification, with both.
    pub renamed_providers: Vec<(String, String)>,
    /// The names of the imported outputs.
    pub outputs: Vec<String>,
    /// The number of data sources in the file, which are not imported.
    pub data_sources: usize,
}

/// The records and outputs to import. Instances are named by their address in the file.
#[derive(Default)]
struct Import {
    /// The imported instances.
    records: Vec<(String, Record)>,
    /// The other instances, each with the reason.
    left_out: Vec<(String, LeftOut)>,
    /// Providers that have another source in the file, and the source in the specification.
    renamed: BTreeSet<(String, String)>,
    /// The imported outputs.
    outputs: OutputEdits,
}

impl StateEditor {
    /// Takes over a state file by hand: that of the backend, or a pulled copy. Returns its number
    /// of records.
    ///
    /// # Errors
    /// Fails if that would lose changes of pravo, and `prefer` does not say which side wins.
    pub fn take_over(
        &self,
        path: Option<&Path>,
        prefer: Option<Prefer>,
        dry_run: bool,
    ) -> Result<usize, Error> {
        let context = &Context::begin(&self.project);
        let settings = context.settings()?;
        let Some((folder, backend)) = context.folder().zip(settings.backend.as_ref()) else {
            return Err(Error::failed("-prefer is for a Terraform folder"));
        };
        folder.take_over_by_hand(&settings, backend, path, prefer, dry_run)
    }

    /// Imports the resources and outputs of a state file. Nothing that is recorded is overwritten.
    ///
    /// # Errors
    /// Fails if the file or the map is wrong.
    pub fn import_tfstate(
        &self,
        path: &Path,
        map: Option<&Path>,
        dry_run: bool,
    ) -> Result<TfstateImport, Error> {
        let context = &Context::begin(&self.project);
        if !dry_run {
            context.admit(StateEdit::ImportTfstate)?;
        }
        let file = Tfstate::parse(&context.read_text(path)?)
            .map_err(|problem| format!("{} {problem}", path.display()))?;
        let mut specification = context
            .cached_config()
            .inspect_err(|_| warn_of_map_in_root(context, map))?;
        let map = map
            .map(|path| read_map(context, path))
            .transpose()?
            .unwrap_or_default();
        let state = context.storage.open(&specification.settings().state)?;
        let recorded = context.wait(state.records())?;
        loops::decide(context, &mut specification, &file, &map, &recorded)?;
        let mut import = Import::of(&file, &map, &specification, &recorded)?;
        let outputs = context.wait(state.outputs())?.unwrap_or_default();
        for (name, output) in file.outputs.0 {
            // A value of CUE has no type.
            let output = output.with_type(None);
            match outputs.0.get(&name) {
                None => import.outputs.set.extend([(name, output)]),
                Some(kept) if *kept == output => {}
                Some(_) => context.warn(&format!(
                    "the output {name} is left out: it has another recorded value"
                )),
            }
        }
        let is_empty = import.records.is_empty() && import.outputs.set.is_empty();
        if !dry_run && !is_empty {
            let records: Vec<&Record> = import.records.iter().map(|(_, record)| record).collect();
            context.wait(
                context
                    .storage
                    .writer(state)?
                    .import_records(&records, &import.outputs),
            )?;
        }
        import.warn(context);
        if !import.left_out.is_empty() {
            warn_of_open_containers(context, &specification);
        }

        Ok(TfstateImport {
            imported: import
                .records
                .into_iter()
                .map(|(name, record)| (name, record.addr))
                .collect(),
            left_out: import
                .left_out
                .into_iter()
                .map(|(name, why)| (name, why.to_string()))
                .collect(),
            renamed_providers: import.renamed.into_iter().collect(),
            outputs: import.outputs.set.into_keys().collect(),
            data_sources: file.data_sources.len(),
        })
    }
}

fn warn_of_map_in_root(context: &Context, map: Option<&Path>) {
    let name = map
        .and_then(Path::to_str)
        .unwrap_or_default()
        .trim_start_matches("./");
    if name.ends_with(".cue") && !name.contains('/') && !name.starts_with(['_', '.']) {
        context.warn(&format!(
            "{name} is read as a part of the specification; name it _{name}"
        ));
    }
}

fn warn_of_open_containers(context: &Context, specification: &CachedConfig) {
    let containers = specification.open_containers().iter();
    for container in containers.filter(|c| c.undecided == pravo_spec::Undecided::Resources) {
        let path = container.path.as_ref();
        let waits_for: Vec<&str> = container.waits_for.iter().map(Address::as_str).collect();
        context.warn(&format!(
            "the resources of {} depend on {}, for which neither the file nor the state has \
             values; apply that alone with -only, and import again",
            path.map_or("the package", Address::as_str),
            waits_for.join(", ")
        ));
    }
}

fn read_map(context: &Context, path: &Path) -> Result<BTreeMap<String, Address>, Error> {
    let shown = path.display().to_string();
    let value = pravo_spec::export(&shown, context.read_text(path)?)?;
    serde_json::from_value(value).map_err(|error| {
        Error::failed(format!(
            "{shown}: {error}; want lines such as \"aws_vpc.main\": \"net.main\""
        ))
    })
}

/// Names an object by its type and `id`, or by all its attributes where it has none.
fn object_key(record: &Record) -> (&str, String) {
    let id = record
        .attributes
        .id()
        .filter(|id| !matches!(id.as_str(), "" | "-" | "none"));
    (
        &record.origin.type_name,
        id.unwrap_or_else(|| record.attributes.value().to_string()),
    )
}

impl Import {
    fn of(
        file: &Tfstate,
        map: &BTreeMap<String, Address>,
        specification: &CachedConfig,
        recorded: &Records,
    ) -> Result<Self, Error> {
        let nodes = specification.nodes();
        let indexes: HashMap<&Address, usize> =
            nodes.iter().map(|node| &node.address).zip(0..).collect();
        let places = tfstate::places(file, loops::declared(specification), map)
            .map_err(|problem| format!("-map: {problem}"))?;
        let mut import = Self::default();
        // An earlier run with another map may have recorded an object at another address.
        let placed: BTreeSet<&Address> = places.values().flatten().collect();
        let others = recorded
            .iter()
            .filter(|(address, stored)| stored.mode == Mode::Managed && !placed.contains(address));
        let owners: HashMap<_, _> = others
            .map(|(address, stored)| (object_key(stored), address))
            .collect();
        for (name, location) in places {
            let found = location.and_then(|address| {
                let node = &nodes[indexes[&address]];
                // A record under a former address is of this resource too.
                match node
                    .extras
                    .from
                    .iter()
                    .chain([&address])
                    .find(|a| recorded.contains_key(*a))
                {
                    Some(taken) => Err(LeftOut::Recorded(taken.clone())),
                    None => Ok((node, &file.instances[name])),
                }
            });
            let found = found.and_then(|(node, instance)| {
                match owners.get(&object_key(&instance.record)) {
                    Some(owner) => Err(LeftOut::RecordedElsewhere((*owner).clone())),
                    None => Ok((node, instance)),
                }
            });
            match found {
                Ok((node, instance)) => {
                    let dependencies = specification
                        .declarations()
                        .dependencies_at(indexes[&node.address]);
                    import.add(name, &instance.record, node, dependencies);
                }
                Err(why) => import.left_out.push((name.to_owned(), why)),
            }
        }
        Ok(import)
    }

    fn add(&mut self, name: &str, found: &Record, node: &NodeDecl, dependencies: Vec<Address>) {
        let record = record_of(node, found, dependencies);
        if found.origin.provider != node.resource_type.source {
            self.renamed.insert((
                found.origin.provider.to_string(),
                node.resource_type.source.to_string(),
            ));
        }
        self.records.push((name.to_owned(), record));
    }

    fn warn(&self, context: &Context) {
        let warn = |text: String| context.warn(&text);
        for (name, why) in &self.left_out {
            warn(format!("{name} is left out: {why}"));
        }
        for (name, record) in &self.records {
            if record.tainted {
                warn(format!("{name} is tainted, so the next apply replaces it"));
            }
            for old in &record.extras.deposed {
                warn(format!(
                    "{name} has the deposed object {}, which the next apply removes",
                    old.key
                ));
            }
        }
    }
}

/// Returns the record of an instance, with the provider and the dependencies of its node.
pub(crate) fn record_of(node: &NodeDecl, found: &Record, dependencies: Vec<Address>) -> Record {
    let mut record = Record {
        addr: node.address.clone(),
        name: node.address.name().into(),
        dependencies: dependencies.into(),
        ..found.clone()
    };
    let origin = record.origin_mut();
    origin.provider = node.resource_type.source.clone();
    origin.provider_key = node.resource_type.provider_key.clone();
    record.set_lifecycle(node.extras.lifecycle.recorded_lifecycle(Some(found)));
    record
}
