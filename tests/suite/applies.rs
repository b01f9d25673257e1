//! The order of an apply, and what it leaves when it is stopped.

mod destroy_order;
#[cfg(target_os = "linux")]
mod inputs;
mod interrupts;
mod kills;
mod many_creates;
mod marks_for_refresh;
mod order;
mod prompt;
mod rounds;
mod rounds_as_one;
