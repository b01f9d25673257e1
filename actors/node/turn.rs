//! A node's turn in the plan wave: it asks for its configuration, goes to its provider if that
//! differs from its record, and works out what to tell the nodes below.

use super::plan::{self, Aim, PlanWork, Planned, Ticket};
use crate::estate::Estate;
use crate::estate::transients::Reader;
use crate::evaluator::desk::{Settled, Verdict};
use crate::evaluator::{CheckAnswer, Enter, Judge, Settle};
use crate::run::RunError;
use crate::world::World;
use pravo_plan::wave::Outcome;
use pravo_state::Data;
use std::sync::Arc;

/// What a node is started for in a plan.
pub(crate) enum Duty {
    /// Its turn has come; `reached` when something that it reads has changed.
    Turn { ticket: Box<Ticket>, reached: bool },
    /// Its record is read, or its end planned. No node waits for that.
    Aside(Box<PlanWork>),
}

/// What a node found out about itself.
pub(crate) enum Finding {
    /// Its provider was not needed.
    Judged(Verdict),
    /// Its provider was asked.
    Asked(Box<plan::Report>),
    /// It did not get that far.
    Failed(RunError),
}

/// What a node reports.
pub(crate) struct Report {
    pub(crate) finding: Finding,
    /// The message for the nodes below.
    pub(crate) outcome: Outcome,
}

impl Report {
    pub(crate) fn failed(error: RunError) -> Self {
        Self {
            finding: Finding::Failed(error),
            outcome: Outcome::Failed,
        }
    }
}

pub(crate) async fn run(world: &World, duty: Duty) -> Report {
    let (ticket, reached) = match duty {
        Duty::Turn { ticket, reached } => (*ticket, reached),
        Duty::Aside(work) => {
            let finding = Finding::Asked(Box::new(plan::run(world, *work).await));
            return Report {
                finding,
                outcome: Outcome::Same,
            };
        }
    };
    let place = ticket.place;
    let finding = match judge(world, place).await {
        Ok(Verdict::Reach(task)) => {
            let work = ticket.work(world, Aim::Declared(task));
            let finding = Finding::Asked(Box::new(plan::run(world, work).await));
            check_answer(world, place, finding).await
        }
        Ok(verdict) => Finding::Judged(verdict),
        Err(error) => Finding::Failed(error),
    };
    let settled = finding.settled();
    if let Some(outcome) = evident_outcome(&world.estate, place, &settled) {
        // The mailbox keeps its order, so the evaluator has the values before any reader asks.
        #[expect(
            clippy::disallowed_methods,
            reason = "each node has waited for an answer before, so they can't pile up"
        )]
        world.evaluator.do_send(Enter(place, settled));
        return Report { finding, outcome };
    }
    match world
        .evaluate(Settle {
            place,
            settled,
            reached,
        })
        .await
    {
        Ok(outcome) => Report { finding, outcome },
        Err(error) => Report::failed(error),
    }
}

/// Fails a node whose provider picked a value that its constraints do not allow.
async fn check_answer(world: &World, place: usize, mut finding: Finding) -> Finding {
    let object = match finding.settled() {
        Settled::Planned { object, .. } => Some(object),
        Settled::Same => None,
        Settled::Failed | Settled::Held => return finding,
    };
    let checked = world.evaluate(CheckAnswer(place, object)).await;
    if let Err(error) = checked.and_then(|checked| checked.map_err(RunError::from))
        && let Finding::Asked(report) = &mut finding
    {
        report.result = Err(error);
    }
    finding
}

/// The message for the nodes below, where no comparison with the record could change who is
/// reached: there are none, or each reads an attribute that is known only after an apply.
fn evident_outcome(estate: &Estate, place: usize, settled: &Settled) -> Option<Outcome> {
    let readers = estate.graph.downstream(place);
    if readers.is_empty() {
        return Some(Outcome::Same);
    }
    let Settled::Planned { object, .. } = settled else {
        return None;
    };
    let Data::Map(attributes) = &**object else {
        return None;
    };
    let unknown = attributes
        .iter()
        .filter(|(_, value)| !value.is_wholly_known());
    let unknown: Vec<String> = unknown.map(|(name, _)| name.to_owned()).collect();
    let is_reached = |reader: &usize| estate.reads(*reader, place, &unknown);
    readers
        .iter()
        .all(is_reached)
        .then_some(Outcome::Changed(unknown))
}

/// Asks for the verdict, after opening the ephemeral resources and calling the functions that it
/// needs.
async fn judge(world: &World, place: usize) -> Result<Verdict, RunError> {
    loop {
        match world.evaluate(Judge(place)).await? {
            Verdict::Needs => {
                let _permit = world.permits.acquire().await;
                world.run_errands(Reader::Node(place)).await?;
            }
            Verdict::Failed(errors) => return Err(errors.into()),
            verdict => return Ok(verdict),
        }
    }
}

impl Finding {
    /// The values that the node has for its readers.
    fn settled(&self) -> Settled {
        let (object, pending) = match self {
            Self::Failed(_) => return Settled::Failed,
            Self::Judged(Verdict::Held) => return Settled::Held,
            Self::Judged(Verdict::Answered { answer, .. }) => (Some(answer), false),
            Self::Judged(Verdict::Deferred { planned, .. }) => (Some(planned), true),
            Self::Judged(_) => (None, false),
            Self::Asked(report) => match &report.result {
                Err(_) => return Settled::Failed,
                Ok(Planned::Same { news, .. }) => (news.as_ref(), false),
                Ok(Planned::Entry(entry)) => (entry.after.as_ref(), entry.is_pending()),
            },
        };
        object.map_or(Settled::Same, |object| Settled::Planned {
            object: Arc::clone(object),
            pending,
        })
    }
}
