//! The files in `~/.aws`, and the settings that pravo takes from them or from the environment.

use aws_config::profile::{Profile, ProfileSet, load};
use aws_runtime::env_config::file::{EnvConfigFileKind, EnvConfigFiles};
use aws_sdk_s3::config::Region;
use aws_types::os_shim_internal::{Env, Fs};
use pravo_model::BucketLocation;
use pravo_model::encoding::decode;
use std::error::Error;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// The files of profiles, and what they say.
pub(super) struct Profiles {
    /// The files, for the SDK.
    pub(super) files: EnvConfigFiles,
    /// The selected profile, if the SDK would not find it by itself.
    pub(super) name: Option<String>,
    /// The file of `custom_ca_bundle`.
    own_ca_bundle: Option<String>,
    /// The directory from which the paths in the settings start.
    directory: PathBuf,
    /// Their contents, if they can be parsed.
    parsed: Option<ProfileSet>,
    /// The problem with them, if any. It matters only if no credentials are found.
    pub(super) problem: Option<String>,
}

impl Profiles {
    /// Reads the files. Unless the settings name a profile, the environment selects it.
    pub(super) async fn load(location: &BucketLocation, directory: &Path) -> Self {
        let settings = &location.settings;
        let by_older_variable =
            || variable("AWS_DEFAULT_PROFILE").filter(|_| variable("AWS_PROFILE").is_none());
        let name = location.profile.clone().or_else(by_older_variable);
        let named = |written: Vec<String>, usual: String| match &written[..] {
            [] => vec![usual],
            _ => written
                .iter()
                .map(|it| from_directory(directory, it))
                .collect(),
        };

        let mut config = settings.list("shared_config_files");
        if config.is_empty() {
            config.extend(variable("AWS_SHARED_CONFIG_FILE"));
        }
        let config = named(config, path("AWS_CONFIG_FILE", "config"));
        let mut credentials = settings.list("shared_credentials_files");
        credentials.extend(settings.get("shared_credentials_file").map(str::to_owned));
        let credentials = named(
            credentials,
            path("AWS_SHARED_CREDENTIALS_FILE", "credentials"),
        );

        let of_config = config.iter().map(|it| (EnvConfigFileKind::Config, it));
        let of_credentials = credentials
            .iter()
            .map(|it| (EnvConfigFileKind::Credentials, it));
        let (mut files, mut problem) = (EnvConfigFiles::builder(), None);
        for (kind, path) in of_config.chain(of_credentials) {
            files = match std::fs::read(path).map(|bytes| for_sdk(&bytes)) {
                Ok(Some(text)) => files.with_contents(kind, text),
                Ok(None) => files.with_file(kind, path),
                Err(error) => {
                    if error.kind() != ErrorKind::NotFound {
                        problem = Some(format!("{path} can't be read: {error}"));
                    }
                    files.with_contents(kind, "")
                }
            };
        }
        let files = files.build();
        let is_named = name.is_some() || variable("AWS_PROFILE").is_some();
        let selected = name.clone().map(Into::into);
        let parsed = load(&Fs::real(), &Env::real(), &files, selected).await;
        let found = match &parsed {
            Ok(set) => missing_profile(set, is_named),
            Err(error) => error.source().map(ToString::to_string),
        };
        let found = found.map(|found| {
            format!(
                "in {} and {}: {found}",
                config.join(", "),
                credentials.join(", ")
            )
        });
        Self {
            files,
            name,
            own_ca_bundle: settings
                .get("custom_ca_bundle")
                .map(|it| from_directory(directory, it)),
            directory: directory.to_owned(),
            parsed: parsed.ok(),
            problem: problem.or(found),
        }
    }

    /// Finds the region. The metadata service of EC2 is left out: elsewhere it costs seconds.
    pub(super) fn region(&self, given: Option<String>) -> Region {
        let found = given
            .or_else(|| variable("AWS_REGION"))
            .or_else(|| variable("AWS_DEFAULT_REGION"))
            .or_else(|| self.inherited("region"));
        found.map_or(Region::from_static("us-east-1"), Region::new)
    }

    /// Returns the path of a file with further certificates to trust.
    pub(super) fn ca_bundle(&self) -> Option<String> {
        let path = variable("AWS_CA_BUNDLE").or_else(|| self.inherited("ca_bundle"));
        self.own_ca_bundle.clone().or(path.map(expand_home))
    }

    /// Returns the file that a path in the settings names.
    pub(super) fn file(&self, path: &str) -> String {
        from_directory(&self.directory, path)
    }

    /// Returns the command that renews the credentials of the profile, if they come from a login.
    pub(super) fn login_command(&self) -> Option<&'static str> {
        if self.inherited("login_session").is_some() {
            return Some("aws login");
        }
        self.inherited("sso_account_id").map(|_| "aws sso login")
    }

    /// Returns a setting of the selected profile, or else of those that it takes credentials from.
    fn inherited(&self, key: &str) -> Option<String> {
        let mut profiles = chain(self.parsed.as_ref()?);
        profiles.find_map(|one| one.get(key)).map(str::to_owned)
    }
}

/// Returns the selected profile, then those that it takes its credentials from.
fn chain(set: &ProfileSet) -> impl Iterator<Item = &Profile> {
    let first = set.get_profile(set.selected_profile());
    let chain = std::iter::successors(first, |one| set.get_profile(one.get("source_profile")?));
    // The chain may be a cycle.
    chain.take(set.profiles().count())
}

/// Describes a profile that is asked for and does not exist.
fn missing_profile(set: &ProfileSet, is_named: bool) -> Option<String> {
    let sources = chain(set).filter_map(|one| one.get("source_profile"));
    let mut wanted = is_named
        .then(|| set.selected_profile())
        .into_iter()
        .chain(sources);
    let name = wanted.find(|name| set.get_profile(name).is_none())?;
    let mut known: Vec<&str> = set.profiles().collect();
    known.sort_unstable();
    Some(match known[..] {
        [] => format!("there is no profile {name:?}"),
        _ => format!("there is no profile {name:?}, only {}", known.join(", ")),
    })
}

/// Reads a variable of the environment, as the SDK does.
pub(super) fn variable(name: &str) -> Option<String> {
    Env::real().get(name).ok().filter(|value| !value.is_empty())
}

fn path(override_name: &str, file: &str) -> String {
    expand_home(variable(override_name).unwrap_or_else(|| format!("~/.aws/{file}")))
}

fn from_directory(directory: &Path, path: &str) -> String {
    directory
        .join(expand_home(path.to_owned()))
        .display()
        .to_string()
}

fn expand_home(path: String) -> String {
    match path.strip_prefix("~/").zip(variable("HOME")) {
        Some((rest, home)) => format!("{home}/{rest}"),
        None => path,
    }
}

/// Returns the text of a file, if the SDK would refuse it as it is.
fn for_sdk(bytes: &[u8]) -> Option<String> {
    let text = without_repeated_sso_settings(&decode(bytes).text);
    (text.as_bytes() != bytes).then_some(text)
}

/// Empties the lines in which a profile repeats the settings of its `sso_session`. Old versions
/// of Terraform needed them, and the SDK takes them for a contradiction.
fn without_repeated_sso_settings(text: &str) -> String {
    fn name(line: &str) -> &str {
        line.split('=').next().unwrap_or_default().trim()
    }

    let mut lines = Vec::from_iter(text.split_inclusive('\n'));
    for section in lines.chunk_by_mut(|_, next| !next.trim_start().starts_with('[')) {
        if section.iter().any(|it| name(it) == "sso_session") {
            let repeated = section
                .iter_mut()
                .filter(|it| matches!(name(it), "sso_start_url" | "sso_region"));
            repeated.for_each(|line| *line = "\n");
        }
    }
    lines.concat()
}

#[cfg(test)]
mod tests {
    use super::for_sdk;

    #[test]
    fn only_a_profile_with_a_session_loses_its_own_sso_settings() {
        let others = "[sso-session a]\nsso_region = x\n[profile old]\nsso_region = x\n";
        assert_eq!(for_sdk(others.as_bytes()), None);

        let text = format!("[default]\nsso_region=x\nsso_session = a\n{others}");
        assert_eq!(
            for_sdk(text.as_bytes()),
            Some(text.replace("sso_region=x", ""))
        );
    }
}
