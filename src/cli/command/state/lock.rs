//! `pravo state locks` and `pravo state unlock`: who holds what, and releasing it by hand.

use super::{address, warn};
use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_state::{Action, Liveness, Lock, LockKind, Standing, Status, Touched, Transaction, json};
use pravo_state::{Address, TransactionId, TransactionKind};
use pravo_store::{Locker, Released, Unlocked};

/// Lists the locks and reservations.
pub(super) fn list(context: &Context) -> Result<Code, Failure> {
    let state = context.read_state()?;
    let listing = context.wait(state.list_locks())?;
    warn(context, &listing);
    let is_whole = listing.unreadable.is_empty();
    let locks = listing.found;
    if context.global.json {
        let values: Result<Vec<serde_json::Value>, _> = locks
            .iter()
            .map(|lock| serde_json::from_str(&lock.to_text()))
            .collect();
        let values = values.map_err(|error| format!("a lock: {error}"))?;
        context.screen.result(&json::pretty(&values));
        return Ok(Code::Done);
    }
    if locks.is_empty() && is_whole {
        context.screen.result("No locks or reservations held.\n");
        return Ok(Code::Done);
    }
    let locker = context.locker(state);
    let lines = locks.iter().map(|lock| line(lock, locker.standing(lock)));
    context.screen.result(&lines.collect::<String>());
    Ok(Code::Done)
}

fn line(lock: &Lock, standing: Standing) -> String {
    let standing = match standing {
        Standing::Live => "",
        Standing::Stale => " [stale]",
        Standing::ClockAhead => " [clock ahead]",
    };
    let Lock { addr, since, .. } = lock;
    let holder = lock.holder.escaped();
    if lock.is_lost() {
        return format!("{addr} locked by a command that ended with a power cut{standing}\n");
    }
    let (who, command) = (holder.who(), &holder.command);
    match (lock.kind, lock.expires) {
        (LockKind::Reservation, Some(expires)) => {
            format!("{addr} reserved by {who} until {expires}: {command}{standing}\n")
        }
        _ => {
            let (pid, host) = (holder.pid, holder.host.name());
            format!(
                "{addr} locked by {who} (pid {pid} on {host}) since {since}: {command}{standing}\n"
            )
        }
    }
}

/// Releases one lock, or every stale one.
pub(super) fn unlock(
    context: &Context,
    text: Option<&str>,
    stale: bool,
    force: bool,
) -> Result<Code, Failure> {
    let locker = context.writing_locker()?;
    let released = match text {
        Some(text) if !stale => vec![one(context, &locker, &address(text)?, force)?],
        _ => context.wait(locker.unlock_stale())?,
    };
    let names: Vec<&str> = released.iter().map(|r| r.addr.as_str()).collect();
    let document = serde_json::json!({"released": names});
    if released.is_empty() {
        let text = "No stale locks or expired reservations.\n";
        context.report(text, &document);
        return Ok(Code::Done);
    }
    let cut_off = released.iter().filter(|one| one.is_create_in_doubt);
    for lock in cut_off.filter_map(|one| one.lock.as_ref()) {
        let warning = lock.cut_off_create();
        context.screen.warn(&format!(
            "{warning}, and import or delete it: plans will not warn of it again"
        ));
    }
    record(context, &locker, &released)?;
    let lines = released.iter().map(|released| match &released.lock {
        Some(lock) => format!("Released {}", line(lock, Standing::Live)),
        None => format!("Released {}, whose lock could not be read\n", released.addr),
    });
    context.report(&lines.collect::<String>(), &document);
    Ok(Code::Done)
}

fn one(
    context: &Context,
    locker: &Locker,
    address: &Address,
    force: bool,
) -> Result<Released, Failure> {
    match context.wait(locker.unlock(address, force))? {
        Unlocked::Released(released) => Ok(released),
        Unlocked::Free => Err(Failure::new(format!("{address} is not locked"))),
        Unlocked::Live(lock) => {
            let advice = match locker.liveness(&lock.holder) {
                Liveness::Alive => {
                    "that command still runs: stop it, or release its lock with -force"
                }
                _ => {
                    "it is not known whether that command still runs: if it does not, release its \
                     lock with -force"
                }
            };
            Err(Failure {
                code: Code::Locked,
                ..Failure::new(format!("{}; {advice}", lock.refusal()))
            })
        }
    }
}

fn record(context: &Context, locker: &Locker, released: &[Released]) -> Result<(), Failure> {
    let outside = context.outside();
    let id = TransactionId::make(outside.as_ref());
    let now = outside.now();
    let mut edit = Transaction::new(id, TransactionKind::Edit, locker.holder().clone(), now);
    edit.changes = released
        .iter()
        .map(|released| Touched {
            unknown: released.is_create_in_doubt,
            ..Touched::new(released.addr.clone(), Action::Unlock, 0, 0)
        })
        .collect();
    let summary = match released.len() {
        1 => "1 lock released".to_owned(),
        n => format!("{n} locks released"),
    };
    edit.finish(Status::Applied, summary, now);
    context.wait(locker.state().log(&edit))
}
