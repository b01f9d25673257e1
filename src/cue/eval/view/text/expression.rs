//! Formats an expression that is not evaluated.

use super::Line;
use crate::eval::model::label::{self, Label};
use crate::eval::model::program::{
    CId, Clause, Comprehension, DId, Decl, Elem, Expr, Run, SId, XId,
};
use crate::syntax::literal;

impl Line<'_> {
    /// Writes an expression, if there is one, between two texts.
    fn around(&mut self, before: &str, x: XId, after: &str) {
        self.list([before, "", after], x.is_some().then_some(x), Self::expr);
    }

    pub(super) fn expr(&mut self, x: XId) {
        let program = &self.ev.program;
        match program.expr(x) {
            Expr::Val(value) => self.value(value),
            Expr::Struct(literal) => self.literal(literal),
            Expr::List(run) => self.list(
                ["[", ",", "]"],
                program.elem_list(run),
                |line, element| match *element {
                    Elem::Expr(x) => line.expr(x),
                    Elem::Ellipsis(x, _) => line.around("...", x, ""),
                    Elem::Comprehension(c) => line.comprehension(c),
                },
            ),
            Expr::Field { label, .. }
            | Expr::ValueRef { label, .. }
            | Expr::LabelRef { label, .. }
            | Expr::Let { label, .. }
            | Expr::DynamicRef { name: label, .. } => self.put(self.ev.label_text(label)),
            Expr::Import(index, _) => {
                self.put(literal::quote_label(&program.imports[index as usize].path))
            }
            Expr::Bound(op, x) | Expr::Unary(op, x) => self.around(op.as_str(), x, ""),
            Expr::Binary(op, a, b) => self.list(
                ["(", &format!(" {} ", op.as_str()), ")"],
                [a, b],
                Self::expr,
            ),
            Expr::Open(x) => self.around("", x, "..."),
            Expr::Selector { x, sel, .. } => {
                self.around("", x, &format!(".{}", self.ev.label_text(sel)))
            }
            Expr::Index { x, index, .. } => self.list(["", "[", "]"], [x, index], Self::expr),
            Expr::Slice(x, low, high) => {
                self.around("", x, "[");
                self.around("", low, ":");
                self.around("", high, "]");
            }
            Expr::Call(function, run) => {
                self.around("", function, "(");
                self.list(
                    ["", ", ", ")"],
                    program.arg_list(run).iter().copied(),
                    Self::expr,
                );
            }
            Expr::Disjunction(run, _) => self.list(
                ["(", "|", ")"],
                program.disjunct_list(run),
                |line, (x, is_marked)| {
                    line.around(if *is_marked { "*" } else { "" }, *x, "");
                },
            ),
            Expr::Interpolation(is_bytes, run) => {
                self.interpolation(if is_bytes { "'" } else { "\"" }, run)
            }
        }
        self.put(if program.is_optional(x) { "?" } else { "" });
    }

    fn interpolation(&mut self, quote: &str, parts: Run) {
        let ev = self.ev;
        self.list(
            [quote, "", quote],
            ev.program.arg_list(parts).iter().enumerate(),
            |line, (index, part)| match ev.program.expr(*part) {
                Expr::Val(text) if index % 2 == 0 => line.put(String::from_utf8_lossy(
                    ev.text_of(text).unwrap_or_default(),
                )),
                _ => line.around("\\(", *part, ")"),
            },
        );
    }

    pub(super) fn literal(&mut self, literal: SId) {
        self.list(
            ["{", ",", "}"],
            self.ev.program.struct_decls(literal).iter().copied(),
            Self::declaration,
        );
    }

    fn declaration(&mut self, d: DId) {
        let ev = self.ev;
        match ev.program.decl(d) {
            Decl::Field { label, arc, .. } => {
                self.label(label);
                self.put(format_args!("{}:", arc.suffix()));
            }
            Decl::Let { label, .. } => self.put(format_args!(
                "let {}#{}=",
                ev.label_text(label),
                label::suffix(&ev.names, label)
            )),
            Decl::Pattern { filter, .. } => self.around("[", filter, "]:"),
            Decl::Dynamic { key, arc, .. } => self.around("", key, &format!("{}:", arc.suffix())),
            Decl::Ellipsis => self.put("..."),
            Decl::Comprehension(c) => self.comprehension(c),
            Decl::Embed(_) => {}
        }
        self.around("", ev.program.decl_value(d), "");
    }

    fn comprehension(&mut self, c: CId) {
        let ev = self.ev;
        let Comprehension {
            clauses,
            body,
            orelse,
            ..
        } = ev.program.comprehension(c);
        for clause in ev.program.clause_list(clauses) {
            let head = match *clause {
                Clause::For { key, value, .. } => {
                    format!("for {}, {} in ", ev.label_text(key), ev.label_text(value))
                }
                Clause::If { .. } => "if ".to_owned(),
                Clause::Let { label, .. } => format!("let {} = ", ev.label_text(label)),
                Clause::Try {
                    label: Label::NONE, ..
                } => "try".to_owned(),
                Clause::Try { label, .. } => format!("try {} = ", ev.label_text(label)),
            };
            self.around(&head, clause.value(), " ");
        }
        self.around("", body, if orelse.is_some() { " else " } else { "" });
        self.around("", orelse, "");
    }
}
