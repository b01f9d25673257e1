//! The recorded resources, as the library shows them.

use super::attributes::{AttributeVisibility, plain_attributes};
use super::{Listing, State, hidden, no_record};
use crate::error::Error;
use crate::schemas::Schemas;
use pravo_model::terraform::InstanceName;
use pravo_model::{Address, Mode, Record, Time, TransactionId};
use pravo_store::Versioned;
use serde_json::Value;
use std::cmp::Reverse;
use std::sync::{Arc, MutexGuard, PoisonError};

/// A recorded resource or data source.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Resource {
    /// Its type, such as `aws_vpc`.
    pub type_name: String,
    /// The source of its provider.
    pub provider: String,
    /// The nodes that it depends on.
    pub dependencies: Vec<Address>,
    /// Its attributes, as a JSON object.
    pub attributes: Value,
}

/// The record of a resource or data source. It is cheap to clone, and its attributes are decoded
/// only by [`State::attributes`]. Two are equal if they are the same version of the same record.
#[derive(Clone)]
pub struct RecordedResource(pub(super) Arc<Versioned<Record>>);

/// One attribute of a recorded resource.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Attribute {
    /// Its name.
    pub name: String,
    /// Its value, or `None` if that may be sensitive. A null is never hidden.
    pub value: Option<Value>,
}

impl State {
    /// Returns the addresses of all records, sorted.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn addresses(&self) -> Result<Vec<Address>, Error> {
        Ok(self.read_records()?.into_keys().collect())
    }

    /// Reads all records, sorted by address.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn records(&self) -> Result<Vec<RecordedResource>, Error> {
        Ok(self
            .read_records()?
            .into_values()
            .map(RecordedResource)
            .collect())
    }

    /// Like [`State::records`], but a damaged record does not keep the others from being read.
    ///
    /// # Errors
    /// Fails if the records can't be listed.
    pub fn readable_records(&self) -> Result<Listing<RecordedResource>, Error> {
        let (records, errors) = self.context.wait(self.state.readable_records())?;
        Ok(Listing {
            found: records.into_values().map(RecordedResource).collect(),
            unreadable: errors.into_iter().map(Error::from).collect(),
        })
    }

    /// Reads one record.
    ///
    /// # Errors
    /// Fails if there is none at the address.
    pub fn record(&self, address: &Address) -> Result<RecordedResource, Error> {
        self.find_record(address)?
            .ok_or_else(|| no_record(address, &self.context.spelling()))
    }

    /// Returns the attributes of a record, without the values that may be sensitive.
    pub fn attributes(&self, record: &RecordedResource) -> Vec<Attribute> {
        let mut schemas = self.schemas();
        let Value::Object(values) = plain_attributes(&record.0, &mut schemas) else {
            return Vec::new();
        };

        let visibility = AttributeVisibility::of(&record.0, &mut schemas);
        let attributes = values.into_iter().map(|(name, value)| Attribute {
            value: (value.is_null() || visibility.holds(&name)).then_some(value),
            name,
        });
        attributes.collect()
    }

    /// Returns true if `pravo init` has saved the schema of a record's type. Without it, all of the
    /// record's attributes count as sensitive.
    pub fn has_schema(&self, record: &RecordedResource) -> bool {
        self.schemas()
            .of(record.provider(), record.mode(), record.type_name())
            .is_some()
    }

    /// Returns a resource, with `{"$sensitive": true}` for each attribute that may be sensitive.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn resource(&self, address: &Address) -> Result<Option<Resource>, Error> {
        let record = self.find_record(address)?;
        Ok(record.map(|it| it.with_attributes(self.redacted(&it, &hidden()))))
    }

    /// Returns a resource with its sensitive values.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn resource_with_secrets(&self, address: &Address) -> Result<Option<Resource>, Error> {
        let record = self.find_record(address)?;
        Ok(record.map(|it| it.with_attributes(plain_attributes(&it.0, &mut self.schemas()))))
    }

    /// Returns the attributes as an object, with a placeholder for each that may be sensitive.
    pub(super) fn redacted(&self, record: &RecordedResource, placeholder: &Value) -> Value {
        self.attributes(record)
            .into_iter()
            .map(|it| (it.name, it.value.unwrap_or_else(|| placeholder.clone())))
            .collect()
    }

    fn find_record(&self, address: &Address) -> Result<Option<RecordedResource>, Error> {
        let found = self.context.wait(self.state.record(address))?;
        Ok(found.map(|it| RecordedResource(Arc::new(it))))
    }

    pub(super) fn schemas(&self) -> MutexGuard<'_, Schemas> {
        self.schemas.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl RecordedResource {
    /// Returns its address.
    pub fn address(&self) -> &Address {
        &self.0.addr
    }

    /// Returns its address in Terraform's spelling, if it has that form.
    pub fn terraform_address(&self) -> String {
        self.0.terraform_address()
    }

    /// Tells a managed resource from a data source.
    pub fn mode(&self) -> Mode {
        self.0.mode
    }

    /// Returns its type, such as `aws_vpc`.
    pub fn type_name(&self) -> &str {
        &self.0.origin.type_name
    }

    /// Returns the source of its provider.
    pub fn provider(&self) -> &str {
        &self.0.origin.provider
    }

    /// Returns the version of the provider that wrote it, which may be empty.
    pub fn provider_version(&self) -> &str {
        &self.0.origin.provider_version
    }

    /// Returns the key of its provider instance, such as `aws_west`.
    pub fn provider_key(&self) -> &str {
        &self.0.origin.provider_key
    }

    /// Returns the version of the schema that its attributes follow.
    pub fn schema_version(&self) -> i64 {
        self.0.schema_version
    }

    /// Returns its direct dependencies.
    pub fn dependencies(&self) -> &[Address] {
        &self.0.dependencies
    }

    /// Returns its revision, which grows with each change.
    pub fn revision(&self) -> u64 {
        self.0.revision
    }

    /// Returns the transaction that wrote it last.
    pub fn transaction(&self) -> Option<&TransactionId> {
        self.0.txn.as_ref()
    }

    /// Returns the hash of its configuration, or `None` if no apply of it has finished.
    pub fn config_hash(&self) -> Option<&str> {
        Some(self.0.config_hash.as_str()).filter(|it| !it.is_empty())
    }

    /// Returns the time at which its object was last read.
    pub fn refreshed_at(&self) -> Option<Time> {
        self.0.refreshed_at
    }

    /// Returns the time at which it was last applied.
    pub fn applied_at(&self) -> Option<Time> {
        self.0.applied_at
    }

    /// Returns the time at which a read found drift, if no apply has followed.
    pub fn drifted_at(&self) -> Option<Time> {
        self.0.extras.drifted_at
    }

    /// Returns the attributes that have drifted.
    pub fn drifted_in(&self) -> &[String] {
        &self.0.extras.drifted_in
    }

    /// Returns its former address, if it was moved and not applied since.
    pub fn moved_from(&self) -> Option<&Address> {
        self.0.extras.moved_from.first()
    }

    /// Returns the number of replaced objects that still exist.
    pub fn deposed_objects(&self) -> usize {
        self.0.extras.deposed.len()
    }

    /// Returns true if it was imported and not applied since.
    pub fn is_imported(&self) -> bool {
        self.0.extras.imported.is_some()
    }

    /// Returns true if a read found that its object no longer exists.
    pub fn is_gone(&self) -> bool {
        self.0.gone
    }

    /// Returns true if its creation failed halfway, so that the next apply replaces it.
    pub fn is_tainted(&self) -> bool {
        self.0.tainted
    }

    /// Returns true if it is recorded with `prevent_destroy`.
    pub fn prevents_destroy(&self) -> bool {
        self.0.prevent_destroy
    }

    /// Returns the whole record, as `pravo state show --json` prints it.
    pub fn to_json_text_with_secrets(&self) -> String {
        self.0.to_text()
    }

    /// Returns a key that sorts records as `terraform state list` does.
    pub fn terraform_sort_key(&self) -> impl Ord + use<> {
        let name = InstanceName::parse(self.address(), self.mode(), self.type_name());
        name.map(|it| (it.modules.len(), it.modules.clone(), Reverse(it.mode), it))
    }

    fn with_attributes(&self, attributes: Value) -> Resource {
        Resource {
            type_name: self.type_name().to_owned(),
            provider: self.provider().to_owned(),
            dependencies: self.dependencies().to_vec(),
            attributes,
        }
    }
}

impl PartialEq for RecordedResource {
    fn eq(&self, other: &Self) -> bool {
        self.0.addr == other.0.addr && self.0.version == other.0.version
    }
}
