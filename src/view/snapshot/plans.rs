//! The plans of a snapshot, and which of them change each resource.

use pravo_engine::stored::Review;
use pravo_engine::{Address, Change, Error, FileStatus, PlanDocument, State};
use std::collections::HashMap;
use std::sync::{Arc, OnceLock};

/// The ID by which the page knows a plan that was given to the viewer.
pub(crate) const FILE: &str = "file";

/// A plan, with its changes by address. Those that its text does not show are left out.
pub(crate) struct Changes {
    pub(crate) plan: PlanDocument,
    indexes: HashMap<Address, usize>,
}

impl Changes {
    fn new(plan: PlanDocument) -> Arc<Self> {
        let indexes = plan
            .changes()
            .enumerate()
            .filter(|(_, change)| change.is_shown())
            .map(|(index, change)| (change.address().clone(), index))
            .collect();
        Arc::new(Self { plan, indexes })
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = Change<'_>> {
        self.plan.changes().filter(Change::is_shown)
    }

    pub(crate) fn get(&self, address: &Address) -> Option<Change<'_>> {
        self.plan.change_at(*self.indexes.get(address)?)
    }
}

/// A stored plan, or one that was given to the viewer.
pub(crate) struct ShownPlan {
    pub(crate) id: String,
    pub(crate) name: Option<String>,
    /// `None` unless it is stored.
    pub(crate) review: Option<Review>,
    /// The status of a plan file, or the reason why that is not known.
    pub(crate) file_status: Option<Result<FileStatus, String>>,
    /// A stored plan is read when a page first asks for it.
    changes: OnceLock<Arc<Changes>>,
}

impl ShownPlan {
    /// Wraps a plan that has been read already. Its name is its file or its ID, if it has one.
    pub(crate) fn given(plan: PlanDocument) -> Self {
        Self {
            id: FILE.to_owned(),
            name: plan.name().map(str::to_owned),
            review: plan.review().cloned(),
            file_status: None,
            changes: Changes::new(plan).into(),
        }
    }

    /// Returns the changes, and reads them from the state if needed.
    pub(crate) fn changes(&self, state: Option<&State>) -> Result<&Changes, String> {
        if let Some(changes) = self.changes.get() {
            return Ok(changes);
        }
        let (state, review) = state
            .zip(self.review.as_ref())
            .ok_or("The state is not open.")?;
        let plan = state
            .stored_plans()
            .find(&review.id)
            .and_then(|it| it.read());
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
    pub(super) fn read(state: &State, last: &Self, errors: &mut Vec<Error>) -> Result<Self, Error> {
        let reviews = state.stored_plans().list(true)?;
        errors.extend(reviews.unreadable);
        let mut plans = Self::default();
        plans.all.extend(last.get(FILE).cloned());
        for review in reviews.found {
            let left = if review.status.is_open() {
                review.unapplied_changes().cloned().collect()
            } else {
                Vec::new()
            };
            let is_same = |known: &Review| {
                known.status == review.status
                    && known.unapplied_changes().eq(review.unapplied_changes())
            };
            let known = last
                .get(&review.id)
                .filter(|it| it.review.as_ref().is_some_and(is_same));
            let plan = Arc::new(ShownPlan {
                id: review.id.clone(),
                name: Some(review.id.clone()),
                changes: known.map(|it| it.changes.clone()).unwrap_or_default(),
                review: Some(review),
                file_status: None,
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
