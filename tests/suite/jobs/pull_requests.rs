//! Random weeks of a team that applies its pull requests before it merges them, with real git.
//!
//! Pull requests are pushed, amended, rebased, applied, merged, squashed and closed. Some applies
//! fail halfway, some merges have no apply, and OpenTofu may take a turn. The rules are these:
//!
//! - A job changes only what its pull request edits or has applied, or what its base left undone.
//! - After a successful job, all that the pull request edits is as its branch has it.
//! - A plan is refused only if it meets the work of others.
//! - The job on main is red exactly if main has work, and its apply spares all open pull requests.
//! - Each command that pravo advises works as it is printed, and no rename destroys an object.
//! - In the end, a plain plan is empty.

mod repository;
mod week;

use week::Week;

const EVENTS: usize = 30;

#[test]
#[ignore = "needs git; .ci/run runs it"]
fn random_weeks_can_be_followed_with_git() {
    for seed in 0..pravo_trials::rounds(1, 3) {
        Week::new(seed.into(), false).play(EVENTS);
    }
}

#[test]
#[ignore = "needs git and tofu"]
fn random_weeks_have_turns_with_opentofu() {
    for seed in 0..pravo_trials::rounds(1, 2) {
        Week::new(1000 + u64::from(seed), true).play(EVENTS);
    }
}
