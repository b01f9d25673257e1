//! Pushes a copy onto an existing state, after checking that it may be overwritten.

use super::{Contents, CopyReport, LOG, Overwrite, contents, copy_head, mirror};
use crate::state::{POLICIES, address_of, policy_key, record_key};
use crate::{
    APPLIED, Error, LockError, Locker, OUTPUTS, Problem, RECORDS, Records, State, VerifyFinding,
    Versioned, WriteOutcome,
};
use pravo_model::diagnostic::few;
use pravo_model::policy::{Policies, Policy};
use pravo_model::{
    Action, Address, Outputs, Record, RevisionMatch, Status, TouchedNode, Transaction,
    TransactionId, TransactionKind, json,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The maximum number of addresses in an error message.
const MAX_NAMED: usize = 10;

/// The changes that make a state equal to a copy.
#[derive(Default)]
struct Push<'a> {
    /// The records of the copy, each with the record that it replaces.
    written: Vec<(Record, Option<&'a Versioned<Record>>)>,
    removed: Vec<Versioned<Record>>,
    /// The records that both sides lack and the log still has, each with its last revision.
    lost: Vec<(Address, u64)>,
    /// The policies, each with the version that it follows.
    policies: Vec<(Policy, u64)>,
}

/// The contents of one side of a push.
struct Side {
    records: Records,
    policies: Policies,
    outputs: Option<Outputs>,
    /// The objects that have to be rewritten, by key, each with its last known revision. Damaged
    /// records have a placeholder.
    faulty: BTreeMap<String, u64>,
}

impl Side {
    async fn read(state: &State) -> Result<Self, Error> {
        Ok(Self {
            records: state.uncached_records().await?,
            policies: state.policies().await?,
            outputs: state.outputs().await?,
            faulty: BTreeMap::new(),
        })
    }

    /// Reads a state that may be damaged or rolled back.
    async fn salvage(state: &State) -> Result<Self, Error> {
        let mut findings = state.verify().await?.findings;
        if let Some(seal) = state.objects().seal()
            && findings.iter().any(|finding| finding.key == POLICIES)
        {
            seal.repair_policy_list().await?;
            findings = state.verify().await?.findings;
        }
        let (mut records, mut faulty) = (state.salvage_records().await?.whole, BTreeMap::new());
        for finding in findings {
            let VerifyFinding { key, logged, .. } = &finding;
            faulty.insert(key.clone(), state.revision_seen(key).max(*logged));
            if !key.starts_with(RECORDS) || finding.problem == Problem::Removed {
                continue;
            }
            // Nothing can be locked or replaced for a file whose name is no address.
            let addr = finding.addr.clone().ok_or_else(|| {
                state.broken(
                    key,
                    "is damaged and has no record's name; delete it by hand",
                )
            })?;
            if !records.contains_key(&addr) {
                let stand_in = state.damaged_record(&addr).await?;
                records.extend(stand_in.map(|kept| (addr, Arc::new(kept))));
            }
        }
        Ok(Self {
            records,
            policies: state.salvage_policies().await?.whole,
            outputs: if faulty.contains_key(OUTPUTS) {
                None
            } else {
                state.outputs().await?
            },
            faulty,
        })
    }

    fn faulty_in(&self, directory: &str) -> impl Iterator<Item = (Address, u64)> {
        let faulty = self.faulty.iter();
        faulty
            .filter(move |(key, _)| key.starts_with(directory))
            .filter_map(|(key, revision)| Some((address_of(key)?, *revision)))
    }
}

impl Locker {
    /// Makes this state equal to another one, locking the nodes that differ. With force it also
    /// replaces everything that [`State::verify`] reports.
    ///
    /// # Errors
    /// Unless forced, fails if the state is newer than the source, is damaged or is in use. A lock
    /// on a node that has to be written is never overridden.
    pub async fn push(
        &self,
        source: &State,
        overwrite: Overwrite,
    ) -> Result<CopyReport, LockError> {
        let (state, from) = (self.state(), Side::read(source).await?);
        let to = match overwrite {
            Overwrite::Force => Side::salvage(state).await?,
            Overwrite::Refuse => {
                let to = Side::read(state).await?;
                self.refuse_push(source, &from, &to).await?;
                to
            }
        };
        let mut push = differing_records(&from, &to);
        push.policies = self.differing_policies(&from, &to);
        let written = Vec::from_iter(push.written.iter().map(|(new, old)| (new, *old)));
        self.push_records(&written, &push.removed, None).await?;
        self.push_policies_and_losses(&push).await?;
        if from.outputs != to.outputs || to.faulty.contains_key(OUTPUTS) {
            let outputs = from.outputs.clone().unwrap_or_default();
            overwrite_object(state, OUTPUTS, outputs.to_text()).await?;
        }
        copy_log(source, state).await?;
        copy_applied_plans(source, state).await?;
        // The seals of a sealed state are bound to its lineage.
        if state.meta().is_some_and(|meta| !meta.sealed) {
            copy_head(source.objects().as_ref(), state.objects().as_ref()).await?;
        }
        let policies = push.policies.iter().map(|(policy, _)| &policy.addr);
        let policies = policies.filter(|addr| !from.policies.contains_key(*addr));
        let records = push.removed.iter().map(|stored| record_key(&stored.addr));
        Ok(CopyReport {
            written: push.written.len(),
            removed: policies.map(policy_key).chain(records).collect(),
        })
    }

    /// Writes the policies, and logs them and the records that stay lost.
    async fn push_policies_and_losses(&self, push: &Push<'_>) -> Result<(), Error> {
        let (id, holder) = (TransactionId::make(self.clock.as_ref()), self.holder());
        let mut edit =
            Transaction::new(id, TransactionKind::Edit, holder.clone(), self.clock.now());
        for (policy, before) in &push.policies {
            let (addr, text) = (policy.addr.clone(), json::pretty(policy));
            overwrite_object(self.state(), &policy_key(&addr), text).await?;
            let after = if policy.removed { 0 } else { policy.version };
            edit.changes
                .push(TouchedNode::new(addr, Action::Policy, *before, after));
        }
        for (addr, revision) in &push.lost {
            let lost = TouchedNode::new(addr.clone(), Action::Remove, (*revision).max(1), 0);
            edit.changes.push(lost);
        }
        if edit.changes.is_empty() {
            return Ok(());
        }
        edit.finish(Status::Applied, "", self.clock.now());
        self.state().log(&edit).await
    }

    /// Returns the policies to write, each with the version that it follows. Versions only rise and
    /// a removed policy keeps its object, so that an older one can't be put back.
    fn differing_policies(&self, from: &Side, to: &Side) -> Vec<(Policy, u64)> {
        let faulty = BTreeMap::from_iter(to.faulty_in(POLICIES));
        let addrs = from.policies.keys().chain(to.policies.keys());
        let mut differing = Vec::new();
        for addr in BTreeSet::from_iter(addrs.chain(faulty.keys())) {
            let (new, stored) = (from.policies.get(addr), to.policies.get(addr));
            let before = stored
                .map(|stored| stored.version)
                .max(faulty.get(addr).copied());
            let before = before.unwrap_or(0);
            let is_current = new.and_then(Policy::in_force) == stored.and_then(Policy::in_force)
                && new.is_none_or(|new| new.version <= before);
            if is_current && !faulty.contains_key(addr) {
                continue;
            }
            let mut policy = new.or(stored).cloned().unwrap_or_else(|| Policy {
                addr: addr.clone(),
                version: 0,
                description: String::new(),
                rule: String::new(),
                digest: String::new(),
                txn: TransactionId::unknown(),
                updated_at: self.clock.now(),
                removed: true,
            });
            policy.removed |= new.is_none();
            policy.version = policy.version.max(before + 1);
            differing.push((policy, before));
        }
        differing
    }

    async fn refuse_push(&self, source: &State, from: &Side, to: &Side) -> Result<(), LockError> {
        let (state, backend) = (self.state(), source.location());
        let unfit = |problem: String| {
            let problem = format!("{problem}; -force overwrites it");
            Err(state.unfit(problem).into())
        };
        // A plan on an empty backend creates only the metadata, so nothing could be lost.
        let is_used = to.outputs.is_some() || !to.records.is_empty() || !to.policies.is_empty();
        if is_used && source.lineage() != state.lineage() {
            return unfit(format!("has another lineage than {backend}"));
        }
        for (kind, ahead) in [
            ("records", records_ahead(from, to)),
            ("policies", policies_ahead(from, to)),
        ] {
            if !ahead.is_empty() {
                let names = few(ahead, MAX_NAMED);
                return unfit(format!(
                    "has {kind} that {backend} lacks or has in an older form: {names}"
                ));
            }
        }
        // A removed record and the outputs have no revision, so only the logs tell their age.
        let absent = from.records.keys();
        let absent = Vec::from_iter(absent.filter(|addr| !to.records.contains_key(*addr)));
        if is_used
            && (!absent.is_empty() || from.outputs != to.outputs)
            && let Some(reason) = why_newer(state, source).await?
        {
            let effect = match absent[..] {
                [] => "change its outputs".to_owned(),
                _ => format!("bring back {}", few(absent, MAX_NAMED)),
            };
            return unfit(format!("{reason}, and the push would {effect}"));
        }
        self.refuse_if_held(|_| true).await
    }
}

/// Overwrites an object, even if the stored one can't be read.
async fn overwrite_object(state: &State, key: &str, text: String) -> Result<(), Error> {
    let over = state.stored_version(key).await?;
    match state.put(key, text, over.as_ref()).await? {
        WriteOutcome::Done(_) => Ok(()),
        WriteOutcome::Refused => Err(state.conflict(key)),
    }
}

fn differing_records<'a>(from: &'a Side, to: &'a Side) -> Push<'a> {
    let mut push = Push::default();
    for (addr, new) in &from.records {
        let stored: Option<&Versioned<Record>> = to.records.get(addr).map(AsRef::as_ref);
        let known = to.faulty.get(&record_key(addr));
        if known.is_some() || stored.is_none_or(|stored| !is_same(stored, new)) {
            let mut new = new.value.clone();
            new.revision = new.revision.max(known.map_or(0, |known| known + 1));
            push.written.push((new, stored));
        }
    }
    let is_dropped = |addr: &Address| !from.records.contains_key(addr);
    let removed = to
        .records
        .values()
        .filter(|stored| is_dropped(&stored.addr));
    push.removed = removed.map(|stored| stored.as_ref().clone()).collect();
    push.lost = to
        .faulty_in(RECORDS)
        .filter(|(addr, _)| is_dropped(addr) && !to.records.contains_key(addr))
        .collect();
    push
}

/// Compares records without what a refresh writes, which raises no revision either.
fn is_same(stored: &Record, new: &Record) -> bool {
    let (refreshed_at, updated_at) = (stored.refreshed_at, stored.updated_at);
    *stored
        == Record {
            refreshed_at,
            updated_at,
            txn: stored.txn.clone(),
            ..new.clone()
        }
}

fn records_ahead<'a>(from: &Side, to: &'a Side) -> Vec<&'a Address> {
    let ahead = to.records.values().filter(|stored| {
        from.records.get(&stored.addr).is_none_or(|new| {
            new.revision < stored.revision
                || new.at().compare_to(&stored.at()) == RevisionMatch::Recreated
        })
    });
    ahead.map(|stored| &stored.addr).collect()
}

fn policies_ahead<'a>(from: &Side, to: &'a Side) -> Vec<&'a Address> {
    let ahead = to.policies.values().filter(|stored| {
        let new = from.policies.get(&stored.addr);
        new.and_then(Policy::in_force) != stored.in_force()
            && new.is_none_or(|new| new.version < stored.version)
    });
    ahead.map(|stored| &stored.addr).collect()
}

/// Returns the reason why a state must be assumed to be newer than a copy of it, if there is one.
async fn why_newer(state: &State, copy: &State) -> Result<Option<String>, Error> {
    let (log, backend) = (state.salvage_log().await?, copy.location());
    if log.whole.is_empty() || !log.damaged.is_empty() {
        return Ok(Some(format!(
            "has no complete log that shows whether it is newer than {backend}"
        )));
    }
    let copied = copy.salvage_log().await?.whole;
    let copied = BTreeMap::from_iter(copied.iter().map(|txn| (&txn.id, txn)));
    let mut newer = log.whole.iter().filter(|txn| {
        let in_copy = copied.get(&txn.id);
        in_copy.is_none_or(|old| old.status == Status::Running && txn != old)
    });
    let newer = newer.find(|txn| may_remove(txn));
    Ok(newer.map(|txn| {
        format!(
            "is newer than {backend}, which lacks transaction {}",
            txn.id
        )
    }))
}

/// Returns true if a run may have removed a record or changed the outputs.
fn may_remove(txn: &Transaction) -> bool {
    let removes =
        |change: &TouchedNode| change.after_revision == 0 && change.action != Action::Unlock;
    match txn.kind {
        _ if txn.status == Status::Rejected => false,
        TransactionKind::Plan | TransactionKind::Edit => txn.changes.iter().any(removes),
        TransactionKind::Apply | TransactionKind::Destroy | TransactionKind::Import => true,
    }
}

/// Copies the notes of applied plans that a state lacks.
async fn copy_applied_plans(source: &State, state: &State) -> Result<(), Error> {
    let mut from = contents(source.objects().as_ref(), &[APPLIED]).await?;
    let known = BTreeSet::from_iter(state.keys(APPLIED, ".json").await?);
    from.retain(|key, _| key.starts_with(APPLIED) && !known.contains(key));
    mirror(&from, &Contents::new(), state.objects().as_ref()).await?;
    Ok(())
}

/// Copies the transactions that a state lacks or can't read. The others stay: one that was running
/// when it was pulled may have ended since.
async fn copy_log(source: &State, state: &State) -> Result<(), Error> {
    let mut from: Contents = contents(source.objects().as_ref(), &[LOG]).await?;
    let log = state.salvage_log().await?;
    let whole = BTreeSet::from_iter(log.whole.iter().map(|txn| format!("{LOG}{}.json", txn.id)));
    from.retain(|key, _| key.starts_with(LOG) && !whole.contains(key));
    for (key, _) in log.damaged.iter().filter(|(key, _)| from.contains_key(key)) {
        if let Some(version) = state.stored_version(key).await? {
            state.delete(key, &version).await?;
        }
    }
    mirror(&from, &Contents::new(), state.objects().as_ref()).await?;
    Ok(())
}
