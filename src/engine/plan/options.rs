//! The options of a plan, and the options of the actors that follow from them.

use crate::cancel::CancelToken;
use crate::context::Context;
use crate::error::Error;
use crate::run::BranchPart;
use pravo_actors::{Options, RunGoal, RunPurpose, Waiting};
use pravo_model::Address;
use pravo_plan::Refresh;
use pravo_plan::saved::Selection;
use pravo_team::TrunkOptions;
use std::path::PathBuf;
use std::time::Duration;

/// The usual wait for a family. Jobs that share one would otherwise fail whenever they overlap.
pub(crate) const FAMILY_TIMEOUT: Duration = Duration::from_secs(30 * 60);

/// The options of a plan. Start from the default and set the fields that you need.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct PlanOptions {
    /// If true, plans to destroy all managed resources.
    pub destroy: bool,
    /// Selects the records that are read from their providers, as `-refresh` does.
    pub refresh: Refresh,
    /// Says if a plan of a Terraform folder records what it has refreshed, or leaves that to its
    /// apply. With `None` it does so if `refresh` asks for more than [`Project::default_refresh`].
    ///
    /// [`Project::default_refresh`]: crate::Project::default_refresh
    pub records_refresh: Option<bool>,
    /// If true, reads every record and brings the outputs up to date, but changes no object, as
    /// `-refresh-only` does.
    pub refresh_only: bool,
    /// If true, asks the providers about every resource, as `-full` does.
    pub full: bool,
    /// The resources to destroy and create again.
    pub replace: Vec<Address>,
    /// The resources to plan, as `-only` and `-except` select them.
    pub selection: Selection,
    /// A branch or commit, as `-base` takes it. Only what the checkout has edited since it left
    /// that is planned.
    pub base: Option<String>,
    /// If true, leaves alone what branches have applied that the checkout has not merged, as
    /// `-skip-unmerged` does. The resources that [`Selection::Only`] names are taken back from
    /// them.
    pub skip_unmerged: bool,
    /// The branches that have ended, merged or not, as `-closed` names them. With `skip_unmerged`,
    /// their work follows the checkout like any other.
    pub closed: Vec<String>,
    /// Files or directories with policies that are enforced beside the recorded ones.
    pub policies: Vec<PathBuf>,
    /// The time to wait for locks that others hold.
    pub lock_timeout: Duration,
    /// The time that an apply waits for another one that changes a type of the same family, if
    /// `lock_timeout` is shorter. The default is half an hour.
    pub family_timeout: Duration,
    /// The number of this job among those of a trunk, as `-sequence` gives it. A job with a lower
    /// number than another is superseded, and changes nothing. Only a plan of the whole root
    /// supersedes others.
    pub sequence: Option<u64>,
    /// If true, this job counts as the newest whatever has come before it, as with `-allow-older`.
    pub allow_older: bool,
    /// If true, the commits since the last finished job can't refuse the plan, as with
    /// `-allow-skipped`.
    pub allow_skipped: bool,
    /// If true, no person reads the plans of [`Project::plan_and_apply`], as with `-auto-approve`.
    /// It then refuses to undo a newer commit. Within the `lock_timeout` it first applies the
    /// changes that other jobs leave free.
    ///
    /// [`Project::plan_and_apply`]: crate::Project::plan_and_apply
    pub unattended: bool,
    /// If true, a new resource that its provider can't plan yet fails the plan, as in OpenTofu,
    /// unless the root sets `rounds`. Otherwise it waits for the next round.
    pub refuses_waiting: bool,
    /// If true, writes nothing to the state. Such a plan has to be saved before it is applied.
    pub read_only: bool,
    /// Cancels the plan and its apply.
    pub cancel: CancelToken,
    /// The intended use of the plan. The default is [`Purpose::Any`].
    pub purpose: Purpose,
    /// If true, the JSON of the plan also lists the resources that no change reached.
    pub include_skipped: bool,
    /// Rewrites each warning before it becomes a part of the plan. The command line adds its own
    /// flags to the commands that warnings suggest.
    pub rewrite_warning: Option<fn(&str) -> String>,
}

impl Default for PlanOptions {
    fn default() -> Self {
        Self {
            destroy: false,
            refresh: Refresh::default(),
            records_refresh: None,
            refresh_only: false,
            full: false,
            replace: Vec::new(),
            selection: Selection::All,
            base: None,
            skip_unmerged: false,
            closed: Vec::new(),
            policies: Vec::new(),
            lock_timeout: Duration::ZERO,
            family_timeout: FAMILY_TIMEOUT,
            sequence: None,
            allow_older: false,
            allow_skipped: false,
            unattended: false,
            refuses_waiting: false,
            read_only: false,
            cancel: CancelToken::default(),
            purpose: Purpose::Any,
            include_skipped: false,
            rewrite_warning: None,
        }
    }
}

impl PlanOptions {
    /// Fails if the options contradict each other.
    pub(crate) fn check(&self) -> Result<(), Error> {
        let is_selected = !matches!(self.selection, Selection::All);
        if self.base.is_some() && (self.destroy || is_selected || self.sequence.is_some()) {
            return Err(Error::failed(
                "-base does not go with a selection of resources, -destroy or -sequence",
            ));
        }

        let is_otherwise_scoped = self.base.is_some() || self.destroy || self.refresh_only;
        if self.skip_unmerged && (is_otherwise_scoped || self.sequence.is_some()) {
            return Err(Error::failed(
                "-skip-unmerged does not go with -base, -destroy, -refresh-only or -sequence",
            ));
        }

        if !self.closed.is_empty() && !self.skip_unmerged {
            return Err(Error::failed(
                "-closed needs -skip-unmerged, which spares all other branches",
            ));
        }

        let asks_for_changes = self.destroy || self.full || !self.replace.is_empty();
        let is_of_commit = self.base.is_some() || self.sequence.is_some();
        if self.refresh_only
            && (asks_for_changes || is_of_commit || self.refresh == Refresh::Nothing)
        {
            return Err(Error::failed(
                "-refresh-only does not go with -destroy, -full, -replace, -base, -sequence or \
                 -refresh=false",
            ));
        }
        Ok(())
    }

    /// Returns the part of the root that git selects, if any.
    pub(crate) fn branch_part(&self) -> Option<BranchPart<'_>> {
        match &self.base {
            Some(reference) => Some(BranchPart::EditsSince(reference)),
            None => self
                .skip_unmerged
                .then_some(BranchPart::Merged(&self.closed)),
        }
    }

    /// Returns the way in which the plan gets along with other jobs, if it is that of a commit.
    pub(crate) fn trunk(&self, context: &Context) -> Option<TrunkOptions> {
        (!self.destroy && !self.refresh_only || self.sequence.is_some()).then(|| TrunkOptions {
            ancestry: context.ancestry(),
            is_unattended: self.unattended,
            allows_older: self.allow_older,
            allows_skipped: self.allow_skipped,
            replaces: !self.replace.is_empty(),
            first_plan: Default::default(),
        })
    }

    /// Returns true if the job stops unless a queue of the skipped commits would do the same.
    pub(crate) fn needs_proof(&self) -> bool {
        self.sequence.is_some() && !self.allow_skipped
    }

    /// Returns true if another plan may follow any apply, even that of a plan which leaves no work.
    pub(super) fn may_have_rounds(&self) -> bool {
        self.unattended && (self.sequence.is_some() || !self.lock_timeout.is_zero())
    }

    /// Returns the purpose, as far as `read_only` allows it.
    pub(super) fn allowed_purpose(&self) -> Purpose {
        if self.read_only && self.purpose != Purpose::Show {
            Purpose::Save
        } else {
            self.purpose
        }
    }

    /// Returns true if the refresh is the purpose of the command.
    fn records_refresh(&self, context: &Context) -> bool {
        let asks_for_more = || match self.refresh {
            Refresh::All => true,
            Refresh::Expired => context.kind.default_refresh(context) != Refresh::Expired,
            Refresh::Age | Refresh::Nothing => false,
        };
        self.refresh_only || self.records_refresh.unwrap_or_else(asks_for_more)
    }

    /// Returns the options of the actors.
    pub(crate) fn for_session(&self, context: &Context, lock_timeout: Duration) -> Options {
        Options {
            purpose: self.allowed_purpose().into(),
            read_only: self.read_only,
            goal: match (self.destroy, self.refresh_only) {
                (true, _) => RunGoal::Destroy,
                (false, true) => RunGoal::RefreshOnly,
                (false, false) => RunGoal::Match,
            },
            refresh: if self.refresh_only {
                Refresh::All
            } else {
                self.refresh
            },

            full: self.full,
            replace: self.replace.clone(),
            selection: self.selection.clone(),
            explain: self.include_skipped,
            records_refresh: self.records_refresh(context),
            lock_timeout,
            family_timeout: self.family_timeout,
            waiting: if self.refuses_waiting {
                Waiting::NeedsSetting
            } else {
                Waiting::Allowed
            },
            ..Options::default()
        }
    }

    pub(super) fn rewritten(&self, warning: String) -> String {
        match self.rewrite_warning {
            Some(rewrite) => rewrite(&warning),
            None => warning,
        }
    }
}

/// The intended use of a plan. A plan that is made for one use is quicker, and may need fewer
/// rights.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Purpose {
    /// The plan is only shown, so the state need not be writable.
    Show,
    /// The plan is saved to a file, so the state need not be writable.
    Save,
    /// The plan is stored or reserved at once, and may be saved too.
    Store,
    /// The plan is applied at once, by the provider processes that made it.
    Apply,
    /// The plan is applied if somebody confirms it. A Terraform folder is not taken over before
    /// that.
    Confirm,
    /// The plan may be saved, stored or applied at any later time. Its providers end when it is
    /// made.
    Any,
}

#[doc(hidden)]
impl From<Purpose> for RunPurpose {
    fn from(purpose: Purpose) -> Self {
        match purpose {
            Purpose::Show => Self::Show,
            Purpose::Save => Self::Save,
            Purpose::Store => Self::Store,
            Purpose::Apply => Self::Apply,
            Purpose::Confirm => Self::Confirm,
            Purpose::Any => Self::Any,
        }
    }
}

impl Purpose {
    pub(super) fn can_be_saved(self) -> bool {
        RunPurpose::from(self).may_save()
    }

    pub(crate) fn can_be_applied(self) -> bool {
        !matches!(self, Self::Show | Self::Save)
    }
}
