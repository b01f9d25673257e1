//! `pravo state locks` and `pravo state unlock`: who holds what, and releasing it by hand.

use super::{address, warn};
use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::state::Lock;
use pravo_render::text::{one_line, pretty_json};

/// Lists the locks and reservations.
pub(super) fn list(context: &Context) -> Result<Code, Failure> {
    let state = context.project.state()?;
    let locks = state.locks()?;
    let of_file = state.tfstate_lock()?.map(|lock| {
        let holders = one_line(&lock.holders.join(", "));
        format!(
            "Terraform's state file locked by {holders}, with the ID {}\n",
            one_line(&lock.id)
        )
    });
    warn(context, &locks);

    let text = if context.global.json {
        pretty_json(&Vec::from_iter(locks.found.iter().map(Lock::to_json)))
    } else if locks.found.is_empty() && locks.unreadable.is_empty() && of_file.is_none() {
        "No locks or reservations held.\n".to_owned()
    } else {
        locks
            .found
            .iter()
            .map(|lock| line(context, lock))
            .chain(of_file)
            .collect()
    };
    context.ui.result(&text);
    Ok(Code::Done)
}

fn line(context: &Context, lock: &Lock) -> String {
    let holder = lock.holder();
    let who = one_line(holder.name());
    let command = one_line(holder.command);

    let how = match lock.expires() {
        _ if lock.is_lost() => "locked by a command that ended with a power cut".to_owned(),
        Some(end) if lock.is_reservation() => format!("reserved by {who} until {end}: {command}"),
        _ => format!(
            "locked by {who} (pid {} on {}) since {}: {command}",
            holder.pid,
            one_line(holder.host),
            lock.since()
        ),
    };
    let remark = if lock.is_stale() {
        " [stale]"
    } else if lock.is_clock_ahead() {
        " [clock ahead]"
    } else {
        ""
    };
    format!("{} {how}{remark}\n", context.spell(lock.address()))
}

/// Releases one lock, or every stale one.
pub(super) fn unlock(
    context: &Context,
    text: Option<&str>,
    stale: bool,
    force: bool,
) -> Result<Code, Failure> {
    let address = text.filter(|_| !stale).map(address).transpose()?;
    let released = context
        .project
        .edit_state()
        .unlock(address.as_ref(), force)?;
    let names: Vec<&str> = released.iter().map(|r| r.address.as_str()).collect();
    let document = serde_json::json!({"released": names});
    if released.is_empty() {
        let text = "No stale locks or expired reservations.\n";
        context.report(text, &document);
        return Ok(Code::Done);
    }
    let lines = released.iter().map(|released| match &released.lock {
        Some(lock) => format!("Released {}", line(context, lock)),
        None => format!(
            "Released {}, whose lock could not be read\n",
            context.spell(&released.address)
        ),
    });
    context.report(&lines.collect::<String>(), &document);
    Ok(Code::Done)
}
