//! Proves that each change of a plan is what a queue would do after the skipped commits.
//!
//! An update is safe unless the plan ignores what a commit has edited. A create is safe if no
//! commit imports its object. A destroy or a forget is safe if every commit was evaluated, and
//! none of them edits or keeps the object.

use super::record::{Arguments, ReplayConflict, ReplayOutcome, ReplayedRecord, newly_ignored};
use super::{HistoryGap, ReplayPath, SkippedEffects};
use crate::codes;
use crate::graph::ResourceGraph;
use crate::graph::successors::Successors;
use crate::run::{RunError, job_order_error};
use pravo_model::command::PlannedCommand;
use pravo_model::transaction::short_hash;
use pravo_model::{Address, Diagnostic, Mode};
use pravo_plan::ignored::put_back;
use pravo_plan::{Action, Change, Plan};
use pravo_team::JobOrder;
use std::collections::BTreeMap;

/// The maximum number of resources that a refusal names.
const MAX_NAMED: usize = 10;

impl ResourceGraph {
    /// Returns warnings about the commits that were skipped, or for which no proof is needed.
    ///
    /// # Errors
    /// Fails if a job with `-sequence` lacks the proof for a change.
    pub(crate) fn check_skipped(
        &self,
        plan: &Plan,
        job_order: Option<JobOrder<'_>>,
    ) -> Result<Vec<String>, RunError> {
        let Some(skipped) = &self.skipped else {
            return Ok(Vec::new());
        };
        let changes = plan.changes.iter().filter(|it| it.mode == Mode::Managed);
        let by_home = changes.map(|it| (it.moved_from().unwrap_or(&it.address), it));
        let check = Check {
            graph: self,
            skipped,
            successors: Successors::of(&self.nodes),
            changes: by_home.collect(),
            is_whole: plan.seen.scope.is_whole(),
        };
        check.refuse_new_records()?;

        let mut objections = check.objections();
        let mut warnings = check.warnings_of_broken_commits();

        // Only `-sequence` promises the result of a queue, so other applies just warn. But a saved
        // plan could not follow a skipped move, and would destroy the object instead.
        let is_allowed = job_order.is_some_and(|it| it.trunk.allows_skipped);
        if is_allowed || !job_order.is_some_and(JobOrder::has_number) {
            warnings.extend(objections.drain(..).map(|it| SkippedEffects::allowed(&it)));
            objections.extend(check.objections_to_saved_plan().filter(|_| !is_allowed));
        }

        let errors = objections
            .into_iter()
            .take(MAX_NAMED)
            .map(SkippedEffects::refusal);
        RunError::all(errors.collect()).map_or(Ok(warnings), Err)
    }
}

impl SkippedEffects {
    /// Returns an error that names a skipped commit, and says how to get past it.
    pub fn objection(commit: &str, deed: &str) -> Diagnostic {
        let summary = format!("the skipped commit {} {deed}", short_hash(commit));
        Diagnostic::error(summary).with_help(advice(commit))
    }

    /// Returns an objection as a warning, for a job that needs no proof.
    pub fn allowed(objection: &Diagnostic) -> String {
        objection.summary.trim_end_matches(':').to_owned()
    }

    /// Returns the error for a job that lacks a proof.
    pub fn refusal(objection: Diagnostic) -> RunError {
        let help = "if the skipped commits will never be applied, pass -allow-skipped";
        job_order_error(objection.with_help(help), codes::SKIPPED_COMMIT)
    }
}

impl HistoryGap {
    /// Returns the gap of a commit that can't be evaluated.
    pub fn of_commit(commit: &str, causes: &[Diagnostic], may_import: bool) -> Self {
        Self {
            summary: format!(
                "the skipped commit {} can't be evaluated here:",
                short_hash(commit)
            ),
            causes: causes.to_vec(),
            help: advice(commit),
            may_import,
        }
    }
}

struct Check<'a> {
    graph: &'a ResourceGraph,
    skipped: &'a SkippedEffects,
    successors: Successors,
    /// The changes of resources, by the addresses at which applies have left their records.
    changes: BTreeMap<&'a Address, &'a Change>,
    is_whole: bool,
}

impl Check<'_> {
    fn objections(&self) -> Vec<Diagnostic> {
        let skipped = self.skipped;
        let mut found = Vec::new();
        for (home, paths) in &skipped.paths {
            let to_path = paths.iter().find_map(|it| self.objection_to_path(home, it));
            let to_loss = || self.objection_to_loss(home);
            let to_edit = || {
                paths
                    .iter()
                    .find_map(|it| self.objection_to_ignored_edit(home, it))
            };
            found.extend(to_path.or_else(to_loss).or_else(to_edit));
        }

        found.extend(
            skipped
                .imports
                .iter()
                .filter_map(|it| self.objection_to_create(it)),
        );

        // An import into a loop whose keys are unknown may be for any instance that is created.
        for (commit, open) in &skipped.open_imports {
            let mut inside = self
                .created()
                .filter(|it| open.around(it.as_str()).next().is_some());
            found.extend(
                inside
                    .next()
                    .map(|it| self.objection(commit, "may import", it)),
            );
        }

        found.extend(
            skipped
                .gaps
                .iter()
                .rev()
                .find_map(|it| self.objection_to_gap(it)),
        );
        found
    }

    /// Reports a conflict if a saved plan destroys an object that a new plan would move, forget or
    /// keep.
    fn objections_to_saved_plan(&self) -> impl Iterator<Item = Diagnostic> {
        let is_destroyed = |home: &&Address| {
            self.changes
                .get(home)
                .is_some_and(|it| it.destroys_object())
        };
        let homes = self.skipped.unfollowed.iter().filter(is_destroyed);
        homes
            .filter_map(|home| self.objection_to_path(home, self.skipped.paths.get(home)?.first()?))
    }

    /// Fails if the plan destroys or forgets a record that was written after the replay. Nothing is
    /// known about what the skipped commits do to it, so the job has to plan again.
    fn refuse_new_records(&self) -> Result<(), RunError> {
        let is_new = |home: &&Address| {
            !self.changes[home].extras.is_planned_import && !self.skipped.paths.contains_key(*home)
        };
        match self.given_up().find(is_new) {
            Some(home) => Err(RunError::stale(
                false,
                &[format!("{} is new", self.graph.spell(home))],
                &self.graph.spelling.command_hints,
            )),
            None => Ok(()),
        }
    }

    /// Reports a conflict if the plan leaves a record in another place than a queue does.
    fn objection_to_path(&self, home: &Address, path: &ReplayPath) -> Option<Diagnostic> {
        let ReplayPath {
            replayed_record,
            end,
            ..
        } = path;
        let change = self.changes.get(home);
        let is_destroyed = change.is_some_and(|it| it.destroys_object());
        let is_in_use = change.map_or(self.is_whole, |it| !it.removed);

        // A destroy is refused on any path that the record may have taken. To go on using the
        // object does less harm, and is refused only if the path is certain.
        let is_misused = is_destroyed || path.is_certain && is_in_use;

        let verb = match replayed_record.outcome {
            // A `removed` block has handed the object to somebody else.
            ReplayOutcome::Forgotten if is_misused => "forgets",
            ReplayOutcome::Undecided if is_destroyed => "may move",
            // An import has given the address to another object than the recorded one.
            _ if end.outcome == ReplayOutcome::Supplanted && is_misused => {
                "lets an import take the place of"
            }
            ReplayOutcome::Recorded
                if is_destroyed && end.is_protected() && !replayed_record.commit.is_empty() =>
            {
                "keeps"
            }
            // A missed move is harmless by itself, unless the plan destroys the old object, uses it
            // for something else, or creates a second one at the new address.
            ReplayOutcome::Recorded if replayed_record.address != *home => {
                let to = self.destination(replayed_record)?;
                let is_missed = to != change.map_or(home, |it| &it.address);
                let deed = format!(
                    "moves {} to {}, which this plan can't do",
                    self.graph.spell(home),
                    self.graph.spell(&replayed_record.address)
                );
                let does_harm = is_missed && (is_misused || self.creates(to));
                return does_harm
                    .then(|| SkippedEffects::objection(&replayed_record.commit, &deed));
            }
            _ => return None,
        };
        Some(self.objection(&replayed_record.commit, verb, home))
    }

    /// Reports a conflict if the plan destroys or forgets an object that a queue would have changed
    /// first. The skipped edit may be `skip_destroy = true`, or the name of a final snapshot.
    fn objection_to_loss(&self, home: &Address) -> Option<Diagnostic> {
        let change = self.changes.get(home).filter(|it| it.gives_up_object())?;
        let replayed_records = self
            .skipped
            .paths
            .get(home)?
            .iter()
            .map(|it| &it.replayed_record);
        let conflicts = replayed_records.flat_map(|replayed_record| {
            replayed_record
                .conflicts
                .iter()
                .map(move |it| (replayed_record, it))
        });

        let (commit, verb) =
            conflicts
                .rev()
                .find_map(|(replayed_record, conflict)| match conflict {
                    ReplayConflict::Edit { arguments, .. }
                        if only_replaces(change, replayed_record, arguments) =>
                    {
                        None
                    }
                    ReplayConflict::Edit { commit, .. } => Some((commit, "edits")),
                    ReplayConflict::Unknown { commit } => Some((commit, "may edit")),
                    ReplayConflict::Unprotected { commit } => {
                        Some((commit, "lifts the protection of"))
                    }
                    ReplayConflict::DestroyCommands { commit, commands }
                        if !runs_all(change, commands.as_deref()) =>
                    {
                        Some((commit, "runs a provisioner before the destroy of"))
                    }
                    ReplayConflict::DestroyCommands { .. }
                    | ReplayConflict::EditedInput { .. }
                    | ReplayConflict::Unread(_) => None,
                })?;
        Some(self.objection(commit, verb, home))
    }

    /// Reports a conflict if a skipped commit edits an argument that this job's commit ignores. No
    /// later plan would make up for that.
    fn objection_to_ignored_edit(&self, home: &Address, path: &ReplayPath) -> Option<Diagnostic> {
        let node = &self.graph.nodes[self.graph.index(&path.end.address)?];
        let change = self.changes.get(home);
        if change.is_some_and(|it| matches!(it.action, Action::Create | Action::Replace)) {
            return None;
        }

        let applied = path.replayed_record.applied.as_ref();
        let is_lost = |edit: &Arguments| {
            let ignored = newly_ignored(&node.ignored, &edit.ignored);
            let undone =
                |it: &Arguments| put_back(&node.typed.block, &it.values, &edit.values, &ignored);
            !ignored.is_empty() && applied.is_none_or(|it| undone(it) != edit.values)
        };

        let mut conflicts = path.replayed_record.conflicts.iter().rev();
        let commit = conflicts.find_map(|conflict| match conflict {
            ReplayConflict::Edit { commit, arguments } if is_lost(arguments) => Some(commit),
            ReplayConflict::EditedInput { commit, .. } => Some(commit),
            _ => None,
        })?;
        let deed = format!(
            "edits an argument of {} that this commit ignores",
            self.graph.spell(home)
        );
        Some(SkippedEffects::objection(commit, &deed))
    }

    /// Reports a conflict if the plan creates what a queue would have imported.
    fn objection_to_create(&self, import: &ReplayedRecord) -> Option<Diagnostic> {
        let address = self.destination(import)?;
        (import.outcome == ReplayOutcome::Recorded && self.creates(address))
            .then(|| self.objection(&import.commit, "imports", address))
    }

    /// Reports a conflict with a commit that can't be evaluated. It may have kept anything that the
    /// plan destroys, or imported anything that it creates.
    fn objection_to_gap(&self, gap: &HistoryGap) -> Option<Diagnostic> {
        let is_gap =
            |one: &ReplayConflict| matches!(one, ReplayConflict::Unread(it) if **it == *gap);
        let lost = Vec::from_iter(self.given_up().filter(|it| self.conflicts(it).any(is_gap)));
        let created = Vec::from_iter(self.created().filter(|_| gap.may_import));

        let (verb, nodes) = [("keep", lost), ("import", created)]
            .into_iter()
            .find(|(_, nodes)| !nodes.is_empty())?;
        let names = self.graph.spelling.few(nodes, MAX_NAMED);

        let error = Diagnostic::error(format!("a queue may {verb} {names}, and {}", gap.summary));
        Some(error.with_causes(&gap.causes).with_help(&gap.help))
    }

    fn warnings_of_broken_commits(&self) -> Vec<String> {
        let warning = |commit: &String| {
            let commit = short_hash(commit);
            format!("the skipped commit {commit} has errors, so its edits are ignored")
        };

        // The author of such a commit may believe that it protects something.
        let matters = self.given_up().next().is_some();
        self.skipped
            .broken
            .iter()
            .filter(|_| matters)
            .map(warning)
            .collect()
    }

    fn objection(&self, commit: &str, verb: &str, node: &Address) -> Diagnostic {
        let planned = match self.changes.get(node).map(|it| it.action) {
            Some(Action::Create) => "creates",
            Some(Action::Delete) => "destroys",
            Some(Action::Replace) => "replaces",
            Some(Action::Forget) => "forgets",
            _ => "goes on using",
        };
        let node = self.graph.spell(node);
        SkippedEffects::objection(commit, &format!("{verb} {node}, which this plan {planned}"))
    }

    fn conflicts(&self, home: &Address) -> impl Iterator<Item = &ReplayConflict> {
        let paths = self.skipped.paths.get(home).into_iter().flatten();
        paths.flat_map(|it| &it.replayed_record.conflicts)
    }

    fn given_up(&self) -> impl Iterator<Item = &Address> {
        let lost = self.changes.iter().filter(|(_, it)| it.gives_up_object());
        lost.map(|(home, _)| *home)
    }

    fn created(&self) -> impl Iterator<Item = &Address> {
        self.changes.keys().copied().filter(|it| self.creates(it))
    }

    fn creates(&self, address: &Address) -> bool {
        let change = self.changes.get(address);
        change.is_some_and(|it| it.action == Action::Create && !it.gone)
    }

    /// Returns the address of the resource that takes a record after the skipped commits.
    fn destination(&self, replayed_record: &ReplayedRecord) -> Option<&Address> {
        let address = &replayed_record.fate(&self.graph.undeclared).address;
        let graph = &self.graph.graph;
        let index = graph.index(address).or(self.successors.get(address))?;
        Some(graph.address(index))
    }
}

/// Returns true if an edit touches only attributes that force this replacement. A queue then
/// destroys the object as it is recorded too.
fn only_replaces(change: &Change, replayed_record: &ReplayedRecord, edit: &Arguments) -> bool {
    replayed_record.applied.as_ref().is_some_and(|applied| {
        let rest = put_back(
            &change.schema,
            &applied.values,
            &edit.values,
            &change.extras.requires_replace,
        );
        rest == applied.values && edit.values != applied.values
    })
}

/// Returns true if a change runs each of these commands.
fn runs_all(change: &Change, commands: Option<&[PlannedCommand]>) -> bool {
    commands.is_some_and(|all| all.iter().all(|it| change.extras.commands.contains(it)))
}

fn advice(commit: &str) -> String {
    format!(
        "run the jobs up to commit {} first, in their order and with -allow-older if they are \
         superseded; then run this job again",
        short_hash(commit)
    )
}
