//! Lets equal data sources share one call of a plugin process.
//!
//! The first node that asks makes the call, and the others wait for its result, which may be an
//! error. `src/plan/known_types.rs` lists the types for which that is safe.

use crate::plugin::PluginError;
use pravo_model::{Data, Diagnostic, TransactionId};
use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};
use tokio::sync::OnceCell;

/// The object of a data source with its warnings, or the reason why there is none.
type Answer = Result<(Data, Vec<Diagnostic>), PluginError>;

/// The answers that one process has given.
#[derive(Default)]
pub(crate) struct SharedAnswers(Mutex<HashMap<ReadKey, Arc<Asked>>>);

/// The facts in which two reads have to agree.
#[derive(PartialEq, Eq, Hash)]
pub(crate) struct ReadKey {
    /// The transaction of the plan, because the next plan has to ask again.
    pub(crate) plan: TransactionId,
    pub(crate) type_name: String,
    pub(crate) config_hash: String,
}

struct Asked {
    config: Data,
    answer: OnceCell<Answer>,
}

impl SharedAnswers {
    /// Returns the answer to a question. `read` is awaited only if no equal question came before.
    pub(crate) async fn get(
        &self,
        read_key: ReadKey,
        config: &Data,
        read: impl Future<Output = Answer>,
    ) -> Answer {
        let asked = self.entry(read_key, config);

        // The hash leaves out ignored and write-only values, and the provider still sees those.
        if asked.config != *config {
            return read.await;
        }
        asked.answer.get_or_init(|| read).await.clone()
    }

    fn entry(&self, read_key: ReadKey, config: &Data) -> Arc<Asked> {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let asked = all.entry(read_key).or_insert_with(|| {
            Arc::new(Asked {
                config: config.clone(),
                answer: OnceCell::new(),
            })
        });
        Arc::clone(asked)
    }
}
