//! An estate whose plugin is the provider of the tests.

use super::judge::{Invariant, Run, Witness, assert_invariants};
use super::world::{PRAVO, World, platform, provider, text};
use serde_json::{Value, json};
use std::cell::{Cell, RefCell};
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::process::{Child, Command, Output, Stdio};
use std::time::{Duration, Instant};

/// Declares and configures the provider of the tests in a Terraform folder.
pub(crate) const PROVIDER_BLOCKS: &str = r#"
terraform {
  required_providers {
    test = { source = "acme/test" }
  }
}
provider "test" {
  endpoint = "here"
  token    = "t"
}
"#;

const HEAD: &str = "package main\n\nimport \"pravo.dev/providers/acme/test\"\n\
                    import \"pravo.dev/pravo\"\n#Output: pravo.#Output\n\n\
                    $test: test.#Provider & {endpoint: \"here\", token: \"t\"}\n";

/// An estate whose plugin is the provider of the tests.
pub(crate) struct Estate {
    pub(crate) world: World,
    protocol: &'static str,
    /// What the provider does differently.
    pub(crate) rules: Value,
    /// The person who runs the commands, whose identity is in `people/NAME`.
    who: Cell<&'static str>,
    witness: RefCell<Witness>,
    waived: RefCell<Vec<Invariant>>,
    /// The number of commands that the judge has not seen end. Those may still be running.
    unwatched: Cell<usize>,
}

impl Estate {
    /// A plugin that is run as it lies there, with whatever version.
    pub(crate) fn new(protocol: &'static str, resources: &str) -> Self {
        let estate = Self::with(protocol, "dev_overrides { \"acme/test\" = \"plugins\" }");
        let link = estate.world.dir.join("plugins/terraform-provider-test");
        std::os::unix::fs::symlink(provider(), link).unwrap();
        estate.begun(resources)
    }

    /// A plugin with a version, which the lock file names.
    pub(crate) fn installed(resources: &str) -> Self {
        Self::with_mirror().begun(resources)
    }

    /// Like [`Self::installed`], without a root.
    pub(crate) fn with_mirror() -> Self {
        let estate = Self::with("6", "filesystem_mirror { path = \"plugins\" }");
        estate.release("1.0.0");
        estate
    }

    /// Adds a version of the plugin to the mirror.
    pub(crate) fn release(&self, version: &str) {
        let directory = format!("plugins/registry.opentofu.org/acme/test/{version}");
        let path = format!("{directory}/{}/terraform-provider-test", platform());
        let program = format!("#!/bin/sh\nexec '{}'\n", provider().display());
        self.world.write(&path, program);
        let path = self.world.dir.join(path);
        fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
    }

    fn with(protocol: &'static str, config: &str) -> Self {
        let world = World::new("estate");
        world.write("rc", format!("provider_installation {{\n  {config}\n}}\n"));
        fs::create_dir(world.dir.join("plugins")).unwrap();
        fs::create_dir(world.dir.join("tmp")).unwrap();
        Self {
            world,
            protocol,
            rules: json!([]),
            who: Cell::new("ada"),
            witness: RefCell::default(),
            waived: RefCell::default(),
            unwatched: Cell::new(0),
        }
    }

    fn begun(self, resources: &str) -> Self {
        self.declare(resources);
        self.ok(&["init"]);
        self.forget();
        self
    }

    /// Removes the specification in CUE with its lock file, to make room for a Terraform folder.
    pub(crate) fn remove_specification(&self) {
        fs::remove_file(self.world.dir.join("main.cue")).unwrap();

        let lock_file = self.world.dir.join("pravo.lock.hcl");
        if lock_file.exists() {
            fs::remove_file(lock_file).unwrap();
        }
    }

    pub(crate) fn declare(&self, resources: &str) {
        self.declare_in(".", resources);
    }

    pub(crate) fn declare_in(&self, dir: &str, resources: &str) {
        self.world
            .write(&format!("{dir}/main.cue"), format!("{HEAD}\n{resources}\n"));
    }

    /// Lets another person run the commands from now on.
    pub(crate) fn by(&self, who: &'static str) -> &Self {
        self.who.set(who);
        self
    }

    pub(crate) fn command(&self, words: &[&str]) -> Command {
        self.command_of(PRAVO, words)
    }

    /// Like [`Self::command`], for another program that runs the same provider.
    pub(crate) fn command_of(&self, program: &str, words: &[&str]) -> Command {
        self.unwatched.update(|it| it + 1);
        let mut command = self.world.command(program);
        command
            .args(words)
            .env("TF_CLI_CONFIG_FILE", "rc")
            .env("PRAVO_CONFIG_DIR", format!("people/{}", self.who.get()))
            .env("TMPDIR", self.world.dir.join("tmp"))
            .env("TEST_PROTOCOL", self.protocol)
            .env("TEST_RULES", self.rules.to_string())
            .env("TEST_LOG", self.world.dir.join("log"));
        command
    }

    /// Lets a test break an invariant from now on. Say why where you call this.
    pub(crate) fn waive(&self, invariant: Invariant) {
        self.waived.borrow_mut().push(invariant);
    }

    #[track_caller]
    pub(crate) fn run(&self, words: &[&str]) -> Output {
        self.command(words).judged(self)
    }

    #[track_caller]
    fn run_and_judge(&self, command: &mut Command) -> Output {
        let (output, run) = self.watch(command);
        let waived = self.waived.borrow();
        assert_invariants(&run, &waived);

        let has_changed = run.has_succeeded() && run.has_used_state() && !run.calls.is_empty();
        // Under rules, the provider may never be satisfied, or may hold a call back.
        let may_recheck = self.rules == json!([]) && !waived.contains(&Invariant::Complete);
        if let Some(words) = run.line.recheck().filter(|_| has_changed && may_recheck) {
            let mut plan = self.command(&[]);
            let variables = command.get_envs();
            plan.envs(variables.filter_map(|(name, value)| Some((name, value?))));
            plan.args(words).env_remove("TEST_LOG");
            plan.current_dir(command.get_current_dir().unwrap());

            let (_, mut recheck) = self.watch(&mut plan);
            recheck.is_recheck = true;
            assert_invariants(&recheck, &waived);
        }
        output
    }

    fn watch(&self, command: &mut Command) -> (Output, Run) {
        let (output, mut run) = self.witness.borrow_mut().output(command);
        self.unwatched.update(|it| it.saturating_sub(1));
        if self.unwatched.get() > 0 {
            run.forget_surroundings();
        }
        (output, run)
    }

    /// Runs a command that must succeed, and gives what it prints.
    #[track_caller]
    pub(crate) fn ok(&self, words: &[&str]) -> String {
        let output = self.run(words);
        let (out, err) = (text(&output.stdout), text(&output.stderr));
        assert!(output.status.success(), "{words:?}: {out}{err}");
        out
    }

    #[track_caller]
    pub(crate) fn plan(&self) -> String {
        self.ok(&["plan"])
    }

    #[track_caller]
    pub(crate) fn apply(&self) {
        self.ok(&["apply", "-auto-approve"]);
    }

    /// Runs a command line that must end with this code, and gives all that it prints.
    #[track_caller]
    pub(crate) fn ends(&self, code: i32, line: &str) -> String {
        let output = self.run(&line.split(' ').collect::<Vec<_>>());
        let printed = text(&output.stdout) + &text(&output.stderr);
        assert_eq!(output.status.code(), Some(code), "{line}: {printed}");
        printed
    }

    /// Runs a command line that must succeed, and gives its document.
    #[track_caller]
    pub(crate) fn json(&self, line: &str) -> Value {
        let words: Vec<&str> = line.split(' ').chain(["--json"]).collect();
        serde_json::from_str(&self.ok(&words)).unwrap()
    }

    /// Starts a command line whose output is kept.
    pub(crate) fn start(&self, line: &str) -> Child {
        let mut command = self.command(&line.split(' ').collect::<Vec<_>>());
        command
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap()
    }

    /// The changes that the plugin was asked for since the last time, in order: `create a`.
    pub(crate) fn deeds(&self) -> Vec<String> {
        let deed = |call: &Value| match (
            call["prior"]["name"].as_str(),
            call["planned"]["name"].as_str(),
        ) {
            (None, name) => format!("create {}", name.unwrap()),
            (Some(name), None) => format!("delete {name}"),
            (Some(name), Some(_)) => format!("update {name}"),
        };
        let deeds = self.asked("apply").iter().map(deed).collect();
        self.forget();
        deeds
    }

    /// Applies, which must fail, and gives what it complains of.
    #[track_caller]
    pub(crate) fn fail(&self) -> String {
        let output = self.run(&["apply", "-auto-approve"]);
        assert!(!output.status.success(), "{}", text(&output.stdout));
        text(&output.stderr)
    }

    /// All requests since the last [`Self::forget`].
    pub(crate) fn log(&self) -> Vec<Value> {
        let log = self.log_text();
        let lines = log.lines().map(|line| serde_json::from_str(line).unwrap());
        lines.collect()
    }

    /// Returns the complete lines of the provider's log. The last line may be half written.
    fn log_text(&self) -> String {
        let mut log = fs::read_to_string(self.world.dir.join("log")).unwrap_or_default();
        log.truncate(log.rfind('\n').map_or(0, |end| end + 1));
        log
    }

    /// Those of a kind.
    pub(crate) fn asked(&self, call: &str) -> Vec<Value> {
        let mut log = self.log();
        log.retain(|line| line["call"] == call);
        log
    }

    /// Counts the calls of a kind. It does not parse the log, so it is cheap enough to poll.
    pub(crate) fn count_asked(&self, call: &str) -> usize {
        let field = format!(r#""call":"{call}""#);
        self.log_text().matches(&field).count()
    }

    /// Waits until a call of a kind has begun.
    pub(crate) fn wait_for(&self, call: &str) -> Value {
        let timeout = Instant::now() + Duration::from_secs(60);
        loop {
            if let Some(line) = self.asked(call).pop() {
                return line;
            }
            assert!(Instant::now() < timeout, "no {call} begins");
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    /// What is recorded of a resource.
    pub(crate) fn record(&self, name: &str) -> Option<Value> {
        let path = format!("pravo.state/resources/{name}.json");
        let bytes = fs::read(self.world.dir.join(path)).ok()?;
        Some(serde_json::from_slice(&bytes).unwrap())
    }

    pub(crate) fn forget(&self) {
        let _ = fs::remove_file(self.world.dir.join("log"));
    }
}

/// Lets the judge see a command from [`Estate::command`].
pub(crate) trait Judged {
    /// Runs the command to its end, and fails if it breaks an invariant.
    fn judged(&mut self, estate: &Estate) -> Output;
}

impl Judged for Command {
    #[track_caller]
    fn judged(&mut self, estate: &Estate) -> Output {
        estate.run_and_judge(self)
    }
}
