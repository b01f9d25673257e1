//! Plans that are applied later, from a file or from the state.

mod carried_writes;
mod colleagues;
mod concurrent_commands;
mod parts;
mod stale;
mod stored;
