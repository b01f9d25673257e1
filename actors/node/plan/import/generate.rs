//! Finds the configuration that `import -generate` writes, by asking the provider about drafts.

use crate::graph::DesiredConfig;
use crate::node::ask::{Object, ResourceClient};
use pravo_model::{Data, Severity};
use pravo_plan::written::{ConfigDraft, configurations, distance};

/// The provider's reaction to a configuration. Smaller is better.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Outcome {
    /// The provider plans an update. The number is the size of the change.
    Changes(usize),
    /// The provider rejects the configuration with this many errors.
    Errors(usize),
}

const NO_CHANGES: Outcome = Outcome::Changes(0);

/// Returns a configuration that would create the object again, and under which the provider leaves
/// the object as it is or else changes it least.
pub(super) async fn configuration(asked: &ResourceClient<'_>, object: &Object) -> Data {
    let block = &asked.typed.schema.block;
    let mut draft = ConfigDraft::new(block, &object.data);
    let mut best = outcome(asked, object, &draft.config()).await;

    // Schemas do not say which attributes conflict, so a group that is refused is halved.
    let desired_config = [draft.computed(), draft.zeros()].concat();
    let mut groups = vec![&desired_config[..]];
    while let Some(group) = groups.pop().filter(|group| !group.is_empty()) {
        let larger = draft.with(group);
        let found = outcome(asked, object, &larger.config()).await;
        if found <= best && (group.len() == 1 || matches!(found, Outcome::Changes(_))) {
            (draft, best) = (larger, found);
        } else if group.len() > 1 {
            let (first, second) = group.split_at(group.len() / 2);
            groups.extend([second, first]);
        }
    }

    for path in draft.blank() {
        if best == NO_CHANGES {
            break;
        }
        let larger = draft.with(&[path]);
        let found = outcome(asked, object, &larger.config()).await;
        if found < best {
            (draft, best) = (larger, found);
        }
    }

    let mut config = draft.config();
    if best != NO_CHANGES {
        // Some attributes help only together, or are deprecated.
        let [.., whole] = configurations(block, &object.data);
        if outcome(asked, object, &whole).await == NO_CHANGES {
            config = whole;
        }
    }
    config
}

async fn outcome(asked: &ResourceClient<'_>, object: &Object, config: &Data) -> Outcome {
    let desired_config = DesiredConfig::exactly(config);
    match asked.propose(object, false, desired_config).await {
        Ok(provider_plan) => Outcome::Changes(distance(&object.data, &provider_plan.planned)),
        Err(plugin_error) => {
            let diagnostics = plugin_error.diagnostics().into_iter();
            Outcome::Errors(
                diagnostics
                    .filter(|d| d.severity == Severity::Error)
                    .count(),
            )
        }
    }
}
