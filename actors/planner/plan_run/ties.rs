//! Finds the changes that one apply would make together with something that this plan leaves out.
//!
//! `hold.rs` lets them wait with it. `select.rs` refuses a selection that splits two namesakes.

use super::PlanRun;
use crate::graph::ResourceGraph;
use crate::graph::undecided::{name_of, path_of, prefixes};
use crate::node::plan::Entry;
use pravo_model::{Address, AttributePath, Mode, Record};
use pravo_plan::Action;
use pravo_plan::decide::differing;
use pravo_plan::decide::naming::NameAttributes;
use pravo_plan::decide::same::is_named;
use pravo_plan::saved::Selection;
use pravo_plan::triggers::fires;
use pravo_spec::OpenContainer;
use std::collections::{BTreeMap, BTreeSet};

/// A planned change, and the reason why it belongs to something that waits.
pub(super) struct Tie {
    /// The index of the node that changes.
    pub(super) node: usize,
    pub(super) reason: TieReason,
}

pub(super) enum TieReason {
    /// It destroys an object that a held record may use.
    UsedObject,
    /// It triggers the replacement of this resource.
    Trigger(String),
    /// It reads an ephemeral resource, of which another reader has to get the same value.
    Ephemeral { value: Address, reader: String },
    /// It makes an object that the later destroy of this record may take with it.
    Namesake(Namesake),
}

/// A record whose object may be the very one that a planned change makes.
pub(super) struct Namesake {
    pub(super) old: Address,
    /// True if both have one name. Otherwise they are only configured alike.
    pub(super) has_same_name: bool,
}

/// A node or an open container that waits, with what it shares with others.
struct Waiter<'a> {
    name: String,
    /// The triggers that would replace an object of it.
    triggers: &'a [(Address, AttributePath)],
    ephemerals: Vec<&'a Address>,
}

impl PlanRun<'_> {
    /// Returns the ties of the planned changes with all that is held by now.
    pub(super) fn ties(&self) -> Vec<Tie> {
        let held = self.results.held.difference(&self.results.left_out);
        let held = Vec::from_iter(held);
        let waiters = self.waiters(&held);

        let records = held.iter().filter_map(|it| self.results.records.get(it));
        let namesakes = self.namesakes(records.map(|it| &it.value));
        let namesakes = namesakes.into_iter().map(|(node, namesake)| Tie {
            node,
            reason: TieReason::Namesake(namesake),
        });

        let mut ties = self.destroys_of_used_objects();
        ties.extend(self.fired_triggers(&waiters));
        ties.extend(self.shared_ephemerals(&waiters));
        ties.extend(namesakes);
        ties
    }

    fn waiters(&self, held: &[&Address]) -> Vec<Waiter<'_>> {
        let graph: &ResourceGraph = &self.context.graph;
        let records = &self.results.records;

        let of_node = |index: usize| Waiter {
            name: graph.spell(graph.graph.address(index)),
            triggers: match records.at(index) {
                Some(_) => &graph.nodes[index].decl.extras.lifecycle.watched,
                None => &[],
            },
            ephemerals: graph.ephemerals_read_by(index).collect(),
        };

        let recorded = held.iter().filter(|it| records.get(it).is_some());
        let with_records = BTreeSet::from_iter(recorded.flat_map(|it| prefixes(it.as_str())));
        let mut waiters = Vec::from_iter(held.iter().filter_map(|it| graph.index(it)).map(of_node));
        for container in &graph.undecided.containers {
            if self.is_selected(container) {
                let has_records = with_records.contains(path_of(container));
                waiters.push(Waiter {
                    name: name_of(container, &graph.spelling),
                    triggers: if has_records {
                        &container.shared.triggers
                    } else {
                        &[]
                    },
                    ephemerals: container.shared.ephemerals.iter().collect(),
                });
            }
        }
        waiters
    }

    /// Returns true if the next round of this command would plan what a container declares.
    fn is_selected(&self, container: &OpenContainer) -> bool {
        let is_named = |name: &Address| {
            let path = container.path.as_ref();
            path.is_none_or(|path| path.is_in(name.as_str()) || name.is_in(path.as_str()))
        };
        let is_planned = |node: &Address| !self.results.left_out.contains(node);

        container.waits_for.iter().all(is_planned)
            && match &self.options.selection {
                Selection::All => true,
                Selection::Only(names) => {
                    names.iter().any(is_named) || container.readers.iter().any(is_planned)
                }
                Selection::Except(names) => !names.iter().any(is_named),
            }
    }

    /// Returns the planned changes of resources that have one of these actions.
    fn planned(&self, actions: &[Action]) -> impl Iterator<Item = (usize, &Entry)> {
        let entries = &self.results.entries;
        let all = entries
            .indexes()
            .filter_map(|it| Some((it, entries.get(it)?)));
        all.filter(|(_, entry)| actions.contains(&entry.action))
    }

    fn destroys_of_used_objects(&self) -> Vec<Tie> {
        let graph = &self.context.graph;
        let destroys_first = |index: &usize| {
            let entry = self.results.entries.get(*index);
            entry.is_some_and(|entry| entry.action == Action::Replace) && !graph.renewed[*index]
        };

        let used = self.results.used_by_held.iter();
        let nodes = used.filter_map(|it| graph.index(it)).filter(destroys_first);
        Vec::from_iter(nodes.map(|node| Tie {
            node,
            reason: TieReason::UsedObject,
        }))
    }

    fn fired_triggers(&self, waiters: &[Waiter<'_>]) -> Vec<Tie> {
        let fired_node = |(watched, path): &(Address, AttributePath)| {
            let node = self.context.graph.index(watched)?;
            let entry = self.results.entries.get(node)?;
            let (before, after) = (entry.before.as_ref()?, entry.after.as_ref()?);
            let is_edit = matches!(entry.action, Action::Update | Action::Replace);
            (is_edit && fires(before, after, path)).then_some(node)
        };

        let mut ties = Vec::new();
        for waiter in waiters {
            let nodes = waiter.triggers.iter().filter_map(fired_node);
            ties.extend(nodes.map(|node| Tie {
                node,
                reason: TieReason::Trigger(waiter.name.clone()),
            }));
        }
        ties
    }

    fn shared_ephemerals(&self, waiters: &[Waiter<'_>]) -> Vec<Tie> {
        let mut readers = BTreeMap::new();
        for waiter in waiters.iter().rev() {
            readers.extend(waiter.ephemerals.iter().map(|it| (*it, &waiter.name)));
        }
        if readers.is_empty() {
            return Vec::new();
        }

        let tie = |node: usize| {
            let mut sent = self.context.graph.ephemerals_sent_by(node);
            let (value, reader) = sent.find_map(|it| readers.get_key_value(it))?;
            let reason = TieReason::Ephemeral {
                value: (*value).clone(),
                reader: (*reader).clone(),
            };
            Some(Tie { node, reason })
        };
        let changes = self.planned(&[Action::Create, Action::Update, Action::Replace]);
        let sending = changes.filter(|(_, it)| it.action != Action::Update || sends_secret(it));
        sending.filter_map(|(node, _)| tie(node)).collect()
    }

    /// Returns the nodes that make an object which may be that of one of these records.
    ///
    /// Suppose the bucket `logs` moves from `a` to `b` without a `moved` block, and only `b` is
    /// applied. The later delete of `a` would take the bucket of `b` with it.
    pub(super) fn namesakes<'r>(
        &self,
        records: impl Iterator<Item = &'r Record>,
    ) -> Vec<(usize, Namesake)> {
        let graph = &self.context.graph;
        let mut made = BTreeMap::<_, Vec<_>>::new();
        for (node, entry) in self.planned(&[Action::Create, Action::Replace]) {
            let of = &graph.nodes[node].decl.resource_type;
            let kind = (of.provider_key.as_str(), of.type_name.as_str());
            made.entry(kind).or_default().push((node, entry));
        }

        let mut by_kind = BTreeMap::<_, OldObjects<'_>>::new();
        for record in records.filter(|it| it.mode == Mode::Managed) {
            let origin = &record.origin;
            let kind = (origin.provider_key.as_str(), origin.type_name.as_str());
            if made.contains_key(&kind) {
                by_kind.entry(kind).or_default().add(graph, record);
            }
        }

        let mut found = Vec::new();
        for (kind, old) in &by_kind {
            for (node, entry) in &made[kind] {
                found.extend(old.namesake_of(graph, *node, entry).map(|it| (*node, it)));
            }
        }
        found
    }
}

/// Returns true if an update may send a write-only value anew. A provider can't compare those, so
/// it goes by an argument beside them, such as `password_wo_version` or `data_wo_revision`.
fn sends_secret(update: &Entry) -> bool {
    let Some((before, after)) = update.before.as_ref().zip(update.after.as_ref()) else {
        return true;
    };
    let secrets = &update.extras.write_only_set;
    let is_signal = |name: &String| {
        ["_wo", "version", "revision"]
            .iter()
            .any(|it| name.contains(it))
            || secrets
                .iter()
                .any(|path| path.to_string().starts_with(name.as_str()))
    };
    !secrets.is_empty() && differing(before, after).iter().any(is_signal)
}

/// The recorded objects of one type and provider instance, by what a new object may share.
#[derive(Default)]
struct OldObjects<'a> {
    name_attributes: Option<NameAttributes>,
    by_name: BTreeMap<String, &'a Record>,
    /// Those that are not declared. Two resources that both stay may well be configured alike.
    by_config_hash: BTreeMap<&'a str, &'a Record>,
}

impl<'a> OldObjects<'a> {
    fn add(&mut self, graph: &ResourceGraph, record: &'a Record) {
        if graph.index(&record.addr).is_none() {
            self.by_config_hash.insert(&record.config_hash, record);
        }

        let name = graph.type_of(record).and_then(|typed| {
            let object = typed.object(record).ok()?;
            let attributes = NameAttributes::of(&typed.block, &object)?;
            let attributes = self.name_attributes.get_or_insert(attributes);
            attributes.name_of(&object)
        });
        self.by_name.extend(name.map(|name| (name, record)));
    }

    fn namesake_of(&self, graph: &ResourceGraph, node: usize, entry: &Entry) -> Option<Namesake> {
        let after = entry.after.as_deref()?;
        let name = self
            .name_attributes
            .as_ref()
            .and_then(|it| it.name_of(after));
        if let Some(old) = name.and_then(|name| self.by_name.get(&name)) {
            return Some(Namesake {
                old: old.addr.clone(),
                has_same_name: true,
            });
        }

        let hash = entry.planned_state.config_hash.as_deref()?;
        let old = self.by_config_hash.get(hash)?;
        let typed = &graph.nodes[node].typed;
        let before = typed.object(old).ok();
        Some(Namesake {
            old: old.addr.clone(),
            has_same_name: before.is_some_and(|it| is_named(&typed.block, &it, after)),
        })
    }
}
