//! Expressions for data that is written into a package from outside.

use std::sync::Arc;

use rustc_hash::FxHashSet;

use super::Editor;
use crate::eval::Evaluator;
use crate::eval::library::Matcher;
use crate::eval::model::kind::ArcType;
use crate::eval::model::label::Label;
use crate::eval::model::program::{Decl, Elem, Expr, Op, Program, Run, StructLit, XId};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Conjunct, EnvId, VId};
use crate::syntax::source::Pos;

impl Evaluator {
    /// Returns a struct that unifies each of these fields with its value, if something else
    /// declares the field. It is the pattern constraint `[L=or(names)]: table[L]`, so it does not
    /// change the order of the fields either.
    pub fn data_where_present(&mut self, fields: &[(Label, XId)]) -> XId {
        let literal = self.data_struct(fields);
        let table = self.new_operand([Conjunct::new(literal, EnvId::NONE)]);
        self.eval_fields(table);
        let (table, filter) = (self.data_vertex(table), self.editor().any_label_of(fields));
        let label = Label::NONE;
        let index = Expr::LabelRef { up: 0, label };
        let value = Expr::Index {
            x: table,
            index: self.program.add_made(index, Pos::NONE),
            optional: false,
        };
        let value = self.program.add_made(value, Pos::NONE);
        let pattern = Decl::Pattern {
            filter,
            value,
            label,
        };
        self.editor()
            .struct_with(&[pattern], StructLit::of_fields(Run::default(), Pos::NONE))
    }

    /// Returns the list `[a, b, ...]`.
    pub fn data_open_list(&mut self, items: &[XId]) -> XId {
        let elems = &mut self.program.elems;
        let start = elems.len() as u32;
        elems.extend(items.iter().copied().map(Elem::Expr));
        elems.push(Elem::Ellipsis(XId::NONE, Pos::NONE));
        let len = elems.len() as u32 - start;
        self.program
            .add_made(Expr::List(Run { start, len }), Pos::NONE)
    }

    /// Returns an expression that refers to a vertex.
    pub fn data_vertex(&mut self, v: VId) -> XId {
        self.data_scalar(Val::bare(Data::Vertex(v)))
    }

    /// Returns a file that embeds these values, to pass to [`Evaluator::fill`] with an empty path.
    pub fn data_file(&mut self, values: &[XId]) -> XId {
        let decls: Vec<Decl> = values.iter().copied().map(Decl::Embed).collect();
        let file = StructLit {
            is_file: true,
            embeds: true,
            ..StructLit::of_fields(Run::default(), Pos::NONE)
        };
        self.editor().struct_with(&decls, file)
    }

    /// Evaluates a copy of a vertex without the conjuncts whose expression is `left_out`.
    pub fn evaluate_without(&mut self, v: VId, left_out: impl Fn(XId) -> bool) -> VId {
        let copy = self.unevaluated_copy(v);
        self.vertices[copy]
            .conjuncts
            .retain(|conjunct| !left_out(self.program.conjunct_expr(conjunct)));
        self.finalize(copy);
        copy
    }
}

impl Editor<'_> {
    /// Returns a `=~` constraint that matches exactly these labels. Its matcher is a hash set,
    /// because a disjunction would make a struct with many fields quadratic.
    fn any_label_of(&mut self, fields: &[(Label, XId)]) -> XId {
        let bytes = |(label, _): &(Label, XId)| self.ev.names.get(label.name()).as_bytes().to_vec();
        let labels: FxHashSet<Vec<u8>> = fields.iter().map(bytes).collect();
        let matcher: Matcher = Box::new(move |text| labels.contains(text));
        // This is not a valid regular expression, so it can't collide with one in the source.
        let name = self
            .ev
            .names
            .intern(&format!("(labels {}", self.ev.caches.regexps.len()));
        self.ev.caches.regexps.insert(name, Ok(Arc::new(matcher)));
        let pattern = self.ev.data_scalar(Val::bare(Data::Str(name)));
        self.ev
            .program
            .add_made(Expr::Bound(Op::Match, pattern), Pos::NONE)
    }

    fn struct_with(&mut self, decls: &[Decl], literal: StructLit) -> XId {
        let program = &mut self.ev.program;
        let add = |decl: &Decl| program.add_decl(*decl, Pos::NONE, None);
        let decls: Vec<_> = decls.iter().map(add).collect();
        let literal = program.add_struct(&decls, literal);
        program.add_made(Expr::Struct(literal), Pos::NONE)
    }
}

impl Program {
    /// Returns the label and the value of each regular field that is declared anywhere.
    pub fn regular_fields(&self) -> impl Iterator<Item = (Label, XId)> {
        self.decls.iter().filter_map(|decl| match *decl {
            Decl::Field { label, arc, value } if label.is_string() && arc == ArcType::Member => {
                Some((label, value))
            }
            _ => None,
        })
    }

    /// Returns every label that a selector names.
    pub fn selected_labels(&self) -> std::collections::HashSet<Label> {
        let all = (1..self.exprs.len()).map(|index| self.expr(XId(index as u32)));
        all.filter_map(|expr| match expr {
            crate::eval::model::program::Expr::Selector { sel: label, .. } => Some(label),
            _ => None,
        })
        .collect()
    }
}
