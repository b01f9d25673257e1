//! Computes from a story which objects must exist after a command, and compares them with the real
//! ones.
//!
//! The model is written from the manual, and reads nothing that pravo prints. Where the manual
//! leaves a choice, an item *may* change but *need* not, and a comment quotes the sentence.
//!
//! Read next: `inventory.rs` sorts the objects into items, `scope.rs` says which of them a command
//! covers, and `causes.rs` says which of them have a reason to change.

mod causes;
mod inventory;
mod scope;

pub(super) use inventory::{Entry, Inventory, Item, Standing};
pub(super) use scope::named;

use super::address;
use super::evidence::History;
use super::repository::{Job, Repository};
use super::root::{Instance, Root};
use super::script::{Language, Setting, Via};
use crate::support::judge::{Call, Run, Snapshot, Verb};
use causes::Change;
use scope::Scope;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// Describes the changes that one plan and its apply must make, and those that they may make.
#[derive(Clone)]
pub(super) struct Expectation {
    job: Job,
    /// The objects at the time of the plan.
    start: Inventory,
    scope: Scope,
    changes: BTreeMap<Instance, Change>,
    /// The `id`s of the objects whose new values only Terraform's file may have.
    updated_by_tofu: BTreeSet<String>,
    /// True if a success leaves nothing of the root to anybody else.
    is_whole: bool,
}

impl Expectation {
    pub(super) fn new(
        job: &Job,
        now: &Snapshot,
        repository: &Repository,
        history: &History,
    ) -> Self {
        let start = Inventory::of(job.text(), now);
        let changes = causes::changes(job, &start, history);

        Self {
            scope: Scope::of(job, &start, &changes, repository, history),
            is_whole: job.is_whole() && !repository.skips_a_branch(job),
            job: job.clone(),
            updated_by_tofu: history.updated_by_tofu.clone(),
            start,
            changes,
        }
    }

    /// Returns the expectation for a part of the same plan.
    pub(super) fn part(&self, is_chosen: impl Fn(&Item) -> bool) -> Self {
        let mut part = self.clone();
        part.scope.may.retain(&is_chosen);
        part.scope.must.retain(&is_chosen);
        part.is_whole = false;
        part
    }

    /// Returns the expectation for the part of the same plan that changes one address.
    pub(super) fn part_at(&self, address: &str) -> Self {
        let item = self.start.item_at(&address::parse(address).unwrap());
        self.part(|it| *it == item)
    }

    /// Returns the items that the command may change.
    pub(super) fn free_items(&self) -> impl Iterator<Item = Item> {
        self.scope.may.iter().copied()
    }

    /// Returns true if the command has to bring an instance up to date.
    pub(super) fn covers(&self, instance: Instance) -> bool {
        let item = Item::declared(instance);
        self.scope.must.contains(&item) && self.scope.may.contains(&item)
    }

    /// Returns true if the manual leaves no choice about any item that has work to do.
    pub(super) fn is_exact(&self) -> bool {
        let mut open = self.scope.may.difference(&self.scope.must);
        open.all(|it| self.change_of(*it) == Change::None)
    }

    /// Finds a call for an object that the command has to leave as it is.
    pub(super) fn call_outside(&self, run: &Run) -> Option<String> {
        let before = Inventory::of(self.text(), &run.before);
        run.started().find_map(|call| {
            let Some(item) = before.item_of(call) else {
                return Some(format!("neither recorded nor declared: {call}"));
            };
            let reason = if self.scope.foreign.contains(&item) {
                "the work of others"
            } else {
                "not selected"
            };
            (!self.scope.may.contains(&item)).then(|| format!("{reason}: {call}"))
        })
    }

    /// Finds a call for which neither the text nor the flags give a reason.
    pub(super) fn needless_call(&self, run: &Run) -> Option<String> {
        let before = Inventory::of(self.text(), &run.before);
        let has_reason = |call: &Call, item: Item| match call.verb {
            Verb::Delete if before.is_released(&call.object) => false,
            Verb::Delete if before.is_deposed(&call.object) => true,
            Verb::Delete => self.change_of(item) == Change::Replace,
            _ if self.job.is_destroy || item.standing != Standing::Declared => false,
            Verb::Create => self.change_of(item) == Change::Replace,
            Verb::Update | Verb::Read => self.change_of(item) != Change::None,
        };

        let mut calls = run.started();
        let call =
            calls.find(|call| before.item_of(call).is_some_and(|it| !has_reason(call, it)))?;
        Some(format!("there is no reason for: {call}"))
    }

    /// Finds an object that a command has written, with any exit code, and not as the text says.
    pub(super) fn wrong_arguments(&self, run: &Run) -> Option<String> {
        let before = Inventory::of(self.text(), &run.before);
        let after = Inventory::of(self.text(), &run.after);

        let mut written = run.calls.iter().filter(|it| it.has_ended);
        written.find_map(|call| {
            let object = run.after.objects.get(&call.object.id)?;
            let instance = before.item_of(call)?.instance;
            let resource = self.text().declaring(instance)?;

            // "Ignored attributes are still used when the object is created."
            let ignores_note = resource.sets(Setting::IgnoreChanges) && call.verb == Verb::Update;
            after.difference(instance, object, ignores_note)
        })
    }

    /// Finds an item that exit code 0 promises, and that is not as the text says.
    pub(super) fn unfinished_item(&self, run: &Run) -> Option<String> {
        let after = Inventory::of(self.text(), &run.after);
        let mut items = self.scope.must.iter().filter(|_| run.has_succeeded());

        items.find_map(|item| {
            let shortfall = self.shortfall_of_item(*item, &after)?;
            Some(if self.scope.tied.contains(item) {
                format!("{shortfall}, and waits for others")
            } else {
                shortfall
            })
        })
    }

    pub(super) fn wrong_output(&self, run: &Run) -> Option<String> {
        // An output that reads no resource is among those that "keep their values until a full
        // apply".
        let [was, is] = [&run.before, &run.after].map(|it| it.outputs.get("sizes"));
        let has_target = self.job.flags.target.is_some() && !self.job.is_destroy;
        if has_target && was != is {
            return Some(format!("-target has written the output sizes: {is:?}"));
        }
        if !self.is_whole || !run.has_succeeded() {
            return None;
        }

        let text = self.text();
        let after = Inventory::of(text, &run.after);
        let mut wanted = BTreeMap::from([("sizes".to_owned(), json!(text.sizes()))]);
        for resource in text.resources.values() {
            let ids = after.ids(&text.instances_of(resource));
            wanted.insert(format!("o{}", resource.number), json!(ids));
        }

        let outputs = run.after.outputs.iter().filter(|it| it.0 != "#types");
        let parse = |json: &String| serde_json::from_str::<Value>(json).unwrap();
        let found = BTreeMap::from_iter(outputs.map(|(name, json)| (name.clone(), parse(json))));
        (found != wanted)
            .then(|| format!("the outputs are {}, not {}", json!(found), json!(wanted)))
    }

    fn text(&self) -> &Root {
        self.job.text()
    }

    /// Returns the most that may happen to an item. A delete counts as a replacement.
    fn change_of(&self, item: Item) -> Change {
        if self.job.is_destroy || item.standing != Standing::Declared {
            return Change::Replace;
        }
        self.changes[&item.instance]
    }

    fn shortfall_of_item(&self, item: Item, after: &Inventory) -> Option<String> {
        let entries = Vec::from_iter(after.entries_of(item));

        // A saved plan "stays valid while colleagues change other resources", and a destroy has
        // planned nothing for a resource without a record.
        if self.job.is_destroy && !self.start.entries_of(item).any(|it| it.is_recorded) {
            return None;
        }
        if self.job.is_destroy || item.standing != Standing::Declared {
            let left = entries.iter().find(|it| it.is_recorded)?;
            return Some(format!("{} is left", left.address));
        }
        match entries[..] {
            [entry] => self.shortfall(entry, after),
            _ => Some(format!("{:?} has {} records", item.instance, entries.len())),
        }
    }

    /// Says how the one record of a declared instance, or its object, differs from the text.
    fn shortfall(&self, entry: &Entry, after: &Inventory) -> Option<String> {
        let instance = entry.item.instance;
        let address = &entry.address;
        let old = self.start.current(instance);
        let old = old.filter(|it| it.object.id == entry.object.id);

        if !entry.is_at_home {
            return Some(format!("{address} is not moved or imported"));
        }
        if old.is_some_and(|it| self.must_replace(it, after)) {
            return Some(format!("{address} is not replaced"));
        }
        if self.is_whole && !entry.deposed.is_empty() {
            return Some(format!("{address} still has a deposed object"));
        }

        // "A quick plan does not notice that somebody has changed a bucket by hand", and "a plan
        // with `-base` repairs only what its branch edits or needs".
        let repairs_drift = self.job.reads_all() && self.job.branch.is_none();
        if !repairs_drift && old.is_some_and(|it| self.start.has_unseen_drift(it)) {
            return after.difference(instance, &entry.object, true);
        }

        let Some(object) = after.object_of(entry) else {
            return Some(format!("{address} has no object"));
        };
        let ignores_note = self.text().at(instance.number).sets(Setting::IgnoreChanges);
        let of_record = || {
            let is_in_tfstate = self.updated_by_tofu.contains(&object.id);
            after.difference(instance, &entry.object, ignores_note || is_in_tfstate)
        };
        after
            .difference(instance, object, ignores_note)
            .or_else(of_record)
    }

    /// CUE fires only a trigger that an apply has recorded, which the model does not follow.
    fn must_replace(&self, old: &Entry, after: &Inventory) -> bool {
        let instance = old.item.instance;
        let text = self.text();
        let has_changed = |watched: &Instance| {
            let [was, is] = [&self.start, after]
                .map(|it| it.object_of(it.entries_of(Item::declared(*watched)).next()?));
            was.zip(is).is_some_and(|(was, is)| was.mode != is.mode)
        };

        let edges = text.at(instance.number).edges.iter();
        let triggers = edges.filter(|it| it.via == Via::Trigger && text.language != Language::Cue);
        let mut watched = triggers.flat_map(|it| text.seen_by(instance, it.to));
        old.is_tainted
            || causes::is_requested(&self.job, instance)
            || watched.any(|it| has_changed(&it))
    }
}
