//! Refuses policies that were removed or rolled back, and keeps their list up to date.

use super::Sealed;
use crate::policy_list::{POLICY_LIST, PolicyList, version_of};
use futures_util::future::try_join3;
use pravo_model::json;
use pravo_store::{Backoff, Error, ObjectStore, POLICIES, Version, WriteOutcome};
use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

/// The number of transactions that a fresh machine reads. One whose writer read no policy may name
/// an older list than the one before it.
const NEWEST: usize = 8;

impl Sealed {
    /// Returns true if the keyring says that the state has a list of its policies.
    pub fn requires_policy_list(&self) -> bool {
        self.keys().keyring.policy_list
    }

    /// Takes the policies as they are from now on, whatever their list says.
    pub fn ignore_policy_list(&self) {
        self.ignores_list.store(true, Ordering::Relaxed);
    }

    /// Returns the keys of the policies that are stored, and of those that have to be.
    pub(super) async fn list_policies(&self) -> Result<Vec<String>, Error> {
        let stored = self.stored.objects().list(POLICIES);
        if self.ignores_list.load(Ordering::Relaxed) {
            return stored.await;
        }
        let ((), stored, (list, _)) = try_join3(self.catch_up(), stored, self.read_list()).await?;
        if list.serial < self.news().policies.serial {
            // Either the list is old, or it was replaced while it was read.
            self.read_list().await?;
        }
        let mut keys = BTreeSet::from_iter(stored);
        keys.extend(self.news().policies.versions.keys().cloned());
        Ok(Vec::from_iter(keys))
    }

    /// Lets a machine that has never seen the state learn the serial from the end of the log. A
    /// change of a policy may have written no record that names it.
    async fn catch_up(&self) -> Result<(), Error> {
        if self.access.seen.is_some() || self.listed().is_some() {
            return Ok(());
        }
        let opened = self.open_log(NEWEST).await?;
        let serial = opened.iter().map(|opened| opened.serial).max();
        self.news().policies.raise_serial(serial.unwrap_or(0));
        Ok(())
    }

    /// Checks the clear text of a policy that was read, or its absence, and remembers it.
    pub(super) fn authorize_policy(&self, key: &str, clear: Option<&[u8]>) -> Result<(), Error> {
        if self.ignores_list.load(Ordering::Relaxed) {
            return Ok(());
        }
        let least = self.news().policies.version(key);
        match clear.map(version_of) {
            None if least > 0 => {
                let problem = format!("was removed, though version {least} was signed");
                Err(self.stored.broken(key, self.with_advice(&problem)))
            }
            Some(Some(version)) if version < least => Err(self.outdated(
                key,
                &format!(
                    "was rolled back: it has version {version}, and version {least} was signed"
                ),
            )),
            Some(Some(version)) => {
                self.news().policies.raise(key, version);
                Ok(())
            }
            None | Some(None) => Ok(()),
        }
    }

    /// Reads the list and takes in its numbers.
    async fn read_list(&self) -> Result<(PolicyList, Option<Version>), Error> {
        let least = self.news().policies.serial;
        let Some(object) = self.get(POLICY_LIST).await? else {
            if least > 0 || self.requires_policy_list() {
                let problem = self.with_advice("was removed, so policies may be missing");
                return Err(self.stored.broken(POLICY_LIST, problem));
            }
            *self.listed() = Some(PolicyList::default());
            return Ok((PolicyList::default(), None));
        };
        let list: PolicyList = json::parse(&object.bytes)
            .map_err(|problem| self.stored.broken(POLICY_LIST, problem))?;
        self.news().policies.merge(&list);
        if list.serial < least {
            let problem = format!(
                "was rolled back, so policies may be missing: it has number {}, and number \
                 {least} was signed",
                list.serial
            );
            return Err(self.outdated(POLICY_LIST, &problem));
        }
        *self.listed() = Some(list.clone());
        Ok((list, Some(object.version)))
    }

    /// Returns true if the list was read, and lacks a version that is known.
    pub(super) fn is_list_behind(&self) -> bool {
        let listed = self.listed().clone();
        listed.is_some_and(|list| list.versions != self.news().policies.versions)
    }

    /// Adds all known versions to the list.
    pub(super) async fn update_list(&self) -> Result<(), Error> {
        let mut backoff = Backoff::start(format!("{}/{POLICY_LIST}", self.location()));
        loop {
            let (list, over) = self.read_list().await?;
            let is_current = list.versions == self.news().policies.versions;
            if is_current || self.write_list(over.as_ref()).await? {
                return Ok(());
            }
            backoff.pause().await?;
        }
    }

    /// Replaces a list that can't be used by one with all versions that are known.
    pub(super) async fn repair_list(&self) -> Result<(), Error> {
        match self.read_list().await {
            Err(error) if error.is_damage() => {}
            read => return read.map(drop),
        }
        let stored = self.stored.objects().get(POLICY_LIST).await?;
        if !self.write_list(stored.as_ref().map(|o| &o.version)).await? {
            return Err(self.stored.conflict(POLICY_LIST));
        }
        Ok(())
    }

    /// Writes the next list. Returns false if another command was first.
    async fn write_list(&self, over: Option<&Version>) -> Result<bool, Error> {
        let mut list = self.news().policies.clone();
        list.serial += 1;
        let written = self.put(POLICY_LIST, json::pretty(&list).into(), over);
        if written.await? == WriteOutcome::Refused {
            return Ok(false);
        }
        self.news().policies.merge(&list);
        *self.listed() = Some(list);
        Ok(true)
    }
}
