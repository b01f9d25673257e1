//! Finds the state of a workspace where the build `3e36180` has put it.
//!
//! If `workspace_key_prefix` ended in a slash, that build left the double slash in the key of a
//! workspace, and so stored the state under another key.

use super::Tfstate;
use pravo_model::StateLocation;

impl Tfstate {
    /// Returns the location that an earlier build gave pravo's state, if that is another one.
    pub fn earlier_state(&self) -> Option<StateLocation> {
        let (before, after) = &self.around_workspace;
        let path = format!("{before}{}{after}", self.workspace.as_ref()?);
        (path != self.path && self.server.is_none()).then(|| self.state_named_after(&path))
    }
}
