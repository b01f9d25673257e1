//! The credentials for servers. Tokens come from the variables `TF_TOKEN_…`, the CLI configuration
//! or a credentials helper, and passwords from `.netrc`. A login goes only to the host that it is
//! for, and only where nobody can listen.

mod netrc;

use crate::http_client::{host, is_safe};
use netrc::Netrc;
use pravo_provider::find::config::{Config, Secret};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use url::Url;

/// The prefix of the variables with tokens. The host follows, with `_` for `.`. A hyphen stays, or
/// becomes `__`.
const VARIABLE: &str = "TF_TOKEN_";

/// Says which credentials a request may carry.
#[derive(Clone, Copy)]
pub(crate) enum CredentialScope<'a> {
    None,
    /// The token of the host that is asked.
    Token,
    /// The token of a registry, which also holds where that says its service is.
    Registry {
        host: &'a str,
        service: &'a Url,
    },
    /// The entry of the host in `.netrc`.
    Netrc,
}

/// The value of an `Authorization` header.
#[derive(Debug, PartialEq)]
pub(crate) enum Credential {
    Bearer(Secret),
    Basic(String, Secret),
}

/// The sources of credentials.
pub(crate) struct Tokens {
    /// The file, or why it can't be read. That matters only to a request that may need it.
    netrc: Result<Netrc, String>,
    variables: Vec<(String, Secret)>,
    blocks: Vec<(String, Secret)>,
    helper: Option<Helper>,
    /// The responses of the credentials helper. It runs once for each host, because it may prompt
    /// the user.
    answers: RefCell<BTreeMap<String, Option<Secret>>>,
}

struct Helper {
    /// `terraform-credentials-NAME`.
    program: PathBuf,
    arguments: Vec<String>,
    environment: Vec<(OsString, OsString)>,
}

impl Tokens {
    /// The tokens of a configuration and an environment. `directories` may hold the helper; else it
    /// is looked for as any program is.
    pub(crate) fn new(
        config: &Config,
        environment: &[(OsString, OsString)],
        directories: &[PathBuf],
    ) -> Self {
        let variables = environment.iter().filter_map(|(name, value)| {
            let host = name.to_str()?.strip_prefix(VARIABLE)?;
            let host = normal(&host.replace("__", "-").replace('_', "."));
            let token = value.to_str().filter(|token| !token.is_empty())?;
            Some((host, Secret(token.to_owned())))
        });
        let blocks = config.credentials.iter();
        let blocks = blocks.map(|(host, token)| (normal(host), token.clone()));
        let helper = config.helper.as_ref().map(|(name, arguments)| {
            let name = format!("terraform-credentials-{name}");
            let mut places = directories.iter().map(|directory| directory.join(&name));
            Helper {
                program: places.find(|path| path.is_file()).unwrap_or(name.into()),
                arguments: arguments.clone(),
                environment: environment.to_vec(),
            }
        });
        Self {
            netrc: Netrc::read(environment),
            variables: variables.collect(),
            blocks: blocks.collect(),
            helper,
            answers: RefCell::default(),
        }
    }

    /// Sets the token of a host, in place of any other.
    pub(crate) fn set(&mut self, host: &str, token: &str) {
        self.variables
            .insert(0, (normal(host), Secret(token.to_owned())));
    }

    /// Returns true if a host has a token.
    pub(crate) fn has(&self, host: &str) -> Result<bool, String> {
        Ok(self.token(&normal(host))?.is_some())
    }

    /// Returns the credentials for a request. None is sent without TLS, except to this machine.
    ///
    /// # Errors
    /// Fails if the credentials helper does, or if `.netrc` can't be read.
    pub(crate) fn of(
        &self,
        url: &Url,
        credential_scope: CredentialScope<'_>,
    ) -> Result<Option<Credential>, String> {
        let Some(asked) = host(url).filter(|_| is_safe(url)) else {
            return Ok(None);
        };

        let token = match credential_scope {
            CredentialScope::None => None,
            CredentialScope::Netrc => return Ok(self.netrc.as_ref()?.login(url)),
            CredentialScope::Registry { host, service } if url.origin() == service.origin() => {
                match self.token(host)? {
                    Some(token) => Some(token),
                    None => self.token(&asked)?,
                }
            }
            CredentialScope::Token | CredentialScope::Registry { .. } => self.token(&asked)?,
        };
        Ok(token.map(Credential::Bearer))
    }

    fn token(&self, host: &str) -> Result<Option<Secret>, String> {
        let variable = self.variables.iter().find(|(name, _)| name == host);
        let block = || self.blocks.iter().find(|(name, _)| name == host);
        if let Some((_, token)) = variable.or_else(block) {
            return Ok(Some(token.clone()));
        }
        let Some(helper) = &self.helper else {
            return Ok(None);
        };
        if let Some(answer) = self.answers.borrow().get(host) {
            return Ok(answer.clone());
        }
        let answer = helper.ask(host)?;
        self.answers
            .borrow_mut()
            .insert(host.to_owned(), answer.clone());
        Ok(answer)
    }
}

impl Helper {
    fn ask(&self, host: &str) -> Result<Option<Secret>, String> {
        let name = self.program.display();
        let output = Command::new(&self.program)
            .args(&self.arguments)
            .args(["get", host])
            .env_clear()
            .envs(self.environment.iter().map(|(name, value)| (name, value)))
            .stdin(Stdio::null())
            .stderr(Stdio::inherit())
            .output()
            .map_err(|error| format!("has no token: the credentials helper {name}: {error}"))?;
        if !output.status.success() {
            let status = output.status;
            return Err(format!(
                "has no token: the credentials helper {name} ended with {status}"
            ));
        }
        let answer: serde_json::Value = serde_json::from_slice(&output.stdout)
            .map_err(|_| format!("has no token: the credentials helper {name} printed no JSON"))?;
        let token = answer["token"].as_str().filter(|token| !token.is_empty());
        Ok(token.map(|token| Secret(token.to_owned())))
    }
}

/// A host as addresses have it: in small letters, without the usual port, other scripts encoded.
pub(crate) fn normal(name: &str) -> String {
    let url = Url::parse(&format!("https://{name}/")).ok();
    url.and_then(|url| host(&url))
        .unwrap_or_else(|| name.to_owned())
}
