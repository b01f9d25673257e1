//! Formats syntax trees, by the rules of `docs/internals/formatter.md`.
//!
//! `member`, `expression` and `literal` write the tokens, and ask for the gaps between them.
//! `writer` turns the gaps into line breaks and indentation, and `page` aligns the columns.

mod clause;
mod comments;
mod expression;
mod field;
mod literal;
mod member;
mod page;
mod writer;

use super::names::Names;
use super::tree::{CommentGroup, DeclId, ExprId, Tree};
use writer::Writer;

/// The options of the formatter.
#[derive(Clone, Copy, Debug, Default)]
pub struct Style {
    /// If true, structs with one member are collapsed, and needless quotes of labels are dropped.
    pub simplify: bool,
    /// If true, lines are indented by four spaces instead of a tab, also inside literals.
    pub spaces: bool,
}

/// The part of a tree to format.
#[derive(Clone, Copy, Debug)]
pub enum Node {
    /// All declarations of the tree, as a file.
    File,
    /// One expression.
    Expr(ExprId),
    /// One declaration.
    Decl(DeclId),
}

/// Prints a node. A file ends in a newline, other nodes do not.
pub fn format(tree: &Tree, names: &Names, node: Node, style: Style) -> String {
    let mut formatter = Formatter {
        tree,
        names,
        style,
        out: Writer::new(style.spaces),
        later: Vec::new(),
        is_one_line: false,
    };
    match node {
        Node::File => formatter.file(),
        Node::Expr(x) => formatter.value(x),
        Node::Decl(id) => formatter.member(id, true),
    }
    formatter.end_item(0);

    let mut text = formatter.out.finish();
    if matches!(node, Node::File) {
        text.push('\n');
    }
    text
}

struct Formatter<'a> {
    tree: &'a Tree,
    names: &'a Names,
    style: Style,
    out: Writer,
    /// The comments that wait for the end of a member, an element or an argument.
    later: Vec<&'a CommentGroup>,
    /// True in an interpolation of one line, where an expression loses its line breaks.
    is_one_line: bool,
}

impl Formatter<'_> {
    /// Writes a part whose lines are indented from its first line break on.
    fn indented(&mut self, write: impl FnOnce(&mut Self)) {
        self.out.open_level();
        write(self);
        self.out.close_level();
    }
}
