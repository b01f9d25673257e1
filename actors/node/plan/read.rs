//! Reads the object of a record during a plan, and records what that found.

use super::{PlanGoal, PlanWork, Refreshed, ignored, shown_id};
use crate::node::ask::{Object, ProviderPlan, ResourceClient, kept_identity};
use crate::node::context::NodeContext;
use crate::plugin::PluginError;
use pravo_model::{Action as Done, Data, Operation, Record, Spelling};
use pravo_plan::Action;
use pravo_plan::decide::differing;
use pravo_plan::drift::{ReadBack, ReadResult, is_put_back, note_attributes, read_back};
use pravo_plan::ignored::differs_only_there;
use pravo_plan::reach::ReadCause;
use pravo_spec::NodeView;

/// The object that the plan of a resource starts from.
#[derive(Default)]
pub(super) struct PriorObject {
    /// Its data is null if there is no object.
    pub(super) object: Object,
    /// The recorded values and how the object compares with them, if it was read just now.
    read: Option<(Data, ReadResult)>,
}

impl From<Object> for PriorObject {
    fn from(object: Object) -> Self {
        Self { object, read: None }
    }
}

impl PriorObject {
    /// Takes the object from the record, and reads it from the provider if that is due.
    pub(super) async fn load(
        context: &NodeContext,
        work: &PlanWork,
        asked: &ResourceClient<'_>,
    ) -> Result<Self, PluginError> {
        let Some(kept) = &work.record else {
            return Ok(Self::default());
        };

        let stored = match work.foreign_record(context) {
            Some((record, decl)) => {
                asked
                    .stored_as(record, decl, &context.graph.spelling)
                    .await?
            }
            None => asked.stored(kept).await?,
        };

        if work.goal.read_cause().is_some() {
            return Box::pin(Self::read(context, work, asked, kept, stored)).await;
        }

        // Nothing of a gone object, not even its private data, belongs to a new one.
        Ok(if kept.gone {
            Self::default()
        } else {
            stored.into()
        })
    }

    async fn read(
        context: &NodeContext,
        work: &PlanWork,
        asked: &ResourceClient<'_>,
        record: &Record,
        stored: Object,
    ) -> Result<Self, PluginError> {
        let id = shown_id(&work.typed, &stored.data);
        let call = context.progress.observed(
            &work.address,
            Operation::Refresh,
            id.clone(),
            asked.refresh(&stored),
            |_| id,
        );

        let (mut object, warnings) = call.await?;
        context.progress.warn(&work.address, warnings);
        if object.data.is_null() {
            object = Object::default();
        }

        let found = match ReadResult::classify(record, &stored.data, &object.data) {
            // After an edit of the region, the provider looks elsewhere. A missing object is then
            // no drift, and recording it as gone would lose track of the real one.
            found if found.is_news() && work.has_other_provider_config() => {
                ReadResult::UnderOtherConfig
            }
            found => found,
        };
        Ok(Self {
            object,
            read: Some((stored.data, found)),
        })
    }

    /// Returns what the read found, or `None` if the object was not read.
    pub(super) fn found(&self) -> Option<ReadResult> {
        self.read.as_ref().map(|(_, found)| *found)
    }

    /// Puts what the read found into the record. `provider_plan` is the provider's plan for the
    /// object, if there is one.
    ///
    /// Under a changed provider configuration the record is written only if the provider has
    /// nothing to do. Otherwise it keeps the old digest, so every plan sees the change until an
    /// apply makes it.
    pub(super) async fn record(
        &self,
        context: &NodeContext,
        work: &PlanWork,
        provider_plan: Option<&ProviderPlan>,
        refreshed: &mut Refreshed,
    ) -> Result<(), PluginError> {
        let (Some((recorded, found)), Some(stored)) = (&self.read, &work.record) else {
            return Ok(());
        };
        let (object, mut found) = (&self.object, *found);

        if work.foreign_record(context).is_some() {
            // The record keeps its type until an apply. A read often adds to a converted object,
            // which is no drift.
            refreshed.found = Some(if object.data.is_null() {
                found
            } else {
                ReadResult::Same
            });
            refreshed
                .warnings
                .extend(self.warning(work, &context.graph.spelling));
            return Ok(());
        }

        let mut provider_config = work.goal.provider().summary.clone();
        if stored.extras.provider_config.secrets.is_none()
            && work.goal.provider().key != stored.origin.provider_key
        {
            // The record still belongs to another instance, which may have other secrets.
            provider_config.secrets = None;
        }
        if work.has_other_provider_config() {
            let is_no_op =
                provider_plan.is_some_and(|provider_plan| provider_plan.action == Action::NoOp);
            if found == ReadResult::Same && matches!(work.goal, PlanGoal::Read(_)) {
                // Nothing was planned under the new configuration, so the record must not claim to
                // fit it.
                provider_config = stored.extras.provider_config.clone();
            } else if found != ReadResult::Same || !is_no_op || work.has_other_secret_origins() {
                refreshed.found = Some(found);
                refreshed
                    .warnings
                    .extend(self.warning(work, &context.graph.spelling));
                return Ok(());
            }
        } else if found == ReadResult::Same
            && provider_plan.is_some_and(|plan| {
                plan.action != Action::Replace && is_put_back(recorded, &object.data, &plan.planned)
            })
        {
            // The difference looked harmless, but the provider plans to undo it. So it is drift.
            found = ReadResult::Differs;
        }
        if found == ReadResult::Same && self.is_news_to_references(context, work, recorded) {
            found = ReadResult::Alike;
        }

        refreshed.found = Some(found);
        refreshed.needs_change =
            found.is_drift() && !self.is_harmless(context, work, provider_plan);
        let read = ReadBack {
            found,
            object: &object.data,
            private: &object.private,
            provider_config: &provider_config,
            identity: kept_identity(object.identity.as_ref()),
            now: work.now,
            txn: &work.txn,
        };
        let mut next = read_back(stored, &work.typed.schema, &read).map_err(|error| {
            PluginError::refused(format!(
                "could not record the object that was read: {error}"
            ))
        })?;
        if found == ReadResult::Differs {
            note_attributes(&mut next, recorded, &object.data);
        }
        if let PlanGoal::Declared(task) = &work.goal
            && work.has_other_files()
            && task.causes.is_empty()
            && provider_plan.is_some_and(|it| it.action == Action::NoOp)
            && (context.purpose.applies() || task.read != Some(ReadCause::Older))
        {
            // The object fits these files too, so the next plan need not ask again.
            next.extras.files = work.files_seen(context, task);
        }

        context.evaluator.note_read_secrets(&mut next, stored).await;
        let done = if found.is_drift() {
            Done::Drift
        } else {
            Done::Refresh
        };
        refreshed.update_record(stored, next, done);
        Ok(())
    }

    /// Returns true if an object that has not drifted still gives references another value. Many
    /// providers return null for unset tags after a create, and `{}` from then on, and a `lookup`
    /// works only on the latter. CUE keeps the recorded value, since a specification may test it.
    fn is_news_to_references(
        &self,
        context: &NodeContext,
        work: &PlanWork,
        recorded: &Data,
    ) -> bool {
        let is_in_terraform = |index| context.graph.dependents_see(index) == NodeView::Object;
        work.index.is_some_and(is_in_terraform) && !recorded.means(&self.object.data)
    }

    /// Returns true if the object differs from its record in a way that no apply has to repair.
    fn is_harmless(
        &self,
        context: &NodeContext,
        work: &PlanWork,
        provider_plan: Option<&ProviderPlan>,
    ) -> bool {
        let Some((recorded, ReadResult::Differs)) = &self.read else {
            return false;
        };

        let block = &work.typed.schema.block;
        let is_computed = |name: &String| {
            block
                .attribute(name)
                .is_some_and(|it| it.is_only_computed())
        };
        let config = match &work.goal {
            PlanGoal::Declared(task) => Some(&task.config),
            PlanGoal::Read(_) | PlanGoal::Input(_) | PlanGoal::Delete { .. } => None,
        };

        let read = &self.object.data;
        provider_plan.is_some_and(|it| it.action == Action::NoOp)
            || differing(recorded, read).iter().all(is_computed)
            || differs_only_there(block, recorded, read, config, ignored(context, work))
    }

    /// Warns of a resource that is not found under a changed provider configuration.
    fn warning(&self, work: &PlanWork, spelling: &Spelling) -> Option<String> {
        let is_lost =
            self.found() == Some(ReadResult::UnderOtherConfig) && self.object.data.is_null();
        is_lost.then(|| {
            format!(
                "{} is not found with the changed configuration of the provider {}; the recorded \
                 object may still exist, and an apply would leave it unmanaged",
                spelling.of(&work.address),
                spelling.provider(&work.goal.provider().key)
            )
        })
    }
}
