//! Lists the entries of a mapping, with those that `<<` brings in.

use super::build::EXPANDS_TOO_FAR;
use super::node::{Bad, Node, NodeId, NodeKind, bad};
use super::scalar::{Plain, meaning};
pub(super) const CYCLE: &str = "an alias is used inside its own anchor";

pub(super) struct Entry {
    pub(super) name: String,
    pub(super) key: NodeId,
    pub(super) value: NodeId,
    /// The `<<` that stands right before the entry, whose comments it takes.
    pub(super) merge_key: Option<NodeId>,
    /// True if the value is written in another mapping.
    pub(super) is_merged: bool,
    /// True from the first `<<` on. Before that, CUE unifies the entries of one name.
    pub(super) overrides: bool,
}

/// The number of nodes that a document may still copy.
pub(super) struct Budget {
    subject: &'static str,
    limit: usize,
    used: usize,
}

impl Budget {
    pub(super) fn new(subject: &'static str, limit: usize) -> Self {
        Self {
            subject,
            limit,
            used: 0,
        }
    }

    pub(super) fn spend(&mut self, node: &Node) -> Result<(), Bad> {
        self.used += 1;
        if self.used > self.limit {
            return bad(
                node.line,
                format!("{} {EXPANDS_TOO_FAR} {} nodes", self.subject, self.limit),
            );
        }
        Ok(())
    }
}

/// Returns the node that an alias stands for, or the node itself.
pub(super) fn target(nodes: &[Node], id: NodeId) -> NodeId {
    match nodes[id].kind {
        NodeKind::Alias { target, .. } => target,
        _ => id,
    }
}

pub(super) fn entries(
    nodes: &[Node],
    pairs: &[(NodeId, NodeId)],
    budget: &mut Budget,
) -> Result<Vec<Entry>, Bad> {
    let mut entries = Vec::new();
    let mut overrides = false;
    let mut merge_key = None;

    // The next pair is last. Of several merged mappings the first one wins, so it is taken last.
    let mut pending = Vec::from_iter(pairs.iter().rev().map(|pair| (*pair, 0)));
    while let Some(((key, value), depth)) = pending.pop() {
        if depth > nodes.len() {
            return bad(nodes[key].line, CYCLE);
        }
        if is_merge_key(&nodes[key]) {
            overrides = true;
            merge_key = nodes[key].comments.as_ref().map(|_| key).or(merge_key);
            match (&nodes[value].kind, &nodes[target(nodes, value)].kind) {
                (NodeKind::List(sources), _) => {
                    budget.spend(&nodes[key])?;
                    pending.extend(sources.iter().map(|source| ((key, *source), depth)));
                }
                (_, NodeKind::Map(pairs)) => {
                    (0..=pairs.len()).try_for_each(|_| budget.spend(&nodes[key]))?;
                    pending.extend(pairs.iter().rev().map(|pair| (*pair, depth + 1)));
                }
                _ => {
                    return bad(
                        nodes[value].line,
                        "<< needs a mapping or a list of mappings",
                    );
                }
            }
            continue;
        }

        let Some(name) = name_of(&nodes[target(nodes, key)]) else {
            return bad(
                nodes[key].line,
                "this key can't be the name of a field; quote it",
            );
        };
        entries.push(Entry {
            name,
            key,
            value,
            merge_key: merge_key.take(),
            is_merged: depth > 0,
            overrides,
        });
    }
    Ok(entries)
}

fn is_merge_key(key: &Node) -> bool {
    let NodeKind::Scalar {
        text, plain, tag, ..
    } = &key.kind
    else {
        return false;
    };
    matches!(
        (text.as_str(), plain, tag.as_str()),
        ("<<", true, "" | "!") | ("<<", _, "!!merge")
    )
}

fn name_of(key: &Node) -> Option<String> {
    let NodeKind::Scalar {
        text, plain, tag, ..
    } = &key.kind
    else {
        return None;
    };
    match meaning(text, *plain, tag)? {
        Plain::Null => Some("null".to_owned()),
        Plain::Bool(flag) => Some(flag.to_string()),
        Plain::Number(_, literal) => Some(literal).filter(|it| !it.starts_with('-')),
        Plain::String | Plain::Bytes(_) => Some(text.clone()),
    }
}
