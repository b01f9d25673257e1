//! Formats messages, and the values and expressions in them, each on one line.

mod expression;

use std::fmt::Write;

use rustc_hash::FxHashSet;

use crate::eval::Evaluator;
use crate::eval::library::Func;
use crate::eval::model::error::{Arg, ErrId, MsgId};
use crate::eval::model::label::{self, Label};
use crate::eval::model::program::XId;
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Item, VId};
use crate::eval::view::View;
use crate::syntax::literal;
use crate::syntax::names::Names;

/// A text in a message is cut after this many bytes. Shared values could make it endless.
const MAX_BYTES: usize = 1 << 16;

/// A path with more labels than this shows only its ends.
const LONG_PATH: usize = 200;
const PATH_END: usize = 20;

/// Returns a label as it appears in a path.
pub(crate) fn selector(names: &Names, label: Label) -> String {
    let text = label::text(names, label);
    if label.is_string() {
        literal::quote_label(&text)
    } else {
        text
    }
}

impl Evaluator {
    /// Returns a value in the compact form of messages.
    pub fn compact(&self, v: Val) -> String {
        Line::write(self, |line| line.value(v))
    }

    /// Like [`Evaluator::compact`], but a field that shares another's value shows that value
    /// instead of the other's path.
    pub fn expanded(&self, v: Val) -> String {
        Line::write(self, |line| {
            line.expands = true;
            line.value(v);
        })
    }

    /// Returns an expression in the compact form of messages.
    pub(crate) fn compact_expr(&self, x: XId) -> String {
        Line::write(self, |line| line.expr(x))
    }

    /// Returns the text of a message without path, positions and cause.
    pub(crate) fn message_text(&self, m: MsgId) -> String {
        Line::write(self, |line| line.message(m))
    }

    /// Returns the text of a message and of what it wraps: `outer: inner`.
    pub fn full_text(&self, m: MsgId) -> String {
        Line::write(self, |line| line.with_causes(m))
    }

    /// Returns the path of a message, or that of its cause if it has none.
    pub fn message_path(&self, m: MsgId) -> &[Label] {
        let mut chain = self.chain_of_causes(m).map(|m| &self.errors[m]);
        chain
            .find(|message| !message.no_path && !message.path.is_empty())
            .map_or(&[], |message| &message.path)
    }

    fn chain_of_causes(&self, m: MsgId) -> impl Iterator<Item = MsgId> {
        std::iter::successors(Some(m), |m| self.errors[*m].cause.first().copied())
    }

    /// Returns the labels of a path as messages show them. A very long path is cut in the middle.
    pub(crate) fn path_texts(&self, path: &[Label]) -> Vec<String> {
        if path.len() <= LONG_PATH {
            return path.iter().map(|label| self.label_text(*label)).collect();
        }
        let start = self.path_texts(&path[..PATH_END]);
        let end = self.path_texts(&path[path.len() - PATH_END..]);
        [start, vec!["…".to_owned()], end].concat()
    }

    /// Returns the text of an error as part of another message.
    pub fn error_text(&self, e: ErrId) -> String {
        Line::write(self, |line| line.error(e))
    }
}

impl View<'_> {
    pub(crate) fn argument(&self, arg: &Arg) -> String {
        Line::write(self.ev, |line| line.argument(arg))
    }
}

/// A text that is being written.
struct Line<'e> {
    ev: &'e Evaluator,
    text: String,
    /// The length at which lists of things are cut.
    end: usize,
    expands: bool,
    /// The vertices that are being written.
    inside: FxHashSet<VId>,
}

impl<'e> Line<'e> {
    fn write(ev: &'e Evaluator, fill: impl FnOnce(&mut Self)) -> String {
        let mut line = Line {
            ev,
            text: String::new(),
            end: ev.view().most_parts(),
            expands: false,
            inside: FxHashSet::default(),
        };
        fill(&mut line);
        line.text
    }

    fn put(&mut self, piece: impl std::fmt::Display) {
        _ = write!(self.text, "{piece}");
    }

    /// Writes things with a separator, between an opening and a closing text.
    fn list<T>(
        &mut self,
        [open, separator, close]: [&str; 3],
        things: impl IntoIterator<Item = T>,
        mut write: impl FnMut(&mut Self, T),
    ) {
        self.put(open);
        for (index, thing) in things.into_iter().enumerate() {
            self.put(if index > 0 { separator } else { "" });
            if self.text.len() > self.end {
                self.put('…');
                break;
            }
            crate::syntax::deeper(|| write(self, thing));
        }
        self.put(close);
    }

    fn message(&mut self, m: MsgId) {
        self.end = self.end.min(self.text.len() + MAX_BYTES);
        let message = self.ev.message(m);
        let mut args = message.args.iter();
        for piece in message.template.split("{}") {
            self.put(piece);
            if let Some(arg) = args.next() {
                self.argument(arg);
            }
        }
    }

    fn with_causes(&mut self, m: MsgId) {
        self.list(["", ": ", ""], self.ev.chain_of_causes(m), Self::message);
    }

    fn error(&mut self, e: ErrId) {
        let Some((first, rest)) = self.ev.error(e).messages.split_first() else {
            return;
        };
        let path = self.ev.message_path(*first);
        if !path.is_empty() {
            self.list(["", ".", ": "], self.ev.path_texts(path), Self::put);
        }
        self.with_causes(*first);
        if !rest.is_empty() {
            self.put(format_args!(" (and {} more errors)", rest.len()));
        }
    }

    fn argument(&mut self, arg: &Arg) {
        match arg {
            Arg::Val(value) => self.value(*value),
            Arg::Expr(x) => self.expr(*x),
            Arg::Source(x) => match self.ev.program.origin(*x) {
                Some((source, node)) => {
                    self.put(super::source_text::text(&source.tree, node, &self.ev.names))
                }
                None => self.expr(*x),
            },
            Arg::Struct(literal) => self.literal(*literal),
            Arg::Label(label) => self.put(self.ev.label_text(*label)),
            Arg::Kind(kind) => self.put(kind),
            Arg::Op(op) => self.put(op.as_str()),
            Arg::Text(text) => self.put(text),
            Arg::Int(number) => self.put(number),
            Arg::Func(id) => match self.ev.func(*id) {
                Func {
                    package: "", name, ..
                } => self.put(name),
                Func { package, name, .. } => {
                    self.put(format_args!("{}.{name}", literal::quote_label(package)))
                }
            },
            Arg::Err(error) => self.error(*error),
            Arg::Parts(parts) => self.list([""; 3], parts, Self::argument),
        }
    }

    fn value(&mut self, value: Val) {
        let ev = self.ev;
        match value.data {
            Data::Unset => self.put('_'),
            Data::Null => self.put("null"),
            Data::Bool(truth) => self.put(truth),
            Data::Int(number) => self.put(number),
            Data::Num(id) => self.put(ev.values[id].text()),
            Data::Str(name) => literal::push_quoted(&mut self.text, ev.names.get(name)),
            Data::Bytes(id) => self.put(literal::quote_bytes(&ev.values[id])),
            Data::Kind(kind) => self.put(kind),
            Data::Struct => self.put("{}"),
            Data::List(_) => self.put("[]"),
            Data::Func(id) => self.argument(&Arg::Func(id)),
            Data::Bound(id) => self.list(
                [ev.bound(id).op.as_str(), "", ""],
                [ev.bound(id).value],
                Self::value,
            ),
            Data::Err(error) => {
                let expands = std::mem::take(&mut self.expands);
                let end = self.end;
                self.list(["_|_(", "", ")"], [error], Self::error);
                self.expands = expands;
                self.end = end;
            }
            Data::Vertex(v) => self.vertex(v),
            Data::Conj(id) => match ev.range_name(ev.conjunction(id)) {
                Some(name) => self.put(name),
                None => self.list(
                    ["", " & ", ""],
                    ev.conjunction(id).iter().copied(),
                    Self::value,
                ),
            },
            Data::Disj(id) => self.list(
                ["", " | ", ""],
                ev.disjunction(id).values.iter().enumerate(),
                |line, (index, value)| {
                    line.put(if index < ev.disjunction(id).defaults {
                        "*"
                    } else {
                        ""
                    });
                    line.value(*value);
                },
            ),
            Data::Validator(id) => {
                self.argument(&Arg::Func(ev.validator(id).func));
                self.list(
                    ["(", ", ", ")"],
                    ev.validator(id).args.iter().copied(),
                    Self::value,
                );
            }
        }
    }

    fn vertex(&mut self, declared: VId) {
        let ev = self.ev;
        let v = ev.deref(declared);
        let path = || ev.path_texts(&ev.path(v));
        if !self.expands
            && !self.inside.is_empty()
            && ev.is_shared(declared)
            && !ev.arcs(v).is_empty()
            && !path().is_empty()
        {
            return self.list(["~(", ".", ")"], path(), Self::put);
        }
        if !self.inside.insert(v) {
            return self.list(["value at path '", ".", "'"], path(), Self::put);
        }

        match ev.base(v).data {
            Data::Struct => self.list(["{", ",", "}"], ev.arcs(v), |line, field| {
                line.label(ev.label(*field));
                line.put(format_args!("{}:", ev.arc_type(*field).suffix()));
                line.vertex(*field);
            }),
            Data::List(_) => self.list(["[", ",", "]"], ev.elements(v), Self::vertex),
            Data::Unset => {
                self.list(
                    ["", " & ", ""],
                    ev.conjuncts(v),
                    |line, conjunct| match conjunct.item {
                        Item::Val(value) => line.value(value),
                        _ => line.expr(ev.program.conjunct_expr(conjunct)),
                    },
                )
            }
            _ => self.value(ev.base(v)),
        }
        self.inside.remove(&v);
    }

    fn label(&mut self, label: Label) {
        self.put(self.ev.label_text(label));
        let package = label::suffix(&self.ev.names, label);
        if label.is_hidden() && package != "_" {
            self.put(format_args!("({package})"));
        }
    }
}
