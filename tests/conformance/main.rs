//! Compares pravo with recorded answers of OpenTofu and Terraform. `README.md` has the formats.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]
#![allow(
    clippy::disallowed_methods,
    reason = "a test reads its own environment"
)]

mod answers;
mod case;
mod expressions;
mod inits;
mod program;
mod requests;
mod roots;
mod suites;
#[expect(dead_code, reason = "the suite uses the rest")]
#[path = "../suite/support/world.rs"]
mod world;

use case::Case;
use libtest_mimic::{Arguments, Completion, Trial};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

fn main() -> ExitCode {
    let trials = if std::env::var_os("PRAVO_TEST_RECORD").is_some() {
        recordings()
    } else {
        checks()
    };

    let mut arguments = Arguments::from_args();
    arguments.test_threads = arguments.test_threads.or_else(pravo_trials::threads);
    libtest_mimic::run(&arguments, trials).exit_code()
}

/// Returns the tests. Those that need OpenTofu or a released provider are ignored by default.
fn checks() -> Vec<Trial> {
    let mut trials = expressions::checks();
    trials.push(trial("inits", inits::check));
    trials.push(trial("inits_in_turns", inits::check_with_opentofu).with_ignored_flag(true));

    for case in Case::all("roots") {
        let needs_mirror = case.needs_mirror();
        trials.push(case_trial("roots", &case, roots::check).with_ignored_flag(needs_mirror));
        if case.peer() == "tofu" {
            trials.push(case_trial("take_over", &case, roots::take_over).with_ignored_flag(true));
        }
    }
    for case in Case::all("requests") {
        trials.push(case_trial("requests", &case, requests::check));
    }
    for case in Case::all("suites") {
        let needs_mirror = case.needs_mirror();
        trials.push(case_trial("suites", &case, suites::check).with_ignored_flag(needs_mirror));
    }
    trials
}

fn recordings() -> Vec<Trial> {
    let mut trials = vec![
        trial("expressions", expressions::record),
        trial("inits", inits::record),
    ];

    let cases = |directory| {
        let all = Case::all(directory).into_iter();
        all.filter(|it| program::can_record_with(it.peer()))
    };
    for case in cases("roots") {
        trials.push(case_trial("roots", &case, roots::record));
    }
    for case in cases("requests") {
        trials.push(case_trial("requests", &case, requests::record));
    }
    for case in cases("suites") {
        trials.push(case_trial("suites", &case, suites::record));
    }
    trials
}

fn case_trial(group: &str, case: &Case, test: fn(&Case)) -> Trial {
    let name = format!("{group}::{}", case.name());
    if case.name() == "each-odd-keys" && !cfg!(target_os = "linux") {
        let skipped = Completion::ignored_with("needs a disk that tells Web from web");
        return Trial::ignorable_test(format!("conformance::{name}"), move || Ok(skipped));
    }

    let case = case.clone();
    trial(&name, move || test(&case))
}

/// Makes a test of a function that panics when it fails.
fn trial(name: &str, test: impl FnOnce() + Send + 'static) -> Trial {
    Trial::test(format!("conformance::{name}"), || {
        test();
        Ok(())
    })
}

fn data_path(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("tests/conformance")
        .join(name)
}
