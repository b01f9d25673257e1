//! Reads the test files of a folder, and makes the configuration of each run.
//!
//! `pravo_engine` runs them. For each run it calls [`Suite::prepare`], plans and applies the result
//! like any folder, and then asks [`Evaluation::judge`](crate::Evaluation::judge).
//!
//! | Module | Job |
//! |---|---|
//! | `file`, `mocks` | read the blocks of a test file |
//! | `scope` | evaluates its expressions |
//! | `scenario` | puts its variables, providers and overrides into a configuration |

mod file;
mod mocks;
mod scenario;
mod scope;

pub use file::{PlanOptions, Run, TestFile};
pub(crate) use scenario::Scenario;
pub use scope::{Outputs, Recorded};

use crate::configuration::Assigned;
use crate::configuration::{Configuration, Given, Locate, automatic_files, find_directory};
use crate::dialect::Rules;
use crate::error::{Error, Errors, Result};
use crate::host::{FileKind, Host, RemoteModule};
use crate::module::{Module, files};
use crate::source::Source;
use crate::{Assignment, Inputs};
use pravo_model::Diagnostic;
use pravo_model::file_path::clean;
use scope::TestScope;
use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex, PoisonError};

/// The directory of test files, beside the root, unless another is named.
pub const DEFAULT_DIRECTORY: &str = "tests";

/// The tests of a folder.
pub struct Suite {
    host: Arc<dyn Host>,
    inputs: Inputs,
    /// If set, it says for all files if the values of mocks are known only after apply.
    pub mocks_wait_for_apply: Option<bool>,
    /// The modules that are parsed so far, by directory.
    modules: Mutex<HashMap<String, Arc<Module>>>,
}

impl Suite {
    /// Creates a suite that has read nothing yet.
    pub fn new(host: Arc<dyn Host>, inputs: Inputs) -> Self {
        Self {
            host,
            inputs,
            mocks_wait_for_apply: None,
            modules: Mutex::default(),
        }
    }

    /// Reads the test files in the root and in one directory, in the order of their paths.
    ///
    /// # Errors
    /// Returns the first mistake of each file that has one.
    pub fn files(&self, directory: &str) -> Result<Vec<Arc<TestFile>>, Vec<Diagnostic>> {
        let mut paths = self.paths_in(".")?;
        if !matches!(self.host.kind_of_input(directory), Ok(FileKind::Absent)) {
            paths.extend(self.paths_in(directory)?);
        }
        paths.sort();
        paths.dedup();

        let mut errors = Errors::default();
        let files = paths
            .iter()
            .filter_map(|path| errors.keep(TestFile::read(&*self.host, path)));
        let files = files.map(Arc::new).collect();
        errors.check().map(|()| files)
    }

    /// Reads one test file.
    ///
    /// # Errors
    /// Fails if it is missing or wrong.
    pub fn file(&self, path: &str) -> Result<Arc<TestFile>, Vec<Diagnostic>> {
        Ok(TestFile::read(&*self.host, path)?.into())
    }

    /// Lists the test files of a directory. One for OpenTofu hides its namesake.
    fn paths_in(&self, directory: &str) -> Result<Vec<String>> {
        let names = files::names(&*self.host, directory)?;
        let is_test = |name: &&String| {
            let Some((rest, format @ ("hcl" | "json"))) = name.rsplit_once('.') else {
                return false;
            };
            match rest.rsplit_once('.') {
                Some((stem, "tftest")) => !names.contains(&format!("{stem}.tofutest.{format}")),
                other => other.is_some_and(|(_, kind)| kind == "tofutest"),
            }
        };
        Ok(names
            .iter()
            .filter(is_test)
            .map(|name| clean(&format!("{directory}/{name}")))
            .collect())
    }

    /// Returns the configuration of a run, with all its modules. A wrong variable is an error only
    /// where it is needed, so this also serves to find out what a run needs.
    ///
    /// # Errors
    /// Fails if a module is missing or wrong.
    pub fn configuration(
        &self,
        file: &Arc<TestFile>,
        run: usize,
        recorded: &Recorded,
        locate: &mut Locate<'_>,
    ) -> Result<Configuration, Vec<Diagnostic>> {
        let helper = file.runs[run].module.as_ref();
        let directory = match helper {
            Some(module) => find_directory(&*self.host, ".", module, locate)
                .map_err(|why| file.runs[run].span.invalid(why))?,
            None => ".".to_owned(),
        };

        let mut parsed = self.modules.lock().unwrap_or_else(PoisonError::into_inner);
        let mut module_in = |directory: &str| {
            let module = match parsed.get(directory) {
                Some(module) => Arc::clone(module),
                None => self.read_module(directory)?.into(),
            };
            parsed.insert(directory.to_owned(), Arc::clone(&module));
            Ok::<_, Vec<Diagnostic>>(module)
        };
        let root = module_in(&directory)?;
        // The runs of the root report its errors.
        let under_test = helper.and_then(|_| module_in(".").ok());

        let scope = TestScope {
            host: Arc::clone(&self.host),
            inputs: self.inputs.clone(),
            given: self.given(file)?,
            file: Arc::clone(file),
            run,
            module: Arc::clone(&root),
            root: under_test,
            recorded: recorded.clone(),
        };
        let mut configuration =
            Configuration::of(Arc::clone(&self.host), self.inputs.clone(), root);
        configuration.values = scope
            .module
            .variables
            .iter()
            .map(|it| scope.value_for(it).transpose().map(Assigned::now))
            .collect();

        // The modules of a helper are installed under its key.
        let mut locate = |module: &RemoteModule| {
            let prefix = helper.map(|it| format!("{}.", it.key)).unwrap_or_default();
            locate(&RemoteModule {
                key: prefix + &module.key,
                ..module.clone()
            })
        };
        let mut configuration = configuration.with_modules_from(&mut parsed, &mut locate)?;
        drop(parsed);

        let is_terraform = scope.follows_terraform();
        Scenario::install(
            &mut configuration,
            scope,
            self.mocks_wait_for_apply.unwrap_or(is_terraform),
        );
        Ok(configuration)
    }

    /// Like [`Suite::configuration`], for a run that is about to be planned.
    ///
    /// # Errors
    /// Also fails if a variable has no value, or a variable or a mock has a wrong one.
    pub fn prepare(
        &self,
        file: &Arc<TestFile>,
        run: usize,
        recorded: &Recorded,
        locate: &mut Locate<'_>,
    ) -> Result<Configuration, Vec<Diagnostic>> {
        let configuration = self.configuration(file, run, recorded, locate)?;
        configuration.require_values()?;
        let given = configuration.given_secrets();
        if let Some(name) = recorded.secrets.iter().find(|it| !given.contains(it)) {
            let error = Error::invalid(format!(
                "the test had a value for var.{name}, which is not stored"
            ));
            return Err(error
                .with_help("give it again, with -var or TF_VAR_")
                .into());
        }
        if let Some(scenario) = &configuration.scenario {
            scenario.errors.check()?;
        }
        self.check_mock_names(file, &configuration, locate)?;
        Ok(configuration)
    }

    /// Refuses a mock of a provider that neither the root nor a helper needs. If its name is
    /// misspelt, the real provider would run.
    fn check_mock_names(
        &self,
        file: &Arc<TestFile>,
        of_run: &Configuration,
        locate: &mut Locate<'_>,
    ) -> Result<(), Vec<Diagnostic>> {
        let mocks = file.providers.iter().filter(|(_, mock)| mock.is_some());
        let mut unused = Vec::from_iter(mocks.map(|(block, _)| block));
        let mut are_all_used_with = |configuration: &Configuration| {
            unused.retain(|it| configuration.module_needing(&it.name.provider).is_none());
            unused.is_empty()
        };

        if are_all_used_with(of_run) {
            return Ok(());
        }
        for run in 0..file.runs.len() {
            if are_all_used_with(&self.configuration(file, run, &Recorded::default(), locate)?) {
                return Ok(());
            }
        }
        let root = Configuration::of(
            Arc::clone(&self.host),
            self.inputs.clone(),
            self.read_module(".")?,
        );
        if are_all_used_with(&root.with_modules(locate)?) {
            return Ok(());
        }

        let error = unused[0].span.invalid(format!(
            "no module needs a provider {}",
            unused[0].name.provider
        ));
        Err(error
            .with_help("correct the name of this mock, or remove it")
            .into())
    }

    fn read_module(&self, directory: &str) -> Result<Module, Vec<Diagnostic>> {
        let files = files::configuration(&*self.host, directory, Rules::of(self.inputs.dialect))?;
        if files.is_empty() && directory != "." {
            return Err(Error::invalid(format!("{directory} has no .tf file")).into());
        }

        let mut errors = Errors::default();
        let module = Module::read(&*self.host, directory, &files, &mut errors);
        errors.check().map(|()| module)
    }

    /// Returns the values of the root's files, the flags and the files beside a test. The later
    /// one wins.
    fn given(&self, file: &TestFile) -> Result<BTreeMap<String, Given>> {
        let mut assignments = automatic_files(&*self.host, ".")?;
        assignments.extend_from_slice(&self.inputs.assignments);
        if let Some((directory, _)) = file.path.rsplit_once('/') {
            assignments.extend(automatic_files(&*self.host, directory)?);
        }

        let mut given = BTreeMap::new();
        for assignment in assignments {
            match assignment {
                Assignment::Value(name, text) => {
                    let source = Source::new(&format!("-var {name}"), &text);
                    given.insert(name, Given::Text(source));
                }
                Assignment::File(path) => {
                    let arguments = files::parse(&*self.host, &path)?.into_arguments()?;
                    given.extend(
                        arguments
                            .into_iter()
                            .map(|it| (it.name, Given::Expression(it.value, None))),
                    );
                }
            }
        }
        Ok(given)
    }
}
