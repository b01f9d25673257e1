//! Finds where Terraform keeps the state of a folder, and from that where pravo keeps its own.

mod kinds;
mod place;
mod saved;
mod server;
mod tfstate;
mod written;

pub use place::{Place, kms_login};
pub use saved::SavedBackend;
pub use server::Server;
pub use tfstate::{SHELTER, Tfstate};
pub use written::check_names;

use super::Options;
use crate::{Position, SpecErrors};
use pravo_model::Entries;
use pravo_model::meta::Cloud;
use pravo_model::meta::Dialect;
use pravo_terraform::Configuration;
use serde::{Deserialize, Serialize};

/// The backend of a folder, for one workspace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Backend {
    /// The place of Terraform's state.
    pub place: Place,
    /// The position of its block.
    pub position: Option<Position>,
    /// The position of an `encryption` block.
    pub encryption: Option<Position>,
    /// True if `$settings.state` says where pravo's state is, so that it does not follow the place.
    pub is_state_named: bool,
    /// True if `-state` names a file, although the folder keeps its state by other means than a
    /// local file.
    pub is_bypassed: bool,
    /// True if that file is a pulled copy of a state that is neither on a disk nor in a bucket.
    pub is_copy: bool,
}

/// The settings that complete a `backend` block.
#[derive(Clone)]
pub enum Completion {
    /// The values of `-backend-config`, which override those of the block.
    Flags(SavedBackend),
    /// All settings that Terraform has saved. They include a copy of the block, so they override it
    /// only while it is as it was.
    OfTerraform(SavedBackend),
}

impl Completion {
    fn complete(&self, kind: &str, block: &Entries) -> Entries {
        let (saved, overrides) = match self {
            Self::Flags(saved) => (saved, true),
            Self::OfTerraform(saved) => (saved, saved.is_of_block(block)),
        };

        let mut settings = block.clone();
        for (name, given) in saved.entries().iter().filter(|_| saved.kind == kind) {
            let is_open = block
                .get(name)
                .is_none_or(|it| it.is_null() || it.as_str() == Some(""));
            if !given.is_null() && (is_open || overrides) {
                settings.insert(name, given.clone());
            }
        }
        settings
    }
}

impl Backend {
    /// Returns the backend of a root.
    ///
    /// # Errors
    /// Fails if a setting is missing, wrong, or one that pravo does not support.
    pub(super) fn of(root: &Configuration, options: &Options) -> Result<Self, SpecErrors> {
        let mut block = Block::of(root, options.completion.as_ref())?;
        if let Some(path) = &options.state_file {
            let kind = std::mem::replace(&mut block.kind, "local".to_owned());
            let is_bypassed = kind != "local";
            let settings = Entries::from_iter([("path", path.as_str().into())]);
            let place = Place::new(&block.kind, &settings, &*options.host, "default");
            return Ok(Self {
                place: place.map_err(|problem| block.error(&problem))?,
                position: None,
                encryption: root.encryption().filter(|_| !is_bypassed),
                is_state_named: false,
                is_bypassed,
                is_copy: is_bypassed && Cloud::of_backend(&kind).is_none(),
            });
        }

        written::check_supported(&block.kind, &block.settings, &*options.host)
            .map_err(|problem| block.error(&problem))?;

        Ok(Self {
            place: block.place(options)?,
            position: block.position,
            encryption: root.encryption(),
            is_state_named: false,
            is_bypassed: false,
            is_copy: false,
        })
    }
}

/// Returns the place that a root names, even if pravo could not use it.
///
/// # Errors
/// Fails if a setting that locates the state is missing or wrong.
pub fn place(root: &Configuration, options: &Options) -> Result<Place, SpecErrors> {
    Block::of(root, options.completion.as_ref())?.place(options)
}

/// Returns what Terraform's `init` would save for a root, unless that has no backend block.
///
/// # Errors
/// Fails if a setting is wrong.
pub fn saved_backend(
    root: &Configuration,
    completion: Option<&Completion>,
    dialect: Dialect,
) -> Result<Option<SavedBackend>, SpecErrors> {
    let completed = Block::of(root, completion)?.settings;
    let block = root.backend()?;
    Ok(block.map(|it| SavedBackend::of_block(&it.kind, &it.settings, &completed, dialect)))
}

/// A completed `backend` block, or the one that a root without any implies.
struct Block {
    kind: String,
    settings: Entries,
    position: Option<Position>,
}

impl Block {
    fn of(root: &Configuration, completion: Option<&Completion>) -> Result<Self, SpecErrors> {
        let Some(written) = root.backend()? else {
            return Ok(Self {
                kind: "local".to_owned(),
                settings: Entries::default(),
                position: None,
            });
        };

        let settings = match completion {
            Some(completion) => completion.complete(&written.kind, &written.settings),
            None => written.settings,
        };
        Ok(Self {
            kind: written.kind,
            settings,
            position: Some(written.position),
        })
    }

    fn place(&self, options: &Options) -> Result<Place, SpecErrors> {
        let workspace = &options.inputs.workspace;
        Place::new(&self.kind, &self.settings, &*options.host, workspace)
            .map_err(|problem| self.error(&problem))
    }

    fn error(&self, problem: &str) -> SpecErrors {
        SpecErrors::at(
            format!("the backend {}: {problem}", self.kind),
            self.position.as_ref(),
        )
    }
}
