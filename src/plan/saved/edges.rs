//! The table of edges in a plan file.
//!
//! If a thousand resources read one value that is made from a thousand others, they all have the
//! same list of dependencies. The table has each list once.

use crate::Plan;
use pravo_model::Address;
use rustc_hash::FxHashMap;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The edges of a plan. Each number is an index of `lists`.
#[derive(Serialize, Deserialize)]
pub(super) struct EdgeTable {
    lists: Vec<Arc<[Address]>>,
    /// The dependencies and the dependents of each change, and then those of each drift.
    changes: Vec<[usize; 2]>,
    needs: BTreeMap<Address, usize>,
}

/// Numbers the lists. Most equal ones are also the same in memory, which saves comparing them.
#[derive(Default)]
struct Numbering<'a> {
    lists: Vec<Arc<[Address]>>,
    by_pointer: FxHashMap<*const [Address], usize>,
    by_content: FxHashMap<&'a [Address], usize>,
}

impl<'a> Numbering<'a> {
    fn number(&mut self, list: &'a Arc<[Address]>) -> usize {
        let known = self.by_pointer.entry(Arc::as_ptr(list));
        *known.or_insert_with(|| {
            *self.by_content.entry(list).or_insert_with(|| {
                self.lists.push(Arc::clone(list));
                self.lists.len() - 1
            })
        })
    }
}

impl EdgeTable {
    pub(super) fn of(plan: &Plan) -> Self {
        let mut numbering = Numbering::default();
        let changes = plan.changes.iter().chain(&plan.drift);
        let changes = changes
            .map(|it| [&it.dependencies, &it.dependents].map(|list| numbering.number(list)))
            .collect();
        let needs = plan.needs.iter();
        let needs = needs
            .map(|(address, list)| (address.clone(), numbering.number(list)))
            .collect();

        Self {
            lists: numbering.lists,
            changes,
            needs,
        }
    }

    /// Gives a plan its edges. Returns `None` if the table does not fit it.
    pub(super) fn fill(self, plan: &mut Plan) -> Option<()> {
        let mut numbers = self.changes.into_iter();
        let list = |number: usize| self.lists.get(number).cloned();

        for change in plan.changes.iter_mut().chain(&mut plan.drift) {
            let [dependencies, dependents] = numbers.next()?;
            change.dependencies = list(dependencies)?;
            change.dependents = list(dependents)?;
        }
        for (address, number) in self.needs {
            plan.needs.insert(address, list(number)?);
        }
        numbers.next().is_none().then_some(())
    }
}
