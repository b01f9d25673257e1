//! Releases locks by hand.

use crate::context::Context;
use crate::error::Error;
use crate::project::Project;
use pravo_state::{
    Action, Address, Liveness, Status, Touched, Transaction, TransactionId, TransactionKind,
};
use pravo_store::{Locker, Released, Unlocked};

/// Releases one lock, or without an address every stale one, and logs that.
///
/// # Errors
/// Returns [`Error::Locked`] if the lock is live, unless `force` is set.
pub fn unlock(
    project: &Project,
    address: Option<&Address>,
    force: bool,
) -> Result<Vec<Released>, Error> {
    let context = &Context::begin(project);
    let locker = context.writing_locker()?;
    let released = match address {
        Some(address) => vec![one(context, &locker, address, force)?],
        None => context.wait(locker.unlock_stale())?,
    };
    if released.is_empty() {
        return Ok(released);
    }
    let cut_off = released.iter().filter(|one| one.is_create_in_doubt);
    for lock in cut_off.filter_map(|one| one.lock.as_ref()) {
        let warning = lock.cut_off_create();
        context.warn(&format!(
            "{warning}, and import or delete it: plans will not warn of it again"
        ));
    }
    record(context, &locker, &released)?;
    Ok(released)
}

fn one(
    context: &Context,
    locker: &Locker,
    address: &Address,
    force: bool,
) -> Result<Released, Error> {
    match context.wait(locker.unlock(address, force))? {
        Unlocked::Released(released) => Ok(released),
        Unlocked::Free => Err(Error::failed(format!("{address} is not locked"))),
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
            Err(Error::locked(format!("{}; {advice}", lock.refusal())))
        }
    }
}

fn record(context: &Context, locker: &Locker, released: &[Released]) -> Result<(), Error> {
    let clock = context.clock();
    let id = TransactionId::make(clock.as_ref());
    let now = clock.now();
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
