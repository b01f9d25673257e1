//! Lowers the declarations of a struct.

use super::names::LabelForm;
use super::{LET, LOOP, Lowerer, Step};
use crate::eval::model::error::Arg;
use crate::eval::model::kind::ArcType;
use crate::eval::model::label::Label;
use crate::eval::model::program::{Decl, Expr, Op, Run, SId, StructLit};
use crate::syntax::source::Pos;
use crate::syntax::tree::{self, Constraint, DeclId, Field};

const CYCLE: &str = "cyclic references in let clause or alias";

impl Lowerer<'_> {
    pub(super) fn members(&mut self, written: &[DeclId], pos: Pos, is_file: bool) -> SId {
        let mut literal = StructLit {
            is_file,
            ..StructLit::of_fields(Run::default(), pos)
        };
        let mut members = Vec::with_capacity(written.len());

        // Messages show the number of a `let`, which follows the order of the declarations.
        for &id in written {
            if let tree::Decl::Let { name, .. } = self.tree.decl(id) {
                self.let_label(id, name.name);
            }
        }

        for &id in written {
            for (name, pos) in self.resolution.unused(id) {
                match self.e.names.get(name) {
                    "_" => self.fail(pos, "cannot use _ as alias or let clause", Vec::new()),
                    name => self.fail(
                        pos,
                        "unreferenced alias or let clause {}",
                        vec![Arg::Text(name.into())],
                    ),
                };
            }

            if let Some(member) = self.member(id) {
                literal.embeds |= matches!(member, Decl::Embed(_) | Decl::Comprehension(_));
                literal.names |= self.declares_alias(id);
                members.push(self.e.program.add_decl(
                    member,
                    self.tree.decl_pos(id),
                    Some((self.index, id)),
                ));
            }
        }
        self.e.program.add_struct(&members, literal)
    }

    fn declares_alias(&self, id: DeclId) -> bool {
        match self.tree.decl(id) {
            tree::Decl::Field(field) => {
                self.split_alias(field.label).0.is_some() || self.tree.extra(&field).alias.is_some()
            }
            other => matches!(other, tree::Decl::Let { .. }),
        }
    }

    fn member(&mut self, id: DeclId) -> Option<Decl> {
        Some(match self.tree.decl(id) {
            tree::Decl::Field(field) => self.field(id, &field),
            tree::Decl::Let { name, value, .. } => {
                if self.cyclic_lets.contains(&id) {
                    self.steps.push(LET);
                    self.fail(self.tree.pos(value), CYCLE, Vec::new());
                    self.steps.pop();
                }
                Decl::Let {
                    label: self.let_label(id, name.name),
                    multi: self.steps.contains(&LOOP),
                    value: self.expr_below(LET, value),
                }
            }
            tree::Decl::Embed(x) => Decl::Embed(self.expr(x)),
            tree::Decl::Comprehension(x) => Decl::Comprehension(self.comprehension(x)?),
            tree::Decl::Ellipsis { .. } => Decl::Ellipsis,
            tree::Decl::Bad { pos } => {
                Decl::Embed(self.fail(pos, "invalid declaration", Vec::new()))
            }
            // An `@embed` on a line of its own embeds the content of its file.
            tree::Decl::Attribute(_) => {
                let content = *self.inject.get(&id)?.first()?;
                Decl::Embed(self.e.program.add_made(Expr::Val(content), content.pos))
            }
            tree::Decl::Import(_) | tree::Decl::Package { .. } => return None,
        })
    }

    fn field(&mut self, id: DeclId, field: &Field) -> Decl {
        let step = Step::Label(self.split_alias(field.label).1);
        let mut value = self.expr_below(step, self.split_alias(field.value).1);
        for tag in self.inject.get(&id).into_iter().flatten() {
            let program = &mut self.e.program;
            let tag = program.add_made(Expr::Val(*tag), tag.pos);
            value = program.add_made(
                Expr::Binary(Op::And, value, tag),
                self.tree.pos(field.value),
            );
        }

        let arc = match field.constraint {
            Constraint::None => ArcType::Member,
            Constraint::Optional => ArcType::Optional,
            Constraint::Required => ArcType::Required,
        };
        let label_alias = self
            .tree
            .extra(field)
            .alias
            .and_then(|it| it.label)
            .map(|it| it.name)
            .filter(|it| !self.e.names.is_blank(*it));

        match self.label_form(id) {
            LabelForm::Fixed(written) => {
                let label = self.fixed_label(written);
                if label == Label::NONE {
                    self.fail(
                        self.tree.pos(field.label),
                        "cannot use _ as label",
                        Vec::new(),
                    );
                }
                Decl::Field { label, arc, value }
            }
            LabelForm::Computed(key) if self.cyclic_lets.contains(&id) => Decl::Embed(self.fail(
                self.tree.pos(key),
                "cyclic reference in field alias",
                Vec::new(),
            )),
            LabelForm::Computed(key) => Decl::Dynamic {
                key: self.computed_label(key),
                arc,
                value,
                named: label_alias.is_some(),
            },
            LabelForm::Pattern(pattern) => {
                let (alias, filter) = self.split_alias(pattern);
                let label = alias
                    .or(label_alias)
                    .map_or(Label::NONE, |it| self.label_of(it));
                Decl::Pattern {
                    filter: self.expr(filter),
                    value,
                    label,
                }
            }
        }
    }
}
