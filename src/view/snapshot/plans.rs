//! The plans of a snapshot, and which of them change each resource.

use pravo_engine::Error;
use pravo_engine::state::Reader;
use pravo_engine::stored::Review;
use pravo_plan::{Change, Plan};
use pravo_state::Address;
use std::collections::HashMap;
use std::sync::{Arc, OnceLock};

/// The ID by which the page knows a plan that was given to the viewer.
pub(crate) const FILE: &str = "file";

/// A plan, with its changes by address. Those that its text does not show are left out.
pub(crate) struct Changes {
    pub(crate) plan: Plan,
    positions: HashMap<Address, usize>,
}

impl Changes {
    fn new(mut plan: Plan) -> Arc<Self> {
        plan.changes.retain(Change::is_shown);
        let addresses = plan.changes.iter().map(|change| change.address.clone());
        let positions = addresses.zip(0..).collect();
        Arc::new(Self { plan, positions })
    }

    pub(crate) fn get(&self, address: &Address) -> Option<&Change> {
        self.positions
            .get(address)
            .map(|at| &self.plan.changes[*at])
    }
}

/// A stored plan, or one that was given to the viewer.
pub(crate) struct ShownPlan {
    pub(crate) id: String,
    pub(crate) name: Option<String>,
    /// `None` unless it is stored.
    pub(crate) review: Option<Review>,
    /// A stored plan is read when a page first asks for it.
    changes: OnceLock<Arc<Changes>>,
}

impl ShownPlan {
    /// Wraps a plan that has been read already. Its name is its file or its ID, if it has one.
    pub(crate) fn given(name: Option<String>, plan: Plan, review: Option<Review>) -> Self {
        Self {
            id: FILE.to_owned(),
            name,
            review,
            changes: Changes::new(plan).into(),
        }
    }

    /// Returns the changes, and reads them from the state if needed.
    pub(crate) fn changes(&self, reader: Option<&Reader>) -> Result<&Changes, String> {
        if let Some(changes) = self.changes.get() {
            return Ok(changes);
        }
        let (reader, review) = reader
            .zip(self.review.as_ref())
            .ok_or("The state is not open.")?;
        let plan = reader.stored_plans().read(&review.summary);
        let plan = plan.map_err(|error| error.to_string())?;
        Ok(self.changes.get_or_init(|| Changes::new(plan)))
    }
}

/// All plans: the file first, then the stored ones, newest first.
#[derive(Clone, Default)]
pub(crate) struct Plans {
    pub(crate) all: Vec<Arc<ShownPlan>>,
    /// For each address, the open stored plans that still have a change on it.
    pub(crate) by_address: HashMap<Address, Vec<Arc<ShownPlan>>>,
}

impl Plans {
    /// Reads the stored plans. The plan file is that of `last`.
    pub(super) fn read(
        reader: &Reader,
        last: &Self,
        errors: &mut Vec<Error>,
    ) -> Result<Self, Error> {
        let (reviews, unreadable) = reader.stored_plans().list(true)?;
        errors.extend(unreadable);
        let mut plans = Self::default();
        plans.all.extend(last.get(FILE).cloned());
        for review in reviews {
            let (summary, stored) = (&review.summary, &review.stored);
            let is_left = |address: &&Address| {
                stored.status.is_open() && !stored.progress.applied.contains_key(*address)
            };
            let left = Vec::from_iter(summary.counted().filter(is_left).cloned());
            let is_same = |known: &Review| known.stored.progress.applied == stored.progress.applied;
            let known = last
                .get(&summary.id)
                .filter(|it| it.review.as_ref().is_some_and(is_same));
            let plan = Arc::new(ShownPlan {
                id: summary.id.clone(),
                name: Some(summary.id.clone()),
                changes: known.map(|it| it.changes.clone()).unwrap_or_default(),
                review: Some(review),
            });
            for address in left {
                plans
                    .by_address
                    .entry(address)
                    .or_default()
                    .push(Arc::clone(&plan));
            }
            plans.all.push(plan);
        }
        Ok(plans)
    }

    /// Returns the same stored plans with another plan file.
    pub(crate) fn with_file(&self, file: ShownPlan) -> Arc<Self> {
        let mut plans = self.clone();
        plans.all.retain(|plan| plan.id != FILE);
        plans.all.insert(0, Arc::new(file));
        Arc::new(plans)
    }

    pub(crate) fn get(&self, id: &str) -> Option<&Arc<ShownPlan>> {
        self.all.iter().find(|plan| plan.id == id)
    }

    /// Returns the open stored plans that still have a change on an address.
    pub(crate) fn on(&self, address: &Address) -> &[Arc<ShownPlan>] {
        self.by_address.get(address).map_or(&[], Vec::as_slice)
    }
}
