//! The program that the evaluator runs: expressions with resolved references, in flat tables.

mod origins;
mod queries;

use super::kind::ArcType;
use super::label::Label;
use super::value::Val;
use crate::syntax::source::Pos;
use crate::syntax::tree;
use origins::Origins;

pub use crate::syntax::tree::Op;

macro_rules! ids {
    ($($(#[$doc:meta])* $name:ident),* $(,)?) => { $(
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Debug, Default)]
        #[allow(unreachable_pub, reason = "some ids are private to the crate")]
        pub struct $name(pub(crate) u32);
        #[allow(unreachable_pub, reason = "some ids are private to the crate")]
        impl $name {
            #[allow(dead_code, reason = "all ids have the same two helpers")]
            pub(crate) const NONE: $name = $name(0);
            #[allow(dead_code, reason = "all ids have the same two helpers")]
            #[doc(hidden)]
            pub fn is_some(self) -> bool { self.0 != 0 }
            #[allow(dead_code, reason = "all ids have the same two helpers")]
            pub(crate) fn i(self) -> usize { self.0 as usize }
        }
    )* };
}
pub(crate) use ids;

ids! {
    /// An expression of the program; 0 is none.
    XId,
    /// A declaration of the program; 0 is none.
    DId,
    /// A struct literal of the program; 0 is none.
    SId,
    /// A comprehension of the program; 0 is none.
    CId,
}

/// A range of entries in one of the side tables.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Run {
    pub(crate) start: u32,
    pub(crate) len: u32,
}

impl Run {
    pub(crate) fn range(self) -> std::ops::Range<usize> {
        self.start as usize..(self.start + self.len) as usize
    }
}

/// An expression. `up` counts the frames between it and the one that declares a name.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Expr {
    /// A literal, a type, a predeclared value or function, or an injected value.
    Val(Val),
    /// `{...}`.
    Struct(SId),
    /// `[...]`; elements are in `Program::elems`.
    List(Run),
    /// `<x` and the like.
    Bound(Op, XId),
    /// A field of an enclosing struct.
    Field {
        /// The number of frames to go up.
        up: u32,
        /// The field.
        label: Label,
        /// Marked with `?`.
        optional: bool,
    },
    /// The value of an enclosing field (`X={...}`, `self`).
    ValueRef {
        /// The number of frames to go up, plus one.
        up: u32,
        /// The name written.
        label: Label,
    },
    /// The label that a pattern matched.
    LabelRef {
        /// The number of frames to go up.
        up: u32,
        /// The name written.
        label: Label,
    },
    /// A field whose label is computed.
    DynamicRef {
        /// The number of frames to go up.
        up: u32,
        /// The expression of the label, in that frame.
        label: XId,
        /// The name written.
        name: Label,
    },
    /// A `let`.
    Let {
        /// The number of frames to go up.
        up: u32,
        /// The private label of the let.
        label: Label,
    },
    /// An imported package: index in `Program::imports`.
    Import(u32, Label),
    /// `x.sel`.
    Selector {
        /// The struct.
        x: XId,
        /// The field.
        sel: Label,
        /// The position of the selector.
        pos: Pos,
        /// Marked with `?`.
        optional: bool,
    },
    /// `x[index]`.
    Index {
        /// The list or struct.
        x: XId,
        /// The index.
        index: XId,
        /// Marked with `?`.
        optional: bool,
    },
    /// `x[lo:hi]`; absent ends are 0.
    Slice(XId, XId, XId),
    /// An interpolation; true for bytes. Parts are in `Program::args`.
    Interpolation(bool, Run),
    /// `-x`, `+x`, `!x`.
    Unary(Op, XId),
    /// A binary operator other than `|`.
    Binary(Op, XId, XId),
    /// `x...`.
    Open(XId),
    /// A call; arguments are in `Program::args`.
    Call(XId, Run),
    /// `a | *b`; items are in `Program::disjuncts`. True if one is marked.
    Disjunction(Run, bool),
}

/// An element of a list literal.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Elem {
    /// A plain element.
    Expr(XId),
    /// A comprehension.
    Comprehension(CId),
    /// `...` or `...T` (0 without T).
    Ellipsis(XId, Pos),
}

/// A member of a struct literal.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Decl {
    /// A field with a fixed label.
    Field {
        /// The label.
        label: Label,
        /// `?`, `!` or neither.
        arc: ArcType,
        /// The value.
        value: XId,
    },
    /// A let.
    Let {
        /// Its private label.
        label: Label,
        /// True if it is in a loop, so that its value may differ between iterations.
        multi: bool,
        /// The value.
        value: XId,
    },
    /// `[filter]: value`.
    Pattern {
        /// The pattern.
        filter: XId,
        /// The value.
        value: XId,
        /// The alias of the label, for printing.
        label: Label,
    },
    /// `(key): value`.
    Dynamic {
        /// The expression of the label.
        key: XId,
        /// `?`, `!` or neither.
        arc: ArcType,
        /// The value.
        value: XId,
        /// True if the label has a name (`~(L,V)`).
        named: bool,
    },
    /// `...`.
    Ellipsis,
    /// A comprehension.
    Comprehension(CId),
    /// An embedded expression.
    Embed(XId),
}

/// A struct literal or the body of a file.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct StructLit {
    /// Its members in `Program::decl_lists`.
    pub decls: Run,
    /// The position at which it starts.
    pub pos: Pos,
    /// True if it is the body of a file.
    pub is_file: bool,
    /// True if comprehensions or expressions are embedded.
    pub embeds: bool,
    /// True if there are lets, or aliases of labels.
    pub names: bool,
}

impl StructLit {
    /// Creates a literal that has only fields: no embeddings, aliases or `let` clauses.
    pub(crate) fn of_fields(decls: Run, pos: Pos) -> StructLit {
        StructLit {
            decls,
            pos,
            is_file: false,
            embeds: false,
            names: false,
        }
    }
}

/// A clause of a comprehension.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Clause {
    /// `for k, v in source`.
    For {
        /// The name of the key, or `Label::NONE`.
        key: Label,
        /// The name of the value, or `Label::NONE`.
        value: Label,
        /// The list or struct to iterate over.
        source: XId,
        /// The position of the clause.
        pos: Pos,
    },
    /// `if cond`.
    If {
        /// The condition.
        cond: XId,
        /// The position of the clause.
        pos: Pos,
    },
    /// `let name = value`.
    Let {
        /// The name.
        label: Label,
        /// The value.
        value: XId,
        /// The position of the clause.
        pos: Pos,
    },
    /// `try`, with a name and an expression or without.
    Try {
        /// The name, or none.
        label: Label,
        /// The expression; 0 in the struct form.
        value: XId,
        /// The position of the clause.
        pos: Pos,
    },
}

impl Clause {
    /// Returns the source, condition or value of the clause. It is 0 for a `try` without an
    /// expression.
    pub fn value(&self) -> XId {
        match *self {
            Clause::For { source: x, .. }
            | Clause::If { cond: x, .. }
            | Clause::Let { value: x, .. }
            | Clause::Try { value: x, .. } => x,
        }
    }
}

/// A comprehension.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Comprehension {
    /// Its clauses in `Program::clauses`.
    pub clauses: Run,
    /// The struct it yields.
    pub body: XId,
    /// The struct that it yields if its clauses yield nothing, or 0.
    pub orelse: XId,
    /// The position at which it starts.
    pub pos: Pos,
    /// The syntax: file and expression.
    pub node: (u32, tree::ExprId),
}

/// The index of the tree and the syntax node that something was lowered from. It is `None` for
/// generated code.
pub(crate) type Origin<T> = Option<(u32, T)>;

/// A parsed file the program keeps.
#[derive(Clone, Debug)]
pub struct Source {
    /// The tree.
    pub tree: std::sync::Arc<tree::Tree>,
    /// The ID of the package, which is part of its hidden labels.
    pub package: std::sync::Arc<str>,
}

/// A resolved import.
#[derive(Clone, Debug)]
pub struct Import {
    /// The path as written, with a qualifier if there is one.
    pub path: String,
    /// The package: index of a loaded package, or none for the standard library.
    pub package: Option<u32>,
}

/// The expressions of all loaded packages. Index 0 of every table is unused.
#[derive(Clone, Debug, Default)]
pub struct Program {
    pub(crate) exprs: Vec<Expr>,
    pub(crate) expr_pos: Vec<Pos>,
    expr_origin: Origins,
    pub(crate) decls: Vec<Decl>,
    pub(crate) decl_pos: Vec<Pos>,
    decl_origin: Origins,
    /// The literal that each declaration is a member of.
    decl_struct: Vec<SId>,
    /// The value of each `let`, by its label.
    lets: rustc_hash::FxHashMap<Label, XId>,
    pub(crate) structs: Vec<StructLit>,
    pub(crate) comprehensions: Vec<Comprehension>,
    pub(crate) decl_lists: Vec<DId>,
    pub(crate) elems: Vec<Elem>,
    pub(crate) args: Vec<XId>,
    pub(crate) disjuncts: Vec<(XId, bool)>,
    pub(crate) clauses: Vec<Clause>,
    pub(crate) imports: Vec<Import>,
    pub(crate) trees: Vec<Source>,
    /// Literals that are the members of whole files, with the index of their tree.
    pub(crate) files: Vec<(SId, u32)>,
}

impl Program {
    /// Creates an empty program.
    pub fn new() -> Program {
        let mut p = Program::default();
        p.exprs.push(Expr::Val(Val::UNSET));
        p.expr_pos.push(Pos::NONE);
        p.expr_origin.push(None);
        p.decls.push(Decl::Ellipsis);
        p.decl_pos.push(Pos::NONE);
        p.decl_origin.push(None);
        p.decl_struct.push(SId::NONE);
        let empty = StructLit::of_fields(Run::default(), Pos::NONE);
        p.structs.push(empty);
        let node = (u32::MAX, tree::ExprId(0));
        let (clauses, body) = (Run::default(), XId::NONE);
        p.comprehensions.push(Comprehension {
            clauses,
            body,
            orelse: XId::NONE,
            pos: Pos::NONE,
            node,
        });
        p
    }

    /// Returns an expression.
    pub fn expr(&self, x: XId) -> Expr {
        self.exprs[x.i()]
    }

    /// Returns the position at which an expression starts.
    pub fn pos(&self, x: XId) -> Pos {
        match self.exprs[x.i()] {
            Expr::Val(v) => v.pos,
            _ => self.expr_pos[x.i()],
        }
    }

    /// Returns the syntax an expression was made from.
    pub fn origin(&self, x: XId) -> Option<(&Source, tree::ExprId)> {
        let (tree, node) = self.expr_origin.get(x.i())?;
        Some((self.trees.get(tree as usize)?, tree::ExprId(node)))
    }

    /// Returns a declaration.
    pub fn decl(&self, d: DId) -> Decl {
        self.decls[d.i()]
    }

    /// Returns the position at which a declaration starts.
    pub fn decl_pos(&self, d: DId) -> Pos {
        self.decl_pos[d.i()]
    }

    /// Returns the syntax a declaration was made from.
    pub(crate) fn decl_origin(&self, d: DId) -> Option<(&Source, tree::DeclId)> {
        let (tree, node) = self.decl_origin.get(d.i())?;
        Some((self.trees.get(tree as usize)?, tree::DeclId(node)))
    }

    /// Returns a struct literal.
    pub(crate) fn struct_lit(&self, s: SId) -> StructLit {
        self.structs[s.i()]
    }

    /// Returns the members of a struct literal in order.
    pub(crate) fn struct_decls(&self, s: SId) -> &[DId] {
        &self.decl_lists[self.structs[s.i()].decls.range()]
    }

    /// Returns the literal that a declaration is a member of.
    pub(crate) fn decl_struct(&self, d: DId) -> SId {
        self.decl_struct[d.i()]
    }

    /// Adds a literal with these members.
    pub(crate) fn add_struct(&mut self, decls: &[DId], lit: StructLit) -> SId {
        let s = SId(self.structs.len() as u32);
        let run = Run {
            start: self.decl_lists.len() as u32,
            len: decls.len() as u32,
        };
        self.decl_lists.extend_from_slice(decls);
        for d in decls {
            self.decl_struct[d.i()] = s;
        }
        self.structs.push(StructLit { decls: run, ..lit });
        s
    }

    /// Returns a comprehension.
    pub fn comprehension(&self, c: CId) -> Comprehension {
        self.comprehensions[c.i()]
    }

    /// Returns the clauses of a comprehension.
    pub fn clause_list(&self, run: Run) -> &[Clause] {
        &self.clauses[run.range()]
    }

    /// Returns the elements of a list literal.
    pub fn elem_list(&self, run: Run) -> &[Elem] {
        &self.elems[run.range()]
    }

    /// Returns the arguments of a call, or the parts of an interpolation.
    pub fn arg_list(&self, run: Run) -> &[XId] {
        &self.args[run.range()]
    }

    /// Returns the disjuncts of a disjunction, each with true if it is marked as a default.
    pub(crate) fn disjunct_list(&self, run: Run) -> &[(XId, bool)] {
        &self.disjuncts[run.range()]
    }

    /// Returns the value of a declaration, or 0 if it has none.
    pub(crate) fn decl_value(&self, d: DId) -> XId {
        match self.decls[d.i()] {
            Decl::Field { value, .. }
            | Decl::Let { value, .. }
            | Decl::Pattern { value, .. }
            | Decl::Dynamic { value, .. } => value,
            Decl::Embed(x) => x,
            Decl::Ellipsis | Decl::Comprehension(_) => XId::NONE,
        }
    }

    /// Adds to `out` the operands and arguments of an expression, which share its frame. An absent
    /// one is 0. References and literals have none.
    pub(crate) fn push_operands(&self, x: XId, out: &mut Vec<XId>) {
        match self.expr(x) {
            Expr::Bound(_, y) | Expr::Unary(_, y) | Expr::Open(y) => out.push(y),
            Expr::Binary(_, a, b) => out.extend([a, b]),
            Expr::Slice(y, lo, hi) => out.extend([y, lo, hi]),
            Expr::Interpolation(_, run) => out.extend_from_slice(self.arg_list(run)),
            Expr::Call(f, run) => {
                out.push(f);
                out.extend_from_slice(self.arg_list(run));
            }
            Expr::Disjunction(run, _) => {
                out.extend(self.disjunct_list(run).iter().map(|(y, _)| *y));
            }
            Expr::Val(_)
            | Expr::Struct(_)
            | Expr::List(_)
            | Expr::Field { .. }
            | Expr::ValueRef { .. }
            | Expr::LabelRef { .. }
            | Expr::DynamicRef { .. }
            | Expr::Let { .. }
            | Expr::Import(..)
            | Expr::Selector { .. }
            | Expr::Index { .. } => {}
        }
    }

    #[inline]
    pub(crate) fn add(&mut self, expr: Expr, pos: Pos, origin: Origin<tree::ExprId>) -> XId {
        self.exprs.push(expr);
        self.expr_pos.push(pos);
        self.expr_origin
            .push(origin.map(|(tree, node)| (tree, node.0)));
        XId(self.exprs.len() as u32 - 1)
    }

    /// Adds an expression that has no source.
    pub(crate) fn add_made(&mut self, expr: Expr, pos: Pos) -> XId {
        self.add(expr, pos, None)
    }

    pub(crate) fn add_decl(&mut self, decl: Decl, pos: Pos, origin: Origin<tree::DeclId>) -> DId {
        if let Decl::Let { label, value, .. } = decl {
            self.lets.insert(label, value);
        }
        self.decls.push(decl);
        self.decl_pos.push(pos);
        self.decl_origin
            .push(origin.map(|(tree, node)| (tree, node.0)));
        self.decl_struct.push(SId::NONE);
        DId(self.decls.len() as u32 - 1)
    }

    /// Returns the experiments of the file that contains an expression.
    pub(crate) fn experiments(&self, x: XId) -> tree::Experiments {
        self.origin(x)
            .map(|(s, _)| s.tree.experiments)
            .unwrap_or_default()
    }
}
