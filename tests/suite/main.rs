//! Tests of the whole program, with one module for each area of the product.
//!
//! Tests with `any_store` in their name use the store that `.ci/stores` names; see `Site::any`.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]
#![allow(
    clippy::disallowed_methods,
    reason = "a test reads its own environment"
)]
#![allow(clippy::print_stdout, reason = "a test prints its figures")]

mod applies;
mod backends;
mod cue;
mod earlier;
mod front_ends;
mod install;
mod jobs;
mod manual;
mod plans;
mod providers;
mod review;
mod roots;
mod saved_plans;
mod sealed;
mod secrets;
mod stories;
mod support;
mod test_command;
mod tfstate;
mod tidy;
