//! The rules in which languages differ, as data.
//!
//! The actors never ask which language a root has in order to decide something. A rule differs only
//! where the specification of pravo demands one thing of CUE, and OpenTofu does another in a
//! folder. Each such field quotes that demand, and decides only what it names.

use pravo_model::Syntax;
use serde::{Deserialize, Serialize};

/// The rules by which the engine runs a root.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Conventions {
    /// Says how references to a node are resolved, unless the node has a rule of its own.
    pub dependents_see: NodeView,
    /// True if a part of the root is written in HCL. That can make a value sensitive without a
    /// schema, and it is evaluated as a whole, without a cache.
    pub contains_hcl: bool,
    /// The part of a test that the root is loaded for, if any.
    pub test: Option<TestPhase>,
    /// True if a plan records the time of a read even where no refresh age will use it. In CUE, "a
    /// refresh that happens during a plan is written back to the record with a new refresh time".
    pub records_every_read: bool,
    /// True if `-refresh=all` also starts the providers that no node needs. In CUE it "starts every
    /// provider", and so finds a wrong credential.
    pub starts_unused_providers: bool,
    /// True if a quick plan also refreshes generated files, and the inputs of edited loops and
    /// outputs. In CUE, "a resource that is neither reached nor an input is not upgraded, not read".
    pub sees_local_changes: bool,
    /// True if the refresh age of the root holds for data sources too. In CUE, "an estate with many
    /// data sources sets an age".
    pub age_covers_data_sources: bool,
    /// True if a plan leaves out a data source whose new answer nothing uses. In CUE, "a data source
    /// whose read returned something other than its record" is a part of the plan.
    pub hides_unused_answers: bool,
    /// True if a plan leaves its refreshes, moves and imports to the apply. In CUE, a plan "can
    /// write to the state: refreshed records, moved records and imported records".
    pub carries_writes: bool,
    /// True if `-refresh=false` still reads data sources. In CUE, "the plan says that nothing was
    /// read".
    pub always_reads_data: bool,
    /// True if the summary of a plan leaves out the drift that leads to no change. In CUE, "a
    /// resource whose attributes changed, or whose object is gone, is drift".
    pub counts_harmless_drift: bool,
    /// True if the record of a resource in an undecided loop says how to replace what it uses. In
    /// CUE, the settings of `$lifecycle` "stay in force when you delete the line".
    pub keeps_recorded_lifecycle: bool,
    /// The language of the root, for the words of messages.
    pub syntax: Syntax,
}

/// A part of a test.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum TestPhase {
    /// One of its runs.
    #[default]
    Run,
    /// The destroy at its end.
    Cleanup,
    /// The destroy of what an earlier command has left.
    LateCleanup,
}

/// Says if a reference to a node reads its configuration or its object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NodeView {
    /// Its text, in which the object only fills in what is left open.
    Text,
    /// Its object, and never its text.
    Object,
}

impl Conventions {
    /// Returns true in the cleanup of a test, which no `$lifecycle` can keep from destroying.
    pub fn is_cleanup(&self) -> bool {
        self.test.is_some_and(|it| it != TestPhase::Run)
    }

    /// Returns true if later plans can reuse what an evaluation has found.
    pub fn caches_evaluation(&self) -> bool {
        !self.contains_hcl && self.test.is_none()
    }

    /// The rules of a root in CUE that calls no Terraform module.
    pub const CUE: Self = Self {
        dependents_see: NodeView::Text,
        contains_hcl: false,
        records_every_read: true,
        test: None,
        starts_unused_providers: true,
        sees_local_changes: false,
        age_covers_data_sources: true,
        hides_unused_answers: false,
        carries_writes: false,
        always_reads_data: false,
        counts_harmless_drift: false,
        keeps_recorded_lifecycle: true,
        syntax: Syntax::Cue,
    };

    /// The rules of a root in CUE that calls some.
    pub const CUE_WITH_CALLS: Self = Self {
        contains_hcl: true,
        ..Self::CUE
    };

    /// The rules of a Terraform folder.
    pub const FOLDER: Self = Self {
        dependents_see: NodeView::Object,
        contains_hcl: true,
        records_every_read: false,
        test: None,
        starts_unused_providers: false,
        sees_local_changes: true,
        age_covers_data_sources: false,
        hides_unused_answers: true,
        carries_writes: true,
        always_reads_data: true,
        counts_harmless_drift: true,
        keeps_recorded_lifecycle: false,
        syntax: Syntax::Terraform,
    };
}

impl Default for Conventions {
    fn default() -> Self {
        Self::CUE
    }
}
