//! The warnings of a minimal refresh: what it could not see, and why it was not quick.

use crate::graph::ResourceGraph;
use crate::node::instance::is_configurable;
use crate::planner::results::PlanResults;
use pravo_model::{Mode, Record};
use pravo_plan::reach::ReadCause;
use pravo_plan::{Change, Reason};
use std::collections::BTreeSet;

/// A refresh of fewer resources needs no explanation.
const MIN_EXPLAINED: usize = 5;

/// Warns that an edit of a provider's configuration can't be seen in records of Terraform's file.
pub(super) fn unseen_providers(
    graph: &ResourceGraph,
    results: &PlanResults,
    changes: &[Change],
) -> Option<String> {
    let mut unread = changes
        .iter()
        .filter(|it| it.reasons.contains(&Reason::MatchesTfstate) && !results.is_read(&it.address))
        .filter_map(|it| results.records.get(&it.address));

    unread
        .any(|it| it.extras.provider_config.digest.is_none() && is_configurable(graph, it))
        .then(|| {
            "Terraform's state does not record the configuration of providers, so this plan may miss \
             an edited region or account; -refresh=all shows that, and the first apply refreshes \
             everything"
                .to_owned()
        })
}

/// Names the causes if most resources were refreshed although no edit of their own asked for it.
pub(super) fn wide_refresh(
    graph: &ResourceGraph,
    results: &PlanResults,
    apply_follows: bool,
) -> Option<String> {
    let records = results.records.indexed().map(|(_, it)| &it.value);
    let resources = Vec::from_iter(records.filter(|it| it.mode == Mode::Managed));

    let cause_of = |record: &&Record| {
        let (read, _) = results.reads.get(&record.addr)?;
        let origin = &record.origin;
        let version = graph.version(&origin.provider);
        let provider = graph.spelling.provider(&origin.provider_key);

        if *read == ReadCause::Forced(Reason::ProviderConfigChanged) {
            Some(format!(
                "the configuration of the provider {provider} has changed"
            ))
        } else if record.is_from_tfstate() {
            apply_follows
                .then(|| "an apply checks each record from Terraform's state once".to_owned())
        } else if origin.provider_version != version {
            Some(format!(
                "the version of the provider {provider} has changed to {version}"
            ))
        } else {
            None
        }
    };
    let causes = Vec::from_iter(resources.iter().filter_map(cause_of));
    if causes.len() < MIN_EXPLAINED || causes.len() * 2 <= resources.len() {
        return None;
    }

    let distinct = BTreeSet::from_iter(causes.iter().map(String::as_str));
    Some(format!(
        "{} of {} resources were refreshed, because {}",
        causes.len(),
        resources.len(),
        pravo_plan::some_of(&Vec::from_iter(distinct))
    ))
}
