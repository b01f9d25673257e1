//! Remembers the tree and the node that each part of a program comes from.

/// The origins of the entries of one table. Consecutive entries usually come from the same tree.
#[derive(Clone, Debug, Default)]
pub(super) struct Origins {
    nodes: Vec<u32>,
    /// The first entry of each run that comes from one tree, and that tree.
    trees: Vec<(u32, u32)>,
}

/// The node number of generated code.
const MADE_UP: u32 = u32::MAX;

impl Origins {
    pub(super) fn push(&mut self, origin: Option<(u32, u32)>) {
        if let Some((tree, _)) = origin
            && self.trees.last().is_none_or(|last| last.1 != tree)
        {
            self.trees.push((self.nodes.len() as u32, tree));
        }
        self.nodes.push(origin.map_or(MADE_UP, |(_, node)| node));
    }

    pub(super) fn get(&self, at: usize) -> Option<(u32, u32)> {
        let node = self.nodes[at];
        let behind = self.trees.partition_point(|t| t.0 as usize <= at);
        let tree = self.trees.get(behind.checked_sub(1)?)?.1;
        (node != MADE_UP).then_some((tree, node))
    }
}

#[cfg(test)]
mod tests {
    use super::Origins;

    #[test]
    fn origins_are_told_tree_by_tree() {
        let pushed = [
            None,
            Some((0, 5)),
            Some((0, 3)),
            None,
            Some((2, 5)),
            Some((0, 9)),
            None,
        ];
        let mut origins = Origins::default();
        pushed.into_iter().for_each(|origin| origins.push(origin));
        let told: Vec<_> = (0..pushed.len()).map(|at| origins.get(at)).collect();
        assert_eq!(told, pushed);
    }
}
