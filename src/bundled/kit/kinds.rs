//! The traits for the behaviour of a type. Most methods have a default that fits most types.

use super::{Fault, Faults, Object};
use pravo_model::{AttributePath, Data};

/// A plan of one object, after the rules of its attributes.
pub struct Draft<'a> {
    /// The object before; `None` for a create.
    pub prior: Option<&'a Object>,
    /// The configuration.
    pub config: &'a Object,
    /// The planned object, as far as it is known.
    pub planned: Object,
    /// The attributes that ask for a replacement.
    pub requires_replace: Vec<AttributePath>,
}

/// A managed resource.
pub trait Resource: Send + Sync {
    /// Adjusts a plan beyond the rules of its attributes. It is not called for a destroy.
    ///
    /// # Errors
    /// Fails if the change can't be planned.
    fn plan(&self, _draft: &mut Draft<'_>) -> Result<(), Faults> {
        Ok(())
    }

    /// Fills in the planned values that come from write-only attributes, just before an apply.
    fn take_write_only(&self, _config: &Data, _planned: &mut Data) {}

    /// Returns the warnings for creating the planned object.
    fn warnings(&self, _planned: &Object) -> Faults {
        Faults::default()
    }

    /// Creates the planned object, and returns it without unknown values.
    ///
    /// # Errors
    /// Fails if it can't be created.
    fn create(&self, planned: Object) -> Result<Object, Faults>;

    /// Reads the object. Returns `None` if it is gone.
    ///
    /// # Errors
    /// Fails if it can't be read.
    fn read(&self, state: Object) -> Result<Option<Object>, Faults> {
        Ok(Some(state))
    }

    /// Updates the object in place, and returns it.
    ///
    /// # Errors
    /// Fails if it can't be updated.
    fn update(&self, _prior: &Object, planned: Object) -> Result<Object, Faults> {
        Ok(planned)
    }

    /// Removes the object.
    ///
    /// # Errors
    /// Fails if it can't be removed.
    fn delete(&self, _prior: &Object) -> Result<(), Faults> {
        Ok(())
    }

    /// Imports the object with this id.
    ///
    /// # Errors
    /// Fails if the id is invalid, or the type does not support import.
    fn import(&self, _id: &str) -> Result<Object, Faults> {
        Err(Fault::error(
            "This type of resource cannot be imported",
            "It exists only in the state, so there is nothing to import. Create it instead.",
        )
        .into())
    }

    /// Converts the record of another type into an object of this one. Returns `None` for a type
    /// that it does not take over.
    ///
    /// # Errors
    /// Fails if the record can't be read.
    fn convert(
        &self,
        _kind: &str,
        _recorded: &serde_json::Value,
    ) -> Result<Option<Object>, Faults> {
        Ok(None)
    }

    /// Upgrades a recorded object of an older version. Returns `None` if that version is unknown.
    ///
    /// # Errors
    /// Fails if the object can't be upgraded.
    fn upgrade(&self, _version: i64, _stored: Object) -> Result<Option<Object>, Faults> {
        Ok(None)
    }
}

/// The handler for a plugin's own configuration.
pub trait Settings: Send + Sync {
    /// Takes the configuration, which may hold unknown values during a plan.
    ///
    /// # Errors
    /// Fails if it is invalid.
    fn configure(&self, config: Object) -> Result<(), Faults>;
}

/// A data source.
pub trait DataSource: Send + Sync {
    /// Reads what the configuration asks for.
    ///
    /// # Errors
    /// Fails if it can't be read.
    fn read(&self, config: Object) -> Result<Object, Faults>;
}

/// An ephemeral resource without renewal.
pub trait Ephemeral: Send + Sync {
    /// Makes the values that the configuration asks for.
    ///
    /// # Errors
    /// Fails if they can't be made.
    fn open(&self, config: Object) -> Result<Object, Faults>;
}

/// The error of a function call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FunctionError {
    /// One sentence.
    pub text: String,
    /// The argument it is about, counted from 0.
    pub argument: Option<i64>,
}

/// A function.
pub trait Function: Send + Sync {
    /// Returns its signature.
    fn signature(&self) -> pravo_model::schema::Function;

    /// Calls the function with known, non-null arguments.
    ///
    /// # Errors
    /// Fails if an argument is invalid.
    fn call(&self, arguments: &[Data]) -> Result<Data, FunctionError>;
}

/// An action: something done on request that leaves no object behind.
pub trait Action: Send + Sync {
    /// Checks that a configuration, which may have unknown values, could be invoked.
    ///
    /// # Errors
    /// Fails if it could not.
    fn plan(&self, config: &Object) -> Result<(), Faults>;

    /// Invokes the action, and returns its message.
    ///
    /// # Errors
    /// Fails if the action does.
    fn invoke(&self, config: &Object) -> Result<String, Faults>;
}
