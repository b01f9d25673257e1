//! Makes a state equal to a state file of Terraform, and keeps the sync record in
//! `meta.json`.

use super::Edit;
use crate::locks::LOCKS;
use crate::{Error, LockError, Locker, META, NEWEST, POLICIES, State};
use futures_util::{StreamExt, TryStreamExt, stream};
use pravo_model::meta::{Dialect, TfstateSync};
use pravo_model::terraform::TfstateVersion;
use pravo_model::{
    Action, Address, Mode, OutputEdits, Outputs, Record, Step, Transaction, TransactionId,
    TransactionKind,
};
use std::collections::BTreeMap;
use std::time::Duration;

/// The number of records that are written at once.
const AT_ONCE: usize = 32;
/// The time to wait for another command that is importing the same file.
const TIMEOUT: Duration = Duration::from_secs(600);

/// The contents of a state file, which replace those of a state.
#[derive(Clone, Copy)]
pub struct TakenOver<'a> {
    /// The version of the file.
    pub version: &'a TfstateVersion,
    /// Its resources and data sources.
    pub records: &'a BTreeMap<Address, Record>,
    /// Its outputs.
    pub outputs: &'a Outputs,
    /// The tool that has written it, if that is known.
    pub dialect: Option<Dialect>,
    /// True if the backend has no file.
    pub is_from_elsewhere: bool,
}

impl State {
    /// Changes the sync record for Terraform's state. `change` gets the stored sync record, and
    /// returns false to leave it. Returns the last result of `change`.
    ///
    /// # Errors
    /// Fails if the state can't be read or written.
    pub async fn change_sync(
        &self,
        mut change: impl FnMut(&mut TfstateSync) -> bool,
    ) -> Result<bool, Error> {
        self.change_meta(|meta| change(meta.terraform.get_or_insert_default()))
            .await
    }

    /// Fails if the backend ignores letter case, and two addresses differ in nothing else.
    async fn refuse_collisions(
        &self,
        mut addresses: impl Iterator<Item = &Address>,
    ) -> Result<(), Error> {
        let mut seen = BTreeMap::new();
        let pair =
            addresses.find_map(|it| Some((seen.insert(it.as_str().to_ascii_lowercase(), it)?, it)));
        let Some((kept, wanted)) = pair else {
            return Ok(());
        };

        // A seal takes the metadata under this name for a damaged object.
        match self.objects().get(&META.to_uppercase()).await {
            Ok(None) => Ok(()),
            Err(error) if !error.is_damage() => Err(error),
            _ => Err(Error::Collision {
                kept: kept.clone(),
                wanted: wanted.clone(),
            }),
        }
    }

    /// Copies the policies, the locks and the mark of the newest job to a state in memory. A plan
    /// that is made there then sees all that its apply will find after the import.
    ///
    /// # Errors
    /// Fails if this state can't be read.
    pub async fn copy_what_outlasts_an_import(&self, to: &Self) -> Result<(), Error> {
        if self.meta().is_none() {
            return Ok(());
        }

        let objects = self.objects();
        let (policies, locks) = tokio::try_join!(objects.list(POLICIES), objects.list(LOCKS))?;
        let keys = [policies, locks, vec![NEWEST.to_owned()]].concat();
        for (key, object) in keys.iter().zip(objects.get_many(&keys).await?) {
            if let Some(object) = object {
                to.objects().put(key, object.bytes.to_vec(), None).await?;
            }
        }
        Ok(())
    }
}

impl Locker {
    /// Replaces all records and outputs by those of a state file. `is_due` gets the stored sync
    /// record under a lock, since another command may have been faster. Returns false if it said
    /// no.
    ///
    /// The sync record gets the file's digest last, so an import that is killed is done again.
    ///
    /// # Errors
    /// Fails if the state can't be written.
    pub async fn import_tfstate(
        &self,
        file: TakenOver<'_>,
        is_due: impl Fn(&TfstateSync) -> bool,
    ) -> Result<bool, LockError> {
        self.state().refuse_collisions(file.records.keys()).await?;

        let lock = Address::from_steps(&[Step::Field("$tfstate".to_owned())]);
        let txn = TransactionId::make(self.clock.as_ref());
        let mut edit = Edit::hold(self, &[lock.clone()].into(), txn.clone(), TIMEOUT).await?;
        edit.done.insert(lock);

        let begun = async {
            let has_begun = self.state().change_sync(|sync| {
                let is_due = is_due(sync);
                sync.begin_import(file.dialect);
                is_due
            });
            if !has_begun.await? {
                return Ok(None);
            }
            let transaction = Transaction::new(
                txn,
                TransactionKind::Import,
                self.holder().clone(),
                self.clock.now(),
            );
            self.state().begin(transaction).await.map(Some)
        };
        let open = match begun.await {
            Ok(Some(open)) => open,
            other => return Ok(other.and(edit.release().await).map(|()| false)?),
        };

        let done = edit.replace_all(file).await;
        edit.end(open, done, Transaction::TAKEN_OVER).await?;
        Ok(true)
    }
}

impl Edit {
    async fn replace_all(&mut self, file: TakenOver<'_>) -> Result<usize, Error> {
        let state = self.locker.state().clone();
        let old = state.records().await?;

        let writes = file.records.values().map(async |record| {
            let before = old.get(&record.addr);
            let revision = before.map_or(0, |it| it.revision);
            let next = Record {
                revision: revision + 1,
                generation: Some(self.txn.clone()),
                ..self.next(record)
            };
            state
                .put_record(&next, before.map(|it| &it.version))
                .await
                .map(|_| (next.addr, revision))
        });
        let written: Vec<_> = stream::iter(writes).buffered(AT_ONCE).try_collect().await?;
        for (address, before) in written {
            self.note(&address, Action::Import, before, before + 1);
        }

        let others = old
            .values()
            .filter(|it| !file.records.contains_key(&it.addr));
        self.remove(&Vec::from_iter(others.map(|it| it.as_ref().clone())))
            .await?;

        let removed = state
            .outputs()
            .await?
            .unwrap_or_default()
            .0
            .into_keys()
            .collect();
        state
            .merge_outputs(&OutputEdits {
                set: file.outputs.0.clone(),
                removed,
            })
            .await?;

        let resources = file.records.values().filter(|it| it.mode == Mode::Managed);
        let resources = resources.count();
        state
            .change_sync(|sync| {
                sync.finish_import(file.version, &self.txn, resources, file.is_from_elsewhere);
                true
            })
            .await?;
        Ok(file.records.len())
    }
}
