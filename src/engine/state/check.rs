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
            match conformance::check(&objects, &directory, RACERS, ROUNDS).await {
                Err(conformance::Failure::Error(error)) => Err(error),
                checked => Ok(checked.err()),
            }
        };

        let (broken_rule, conditional_deletes) = match &location {
            StateLocation::Local(path) => {
                let (checked, path) = (
                    context.wait(check),
                    context.root.join(path).join(&directory),
                );
                let cleared = std::fs::remove_dir_all(&path);
                let broken_rule = checked?;
                cleared.map_err(|error| format!("cannot remove {}: {error}", path.display()))?;
                (broken_rule, true)
            }
            StateLocation::Bucket(bucket) => {
                let bucket = context.storage.bucket(bucket)?;
                let support = context.wait(bucket.probe())?;
                let (checked, cleared) =
                    (context.wait(check), context.wait(bucket.clear(&directory)));
                let broken_rule = checked?;
                if broken_rule.is_some() && bucket.has_assumed_delete() {
                    return Err(Error::failed(format!(
                        "a request to {location} failed during the check, so a race has no known \
                         winner; run the check again"
                    )));
                }
                if broken_rule.is_none() {
                    cleared?;
                }
                (broken_rule, support.conditional_deletes)
            }
        };

        if let Some(wrong) = broken_rule {
            return Err(Error::failed(format!(
                "state at {location} cannot be locked safely: {wrong}; use another store"
            )));
        }
        Ok(StoreCheck {
            location: location.to_string(),
            conditional_deletes,
        })
    }
}
