//! Formats syntax trees as source.
//!
//! The tree is printed as tokens with requests for white space. Each request is resolved against
//! the white space that the token had in its source. The lines are then aligned in columns.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

mod comments;
mod decl;
mod expr;
mod operators;
mod place;
mod space;
mod table;

use std::collections::HashMap;

use super::names::Names;
use super::tree::{CommentGroup, DeclId, ExprId, Tree};
use operators::Mix;
use space::{Space, blank, newline};
use table::Level;

/// The options of the formatter.
#[derive(Clone, Copy, Debug, Default)]
pub struct Style {
    /// If true, structs with one member are collapsed, and needless quotes of labels are dropped.
    pub simplify: bool,
    /// If true, lines are indented by four spaces instead of a tab, also inside literals.
    pub spaces: bool,
}

impl Style {
    fn level(self) -> Level {
        if self.spaces {
            Level::Spaces
        } else {
            Level::Tab
        }
    }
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
    let mut f = Formatter::new(tree, names, style);
    match node {
        Node::File => f.file(),
        Node::Expr(e) => f.expr(e),
        Node::Decl(d) => f.decl(d),
    }
    f.finish()
}

/// A node that is being printed around the current token.
#[derive(Clone, Copy)]
struct Frame<'a> {
    /// Comments of the node that are not printed yet.
    comments: &'a [CommentGroup],
    /// The number of tokens of the node that are printed so far.
    pos: i32,
    /// The separator between members of the node.
    node_sep: u32,
    /// The separator between members of the enclosing node.
    parent_sep: u32,
}

struct Formatter<'a> {
    tree: &'a Tree,
    names: &'a Names,
    style: Style,
    out: Space,
    stack: Vec<Frame<'a>>,
    current: Frame<'a>,
    /// The operators that each binary expression mixes.
    mixes: HashMap<ExprId, Mix>,
}

impl<'a> Formatter<'a> {
    fn new(tree: &'a Tree, names: &'a Names, style: Style) -> Formatter<'a> {
        Formatter {
            tree,
            names,
            style,
            out: Space::new(style.level()),
            stack: Vec::new(),
            current: Frame {
                comments: &[],
                pos: 0,
                node_sep: newline,
                parent_sep: newline,
            },
            mixes: HashMap::new(),
        }
    }

    fn finish(self) -> String {
        self.out.finish()
    }

    /// Returns the strongest break that members here may have.
    fn formfeed(&self) -> u32 {
        if self.current.node_sep == blank {
            blank
        } else {
            space::formfeed
        }
    }
}
