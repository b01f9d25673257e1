//! Makes a `pravo.#Test` a [`TestScript`].

use super::script::{PreparedRun, RunStage, Step, TestScript};
use crate::context::Context;
use crate::error::Error;
use crate::kind::folder::Folder;
use crate::run::Run;
use pravo_model::policy::Rule;
use pravo_model::results::{Point, PointKind};
use pravo_model::{Diagnostic, Position};
use pravo_plan::Plan;
use pravo_spec::suite::{self, Test, UnusedNames};
use pravo_spec::terraform::Options;
use pravo_spec::{CachedConfig, Specified};
use pravo_terraform::evaluation::Verdict;
use pravo_terraform::suite::{PlanOptions, Recorded};
use pravo_terraform::{Assignment, Configuration};
use std::sync::Arc;

struct CueTest {
    test: Test,
    steps: Vec<Step>,
    may_run_commands: bool,
}

/// Reads all tests in CUE.
pub(super) fn scripts(context: &Context) -> Result<Vec<Box<dyn TestScript>>, Error> {
    let script = |test: Test| -> Box<dyn TestScript> {
        let steps = test.runs.iter().map(|run| Step {
            name: run.name.clone(),
            applies: run.applies,
            options: PlanOptions {
                replace: run.replace.clone(),
                ..PlanOptions::default()
            },
            ..Step::default()
        });
        Box::new(CueTest {
            steps: steps.collect(),
            test,
            may_run_commands: context.local_exec().is_some(),
        })
    };
    Ok(suite::read(&context.load_options(), context.is_folder())?
        .into_iter()
        .map(script)
        .collect())
}

impl TestScript for CueTest {
    fn path(&self) -> String {
        format!("{}/{}", self.test.file, self.test.name)
    }

    fn matches(&self, filter: &str) -> bool {
        [&*self.test.file, &self.test.name, &self.path()].contains(&filter.trim_start_matches("./"))
    }

    fn steps(&self) -> &[Step] {
        &self.steps
    }

    fn is_isolated(&self) -> bool {
        self.test.real.is_empty() && !self.may_run_commands
    }

    fn check_names(&self, context: &Context) -> Result<(), Error> {
        let mut unused = UnusedNames::of(&self.test);
        let mut has_root = false;
        for step in 0..self.steps.len() {
            if unused.is_empty() {
                break;
            }

            // A run reports its own errors, and may expect them.
            if let Ok(prepared) = self.prepare(context, step, &Recorded::default())
                && let Ok(root) = CachedConfig::load(prepared.options, None)
            {
                unused.match_with(root.declarations());
                has_root = true;
            }
        }

        if has_root {
            unused.into_result()?;
        }
        Ok(())
    }

    fn prepare(&self, context: &Context, step: usize, _: &Recorded) -> Result<PreparedRun, Error> {
        let run = &self.test.runs[step];
        let mut context = context.for_quiet_run(&run.environment);

        let folder = context
            .folder()
            .map(|folder| folder_for(folder, run))
            .transpose()?;
        if folder.is_none() {
            context.storage.invocation.tags.retain(|tag| {
                tag.split_once('=')
                    .is_none_or(|(name, _)| !run.tags.contains_key(name))
            });
            context.storage.invocation.tags.extend(
                run.tags
                    .iter()
                    .map(|(name, value)| format!("{name}={value}")),
            );
        }

        let mut options = context.load_options();
        options.test = Some(self.test.setup.clone());
        options.terraform = folder;
        Ok(PreparedRun {
            context,
            options,
            recorded: Recorded::default(),
        })
    }

    fn review(&self, step: usize, run: &Run, plan: &Plan, verdict: &mut Verdict) -> bool {
        let written = &self.test.runs[step];
        let check = |name: &str, rule: &Rule| {
            run.session()
                .policy_checker(plan, &[], vec![(name.to_owned(), rule.clone())])
                .verdict()
        };

        if let Some((rule, position)) = &written.plan {
            // A rule that names what the plan lacks is only a warning in a policy.
            let result = check("plan", rule);
            let reasons = result
                .refusals
                .into_iter()
                .map(|it| it.detail)
                .chain(result.warnings);
            verdict.failures.extend(
                reasons.map(|it| {
                    failure("the plan is not as the test expects", it, position.as_ref())
                }),
            );
        }

        let position = written.position.as_ref();
        let mut expected = written.refused.clone();
        let mut may_apply = expected.is_empty();
        for (address, rule) in run.session().rules() {
            let name = address.to_string();
            let refusal = plan
                .has_rules_to_check()
                .then(|| check(&name, rule).refusals.pop())
                .flatten();
            if let Some(position) = self.test.policies.get(address).cloned() {
                verdict.coverage.note(
                    Point {
                        position,
                        kind: PointKind::Policy,
                        name: name.clone(),
                    },
                    refusal.is_some(),
                );
            }

            if let Some(refusal) = refusal {
                may_apply = false;
                if expected.extract_if(.., |it| *it == name).count() == 0 {
                    verdict.failures.push(failure(
                        &refusal.summary,
                        refusal.detail.clone(),
                        position,
                    ));
                }
            }
        }

        for name in expected {
            verdict.failures.push(failure(
                &format!("no policy {name} has refused the plan"),
                String::new(),
                position,
            ));
        }
        may_apply
    }

    fn judge(&self, step: usize, stage: RunStage<'_>, verdict: &mut Verdict) -> Result<(), Error> {
        let written = &self.test.runs[step];
        if let Some(code) = &written.error {
            let mistakes = stage.errors.iter().flat_map(Diagnostic::mistakes);
            let codes = Vec::from_iter(mistakes.filter_map(Diagnostic::code));
            if codes.contains(&code.as_str()) {
                return Ok(());
            }

            let mut missing =
                Diagnostic::error(format!("the run has no error with the code {code}"));
            if let Some(other) = codes.first() {
                missing.add_help(format!("it has one with the code {other}"));
            }
            verdict.failures.push(missing.at(written.position.as_ref()));
        }

        verdict.errors = stage.errors;
        let Some(run) = stage
            .run
            .filter(|_| verdict.errors.is_empty() && written.has_values)
        else {
            return Ok(());
        };

        let name = self.test.name.clone();
        let (failures, errors) = run.session().inspect(move |root, secrets| {
            let root = root.as_cue().expect("only a root in CUE has values");
            match root.check_values(&name, step) {
                Ok(failures) => (secrets.mask_errors(failures.into()).0, Vec::new()),
                Err(errors) => (Vec::new(), secrets.mask_errors(errors).0),
            }
        })?;
        verdict.failures.extend(failures);
        verdict.errors = errors;
        Ok(())
    }
}

/// Reads a Terraform folder with the tags of a run as its variables.
fn folder_for(context: Folder<'_>, run: &suite::Run) -> Result<Options, Error> {
    let mut folder = context.options_for_tests();
    let tags = run
        .tags
        .iter()
        .map(|(name, value)| Assignment::Value(name.clone(), value.clone()));
    folder.inputs.assignments.extend(tags);

    let read = || {
        let root = Configuration::read_root(Arc::clone(&folder.host), folder.inputs.clone())?;
        root.require_values()?;
        root.with_modules(&mut |it| folder.installation.module_directory(it))
    };
    folder.of_test = Some(read().map_err(Error::Specification)?);
    Ok(folder)
}

fn failure(summary: &str, detail: String, position: Option<&Position>) -> Diagnostic {
    let mut failure = Diagnostic::error(summary);
    failure.detail = detail;
    failure.at(position)
}
