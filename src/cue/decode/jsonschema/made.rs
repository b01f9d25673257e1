//! Generated syntax, and its conversion to a tree.

use super::value::{Data, Value};
use crate::syntax::literal::{is_identifier, quote_string};
use crate::syntax::names::Names;
use crate::syntax::source::{Pos, Rel};
use crate::syntax::tree::{
    Alias, Attribute, Attrs, Clause, ClauseId, Comment, CommentGroup, Constraint, Decl, DeclId,
    Decls, Expr, ExprId, Exprs, Field, FieldExtra, Import, ImportSpec, ListCommas, LitKind, NodeId,
    Op, Run, Side, Specs, Text, Touches, Tree,
};

/// An expression, at the place of the data it was made from.
#[derive(Clone, Debug)]
pub(super) struct Made {
    pub(super) pos: Pos,
    pub(super) what: What,
}

#[derive(Clone, Debug)]
pub(super) enum What {
    /// The schema `true`.
    Anything,
    /// The schema `false`.
    Nothing,
    /// An identifier.
    Name(String),
    /// A member of a package; the package itself if there is no member.
    Of(String, Option<String>),
    Literal(LitKind, String),
    Unary(Op, Box<Made>),
    /// Operands of one operator, two or more.
    Chain(Op, Vec<Made>),
    Call(Box<Made>, Vec<Made>),
    /// Elements; with a tail, any more of its kind.
    List(Vec<Made>, Option<Box<Made>>),
    Struct(Vec<Member>),
    /// A definition, by the labels that lead to it.
    Definition(Vec<String>),
}

#[derive(Clone, Debug)]
pub(super) enum Member {
    Field(MadeField),
    Embed(Made),
    /// `if name != _|_ {…}`.
    IfSet(String, Made),
    Attribute(String),
    Ellipsis,
}

#[derive(Clone, Debug)]
pub(super) struct MadeField {
    pub(super) pos: Pos,
    pub(super) label: Label,
    pub(super) constraint: Constraint,
    pub(super) value: Made,
    /// The text above it.
    pub(super) doc: String,
    /// True if an empty line stands above that.
    pub(super) apart: bool,
    pub(super) deprecated: bool,
}

#[derive(Clone, Debug)]
pub(super) enum Label {
    /// A string.
    Text(String),
    /// An identifier.
    Name(String),
    /// A string with an alias.
    Alias(String, String),
    /// A pattern for field names.
    Pattern(Made),
}

impl MadeField {
    pub(super) fn new(label: Label, constraint: Constraint, value: Made) -> Self {
        Self {
            pos: Pos::NONE,
            label,
            constraint,
            value,
            doc: String::new(),
            apart: false,
            deprecated: false,
        }
    }

    pub(super) fn required(name: &str, value: Made) -> Self {
        Self::new(Label::Text(name.to_owned()), Constraint::Required, value)
    }
}

impl Member {
    /// Returns the name of a field that has a fixed one.
    pub(super) fn name(&self) -> Option<&str> {
        match self {
            Self::Field(MadeField {
                label: Label::Text(name) | Label::Name(name) | Label::Alias(_, name),
                ..
            }) => Some(name),
            _ => None,
        }
    }
}

impl Made {
    pub(super) fn new(pos: Pos, what: What) -> Made {
        Made { pos, what }
    }

    /// Sets the position. A struct has that of its first field.
    pub(super) fn placed(mut self, pos: Pos) -> Made {
        if let What::Struct(members) = &mut self.what
            && let Some(Member::Field(field)) = members.first_mut()
        {
            field.pos = pos;
        }
        Made { pos, ..self }
    }

    pub(super) fn name(name: &str) -> Made {
        Made::new(Pos::NONE, What::Name(name.to_owned()))
    }

    pub(super) fn string(text: &str) -> Made {
        Made::new(
            Pos::NONE,
            What::Literal(LitKind::String, quote_string(text)),
        )
    }

    pub(super) fn int(number: u64) -> Made {
        Made::new(Pos::NONE, What::Literal(LitKind::Int, number.to_string()))
    }

    pub(super) fn null() -> Made {
        Made::new(Pos::NONE, What::Literal(LitKind::Null, "null".to_owned()))
    }

    pub(super) fn list(items: Vec<Made>, tail: Option<Made>) -> Made {
        Made::new(Pos::NONE, What::List(items, tail.map(Box::new)))
    }

    pub(super) fn structure(members: Vec<Member>) -> Made {
        Made::new(Pos::NONE, What::Struct(members))
    }

    pub(super) fn closed(self) -> Made {
        Made {
            pos: self.pos,
            ..Made::call(Made::name("close"), vec![self])
        }
    }

    /// Returns the members of a struct that means the same.
    pub(super) fn into_members(self) -> Vec<Member> {
        match self.what {
            What::Struct(members) => members,
            _ => vec![Member::Embed(self)],
        }
    }

    /// Returns an expression that only this value matches.
    pub(super) fn exactly(value: &Value) -> Made {
        let literal = |kind, text: &str| Made::new(value.pos, What::Literal(kind, text.to_owned()));
        let field = |(name, value): &(String, Value)| {
            Member::Field(MadeField::required(name, Made::exactly(value)))
        };

        let made = crate::syntax::deeper(|| match &value.data {
            Data::Null => Made::null(),
            Data::Bool(true) => literal(LitKind::True, "true"),
            Data::Bool(false) => literal(LitKind::False, "false"),
            Data::Number(digits, is_negative, is_whole) => {
                let number = literal(
                    if *is_whole {
                        LitKind::Int
                    } else {
                        LitKind::Float
                    },
                    digits,
                );
                if *is_negative {
                    Made::unary(Op::Subtract, number)
                } else {
                    number
                }
            }
            Data::String(text) => Made::string(text),
            Data::List(items) => Made::list(items.iter().map(Made::exactly).collect(), None),
            Data::Struct(fields) => Made::structure(fields.iter().map(field).collect()).closed(),
        });
        made.placed(value.pos)
    }

    pub(super) fn unary(op: Op, x: Made) -> Made {
        Made::new(x.pos, What::Unary(op, Box::new(x)))
    }

    pub(super) fn call(fun: Made, args: Vec<Made>) -> Made {
        Made::new(Pos::NONE, What::Call(Box::new(fun), args))
    }

    /// Refers to a member of a standard package.
    pub(super) fn of(package: &str, member: &str) -> Made {
        let member = Some(member.to_owned());
        Made::new(Pos::NONE, What::Of(package.to_owned(), member))
    }

    /// Operands of one operator; a single one is itself.
    pub(super) fn chain(op: Op, mut operands: Vec<Made>) -> Made {
        match operands.len() {
            0 if op == Op::And => Made::top(),
            1 => operands.remove(0),
            _ => {
                let pos = operands.first().map_or(Pos::NONE, |x| x.pos);
                Made::new(pos, What::Chain(op, operands))
            }
        }
    }

    /// `_`: anything.
    pub(super) fn top() -> Made {
        Made::new(Pos::NONE, What::Anything)
    }

    /// Returns an expression that no value matches.
    pub(super) fn nothing() -> Made {
        Made::new(Pos::NONE, What::Nothing)
    }

    pub(super) fn is_top(&self) -> bool {
        matches!(self.what, What::Anything)
    }

    pub(super) fn is_nothing(&self) -> bool {
        matches!(self.what, What::Nothing)
    }
}

/// Builds the tree of a file from generated syntax, with the document as its source.
pub(super) struct Writer<'a> {
    pub(super) tree: Tree,
    pub(super) names: &'a mut Names,
    /// The packages that were met, in order.
    pub(super) imports: Vec<String>,
}

impl Writer<'_> {
    /// Returns the tree of a file with these members, below a comment.
    pub(super) fn file(mut self, members: &[Member], doc: &str) -> Tree {
        let decls = self.members(members);
        let mut decls = self.tree.decl_list(decls).to_vec();
        if !self.imports.is_empty() {
            let import = self.import();
            decls.insert(0, import);
        }
        self.tree.decls = self.decls(&decls);
        if !doc.is_empty() {
            let group = self.comment(doc, Touches::Nothing, false);
            self.tree.comments.insert(NodeId::File, vec![group]);
        }
        self.tree
    }

    fn members(&mut self, members: &[Member]) -> Decls {
        let ids: Vec<DeclId> = members.iter().map(|m| self.member(m)).collect();
        self.decls(&ids)
    }

    fn import(&mut self) -> DeclId {
        for path in std::mem::take(&mut self.imports) {
            let path = self.text(&quote_string(&path));
            self.tree.specs.push(ImportSpec {
                name: None,
                path,
                path_pos: Pos::NONE,
            });
        }
        let len = self.tree.specs.len() as u32;
        self.tree.push_decl(Decl::Import(Import {
            pos: Pos::NONE,
            lparen: Pos::NONE,
            specs: Specs(Run { start: 0, len }),
            rparen: Pos::NONE,
        }))
    }

    fn text(&mut self, text: &str) -> Text {
        let start = (self.tree.source.len() + self.tree.own.len()) as u32;
        self.tree.own.push_str(text);
        let len = text.len() as u32;
        Text { start, len }
    }

    fn ident(&mut self, name: &str, pos: Pos) -> ExprId {
        let name = self.names.intern(name);
        self.tree.push_expr(Expr::Ident(name), pos)
    }

    fn literal(&mut self, kind: LitKind, text: &str, pos: Pos) -> ExprId {
        let text = self.text(text);
        self.tree.push_expr(Expr::Literal(kind, text), pos)
    }

    fn decls(&mut self, ids: &[DeclId]) -> Decls {
        let start = self.tree.decl_lists.len() as u32;
        self.tree.decl_lists.extend_from_slice(ids);
        let len = ids.len() as u32;
        Decls(Run { start, len })
    }

    fn list(&mut self, items: &[ExprId], pos: Pos) -> ExprId {
        let start = self.tree.expr_lists.len() as u32;
        self.tree.expr_lists.extend_from_slice(items);
        let len = items.len() as u32;
        let list = Expr::List {
            items: Exprs(Run { start, len }),
            commas: ListCommas::All,
            rbrack: Pos::NONE,
        };
        self.tree.push_expr(list, pos)
    }

    fn expr(&mut self, made: &Made) -> ExprId {
        stacker::maybe_grow(64 << 10, 2 << 20, || self.expr_inner(made))
    }

    fn expr_inner(&mut self, made: &Made) -> ExprId {
        let pos = made.pos;
        match &made.what {
            What::Anything => self.ident("_", pos),
            What::Nothing => {
                let error = Made::call(Made::name("error"), vec![Made::string("disallowed")]);
                self.expr(&error.placed(pos))
            }
            What::Name(name) => self.ident(name, pos),
            What::Of(path, member) => {
                if !self.imports.contains(path) {
                    self.imports.push(path.clone());
                }
                let last = path.rsplit(['/', ':']).next().unwrap_or(path);
                let package = self.ident(last, pos);
                match member {
                    Some(member) => self.select(package, member),
                    None => package,
                }
            }
            What::Literal(kind, text) => self.literal(*kind, text, pos),
            What::Unary(op, x) => {
                let x = self.expr(x);
                self.tree.push_expr(Expr::Unary(*op, x), pos)
            }
            What::Chain(op, operands) => {
                let operands: Vec<ExprId> = operands.iter().map(|x| self.operand(*op, x)).collect();
                let chain = operands.into_iter().reduce(|a, b| {
                    let pos = self.tree.pos(a);
                    self.tree.push_expr(Expr::Binary(*op, a, b, Pos::NONE), pos)
                });
                chain.unwrap_or_else(|| self.ident("_", pos))
            }
            What::Call(fun, args) => {
                let fun = self.expr(fun);
                let args: Vec<ExprId> = args.iter().map(|x| self.expr(x)).collect();
                let (args, rparen) = (self.tree.push_args(&args), Pos::NONE);
                self.tree.push_expr(Expr::Call { fun, args, rparen }, pos)
            }
            What::List(items, tail) => {
                let mut items: Vec<ExprId> = items.iter().map(|x| self.expr(x)).collect();
                if let Some(tail) = tail {
                    let of = (!tail.is_top()).then(|| self.expr(tail));
                    items.push(self.tree.push_expr(Expr::Ellipsis(of), Pos::NONE));
                }
                self.list(&items, pos)
            }
            What::Struct(members) => {
                let decls = self.members(members);
                let (braces, rbrace) = (true, Pos::NONE);
                let value = Expr::Struct {
                    decls,
                    braces,
                    rbrace,
                };
                self.tree.push_expr(value, pos)
            }
            What::Definition(path) => {
                let first = path.first().map_or("_schema", String::as_str);
                let mut x = self.ident(first, pos);
                for label in path.iter().skip(1) {
                    x = self.select(x, label);
                }
                x
            }
        }
    }

    /// Returns an operand that binds less tightly than its operator stands in parentheses.
    fn operand(&mut self, op: Op, made: &Made) -> ExprId {
        let x = self.expr(made);
        match &made.what {
            What::Chain(inner, _) if inner.precedence() < op.precedence() => {
                self.tree.push_expr(Expr::Paren(x, Pos::NONE), made.pos)
            }
            _ => x,
        }
    }

    fn select(&mut self, x: ExprId, label: &str) -> ExprId {
        let pos = self.tree.pos(x);
        let label = self.label_text(label);
        self.tree.push_expr(Expr::Selector(x, label), pos)
    }

    /// Returns a label as an identifier if it can be one.
    fn label_text(&mut self, label: &str) -> ExprId {
        if is_identifier(label) {
            self.ident(label, Pos::NONE)
        } else {
            self.literal(LitKind::String, &quote_string(label), Pos::NONE)
        }
    }

    fn member(&mut self, member: &Member) -> DeclId {
        match member {
            Member::Field(field) => self.field(field),
            Member::Embed(x) => {
                let x = self.expr(x);
                self.tree.push_decl(Decl::Embed(x))
            }
            Member::Ellipsis => self.tree.push_decl(Decl::Ellipsis { pos: Pos::NONE }),
            Member::Attribute(text) => {
                let attribute = self.attribute(text);
                self.tree.push_decl(Decl::Attribute(attribute))
            }
            Member::IfSet(name, body) => {
                let (name, bottom) = (
                    self.ident(name, Pos::NONE),
                    self.tree.push_expr(Expr::Bottom, Pos::NONE),
                );
                let cond = Expr::Binary(Op::NotEqual, name, bottom, Pos::NONE);
                let cond = self.tree.push_expr(cond, Pos::NONE);
                let pos = Pos::NONE;
                self.tree.clauses.push(Clause::If { pos, cond });
                let clause = ClauseId(self.tree.clauses.len() as u32 - 1);
                let clauses = self.tree.push_clauses(&[clause]);
                let (body, orelse) = (self.expr(body), None);
                let comprehension = Expr::Comprehension {
                    clauses,
                    body,
                    orelse,
                };
                let comprehension = self.tree.push_expr(comprehension, pos);
                self.tree.push_decl(Decl::Comprehension(comprehension))
            }
        }
    }

    fn attribute(&mut self, text: &str) -> crate::syntax::tree::AttrId {
        let (pos, text) = (Pos::NONE, self.text(text));
        self.tree.attrs.push(Attribute { pos, text });
        crate::syntax::tree::AttrId(self.tree.attrs.len() as u32 - 1)
    }

    fn field(&mut self, field: &MadeField) -> DeclId {
        let label = match &field.label {
            Label::Text(text) => self.literal(LitKind::String, &quote_string(text), field.pos),
            Label::Name(name) => self.ident(name, field.pos),
            Label::Alias(name, text) => {
                let expr = self.literal(LitKind::String, &quote_string(text), Pos::NONE);
                let (name, equal) = (self.names.intern(name), Pos::NONE);
                let alias = Expr::Alias(Alias { name, equal, expr });
                self.tree.push_expr(alias, Pos::NONE)
            }
            Label::Pattern(x) => {
                let x = self.expr(x);
                self.list(&[x], Pos::NONE)
            }
        };
        let value = self.expr(&field.value);
        let attrs = if field.deprecated {
            let start = self.attribute("@deprecated()").0;
            Attrs(Run { start, len: 1 })
        } else {
            Attrs::default()
        };
        let alias = None;
        let extra = self.tree.push_extra(FieldExtra { alias, attrs });
        let id = self.tree.push_decl(Decl::Field(Field {
            label,
            constraint: field.constraint,
            colon: Pos::NONE,
            value,
            extra,
        }));
        if !field.doc.is_empty() {
            let group = self.comment(&field.doc, Touches::Next, field.apart);
            self.tree.comments.insert(NodeId::Decl(id), vec![group]);
        }
        id
    }

    /// Text as comments.
    fn comment(&mut self, text: &str, touches: Touches, apart: bool) -> CommentGroup {
        let lines = Vec::from_iter(text.lines().flat_map(comment_lines));
        let list = lines.iter().enumerate().map(|(i, line)| Comment {
            // An empty line parts it from the members above.
            pos: Pos::wish(if i == 0 && apart {
                Rel::NewSection
            } else {
                Rel::Newline
            }),
            text: self.text(line),
        });
        CommentGroup {
            side: Side::Before,
            touches,
            list: list.collect(),
        }
    }
}

/// Returns a line of text as comments. It is broken only if it is far too long.
fn comment_lines(line: &str) -> Vec<String> {
    let words = || ["//"].into_iter().chain(line.split_whitespace());
    let whole = Vec::from_iter(words()).join(" ");
    if whole.chars().count() <= 100 {
        return vec![whole];
    }

    let mut lines = Vec::new();
    let mut words = words().skip(1).peekable();
    while let Some(first) = words.next() {
        // With these widths, a schema that `cue` has converted stays the same.
        let width = if lines.is_empty() { 80 } else { 79 };
        let mut line = format!("// {first}");
        while let Some(word) = words.next_if(|it| line.chars().chain(it.chars()).count() < width) {
            line.extend([" ", word]);
        }
        lines.push(line);
    }
    lines
}
