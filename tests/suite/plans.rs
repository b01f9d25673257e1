//! Plans in the situations that users of other tools report, against the provider of the tests.

mod answers;
mod doubts;
mod drift;
mod folder;
mod folder_histories;
mod groups;
mod instances;
mod jobs;
mod large;
mod messages;
mod moves;
mod order;
mod partial;
mod parts;
mod processes;
mod quick;
mod random;
mod reads;
mod saved;
mod secrets;
mod stopped;
mod uses;

use crate::estate::Estate;
use crate::world::has;
use std::time::{Duration, Instant};

/// Short forms for the tests: `a: T & {…}` is a thing named after its field, `L` a data source.
pub(crate) fn spelt_out(short: &str) -> String {
    let line = |line: &str| {
        let name = line.trim().split(':').next().unwrap();
        let thing = format!(": $test.#Resource.test_thing & {{name: *\"{name}\" | string}}");
        line.replace(": T", &thing)
            .replace(": L", ": $test.#Data.test_lookup")
            + "\n"
    };
    short.split([';', '\n']).map(line).collect()
}

/// An estate of which nothing is applied.
pub(crate) fn fresh(short: &str) -> Estate {
    Estate::new("6", &spelt_out(short))
}

/// An estate that is applied.
pub(crate) fn lease_status(short: &str) -> Estate {
    let estate = fresh(short);
    estate.apply();
    estate.forget();
    estate
}

pub(crate) fn edit(estate: &Estate, short: &str) {
    estate.declare(&spelt_out(short));
}

/// So many things, `t0` and on, with a note.
pub(crate) fn things(count: usize, note: usize) -> String {
    (0..count)
        .map(|n| format!("t{n}: T & {{note: \"{note}\"}};"))
        .collect()
}

#[track_caller]
pub(crate) fn wait_until(mut holds: impl FnMut() -> bool) {
    let timeout = Instant::now() + Duration::from_secs(60);
    while !holds() {
        assert!(Instant::now() < timeout, "it does not happen");
        std::thread::sleep(Duration::from_millis(10));
    }
}
