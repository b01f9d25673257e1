//! Finds the workspace that a `cloud` block names, which is the value of `terraform.workspace`.

use super::Folder;
use crate::context::CloudWorkspaces;
use crate::error::Error;
use pravo_spec::terraform::Place;
use pravo_terraform::{Configuration, Inputs, is_configuration_file};

const DEFAULT: &str = "default";

impl Folder<'_> {
    /// Returns the workspace in which a folder runs while this one is selected.
    pub(super) fn workspace_for(&self, selected: String) -> Result<String, Error> {
        let name = match self.server() {
            Some(CloudWorkspaces::Named(name)) if *name != selected => name,
            _ => return Ok(selected),
        };

        if self.keeps_workspace(&selected, name) {
            return Ok(selected);
        }
        if selected != DEFAULT {
            return Err(Error::failed(format!(
                "the workspace {selected} is selected, and the cloud block names {name}; unset \
                 TF_WORKSPACE, or run {}",
                self.command(&format!("workspace select {name}"))
            )));
        }
        Ok(name.clone())
    }

    /// Fails if a new state would be that of `default`, which a server does not have.
    pub(super) fn require_cloud_workspace(&self, place: &Place) -> Result<(), Error> {
        if place.workspace == DEFAULT && matches!(self.server(), Some(CloudWorkspaces::Selected)) {
            return Err(Error::failed(format!(
                "the cloud block names no workspace, and none is selected; set TF_WORKSPACE, or \
                 run {}",
                self.command("workspace select NAME")
            )));
        }
        Ok(())
    }

    fn server(&self) -> Option<&CloudWorkspaces> {
        let server = &self.folder_facts.server;
        server.get_or_init(|| self.read_server()).as_ref()
    }

    /// Whatever loads the folder reports its errors.
    fn read_server(&self) -> Option<CloudWorkspaces> {
        // Few folders have such a block, and the others should not be parsed once more.
        let texts = self.root_texts();
        if !texts.iter().any(|it| may_name_server(it)) {
            return None;
        }

        let inputs = Inputs {
            assignments: self.options.variables.clone(),
            ..self.module_inputs()
        };
        let root = Configuration::read_root(self.shared_host(), inputs).ok()?;
        let block = root.backend().ok()??;
        let name = block
            .settings
            .get("workspaces")
            .and_then(|it| it.get("name"));

        match (block.kind.as_str(), name.and_then(|it| it.as_str())) {
            ("cloud", Some(name)) => Some(CloudWorkspaces::Named(name.to_owned())),
            ("cloud", None) => Some(CloudWorkspaces::Selected),
            ("remote", Some(name)) if texts.iter().any(|it| it.contains("terraform.workspace")) => {
                self.warn_once(format!(
                    "terraform.workspace is \"default\" here, as in a local run of OpenTofu; if \
                     the server has run this folder, it may have been {name:?} there"
                ));
                None
            }
            _ => None,
        }
    }

    fn root_texts(&self) -> Vec<String> {
        let names = self.host().list_inputs(".").unwrap_or_default();
        names
            .iter()
            .filter(|name| is_configuration_file(name))
            .filter_map(|name| {
                self.host()
                    .read_input(name, pravo_terraform::MAX_BYTES)
                    .ok()
            })
            .map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
            .collect()
    }
}

/// Returns false if a text has neither a block `cloud` nor a block `remote`.
fn may_name_server(text: &str) -> bool {
    let mut rests = ["cloud", "remote"]
        .into_iter()
        .flat_map(|word| text.split(word).skip(1));
    rests.any(|rest| {
        let after_name = rest.trim_start_matches('"').trim_start();
        after_name.starts_with(['{', ':', '#']) || after_name.starts_with("/*")
    })
}
