//! Runs a plain Terraform folder: its options, its installed parts, and its link to Terraform's own
//! state.

pub(crate) mod backup;
mod cloud;
mod describe;
mod dialect;
mod encryption;
pub(crate) mod init;
mod init_record;
pub(crate) mod installation;
pub(crate) mod link;
mod lock;
mod migrate;
mod plugins;
pub(crate) mod recorded;
pub(crate) mod remote_state;
mod survey;
mod switch;
mod terragrunt;
pub(crate) mod workspace;

pub use describe::{RequiredProviders, terraform_functions, terraform_value_text};
pub use lock::ProviderLockOptions;
pub(crate) use migrate::dialect_for_export;

use super::{RootKind, Variables};
use crate::context::Context;
use crate::error::Error;
use crate::init::{InitOptions, InitReport};
use crate::storage::RemoteStateError;
use init_record::InitRecord;
use installation::FolderInstallation;
use pravo_actors::plugins::{Constraint, Version};
use pravo_model::terraform::InstanceName;
use pravo_model::{Address, Diagnostic, PublishedOutputs, Record, StateLocation};
use pravo_plan::saved::{PlannedBackend, TerraformInputs};
use pravo_plan::{Plan, Refresh};
use pravo_render::terraform_json::Surroundings;
use pravo_spec::terraform::{Options, Tfstate};
use pravo_spec::{CachedConfig, Language, LoadOptions, NodeDecl, RemoteRead, Settings, Sketch};
use pravo_store::State;
use pravo_terraform::{Configuration, Inputs, Installation};
use std::ops::{Deref, RangeInclusive};
use std::sync::Arc;

/// The minor releases, from OpenTofu 1.11 to Terraform 1.17, whose language pravo evaluates.
const LANGUAGES: RangeInclusive<u32> = 11..=17;

/// No release has had more patches than this.
const MAX_PATCH: u32 = 20;

/// A plain Terraform folder.
pub(super) struct TerraformFolder;

impl RootKind for TerraformFolder {
    fn default_refresh(&self, context: &Context) -> Refresh {
        match Folder::of(context).written_settings() {
            Some(settings) if settings.minimal_refresh == Some(true) => Refresh::default(),
            _ => Refresh::Expired,
        }
    }

    fn init(&self, context: &Context, options: &InitOptions) -> Result<InitReport, Error> {
        init::init(context, options)
    }

    fn load_options(&self, context: &Context, variables: Variables) -> Result<LoadOptions, Error> {
        Ok(LoadOptions {
            terraform: Some(Folder::of(context).options(variables)?),
            ..context.load_options()
        })
    }

    fn load(&self, context: &Context) -> Result<CachedConfig, Error> {
        Folder::of(context).find_dialect()?;
        let root = context.load_cached(self.load_options(context, Variables::Required)?)?;
        Folder::of(context).check_place(root.settings())?;
        Ok(root)
    }

    fn settings(&self, context: &Context) -> Result<(Settings, Option<Error>), Error> {
        let settings = Folder::of(context).unchecked_settings()?;
        Folder::of(context).check_place(&settings)?;
        Ok((settings, None))
    }

    fn sketch(&self, context: &Context) -> Result<Sketch, Error> {
        // A wrong workspace is reported when the root runs.
        let inputs = Folder::of(context)
            .inputs()
            .unwrap_or_else(|_| context.module_inputs());
        Ok(Sketch::of_folder(context.shared_host(), inputs)?)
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
        let spelling = context.spelling();
        let mut found = Vec::new();
        for path in paths {
            let before = found.len();
            found.extend(
                records
                    .keys()
                    .filter(|it| spelling.selects(path, it))
                    .cloned(),
            );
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

    fn saved_inputs(
        &self,
        context: &Context,
        root: &mut CachedConfig,
    ) -> Result<Option<TerraformInputs>, Error> {
        let backend = root.settings().backend.as_ref().map(|it| PlannedBackend {
            name: it.place.to_string(),
            digest: it.place.digest(),
        });

        // A destroy may have loaded only the providers, from CUE.
        let Some(loaded) = root.folder() else {
            return super::cue::Cue.saved_inputs(context, root);
        };

        let inputs = Folder::of(context).inputs()?;
        let variables = loaded
            .evaluation()
            .configuration()
            .given_values()
            .map_err(Error::Specification)?;
        Ok(Some(TerraformInputs {
            backend,
            ..super::to_save(inputs, variables)
        }))
    }

    fn installation(&self, context: &Context) -> Arc<dyn Installation> {
        Arc::new(FolderInstallation::new(context))
    }

    fn remote_state(
        &self,
        context: &Context,
        place: &Tfstate,
    ) -> Result<PublishedOutputs, RemoteStateError> {
        remote_state::published(context, place)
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

/// The context of an operation in a Terraform folder. It has the methods that only a folder can
/// run. Code for any kind of root gets it from [`Context::folder`].
#[derive(Clone, Copy)]
pub(crate) struct Folder<'a> {
    context: &'a Context,
}

impl Deref for Folder<'_> {
    type Target = Context;

    fn deref(&self) -> &Context {
        self.context
    }
}

impl<'a> Folder<'a> {
    /// Takes a root for a folder. The caller knows that it is one.
    pub(super) fn of(context: &'a Context) -> Self {
        Self { context }
    }

    /// Reads the text of the root, without its modules.
    fn read_root(&self) -> Result<Configuration, Error> {
        Configuration::read_root(self.shared_host(), self.inputs()?).map_err(Error::Specification)
    }

    /// Returns the settings, even if no `init` has chosen their backend. No state may be changed by
    /// them.
    pub(crate) fn unchecked_settings(&self) -> Result<Settings, Error> {
        let own = self.options(Variables::MayBeUnknown)?;
        Ok(pravo_spec::terraform::settings(&self.load_options(), &own)?)
    }

    fn options(&self, variables: Variables) -> Result<Options, Error> {
        self.options_with(&InitRecord::read(self)?, variables)
    }

    fn options_with(&self, files: &InitRecord, variables: Variables) -> Result<Options, Error> {
        Ok(Options {
            host: self.shared_host(),
            installation: Arc::new(FolderInstallation::new(self)),
            inputs: self.inputs()?,
            completion: files.completion(),
            state_file: self.options.state_file.clone(),
            variables,
            is_lenient: false,
            of_test: None,
        })
    }

    /// Returns the options for the tests of a folder. They have no backend, and the default
    /// workspace.
    pub(crate) fn options_for_tests(&self) -> Options {
        Options {
            host: self.shared_host(),
            installation: Arc::new(FolderInstallation::new(self)),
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

    pub(crate) fn inputs(&self) -> Result<Inputs, Error> {
        Ok(Inputs {
            assignments: self.options.variables.clone(),
            planned_values: self.planned.as_ref().map(|it| it.variables.clone()),
            workspace: workspace::of(self)?,
            dialect: self.dialect(),
            release: self.release(),
            ..self.module_inputs()
        })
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
