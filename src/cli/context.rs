//! The context of a command: its flags, its screen and its project.

use crate::args::{Command, GlobalFlags};
use crate::exit::Failure;
use crate::interrupt::Interrupts;
use pravo_render::Spelling;

use crate::compat_mode::CompatMode;
use crate::report::Reporter;
use crate::system;
use crate::ui::Ui;
use pravo_engine::{
    Address, CancelToken, Diagnostic, Error, Event, Listener, LogMask, Project, ProjectOptions,
};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

/// The interval at which a terminal shows that silent work is still running.
const BUSY_INTERVAL: Duration = Duration::from_secs(3);

/// The pause between two attempts of an edit whose records are locked.
const LOCK_PAUSE: Duration = Duration::from_secs(1);

/// The context of one command.
pub(crate) struct Context {
    /// The flags of every command.
    pub(crate) global: GlobalFlags,
    pub(crate) ui: Ui,
    pub(crate) reporter: Arc<dyn Reporter>,
    pub(crate) project: Project,
    /// The first Ctrl-C cancels it.
    pub(crate) cancel: CancelToken,
    pub(crate) interrupts: Arc<Interrupts>,
    spelling: OnceLock<Spelling>,
}

impl Context {
    /// Opens the project, and connects its events to the screen.
    pub(crate) fn enter(
        global: GlobalFlags,
        command: &Command,
        recorded: String,
        ui: Ui,
        reporter: Arc<dyn Reporter>,
        log_mask: Option<LogMask>,
    ) -> Result<Self, Failure> {
        let cancel = CancelToken::default();
        let interrupts = Interrupts::new(ui, Arc::clone(&reporter), cancel.clone());

        let mut options = ProjectOptions::default();
        options.listener = Some(listener(Arc::clone(&interrupts), Arc::clone(&reporter)));
        options.is_terraform = (!command.outlasts_inputs()).then_some(global.is_terraform);
        options.environment = system::variables();
        options.has_targets = global.folder.has_targets;
        options.tags = global.tags.clone();
        options.inject_vars = global.inject_vars;
        options.allow_local_exec = global.allow_local_exec;
        options.variables = global.folder.variables.clone();
        options.workspace = global.folder.workspace.clone();
        options.state_file = global.folder.state_file.clone();
        options.shares_lock_file = global.compat_mode == CompatMode::OpenTofu;
        options.actor = global.actor.clone();
        options.reason = global.reason.clone();
        options.command = recorded;
        options.suggests_flags = true;
        options.parallelism = usize::try_from(global.parallelism).unwrap_or(usize::MAX);
        options.provider_host = Some(system::program()?);
        options.providers_may_prompt = system::holds_terminal();
        options.busy_interval =
            (!ui.quiet && system::stderr_is_terminal()).then_some(BUSY_INTERVAL);
        options.log_mask = log_mask;
        let mut project = Project::open(&global.root, options)?;
        if !command.outlasts_inputs() {
            project = project.for_one_command();
        }

        // The project does not need this. The AWS SDK and credential helpers do: with `-C`, their
        // relative paths start from the root.
        std::env::set_current_dir(project.root())
            .map_err(|error| format!("cannot run in {}: {error}", global.root.display()))?;
        Ok(Self {
            global,
            ui,
            spelling: OnceLock::new(),
            project,
            cancel,
            interrupts,
            reporter,
        })
    }

    /// Returns the spelling of addresses in the language of the root.
    pub(crate) fn spelling(&self) -> &Spelling {
        self.spelling.get_or_init(|| self.project.spelling())
    }

    /// Spells an address whose record is not at hand.
    pub(crate) fn spell(&self, address: &Address) -> String {
        self.spelling().of(address)
    }

    /// Returns the address of a record, spelt as in the language of the root.
    pub(crate) fn address_of(&self, record: &pravo_engine::state::RecordedResource) -> String {
        if self.global.is_terraform {
            record.terraform_address()
        } else {
            record.address().to_string()
        }
    }

    /// Runs an edit of records, and tries again for as long as `-lock-timeout` allows.
    pub(crate) fn waiting_for_locks<T>(
        &self,
        mut edit: impl FnMut() -> Result<T, Error>,
    ) -> Result<T, Error> {
        let started = Instant::now();
        loop {
            match edit() {
                Err(Error::Locked(_)) if started.elapsed() < self.global.folder.lock_timeout => {
                    std::thread::sleep(LOCK_PAUSE);
                }
                result => return result,
            }
        }
    }

    /// Prints a result: as text, or as a document where JSON is wanted.
    pub(crate) fn report(&self, text: &str, document: &serde_json::Value) {
        self.reporter.result(text, document);
    }

    /// Prints a warning.
    pub(crate) fn warn(&self, text: &str) {
        self.reporter.diagnostic(&Diagnostic::warning(text));
    }

    /// Warns of errors that do not end the command.
    pub(crate) fn report_broken(&self, summary: &str, reasons: &[Diagnostic]) {
        self.reporter
            .diagnostic(&Diagnostic::warning(summary).with_causes(reasons));
    }
}

fn listener(interrupts: Arc<Interrupts>, reporter: Arc<dyn Reporter>) -> Listener {
    Arc::new(move |event: &Event| {
        interrupts.follow("", event);
        reporter.event(event);
    })
}
