//! Spells the addresses of events in the language of the root.

use pravo_state::terraform::InstanceName;
use pravo_state::{Address, Mode, Step};
use std::collections::BTreeSet;

/// The language in which addresses are shown.
#[derive(Debug)]
pub enum Spelling {
    /// Addresses are paths of CUE.
    Cue,
    /// A folder, with the types that it declares.
    Terraform(BTreeSet<String>),
}

impl Spelling {
    /// Spells an address whose mode and type are not at hand.
    pub fn of(&self, address: &Address) -> String {
        let Self::Terraform(types) = self else {
            return address.to_string();
        };

        // The type comes before the name and its key, if there is one.
        let steps = address.steps();
        let mut readings = Vec::new();
        for mode in [Mode::Data, Mode::Managed] {
            for step in &steps[steps.len().saturating_sub(3)..] {
                if let Step::Field(kind) = step {
                    readings.extend(InstanceName::parse(address, mode, kind));
                }
            }
        }

        match (
            readings.iter().find(|it| types.contains(&it.kind)),
            &readings[..],
        ) {
            (Some(name), _) => name.to_string(),
            (None, [only]) if only.kind != "ephemeral" => only.to_string(),
            _ => address.to_string(),
        }
    }
}
