//! Random weeks of a team that applies its pull requests before it merges them, with real git.
//!
//! Pull requests are pushed, amended, rebased, applied, merged, squashed and closed. Some applies
//! fail halfway, some merges have no apply, a bot upgrades the provider, and OpenTofu may take a
//! turn. No job of main is started by hand, and some are dropped. `PRAVO_SEEDS=FIRST-LAST` chooses
//! the weeks. The rules are these:
//!
//! - A job changes only what its pull request edits or has applied, or what its base left undone.
//! - After a successful job, all that the pull request edits is as its branch has it.
//! - A plan is refused only if it meets the work of others.
//! - The job of main spares all open pull requests, and succeeds exactly if main is then live.
//! - No rename destroys an object, and no job takes an instance out of the output that lists them.
//! - In the end, a plain plan is empty, and no note of a branch is left.

mod repository;
mod upgrades;
mod week;

use crate::support::world::chosen_seeds;
use week::Week;

const EVENTS: usize = 30;

#[test]
#[ignore = "needs git; .ci/run runs it"]
fn random_weeks_can_be_followed_with_git() {
    for seed in chosen_seeds().unwrap_or(1..=pravo_trials::rounds(1, 3).into()) {
        Week::new(seed, false).play(EVENTS);
        println!("the week of seed {seed} has passed");
    }
}

#[test]
#[ignore = "needs git and tofu"]
fn random_weeks_have_turns_with_opentofu() {
    for seed in chosen_seeds().unwrap_or(1..=pravo_trials::rounds(1, 2).into()) {
        Week::new(1000 + seed, true).play(EVENTS);
    }
}
