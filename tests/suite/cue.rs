//! The language CUE, as the commands of pravo read it.

mod bad_input;
mod functions;
mod mistakes;
mod rules;
