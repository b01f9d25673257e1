//! Tells a story in both languages, and compares what each step has done.
//!
//! They have to agree, except where the specification demands something else of CUE.

use super::play::{Outcome, play};
use super::script::{Command, Edge, Edit, Language, Step, Story, Via};
use crate::support::judge::{Invariant, Object, Violation};
use regex::Regex;
use std::collections::BTreeSet;
use std::sync::LazyLock;

/// What a step has done, in terms that both languages share.
pub(super) struct StepResult {
    pub(super) has_succeeded: bool,
    /// The objects that exist afterwards, sorted.
    pub(super) objects: Vec<String>,
    /// The blocks that have lost an object.
    pub(super) losers: BTreeSet<usize>,
    /// True if chance decides what comes next, as after a failure among parallel calls.
    pub(super) is_by_chance: bool,
}

/// The first step whose results differ. All later steps build on it.
struct Difference<'a> {
    story: &'a Story,
    /// The steps up to that one. The first apply is none of them.
    steps: &'a [Step],
    folder: &'a StepResult,
    cue: &'a StepResult,
}

/// The sentence of the specification that demands a difference, and the test for that difference.
type Allowed = (&'static str, fn(&Difference) -> bool);

const ALLOWED: &[Allowed] = &[
    // A plan of a folder refreshes everything, and so repairs more drift.
    (
        "A resource that is neither reached nor an input is not upgraded, not read",
        |it| {
            let reads_all = it
                .command()
                .is_some_and(|it| matches!(it, Command::Whole | Command::Drift));
            let is_by_hand =
                |it: &Edit| matches!(it, Edit::UpdateByHand(_) | Edit::DeleteByHand(_));
            !reads_all && it.edits().any(is_by_hand)
        },
    ),
    // In a folder, a loop over the instances of a module depends on all that is in them.
    (
        "A reference names a resource when some prefix of its path is the address of one",
        |it| it.story.has_module && it.command().is_some_and(|it| it.selection().is_some()),
    ),
    // In a folder, it waits only for the resources that it names. Its readers then stay, also if
    // they are protected.
    (
        "pravo reads a data source during the plan when none of the resources it depends on has a \
         pending change",
        |it| {
            let readers = it.readers_of_data_sources();
            let more = &it.cue.losers - &it.folder.losers;
            it.folder.has_succeeded
                && (!more.is_empty() || !it.cue.has_succeeded)
                && !readers.is_empty()
                && more.is_subset(&readers)
        },
    ),
];

/// The open bugs that only the comparison shows. The story of seed 57 has the first.
const OPEN_BUGS: &[Allowed] = &[(
    "branch-in-cue-leaves-a-reader-of-a-data-source-to-main",
    |it| {
        let branches = it.steps.iter().filter(|it| it.command.is_on_branch());
        it.command().is_some_and(Command::is_on_branch)
            && branches.count() > 1
            && !it.readers_of_data_sources().is_empty()
            && it.cue.losers.is_subset(&it.folder.losers)
    },
)];

/// Returns the names of those bugs.
fn open_bugs() -> impl Iterator<Item = &'static str> {
    OPEN_BUGS.iter().map(|(name, _)| *name)
}

impl Difference<'_> {
    fn command(&self) -> Option<Command> {
        self.steps.last().map(|it| it.command)
    }

    fn edits(&self) -> impl Iterator<Item = &Edit> {
        self.steps.iter().flat_map(|it| &it.edits)
    }

    /// Returns each edge that the story has had so far, with the number of its block.
    fn edges(&self) -> Vec<(usize, &Edge)> {
        let mut blocks = Vec::from_iter(&self.story.blocks);
        let mut edges = Vec::new();
        for edit in self.edits() {
            match edit {
                Edit::Add(block) => blocks.push(block),
                Edit::AddEdge(block, edge) => edges.push((*block, edge)),
                _ => {}
            }
        }

        for (number, block) in (1..).zip(blocks) {
            edges.extend(block.edges.iter().map(|edge| (number, edge)));
        }
        edges
    }

    /// Returns the blocks that read a data source, with all that depend on those.
    fn readers_of_data_sources(&self) -> BTreeSet<usize> {
        let edges = self.edges();
        let mut readers = BTreeSet::new();
        while let Some((block, _)) = edges.iter().find(|(block, edge)| {
            !readers.contains(block) && (edge.via == Via::DataSource || readers.contains(&edge.to))
        }) {
            readers.insert(*block);
        }
        readers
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
    let story = &without_idle_imports(story);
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
    let steps = story.steps.iter().take_while(|it| is_for_both(it)).cloned();
    let twin = play(&Story {
        language,
        steps: steps.collect(),
        ..story.clone()
    });
    own.transcript += &format!("\n==== The same story as {language:?}\n{}", twin.transcript);
    own.open_bugs.extend(&twin.open_bugs);

    let (folder, cue) = if is_folder {
        (&own, &twin)
    } else {
        (&twin, &own)
    };
    let found = first_difference(story, &folder.results, &cue.results).map(|difference| {
        let allowed = ALLOWED
            .iter()
            .chain(OPEN_BUGS)
            .find(|(_, fits)| fits(&difference));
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

/// Takes out the imports of a story that calls a module. Only a root module can have an `import`
/// block, so they would take effect in the folder alone.
fn without_idle_imports(story: &Story) -> Story {
    let mut story = story.clone();
    if story.language == Language::CalledModule {
        for step in &mut story.steps {
            step.edits.retain(|it| !matches!(it, Edit::Import(_)));
        }
    }
    story
}

/// A root in CUE has neither `taint` nor a file of Terraform's.
fn is_for_both(step: &Step) -> bool {
    let needs_folder = |it: &Edit| matches!(it, Edit::Taint(_) | Edit::StartFromTfstate);
    !step.edits.iter().any(needs_folder)
}

fn first_difference<'a>(
    story: &'a Story,
    folder: &'a [StepResult],
    cue: &'a [StepResult],
) -> Option<Difference<'a>> {
    let pairs = folder.iter().zip(cue);
    let mut pairs = pairs
        .take_while(|(folder, cue)| !folder.is_by_chance && !cue.is_by_chance)
        .enumerate();

    // CUE may destroy less: it drops a replacement where "the resource has nothing left to do".
    // The folder may then still have the old object beside an equal new one.
    let (count, (folder, cue)) = pairs.find(|(_, (folder, cue))| {
        folder.has_succeeded != cue.has_succeeded
            || BTreeSet::from_iter(&folder.objects) != BTreeSet::from_iter(&cue.objects)
            || folder.objects.len() < cue.objects.len()
            || !cue.losers.is_subset(&folder.losers)
    })?;
    Some(Difference {
        story,
        steps: &story.steps[..count],
        folder,
        cue,
    })
}
