//! The tests of `pravo-cue`. They link the library, because unit tests would compile this large
//! and optimised crate a second time.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

mod builtin;
mod decode;
mod eval;
mod format;
mod jsonschema;
mod number;
mod print;
mod regexp;
mod syntax;

// These private modules stand alone, so they are compiled here with their unit tests.
#[path = "../../eval/model/program/origins.rs"]
mod origins;
#[path = "../../print/printer/recent.rs"]
mod recent;
