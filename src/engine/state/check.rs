//! Tests that the backend of the state can be locked safely.

use super::StateEditor;
use crate::context::Context;
use crate::error::Error;
use pravo_model::StateLocation;
use pravo_store::conformance;
use uuid::Uuid;

/// The number of times that each race is run.
const ROUNDS: usize = 20;

/// The number of concurrent writers.
const RACERS: usize = 4;

/// The result of [`StateEditor::check_store`]. It serialises as `pravo state check-store --json`.
#[derive(Clone, Debug, serde::Serialize)]
#[non_exhaustive]
pub struct StoreCheck {
    /// The location of the state.
    #[serde(rename = "place")]
    pub location: String,
    /// True if the backend keeps the conditions on deletes.
    pub conditional_deletes: bool,
}

impl StateEditor {
    /// Races writers on the backend, to see that it can be locked safely.
    ///
    /// # Errors
    /// Fails if a race has no single winner.
    pub fn check_store(&self) -> Result<StoreCheck, Error> {
        let context = &Context::begin(&self.project);
        let location = context.settings()?.state;
        let (objects, directory) = (
            context.storage.objects(&location)?,
            format!("check-{}", Uuid::new_v4()),
        );
        let check = async {
            objects.prepare().await?;
            conformance::check(&objects, &directory, RACERS, ROUNDS)
                .await
                .map_err(|error| match error {
                    conformance::Failure::Error(error) => error.into(),
                    wrong => Error::failed(format!(
                        "state at {location} cannot be locked safely: {wrong}; use another store"
                    )),
                })
        };
        let conditional_deletes = match &location {
            StateLocation::Local(path) => {
                let (checked, path) = (
                    context.wait(check),
                    context.root.join(path).join(&directory),
                );
                let cleared = std::fs::remove_dir_all(&path);
                checked?;
                cleared.map_err(|error| format!("cannot remove {}: {error}", path.display()))?;
                true
            }
            StateLocation::Bucket(bucket) => {
                let bucket = context.storage.bucket(bucket)?;
                let support = context.wait(bucket.probe())?;
                context
                    .wait(check)
                    .and(context.wait(bucket.clear(&directory)))?;
                support.conditional_deletes
            }
        };
        Ok(StoreCheck {
            location: location.to_string(),
            conditional_deletes,
        })
    }
}
