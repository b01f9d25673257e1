//! Makes a `.tftest.hcl` file a [`TestScript`].

use super::TestOptions;
use super::script::{PreparedRun, RunStage, Step, TestScript};
use crate::context::Context;
use crate::error::Error;
use crate::kind::folder::Folder;
use pravo_model::Diagnostic;
use pravo_spec::LoadOptions;
use pravo_spec::suite::Setup;
use pravo_spec::terraform::Options;
use pravo_terraform::evaluation::Verdict;
use pravo_terraform::suite::{DEFAULT_DIRECTORY, Recorded, Suite, TestFile};
use std::sync::Arc;

struct File {
    suite: Arc<Suite>,
    folder: Options,
    file: Arc<TestFile>,
    steps: Vec<Step>,
}

/// Reads all test files of a folder.
pub(super) fn scripts(
    context: Folder<'_>,
    options: &TestOptions,
) -> Result<Vec<Box<dyn TestScript>>, Error> {
    if let Some(directory) = options
        .directory
        .as_ref()
        .filter(|it| !context.root.join(it).is_dir())
    {
        context.warn(&format!(
            "-test-directory {directory}: there is no such directory"
        ));
    }

    let folder = context.options_for_tests();
    let mut suite = Suite::new(Arc::clone(&folder.host), folder.inputs.clone());
    suite.mocks_wait_for_apply = options.mocks_wait_for_apply;

    let files = suite
        .files(options.directory.as_deref().unwrap_or(DEFAULT_DIRECTORY))
        .map_err(Error::Specification)?;
    let suite = Arc::new(suite);
    Ok(files
        .into_iter()
        .map(|file| script_of(Arc::clone(&suite), folder.clone(), file))
        .collect())
}

/// Reads one test file.
pub(super) fn script(context: Folder<'_>, path: &str) -> Result<Box<dyn TestScript>, Error> {
    let folder = context.options_for_tests();
    let suite = Suite::new(Arc::clone(&folder.host), folder.inputs.clone());
    let file = suite.file(path).map_err(Error::Specification)?;
    Ok(script_of(suite.into(), folder, file))
}

fn script_of(suite: Arc<Suite>, folder: Options, file: Arc<TestFile>) -> Box<dyn TestScript> {
    let steps = file.runs.iter().enumerate().map(|(index, run)| Step {
        name: run.name.clone(),
        applies: run.applies,
        state_key: run.state_key.clone(),
        options: run.options.clone(),
        is_parallel: run.is_parallel,
        reads: file.runs_read_by(index),
    });
    Box::new(File {
        steps: steps.collect(),
        suite,
        folder,
        file,
    })
}

impl TestScript for File {
    fn path(&self) -> String {
        self.file.path.clone()
    }

    fn matches(&self, filter: &str) -> bool {
        self.file.path == filter.trim_start_matches("./")
    }

    fn steps(&self) -> &[Step] {
        &self.steps
    }

    fn is_isolated(&self) -> bool {
        let locate = &mut |it: &_| self.folder.installation.module_directory(it);
        (0..self.steps.len()).all(|step| {
            let configuration =
                self.suite
                    .configuration(&self.file, step, &Recorded::default(), locate);
            configuration.is_ok_and(|it| it.is_isolated())
        })
    }

    fn prepare(
        &self,
        context: &Context,
        step: usize,
        recorded: &Recorded,
    ) -> Result<PreparedRun, Error> {
        let locate = &mut |it: &_| self.folder.installation.module_directory(it);
        let configuration = self
            .suite
            .prepare(&self.file, step, recorded, locate)
            .map_err(Error::Specification)?;

        let context = context.for_quiet_run(&Default::default());
        Ok(PreparedRun {
            recorded: Recorded {
                runs: recorded.runs.clone(),
                variables: configuration.plain_variables(),
                secrets: configuration.given_secrets(),
            },
            options: LoadOptions {
                test: Some(Setup {
                    mocks: configuration.mocks().into(),
                    ..Setup::default()
                }),
                terraform: Some(Options {
                    of_test: Some(configuration),
                    ..self.folder.clone()
                }),
                ..context.load_options()
            },
            context,
        })
    }

    fn judge(&self, step: usize, stage: RunStage<'_>, verdict: &mut Verdict) -> Result<(), Error> {
        let RunStage {
            run,
            is_planned,
            mut errors,
        } = stage;
        let Some(run) = run.filter(|_| is_planned || !self.steps[step].applies) else {
            if self.steps[step].applies && self.file.runs[step].expects_failures() {
                errors.push(Diagnostic::warning(
                    "a failure that stops the plan can be expected only with command = plan",
                ));
            }
            verdict.errors = errors;
            return Ok(());
        };

        *verdict = run.session().inspect(move |root, secrets| {
            let folder = root.as_terraform().expect("a test file runs a folder");
            let mut verdict = folder.evaluation().judge(errors);
            verdict.failures = secrets.mask_errors(verdict.failures.into()).0;
            verdict.errors = secrets.mask_errors(verdict.errors.into()).0;
            verdict
        })?;
        Ok(())
    }
}
