//! The policies of a state, one object each.

use super::State;
use crate::{Error, Object, WriteOutcome};
use pravo_model::policy::{Policies, Policy, PolicyChange};
use pravo_model::{Address, Time, TransactionId, json, name};

/// The directory of the policies.
pub const POLICIES: &str = "policies/";

impl State {
    /// Returns all policies, with the removed ones.
    ///
    /// # Errors
    /// Fails if one can't be read. It is never treated as missing.
    pub async fn policies(&self) -> Result<Policies, Error> {
        let keys = self.keys(POLICIES, ".json").await?;
        let mut listing = self
            .listing(&keys, |key, object| self.parse_policy(key, &object))
            .await;
        match listing.unreadable.pop() {
            Some((_, error)) => Err(error),
            None => Ok(listing
                .found
                .into_iter()
                .map(|policy| (policy.addr.clone(), policy))
                .collect()),
        }
    }

    /// Writes the next version of a policy.
    ///
    /// # Errors
    /// Fails if another command changed the policy since the plan, or the state can't be written.
    pub async fn change_policy(
        &self,
        change: &PolicyChange,
        txn: &TransactionId,
        now: Time,
    ) -> Result<(), Error> {
        let key = policy_key(&change.addr);
        let object = self.objects.get(&key).await?;
        let found = object
            .as_ref()
            .map(|object| self.parse_policy(&key, object))
            .transpose()?;
        if change.is_done(found.as_ref()) {
            return Ok(());
        }
        let (text, over) = (
            json::pretty(&change.record(txn, now)),
            object.map(|object| object.version),
        );
        if change.conflict(found.as_ref()).is_some()
            || self.put(&key, text, over.as_ref()).await? == WriteOutcome::Refused
        {
            return Err(self.conflict(&key));
        }
        Ok(())
    }

    pub(super) fn parse_policy(&self, key: &str, object: &Object) -> Result<Policy, Error> {
        let policy: Policy =
            json::parse(&object.bytes).map_err(|problem| self.broken(key, problem))?;
        if policy_key(&policy.addr) != key {
            return Err(self.broken(
                key,
                format!("is the policy {}, whose file has another name", policy.addr),
            ));
        }
        Ok(policy)
    }
}

pub(crate) fn policy_key(addr: &Address) -> String {
    format!("{POLICIES}{}.json", name::encode(addr))
}
