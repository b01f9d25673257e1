//! Checks what a workspace on a server holds besides the state file.

use super::decide::Publishing;
use crate::backend::server::{failure, is_of_copy, on_server, workspace};
use crate::error::Error;
use crate::kind::folder::Folder;
use pravo_install::states::Workspace;
use pravo_model::Diagnostic;
use pravo_model::meta::TfstateSync;
use pravo_spec::Settings;
use pravo_spec::terraform::{Backend, Tfstate};

/// The execution mode in which a server starts no run.
const LOCAL: &str = "local";

impl Folder<'_> {
    /// Fails if pravo's state has no location, because the backend is a server and nothing names
    /// one.
    pub(super) fn require_named_state(&self, backend: &Backend) -> Result<(), Error> {
        if on_server(backend).is_none() || backend.is_state_named {
            return Ok(());
        }
        let error = Diagnostic::error(format!(
            "{} can't hold pravo's state, which has a lock for each resource",
            backend.place
        ));
        let help = format!(
            "name a directory or a bucket as the state in {}, and set publish_tfstate there",
            self.settings_file()
        );
        Err(Error::Failed(vec![error.with_help(help)]))
    }

    /// Fails before the first write, unless the settings say what becomes of the server's file. No
    /// reader of that file can find pravo's state.
    pub(super) fn require_choice_to_publish(
        &self,
        backend: &Backend,
        settings: &Settings,
    ) -> Result<(), Error> {
        self.require_named_state(backend)?;
        if on_server(backend).is_none() || settings.publish_tfstate.is_some() {
            return Ok(());
        }
        let error = Diagnostic::error(format!(
            "whoever reads {} will not see what pravo applies, unless pravo writes it there",
            backend.place
        ));
        let help = format!(
            "set publish_tfstate in {} to true, or to false if nobody reads that state",
            settings.file()
        );
        Err(Error::Failed(vec![error.with_help(help)]))
    }

    /// Fails if the server gives a value to a variable that has none here. A default would take its
    /// place unnoticed.
    pub(super) fn refuse_missing_variables(
        &self,
        backend: &Backend,
        sync: &TfstateSync,
    ) -> Result<(), Error> {
        let Some((place, workspace)) =
            self.checked_workspace(backend, self.asks_to_publish(), sync)?
        else {
            return Ok(());
        };
        let root = self.read_root()?;
        let mut missing = root.unassigned_variables();
        let mut overridden = root.variables_from_automatic_files();
        if missing.is_empty() && overridden.is_empty() {
            return Ok(());
        }

        let on_server = workspace
            .variables()
            .map_err(|error| failure(place, &error))?;
        missing.retain(|name| on_server.contains(*name));
        overridden.retain(|name| on_server.contains(*name));
        if workspace.status().execution_mode != LOCAL {
            missing.append(&mut overridden);
        }
        if !overridden.is_empty() {
            self.warn_once(format!(
                "pravo takes {} from a .tfvars file, where a run on the server took the \
                 value that {place} sets",
                overridden.join(", ")
            ));
        }
        if missing.is_empty() {
            return Ok(());
        }

        let error = Diagnostic::error(format!(
            "{place} sets variables that have no value here: {}",
            missing.join(", ")
        ));
        let help = "give each its value with -var, -var-file or TF_VAR_NAME; pravo reads no value from \
                    the server, whose runs override terraform.tfvars and *.auto.tfvars";
        Err(Error::Failed(vec![error.with_help(help)]))
    }

    /// Fails if the server starts runs of its own, which would go on applying beside pravo.
    pub(super) fn refuse_runs_on_server(
        &self,
        backend: &Backend,
        publishing: Publishing,
        sync: &TfstateSync,
    ) -> Result<(), Error> {
        match self.checked_workspace(backend, publishing == Publishing::Records, sync)? {
            Some((place, workspace)) if workspace.status().execution_mode != LOCAL => {
                Err(Error::failed(format!(
                    "{place} has the execution mode {:?}, so the server would go on applying; set \
                     it to {LOCAL:?} there before pravo changes anything",
                    workspace.status().execution_mode
                )))
            }
            _ => Ok(()),
        }
    }

    /// Returns the workspace of the backend, unless it has none or the state is of a pulled copy.
    fn checked_workspace<'b>(
        &self,
        backend: &'b Backend,
        publishes: bool,
        sync: &TfstateSync,
    ) -> Result<Option<(&'b Tfstate, Workspace)>, Error> {
        let Some((place, server)) =
            on_server(backend).filter(|(place, _)| publishes || !is_of_copy(place, sync))
        else {
            return Ok(None);
        };
        let found =
            workspace(&self.storage, place, server).map_err(|error| failure(place, &error))?;
        Ok(found.map(|it| (place, it)))
    }
}
