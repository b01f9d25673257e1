//! `pravo state check-store`: tests the place of the state, alone and with racing writers.

use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_state::StateLocation;
use pravo_store::conformance;
use serde_json::json;
use uuid::Uuid;

/// How often each race is run.
const ROUNDS: usize = 20;

/// How many write at once.
const RACERS: usize = 4;

/// Runs the command.
pub(super) fn run(context: &Context) -> Result<Code, Failure> {
    let place = context.settings()?.state;
    let (objects, folder) = (
        context.objects(&place)?,
        format!("check-{}", Uuid::new_v4()),
    );
    let check = async {
        objects.prepare().await?;
        conformance::check(&objects, &folder, RACERS, ROUNDS)
            .await
            .map_err(|failure| match failure {
                conformance::Failure::Error(error) => error.into(),
                wrong => Failure::new(format!(
                    "state at {place} cannot be locked safely: {wrong}; use another store"
                )),
            })
    };
    let conditional_deletes = match &place {
        StateLocation::Local(path) => {
            let (checked, path) = (context.wait(check), path.join(&folder));
            let cleared = std::fs::remove_dir_all(&path);
            checked?;
            cleared.map_err(|error| format!("cannot remove {}: {error}", path.display()))?;
            true
        }
        StateLocation::Bucket(location) => {
            let bucket = context.bucket(location)?;
            let support = context.wait(bucket.probe())?;
            context
                .wait(check)
                .and(context.wait(bucket.clear(&folder)))?;
            support.conditional_deletes
        }
    };
    let release = match conditional_deletes {
        true => "It keeps conditions on deletes, so a released lock is deleted.",
        false => {
            "It does not keep conditions on deletes, so a released lock stays and is marked \
             as free."
        }
    };
    let text =
        format!("{place} is safe to lock: each race of writers had one winner.\n{release}\n");
    context.report(
        &text,
        &json!({"place": place.to_string(), "conditional_deletes": conditional_deletes}),
    );
    Ok(Code::Done)
}
