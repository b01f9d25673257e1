//! Which parts of a plan nobody may read, although their schemas do not say so.

use crate::evaluator::{FindSecrets, KnownSecrets};
use crate::run::RunError;
use crate::secrets::Secrets;
use crate::world::World;
use pravo_plan::{Change, Path};
use pravo_state::Record;

/// The parts of an object that its record names as sensitive.
pub(super) fn recorded(record: Option<&Record>) -> Vec<Path> {
    let paths = record
        .into_iter()
        .flat_map(|record| &record.extras.sensitive);
    paths.filter_map(|text| Path::parse(text)).collect()
}

/// Marks what is made from sensitive values, in the objects as they are and as they will be.
pub(in crate::planner) async fn mark(
    world: &World,
    changes: &mut [Change],
) -> Result<(), RunError> {
    let has_secrets = !world.estate.secrets.is_empty() || !world.estate.with_secrets.is_empty();
    let wanted = changes.iter_mut().filter(|c| has_secrets && !c.removed);
    let mut wanted: Vec<&mut Change> = wanted.collect();
    if !wanted.is_empty() {
        let addresses = wanted.iter().map(|change| change.address.clone()).collect();
        let found = world.evaluator.send(FindSecrets(addresses)).await;
        let found = found.map_err(|_| ended())?;
        for (change, paths) in wanted.iter_mut().zip(found?) {
            change.extras.sensitive = paths;
        }
    }
    mark_repeated(world, changes).await
}

/// Marks what repeats a known secret: a provider may return it under another name.
async fn mark_repeated(world: &World, changes: &mut [Change]) -> Result<(), RunError> {
    if changes.is_empty() {
        return Ok(());
    }
    let known = world.evaluator.send(KnownSecrets).await;
    let mut secrets = Secrets::clone(&*known.map_err(|_| ended())?);
    // The evaluator knows nothing of objects that are declared no more.
    for change in changes.iter().filter(|change| change.removed) {
        if let Some(object) = &change.before {
            secrets.take(&change.schema, object);
        }
    }
    if secrets.is_empty() {
        return Ok(());
    }
    for change in changes {
        let kind = change.schema.implied_type();
        if let Some(object) = &change.before {
            secrets.add_repeated(&mut change.extras.sensitive_before, &kind, object);
        }
        if let Some(object) = &change.after {
            secrets.add_repeated(&mut change.extras.sensitive, &kind, object);
        }
        for id in &mut change.extras.deposed {
            id.take_if(|id| secrets.is_in(id));
        }
    }
    Ok(())
}

fn ended() -> RunError {
    RunError::failed("the evaluator ended")
}
