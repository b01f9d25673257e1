//! The kinds of nodes of a tree.

use std::num::NonZeroU32;

use super::{Args, AttrId, Attrs, Clauses, DeclId, Decls, Ends, ExprId, Exprs, Specs, Text};
use crate::syntax::names::Name;
use crate::syntax::source::Pos;

/// A name with its position.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Ident {
    /// The name.
    pub name: Name,
    /// The position of the name.
    pub pos: Pos,
}

/// The kind of a literal.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LitKind {
    /// `null`.
    Null,
    /// `true`.
    True,
    /// `false`.
    False,
    /// A number without fraction or exponent, in any base, maybe with a suffix.
    Int,
    /// A number with fraction or exponent.
    Float,
    /// A string, in any of its forms, without interpolations: the text with its quotes.
    String,
    /// Bytes, likewise.
    Bytes,
    /// A piece of an interpolation, with the quotes, `\(` and `)` around it.
    Piece,
}

/// Operators.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[allow(missing_docs, reason = "the name is the operator")]
pub enum Op {
    Or,
    And,
    LogicOr,
    LogicAnd,
    Equal,
    NotEqual,
    Less,
    LessEqual,
    Greater,
    GreaterEqual,
    Match,
    NotMatch,
    Add,
    Subtract,
    Multiply,
    Divide,
    Not,
}

impl Op {
    /// Returns the operator as written.
    pub fn as_str(self) -> &'static str {
        match self {
            Op::Or => "|",
            Op::And => "&",
            Op::LogicOr => "||",
            Op::LogicAnd => "&&",
            Op::Equal => "==",
            Op::NotEqual => "!=",
            Op::Less => "<",
            Op::LessEqual => "<=",
            Op::Greater => ">",
            Op::GreaterEqual => ">=",
            Op::Match => "=~",
            Op::NotMatch => "!~",
            Op::Add => "+",
            Op::Subtract => "-",
            Op::Multiply => "*",
            Op::Divide => "/",
            Op::Not => "!",
        }
    }

    /// Returns the precedence as a binary operator, from 1 (`|`) to 7 (`*`). It is 0 for `!`.
    pub fn precedence(self) -> u8 {
        match self {
            Op::Or => 1,
            Op::And => 2,
            Op::LogicOr => 3,
            Op::LogicAnd => 4,
            Op::Equal
            | Op::NotEqual
            | Op::Less
            | Op::LessEqual
            | Op::Greater
            | Op::GreaterEqual
            | Op::Match
            | Op::NotMatch => 5,
            Op::Add | Op::Subtract => 6,
            Op::Multiply | Op::Divide => 7,
            Op::Not => 0,
        }
    }
}

/// The way in which the elements of a list literal were separated.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ListCommas {
    /// Commas between all elements.
    All,
    /// Some elements are separated by a newline only.
    Newlines,
}

/// An expression. Its position is [`super::Tree::pos`].
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Expr {
    /// Something the parser could not read.
    Bad,
    /// `_|_`.
    Bottom,
    /// A name, `_` (top) included.
    Ident(Name),
    /// A number, string, bytes, `null`, `true`, `false`.
    Literal(LitKind, Text),
    /// Literal pieces and expressions in turn; it starts and ends with a piece.
    Interpolation(Exprs),
    /// `{...}`, or the value of `a: b: 1` (then `rbrace` is `Pos::NONE` and `braces` false).
    Struct {
        /// The members.
        decls: Decls,
        /// True if there are braces; the opening one is the expression's position.
        braces: bool,
        /// The closing brace.
        rbrace: Pos,
    },
    /// `[...]`. As a label: a pattern constraint, with exactly one element.
    List {
        /// Elements: expressions, comprehensions, and an [`Expr::Ellipsis`] at the end.
        items: Exprs,
        /// The separators between the elements.
        commas: ListCommas,
        /// The closing bracket.
        rbrack: Pos,
    },
    /// `...` or `...T` at the end of a list.
    Ellipsis(Option<ExprId>),
    /// A comprehension, as a list element or declaration.
    Comprehension {
        /// The clauses in order.
        clauses: Clauses,
        /// The struct it yields.
        body: ExprId,
        /// `else`, `otherwise` or `fallback`.
        orelse: Option<NonZeroU32>,
    },
    /// Old style alias `X=expr`, as a label, pattern or value.
    Alias(Alias),
    /// A prefix operator: `+ - ! * == != < <= > >= =~ !~`.
    Unary(Op, ExprId),
    /// A binary operator with its own position.
    Binary(Op, ExprId, ExprId, Pos),
    /// `(x)` with the position of `)`. As a label: a dynamic field.
    Paren(ExprId, Pos),
    /// `x.sel`; the selector is an identifier or a string literal.
    Selector(ExprId, ExprId),
    /// `x[index]` with the position of `]`.
    Index(ExprId, ExprId, Pos),
    /// `x[lo:hi]`.
    Slice {
        /// The list or bytes.
        x: ExprId,
        /// The first index and that after the last, see [`super::Tree::ends`].
        ends: Ends,
        /// The closing bracket.
        rbrack: Pos,
    },
    /// `f(args)`.
    Call {
        /// The function.
        fun: ExprId,
        /// The arguments, see [`super::Tree::args`].
        args: Args,
        /// The closing parenthesis.
        rparen: Pos,
    },
    /// `x...`: opens a closed struct (experiment `explicitopen`); the position of `...`.
    Open(ExprId, Pos),
    /// `x?` in a `try` (experiment `try`); the position of `?`.
    Optional(ExprId, Pos),
}

// There are many.
const _: () = assert!(size_of::<Expr>() == 16);

/// `X=expr`.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Alias {
    /// The alias name; its position is the expression's.
    pub name: Name,
    /// The position of `=`.
    pub equal: Pos,
    /// The expression that it names.
    pub expr: ExprId,
}

/// True if a field has `?` or `!`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Constraint {
    /// A regular field.
    None,
    /// `a?: x`.
    Optional,
    /// `a!: x`.
    Required,
}

/// A field.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Field {
    /// The label: [`Expr::Ident`] (keywords too), [`Expr::Literal`] string or bytes,
    /// [`Expr::Interpolation`], [`Expr::Paren`] (dynamic), [`Expr::List`] (pattern, whose element
    /// may be an [`Expr::Alias`]), or an [`Expr::Alias`] of one of these.
    pub label: ExprId,
    /// `?` or `!`.
    pub constraint: Constraint,
    /// The colon.
    pub colon: Pos,
    /// The value.
    pub value: ExprId,
    /// One more than the index of the rare parts, 0 for none; see [`super::Tree::extra`].
    pub(crate) extra: u32,
}

/// The rare parts of a field.
#[derive(Clone, Copy, PartialEq, Debug, Default)]
pub struct FieldExtra {
    /// `~X` or `~(K,V)` after the label.
    pub alias: Option<PostfixAlias>,
    /// Attributes after the value.
    pub attrs: Attrs,
}

/// `~X` (names the field) or `~(K,V)` (names label and field).
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct PostfixAlias {
    /// The position of `~`.
    pub tilde: Pos,
    /// The name of the label.
    pub label: Option<Ident>,
    /// The name of the field.
    pub field: Ident,
}

/// An import declaration.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Import {
    /// The position of `import`.
    pub pos: Pos,
    /// The position of `(`, if there is one.
    pub lparen: Pos,
    /// The specifications.
    pub specs: Specs,
    /// The position of `)`, if there is one.
    pub rparen: Pos,
}

/// One import.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct ImportSpec {
    /// The name given in the file.
    pub name: Option<Ident>,
    /// The path, a string literal with its quotes.
    pub path: Text,
    /// The position of the path.
    pub path_pos: Pos,
}

/// A member of a struct or file.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Decl {
    /// Something the parser could not read.
    Bad {
        /// The position at which it starts.
        pos: Pos,
    },
    /// A field.
    Field(Field),
    /// `let name = value`.
    Let {
        /// The position of `let`.
        let_pos: Pos,
        /// The name.
        name: Ident,
        /// The position of `=`.
        equal: Pos,
        /// The value.
        value: ExprId,
    },
    /// An embedded expression.
    Embed(ExprId),
    /// `...`.
    Ellipsis {
        /// The position of `...`.
        pos: Pos,
    },
    /// A comprehension; the expression is an [`Expr::Comprehension`].
    Comprehension(ExprId),
    /// A declaration attribute.
    Attribute(AttrId),
    /// `package name`; in files only.
    Package {
        /// The position of `package`.
        pos: Pos,
        /// The name.
        name: Ident,
    },
    /// An import declaration; in files only.
    Import(Import),
}

/// `@name(body)`.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Attribute {
    /// The position of `@`.
    pub pos: Pos,
    /// The whole text with `@`, name and parentheses.
    pub text: Text,
}

/// A clause of a comprehension.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Clause {
    /// `for k, v in source`.
    For {
        /// The position of `for`.
        pos: Pos,
        /// The key, if there are two names.
        key: Option<Ident>,
        /// The value.
        value: Ident,
        /// The position of `in`.
        in_pos: Pos,
        /// The list or struct to iterate over.
        source: ExprId,
    },
    /// `if cond`.
    If {
        /// The position of `if`.
        pos: Pos,
        /// The condition.
        cond: ExprId,
    },
    /// `let name = value`.
    Let {
        /// The position of `let`.
        pos: Pos,
        /// The name.
        name: Ident,
        /// The value.
        value: ExprId,
    },
    /// `try` before a struct, or `try name = value` (experiment `try`).
    Try {
        /// The position of `try`.
        pos: Pos,
        /// Name and value.
        binding: Option<(Ident, ExprId)>,
    },
}

impl Clause {
    /// Returns the position at which the clause starts.
    pub fn pos(&self) -> Pos {
        match *self {
            Clause::For { pos, .. }
            | Clause::If { pos, .. }
            | Clause::Let { pos, .. }
            | Clause::Try { pos, .. } => pos,
        }
    }
}

/// The keyword of the last part of a comprehension.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ElseKind {
    /// `else`.
    Else,
    /// `otherwise`.
    Otherwise,
    /// `fallback`.
    Fallback,
}

/// The part that a comprehension yields if its clauses yield nothing.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Else {
    /// The keyword.
    pub kind: ElseKind,
    /// Its position.
    pub pos: Pos,
    /// The struct.
    pub body: ExprId,
}

/// One `//` comment.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Comment {
    /// The position at which it starts.
    pub pos: Pos,
    /// The text with its slashes, without the line's end.
    pub text: Text,
}

/// Comments on consecutive lines.
#[derive(Clone, PartialEq, Debug)]
pub struct CommentGroup {
    /// Where it is in relation to its node.
    pub side: Side,
    /// Which code it touches.
    pub touches: Touches,
    /// The comments.
    pub list: Vec<Comment>,
}

/// The place of a comment in relation to the node that has it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Side {
    /// Before the node.
    Before,
    /// In the empty brackets of the node, or between the names of a loop.
    Inside,
    /// After the node.
    After,
}

/// The code that a comment touches.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Touches {
    /// It ends the line of the token before it.
    Previous,
    /// It is directly above the next token, which makes it a doc comment.
    Next,
    /// It has lines of its own, and no token is directly below it.
    Nothing,
}

impl CommentGroup {
    /// Returns true for a doc comment.
    pub(crate) fn is_doc(&self) -> bool {
        self.touches == Touches::Next
    }

    /// Returns true if it ends a line of code.
    pub fn ends_line(&self) -> bool {
        self.touches == Touches::Previous
    }
}

#[allow(dead_code, reason = "keeps the sizes the memory budget counts on")]
const SIZES: () = {
    assert!(std::mem::size_of::<Expr>() <= 24);
    assert!(std::mem::size_of::<Decl>() <= 32);
    assert!(std::mem::size_of::<DeclId>() == 4);
};
