//! Decides whether a directory is a root or a module. Nothing has to be installed for that, and
//! the directory may have mistakes.

use crate::cue::generate::module_of_import;
use crate::cue::modules;
use crate::settings::{LoadScope, without_comments, words};
use crate::terraform::CUE_FILE;
use crate::{DeclaredTags, LoadOptions, SpecErrors, Specification};
use pravo_cue_load::decode;
use pravo_terraform::{Host, Inputs, MAX_BYTES};
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

/// The facts about a folder or a package that decide if it is a root, and which inputs it gets.
#[derive(Default)]
pub struct Sketch {
    /// True if its text says where its state is.
    pub names_state: bool,
    /// False if its text shows that it reads no other root.
    pub may_read_states: bool,
    /// The directories of the modules and packages that it uses. They may include its own.
    pub uses: BTreeSet<PathBuf>,
    /// The names of its variables, or `None` if mistakes may hide some.
    variables: Option<BTreeSet<String>>,
    /// The tags that it declares.
    pub tags: DeclaredTags,
}

impl Sketch {
    /// Reads a Terraform folder.
    ///
    /// # Errors
    /// Fails if the directory can't be read.
    pub fn of_folder(host: Arc<dyn Host>, inputs: Inputs) -> Result<Self, SpecErrors> {
        let root = PathBuf::from(host.root());
        let settings = code(&host.read_input(CUE_FILE, MAX_BYTES).unwrap_or_default());
        let names_state =
            may_set_state(&settings) || crate::terraform::may_name_state(&*host, &inputs.workspace);
        let folder = pravo_terraform::Sketch::read(host, inputs)?;

        let mut sketch = Self {
            names_state: folder.names_state || names_state,
            may_read_states: true,
            uses: folder
                .local_modules
                .iter()
                .map(|it| root.join(it))
                .collect(),
            variables: folder.variables,
            ..Self::default()
        };
        sketch.tags.add_file(&settings);
        Ok(sketch)
    }

    /// Reads a package in CUE.
    pub fn of_package(options: &LoadOptions) -> Self {
        let mut sketch = Self {
            variables: Some(BTreeSet::new()),
            ..Self::default()
        };

        let mut own_code = String::new();
        let cache = options.modules.as_deref();
        let imports = pravo_cue_load::survey(&options.disk(), &options.root, cache, &mut |file| {
            let text = code(file.bytes);
            let is_of_other_module = cache.is_some_and(|it| file.directory.starts_with(it))
                || file.directory.iter().any(|it| it == "cue.mod");
            if file.is_imported {
                sketch.uses.insert(file.directory.to_owned());
            }
            if !file.is_imported {
                sketch.tags.add_file(&text);
            } else if !is_of_other_module {
                sketch.tags.add_conditions(&text);
            }

            // A directory above may be a root of its own, from which `init` separates this one.
            if file.is_imported || file.directory == options.root {
                own_code += &text;
            }
            sketch.may_read_states |=
                text.contains("#RemoteOutputs") || text.contains("remote_outputs");
        });

        if imports.iter().any(|path| module_of_import(path).is_some()) {
            sketch.may_read_states = true;
            let sources = modules::sources(options).unwrap_or_default();
            sketch.uses.extend(
                sources
                    .iter()
                    .map(|it| options.root.join(&it.module.source)),
            );
        }

        sketch.names_state = may_set_state(&own_code)
            && Specification::load_part(options, LoadScope::Settings)
                .map_or(true, |it| it.settings().is_state_named);
        sketch
    }

    /// Returns true if `-var` may set a variable of this name.
    pub fn takes_variable(&self, name: &str) -> bool {
        self.variables.as_ref().is_none_or(|all| all.contains(name))
    }
}

/// Returns the text of a CUE file without its comments.
fn code(bytes: &[u8]) -> String {
    without_comments(&decode(bytes).text)
}

fn may_set_state(text: &str) -> bool {
    text.contains("$settings") && words(text).any(|word| word == "state")
}
