//! The syntax tree.

use std::ops::Range;
use std::sync::Arc;

/// The comments of an item, without their `#`, `//` or `/* */`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Comments {
    /// The lines above it.
    pub above: Vec<String>,
    /// The text after it on its last line.
    pub after: Option<String>,
    /// True if an empty line comes before it and its comments.
    pub is_set_apart: bool,
}

/// The content of a file or a block.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Body {
    /// Its attributes and blocks, in their order.
    pub items: Vec<Item>,
    /// The comments after the last of them.
    pub last_comments: Vec<String>,
}

impl Body {
    /// Returns the attributes.
    pub fn attributes(&self) -> impl Iterator<Item = &Attribute> {
        self.items.iter().filter_map(|item| match item {
            Item::Attribute(attribute) => Some(attribute),
            Item::Block(_) => None,
        })
    }

    /// Returns the blocks.
    pub fn blocks(&self) -> impl Iterator<Item = &Block> {
        self.items.iter().filter_map(|item| match item {
            Item::Block(block) => Some(block),
            Item::Attribute(_) => None,
        })
    }

    /// Returns the value of an attribute.
    pub fn get(&self, name: &str) -> Option<&Expr> {
        self.attributes()
            .find(|it| it.name == name)
            .map(|it| &it.value)
    }
}

/// An attribute or a block.
#[derive(Clone, Debug, PartialEq)]
pub enum Item {
    /// `name = value`
    Attribute(Attribute),
    /// `name "label" { … }`
    Block(Block),
}

impl Item {
    /// Returns its bytes in the text.
    pub fn range(&self) -> &Range<usize> {
        match self {
            Self::Attribute(attribute) => &attribute.range,
            Self::Block(block) => &block.range,
        }
    }
}

/// `name = value`
#[derive(Clone, Debug, PartialEq)]
pub struct Attribute {
    /// Its name.
    pub name: String,
    /// Its value.
    pub value: Expr,
    /// Its bytes in the text, from its name to the end of its value.
    pub range: Range<usize>,
    /// Its comments.
    pub comments: Comments,
}

/// `name "label" { … }`
#[derive(Clone, Debug, PartialEq)]
pub struct Block {
    /// Its type, such as `resource`.
    pub name: String,
    /// Its labels.
    pub labels: Vec<String>,
    /// Its content.
    pub body: Body,
    /// The line on which it begins, from 1.
    pub line: usize,
    /// Its bytes in the text.
    pub range: Range<usize>,
    /// The bytes from its type to its opening brace.
    pub header: Range<usize>,
    /// Its comments.
    pub comments: Comments,
}

/// An expression.
#[derive(Clone, Debug, PartialEq)]
pub struct Expr {
    /// Its form. Clones share it.
    pub kind: Arc<Kind>,
    /// The line on which it begins, from 1.
    pub line: usize,
    /// Its bytes in the text. The range is empty if it was not parsed.
    pub range: Range<usize>,
    /// True if it spans several lines.
    pub is_multiline: bool,
    /// True for a template that is only `${value}`, and so gives that value whatever its type.
    pub is_bare_interpolation: bool,
    pub(crate) height: usize,
}

/// The forms of an expression.
#[derive(Clone, Debug, PartialEq)]
pub enum Kind {
    /// `null`
    Null,
    /// `true` or `false`
    Bool(bool),
    /// A number, as it is written.
    Number(String),
    /// A quoted string or a heredoc. Escapes, `~` and the indentation of `<<-` are resolved.
    Template(Vec<Part>),
    /// A variable, such as `var` or `each`.
    Name(String),
    /// `[a, b]`
    Tuple(Vec<(Expr, Comments)>),
    /// `{a = 1}`
    Object(Vec<Entry>),
    /// `a.name`
    Get(Expr, String),
    /// `a[key]` or `a.0`
    Index(Expr, Expr),
    /// `a[*].b` or `a.*.b`: the list, and what is read of each [`Kind::Element`].
    Splat(Expr, Expr),
    /// The element inside a [`Kind::Splat`].
    Element,
    /// `name(a, b)`
    Call {
        /// The function, such as `merge` or `provider::aws::arn_parse`.
        name: String,
        /// The arguments.
        arguments: Vec<Expr>,
        /// True if the last one is followed by `...`.
        expands: bool,
    },
    /// `-a` or `!a`
    Unary(char, Expr),
    /// `a + b` and the like.
    Binary(&'static str, Expr, Expr),
    /// `condition ? a : b`
    Conditional(Expr, Expr, Expr),
    /// `[for … : value]` or `{for … : key => value}`
    For {
        /// The variables and the collection.
        head: Loop,
        /// The key, if it makes an object.
        key: Option<Expr>,
        /// The value.
        value: Expr,
        /// True if the value is followed by `...`.
        groups: bool,
        /// The condition after `if`.
        condition: Option<Expr>,
    },
}

/// A field of an object. A bare name as its key is a string.
#[derive(Clone, Debug, PartialEq)]
pub struct Entry {
    /// Its key.
    pub key: Expr,
    /// True if the key begins with a parenthesis, which makes a name in it a reference.
    pub is_in_parentheses: bool,
    /// Its value.
    pub value: Expr,
    /// Its comments.
    pub comments: Comments,
}

/// `for key, value in collection`
#[derive(Clone, Debug, PartialEq)]
pub struct Loop {
    /// The name of the key, if there are two names.
    pub key: Option<String>,
    /// The name of the value.
    pub value: String,
    /// The collection.
    pub collection: Expr,
}

/// A part of a template.
#[derive(Clone, Debug, PartialEq)]
pub enum Part {
    /// Plain text, which is never empty.
    Text(String),
    /// `${value}`
    Value(Expr),
    /// `%{if condition}…%{else}…%{endif}`
    If(Expr, Vec<Part>, Vec<Part>),
    /// `%{for …}…%{endfor}`
    For(Loop, Vec<Part>),
}

impl Expr {
    /// Makes an expression of one line.
    pub fn new(kind: Kind, line: usize) -> Self {
        let mut height = 0;
        kind.for_each_child(&mut |child| height = height.max(child.height));
        Self {
            kind: Arc::new(kind),
            line,
            range: 0..0,
            is_multiline: false,
            is_bare_interpolation: false,
            height: height + 1,
        }
    }

    /// Makes a string.
    pub fn string(text: &str, line: usize) -> Self {
        let parts = (!text.is_empty()).then(|| Part::Text(text.to_owned()));
        Self::new(Kind::Template(Vec::from_iter(parts)), line)
    }

    /// Returns the text of a string without any interpolation.
    pub fn as_str(&self) -> Option<&str> {
        match &*self.kind {
            Kind::Template(parts) if parts.is_empty() => Some(""),
            Kind::Template(parts) => match &parts[..] {
                [Part::Text(text)] => Some(text),
                _ => None,
            },
            _ => None,
        }
    }
}

impl Kind {
    /// Calls a function with each expression that is directly inside this one.
    pub fn for_each_child<'a>(&'a self, visit: &mut dyn FnMut(&'a Expr)) {
        match self {
            Self::Null | Self::Bool(_) | Self::Number(_) | Self::Name(_) | Self::Element => {}
            Self::Template(parts) => in_parts(parts, visit),
            Self::Tuple(items) => items.iter().for_each(|(item, _)| visit(item)),
            Self::Object(entries) => entries
                .iter()
                .flat_map(|it| [&it.key, &it.value])
                .for_each(visit),
            Self::Get(a, _) | Self::Unary(_, a) => visit(a),
            Self::Index(a, b) | Self::Splat(a, b) | Self::Binary(_, a, b) => {
                [a, b].into_iter().for_each(visit)
            }
            Self::Call { arguments, .. } => arguments.iter().for_each(visit),
            Self::Conditional(a, b, c) => [a, b, c].into_iter().for_each(visit),
            Self::For {
                head,
                key,
                value,
                condition,
                ..
            } => {
                [&head.collection, value]
                    .into_iter()
                    .chain(key)
                    .chain(condition)
                    .for_each(visit);
            }
        }
    }
}

fn in_parts<'a>(parts: &'a [Part], visit: &mut dyn FnMut(&'a Expr)) {
    for part in parts {
        match part {
            Part::Text(_) => {}
            Part::Value(value) => visit(value),
            Part::If(condition, then, otherwise) => {
                visit(condition);
                in_parts(then, visit);
                in_parts(otherwise, visit);
            }
            Part::For(head, body) => {
                visit(&head.collection);
                in_parts(body, visit);
            }
        }
    }
}
