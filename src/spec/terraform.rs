//! Makes a plain Terraform folder a [`Language`].
//!
//! `pravo_terraform` evaluates the folder. This module adds the settings, and converts the results
//! to the types that the planner uses.

mod backend;
mod declare;
mod duration;
pub(crate) mod flow;
mod opinion;
mod refresh_ages;
mod settings;
mod watched;

pub use backend::{
    Backend, Completion, Place, SHELTER, SavedBackend, Server, Tfstate, check_names, kms_login,
    place, saved_backend,
};
pub(crate) use declare::node_declaration;
pub use duration::seconds_in_go;
pub use pravo_terraform::evaluation::{Command, Process, Provisioned};
pub use pravo_terraform::{Assignment, Fate, parse_address};
pub(crate) use settings::may_name_state;
pub use settings::{CUE_FILE, SETTINGS_FILE, settings, written_settings};
pub(crate) use watched::Watched;

use crate::fingerprint::Fingerprint;
use crate::{
    Answer, Declarations, Language, LoadOptions, OutputValue, Position, Reference, RemoteRead,
    SensitiveInputs, SpecErrors,
};
use flow::{ConfigSecrets, add_scalars};
use pravo_model::InputFiles;
use pravo_model::{Address, AttributePath, Data, Diagnostic, Schema, SecretOrigins};
use pravo_terraform::{
    Configuration, Evaluation, Host, Inputs, Installation, is_configuration_file,
};
use rustc_hash::FxHashMap;
use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;
use std::sync::Arc;

/// The options for loading a folder.
#[derive(Clone)]
pub struct Options {
    /// Its files and its environment.
    pub host: Arc<dyn Host>,
    /// Its providers and its remote modules.
    pub installation: Arc<dyn Installation>,
    /// Its variables and its workspace.
    pub inputs: Inputs,
    /// The settings of its backend that an `init` was given.
    pub completion: Option<Completion>,
    /// The value of `-state`, which takes the place of its backend.
    pub state_file: Option<String>,
    /// The use that is made of its variables.
    pub variables: Variables,
    /// If true, a wrong local or output is an error only when it is read.
    pub is_lenient: bool,
    /// The configuration of a test's run, which takes the place of the folder's own. It has no
    /// backend.
    pub of_test: Option<Configuration>,
}

/// The use that an operation makes of the variables of a folder.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Variables {
    /// Each needs a value.
    Required,
    /// One without a value is unknown.
    MayBeUnknown,
    /// All are unknown, and each block is checked once, as in `tofu validate`.
    Ignored,
}

/// A loaded and evaluated folder.
pub struct Folder {
    evaluation: Evaluation,
    declared: Declarations,
    /// The index of each resource and data source in `declared`.
    indexes: FxHashMap<Address, usize>,
    /// The label of each output and its sensitivity, by the name that it is recorded under.
    outputs: BTreeMap<String, (String, bool)>,
    /// The IDs of the imports into open containers.
    waiting_imports: Vec<Option<String>>,
    secrets: ConfigSecrets,
}

/// Returns true if a root is in Terraform's language. A root with a `.cue` file is in CUE, since an
/// adopted folder keeps its `.tf` files.
pub fn is_folder(files: &InputFiles, root: &Path) -> bool {
    let names = file_names(files, root);
    !names.iter().any(|name| is_cue_file(name)) && names.iter().any(|it| is_configuration_file(it))
}

/// Returns true if a directory has a file in Terraform's language.
pub fn has_configuration_file(files: &InputFiles, root: &Path) -> bool {
    file_names(files, root)
        .iter()
        .any(|name| is_configuration_file(name))
}

/// Returns true if a directory has a file that makes it a root in CUE.
pub fn has_cue_file(files: &InputFiles, root: &Path) -> bool {
    file_names(files, root).iter().any(|name| is_cue_file(name))
}

/// Returns a `.cue` file that keeps a root with `.tf` files from being a folder.
pub fn hiding_file(files: &InputFiles, root: &Path) -> Option<String> {
    let names = file_names(files, root);
    let has_configuration = names.iter().any(|name| is_configuration_file(name));
    let hiding = names.into_iter().filter(|name| is_cue_file(name));
    hiding.min().filter(|_| has_configuration)
}

fn file_names(files: &InputFiles, root: &Path) -> Vec<String> {
    files.names(root).unwrap_or_default()
}

fn is_cue_file(name: &str) -> bool {
    name.ends_with(".cue") && !name.starts_with(['_', '.'])
}

impl Folder {
    /// Reads and evaluates a folder.
    ///
    /// # Errors
    /// Returns the mistakes of the first stage that has any.
    pub fn load(options: &LoadOptions, own: &Options) -> Result<Self, SpecErrors> {
        if let Some(configuration) = &own.of_test {
            let declared = settings::declare_for_test(options, own)?;
            return Self::new(configuration.clone(), declared, options, own);
        }

        // The files of variables stay out of the fingerprint, because a saved plan has their
        // values.
        let host = Arc::new(Watched::new(Arc::clone(&own.host)));
        let root = Configuration::read_root(host.clone(), own.inputs.clone())?;
        host.keep_only_configuration();
        let root = match own.variables {
            Variables::Required => root.require_values().map(|()| root)?,
            Variables::MayBeUnknown => root,
            Variables::Ignored => root.for_validation(),
        };

        let declared = settings::declare(&root, &*host, options, own)?;
        let configuration = root.with_modules(&mut |it| own.installation.module_directory(it))?;
        let mut folder = Self::new(configuration, declared, options, own)?;
        folder.declared.fingerprint = Fingerprint::of_digests(host.finish());
        Ok(folder)
    }

    fn new(
        mut configuration: Configuration,
        written: settings::Written,
        options: &LoadOptions,
        own: &Options,
    ) -> Result<Self, SpecErrors> {
        configuration.add_warnings(written.warnings);
        let mut folder = Self {
            evaluation: Evaluation::new(configuration, Arc::clone(&own.installation))?,
            declared: written.declared,
            indexes: FxHashMap::default(),
            outputs: BTreeMap::new(),
            waiting_imports: Vec::new(),
            secrets: ConfigSecrets::default(),
        };

        if own.is_lenient {
            folder.evaluation.make_lenient();
        }
        folder
            .evaluation
            .set_reads_states(options.environment.reads_outputs);
        folder.declare()?;
        Ok(folder)
    }

    /// Returns the evaluator's own view of the folder.
    pub fn evaluation(&mut self) -> &mut Evaluation {
        &mut self.evaluation
    }

    fn node(&self, address: &Address) -> Result<usize, SpecErrors> {
        self.evaluation.find_node(address).ok_or_else(|| {
            let name = self.declared.spelling().of(address);
            SpecErrors::one(format!("{name} is not declared"))
        })
    }

    fn provider(&self, key: &str) -> Result<usize, SpecErrors> {
        let found = self.declared.providers.iter().position(|it| it.key == key);
        found.ok_or_else(|| SpecErrors::one(format!("there is no provider {key}")))
    }
}

impl Language for Folder {
    fn declarations(&self) -> Declarations {
        self.declared.clone()
    }

    fn declare_again(mut self: Box<Self>) -> Result<Box<dyn Language>, SpecErrors> {
        self.declare()?;
        Ok(self)
    }

    fn warnings(&self) -> Vec<Diagnostic> {
        let of_text = self.evaluation.configuration().warnings();
        [of_text, &self.evaluation.doubts()].concat()
    }

    fn evaluate_config(&mut self, address: &Address, _: &Schema) -> Result<Data, SpecErrors> {
        let config = self.evaluation.config(self.node(address)?)?;

        Ok(self.secrets.note(address, config))
    }

    fn configs_with(
        &mut self,
        answers: &[Answer],
        nodes: &[&Address],
    ) -> Option<Vec<Option<Data>>> {
        let objects = answers
            .iter()
            .map(|it| (&it.address, &*it.block, &*it.object));
        self.evaluation.configs_with(objects, nodes).ok()
    }

    fn nodes_with_packed_keys(&self) -> Vec<Address> {
        self.evaluation.instances_with_packed_keys()
    }

    fn configs_with_other_gzip(&mut self, nodes: &[Address]) -> Option<Vec<[Data; 2]>> {
        self.evaluation.configs_with_other_gzip(nodes)
    }

    fn provider_config(&mut self, key: &str, _: &Schema) -> Result<Data, SpecErrors> {
        let provider = self.provider(key)?;
        let config = self.evaluation.provider_config(provider)?;
        Ok(self
            .secrets
            .note(&self.declared.providers[provider].address, config))
    }

    fn output(&mut self, name: &str) -> Result<OutputValue, SpecErrors> {
        let (label, sensitive) = self
            .outputs
            .get(name)
            .ok_or_else(|| SpecErrors::one(format!("there is no output {name}")))?;
        let (value, kind) = self.evaluation.output(label)?;
        Ok(OutputValue {
            value,
            kind: pravo_model::Output::type_to_record(kind),
            sensitive: *sensitive || self.evaluation.is_output_suspected(label),
        })
    }

    fn import(&mut self, address: &Address) -> Result<Data, SpecErrors> {
        Ok(self.evaluation.import_id(self.node(address)?)?)
    }

    fn fill(
        &mut self,
        address: &Address,
        schema: &Schema,
        object: &Data,
    ) -> Result<(), SpecErrors> {
        Ok(self.evaluation.fill(address, &schema.block, object)?)
    }

    fn forget(&mut self, address: &Address) {
        self.evaluation.forget(address);
    }

    fn forget_values(&mut self) {
        self.evaluation.forget_all();
    }

    fn has_open_constraints(&self, address: &Address) -> bool {
        self.node(address)
            .is_ok_and(|node| self.evaluation.has_postconditions(node))
    }

    fn check_answer(
        &mut self,
        address: &Address,
        schema: &Schema,
        object: &Data,
    ) -> Result<(), SpecErrors> {
        self.fill(address, schema, object)?;
        Ok(self.evaluation.check_postconditions(self.node(address)?)?)
    }

    fn condition_texts(&self, address: &Address) -> Vec<String> {
        let node = self.evaluation.find_node(address);
        node.map_or_else(Vec::new, |it| self.evaluation.condition_texts(it))
    }

    fn set_pending(&mut self, address: &Address, is_pending: bool) {
        self.evaluation.set_pending(address, is_pending);
    }

    fn mark(&mut self, address: &Address, paths: Vec<AttributePath>) {
        self.evaluation.suspect(address, &paths);
    }

    fn sensitive_inputs(&mut self, address: &Address) -> SensitiveInputs {
        self.secrets.of(address)
    }

    fn sensitive_provider_inputs(&mut self, key: &str) -> SensitiveInputs {
        match self.provider(key) {
            Ok(provider) => {
                self.sensitive_inputs(&self.declared.providers[provider].address.clone())
            }
            Err(_) => SensitiveInputs::default(),
        }
    }

    fn provider_secrets(&mut self, key: &str) -> Vec<AttributePath> {
        self.sensitive_provider_inputs(key).paths
    }

    fn plain_parts_of_secrets(&mut self, key: &str, secrets: &[AttributePath]) -> Option<String> {
        self.evaluation
            .plain_parts_of_secrets(self.provider(key).ok()?, secrets)
    }

    fn secret_origins(&mut self, key: &str, secrets: &[AttributePath]) -> SecretOrigins {
        self.provider(key)
            .map(|provider| flow::secret_origins(&self.evaluation, provider, secrets))
            .unwrap_or_default()
    }

    fn open_secrets(&mut self) -> Result<Vec<String>, SpecErrors> {
        let mut scalars = Vec::new();
        for secret in self.evaluation.configuration().secrets() {
            add_scalars(&secret, &AttributePath::default(), &mut scalars);
        }
        Ok(scalars
            .iter()
            .filter_map(|(_, it)| it.as_str())
            .map(str::to_owned)
            .collect())
    }

    fn position_of(&mut self, address: &Address, path: &AttributePath) -> Option<Position> {
        Some(
            self.evaluation
                .position_of(self.evaluation.find_node(address)?, path),
        )
    }

    fn references(&mut self, address: &Address) -> Vec<Reference> {
        let Some((node, index)) = self
            .evaluation
            .find_node(address)
            .zip(self.indexes.get(address))
        else {
            return Vec::new();
        };
        let dependencies = self.declared.dependencies_at(*index);

        flow::references(self.evaluation.references(node), &dependencies)
    }

    fn variables_of(&mut self, address: &Address) -> Option<Vec<String>> {
        let names = self
            .evaluation
            .variables_of(self.evaluation.find_node(address)?);
        Some(names.into_iter().map(str::to_owned).collect())
    }

    fn remote_reads(&mut self) -> Vec<RemoteRead> {
        self.evaluation
            .remote_blocks()
            .into_iter()
            .map(RemoteRead::from)
            .collect()
    }

    fn remote_reads_of(&mut self, address: &Address) -> Vec<RemoteRead> {
        let blocks = match (
            self.evaluation.find_node(address),
            self.outputs.get(address.as_str()),
        ) {
            (Some(node), _) => self.evaluation.remote_blocks_of_node(node),
            (None, Some((label, _))) => self.evaluation.remote_blocks_of_output(label),
            (None, None) => Vec::new(),
        };
        blocks.into_iter().map(RemoteRead::from).collect()
    }

    fn import_ids(&self) -> Vec<Option<String>> {
        self.waiting_imports.clone()
    }

    fn commands(&mut self, subject: Provisioned<'_>) -> Result<Vec<Command>, SpecErrors> {
        Ok(self.evaluation.commands(subject)?)
    }

    fn begin_apply(&mut self) {
        self.evaluation.begin_apply();
    }

    fn check(&mut self) -> Result<Vec<Diagnostic>, SpecErrors> {
        Ok(self.evaluation.check()?)
    }

    fn has_unknown_conditions(&self) -> bool {
        self.evaluation.has_unknown_conditions()
    }

    fn check_finished(&mut self, address: &Address) -> Result<(), SpecErrors> {
        Ok(self.evaluation.check_finished(self.node(address)?)?)
    }

    fn check_awaited(&mut self, address: &Address) -> Result<(), SpecErrors> {
        Ok(self.evaluation.check_awaited(self.node(address)?)?)
    }

    fn as_terraform(&mut self) -> Option<&mut Self> {
        Some(self)
    }
}

/// Leaves out the values, which may be secrets.
impl fmt::Debug for Options {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Options")
            .field("workspace", &self.inputs.workspace)
            .finish_non_exhaustive()
    }
}
