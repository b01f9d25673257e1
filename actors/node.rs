//! A node: one resource or data source that a wave reached.
//!
//! Started when it has heard from everything above it and one of the messages concerns it, or it
//! has a cause of its own. It asks the evaluator, its provider, its lock and the transaction, and
//! sends what became of it to the planner, which holds the mailboxes of the nodes below. Its end
//! without a report means that this node failed: what depends on it is blocked, the rest goes on.

pub(crate) mod apply;
pub(crate) mod ask;
pub(crate) mod convert;
pub(crate) mod plan;
mod record;
pub(crate) mod stored;
pub(crate) mod turn;

use crate::planner;
use crate::supervision::{EndGuard, Who};
use crate::world::World;
use actix::{
    Actor, ActorContext, ActorFutureExt, AsyncContext, Context, Handler, Message, WrapFuture,
};
use apply::ApplyWork;
use pravo_state::Address;
use std::rc::Rc;
use turn::Duty;

/// Everything that a node waits for is settled. The same message runs both waves.
#[derive(Clone, Copy, Debug, Message)]
#[rtype(result = "()")]
pub(crate) struct Reach;

/// What a node does when it is reached.
pub(crate) enum Work {
    Plan(Duty),
    Apply(Box<ApplyWork>),
}

pub(crate) struct Node {
    address: Address,
    world: Rc<World>,
    wave: u64,
    work: Option<Work>,
    guard: EndGuard,
}

impl Node {
    /// Starts the actor of a node that a wave reached.
    pub(crate) fn reach(address: Address, world: &Rc<World>, wave: u64, work: Work) {
        let node = Self {
            guard: world.guard(Who::Node(address.clone(), wave)),
            address,
            world: Rc::clone(world),
            wave,
            work: Some(work),
        };
        if node.start().try_send(Reach).is_err() {
            tracing::error!("a node that was just started takes no message");
        }
    }

    /// Tells the planner, and ends.
    fn report<M>(&mut self, report: M, ctx: &mut Context<Self>)
    where
        M: Message<Result = ()> + Send + 'static,
        planner::Planner: Handler<M>,
    {
        #[expect(
            clippy::disallowed_methods,
            reason = "the planner limits how many nodes can report"
        )]
        self.world.planner.do_send(report);
        self.guard.dismiss();
        ctx.stop();
    }
}

impl Actor for Node {
    type Context = Context<Self>;
}

impl Handler<Reach> for Node {
    type Result = ();

    fn handle(&mut self, _: Reach, ctx: &mut Self::Context) {
        let Some(work) = self.work.take() else {
            return;
        };
        let (world, address) = (Rc::clone(&self.world), self.address.clone());
        match work {
            Work::Plan(work) => {
                let done = Box::pin(async move { turn::run(&world, work).await }).into_actor(self);
                ctx.spawn(done.map(|report, node, ctx| {
                    let wave = node.wave;
                    node.report(planner::Reached { wave, report }, ctx);
                }));
            }
            Work::Apply(work) => {
                let done = Box::pin(async move { apply::run(&world, &address, *work).await });
                ctx.spawn(done.into_actor(self).map(|report, node, ctx| {
                    let wave = node.wave;
                    node.report(planner::Applied { wave, report }, ctx);
                }));
            }
        }
    }
}
