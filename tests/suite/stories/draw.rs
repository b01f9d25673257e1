//! Draws the parts of a story, each by itself. The first choice of each list is the plainest one,
//! towards which a failure shrinks.
//!
//! A bug often needs the same few features several times in one story, which equal odds would make
//! rare. So each seed has its own taste: it leaves some choices out, and favours others.

use super::root::BLOCKS;
use super::script::{
    Block, Command, Edge, Edit, Language, Lifecycle, Route, Selection, Shape, Step, Story, Trouble,
    Via,
};
use crate::support::world::Dice;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::subsequence;
use proptest::strategy::Union;
use std::fmt::Debug;
use std::ops::Range;

const NUMBER: Range<usize> = 0..BLOCKS;

/// A taste multiplies the weight of each choice by one of these.
const LIKINGS: [u32; 5] = [0, 0, 1, 1, 6];

type Choice<T> = (u32, BoxedStrategy<T>);

struct Taste(Dice);

impl Taste {
    fn one_of<T: Debug + 'static>(&mut self, mut choices: Vec<Choice<T>>) -> BoxedStrategy<T> {
        for (weight, _) in &mut choices {
            *weight *= LIKINGS[self.0.index(LIKINGS.len())];
        }
        choices[0].0 += 1;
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
    let taste = &mut Taste(Dice(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15)));
    let lifecycle = lifecycle(taste);
    let edge = edge(taste);
    let block = block(taste, &lifecycle, &edge);
    let edits = edits(taste, &lifecycle, &edge, &block);

    let language = prop_oneof![
        2 => Just(Language::Folder),
        2 => Just(Language::Cue),
        1 => Just(Language::CalledModule),
    ];
    let parts = (
        language,
        any::<bool>(),
        vec(block, 1..BLOCKS + 1),
        vec(step(taste, edits), 1..10),
    );
    parts.prop_map(|(language, has_module, blocks, steps)| Story {
        language,
        has_module,
        blocks,
        steps,
    })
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
    let edges = vec(edge.clone(), 0..3);
    let parts = (shape, any::<bool>(), lifecycle.clone(), edges);
    let block = parts.prop_map(|(shape, is_small, lifecycle, edges)| Block {
        shape,
        is_small,
        lifecycle,
        edges,
    });
    block.boxed()
}

fn lifecycle(taste: &mut Taste) -> BoxedStrategy<Lifecycle> {
    let special = taste.one_of(vec![
        just(6, Lifecycle::CreateBeforeDestroy),
        just(2, Lifecycle::IgnoreChanges),
        just(1, Lifecycle::PreventDestroy),
    ]);
    prop_oneof![2 => Just(Lifecycle::Plain), 1 => special].boxed()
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
    let numbers = || subsequence(Vec::from_iter(NUMBER), 1..5);
    let in_several = |weight, make: fn(usize) -> Edit| {
        let edits = numbers().prop_map(move |it| Vec::from_iter(it.into_iter().map(make)));
        (weight, edits.boxed())
    };
    let once = |(weight, edit): Choice<Edit>| (weight, edit.prop_map(|it| vec![it]).boxed());

    let new_edge = (NUMBER, edge.clone()).prop_map(|(number, it)| Edit::AddEdge(number, it));
    let new_lifecycle =
        (NUMBER, lifecycle.clone()).prop_map(|(number, it)| Edit::SetLifecycle(number, it));
    taste.one_of(vec![
        in_several(5, Edit::Update),
        in_several(4, Edit::Replace),
        once((1, block.clone().prop_map(Edit::Add).boxed())),
        once(of_block(1, Edit::Remove)),
        in_several(2, Edit::Resize),
        once(just(2, Edit::ResizeModule)),
        once(of_block(1, Edit::Rename)),
        in_several(3, Edit::Move),
        (3, vec(new_edge, 1..4).boxed()),
        in_several(2, Edit::DropEdges),
        once((1, new_lifecycle.boxed())),
        once(of_block(1, Edit::Taint)),
        once(of_block(1, Edit::Import)),
        once(just(1, Edit::UpgradeProvider)),
        once(of_block(1, Edit::UpdateByHand)),
        once(of_block(1, Edit::DeleteByHand)),
    ])
}

fn step(taste: &mut Taste, edits: BoxedStrategy<Vec<Edit>>) -> impl Strategy<Value = Step> + use<> {
    let records = taste.one_of(vec![just(3, None), just(1, Some(Edit::StartFromTfstate))]);
    let route = taste.one_of(vec![
        just(4, Route::Direct),
        just(1, Route::Saved),
        just(1, Route::Stored),
        just(1, Route::InParts),
        just(2, Route::Pipeline),
    ]);
    let parts = (
        records,
        vec(edits, 0..4),
        command(taste),
        route,
        trouble(taste),
    );
    parts.prop_map(|(records, edits, command, route, trouble)| Step {
        edits: records.into_iter().chain(edits.concat()).collect(),
        command,
        route,
        trouble,
    })
}

fn command(taste: &mut Taste) -> BoxedStrategy<Command> {
    let selection = taste.one_of(vec![
        of_block(2, Selection::Block),
        of_block(1, Selection::FirstInstance),
        just(1, Selection::ModuleInstance),
    ]);
    let selecting =
        |weight, make: fn(Selection) -> Command| (weight, selection.clone().prop_map(make).boxed());

    taste.one_of(vec![
        just(4, Command::Whole),
        just(2, Command::Quick),
        selecting(4, Command::Target),
        selecting(2, Command::Exclude),
        of_block(2, Command::ReplaceFlag),
        just(1, Command::Destroy),
        selecting(2, Command::DestroyTarget),
        just(2, Command::Drift),
        just(2, Command::OpenBranch),
        just(2, Command::SquashedBranch),
        just(2, Command::SkipUnmerged),
        just(1, Command::DiscardedPlan),
    ])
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
