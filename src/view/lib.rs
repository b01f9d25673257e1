//! The viewer: a read-only web page about a state and its plans. Start with [`Viewer`].
//!
//! A `watcher` thread keeps a `snapshot` of the state. The `server` computes each `answer` from the
//! latest snapshot, as JSON without sensitive values, and the scripts in `page` display it.

mod answer;
mod export;
mod page;
mod server;
mod snapshot;
mod watcher;

pub use export::export;
pub use server::Viewer;
