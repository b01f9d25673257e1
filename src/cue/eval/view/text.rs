//! Formats messages, and values in the compact form that messages use.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

mod syntax;

use super::View;
use crate::eval::Evaluator;
use crate::eval::model::error::{Arg, ErrId, MsgId};
use crate::eval::model::label::{self, Label, LabelKind};
use crate::eval::model::program::XId;
use crate::eval::model::value::{Data, Disjunction, Val};
use crate::eval::model::vertex::{Item, VId};
use crate::number::Number;
use crate::syntax::format::{Node, Style, format};
use crate::syntax::literal::{quote_bytes, quote_label, quote_string};
use crate::syntax::names::Names;

/// Returns a label as it appears in paths: quoted if it is no identifier.
pub(crate) fn selector(names: &Names, label: Label) -> String {
    match label.kind() {
        LabelKind::String => quote_label(names.get(label.name())),
        _ => label::text(names, label),
    }
}

/// Returns the reason why a number is not a 64-bit integer.
pub(crate) fn int64_error(n: &Number) -> String {
    let text = n.text();
    if n.value.is_integral() {
        format!("{text}: greater than max int64")
    } else {
        format!("{text}: has fractional part")
    }
}

/// The depth to which errors inside values inside errors are printed.
const MAX_NEST: u32 = 4;

/// A path with more labels than this is shown without its middle.
const MAX_PATH_LABELS: usize = 200;

/// The number of labels that are shown at each end of a long path.
const END_LABELS: usize = 20;

/// Decodes bytes as UTF-8, and replaces each invalid run with one character.
pub(crate) fn valid_utf8(bytes: &[u8]) -> String {
    let mut out = String::new();
    let mut after_valid = true;
    for chunk in bytes.utf8_chunks() {
        out.push_str(chunk.valid());
        after_valid |= !chunk.valid().is_empty();
        if !chunk.invalid().is_empty() && after_valid {
            out.push(char::REPLACEMENT_CHARACTER);
            after_valid = false;
        }
    }
    out
}

struct CompactPrinter<'a> {
    e: &'a Evaluator,
    out: String,
    /// The vertices that are being printed, including those of enclosing messages.
    stack: Vec<VId>,
    nest: u32,
    /// If true, a field that shares another's value shows that value instead of the other's path.
    expand: bool,
}

/// The context in which a nested message is printed.
#[derive(Clone, Copy)]
struct Around<'a> {
    stack: &'a [VId],
    nest: u32,
}

impl Around<'static> {
    const NOTHING: Around<'static> = Around {
        stack: &[],
        nest: 0,
    };
}

impl<'a> CompactPrinter<'a> {
    fn new(e: &'a Evaluator, around: Around<'_>) -> CompactPrinter<'a> {
        CompactPrinter {
            e,
            out: String::new(),
            stack: around.stack.to_vec(),
            nest: around.nest,
            expand: false,
        }
    }
}

impl Evaluator {
    /// Returns a value in the compact form of messages.
    pub fn compact(&self, v: Val) -> String {
        let mut p = CompactPrinter::new(self, Around::NOTHING);
        p.val(v);
        p.out
    }

    /// Like [`Evaluator::compact`], but a field that shares another's value shows that value
    /// instead of the other's path.
    pub fn expanded(&self, v: Val) -> String {
        let mut p = CompactPrinter {
            expand: true,
            ..CompactPrinter::new(self, Around::NOTHING)
        };
        p.val(v);
        p.out
    }

    /// Returns an expression in the compact form of messages.
    pub fn compact_expr(&self, x: XId) -> String {
        let mut p = CompactPrinter::new(self, Around::NOTHING);
        p.expr(x);
        p.out
    }

    /// Returns the text of a message without path, positions and cause.
    pub fn message_text(&self, m: MsgId) -> String {
        self.view().nested_message(m, Around::NOTHING)
    }

    /// Returns the text of a message and of what it wraps: `outer: inner`.
    pub fn full_text(&self, m: MsgId) -> String {
        self.view().nested_full(m, Around::NOTHING)
    }

    /// Returns the path of a message, or that of its cause if it has none.
    pub fn message_path(&self, m: MsgId) -> &[Label] {
        let message = &self.errors[m];
        match message.cause.first() {
            _ if !message.no_path && !message.path.is_empty() => &message.path,
            Some(cause) => self.message_path(*cause),
            None => &[],
        }
    }

    /// Returns the labels of a path as messages show them. A very long path is cut in the middle.
    pub fn path_texts(&self, path: &[Label]) -> Vec<String> {
        let text = |l: &Label| self.label_text(*l);
        if path.len() <= MAX_PATH_LABELS {
            return path.iter().map(text).collect();
        }
        let (first, last) = (&path[..END_LABELS], &path[path.len() - END_LABELS..]);
        let left_out = std::iter::once("…".to_owned());
        first
            .iter()
            .map(text)
            .chain(left_out)
            .chain(last.iter().map(text))
            .collect()
    }

    /// Returns the text of an error as part of another message.
    pub fn error_text(&self, e: ErrId) -> String {
        self.view().nested_error(e, Around::NOTHING)
    }
}

impl View<'_> {
    fn source_text(&self, x: XId) -> String {
        let Some((source, node)) = self.ev.program.origin(x) else {
            return self.ev.compact_expr(x);
        };
        let style = Style {
            simplify: false,
            spaces: false,
        };
        format(&source.tree, &self.ev.names, Node::Expr(node), style)
    }

    /// Returns the text of one argument of a message.
    pub(crate) fn argument(&self, a: &Arg) -> String {
        self.arg_text(a, Around::NOTHING)
    }

    fn arg_text(&self, a: &Arg, around: Around<'_>) -> String {
        let mut p = CompactPrinter::new(self.ev, around);
        match a {
            Arg::Val(v) => p.val(*v),
            Arg::Expr(x) => p.expr(*x),
            Arg::Struct(s) => p.struct_lit(*s),
            Arg::Source(x) => return self.source_text(*x),
            Arg::Label(l) => return self.ev.label_text(*l),
            Arg::Kind(k) => return k.to_string(),
            Arg::Op(op) => return op.as_str().into(),
            Arg::Text(t) => return t.to_string(),
            Arg::Int(i) => return i.to_string(),
            Arg::Func(f) => {
                let f = self.ev.func(*f);
                return match f.package {
                    "" => f.name.into(),
                    package if package.contains('/') => format!("\"{package}\".{}", f.name),
                    package => format!("{package}.{}", f.name),
                };
            }
            Arg::Err(e) => return self.nested_error(*e, around),
            Arg::Parts(parts) => {
                return parts.iter().map(|a| self.arg_text(a, around)).collect();
            }
        }
        p.out
    }

    fn nested_message(&self, m: MsgId, around: Around<'_>) -> String {
        let m = &self.ev.errors[m];
        let mut args = m.args.iter();
        let mut out = String::new();
        let mut parts = m.template.split("{}");
        out.push_str(parts.next().unwrap_or_default());
        for part in parts {
            if let Some(a) = args.next() {
                out.push_str(&self.arg_text(a, around));
            }
            out.push_str(part);
        }
        out
    }

    fn nested_full(&self, m: MsgId, around: Around<'_>) -> String {
        let mut out = self.nested_message(m, around);
        if let Some(first) = self.ev.errors[m].cause.first() {
            out.push_str(": ");
            out.push_str(&self.nested_full(*first, around));
        }
        out
    }

    fn nested_error(&self, e: ErrId, around: Around<'_>) -> String {
        let list = &self.ev.errors[e].messages;
        let Some(first) = list.first() else {
            return String::new();
        };
        let path = self.ev.message_path(*first);
        let mut out = String::new();
        if !path.is_empty() {
            out = format!("{}: ", self.ev.path_texts(path).join("."));
        }
        out.push_str(&self.nested_full(*first, around));
        if list.len() > 1 {
            out.push_str(&format!(" (and {} more errors)", list.len() - 1));
        }
        out
    }
}

impl CompactPrinter<'_> {
    fn text(&mut self, s: &str) {
        self.out.push_str(s);
    }

    fn label(&mut self, l: Label) {
        let text = match l.kind() {
            LabelKind::Hidden | LabelKind::HiddenDefinition => {
                let package = label::suffix(&self.e.names, l);
                let name = label::text(&self.e.names, l);
                if package == "_" {
                    name
                } else {
                    format!("{name}({package})")
                }
            }
            LabelKind::Let => {
                format!(
                    "{}#{}",
                    label::text(&self.e.names, l),
                    label::suffix(&self.e.names, l)
                )
            }
            _ => selector(&self.e.names, l),
        };
        self.text(&text);
    }

    fn ident(&mut self, l: Label) {
        let text = label::text(&self.e.names, l);
        self.text(&text);
    }

    fn push(&mut self, v: VId) -> bool {
        if self.stack.contains(&v) {
            self.text("value at path '");
            self.path(v);
            self.text("'");
            return false;
        }
        self.stack.push(v);
        true
    }

    fn path(&mut self, v: VId) {
        let mut labels = Vec::new();
        let mut at = v;
        loop {
            let x = &self.e.vertices[at];
            labels.push(x.label);
            let p = x.parent;
            if !p.is_some() || self.e.vertices[p].label == Label::NONE {
                break;
            }
            at = p;
        }
        for (i, l) in labels.into_iter().rev().enumerate() {
            if i > 0 {
                self.text(".");
            }
            if l == Label::NONE {
                self.text("_");
            } else {
                self.label(l);
            }
        }
    }

    fn val(&mut self, v: Val) {
        match v.data {
            Data::Unset => self.text("_"),
            Data::Null => self.text("null"),
            Data::Bool(b) => self.text(if b { "true" } else { "false" }),
            Data::Int(_) | Data::Num(_) => {
                let text = self.e.number(v).map(|n| n.text()).unwrap_or_default();
                self.text(&text);
            }
            Data::Str(n) => {
                let text = quote_string(self.e.names.get(n));
                self.text(&text);
            }
            Data::Bytes(_) => {
                let text = quote_bytes(self.e.bytes_of(v).unwrap_or_default());
                self.text(&text);
            }
            Data::Kind(k) => self.text(&k.to_string()),
            Data::Bound(b) => {
                let b = self.e.bound(b);
                self.text(b.op.as_str());
                self.val(b.value);
            }
            Data::Conj(c) => {
                let parts = self.e.conjunction(c);
                if let Some(name) = self.e.range_name(parts) {
                    self.text(name);
                    return;
                }
                for (i, p) in parts.iter().enumerate() {
                    if i > 0 {
                        self.text(" & ");
                    }
                    self.val(*p);
                }
            }
            Data::Disj(d) => self.disjunction(self.e.disjunction(d)),
            Data::Func(f) => {
                let text = self.e.view().arg_text(&Arg::Func(f), Around::NOTHING);
                self.text(&text);
            }
            Data::Validator(x) => {
                let x = self.e.validator(x).clone();
                let text = self.e.view().arg_text(&Arg::Func(x.func), Around::NOTHING);
                self.text(&text);
                self.text("(");
                for (i, a) in x.args.iter().enumerate() {
                    if i > 0 {
                        self.text(", ");
                    }
                    self.argument(*a);
                }
                self.text(")");
            }
            Data::Struct => self.text("struct"),
            Data::List(_) => self.text("list"),
            Data::Err(_) if self.nest >= MAX_NEST => self.text("_|_"),
            Data::Err(e) => {
                let around = Around {
                    stack: &self.stack,
                    nest: self.nest + 1,
                };
                let text = self.e.view().nested_error(e, around);
                self.text("_|_(");
                self.text(&text);
                self.text(")");
            }
            Data::Vertex(x) => stacker::maybe_grow(64 * 1024, 1024 * 1024, || self.vertex(x)),
        }
    }

    fn argument(&mut self, v: Val) {
        if let Data::Vertex(x) = v.data
            && self.e.vertices[x].label != Label::NONE
        {
            return self.path(x);
        }
        self.val(v);
    }

    fn disjunction(&mut self, d: &Disjunction) {
        for (i, v) in d.values.iter().enumerate() {
            if i > 0 {
                self.text(" | ");
            }
            if i < d.defaults {
                self.text("*");
            }
            self.val(*v);
        }
    }

    fn vertex(&mut self, v: VId) {
        let x = &self.e.vertices[v];
        match x.base.data {
            Data::Unset => {
                for (i, c) in x.conjuncts.iter().enumerate() {
                    if i > 0 {
                        self.text(" & ");
                    }
                    match c.item {
                        Item::Val(w) => self.val(w),
                        _ => self.expr(self.e.program.conjunct_expr(c)),
                    }
                }
            }
            Data::Struct => {
                if !self.push(v) {
                    return;
                }
                self.text("{");
                for (i, a) in x.arcs.iter().enumerate() {
                    if i > 0 {
                        self.text(",");
                    }
                    self.arc(*a);
                }
                self.text("}");
                self.stack.pop();
            }
            Data::List(_) => {
                if !self.push(v) {
                    return;
                }
                self.text("[");
                let elems: Vec<VId> = self.e.elements(v).collect();
                for (i, a) in elems.into_iter().enumerate() {
                    if i > 0 {
                        self.text(",");
                    }
                    self.vertex_or_nested(a);
                }
                self.text("]");
                self.stack.pop();
            }
            Data::Vertex(_) => self.redirected(v),
            _ => self.val(x.base),
        }
    }

    /// Prints a vertex that points to another: a path for shared structure, or the value for a
    /// chosen disjunct.
    fn redirected(&mut self, v: VId) {
        let e = self.e;
        if self.expand {
            let target = e.deref(v);
            if self.push(target) {
                self.stack.pop();
                self.vertex_or_nested(target);
            }
            return;
        }
        let mut v = v;
        while let Data::Vertex(w) = e.vertices[v].base.data
            && e.vertices[w].is_disjunct()
        {
            v = w;
        }
        let (target, x) = (e.deref(v), &e.vertices[v]);
        let points = matches!(x.base.data, Data::Vertex(_));
        let t = &e.vertices[target];
        let internal = t.non_rooted() || t.anonymous() || t.dynamic();
        if x.is_shared() && !internal && points && !t.arcs.is_empty() {
            self.shared(target);
        } else if self.push(target) {
            self.vertex_or_nested(target);
            self.stack.pop();
        } else {
            if let Data::Vertex(w) = x.base.data {
                self.shared(w);
                self.text(" =>");
            }
            self.shared(target);
        }
    }

    fn shared(&mut self, v: VId) {
        self.text("~(");
        self.path(v);
        self.text(")");
    }

    fn vertex_or_nested(&mut self, v: VId) {
        stacker::maybe_grow(64 * 1024, 1024 * 1024, || self.vertex(v));
    }

    fn arc(&mut self, a: VId) {
        let x = &self.e.vertices[a];
        if x.label.is_let() {
            self.text("let ");
            self.label(x.label);
            if x.multi_let() {
                self.text("m");
            }
            self.text("=");
            if x.multi_let()
                && let Some(c) = x.conjuncts.first()
            {
                return self.expr(self.e.program.conjunct_expr(c));
            }
        } else {
            self.label(x.label);
            self.text(x.arc.suffix());
            self.text(":");
        }
        self.vertex_or_nested(a);
    }
}
