//! Detects nodes that look renamed, whose objects would be destroyed and created again.

mod namesakes;

use super::Entries;
use crate::graph::{GraphNode, ResourceGraph};
use crate::planner::results::PlanResults;
use pravo_model::{Address, Spelling};
use pravo_plan::decide::same::is_named;
use pravo_plan::order::{ObjectChange, ObjectSpec, Successor, successors};
use pravo_plan::{Action, Change, PlannedState};
use std::collections::{BTreeMap, BTreeSet};

/// The maximum number of addresses in one warning.
const MAX_NAMED: usize = 5;

/// Notes which destroyed objects have a successor. Returns warnings about those that `state mv`
/// would keep.
pub(super) fn note(
    graph: &ResourceGraph,
    results: &PlanResults,
    entries: &mut Entries,
) -> Vec<String> {
    if !entries.changes.iter().any(Change::destroys_object) {
        return Vec::new();
    }

    let changes = entries.indexed().zip(&entries.planned_states);
    let changes = changes.map(|((index, change), planned_states)| ObjectChange {
        address: &change.address,
        old: old(results, index, change),
        new: index.and_then(|index| new(&graph.nodes[index], planned_states, change)),
    });
    let mut successors = successors(changes.enumerate());

    // The successors with an equal configuration come first, then those that only share a name.
    let changes = &mut entries.changes;
    let alike = successors.len();
    successors.extend(namesakes::find(changes, &successors));

    // `state mv` helps only where one address goes and another comes, and not for a replacement.
    let is = |index: usize, action: Action| changes[index].action == action;
    let moves = |successor: &&Successor| {
        is(successor.old, Action::Delete) && is(successor.new, Action::Create)
    };
    let named = successors[alike..]
        .iter()
        .filter(|successor| successor.renamed);
    let named: Vec<&Successor> = named.filter(moves).collect();
    let moved = successors[..alike].iter().filter(moves);
    let (sure, unsure): (Vec<&Successor>, Vec<&Successor>) =
        moved.partition(|successor| successor.renamed);
    let pair = |successor: &&Successor| {
        (
            &changes[successor.old].address,
            &changes[successor.new].address,
        )
    };
    let sure: Vec<Pair<'_>> = sure.iter().map(pair).collect();
    let unsure = unsure.iter().map(pair);
    let taken: BTreeSet<&Address> = sure.iter().map(|pair| pair.1).collect();
    let unsure = unsure.filter(|pair| !taken.contains(pair.1));
    let unsure: Vec<Pair<'_>> = unsure.collect();
    let named: Vec<Pair<'_>> = named.iter().map(pair).collect();

    let moves = || Moves::new(results, changes);
    let warnings = [
        renamed(&sure, "has the configuration of", moves, &graph.spelling),
        renamed(&named, "is the same thing as", moves, &graph.spelling),
        perhaps_renamed(&unsure, &graph.spelling),
    ];
    let warnings = warnings.into_iter().flatten().collect();

    for successor in successors {
        // `create_before_destroy` says that there can be a second one.
        let is_made_first =
            entries.indexes[successor.new].is_some_and(|index| graph.renewed[index]);
        if !is_made_first || may_be_one_object(&changes[successor.old], &changes[successor.new]) {
            changes[successor.old].extras.successor = Some(changes[successor.new].address.clone());
        }
    }
    warnings
}

/// The address of a destroyed object, and that of a similar one that is created.
type Pair<'a> = (&'a Address, &'a Address);

/// Returns true if the configuration that two changes share names their object. Without a name they
/// are one only if there can be no second, as with a setting of a whole account.
pub(super) fn may_be_one_object(old: &Change, new: &Change) -> bool {
    let objects = old.before.as_deref().zip(new.after.as_deref());
    objects.is_none_or(|(before, after)| is_named(&new.schema, before, after))
}

/// Returns true if a change creates an object.
fn makes(change: &Change) -> bool {
    matches!(change.action, Action::Create | Action::Replace)
}

/// Describes the object that a change destroys: its provider, type and configuration.
fn old<'a>(
    results: &'a PlanResults,
    index: Option<usize>,
    change: &Change,
) -> Option<ObjectSpec<'a>> {
    let record = results.records.of(index, &change.address);
    let record = record.filter(|_| change.destroys_object())?;
    // A record without a hash comes from an apply that did not finish.
    (!record.config_hash.is_empty()).then_some(ObjectSpec {
        provider: &record.origin.provider,
        type_name: &record.origin.type_name,
        config_hash: &record.config_hash,
    })
}

/// Describes the object that a change makes, where its configuration is wholly known.
fn new<'a>(
    node: &'a GraphNode,
    planned_states: &'a PlannedState,
    change: &Change,
) -> Option<ObjectSpec<'a>> {
    let config_hash = planned_states.config_hash.as_deref()?;
    // The hash of a node with ignored attributes omits what may distinguish it from others.
    (makes(change) && node.ignored.is_empty()).then_some(ObjectSpec {
        provider: &node.decl.resource_type.source,
        type_name: &node.decl.resource_type.type_name,
        config_hash,
    })
}

/// The objects that are destroyed and created, by address, with their types.
struct Moves<'a> {
    recorded: Vec<&'a Address>,
    going: BTreeMap<&'a Address, &'a str>,
    coming: BTreeMap<Address, &'a str>,
}

impl<'a> Moves<'a> {
    fn new(results: &'a PlanResults, changes: &'a [Change]) -> Self {
        let with = |action: Action| {
            let found = changes.iter().filter(move |change| change.action == action);
            found.map(|change| (&change.address, change.type_name.as_str()))
        };
        Self {
            recorded: results
                .records
                .sorted()
                .map(|stored| &stored.addr)
                .collect(),
            going: with(Action::Delete).collect(),
            coming: with(Action::Create)
                .map(|(address, kind)| (address.clone(), kind))
                .collect(),
        }
    }

    /// Returns the old and new path of a rename that explains all pairs: everything under the old
    /// path is destroyed, and the same is created under the new one.
    fn around(&self, pairs: &[Pair<'_>]) -> Option<(Address, Address)> {
        let (old, new) = pairs.first()?;
        let (old, new) = (old.steps(), new.steps());
        let both = old.iter().rev().zip(new.iter().rev());
        let same = both.take_while(|(a, b)| a == b).count();
        let old = &old[..old.len() - same];
        let new = &new[..new.len() - same];
        if same == 0 || old.is_empty() || new.is_empty() {
            return None;
        }

        let renamed = |address: &Address| {
            let steps = address.steps();
            Some(Address::from_steps(
                &[new, steps.strip_prefix(old)?].concat(),
            ))
        };
        let moves = |address: &&Address| {
            let comes = renamed(address).and_then(|to| self.coming.get(&to));
            comes.is_some_and(|kind| self.going.get(address) == Some(kind))
        };

        let mut below = self.recorded.iter();
        let whole = below.all(|address| !address.steps().starts_with(old) || moves(address));
        let explained = |pair: &Pair<'_>| renamed(pair.0).as_ref() == Some(pair.1);
        (whole && pairs.iter().all(explained))
            .then(|| (Address::from_steps(old), Address::from_steps(new)))
    }
}

/// Writes the warning about nodes that were renamed, with the command that keeps their objects.
fn renamed<'a>(
    pairs: &[Pair<'_>],
    like: &str,
    moves: impl FnOnce() -> Moves<'a>,
    spelling: &Spelling,
) -> Option<String> {
    let ((old, new), others) = (pairs.first()?, pairs.len() - 1);
    let command = |old: &Address, new: &Address| {
        let (old, new) = (spelling.argument(old), spelling.argument(new));
        spelling
            .command_hints
            .quote(&format!("state mv {old} {new}"))
    };

    let alike = format!(
        "{} {like} {}, which goes",
        spelling.of(new),
        spelling.of(old)
    );
    let alike = match others {
        0 => alike,
        1 => format!("{alike}, and 1 more is like that"),
        _ => format!("{alike}, and {others} more are like that"),
    };

    let (question, command, kept) = match moves().around(pairs) {
        Some((old, new)) => {
            let question = format!("was {} renamed", spelling.of(&old));
            (question, command(&old, &new), "what is in it")
        }
        None if others == 0 => {
            let command = command(old, new);
            ("was it renamed".to_owned(), command, "it")
        }
        None => {
            let command = format!("{} and so on", command(old, new));
            ("were they renamed".to_owned(), command, "them")
        }
    };
    Some(format!(
        "{alike}: {question}? Run {command} before the apply to keep {kept}"
    ))
}

/// Writes the warning about nodes that may have been renamed, where several have one configuration.
fn perhaps_renamed(pairs: &[Pair<'_>], spelling: &Spelling) -> Option<String> {
    if pairs.is_empty() {
        return None;
    }
    let old: BTreeSet<&Address> = pairs.iter().map(|pair| pair.0).collect();
    let new: BTreeSet<&Address> = pairs.iter().map(|pair| pair.1).collect();
    Some(format!(
        "{} {}, and {} {} with the same configuration: if that is a new name, run {} before the \
         apply to keep the object",
        spelling.few(old.iter().copied(), MAX_NAMED),
        if old.len() == 1 { "goes" } else { "go" },
        spelling.few(new.iter().copied(), MAX_NAMED),
        if new.len() == 1 { "comes" } else { "come" },
        spelling.command_hints.quote("state mv OLD NEW")
    ))
}
