//! Follows one resource back through the log, across its moves.

use super::{Activity, LoggedChange, Transaction};
use pravo_model::{Action, Address};
use std::collections::HashMap;

impl Activity {
    /// Returns the writes of a resource, newest first, also those under its earlier addresses.
    pub fn history<'a>(
        &'a self,
        mut address: &'a Address,
    ) -> Vec<(&'a Transaction, LoggedChange<'a>)> {
        let mut history = Vec::new();
        for transaction in &self.transactions {
            let changes = history_within(transaction, &mut address).into_iter();
            history.extend(changes.map(|change| (transaction, change)));
        }
        history
    }
}

/// Returns the writes of a resource in one transaction, newest first, and sets `address` to the one
/// that it had before.
fn history_within<'a>(
    transaction: &'a Transaction,
    address: &mut &'a Address,
) -> Vec<LoggedChange<'a>> {
    // The changes of each address that are not passed yet. A swap comes back to an address.
    let mut left = HashMap::<&Address, Vec<_>>::new();
    let mut take_last = |address: &'a Address| {
        let all = || transaction.changes_to(address).collect();
        left.entry(address).or_insert_with(all).pop()
    };

    let mut history = Vec::new();
    while let Some(change) = take_last(address) {
        if !change.is_unchanged {
            history.push(change);
        }

        // Whatever follows the other half of a move belongs to the next resource at that address.
        if let Some(former) = change.moved_from {
            *address = former;
            while take_last(former).is_some_and(|it| it.action != Action::MoveFrom.as_str()) {}
        }
    }
    history
}
