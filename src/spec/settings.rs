//! The `$settings` of a root: the location of the state, and the refresh age.

pub(crate) mod field;
mod part;
pub(crate) mod read;
pub(crate) mod state;

pub use part::LoadScope;
pub(crate) use part::{without_comments, words};
pub use pravo_model::StateLocation;

use pravo_model::LockFamilies;
use pravo_model::meta::Dialect;
use pravo_model::time::saturating_seconds;
use serde::{Deserialize, Serialize};

/// The refresh age: the maximum age of a record before a plan that uses it reads the object again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Age {
    /// The record is always refreshed.
    Always,
    /// The record is never refreshed because of its age.
    Never,
    /// The record is refreshed once it is older than this many seconds. The string is the duration
    /// as written.
    Every(u64, String),
}

impl Age {
    /// Reads `always`, `never` or a duration such as `1h30m`: numbers, each with a unit of `w`,
    /// `d`,
    /// `h`, `m` or `s`. A duration beyond 64 bits of seconds is the longest there is.
    pub fn parse(text: &str) -> Option<Self> {
        match text {
            "always" => Some(Self::Always),
            "never" => Some(Self::Never),
            _ => Some(Self::Every(saturating_seconds(text)?, text.to_owned())),
        }
    }

    /// Returns the text as it was written.
    pub fn as_str(&self) -> &str {
        match self {
            Self::Always => "always",
            Self::Never => "never",
            Self::Every(_, text) => text,
        }
    }
}

/// The settings of a root.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    /// `$settings.refresh`, which defaults to `always`.
    pub refresh: Age,
    /// The refresh ages that a Terraform folder gives to types and addresses.
    pub refresh_ages: Vec<(String, Age)>,
    /// True if the plans of a Terraform folder refresh only what an edit reaches. A refresh age
    /// implies that.
    pub minimal_refresh: Option<bool>,
    /// True if they are written in CUE.
    pub is_in_cue: bool,
    /// True if they say where the state is.
    pub is_state_named: bool,
    /// `$settings.dialect`, which overrules what a Terraform folder's state says.
    pub dialect: Option<Dialect>,
    /// `$settings.state`, which defaults to the directory `pravo.state`.
    pub state: StateLocation,
    /// `$settings.omit_null_outputs`. If true, an output whose value is null is not recorded.
    pub omit_null_outputs: bool,
    /// `$settings.publish_tfstate`. If true, pravo keeps Terraform's state file up to date.
    pub publish_tfstate: Option<bool>,
    /// `$settings.rounds`. If true, a resource may wait for the next round under the name `tofu`
    /// too.
    pub rounds: bool,
    /// The families of types whose applies take turns, with those of `$settings.lock_families`.
    pub lock_families: LockFamilies,
    /// For a Terraform folder, the place of Terraform's own state.
    pub backend: Option<crate::terraform::Backend>,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            refresh: Age::Always,
            refresh_ages: Vec::new(),
            minimal_refresh: None,
            is_in_cue: false,
            is_state_named: false,
            dialect: None,
            state: StateLocation::Local("pravo.state".into()),
            omit_null_outputs: false,
            publish_tfstate: None,
            rounds: false,
            lock_families: LockFamilies::default(),
            backend: None,
        }
    }
}

#[cfg(test)]
mod tests;
