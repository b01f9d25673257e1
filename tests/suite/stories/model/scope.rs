//! Says which items a command must bring up to date, which it may, and which it must leave alone.

use super::causes::{Change, is_requested};
use super::inventory::{Inventory, Item, Standing};
use crate::stories::evidence::History;
use crate::stories::repository::{Job, Repository};
use crate::stories::root::{Instance, Root, closure};
use crate::stories::script::{Selection, Setting, Shape};
use std::collections::{BTreeMap, BTreeSet};

type Items = BTreeSet<Item>;

/// An item that is in `must` and not in `may` has to be up to date already, or else the command has
/// to fail.
#[derive(Clone)]
pub(super) struct Scope {
    /// The items that the command may change. All others stay as they are.
    pub(super) may: Items,
    /// The items that are as the text says after exit code 0.
    pub(super) must: Items,
    /// The items that are the work of an open branch, or of a later commit.
    pub(super) foreign: Items,
    /// Those, and the items that use them.
    pub(super) tied: Items,
}

/// The items of a root, and the edges between them.
struct Graph<'a> {
    text: &'a Root,
    now: &'a Inventory,
    history: &'a History,
    all: Items,
}

impl Scope {
    pub(super) fn of(
        job: &Job,
        now: &Inventory,
        changes: &BTreeMap<Instance, Change>,
        repository: &Repository,
        history: &History,
    ) -> Self {
        let graph = Graph {
            text: job.text(),
            now,
            history,
            all: &now.items() | &losing_their_keys(job.text(), now, changes),
        };

        let flags = job.flags;
        let (may, mut must) = match (flags.target, flags.exclude, job.is_destroy) {
            (Some(it), _, false) => graph.target(it),
            (Some(it), _, true) => graph.destroy_target(it),
            (_, Some(it), false) => graph.exclude(it),
            (_, Some(it), true) => graph.destroy_exclude(it),
            _ if job.branch.is_some() => (graph.all.clone(), graph.edits(job, repository)),
            _ => (graph.all.clone(), graph.all.clone()),
        };

        // The flag leaves branches alone, "except the resources of --only". Only a later job of
        // `main` can show that an old one should no longer ask for that.
        let may_claim = flags.skips_unmerged && !repository.has_later_apply(job);
        let claimed = flags.target.filter(|_| may_claim);
        let claimed = claimed.map(|it| graph.named(it)).unwrap_or_default();
        let foreign = &graph.filter(|it| repository.is_foreign(job, it.instance)) - &claimed;

        // `-skip-unmerged` may leave a resource to a branch and still exit with 0, if "the checkout
        // has the configuration of the branch's base".
        let is_left_to_a_branch = |item: Item| {
            let mut bases = repository
                .bases_reaching(job, item.instance.number)
                .into_iter();
            flags.skips_unmerged && bases.any(|it| !graph.is_edited_since(it, item))
        };
        must.retain(|it| claimed.contains(it) || !is_left_to_a_branch(*it));

        // An old job may find that it is superseded, "so it changes nothing and exits with 0".
        if job.is_old {
            must.clear();
        }
        Self {
            may: &may - &foreign,
            must,
            tied: graph.filter(|item| {
                foreign
                    .iter()
                    .any(|it| *it == item || graph.may_use(item, *it))
            }),
            foreign,
        }
    }
}

/// Returns the instances of loops that the replacement of block 0 would leave over.
fn losing_their_keys(text: &Root, now: &Inventory, changes: &BTreeMap<Instance, Change>) -> Items {
    let is_decided_anew = changes[&text.instances_of(text.at(0))[0]] == Change::Replace;
    let mut instances = text.instances();
    instances.retain(|it| {
        is_decided_anew && text.at(it.number).shape == Shape::Loop && now.current(*it).is_some()
    });

    let standing = Standing::Surplus;
    instances
        .into_iter()
        .map(|instance| Item { instance, standing })
        .collect()
}

/// Returns the items at the addresses of a selection.
pub(in crate::stories) fn named(text: &Root, mut items: Items, selection: Selection) -> Items {
    let (number, is_instance) = match selection {
        Selection::ModuleInstance if text.has_block_in_module() => {
            items.retain(|it| it.instance.module_key == "mb");
            return items;
        }
        Selection::ModuleInstance => (0, false),
        Selection::Block(number) => (number, false),
        Selection::FirstInstance(number) => (number, true),
    };

    let block = text.at(number);
    items.retain(|Item { instance, standing }| {
        instance.number == block.number
            && *standing != Standing::Orphan
            && instance.module_key != "mb"
            && (!is_instance || instance.key == block.shape.keys()[0])
    });
    items
}

impl Graph<'_> {
    fn target(&self, selection: Selection) -> (Items, Items) {
        let named = self.named(selection);
        let may = self.reach(&named, |from, to| self.may_need(from, to));
        let must = self.reach(&named, |from, to| self.needs(from, to));
        (may, must)
    }

    fn exclude(&self, selection: Selection) -> (Items, Items) {
        let kept = self.reach(&self.named(selection), |from, to| self.needs(to, from));
        let unsure = self.reach(&kept, |from, to| self.may_need(to, from));
        (&self.all - &kept, &self.all - &unsure)
    }

    fn destroy_target(&self, selection: Selection) -> (Items, Items) {
        let named = self.named(selection);
        let may = self.reach(&named, |from, to| self.may_use(to, from));
        let must = self.reach(&named, |from, to| self.uses(to, from));
        (may, must)
    }

    fn destroy_exclude(&self, selection: Selection) -> (Items, Items) {
        let named = self.named(selection);
        let unsure = self.reach(&named, |from, to| self.may_use(from, to));
        let kept = self.reach(&named, |from, to| self.uses(from, to));
        (&self.all - &kept, &self.all - &unsure)
    }

    /// Returns the edits of a branch, with the readers that only those put out of date. The work
    /// that `main` has left undone may be done or not.
    fn edits(&self, job: &Job, repository: &Repository) -> Items {
        let edited = self.filter(|item| {
            let mut texts = repository.former_texts(job, item.instance).into_iter();
            let is_requested =
                item.standing == Standing::Declared && is_requested(job, item.instance);
            is_requested
                || texts.any(|it| self.is_edited_since(it, item) && !self.may_hide_edit(it, item))
        });
        self.reach(&edited, |from, to| {
            self.needs(to, from) && self.is_up_to_date(to)
        })
    }

    /// Returns some items together with all items that edges of one kind lead to from them.
    fn reach(&self, start: &Items, has_edge: impl Fn(Item, Item) -> bool) -> Items {
        closure(start.clone(), |from| {
            Vec::from_iter(self.filter(|to| has_edge(*from, to)))
        })
    }

    fn filter(&self, holds: impl Fn(Item) -> bool) -> Items {
        self.all.iter().copied().filter(|it| holds(*it)).collect()
    }

    fn named(&self, selection: Selection) -> Items {
        named(self.text, self.all.clone(), selection)
    }

    /// Returns true if the text configures an item otherwise than a former text, or has removed it.
    fn is_edited_since(&self, former: &Root, item: Item) -> bool {
        let instance = item.instance;
        let is_removed = || {
            self.text.declaring(instance).is_none()
                || self
                    .now
                    .entries_of(item)
                    .any(|it| it.is_declared_in(former))
        };
        former.differs_in(self.text, instance)
            && (item.standing == Standing::Declared || is_removed())
    }

    /// Some edits show only after the merge, such as "an edit inside a value that is known only
    /// after apply". That is the name, if it reads something that `main` has yet to apply.
    fn may_hide_edit(&self, former: &Root, item: Item) -> bool {
        let instance = item.instance;
        let Some(block) = self.text.declaring(instance) else {
            return false;
        };
        let has_live_values = self
            .now
            .entries_of(item)
            .any(|it| self.now.wanted(instance, &it.object).names == it.object.names);
        let needs = self.filter(|it| self.may_need(item, it));

        block
            .edges
            .iter()
            .any(|it| it.is_in_name && it.via.has_value())
            && former.differs_only_in_name(self.text, instance)
            && !(has_live_values && needs.iter().all(|it| self.is_up_to_date(*it)))
    }

    fn is_up_to_date(&self, item: Item) -> bool {
        let block = self.text.at(item.instance.number);
        item.standing == Standing::Declared
            && self.now.entries_of(item).any(|it| {
                let ignores_note = block.sets(Setting::IgnoreChanges);
                let difference = self.now.difference(item.instance, &it.object, ignores_note);
                it.is_at_home && !it.is_tainted && !it.is_gone && difference.is_none()
            })
    }

    /// Returns true if the text has an edge from one instance to another.
    fn needs(&self, item: Item, other: Item) -> bool {
        let are_declared = [item, other]
            .iter()
            .all(|it| it.standing == Standing::Declared);
        let needed = self.text.needs_of(item.instance.number);
        are_declared
            && item.instance.is_beside(other.instance)
            && needed.contains(&other.instance.number)
    }

    /// Returns true if a selection with one item may take another along.
    ///
    /// "Edges join instances, not blocks", but OpenTofu's join blocks. So the edge of a block
    /// without instances may count, and so may an instance that a needed block loses. And of a
    /// removed object, "its users are updated too".
    fn may_need(&self, item: Item, other: Item) -> bool {
        let needed = self.text.indirect_needs_of(item.instance.number);
        let is_of_needed_block = item.standing == Standing::Declared
            && other.standing != Standing::Orphan
            && item.instance.is_beside(other.instance)
            && needed.contains(&other.instance.number);
        is_of_needed_block || item.standing != Standing::Declared && self.may_use(other, item)
    }

    /// Returns true if an object holds the `id` of another one. The record of an import does not
    /// say so.
    fn uses(&self, user: Item, used: Item) -> bool {
        let users = self
            .now
            .entries_of(user)
            .filter(|it| it.is_recorded && !it.is_gone);
        let mut users = users.filter(|it| !self.history.reimported.contains(&it.object.id));
        users.any(|user| {
            let mut used = self.now.entries_of(used);
            used.any(|it| it.is_recorded && user.object.holds(&it.object))
        })
    }

    /// Returns true if any text so far has had an edge between two blocks, which a record may keep.
    fn may_use(&self, user: Item, used: Item) -> bool {
        let edge = (user.instance.number, used.instance.number);
        user.instance.is_beside(used.instance) && self.history.edges.contains(&edge)
    }
}
