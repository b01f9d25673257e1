//! Writes addresses and provider keys into messages, as the language of a root spells them.
//!
//! `Display` for an [`Address`] gives the key of its record. Whoever puts an address into a message
//! asks a [`Spelling`] instead, because nothing corrects a finished message.

use crate::address::pattern;
use crate::diagnostic::shell_word;
use crate::terraform::{END_OF_KEY, InstanceName, key_text};
use crate::{Address, CommandHints, Mode, Step, Syntax, Term};
use std::collections::{BTreeMap, BTreeSet};

/// Spells addresses whose modes and types are not at hand, and the commands that take them.
#[derive(Clone, Debug, Default)]
pub struct Spelling {
    /// The language of the root.
    pub syntax: Syntax,
    /// The types that the root uses, or the names of its providers, with which their types begin.
    /// They tell the key of a module from a type.
    pub types: BTreeSet<String>,
    /// The name that the root gives each provider instance, by its key in records.
    pub providers: BTreeMap<String, String>,
    /// The flags for the commands that messages suggest.
    pub command_hints: CommandHints,
}

impl Spelling {
    /// Returns true if a loop or a condition may decide that a resource exists. An address in CUE
    /// does not show that.
    pub fn may_be_instance(&self, address: &Address) -> bool {
        !self.syntax.has_blocks() || self.of(address).contains('[')
    }

    /// Returns the spelling of a Terraform folder that uses these types.
    pub fn of_folder(types: BTreeSet<String>) -> Self {
        Self {
            syntax: Syntax::Terraform,
            types,
            ..Self::default()
        }
    }

    /// Spells an address, or a group.
    pub fn of(&self, address: &Address) -> String {
        if address.is_group() {
            return self.path(address.as_str());
        }

        let name = self.instance(address);
        name.map_or_else(|| address.to_string(), |it| it.to_string())
    }

    /// Spells the start of some addresses, such as a module or a block, or a group.
    pub fn path(&self, path: &str) -> String {
        if self.syntax == Syntax::Cue {
            return path.to_owned();
        }
        self.in_terraform(path).0
    }

    /// Returns true if a path selects an address. In a Terraform folder it has to name a whole
    /// module, block or instance, and not just a type or the word `module`.
    pub fn selects(&self, path: &Address, address: &Address) -> bool {
        let is_in = address.is_in(path.as_str());
        if !is_in || path == address || self.syntax == Syntax::Cue {
            return is_in;
        }

        // The key of a module may look like a type, so the address has the last word.
        let (text, is_cut_short) = self.in_terraform(path.as_str());
        !(is_cut_short && self.of(address).starts_with(&format!("{text}.")))
    }

    /// Spells a path as Terraform does. Also returns true if it ends within the names of a block.
    fn in_terraform(&self, path: &str) -> (String, bool) {
        let steps = pattern(path);
        let mut parts = Vec::new();
        let mut rest = &steps[..];
        while let [first, Some(Step::Field(call)), after @ ..] = rest
            && is_word(first, "module")
        {
            let (key, below) = self.split_module_key(after);
            parts.push(format!("module.{call}{key}"));
            rest = below;
        }

        // A block has a type and a name. Before them may stand `data` or `ephemeral`.
        let has_mode = rest.first().is_some_and(is_mode);
        let names = 2 + usize::from(has_mode);
        let mut names_left = names;
        while names_left > 0
            && let [Some(Step::Field(name)), after @ ..] = rest
        {
            parts.push(name.to_string());
            names_left -= 1;
            rest = after;
        }

        let text = parts.join(".") + &String::from_iter(rest.iter().map(any_key_text));
        (text, (1..names).contains(&names_left))
    }

    /// Splits the steps after the call of a module into the text of its key, if any, and the
    /// others.
    fn split_module_key<'a>(&self, steps: &'a [Option<Step>]) -> (String, &'a [Option<Step>]) {
        match steps {
            [key, end, rest @ ..] if is_word(end, END_OF_KEY) => (any_key_text(key), rest),
            [first, ..] if is_word(first, "module") || is_mode(first) => (String::new(), steps),
            [Some(Step::Field(word)), ..] if self.looks_like_type(word) => (String::new(), steps),
            [key, rest @ ..] => (any_key_text(key), rest),
            [] => (String::new(), steps),
        }
    }

    /// Returns true if a word is a type of the root, or begins with the name of one of its
    /// providers.
    fn looks_like_type(&self, word: &str) -> bool {
        let is_provider =
            |name: &str| name == "terraform" || self.types.is_empty() || self.types.contains(name);
        self.types.contains(word)
            || word
                .split_once('_')
                .is_some_and(|(start, _)| is_provider(start))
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
        let of_known_type =
            of_known_type.or_else(|| readings.iter().find(|it| self.looks_like_type(&it.kind)));
        match (of_known_type, &readings[..]) {
            (Some(name), _) => Some(name.clone()),
            (None, [only]) if only.kind != "ephemeral" => Some(only.clone()),
            _ => None,
        }
    }
}

fn is_word(step: &Option<Step>, word: &str) -> bool {
    matches!(step, Some(Step::Field(name)) if name == word)
}

fn is_mode(step: &Option<Step>) -> bool {
    is_word(step, "data") || is_word(step, "ephemeral")
}

/// Writes a key in brackets. `None` is any key.
fn any_key_text(key: &Option<Step>) -> String {
    match key {
        Some(_) => key_text(key),
        None => "[*]".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::{Address, Spelling};

    fn with_provider(name: &str) -> Spelling {
        Spelling::of_folder([name.to_owned()].into())
    }

    #[test]
    fn a_path_is_spelt_as_terraform_would() {
        let cases = [
            ("module", "module"),
            ("module.team.blog", r#"module.team["blog"]"#),
            ("module.team.my_blog", r#"module.team["my_blog"]"#),
            ("module.team.local_file", "module.team.local_file"),
            ("module.team.local_file.$", r#"module.team["local_file"]"#),
            (
                "module.a[0].module.b.data.local_file.x",
                "module.a[0].module.b.data.local_file.x",
            ),
            (
                r#"module.a.k.local_file.x."80""#,
                r#"module.a["k"].local_file.x["80"]"#,
            ),
            ("module.a.k[*]", r#"module.a["k"][*]"#),
            (
                "module.a[*].terraform_data.x[*]",
                "module.a[*].terraform_data.x[*]",
            ),
            (
                "ephemeral.local_secret.x.k",
                r#"ephemeral.local_secret.x["k"]"#,
            ),
        ];
        for (recorded, spelt) in cases {
            assert_eq!(with_provider("local").path(recorded), spelt);
            assert_eq!(Spelling::default().path(recorded), recorded);
        }
    }

    #[test]
    fn the_name_of_a_provider_tells_a_type_from_a_name() {
        let address = Address::parse("module.m.local_file.my_page.a").unwrap();
        let spelt = with_provider("local").of(&address);
        assert_eq!(spelt, r#"module.m.local_file.my_page["a"]"#);
    }
}
