//! `pravo test`: runs the tests, and writes their reports.

use crate::args::test::Test;
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::report::{Reporter, TestPlace};
use crate::ui::read_source;
use pravo_engine::test::{Cleanup, Status, TestEvent, TestOptions};
use pravo_render::results;
use pravo_render::text::counted;
use serde_json::{Value, json};
use std::path::Path;

/// Runs the command.
pub(super) fn run(context: &Context, arguments: &Test) -> Result<Code, Failure> {
    let mut options = TestOptions::default();
    options.filters.clone_from(&arguments.filter);
    options.directory.clone_from(&arguments.test_directory);
    options.state.clone_from(&arguments.state);
    options.only_cleans_up = arguments.cleanup;
    options.keeps_objects = arguments.keep;
    options.is_parallel = arguments.parallel;
    options.skips_validation = !arguments.validate;
    options.shows_plans = arguments.shows_plans || context.global.verbose > 0;
    options.mocks_wait_for_apply = arguments.override_during.as_ref().map(|it| it == "apply");
    options.cancel = context.cancel.clone();

    let reporter = &*context.reporter;
    let report = context
        .project
        .test(&options, &|event| show(reporter, event, arguments.cleanup))?;

    if arguments.coverage {
        reporter.test_message(TestPlace::default(), results::coverage(&report.coverage));
    }
    if !arguments.cleanup {
        reporter.test_message(TestPlace::default(), results::summary(&report));
    }
    if let Some(path) = &arguments.junit_xml {
        write(path, &results::junit(&report, &read_source))?;
    }
    if let Some(path) = &arguments.lcov {
        write(path, &results::lcov(&report.coverage))?;
    }

    Ok(if report.status() == Status::Pass {
        Code::Done
    } else {
        Code::Error
    })
}

fn show(reporter: &dyn Reporter, event: TestEvent<'_>, only_cleans_up: bool) {
    let nowhere = TestPlace::default();
    match event {
        TestEvent::CleanedUp(cleanup) => {
            show_cleanup(reporter, nowhere, cleanup);
            if cleanup.destroyed > 0 || only_cleans_up && !cleanup.has_failed() {
                let objects = counted(cleanup.destroyed, "object");
                reporter.test_message(
                    nowhere,
                    log(&format!("Destroyed {objects} that earlier tests had left.")),
                );
            }
        }
        TestEvent::Found(files) => reporter.test_message(nowhere, results::found(files)),
        TestEvent::FileBegun(path) => {
            reporter.test_message(
                TestPlace {
                    file: Some(path),
                    run: None,
                },
                log(&format!("{path}... in progress")),
            );
        }
        TestEvent::RunEnded(path, run) => {
            let place = TestPlace {
                file: Some(path),
                run: Some(&run.name),
            };
            reporter.test_message(place, results::run(path, run));
            if let Some(plan) = &run.plan {
                reporter.test_message(place, log(plan));
            }
            for diagnostic in &run.diagnostics {
                reporter.test_diagnostic(place, diagnostic);
            }
        }
        TestEvent::FileEnded(file) => {
            let place = TestPlace {
                file: Some(&file.path),
                run: None,
            };
            show_cleanup(reporter, place, &file.cleanup);
            reporter.test_message(place, results::file(file));
        }
        _ => {}
    }
}

fn show_cleanup(reporter: &dyn Reporter, place: TestPlace<'_>, cleanup: &Cleanup) {
    for diagnostic in &cleanup.diagnostics {
        reporter.test_diagnostic(place, diagnostic);
    }
    if let Some(message) = results::left(cleanup) {
        reporter.test_message(place, message);
    }
}

fn log(text: &str) -> Value {
    json!({"@message": text, "type": "log"})
}

fn write(path: &Path, text: &str) -> Result<(), Failure> {
    std::fs::write(path, text)
        .map_err(|error| Failure::new(format!("cannot write {}: {error}", path.display())))
}
