//! A wait that the host interrupts.

use super::*;

#[test]
fn a_stop_ends_the_wait_with_an_error() {
    let stop = Stop::default();
    let sleep = Sleep::new(stop.clone());
    let planned = Object::default().with("create_duration", "1h");
    std::thread::scope(|scope| {
        let waits = scope.spawn(|| sleep.create(planned).is_err());
        while !waits.is_finished() {
            stop.signal();
            std::thread::yield_now();
        }
        assert!(waits.join().unwrap());
    });
    let planned = Object::default().with("create_duration", "1ms");
    assert!(sleep.create(planned).is_ok(), "only waits of that moment");
}

#[test]
fn a_recorded_duration_that_is_none_is_an_error() {
    let prior = Object::default().with("destroy_duration", "x");
    assert!(Sleep::new(Stop::default()).delete(&prior).is_err());
}
