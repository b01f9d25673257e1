//! The plugins that ship in the pravo binary, and the server side of the plugin protocol. Start
//! with [`kit`].
//!
//! [`kit`] is the shared framework, each plugin is one module, and [`serve()`] runs one as a
//! process. Plugins use the real clock, randomness and files. The environment is passed in as data.

mod encoding;
mod environment;
mod keepers;
pub mod kit;
mod local;
mod null;
mod random;
mod secure;
mod serve;
mod terraform;
mod time;
mod tls;

pub use environment::Environment;
use kit::Plugin;
pub use serve::serve;
pub use terraform::WITH_STORE;

/// Returns the names of the bundled plugins, sorted.
pub fn names() -> [&'static str; 6] {
    ["local", "null", "random", "terraform", "time", "tls"]
}

/// Returns the version of the released plugin whose answers the bundled one gives.
pub fn version(name: &str) -> Option<&'static str> {
    match name {
        "local" => Some(local::VERSION),
        "null" => Some(null::VERSION),
        "random" => Some(random::VERSION),
        "terraform" => Some(terraform::VERSION),
        "time" => Some(time::VERSION),
        "tls" => Some(tls::VERSION),
        _ => None,
    }
}

/// A bundled plugin, to be called in this process.
pub fn plugin(name: &str, environment: &Environment) -> Option<Plugin> {
    match name {
        "local" => Some(local::plugin(environment.path())),
        "null" => Some(null::plugin()),
        "random" => Some(random::plugin()),
        "terraform" => Some(terraform::plugin()),
        "time" => Some(time::plugin()),
        "tls" => Some(tls::plugin()),
        _ if name == WITH_STORE.0 => Some(terraform::plugin_with_store()),
        _ => None,
    }
}

/// Returns the plugin that a program of that name is: `terraform-provider-NAME`, alone or followed
/// by a version such as `_v1.2.3_x5`, is `NAME` when that is bundled.
pub fn name_of_program(program: &str) -> Option<&'static str> {
    let rest = program.strip_prefix("terraform-provider-")?;
    let name = rest.split_once('_').map_or(rest, |(name, _)| name);
    names().into_iter().find(|bundled| *bundled == name)
}

#[cfg(test)]
mod tests;
