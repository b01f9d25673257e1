//! Decides who owns a resource, an output or a policy. This is a pure function.
//!
//! `-base` compares a record with two texts, that of the branch and that of its base.
//! `-skip-unmerged` is the case in which the checkout is its own base, and so edits nothing.

use crate::evaluator::state::ConfigMatch;
use pravo_model::branch::MergeStatus;

/// The place of a checkout in the history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Position {
    /// A branch that lacks commits of the one that `-base` names.
    Behind,
    /// A branch that has them all.
    UpToDate,
    /// The branch that the others are merged into.
    Main,
}

/// The source of the last write, as the checkout sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Writer {
    /// One of the branch's own commits, or an earlier one under its name.
    Own,
    /// The base or an ancestor of it. That is also assumed of what was never written.
    Base,
    /// An apply of uncommitted files, one outside of git, or Terraform.
    Outside,
    /// A branch that `-closed` names.
    Closed,
    /// Another commit, whose write has no note.
    Unnamed,
    /// Another branch, whose note says if the base has its edit.
    Named(MergeStatus),
}

/// All that is known about one resource, output or policy.
#[derive(Clone, Copy, Debug)]
pub(super) struct Evidence {
    pub(super) position: Position,
    pub(super) writer: Writer,
    /// True if the text of the branch differs from that of its base.
    pub(super) is_edited: bool,
    /// The comparison of the base with the record.
    pub(super) base: ConfigMatch,
    /// The comparison of the checkout with the record.
    pub(super) own: ConfigMatch,
    /// True if somebody has edited a file that it reads.
    pub(super) is_outdated: bool,
    /// True if its arguments differ from the record, and use a value that git does not have. The
    /// base is evaluated with the same value, so an edit of that does not show in the texts.
    pub(super) uses_outside_value: bool,
    /// True if such a value may decide that it exists at all, as it does for the instances of a
    /// loop. Nothing then shows if the base has the same difference.
    pub(super) may_exist_by_value: bool,
    /// True if the branch edits a file that such a value may be made from.
    pub(super) may_edit_values: bool,
}

/// The answer to who owns something.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Owner {
    /// It is neither an edit of the branch nor the work of others, so any plan may change it.
    Nobody,
    /// The branch plans it.
    Branch,
    /// The base has not applied it yet. The branch finishes that work if it can.
    Base,
    /// It is the work of others, and is left alone.
    Others,
    /// The branch edits the work of others, and is refused.
    Both,
    /// It may be the work of others, or of this checkout. Nothing changes it, and the user is told.
    Unclear,
}

/// Decides who owns something.
pub(super) fn owner(evidence: Evidence) -> Owner {
    let Evidence {
        position,
        writer,
        is_edited,
        base,
        own,
        ..
    } = evidence;

    // A branch can finish, amend and take back what it has applied.
    if writer == Writer::Own && own != ConfigMatch::Same {
        return Owner::Branch;
    }

    let matches_neither = base == ConfigMatch::Differs && own == ConfigMatch::Differs;
    let makes_same_edit = is_edited && own == ConfigMatch::Same;
    let is_claimed = writer == Writer::Named(MergeStatus::Unmerged) && !makes_same_edit;
    if !(matches_neither || is_claimed || evidence.is_outdated) {
        return if is_edited {
            Owner::Branch
        } else {
            Owner::Nobody
        };
    }

    if position == Position::Main {
        return match writer {
            Writer::Named(MergeStatus::Unmerged) => Owner::Others,
            Writer::Named(MergeStatus::Unclear) | Writer::Unnamed => Owner::Unclear,
            _ => Owner::Nobody,
        };
    }
    match owner_of_difference(evidence) {
        Owner::Base if is_edited => Owner::Branch,
        Owner::Others if is_edited => Owner::Both,
        owner => owner,
    }
}

/// Says whose work it is that a record differs from the base of a branch.
fn owner_of_difference(evidence: Evidence) -> Owner {
    let is_up_to_date = evidence.position == Position::UpToDate;
    let may_be_value = evidence.uses_outside_value || evidence.may_exist_by_value;

    match evidence.writer {
        _ if evidence.is_outdated => Owner::Others,
        // A newer commit of the base may have taken back the removal that this one would apply.
        Writer::Base if evidence.may_exist_by_value && !is_up_to_date => Owner::Unclear,
        Writer::Base if may_be_value => Owner::Branch,
        // Such a value may also differ in each job, as the hash of its commit does. So only a
        // branch that may have edited it is stopped.
        Writer::Named(MergeStatus::Unclear) | Writer::Outside
            if may_be_value && is_up_to_date && evidence.may_edit_values =>
        {
            Owner::Unclear
        }
        // A job of the base may have failed, or never started. A branch that has all its commits
        // undoes nothing by finishing that work, and may be the very repair.
        Writer::Base | Writer::Named(MergeStatus::Merged) if is_up_to_date => Owner::Base,
        _ => Owner::Others,
    }
}

#[cfg(test)]
mod tests;
