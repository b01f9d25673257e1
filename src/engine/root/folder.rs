//! Runs a plain Terraform folder: its options, its installed parts, and its link to Terraform's own
//! state.

mod cloud;
mod describe;
mod dialect;
mod host;
pub(crate) mod init;
mod initialised;
pub(crate) mod installation;
mod plugins;
pub(crate) mod recorded;
pub(crate) mod remote_state;
mod shelter;
mod survey;
mod switch;
pub(crate) mod take_over;
pub(crate) mod tfstate;
pub(crate) mod workspace;

pub(crate) use cloud::Server;
pub use describe::{RequiredProviders, terraform_functions, terraform_value_text};

use super::{RootKind, Variables};
use crate::context::Context;
use crate::error::Error;
use crate::init::{InitOptions, InitReport};
use initialised::Initialised;
use installation::Installed;
use pravo_actors::LocalExec;
use pravo_actors::plugins::{Constraint, Version};
use pravo_plan::saved::TerraformInputs;
use pravo_plan::{Plan, Refresh};
use pravo_render::terraform::Surroundings;
use pravo_spec::modules::Loader;
use pravo_spec::terraform::Options;
use pravo_spec::{
    CachedConfig, Language, LoadOptions, NodeDecl, RemoteRead, Settings, Sketch, Specified,
};
use pravo_state::meta::Dialect;
use pravo_state::terraform::InstanceName;
use pravo_state::{Address, Diagnostic, Record, StateLocation, Syntax};
use pravo_store::State;
use pravo_terraform::{Configuration, Inputs};
use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The minor releases, from OpenTofu 1.11 to Terraform 1.15, whose language pravo evaluates.
const LANGUAGES: RangeInclusive<u32> = 11..=15;

/// No release has had more patches than this.
const MAX_PATCH: u32 = 20;

/// A plain Terraform folder.
pub(super) struct TerraformFolder;

impl RootKind for TerraformFolder {
    fn syntax(&self) -> Syntax {
        Syntax::Terraform
    }

    fn tracked_files(&self) -> &'static [&'static str] {
        &[
            "*.cue",
            ":(exclude)cue.mod",
            "*.tf",
            "*.tf.json",
            "*.tofu",
            "*.tofu.json",
            "*.tfvars",
            "*.tfvars.json",
            ":(exclude).terraform",
        ]
    }

    fn schema_directory(&self, root: &Path) -> PathBuf {
        root.join(".pravo/schemas")
    }

    fn default_refresh(&self, context: &Context) -> Refresh {
        match context.written_settings() {
            Some(settings) if settings.is_refresh_set => Refresh::default(),
            _ => Refresh::Expired,
        }
    }

    fn init(&self, context: &Context, options: &InitOptions) -> Result<InitReport, Error> {
        init::init(context, options)
    }

    fn load_options(&self, context: &Context, variables: Variables) -> Result<LoadOptions, Error> {
        Ok(LoadOptions {
            terraform: Some(context.folder_options(variables)?),
            ..context.load_options()
        })
    }

    fn load(&self, context: &Context) -> Result<CachedConfig, Error> {
        context.find_dialect()?;
        context.load_cached(self.load_options(context, Variables::Required)?)
    }

    fn settings(&self, context: &Context) -> Result<(Settings, Option<Error>), Error> {
        let own = context.folder_options(Variables::MayBeUnknown)?;
        let settings = pravo_spec::terraform::settings(&context.load_options(), &own)?;
        context.check_place(&settings)?;
        Ok((settings, None))
    }

    fn sketch(&self, context: &Context) -> Result<Sketch, Error> {
        // A wrong workspace is reported when the root runs.
        let inputs = context
            .folder_inputs()
            .unwrap_or_else(|_| context.module_inputs());
        Ok(Sketch::of_folder(Arc::new(context.clone()), inputs)?)
    }

    fn likely_state(&self, context: &Context) -> StateLocation {
        survey::remembered_state(context).unwrap_or_else(|| Settings::default().state)
    }

    fn remote_reads(&self, context: &Context) -> (Vec<RemoteRead>, Option<Error>) {
        survey::remote_reads(context)
    }

    fn version_warnings(&self, root: &mut dyn Language) -> Vec<Diagnostic> {
        root.as_terraform()
            .map(|folder| version_warnings(folder.evaluation().configuration()))
            .unwrap_or_default()
    }

    fn declared_nodes(&self, context: &Context) -> Result<Vec<Arc<NodeDecl>>, Error> {
        Ok(context
            .load_any(Variables::MayBeUnknown)?
            .declarations()
            .nodes)
    }

    fn records_in(&self, context: &Context, state: &State, paths: &[Address]) -> Vec<Address> {
        // The address of a block or a module stands for all its instances.
        let records = context.wait(state.records()).unwrap_or_default();
        let mut found = Vec::new();
        for path in paths {
            let before = found.len();
            found.extend(records.keys().filter(|it| it.is_in(path.as_str())).cloned());
            if found.len() == before {
                found.push(path.clone());
            }
        }
        found
    }

    fn moved_address(
        &self,
        record: &Record,
        from: &Address,
        to: Address,
    ) -> Result<Address, Error> {
        moved_address(record, from, &to)
    }

    fn describe(
        &self,
        context: &Context,
        plan: &Plan,
        state: &State,
        found: &mut Surroundings,
        redact: bool,
    ) -> Result<(), Error> {
        recorded::describe(context, plan, state, found, redact)
    }
}

impl Context {
    pub(crate) fn folder_options(&self, variables: Variables) -> Result<Options, Error> {
        self.folder_options_with(&Initialised::read(self)?, variables)
    }

    fn folder_options_with(
        &self,
        files: &Initialised,
        variables: Variables,
    ) -> Result<Options, Error> {
        Ok(Options {
            host: Arc::new(self.clone()),
            installation: Arc::new(Installed::new(self)),
            inputs: self.folder_inputs()?,
            completion: files.completion(),
            state_file: self.options.state_file.clone(),
            variables,
            is_lenient: false,
            of_test: None,
        })
    }

    /// Returns the options for the tests of a folder. They have no backend, and the default
    /// workspace.
    pub(crate) fn folder_options_for_tests(&self) -> Options {
        Options {
            host: Arc::new(self.clone()),
            installation: Arc::new(Installed::new(self)),
            inputs: Inputs {
                assignments: self.options.variables.clone(),
                dialect: self.dialect(),
                ..self.module_inputs()
            },
            completion: None,
            state_file: None,
            variables: Variables::Required,
            is_lenient: false,
            of_test: None,
        }
    }

    fn folder_inputs(&self) -> Result<Inputs, Error> {
        Ok(Inputs {
            assignments: self.options.variables.clone(),
            planned_values: self.planned.as_ref().map(|it| it.variables.clone()),
            workspace: workspace::of(self)?,
            dialect: self.dialect(),
            ..self.module_inputs()
        })
    }

    /// Returns the loader of the Terraform modules that a root in CUE calls.
    pub(crate) fn module_loader(&self) -> Loader {
        Loader::new(
            Arc::new(self.clone()),
            Arc::new(Installed::new(self)),
            self.module_inputs(),
        )
    }

    /// Returns the permission to run the commands of provisioners, if the user has given it.
    pub(crate) fn local_exec(&self) -> Option<LocalExec> {
        let by_variable = self
            .platform
            .variable("PRAVO_ALLOW_LOCAL_EXEC")
            .is_some_and(|it| it == "1");
        (self.options.allow_local_exec || by_variable).then(|| LocalExec {
            directory: self.provider_dir.clone(),
            environment: self.platform.public_variables(),
        })
    }

    fn module_inputs(&self) -> Inputs {
        Inputs {
            assignments: Vec::new(),
            planned_values: None,
            workspace: "default".to_owned(),
            dialect: Dialect::default(),
            plan_time: self.planned.as_ref().map_or(self.began, |it| it.time),
        }
    }

    /// Returns the inputs that a saved plan has to keep, if any part of the root is in Terraform's
    /// language.
    pub(crate) fn terraform_inputs(
        &self,
        root: &mut CachedConfig,
    ) -> Result<Option<TerraformInputs>, Error> {
        let has_calls = root.declarations().module_providers.is_some();
        let (inputs, variables) = match root.folder() {
            Some(folder) => (
                self.folder_inputs()?,
                folder
                    .evaluation()
                    .configuration()
                    .given_values()
                    .map_err(Error::Specification)?,
            ),
            None if has_calls => (self.module_inputs(), BTreeMap::new()),
            None => return Ok(None),
        };
        Ok(Some(TerraformInputs {
            variables,
            workspace: inputs.workspace,
            time: inputs.plan_time,
            dialect: inputs.dialect,
        }))
    }

    /// Returns the directory in which Terraform keeps its own files, from the root.
    pub(crate) fn data_directory(&self) -> String {
        self.platform
            .variable("TF_DATA_DIR")
            .unwrap_or_else(|| ".terraform".to_owned())
    }

    /// Reads a file of the root that need not exist.
    pub(crate) fn read_optional(&self, path: &str) -> Result<Option<Vec<u8>>, pravo_store::Error> {
        match std::fs::read(self.provider_dir.join(path)) {
            Ok(bytes) => Ok(Some(bytes)),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(source) => Err(pravo_store::Error::Io {
                what: format!("read {path}"),
                source,
            }),
        }
    }
}

/// Returns a warning for each `required_version` that the language of pravo does not meet.
fn version_warnings(configuration: &Configuration) -> Vec<Diagnostic> {
    let patches = |minor| (0..=MAX_PATCH).map(move |patch| format!("1.{minor}.{patch}"));
    let releases = LANGUAGES.flat_map(patches);
    let releases = Vec::from_iter(releases.filter_map(|it| Version::parse(&it)));

    let mut unmet = configuration.required_versions();
    unmet.retain(|text, _| {
        !Constraint::parse(text).is_ok_and(|wanted| releases.iter().any(|it| wanted.allows(it)))
    });

    let warning = |(text, position)| {
        Diagnostic::warning(format!(
            "required_version is {text:?}, and pravo has the language of releases 1.{} to 1.{}",
            LANGUAGES.start(),
            LANGUAGES.end()
        ))
        .at(Some(&position))
    };
    unmet.into_iter().map(warning).collect()
}

/// Returns the new address of a record in a folder. A resource that is moved to a module
/// keeps its name there.
fn moved_address(record: &Record, from: &Address, to: &Address) -> Result<Address, Error> {
    let kind = &record.origin.type_name;
    let parse = |address: &Address| InstanceName::parse(address, record.mode, kind);
    let into_module = || {
        let mut own = parse(from)?;
        own.modules.clear();

        let mut steps = to.steps();
        let at = steps.len() + from.steps().len() - record.addr.steps().len();
        steps.splice(at..at, own.record_address().steps());
        parse(&Address::from_steps(&steps))
    };

    match parse(to).or_else(into_module) {
        Some(name) => Ok(name.record_address()),
        None => Err(Error::failed(format!(
            "{to} is not the address of a {kind}; to change a type, use a moved block"
        ))),
    }
}
