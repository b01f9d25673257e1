//! Formats syntax trees. It keeps the line breaks of the source, and sets spaces, indentation and
//! commas itself. It also prints the trees that `eval` and `def` generate, with a line for each
//! member.
//!
//! `member`, `expression` and `literal` write the tokens, and ask for the gaps between them.
//! `writer` turns the gaps into line breaks and indentation, and `page` aligns the columns.
//!
//! The rules come from runs of `cue fmt` 0.17.1, and `docs/cue/language.md` lists the differences.
//!
//! - **Indentation** (`writer`). A struct, a list, a field's value and a clause's operand each add
//!   a level, from their first line break on. Calls and parentheses add none.
//! - **Columns** (`page`). Values, attributes and comments of adjoining lines are aligned. A
//!   continuation line is indented past the column that it crosses.
//! - **Aligned fields** (`field`). Fields are aligned only if they have the same number of labels.
//!   A value with a struct, a list or a plain string of several lines gets a single space. So does
//!   a field on the line of an opening brace.
//! - **Short form** (`field`). `a: b: 1` stays, unless `b` has an attribute or a doc comment. With
//!   `-s`, a struct of one field loses its braces.
//! - **Empty lines** (`member`). Several become one. An empty line follows the package clause and
//!   each import, and precedes a member with comments, unless a regular field is above.
//! - **Closing braces** (`member`). A brace begins a line if its struct has a line break, unless
//!   the brace follows another bracket.
//! - **Commas** (`expression`). Members get commas only within a line. Elements and arguments also
//!   get them at the end of a line, unless the source of a list leaves one out.
//! - **Operators** (`expression`). Operators have spaces, except for arithmetic inside another
//!   operation, an index, an interpolation or a call with several arguments. Parentheses bring the
//!   spaces back.
//! - **Literals** (`literal`). A decimal point gets a digit on each side. The lines of a plain
//!   string are indented one level.
//! - **Comments** (`comments`). A comment stays with its neighbours. `parser/comments.rs` says
//!   which node holds it.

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
