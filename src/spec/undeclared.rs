//! Applies `moved` and `removed` blocks to the records that a root no longer declares.

use pravo_model::terraform::InstanceName;
use pravo_model::{Address, Mode, Position, Syntax};
use pravo_terraform::{Fate, Moves};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The rules of all Terraform modules that a root calls. A folder is one call at the empty address.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Undeclared {
    /// Each call, by its address and by those in its `$from`.
    calls: BTreeMap<Address, Call>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Call {
    address: Address,
    moves: Arc<Moves>,
}

impl Undeclared {
    /// Adds the rules of a call, which also hold at its former addresses.
    pub(crate) fn add_call(&mut self, address: Address, former: Vec<Address>, moves: Arc<Moves>) {
        let call = Call { address, moves };
        for former in former {
            self.calls.entry(former).or_insert_with(|| call.clone());
        }
        self.calls.insert(call.address.clone(), call);
    }

    /// Returns true if there is no rule for any record.
    pub fn is_empty(&self) -> bool {
        self.calls.is_empty()
    }

    /// Returns the future of a resource that is recorded under an address, if a rule covers it.
    pub fn fate(&self, address: &Address, type_name: &str) -> Option<Fate> {
        self.around(address).find_map(|(call, inner)| {
            let name = InstanceName::parse(&inner, Mode::Managed, type_name)?;
            let fate = call.moves.fate(&name);
            Some(Fate {
                address: call.address.join(&fate.address),
                ..fate
            })
        })
    }

    /// Returns the `action_trigger` that destroying the resource at an address would fire.
    pub fn destroy_trigger(&self, address: &Address, type_name: &str) -> Option<Position> {
        self.around(address).find_map(|(call, inner)| {
            let name = InstanceName::parse(&inner, Mode::Managed, type_name)?;
            call.moves.destroy_trigger(&name).cloned()
        })
    }

    /// Says why a recorded resource is not declared, unless its block is simply gone.
    /// `has_resources` returns true for an address below which any is declared.
    pub fn reason(
        &self,
        address: &Address,
        type_name: &str,
        has_resources: &dyn Fn(&Address) -> bool,
    ) -> Option<String> {
        self.around(address).find_map(|(call, inner)| {
            let name = InstanceName::parse(&inner, Mode::Managed, type_name)?;
            let in_call = |module: &Address| has_resources(&call.address.join(module));
            call.moves.why_undeclared(&name, &in_call)
        })
    }

    /// Returns true if an address names a declared block that has no instances. A wrong key of a
    /// block with instances does not count. `has_nodes` says if any node is at or below a path.
    pub fn is_empty_block(&self, address: &Address, has_nodes: &dyn Fn(&Address) -> bool) -> bool {
        self.around(address).any(|(call, inner)| {
            let steps = inner.steps();
            let has_nodes_in =
                |end| has_nodes(&call.address.join(&Address::from_steps(&steps[..end])));
            let is_wrong = |key: &usize| has_nodes_in(*key) && !has_nodes_in(key + 1);
            let keys = call.moves.keys_in(&steps);
            keys.is_some_and(|keys| !keys.iter().any(is_wrong))
        })
    }

    /// Returns the `provider_meta` of the block that an address belongs to, as JSON.
    pub fn provider_meta(&self, address: &Address, mode: Mode, type_name: &str) -> Option<&str> {
        self.around(address)
            .find_map(|(call, inner)| call.moves.provider_meta(&inner, mode, type_name))
    }

    /// Returns true if a block may have commands for the destruction of an address.
    pub fn may_have_commands(&self, address: &Address) -> bool {
        self.around(address).next().is_some()
    }

    /// Returns the language that declares an address, or would have to.
    pub fn syntax_at(&self, address: &Address) -> Syntax {
        match self.around(address).next() {
            Some(_) => Syntax::Terraform,
            None => Syntax::Cue,
        }
    }

    /// Returns the calls that an address is in, each with the rest of the address.
    fn around(&self, address: &Address) -> impl Iterator<Item = (&Call, Address)> {
        let steps = if self.is_empty() {
            Vec::new()
        } else {
            address.steps()
        };
        (0..steps.len()).filter_map(move |length| {
            let (outer, inner) = steps.split_at(length);
            let call = self.calls.get(&Address::from_steps(outer))?;
            Some((call, Address::from_steps(inner)))
        })
    }
}
