//! Finds the parts of a value that are made from secrets.
//!
//! Plain is proven, never guessed. A copy of the evaluator, the *shadow*, gets the same answers
//! with every secret withheld as unknown. A part or a key is plain only if the shadow has it too,
//! so no form of the language needs a rule of its own.
//!
//! | File | Job |
//! |---|---|
//! | `shadow` | keeps the answers of a shadow up to date |
//! | `compare` | compares a value with its shadow |
//! | `inputs` | the secrets that go into a node, a provider or an output |
//! | `labels` | refuses addresses that are made from secrets |
//! | `errors` | keeps what is made from secrets out of errors |
//! | `expression` | hides the secrets in the value of a typed expression |

mod compare;
mod errors;
mod expression;
mod inputs;
mod labels;
mod shadow;

pub use inputs::SensitiveInputs;

use super::{Specification, secret};
use crate::Ephemeral;
use crate::cue::view::Path;
use pravo_cue::eval::label::Label;
use pravo_model::{Address, AttributePath, Data};
use rustc_hash::FxHashMap;
use shadow::Shadow;

/// The flag of `@pravo(…)` with which a generated package declares an attribute sensitive.
const SENSITIVE: &str = "sensitive";

/// Selects the values that count as secrets for one question.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Secrecy {
    /// Values that are never recorded: `#SecretEnv` and ephemeral resources.
    Unrecorded,
    /// Values that each run obtains anew: those, and sensitive variables.
    Volatile,
    /// Values that are never shown: both kinds of variable, and sensitive attributes.
    Sensitive,
    /// All of them.
    Any,
}

impl Secrecy {
    /// Returns true if the whole of an ephemeral value counts.
    fn covers_all_of(self, what: &Ephemeral) -> bool {
        match what {
            Ephemeral::Variable(_) => true,
            Ephemeral::Sensitive(_) => self != Self::Unrecorded,
            Ephemeral::Ephemeral(_) => self != Self::Sensitive,
            Ephemeral::OfCall { is_ephemeral, .. } => *is_ephemeral && self != Self::Sensitive,
            Ephemeral::Call(_) | Ephemeral::Unread => false,
        }
    }

    fn covers_sensitive_attributes(self) -> bool {
        matches!(self, Self::Sensitive | Self::Any)
    }
}

/// Selects the fields of a value that are looked at.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Scope {
    /// The configuration of a node or an ephemeral value, by its number.
    Node(usize),
    /// The regular fields of any other value.
    Data,
    /// All that `pravo eval` prints, which may include hidden fields and definitions.
    Printed { with_hidden: bool },
}

/// A secret that a value is made from.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Source {
    pub(super) path: Path,
    /// The number of the node or ephemeral value that the path leads into.
    pub(super) node: Option<usize>,
    /// False for an attribute of an ephemeral resource that may be shown.
    is_sensitive: bool,
}

/// A part of a value that is not shown to be plain.
#[derive(Clone, Debug, Default)]
pub(super) struct SecretPart {
    /// Its path, which ends at a list or a map if the length or a key is secret.
    pub(super) path: Path,
    /// The secrets that it waits for in the shadow. There may be more behind them.
    pub(super) sources: Vec<Source>,
    /// The scalars in it that the shadow lacks, with their paths.
    values: Vec<(Path, Data)>,
    /// The keys in it that the shadow lacks.
    keys: Vec<String>,
}

impl SecretPart {
    /// Returns true if the part is a sensitive field itself, and is made from no other secret.
    pub(super) fn is_own_source(&self) -> bool {
        !self.sources.is_empty() && self.other_sources().next().is_none()
    }

    fn other_sources(&self) -> impl Iterator<Item = &Source> {
        self.sources
            .iter()
            .filter(|source| !source.path.starts_with(&self.path))
    }
}

/// Tracks which values of a specification are secret.
#[derive(Default)]
pub(super) struct Secrets {
    /// By the path of a node: the parts of its answer that its schema declares sensitive.
    declared: FxHashMap<Path, Vec<AttributePath>>,
    /// By the path of a node: the other sensitive parts of its answer.
    marked: FxHashMap<Path, Vec<AttributePath>>,
    /// The shadows that were needed so far.
    shadows: FxHashMap<Secrecy, Shadow>,
    /// The values that a secret may reach. It is worked out when it is first needed.
    exposure: Option<Exposure>,
}

/// The values that a secret may reach. No shadow is needed for the others.
enum Exposure {
    Nothing,
    /// The nodes that hold a secret or depend on one that does, and all values outside of nodes.
    Nodes(Vec<bool>),
    Everything,
}

impl Secrets {
    /// Drops all that depends on which nodes there are.
    pub(super) fn for_next_round(self) -> Self {
        Self {
            declared: self.declared,
            marked: self.marked,
            ..Self::default()
        }
    }

    /// Notes that the schema of a type with sensitive attributes has become known.
    pub(super) fn note_sensitive_type(&mut self) {
        self.exposure = None;
    }

    /// Notes the parts of a node's answer that its schema declares sensitive.
    pub(super) fn note_declared(&mut self, node: &[Label], paths: Vec<AttributePath>) {
        if !paths.is_empty() {
            self.declared.insert(node.to_vec(), paths);
        }
    }

    /// Returns the parts of a node that were passed to [`Specification::mark`].
    pub(super) fn marked(&self, node: &[Label]) -> &[AttributePath] {
        self.marked.get(node).map_or(&[], Vec::as_slice)
    }
}

impl Specification {
    /// Sets the parts of a node's answer that are sensitive although its schema does not say so,
    /// such as those in which its provider repeats a secret.
    pub fn mark(&mut self, address: &Address, paths: Vec<AttributePath>) {
        let Some(number) = self.numbers.get(address).copied() else {
            return;
        };
        self.calls.note_change(number);
        if let Some(node) = self.called_node(address) {
            return self.calls.mark(node, &paths);
        }

        let node = self.links[number].path.clone();
        if self.secrets.marked(&node) == paths {
            return;
        }

        if !self.is_exposed(Scope::Node(number)) {
            // Working out the exposure again for each such node would take quadratic time.
            self.secrets.exposure = Some(Exposure::Everything);
        }
        self.mark_answer(node, paths);
    }

    /// Sets the sensitive parts of the answer at a path.
    pub(super) fn mark_answer(&mut self, path: Path, sensitive: Vec<AttributePath>) {
        if self.secrets.marked(&path) != sensitive {
            self.view.answer_log.push(path.clone());
            self.secrets.marked.insert(path, sensitive);
        }
    }

    /// Returns the parts of the value at a path that are made from secrets.
    pub(super) fn secret_parts(
        &mut self,
        secrecy: Secrecy,
        scope: Scope,
        top: &[Label],
    ) -> Vec<SecretPart> {
        let may_have_sources = secrecy.covers_sensitive_attributes()
            || self
                .ephemerals
                .iter()
                .any(|it| secrecy.covers_all_of(&it.what));
        if !may_have_sources || !self.is_exposed(scope) {
            return Vec::new();
        }

        // One shadow answers most questions. Another is needed only where a secret that does not
        // count is in the way, because one that counts may be behind it.
        let parts = self.with_shadow(Secrecy::Any, |comparison| comparison.parts(scope, top));
        if parts.iter().all(|part| self.counts_whole(secrecy, part)) {
            return parts;
        }
        self.with_shadow(secrecy, |comparison| comparison.parts(scope, top))
    }

    /// Returns true if a part that is made from any secrets is made only from those that count.
    fn counts_whole(&self, secrecy: Secrecy, part: &SecretPart) -> bool {
        let counts = |source: &Source| {
            let ephemeral = source.node.and_then(|number| self.ephemeral(number));
            source.is_sensitive && secrecy.covers_sensitive_attributes()
                || ephemeral.is_some_and(|it| secrecy.covers_all_of(&it.what))
        };
        match part.other_sources().next() {
            Some(_) => part.other_sources().all(counts),
            None => secrecy.covers_sensitive_attributes(),
        }
    }

    /// Returns true if a secret may reach the values of a scope.
    pub(super) fn is_exposed(&mut self, scope: Scope) -> bool {
        let exposure = self
            .secrets
            .exposure
            .take()
            .unwrap_or_else(|| self.exposure());
        match (self.secrets.exposure.insert(exposure), scope) {
            (Exposure::Nothing, _) => false,
            (Exposure::Nodes(nodes), Scope::Node(number)) => nodes.get(number) != Some(&false),
            (Exposure::Nodes(_) | Exposure::Everything, _) => true,
        }
    }

    fn exposure(&self) -> Exposure {
        let mut ephemerals = self.ephemerals.iter();
        if ephemerals.any(|it| Secrecy::Any.covers_all_of(&it.what))
            || !self.calls.is_empty()
            || self.has_provider_secret()
        {
            return Exposure::Everything;
        }

        let mut types = self.schemas.clone();
        types.retain(|_, block| secret::reads_sensitive(block, &[]));
        if types.is_empty() && self.secrets.marked.is_empty() {
            return Exposure::Nothing;
        }

        let mut nodes = vec![false; self.nodes.len()];
        for number in self.in_order() {
            let links = &self.links[number];
            let mut dependencies = links
                .dependencies
                .iter()
                .filter_map(|a| self.numbers.get(a));
            nodes[number] = types.contains_key(&self.type_of(number))
                || self.secrets.marked.contains_key(&links.path)
                || dependencies.any(|dependency| nodes[*dependency]);
        }
        Exposure::Nodes(nodes)
    }

    /// Returns true if a provider sets a sensitive field. Reading that makes no edge.
    fn has_provider_secret(&self) -> bool {
        let providers = self.provider_paths.iter();
        let mut open = Vec::from_iter(providers.filter_map(|path| self.view.vertex(path)));
        while let Some(v) = open.pop() {
            if self.view.has_flag(v, SENSITIVE) {
                return true;
            }
            open.extend(self.view.children(v));
        }
        false
    }
}
