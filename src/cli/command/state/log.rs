//! `pravo state log`: the transactions, newest first.

use super::warn;
use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::Address;
use pravo_engine::state::{LoggedChange, Transaction, TransactionStatus};
use pravo_render::Spelling;
use pravo_render::text::{one_line, pretty_json};

/// Runs the command.
pub(super) fn run(
    context: &Context,
    address: Option<&str>,
    limit: Option<usize>,
) -> Result<Code, Failure> {
    let wanted = Wanted {
        below: address.map(super::address).transpose()?,
        all: context.global.json || context.global.verbose > 0,
    };
    let state = context.project.state()?;
    let limit = limit.unwrap_or(usize::MAX);
    let log = state.log(limit, |it| wanted.touched(it) && wanted.takes(it))?;
    warn(context, &log);

    let (shown, silent): (Vec<_>, Vec<_>) = log
        .found
        .iter()
        .filter(|t| wanted.touched(t))
        .partition(|t| wanted.takes(t));
    let chosen = &shown[..shown.len().min(limit)];
    if context.global.json {
        let values = Vec::from_iter(chosen.iter().map(|it| it.to_json()));
        context.ui.result(&pretty_json(&values));
        return Ok(Code::Done);
    }

    let mut out = String::new();
    for transaction in chosen {
        push(&mut out, transaction, &wanted, context.spelling());
    }
    context.ui.result(&out);
    if let Some(path) = &wanted.below
        && limit > 0
        && shown.is_empty()
        && silent.is_empty()
    {
        let path = context.spelling().path(path.as_str());
        context.ui.note(&format!("No transaction names {path}."));
    }
    if !silent.is_empty() && limit > shown.len() {
        context.ui.note(&match silent.len() {
            1 => "1 transaction that changed nothing is left out; -v shows it.".to_owned(),
            n => format!("{n} transactions that changed nothing are left out; -v shows them."),
        });
    }
    Ok(Code::Done)
}

/// Selects the entries of the log to show.
struct Wanted {
    /// Only changes at this address and below it.
    below: Option<Address>,
    /// True to include refreshes that found no drift.
    all: bool,
}

impl Wanted {
    fn is_named(&self, change: &LoggedChange<'_>) -> bool {
        self.below
            .as_ref()
            .is_none_or(|path| change.address.is_in(path.as_str()))
    }

    fn shows(&self, change: &LoggedChange<'_>) -> bool {
        self.is_named(change) && (self.all || !change.is_unchanged)
    }

    /// Returns true if a transaction touched the requested address.
    fn touched(&self, transaction: &Transaction) -> bool {
        self.below.is_none() || transaction.changes().any(|it| self.is_named(&it))
    }

    /// Returns true if a transaction is worth showing: it failed, is running, changed something, or
    /// did nothing at all.
    fn takes(&self, transaction: &Transaction) -> bool {
        let is_done = matches!(
            transaction.status(),
            TransactionStatus::Applied | TransactionStatus::Planned
        );
        let mut changes = transaction.changes();
        !is_done || changes.len() == 0 || changes.any(|it| self.shows(&it))
    }
}

fn push(out: &mut String, transaction: &Transaction, wanted: &Wanted, spelling: &Spelling) {
    let caller = transaction.caller();
    let mut who = format!("{}@{}", caller.user, caller.host);
    if let Some(actor) = caller.actor {
        who += &format!(" as {actor}");
    }
    *out += &format!(
        "{}  {}  {}  {}  {}  {}\n",
        transaction.started(),
        transaction.id(),
        transaction.kind(),
        transaction.status().as_str(),
        one_line(&who),
        one_line(caller.command)
    );

    let mut add_line = |label: &str, text: &str| *out += &format!("  {label}{text}\n");
    if !transaction.summary().is_empty() {
        add_line("", &one_line(transaction.summary()));
    }
    if let Some(reason) = caller.reason {
        add_line("reason: ", &one_line(reason));
    }
    if let Some(signer) = transaction.signer() {
        add_line("signed: ", &one_line(signer));
    }
    if let Some(commit) = caller.commit {
        add_line("commit: ", &commit.to_string());
    }

    let approvers = transaction.approved_by();
    if !approvers.is_empty() {
        add_line("approved: ", &one_line(&approvers.join(", ")));
    }
    for line in transaction.error().unwrap_or_default().lines() {
        add_line("error: ", line);
    }
    for change in transaction.changes().filter(|it| wanted.shows(it)) {
        add_line("", &one_line(&describe(&change, spelling)));
    }
    out.push('\n');
}

fn describe(change: &LoggedChange<'_>, spelling: &Spelling) -> String {
    let revisions = match (change.before_revision, change.after_revision) {
        (0, 0) => String::new(),
        _ if change.action == "move-from" => String::new(),
        (before, after) => format!(" r{before} -> r{after}"),
    };
    let doubt = match change.action {
        _ if !change.is_unknown => "",
        "unlock" => " (a create was cut off; look for an object nobody manages)",
        _ => " (result not known)",
    };
    format!(
        "{} {}{revisions}{doubt}",
        change.action,
        spelling.of(change.address)
    )
}
