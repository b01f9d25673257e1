//! Spells the addresses in the messages of a run as the root's language does.
//!
//! The actors name a node by the address of its record, and a provider by its key. Only the engine
//! knows which text is such a name, since `a.b.c` may also be the attribute of `a.b`.

use pravo_actors::RunError;
use pravo_spec::{Declarations, NodeDecl};
use pravo_state::address::step_ends;
use pravo_state::terraform::ProviderName;
use pravo_state::{Address, Diagnostic, Event, Position, Severity, Spelling};
use pravo_store::Records;
use pravo_terraform::CONDITION;
use std::collections::HashMap;
use std::sync::{Arc, OnceLock};

/// The names that a run may mention. The default changes no message.
#[derive(Default)]
pub(crate) struct Wording {
    spelling: Spelling,
    nodes: Vec<Arc<NodeDecl>>,
    /// The addresses of the records.
    recorded: Vec<Address>,
    /// The blocks whose instances a later round of the plan may find.
    undecided: Vec<Address>,
    /// The name of each provider instance, by its key.
    providers: HashMap<String, String>,
    /// The position of each node or record, once a message needs any.
    positions: OnceLock<HashMap<String, Option<Position>>>,
}

impl Wording {
    pub(super) fn new(spelling: &Spelling, declared: &Declarations, records: &Records) -> Self {
        if spelling.syntax.is_default() {
            return Self::default();
        }

        let providers = declared.providers.iter().map(|it| {
            let name = ProviderName::of_key(&it.source, &it.key);
            (it.key.clone(), name.as_written())
        });
        Self {
            spelling: spelling.clone(),
            nodes: declared.nodes.clone(),
            recorded: records.keys().cloned().collect(),
            undecided: declared
                .open
                .iter()
                .filter_map(|it| it.path.clone())
                .collect(),
            providers: providers.collect(),
            positions: OnceLock::new(),
        }
    }

    pub(super) fn error(&self, error: &mut RunError) {
        for diagnostic in &mut error.diagnostics {
            self.diagnostic(diagnostic);
        }
    }

    pub(super) fn event(&self, mut event: Event) -> Event {
        if let Event::Diagnosed { diagnostic, .. } = &mut event {
            self.diagnostic(diagnostic);
        }
        event
    }

    /// Spells the names in a diagnostic, and gives an error the position of its block. The message
    /// of a condition is the user's, and stays as it is.
    fn diagnostic(&self, diagnostic: &mut Diagnostic) {
        if self.spelling.syntax.is_default() {
            return;
        }

        let own = diagnostic.address.clone();
        if diagnostic.code() != Some(CONDITION) {
            diagnostic.map_texts(&|text| self.spell(text, own.as_ref()));
        }

        if diagnostic.severity == Severity::Error {
            let of_block = own.and_then(|it| self.positions().get(it.as_str())?.clone());
            if let (None, Some(position)) = (&diagnostic.position, of_block) {
                diagnostic.add_position(position);
            }
            diagnostic.list_position();
        }
    }

    pub(crate) fn text(&self, text: &str) -> String {
        self.spell(text, None)
    }

    /// Spells the names in a text. `own` is the node that it is about.
    fn spell(&self, text: &str, own: Option<&Address>) -> String {
        if self.spelling.syntax.is_default() {
            return text.to_owned();
        }

        let mut out = String::new();
        let mut rest = text;
        while let Some(first) = rest.chars().next() {
            let ends = step_ends(rest);
            let names = || ends.iter().rev().map(|end| &rest[..*end]);
            let node = self.find_node(&Vec::from_iter(names()), own);
            let provider = names().find_map(|it| self.providers.get_key_value(it));

            let (length, spelt) = match (node, provider) {
                (Some(node), _) => (node.as_str().len(), self.spelling.of(&node)),
                (None, Some((key, name))) if out.ends_with("provider ") => {
                    (key.len(), name.clone())
                }
                _ => {
                    let length = command_length(rest).or(ends.last().copied());
                    let length = length.unwrap_or(first.len_utf8());
                    (length, rest[..length].to_owned())
                }
            };
            out.push_str(&spelt);
            rest = &rest[length..];
        }
        out
    }

    /// Returns the first of some names that is the address of a node.
    fn find_node(&self, names: &[&str], own: Option<&Address>) -> Option<Address> {
        let is_known = |name: &&&str| {
            own.is_some_and(|it| it.as_str() == **name) || self.positions().contains_key(**name)
        };
        if let Some(name) = names.iter().find(is_known) {
            return Address::parse(name).ok();
        }

        let may_appear = |address: &Address| {
            self.undecided
                .iter()
                .any(|block| address.is_in(block.as_str()))
                && self.spelling.of(address) != address.as_str()
        };
        names
            .iter()
            .filter_map(|it| Address::parse(it).ok())
            .find(may_appear)
    }

    fn positions(&self) -> &HashMap<String, Option<Position>> {
        self.positions.get_or_init(|| {
            let recorded = self.recorded.iter().map(|it| (it.to_string(), None));
            let declared = self
                .nodes
                .iter()
                .map(|it| (it.address.to_string(), it.position.clone()));
            recorded.chain(declared).collect()
        })
    }
}

/// Returns the length of the suggested command with which a text starts. Its addresses were spelt
/// when it was written.
fn command_length(text: &str) -> Option<usize> {
    let mut is_in_word = false;
    let ends_command = |character| {
        is_in_word ^= character == '\'';
        character == '"' && !is_in_word
    };
    let end = text.strip_prefix("\"pravo ")?.find(ends_command)?;
    Some("\"pravo ".len() + end + 1)
}
