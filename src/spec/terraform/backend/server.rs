//! A server that keeps Terraform's state as one file: the backends `http`, `cloud` and `remote`.

use super::Tfstate;
use super::place::Names;
use super::written::{self, Written};
use pravo_model::hash::sha256_hex;
use pravo_model::json;
use pravo_model::meta::{SettingKind, settings_of};
use pravo_terraform::Host;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;

/// The server of a state file. Any of its settings may hold a secret, so none is saved or printed.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Server {
    /// The type of the backend.
    pub kind: String,
    /// True if the backend names one state, and has no choice of workspaces.
    pub has_one_state: bool,
    /// The reason why pravo does not support the settings, if there is one.
    #[serde(skip)]
    pub refusal: Option<String>,
    /// The headers to send with each request.
    #[serde(skip)]
    pub headers: BTreeMap<String, String>,
    /// The tags that a workspace must have, each with its value if that counts too.
    #[serde(skip)]
    pub tags: BTreeMap<String, Option<String>>,
    /// The digest of the written settings. A server may choose the state by any of them.
    #[serde(skip)]
    pub settings_digest: String,
    /// True if the settings are those of a block, and none has been lost by saving the place.
    #[serde(skip)]
    pub has_all_settings: bool,
    /// True if the team has left the server, so that no request waits for it to come back.
    #[serde(skip)]
    pub may_be_gone: bool,
    #[serde(skip)]
    written: BTreeMap<String, String>,
}

impl Server {
    /// Returns a setting as it is written, or else its variable or its default.
    pub fn setting(&self, name: &str, host: &dyn Host) -> Option<String> {
        let row = settings_of(&self.kind)?.iter().find(|it| it.name == name)?;
        let mut variables = row.variables.iter().filter_map(|it| host.variable(it));

        let written = self.written.get(name).cloned();
        written
            .or_else(|| variables.find(|it| !it.is_empty()))
            .or_else(|| row.default.map(str::to_owned))
    }

    /// Returns the address of `http` with its credentials, unless the place was only remembered.
    pub fn address(&self) -> Option<&str> {
        self.written.get("address").map(String::as_str)
    }

    fn new(kind: &str, settings: &Written<'_>, has_one_state: bool) -> Self {
        let values = settings
            .values
            .iter()
            .map(|(name, it)| (name, json::to_plain(it).ok()));
        let mut server = Self {
            tags: BTreeMap::new(),
            settings_digest: sha256_hex(json::pretty(&BTreeMap::from_iter(values)).as_bytes()),
            has_all_settings: true,
            may_be_gone: false,
            kind: kind.to_owned(),
            has_one_state,
            refusal: None,
            headers: BTreeMap::new(),
            written: BTreeMap::new(),
        };
        server.refusal = server.take_settings(settings).err();
        server
    }

    fn take_settings(&mut self, settings: &Written<'_>) -> Result<(), String> {
        written::check_all(settings)?;

        self.headers = settings.map("headers")?;
        self.tags = match settings.map("workspaces.tags") {
            Ok(pairs) => pairs
                .into_iter()
                .map(|(key, value)| (key, Some(value)))
                .collect(),
            Err(_) => settings
                .list("workspaces.tags")?
                .into_iter()
                .map(|key| (key, None))
                .collect(),
        };

        for row in settings
            .rows
            .iter()
            .filter(|it| it.kind != SettingKind::Map)
        {
            if let Ok(Some(text)) = settings.text_or_variable(row.name) {
                self.written.insert(row.name.to_owned(), text);
            }
        }
        Ok(())
    }
}

impl fmt::Debug for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.kind)
    }
}

/// Returns the state file of the default workspace, if the backend is a server and its place is
/// complete. Its path is its URL without credentials or a query, or `HOST/ORGANIZATION/WORKSPACE`.
pub(super) fn locate(kind: &str, settings: &Written<'_>, names: &Names) -> Option<Tfstate> {
    let (path, has_one_state) = match kind {
        "http" => (names.get("address")?.split('?').next()?.to_owned(), true),
        "cloud" | "remote" => {
            let start = format!("{}/{}/", names.get("hostname")?, names.get("organization")?);
            let name = names.get("workspaces.name");
            let end = name.or(names.get("workspaces.prefix"));
            (start + end.map_or("", String::as_str), name.is_some())
        }
        _ => return None,
    };

    let mut tfstate = Tfstate::new(None, path.clone(), (path, String::new()));
    tfstate.server = Some(Server::new(kind, settings, has_one_state));
    Some(tfstate)
}
