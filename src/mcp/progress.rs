//! Tells a client how far a long call has come, so that it keeps waiting.

use pravo_engine::{Address, Event};
use rmcp::RoleServer;
use rmcp::model::ProgressNotificationParam;
use rmcp::service::RequestContext;
use std::collections::BTreeSet;
use std::convert::Infallible;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// The time between two notifications.
const INTERVAL: Duration = Duration::from_secs(2);

/// The progress of one call. Clones share it.
#[derive(Clone, Default)]
pub(crate) struct Progress(Arc<Mutex<Status>>);

#[derive(Default)]
struct Status {
    running: BTreeSet<Address>,
    /// The finished and all resources of an apply.
    counts: Option<(usize, usize)>,
}

impl Progress {
    pub(crate) fn follow(&self, event: &Event) {
        let mut status = self.status();
        match event {
            Event::Started { addr, .. } => {
                status.running.insert(addr.clone());
            }
            Event::Completed { addr, .. } | Event::Failed { addr, .. } => {
                status.running.remove(addr);
            }
            Event::Advanced { done, total } => status.counts = Some((*done, *total)),
            _ => {}
        }
    }

    /// Sends notifications while the client waits, if it has asked for them. Their number has to
    /// grow even during one long create, so it counts seconds.
    pub(crate) async fn report(&self, request: &RequestContext<RoleServer>) -> Infallible {
        let mut elapsed = Duration::ZERO;
        loop {
            tokio::time::sleep(INTERVAL).await;
            elapsed += INTERVAL;

            if let Some(token) = request.meta.get_progress_token()
                && !request.ct.is_cancelled()
            {
                let mut notification = ProgressNotificationParam::new(token, elapsed.as_secs_f64());
                notification.message = Some(self.message());
                // A client that has left does not keep the work from ending well.
                request.peer.notify_progress(notification).await.ok();
            }
        }
    }

    fn message(&self) -> String {
        let status = self.status();
        let doing = match (status.running.first(), status.running.len()) {
            (None, _) => "working".to_owned(),
            (Some(only), 1) => format!("working on {only}"),
            (Some(first), count) => format!("working on {first} and {} more", count - 1),
        };
        match status.counts {
            Some((done, total)) => format!("{done} of {total} done; {doing}"),
            None => doing,
        }
    }

    fn status(&self) -> MutexGuard<'_, Status> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
