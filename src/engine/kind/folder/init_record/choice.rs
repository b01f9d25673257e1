//! Decides whether a command may use a state, from the traces of `init` alone.
//!
//! `-backend-config` can complete or override a backend block. So once an `init` has run, the block
//! by itself does not say which state is meant.

use serde::{Deserialize, Serialize};

/// The way in which pravo's own file came about.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(in crate::kind::folder) enum Origin {
    /// An earlier release wrote it, which did not write Terraform's file.
    #[default]
    EarlierRelease,
    /// It adds to the backend in Terraform's file, and is void without that.
    Init,
    /// It only notes the place that was last used. No `init` has chosen a backend.
    LastUse,
}

/// What a folder shows of its earlier `init` commands.
#[derive(Clone, Copy, Debug)]
pub(super) struct Traces {
    pub(super) has_backend_block: bool,
    pub(super) has_terraform_record: bool,
    /// The origin of pravo's file, if there is one.
    pub(super) own_record: Option<Origin>,
    /// True if some `init` has left a file, whether or not it has chosen a backend.
    pub(super) has_init_run: bool,
}

/// Says which state a command may use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Choice {
    /// The one that the records name, as long as the folder names it too.
    Recorded,
    /// The one that the bare block names, since no `init` has ever run.
    OfBlock,
    /// None.
    NeedsInit,
}

pub(super) fn choose(traces: Traces) -> Choice {
    match traces.own_record {
        _ if !traces.has_backend_block || traces.has_terraform_record => Choice::Recorded,
        Some(Origin::EarlierRelease) => Choice::Recorded,
        Some(Origin::Init) => Choice::NeedsInit,
        Some(Origin::LastUse) | None if traces.has_init_run => Choice::NeedsInit,
        Some(Origin::LastUse) | None => Choice::OfBlock,
    }
}

#[cfg(test)]
mod tests {
    use super::Choice::{NeedsInit, OfBlock, Recorded};
    use super::Origin::{EarlierRelease, Init, LastUse};
    use super::*;

    #[test]
    fn only_an_init_chooses_among_states() {
        for (story, has_backend_block, has_terraform_record, own_record, has_init_run, wanted) in [
            ("a fresh clone", true, false, None, false, OfBlock),
            (
                "applied without init",
                true,
                false,
                Some(LastUse),
                false,
                OfBlock,
            ),
            ("init", true, true, Some(Init), true, Recorded),
            ("Terraform's init", true, true, None, false, Recorded),
            (
                "an earlier init",
                true,
                false,
                Some(EarlierRelease),
                true,
                Recorded,
            ),
            (
                "one file deleted",
                true,
                false,
                Some(Init),
                false,
                NeedsInit,
            ),
            ("all deleted", true, false, None, true, NeedsInit),
            (
                "a forgotten TF_DATA_DIR",
                true,
                false,
                Some(LastUse),
                true,
                NeedsInit,
            ),
            ("no block, all deleted", false, false, None, true, Recorded),
        ] {
            let traces = Traces {
                has_backend_block,
                has_terraform_record,
                own_record,
                has_init_run,
            };
            assert_eq!(choose(traces), wanted, "{story}");
        }
    }
}
