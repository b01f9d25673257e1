//! Tells a story in both languages, and compares what each step has done.
//!
//! They have to agree, except where the specification or the manual demands something else of CUE.

use super::model::Item;
use super::play::{Outcome, play};
use super::repository::Job;
use super::root::Root;
use super::script::{
    Command, Edge, Edit, Language, Refresh, Route, Selection, Setting, Shape, Step, Story, Via,
};
use crate::support::judge::{Invariant, Object, Violation};
use regex::Regex;
use std::collections::BTreeSet;
use std::sync::LazyLock;

/// What a step has done, in terms that both languages share.
pub(super) struct StepResult {
    pub(super) job: Job,
    pub(super) has_succeeded: bool,
    /// The objects that exist afterwards, sorted.
    pub(super) objects: Vec<String>,
    /// The blocks that have lost an object.
    pub(super) losers: BTreeSet<usize>,
    /// The blocks of which an apply has created, updated or destroyed an object.
    pub(super) changed: BTreeSet<usize>,
    /// The items that the model has let it change.
    pub(super) free_items: BTreeSet<Item>,
    /// True if a branch has warned that it leaves unapplied work of `main` alone.
    pub(super) has_left_work_to_main: bool,
    /// True if chance decides what comes next, as after a failure among parallel calls.
    pub(super) is_by_chance: bool,
}

/// The first step whose results differ. All later steps build on it.
struct Difference<'a> {
    /// The steps up to that one. The first apply is none of them.
    steps: &'a [Step],
    /// The results of the steps before it, in which both languages agree.
    earlier: &'a [StepResult],
    folder: &'a StepResult,
    cue: &'a StepResult,
}

/// The words of the specification or the manual that demand a difference, and the test for it.
type Allowed = (&'static str, fn(&Difference) -> bool);

const ALLOWED: &[Allowed] = &[
    // A plan of a folder refreshes everything, and so repairs more drift.
    (
        "A resource that is neither reached nor an input is not upgraded, not read",
        |it| {
            let reads_all = it.cue.job.flags.refresh == Some(Refresh::All)
                || it.command() == Some(Command::Drift);
            let is_by_hand =
                |it: &Edit| matches!(it, Edit::UpdateByHand(_) | Edit::DeleteByHand(_));
            !reads_all && it.edits().any(is_by_hand)
        },
    ),
    // In a folder, a loop over the instances of a module depends on all that is in them. So a
    // selection takes more, and a branch is refused for needing more of the work of others.
    (
        "A reference names a resource when some prefix of its path is the address of one",
        |it| {
            let job = &it.cue.job;
            let selects_more = it.folder.free_items != it.cue.free_items;
            let is_refused = job.branch.is_some() && !it.folder.has_succeeded;
            it.reads_module() && (job.flags.selection().is_some() && selects_more || is_refused)
        },
    ),
    // In a folder, it waits only for the resources that it names. Its readers then stay, also if
    // they are protected.
    (
        "pravo reads a data source during the plan when none of the resources it depends on has a \
         pending change",
        |it| it.replaces_more_of(&it.blocks_behind(|edge| edge.via == Via::DataSource)),
    ),
    // In a folder, only an apply does. So a branch may still find a record at its old address
    // there, and is refused.
    (
        "A plan also writes its refreshes, moves and imports to the state",
        |it| {
            let mut earlier = it.steps.iter().zip(it.earlier.iter().skip(1));
            let has_planned_move = earlier.any(|(step, result)| {
                let is_applied = result.has_succeeded && !step.command.only_looks();
                !is_applied
                    && step.edits.iter().any(|it| {
                        matches!(
                            it,
                            Edit::Move(_) | Edit::MoveModule | Edit::MoveByCommand(_)
                        )
                    })
            });
            has_planned_move && it.cue.job.branch.is_some() && !it.folder.has_succeeded
        },
    ),
    // A folder knows a block without instances. In CUE, nothing is left of it.
    ("A typo must not look like an empty plan", |it| {
        let text = it.cue.job.text();
        let names_empty_block = match it.cue.job.flags.selection() {
            Some(Selection::Block(number) | Selection::FirstInstance(number)) => {
                text.instances_of(text.at(number)).is_empty()
            }
            Some(Selection::ModuleInstance) | None => false,
        };
        names_empty_block && !it.cue.has_succeeded && it.cue.changed.is_empty()
    }),
    // In a folder, a setting ends with its line.
    ("They stay in force when you delete the line", |it| {
        let destroys_no_more =
            it.cue.losers.is_subset(&it.folder.losers) || !it.folder.has_succeeded;
        destroys_no_more && it.has_dropped_a_recorded_setting()
    }),
    // In a folder, removing an entry of `replace_triggered_by` is not a change, so the state keeps
    // that dependency. An apply with `-target` then does not destroy the deposed object it names.
    (
        "Triggers are digests, and a Terraform folder records none",
        |it| {
            let is_kept = |object| it.folder.objects.contains(object);
            it.cue.has_succeeded
                && it.cue.objects.iter().all(is_kept)
                && it.replaces_more_of(&it.blocks_of_deleted_triggers())
        },
    ),
    // A folder protects a whole block. CUE has none, so a new protection does not cover an instance
    // that the same edit removes.
    (
        "Any plan that would destroy or replace the resource fails",
        |it| {
            let is_newly_protected = |number: &usize| {
                let protects = |step: &StepResult| {
                    let resource = step.job.text().resources.get(number);
                    resource.is_some_and(|it| it.sets(Setting::PreventDestroy))
                };
                protects(it.cue) && !it.earlier.iter().any(protects)
            };
            let is_resize = |edit: &Edit| {
                matches!(
                    edit,
                    Edit::Resize(_) | Edit::Switch(_) | Edit::Reshape(_) | Edit::ResizeModule
                )
            };
            !it.folder.has_succeeded
                && it.edits().any(is_resize)
                && it.cue.losers.iter().any(is_newly_protected)
        },
    ),
    // In a folder it does, and so the plan may be refused for a protection.
    ("Adding a trigger does not replace the resource", |it| {
        let behind = it.blocks_behind(|edge| edge.via == Via::Trigger);
        let is_new_edge = |edit: &Edit| matches!(edit, Edit::AddEdge(..) | Edit::ReverseEdge(_));
        !it.folder.has_succeeded
            && it.edits().any(is_new_edge)
            && it
                .cue
                .job
                .text()
                .any(|it| it.sets(Setting::PreventDestroy) && behind.contains(&it.number))
    }),
    // In a folder, only an update or a replacement in the same command fires a trigger.
    ("when an apply creates or changes a listed resource", |it| {
        let changed = it.changed_since_whole_apply();
        let is_fired = |edge: &Edge| edge.via == Via::Trigger && changed.contains(&edge.to);
        it.replaces_more_of(&it.blocks_behind(is_fired))
    }),
];

/// The open bugs that only the comparison shows. Each has a script of its name.
const OPEN_BUGS: &[Allowed] = &[
    (
        "branch-in-cue-leaves-a-reader-of-a-data-source-to-main",
        |it| {
            it.cue.has_left_work_to_main
                && it.cue.job.text().any(|it| it.has_lookup)
                && (it.cue.losers.is_subset(&it.folder.losers) || !it.folder.has_succeeded)
        },
    ),
    ("branch-in-cue-is-refused-for-deleting-a-from", |it| {
        let moves_first = |step: &&Step| {
            let mut edits = step.edits.iter();
            edits.any(|it| matches!(it, Edit::Move(0)))
        };
        let commands = Vec::from_iter(it.steps.iter().filter(moves_first).map(|it| it.command));
        commands.contains(&Command::Apply)
            && commands.contains(&Command::OpenBranch)
            && it.cue.job.branch.is_some()
            && it.cue.job.text().any(|it| it.shape == Shape::Loop)
            && !it.cue.has_succeeded
    }),
];

/// Returns the names of those bugs.
pub(super) fn open_bugs() -> impl Iterator<Item = &'static str> {
    OPEN_BUGS.iter().map(|(name, _)| *name)
}

impl Difference<'_> {
    fn command(&self) -> Option<Command> {
        self.steps.last().map(|it| it.command)
    }

    fn edits(&self) -> impl Iterator<Item = &Edit> {
        self.steps.iter().flat_map(|it| &it.edits)
    }

    /// Returns true if a block outside of the module has an edge into it.
    fn reads_module(&self) -> bool {
        let root = self.cue.job.text();
        let leads_inside = |edge: &Edge| root.is_in_module(edge.to);
        root.any(|it| !root.is_in_module(it.number) && it.edges.iter().any(leads_inside))
    }

    /// Returns the blocks that were changed after the last apply that has left no trigger to fire.
    fn changed_since_whole_apply(&self) -> BTreeSet<usize> {
        // The first result is that of the first apply, which is none of the steps.
        let earlier = self.steps.iter().zip(self.earlier.iter().skip(1)).rev();
        let since = earlier.take_while(|(step, it)| {
            !(it.has_succeeded && it.job.is_whole() && !step.command.only_looks())
        });

        let results = since.map(|(_, it)| it).chain([self.cue]);
        results.flat_map(|it| &it.changed).copied().collect()
    }

    /// Returns the blocks that a trigger named in an earlier text, and no longer names.
    fn blocks_of_deleted_triggers(&self) -> BTreeSet<usize> {
        let triggers = |step: &StepResult| {
            let mut pairs = BTreeSet::new();
            for resource in step.job.text().resources.values() {
                let edges = resource.edges.iter().filter(|it| it.via == Via::Trigger);
                pairs.extend(edges.map(|it| (resource.number, it.to)));
            }
            pairs
        };

        let earlier = BTreeSet::from_iter(self.earlier.iter().flat_map(triggers));
        let deleted = &earlier - &triggers(self.cue);
        deleted.into_iter().map(|(_, named)| named).collect()
    }

    /// Returns true if a text had a setting that a record keeps, and the next text lacked it.
    fn has_dropped_a_recorded_setting(&self) -> bool {
        let recorded = [Setting::CreateBeforeDestroy, Setting::PreventDestroy];
        let drops = |old: &Root, new: &Root| {
            old.resources.values().any(|was| {
                let now = new.resources.get(&was.number);
                now.is_some_and(|now| recorded.iter().any(|it| was.sets(*it) && !now.sets(*it)))
            })
        };

        let later = self.earlier.iter().skip(1).chain([self.cue]);
        let mut pairs = self.earlier.iter().zip(later);
        pairs.any(|(old, new)| drops(old.job.text(), new.job.text()))
    }

    /// Returns the blocks with an edge of some kind, and all that depend on those.
    fn blocks_behind(&self, is_of_kind: impl Fn(&Edge) -> bool) -> BTreeSet<usize> {
        let text = self.cue.job.text();
        let has_edge = |number| {
            text.resources
                .get(&number)
                .is_some_and(|it| it.edges.iter().any(&is_of_kind))
        };

        let numbers = text.resources.keys().copied();
        numbers
            .filter(|it| text.with_needs([*it].into()).into_iter().any(has_edge))
            .collect()
    }

    /// Returns true if CUE replaces more than the folder, or is refused for trying, and if some
    /// blocks account for all of it.
    fn replaces_more_of(&self, blocks: &BTreeSet<usize>) -> bool {
        let more = &self.cue.losers - &self.folder.losers;
        self.folder.has_succeeded
            && (!more.is_empty() || !self.cue.has_succeeded)
            && !blocks.is_empty()
            && more.is_subset(blocks)
    }

    fn describe(&self) -> String {
        let side = |own: &StepResult, other: &StepResult| {
            let only = own.objects.iter().filter(|it| !other.objects.contains(it));
            format!(
                "success is {}, the blocks {:?} lose objects, and only it has {:?}",
                own.has_succeeded,
                own.losers,
                Vec::from_iter(only)
            )
        };
        let (folder, cue) = (side(self.folder, self.cue), side(self.cue, self.folder));
        format!(
            "step {}: in the folder {folder}; in CUE {cue}",
            self.steps.len()
        )
    }
}

/// Describes an object without the `id`s, which depend on the order of the calls.
pub(super) fn describe(object: &Object) -> String {
    static ID: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"id\d+x").unwrap());
    let text = format!("{} {} {:?}", object.name, object.note, object.names);
    ID.replace_all(&text, "ID").into_owned()
}

/// Plays a story in its own language and in the other one.
pub(super) fn play_both(story: &Story) -> Outcome {
    let story = &story.tidied();
    let mut own = play(story);
    if own.failure.is_some() {
        return own;
    }

    let is_folder = story.language == Language::Folder;
    let language = if is_folder {
        Language::Cue
    } else {
        Language::Folder
    };

    // A folder plays every step, also if that can't be compared.
    let shared = story.steps.iter().take_while(|it| is_for_both(it)).count();
    let length = if is_folder { shared } else { story.steps.len() };
    let twin = play(&Story {
        language,
        steps: story.steps[..length].to_vec(),
        ..story.clone()
    });
    own.transcript += &format!("\n==== The same story as {language:?}\n{}", twin.transcript);
    own.open_bugs.extend(&twin.open_bugs);
    own.applies += twin.applies;
    own.is_cut_short |= twin.is_cut_short;

    let (folder, cue) = if is_folder {
        (&own, &twin)
    } else {
        (&twin, &own)
    };
    let found =
        first_difference(&story.steps[..shared], &folder.results, &cue.results).map(|difference| {
            let mut known = OPEN_BUGS.iter().chain(ALLOWED);
            let allowed = known.find(|(_, fits)| fits(&difference));
            allowed
                .map(|(demand, _)| *demand)
                .ok_or_else(|| difference.describe())
        });
    match found {
        _ if twin.failure.is_some() => own.failure = twin.failure,
        Some(Ok(name)) if open_bugs().any(|it| it == name) => own.open_bugs.extend([name]),
        Some(Ok(demand)) => own.allowed_difference = Some(demand),
        Some(Err(what)) => {
            let invariant = Invariant::SameInBoth;
            own.failure = Some(Violation { invariant, what });
        }
        None => {}
    }
    own
}

/// A root in CUE has no `taint`, no `removed` blocks and no file of Terraform's. And there, "any
/// write to a record that the plan reads makes the plan stale".
fn is_for_both(step: &Step) -> bool {
    let needs_folder = |edit: &Edit| {
        matches!(
            edit,
            Edit::Taint(_)
                | Edit::RemoveAndKeep(_)
                | Edit::RemoveAndDestroy(_)
                | Edit::UpdateWithTofu(_)
                | Edit::StartFromTfstate
        )
    };
    !step.edits.iter().any(needs_folder) && step.route != Route::Delayed
}

fn first_difference<'a>(
    steps: &'a [Step],
    folder: &'a [StepResult],
    cue: &'a [StepResult],
) -> Option<Difference<'a>> {
    // The first result is that of the first apply, which is none of the steps.
    let pairs = folder.iter().zip(cue).take(steps.len() + 1);
    let mut pairs = pairs
        .take_while(|(folder, cue)| !folder.is_by_chance && !cue.is_by_chance)
        .enumerate();

    // CUE may destroy less: it drops a replacement where "the resource has nothing left to do".
    // The folder may then still have the old object beside an equal new one.
    let (count, _) = pairs.find(|(_, (folder, cue))| {
        folder.has_succeeded != cue.has_succeeded
            || BTreeSet::from_iter(&folder.objects) != BTreeSet::from_iter(&cue.objects)
            || folder.objects.len() < cue.objects.len()
            || !cue.losers.is_subset(&folder.losers)
    })?;
    Some(Difference {
        steps: &steps[..count],
        earlier: &cue[..count],
        folder: &folder[count],
        cue: &cue[count],
    })
}
