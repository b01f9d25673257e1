//! The context of a command: its flags, its screen and its project.

use crate::args::{Global, When};
use crate::exit::Failure;
use crate::interrupt::Interrupts;
use crate::printer::Printer;
use crate::render::named;
use crate::system;
use crate::ui::Ui;
use pravo_engine::{CancelToken, Diagnostic, Event, LogMask, Project, ProjectOptions};
use pravo_render::paint::Paint;
use pravo_render::text::pretty_json;
use std::sync::Arc;
use std::time::Duration;

/// The interval at which a terminal shows that silent work is still running.
const BUSY_INTERVAL: Duration = Duration::from_secs(3);

/// The context of one command.
pub(crate) struct Context {
    /// The flags of every command.
    pub(crate) global: Global,
    pub(crate) ui: Ui,
    pub(crate) project: Project,
    /// True if the root is a Terraform folder.
    pub(crate) is_terraform: bool,
    /// The first Ctrl-C cancels it.
    pub(crate) cancel: CancelToken,
    pub(crate) interrupts: Arc<Interrupts>,
    printer: Printer,
}

impl Context {
    /// Opens the project, and connects its events to the screen.
    pub(crate) fn enter(
        global: Global,
        recorded: String,
        ui: Ui,
        log_mask: Option<LogMask>,
    ) -> Result<Self, Failure> {
        named::remember(&global);
        let colour = |terminal: bool| match global.color {
            _ if global.no_color => false,
            When::Always => true,
            When::Never => false,
            When::Auto => terminal && system::variable("NO_COLOR").is_none(),
        };
        let ui = Ui {
            paint: Paint {
                on: colour(system::stdout_is_terminal()),
            },
            error_paint: Paint {
                on: colour(system::stderr_is_terminal()),
            },
            quotes_source: system::stderr_is_terminal() && system::variable("CI").is_none(),
            quiet: ui.quiet || global.quiet,
            verbose: global.verbose > 0,
            ..ui
        };
        let cancel = CancelToken::default();
        let (printer, interrupts) = (Printer::new(ui), Interrupts::new(ui, cancel.clone()));
        let listeners = (printer.clone(), Arc::clone(&interrupts));
        let mut options = ProjectOptions::default();
        options.listener = Some(Arc::new(move |event: &Event| {
            listeners.1.follow(event);
            listeners.0.show(event);
        }));
        options.environment = system::variables();
        options.tags = global.tags.clone();
        options.inject_vars = global.inject_vars;
        options.allow_local_exec = global.allow_local_exec;
        options.variables = global.folder.variables.clone();
        options.workspace = global.folder.workspace.clone();
        options.actor = global.actor.clone();
        options.reason = global.reason.clone();
        options.command = recorded;
        options.parallelism = usize::try_from(global.parallelism).unwrap_or(usize::MAX);
        options.provider_host = Some(system::program()?);
        options.providers_may_prompt = system::holds_terminal();
        options.busy_interval =
            (!ui.quiet && system::stderr_is_terminal()).then_some(BUSY_INTERVAL);
        options.log_mask = log_mask;
        let project = Project::open(&global.root, options)?;
        // The project does not need this. The AWS SDK and credential helpers do: with `-C`, their
        // relative paths start from the root.
        std::env::set_current_dir(project.root())
            .map_err(|error| format!("cannot run in {}: {error}", global.root.display()))?;
        Ok(Self {
            is_terraform: project.is_terraform(),
            global,
            ui,
            project,
            cancel,
            interrupts,
            printer,
        })
    }

    /// Ends the lines of progress with an empty one, if there were any.
    pub(crate) fn end_progress(&self) {
        self.printer.end_progress();
    }

    /// Returns the address of a record, spelt as in the language of the root.
    pub(crate) fn address_of(&self, record: &pravo_engine::state::RecordedResource) -> String {
        if self.is_terraform {
            record.terraform_address()
        } else {
            record.address().to_string()
        }
    }

    /// Prints a result: as text, or as a document where JSON is wanted.
    pub(crate) fn report(&self, text: &str, document: &serde_json::Value) {
        if self.global.json {
            self.ui.result(&pretty_json(document));
        } else {
            self.ui.result(text);
        }
    }

    /// Warns of errors that do not end the command.
    pub(crate) fn report_broken(&self, summary: &str, reasons: &[Diagnostic]) {
        self.ui
            .report(&Diagnostic::warning(summary).with_causes(reasons));
    }
}
