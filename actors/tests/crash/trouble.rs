//! The failures that may strike a long apply, each at a random step.

use super::super::saved_plans::text::ADDRESSES;
use crate::Session;
use crate::testing::World;
use crate::testing::cloud::Mishap;
use crate::testing::dice::Dice;
use crate::testing::mortal::{Downtime, Life};
use pravo_model::ClockAndRng;
use pravo_store::{RetryBudget, Waiter};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// About the number of steps of the longest applies here.
const STEPS: usize = 70;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Trouble {
    /// The backend is down for so many seconds. It may take writes, and lose only their answers.
    Outage {
        seconds: u64,
        takes_writes: bool,
    },
    /// The backend refuses the keys for the rest of the job.
    ExpiredKeys,
    PluginKilled,
    /// The provider fails the change of the thing with this name.
    Refusal(&'static str, Mishap),
    Signal,
    /// A second signal, or the end of the runner.
    Kill,
}

/// The person at the terminal.
#[derive(Default)]
struct User(AtomicBool);

impl Waiter for User {
    fn is_interrupted(&self) -> bool {
        self.0.load(Ordering::SeqCst)
    }

    fn tell(&self, _: String) {}
}

/// Draws the troubles of one apply, each with its step.
pub(super) fn draw(dice: &mut Dice) -> Vec<(u64, Trouble)> {
    let first = match dice.below(8) {
        0..=2 => Trouble::Outage {
            seconds: [300, 300, 1500].map(|most| 1 + dice.below(most) as u64)[dice.below(3)],
            takes_writes: dice.one_in(3),
        },
        3 | 4 => Trouble::ExpiredKeys,
        5 => Trouble::PluginKilled,
        6 => {
            let mishaps = [Mishap::Refused, Mishap::Pretends, Mishap::HalfDone];
            Trouble::Refusal(ADDRESSES[dice.below(3)][0], mishaps[dice.below(3)])
        }
        _ => Trouble::Signal,
    };

    let longest = 1 + dice.below(STEPS);
    let mut step = (longest / 2 + dice.below(longest / 2 + 1)) as u64;
    let mut troubles = vec![(step, first)];
    for (next, odds) in [(Trouble::Signal, 4), (Trouble::Kill, 5)] {
        let odds = if first == Trouble::Signal { 2 } else { odds };
        if next != first && dice.one_in(odds) {
            step += dice.below(12) as u64;
            troubles.push((step, next));
        }
    }
    troubles
}

/// Lets troubles happen to an apply that is about to begin.
pub(super) fn arrange(
    troubles: &[(u64, Trouble)],
    world: &World,
    life: &Life,
    session: &Arc<Session>,
    retry_budget: &RetryBudget,
) {
    let user = Arc::new(User::default());
    retry_budget.begin(user.clone());

    for &(step, trouble) in troubles {
        let clock = Arc::clone(&world.clock);
        let lose_backend = |seconds, retry_budget, takes_writes| {
            life.after(step, move |life| {
                life.lose_backend(Downtime {
                    until: clock.now() + Duration::from_secs(seconds),
                    clock,
                    retry_budget,
                    takes_writes,
                });
            });
        };

        match trouble {
            Trouble::Outage {
                seconds,
                takes_writes,
            } => lose_backend(seconds, retry_budget.clone(), takes_writes),
            Trouble::ExpiredKeys => lose_backend(1 << 20, RetryBudget::default(), false),
            Trouble::PluginKilled => life.after(step, Life::kill_plugins),
            Trouble::Refusal(name, mishap) => world.cloud.mishap(name, mishap),
            Trouble::Signal => {
                let (user, session) = (Arc::clone(&user), Arc::downgrade(session));
                life.after(step, move |_| {
                    user.0.store(true, Ordering::SeqCst);
                    session.upgrade().inspect(|it| it.interrupt());
                });
            }
            Trouble::Kill => life.after(step, Life::kill),
        }
    }
}
