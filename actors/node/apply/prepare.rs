//! Prepares a step that makes or changes an object, before it has a permit.

use super::{Part, Run, Stopped};
use crate::estate::Declared;
use crate::evaluator::desk::ProviderNow;
use crate::lock::WithdrawCreate;
use crate::node::ahead::{self, Checked};
use crate::plugin::Plugin;
use pravo_plan::Action;
use pravo_state::Data;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

/// How long a create that is noted ahead may wait for its permit. After that the note is withdrawn,
/// so that a kill does not leave it in doubt.
const SOON: Duration = Duration::from_millis(250);

/// The work that is done when the permit comes. Its errors are kept for the turn of the node.
#[derive(Default)]
pub(super) struct Prepared {
    /// The configuration and its hash.
    pub(super) config: Option<Result<(Data, String), Stopped>>,
    /// The instance and its plugin, which has checked the configuration.
    pub(super) checked: Option<(ProviderNow, Arc<dyn Plugin>, Checked)>,
    /// The journal names the create.
    pub(super) is_noted: bool,
}

impl Run<'_> {
    /// Waits for a permit, and meanwhile does what needs none.
    pub(super) async fn prepare(&mut self, node: Option<&Declared>) -> Result<Prepared, Stopped> {
        let action = self.work.subject.change.action;
        let makes = matches!(action, Action::Create | Action::Update | Action::Replace);
        let needs_no_call = self.world.estate.transients.list.is_empty();
        let mut prepared = Prepared::default();
        if let Some(node) = node.filter(|_| makes && self.work.part == Part::Make && needs_no_call)
        {
            let (noted, evaluated) = tokio::join!(self.note_ahead(), self.evaluate_ahead(node));
            prepared = Prepared {
                is_noted: noted?,
                ..evaluated
            };
        }
        let mut permit = pin!(self.world.permits.acquire());
        if prepared.is_noted {
            if let Ok(permit) = tokio::time::timeout(SOON, &mut permit).await {
                self.permit = permit.ok();
                return Ok(prepared);
            }
            prepared.is_noted = false;
            self.still_held(self.work.lock.send(WithdrawCreate).await)?;
        }
        self.permit = permit.await.ok();
        Ok(prepared)
    }

    /// Notes the create in the journal if creates end faster than the disk takes them one by one.
    /// Those that are started together then share a sync. Answers whether it did.
    async fn note_ahead(&self) -> Result<bool, Stopped> {
        let is_busy = self.world.state.objects().writes_at_once() > 0;
        if !(self.work.has_journal && is_busy && self.needs_note()) {
            return Ok(false);
        }
        self.note_create().await.map(|()| true)
    }

    async fn evaluate_ahead(&self, node: &Declared) -> Prepared {
        let config = self.desired(node).await;
        let checked = match &config {
            Ok((config, _)) => self.check_ahead(node, config).await,
            Err(_) => None,
        };
        Prepared {
            config: Some(config),
            checked,
            is_noted: false,
        }
    }

    async fn check_ahead(
        &self,
        node: &Declared,
        config: &Data,
    ) -> Option<(ProviderNow, Arc<dyn Plugin>, Checked)> {
        let offered = &node.decl.offered;
        let instance = self.instance(&offered.provider_key).await.ok()?;
        let provider = self.world.provider(&instance, &offered.source);
        let (plugin, checked) =
            ahead::check(self.world, &provider, (&offered.kind, config)).await?;
        Some((instance, plugin, checked))
    }
}
