//! Reaches a state file on a server, and checks what else its workspace holds.
//!
//! A server has one file and one lock, so it can't hold pravo's own state. pravo reads the file,
//! and may publish to it.

use super::Folder;
use crate::context::{Context, Unreadable};
use crate::error::Error;
use crate::init::{InitOptions, options};
use pravo_install::states::{HttpSettings, HttpState, ServerError, StateServer, Workspace};
use pravo_model::Diagnostic;
use pravo_model::meta::TakeOver;
use pravo_model::terraform::LockInfo;
use pravo_spec::Settings;
use pravo_spec::terraform::{Backend, Server, Tfstate};
use std::time::Duration;

/// The execution mode in which a server starts no run.
const LOCAL: &str = "local";

impl From<ServerError> for Unreadable {
    fn from(error: ServerError) -> Self {
        match error {
            ServerError::Denied(text) => Self::Denied(text),
            ServerError::Failed(text) => Self::Failed(text),
        }
    }
}

/// Reads the state file. Returns `None` if the server says that there is no state.
pub(crate) fn read(
    context: &Context,
    place: &Tfstate,
    server: &Server,
) -> Result<Option<Vec<u8>>, ServerError> {
    let file = connect(context, place, server)?.read()?;
    if file.is_none() && server.kind == "http" && !server.has_all_settings {
        return Err(ServerError::Failed(format!(
            "it shows no state, but the login of the old block may be missing; set \
             TF_HTTP_USERNAME and TF_HTTP_PASSWORD, or run {} if there is no state",
            context.command("init -reconfigure")
        )));
    }
    Ok(file)
}

/// Connects to the server, and makes some requests.
pub(super) fn ask<T>(
    context: &Context,
    place: &Tfstate,
    server: &Server,
    requests: impl FnOnce(&dyn StateServer) -> Result<T, ServerError>,
) -> Result<T, Error> {
    let answer = connect(context, place, server).and_then(|it| requests(&*it));
    answer.map_err(|error| failure(place, &error))
}

/// Returns the holder of a workspace's lock. The lock of `http` can't be seen without taking it. A
/// server that can't be asked is reported by whatever reads the file.
pub(super) fn holder(context: &Context, place: &Tfstate, server: &Server) -> Option<LockInfo> {
    workspace(context, place, server)
        .ok()??
        .status()
        .holder
        .clone()
}

/// Returns true if a state was taken over from a pulled copy of a server's file, and was never
/// published. pravo then does not insist on reaching the server.
pub(super) fn is_of_copy(place: &Tfstate, link: &TakeOver) -> bool {
    let is_from_server = link.tfstate.as_ref().is_some_and(|it| it.is_from_server);
    place.server.is_some() && link.has_finished_import() && !is_from_server && !link.has_written()
}

/// Turns the error of a server into that of a command.
pub(super) fn failure(place: &Tfstate, error: &ServerError) -> Error {
    Error::failed(format!("cannot use {place}: {error}"))
}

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

    /// Returns true if the backend is `http` without a lock, so that no write to it is safe.
    pub(super) fn lacks_lock(&self, backend: &Backend) -> bool {
        on_server(backend).is_some_and(|(_, server)| {
            server.kind == "http" && http(self, server).is_ok_and(|it| !it.has_lock())
        })
    }

    /// Fails if the server gives a value to a variable that has none here. A default would take its
    /// place unnoticed.
    pub(super) fn refuse_missing_variables(
        &self,
        backend: &Backend,
        link: &TakeOver,
    ) -> Result<(), Error> {
        let Some((place, workspace)) = self.checked_workspace(backend, link)? else {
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
        link: &TakeOver,
    ) -> Result<(), Error> {
        match self.checked_workspace(backend, link)? {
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
        link: &TakeOver,
    ) -> Result<Option<(&'b Tfstate, Workspace)>, Error> {
        let Some((place, server)) = on_server(backend)
            .filter(|(place, _)| backend.is_published || !is_of_copy(place, link))
        else {
            return Ok(None);
        };
        let found = workspace(self, place, server).map_err(|error| failure(place, &error))?;
        Ok(found.map(|it| (place, it)))
    }
}

fn on_server(backend: &Backend) -> Option<(&Tfstate, &Server)> {
    let place = backend.place.tfstate.as_ref()?;
    Some((place, place.server.as_ref()?))
}

fn connect(
    context: &Context,
    place: &Tfstate,
    server: &Server,
) -> Result<Box<dyn StateServer>, ServerError> {
    Ok(match workspace(context, place, server)? {
        Some(workspace) => Box::new(workspace),
        None => Box::new(http(context, server)?),
    })
}

/// Opens the workspace. The backend `http` has none.
fn workspace(
    context: &Context,
    place: &Tfstate,
    server: &Server,
) -> Result<Option<Workspace>, ServerError> {
    if let Some(refusal) = &server.refusal {
        return Err(ServerError::Failed(refusal.clone()));
    }
    if !place.has_valid_workspace() {
        return Err(ServerError::Failed(format!(
            "the backend {} has no state for this workspace; select another",
            server.kind
        )));
    }
    if server.kind == "http" {
        return Ok(None);
    }

    let token = server.setting("token", context);
    let workspace = Workspace::open(
        &client_options(context, server),
        &place.path,
        token.as_deref(),
    )?;
    if !server.has_one_state {
        workspace.require_tags(&server.tags)?;
        if let Some(project) = server.setting("workspaces.project", context) {
            workspace.require_project(&project)?;
        }
    }
    Ok(Some(workspace))
}

fn client_options(context: &Context, server: &Server) -> pravo_install::Options {
    let mut options = options(context, &InitOptions::default());
    if server.may_be_gone {
        options.pause = Duration::ZERO;
    }
    options
}

fn http(context: &Context, server: &Server) -> Result<HttpState, ServerError> {
    let address = server.address().ok_or_else(|| {
        ServerError::Failed(
            "its address had a query, which pravo does not save; \
                 set TF_HTTP_ADDRESS to the whole address"
                .to_owned(),
        )
    })?;
    let text = |name: &str| match name {
        "address" => Some(address.to_owned()),
        _ => server.setting(name, context),
    };
    let settings = HttpSettings {
        text: &text,
        headers: &server.headers,
    };
    HttpState::new(&client_options(context, server), &settings)
}
