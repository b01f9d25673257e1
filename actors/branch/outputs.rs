//! Selects the parts of an output that a checkout may write beside other branches.

use super::{Branch, Cause, Foreign, Item, Scope};
use pravo_plan::OutputValue;
use pravo_plan::outputs::parts::{self, OutputPart, WrittenPart, value_at};
use std::collections::BTreeMap;

/// The share of a checkout in the change of one output.
#[derive(Default)]
pub(crate) struct OutputShare {
    pub(crate) parts: Vec<WrittenPart>,
    /// Is set if the checkout has a further change, which can't be told from the work of others.
    pub(crate) withheld: Option<Foreign>,
}

impl Branch {
    /// Returns the parts in which the `planned` value of an output replaces the `recorded` one.
    pub(crate) fn share_of_output(
        &self,
        name: &str,
        recorded: Option<&OutputValue>,
        planned: Option<&OutputValue>,
    ) -> OutputShare {
        let mut differing = parts::differing(&[recorded, planned]);
        if differing.is_empty() {
            // Only its type changes.
            differing.push(Vec::new());
        }

        let mut share = OutputShare::default();
        for keys in differing {
            let part = OutputPart::new(name, &keys);
            let Some(foreign) = overlapping(&self.foreign_values, &part) else {
                let is_edit = match &self.scope {
                    Scope::Edits(scope) => overlapping(&scope.own_outputs, &part).is_some(),
                    Scope::Merged(_) => true,
                };
                share.parts.push(WrittenPart { keys, is_edit });
                continue;
            };

            let is_changed =
                value_at(planned.map(|it| &it.value), &keys) != self.own.value_of(&part);
            if is_changed || foreign.is_unclear() {
                share.withheld = Some(foreign.with_cause(Cause::Waits));
            }
        }
        share
    }
}

/// Returns the entry of a part of an output, of one around it, or of one that lies in it.
pub(super) fn overlapping<'a, T>(all: &'a BTreeMap<Item, T>, part: &OutputPart) -> Option<&'a T> {
    let mut around = (0..part.keys.len()).map(|count| Item::Output(part.around(count)));
    let inside = || {
        let (first, entry) = all.range(Item::Output(part.clone())..).next()?;
        first.output()?.is_in(part).then_some(entry)
    };
    around.find_map(|it| all.get(&it)).or_else(inside)
}
