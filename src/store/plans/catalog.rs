//! Reads all stored plans of a state through one listing, so that unchanged ones cost no request.
//!
//! A listing may lag behind. So whoever claims, approves or removes a plan reads it again.

use super::{PLAN, PROGRESS, PlanProgress, SUMMARY, Summary, key, split};
use crate::{Error, ListedObject, Object, PLANS, Records, State, Versioned};
use pravo_model::policy::Policies;
use std::cmp::Reverse;
use std::collections::{BTreeSet, HashMap};
use tokio::sync::OnceCell;

/// The stored plans of a state.
#[derive(Debug, Default)]
pub struct PlanCatalog {
    /// The plans, newest first.
    pub plans: Vec<ListedPlan>,
    /// The errors of the summaries that can't be read.
    pub unreadable: Vec<Error>,
    /// The IDs of the plans that are half stored or half removed.
    pub(super) incomplete: Vec<String>,
}

/// A stored plan as a listing shows it.
#[derive(Debug)]
pub struct ListedPlan {
    /// The summary.
    pub summary: Summary,
    /// The progress, unless it can't be read.
    pub progress: Option<Versioned<PlanProgress>>,
}

/// The records and policies that many plans are compared with. Each are read at most once.
#[derive(Debug, Default)]
pub struct Baseline {
    records: OnceCell<Records>,
    policies: OnceCell<Policies>,
}

impl Baseline {
    /// Creates a baseline from records that were read already.
    pub fn of(records: Records) -> Self {
        Self {
            records: records.into(),
            policies: OnceCell::new(),
        }
    }

    /// Returns all records.
    ///
    /// # Errors
    /// See [`State::records`].
    pub async fn records(&self, state: &State) -> Result<&Records, Error> {
        self.records.get_or_try_init(|| state.records()).await
    }

    /// Returns all policies.
    ///
    /// # Errors
    /// See [`State::policies`].
    pub async fn policies(&self, state: &State) -> Result<&Policies, Error> {
        self.policies.get_or_try_init(|| state.policies()).await
    }
}

impl State {
    /// Reads the summaries and the progress of all stored plans.
    ///
    /// # Errors
    /// Fails if the plans can't be listed.
    pub async fn plan_catalog(&self) -> Result<PlanCatalog, Error> {
        let mut listing = self.objects().list_versions(PLANS).await?;
        let all = ids(&listing, |_| true);
        let whole = ids(&listing, |part| part == PLAN);

        listing.retain(|it| {
            split(&it.key).is_some_and(|(id, part)| part != PLAN && whole.contains(id))
        });
        let mut objects = self.read_listed(&listing).await;

        let mut catalog = PlanCatalog {
            incomplete: all.difference(&whole).cloned().collect(),
            ..PlanCatalog::default()
        };
        for id in &whole {
            let name = key(id, SUMMARY);
            let Some(summary) = objects.remove(&name) else {
                // Either the plan is being removed, or its summary is lost.
                if self.plan_part(id, PLAN).await.is_ok() {
                    catalog.unreadable.extend(self.plan_summary(id).await.err());
                }
                continue;
            };
            let progress = objects
                .remove(&key(id, PROGRESS))
                .and_then(|it| progress_in(it.ok()?));

            match summary.and_then(|object| self.parse_summary(&name, &object)) {
                Ok(summary) => catalog.plans.push(ListedPlan { summary, progress }),
                Err(error) => catalog.unreadable.push(error),
            }
        }

        catalog
            .plans
            .sort_by_key(|plan| Reverse(plan.summary.created));
        Ok(catalog)
    }

    /// Returns a listing of the plans that differs after every write to one of them.
    ///
    /// # Errors
    /// Fails if the plans can't be listed.
    pub async fn plan_versions(&self) -> Result<Vec<ListedObject>, Error> {
        let mut listing = self.objects().list_versions(PLANS).await?;
        for listed in &mut listing {
            if listed.version.is_none()
                && matches!(split(&listed.key), Some((_, PROGRESS)))
                && let Ok(Some(object)) = self.objects().get(&listed.key).await
            {
                listed.version = Some(object.version);
            }
        }
        Ok(listing)
    }

    /// Reads the objects that still exist, by key.
    async fn read_listed(
        &self,
        listing: &[ListedObject],
    ) -> HashMap<String, Result<Object, Error>> {
        let keys = ListedObject::keys(listing);
        let objects = match self.objects().get_listed(listing).await {
            Ok(objects) => objects.into_iter().map(Ok).collect(),
            Err(_) => self.one_by_one(&keys).await,
        };
        keys.into_iter()
            .zip(objects)
            .filter_map(|(key, object)| Some((key, object.transpose()?)))
            .collect()
    }
}

fn ids(listing: &[ListedObject], is_wanted: impl Fn(&str) -> bool) -> BTreeSet<String> {
    let parts = listing.iter().filter_map(|listed| split(&listed.key));
    parts
        .filter(|(_, part)| is_wanted(part))
        .map(|(id, _)| id.to_owned())
        .collect()
}

fn progress_in(object: Object) -> Option<Versioned<PlanProgress>> {
    Some(Versioned {
        value: PlanProgress::parse(&object.bytes).ok()?,
        version: object.version,
    })
}
