//! Finds the outputs that a plan changes.

use crate::branch::{Branch, Foreign, Scope};
use crate::evaluator::EvaluateOutputs;
use crate::graph::ResourceGraph;
use crate::graph::ephemerals::EphemeralReader;
use crate::node::upgrade::upgrade_records;
use crate::options::Options;
use crate::planner::changed_objects::{
    ChangedObjects, UnappliedLoops, must_exist, reads_only_empty_targets,
};
use crate::planner::context::RunContext;
use crate::planner::results::PlanResults;
use crate::recorded_outputs::recorded_outputs;
use crate::run::RunError;
use pravo_model::{Address, Type};
use pravo_plan::outputs::output_changes;
use pravo_plan::outputs::parts::{self, WrittenPart};
use pravo_plan::saved::Selection;
use pravo_plan::{Action, OutputAction, OutputChange, OutputChanges, OutputFacts, OutputValue};
use pravo_spec::OutputDecl;
use std::collections::{BTreeMap, BTreeSet};

/// The differences between the recorded outputs and those that a plan leads to.
#[derive(Default)]
struct Differences {
    changes: BTreeMap<String, OutputChange>,
    marked: Vec<String>,
    typed: Vec<String>,
    /// The planned types of all outputs that have one.
    types: BTreeMap<String, Type>,
    shares: Shares,
}

/// The share of a checkout in the outputs that other branches write too.
#[derive(Default)]
struct Shares {
    parts: BTreeMap<String, Vec<WrittenPart>>,
    withheld: BTreeMap<String, Foreign>,
}

/// The changes that a plan makes to the outputs, and the outputs that it can't write yet.
pub(in crate::planner) struct PlannedOutputs {
    pub(in crate::planner) changes: OutputChanges,
    /// The outputs that wait for an undecided part.
    pub(in crate::planner) held: Vec<Address>,
    /// The outputs with a change that would undo the work of others.
    pub(in crate::planner) withheld: BTreeMap<String, Foreign>,
}

/// Finds the changes of the outputs.
pub(in crate::planner) async fn find(
    context: &RunContext,
    results: &PlanResults,
    options: &Options,
) -> Result<PlannedOutputs, RunError> {
    let graph = &context.graph;
    let mut found = compare(context, results, options).await?;
    let held = if options.destroys() {
        Vec::new()
    } else {
        hold(graph, results, options, &mut found.changes)
    };

    let Shares {
        mut parts,
        withheld,
    } = found.shares;
    parts.retain(|name, _| found.changes.contains_key(name));
    let changes = OutputChanges {
        parts,
        facts: facts(graph, results, &found.changes, &held, found.types),
        changed: found.changes,
        marked: found.marked,
        typed: found.typed,
    };
    Ok(PlannedOutputs {
        changes,
        held,
        withheld,
    })
}

/// Compares the recorded outputs with those that the plan leads to.
async fn compare(
    context: &RunContext,
    results: &PlanResults,
    options: &Options,
) -> Result<Differences, RunError> {
    let graph = &context.graph;
    let recorded = recorded_outputs(results.outputs.as_ref())?;

    // A partial plan changes only the outputs that follow from its part.
    let branch = context.findings.branch.as_ref();
    let is_partial = !results.is_whole(context, options);
    let mut wanted = if is_partial {
        recorded.clone()
    } else {
        BTreeMap::new()
    };

    if options.destroys() {
        for output in &graph.outputs {
            if output
                .dependencies
                .iter()
                .any(|it| results.gone.contains_key(it))
            {
                wanted.remove(output.address.as_str());
            }
        }

        let mut changes = output_changes(&recorded, &wanted);
        for output in graph.outputs.iter().filter(|it| it.sensitive) {
            if let Some(change) = changes.get_mut(output.address.as_str()) {
                change.sensitive = true;
            }
        }
        return Ok(Differences {
            changes,
            ..Differences::default()
        });
    }

    // An output that the branch removes has no declaration, so the loop below would not select it.
    let declared = BTreeSet::from_iter(graph.outputs.iter().map(|it| it.address.as_str()));
    wanted.retain(|name, _| {
        declared.contains(name.as_str()) || branch.is_none_or(|it| !it.outputs.contains(name))
    });

    let is_targeted = is_partial && !matches!(options.selection, Selection::All);
    let changed = is_partial.then(|| changed_objects(context, results));
    let unapplied = UnappliedLoops::of(graph, results);
    let mut selected = BTreeMap::new();
    for (index, output) in graph.outputs.iter().enumerate() {
        let is_selected = match (branch, &changed) {
            (Some(branch), Some(changed)) => {
                is_of_branch(output, branch, changed, context, results, options)
            }
            (None, Some(changed)) if is_targeted => {
                reads_only_empty_targets(graph, output, &options.selection)
                    || is_of_selection(output, changed, &unapplied, graph, results).await?
            }
            _ => !reads_left_out(output, results),
        };
        if !is_selected {
            continue;
        }
        context
            .nodes
            .ephemerals
            .provide(EphemeralReader::Output(index))
            .await?;

        let name = output.address.as_str();
        selected.insert(name, output);
        if !graph.undecided.outputs.contains(name) {
            wanted.remove(name);
        }
    }

    if is_partial {
        let read = selected.values().flat_map(|it| &it.dependencies);
        let left_out = read.filter(|it| results.left_out.contains(*it));
        upgrade_records(&context.nodes, left_out.cloned().collect()).await?;
    }

    let question = EvaluateOutputs(recorded.clone());
    for (name, value) in context.evaluator.ask(question).await? {
        let Some(output) = selected.get(name.as_str()) else {
            continue;
        };

        // The new text of an output need not fit a record that is left out.
        let may_not_fit = match branch {
            Some(_) => lacks_values(output, context, results),
            None => reads_left_out(output, results),
        };
        let is_never_known = branch.is_none()
            && value.as_ref().is_ok_and(|it| !it.value.is_wholly_known())
            && waits_only_for_left_out(output, graph, results);
        if value.is_err() && may_not_fit || is_never_known {
            wanted.extend(recorded.get(&name).map(|old| (name, old.clone())));
        } else {
            wanted.insert(name, value?);
        }
    }

    let mut shares = Shares::default();
    if let Some(branch) = branch {
        let mut foreign = results.foreign.keys();
        let lacks_record = foreign.any(|it| results.records.get(it).is_none());
        let stays_unknown = |name: &str| {
            let output = selected.get(name);
            output.is_some_and(|it| {
                let may_lack_values = match branch.scope {
                    Scope::Edits(_) => lacks_record && !it.dependencies.is_empty(),
                    Scope::Merged(_) => lacks_values(it, context, results),
                };
                may_lack_values && !reads_planned(it, graph, results)
            })
        };
        shares = keep_work_of_others(branch, &recorded, &mut wanted, stays_unknown);
    }

    // Nobody has edited such an output, so it is no change. A take-over can only guess the marks.
    let mut changes = output_changes(&recorded, &wanted);
    let is_guessed = || results.records.indexed().any(|(_, it)| it.is_taken_over());
    let mut marked = Vec::new();
    for output in graph.outputs.iter().filter(|it| !it.sensitive) {
        let name = output.address.as_str();
        let sides = recorded.get(name).zip(wanted.get(name));
        if changes.contains_key(name)
            && sides.is_some_and(|(was, now)| was.has_value_of(now))
            && (wanted[name].sensitive || is_guessed())
        {
            changes.remove(name);
            marked.push(name.to_owned());
        }
    }

    let mut typed = Vec::new();
    let mut types = BTreeMap::new();
    for (name, now) in wanted {
        let Some(kind) = now.kind else {
            continue;
        };
        let lacks_type = recorded.get(&name).is_some_and(|it| it.kind.is_none());
        if lacks_type && !changes.contains_key(&name) && !marked.contains(&name) {
            typed.push(name.clone());
        }
        types.insert(name, kind);
    }
    Ok(Differences {
        changes,
        marked,
        typed,
        types,
        shares,
    })
}

/// Puts the parts that other branches own back into the `wanted` outputs, and also the unknown
/// parts of each output that no apply of this plan makes known.
fn keep_work_of_others(
    branch: &Branch,
    recorded: &BTreeMap<String, OutputValue>,
    wanted: &mut BTreeMap<String, OutputValue>,
    stays_unknown: impl Fn(&str) -> bool,
) -> Shares {
    let mut shares = Shares::default();
    for name in output_changes(recorded, wanted).into_keys() {
        let (was, planned) = (recorded.get(&name), wanted.remove(&name));
        let mut share = branch.share_of_output(&name, was, planned.as_ref());
        if let Some(planned) = planned.as_ref().filter(|_| stays_unknown(&name)) {
            share
                .parts
                .retain(|it| parts::is_known_at(&planned.value, &it.keys));
        }

        let merged = parts::merged(was, planned.as_ref(), &share.parts);
        wanted.extend(merged.map(|it| (name.clone(), it)));
        shares
            .withheld
            .extend(share.withheld.map(|it| (name.clone(), it)));
        shares.parts.insert(name, share.parts);
    }
    shares
}

/// Returns true if an output belongs to the part that `-base` or `-skip-unmerged` selects.
fn is_of_branch(
    output: &OutputDecl,
    branch: &Branch,
    changed: &ChangedObjects<'_>,
    context: &RunContext,
    results: &PlanResults,
    options: &Options,
) -> bool {
    let name = output.address.as_str();
    match &branch.scope {
        Scope::Edits(_) => {
            branch.outputs.contains(name)
                || reads_planned(output, &context.graph, results)
                || changed.has_lost_input(output)
        }
        Scope::Merged(scope) => {
            matches!(options.selection, Selection::All)
                || branch.is_targeted_output(scope, name)
                || !lacks_values(output, context, results)
        }
    }
}

fn reads_planned(output: &OutputDecl, graph: &ResourceGraph, results: &PlanResults) -> bool {
    let mut read = output.dependencies.iter().filter_map(|it| graph.index(it));
    read.any(|index| results.entries.get(index).is_some())
}

/// Returns true if an output reads no node of the plan, but one that is left out and has no object.
fn waits_only_for_left_out(
    output: &OutputDecl,
    graph: &ResourceGraph,
    results: &PlanResults,
) -> bool {
    let is_missing =
        |it| results.left_out.contains(it) && results.records.get(it).is_none_or(|it| it.gone);
    output.dependencies.iter().any(is_missing) && !reads_planned(output, graph, results)
}

/// Returns true if an output reads a node that `-skip-unmerged` leaves out, and whose record does
/// not stand in for it.
fn lacks_values(output: &OutputDecl, context: &RunContext, results: &PlanResults) -> bool {
    let scope = context.findings.branch.as_ref().map(|it| &it.scope);
    let lacks_value = |it| results.left_out.contains(it) && !results.stands_in(context, it);
    matches!(scope, Some(Scope::Merged(_))) && output.dependencies.iter().any(lacks_value)
}

/// Returns true if a plan with `-target` or `-exclude` writes an output: if it reads only what is
/// selected, or if it reads a changed object and the records give all else.
async fn is_of_selection(
    output: &OutputDecl,
    changed: &ChangedObjects<'_>,
    unapplied: &UnappliedLoops,
    graph: &ResourceGraph,
    results: &PlanResults,
) -> Result<bool, RunError> {
    if unapplied.are_shown_by(output) && !changed.has_lost_input(output) {
        return Ok(false);
    }
    if !output.dependencies.is_empty() && !reads_left_out(output, results) {
        return Ok(true);
    }

    let is_left_out = |index: usize| results.left_out.contains(graph.graph.address(index));
    let is_missing = |index: usize| {
        let record = results.records.at(index);
        is_left_out(index) && record.map_or_else(|| must_exist(graph, index), |it| it.gone)
    };

    let mut inputs = output.dependencies.iter().filter_map(|it| graph.index(it));
    Ok(!inputs.any(is_missing) && changed.outdate(output, is_left_out).await?)
}

fn changed_objects<'a>(context: &'a RunContext, results: &'a PlanResults) -> ChangedObjects<'a> {
    let declared = results.entries.indexes().filter_map(|index| {
        let entry = results
            .entries
            .get(index)
            .filter(|it| it.action.is_change())?;
        let is_lost = entry.action == Action::Replace || entry.gone;
        Some((context.graph.graph.address(index), is_lost))
    });
    let removed = results.gone.keys().map(|it| (it, true));
    ChangedObjects::new(context, declared.chain(removed))
}

fn reads_left_out(output: &OutputDecl, results: &PlanResults) -> bool {
    output
        .dependencies
        .iter()
        .any(|it| results.left_out.contains(it) && !results.as_recorded.contains(it))
}

/// Keeps the outputs that wait for an open container from being deleted, and returns those of them
/// that are recorded, or declared and selected.
fn hold(
    graph: &ResourceGraph,
    results: &PlanResults,
    options: &Options,
    outputs: &mut BTreeMap<String, OutputChange>,
) -> Vec<Address> {
    let waiting = &graph.undecided.outputs;
    let mut held = BTreeSet::new();
    outputs.retain(|name, change| {
        let is_deleted = change.action == OutputAction::Delete;
        if is_deleted && graph.undecided.contains(name) {
            held.extend(Address::parse(name));
            return false;
        }
        !(is_deleted && waiting.contains(name))
    });

    let containers = graph.undecided.containers.iter();
    let unselected = containers.filter(|it| !results.selects(graph, &options.selection, it));
    let unselected = BTreeSet::from_iter(unselected.flat_map(|it| &it.outputs));
    for output in &graph.outputs {
        if waiting.contains(output.address.as_str())
            && !reads_left_out(output, results)
            && !unselected.contains(&output.address)
        {
            held.insert(output.address.clone());
        }
    }
    held.into_iter().collect()
}

/// Describes the outputs that are changed or held.
fn facts(
    graph: &ResourceGraph,
    results: &PlanResults,
    changed: &BTreeMap<String, OutputChange>,
    held: &[Address],
    types: BTreeMap<String, Type>,
) -> OutputFacts {
    let mut facts = OutputFacts {
        are_recorded: results.outputs.is_some(),
        has_recorded_value: results.outputs.as_ref().is_some_and(|it| !it.0.is_empty()),
        held: held.iter().map(|name| (name.to_string(), false)).collect(),
        dependencies: BTreeMap::new(),
        types,
    };

    for output in &graph.outputs {
        let name = output.address.as_str();
        if let Some(is_sensitive) = facts.held.get_mut(name) {
            *is_sensitive = output.sensitive;
        }
        if changed.contains_key(name) || facts.held.contains_key(name) {
            facts
                .dependencies
                .insert(name.to_owned(), output.dependencies.clone());
        }
    }
    facts
}
