//! Renders plans, states and diagnostics in the forms that OpenTofu prints, for the programs that
//! start it and read its output.
//!
//! Those programs match whole lines, so the headings and closing lines are OpenTofu's letter for
//! letter. pravo's own facts follow on lines of their own.

pub mod diagnostic;

pub(crate) mod blocks;
mod plan;
mod state;
pub(crate) mod values;

pub(crate) use plan::counts_line;
pub use plan::plan;
pub use state::resource;

use crate::diff::Differ;
use crate::paint::Paint;
use pravo_model::terraform::InstanceName;
use pravo_model::{Address, AttributePath, Mode};
use std::collections::BTreeSet;

/// The options for rendering.
#[derive(Clone, Copy, Debug, Default)]
pub struct Style {
    /// The colours.
    pub paint: Paint,
    /// If true, no unchanged value is left out.
    pub verbose: bool,
    /// If true, sensitive values are shown, as with `-show-sensitive`.
    pub shows_secrets: bool,
}

impl Style {
    /// Returns a differ in this style. `replace` names the paths that force a replacement.
    fn differ(self, replace: BTreeSet<AttributePath>) -> Differ {
        let mut differ = Differ::new(replace);
        differ.verbose = self.verbose;
        differ.shows_secrets = self.shows_secrets;
        differ
    }
}

pub(crate) fn name_of(address: &Address, mode: Mode, kind: &str) -> InstanceName {
    InstanceName::parse(address, mode, kind)
        .unwrap_or_else(|| InstanceName::flat(address, mode, kind))
}

/// Returns the first line of a block, without its brace.
fn block_header(name: &InstanceName) -> String {
    let word = match name.mode {
        Mode::Managed => "resource",
        Mode::Data => "data",
    };
    format!("{word} {:?} {:?}", name.kind, name.name)
}
