//! Checks a folder by its text and its constants, so that nothing has to be installed.

use super::constants::Constants;
use super::{Configuration, Inputs, Locate, ROOT};
use crate::dialect::Rules;
use crate::error::{Errors, Result};
use crate::expression::references;
use crate::host::{Host, RemoteBlock, RemoteState};
use crate::module::names::{Item, Target};
use crate::module::resource::{Category, Resource};
use crate::module::{Module, files};
use crate::value::Entries;
use pravo_model::{Diagnostic, OutputNames};
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

/// The facts that tell a root from a module.
pub struct Sketch {
    /// True if the folder has a `backend` or a `cloud` block.
    pub names_state: bool,
    /// The names of its variables, or `None` if mistakes may hide some.
    pub variables: Option<BTreeSet<String>>,
    /// The directories of the local modules that it calls itself.
    pub local_modules: Vec<String>,
}

/// The remote states that the constants of a folder show.
pub struct RemoteBlocks {
    /// One entry for each block.
    pub found: Vec<RemoteBlock>,
    /// True if a whole evaluation would find the same: each block has one known state.
    pub is_exact: bool,
    /// False if a module could not be read.
    pub has_all_modules: bool,
}

impl Sketch {
    /// Reads as much of a folder as has no mistakes.
    ///
    /// # Errors
    /// Fails if the directory can't be read.
    pub fn read(host: Arc<dyn Host>, inputs: Inputs) -> Result<Self, Vec<Diagnostic>> {
        let mut errors = Errors::default();
        let files = files::configuration(&*host, ".", Rules::of(inputs.dialect))?;
        let root = Arc::new(Module::read(&*host, ".", &files, &mut errors));
        let is_broken = errors.check().is_err();
        let names_state = root.backend.is_some()
            || is_broken && files.iter().any(|path| may_name_state(&*host, path));

        let mut configuration = Configuration::of(host, inputs, Arc::clone(&root));
        if configuration.assign_variables().is_err() {
            configuration.values = vec![None; root.variables.len()];
        }
        let local_modules = root.calls.iter().filter_map(|call| {
            let not_local = &mut |_: &_| Err(String::new());
            let found = configuration.directory_of(ROOT, call, &[], not_local);
            found.ok().map(|(directory, _)| directory)
        });

        let variables = root.variables.iter().map(|it| it.name.clone());
        Ok(Self {
            names_state,
            variables: (!is_broken).then(|| variables.collect()),
            local_modules: local_modules.collect(),
        })
    }
}

/// Returns true if a file that may not parse seems to have a `backend` or a `cloud` block.
fn may_name_state(host: &dyn Host, path: &str) -> bool {
    let Ok(bytes) = host.read_input(path, crate::MAX_BYTES) else {
        return true;
    };

    // Without its zero bytes, a text in UTF-16 can be searched too.
    let text = String::from_utf8_lossy(&bytes).replace([' ', '\t', '\0'], "");
    ["backend\"", "cloud{", "\"cloud\":"]
        .iter()
        .any(|start| text.contains(start))
}

impl Configuration {
    /// Finds the remote states of a root and of all its modules that can be read.
    ///
    /// # Errors
    /// Fails if the tree of modules is past a limit.
    pub fn remote_blocks(self, locate: &mut Locate<'_>) -> Result<RemoteBlocks, Vec<Diagnostic>> {
        let mut has_all_modules = true;
        let whole = self.add_modules(&mut HashMap::new(), locate, |_| {
            has_all_modules = false;
            Ok(Arc::default())
        })?;

        let mut blocks = RemoteBlocks {
            found: Vec::new(),
            is_exact: has_all_modules,
            has_all_modules,
        };
        for module in 0..whole.modules.len() {
            whole.add_remote_blocks(module, &mut blocks)?;
        }
        Ok(blocks)
    }

    fn add_remote_blocks(&self, module: usize, blocks: &mut RemoteBlocks) -> Result<()> {
        let called = &self.modules[module];
        let is_remote = |resource: &Resource| resource.category == Category::RemoteState;
        if !called.text.resources.iter().any(is_remote) {
            return Ok(());
        }

        let mut calls =
            std::iter::successors(self.call_of(module), |(parent, _)| self.call_of(*parent));
        blocks.is_exact &= calls.all(|(_, call)| call.repeat.expression().is_none());

        let names = self.outputs_named_in(&called.text)?;
        for (resource, read) in called.text.resources.iter().zip(names) {
            if is_remote(resource) {
                let state = self.constant_state(module, resource).ok();
                blocks.is_exact &= state.is_some() && resource.repeat.expression().is_none();
                blocks.found.push(RemoteBlock {
                    name: format!("{}{resource}", called.prefix()),
                    state,
                    read,
                });
            }
        }
        Ok(())
    }

    fn constant_state(&self, module: usize, block: &Resource) -> Result<RemoteState> {
        let constants = Constants::new(self, module);
        let mut body = block.body.clone();

        let mut arguments = Entries::new();
        for name in RemoteState::ARGUMENTS {
            if let Some(expression) = body.take_value(name)? {
                arguments.insert(name.to_owned(), constants.known(&expression)?);
            }
        }
        RemoteState::from_arguments(&arguments)
    }

    /// Returns the outputs that the text of a module reads of each of its resources.
    fn outputs_named_in(&self, module: &Module) -> Result<Vec<OutputNames>> {
        let files = files::configuration(&*self.host, &module.directory, self.rules())?;
        let mut read = vec![OutputNames::default(); module.resources.len()];

        let mut open = files::blocks(&*self.host, &files, &mut Errors::default());
        while let Some(block) = open.pop() {
            open.extend(block.body.blocks);

            let arguments = block
                .body
                .arguments
                .into_iter()
                .filter(|it| it.name != "depends_on");
            for expression in arguments.filter_map(|it| it.value.with_templates().ok()) {
                for reference in references::find(&expression.expr) {
                    let target = module.names.find(reference.root, &reference.literal_keys());
                    if let Ok((Target::Item(Item::Resource(index)), _)) = target {
                        read[index].merge(&module.resources[index].outputs_read_by(&reference));
                    }
                }
            }
        }
        Ok(read)
    }
}
