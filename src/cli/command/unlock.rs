//! `pravo force-unlock`, and the error that gives it its ID.
//!
//! OpenTofu has one lock for a state, and pravo one for each record. So the ID stands for all locks
//! of one transaction, or for the lock that pravo holds on Terraform's file.

use crate::compat_mode::CompatMode;
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::question::Place;
use crate::report::Outcome;
use pravo_engine::Diagnostic;
use pravo_engine::state::Lock;
use pravo_render::text::{counted, one_line};
use serde_json::json;

pub(super) fn run(context: &Context, id: &str, is_confirmed: bool) -> Result<Code, Failure> {
    let state = context.project.state()?;
    let mut locks = state.locks()?.found;
    locks.retain(|lock| lock.id() == id || lock.address().as_str() == id);
    if locks.is_empty()
        && let Some(lock) = state.tfstate_lock()?.filter(|it| it.id == id)
    {
        confirm(context, is_confirmed, 1, &lock.holders.join(", "))?;
        context.project.edit_state().unlock_tfstate()?;
        let text = "Released Terraform's state file, which is up to date\n";
        context
            .reporter
            .outcome(Outcome::Unlocked, text, &json!({"released": [id]}));
        return Ok(Code::Done);
    }
    let Some(first) = locks.first() else {
        return Err(Failure::new(format!(
            "no lock of pravo has the ID {id}; {} lists those that are held, and a lock of \
             OpenTofu or Terraform needs that tool's force-unlock",
            context.project.quote_command("state locks")
        )));
    };

    confirm(context, is_confirmed, locks.len(), first.holder().name())?;

    let addresses = Vec::from_iter(locks.iter().map(Lock::address));
    for address in &addresses {
        context.project.edit_state().unlock(Some(address), true)?;
    }
    let text = String::from_iter(
        addresses
            .iter()
            .map(|it| format!("Released {}\n", context.spell(it))),
    );
    context
        .reporter
        .outcome(Outcome::Unlocked, &text, &json!({"released": addresses}));
    Ok(Code::Done)
}

fn confirm(
    context: &Context,
    is_confirmed: bool,
    locks: usize,
    holder: &str,
) -> Result<(), Failure> {
    if is_confirmed {
        return Ok(());
    }

    let question = format!(
        "This releases {}{} of {}, who may still be running.\nOnly 'yes' is accepted.\n\n  \
         Enter a value: ",
        counted(locks, "lock"),
        Place::of([&context.project])?,
        one_line(holder)
    );
    let answer = context.interrupts.question.ask(context.ui, &question);
    if answer.as_deref() != Some("yes") {
        return Err(Failure::new("cancelled; no lock was released"));
    }
    Ok(())
}

/// Under the name `tofu`, words the failure at a held lock as OpenTofu does, since rules for
/// retries look for that. Any other failure stays as it is.
pub(super) fn with_id(context: &Context, failure: Failure) -> Failure {
    if failure.code != Code::Locked || context.global.compat_mode != CompatMode::OpenTofu {
        return failure;
    }

    let locks = context.project.state().and_then(|state| state.locks());
    let locks = locks.map(|it| it.found).unwrap_or_default();

    let errors = failure.errors.iter().map(|cause| {
        let mut error = Diagnostic::error("Error acquiring the state lock");
        error.detail = format!("Error message: {}\n{}\n", cause.summary, cause.detail);

        let is_named = |lock: &&Lock| cause.address.as_ref() == Some(lock.address());
        if let Some(lock) = locks.iter().find(is_named) {
            error.detail += &format!("Lock Info:\n    ID:        {}\n", lock.id());
        }
        error
    });
    Failure {
        errors: errors.collect(),
        ..failure
    }
}
