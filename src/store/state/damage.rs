//! Reads a state some of whose objects are damaged, in order to check or repair it.

use super::policies::{POLICIES, policy_key};
use super::records::record_key;
use super::{Listing, RECORDS, Records, State, Versioned, keys};
use crate::{Error, ObjectStore, Version};
use pravo_model::policy::Policies;
use pravo_model::{Address, Mode, Record, name};

/// The objects of a directory that can be used, and the keys and errors of the others.
pub(crate) struct SalvagedObjects<T> {
    pub(crate) whole: T,
    pub(crate) damaged: Vec<(String, Error)>,
}

impl State {
    /// Reads all records. It fails only if the backend itself can't be read.
    pub(crate) async fn salvage_records(&self) -> Result<SalvagedObjects<Records>, Error> {
        match self.uncached_records().await {
            Err(error) if error.is_damage() => {}
            read => {
                return read.map(|whole| SalvagedObjects {
                    whole,
                    damaged: Vec::new(),
                });
            }
        }
        let keys = self.keys(RECORDS, ".json").await?;
        let read = |key: &str, object| self.parse_listed(key, &object);
        salvaged(self.listing(&keys, read).await)
    }

    /// Reads all policies. It fails only if the backend itself can't be read.
    pub(crate) async fn salvage_policies(&self) -> Result<SalvagedObjects<Policies>, Error> {
        let (keys, unlisted) = match self.keys(POLICIES, ".json").await {
            Err(error) if error.is_damage() => {
                (keys(self.stored(), POLICIES, ".json").await?, Some(error))
            }
            listed => (listed?, None),
        };
        let read = |key: &str, object| {
            let policy = self.parse_policy(key, &object)?;
            Ok((policy.addr.clone(), policy))
        };
        let mut policies = salvaged(self.listing(&keys, read).await)?;
        let unlisted = unlisted.map(|error| (POLICIES.to_owned(), error));
        policies.damaged.extend(unlisted);
        Ok(policies)
    }

    /// Returns a placeholder for an unusable record, so that it can be replaced or removed. Returns
    /// `None` if there is no such object.
    ///
    /// # Errors
    /// Fails if the backend can't be read.
    pub async fn damaged_record(&self, addr: &Address) -> Result<Option<Versioned<Record>>, Error> {
        let key = record_key(addr);
        let value = Record {
            revision: self.revision_seen(&key).max(1),
            ..Record::new(addr.clone(), Mode::Managed, "damaged record")
        };
        let version = self.stored_version(&key).await?;
        Ok(version.map(|version| Versioned { value, version }))
    }

    /// Returns the version of an object, even if its seal can't be opened.
    pub(crate) async fn stored_version(&self, key: &str) -> Result<Option<Version>, Error> {
        Ok(self.stored().get(key).await?.map(|object| object.version))
    }

    pub(crate) fn revision_seen(&self, key: &str) -> u64 {
        self.objects
            .seal()
            .map_or(0, |seal| seal.revision_seen(key))
    }

    fn stored(&self) -> &dyn ObjectStore {
        let objects = self.objects.as_ref();
        objects.seal().map_or(objects, |seal| seal.stored())
    }
}

/// Returns the address of the record or policy with this key.
pub fn address_of(key: &str) -> Option<Address> {
    let addr = name::decode(key.split_once('/')?.1.strip_suffix(".json")?)?;
    (key == record_key(&addr) || key == policy_key(&addr)).then_some(addr)
}

/// Returns damaged objects as data, and a failure of the backend as an error.
pub(super) fn salvaged<T, All: FromIterator<T>>(
    listing: Listing<T>,
) -> Result<SalvagedObjects<All>, Error> {
    let mut damaged = Vec::new();
    for (key, error) in listing.unreadable {
        if !error.is_damage() {
            return Err(error);
        }
        damaged.push((key, error));
    }
    Ok(SalvagedObjects {
        whole: listing.found.into_iter().collect(),
        damaged,
    })
}
