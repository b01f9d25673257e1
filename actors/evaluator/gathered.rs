//! The secrets that the evaluator has gathered, where nodes can read them without asking it.

use crate::secrets::Secrets;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// Holds the secrets of a run once they are gathered. Copies share them. Each call of a provider
/// needs them, and would else wait while the evaluator works on another thread.
#[derive(Clone, Default)]
pub(crate) struct Gathered(Arc<Mutex<Option<Arc<Secrets>>>>);

impl Gathered {
    /// Answers the secrets, unless they have to be gathered first.
    pub(crate) fn get(&self) -> Option<Arc<Secrets>> {
        self.lock().clone()
    }

    /// Takes all secrets, or `None` to have them gathered again.
    pub(super) fn set(&self, secrets: Option<Arc<Secrets>>) {
        *self.lock() = secrets;
    }

    /// Adds to the secrets, if they are gathered.
    pub(super) fn add(&self, add: impl FnOnce(&mut Secrets)) {
        if let Some(secrets) = &mut *self.lock() {
            add(Arc::make_mut(secrets));
        }
    }

    fn lock(&self) -> MutexGuard<'_, Option<Arc<Secrets>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
