//! Finds the resources of which a folder reads an attribute that its text does not set.
//!
//! Such a value can change when another resource is applied: attaching an address gives a server a
//! new `public_ip`. A quick plan trusts records, so these resources need refreshes of their own.

use super::Program;
use super::graph::{Need, Symbol, Uses};
use crate::configuration::ROOT;
use crate::expression::references::{Reference, Step};
use crate::module::names::Item;
use crate::module::resource::Category;
use rustc_hash::FxHashSet;

/// The attributes that stay the same for the life of an object.
const LASTING: [&str; 2] = ["id", "arn"];

/// Says if a reference reads an unset attribute.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum UnsetRead {
    No,
    /// It takes whole objects.
    Maybe,
    Yes,
}

/// The resource blocks whose unset attributes are read.
#[derive(Default)]
pub(crate) struct UnsetReads {
    pub(crate) by_anything: FxHashSet<Symbol>,
    /// Those whose unset attribute is named on the way to a `count`, `for_each` or `enabled`.
    pub(crate) by_loops: FxHashSet<Symbol>,
}

impl UnsetRead {
    /// Classifies a reference that leads to `symbol`.
    pub(super) fn of(program: &Program, symbol: Symbol, reference: &Reference<'_>) -> Self {
        let Item::Resource(index) = symbol.item else {
            return Self::No;
        };
        let resource = &program.configuration.text(symbol.module).resources[index];
        if resource.category != Category::Managed {
            return Self::No;
        }

        // The steps begin with the name of the block, or with its type after `resource.`.
        let address_steps =
            1 + usize::from(reference.root == "resource") + usize::from(resource.repeat.has_keys());
        let name = match reference.steps.get(address_steps) {
            Some(Step::Name(name)) => Some(*name),
            Some(Step::Index(key)) => key.as_str(),
            None => reference.of_each,
        };

        let content = &program.resources[symbol.module][index].content;
        match name {
            Some(name) if LASTING.contains(&name) || content.argument(name).is_some() => Self::No,
            Some(_) => Self::Yes,
            None => Self::Maybe,
        }
    }
}

impl UnsetReads {
    pub(super) fn find(uses: &Uses) -> Self {
        // Modules have many outputs that no caller reads, so these do not count by themselves.
        let has_effect = |symbol: &&Symbol| match symbol.item {
            Item::Output(_) => symbol.module == ROOT,
            Item::Local(_) | Item::Given(_) | Item::Variable(_) | Item::Call(_) => false,
            _ => true,
        };
        let is_loop = |it: &&Symbol| matches!(it.item, Item::ResourceKeys(_) | Item::CallKeys(_));

        Self {
            by_anything: read_from(uses.keys().filter(has_effect), uses, UnsetRead::Maybe),
            // `for_each = aws_subnet.all` is common, and needs only the keys.
            by_loops: read_from(uses.keys().filter(is_loop), uses, UnsetRead::Yes),
        }
    }
}

/// Follows the values of some items through locals, variables and outputs back to resources.
fn read_from<'a>(
    readers: impl Iterator<Item = &'a Symbol>,
    uses: &Uses,
    least: UnsetRead,
) -> FxHashSet<Symbol> {
    let mut open = Vec::from_iter(readers.copied());
    let mut seen = FxHashSet::default();
    let mut found = FxHashSet::default();

    while let Some(reader) = open.pop() {
        for used in uses[&reader].iter().filter(|it| it.need != Need::Changes) {
            if used.unset >= least {
                found.insert(used.symbol);
            } else if !matches!(used.symbol.item, Item::Resource(_)) && seen.insert(used.symbol) {
                open.push(used.symbol);
            }
        }
    }
    found
}
