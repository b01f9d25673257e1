//! Locks that share their bytes. An apply of many nodes writes one text for each thousand, without
//! an address; the key of each lock says whose it is. A lock that is renewed gets its own text.

use super::{HeldLock, Locker, Purpose, lock_key};
use crate::{Error, Version};
use pravo_state::{Address, Lock, name};
use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;

/// The field of a lock whose address is that of its key.
const SHARED: &str = "shared";

/// The `addr` of such a lock. Earlier releases refuse to take a lock that names another address.
const NO_ADDRESS: &str = "$shared";

/// The number of nodes from which an apply shares texts.
const MANY: usize = 128;

/// The most locks that share a text. File systems limit the names of a file.
pub(super) const GROUP: usize = 1024;

/// Gives a lock that was read the address of its key, if it shares its text.
pub(super) fn addressed(mut lock: Lock, addr: Option<&Address>) -> Result<Lock, String> {
    if Arc::make_mut(&mut lock.rest).shift_remove(SHARED).is_some() {
        lock.addr = addr.ok_or("is shared, and its name is no address")?.clone();
    }
    Ok(lock)
}

/// Tells which locks of a run may share a text.
pub(super) struct Sharing {
    /// The addresses that occur more than once in lower case.
    twins: HashSet<String>,
}

impl Sharing {
    /// Answers nothing for a run whose locks are few, or are going to be rewritten.
    pub(super) fn of(addrs: &BTreeSet<Address>, purpose: &Purpose) -> Option<Self> {
        if addrs.len() < MANY || purpose.txn.is_none() {
            return None;
        }
        let mut seen = HashSet::with_capacity(addrs.len());
        let twins = addrs.iter().filter_map(|addr| seen.replace(folded(addr)));
        Some(Self {
            twins: twins.collect(),
        })
    }

    /// Whether the key tells the address: it is not shortened, and no other one has the same
    /// letters, which a file system may take for the same name.
    fn allows(&self, addr: &Address) -> bool {
        name::is_whole(addr) && (self.twins.is_empty() || !self.twins.contains(&folded(addr)))
    }
}

fn folded(addr: &Address) -> String {
    addr.as_str().to_ascii_lowercase()
}

impl Locker {
    /// Takes those locks that are free and can share a text. Answers the other addresses.
    pub(super) async fn acquire_shared(
        &self,
        addrs: &[Address],
        (purpose, sharing): (&Purpose, &Sharing),
        held: &mut Vec<HeldLock>,
    ) -> Result<Vec<Address>, Error> {
        self.state.check_writable()?;
        let (shared, mut others): (Vec<_>, Vec<_>) =
            addrs.iter().partition(|addr| sharing.allows(addr));
        let (marked, plain) = shared.into_iter().partition(|addr| purpose.marks(addr));
        for addrs in [marked, plain] as [Vec<&Address>; 2] {
            let Some(first) = addrs.first() else { continue };
            let lock = self.draft(first, &self.nonce(), purpose);
            let keys = addrs.iter().map(|addr| lock_key(addr)).collect();
            let made = self.state.objects().create_alike(keys, text(&lock).into());
            for (addr, version) in addrs.into_iter().zip(made.await?) {
                match version {
                    Some(version) => held.push(HeldLock {
                        lock: Lock {
                            addr: addr.clone(),
                            ..lock.clone()
                        },
                        previous: None,
                        version,
                    }),
                    None => others.push(addr),
                }
            }
        }
        Ok(others.into_iter().cloned().collect())
    }

    /// Gives back the locks that still share a text. Answers the others.
    pub(super) async fn release_shared(&self, held: Vec<HeldLock>) -> Vec<HeldLock> {
        let mut groups = HashMap::<Version, Vec<HeldLock>>::new();
        for lock in held {
            groups.entry(lock.version.clone()).or_default().push(lock);
        }
        let mut others = Vec::new();
        for (version, locks) in groups {
            let mut deleted = Vec::new().into_iter();
            if locks.len() > 1 && locks.iter().all(|held| held.previous.is_none()) {
                let keys = locks.iter().map(|held| lock_key(&held.lock.addr)).collect();
                // After an error each lock is tried alone, which names the one that stays.
                let answer = self.state.objects().delete_alike(keys, version).await;
                deleted = answer.unwrap_or_default().into_iter();
            }
            others.extend(locks.into_iter().filter(|_| deleted.next() != Some(true)));
        }
        others.sort_by(|a, b| a.lock.addr.cmp(&b.lock.addr));
        others
    }
}

/// The text of a lock for all nodes that share it.
fn text(lock: &Lock) -> String {
    let mut lock = lock.clone();
    lock.addr = Address::parse(NO_ADDRESS).expect("it is a name");
    Arc::make_mut(&mut lock.rest).insert(SHARED.to_owned(), true.into());
    lock.to_text()
}
