//! Runs the tests of a root, as `pravo test` does.
//!
//! A language supplies the runs (`script`), and the runner owns their states, their order and the
//! cleanup. Each run is an ordinary plan or apply on a state of the test. The root's own state is
//! never opened.

mod cleanup;
mod cue;
mod file;
mod plugins;
mod run;
mod script;
mod states;
mod terraform;

pub use pravo_model::results::{
    Cleanup, Coverage, FileResult, Point, PointKind, Report, RunResult, Status,
};

use crate::context::Context;
use crate::{CancelToken, Error, Event, Project};
use plugins::SharedPlugins;
use script::TestScript;
use states::TestStateStore;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

/// The options of [`Project::test`].
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct TestOptions {
    /// The files or the tests in CUE to run. All run if it is empty.
    pub filters: Vec<String>,
    /// The directory with the tests of a Terraform folder, if it is not `tests`.
    pub directory: Option<String>,
    /// The place for the states of real objects, if it is not `.pravo/tests`: a directory, or
    /// `s3://BUCKET/PREFIX`, `gs://BUCKET/PREFIX` or `az://ACCOUNT/CONTAINER/PREFIX`.
    pub state: Option<String>,
    /// True to run nothing, and only destroy what earlier commands have left.
    pub only_cleans_up: bool,
    /// True to leave the real objects for the next command to destroy.
    pub keeps_objects: bool,
    /// True to run files with real providers at the same time too.
    pub is_parallel: bool,
    /// True if the real plugins do not validate mocked resources.
    pub skips_validation: bool,
    /// True to return the text of each plan.
    pub shows_plans: bool,
    /// If set, it says if the values of mocks in `.tftest.hcl` files are known only after apply.
    pub mocks_wait_for_apply: Option<bool>,
    /// Skips the runs that have not begun. Those that have go on, and so does the cleanup.
    pub cancel: CancelToken,
}

/// A step of [`Project::test`]. The events of two files never mix.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum TestEvent<'a> {
    /// The objects that earlier commands had left were dealt with.
    CleanedUp(&'a Cleanup),
    /// The files are read. Each path has the names of its runs.
    Found(&'a BTreeMap<String, Vec<String>>),
    /// The runs of this file follow.
    FileBegun(&'a str),
    /// A run of this file has ended.
    RunEnded(&'a str, &'a RunResult),
    /// A file has ended, with its cleanup.
    FileEnded(&'a FileResult),
}

/// The parts of a command that all its files share.
struct Runner<'a> {
    context: Context,
    options: &'a TestOptions,
    state_store: TestStateStore,
    coverage: Mutex<Coverage>,
}

impl Project {
    /// Runs the tests. It first destroys the objects that a killed command has left.
    ///
    /// # Errors
    /// Fails if a test file is wrong. A test that fails is in the report.
    pub fn test(
        &self,
        options: &TestOptions,
        listener: &dyn Fn(TestEvent<'_>),
    ) -> Result<Report, Error> {
        let guard = Context::begin(self);
        let plugins = Arc::new(SharedPlugins::new(&guard, !options.skips_validation));
        let mut context = Context::clone(&guard);
        context.run_plugins = Some(plugins.clone());
        context.storage.has_scratch_states = true;

        let runner = Runner {
            state_store: TestStateStore::open(&guard, options.state.as_deref())?,
            context,
            options,
            coverage: Mutex::default(),
        };

        guard.emit(&Event::RunStarted);
        let report = runner.run_all(listener);
        plugins.finish(&guard);
        guard.emit(&Event::RunEnded);
        report
    }
}

impl Runner<'_> {
    fn run_all(self, listener: &dyn Fn(TestEvent<'_>)) -> Result<Report, Error> {
        let mut report = Report::default();
        report.earlier = self.clean_up_after_others()?;
        listener(TestEvent::CleanedUp(&report.earlier));

        if !self.options.only_cleans_up {
            let scripts = self.chosen_scripts()?;
            let names =
                |script: &dyn TestScript| script.steps().iter().map(|it| it.name.clone()).collect();
            listener(TestEvent::Found(
                &scripts.iter().map(|it| (it.path(), names(&**it))).collect(),
            ));

            let may_overlap = |it: &&dyn TestScript| {
                scripts.len() > 1 && (self.options.is_parallel || it.is_isolated())
            };
            let (together, in_turn): (Vec<_>, Vec<_>) =
                scripts.iter().map(|it| &**it).partition(may_overlap);
            report.files = self.run_together(&together, listener);
            report.files.extend(
                in_turn
                    .into_iter()
                    .map(|script| self.run_file(script, listener)),
            );
        }

        report.is_interrupted = self.options.cancel.is_cancelled();
        report.coverage = self
            .coverage
            .into_inner()
            .unwrap_or_else(PoisonError::into_inner);
        Ok(report)
    }

    fn chosen_scripts(&self) -> Result<Vec<Box<dyn TestScript>>, Error> {
        let mut scripts = Vec::new();
        if let Some(folder) = self.context.folder() {
            scripts = terraform::scripts(folder, self.options)?;
        }
        scripts.extend(cue::scripts(&self.context)?);

        let filters = &self.options.filters;
        for filter in filters {
            if !scripts.iter().any(|it| it.matches(filter)) {
                return Err(Error::failed(format!(
                    "-filter {filter}: there is no such test; give the path of its file from the root"
                )));
            }
        }
        scripts.retain(|script| filters.is_empty() || filters.iter().any(|it| script.matches(it)));

        if scripts.is_empty() {
            self.context.warn("there are no tests");
        }
        Ok(scripts)
    }

    /// Runs files on several threads, and reports each once those before it have ended.
    fn run_together(
        &self,
        scripts: &[&dyn TestScript],
        listener: &dyn Fn(TestEvent<'_>),
    ) -> Vec<FileResult> {
        // Mocked files only compute, and real ones mostly wait.
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        let threads = if self.options.is_parallel {
            self.context.options.parallelism
        } else {
            cores
        };

        let next = &AtomicUsize::new(0);
        let (sender, ended) = crossbeam_channel::unbounded();
        std::thread::scope(|scope| {
            for sender in std::iter::repeat_n(sender, threads.min(scripts.len())) {
                scope.spawn(move || {
                    loop {
                        let index = next.fetch_add(1, Ordering::Relaxed);
                        let Some(script) = scripts.get(index) else {
                            return;
                        };
                        sender.send((index, self.run_file(*script, &|_| {}))).ok();
                    }
                });
            }

            let mut waiting = BTreeMap::new();
            let mut files = Vec::new();
            for (index, file) in ended {
                waiting.insert(index, file);
                while let Some(file) = waiting.remove(&files.len()) {
                    replay(&file, listener);
                    files.push(file);
                }
            }
            files
        })
    }
}

fn replay(file: &FileResult, listener: &dyn Fn(TestEvent<'_>)) {
    listener(TestEvent::FileBegun(&file.path));
    for run in &file.runs {
        listener(TestEvent::RunEnded(&file.path, run));
    }
    listener(TestEvent::FileEnded(file));
}
