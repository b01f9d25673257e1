//! Runs pravo or a peer in a temporary folder, without a network.

use crate::world::{PRAVO, World, text};
use serde_json::{Map, Value};
use socket2::{Domain, Socket, Type};
use std::fs;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::sync::LazyLock;

/// A port that is ours and does not listen. It is the proxy and the endpoint of every provider.
static CLOSED_PORT: LazyLock<Socket> = LazyLock::new(|| {
    let socket = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
    socket
        .bind(&SocketAddrV4::new(Ipv4Addr::LOCALHOST, 0).into())
        .unwrap();
    socket
});

/// The name of OpenTofu 1.13 on the path. No package has it yet, so no check runs it.
pub(crate) const NEWER_OPENTOFU: &str = "tofu1.13";

/// Returns false for the cases of a peer that is optional and missing. They keep their answers.
pub(crate) fn can_record_with(peer: &str) -> bool {
    peer != NEWER_OPENTOFU || Command::new(peer).arg("version").output().is_ok()
}

/// A program and its folder. Caches and plan files lie beside the folder.
pub(crate) struct Program {
    pub(crate) executable: String,
    pub(crate) environment: Vec<(String, String)>,
    pub(crate) world: World,
    /// The CLI configuration that names a mirror of released providers.
    mirror: Option<String>,
}

/// The exit code and the output of a command that did not crash.
pub(crate) struct Outcome {
    pub(crate) code: i32,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

impl Program {
    pub(crate) fn new(executable: &str, needs_mirror: bool) -> Self {
        let mirror = needs_mirror.then(|| {
            std::env::var("TF_CLI_CONFIG_FILE").expect("run this test through .ci/conformance")
        });
        let program = Self {
            executable: executable.to_owned(),
            environment: Vec::new(),
            world: World::new("conformance"),
            mirror,
        };

        fs::create_dir(program.folder()).unwrap();
        program
    }

    pub(crate) fn is_pravo(&self) -> bool {
        self.executable == PRAVO
    }

    pub(crate) fn folder(&self) -> PathBuf {
        self.world.dir.join("root")
    }

    pub(crate) fn write(&self, path: &str, content: impl AsRef<[u8]>) {
        self.world.write(&format!("root/{path}"), content);
    }

    pub(crate) fn command(&self, words: &str, flags: &[String]) -> Command {
        let address = CLOSED_PORT.local_addr().unwrap();
        let closed = format!("http://{}", address.as_socket().unwrap());

        let mut command = self.world.command(&self.executable);
        command
            .args(words.split(' '))
            .args(flags)
            .current_dir(self.folder())
            .envs(["NO_COLOR", "CHECKPOINT_DISABLE", "PRAVO_ALLOW_LOCAL_EXEC"].map(|it| (it, "1")))
            .envs(["HTTP_PROXY", "HTTPS_PROXY", "AWS_ENDPOINT_URL"].map(|it| (it, &closed)))
            .envs([
                ("TZ", "UTC"),
                ("AWS_REGION", "us-east-1"),
                ("AWS_MAX_ATTEMPTS", "1"),
            ])
            .envs(self.mirror.iter().map(|it| ("TF_CLI_CONFIG_FILE", it)))
            .envs(self.environment.clone());
        command
    }

    pub(crate) fn run(&self, words: &str, flags: &[String]) -> Outcome {
        Outcome::of(&self.command(words, flags).output().unwrap())
    }

    /// Runs a command that must succeed, and returns its standard output.
    #[track_caller]
    pub(crate) fn succeed(&self, words: &str, flags: &[String]) -> String {
        let outcome = self.run(words, flags);
        assert_eq!(outcome.code, 0, "{words}:\n{}", outcome.printed());
        outcome.stdout
    }

    #[track_caller]
    pub(crate) fn json(&self, words: &str) -> Value {
        serde_json::from_str(&self.succeed(words, &[])).unwrap()
    }

    /// Returns true if the next plan is empty. pravo also plans without its caches.
    pub(crate) fn has_no_changes(&self, flags: &[String]) -> bool {
        let is_empty = |words| {
            let outcome = self.run(words, flags);
            assert!(matches!(outcome.code, 0 | 2), "{}", outcome.printed());
            outcome.code == 0
        };

        is_empty("plan -input=false -detailed-exitcode")
            && (!self.is_pravo()
                || is_empty("plan -detailed-exitcode -full -refresh=all -read-only"))
    }

    /// Returns the text of each file below `out`, which is where the cases write.
    pub(crate) fn written_files(&self) -> Value {
        let mut found = Map::new();
        self.read_tree(Path::new("out"), &mut found);
        found.sort_keys();
        found.into()
    }

    fn read_tree(&self, name: &Path, found: &mut Map<String, Value>) {
        let path = self.folder().join(name);
        if path.is_dir() {
            for entry in fs::read_dir(path).unwrap() {
                self.read_tree(&name.join(entry.unwrap().file_name()), found);
            }
        } else if path.exists() {
            found.insert(
                name.display().to_string(),
                fs::read_to_string(path).unwrap().into(),
            );
        }
    }
}

impl Outcome {
    /// Fails for a crash, so that it never counts as an expected error.
    pub(crate) fn of(output: &Output) -> Self {
        let outcome = Self {
            code: output.status.code().expect("a signal ended the command"),
            stdout: text(&output.stdout),
            stderr: text(&output.stderr),
        };

        let is_orderly =
            matches!(outcome.code, 0 | 1 | 2 | 6) && !outcome.stderr.contains("panicked at");
        assert!(is_orderly, "{}:\n{}", output.status, outcome.printed());
        outcome
    }

    pub(crate) fn printed(&self) -> String {
        format!("{}{}", self.stdout, self.stderr)
    }

    /// Returns the first line of the first error.
    pub(crate) fn headline(&self) -> &str {
        let line = self.stderr.lines().find_map(|it| it.split_once("Error: "));
        line.map_or("error", |(_, headline)| headline)
    }
}
