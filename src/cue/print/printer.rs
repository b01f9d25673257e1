//! The state of one run of the value printer, and its entry points.

mod build;
mod comments;
mod evaluated;
mod literals;
mod names;
mod outside;
mod recent;
mod scope;
mod written;

use rustc_hash::FxHashSet;

use super::order::Orders;
use crate::eval::Evaluator;
use crate::eval::error::ErrId;
use crate::eval::kind::{ArcType, Kind};
use crate::eval::label::Label;
use crate::eval::limit::PART_BYTES;
use crate::eval::value::{Data, Val};
use crate::eval::vertex::VId;
use crate::syntax::format::{Node, Style, format};
use crate::syntax::simplify::simplify_labels;
use crate::syntax::source::{Pos, Rel};
use crate::syntax::tree::{Decl, DeclId, Expr, ExprId, Ident, NodeId, Op, Tree};
use build::Build;
use outside::Outside;
use recent::Recent;
use scope::{Block, Level};

/// The approximate number of nodes and list entries in one part of a value.
const NODES_A_PART: usize = 2;

/// The name under which a closed value is printed at the top of a file.
const WRAPPER: &str = "_#def";

/// Selects the parts of a value that are printed, and their form.
#[derive(Clone, Debug)]
pub struct Profile {
    /// True if only defaults are printed where there are some.
    pub take_defaults: bool,
    /// True if incomplete values are errors.
    pub is_final: bool,
    /// True if optional fields are shown.
    pub optional: bool,
    /// True if definitions are shown.
    pub definitions: bool,
    /// True if hidden fields of the package are shown.
    pub hidden: bool,
    /// True if attributes are shown.
    pub attributes: bool,
    /// True if doc comments are shown.
    pub docs: bool,
    /// True if errors are printed as values.
    pub errors: bool,
    /// The id of the package whose hidden fields are shown; `_` if it has none.
    pub package: String,
    /// A package clause to print, or nothing.
    pub clause: Option<String>,
    /// If true, the value is printed as equivalent source.
    pub source: bool,
    /// If true, references into packages other than the standard ones are inlined.
    pub inline: bool,
    /// If true, the targets of references to the outside are included, so that the output stands
    /// alone.
    pub contained: bool,
}

impl Profile {
    /// Returns the profile of `cue eval` without flags.
    pub fn eval(package: &str) -> Self {
        Self {
            take_defaults: true,
            is_final: false,
            optional: false,
            definitions: true,
            hidden: false,
            attributes: false,
            docs: false,
            errors: false,
            package: package.to_owned(),
            clause: None,
            source: false,
            inline: false,
            contained: true,
        }
    }

    /// Returns the profile of `cue def`.
    pub fn def(package: &str) -> Self {
        Self {
            take_defaults: false,
            optional: true,
            hidden: true,
            attributes: true,
            docs: true,
            source: true,
            ..Self::eval(package)
        }
    }

    /// Returns the profile of `cue export --out cue`.
    pub fn export(package: &str) -> Self {
        Self {
            is_final: true,
            definitions: false,
            docs: true,
            ..Self::eval(package)
        }
    }
}

/// Prints a value as a CUE file. An empty value is a single newline.
///
/// # Errors
/// Fails if the output is too large, which can happen because shared values are copied.
pub fn print_value(
    ev: &mut Evaluator,
    v: Val,
    profile: &Profile,
    style: Style,
) -> Result<String, ErrId> {
    let tree = value_tree(ev, v, profile)?;
    Ok(text(ev, tree, profile, style))
}

/// Prints the source of a value as if it were not inside a definition. Definitions that it refers
/// to stay closed.
///
/// # Errors
/// Fails if the value has too many parts.
pub fn print_open(
    ev: &mut Evaluator,
    v: VId,
    profile: &Profile,
    style: Style,
) -> Result<String, ErrId> {
    let tree = file(ev, Val::of(v), profile, false)?;
    Ok(text(ev, tree, profile, style))
}

fn text(ev: &mut Evaluator, mut tree: Tree, profile: &Profile, style: Style) -> String {
    if style.simplify {
        simplify_labels(&mut tree, &mut ev.names);
    }
    let alone = match *tree.decl_list(tree.decls) {
        [only] => match tree.decl(only) {
            Decl::Embed(x) => Some(x),
            _ => None,
        },
        _ => None,
    };
    let mut text = match alone {
        Some(x) => {
            begin_at_once(&mut tree, x);
            format(&tree, &ev.names, Node::Expr(x), style) + "\n"
        }
        None => format(&tree, &ev.names, Node::File, style),
    };
    // These stand on a line of their own, even at the head of a file.
    let is_let = |d: &DeclId| matches!(tree.decl(*d), Decl::Let { .. });
    let own_line = match tree.decl_list(tree.decls) {
        [first, rest @ ..] => match tree.decl(*first) {
            Decl::Let { .. } | Decl::Comprehension(_) => true,
            Decl::Embed(_) => !rest.is_empty() && rest.iter().all(is_let),
            _ => false,
        },
        [] => false,
    };
    if text.starts_with('\n') && !own_line && !profile.source {
        text.remove(0);
    }
    if text.is_empty() {
        "\n".to_owned()
    } else {
        text
    }
}

/// Removes the white space before an expression that is printed alone. Its first label then has a
/// position, which allows the short form `a: b: 1`.
fn begin_at_once(tree: &mut Tree, x: ExprId) {
    let mut x = x;
    loop {
        x = match tree.expr(x) {
            Expr::Binary(_, left, _, _) => left,
            Expr::Selector(y, _) | Expr::Index(y, ..) | Expr::Open(y, _) => y,
            Expr::Slice { x: y, .. } | Expr::Call { fun: y, .. } => y,
            Expr::Struct { decls, .. } if !tree.pos(x).is_valid() => {
                let Some(first) = tree.decl_list(decls).first().copied() else {
                    return;
                };
                match tree.decl(first) {
                    Decl::Field(mut f) => {
                        let label = tree.expr(f.label);
                        if !matches!(label, Expr::Alias(_)) {
                            // The node may serve other fields as well.
                            tree.exprs.push(label);
                            tree.expr_pos.push(Pos::wish(Rel::NoSpace));
                            f.label = ExprId(tree.exprs.len() as u32 - 1);
                            tree.decl_nodes[first.0 as usize] = Decl::Field(f);
                        }
                        return;
                    }
                    Decl::Embed(y) => y,
                    _ => return,
                }
            }
            _ => return,
        };
    }
}

/// Returns a value as the syntax tree of a file.
///
/// # Errors
/// Fails if the value has too many parts.
pub(crate) fn value_tree(ev: &mut Evaluator, v: Val, profile: &Profile) -> Result<Tree, ErrId> {
    file(ev, v, profile, true)
}

fn file(
    ev: &mut Evaluator,
    value: Val,
    profile: &Profile,
    stays_closed: bool,
) -> Result<Tree, ErrId> {
    let declared = value.vertex().unwrap_or_default();
    let is_package = ev.packages.iter().any(|package| package.root == declared);
    let mut outside = (profile.contained && !is_package || profile.inline).then(Outside::default);
    loop {
        let mut printer = Printer::new(ev, profile, declared, outside);
        let decls = printer.declarations(value, stays_closed);
        if printer.is_full {
            return Err(printer.ev.over_limit());
        }

        outside = printer
            .outside
            .take()
            .and_then(|outside| outside.counted(printer.ev));
        if outside.is_none() {
            return Ok(printer.into_file(decls));
        }
    }
}

struct Printer<'a> {
    ev: &'a mut Evaluator,
    profile: &'a Profile,
    out: Build,
    root: VId,
    /// True if the value is printed as [`WRAPPER`].
    is_wrapped: bool,
    /// The open blocks. The first is for the `let` clauses at the end of the file.
    blocks: Vec<Block>,
    levels: Vec<Level>,
    /// The evaluated values that are being printed.
    inside: FxHashSet<VId>,
    /// The number of definitions around the current value.
    definitions: u32,
    /// The aliases of the values that are being printed: as written and as printed.
    value_aliases: Vec<(String, String)>,
    names: names::NewNames,
    /// The paths of the packages in use, each with its name if that is not the usual one.
    imports: Vec<(Option<String>, String)>,
    outside: Option<Outside>,
    /// Values of fields that are printed the same wherever they stand.
    leaves: Recent<Data>,
    bare_labels: Recent<Label>,
    orders: Orders,
    /// The bytes of the output that are not in the tree: repeated nodes and indentation.
    repeated: usize,
    /// True if the value has too many parts. The rest of it is skipped.
    is_full: bool,
}

impl<'a> Printer<'a> {
    fn new(
        ev: &'a mut Evaluator,
        profile: &'a Profile,
        root: VId,
        outside: Option<Outside>,
    ) -> Self {
        Self {
            ev,
            profile,
            out: Build::default(),
            root,
            is_wrapped: false,
            blocks: vec![Block::default()],
            levels: Vec::new(),
            inside: FxHashSet::default(),
            definitions: 0,
            value_aliases: Vec::new(),
            names: names::NewNames::default(),
            imports: Vec::new(),
            outside,
            leaves: Recent::new(),
            bare_labels: Recent::new(),
            orders: Orders::default(),
            repeated: 0,
            is_full: false,
        }
    }

    /// Returns the members of the file, without its head.
    fn declarations(&mut self, value: Val, stays_closed: bool) -> Vec<DeclId> {
        let printed = if self.profile.source && !self.ev.conjuncts(self.root).is_empty() {
            self.source_of_root(stays_closed)
        } else {
            self.value(value)
        };
        let mut decls = match self.out.tree.expr(printed) {
            _ if self.is_wrapped => {
                let name = self.ev.names.intern(WRAPPER);
                let first = self.out.expr_at(Expr::Ident(name), Pos::wish(Rel::Newline));
                let label = self.ident(WRAPPER);
                vec![
                    self.out.embed(first),
                    self.field(label, ArcType::Member, printed, &[]),
                ]
            }
            Expr::Struct { decls, .. } => self.out.tree.decl_list(decls).to_vec(),
            _ => vec![self.out.embed(printed)],
        };

        for number in 0.. {
            decls.extend(self.needed_lets());
            let Some(clause) = self.outside_let(number) else {
                break;
            };
            decls.push(clause);
        }
        decls
    }

    fn source_of_root(&mut self, stays_closed: bool) -> ExprId {
        let value = self.ev.deref(self.root);
        let is_closed =
            self.closes(self.root) || self.closes(value) || self.ev.node(value).has_definition();
        self.is_wrapped = stays_closed
            && is_closed
            && self.ev.parent(self.root).is_some()
            && self.ev.kind(Val::of(value)).meets(Kind::STRUCT);
        self.definitions = u32::from(self.is_wrapped);
        let conjuncts = self.written_conjuncts(self.root);
        self.merged(conjuncts, self.root)
    }

    /// Returns true if the output would exceed the limit with `v`.
    fn has_no_room(&mut self, v: VId) -> bool {
        let tree = &self.out.tree;
        let nodes = tree.exprs.len() + tree.decl_nodes.len();
        let parts = (nodes + tree.expr_lists.len() + tree.decl_lists.len()) / NODES_A_PART;
        let texts = (tree.own.len() + self.repeated) / PART_BYTES as usize;
        if !self.is_full && parts + texts > self.ev.view().most_parts() {
            self.ev.meter().too_many_parts(v);
            self.is_full = true;
        }
        self.is_full
    }

    /// Joins operands with an operator. Without any, the result is `_`.
    fn joined(&mut self, op: Op, operands: &[ExprId]) -> ExprId {
        self.out
            .chain(op, operands)
            .unwrap_or_else(|| self.ident("_"))
    }

    /// Returns the indentation of the lines of a string.
    fn indent(&self) -> String {
        "\t".repeat(self.blocks.len() - 1)
    }

    fn into_file(mut self, own: Vec<DeclId>) -> Tree {
        let mut decls = self.head();
        if !self.imports.is_empty() && self.profile.contained {
            decls.push(self.out.imports(&mut self.ev.names, &self.imports));
        }
        decls.extend(own);
        self.out.tree.decls = self.out.decls(&decls);
        self.out.tree
    }

    /// Returns the package clause, with the comments and attributes before it.
    fn head(&mut self) -> Vec<DeclId> {
        let head = self.ev.origins().file_head(if self.profile.source {
            self.root
        } else {
            VId::NONE
        });
        let mut decls = self.attribute_members(if self.profile.attributes {
            &head.attributes
        } else {
            &[]
        });
        let name = self
            .profile
            .clause
            .as_ref()
            .map(|name| self.ev.names.intern(name))
            .or(head.package);
        let clause = name.map(|name| {
            self.out.decl(Decl::Package {
                pos: Pos::NONE,
                name: Ident {
                    name,
                    pos: Pos::NONE,
                },
            })
        });
        if self.profile.docs {
            self.put_docs(head.docs, clause.map_or(NodeId::File, NodeId::Decl));
        }
        decls.extend(clause);
        decls
    }
}
