//! Checks out a module with the `git` program, which has the user's credentials and settings.

use super::not_as_locked;
use super::source::take_parameter;
use std::ffi::OsString;
use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};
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
}

/// Puts the files of a commit into a new directory, and returns that commit. A branch stays at the
/// commit that is locked, and a tag has to be there still.
pub(super) fn check_out(
    url: &Url,
    locked: Option<&str>,
    directory: &Path,
    environment: &[(OsString, OsString)],
) -> Result<String, String> {
    let mut git = Git {
        url: url.clone(),
        directory,
        environment,
    };
    let name = take_parameter(&mut git.url, "ref").unwrap_or_else(|| "HEAD".to_owned());
    // The locked commit may lie further back than that.
    take_parameter(&mut git.url, "depth");
    if let Some((other, _)) = git.url.query_pairs().next() {
        return Err(format!("pravo does not support the parameter {other}"));
    }

    fs::create_dir(directory).map_err(|error| error.to_string())?;
    git.run(&[
        "clone",
        "--quiet",
        "--no-checkout",
        "--",
        git.url.as_str(),
        ".",
    ])?;

    let commit = match (git.commit_of(&format!("refs/tags/{name}")), locked) {
        (Some(tagged), Some(locked)) if tagged != locked => {
            return Err(not_as_locked(&format!(
                "the tag {name} has moved away from the commit"
            )));
        }
        (Some(tagged), _) => tagged,
        (None, Some(locked)) => git
            .commit_of(locked)
            .ok_or_else(|| not_as_locked("the repository no longer has the commit"))?,
        (None, None) => git
            .commit_of(&format!("refs/remotes/origin/{name}"))
            .or_else(|| git.commit_of(&name))
            .ok_or_else(|| format!("the repository has no ref {name:?}"))?,
    };

    git.run(&["checkout", "--quiet", "--detach", &commit])?;
    if directory.join(".gitmodules").exists() {
        git.run(&["submodule", "--quiet", "update", "--init", "--recursive"])?;
    }
    fs::remove_dir_all(directory.join(".git")).map_err(|error| error.to_string())?;
    Ok(commit)
}

impl Git<'_> {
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
    fn run(&self, arguments: &[&str]) -> Result<String, String> {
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
            .stdin(Stdio::null())
            .output()
            .map_err(|error| format!("cannot run git: {error}"))?;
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
        Err(format!("git {} failed: {said}", arguments[0]))
    }
}
