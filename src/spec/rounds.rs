//! Decides open containers without a plan, from values that are at hand.
//!
//! Each round fills in the nodes that containers wait for, with all their dependencies. Then the
//! nodes are found again, until nothing new is waited for.

use crate::{Declarations, Language, Recorded, SpecErrors};
use pravo_model::Address;
use std::collections::HashSet;

/// The number of rounds that answer only the nodes that containers wait for. Later rounds answer
/// all nodes, because a container may name the many nodes that it waits for one at a time.
pub const NARROW_ROUNDS: usize = 3;

/// Decides the open containers of a root by recorded values.
///
/// # Errors
/// Fails if the root is wrong with these values in place.
pub fn resolve_containers(
    mut root: Box<dyn Language>,
    recorded: &mut Recorded<'_>,
) -> Result<Box<dyn Language>, SpecErrors> {
    let mut rounds = Rounds::default();
    while rounds.fill_next(root.as_mut(), recorded) {
        root = root.declare_again()?;
    }
    Ok(root)
}

/// Fills in the recorded values of all nodes. It does so in dependency order, so that a value which
/// the source now computes is not mistaken for open and overwritten with its old value.
///
/// # Errors
/// See [`Language::fill`].
pub fn fill_nodes(root: &mut dyn Language, recorded: &mut Recorded<'_>) -> Result<(), SpecErrors> {
    let declared = root.declarations();
    for index in declared.with_dependencies(0..declared.nodes.len()) {
        let address = &declared.nodes[index].address;
        if let Some((schema, object)) = recorded(address) {
            root.fill(address, &schema, &object)?;
        }
    }
    Ok(())
}

#[derive(Default)]
pub(crate) struct Rounds {
    finished: usize,
    asked: HashSet<Address>,
}

impl Rounds {
    /// Fills in the nodes of the next round. Returns false if there was none with values.
    pub(crate) fn fill_next(
        &mut self,
        root: &mut dyn Language,
        recorded: &mut Recorded<'_>,
    ) -> bool {
        let declared = root.declarations();
        let all = 0..declared.nodes.len();
        let address = |index: &usize| &declared.nodes[*index].address;

        let awaited: HashSet<&Address> =
            declared.open.iter().flat_map(|it| &it.waits_for).collect();
        let mut wanted = not_held(
            &declared,
            all.clone().filter(|it| awaited.contains(address(it))),
        );
        wanted.retain(|index| !self.asked.contains(address(index)));
        if self.finished >= NARROW_ROUNDS && !wanted.is_empty() {
            wanted = not_held(&declared, all);
        }
        self.finished += 1;

        let mut has_filled = false;
        for address in wanted.iter().map(address) {
            if self.asked.insert(address.clone())
                && let Some((schema, object)) = recorded(address)
            {
                has_filled = true;
                if root.fill(address, &schema, &object).is_err() {
                    // Values that the text no longer allows decide nothing.
                    root.forget(address);
                }
            }
        }
        has_filled
    }
}

/// Returns these nodes with their dependencies, in order, except for those that read an open
/// container directly or through others.
fn not_held(declared: &Declarations, nodes: impl Iterator<Item = usize>) -> Vec<usize> {
    let readers: HashSet<&Address> = declared.open.iter().flat_map(|it| &it.readers).collect();
    let mut is_held = vec![false; declared.nodes.len()];

    let mut order = declared.with_dependencies(nodes);
    order.retain(|index| {
        is_held[*index] = readers.contains(&declared.nodes[*index].address)
            || declared.dependencies[*index]
                .iter()
                .any(|it| is_held[*it as usize]);
        !is_held[*index]
    });
    order
}
