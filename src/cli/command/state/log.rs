//! `pravo state log`: the transactions, newest first.

use super::warn;
use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::state::Reader;
use pravo_state::text::one_line;
use pravo_state::{Action, Status, Step, Touched, Transaction, json};

/// Runs the command.
pub(super) fn run(
    context: &Context,
    address: Option<&str>,
    limit: Option<usize>,
) -> Result<Code, Failure> {
    let wanted = Wanted {
        below: address.map(super::address).transpose()?.map(|a| a.steps()),
        all: context.global.json || context.global.verbose > 0,
    };
    let state = Reader::open(&context.project)?;
    let limit = limit.unwrap_or(usize::MAX);
    let log = read(context, &state, &wanted, limit)?;
    let (shown, silent): (Vec<_>, Vec<_>) =
        (log.iter().filter(|t| wanted.touched(t))).partition(|t| wanted.takes(t));
    let chosen = &shown[..shown.len().min(limit)];
    if context.global.json {
        let values: Result<Vec<serde_json::Value>, _> = chosen
            .iter()
            .map(|t| serde_json::from_str(&t.to_text()))
            .collect();
        let values = values.map_err(|error| format!("a transaction: {error}"))?;
        context.ui.result(&json::pretty(&values));
        return Ok(Code::Done);
    }
    let locks = state.survey_locks()?.read.found;
    let mut out = String::new();
    for transaction in chosen {
        let interrupted = state.is_interrupted(transaction, &locks);
        push(&mut out, transaction, interrupted, &wanted);
    }
    context.ui.result(&out);
    if let Some(address) = address
        && limit > 0
        && shown.is_empty()
        && silent.is_empty()
    {
        context.ui.note(&format!("No transaction names {address}."));
    }
    if !silent.is_empty() && limit > shown.len() {
        context.ui.note(&match silent.len() {
            1 => "1 transaction that changed nothing is left out; -v shows it.".to_owned(),
            n => format!("{n} transactions that changed nothing are left out; -v shows them."),
        });
    }
    Ok(Code::Done)
}

/// Reads the newest transactions, until `limit` of them are worth showing.
fn read(
    context: &Context,
    state: &Reader,
    wanted: &Wanted,
    limit: usize,
) -> Result<Vec<Transaction>, Failure> {
    let mut cursor = state.log_cursor();
    let mut log = Vec::new();
    let mut shown = 0;

    while shown < limit {
        // The batches double, so a rare address takes few rounds.
        let count = log.len().max(limit - shown);
        let batch = state.some_transactions(&state.next_transaction_ids(&mut cursor, count)?)?;
        warn(context, &batch);

        shown += batch
            .found
            .iter()
            .filter(|it| wanted.touched(it) && wanted.takes(it))
            .count();
        log.extend(batch.found);
        if cursor.older() == 0 {
            break;
        }
    }
    Ok(log)
}

/// Selects the entries of the log to show.
struct Wanted {
    /// Only changes at this address and below it.
    below: Option<Vec<Step>>,
    /// True to include refreshes that found no drift.
    all: bool,
}

impl Wanted {
    fn is_named(&self, touched: &Touched) -> bool {
        let named = |steps: &Vec<Step>| touched.addr.steps().starts_with(steps);
        self.below.as_ref().is_none_or(named)
    }

    fn shows(&self, touched: &Touched) -> bool {
        self.is_named(touched) && (self.all || !is_silent(touched))
    }

    /// Returns true if a transaction touched the requested address.
    fn touched(&self, transaction: &Transaction) -> bool {
        self.below.is_none()
            || transaction
                .changes
                .iter()
                .any(|touched| self.is_named(touched))
    }

    /// Returns true if a transaction is worth showing: it failed, is running, changed something, or
    /// did nothing at all.
    fn takes(&self, transaction: &Transaction) -> bool {
        let done = matches!(transaction.status, Status::Applied | Status::Planned);
        let changes = &transaction.changes;
        !done || changes.is_empty() || changes.iter().any(|touched| self.shows(touched))
    }
}

/// Returns true for a refresh that found no change.
fn is_silent(touched: &Touched) -> bool {
    matches!(touched.action, Action::Refresh | Action::Read)
        && touched.before_revision == touched.after_revision
        && !touched.unknown
}

fn push(out: &mut String, transaction: &Transaction, interrupted: bool, wanted: &Wanted) {
    let holder = transaction.holder.escaped();
    let status = match transaction.status {
        Status::Running if interrupted => "interrupted",
        status => status.as_str(),
    };
    let actor = holder
        .actor
        .as_ref()
        .map_or_else(String::new, |actor| format!(" as {actor}"));
    out.push_str(&format!(
        "{}  {}  {}  {status}  {}@{}{actor}  {}\n",
        transaction.started,
        transaction.id,
        transaction.kind.as_str(),
        holder.user,
        holder.host.name(),
        holder.command
    ));
    if !transaction.summary.is_empty() {
        out.push_str(&format!("  {}\n", one_line(&transaction.summary)));
    }
    if let Some(reason) = &holder.reason {
        out.push_str(&format!("  reason: {reason}\n"));
    }
    if let Some(signer) = &transaction.signer {
        out.push_str(&format!("  signed: {}\n", one_line(&signer.name)));
    }
    if let Some(commit) = &holder.commit {
        out.push_str(&format!("  commit: {commit}\n"));
    }
    if !transaction.approvals.is_empty() {
        let names: Vec<&str> = transaction
            .approvals
            .iter()
            .map(|approval| approval.name.as_str())
            .collect();
        out.push_str(&format!("  approved: {}\n", one_line(&names.join(", "))));
    }
    for line in transaction.error.iter().flat_map(|error| error.lines()) {
        out.push_str(&format!("  error: {line}\n"));
    }
    for touched in transaction.changes.iter().filter(|t| wanted.shows(t)) {
        out.push_str(&format!("  {}\n", change(touched)));
    }
    out.push('\n');
}

fn change(touched: &Touched) -> String {
    let Touched {
        addr,
        action,
        before_revision,
        after_revision,
        unknown,
    } = touched;
    let revisions = match (before_revision, after_revision) {
        (0, 0) => String::new(),
        _ if *action == pravo_state::Action::MoveFrom => String::new(),
        (before, after) => format!(" r{before} -> r{after}"),
    };
    let unknown = match action {
        _ if !unknown => "",
        Action::Unlock => " (a create was cut off; look for an object nobody manages)",
        _ => " (result not known)",
    };
    one_line(&format!("{action} {addr}{revisions}{unknown}"))
}
