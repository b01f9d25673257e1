//! The nodes of a YAML document.

/// A node of a document by number.
pub(super) type NodeId = usize;

/// The kind of a node.
#[derive(Clone, Debug)]
#[doc(hidden)]
pub enum NodeKind {
    Scalar {
        text: String,
        /// Neither quoted nor a block.
        plain: bool,
        /// Written with `|` or `>`.
        is_block: bool,
        /// The tag as written, without the prefix of the standard ones.
        tag: String,
    },
    List(Vec<NodeId>),
    Map(Vec<(NodeId, NodeId)>),
    Alias {
        name: String,
        target: NodeId,
    },
}

/// A node with its position: line counted from one, byte offset.
#[derive(Clone, Debug)]
pub(super) struct Node {
    pub(super) kind: NodeKind,
    pub(super) line: usize,
    pub(super) at: usize,
    /// The comments before and after it.
    pub(super) comments: Option<Box<Comments>>,
}

/// Comments, each line with its mark.
#[derive(Clone, Debug, Default)]
pub(super) struct Comments {
    pub(super) head: String,
    pub(super) foot: String,
}

/// An error message and its line, which is 0 if it is not shown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Bad {
    pub(super) line: usize,
    pub(super) text: String,
}

pub(super) fn bad<T>(line: usize, text: impl Into<String>) -> Result<T, Bad> {
    Err(Bad {
        line,
        text: text.into(),
    })
}
