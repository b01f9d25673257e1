//! Makes values unknown on purpose. What is still known without them does not depend on them.

use rustc_hash::{FxHashMap, FxHashSet};

use super::{AddressId, Cause, UnknownValues};
use crate::eval::Evaluator;
use crate::eval::model::label::Label;
use crate::eval::model::program::{DId, XId};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::VId;
use crate::eval::view::inspect::Attribute;

/// The values that an evaluator withholds.
#[derive(Clone, Default)]
pub(super) struct Withheld {
    /// The declarations that make a field unknown.
    declarations: FxHashSet<DId>,
    /// The unknown that stands for the value at each address.
    values: FxHashMap<AddressId, XId>,
}

impl Evaluator {
    /// Makes every field unknown that is declared with an attribute which passes the test, whatever
    /// else is written there. It takes effect with the next evaluation from the start.
    pub fn withhold_fields(&mut self, test: impl Fn(&Attribute) -> bool) {
        let declarations = self.unknown_values().declarations_with(test);
        self.unknowns_mut().withheld.declarations = declarations;
    }

    /// Returns an unknown that no answer resolves, to stand for the value at an address that is not
    /// a node's. Its cause is a [`Cause::Attribute`] with that address as the node.
    pub fn data_withheld(&mut self, address: AddressId) -> XId {
        if let Some(value) = self.unknowns().withheld.values.get(&address) {
            return *value;
        }

        let unknown = self.unknown_values().unknown(Cause::Attribute {
            node: address,
            attribute: Label::NONE,
            version: 0,
        });
        let value = self.data_scalar(Val::bare(Data::Err(unknown)));
        self.unknowns_mut().withheld.values.insert(address, value);
        value
    }

    /// Returns true if an address is that of a withheld value.
    pub fn is_withheld(&self, address: AddressId) -> bool {
        self.unknowns().withheld.values.contains_key(&address)
    }
}

impl UnknownValues<'_> {
    /// Returns the unknown that a declaration adds to its field, if it is one that withholds.
    #[inline]
    pub(crate) fn withheld_by(&mut self, declaration: DId, field: VId) -> Option<XId> {
        let withheld = &self.ev.unknowns.as_ref()?.withheld;
        if !withheld.declarations.contains(&declaration) {
            return None;
        }
        let address = self.ev.address(&self.ev.path(field));
        Some(self.ev.data_withheld(address))
    }
}
