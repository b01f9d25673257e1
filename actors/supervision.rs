//! Detects the end of an actor.
//!
//! Nothing is restarted. An actor that ends, even by a panic, notifies the planner through its
//! [`EndGuard`], and the planner decides what that means (see the table in [`crate`]).

use actix::{Actor, Addr, Context, Handler, Message, Recipient};
use pravo_model::Address;

/// The mailbox capacity of an actor that all nodes ask. It is larger than the usual number of nodes
/// running, so that none has to wait.
pub(crate) const MAILBOX_CAPACITY: usize = 1024;

/// Sends a message that has no response, also into a full mailbox. The caller limits their number.
pub(crate) fn post<A, M>(actor: &Addr<A>, message: M)
where
    A: Actor<Context = Context<A>> + Handler<M>,
    M: Message<Result = ()> + Send + 'static,
{
    #[expect(clippy::disallowed_methods, reason = "the caller limits the messages")]
    actor.do_send(message);
}

/// The actor that ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ActorKind {
    Evaluator,
    /// A node, and the number of its actor.
    Node(Address, u64),
    /// A provider, by its source.
    Provider(String),
    Transaction,
}

/// An actor ended.
#[derive(Clone, Debug, Message)]
#[rtype(result = "()")]
pub(crate) struct ActorEnded {
    pub(crate) actor_kind: ActorKind,
    pub(crate) panicked: bool,
}

/// Reports the end of the actor that holds it.
pub(crate) struct EndGuard {
    actor_kind: ActorKind,
    /// The receiver of [`ActorEnded`]; `None` after [`EndGuard::dismiss`].
    reply_to: Option<Recipient<ActorEnded>>,
}

impl EndGuard {
    pub(crate) fn new(actor_kind: ActorKind, reply_to: Recipient<ActorEnded>) -> Self {
        let reply_to = Some(reply_to);
        Self {
            actor_kind,
            reply_to,
        }
    }

    /// Suppresses the notification, for an actor that has sent its report.
    pub(crate) fn dismiss(&mut self) {
        self.reply_to = None;
    }
}

impl Drop for EndGuard {
    fn drop(&mut self) {
        let Some(reply_to) = &self.reply_to else {
            return;
        };
        let ended = ActorEnded {
            actor_kind: self.actor_kind.clone(),
            panicked: std::thread::panicking(),
        };
        // This ignores the mailbox limit, because otherwise the planner could wait forever.
        reply_to.do_send(ended);
    }
}
