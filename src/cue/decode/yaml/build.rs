//! Builds the syntax tree of a YAML document. Each use of an alias gets a copy of its node.

use super::merge::{self, Budget};
use super::node::{Bad, Node, NodeId, NodeKind, bad};
use super::scalar::{Plain, meaning};
use crate::syntax::data::{DataBuilder, DataField};
use crate::syntax::tree::{ExprId, Tree};
use rustc_hash::{FxHashMap, FxHashSet};

const MAX_ALIAS_NODES: usize = 50_000;
const MAX_MERGED_NODES: usize = 2_000_000;

/// The words by which the errors of those two limits are known.
pub(crate) const EXPANDS_TOO_FAR: &str = "expand to more than";

/// The way in which a node gets to its place.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Origin {
    Written,
    Merged,
    Aliased,
}

struct Builder<'a> {
    nodes: &'a [Node],
    out: DataBuilder,
    aliases: Budget,
    merges: Budget,
    /// The nodes that are being built.
    open: FxHashSet<NodeId>,
    /// The comments that wait for the next field.
    comments: String,
    /// The line of the latest node.
    line: usize,
}

pub(super) fn document(nodes: &[Node], root: NodeId, out: DataBuilder) -> Result<Tree, Bad> {
    let mut builder = Builder {
        nodes,
        out,
        aliases: Budget::new("aliases", MAX_ALIAS_NODES),
        merges: Budget::new("merges", MAX_MERGED_NODES),
        open: FxHashSet::default(),
        comments: String::new(),
        line: 0,
    };
    let root = builder.value(root, Origin::Written)?;
    Ok(builder.out.finish(root))
}

impl Builder<'_> {
    fn value(&mut self, id: NodeId, origin: Origin) -> Result<ExprId, Bad> {
        let node = &self.nodes[id];
        match origin {
            Origin::Written => {}
            Origin::Merged => self.merges.spend(node)?,
            Origin::Aliased => self.aliases.spend(node)?,
        }
        if !self.open.insert(id) {
            return bad(node.line, merge::CYCLE);
        }
        self.comments
            .extend(node.comments.iter().map(|it| it.head.as_str()));

        let value = crate::syntax::deeper(|| match &node.kind {
            NodeKind::Alias { target, .. } => self.value(*target, Origin::Aliased),
            NodeKind::Map(pairs) => self.mapping(pairs, node.at, origin),
            NodeKind::List(items) => {
                let items = items
                    .iter()
                    .map(|it| self.value(*it, origin))
                    .collect::<Result<Vec<_>, _>>()?;
                Ok(self.out.list(&items, node.at))
            }
            NodeKind::Scalar {
                text, plain, tag, ..
            } => match meaning(text, *plain, tag) {
                Some(meaning) => Ok(self.scalar(meaning, text, node.at)),
                None if tag.is_empty() => bad(
                    node.line,
                    format!("{text} has no meaning in CUE; quote it to get a string"),
                ),
                None => bad(node.line, format!("this value can't be read as {tag}")),
            },
        });

        self.line = self.line.max(node.line);
        self.comments.clear();
        self.open.remove(&id);
        value
    }

    fn mapping(
        &mut self,
        pairs: &[(NodeId, NodeId)],
        at: usize,
        origin: Origin,
    ) -> Result<ExprId, Bad> {
        let mut fields = Vec::<DataField>::new();
        let mut indexes = FxHashMap::default();
        for entry in merge::entries(self.nodes, pairs, &mut self.merges)? {
            let key = &self.nodes[entry.key];
            let own = key.comments.as_deref().cloned().unwrap_or_default();
            let merge_key = entry.merge_key.map(|it| &self.nodes[it]);
            let of_merge = merge_key.and_then(|it| it.comments.as_deref());
            self.comments.extend(of_merge.map(|it| it.head.as_str()));

            let above = std::mem::take(&mut self.comments) + &own.head;
            let line = merge_key.unwrap_or(key).line;
            let follows_brace = fields.is_empty() && self.open.len() > 1;
            let apart = !follows_brace && self.line.max(1) + above.lines().count() + 1 < line;
            let docs = (above + &own.foot)
                .lines()
                .map(|it| it.replacen('#', "//", 1))
                .collect();

            self.line = self.line.max(key.line);

            let origin = if entry.is_merged {
                origin.max(Origin::Merged)
            } else {
                origin
            };
            let value = self.value(entry.value, origin)?;
            let first = *indexes.entry(entry.name.clone()).or_insert(fields.len());
            match fields.get_mut(first) {
                Some(earlier) if entry.overrides => earlier.value = value,
                _ => fields.push(DataField {
                    docs,
                    apart,
                    ..DataField::new(entry.name, key.at, value)
                }),
            }
        }
        Ok(self.out.structure(&fields, at))
    }

    fn scalar(&mut self, meaning: Plain, text: &str, at: usize) -> ExprId {
        match meaning {
            Plain::Null => self.out.null(at),
            Plain::Bool(flag) => self.out.bool(flag, at),
            Plain::Number(kind, literal) => self.out.raw_number(
                kind,
                literal.trim_start_matches('-'),
                literal.starts_with('-'),
                at,
            ),
            Plain::String if text.contains('\n') => self.out.lines(text, at),
            Plain::String => self.out.string(text, at),
            Plain::Bytes(bytes) => self.out.bytes(&bytes, at),
        }
    }
}
