//! Decides how a run opens its state, and what its plan may write there.
//!
//! `pending.rs` asks these functions, and nothing else turns a purpose into a right.

use crate::kind::StateAccess;
use pravo_actors::{Options, RunGoal, RunPurpose, WritePolicy};
use pravo_spec::Conventions;

/// Says if the caller can write to a state as it is meant to be written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SealStatus {
    /// The state needs no seal, or the caller is one of its writers.
    Writable,
    /// The state is to be sealed by its first write.
    Awaited,
    /// The caller is a mere reader of a sealed state.
    ReadOnly,
}

/// The moment at which a run makes its backend ready for writing, which may create the state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Preparation {
    Never,
    BeforeApply,
    BeforePlan,
}

/// Returns the use that a run makes of its state.
pub(super) fn state_access(
    options: &Options,
    conventions: Conventions,
    wants_seal: bool,
) -> StateAccess {
    match options.purpose {
        _ if options.goal == RunGoal::Drift => StateAccess::Check,
        RunPurpose::Show | RunPurpose::Inspect => StateAccess::Plan,
        // Until somebody says yes, the plan is only shown. A state that is to be sealed is checked
        // before the question.
        RunPurpose::Confirm if !wants_seal => StateAccess::Plan,
        purpose if writes_later(purpose, conventions) => StateAccess::Save,
        _ if options.read_only => StateAccess::Plan,
        _ => StateAccess::Write,
    }
}

/// Returns true if the run must leave the backend as it is, until somebody applies its plan.
pub(super) fn writes_later(purpose: RunPurpose, conventions: Conventions) -> bool {
    conventions.carries_writes && !purpose.is_sure_to_write()
}

/// Returns what a plan may write. One that need not write gives that up where it may not.
pub(super) fn write_policy(options: &Options, seal: SealStatus) -> WritePolicy {
    match options.purpose {
        _ if options.read_only => WritePolicy::Nothing,
        // A refresh must not put plain values into a state that is meant to be encrypted.
        RunPurpose::Show | RunPurpose::Save | RunPurpose::Inspect
            if seal != SealStatus::Writable =>
        {
            WritePolicy::Nothing
        }
        RunPurpose::Show | RunPurpose::Save => WritePolicy::AllIfAllowed,
        RunPurpose::Inspect => WritePolicy::Reads,
        _ => WritePolicy::All,
    }
}

/// Returns true if a plan writes its refreshes itself. In a temporary copy of Terraform's file they
/// would be lost, so a plan that is to be saved carries them.
pub(super) fn records_refresh(options: &Options, is_temporary: bool) -> bool {
    options.records_refresh && !(is_temporary && options.purpose.may_save())
}

/// Returns the moment at which a run that may write gets ready for that.
pub(super) fn preparation(
    options: &Options,
    conventions: Conventions,
    seal: SealStatus,
    is_temporary: bool,
) -> Preparation {
    if is_temporary && !options.purpose.is_sure_to_write() {
        return Preparation::Never;
    }

    let can_wait = writes_later(options.purpose, conventions) && !options.records_refresh;
    if can_wait && seal == SealStatus::Writable {
        Preparation::BeforeApply
    } else {
        Preparation::BeforePlan
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use RunPurpose::{Any, Apply, Confirm, Inspect, Save, Show, Store, Write};

    fn options(purpose: RunPurpose, read_only: bool) -> Options {
        Options {
            purpose,
            read_only,
            ..Options::default()
        }
    }

    fn conventions(carries_writes: bool) -> Conventions {
        Conventions {
            carries_writes,
            ..Conventions::CUE
        }
    }

    #[test]
    fn the_purpose_decides_the_access() {
        // The last two columns are for a root in CUE and for a folder.
        for (purpose, read_only, wants_seal, wanted) in [
            (Show, false, true, "Plan Plan"),
            (Inspect, false, true, "Plan Plan"),
            (Save, false, false, "Write Save"),
            (Save, true, false, "Plan Save"),
            (Store, false, false, "Write Write"),
            (Apply, false, false, "Write Write"),
            (Confirm, false, false, "Plan Plan"),
            (Confirm, false, true, "Write Save"),
            (Any, false, false, "Write Save"),
            (Write, false, false, "Write Write"),
        ] {
            let options = options(purpose, read_only);
            let [cue, folder] =
                [false, true].map(|it| state_access(&options, conventions(it), wants_seal));
            assert_eq!(format!("{cue:?} {folder:?}"), wanted, "{purpose:?}");
        }
    }

    #[test]
    fn only_a_plan_that_need_not_write_gives_that_up() {
        for (purpose, read_only, wanted) in [
            (Show, false, "AllIfAllowed Nothing Nothing"),
            (Inspect, false, "Reads Nothing Nothing"),
            (Save, false, "AllIfAllowed Nothing Nothing"),
            (Save, true, "Nothing Nothing Nothing"),
            (Store, false, "All All All"),
            (Confirm, false, "All All All"),
        ] {
            let seals = [
                SealStatus::Writable,
                SealStatus::Awaited,
                SealStatus::ReadOnly,
            ];
            let found =
                seals.map(|it| format!("{:?}", write_policy(&options(purpose, read_only), it)));
            assert_eq!(found.join(" "), wanted, "{purpose:?}");
        }
    }

    #[test]
    fn a_folder_gets_ready_for_writing_only_when_it_must() {
        use Preparation::{BeforeApply, BeforePlan, Never};
        use SealStatus::{Awaited, Writable};

        for (purpose, records_refresh, seal, is_temporary, wanted) in [
            (Save, false, Writable, false, BeforeApply),
            (Save, true, Writable, false, BeforePlan),
            (Save, true, Writable, true, Never),
            (Confirm, false, Writable, false, BeforeApply),
            (Confirm, false, Awaited, false, BeforePlan),
            (Apply, false, Writable, false, BeforePlan),
            (Write, false, Writable, true, BeforePlan),
        ] {
            let options = Options {
                records_refresh,
                ..options(purpose, false)
            };
            let found = preparation(&options, conventions(true), seal, is_temporary);
            assert_eq!(found, wanted, "{purpose:?} {seal:?}");
        }
    }
}
