//! Says what a story consists of. Its JSON is the script that a failure prints.
//!
//! Every value is valid, so that each part can be drawn and shrunk by itself. A number that names
//! no block stands for the nearest one below it, and a script may leave out what is plain.

use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// A root, its first apply, and further steps.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Story {
    pub(super) language: Language,
    #[serde(default, skip_serializing_if = "is_plain")]
    pub(super) layout: Layout,
    /// True if the password of the root is not sensitive at first.
    #[serde(default, skip_serializing_if = "is_plain")]
    pub(super) has_plain_password: bool,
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

/// The place of the blocks 2 and 3.
#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Serialize)]
pub(super) enum Layout {
    #[default]
    Flat,
    /// They lie in a module with instances.
    Module,
    /// They lie in a module which that module calls.
    NestedModule,
}

#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Block {
    #[serde(skip_serializing_if = "is_plain")]
    pub(super) shape: Shape,
    /// True if a `count` or `for_each` begins with one instance, and not with two.
    #[serde(skip_serializing_if = "is_plain")]
    pub(super) is_small: bool,
    /// True if it belongs to the provider `far`, which has a cloud of its own.
    #[serde(skip_serializing_if = "is_plain")]
    pub(super) is_far: bool,
    #[serde(skip_serializing_if = "is_plain")]
    pub(super) lifecycle: BTreeSet<Setting>,
    #[serde(skip_serializing_if = "is_plain")]
    pub(super) edges: Vec<Edge>,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Serialize)]
pub(super) enum Shape {
    #[default]
    Single,
    /// A `count` that comes from a variable.
    Count,
    ForEach,
    /// One instance, whose key is the `id` of block 0.
    Loop,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
pub(super) enum Setting {
    CreateBeforeDestroy,
    PreventDestroy,
    IgnoreChanges,
}

/// An edge to another block. It is drawn to a lower number, and may be reversed later.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Serialize)]
pub(super) struct Edge {
    pub(super) via: Via,
    pub(super) to: usize,
    /// True if the value is part of the name, so that a new one forces a replacement.
    #[serde(default, skip_serializing_if = "is_plain")]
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
    /// The block gets the one ephemeral value of the root.
    Ephemeral,
    /// The password of the root is a part of an argument, and the provider repeats it.
    Password,
}

#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Step {
    /// Closes or merges the newest open branch before the edits are made.
    #[serde(skip_serializing_if = "is_plain")]
    pub(super) ending: Option<Ending>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) edits: Vec<Edit>,
    #[serde(skip_serializing_if = "is_plain")]
    pub(super) command: Command,
    #[serde(skip_serializing_if = "is_plain")]
    pub(super) flags: Flags,
    #[serde(skip_serializing_if = "is_plain")]
    pub(super) route: Route,
    #[serde(skip_serializing_if = "is_plain")]
    pub(super) trouble: Trouble,
}

#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Serialize)]
pub(super) enum Ending {
    Close,
    /// Squashes the branch into `main`, unless `main` has been edited since or the branch's apply has
    /// failed.
    Merge,
}

/// What happens before a command. The number is that of a block.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(super) enum Edit {
    Update(usize),
    Replace(usize),
    Add(Block),
    Remove(usize),
    /// Leaves a `removed` block with `destroy = false`.
    RemoveAndKeep(usize),
    /// Leaves a `removed` block with `destroy = true`.
    RemoveAndDestroy(usize),
    /// Switches between one instance and two.
    Resize(usize),
    /// Switches between some instances and none.
    Switch(usize),
    /// Switches between `count` and `for_each`.
    Reshape(usize),
    /// Switches between one instance of the module and two.
    ResizeModule,
    /// Gives a block another label, without a `moved` block.
    Rename(usize),
    /// Does the same, and switches between the two clouds.
    Relocate(usize),
    Move(usize),
    MoveModule,
    /// Renames a block, and runs `state mv`.
    MoveByCommand(usize),
    AddEdge(usize, Edge),
    /// A data source stays, and looks up a fixed name.
    DropEdges(usize),
    /// Turns one edge of a block around.
    ReverseEdge(usize),
    SetLifecycle(usize, BTreeSet<Setting>),
    RotatePassword,
    /// Makes the password sensitive.
    MarkPassword,
    Taint(usize),
    /// Runs `state rm` for one instance.
    Forget(usize),
    /// Removes the record of a single instance, and lets the text import its object.
    Import(usize),
    /// Removes the record of one instance, and runs `import`.
    ImportByCommand(usize),
    /// Installs a newer provider, whose schema has a higher version.
    UpgradeProvider,
    UpdateByHand(usize),
    DeleteByHand(usize),
    /// Updates a block, and applies that as OpenTofu would: in the cloud and in Terraform's file.
    UpdateWithTofu(usize),
    /// Leaves only Terraform's file, from which the next command takes its records.
    StartFromTfstate,
    /// Deletes all that is in `txn/`.
    EmptyLog,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Serialize)]
pub(super) enum Command {
    /// Applies `main`.
    #[default]
    Apply,
    Destroy,
    Drift,
    /// Plans the edits and takes them back.
    DiscardedPlan,
    /// Applies the edits on a new branch with `-base`, and leaves it open.
    OpenBranch,
    /// Does the same, squashes the branch into `main`, and deletes it.
    SquashedBranch,
    /// Applies the edits as a further commit of the newest open branch.
    SecondPush,
    /// Does the same, but amends the last commit.
    AmendedPush,
    /// Runs an earlier job again, with its commit and its flags. The last job has the number 0.
    Rerun(usize),
    /// Does the same in the clone of that job, which lacks all later commits.
    LateJob(usize),
}

/// The flags of a command. Those that it does not take are dropped.
#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Flags {
    #[serde(skip_serializing_if = "is_plain")]
    pub(super) refresh: Option<Refresh>,
    #[serde(skip_serializing_if = "is_plain")]
    pub(super) target: Option<Selection>,
    #[serde(skip_serializing_if = "is_plain")]
    pub(super) exclude: Option<Selection>,
    /// The block whose first instance `-replace` names.
    #[serde(skip_serializing_if = "is_plain")]
    pub(super) replace: Option<usize>,
    /// True for `-skip-unmerged`, with a `-closed` for each branch that has ended.
    #[serde(skip_serializing_if = "is_plain")]
    pub(super) skips_unmerged: bool,
}

#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Serialize)]
pub(super) enum Refresh {
    All,
    Minimal,
}

#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Serialize)]
pub(super) enum Selection {
    Block(usize),
    FirstInstance(usize),
    /// The second instance of the module, which may have been removed.
    ModuleInstance,
}

/// The way from a plan to its apply.
#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Serialize)]
pub(super) enum Route {
    #[default]
    Direct,
    Saved,
    Stored,
    /// A saved plan, of which one change is applied first.
    InParts,
    /// A saved plan that is applied only if `-detailed-exitcode` gives 2.
    Pipeline,
    /// A saved plan of `main` that is applied only after the next step.
    Delayed,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Serialize)]
pub(super) enum Trouble {
    #[default]
    None,
    FailedCall(usize),
    FailedDelete(usize),
    Kill(usize),
    /// Somebody replaces an object between the plan and its apply.
    Colleague(usize),
    /// The apply runs twice.
    Retry,
}

fn is_plain<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

impl Story {
    /// Returns the story without what can't take effect in it.
    pub(super) fn tidied(&self) -> Self {
        let mut story = self.clone();
        for step in &mut story.steps {
            step.drop_conflicts();

            // Only a root module can have an `import` block, so it would take effect only in the
            // twin of such a story.
            if story.language == Language::CalledModule {
                step.edits.retain(|it| !matches!(it, Edit::Import(_)));
            }
        }
        story
    }

    pub(super) fn needs_git(&self) -> bool {
        self.has_old_jobs()
            || (self.steps.iter()).any(|it| it.command.is_on_branch() || it.flags.skips_unmerged)
    }

    /// Returns true if a step goes back to the checkout of an earlier one.
    pub(super) fn has_old_jobs(&self) -> bool {
        let mut steps = self.steps.iter();
        steps.any(|it| it.command.is_old_job() || it.route == Route::Delayed)
    }
}

impl Step {
    fn drop_conflicts(&mut self) {
        let flags = &mut self.flags;
        if flags.target.is_some() {
            flags.exclude = None;
        }

        match self.command {
            Command::Apply | Command::DiscardedPlan => {}
            Command::Destroy => {
                flags.replace = None;
                flags.skips_unmerged = false;
            }
            Command::OpenBranch
            | Command::SquashedBranch
            | Command::SecondPush
            | Command::AmendedPush => {
                flags.target = None;
                flags.exclude = None;
                flags.skips_unmerged = false;
            }
            Command::Drift | Command::Rerun(_) | Command::LateJob(_) => *flags = Flags::default(),
        }

        if self.route == Route::Delayed && self.command != Command::Apply {
            self.route = Route::Saved;
        }
    }
}

impl Command {
    pub(super) fn is_on_branch(self) -> bool {
        matches!(
            self,
            Self::OpenBranch | Self::SquashedBranch | Self::SecondPush | Self::AmendedPush
        )
    }

    pub(super) fn is_old_job(self) -> bool {
        matches!(self, Self::Rerun(_) | Self::LateJob(_))
    }

    pub(super) fn only_looks(self) -> bool {
        matches!(self, Self::Drift | Self::DiscardedPlan)
    }
}

impl Flags {
    pub(super) fn selection(self) -> Option<Selection> {
        self.target.or(self.exclude)
    }
}

impl Via {
    /// Returns true if the edge leads to a block.
    pub(super) fn is_dependency(self) -> bool {
        !matches!(self, Self::Ephemeral | Self::Password)
    }

    /// Returns true if the edge puts a value into `names`.
    pub(super) fn has_value(self) -> bool {
        matches!(
            self,
            Self::Reference | Self::DataSource | Self::DataOfProvider
        )
    }
}
