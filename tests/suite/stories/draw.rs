//! Draws the parts of a story, each by itself. The first choice of each list is the plainest one,
//! towards which a failure shrinks.
//!
//! A bug often needs the same few features several times in one story, which equal odds would make
//! rare. So each seed has its own taste: it leaves some choices out, and favours others.

use super::root::BLOCKS;
use super::script::{
    Block, Command, Edge, Edit, Ending, Flags, Language, Layout, Refresh, Route, Selection,
    Setting, Shape, Step, Story, Trouble, Via,
};
use crate::support::world::Dice;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use proptest::strategy::Union;
use std::collections::BTreeSet;
use std::fmt::Debug;
use std::ops::Range;

const NUMBER: Range<usize> = 0..BLOCKS;

/// A taste multiplies the weight of each choice by one of these.
const LIKINGS: [u32; 5] = [0, 0, 1, 1, 6];

type Lifecycle = BTreeSet<Setting>;

type Choice<T> = (u32, BoxedStrategy<T>);

#[derive(Clone, Copy, PartialEq)]
enum Theme {
    /// Small edits on branches, which `main` keeps out of the way of.
    Team,
    /// Commands that select the block which was edited last, which mostly has instances.
    Selections,
    Any,
}

struct Taste {
    dice: Dice,
    theme: Theme,
}

impl Taste {
    fn of(seed: u64) -> Self {
        let mut dice = Dice(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15));
        let theme = match dice.index(6) {
            0 | 3 => Theme::Team,
            1 => Theme::Selections,
            _ => Theme::Any,
        };
        Self { dice, theme }
    }

    fn is_team(&self) -> bool {
        self.theme == Theme::Team
    }

    fn one_of<T: Debug + 'static>(&mut self, mut choices: Vec<Choice<T>>) -> BoxedStrategy<T> {
        for (weight, _) in &mut choices {
            *weight *= LIKINGS[self.dice.index(LIKINGS.len())];
        }
        choices[0].0 += 1;
        choices.retain(|(weight, _)| *weight > 0);
        Union::new_weighted(choices).boxed()
    }

    fn sometimes<T: Clone + Debug + 'static>(
        &mut self,
        choices: Vec<Choice<T>>,
    ) -> BoxedStrategy<Option<T>> {
        let value = self.one_of(choices);
        self.maybe(5, value)
    }

    /// Draws a value or none. `odds` is the weight of none, beside the liking for the value.
    fn maybe<T: Clone + Debug + 'static>(
        &mut self,
        odds: u32,
        value: BoxedStrategy<T>,
    ) -> BoxedStrategy<Option<T>> {
        let liking = LIKINGS[self.dice.index(LIKINGS.len())];
        let mut choices = vec![just(odds, None), (liking, value.prop_map(Some).boxed())];
        choices.retain(|(weight, _)| *weight > 0);
        Union::new_weighted(choices).boxed()
    }
}

fn just<T: Clone + Debug + 'static>(weight: u32, value: T) -> Choice<T> {
    (weight, Just(value).boxed())
}

fn of_block<T: Debug + 'static>(weight: u32, make: fn(usize) -> T) -> Choice<T> {
    (weight, NUMBER.prop_map(make).boxed())
}

pub(super) fn story(seed: u64) -> impl Strategy<Value = Story> {
    let taste = &mut Taste::of(seed);
    let lifecycle = lifecycle(taste);
    let edge = edge(taste);
    let block = block(taste, &lifecycle, &edge);
    let edits = edits(taste, &lifecycle, &edge, &block);

    let language = prop_oneof![
        2 => Just(Language::Folder),
        2 => Just(Language::Cue),
        1 => Just(Language::CalledModule),
    ];

    let step = step(taste, edits);
    let (step, flat_roots) = match taste.theme {
        Theme::Selections => (prop_oneof![1 => step.clone(), 3 => aimed(step)].boxed(), 1),
        Theme::Team | Theme::Any => (step, 3),
    };

    let layout = prop_oneof![
        flat_roots => Just(Layout::Flat),
        2 => Just(Layout::Module),
        1 => Just(Layout::NestedModule),
    ];
    let parts = (
        language,
        layout,
        any::<bool>(),
        vec(block, 1..BLOCKS + 1),
        vec(step, 1..10),
    );
    parts.prop_map(
        |(language, layout, has_plain_password, blocks, steps)| Story {
            language,
            layout,
            has_plain_password,
            blocks,
            steps,
        },
    )
}

fn block(
    taste: &mut Taste,
    lifecycle: &BoxedStrategy<Lifecycle>,
    edge: &BoxedStrategy<Edge>,
) -> BoxedStrategy<Block> {
    let shape = taste.one_of(vec![
        just(4, Shape::Single),
        just(2, Shape::Count),
        just(2, Shape::ForEach),
        just(1, Shape::Loop),
    ]);
    let shape = match taste.theme {
        Theme::Selections => prop_oneof![shape, Just(Shape::Count), Just(Shape::ForEach)].boxed(),
        Theme::Team | Theme::Any => shape,
    };
    let edges = vec(edge.clone(), 0..3);
    let is_far = taste.one_of(vec![just(8, false), just(1, true)]);
    let parts = (shape, any::<bool>(), is_far, lifecycle.clone(), edges);
    let block = parts.prop_map(|(shape, is_small, is_far, lifecycle, edges)| Block {
        shape,
        is_small,
        is_far,
        lifecycle,
        edges,
    });
    block.boxed()
}

fn lifecycle(taste: &mut Taste) -> BoxedStrategy<Lifecycle> {
    let setting = taste.one_of(vec![
        just(6, Setting::CreateBeforeDestroy),
        just(2, Setting::IgnoreChanges),
        just(1, Setting::PreventDestroy),
    ]);
    let some = vec(setting, 1..3).prop_map(BTreeSet::from_iter);
    prop_oneof![2 => Just(BTreeSet::new()), 1 => some].boxed()
}

fn edge(taste: &mut Taste) -> BoxedStrategy<Edge> {
    let via = taste.one_of(vec![
        just(4, Via::Reference),
        just(3, Via::DependsOn),
        just(1, Via::Trigger),
        just(3, Via::DataSource),
        just(2, Via::Provider),
        just(1, Via::DataOfProvider),
        just(2, Via::Ephemeral),
        just(2, Via::Password),
    ]);
    let edge = (via, NUMBER, any::<bool>()).prop_map(|(via, to, is_in_name)| Edge {
        via,
        to,
        is_in_name,
    });
    edge.boxed()
}

/// Draws one kind of edit. People often make the same edit in several blocks.
fn edits(
    taste: &mut Taste,
    lifecycle: &BoxedStrategy<Lifecycle>,
    edge: &BoxedStrategy<Edge>,
    block: &BoxedStrategy<Block>,
) -> BoxedStrategy<Vec<Edit>> {
    let most = if taste.is_team() { 1 } else { 4 };
    let numbers = || subsequence(Vec::from_iter(NUMBER), 1..=most);
    let in_several = |weight, make: fn(usize) -> Edit| {
        let edits = numbers().prop_map(move |it| Vec::from_iter(it.into_iter().map(make)));
        (weight, edits.boxed())
    };
    let once = |(weight, edit): Choice<Edit>| (weight, edit.prop_map(|it| vec![it]).boxed());

    let new_edge = (NUMBER, edge.clone()).prop_map(|(number, it)| Edit::AddEdge(number, it));
    let new_lifecycle =
        (NUMBER, lifecycle.clone()).prop_map(|(number, it)| Edit::SetLifecycle(number, it));
    let new_block = block.clone().prop_map(|it| vec![Edit::Add(it)]).boxed();
    let usual = Union::new_weighted(vec![
        in_several(1, Edit::Update),
        in_several(2, Edit::Resize),
        in_several(1, Edit::Move),
        in_several(1, Edit::Remove),
        (1, new_block.clone()),
    ]);
    let any = taste.one_of(vec![
        in_several(5, Edit::Update),
        in_several(4, Edit::Replace),
        (2, new_block),
        once(of_block(2, Edit::Remove)),
        once(of_block(1, Edit::RemoveAndKeep)),
        once(of_block(1, Edit::RemoveAndDestroy)),
        in_several(3, Edit::Resize),
        in_several(2, Edit::Switch),
        in_several(1, Edit::Reshape),
        once(just(2, Edit::ResizeModule)),
        once(of_block(1, Edit::Rename)),
        once(of_block(1, Edit::Relocate)),
        in_several(3, Edit::Move),
        once(just(1, Edit::MoveModule)),
        once(of_block(1, Edit::MoveByCommand)),
        (3, vec(new_edge, 1..4).boxed()),
        in_several(2, Edit::DropEdges),
        in_several(1, Edit::ReverseEdge),
        once((1, new_lifecycle.boxed())),
        once(just(1, Edit::RotatePassword)),
        once(just(1, Edit::MarkPassword)),
        once(of_block(1, Edit::Taint)),
        once(of_block(1, Edit::Forget)),
        once(of_block(1, Edit::Import)),
        once(of_block(2, Edit::ImportByCommand)),
        once(just(1, Edit::UpgradeProvider)),
        once(of_block(1, Edit::UpdateByHand)),
        once(of_block(1, Edit::DeleteByHand)),
    ]);
    if taste.is_team() {
        prop_oneof![usual, any].boxed()
    } else {
        any
    }
}

fn step(taste: &mut Taste, edits: BoxedStrategy<Vec<Edit>>) -> BoxedStrategy<Step> {
    let ending = taste.sometimes(vec![just(1, Ending::Close), just(1, Ending::Merge)]);
    let event = taste.one_of(vec![
        of_block(2, Edit::UpdateWithTofu),
        just(2, Edit::EmptyLog),
        just(1, Edit::StartFromTfstate),
    ]);
    let event = taste.maybe(if taste.is_team() { 4 } else { 8 }, event);
    let delays = if taste.is_team() { 4 } else { 1 };
    let route = taste.one_of(vec![
        just(4, Route::Direct),
        just(1, Route::Saved),
        just(1, Route::Stored),
        just(1, Route::InParts),
        just(2, Route::Pipeline),
        just(delays, Route::Delayed),
    ]);
    let parts = (
        ending,
        event,
        vec(edits, 0..4),
        command(taste),
        flags(taste),
        route,
        trouble(taste),
    );
    let step = parts.prop_map(
        |(ending, event, edits, command, flags, route, trouble)| Step {
            ending,
            edits: event.into_iter().chain(edits.concat()).collect(),
            command,
            flags,
            route,
            trouble,
        },
    );
    step.boxed()
}

/// Lets a step edit one more block, and then select or exclude that block.
fn aimed(step: BoxedStrategy<Step>) -> impl Strategy<Value = Step> {
    const EDITS: &[fn(usize) -> Edit] = &[
        Edit::Update,
        Edit::Replace,
        Edit::Resize,
        Edit::Switch,
        Edit::Remove,
        Edit::Move,
    ];
    const SELECTIONS: &[fn(usize) -> Selection] = &[Selection::Block, Selection::FirstInstance];

    let command = prop_oneof![2 => Just(Command::Apply), 1 => Just(Command::Destroy)];
    let excludes = prop::bool::weighted(0.25);
    let parts = (
        step,
        NUMBER,
        select(EDITS),
        select(SELECTIONS),
        command,
        excludes,
    );
    parts.prop_map(|(mut step, number, edit, selection, command, excludes)| {
        step.edits.push(edit(number));
        step.command = command;
        step.flags.target = (!excludes).then_some(selection(number));
        step.flags.exclude = excludes.then_some(selection(number));
        step
    })
}

fn command(taste: &mut Taste) -> BoxedStrategy<Command> {
    let on_branch = taste.one_of(vec![
        just(2, Command::OpenBranch),
        just(2, Command::SquashedBranch),
        just(2, Command::SecondPush),
        just(1, Command::AmendedPush),
    ]);
    let old_job = prop_oneof![
        (0..4usize).prop_map(Command::Rerun),
        (0..4usize).prop_map(Command::LateJob),
    ];
    if taste.is_team() {
        return prop_oneof![2 => Just(Command::Apply), 2 => on_branch, 1 => old_job].boxed();
    }

    let other = taste.one_of(vec![
        just(3, Command::Destroy),
        (3, on_branch),
        just(2, Command::Drift),
        just(1, Command::DiscardedPlan),
        (1, old_job.boxed()),
    ]);
    prop_oneof![3 => Just(Command::Apply), 2 => other].boxed()
}

/// Draws each flag by itself, so that two of them meet.
fn flags(taste: &mut Taste) -> impl Strategy<Value = Flags> + use<> {
    let selection = taste.one_of(vec![
        of_block(2, Selection::Block),
        of_block(1, Selection::FirstInstance),
        just(1, Selection::ModuleInstance),
    ]);
    let parts = (
        taste.sometimes(vec![just(1, Refresh::All), just(1, Refresh::Minimal)]),
        taste.maybe(3, selection.clone()),
        taste.maybe(6, selection),
        taste.maybe(12, NUMBER.boxed()),
        prop::bool::weighted(if taste.is_team() { 0.85 } else { 0.1 }),
    );
    parts.prop_map(
        |(refresh, target, exclude, replace, skips_unmerged)| Flags {
            refresh,
            target,
            exclude,
            replace,
            skips_unmerged,
        },
    )
}

fn trouble(taste: &mut Taste) -> impl Strategy<Value = Trouble> + use<> {
    let some = taste.one_of(vec![
        just(1, Trouble::Retry),
        of_block(2, Trouble::FailedCall),
        of_block(2, Trouble::FailedDelete),
        of_block(2, Trouble::Kill),
        of_block(2, Trouble::Colleague),
    ]);
    prop_oneof![2 => Just(Trouble::None), 1 => some]
}
