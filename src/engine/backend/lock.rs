//! Looks at, takes and releases Terraform's lock, in each form that the backends give it.
//!
//! Read next: `lock_share.rs` says when a job does so.

use super::local_file::{self, LockMode, LockedFile};
use super::server;
use crate::error::Error;
use crate::storage::Storage;
use pravo_actors::codes;
use pravo_bucket::LockPlace;
use pravo_model::BucketLocation;
use pravo_model::meta::Cloud;
use pravo_model::terraform::LockInfo;
use pravo_model::text::one_line;
use pravo_spec::terraform::{Server, Tfstate};
use pravo_store::State;

/// One lock of a state file. The backend `s3` may have two, or none.
pub(super) struct BackendLock {
    place: Tfstate,
    form: Form,
    /// True once this job has seen that its state holds the lock.
    is_taken: bool,
    /// True if the state held it already when this job last asked for it in a bucket.
    was_held: bool,
    /// True if this job may not take it, and so has nothing to release.
    is_denied: bool,
}

enum Form {
    /// A lock of the operating system, and the file with this path that describes it.
    Disk(String, Option<LockedFile>),
    Bucket(Box<BucketLocation>, LockPlace),
    Server(Server),
}

/// Fails while Terraform holds its lock. A lock of the state `own` does not count.
pub(crate) fn refuse_if_locked(
    storage: &Storage,
    place: Option<&Tfstate>,
    own: Option<&State>,
) -> Result<(), Error> {
    for lock in place.map(BackendLock::all_of).unwrap_or_default() {
        let Some(holder) = lock.holder(storage)? else {
            continue;
        };

        let list = own
            .map(|it| storage.wait(it.shared_lock()))
            .transpose()?
            .flatten();
        let is_own = list.is_some_and(|it| it.id == holder.id || holder.id.is_empty());
        // The last job of that state may have released the lock and deleted its list in between.
        if !is_own && lock.holder(storage)?.as_ref() == Some(&holder) {
            return Err(lock.refusal(&holder));
        }
    }
    Ok(())
}

impl BackendLock {
    /// Returns the locks that a Terraform may hold on a file, in the order in which it takes them.
    pub(super) fn all_of(place: &Tfstate) -> Vec<Self> {
        let mut forms = Vec::new();
        if let Some(server) = &place.server {
            forms.push(Form::Server(server.clone()));
        } else if let Some(bucket) = &place.bucket {
            let mut tagged = Box::new(bucket.clone());
            tagged.settings.use_lock_tags();
            let lease = || LockPlace::Lease(place.path.clone());
            forms.push(Form::Bucket(
                tagged,
                place.lock_path().map_or_else(lease, LockPlace::File),
            ));

            if let Some(table) = bucket.settings.get("dynamodb_table") {
                let item = LockPlace::Item {
                    table: table.to_owned(),
                    key: format!("{}/{}", bucket.bucket, place.path),
                };
                forms.push(Form::Bucket(bucket.clone().into(), item));
            }
        } else {
            forms.extend(place.lock_path().map(|it| Form::Disk(it, None)));
        }

        let lock = |form| Self {
            place: place.clone(),
            form,
            is_taken: false,
            was_held: false,
            is_denied: false,
        };
        forms.into_iter().map(lock).collect()
    }

    /// Returns false for the lock file of an `s3` backend that does not ask for one. Another
    /// commit may ask for it, so pravo still looks there.
    pub(super) fn is_used(&self) -> bool {
        match &self.form {
            Form::Bucket(bucket, LockPlace::File(_)) if bucket.cloud == Cloud::Aws => {
                bucket.settings.is_on("use_lockfile")
            }
            _ => true,
        }
    }

    /// Returns true if the last [`BackendLock::take`] had nothing to do.
    pub(super) fn was_held(&self) -> bool {
        self.was_held
    }

    /// Returns true if a read shows that the lock has the ID of `own`, or is unused and free.
    pub(super) fn is_held_by(&self, storage: &Storage, own: &LockInfo) -> bool {
        self.holder(storage).is_ok_and(|holder| match holder {
            Some(holder) => holder.id == own.id,
            None => !self.is_used(),
        })
    }

    /// Takes the lock, or checks that it still has the ID of `own`. With `is_new`, that ID has
    /// never been used.
    pub(super) fn take(
        &mut self,
        storage: &Storage,
        own: &LockInfo,
        is_new: bool,
    ) -> Result<(), Error> {
        self.was_held = false;
        let taken = self.try_to_take(storage, own, is_new);
        self.is_denied = !self.is_taken
            && taken
                .as_ref()
                .is_err_and(|it| it.has_code(codes::ACCESS_DENIED));
        taken
    }

    fn try_to_take(
        &mut self,
        storage: &Storage,
        own: &LockInfo,
        is_new: bool,
    ) -> Result<(), Error> {
        let is_used = self.is_used();
        let holder = match &mut self.form {
            _ if !is_used => self.holder(storage)?.unwrap_or_else(|| own.clone()),
            Form::Disk(path, file) => {
                if file.is_none() {
                    *file = LockedFile::take(storage, &self.place, LockMode::Shared)?;
                }
                if file.is_none() {
                    return Err(self.refusal(&LockInfo::default()));
                }
                local_file::describe_lock(storage, path, own)?
            }
            Form::Bucket(bucket, place) => {
                let bucket = storage.file_bucket(bucket)?;
                let taken = storage.wait(bucket.take_lock(place.clone(), own.clone(), is_new))?;
                self.was_held = taken.was_held && taken.holder.id == own.id;
                taken.holder
            }
            Form::Server(host) => match server::ask(storage, &self.place, host, |it| it.lock(own))?
            {
                // Some servers do not say who holds their lock.
                holder if holder.id.is_empty() && self.is_taken => own.clone(),
                holder => holder,
            },
        };

        self.is_taken = holder.id == own.id;
        tracing::debug!(file = %self.place, id = holder.id, is_taken = self.is_taken, "asked for Terraform's lock");
        if self.is_taken {
            Ok(())
        } else {
            Err(self.refusal(&holder))
        }
    }

    /// Releases the lock if it has the ID of `own`.
    pub(super) fn release(&mut self, storage: &Storage, own: &LockInfo) -> Result<(), Error> {
        tracing::debug!(file = %self.place, id = own.id, "releasing Terraform's lock");
        match &mut self.form {
            _ if self.is_denied => Ok(()),
            Form::Bucket(bucket, place) => storage.wait(
                storage
                    .file_bucket(bucket)?
                    .release_lock(place.clone(), own.id.clone()),
            ),
            // A server may release its lock for any ID.
            _ if !self.is_taken => Ok(()),
            Form::Server(host) => server::ask(storage, &self.place, host, |it| it.unlock(own)),
            Form::Disk(path, file) => {
                let removed = std::fs::remove_file(storage.provider_dir.join(&path));
                if let Some(file) = file.take() {
                    file.release();
                }
                removed.map_err(|error| Error::failed(format!("cannot remove {path}: {error}")))
            }
        }
    }

    /// Returns the holder, as far as that can be seen without taking the lock.
    fn holder(&self, storage: &Storage) -> Result<Option<LockInfo>, Error> {
        match &self.form {
            Form::Disk(path, _) => Ok(storage.read_optional(path)?.as_deref().map(LockInfo::parse)),
            Form::Server(host) => Ok(server::holder(storage, &self.place, host)),
            Form::Bucket(bucket, place) => {
                let bucket = storage.file_bucket(bucket)?;
                storage.wait(async {
                    match bucket.lock_holder(place.clone()).await {
                        Err(error)
                            if error.is_denial() && matches!(place, LockPlace::Item { .. }) =>
                        {
                            storage.warn_once(format!(
                                "pravo can't tell if Terraform is working on {}: {error}",
                                self.place
                            ));
                            Ok(None)
                        }
                        other => other,
                    }
                })
            }
        }
    }

    fn refusal(&self, holder: &LockInfo) -> Error {
        let place = &self.place;
        let way_out = self.way_out(&holder.id);
        let who = match holder.who.as_str() {
            "" => String::new(),
            who => format!(" ({})", one_line(who)),
        };

        if holder.is_of_pravo() {
            Error::locked_with_help(
                format!("pravo has locked {place}{who} for changes that are not in that file yet"),
                format!(
                    "wait for it, let it apply where its records are, or {way_out} if those are lost"
                ),
            )
        } else {
            Error::locked_with_help(
                format!("Terraform is working on {place}{who}"),
                format!("wait for it, or {way_out} if it was killed"),
            )
        }
    }

    /// Says how a person releases the lock with this ID.
    pub(super) fn way_out(&self, id: &str) -> String {
        match &self.form {
            Form::Disk(path, _) | Form::Bucket(_, LockPlace::File(path)) => {
                format!("delete {path}")
            }
            Form::Bucket(_, LockPlace::Lease(_)) => "break its lease".to_owned(),
            Form::Bucket(_, LockPlace::Item { table, key }) => {
                format!("delete the item {key} of the table {table}")
            }
            Form::Server(server) => {
                let id = match self.place.path.split_once('/') {
                    Some((_, workspace)) if server.kind != "http" => workspace,
                    _ if id.is_empty() => "ID",
                    _ => id,
                };
                format!("run \"tofu force-unlock {}\"", one_line(id))
            }
        }
    }
}
