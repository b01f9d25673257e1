//! Stores a plan, and warns of stored plans that overlap with a new one.

use super::choice::{labels_of_header, labels_of_summary};
use super::{PlanStore, authors};
use crate::context::Context;
use crate::document::PlanDocument;
use crate::error::Error;
use crate::plan::SaveOptions;
use pravo_model::text::one_line;
use pravo_model::{Address, Diagnostic, Holder, Time, hash};
use pravo_plan::saved::SavedPlanData;
use pravo_plan::{Action, Plan};
use pravo_store::Locker;
use pravo_store::plans::PlanCatalog;
use pravo_store::plans::{self, Baseline, Counts, Entry, PlanGc, Summary, Tags};
use std::collections::BTreeSet;
use std::time::Duration;

const DEFAULT_TTL: Duration = Duration::from_secs(7 * 24 * 3600);

/// The maximum number of old plans that are removed when one is stored.
const MAX_COLLECTED: usize = 5;

/// A plan that is ready to be stored.
pub(crate) struct PlanDraft {
    pub(crate) summary: Summary,
    pub(crate) ttl: Duration,
    text: String,
}

impl PlanStore {
    /// Prepares a plan for storing, which gives it its id.
    pub(crate) fn draft(
        &self,
        context: &Context,
        saved: &SavedPlanData,
        keep: &SaveOptions,
    ) -> Result<PlanDraft, Error> {
        let bytes = saved
            .to_bytes()
            .map_err(|error| format!("the plan cannot be stored: {error}"))?;
        let ttl = keep.ttl.unwrap_or(DEFAULT_TTL);
        let mut summary = summary(
            &saved.plan,
            hash::sha256_hex(&bytes),
            self.locker.holder(),
            context.now(),
            ttl,
        );
        summary.reserves = keep.reserve.is_some();
        if let Some(seal) = &self.seal {
            let earlier = context.wait(self.state().plan_catalog())?.plans;
            authors::assign(&mut summary, &saved.plan, earlier, seal)?;
            seal.sign_plan(&mut summary);
        }
        let text = String::from_utf8_lossy(&bytes).into_owned();
        Ok(PlanDraft { summary, ttl, text })
    }

    /// Stores a plan.
    pub(crate) fn store(
        &self,
        context: &Context,
        draft: &PlanDraft,
        baseline: &Baseline,
    ) -> Result<(), Error> {
        let summary = &draft.summary;
        context.wait(self.state().store_plan(summary, draft.text.clone()))?;
        let collection = PlanGc {
            dry_run: false,
            limit: Some(MAX_COLLECTED),
            spare: Some(&summary.id),
        };
        if let Err(error) = context.wait(collection.run(&self.locker, baseline)) {
            context.warn_of_errors("no old plan was removed", error.diagnostics());
        }
        Ok(())
    }

    /// Ends the reservations of a plan that needs them no more. A failure is only a warning.
    pub(crate) fn end_reservations(&self, context: &Context, summary: &Summary) {
        if summary.reserves
            && let Err(error) = context.wait(self.locker.end_reservations(&summary.id))
        {
            let text = format!("reservations of {} stay until they expire", summary.id);
            context.warn_of_errors(&text, error.diagnostics());
        }
    }
}

fn summary(plan: &Plan, digest: String, holder: &Holder, now: Time, ttl: Duration) -> Summary {
    let header = plan.header.clone();
    let changes = plan.changes.iter().filter(|it| !it.is_mere_refresh());
    let changes = changes.map(|change| Entry {
        addr: change.address.clone(),
        action: match change.action {
            Action::NoOp if change.is_change() => "delete-deposed".to_owned(),
            Action::NoOp if change.needs_consent() => "lifecycle".to_owned(),
            action => action.as_str().to_owned(),
        },
        expects: plan
            .expects
            .get(&change.address)
            .cloned()
            .unwrap_or_default(),
        needs: plan.changes_needed_by(&change.address),
        unused: change.extras.unused,
        imports: plan.carried.imports.contains_key(&change.address),
    });

    Summary {
        format: Summary::FORMAT,
        id: plans::id_of(&digest),
        digest,
        author: holder.who().to_owned(),
        user: holder.user.clone(),
        host: holder.host.name().to_owned(),
        actor: header.actor,
        coauthors: Vec::new(),
        authors: None,
        reason: header.reason,
        branch: header.branch,
        commit: header.commit,
        reserves: false,
        command: header.command,
        created: now,
        expires: now + ttl,
        lineage: header.lineage,
        tags: Tags {
            values: header.tags,
            system: header.inject_vars,
        },
        mode: header.mode.as_str().to_owned(),
        summary: Counts {
            add: plan.summary.add,
            change: plan.summary.change,
            destroy: plan.summary.destroy,
        },
        changes: changes.collect(),
        reads: plan.reads.clone(),
        carried: plan.carried.addresses_only(),
        details: Some(plan.expectations().details),
        refreshed: Default::default(),
        outputs: plan.outputs.changed.keys().cloned().collect(),
        policies: plan.policies.clone(),
        key: None,
        signature: None,
    }
}

/// Returns a warning for each open stored plan of another pull request that changes a resource of
/// this plan.
pub(crate) fn overlaps(
    context: &Context,
    locker: &Locker,
    baseline: &Baseline,
    catalog: Option<PlanCatalog>,
    document: &PlanDocument,
) -> Vec<Diagnostic> {
    let own: BTreeSet<&Address> = document
        .plan()
        .changes
        .iter()
        .filter(|change| change.needs_consent() && change.extras.applied.is_none())
        .map(|change| &change.address)
        .collect();
    if own.is_empty() {
        return Vec::new();
    }

    let origin = labels_of_header(&document.plan().header);
    let mut warnings = Vec::new();
    let look = async {
        let catalog = match catalog {
            Some(catalog) => catalog,
            None => locker.state().plan_catalog().await?,
        };
        let mut troubles = catalog.unreadable;
        for other in &catalog.plans {
            let summary = &other.summary;
            if document.id.as_ref() == Some(&summary.id)
                || origin.is_same_request(labels_of_summary(summary))
                || !summary.counted().any(|addr| own.contains(addr))
            {
                continue;
            }
            let Ok(stored) = locker
                .listed_status(other, baseline)
                .await
                .map_err(|error| troubles.push(error))
            else {
                continue;
            };
            let is_shared = |addr: &&Address| {
                own.contains(addr) && !stored.progress.applied.contains_key(*addr)
            };
            let shared: BTreeSet<&Address> = summary.counted().filter(is_shared).collect();
            if stored.status.is_open() && !shared.is_empty() {
                warnings.push(Diagnostic::warning(format!(
                    "{} by {} also changes {}",
                    summary.id,
                    one_line(&summary.author),
                    document.plan().spelling().few(shared, 20)
                )));
            }
        }
        troubles.pop().map_or(Ok(()), Err)
    };
    if let Err(error) = context.wait(look) {
        let warning = Diagnostic::warning("not all stored plans were compared with this one");
        warnings.push(warning.with_causes(error.diagnostics()));
    }
    warnings
}
