//! Values that a specification takes from outside: variables, and the outputs of other roots.

mod readers;
mod remote;

pub(super) use readers::RemoteBlocks;
pub(super) use remote::mark_planned_outputs;

use super::build::text_of;
use crate::cue::discover::{Kind, KindStruct};
use crate::cue::fill::Filling;
use crate::cue::view::View;
use crate::{Position, RemoteRead, SpecErrors};
use pravo_model::{Address, OutputNames, PublishedOutputs, StateLocation, hash};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::env::VarError;
use std::fmt;
use std::sync::Arc;

/// Provides the values that a specification takes from outside.
pub trait ExternalValues: Send + Sync {
    /// Reads an environment variable.
    ///
    /// # Errors
    /// Fails if it is not set or not Unicode.
    fn variable(&self, name: &str) -> Result<String, VarError>;

    /// Reads the outputs that another root publishes. Repeated calls have to return the same.
    ///
    /// # Errors
    /// Fails if its state can't be read.
    fn outputs(&self, location: &StateLocation) -> Result<PublishedOutputs, String>;

    /// Notes which of those outputs the specification reads.
    fn note_outputs_read(&self, _location: &StateLocation, _names: &OutputNames) {}

    /// Returns true if any outputs that were read so far are only planned.
    fn has_planned_outputs(&self) -> bool {
        false
    }

    /// Returns true if a read names a planned output that comes from a changing resource.
    fn awaits_changes(&self, _read: &RemoteRead) -> bool {
        false
    }
}

/// The outside values that one specification may read. The default has none.
#[derive(Clone, Default)]
pub struct Environment {
    values: Option<Arc<dyn ExternalValues>>,
    pub(crate) reads_outputs: bool,
}

impl fmt::Debug for Environment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Environment").finish_non_exhaustive()
    }
}

/// The variables and states that were asked for, each with the digest of its answer.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Answers {
    pub(crate) variables: BTreeMap<String, String>,
    pub(crate) remote: Vec<(StateLocation, String)>,
    /// The outputs that each `#RemoteOutputs` is asked for.
    pub(crate) outputs_read: Vec<(StateLocation, OutputNames)>,
}

impl Environment {
    /// Returns an environment that reads variables and outputs from `values`.
    pub fn new(values: Arc<dyn ExternalValues>) -> Self {
        Self {
            values: Some(values),
            reads_outputs: true,
        }
    }

    /// Returns an environment that reads no state. The outputs of other roots are unknown in it.
    pub fn without_outputs(self) -> Self {
        Self {
            reads_outputs: false,
            ..self
        }
    }

    pub(crate) fn variable(&self, name: &str) -> Result<String, VarError> {
        self.values
            .as_ref()
            .ok_or(VarError::NotPresent)?
            .variable(name)
    }

    pub(crate) fn outputs(&self, location: &StateLocation) -> Result<PublishedOutputs, String> {
        let values = self.values.as_ref().filter(|_| self.reads_outputs);
        values
            .ok_or("this command reads no state")?
            .outputs(location)
    }

    /// Returns the outside values, if some of the outputs that were read are only planned.
    pub(crate) fn with_planned_outputs(&self) -> Option<Arc<dyn ExternalValues>> {
        self.values.clone().filter(|it| it.has_planned_outputs())
    }

    /// Returns true if the environment still has these values.
    pub(crate) fn gives(
        &self,
        Answers {
            variables, remote, ..
        }: &Answers,
    ) -> bool {
        variables
            .iter()
            .all(|(name, digest)| self.digest(name) == *digest)
            && remote
                .iter()
                .all(|(location, digest)| self.remote_digest(location).as_ref() == Some(digest))
    }

    /// Returns the digest of a variable's current value.
    fn digest(&self, name: &str) -> String {
        let answer = match self.variable(name) {
            Ok(value) => format!("set {value}"),
            Err(problem) => problem.to_string(),
        };
        hash::sha256_hex(answer.as_bytes())
    }

    /// Reads a variable. The error names the declaration that needs it.
    pub(super) fn read(
        &self,
        name: &str,
        address: &Address,
        position: Option<&Position>,
    ) -> Result<Option<String>, SpecErrors> {
        match self.variable(name) {
            Ok(value) => Ok(Some(value)),
            Err(VarError::NotPresent) => Ok(None),
            Err(VarError::NotUnicode(_)) => Err(SpecErrors::outside(
                format!("{address}: the environment variable {name} is not Unicode"),
                position,
            )),
        }
    }

    /// Fills in the variables that were found. Returns true if any is new.
    ///
    /// # Errors
    /// Fails if a variable is not set and has no default.
    pub(crate) fn fill(
        &self,
        view: &mut View,
        found: &[KindStruct],
        answers: &mut Answers,
    ) -> Result<bool, SpecErrors> {
        let mut errors = SpecErrors::default();
        let mut any = false;
        for thing in found.iter().filter(|f| f.kind == Kind::Env) {
            let text = |view: &mut View, field| text_of(view, view.vertex(&thing.path)?, &[field]);
            // The name of one may hold the value of another.
            let Some(name) = text(view, "name").filter(|_| !view.is_answered(&thing.path)) else {
                continue;
            };
            let (address, position) = (&thing.address, thing.position.as_ref());
            let value = match self.read(&name, address, position) {
                Ok(value) => value.or_else(|| text(view, "default")),
                Err(error) => {
                    errors.append(error);
                    continue;
                }
            };
            answers.variables.insert(name.clone(), self.digest(&name));
            let Some(value) = value else {
                errors.append(unset(
                    &name,
                    address,
                    position,
                    "; set it, or write default: \"…\"",
                ));
                continue;
            };
            let value = ("value".to_owned(), Filling::String(value));
            view.answer(&thing.path, Filling::Struct(vec![value]));
            any = true;
        }
        errors.into_result().map(|()| any)
    }
}

/// Builds the error for a variable that is not set.
pub(super) fn unset(
    name: &str,
    address: &Address,
    position: Option<&Position>,
    advice: &str,
) -> SpecErrors {
    SpecErrors::outside(
        format!("{address}: the environment variable {name} is not set{advice}"),
        position,
    )
}

/// Fails if the name of any variable is not known.
pub(super) fn check_variable_names(
    view: &mut View,
    found: &[KindStruct],
) -> Result<(), SpecErrors> {
    let mut errors = SpecErrors::default();
    let variables =
        |f: &&KindStruct| matches!(f.kind, Kind::Env | Kind::SecretEnv | Kind::SensitiveEnv);
    for thing in found.iter().filter(variables) {
        let v = view.vertex(&thing.path);
        if v.and_then(|v| text_of(view, v, &["name"])).is_none() {
            let what = format!(
                "{}.name: want a string that is known before anything is planned",
                thing.address
            );
            errors.append(SpecErrors::at(what, thing.position.as_ref()));
        }
    }
    errors.into_result()
}
