//! Reads `.netrc`. Its `default` entry is not used, because a module may name any host.

use super::Credential;
use crate::http_client::host;
use pravo_model::encoding::decode;
use pravo_provider::find::config::Secret;
use std::ffi::OsString;
use std::path::PathBuf;
use url::Url;

pub(super) struct Netrc(Vec<Machine>);

#[derive(Default)]
struct Machine {
    name: String,
    user: String,
    password: String,
}

impl Netrc {
    /// Reads the file that `NETRC` names, or else the one in the home directory.
    pub(super) fn read(environment: &[(OsString, OsString)]) -> Result<Self, String> {
        let path = |wanted: &str| {
            let mut set = environment.iter().filter(|(_, value)| !value.is_empty());
            set.find(|(name, _)| name == wanted)
                .map(|(_, value)| PathBuf::from(value))
        };
        let file = path("NETRC").or_else(|| Some(path("HOME")?.join(".netrc")));
        let Some(file) = file.filter(|it| it.is_file()) else {
            return Ok(Self(Vec::new()));
        };

        let bytes = std::fs::read(&file)
            .map_err(|error| format!("has no login: cannot read {}: {error}", file.display()))?;
        Ok(Self::parse(&decode(bytes).text))
    }

    fn parse(text: &str) -> Self {
        let mut words = text.lines().flat_map(|line| {
            line.split_whitespace()
                .take_while(|it| !it.starts_with('#'))
        });

        let mut machines = Vec::<Machine>::new();
        while let Some(word) = words.next() {
            if matches!(word, "machine" | "default") {
                machines.push(Machine::default());
            }
            let field = match (word, machines.last_mut()) {
                ("machine", Some(last)) => &mut last.name,
                ("login", Some(last)) => &mut last.user,
                ("password", Some(last)) => &mut last.password,
                _ => continue,
            };
            *field = words.next().unwrap_or_default().to_owned();
        }
        Self(machines)
    }

    /// Returns the credentials for the host of a URL, with or without its port.
    pub(super) fn login(&self, url: &Url) -> Option<Credential> {
        let find = |name: &str| self.0.iter().find(|it| it.name.eq_ignore_ascii_case(name));
        let machine = find(&host(url)?).or(find(url.host_str()?))?;
        Some(Credential::Basic(
            machine.user.clone(),
            Secret(machine.password.clone()),
        ))
    }
}
