//! Commands in CI: what scripts rely on, locks, and jobs that overlap.

mod families;
mod lock_races;
mod locks;
mod pull_requests;
mod scripting;
mod trunk;
