//! The data of a document, with the position of each value.

use crate::syntax::literal::unquote_string;
use crate::syntax::names::Names;
use crate::syntax::source::Pos;
use crate::syntax::tree::{Decl, Decls, Expr, ExprId, LitKind, Op, Tree};

/// Kinds of values, as a set of bits.
pub(super) type Kinds = u8;

pub(super) const NULL: Kinds = 1;
pub(super) const BOOL: Kinds = 2;
pub(super) const INT: Kinds = 4;
pub(super) const NUMBER: Kinds = 12;
pub(super) const STRING: Kinds = 16;
pub(super) const LIST: Kinds = 32;
pub(super) const STRUCT: Kinds = 64;
pub(super) const ANY: Kinds = 127;

/// A value of the document. The value of a field has the position of its name.
#[derive(Debug)]
pub(super) struct Value {
    pub(super) pos: Pos,
    pub(super) data: Data,
}

#[derive(Debug)]
pub(super) enum Data {
    Null,
    Bool(bool),
    /// A number as CUE writes it, without sign; whether it is negative, and whole.
    Number(String, bool, bool),
    String(String),
    List(Vec<Value>),
    Struct(Vec<(String, Value)>),
}

impl Value {
    /// Returns the value of a file of data.
    pub(super) fn of_file(tree: &Tree, names: &Names) -> Value {
        let reader = TreeReader { tree, names };
        if let [only] = *tree.decl_list(tree.decls)
            && let Decl::Embed(x) = tree.decl(only)
        {
            return reader.value(x);
        }
        let first = tree.decl_list(tree.decls).first();
        Value {
            pos: first.map_or(Pos::NONE, |d| tree.decl_pos(*d)),
            data: reader.members(tree.decls),
        }
    }

    pub(super) fn kind(&self) -> Kinds {
        match &self.data {
            Data::Null => NULL,
            Data::Bool(_) => BOOL,
            Data::Number(.., true) => INT,
            Data::Number(..) => NUMBER & !INT,
            Data::String(_) => STRING,
            Data::List(_) => LIST,
            Data::Struct(_) => STRUCT,
        }
    }

    /// Returns the kind as messages name it.
    pub(super) fn kind_name(&self) -> &'static str {
        match &self.data {
            Data::Null => "null",
            Data::Bool(_) => "bool",
            Data::Number(.., true) => "int",
            Data::Number(..) => "float",
            Data::String(_) => "string",
            Data::List(_) => "list",
            Data::Struct(_) => "struct",
        }
    }

    pub(super) fn text(&self) -> Option<&str> {
        match &self.data {
            Data::String(text) => Some(text),
            _ => None,
        }
    }

    pub(super) fn flag(&self) -> Option<bool> {
        match self.data {
            Data::Bool(flag) => Some(flag),
            _ => None,
        }
    }

    pub(super) fn items(&self) -> Option<&[Value]> {
        match &self.data {
            Data::List(items) => Some(items),
            _ => None,
        }
    }

    /// Returns a number that counts something.
    pub(super) fn count(&self) -> Option<u64> {
        match &self.data {
            Data::Number(text, false, true) => text.parse().ok(),
            // 2.0 is whole too.
            Data::Number(text, false, false) => {
                let (whole, rest) = text.split_once('.')?;
                rest.bytes()
                    .all(|b| b == b'0')
                    .then(|| whole.parse().ok())?
            }
            _ => None,
        }
    }

    pub(super) fn fields(&self) -> &[(String, Value)] {
        match &self.data {
            Data::Struct(fields) => fields,
            _ => &[],
        }
    }

    /// Returns the value of a field.
    pub(super) fn get(&self, name: &str) -> Option<&Value> {
        let mut fields = self.fields().iter();
        fields.find(|(n, _)| n == name).map(|(_, value)| value)
    }

    /// Returns the value that a JSON pointer leads to.
    pub(super) fn at(&self, pointer: &str) -> Option<&Value> {
        let mut value = self;
        for part in pointer.split('/').skip(1) {
            let part = part.replace("~1", "/").replace("~0", "~");
            value = match &value.data {
                Data::List(items) => items.get(part.parse::<usize>().ok()?)?,
                _ => value.get(&part)?,
            };
        }
        Some(value)
    }
}

/// Returns a pointer to a field of what another pointer leads to.
pub(super) fn below(pointer: &str, name: &str) -> String {
    format!("{pointer}/{}", name.replace('~', "~0").replace('/', "~1"))
}

struct TreeReader<'a> {
    tree: &'a Tree,
    names: &'a Names,
}

impl TreeReader<'_> {
    fn value(&self, x: ExprId) -> Value {
        let data = stacker::maybe_grow(64 << 10, 2 << 20, || self.data(x));
        let pos = self.tree.pos(x);
        Value { pos, data }
    }

    fn data(&self, x: ExprId) -> Data {
        let tree = self.tree;
        match tree.expr(x) {
            Expr::Literal(LitKind::True, _) => Data::Bool(true),
            Expr::Literal(LitKind::False, _) => Data::Bool(false),
            Expr::Literal(kind @ (LitKind::Int | LitKind::Float), text) => {
                Data::Number(tree.text(text).to_owned(), false, kind == LitKind::Int)
            }
            Expr::Literal(LitKind::String, text) => {
                Data::String(unquote_string(tree.text(text)).unwrap_or_default())
            }
            Expr::Unary(Op::Subtract, y) => match self.data(y) {
                Data::Number(text, _, whole) => Data::Number(text, true, whole),
                _ => Data::Null,
            },
            Expr::List { items, .. } => {
                let items = tree.list(items).iter();
                Data::List(items.map(|item| self.value(*item)).collect())
            }
            Expr::Struct { decls, .. } => self.members(decls),
            _ => Data::Null,
        }
    }

    fn members(&self, decls: Decls) -> Data {
        let tree = self.tree;
        let fields = tree.decl_list(decls).iter().filter_map(|id| {
            let Decl::Field(f) = tree.decl(*id) else {
                return None;
            };
            let name = match tree.expr(f.label) {
                Expr::Ident(name) => self.names.get(name).to_owned(),
                Expr::Literal(_, text) => unquote_string(tree.text(text)).ok()?,
                _ => return None,
            };
            let pos = tree.pos(f.label);
            let value = self.value(f.value);
            Some((name, Value { pos, ..value }))
        });
        Data::Struct(fields.collect())
    }
}
