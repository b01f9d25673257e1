//! Says what a story consists of. Its JSON is the script that a failure prints.
//!
//! Every value is valid, so that each part can be drawn and shrunk by itself. A number that names
//! no block stands for the nearest one below it.

use serde::{Deserialize, Serialize};

/// A root, its first apply, and further steps.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(super) struct Story {
    pub(super) language: Language,
    /// True if the blocks 2 and 3 lie in a module with instances.
    pub(super) has_module: bool,
    /// The blocks from 1 on. Block 0 is always there, and has one instance.
    pub(super) blocks: Vec<Block>,
    pub(super) steps: Vec<Step>,
}

#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Serialize)]
pub(super) enum Language {
    Folder,
    Cue,
    /// A root in CUE that calls the folder as a module.
    CalledModule,
}

#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub(super) struct Block {
    pub(super) shape: Shape,
    /// True if a `count` or `for_each` begins with one instance, and not with two.
    #[serde(default)]
    pub(super) is_small: bool,
    pub(super) lifecycle: Lifecycle,
    pub(super) edges: Vec<Edge>,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Serialize)]
pub(super) enum Shape {
    #[default]
    Single,
    Count,
    ForEach,
    /// One instance, whose key is the `id` of block 0.
    Loop,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Serialize)]
pub(super) enum Lifecycle {
    #[default]
    Plain,
    CreateBeforeDestroy,
    PreventDestroy,
    IgnoreChanges,
}

/// An edge to a block with a lower number.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Serialize)]
pub(super) struct Edge {
    pub(super) via: Via,
    pub(super) to: usize,
    /// True if the value is part of the name, so that a new one forces a replacement.
    pub(super) is_in_name: bool,
}

#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Serialize)]
pub(super) enum Via {
    Reference,
    DependsOn,
    Trigger,
    DataSource,
    /// The block belongs to the provider `inner`, whose token comes from block 0.
    Provider,
    /// The block reads a data source of that provider.
    DataOfProvider,
    /// The block gets the one ephemeral password of the root.
    Ephemeral,
}

#[derive(Clone, Debug, Deserialize, Serialize)]
pub(super) struct Step {
    pub(super) edits: Vec<Edit>,
    pub(super) command: Command,
    pub(super) route: Route,
    pub(super) trouble: Trouble,
}

/// What happens before a command. The number is that of a block.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(super) enum Edit {
    Update(usize),
    Replace(usize),
    Add(Block),
    Remove(usize),
    /// Switches between one instance and two.
    Resize(usize),
    /// Switches between one instance of the module and two.
    ResizeModule,
    Rename(usize),
    Move(usize),
    AddEdge(usize, Edge),
    /// A data source stays, and looks up a fixed name.
    DropEdges(usize),
    SetLifecycle(usize, Lifecycle),
    Taint(usize),
    /// Removes the record of a single instance, and lets the text import its object.
    Import(usize),
    /// Installs a newer provider, whose schema has a higher version.
    UpgradeProvider,
    UpdateByHand(usize),
    DeleteByHand(usize),
    /// Leaves only Terraform's file, from which the next command takes its records.
    StartFromTfstate,
}

#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Serialize)]
pub(super) enum Command {
    Whole,
    Quick,
    Target(Selection),
    Exclude(Selection),
    ReplaceFlag(usize),
    Destroy,
    DestroyTarget(Selection),
    Drift,
    /// Applies the edits on a branch with `-base`, and leaves it open.
    OpenBranch,
    /// Does the same, squashes the branch into `main`, and deletes it.
    SquashedBranch,
    SkipUnmerged,
    /// Plans the edits and takes them back.
    DiscardedPlan,
}

#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Serialize)]
pub(super) enum Selection {
    Block(usize),
    FirstInstance(usize),
    /// The second instance of the module, which may have been removed.
    ModuleInstance,
}

/// The way from a plan to its apply.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Serialize)]
pub(super) enum Route {
    Direct,
    Saved,
    Stored,
    /// A saved plan, of which one change is applied first.
    InParts,
    /// A saved plan that is applied only if `-detailed-exitcode` gives 2.
    Pipeline,
}

#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Serialize)]
pub(super) enum Trouble {
    None,
    FailedCall(usize),
    FailedDelete(usize),
    Kill(usize),
    /// Somebody replaces an object between the plan and its apply.
    Colleague(usize),
    /// The apply runs twice.
    Retry,
}

impl Command {
    pub(super) fn is_on_branch(self) -> bool {
        matches!(self, Self::OpenBranch | Self::SquashedBranch)
    }

    pub(super) fn only_looks(self) -> bool {
        matches!(self, Self::Drift | Self::DiscardedPlan)
    }

    pub(super) fn is_destroy(self) -> bool {
        matches!(self, Self::Destroy | Self::DestroyTarget(_))
    }

    /// Returns true if its success means that the objects are as the text says.
    pub(super) fn is_whole(self) -> bool {
        matches!(
            self,
            Self::Whole | Self::Quick | Self::ReplaceFlag(_) | Self::SkipUnmerged
        )
    }

    pub(super) fn selection(self) -> Option<Selection> {
        match self {
            Self::Target(it) | Self::Exclude(it) | Self::DestroyTarget(it) => Some(it),
            _ => None,
        }
    }
}
