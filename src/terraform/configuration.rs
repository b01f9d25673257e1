//! A root with the values of its variables, and the tree of the modules that it calls.
//!
//! This is as far as `pravo init` gets before any provider is installed. The next stage is
//! [`Program`](crate::program::Program).

mod backend;
mod constants;
mod encryption;
mod inputs;
mod package;
mod sketch;

pub use backend::Backend;
pub use encryption::{Encrypted, StateKey};
pub(crate) use inputs::{Assigned, Given, automatic_files};
pub use inputs::{Assignment, Inputs};
pub use sketch::{RemoteBlocks, Sketch};

use crate::convert::require;
use crate::dialect::{Rules, TERRAFORM_16};
use crate::error::{Error, Errors, Result};
use crate::host::{Host, RemoteModule, Requirement};
use crate::later;
use crate::limits::{MAX_CALLS, MAX_MODULE_DEPTH};
use crate::module::call::Call;
use crate::module::names::Item;
use crate::module::provider::BUILT_IN;
use crate::module::resource::Repeat;
use crate::module::resource::Resource;
use crate::module::statement::Segment;
use crate::module::{Module, files};
use crate::moves::Moves;
use crate::syntax::Expression;
use constants::Constants;
use pravo_model::file_path::clean;
use pravo_model::{Diagnostic, Position, Type};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

/// The index of the root, among the modules and among their instances.
pub(crate) const ROOT: usize = 0;

/// Returns the directory of a module that is not local, or an error message.
pub(crate) type Locate<'a> = dyn FnMut(&RemoteModule) -> Result<String, String> + 'a;

/// The parsed modules of a folder, and the values of the root variables.
#[derive(Clone)]
pub struct Configuration {
    pub(crate) host: Arc<dyn Host>,
    pub(crate) inputs: Inputs,
    /// The value that each variable of the root was given. A wrong one is an error only where it
    /// is needed.
    pub(crate) values: Vec<Option<Assigned>>,
    /// The variables whose values come from a file that is read without a flag.
    from_automatic_files: Vec<String>,
    /// For each variable of the root, the path of the file that has given it its value.
    value_files: Vec<Option<String>>,
    /// The root and one module for each path of calls. Each comes after its caller.
    pub(crate) modules: Vec<Called>,
    pub(crate) warnings: Vec<Diagnostic>,
    /// The key of the module in `$settings.modules`, if CUE calls it.
    called_as: Option<String>,
    /// True if each block is checked once, for any values of the variables.
    pub(crate) is_validating: bool,
    /// True if a module requires Terraform 1.16 or a later release.
    needs_later_release: bool,
    /// The run of a test that it is made for.
    pub(crate) scenario: Option<Arc<crate::suite::Scenario>>,
}

/// A module at one place in the tree of calls.
#[derive(Clone)]
pub(crate) struct Called {
    pub(crate) text: Arc<Module>,
    /// The names of the calls that lead to it.
    pub(crate) path: Vec<String>,
    /// The calling module, and the index of the call in it.
    pub(crate) caller: Option<(usize, usize)>,
    /// The module of each of its calls.
    pub(crate) children: Vec<usize>,
    /// The directory of the package that it was downloaded with, unless it is the user's own.
    package: Option<String>,
}

impl Called {
    fn add_requirements(&self, is_certain: bool, all: &mut BTreeMap<String, Requirement>) {
        let text = &self.text;
        let required = text
            .required_providers
            .iter()
            .map(|(name, it)| (name, &it.version));
        let configured = text
            .providers
            .iter()
            .map(|it| (&it.name.provider, &it.version));
        for (name, version) in required.chain(configured) {
            all.entry(text.source_of(name))
                .or_default()
                .versions
                .extend(version.clone());
        }
        for (name, required) in &text.required_providers {
            if let Some(written) = &required.with_host {
                all.entry(text.source_of(name)).or_default().with_host = Some(written.clone());
            }
        }

        for (import, target) in text.undeclared_imports() {
            let source = text.source_of(&import.provider_for(target).name.provider);
            all.entry(source).or_default();
        }
        for resource in &text.resources {
            let source = text.source_of(&resource.provider.name.provider);
            let requirement = all.entry(source).or_default();
            requirement.types.insert(resource.kind.clone());
            requirement.is_always_read |= is_certain
                && resource.category == crate::Category::Data
                && matches!(resource.repeat, Repeat::Once);
        }
    }
}

impl Configuration {
    /// Reads the root alone, which is enough to find its state.
    ///
    /// # Errors
    /// Returns each mistake in its files, and in those that give its variables their values.
    pub fn read_root(host: Arc<dyn Host>, inputs: Inputs) -> Result<Self, Vec<Diagnostic>> {
        let mut errors = Errors::default();
        let files = files::configuration(&*host, ".", Rules::of(inputs.dialect))?;
        let mut root = Module::read(&*host, ".", &files, &mut errors);
        if inputs.declares_import_targets {
            errors.keep(root.declare_import_targets());
        }
        errors.check()?;

        let mut configuration = Self::of(host, inputs, root);
        configuration.assign_variables()?;
        Ok(configuration)
    }

    /// Reads a module that another language calls, with all that it calls in turn. Its source may
    /// also be a local path.
    ///
    /// # Errors
    /// Fails if it is not installed, or has mistakes.
    pub fn read_callable(
        host: Arc<dyn Host>,
        inputs: Inputs,
        module: &RemoteModule,
        locate: &mut Locate<'_>,
    ) -> Result<Self, Vec<Diagnostic>> {
        let directory = find_directory(&*host, ".", module, locate).map_err(Error::invalid)?;
        let files = files::configuration(&*host, &directory, Rules::of(inputs.dialect))?;
        if files.is_empty() {
            return Err(Error::invalid(format!("{directory} has no .tf file")).into());
        }
        let root = read_called(&*host, &directory, &files)?;

        let mut configuration = Self {
            values: root
                .variables
                .iter()
                .map(|it| Some(Assigned::now(Ok(it.unknown()))))
                .collect(),
            called_as: Some(module.key.clone()),
            ..Self::of(host, inputs, root)
        };
        configuration.modules[ROOT].package = package::of(module, &directory, None);
        configuration.with_modules(locate)
    }

    /// Adds warnings about files that others read for the root.
    pub fn add_warnings(&mut self, warnings: Vec<Diagnostic>) {
        self.warnings.extend(warnings);
    }

    pub(crate) fn of(host: Arc<dyn Host>, inputs: Inputs, root: impl Into<Arc<Module>>) -> Self {
        let root = Called {
            text: root.into(),
            path: Vec::new(),
            caller: None,
            children: Vec::new(),
            package: None,
        };
        Self {
            host,
            inputs,
            values: Vec::new(),
            from_automatic_files: Vec::new(),
            value_files: Vec::new(),
            modules: vec![root],
            warnings: Vec::new(),
            called_as: None,
            is_validating: false,
            needs_later_release: false,
            scenario: None,
        }
    }

    /// Has it evaluated as `tofu validate` does: each block once, with the variables of every
    /// module unknown.
    #[must_use]
    pub fn for_validation(self) -> Self {
        Self {
            is_validating: true,
            ..self
        }
    }

    /// Returns the value of a flag in a module, if its variables and locals decide it.
    pub(crate) fn constant_flag(&self, module: usize, flag: &Expression) -> Option<bool> {
        let value = Constants::new(self, module).known(flag).ok()?;
        require(&value, &Type::Bool).ok()?.as_bool()
    }

    /// Returns true if the root is a module that another language calls.
    pub(crate) fn is_called(&self) -> bool {
        self.called_as.is_some()
    }

    /// Reads the modules that the root calls, directly or not.
    ///
    /// # Errors
    /// Returns the errors of the first module that is wrong or is called wrongly.
    pub fn with_modules(self, locate: &mut Locate<'_>) -> Result<Self, Vec<Diagnostic>> {
        self.with_modules_from(&mut HashMap::new(), locate)
    }

    /// Like [`Configuration::with_modules`], with the modules that are parsed already.
    pub(crate) fn with_modules_from(
        self,
        by_directory: &mut HashMap<String, Arc<Module>>,
        locate: &mut Locate<'_>,
    ) -> Result<Self, Vec<Diagnostic>> {
        self.add_modules(by_directory, locate, Err)
    }

    /// Reads all modules. `recover` gets the errors of one, and may return a module in its place.
    fn add_modules(
        mut self,
        by_directory: &mut HashMap<String, Arc<Module>>,
        locate: &mut Locate<'_>,
        mut recover: impl FnMut(Vec<Diagnostic>) -> Result<Arc<Module>, Vec<Diagnostic>>,
    ) -> Result<Self, Vec<Diagnostic>> {
        let mut parent = ROOT;

        while parent < self.modules.len() {
            if let Err(error) = self.choose_providers(parent) {
                recover(error.into())?;
            }

            let text = Arc::clone(&self.modules[parent].text);
            for (index, call) in text.calls.iter().enumerate() {
                let mut path = self.modules[parent].path.clone();
                path.push(call.name.clone());
                self.check_limits(&path)
                    .map_err(|error| error.at(call.span.clone()))?;

                let found = self.directory_of(parent, call, &path, locate);
                let package = found.as_ref().ok().and_then(|(_, it)| it.clone());
                let text = found
                    .map_err(Vec::from)
                    .and_then(|(directory, _)| self.module_in(directory, call, by_directory))
                    .or_else(&mut recover)?;

                let child = self.modules.len();
                self.modules[parent].children.push(child);
                self.modules.push(Called {
                    text,
                    path,
                    caller: Some((parent, index)),
                    children: Vec::new(),
                    package,
                });
            }
            parent += 1;
        }

        let needs_later_release = self
            .required_versions()
            .into_keys()
            .any(later::is_required_by);
        self.needs_later_release = needs_later_release;
        self.warn_of_bare_removed_blocks();
        Ok(self)
    }

    /// Evaluates the variables in a module's `required_providers`. Two calls may pass different
    /// values, so such a module gets a copy of its text.
    fn choose_providers(&mut self, module: usize) -> Result<()> {
        let text = Arc::clone(&self.modules[module].text);
        for (name, required) in &text.required_providers {
            if let Some(chosen) = required.evaluated(|it| Constants::new(self, module).text(it))? {
                let own = Arc::make_mut(&mut self.modules[module].text);
                own.required_providers.insert(name.clone(), chosen);
            }
        }
        Ok(())
    }

    fn module_in(
        &self,
        directory: String,
        call: &Call,
        by_directory: &mut HashMap<String, Arc<Module>>,
    ) -> Result<Arc<Module>, Vec<Diagnostic>> {
        if let Some(text) = by_directory.get(&directory) {
            return Ok(Arc::clone(text));
        }

        let files = files::configuration(&*self.host, &directory, self.rules())
            .map_err(|error| error.at(call.source.span()))?;
        let text = Arc::new(read_called(&*self.host, &directory, &files)?);
        by_directory.insert(directory, Arc::clone(&text));
        Ok(text)
    }

    /// Warns of each `removed` block that forgets its objects only because of the dialect.
    fn warn_of_bare_removed_blocks(&mut self) {
        if self.rules().removed_destroys {
            return;
        }

        let blocks = self.modules.iter().flat_map(|it| &it.text.removed);
        let bare = blocks.filter(|it| it.destroy.is_none());
        for position in BTreeSet::from_iter(bare.map(|it| it.span.start().to_string())) {
            self.warnings.push(Diagnostic::warning(format!(
                "{position}: this removed block keeps its objects, as in OpenTofu; say which you mean \
                 with lifecycle {{ destroy = true }} or false"
            )));
        }
    }

    /// Returns the rules of its dialect.
    pub(crate) fn rules(&self) -> Rules {
        let mut rules = Rules::of_release(self.inputs.dialect, self.inputs.release);
        rules.searches_for_null |= self.needs_later_release;
        rules
    }

    /// Returns true if one of its files has a call of a function, or a text that looks like one.
    pub fn may_call(&self, function: &str) -> bool {
        let call = format!("{function}(");
        let mut files = self.modules.iter().flat_map(|it| &it.text.files);
        files.any(|path| {
            let bytes = self
                .host
                .read_input(path, crate::MAX_BYTES)
                .unwrap_or_default();
            String::from_utf8_lossy(&bytes).contains(&call)
        })
    }

    fn check_limits(&self, path: &[String]) -> Result<()> {
        if path.len() > MAX_MODULE_DEPTH {
            return Err(Error::limit(format!(
                "modules may call each other at most {MAX_MODULE_DEPTH} deep"
            )));
        }
        if self.modules.len() > MAX_CALLS {
            return Err(Error::limit(format!(
                "a root may call at most {MAX_CALLS} modules"
            )));
        }
        Ok(())
    }

    /// Returns the directory of a called module, and that of its package if it was downloaded.
    fn directory_of(
        &self,
        parent: usize,
        call: &Call,
        path: &[String],
        locate: &mut Locate<'_>,
    ) -> Result<(String, Option<String>)> {
        let constants = Constants::new(self, parent);
        let wrong = |problem: String| {
            call.source
                .span()
                .invalid(problem)
                .about(&format!("module.{}", call.name))
        };
        let source = constants
            .text(&call.source)?
            .ok_or_else(|| wrong("the source is null".into()))?;
        let version = call
            .version
            .as_ref()
            .map(|it| constants.text(it))
            .transpose()?
            .flatten();

        let key = [self.called_as.as_slice(), path].concat().join(".");
        let module = RemoteModule {
            key,
            source,
            version,
        };
        let caller = &self.modules[parent];
        let directory =
            find_directory(&*self.host, &caller.text.directory, &module, locate).map_err(wrong)?;
        let package = package::of(&module, &directory, caller.package.as_deref());
        Ok((directory, package))
    }

    /// Returns the providers that any module needs, by their sources.
    pub fn requirements(&self) -> BTreeMap<String, Requirement> {
        let mut all = BTreeMap::new();
        for module in &self.modules {
            module.add_requirements(self.has_one_instance(module), &mut all);
        }

        // The new attribute would change every trigger that holds a whole `terraform_data`. So only
        // a folder that has seen it, or asks for it, gets the built-in provider that has it.
        let mut resources = self.modules.iter().flat_map(|it| &it.text.resources);
        if let Some(built_in) = all.get_mut(BUILT_IN)
            && (self.rules().has_store || resources.any(Resource::has_store))
        {
            built_in.versions.extend([format!(">= 1.{TERRAFORM_16}")]);
        }
        all
    }

    /// Returns the providers that each module needs, by the calls that lead to it.
    pub fn requirements_by_module(&self) -> BTreeMap<&[String], BTreeMap<String, Requirement>> {
        let modules = self.modules.iter().map(|module| {
            let mut own = BTreeMap::new();
            module.add_requirements(self.has_one_instance(module), &mut own);
            (&module.path[..], own)
        });
        modules.collect()
    }

    /// Returns false if a `count`, a `for_each` or an `enabled` above a module may leave it out.
    fn has_one_instance(&self, module: &Called) -> bool {
        std::iter::successors(module.caller, |(caller, _)| self.modules[*caller].caller)
            .all(|(caller, call)| matches!(self.text(caller).calls[call].repeat, Repeat::Once))
    }

    /// Returns its rules for the records that are not declared.
    ///
    /// # Errors
    /// Fails if they contradict each other.
    pub fn moves(&self) -> Result<Moves, Vec<Diagnostic>> {
        Ok(Moves::of(self)?)
    }

    /// Returns each distinct `required_version`, with one place that has it.
    pub fn required_versions(&self) -> BTreeMap<&str, Position> {
        let all = self
            .modules
            .iter()
            .rev()
            .flat_map(|it| &it.text.required_versions);
        all.map(|(version, span)| (version.as_str(), span.start()))
            .collect()
    }

    /// Returns the type and the address of each resource block, such as `data.aws_ami` and
    /// `module.web.data.aws_ami.base`, whether it has instances or not.
    pub fn types_and_blocks(&self) -> BTreeSet<String> {
        let mut names = BTreeSet::new();
        for (module, called) in self.modules.iter().enumerate() {
            let calls =
                std::iter::successors(self.call_of(module), |(parent, _)| self.call_of(*parent));
            let path = calls.fold(String::new(), |inner, (_, call)| {
                format!("module.{}.{inner}", call.name)
            });

            for address in called.text.resources.iter().map(ToString::to_string) {
                names.extend(address.rsplit_once('.').map(|(kind, _)| kind.to_owned()));
                names.insert(format!("{path}{address}"));
            }
        }
        names
    }

    /// Returns warnings about text that is valid, but probably not meant.
    pub fn warnings(&self) -> &[Diagnostic] {
        &self.warnings
    }

    pub(crate) fn text(&self, module: usize) -> &Module {
        &self.modules[module].text
    }

    /// Returns the block that calls a module, and the module that this block is in.
    pub(crate) fn call_of(&self, module: usize) -> Option<(usize, &Call)> {
        let (parent, call) = self.modules[module].caller?;
        Some((parent, &self.text(parent).calls[call]))
    }

    /// Resolves an address relative to a module. Returns the block, and the module that declares
    /// it.
    pub(crate) fn find_block<K>(
        &self,
        mut module: usize,
        address: &[Segment<K>],
    ) -> Option<(usize, Item)> {
        let (last, calls) = address.split_last()?;
        for segment in calls {
            let Item::Call(call) = self.text(module).names.get(&segment.block())? else {
                return None;
            };
            module = self.modules[module].children[call];
        }
        Some((module, self.text(module).names.get(&last.block())?))
    }
}

impl Called {
    /// Returns the prefix of the addresses in this module, such as `module.net.`.
    pub(crate) fn prefix(&self) -> String {
        self.path
            .iter()
            .map(|call| format!("module.{call}."))
            .collect()
    }
}

/// Returns the directory of a module that is called from the one in `caller`.
pub(crate) fn find_directory(
    host: &dyn Host,
    caller: &str,
    module: &RemoteModule,
    locate: &mut Locate<'_>,
) -> Result<String, String> {
    let local = module.source.replace('\\', "/");
    let directory = match local.split('/').next() {
        Some("" | "." | "..") if module.version.is_some() => {
            return Err("a local module has no version".into());
        }
        Some("." | "..") => without_links(host, &clean(&format!("{caller}/{local}")))?,
        Some("") if !local.is_empty() => local,
        _ => locate(module)?,
    };
    Ok(clean(&directory))
}

/// Returns the path to which the symbolic links in a path lead. It stays relative unless a link is
/// absolute.
fn without_links(host: &dyn Host, path: &str) -> Result<String, String> {
    const MAX_LINKS: usize = 40;

    let start_of = |path: &str| path.starts_with('/').then(|| "/".to_owned());
    let mut real = start_of(path).unwrap_or_else(|| ".".to_owned());
    let mut names = Vec::from_iter(path.rsplit('/').map(str::to_owned));
    let mut links = 0;
    while let Some(name) = names.pop() {
        let next = clean(&format!("{real}/{name}"));
        let Some(target) = host.link_target(&next) else {
            real = next;
            continue;
        };

        links += 1;
        if links > MAX_LINKS {
            return Err(format!("the symbolic links in {path} lead in a cycle"));
        }
        real = start_of(&target).unwrap_or(real);
        names.extend(target.rsplit('/').map(str::to_owned));
    }
    Ok(real)
}

fn read_called(
    host: &dyn Host,
    directory: &str,
    files: &[String],
) -> Result<Module, Vec<Diagnostic>> {
    let mut errors = Errors::default();
    let module = Module::read(host, directory, files, &mut errors);
    errors.check()?;
    Ok(module)
}
