//! The saved plans that were applied: one object for each, which outlasts the plan and the log.

use super::update::{Start, Update};
use super::{APPLIED, State};
use crate::{Error, Object};
use pravo_model::applied_plan::{AppliedPart, AppliedPlan};
use pravo_model::json;

impl State {
    /// Returns what the copies of the plan with this digest have done.
    ///
    /// # Errors
    /// Fails if the object is unreadable or damaged.
    pub async fn applied_plan(&self, digest: &str) -> Result<AppliedPlan, Error> {
        let key = key_of(digest);
        self.parse_applied_plan(&key, self.objects.get(&key).await?.as_ref())
    }

    /// Adds an apply to those of the plan with this digest.
    ///
    /// # Errors
    /// Fails if the object is damaged, or can't be read or written.
    pub async fn add_applied_part(&self, digest: &str, part: &AppliedPart) -> Result<(), Error> {
        let key = key_of(digest);
        let add = |stored: Option<&Object>| {
            let mut plan = self.parse_applied_plan(&key, stored)?;
            plan.parts.push(part.clone());
            Ok::<_, Error>((Update::Write(json::pretty(&plan)), ()))
        };

        // Most plans are applied at once.
        self.update(&key, Start::Guessed(None), add).await.map(drop)
    }

    fn parse_applied_plan(&self, key: &str, object: Option<&Object>) -> Result<AppliedPlan, Error> {
        let Some(object) = object else {
            return Ok(AppliedPlan::default());
        };
        json::parse(&object.bytes)
            .map_err(|problem| self.broken(key, format!("{problem}; make a new plan")))
    }
}

fn key_of(digest: &str) -> String {
    format!("{APPLIED}{digest}.json")
}
