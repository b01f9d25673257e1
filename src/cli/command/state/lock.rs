//! `pravo state locks` and `pravo state unlock`: who holds what, and releasing it by hand.

use super::{address, warn};
use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::state::Reader;
use pravo_engine::state::lock;
use pravo_state::{Lock, LockKind, Standing, json};

/// Lists the locks and reservations.
pub(super) fn list(context: &Context) -> Result<Code, Failure> {
    let state = Reader::open(&context.project)?;
    let listing = state.list_locks()?;
    warn(context, &listing);
    let is_whole = listing.unreadable.is_empty();
    let locks = listing.found;
    if context.global.json {
        let values: Result<Vec<serde_json::Value>, _> = locks
            .iter()
            .map(|lock| serde_json::from_str(&lock.to_text()))
            .collect();
        let values = values.map_err(|error| format!("a lock: {error}"))?;
        context.ui.result(&json::pretty(&values));
        return Ok(Code::Done);
    }
    if locks.is_empty() && is_whole {
        context.ui.result("No locks or reservations held.\n");
        return Ok(Code::Done);
    }
    let lines = locks.iter().map(|lock| line(lock, state.standing(lock)));
    context.ui.result(&lines.collect::<String>());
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
    let address = text.filter(|_| !stale).map(address).transpose()?;
    let released = lock::unlock(&context.project, address.as_ref(), force)?;
    let names: Vec<&str> = released.iter().map(|r| r.addr.as_str()).collect();
    let document = serde_json::json!({"released": names});
    if released.is_empty() {
        let text = "No stale locks or expired reservations.\n";
        context.report(text, &document);
        return Ok(Code::Done);
    }
    let lines = released.iter().map(|released| match &released.lock {
        Some(lock) => format!("Released {}", line(lock, Standing::Live)),
        None => format!("Released {}, whose lock could not be read\n", released.addr),
    });
    context.report(&lines.collect::<String>(), &document);
    Ok(Code::Done)
}
