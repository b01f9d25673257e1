//! Finds the most that a plan may do to each declared instance, by following the edits along the
//! edges of the text.

use super::inventory::{Inventory, Standing};
use crate::stories::evidence::History;
use crate::stories::repository::Job;
use crate::stories::root::{Instance, Root};
use crate::stories::script::{Edge, Language, Setting, Shape, Via};
use std::collections::BTreeMap;

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) enum Change {
    None,
    Update,
    /// The instance gets a new object, or its first one.
    Replace,
}

struct Causes<'a> {
    text: &'a Root,
    now: &'a Inventory,
    history: &'a History,
    changes: BTreeMap<Instance, Change>,
}

pub(super) fn changes(job: &Job, now: &Inventory, history: &History) -> BTreeMap<Instance, Change> {
    let mut causes = Causes {
        text: job.text(),
        now,
        history,
        changes: BTreeMap::new(),
    };
    for instance in job.text().instances() {
        let change = if is_requested(job, instance) {
            Change::Replace
        } else {
            causes.own_change(instance).max(causes.passed_on(instance))
        };
        causes.changes.insert(instance, change);
    }
    causes.changes
}

/// Returns true if `-replace` names an instance.
pub(super) fn is_requested(job: &Job, instance: Instance) -> bool {
    let text = job.text();
    let named = job.flags.replace.map(|it| text.instances_of(text.at(it)));
    named.is_some_and(|it| it.first() == Some(&instance))
}

impl Causes<'_> {
    /// Returns the change that an instance needs even if nothing else changes.
    fn own_change(&self, instance: Instance) -> Change {
        let entry = self.now.current(instance);
        let entry = entry.filter(|it| it.item.standing == Standing::Declared && !it.is_tainted);
        let Some((entry, object)) = entry.and_then(|it| Some((it, self.now.object_of(it)?))) else {
            return Change::Replace;
        };
        if self.now.wanted(instance, object).name != object.name {
            return Change::Replace;
        }

        let resource = self.text.at(instance.number);
        let ignores_note = resource.sets(Setting::IgnoreChanges);
        let differs = |it| self.now.difference(instance, it, ignores_note).is_some();
        if differs(object) || differs(&entry.object) {
            Change::Update
        } else {
            Change::None
        }
    }

    fn passed_on(&self, instance: Instance) -> Change {
        let resource = self.text.at(instance.number);
        if resource.shape == Shape::Loop && self.most_in(instance, 0) == Change::Replace {
            return Change::Replace;
        }
        let edges = resource.edges.iter();
        let changes = edges.map(|it| self.along(instance, *it));
        changes.max().unwrap_or(Change::None)
    }

    fn along(&self, reader: Instance, edge: Edge) -> Change {
        // "An unknown value counts as changed", as in OpenTofu, also if it turns out to be the same.
        let unknown_if = |is_unknown| match (is_unknown, edge.is_in_name) {
            (false, _) => Change::None,
            (true, false) => Change::Update,
            (true, true) => Change::Replace,
        };

        match edge.via {
            Via::Reference => unknown_if(self.most_in(reader, edge.to) == Change::Replace),
            // A data source is read during the plan only "when none of the resources it depends on
            // has a pending change".
            Via::DataSource => {
                let mut needed = self
                    .text
                    .indirect_needs_of(edge.to)
                    .into_iter()
                    .chain([edge.to]);
                unknown_if(needed.any(|it| self.has_work(reader, it)))
            }
            // "A plan that would replace a resource because of its unknown result is refused."
            Via::DataOfProvider => unknown_if(self.has_work(reader, 0)).min(Change::Update),
            Via::Trigger if self.may_fire(reader, edge.to) => Change::Replace,
            Via::Trigger | Via::DependsOn | Via::Provider | Via::Ephemeral | Via::Password => {
                Change::None
            }
        }
    }

    /// In CUE a trigger also fires for a change that an earlier, partial apply has made.
    fn may_fire(&self, reader: Instance, number: usize) -> bool {
        let is_cue = self.text.language == Language::Cue;
        self.has_work(reader, number) || is_cue && self.history.changed.contains(&number)
    }

    /// Returns the greatest change among the instances of a block that a reader sees.
    fn most_in(&self, reader: Instance, number: usize) -> Change {
        let changes = self.changes.iter();
        let seen = changes.filter(|(it, _)| it.number == number && it.is_beside(reader));
        seen.map(|it| *it.1).max().unwrap_or(Change::None)
    }

    /// Returns true if an object of a block is still to be created, changed or deleted.
    fn has_work(&self, reader: Instance, number: usize) -> bool {
        let mut entries = self.now.entries.iter();
        let has_delete = entries.any(|it| {
            let instance = it.item.instance;
            let is_seen = instance.number == number && instance.is_beside(reader);
            is_seen && (it.item.standing == Standing::Surplus || !it.deposed.is_empty())
        });
        has_delete || self.most_in(reader, number) != Change::None
    }
}
