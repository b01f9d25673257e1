//! The state of one run of the value printer, and its entry points.

mod build;
mod comments;
mod definition;
mod imports;
mod merge;
mod names;
mod order_of_conjuncts;
mod pivot;
mod ranges;
mod recent;
mod source;
mod value;

use rustc_hash::{FxHashMap, FxHashSet};

use super::deeper;
use super::order::{Around, Orders};
use crate::eval::Evaluator;
use crate::eval::error::ErrId;
use crate::eval::label::Label;
use crate::eval::limit::PART_BYTES;
use crate::eval::program::XId;
use crate::eval::value::{Data, Val};
use crate::eval::vertex::VId;
use crate::syntax::format::{Node, Style, format};
use crate::syntax::simplify::simplify_labels;
use crate::syntax::source::{Pos, Rel};
use crate::syntax::tree::{Decl, DeclId, Expr, ExprId, Ident, Tree};
use build::Build;
use imports::{Entry, sort_by_use};
use recent::Recent;

/// The approximate number of nodes and list entries in one part of a value.
const NODES_A_PART: usize = 2;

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
    let mut printer = Printer::new(ev, profile);
    printer.names.root = Some(v);
    printer.start(v);
    let (x, head) = (printer.merged_vertex(v), printer.head(v));
    let tree = printer.into_file(x, head)?;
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
pub fn value_tree(ev: &mut Evaluator, v: Val, profile: &Profile) -> Result<Tree, ErrId> {
    let mut printer = Printer::new(ev, profile);
    if let Data::Vertex(x) = v.data {
        printer.names.root = Some(x);
    }
    let (x, head) = match v.data {
        Data::Vertex(x) if profile.source => (printer.definition(x), printer.head(x)),
        _ => (printer.plain(v), printer.wanted_clause()),
    };
    printer.into_file(x, head)
}

/// A member of the struct that is being printed.
#[derive(Clone, Copy, Debug)]
enum Member {
    Decl(DeclId),
    /// A `let`, by its index in the printer's list. It is only printed if something refers to it.
    Let(usize),
}

/// A struct (or other value) that is being printed.
#[derive(Clone, Debug)]
struct Frame {
    node: VId,
    /// The number of source literals that the frame stands for.
    up: u32,
    members: Vec<Member>,
    /// The printed fields. The last entry for a label wins.
    fields: Vec<(Label, DeclId)>,
    /// Names that references use where the label is not an identifier.
    aliases: Vec<(Label, String)>,
    /// The pattern constraint or computed field whose value is being printed.
    pattern: Option<DeclId>,
    /// True if it is only the literal of the enclosing frame.
    within: bool,
    /// Aliases of computed fields and patterns, which their labels get once something uses them.
    dynamic: Vec<(String, DeclId)>,
}

/// A `let` that an enclosing literal declares.
#[derive(Clone, Debug)]
struct LetState {
    /// Its expression.
    value: XId,
    /// Its printed name and value, once something refers to it.
    printed: Option<(String, ExprId)>,
}

struct Printer<'a> {
    ev: &'a mut Evaluator,
    profile: &'a Profile,
    out: Build,
    stack: Vec<Frame>,
    /// All lets that were met, in order.
    lets: Vec<LetState>,
    /// The let that a private label stands for now.
    current_lets: FxHashMap<Label, usize>,
    /// Aliases of labels that keep them, each with its label.
    aliases: FxHashSet<(String, Label)>,
    names: names::Names,
    imports: Vec<Entry>,
    /// Let clauses that follow the value.
    tail: Vec<DeclId>,
    /// The vertices that decide the order of fields of each disjunct.
    around: FxHashMap<VId, Around>,
    in_definition: u32,
    in_expression: u32,
    pivot: Option<pivot::Pivot>,
    links: names::links::Links,
    /// Values of fields that are printed the same wherever they stand.
    leaves: Recent<Data>,
    /// Bare labels.
    bare_labels: Recent<Label>,
    orders: Orders,
    /// Empty member lists, for reuse.
    spare_members: Vec<Vec<Member>>,
    spare_fields: Vec<Vec<(Label, DeclId)>>,
    /// Names of predeclared functions as they were printed.
    predeclared: Vec<ExprId>,
    /// The bytes of the output that are not in the tree: repeated nodes and indentation.
    repeated: usize,
    /// True if the value has too many parts. The rest of it is skipped.
    is_full: bool,
}

impl<'a> Printer<'a> {
    fn new(ev: &'a mut Evaluator, profile: &'a Profile) -> Self {
        Self {
            ev,
            profile,
            out: Build::default(),
            stack: Vec::new(),
            lets: Vec::new(),
            current_lets: FxHashMap::default(),
            aliases: FxHashSet::default(),
            names: names::Names::default(),
            imports: Vec::new(),
            tail: Vec::new(),
            around: FxHashMap::default(),
            in_definition: 0,
            in_expression: 0,
            pivot: None,
            links: names::links::Links::default(),
            leaves: Recent::new(),
            bare_labels: Recent::new(),
            orders: Orders::default(),
            spare_members: Vec::new(),
            spare_fields: Vec::new(),
            predeclared: Vec::new(),
            repeated: 0,
            is_full: false,
        }
    }

    /// Returns a value that is not printed as its source.
    fn plain(&mut self, v: Val) -> ExprId {
        if let Data::Vertex(x) = v.data {
            if self.ev.origins().is_expression(x) && self.ev.node(x).is_value_alone() {
                let base = self.ev.base(x);
                return self.value(base, None);
            }
            self.start(x);
        }
        self.value(v, None)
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

    fn push(&mut self, node: VId, up: u32) {
        let members = self.spare_members.pop().unwrap_or_default();
        let fields = self.spare_fields.pop().unwrap_or_default();
        self.stack.push(Frame {
            node,
            up,
            members,
            fields,
            aliases: Vec::new(),
            pattern: None,
            within: false,
            dynamic: Vec::new(),
        });
    }

    /// Ends a frame, and adds the aliases that references use.
    fn pop(&mut self) -> Vec<Member> {
        let Some(mut frame) = self.stack.pop() else {
            return Vec::new();
        };
        for (label, alias) in &frame.aliases {
            let printed = frame.fields.iter().rev().find(|(l, _)| l == label);
            if let Some((_, field)) = printed {
                self.out.alias_label(&mut self.ev.names, *field, alias);
            }
        }
        frame.fields.clear();
        self.spare_fields.push(frame.fields);
        frame.members
    }

    /// Converts members to declarations, and drops the `let` clauses that nothing refers to.
    fn members(&mut self, mut members: Vec<Member>) -> Vec<DeclId> {
        let mut out = Vec::with_capacity(members.len());
        for member in members.drain(..) {
            match member {
                Member::Decl(d) => out.push(d),
                Member::Let(i) => {
                    if let Some((name, value)) = self.lets[i].printed.clone() {
                        out.push(
                            self.out
                                .let_clause(&mut self.ev.names, &name, value, Rel::None),
                        );
                    }
                }
            }
        }
        self.take_back(members);
        out
    }

    /// Keeps the member list of a frame for reuse.
    fn take_back(&mut self, mut members: Vec<Member>) {
        members.clear();
        self.spare_members.push(members);
    }

    fn top(&mut self) -> Option<&mut Frame> {
        self.stack.last_mut()
    }

    fn add(&mut self, member: Member) {
        if let Some(frame) = self.stack.last_mut() {
            frame.members.push(member);
        }
    }

    /// Returns the vertex that is being printed.
    fn node(&self) -> VId {
        self.stack.last().map_or(VId::default(), |f| f.node)
    }

    /// Returns the frame of the literal that is `up` levels out.
    fn frame_at(&mut self, up: u32) -> Option<usize> {
        let mut up = up;
        for (i, frame) in self.stack.iter().enumerate().rev() {
            if up < frame.up {
                return Some(i);
            }
            up = up.saturating_sub(frame.up);
        }
        None
    }

    /// Returns true if a pattern is being printed `up` levels out, or further.
    fn is_in_pattern(&self, up: u32) -> bool {
        let (mut up, mut within) = (i64::from(up), false);
        for frame in self.stack.iter().rev() {
            if frame.within {
                within = frame.pattern.is_some();
                continue;
            }
            let has_pattern = std::mem::take(&mut within) || frame.pattern.is_some();
            let frame_up = i64::from(frame.up);
            if up < frame_up && has_pattern {
                return true;
            }
            up -= frame_up;
        }
        false
    }

    /// Records that a name stands for an imported package.
    fn import(&mut self, name: ExprId, entry: Entry) {
        if !self.imports.contains(&entry) {
            self.imports.push(entry.clone());
        }
        self.links.packages.insert(name, entry);
    }

    /// Returns the package clause that was asked for.
    fn wanted_clause(&mut self) -> Option<DeclId> {
        let name = self.profile.clause.as_ref()?;
        let name = self.ev.names.intern(name);
        let pos = Pos::NONE;
        let clause = self.out.decl(Decl::Package {
            pos,
            name: Ident { name, pos },
        });
        Some(clause)
    }

    fn into_file(mut self, x: ExprId, clause: Option<DeclId>) -> Result<Tree, ErrId> {
        if self.is_full {
            return Err(self.ev.over_limit());
        }
        let mut decls: Vec<DeclId> = clause.into_iter().collect();
        self.complete_pivot();
        let mut own = match self.out.tree.expr(x) {
            Expr::Struct { decls: own, .. } => self.out.tree.decl_list(own).to_vec(),
            _ => vec![self.out.embed(x)],
        };
        own.append(&mut self.tail);
        self.rename_shadowed(&mut own);
        if !self.imports.is_empty() && self.profile.contained {
            let mut imports = std::mem::take(&mut self.imports);
            sort_by_use(&self.out.tree, &self.ev.names, &own, &mut imports);
            decls.push(self.out.imports(&mut self.ev.names, &imports));
        }
        decls.append(&mut own);
        self.out.tree.decls = self.out.decls(&decls);
        self.uncover_predeclared();
        Ok(self.out.tree)
    }

    /// Gives predeclared functions their long names where a field or `let` shadows them.
    fn uncover_predeclared(&mut self) {
        if self.predeclared.is_empty() {
            return;
        }
        let tree = &self.out.tree;
        let names = &self.ev.names;
        let declared: FxHashSet<String> = (tree.decl_nodes.iter())
            .flat_map(|d| names::declared(tree, names, *d))
            .collect();
        for x in std::mem::take(&mut self.predeclared) {
            if let Expr::Ident(name) = self.out.tree.expr(x) {
                let name = self.ev.names.get(name);
                if declared.contains(name) {
                    let long = format!("__{name}");
                    let long = self.ev.names.intern(&long);
                    self.out.tree.exprs[x.0 as usize] = Expr::Ident(long);
                }
            }
        }
    }

    /// Prints with one more level of nesting.
    fn nested<T>(&mut self, f: impl FnOnce(&mut Self) -> T) -> T {
        deeper(|| f(self))
    }
}
