//! Finding again what recorded values decide.

use super::containers::{Containers, merge};
use super::{Recorded, Specification};
use crate::view::Path;
use crate::{OpenContainer, SpecErrors};
use pravo_state::Address;
use std::collections::HashSet;

impl Specification {
    /// Fills in the recorded values of the nodes that open containers wait for, and finds again
    /// what is declared, until nothing new is found. Containers that records decided stay in
    /// [`Specification::open_containers`], as decided.
    ///
    /// # Errors
    /// What discovery says with the recorded values in place.
    pub fn settle(self, recorded: &mut Recorded<'_>) -> Result<Self, SpecErrors> {
        let before: HashSet<Address> = self.numbers.keys().cloned().collect();
        let mut once = Containers::default();
        let mut asked = HashSet::new();
        let mut this = self;
        loop {
            for container in &this.open {
                once.add(container.clone());
            }
            let waits = this.open.iter().flat_map(|open| &open.waits_for);
            let new: Vec<Address> = waits
                .filter(|a| asked.insert((*a).clone()))
                .cloned()
                .collect();
            let mut filled = false;
            for address in new {
                if let Some((schema, data)) = recorded(&address) {
                    filled = true;
                    if this.fill(&address, &schema, &data).is_err() {
                        // Values that the text does not allow any more decide nothing.
                        this.empty(&address);
                    }
                }
            }
            if !filled {
                break;
            }
            this = this.find_again()?;
        }
        this.mark(once, &before);
        Ok(this)
    }

    /// As [`Specification::settle`], and puts the recorded values of all nodes at their addresses:
    /// those of a node after those that it reads, so that what its text gives now is not taken for
    /// open and filled with what it gave once.
    ///
    /// # Errors
    /// As for [`Specification::settle`] and [`Specification::fill`].
    pub fn fill_all(self, recorded: &mut Recorded<'_>) -> Result<Self, SpecErrors> {
        let mut this = self.settle(recorded)?;
        for number in this.in_order() {
            let address = this.nodes[number].address.clone();
            if let Some((schema, data)) = recorded(&address) {
                this.fill(&address, &schema, &data)?;
            }
        }
        Ok(this)
    }

    /// The numbers of all nodes, each after those that it depends on.
    pub(super) fn in_order(&self) -> Vec<usize> {
        let mut order = Vec::new();
        let mut seen = vec![false; self.nodes.len()];
        for first in 0..self.nodes.len() {
            let mut stack = vec![(first, false)];
            while let Some((number, done)) = stack.pop() {
                if done {
                    order.push(number);
                    continue;
                }
                if std::mem::replace(&mut seen[number], true) {
                    continue;
                }
                stack.push((number, true));
                let on = self.links[number].dependencies.iter();
                stack.extend(on.filter_map(|a| Some((*self.numbers.get(a)?, false))));
            }
        }
        order
    }

    fn find_again(mut self) -> Result<Self, SpecErrors> {
        self.refill.restart(&mut self.view);
        let known = self.links.iter().filter(|node| node.known);
        let known: HashSet<Path> = known.map(|node| node.path.clone()).collect();
        let schemas = self.schemas;
        let given = (self.environment, self.answers);
        let made = (self.view, self.refill);
        let mut found = Self::find(made, (self.fingerprint, given), &known)?;
        found.schemas = schemas;
        Ok(found)
    }

    /// Says of containers that were open, and of the nodes in them, what decided them.
    fn mark(&mut self, once: Containers, before: &HashSet<Address>) {
        let open: HashSet<Option<Address>> = self.open.iter().map(|o| o.path.clone()).collect();
        for node in self
            .nodes
            .iter_mut()
            .filter(|n| !before.contains(&n.address))
        {
            for container in once.around(&node.address) {
                merge(
                    &mut std::sync::Arc::make_mut(node).extras.hangs_on,
                    container.waits_for.clone(),
                );
            }
        }
        let decided = once
            .into_list()
            .into_iter()
            .filter(|o| !open.contains(&o.path));
        self.open.extend(decided.map(|container| OpenContainer {
            decided: true,
            readers: Vec::new(),
            ..container
        }));
    }
}
