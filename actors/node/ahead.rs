//! Has a provider check the configuration of a node that waits for a permit.
//!
//! The check of a configuration touches no infrastructure, so it needs no permit. The checks of
//! many nodes then travel together, and the plugin has work while its other answers are read.

use crate::plugin::{Plugin, Problem};
use crate::provider::{Provider, Running};
use crate::world::World;
use actix::Addr;
use pravo_state::{Data, Diagnostic, Mode};
use std::sync::Arc;

/// The answer of a provider to the check of a configuration: its warnings, or why it refuses.
pub(crate) type Checked = Result<Vec<Diagnostic>, Problem>;

/// Has the configuration of a resource checked, if no permit is free and its plugin runs already.
/// With a single permit nothing is checked, as that is how people ask for one call at a time.
pub(super) async fn check(
    world: &World,
    provider: &Addr<Provider>,
    (kind, config): (&str, &Data),
) -> Option<(Arc<dyn Plugin>, Checked)> {
    if world.parallelism == 1 || world.permits.available_permits() > 0 || world.halt.is_set() {
        return None;
    }
    let plugin = provider.send(Running).await.ok()??;
    let checked = plugin.validate(Mode::Managed, kind, config).await;
    Some((plugin, checked.map_err(Problem::from)))
}
