//! Prepares a step that makes or changes an object, before it has a permit.

use super::{Part, Run, Stopped};
use crate::evaluator::DesireWithInstance;
use crate::evaluator::desk::{Desired, ProviderNow};
use crate::lock::WithdrawCreate;
use crate::node::ahead::{self, Checked};
use crate::plugin::Plugin;
use pravo_state::Data;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::oneshot;

/// How long a create that is noted ahead may wait for its permit. After that the note is withdrawn,
/// so that a kill does not leave it in doubt.
const SOON: Duration = Duration::from_millis(250);

/// The work that is done when the permit comes. Its errors are kept for the turn of the node.
#[derive(Default)]
pub(super) struct Prepared {
    /// The configuration and its hash.
    pub(super) config: Option<Result<(Data, String), Stopped>>,
    /// The provider instance, if its configuration is known.
    pub(super) instance: Option<ProviderNow>,
    /// The plugin of that instance, which has checked the configuration.
    pub(super) checked: Option<(Arc<dyn Plugin>, Checked)>,
    /// The journal names the create.
    pub(super) is_noted: bool,
}

impl Run<'_> {
    /// Waits for a permit, and meanwhile does what needs none.
    pub(super) async fn prepare(&mut self, place: Option<usize>) -> Result<Prepared, Stopped> {
        let is_ahead = self.work.subject.is_evaluated_ahead(&self.world.estate);
        let mut prepared = Prepared::default();
        if let Some(place) = place.filter(|_| is_ahead && self.work.part == Part::Make) {
            let asked = self.work.desired.take();
            let (noted, evaluated) =
                tokio::join!(self.note_ahead(), self.evaluate_ahead(place, asked));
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

    /// Gets the configuration from the evaluator, and has it checked.
    async fn evaluate_ahead(
        &self,
        place: usize,
        asked: Option<oneshot::Receiver<Desired>>,
    ) -> Prepared {
        let desired = match asked {
            Some(answer) => answer.await.ok(),
            None => self.world.evaluate(DesireWithInstance(place)).await.ok(),
        };
        // Without an answer the node asks again in its turn, if that comes.
        let Some(Desired { config, instance }) = desired else {
            return Prepared::default();
        };
        let node = &self.world.estate.nodes[place];
        let config = self.hashed(node, config).and_then(|c| self.known(c));
        let mut checked = None;
        if let (Ok((config, _)), Some(instance)) = (&config, &instance) {
            let offered = &node.decl.offered;
            let provider = self.world.provider(instance, &offered.source);
            checked = ahead::check(self.world, &provider, (&offered.kind, config)).await;
        }
        Prepared {
            config: Some(config),
            instance,
            checked,
            is_noted: false,
        }
    }
}
