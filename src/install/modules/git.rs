//! Checks out a module with the `git` program, which has the user's credentials and settings.

use super::not_as_locked;
use super::source::take_parameter;
use crate::error::InstallError;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use pravo_model::CommandHints;
use pravo_model::diagnostic::shell_word;
use std::ffi::OsString;
use std::fs;
use std::io::Write;
use std::path::Path;
use std::process::{Command, Stdio};
use tempfile::NamedTempFile;
use url::Url;

/// The variables by which a hook would make git work on the user's own repository.
const OF_REPOSITORY: [&str; 5] = [
    "GIT_DIR",
    "GIT_WORK_TREE",
    "GIT_INDEX_FILE",
    "GIT_COMMON_DIR",
    "GIT_OBJECT_DIRECTORY",
];

struct Git<'a> {
    url: Url,
    directory: &'a Path,
    environment: &'a [(OsString, OsString)],
    /// The private key of `sshkey`.
    key: Option<NamedTempFile>,
}

/// The commit whose files a directory has got.
#[derive(Clone)]
pub(super) struct CheckedOut {
    pub(super) commit: String,
    /// True if the ref is a tag.
    pub(super) is_tag: bool,
    /// The latest commit of the branch, if that is not the locked one.
    pub(super) latest: Option<String>,
}

/// Puts the files of a commit into a new directory. A branch stays at the
/// commit that is locked, and a tag has to be there still.
pub(super) fn check_out(
    url: &Url,
    locked: Option<&str>,
    directory: &Path,
    environment: &[(OsString, OsString)],
    command_hints: &CommandHints,
) -> Result<CheckedOut, InstallError> {
    let mut url = url.clone();
    let mut take = |name| take_parameter(&mut url, name).filter(|it| !it.is_empty());
    let written = take("ref");
    let depth = take("depth").filter(|it| it.parse().is_ok_and(|it: u32| it > 0));
    let key = take("sshkey").map(|it| key_file(&it)).transpose()?;
    let git = Git {
        url,
        directory,
        environment,
        key,
    };

    fs::create_dir(directory)?;
    let is_shallow = depth.is_some_and(|it| git.clone_shallow(&it, written.as_deref(), locked));
    if !is_shallow {
        fs::remove_dir_all(directory).and_then(|()| fs::create_dir(directory))?;
        git.clone_with(&[])?;
    }

    let name = written.unwrap_or_else(|| "HEAD".to_owned());
    let tagged = git.commit_of(&format!("refs/tags/{name}"));
    let of_branch = match tagged {
        Some(_) => None,
        None => git.commit_of(&format!("refs/remotes/origin/{name}")),
    };
    let is_tag = tagged.is_some();
    let commit = match (tagged, locked) {
        (Some(tagged), Some(locked)) if tagged != locked => {
            return Err(InstallError::ChecksumMismatch(not_as_locked(
                &format!("the tag {name} has moved away from the commit"),
                command_hints,
            )));
        }
        (Some(tagged), _) => tagged,
        (None, Some(locked)) => git.commit_of(locked).ok_or_else(|| {
            InstallError::NotFound(not_as_locked(
                "the repository no longer has the commit",
                command_hints,
            ))
        })?,
        (None, None) => of_branch
            .clone()
            .or_else(|| git.commit_of(&name))
            .ok_or_else(|| InstallError::NotFound(format!("the repository has no ref {name:?}")))?,
    };

    git.run(&["checkout", "--quiet", "--detach", &commit])?;
    if directory.join(".gitmodules").exists() {
        git.run(&["submodule", "--quiet", "update", "--init", "--recursive"])?;
    }
    fs::remove_dir_all(directory.join(".git"))?;
    let latest = of_branch.filter(|it| *it != commit);
    Ok(CheckedOut {
        commit,
        is_tag,
        latest,
    })
}

/// Writes the value of `sshkey` into a file that only its owner can read.
fn key_file(encoded: &str) -> Result<NamedTempFile, InstallError> {
    // A plus sign that was not escaped in the URL has become a space.
    let key = STANDARD.decode(encoded.replace(' ', "+"));
    let key =
        key.map_err(|_| InstallError::Invalid("sshkey: want a private key in Base64".to_owned()))?;

    let written = NamedTempFile::new().and_then(|mut file| file.write_all(&key).map(|()| file));
    written.map_err(|error| InstallError::io("cannot store the sshkey", error))
}

impl Git<'_> {
    fn clone_with(&self, flags: &[&str]) -> Result<String, InstallError> {
        let start = ["clone", "--quiet", "--no-checkout"];
        self.run(&[&start, flags, &["--", self.url.as_str(), "."]].concat())
    }

    /// Clones the last commits of a branch or a tag. Returns false if that is not enough, because
    /// the ref is a commit, or the locked commit lies further back.
    fn clone_shallow(&self, depth: &str, name: Option<&str>, locked: Option<&str>) -> bool {
        let depth = format!("--depth={depth}");
        let branch = name.map(|it| format!("--branch={it}"));
        let flags = Vec::from_iter([&depth].into_iter().chain(&branch).map(String::as_str));
        self.clone_with(&flags).is_ok() && locked.is_none_or(|it| self.commit_of(it).is_some())
    }

    /// Returns the command by which git reaches a server with the key, if there is one.
    fn ssh_command(&self) -> Option<(&str, String)> {
        const VARIABLE: &str = "GIT_SSH_COMMAND";

        let key = shell_word(&self.key.as_ref()?.path().to_string_lossy());
        let own = self.environment.iter().find(|(name, _)| name == VARIABLE);
        let ssh = own.map_or("ssh".into(), |(_, command)| command.to_string_lossy());
        Some((VARIABLE, format!("{ssh} -i {key}")))
    }

    fn commit_of(&self, name: &str) -> Option<String> {
        if name.starts_with('-') {
            return None;
        }
        self.run(&[
            "rev-parse",
            "--verify",
            "--quiet",
            &format!("{name}^{{commit}}"),
        ])
        .ok()
    }

    /// Returns the output of a command.
    fn run(&self, arguments: &[&str]) -> Result<String, InstallError> {
        let variables = self
            .environment
            .iter()
            .filter(|(name, _)| !OF_REPOSITORY.iter().any(|it| name == it));
        let output = Command::new("git")
            .args(["-c", "core.autocrlf=false"])
            .args(arguments)
            .current_dir(self.directory)
            .env_clear()
            .envs(variables.cloned())
            .envs(self.ssh_command())
            .stdin(Stdio::null())
            .output()
            .map_err(|error| InstallError::io("cannot run git", error))?;
        if output.status.success() {
            return Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned());
        }

        // Over HTTP, the name of the user may be a token too.
        let mut said = String::from_utf8_lossy(&output.stderr)
            .trim()
            .replace('\n', "; ");
        let user =
            Some(self.url.username()).filter(|it| !it.is_empty() && self.url.scheme() != "ssh");
        if let Some(secret) = self.url.password().or(user) {
            said = said.replace(secret, "(sensitive)");
        }
        if let Some(query) = self.url.query().filter(|it| !it.is_empty()) {
            said = said.replace(query, "(sensitive)");
        }
        Err(InstallError::Git {
            command: arguments[0].to_owned(),
            output: said,
        })
    }
}
