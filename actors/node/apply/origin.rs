//! Brings the type, provider and instance of a record up to date before the step of its node,
//! and checks that the instance still finds the recorded object.
//!
//! The record is updated in memory only. The first write of the step saves it to the state.

use super::{ChangePart, Run, StepFailure};
use crate::evaluator::state::ProviderNow;
use crate::graph::{GraphNode, is_foreign};
use crate::node::ask::{Object, ResourceClient, kept_identity};
use crate::node::instance::{instance_of, instance_of_replaced};
use crate::run::RunError;
use pravo_model::{Attributes, Data, Mode, Name, PrivateData};
use pravo_plan::Reason;
use pravo_plan::reach::has_other_provider_config;

impl Run<'_> {
    pub(super) async fn update_origin(&mut self, node: &GraphNode) -> Result<(), StepFailure> {
        let (target, resource_type) = (&self.work.target, &node.decl.resource_type);
        let Some(stored) = target.record.as_ref().filter(|_| !target.change.removed) else {
            return Ok(());
        };
        // Rare paths are boxed, because the future of every step is as large as its largest path.
        if is_foreign(stored, &node.decl) {
            return Box::pin(self.convert_record(node)).await;
        }

        let change = &target.change;
        let is_found_elsewhere =
            change.refreshed && change.reasons.contains(&Reason::ProviderConfigChanged);
        if is_found_elsewhere && target.is_replaced() {
            return Box::pin(self.follow_refresh(&resource_type.provider_key)).await;
        }
        if stored.origin.provider_key != resource_type.provider_key {
            Box::pin(self.follow_instance()).await;
        }
        Ok(())
    }

    /// Gives an object that is replaced to the instance that has refreshed it. The plan shows what
    /// that instance has found, which may be a namesake of the recorded object.
    async fn follow_refresh(&mut self, key: &Name) -> Result<(), StepFailure> {
        let provider = self.instance(key).await?;
        if let Some(stored) = &mut self.work.target.record {
            stored.value.origin_mut().provider_key = key.clone();
            stored.value.extras.provider_config = provider.summary;
        }
        Ok(())
    }

    /// Returns true if a provider is configured otherwise than the record says, and the plan did
    /// not know that.
    pub(super) fn is_unplanned_config(&self, provider: &ProviderNow) -> bool {
        let reasons = &self.work.target.change.reasons;
        let differs = |record| has_other_provider_config(record, &provider.summary);
        self.recorded().is_some_and(differs) && !reasons.contains(&Reason::ProviderConfigChanged)
    }

    /// Reads an object before it is changed through a configuration that the plan did not know.
    /// Fails unless the read finds the object that was planned.
    pub(super) async fn check_same_object(
        &mut self,
        asked: &ResourceClient<'_>,
        provider: &ProviderNow,
        prior: &Object,
    ) -> Result<(), StepFailure> {
        if prior.data.is_null() || !self.is_unplanned_config(provider) {
            return Ok(());
        }

        let read = Box::pin(asked.refresh(prior)).await;
        let (found, _) = read.map_err(|problem| self.provider_failed(problem))?;
        let finding = match &found.data {
            Data::Null => "is not found",
            data if data.means(&prior.data) => return Ok(()),
            _ => "has other values",
        };

        let error = RunError::failed(format!(
            "{}: the configuration of the provider {} has changed since the plan, and with it the \
             object {finding}",
            self.name(),
            self.provider_name(&provider.key)
        ));
        let advice = format!(
            "the object was left alone; run {} to see what is to be done now",
            self.context.graph.command("plan")
        );
        Err(StepFailure::Failed(error.with_advice(&advice)))
    }

    /// Gives the objects that are to be destroyed the present key of their instance. If there is
    /// none, the call that needs it says so.
    async fn follow_instance(&mut self) {
        let is_replaced = self.work.target.is_replaced();
        let Some(stored) = &mut self.work.target.record else {
            return;
        };
        let instance = if is_replaced {
            instance_of_replaced(self.context, stored).await
        } else if stored.extras.deposed.is_empty() {
            return;
        } else {
            instance_of(self.context, stored).await
        };
        let Ok(key) = instance.map(|instance| Name::from(instance.key)) else {
            return;
        };
        let old = std::mem::replace(&mut stored.value.origin_mut().provider_key, key.clone());
        for deposed in &mut stored.value.extras.deposed {
            if deposed.provider_key == old {
                deposed.provider_key = key.clone();
            }
        }
    }

    /// Replaces a foreign record with one that holds the object which the plan started from.
    async fn convert_record(&mut self, node: &GraphNode) -> Result<(), StepFailure> {
        let target = &self.work.target;
        let is_destroyed = target.ends_first() && self.part == ChangePart::Make;
        let has_object = !target.planned_state.prior.is_null() && !is_destroyed;
        let foreign = target
            .record
            .as_ref()
            .filter(|stored| has_object && stored.mode == Mode::Managed);
        let (Some(mut stored), planned_state) = (foreign.cloned(), target.planned_state.clone())
        else {
            return Ok(());
        };
        let resource_type = &node.decl.resource_type;
        let provider = self.instance(&resource_type.provider_key).await?;
        let plugin = self.plugin(&provider, &resource_type.source).await?;
        let asked = self.client_for(node, &plugin);

        // A plan holds no identities, and some providers give one only when they read.
        let read = async {
            asked
                .refresh(
                    &asked
                        .stored_as(&stored, &node.decl, &self.context.graph.spelling)
                        .await?,
                )
                .await
        };
        let (object, _) = read
            .await
            .map_err(|problem| self.provider_failed(problem))?;
        let attributes = Attributes::from_data(&planned_state.prior, &node.typed.kind);
        let record = &mut stored.value;
        record.attributes = attributes.map_err(|error| self.unrecordable(&error))?;
        record.schema_version = node.typed.schema.version;
        record.config_hash.clear();
        record.extras.private = PrivateData::new(planned_state.private.to_vec());
        record.extras.provider_config = provider.summary.clone();
        record.extras.configured = None;
        (
            record.extras.identity,
            record.extras.identity_schema_version,
        ) = kept_identity(object.identity.as_ref()).unzip();
        let origin = record.origin_mut();
        origin.type_name = resource_type.type_name.clone();
        origin.provider = resource_type.source.clone();
        origin.provider_key = resource_type.provider_key.clone();
        origin.provider_version = self.context.graph.version(&resource_type.source).into();
        self.work.target.record = Some(stored);
        // The step acquires its own guard.
        self.applying = None;
        Ok(())
    }
}
