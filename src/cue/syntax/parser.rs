//! Parses CUE by recursive descent, with a function for each rule of the specification's grammar.
//!
//! The parser stops at the first token that does not fit the grammar. It goes on after a mistake
//! that leaves the structure clear, such as a reserved name or a missing comma in a list.

mod clause;
mod comments;
mod expression;
mod header;
mod member;
mod tokens;

use super::binding::bind;
use super::error::SyntaxError;
use super::lexer::{Lexer, Token};
use super::names::Names;
use super::source::{FileId, Rel, Sources};
use super::token::Tok;
use super::tree::{CommentGroup, DeclId, Decls, Expr, ExprId, Exprs, Run, SpecId, Tree};

const MAX_DEPTH: usize = 10_000;

/// The options of the parser.
#[derive(Clone, Debug)]
pub struct Options {
    /// Language version of the module, as messages show it.
    pub version: String,
    /// Its minor number: 17 for `v0.17.1`.
    pub minor: u16,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            version: "v0.17.1".to_owned(),
            minor: 17,
        }
    }
}

/// A tree and its syntax errors. After an error, the tree holds what could be read.
#[derive(Debug)]
pub struct Parsed {
    /// The tree.
    pub tree: Tree,
    /// Imports of the file that nothing in it refers to.
    pub unused: Vec<SpecId>,
    /// Errors in the order they were found.
    pub errors: Vec<SyntaxError>,
}

/// Parses a file.
pub fn parse_file(sources: &Sources, file: FileId, names: &mut Names, options: &Options) -> Parsed {
    let mut parser = Parser::new(sources, file, names, options);
    let outcome = parser.file(options);
    parser.tree.decls = parser.take_members(0);
    parser.finish(outcome)
}

/// Reads a single expression; its root is [`Tree::root`].
pub fn parse_expr(sources: &Sources, file: FileId, names: &mut Names, options: &Options) -> Parsed {
    let mut parser = Parser::new(sources, file, names, options);
    let outcome = parser
        .root()
        .and_then(|_| parser.expect(Tok::Eof))
        .map(drop);
    parser.finish(outcome)
}

/// Reads a single expression as the content of a file: the members of a struct become the file's,
/// any other value is embedded. The root is there too.
pub fn parse_data(sources: &Sources, file: FileId, names: &mut Names, options: &Options) -> Parsed {
    let mut parsed = parse_expr(sources, file, names, options);
    if let Some(root) = parsed.tree.root {
        parsed.tree.become_file(root);
    }
    parsed
}

/// Reads expressions one after the other, each as the content of a file of its own.
pub fn parse_documents(
    sources: &Sources,
    file: FileId,
    names: &mut Names,
) -> (Vec<Tree>, Vec<SyntaxError>) {
    let mut parser = Parser::new(sources, file, names, &Options::default());
    let empty = parser.tree.clone();
    let mut trees = Vec::new();
    let mut outcome = Ok(());
    while outcome.is_ok() && !parser.is_at(Tok::Eof) {
        outcome = parser.root().map(|root| {
            parser.take(Tok::Comma);
            parser.tree.become_file(root);
            trees.push(std::mem::replace(&mut parser.tree, empty.clone()));
        });
    }
    (trees, parser.finish(outcome).errors)
}

/// The parser has recorded an error, and can't go on.
#[derive(Clone, Copy)]
struct Stopped;

type Result<T> = std::result::Result<T, Stopped>;

struct Parser<'a> {
    sources: &'a Sources,
    text: &'a str,
    names: &'a mut Names,
    lexer: Lexer<'a>,
    /// The first token that is not read yet. It is never a comment.
    token: Token,
    /// The comments before that token which no node has taken.
    comments: Vec<CommentGroup>,
    tree: Tree,
    /// The members so far of all open structs.
    members: Vec<DeclId>,
    errors: Vec<SyntaxError>,
    depth: usize,
}

impl<'a> Parser<'a> {
    fn new(sources: &'a Sources, file: FileId, names: &'a mut Names, options: &Options) -> Self {
        let source = sources.get(file);
        let mut parser = Self {
            sources,
            text: source.text(),
            names,
            lexer: Lexer::new(source.text()),
            token: Token {
                tok: Tok::Eof,
                start: 0,
                end: 0,
                rel: Rel::None,
            },
            comments: Vec::new(),
            tree: Tree {
                file: Some(file),
                base: source.base(),
                source: source.text().clone(),
                minor: options.minor,
                ..Tree::default()
            },
            members: Vec::new(),
            errors: Vec::new(),
            depth: 0,
        };
        parser.tree.experiments.structcmp = options.minor >= 15;
        parser.advance();
        parser
    }

    fn root(&mut self) -> Result<ExprId> {
        let start = self.pos();
        let root = self.expression();
        self.tree.root = Some(root.unwrap_or_else(|_| self.tree.push_expr(Expr::Bad, start)));
        self.skip_line_end();
        root
    }

    fn finish(mut self, outcome: Result<()>) -> Parsed {
        self.lexer.skip_rest();
        self.collect_problems();

        let mut unused = Vec::new();
        if outcome.is_ok() {
            let binding = bind(&self.tree, self.names);
            unused = binding.unused;
            for error in binding.errors {
                self.report(error.pos, error.text);
            }
        }
        Parsed {
            tree: self.tree,
            unused,
            errors: self.errors,
        }
    }

    /// Reads something that may contain itself.
    fn nested<T>(&mut self, read: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        if self.depth == MAX_DEPTH {
            return self.stop(format!(
                "expression exceeds maximum nesting depth of {MAX_DEPTH}"
            ));
        }

        self.depth += 1;
        let result = stacker::maybe_grow(64 << 10, 2 << 20, || read(self));
        self.depth -= 1;
        result
    }

    /// Moves the members from an index on into the tree.
    fn take_members(&mut self, first: usize) -> Decls {
        Decls(append(
            &mut self.tree.decl_lists,
            self.members.drain(first..),
        ))
    }

    fn store(&mut self, items: &[ExprId]) -> Exprs {
        Exprs(append(&mut self.tree.expr_lists, items.iter().copied()))
    }
}

fn append<T>(table: &mut Vec<T>, items: impl IntoIterator<Item = T>) -> Run {
    let start = table.len();
    table.extend(items);
    run_from(table, start)
}

/// Returns the entries of a table from an index on.
fn run_from<T>(table: &[T], start: usize) -> Run {
    Run {
        start: start as u32,
        len: (table.len() - start) as u32,
    }
}
