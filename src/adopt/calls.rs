//! The modules that a root calls. They are not translated, because CUE calls them as they are.

use crate::ReadError;
use crate::folder::Folder;
use pravo_hcl::Expr;
use pravo_terraform::{Moves, RemoteModule, Requirement};
use serde::Deserialize;
use std::collections::BTreeMap;

const MANIFEST: &str = ".terraform/modules/modules.json";

/// The facts about a module that need no schema.
pub struct Called {
    /// Its entry in `$settings.modules`.
    pub entry: RemoteModule,
    /// The providers that it needs, by their sources.
    pub requirements: BTreeMap<String, Requirement>,
    /// Its `moved` and `removed` blocks.
    pub moves: Moves,
}

/// The list of installed modules that `terraform init` writes.
#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Manifest {
    modules: Vec<Installed>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Installed {
    key: String,
    source: Option<String>,
    version: Option<String>,
}

impl Folder {
    /// Returns the name of each call, with an entry for `$settings.modules`. The entry is named
    /// after the call, so that an installed copy and its `path.module` stay.
    ///
    /// # Errors
    /// Fails if Terraform's list of modules is damaged.
    pub fn calls(&self) -> Result<Vec<(String, RemoteModule)>, ReadError> {
        let manifest = match std::fs::read(self.dir.join(MANIFEST)) {
            Ok(bytes) => {
                serde_json::from_slice(&bytes).map_err(|error| format!("{MANIFEST}: {error}"))?
            }
            Err(_) => Manifest::default(),
        };

        let calls = self
            .all("module")
            .enumerate()
            .filter_map(|(index, (_, block))| {
                let name = &block.labels[0];
                let is_usable = name.is_ascii() && !name.starts_with('_');
                // An argument that reads variables gets the value that Terraform has found for it.
                let installed = manifest.modules.iter().find(|it| it.key == *name);
                let literal = |argument| {
                    block
                        .body
                        .get(argument)
                        .and_then(Expr::as_str)
                        .map(str::to_owned)
                };
                let entry = RemoteModule {
                    key: if is_usable {
                        name.clone()
                    } else {
                        format!("call{index}")
                    },
                    source: literal("source").or_else(|| installed?.source.clone())?,
                    version: literal("version").or_else(|| installed?.version.clone()),
                };
                Some((name.clone(), entry))
            });
        Ok(calls.collect())
    }

    /// Adds the module of a call.
    pub fn add_module(&mut self, call: String, module: Called) {
        self.called.insert(call, module);
    }

    /// Returns the modules that were added, by the names of their calls.
    pub fn modules(&self) -> &BTreeMap<String, Called> {
        &self.called
    }

    /// Returns the name of a called module whose files are not there, if there is one.
    pub fn missing_module(&self) -> Option<&str> {
        let mut names = self.all("module").map(|(_, block)| &*block.labels[0]);
        names.find(|name| !self.called.contains_key(*name))
    }
}
