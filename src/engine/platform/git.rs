//! Runs git in a root, and finds its commit.

mod base;
mod batch;
mod cache;
mod history;
mod range;
mod snapshot;

pub(crate) use base::{MergeBase, MergeBases};
pub(crate) use cache::GitCache;
pub(crate) use history::History;
pub(crate) use range::{Edit, EditKind, Range, Step};
pub(crate) use snapshot::{Snapshot, Snapshots};

use super::Platform;
use pravo_model::InputFiles;
use pravo_model::Time;
use pravo_model::transaction::Commit;
use rustix::fs::{Access, access};
use std::ffi::OsString;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::sync::Arc;
use std::{fmt, fs};

/// The endings of the files whose edits show in the evaluation.
const SOURCES: [&str; 8] = [
    pravo_spec::terraform::SETTINGS_FILE,
    ".cue",
    ".tf",
    ".tf.json",
    ".tofu",
    ".tofu.json",
    ".tfvars",
    ".tfvars.json",
];

/// The directory of a unit in which Terragrunt puts a root together.
const TOOL_CACHE: &str = ".terragrunt-cache";

/// The file that it leaves at the top of what it has downloaded, wherever that is.
const TOOL_MARK: &str = ".terragrunt-source-version";

/// The program git, in a directory.
#[derive(Clone)]
pub(crate) struct Git {
    /// With a full path the system starts it without a copy of this process, which is quicker.
    program: PathBuf,
    directory: PathBuf,
    variables: Vec<(OsString, OsString)>,
    cache: Arc<GitCache>,
    /// The input files of the command, which a snapshot shares with the checkout.
    files: InputFiles,
    fetches_files: bool,
}

impl Git {
    pub(crate) fn new(root: &Path, platform: &Platform, files: &InputFiles) -> Self {
        let search = platform.variable("PATH").unwrap_or_default();
        let mut programs = std::env::split_paths(&search).map(|it| it.join("git"));
        let is_program =
            |it: &PathBuf| it.is_absolute() && it.is_file() && access(it, Access::EXEC_OK).is_ok();
        Self {
            program: programs.find(is_program).unwrap_or_else(|| "git".into()),
            directory: home_of(root).to_owned(),
            variables: variables_for(root, platform),
            cache: Arc::clone(&platform.git_cache),
            files: files.clone(),
            fetches_files: false,
        }
    }

    /// Returns git at the top directory of the checkout.
    ///
    /// # Errors
    /// Returns git's complaint.
    pub(crate) fn at_top(&self) -> Result<Self, String> {
        let prefix = self.text(&["rev-parse", "--show-prefix"])?;
        let depth = Path::new(prefix.trim_end_matches('\n'))
            .components()
            .count();
        let top = self.directory.ancestors().nth(depth);
        Ok(Self {
            directory: top.unwrap_or(&self.directory).to_owned(),
            ..self.clone()
        })
    }

    /// Returns the name of the branch that is checked out, if there is one.
    pub(crate) fn current_branch(&self) -> Option<String> {
        let text = self.text(&["symbolic-ref", "--quiet", "HEAD"]).ok()?;
        Some(text.trim_end().strip_prefix("refs/heads/")?.to_owned())
    }

    /// Returns true if git ignores a file. Outside of a checkout it ignores none.
    pub(crate) fn ignores(&self, path: &Path) -> bool {
        let path = path.to_string_lossy();
        self.text(&["check-ignore", "--quiet", "--", &path]).is_ok()
    }

    /// Returns true if a branch has a text in a file, and no commit of this checkout has had it.
    pub(crate) fn gains_text(&self, path: &Path, text: &str) -> bool {
        let path = path.to_string_lossy();
        let log = [
            "log",
            "--follow",
            "--full-history",
            "-m",
            "--patch",
            "--text",
            "--",
            &path,
        ];
        let is_unknown_here =
            || self.is_shallow() == Ok(false) && self.text(&log).is_ok_and(|it| !it.contains(text));

        let tips = [
            "for-each-ref",
            "--format=%(objectname)",
            "refs/heads",
            "refs/remotes",
        ];
        let tips = self.text(&tips).unwrap_or_default();
        let mut search = vec!["grep", "--quiet", "--fixed-strings", "-e", text];
        search.extend(tips.lines().chain(["--", &path]));
        !tips.is_empty() && self.text(&search).is_ok() && is_unknown_here()
    }

    /// Returns git with the right to fetch the files that a partial clone lacks. It has no such
    /// right otherwise, since it would also ask the server for each commit that it does not know.
    fn fetching_files(&self) -> Self {
        Self {
            fetches_files: true,
            ..self.clone()
        }
    }

    /// Returns true if the clone lacks older commits.
    ///
    /// # Errors
    /// Returns git's complaint.
    pub(crate) fn is_shallow(&self) -> Result<bool, String> {
        Ok(self.text(&["rev-parse", "--is-shallow-repository"])?.trim() == "true")
    }

    /// Returns a command that changes neither the files nor the references of the repository.
    fn command(&self) -> Command {
        let mut command = Command::new(&self.program);
        command
            .arg("--no-optional-locks")
            .current_dir(&self.directory)
            .env_clear()
            .envs(self.variables.iter().cloned())
            .stdin(Stdio::null());
        if self.fetches_files {
            command.env("GIT_TERMINAL_PROMPT", "0");
        } else {
            command.env("GIT_NO_LAZY_FETCH", "1");
        }
        command
    }

    /// Runs git with a text as its input.
    fn run(&self, arguments: &[&str], input: &str) -> io::Result<Output> {
        if input.is_empty() {
            return self.command().args(arguments).output();
        }

        let mut child = self
            .command()
            .args(arguments)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()?;

        // git may answer before it has read all. If it ends early, its status says so.
        let mut pipe = child.stdin.take().expect("the input is piped");
        std::thread::scope(|scope| {
            scope.spawn(move || pipe.write_all(input.as_bytes()));
            child.wait_with_output()
        })
    }

    /// Returns what git prints, or a sentence with its complaint.
    fn text(&self, arguments: &[&str]) -> Result<String, String> {
        self.text_for(arguments, "")
    }

    /// Like [`Git::text`], with an input.
    fn text_for(&self, arguments: &[&str], input: &str) -> Result<String, String> {
        Ok(String::from_utf8_lossy(&self.bytes_for(arguments, input)?).into_owned())
    }

    fn bytes_for(&self, arguments: &[&str], input: &str) -> Result<Vec<u8>, String> {
        let output = self.run(arguments, input);
        let output = output.map_err(|error| format!("git can't be run: {error}"))?;
        if !output.status.success() {
            let complaint = String::from_utf8_lossy(&output.stderr);
            return Err(format!(
                "git says: {}",
                complaint.lines().next().unwrap_or_default()
            ));
        }
        Ok(output.stdout)
    }

    fn hash(&self, arguments: &[&str]) -> Option<String> {
        let text = self.text(arguments).ok()?;
        is_hash(text.trim()).then(|| text.trim().to_owned())
    }

    /// Returns the entries of a list that git prints with `-z`.
    fn names(&self, arguments: &[&str]) -> Result<Vec<String>, String> {
        let text = self.text(arguments)?;
        Ok(text.split_terminator('\0').map(str::to_owned).collect())
    }

    /// Returns the files that differ between two commits, or between one and the checkout.
    fn changed_files(&self, commits: &[&str]) -> Result<Vec<String>, String> {
        let diff = [
            "diff",
            "--name-only",
            "--no-renames",
            "--ignore-submodules=untracked",
            "-z",
        ];
        self.fetching_files()
            .names(&[&diff, commits, &["--"]].concat())
    }
}

/// Returns the environment of git. A hook gets variables whose paths start from where the command
/// was started, while git runs in the root. With only `GIT_DIR`, it would take that for the top.
fn variables_for(root: &Path, platform: &Platform) -> Vec<(OsString, OsString)> {
    let mut variables = platform.public_variables();
    for name in ["GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE"] {
        let path = platform.variable(name).map(|it| platform.start.join(it));
        variables.extend(path.map(|it| (name.into(), it.into())));
    }
    if platform.variable("GIT_DIR").is_some() && platform.variable("GIT_WORK_TREE").is_none() {
        let top = checkout_of(root).unwrap_or(&platform.start);
        variables.push(("GIT_WORK_TREE".into(), top.into()));
    }
    variables
}

/// Leaves out the environment, which may hold secrets.
impl fmt::Debug for Git {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Git").field(&self.directory).finish()
    }
}

/// Adds some paths to the `.gitignore` of their directory, unless it has them.
pub(crate) fn ignore<'a>(directory: &Path, paths: impl Iterator<Item = &'a str>) -> io::Result<()> {
    let file = directory.join(".gitignore");
    let text = fs::read_to_string(&file).unwrap_or_default();
    let lines = paths.map(|path| format!("/{path}"));
    let new = lines.filter(|line| text.lines().all(|it| it != line));
    let new = String::from_iter(new.map(|line| format!("\n{line}\n")));
    if new.is_empty() {
        return Ok(());
    }

    let mut options = fs::OpenOptions::new();
    options
        .create(true)
        .append(true)
        .open(file)?
        .write_all(new.as_bytes())
}

/// Returns the directory that stands for a root in its checkout. That is the root itself, or the
/// unit around it if it lies in the cache of a tool, where a clone is only that of a module.
pub(crate) fn home_of(root: &Path) -> &Path {
    let is_cache =
        |directory: &&Path| directory.ends_with(TOOL_CACHE) || directory.join(TOOL_MARK).exists();
    let outermost = root.ancestors().filter(is_cache).last();
    outermost.and_then(Path::parent).unwrap_or(root)
}

/// Returns the top directory of the checkout that a root lies in.
pub(crate) fn checkout_of(root: &Path) -> Option<&Path> {
    home_of(root)
        .ancestors()
        .find(|directory| directory.join(".git").exists())
}

/// Returns true for a file in CUE or in Terraform's language.
pub(crate) fn is_source(path: &Path) -> bool {
    let name = path.to_string_lossy();
    SOURCES.iter().any(|ending| name.ends_with(ending))
}

/// Reads a time that git has given in seconds.
fn parse_time(seconds: &str) -> Option<Time> {
    Time::from_unix_ms(seconds.parse::<i64>().ok()?.checked_mul(1000)?)
}

fn is_hash(text: &str) -> bool {
    text.len() >= 40 && text.chars().all(|c| c.is_ascii_hexdigit())
}

/// Returns the commit that is checked out, or `None` outside of a repository and before its first
/// commit. Only an edit of the `tracked` files makes it dirty, so a state or a saved plan does not.
pub(crate) fn commit(root: &Path, tracked: &[&str], platform: &Platform) -> Option<Commit> {
    let repository = checkout_of(root)?.join(".git");
    let commit =
        ask_git(root, &repository, tracked, platform).or_else(|| read_head(&repository))?;
    is_hash(&commit.hash).then_some(commit)
}

fn ask_git(
    root: &Path,
    repository: &Path,
    tracked: &[&str],
    platform: &Platform,
) -> Option<Commit> {
    let output = Git::new(root, platform, &InputFiles::default())
        .command()
        .args(["status", "--porcelain=v2"])
        .args(["--branch", "--no-ahead-behind", "--untracked-files=all"])
        .arg("--")
        .args(tracked)
        .arg(format!(":(exclude){TOOL_CACHE}"))
        .output()
        .ok()?;
    if !output.status.success() {
        // git distrusts the owner of the checkout, so nobody can say that it is clean.
        let commit = read_head(repository)?;
        let dirty = true;
        return Some(Commit { dirty, ..commit });
    }
    parse_status(&String::from_utf8_lossy(&output.stdout))
}

fn parse_status(text: &str) -> Option<Commit> {
    let mut lines = text.lines();
    let hash = lines.find_map(|line| line.strip_prefix("# branch.oid "))?;
    Some(Commit {
        hash: hash.to_owned(),
        dirty: lines.any(|line| !line.starts_with('#')),
    })
}

/// Reads `HEAD` directly, for CI containers that have no git.
fn read_head(repository: &Path) -> Option<Commit> {
    let read = |name: &str| fs::read_to_string(repository.join(name)).ok();
    let head = read("HEAD")?;
    let hash = match head.trim().strip_prefix("ref: ") {
        None => head,
        Some(branch) => read(branch).or_else(|| {
            let packed = read("packed-refs")?;
            let mut refs = packed.lines().filter_map(|line| line.split_once(' '));
            Some(refs.find(|(_, name)| *name == branch)?.0.to_owned())
        })?,
    };
    Some(Commit {
        hash: hash.trim().to_owned(),
        dirty: false,
    })
}
