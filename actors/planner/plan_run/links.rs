//! Notes in each change of a plan which other changes cause it.

use crate::evaluator::rounds::FindLinks;
use crate::evaluator::state::{Effect, LinkQuestion, Source};
use crate::planner::context::RunContext;
use crate::run::RunError;
use pravo_model::{Data, Mode};
use pravo_plan::decide::differing;
use pravo_plan::drift::before_drift;
use pravo_plan::{Action, Change, Reason};
use rustc_hash::FxHashMap;
use std::sync::Arc;

pub(super) async fn add(context: &RunContext, changes: &mut [Change]) -> Result<(), RunError> {
    if !changes.iter().any(may_be_effect) {
        return Ok(());
    }

    let graph = &context.graph;
    let declared = changes.iter_mut().filter(|it| !it.removed);
    let mut changes =
        FxHashMap::from_iter(declared.filter_map(|it| Some((graph.index(&it.address)?, it))));

    let mut question = LinkQuestion::default();
    let sources = changes
        .iter()
        .filter_map(|(index, it)| Some((*index, source(it)?)));
    question.sources.extend(sources);

    for (&index, change) in changes.iter().filter(|(_, it)| may_be_effect(it)) {
        let is_changed = |input: &usize| {
            question.sources.get(input).is_some_and(|source| {
                let changed = source.attributes.as_ref();
                changed.is_none_or(|it| graph.reads_attributes(index, *input, it))
            })
        };
        let inputs = graph
            .inputs(index)
            .filter(|_| change.may_have_other_config());
        let inputs = Vec::from_iter(inputs.filter(is_changed));

        if !inputs.is_empty() || !change.awaited_changes().is_empty() {
            question.effects.insert(index, effect(change, inputs));
        }
    }
    if question.effects.is_empty() {
        return Ok(());
    }

    for found in context.evaluator.ask(FindLinks(question)).await? {
        if let Some(change) = changes
            .get_mut(&found.index)
            .filter(|_| !found.links.is_empty())
        {
            change.extras.links = found.links;
            change.extras.is_also_edited = found.is_also_edited;
        }
    }
    Ok(())
}

/// A new block is a cause of its own, whatever it reads.
fn may_be_effect(change: &Change) -> bool {
    matches!(
        change.action,
        Action::Update | Action::Replace | Action::Read
    ) && !change.reasons.contains(&Reason::New)
}

fn effect(change: &Change, inputs: Vec<usize>) -> Effect {
    let is_unknown = |reason: &Reason| matches!(reason, Reason::InputsUnknown(_));
    Effect {
        attributes: (change.mode == Mode::Managed).then(|| change.differing_attributes()),
        has_unknown_inputs: change.reasons.iter().any(is_unknown),
        awaited: change.awaited_changes().to_vec(),
        inputs,
    }
}

/// Returns `None` if the dependents of a change see nothing new.
fn source(change: &Change) -> Option<Source> {
    let planned = change.after.as_ref()?;
    let has_unknown = !planned.is_wholly_known();
    if change.action == Action::NoOp && change.drifted_attributes().is_empty() {
        return None;
    }
    let Some(mut earlier) = before_drift(change) else {
        return Some(Source {
            earlier: Arc::new(Data::Unknown),
            attributes: None,
            has_unknown,
        });
    };

    // Of drift that stays, the earlier value is no longer in the record.
    let changed = change.differing_attributes();
    if let Data::Map(entries) = &mut earlier {
        let staying = change
            .drifted_attributes()
            .iter()
            .filter(|it| !changed.contains(it));
        entries.extend(staying.map(|name| (name.as_str(), Data::Unknown)));
    }

    let attributes = differing(&earlier, planned);
    (!attributes.is_empty()).then(|| Source {
        earlier: Arc::new(earlier),
        attributes: Some(attributes),
        has_unknown,
    })
}
