//! The names that a module declares, and the meaning of a reference.

use crate::error::Result;
use crate::expression::references::Key;
use crate::expression::unknown_name;
use crate::source::Span;
use rustc_hash::FxHashMap;

/// A part of a module that others can depend on, with its index in the module's list of such parts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) enum Item {
    /// The value of a variable before its validation.
    Given(usize),
    Variable(usize),
    Local(usize),
    Output(usize),
    /// The `count`, `for_each` or `enabled` of a resource.
    ResourceKeys(usize),
    Resource(usize),
    /// The `count`, `for_each` or `enabled` of a call. Everything in the called module depends on
    /// it.
    CallKeys(usize),
    /// A call with everything in it.
    Call(usize),
    Provider(usize),
    Check(usize),
    Import(usize),
}

/// The meaning of the first steps of a reference.
#[derive(Clone, Copy)]
pub(crate) enum Target {
    Item(Item),
    ModulePath,
    RootPath,
    WorkingDirectory,
    Workspace,
    Applying,
}

/// The items of a module, by names such as `var.region` and `data.aws_ami.base`.
#[derive(Clone, Default)]
pub(crate) struct Names(FxHashMap<String, (Item, Span)>);

impl Names {
    pub(super) fn declare(&mut self, name: String, item: Item, span: &Span) -> Result<()> {
        if let Some((_, first)) = self.0.get(&name) {
            return Err(span
                .invalid(format!("{name} is declared twice"))
                .through(first.clone()));
        }
        self.0.insert(name, (item, span.clone()));
        Ok(())
    }

    pub(crate) fn get(&self, name: &str) -> Option<Item> {
        self.0.get(name).map(|(item, _)| *item)
    }

    pub(crate) fn output(&self, name: &str) -> Option<Item> {
        self.get(&["output.", name].concat())
    }

    /// Searches the name of an item, for a message.
    pub(crate) fn describe(&self, item: Item) -> &str {
        let named = match item {
            Item::Given(index) => Item::Variable(index),
            Item::ResourceKeys(index) => Item::Resource(index),
            Item::CallKeys(index) => Item::Call(index),
            other => other,
        };
        self.0
            .iter()
            .find(|(_, (it, _))| *it == named)
            .map_or("import", |(name, _)| name)
    }

    /// Returns what a reference begins with, and the number of its keys that say so.
    pub(crate) fn find(&self, root: &str, keys: &[Key<'_>]) -> Result<(Target, usize)> {
        let taken = if matches!(root, "data" | "ephemeral" | "resource") {
            2
        } else {
            1
        };
        let mut name = root.to_owned();
        for at in 0..taken {
            let Some(Key::Name(step)) = keys.get(at) else {
                return Err(unknown_name(&name)
                    .with_help("a reference has two parts, as in var.region; text needs quotes"));
            };
            name.push('.');
            name.push_str(step);
        }

        let target = match name.strip_prefix("resource.").unwrap_or(&name) {
            "path.module" => Target::ModulePath,
            "path.root" => Target::RootPath,
            "path.cwd" => Target::WorkingDirectory,
            "terraform.workspace" | "tofu.workspace" => Target::Workspace,
            "terraform.applying" | "tofu.applying" => Target::Applying,
            name => Target::Item(self.readable(root, name)?),
        };
        Ok((target, taken))
    }

    fn readable(&self, root: &str, name: &str) -> Result<Item> {
        let help = match (self.get(name), root) {
            (Some(Item::Output(_) | Item::Provider(_) | Item::Check(_)), _) => {
                "such a block can't be read"
            }
            (Some(item), _) => return Ok(item),
            (None, "count") => "count.index exists only in a block with count",
            (None, "each") => "each.key and each.value exist only in a block with for_each",
            (None, "self") => "self exists only in a postcondition and a provisioner",
            (None, _) => {
                return Err(unknown_name(name).suggesting(name, self.0.keys().map(String::as_str)));
            }
        };
        Err(unknown_name(name).with_help(help))
    }
}
