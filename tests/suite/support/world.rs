//! A directory of its own for a test, and the program run in it.

use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

/// The program under test.
pub(crate) const PRAVO: &str = env!("CARGO_BIN_EXE_pravo");

/// The keys to the S3 servers that tests start.
pub(crate) const KEYS: (&str, &str) = ("pravo-test", "pravo-test-secret");

/// The key that `.ci/stores` gives the account on Azurite.
const AZURE_KEY: &str = "cHJhdm8tdGVzdC1zZWNyZXQ=";

/// The provider, which plain `cargo test` builds beside the program. A run of this suite alone does
/// not, and would test with an older one.
pub(crate) fn provider() -> PathBuf {
    let built = Path::new(PRAVO).with_file_name("examples/test-provider");
    let changed = |path: &Path| fs::metadata(path).and_then(|about| about.modified()).ok();
    let sources = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/provider");
    let sources = fs::read_dir(sources).unwrap();
    let newest = sources.filter_map(|entry| changed(&entry.unwrap().path()));
    assert!(
        changed(&built) >= newest.max(),
        "run `cargo build --example test-provider`, which builds {}",
        built.display()
    );
    built
}

/// An empty directory that goes when the test ends.
pub(crate) struct World {
    /// The directory.
    pub(crate) dir: PathBuf,
}

impl World {
    /// A new directory, named after the test.
    pub(crate) fn new(name: &str) -> Self {
        static COUNT: AtomicUsize = AtomicUsize::new(0);
        let count = COUNT.fetch_add(1, Ordering::Relaxed);
        let name = format!("pravo-{name}-{}-{count}", std::process::id());
        let dir = pravo_trials::scratch_directory().join(name);
        let _ = fs::remove_dir_all(&dir);
        fs::create_dir_all(&dir).unwrap();
        Self { dir }
    }

    /// Writes a file, with the directories above it.
    pub(crate) fn write(&self, path: &str, text: impl AsRef<[u8]>) {
        let path = self.dir.join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    /// The program, to be run in the directory without anything of the user's own.
    pub(crate) fn command(&self, program: &str) -> Command {
        let mut command = Command::new(program);
        let path = std::env::var("PATH").unwrap_or_default();
        let bin = Path::new(PRAVO).parent().unwrap();
        let helpers = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/bin");
        command
            .current_dir(&self.dir)
            .env_clear()
            .env("PATH", format!("{}:{helpers}:{path}", bin.display()))
            .env("HOME", &self.dir)
            .env("USER", "tester")
            .env("LANG", "C.UTF-8")
            // No test asks a server that is not its own.
            .env("PRAVO_OFFLINE", "1")
            .env("AWS_EC2_METADATA_DISABLED", "true")
            .env("AWS_ACCESS_KEY_ID", KEYS.0)
            .env("AWS_SECRET_ACCESS_KEY", KEYS.1)
            .env("ARM_ACCESS_KEY", AZURE_KEY)
            .stdin(Stdio::null());
        command
    }

    /// Runs a shell script, which must succeed.
    #[track_caller]
    pub(crate) fn shell(&self, script: &str) {
        let output = self.command("sh").args(["-ec", script]).output().unwrap();
        assert!(output.status.success(), "{script}\n{output:?}");
    }

    /// Runs a shell command on a terminal without colours, and returns what it prints.
    pub(crate) fn on_terminal(&self, line: &str) -> String {
        let (mut near, far) = terminal();
        let mut child = self
            .command("sh")
            .args(["-c", line])
            .env("NO_COLOR", "1")
            .stdout(far.try_clone().unwrap())
            .stderr(far)
            .spawn()
            .unwrap();

        // The end of a terminal's output is an error.
        let mut printed = Vec::new();
        let _ = std::io::Read::read_to_end(&mut near, &mut printed);
        child.wait().unwrap();
        text(&printed).replace("\r\n", "\n")
    }

    /// Runs pravo with these words.
    pub(crate) fn pravo(&self, words: &[&str]) -> Output {
        self.command(PRAVO).args(words).output().unwrap()
    }

    /// Runs pravo with these words, which must succeed, and gives what it printed.
    #[track_caller]
    pub(crate) fn ok(&self, words: &[&str]) -> String {
        let output = self.pravo(words);
        let (out, err) = (text(&output.stdout), text(&output.stderr));
        assert!(output.status.success(), "pravo {words:?}\n{out}{err}");
        out
    }

    /// The files below a directory that hold a text.
    pub(crate) fn holding(&self, directory: &str, wanted: &str) -> Vec<String> {
        let found = self
            .command("grep")
            .args(["-rlF", "--", wanted, directory])
            .output()
            .unwrap();
        assert_ne!(found.status.code(), Some(2), "{}", text(&found.stderr));
        text(&found.stdout).lines().map(str::to_owned).collect()
    }

    /// The text of a file.
    pub(crate) fn read(&self, path: &str) -> String {
        fs::read_to_string(self.dir.join(path)).unwrap()
    }

    /// Changes a file of JSON.
    pub(crate) fn alter(&self, path: &str, change: impl FnOnce(&mut serde_json::Value)) {
        let mut value = serde_json::from_str(&self.read(path)).unwrap();
        change(&mut value);
        self.write(path, value.to_string());
    }

    /// The processes that run in the directory.
    pub(crate) fn processes(&self) -> Vec<String> {
        let Ok(entries) = fs::read_dir("/proc") else {
            return Vec::new();
        };
        let is_here = |entry: &fs::DirEntry| {
            fs::read_link(entry.path().join("cwd")).is_ok_and(|cwd| cwd == self.dir)
        };
        let command = |entry: fs::DirEntry| {
            let command = fs::read(entry.path().join("cmdline")).unwrap_or_default();
            text(&command).replace('\0', " ")
        };
        let entries = entries.filter_map(Result::ok).filter(is_here);
        entries.map(command).collect()
    }

    /// Waits until no process runs in the directory any more.
    #[track_caller]
    pub(crate) fn wait_for_silence(&self) {
        let until = Instant::now() + Duration::from_secs(5);
        loop {
            let left = self.processes();
            if left.is_empty() {
                return;
            }
            assert!(Instant::now() < until, "still alive after 5 s: {left:?}");
            std::thread::sleep(Duration::from_millis(20));
        }
    }
}

impl Drop for World {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.dir);
    }
}

/// A new terminal: the end of a person, and that of a program.
pub(crate) fn terminal() -> (File, File) {
    let near = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY).unwrap();
    grantpt(&near).unwrap();
    unlockpt(&near).unwrap();
    let name = ptsname(&near, Vec::new()).unwrap();
    let name = name.to_str().unwrap();
    let far = File::options().read(true).write(true).open(name).unwrap();
    (File::from(near), far)
}

/// Bytes as text.
pub(crate) fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// A small generator: tests need spread, not secrecy.
pub(crate) struct Dice(pub(crate) u64);

impl Dice {
    /// A number below a limit; 0 is taken for 1.
    pub(crate) fn below(&mut self, limit: u64) -> u64 {
        self.0 = self
            .0
            .wrapping_mul(6364136223846793005)
            .wrapping_add(1442695040888963407);
        (self.0 >> 33) % limit.max(1)
    }

    /// A place among so many.
    pub(crate) fn index(&mut self, count: usize) -> usize {
        self.below(count as u64) as usize
    }
}

/// Fails unless the output of a command contains a text.
#[track_caller]
pub(crate) fn has(printed: &str, wanted: &str) {
    assert!(printed.contains(wanted), "no {wanted:?} in:\n{printed}");
}

/// Lets commands hear a hang-up also when the tests run under `nohup`: children inherit a signal
/// that is ignored, but not one that has a handler.
pub(crate) fn pass_on_hangups() {
    signal_hook::flag::register(signal_hook::consts::SIGHUP, std::sync::Arc::default()).unwrap();
}

#[track_caller]
pub(crate) fn wait_until(mut holds: impl FnMut() -> bool) {
    let timeout = Instant::now() + Duration::from_secs(60);
    while !holds() {
        assert!(Instant::now() < timeout, "it does not happen");
        std::thread::sleep(Duration::from_millis(10));
    }
}

/// The kind of this machine, as packages name it.
pub(crate) fn platform() -> String {
    let system = std::env::consts::OS.replace("macos", "darwin");
    let machine = std::env::consts::ARCH.replace("x86_64", "amd64");
    format!("{system}_{}", machine.replace("aarch64", "arm64"))
}

/// Returns the seeds that `PRAVO_SEEDS=FIRST-LAST` chooses for a random test.
pub(crate) fn chosen_seeds() -> Option<std::ops::RangeInclusive<u64>> {
    let range = std::env::var("PRAVO_SEEDS").ok()?;
    let (first, last) = range.split_once('-').unwrap_or((&range, &range));
    Some(first.parse().unwrap()..=last.parse().unwrap())
}
