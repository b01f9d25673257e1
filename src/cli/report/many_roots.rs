//! Reports a command that runs in many roots. Each line and each event names its root.

use super::{applied, events, export};
use crate::args::{FormatFlags, GlobalFlags};
use crate::context::Context;

use crate::progress::repeats::RepeatedWarnings;
use crate::progress::{download, lines, steps};
use crate::ui::Ui;
use pravo_engine::roots::{Report, Root, RootEvent, RootReport, Roots};
use pravo_engine::{Diagnostic, Event, PlanDocument, Position};
use pravo_render::Spelling;
use pravo_render::text::{misnamed_warning, one_line};
use serde_json::Value;
use std::collections::{HashMap, HashSet};
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

pub(crate) struct ManyRoots {
    ui: Ui,
    global: GlobalFlags,
    /// True if standard output gets one event a line.
    is_stream: bool,
    /// A thread holds this while it prints, so no line of another root gets in between.
    progress: Mutex<Progress>,
}

struct Progress {
    done: usize,
    total: usize,
    spellings: HashMap<String, Spelling>,
    repeats: HashMap<String, RepeatedWarnings>,
    downloads: download::Progress,
    /// The warnings so far. A root is planned again for its apply, and would repeat them.
    reported: HashSet<String>,
}

impl ManyRoots {
    pub(crate) fn new(context: &Context, is_stream: bool) -> Arc<Self> {
        Arc::new(Self {
            ui: context.ui,
            global: context.global.clone(),
            is_stream,
            progress: Mutex::new(Progress {
                done: 0,
                total: 0,
                spellings: HashMap::new(),
                repeats: HashMap::new(),
                reported: HashSet::new(),
                downloads: download::Progress::new(context.ui),
            }),
        })
    }

    pub(crate) fn begin(&self, roots: &Roots) {
        self.progress().total = roots.projects().len();
        for (root, project) in roots.projects().filter(|(root, _)| root.dir != ".") {
            for name in project.misnamed_files().unwrap_or_default() {
                self.diagnostics(root, &[Diagnostic::warning(misnamed_warning(&name))]);
            }
        }
        for it in roots.passed_over() {
            self.ui
                .note(&one_line(&format!("{} is skipped: {}.", it.dir, it.reason)));
        }
    }

    pub(crate) fn event(&self, root: &Root, event: RootEvent<'_>) {
        if let RootEvent::Planned(report) = event {
            let outcome = report.counts().filter(|_| report.error.is_none());
            return self.count_done(root, outcome.as_deref().unwrap_or(report.status.as_str()));
        }

        let mut progress = self.progress();
        match event {
            RootEvent::Planning => self.line(root, "Planning..."),
            RootEvent::Applying => self.line(root, "Applying..."),
            RootEvent::Applied(report) => self.end_of_apply(report),
            RootEvent::Project(event) => self.project_event(root, event, &mut progress),
            _ => {}
        }
    }

    /// Prints the outcome of one more root.
    pub(crate) fn count_done(&self, root: &Root, outcome: &str) {
        let mut progress = self.progress();
        // A further round previews all roots again.
        progress.done = progress.done % progress.total.max(1) + 1;
        self.line(
            root,
            &format!("{} of {}: {outcome}", progress.done, progress.total),
        );
    }

    /// Prints errors or warnings, with positions and commands that work from the top directory.
    pub(crate) fn diagnostics(&self, root: &Root, all: &[Diagnostic]) {
        for diagnostic in all {
            self.emit(root, events::of_diagnostic(diagnostic));

            let mut diagnostic = diagnostic.clone();
            diagnostic.map_positions(&|position| from_top(root, position));
            diagnostic.add_subject(&one_line(&root.dir));
            self.ui.report(&diagnostic);
        }
    }

    /// Prints each preview, then the errors, and then a line for each root.
    pub(crate) fn previews(&self, report: &Report) {
        for root in &report.roots {
            if let Some(plan) = &root.plan {
                self.plan(&root.root, &root.name(), plan);
            }
        }

        self.ui.say("\n");
        for root in &report.roots {
            self.diagnostics(&root.root, root.diagnostics());
            self.emit(&root.root, [events::root_status("plan", root)]);
        }
        self.ui.say(&report.overview());
    }

    /// Prints the previews as the one document of the command, if the flags ask for one.
    pub(crate) fn document(&self, report: &Report, format_flags: FormatFlags) {
        let ui = self.ui;
        if self.global.json {
            ui.result(&format!("{:#}\n", report.to_json()));
        } else if format_flags.format.is_some() {
            ui.result(&export::markdown(ui, format_flags, |limit| {
                report.to_markdown(ui.text_options(), limit)
            }));
        }
    }

    /// Shows a plan that does more than its preview. The other roots print nothing during `ask`.
    pub(crate) fn new_plan(
        &self,
        root: &Root,
        plan: &PlanDocument,
        ask: impl FnOnce() -> bool,
    ) -> bool {
        let _turn = self.progress();
        self.plan(
            root,
            &format!("{}, which now does more than its preview", root.dir),
            plan,
        );
        let is_approved = ask();
        self.ui.say("\n");
        is_approved
    }

    pub(crate) fn applied(&self, report: &Report) {
        for root in &report.roots {
            self.emit(&root.root, [events::root_status("apply", root)]);
        }

        let has_news = |it: &RootReport| it.status != pravo_engine::roots::Status::Unchanged;
        if report.roots.iter().any(has_news) {
            self.ui.say(&format!("\n{}", report.overview()));
        }
        if report.has_work() {
            self.ui
                .say("Work is left. To go on, run the same command again.\n");
        }
    }

    fn plan(&self, root: &Root, name: &str, plan: &PlanDocument) {
        if self.is_stream {
            self.emit(root, events::of_plan(&plan.outline()));
        } else if self.ui.is_for_people() {
            let heading = self.ui.paint.bold(&format!("=== {}", one_line(name)));
            self.ui.result(&format!(
                "\n{heading}\n\n{}",
                plan.to_text(self.ui.text_options())
            ));
        }
    }

    fn end_of_apply(&self, report: &RootReport) {
        let root = &report.root;
        self.emit(root, report.applied.iter().flat_map(events::of_applied));
        self.diagnostics(root, report.diagnostics());

        if let Some(applied) = report.applied.as_ref()
            && report.error.is_none()
        {
            let transaction = applied
                .transaction
                .as_ref()
                .map(|id| format!(" [txn {id}]"));
            self.line(
                root,
                &(applied::counts_for(applied, root.workspace.is_some())
                    + &transaction.unwrap_or_default()),
            );
        }
    }

    fn project_event(&self, root: &Root, event: &Event, progress: &mut Progress) {
        let spelling = progress.spellings.entry(root.dir.clone()).or_default();
        let repeats = progress.repeats.entry(root.dir.clone()).or_default();
        self.diagnostics(root, &repeats.counts_at(event));

        let text = match event {
            Event::Diagnosed { diagnostic, .. } => {
                let text = format!("{}: {}{}", root.dir, diagnostic.summary, diagnostic.detail);
                let shows_all = self.is_stream || self.ui.verbose;
                if progress.reported.insert(text)
                    && (shows_all || !repeats.hold_back(event, spelling))
                {
                    self.diagnostics(root, std::slice::from_ref(diagnostic));
                }
                return;
            }
            Event::FolderLoaded { types } => {
                *spelling = Spelling::of_folder(types.clone());
                None
            }
            Event::StopRequested { running } => Some(lines::stopping(*running)),
            _ if self.is_stream => None,
            _ => lines::line(event, spelling)
                .or_else(|| steps::text(event))
                .or_else(|| lines::remark(event)),
        };

        let verbose = lines::verbose(event).filter(|_| self.ui.verbose);
        for text in text.iter().chain(&verbose) {
            self.line(root, text);
        }
        progress.downloads.show(event);
        if self.is_stream {
            self.emit(root, events::of_project(event));
        }
    }

    fn line(&self, root: &Root, text: &str) {
        for line in text.lines().filter(|line| !line.is_empty()) {
            self.ui
                .progress(&format!("[{}] {line}", one_line(&root.dir)));
        }
    }

    fn emit(&self, root: &Root, events: impl IntoIterator<Item = Value>) {
        for mut event in events.into_iter().filter(|_| self.is_stream) {
            event["root"] = root.dir.as_str().into();
            self.ui.result(&format!("{event}\n"));
        }
    }

    fn progress(&self) -> MutexGuard<'_, Progress> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Names the file of a position from the top directory, unless it is no file, such as `-var x`.
fn from_top(root: &Root, position: &Position) -> Position {
    let path = Path::new(&root.dir).join(&*position.file);
    let mut moved = position.clone();
    if path.is_file() {
        moved.file = pravo_cue_load::path::clean(&path.to_string_lossy()).into();
    }
    moved
}
