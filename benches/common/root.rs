//! A temporary root of pravo or OpenTofu, in which both use the same plugins.

use super::process::exists;
use super::together::succeeded;
use pravo_test_bucket::BUCKET;
use std::error::Error;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use tempfile::TempDir;

pub const PRAVO: &str = env!("CARGO_BIN_EXE_pravo");
pub const PEER: &str = "tofu";

/// The variable that names a file, to which the released plugins then log each call.
pub const CALLS_LOG: &str = "BENCH_CALLS_LOG";

/// Returns the directory of the released plugins, if they are to be used.
#[expect(
    clippy::disallowed_methods,
    reason = "a bench reads its own environment"
)]
pub fn released_plugins() -> Option<PathBuf> {
    std::path::absolute(std::env::var_os("PRAVO_BENCH_PLUGINS")?).ok()
}

/// Returns OpenTofu, if it is installed and has plugins.
pub fn peer() -> Option<&'static str> {
    (released_plugins().is_some() && exists(PEER)).then_some(PEER)
}

pub struct Root {
    program: String,
    /// The name of the file with the resources.
    file: &'static str,
    dir: TempDir,
}

impl Root {
    /// Writes and initialises a root. Its state is in the bucket of an endpoint, or else local.
    ///
    /// # Errors
    /// Fails if a file can't be written, or if `init` fails.
    pub fn new(program: &str, text: &str, endpoint: Option<&str>) -> Result<Self, Box<dyn Error>> {
        if program == PEER {
            return Self::with_backend(program, text, &endpoint.map(backend).unwrap_or_default());
        }

        let root = Self::empty(program, "main.cue")?;
        let settings = endpoint.map(settings).unwrap_or_default();
        fs::write(
            root.path("state.cue"),
            format!("package estate\n{settings}"),
        )?;
        root.write(text)?;
        root.run("init")?;
        Ok(root)
    }

    /// Like [`Root::new`], with a Terraform folder for either program.
    ///
    /// # Errors
    /// See [`Root::new`].
    pub fn folder(program: &str, text: &str, endpoint: &str) -> Result<Self, Box<dyn Error>> {
        Self::with_backend(program, text, &backend(endpoint))
    }

    /// Writes a Terraform folder, and does not initialise it.
    ///
    /// # Errors
    /// Fails if a file can't be written.
    pub fn of_files<'a>(
        program: &str,
        files: impl Iterator<Item = (&'a str, String)>,
    ) -> std::io::Result<Self> {
        let root = Self::empty(program, "main.tf")?;
        for (name, text) in files {
            let path = root.path(name);
            fs::create_dir_all(path.parent().unwrap_or(&path))?;
            fs::write(path, text)?;
        }
        Ok(root)
    }

    fn with_backend(program: &str, text: &str, backend: &str) -> Result<Self, Box<dyn Error>> {
        let root = Self::empty(program, "main.tf")?;
        fs::write(root.path("backend.tf"), backend)?;

        root.write(text)?;
        root.run("init")?;
        Ok(root)
    }

    fn empty(program: &str, file: &'static str) -> std::io::Result<Self> {
        let root = Self {
            program: program.to_owned(),
            file,
            dir: tempfile::tempdir()?,
        };
        fs::write(root.path("cli.tfrc"), cli_config()?)?;
        Ok(root)
    }

    /// Commits the resources, in a repository that it makes if there is none.
    ///
    /// # Errors
    /// Fails if git does.
    pub fn commit(&self) -> Result<(), Box<dyn Error>> {
        let script = "git init -q; git add *.tf
            git -c user.name=bench -c user.email=bench@example.com commit -qm edit";
        let mut shell = Command::new("sh");
        shell.args(["-ec", script]).current_dir(self.dir.path());
        Ok(succeeded(&shell.output()?)?)
    }

    /// Returns a copy in another directory.
    ///
    /// # Errors
    /// Fails if it can't be written.
    pub fn copy(&self) -> Result<Self, Box<dyn Error>> {
        let copy = Self::empty(&self.program, self.file)?;
        let mut command = Command::new("cp");
        command.arg("-a").arg(self.path(".")).arg(copy.dir.path());
        succeeded(&command.output()?)?;
        Ok(copy)
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    /// Replaces the resources.
    ///
    /// # Errors
    /// Fails if the file can't be written.
    pub fn write(&self, text: &str) -> std::io::Result<()> {
        fs::write(self.path(self.file), text)
    }

    pub fn command(&self, words: &str) -> Command {
        self.with_words(Command::new(&self.program), words)
    }

    /// Returns a command that is killed after some seconds, and then exits with 137.
    pub fn command_within(&self, seconds: u32, words: &str) -> Command {
        let mut command = Command::new("timeout");
        command.args([
            "--foreground",
            "-sKILL",
            &seconds.to_string(),
            &self.program,
        ]);
        self.with_words(command, words)
    }

    fn with_words(&self, mut command: Command, words: &str) -> Command {
        command.current_dir(self.dir.path()).args(words.split(' '));
        command.envs([
            ("TF_CLI_CONFIG_FILE", "cli.tfrc"),
            ("CHECKPOINT_DISABLE", "1"),
            ("PRAVO_CACHE_DIR", ".cache"),
            ("AWS_ACCESS_KEY_ID", "pravo-test"),
            ("AWS_SECRET_ACCESS_KEY", "pravo-test-secret"),
            ("AWS_EC2_METADATA_DISABLED", "true"),
        ]);
        command
    }

    /// Runs a command, and returns its output.
    ///
    /// # Errors
    /// Fails if the command does.
    pub fn run(&self, words: &str) -> Result<String, Box<dyn Error>> {
        let output = self.command(words).output()?;
        succeeded(&output)?;
        Ok(String::from_utf8(output.stdout)?)
    }
}

/// Returns a CLI configuration that installs the released plugins from a mirror. With
/// `dev_overrides`, pravo would take them for unfinished builds, and keep none of their schemas.
fn cli_config() -> std::io::Result<String> {
    let Some(plugins) = released_plugins() else {
        return Ok(String::new());
    };
    let mirror = Path::new(env!("CARGO_TARGET_TMPDIR")).join("mirror");
    let platform = pravo_provider::package::platform();

    for name in ["null", "time"] {
        // The files do not tell their versions, and no bench depends on them.
        let package = mirror.join(format!(
            "registry.opentofu.org/hashicorp/{name}/9.0.0/{platform}"
        ));
        let file = format!("terraform-provider-{name}");
        if plugins.join(&file).exists() && !package.join(&file).exists() {
            fs::create_dir_all(&package)?;
            fs::copy(plugins.join(&file), package.join("plugin"))?;
            fs::write(package.join(&file), launcher())?;
            fs::set_permissions(package.join(&file), fs::Permissions::from_mode(0o755))?;
        }
    }
    Ok(format!(
        "provider_installation {{\n filesystem_mirror {{ path = {mirror:?} }}\n}}\n"
    ))
}

/// Returns the script that starts a released plugin, and sends its log to [`CALLS_LOG`].
fn launcher() -> String {
    format!(
        r#"#!/bin/sh
[ -n "${CALLS_LOG}" ] || exec "${{0%/*}}/plugin"
TF_LOG_SDK_PROTO=trace TF_LOG_SDK_FRAMEWORK=off exec "${{0%/*}}/plugin" 2>> "${CALLS_LOG}"
"#
    )
}

/// Returns the line of CUE that keeps a state in the bucket of an endpoint.
pub fn settings(endpoint: &str) -> String {
    format!("$settings: state: {{bucket: {BUCKET:?}, endpoint: {endpoint:?}, path_style: true}}\n")
}

fn backend(endpoint: &str) -> String {
    format!(
        r#"terraform {{
  backend "s3" {{
    bucket                      = "{BUCKET}"
    key                         = "terraform.tfstate"
    region                      = "us-east-1"
    endpoints                   = {{ s3 = "{endpoint}" }}
    access_key                  = "pravo-test"
    secret_key                  = "pravo-test-secret"
    use_path_style              = true
    use_lockfile                = true
    skip_credentials_validation = true
    skip_metadata_api_check     = true
    skip_requesting_account_id  = true
    skip_s3_checksum            = true
  }}
}}
"#
    )
}
