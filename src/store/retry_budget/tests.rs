//! Tests for the time that an apply waits for its backend.

use super::{Retry, RetryBudget, Waiter};
use pravo_model::Time;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

#[derive(Default)]
struct User {
    has_interrupted: AtomicBool,
    heard: Mutex<Vec<String>>,
}

impl Waiter for User {
    fn is_interrupted(&self) -> bool {
        self.has_interrupted.load(Ordering::Relaxed)
    }

    fn tell(&self, message: String) {
        self.heard.lock().unwrap().push(message);
    }
}

fn during_apply() -> (RetryBudget, Arc<User>) {
    let (retry_budget, user) = (RetryBudget::default(), Arc::new(User::default()));
    retry_budget.begin(user.clone());
    (retry_budget, user)
}

/// Reports a failure at the second `now`, of a request that was first sent at the second `sent`.
fn fail(retry_budget: &RetryBudget, sent: i64, now: i64) -> Retry {
    let time = |second: i64| Time::from_unix_ms(second * 1000).unwrap();
    retry_budget.after_failure(time(sent), time(now), "503")
}

#[test]
fn only_an_apply_waits() {
    let (retry_budget, _) = during_apply();
    assert_eq!(fail(&retry_budget, 0, 100), Retry::Again);
    retry_budget.end();
    assert_eq!(fail(&retry_budget, 0, 101), Retry::AsUsual);
    assert!(!retry_budget.is_waiting());
}

#[test]
fn a_wait_is_told_once_a_minute_and_so_is_its_end() {
    let (retry_budget, user) = during_apply();
    for second in 0..=120 {
        assert_eq!(fail(&retry_budget, 0, second), Retry::Again);
    }
    assert!(retry_budget.is_waiting());
    retry_budget.note_answer(true);
    assert!(!retry_budget.is_waiting());

    let heard = user.heard.lock().unwrap();
    assert_eq!(heard.len(), 3, "{heard:?}");
    assert!(heard[1].starts_with("Waiting for the state, for at most 8"));
    assert_eq!(heard[2], "The state answers again.");
}

#[test]
fn all_requests_share_the_ten_minutes_of_one_outage() {
    let (retry_budget, _) = during_apply();
    assert_eq!(fail(&retry_budget, 0, 1), Retry::Again);
    assert_eq!(fail(&retry_budget, 590, 599), Retry::Again);
    assert_eq!(fail(&retry_budget, 590, 600), Retry::GiveUp);
}

#[test]
fn answers_to_other_requests_do_not_prolong_the_wait_and_it_is_not_repeated() {
    let (retry_budget, _) = during_apply();
    assert_eq!(fail(&retry_budget, 0, 599), Retry::Again);
    retry_budget.note_answer(false);
    assert_eq!(fail(&retry_budget, 0, 600), Retry::GiveUp);

    retry_budget.note_answer(false);
    assert_eq!(fail(&retry_budget, 601, 602), Retry::Again);
    assert_eq!(fail(&retry_budget, 601, 605), Retry::GiveUp);
}

#[test]
fn an_interrupt_leaves_a_request_a_few_seconds() {
    let (retry_budget, user) = during_apply();
    user.has_interrupted.store(true, Ordering::Relaxed);
    assert!(!retry_budget.has_run_out());

    assert_eq!(fail(&retry_budget, 0, 3), Retry::Again);
    assert_eq!(fail(&retry_budget, 0, 4), Retry::GiveUp);
    assert!(retry_budget.has_run_out());
}

#[test]
fn the_wait_of_a_plan_is_shown_and_ends_at_an_interrupt() {
    let (retry_budget, user) = (RetryBudget::default(), Arc::new(User::default()));
    retry_budget.watch(user.clone());
    retry_budget.expect_results();
    assert!(!retry_budget.has_results());

    assert_eq!(fail(&retry_budget, 0, 5), Retry::AsUsual);
    assert_eq!(*user.heard.lock().unwrap(), ["Waiting for the state: 503."]);
    user.has_interrupted.store(true, Ordering::Relaxed);
    assert_eq!(fail(&retry_budget, 0, 6), Retry::GiveUp);
}
