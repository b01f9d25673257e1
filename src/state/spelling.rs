//! Writes addresses and provider keys into messages, as the language of a root spells them.
//!
//! `Display` for an [`Address`] gives the key of its record. Whoever puts an address into a message
//! asks a [`Spelling`] instead, because nothing corrects a finished message.

use crate::diagnostic::shell_word;
use crate::terraform::InstanceName;
use crate::{Address, Commands, Mode, Step, Syntax, Term};
use std::collections::{BTreeMap, BTreeSet};

/// Spells addresses whose modes and types are not at hand, and the commands that take them.
#[derive(Clone, Debug, Default)]
pub struct Spelling {
    /// The language of the root.
    pub syntax: Syntax,
    /// The types that the root uses. They tell the key of a module from a type.
    pub types: BTreeSet<String>,
    /// The name that the root gives each provider instance, by its key in records.
    pub providers: BTreeMap<String, String>,
    /// The flags for the commands that messages suggest.
    pub commands: Commands,
}

impl Spelling {
    /// Returns the spelling of a Terraform folder that uses these types.
    pub fn of_folder(types: BTreeSet<String>) -> Self {
        Self {
            syntax: Syntax::Terraform,
            types,
            ..Self::default()
        }
    }

    /// Spells an address.
    pub fn of(&self, address: &Address) -> String {
        let name = self.instance(address);
        name.map_or_else(|| address.to_string(), |it| it.to_string())
    }

    /// Spells some addresses.
    pub fn all<'a>(&self, addresses: impl IntoIterator<Item = &'a Address>) -> Vec<String> {
        addresses.into_iter().map(|it| self.of(it)).collect()
    }

    /// Lists the first `most` addresses, and says how many more there are.
    pub fn few<'a>(&self, addresses: impl IntoIterator<Item = &'a Address>, most: usize) -> String {
        let mut addresses = addresses.into_iter();
        let named = self.all(addresses.by_ref().take(most)).join(", ");
        match addresses.count() {
            0 => named,
            more => format!("{named} and {more} more"),
        }
    }

    /// Names a part of a resource's declaration, at the start of a message.
    pub fn part_of(&self, address: &Address, term: Term) -> String {
        let word = self.syntax.word(term);
        match self.syntax {
            Syntax::Cue => format!("{address}.{word}"),
            Syntax::Terraform => format!("{}: {word}", self.of(address)),
        }
    }

    /// Spells the key of a provider instance.
    pub fn provider<'a>(&'a self, key: &'a str) -> &'a str {
        self.providers.get(key).map_or(key, String::as_str)
    }

    /// Spells an address as the argument of a command, quoted for a shell.
    pub fn argument(&self, address: &Address) -> String {
        shell_word(&self.of(address))
    }

    /// Returns the parts of an address in a Terraform folder, unless they are in doubt.
    pub fn instance(&self, address: &Address) -> Option<InstanceName> {
        if self.syntax == Syntax::Cue {
            return None;
        }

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

        let of_known_type = readings.iter().find(|it| self.types.contains(&it.kind));
        match (of_known_type, &readings[..]) {
            (Some(name), _) => Some(name.clone()),
            (None, [only]) if only.kind != "ephemeral" => Some(only.clone()),
            _ => None,
        }
    }
}
