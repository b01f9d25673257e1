//! Values that are still to come: the answers of providers, and tags that were not given.
//!
//! To plain CUE an attribute without an answer is only a type, so a default wins over it, an open
//! list is empty and a test for it is false. After [`Evaluator::expect_answers`], whatever reads
//! such an attribute gets an *unknown* instead: an incomplete error that names what it waits for.
//! It travels like any other incomplete error, but tests, alternatives and builtins pass it on.
//!
//! | File | Job |
//! |---|---|
//! | `wait` | what an unknown waits for |
//! | `answers` | addresses, and the answer that belongs to each |
//! | `clauses` | what a clause that is not decided could write |
//! | `reading` | when a read gives an unknown |
//! | `rules` | how references, alternatives and builtins treat an unknown |
//! | `state` | the parts of an answer that the type of a node does not hold |
//! | `refresh` | evaluating again what waited, once an answer is there |
//! | `withheld` | values that are made unknown on purpose, to see what depends on them |

mod answers;
mod clauses;
mod reading;
mod refresh;
mod rules;
mod state;
mod wait;
mod withheld;

use rustc_hash::FxHashSet;

use crate::eval::Evaluator;
use crate::eval::lower::package::PackageId;
use crate::eval::model::label::Label;
use crate::eval::model::program::DId;
use crate::eval::model::vertex::VId;
use crate::eval::view::inspect::Attribute;
use crate::syntax::names::Name;
use crate::syntax::source::Pos;

pub use answers::AddressId;
pub use clauses::Mention;
pub use reading::FieldsToCome;
pub(super) use rules::{Reads, reads};
pub use wait::Cause;

/// Says which structs get an answer, and which of their fields.
#[derive(Clone, Debug)]
pub struct NodeRules {
    /// The field that makes a struct a node.
    pub kind: Label,
    /// The values of that field for structs that never get an answer.
    pub kinds_without_answer: Vec<Name>,
    /// For a value of that field, a field that the answer gives whatever the text says about it.
    pub results: Vec<(Name, Label)>,
    /// The fields of a node that no answer gives.
    pub meta_fields: Vec<Label>,
    /// The optional field of a node through which [`Evaluator::state_label`] is read.
    pub state: Label,
    /// The name of the attribute that marks a field as a tag.
    pub tag_attribute: &'static str,
}

/// Everything that an evaluator knows about values that are still to come.
#[derive(Clone)]
pub(crate) struct Unknowns {
    rules: NodeRules,
    /// The root of the package whose nodes get answers.
    root: VId,
    /// The declarations of fields that are tags.
    tags: FxHashSet<DId>,
    waits: wait::Waits,
    addresses: answers::Addresses,
    clauses: clauses::Clauses,
    refresh: refresh::Refresh,
    withheld: withheld::Withheld,
}

/// Tracks the values that are still to come, and passes them on.
pub(crate) struct UnknownValues<'e> {
    ev: &'e mut Evaluator,
}

impl Evaluator {
    pub(crate) fn unknown_values(&mut self) -> UnknownValues<'_> {
        UnknownValues { ev: self }
    }

    /// Makes the open attributes of the nodes of a package unknown until [`Evaluator::set_answer`]
    /// gives them. Call it after all packages are added and before anything is evaluated.
    pub fn expect_answers(&mut self, package: PackageId, rules: NodeRules) {
        let message = self.message_at(Pos::NONE, "value is not known yet", Vec::new());
        self.partial = true;
        self.unknowns = Some(Box::new(Unknowns {
            root: self.root(package),
            tags: self
                .unknown_values()
                .declarations_with(|a| a.name() == rules.tag_attribute),
            rules,
            waits: wait::Waits::new(message),
            addresses: answers::Addresses::default(),
            clauses: clauses::Clauses::default(),
            refresh: refresh::Refresh::starting_at(self),
            withheld: withheld::Withheld::default(),
        }));
    }

    /// Returns true after [`Evaluator::expect_answers`].
    #[inline]
    pub(crate) fn expects_answers(&self) -> bool {
        self.unknowns.is_some()
    }

    /// Returns the field that makes a struct a node.
    pub(super) fn kind_label(&self) -> Option<Label> {
        Some(self.unknowns.as_ref()?.rules.kind)
    }

    fn unknowns(&self) -> &Unknowns {
        let unknowns = self.unknowns.as_deref();
        unknowns.expect("only an evaluator that expects answers has unknowns")
    }

    fn unknowns_mut(&mut self) -> &mut Unknowns {
        let unknowns = self.unknowns.as_deref_mut();
        unknowns.expect("only an evaluator that expects answers has unknowns")
    }
}

impl UnknownValues<'_> {
    /// Returns the field declarations that have an attribute which passes a test.
    fn declarations_with(&self, test: impl Fn(&Attribute) -> bool) -> FxHashSet<DId> {
        let all = (1..self.ev.program.decls.len()).map(|index| DId(index as u32));
        let has_it = |d: &DId| {
            let attributes = self.ev.decl_attributes(*d);
            attributes.iter().any(&test)
        };
        all.filter(has_it).collect()
    }
}
