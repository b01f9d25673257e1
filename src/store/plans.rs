//! Plans that are stored in a state. Each is three objects: the plan and its summary never change,
//! and its progress changes by compare-and-swap.
//!
//! The plan object is written last and deleted first, so a plan that is listed is whole.

mod authors;
mod catalog;
mod claims;
mod collect;
mod progress;
mod status;
mod summary;

pub use authors::{AuthoredChange, Authors};
pub use catalog::{Baseline, ListedPlan, PlanCatalog};
pub use claims::{ClaimEnding, ClaimError};
pub use collect::PlanGc;
pub use progress::{AppliedChange, Claim, ClaimKind, PlanProgress};
pub use status::{PlanStatus, RecordFindings, Stored};
pub use summary::{Counts, Entry, Summary, Tags};

use crate::{Error, Object, PLANS, State, Versioned, WriteOutcome};
use pravo_model::{hash, json};
use std::collections::BTreeSet;

const PLAN: &str = "plan";
const SUMMARY: &str = "meta";
const PROGRESS: &str = "progress";

/// Returns the id of the plan with that digest.
pub fn id_of(digest: &str) -> String {
    format!("plan-{}", digest.get(..8).unwrap_or(digest))
}

fn key(id: &str, part: &str) -> String {
    format!("plans/{id}.{part}.json")
}

/// Splits a key into the plan's id and the part, if pravo could have written it.
fn split(key: &str) -> Option<(&str, &str)> {
    let (id, part) = key
        .strip_prefix("plans/")?
        .strip_suffix(".json")?
        .split_once('.')?;
    let digits = id.strip_prefix("plan-")?;
    let is_id = digits.len() == 8
        && digits
            .bytes()
            .all(|digit| matches!(digit, b'0'..=b'9' | b'a'..=b'f'));
    (is_id && [PLAN, SUMMARY, PROGRESS].contains(&part)).then_some((id, part))
}

impl State {
    /// Stores a plan.
    ///
    /// # Errors
    /// Fails if another plan has the same id, or the state can't be written.
    pub async fn store_plan(&self, summary: &Summary, plan: String) -> Result<(), Error> {
        self.refuse_if_sealed_since().await?;
        let id = &summary.id;
        for (part, text) in [
            (SUMMARY, json::pretty(summary)),
            (PROGRESS, "{}\n".to_owned()),
            (PLAN, plan),
        ] {
            if self.put(&key(id, part), text, None).await? == WriteOutcome::Refused {
                return Err(self.unfit(format!("has another plan with the id {id}; plan again")));
            }
        }
        Ok(())
    }

    /// Returns the ids of the stored plans.
    ///
    /// # Errors
    /// Fails if the backend can't be read.
    pub async fn plan_ids(&self) -> Result<BTreeSet<String>, Error> {
        let keys = self.keys(PLANS, ".json").await?;
        let whole = keys
            .iter()
            .filter_map(|key| split(key))
            .filter(|(_, part)| *part == PLAN);
        Ok(whole.map(|(id, _)| id.to_owned()).collect())
    }

    /// Returns the summary of one plan.
    ///
    /// # Errors
    /// Fails if it is gone or can't be read.
    pub async fn plan_summary(&self, id: &str) -> Result<Summary, Error> {
        self.parse_summary(&key(id, SUMMARY), &self.plan_part(id, SUMMARY).await?)
    }

    /// Returns the bytes of a plan.
    ///
    /// # Errors
    /// Fails if they are gone or are not those that were stored.
    pub async fn plan_bytes(&self, summary: &Summary) -> Result<Vec<u8>, Error> {
        let object = self.plan_part(&summary.id, PLAN).await?;
        self.check_digest(summary, &object).map(|()| object.bytes)
    }

    fn check_digest(&self, summary: &Summary, plan: &Object) -> Result<(), Error> {
        if hash::sha256_hex(&plan.bytes) == summary.digest {
            return Ok(());
        }
        Err(self.broken(
            &key(&summary.id, PLAN),
            "was altered: its digest no longer matches its id",
        ))
    }

    async fn plan_part(&self, id: &str, part: &str) -> Result<Object, Error> {
        let key = key(id, part);
        let found = self.objects().get(&key).await?;
        found.ok_or_else(|| self.broken(&key, "is not there; the plan was removed, so plan again"))
    }

    fn parse_summary(&self, key: &str, object: &Object) -> Result<Summary, Error> {
        let summary = Summary::parse(&object.bytes).map_err(|problem| self.broken(key, problem))?;
        if split(key) != Some((&summary.id, SUMMARY)) || id_of(&summary.digest) != summary.id {
            return Err(self.broken(key, "is the summary of another plan"));
        }
        Ok(summary)
    }

    async fn progress(&self, id: &str) -> Result<Versioned<PlanProgress>, Error> {
        let Object { bytes, version } = self.plan_part(id, PROGRESS).await?;
        let value = PlanProgress::parse(&bytes)
            .map_err(|problem| self.broken(&key(id, PROGRESS), problem))?;
        Ok(Versioned { value, version })
    }
}
