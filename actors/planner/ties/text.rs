//! Puts ties into words, for warnings and refusals.

use super::late_reads;
use crate::graph::ResourceGraph;
use crate::graph::undecided::name_of;
use crate::planner::results::PlanResults;
use crate::run::RunError;
use pravo_model::Address;
use pravo_plan::coverage::{Outside, Tie, TieKind};
use std::collections::BTreeSet;

/// The maximum number of addresses in one list.
const MAX_NAMED: usize = 10;

/// Returns the path of an undecided part that is the whole package.
pub(super) fn package() -> Address {
    Address::from_steps(&[])
}

/// Says why a change belongs to something that waits for the next round.
pub(in crate::planner) fn of_wait(graph: &ResourceGraph, tie: &Tie) -> String {
    let (name, other) = (graph.spell(&tie.changed), other_name(graph, tie));
    let bond = match (tie.kind, &tie.shared) {
        (_, Some(value)) => format!("shares the value of {} with", graph.spell(value)),
        (TieKind::Trigger, _) => "triggers the replacement of".to_owned(),
        (TieKind::SameObject | TieKind::AlikeObject, _) => "may be the same object as".to_owned(),
        _ => {
            return format!(
                "{name} has to be replaced, but a resource that waits for the next apply uses its \
                 object"
            );
        }
    };
    format!("{name} {bond} {other}, which waits for the next apply")
}

/// Says what happens if no round follows a change that can't wait.
pub(in crate::planner) fn of_split(graph: &ResourceGraph, tie: &Tie) -> String {
    let consequence = match tie.shared {
        Some(_) => "they get different values".to_owned(),
        None => format!("replace {} yourself", other_name(graph, tie)),
    };
    format!(
        "{}; if this command stops before that round, {consequence}",
        of_wait(graph, tie)
    )
}

/// Returns the error for the first of some refused ties.
pub(in crate::planner) fn refusal(
    graph: &ResourceGraph,
    results: &PlanResults,
    refused: &[Tie],
) -> Option<RunError> {
    let tie = refused.first()?;
    let (name, other) = (graph.spell(&tie.changed), other_name(graph, tie));
    let not_closed = |why: String| {
        RunError::failed(format!(
            "the selection is not closed under dependencies: {why}; select both or neither"
        ))
    };

    Some(match (tie.kind, tie.outside) {
        (TieKind::UnknownInput, _) => of_late_reads(graph, results, refused),
        (TieKind::UsesWhileProtected, _) => RunError::failed(format!(
            "{name} has to be replaced, but {other} uses it, has prevent_destroy, and can't be \
             planned before that"
        ))
        .with_advice("undo the change, or apply once without that protection"),
        (TieKind::SharedEphemeral, _) => RunError::failed(format!(
            "{}; that value also configures a provider, and may not be valid by then",
            of_wait(graph, tie)
        ))
        .with_advice("give the provider an ephemeral resource of its own"),
        (TieKind::SameObject, Outside::LaterRound) => {
            let error = RunError::failed(format!("{}, and it can't wait too", of_wait(graph, tie)));
            error.with_advice(&format!(
                "if it is the same object, move the record of {other}; otherwise remove or rename \
                 that in an apply of its own"
            ))
        }
        (TieKind::SameObject, _) => not_closed(format!(
            "{name} also needs {other}, which has the same name and is to be destroyed"
        )),
        _ => not_closed(format!(
            "{other} still uses the object of {name} that is destroyed"
        )),
    })
}

fn of_late_reads(graph: &ResourceGraph, results: &PlanResults, refused: &[Tie]) -> RunError {
    let ties = refused.iter().filter(|it| it.kind == TieKind::UnknownInput);
    let reads = BTreeSet::from_iter(ties.clone().map(|it| &it.other));
    let indexes = reads.iter().filter_map(|it| graph.index(it));
    let awaited = indexes.flat_map(|it| late_reads::awaited_by(graph, results, it));

    let spelling = &graph.spelling;
    let error = RunError::failed(format!(
        "these would be replaced, perhaps only because {} can't be read before its provider is \
         configured: {}",
        spelling.few(reads.iter().copied(), MAX_NAMED),
        spelling.few(ties.map(|it| &it.changed), MAX_NAMED)
    ));
    error.with_advice(&format!(
        "first apply what that provider uses, with {}: {}",
        spelling.syntax.selecting_flag(),
        spelling.few(BTreeSet::from_iter(awaited), MAX_NAMED)
    ))
}

fn other_name(graph: &ResourceGraph, tie: &Tie) -> String {
    let mut containers = graph.undecided.containers.iter();
    match containers.find(|it| it.path.is_none()) {
        Some(container) if tie.other == package() => name_of(container, &graph.spelling),
        _ => graph.spell(&tie.other),
    }
}
