//! Draws the parts of a story, each by itself. The first choice of each list is the plainest one,
//! towards which a failure shrinks.

use super::root::BLOCKS;
use super::script::{
    Block, Command, Edge, Edit, Language, Lifecycle, Route, Selection, Shape, Step, Story, Trouble,
    Via,
};
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use std::ops::Range;

const NUMBER: Range<usize> = 0..BLOCKS;

pub(super) fn story() -> impl Strategy<Value = Story> {
    let language = select(&[Language::Folder, Language::Cue, Language::CalledModule]);
    let parts = (
        language,
        any::<bool>(),
        vec(block(), 1..BLOCKS),
        vec(step(), 1..8),
    );
    parts.prop_map(|(language, has_module, blocks, steps)| Story {
        language,
        has_module,
        blocks,
        steps,
    })
}

fn block() -> impl Strategy<Value = Block> {
    let shape = prop_oneof![
        4 => Just(Shape::Single),
        2 => Just(Shape::Count),
        2 => Just(Shape::ForEach),
        1 => Just(Shape::Loop),
    ];
    (shape, lifecycle(), vec(edge(), 0..3)).prop_map(|(shape, lifecycle, edges)| Block {
        shape,
        lifecycle,
        edges,
    })
}

fn lifecycle() -> impl Strategy<Value = Lifecycle> {
    prop_oneof![
        10 => Just(Lifecycle::Plain),
        6 => Just(Lifecycle::CreateBeforeDestroy),
        2 => Just(Lifecycle::IgnoreChanges),
        1 => Just(Lifecycle::PreventDestroy),
    ]
}

fn edge() -> impl Strategy<Value = Edge> {
    let via = prop_oneof![
        4 => Just(Via::Reference),
        2 => Just(Via::DependsOn),
        1 => Just(Via::Trigger),
        2 => Just(Via::DataSource),
        1 => Just(Via::Provider),
        1 => Just(Via::DataOfProvider),
        2 => Just(Via::Ephemeral),
    ];
    (via, NUMBER, any::<bool>()).prop_map(|(via, to, is_in_name)| Edge {
        via,
        to,
        is_in_name,
    })
}

fn step() -> impl Strategy<Value = Step> {
    let route = prop_oneof![
        4 => Just(Route::Direct),
        1 => Just(Route::Saved),
        1 => Just(Route::Stored),
        1 => Just(Route::InParts),
        2 => Just(Route::Pipeline),
    ];
    let parts = (vec(edit(), 0..4), command(), route, trouble());
    parts.prop_map(|(edits, command, route, trouble)| Step {
        edits,
        command,
        route,
        trouble,
    })
}

fn edit() -> impl Strategy<Value = Edit> {
    prop_oneof![
        4 => NUMBER.prop_map(Edit::Update),
        4 => NUMBER.prop_map(Edit::Replace),
        1 => block().prop_map(Edit::Add),
        1 => NUMBER.prop_map(Edit::Remove),
        1 => NUMBER.prop_map(Edit::Resize),
        2 => Just(Edit::ResizeModule),
        1 => NUMBER.prop_map(Edit::Rename),
        3 => NUMBER.prop_map(Edit::Move),
        3 => (NUMBER, edge()).prop_map(|(number, edge)| Edit::AddEdge(number, edge)),
        2 => NUMBER.prop_map(Edit::DropEdges),
        1 => (NUMBER, lifecycle()).prop_map(|(number, it)| Edit::SetLifecycle(number, it)),
        1 => NUMBER.prop_map(Edit::Taint),
        1 => NUMBER.prop_map(Edit::UpdateByHand),
        1 => NUMBER.prop_map(Edit::DeleteByHand),
        2 => Just(Edit::StartFromTfstate),
    ]
}

fn command() -> impl Strategy<Value = Command> {
    let selection = || {
        prop_oneof![
            2 => NUMBER.prop_map(Selection::Block),
            1 => NUMBER.prop_map(Selection::FirstInstance),
            1 => Just(Selection::ModuleInstance),
        ]
    };
    prop_oneof![
        6 => Just(Command::Whole),
        2 => Just(Command::Quick),
        4 => selection().prop_map(Command::Target),
        2 => selection().prop_map(Command::Exclude),
        2 => NUMBER.prop_map(Command::ReplaceFlag),
        1 => Just(Command::Destroy),
        2 => selection().prop_map(Command::DestroyTarget),
        2 => Just(Command::Drift),
        2 => Just(Command::OpenBranch),
        2 => Just(Command::SquashedBranch),
        2 => Just(Command::SkipUnmerged),
    ]
}

fn trouble() -> impl Strategy<Value = Trouble> {
    prop_oneof![
        8 => Just(Trouble::None),
        1 => NUMBER.prop_map(Trouble::FailedCall),
        2 => NUMBER.prop_map(Trouble::FailedDelete),
        1 => NUMBER.prop_map(Trouble::Kill),
        2 => NUMBER.prop_map(Trouble::Colleague),
        1 => Just(Trouble::Retry),
    ]
}
