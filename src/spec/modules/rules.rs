//! Holds the facts about calls that a planner needs beside their nodes.

use pravo_state::record::tfstate::InstanceName;
use pravo_state::{Address, Mode};
use pravo_terraform::{Fate, Moves};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The declarations that only a specification with Terraform modules has.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct CallRules {
    /// Each call's address and rules for records, by that address and by those in its `$from`.
    pub(crate) moves: BTreeMap<Address, (Address, Arc<Moves>)>,
    /// The nodes that [`Language::check`](crate::Language::check) reads, or `None` if it has
    /// nothing to do.
    pub checked: Option<Vec<Address>>,
    /// The sources of the providers of all modules, also of those whose calls are not decided yet.
    pub providers: BTreeSet<String>,
}

impl CallRules {
    /// Returns true if an address is in a call.
    pub fn contain(&self, address: &Address) -> bool {
        let steps = address.steps();
        (1..steps.len()).any(|length| {
            self.moves
                .contains_key(&Address::from_steps(&steps[..length]))
        })
    }

    /// Returns the future of a recorded resource, if its address is in a call.
    pub fn fate(&self, address: &Address, type_name: &str) -> Option<Fate> {
        let steps = address.steps();
        (1..steps.len()).find_map(|length| {
            let (outer, inner) = steps.split_at(length);
            let (call, moves) = self.moves.get(&Address::from_steps(outer))?;
            let name = InstanceName::parse(&Address::from_steps(inner), Mode::Managed, type_name)?;
            let fate = moves.fate(&name);
            Some(Fate {
                address: call.join(&fate.address),
                ..fate
            })
        })
    }
}
