//! The edges between blocks, as the text has them.
//!
//! An item *reaches* each resource that it uses, directly or through variables, locals and outputs.
//! As in Terraform, that includes text which is never evaluated, because modules rely on it for
//! their order.

use super::unset::UnsetRead;
use super::uses::items;
use crate::codes;
use crate::configuration::{Configuration, ROOT};
use crate::error::{Error, Result};
use crate::module::names::Item;
use crate::module::resource::Category;
use crate::source::Span;
use crate::syntax::Expression;
use rustc_hash::{FxHashMap, FxHashSet};

/// The maximum number of items that the message about a cycle names.
const MAX_NAMED: usize = 10;

/// An item of one module in the tree of calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) struct Symbol {
    pub(crate) module: usize,
    pub(crate) item: Item,
}

pub(super) type Uses = FxHashMap<Symbol, Vec<Use>>;

pub(crate) struct Use {
    pub(crate) symbol: Symbol,
    pub(crate) need: Need,
    /// The module in which it is written. For a variable's argument that is the caller.
    pub(crate) written_in: usize,
    /// The reference, if one is written.
    pub(super) span: Option<Span>,
    /// The key in `module.a[KEY]`, if it can be evaluated apart from the text around it.
    pub(crate) key: Option<Expression>,
    /// Says if it reads an attribute of a resource that the text does not set.
    pub(super) unset: UnsetRead,
}

/// The reason why one item uses another. On a way through several items, the last listed wins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) enum Need {
    /// The item reads the value, so it needs only the instances that this is made from.
    Value,
    /// The item may read all instances.
    Whole,
    /// The item comes after all instances, and a data source is not read before their changes are
    /// applied.
    Changes,
}

/// A block that an item reaches: a resource, a call or its keys, or an input from another language.
/// With a whole call, each of its blocks is reached too.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) struct Reached {
    pub(crate) block: Symbol,
    /// The way there stays inside the instance of the module that is so many calls below the root.
    pub(crate) depth: usize,
    pub(crate) need: Need,
}

#[derive(Default)]
pub(crate) struct Graph {
    /// All items, each after those that it uses.
    pub(crate) order: Vec<Symbol>,
    uses: Uses,
    reach: FxHashMap<Symbol, Vec<Reached>>,
    /// For each data source and call, the resources and calls whose changes defer a read.
    awaited: FxHashMap<Symbol, Vec<Reached>>,
}

impl Symbol {
    pub(crate) fn new(module: usize, item: Item) -> Self {
        Self { module, item }
    }

    /// Returns true if its `depends_on` can defer the read of a data source.
    pub(crate) fn awaits_changes(self, configuration: &Configuration) -> bool {
        matches!(self.item, Item::CallKeys(_))
            || matches!(
                self.category(configuration),
                Some(Category::Data | Category::RemoteState)
            )
    }

    /// Returns the whole calls that it lies in, the innermost first.
    pub(crate) fn calls_around(self, configuration: &Configuration) -> impl Iterator<Item = Self> {
        let call_of = |inner: &Self| {
            let (parent, call) = configuration.modules[inner.module].caller?;
            Some(Self::new(parent, Item::Call(call)))
        };
        std::iter::successors(call_of(&self), call_of)
    }

    pub(crate) fn category(self, configuration: &Configuration) -> Option<Category> {
        match self.item {
            Item::Resource(index) => {
                Some(configuration.text(self.module).resources[index].category)
            }
            _ => None,
        }
    }
}

impl Graph {
    /// Returns an item, and all whose values it reads through no resource.
    pub(crate) fn sources(
        &self,
        configuration: &Configuration,
        reader: Symbol,
    ) -> FxHashSet<Symbol> {
        let mut found = FxHashSet::from_iter([reader]);
        let mut open = vec![reader];
        while let Some(symbol) = open.pop() {
            for used in self.uses(symbol) {
                let category = used.symbol.category(configuration);
                if used.need != Need::Changes
                    && !category.is_some_and(Category::has_record)
                    && found.insert(used.symbol)
                {
                    open.push(used.symbol);
                }
            }
        }
        found
    }

    pub(super) fn new(configuration: &Configuration, uses: Uses) -> Result<Self> {
        let order = sorted(configuration, &uses)?;
        let mut graph = Self::default();

        for symbol in order.iter().copied() {
            let reach = graph.reached_by(configuration, uses[&symbol].iter());
            if !reach.is_empty() {
                graph.reach.insert(symbol, reach);
            }

            if symbol.awaits_changes(configuration) {
                let named = uses[&symbol].iter().filter(|it| it.need == Need::Changes);
                let mut awaited = outermost(configuration, graph.reached_by(configuration, named));
                if let Some((parent, call)) = configuration.modules[symbol.module].caller {
                    awaited.extend(graph.awaited(Symbol::new(parent, Item::CallKeys(call))));
                }
                graph.awaited.insert(symbol, awaited);
            }
        }
        Ok(Self {
            order,
            uses,
            ..graph
        })
    }

    pub(crate) fn uses(&self, symbol: Symbol) -> &[Use] {
        &self.uses[&symbol]
    }

    pub(crate) fn reach(&self, symbol: Symbol) -> &[Reached] {
        self.reach.get(&symbol).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn awaited(&self, symbol: Symbol) -> &[Reached] {
        self.awaited.get(&symbol).map_or(&[], Vec::as_slice)
    }

    /// Returns the blocks that some uses reach.
    pub(crate) fn reached_by<'a>(
        &self,
        configuration: &Configuration,
        uses: impl Iterator<Item = &'a Use>,
    ) -> Vec<Reached> {
        let depth_of = |module: usize| configuration.modules[module].path.len();
        let mut all = FxHashSet::default();

        for Use {
            symbol,
            need,
            written_in,
            ..
        } in uses
        {
            let depth = depth_of(*written_in).min(depth_of(symbol.module));
            let mut need = *need;
            let is_input = configuration.is_called()
                && symbol.module == ROOT
                && matches!(symbol.item, Item::Given(_));
            if is_input
                || matches!(
                    symbol.item,
                    Item::Resource(_) | Item::CallKeys(_) | Item::Call(_)
                )
            {
                all.insert(Reached {
                    block: *symbol,
                    depth,
                    need,
                });
            }

            // The readers of a node without a record take over its edges. A remote state has to
            // see each object that it waits for, so no group may stand for those.
            let mut at_most = Need::Changes;
            match symbol.category(configuration) {
                Some(Category::Managed | Category::Data) => continue,
                Some(Category::Ephemeral) => need = need.max(Need::Whole),
                Some(Category::RemoteState) if need == Need::Changes => {}
                Some(Category::RemoteState) => (need, at_most) = (Need::Whole, Need::Whole),
                None => {}
            }
            all.extend(self.reach(*symbol).iter().map(|further| Reached {
                block: further.block,
                depth: depth.min(further.depth),
                need: need.max(further.need).min(at_most),
            }));
        }
        all.into_iter().collect()
    }
}

/// Returns the managed resources and the calls among some blocks, except those inside such a call.
fn outermost(configuration: &Configuration, mut blocks: Vec<Reached>) -> Vec<Reached> {
    let all = FxHashSet::from_iter(blocks.iter().copied());
    blocks.retain(|it| {
        let may_change = matches!(it.block.item, Item::Call(_))
            || it.block.category(configuration) == Some(Category::Managed);
        let mut calls = it.block.calls_around(configuration);
        may_change && !calls.any(|block| all.contains(&Reached { block, ..*it }))
    });
    blocks
}

/// Returns all items, each after those that it uses, and otherwise in the order of the text.
fn sorted(configuration: &Configuration, uses: &Uses) -> Result<Vec<Symbol>> {
    let modules = configuration.modules.iter().enumerate();
    let all =
        modules.flat_map(|(module, it)| items(&it.text).map(move |item| Symbol::new(module, item)));
    let mut order = Vec::with_capacity(uses.len());
    let mut is_done = FxHashMap::default();

    for first in all {
        if *is_done.entry(first).or_insert(false) {
            continue;
        }

        // Each item on the way, with the number of its uses that were followed.
        let mut way = vec![(first, 0)];
        while let Some((symbol, followed)) = way.pop() {
            let Some(next) = uses[&symbol].get(followed) else {
                is_done.insert(symbol, true);
                order.push(symbol);
                continue;
            };

            way.push((symbol, followed + 1));
            match is_done.get(&next.symbol) {
                Some(true) => {}
                Some(false) => {
                    let ring = way.iter().skip_while(|(it, _)| *it != next.symbol);
                    return Err(cycle(
                        configuration,
                        ring.map(|(it, followed)| (*it, &uses[it][followed - 1])),
                    ));
                }
                None => {
                    is_done.insert(next.symbol, false);
                    way.push((next.symbol, 0));
                }
            }
        }
    }
    Ok(order)
}

/// Returns the error for a ring of items, each with its use of the next.
fn cycle<'a>(
    configuration: &Configuration,
    ring: impl Iterator<Item = (Symbol, &'a Use)>,
) -> Error {
    let written =
        Vec::from_iter(ring.filter_map(|(symbol, next)| Some((symbol, next.span.clone()?))));
    let mut names = Vec::from_iter(written.iter().take(MAX_NAMED).map(|(symbol, _)| {
        let called = &configuration.modules[symbol.module];
        called.prefix() + called.text.names.describe(symbol.item)
    }));
    if written.len() > MAX_NAMED {
        names.push(format!("and {} more", written.len() - MAX_NAMED));
    }

    let message = match &names[..] {
        [only] => format!("{only} depends on itself"),
        _ => format!(
            "these depend on each other in a cycle: {}",
            names.join(", ")
        ),
    };
    written
        .into_iter()
        .fold(Error::new(codes::CYCLE, message), |error, (_, span)| {
            error.through(span)
        })
}
