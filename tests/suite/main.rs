//! Tests of the whole program.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]
#![allow(
    clippy::disallowed_methods,
    reason = "a test reads its own environment"
)]
#![allow(clippy::print_stdout, reason = "a test prints its figures")]

mod agent;
mod bad_input;
mod browser;
mod completions;
mod crash;
mod ephemerals;
mod estate;
mod functions;
mod imports;
mod install;
mod leaks;
mod library;
mod manual;
mod mishaps;
mod mistakes;
mod plans;
mod question;
mod rules;
mod saved;
mod team;
mod terragrunt;
mod testing;
mod tfstate;
mod tidy;
mod transcript;
mod traps;
mod viewer;
mod world;
