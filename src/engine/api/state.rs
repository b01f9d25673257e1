//! The public types for reading the state.

use crate::error::Error;
use crate::project::Project;
use crate::state::Reader;
use pravo_state::Address;
use serde_json::{Value, json};
use std::collections::BTreeMap;

impl Project {
    /// Opens the state for reading, without creating it.
    ///
    /// # Errors
    /// Fails if `$settings` is wrong or the state can't be opened.
    pub fn state(&self) -> Result<State, Error> {
        Reader::open(self).map(State)
    }
}

/// The state of a project. Each call reads what it holds at that moment.
pub struct State(Reader);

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

impl State {
    /// Returns the addresses of all records, sorted.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn addresses(&self) -> Result<Vec<Address>, Error> {
        Ok(self.0.records()?.into_keys().collect())
    }

    /// Returns a record, with `{"$sensitive": true}` for each attribute that may be sensitive.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn resource(&self, address: &Address) -> Result<Option<Resource>, Error> {
        self.read(address, true)
    }

    /// Returns a record with its sensitive values.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn resource_with_secrets(&self, address: &Address) -> Result<Option<Resource>, Error> {
        self.read(address, false)
    }

    /// Returns the outputs, with `{"$sensitive": true}` for each sensitive one.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn outputs(&self) -> Result<BTreeMap<String, Value>, Error> {
        let outputs = self.0.outputs()?.0.into_iter();
        Ok(outputs
            .map(|(name, output)| {
                (
                    name,
                    if output.sensitive {
                        hidden()
                    } else {
                        output.value
                    },
                )
            })
            .collect())
    }

    /// Returns the outputs with their sensitive values.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn outputs_with_secrets(&self) -> Result<BTreeMap<String, Value>, Error> {
        let outputs = self.0.outputs()?.0.into_iter();
        Ok(outputs.map(|(name, output)| (name, output.value)).collect())
    }

    fn read(&self, address: &Address, redact: bool) -> Result<Option<Resource>, Error> {
        let Some(record) = self.0.record(address)? else {
            return Ok(None);
        };
        let (mut attributes, sensitive) = self.0.attributes(&record);
        for name in sensitive.iter().filter(|_| redact) {
            if !attributes[name].is_null() {
                attributes[name] = hidden();
            }
        }
        Ok(Some(Resource {
            type_name: record.origin.type_name.to_string(),
            provider: record.origin.provider.to_string(),
            dependencies: record.dependencies.to_vec(),
            attributes,
        }))
    }
}

fn hidden() -> Value {
    json!({"$sensitive": true})
}
