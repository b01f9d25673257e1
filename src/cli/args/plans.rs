//! Arguments of the commands that make, show and apply plans.

use clap::{Args, Subcommand};
use pravo_engine::{Address, PlanOptions, Project, Refresh, Selection, parse_duration};
use pravo_render::markdown::MIN_BYTES;
use std::path::PathBuf;
use std::str::FromStr;
use std::time::Duration;

/// The flags of `apply` that mean nothing for a saved plan.
const FOR_NEW_PLANS: [&str; 10] = [
    "base",
    "closed",
    "destroy",
    "full",
    "minimal_refresh",
    "replace",
    "refresh",
    "refresh_only",
    "reserve",
    "skip_unmerged",
];

/// The headings in the help.
const SELECTING: &str = "Selecting";
const IN_CI: &str = "In CI";
const SAVING: &str = "Saving";
const OUTPUT: &str = "Output";

/// The flags for refreshing and locking, which every planning command has.
#[derive(Debug, Args)]
pub(crate) struct PlanningFlags {
    /// What to refresh: all, false, expired (past their refresh age), or age (as -minimal-refresh)
    #[arg(long, value_name = "WHICH", num_args(0..=1), default_missing_value = "on")]
    pub(crate) refresh: Option<RefreshFlag>,
    /// Make a quick plan, which refreshes only what your edit affects
    #[arg(long, conflicts_with = "refresh", display_order = 0)]
    minimal_refresh: bool,
    /// Keep trying for locks that others hold, such as 30s or 5m
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    lock_timeout: Option<Duration>,
}

/// The value of `-refresh`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RefreshFlag {
    /// Terraform's switch. Atlantis passes it to every plan, so it does not ask for a write.
    On,
    Named(Refresh),
}

impl FromStr for RefreshFlag {
    type Err = <Refresh as FromStr>::Err;

    fn from_str(word: &str) -> Result<Self, Self::Err> {
        match word {
            "on" => Ok(Self::On),
            _ => word.parse().map(Self::Named),
        }
    }
}

/// The flags that select what is planned.
#[derive(Debug, Args)]
pub(crate) struct ScopeFlags {
    /// Plan to destroy every resource
    #[arg(long, help_heading = SELECTING)]
    pub(crate) destroy: bool,
    /// Only update the state and the outputs to match the real objects
    #[arg(long, help_heading = SELECTING)]
    refresh_only: bool,
    /// Ask the providers about every resource, also about those that did not change
    #[arg(long, help_heading = SELECTING)]
    full: bool,
    /// Destroy these resources and create them again; may be repeated
    #[arg(long, value_name = "ADDRESS,…", value_parser = addresses, conflicts_with = "destroy")]
    #[arg(help_heading = SELECTING)]
    replace: Vec<Addresses>,
    /// Plan only what this branch has edited since it left REF, such as origin/main
    #[arg(long, value_name = "REF", conflicts_with_all = ["destroy", "only", "except"])]
    #[arg(help_heading = SELECTING)]
    base: Option<String>,
    /// Leave alone what unmerged branches have applied, except the resources of --only
    #[arg(long, conflicts_with_all = ["base", "destroy", "refresh_only"])]
    #[arg(help_heading = SELECTING)]
    skip_unmerged: bool,
    /// With --skip-unmerged: this branch has ended, so its work follows main; may be repeated
    #[arg(long, value_name = "NAME", help_heading = SELECTING)]
    closed: Vec<String>,
    /// The flags that select a part.
    #[command(flatten)]
    part: SelectionFlags,
}

/// The flags that select a part of the resources.
#[derive(Debug, Args)]
pub(crate) struct SelectionFlags {
    /// Select only this resource or module, and its dependencies; may be repeated
    #[arg(long, value_name = "ADDRESS,…", value_parser = addresses, help_heading = SELECTING)]
    only: Vec<Addresses>,
    /// Leave out this resource or module, and its dependents; may be repeated
    #[arg(long, value_name = "ADDRESS,…", value_parser = addresses, conflicts_with = "only")]
    #[arg(help_heading = SELECTING)]
    except: Vec<Addresses>,
}

/// The flags that run a command in many roots.
#[derive(Debug, Args)]
pub(crate) struct AllRoots {
    /// Run in every root module below here; --only and --except then name directories
    #[arg(long, help_heading = SELECTING)]
    pub(crate) all: bool,
    /// With --all: run at most this many roots at once [default: 4]
    #[arg(long, value_name = "N", requires = "all", help_heading = SELECTING)]
    pub(crate) parallel_roots: Option<std::num::NonZeroUsize>,
}

/// The flags that select the output format of a plan.
#[derive(Clone, Copy, Debug, Default, Args)]
pub(crate) struct FormatFlags {
    /// Print a summary in place of the diffs: destroys, equal changes, and what causes what
    #[arg(long, conflicts_with_all = ["json", "format"], help_heading = OUTPUT)]
    pub(crate) summary: bool,
    /// Print the plan as markdown, html, json or terraform-json, and all else on standard error
    #[arg(long, value_enum, hide_possible_values = true, conflicts_with = "json")]
    #[arg(help_heading = OUTPUT)]
    pub(crate) format: Option<Format>,
    /// With --format markdown: leave out details to stay below this size [default: 65000]
    #[arg(long, value_name = "N", requires = "format")]
    #[arg(value_parser = clap::value_parser!(u32).range(MIN_BYTES as i64..))]
    #[arg(help_heading = OUTPUT)]
    pub(crate) max_bytes: Option<u32>,
    /// With --json, --format json or --format terraform-json: hide sensitive values
    #[arg(long, help_heading = OUTPUT)]
    pub(crate) redact: bool,
}

/// The documents that a plan can be printed as.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Format {
    Markdown,
    Html,
    Json,
    TerraformJson,
}

/// Arguments of `plan`.
#[derive(Debug, Args)]
pub(crate) struct Plan {
    /// A command on stored plans, in place of a new plan.
    #[command(subcommand)]
    pub(crate) stored: Option<StoredPlanCommand>,
    /// The flags for refreshing and locking.
    #[command(flatten)]
    pub(crate) planning: PlanningFlags,
    /// The flags that select what is planned.
    #[command(flatten)]
    pub(crate) scope: ScopeFlags,
    /// The flags for many roots.
    #[command(flatten)]
    pub(crate) roots: AllRoots,
    /// Save the plan in this file, for "pravo apply FILE"
    #[arg(long, value_name = "FILE", help_heading = SAVING)]
    pub(crate) out: Option<PathBuf>,
    /// Store the plan in the state, for "pravo apply ID"
    #[arg(long, help_heading = SAVING)]
    pub(crate) store: bool,
    /// With --store: let the plan expire after this time [default: 7d]
    #[arg(long, value_name = "DURATION", value_parser = parse_duration, requires = "store")]
    #[arg(help_heading = SAVING)]
    pub(crate) ttl: Option<Duration>,
    /// Also check the policies in this file or directory; may be repeated
    #[arg(long, value_name = "PATH")]
    pub(crate) policy: Vec<PathBuf>,
    /// Keep others from changing what the plan changes for this time, such as 15m
    #[arg(long, value_name = "DURATION", value_parser = parse_duration, help_heading = SAVING)]
    pub(crate) reserve: Option<Duration>,
    /// Write nothing to the state, not even the time of a refresh
    #[arg(long, conflicts_with_all = ["store", "reserve"], help_heading = SAVING)]
    pub(crate) read_only: bool,
    /// Compare the plan with this output of "tofu show -json PLAN", and write nothing
    #[arg(long, value_name = "FILE", help_heading = OUTPUT)]
    #[arg(conflicts_with_all = ["out", "store", "reserve", "all", "format", "summary", "policy", "detailed_exitcode"])]
    pub(crate) compare: Option<PathBuf>,
    /// Write the missing resource blocks of import blocks to this new file
    #[arg(long, value_name = "FILE", help_heading = OUTPUT)]
    #[arg(conflicts_with_all = ["all", "compare", "destroy"])]
    pub(crate) generate_config_out: Option<PathBuf>,
    /// Exit with 2 when there are changes
    #[arg(long, help_heading = OUTPUT)]
    pub(crate) detailed_exitcode: bool,
    /// With --json: list the resources that the plan left alone too
    #[arg(long, help_heading = OUTPUT)]
    pub(crate) include_skipped: bool,
    /// The output format.
    #[command(flatten)]
    pub(crate) format_flags: FormatFlags,
}

/// Commands below `plan`.
#[derive(Debug, Subcommand)]
pub(crate) enum StoredPlanCommand {
    /// List the stored plans, newest first
    #[command(after_help = "Example:\n  pravo plan list --all")]
    List {
        /// List the applied ones too
        #[arg(long)]
        all: bool,
    },
    /// Print a stored plan, its approvals, and how it differs from this checkout
    #[command(after_help = "Example:\n  pravo plan show plan-3fa9c1d2")]
    Show {
        /// The id, or at least its first six digits
        id: String,
        /// The output format.
        #[command(flatten)]
        format_flags: FormatFlags,
    },
    /// Sign a stored plan of a sealed state as approved
    #[command(after_help = "Example:\n  pravo plan approve plan-3fa9c1d2")]
    Approve {
        /// The id, or at least its first six digits
        id: String,
        /// Withdraw your approval
        #[arg(long)]
        withdraw: bool,
    },
    /// Remove plans that expired, were applied a day ago, or were found stale an hour ago
    #[command(after_help = "Example:\n  pravo plan gc --dry-run")]
    Gc {
        /// Say which plans would be removed, and write nothing
        #[arg(long)]
        dry_run: bool,
    },
    /// Remove a plan that you stored
    #[command(after_help = "Example:\n  pravo plan drop plan-3fa9c1d2")]
    Drop {
        /// The id, or at least its first six digits
        id: String,
    },
}

/// Commands below `policy`.
#[derive(Debug, Subcommand)]
pub(crate) enum Policy {
    /// Print the policies that are in force, whatever this checkout declares
    #[command(after_help = "Example:\n  pravo policy list")]
    List,
}

/// Arguments of `why`.
#[derive(Debug, Args)]
pub(crate) struct Why {
    /// Resources or the fields that hold them, as DIR:ADDRESS with --all; all without any
    #[arg(value_name = "ADDRESS", value_parser = Address::parse)]
    pub(crate) addresses: Vec<Address>,
    /// The flags for refreshing and locking.
    #[command(flatten)]
    pub(crate) planning: PlanningFlags,
    /// The flags that select what is planned.
    #[command(flatten)]
    pub(crate) scope: ScopeFlags,
    /// The flags for many roots.
    #[command(flatten)]
    pub(crate) roots: AllRoots,
}

/// Arguments of `show`.
#[derive(Debug, Args)]
pub(crate) struct Show {
    /// A file that "pravo plan -out FILE" wrote; in a Terraform folder also a state file, or none
    pub(crate) file: Option<PathBuf>,
    /// The output format.
    #[command(flatten)]
    pub(crate) format_flags: FormatFlags,
}

/// Arguments of `view`.
#[derive(Debug, Args)]
pub(crate) struct View {
    /// Open on this plan file or stored plan
    pub(crate) plan: Option<PathBuf>,
    /// Listen on this HOST:PORT [default: a free port of 127.0.0.1]
    #[arg(long, value_name = "ADDRESS")]
    #[arg(default_value = "127.0.0.1:0", hide_default_value = true)]
    pub(crate) listen: String,
    /// Only print the address; start no browser
    #[arg(long)]
    pub(crate) no_open: bool,
}

/// Arguments of `drift`.
#[derive(Debug, Args)]
pub(crate) struct Drift {
    /// Refresh only records that are older than their refresh age, the oldest first
    #[arg(long)]
    pub(crate) due: bool,
    /// With --due: read at most this many
    #[arg(long, value_name = "N", requires = "due")]
    pub(crate) limit: Option<std::num::NonZeroUsize>,
    /// Exit with 2 only for drift that the next plan would change something for
    #[arg(long, conflicts_with = "due")]
    pub(crate) changes_only: bool,
    /// The flags for many roots.
    #[command(flatten)]
    pub(crate) roots: AllRoots,
}

/// Arguments of `apply`.
#[derive(Debug, Args)]
pub(crate) struct Apply {
    /// The file of a saved plan or the id of a stored one, which is applied without asking
    #[arg(conflicts_with_all = FOR_NEW_PLANS)]
    pub(crate) file: Option<PathBuf>,
    /// Apply the stored plan that fits this checkout, without asking
    #[arg(long, conflicts_with = "file", conflicts_with_all = FOR_NEW_PLANS)]
    #[arg(help_heading = IN_CI)]
    pub(crate) stored: bool,
    /// The number of this CI pipeline; the job does nothing if a higher one has begun
    #[arg(long, value_name = "N", conflicts_with_all = ["base", "destroy", "only", "except", "skip_unmerged"])]
    #[arg(help_heading = IN_CI)]
    pub(crate) sequence: Option<u64>,
    /// Apply even if a newer commit or a higher --sequence has been applied
    #[arg(long)]
    #[arg(help_heading = IN_CI)]
    pub(crate) allow_older: bool,
    /// Apply even if a commit whose job has not run might have kept or imported an object
    #[arg(long)]
    #[arg(help_heading = IN_CI)]
    pub(crate) allow_skipped: bool,
    /// The flags that it shares with `destroy`.
    #[command(flatten)]
    pub(crate) doing: ApplyFlags,
    /// The flags that select what is planned.
    #[command(flatten)]
    pub(crate) scope: ScopeFlags,
    /// The flags for many roots.
    #[command(flatten)]
    pub(crate) roots: AllRoots,
}

/// Arguments of `destroy`.
#[derive(Debug, Args)]
pub(crate) struct Destroy {
    /// The flags that it shares with `apply`.
    #[command(flatten)]
    pub(crate) doing: ApplyFlags,
    /// The flags that select a part.
    #[command(flatten)]
    pub(crate) part: SelectionFlags,
    /// The flags for many roots.
    #[command(flatten)]
    pub(crate) roots: AllRoots,
}

/// The flags of both `apply` and `destroy`.
#[derive(Debug, Args)]
pub(crate) struct ApplyFlags {
    /// Apply without asking for confirmation
    #[arg(long, display_order = 0)]
    pub(crate) auto_approve: bool,
    /// Print a summary in place of the diffs: destroys, equal changes, and what causes what
    #[arg(long, conflicts_with = "json", help_heading = OUTPUT)]
    pub(crate) summary: bool,
    /// Also check the policies in this file or directory; may be repeated
    #[arg(long, value_name = "PATH")]
    pub(crate) policy: Vec<PathBuf>,
    /// Keep others from changing what the plan changes for this time, or until it is applied
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    pub(crate) reserve: Option<Duration>,
    /// The flags for refreshing and locking.
    #[command(flatten)]
    pub(crate) planning: PlanningFlags,
}

impl PlanningFlags {
    /// Returns the mode that a flag asks for.
    pub(crate) fn asked_refresh(&self) -> Option<Refresh> {
        match self.refresh {
            Some(RefreshFlag::On) => Some(Refresh::All),
            Some(RefreshFlag::Named(mode)) => Some(mode),
            None => self.minimal_refresh.then_some(Refresh::Age),
        }
    }

    /// Returns the options of the engine.
    pub(crate) fn options(&self, project: &Project, destroy: bool) -> PlanOptions {
        let mut options = PlanOptions::default();
        options.destroy = destroy;
        options.refresh = self
            .asked_refresh()
            .unwrap_or_else(|| project.default_refresh());
        options.records_refresh = Some(matches!(
            self.refresh,
            Some(RefreshFlag::Named(Refresh::All | Refresh::Expired))
        ));
        if let Some(timeout) = self.lock_timeout {
            options.lock_timeout = timeout;
            options.family_timeout = Duration::ZERO;
        }
        options
    }
}

impl ScopeFlags {
    /// Returns the options of the engine.
    pub(crate) fn options(&self, project: &Project, planning: &PlanningFlags) -> PlanOptions {
        let mut options = planning.options(project, self.destroy);
        options.refresh_only = self.refresh_only;
        options.full = self.full;
        options.replace = joined(&self.replace);
        options.selection = self.part.selection();
        options.base = self.base.clone();
        options.skip_unmerged = self.skip_unmerged;
        options.closed = self.closed.clone();
        options
    }
}

impl SelectionFlags {
    /// Returns the selection of the engine.
    pub(crate) fn selection(&self) -> Selection {
        match (&self.only[..], &self.except[..]) {
            ([], []) => Selection::All,
            ([], except) => Selection::Except(joined(except)),
            (only, _) => Selection::Only(joined(only)),
        }
    }
}

/// The value of a flag that takes addresses between commas.
#[derive(Clone, Debug)]
struct Addresses(Vec<Address>);

fn joined(values: &[Addresses]) -> Vec<Address> {
    values.iter().flat_map(|value| value.0.clone()).collect()
}

/// Reads addresses between commas. A comma inside a quoted label belongs to the label.
fn addresses(text: &str) -> Result<Addresses, String> {
    let all = between_commas(text).map(Address::parse);
    all.collect::<Result<_, _>>().map(Addresses)
}

pub(super) fn between_commas(text: &str) -> impl Iterator<Item = &str> {
    let mut quoted = false;
    let mut escaped = false;
    let parts = text.split(move |character| {
        quoted ^= character == '"' && !escaped;
        escaped = character == '\\' && !escaped;
        character == ',' && !quoted
    });
    parts.map(str::trim)
}
