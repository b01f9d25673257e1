//! Prints what is written for one value, with its constants unified and its plain literals merged.

use rustc_hash::{FxHashMap, FxHashSet};

use super::Printer;
use super::scope::{Block, Scope};
use crate::eval::model::kind::{ArcType, Kind};
use crate::eval::model::label::{self, Label};
use crate::eval::model::program::{DId, Decl, Expr, Op, SId, XId};
use crate::eval::model::value::Data;
use crate::eval::model::vertex::{Conjunct, EnvId, VId};
use crate::print::origin::add_new;
use crate::syntax::deeper;
use crate::syntax::source::Pos;
use crate::syntax::tree::{self, DeclId, ExprId, NodeId};

/// One of the expressions that a value is unified from.
#[derive(Clone, Copy)]
struct Term {
    x: XId,
    scope: Scope,
    role: Role,
}

/// Where a term is printed.
#[derive(Clone, Copy, PartialEq)]
enum Role {
    /// Before the braces, joined with `&`.
    Operand,
    /// Inside the braces.
    Embedded,
    /// Inside the braces too, but unified with the other constants first.
    Constant,
    /// Member by member, together with the other literals. The term has the scope of its members.
    Merged(SId),
}

struct Field {
    label: Label,
    arc: ArcType,
    /// The most fields that precede it in any of its literals.
    row: usize,
    decls: Vec<(DId, Scope)>,
}

impl Printer<'_> {
    /// `v` is the vertex whose conjuncts these are, if references from outside may lead into it.
    pub(super) fn merged(&mut self, conjuncts: Vec<(XId, Scope)>, v: VId) -> ExprId {
        if let [(x, scope)] = conjuncts[..]
            && self.role(x) == Some(Role::Embedded)
        {
            return self.whole_literal(x, scope, v);
        }

        self.open(Block::default());
        let terms = self.terms(conjuncts);
        let with_role = |role| terms.iter().filter(move |it| it.role == role);
        let mut operands =
            Vec::from_iter(with_role(Role::Operand).map(|it| self.expression(it.x, it.scope)));

        // The operands stand outside the braces, so only from here on can a field hide a name.
        let fields = self.fields_of(&terms);
        *self.block() = Block::of_vertex(if fields.is_empty() { VId::NONE } else { v });
        self.block().labels.extend(fields.iter().map(|it| it.label));

        let mut embedded =
            Vec::from_iter(with_role(Role::Embedded).map(|it| self.expression(it.x, it.scope)));
        let constants = Vec::from_iter(with_role(Role::Constant).map(|it| it.x));
        embedded.extend(self.unified_constants(&constants));

        let members = self.members(&terms, &embedded, &fields);
        let only_embeds = members.len() == embedded.len()
            && !self.declares(&terms, |it| matches!(it, Decl::Let { .. }));
        let are_braces_spare = if operands.is_empty() && embedded.is_empty() {
            // `{}` says that the value is a struct, and `{_}` says nothing.
            literals(&terms).all(|(it, _)| self.ev.program.struct_lit(it).embeds)
        } else {
            embedded.is_empty() || operands.len() + embedded.len() == 1
        };

        if only_embeds && are_braces_spare {
            self.blocks.pop();
            operands.extend(embedded);
        } else {
            operands.push(self.close(members));
        }
        self.joined(Op::And, &operands)
    }

    /// Flattens conjuncts, with what their literals embed, in the order of the text.
    fn terms(&mut self, conjuncts: Vec<(XId, Scope)>) -> Vec<Term> {
        let stacked = |list: Vec<_>, role| {
            list.into_iter()
                .rev()
                .map(move |(x, scope)| Term { x, scope, role })
        };
        let mut left = Vec::from_iter(stacked(conjuncts, Role::Operand));
        let mut terms = Vec::new();

        while let Some(mut term) = left.pop() {
            let expr = self.ev.program.expr(term.x);
            if let (Expr::Binary(Op::And, a, b), Role::Operand) = (expr, term.role) {
                left.extend([b, a].map(|x| Term { x, ..term }));
                continue;
            }
            if let Expr::Val(value) = expr
                && let Some(v) = value.vertex()
            {
                left.extend(stacked(self.written_conjuncts(v), term.role));
                continue;
            }

            term.role = self.role(term.x).unwrap_or(term.role);
            if let Role::Merged(literal) = term.role {
                term.scope = self.inner(term.scope);
                for d in self.ev.program.struct_decls(literal).iter().rev() {
                    if let Decl::Embed(x) = self.ev.program.decl(*d) {
                        left.push(Term {
                            x,
                            role: Role::Embedded,
                            ..term
                        });
                    }
                }
            }
            terms.push(term);
        }
        terms
    }

    /// Returns the role of an expression, unless it is printed where it was written.
    fn role(&self, x: XId) -> Option<Role> {
        let program = &self.ev.program;
        if let Expr::Struct(literal) = program.expr(x) {
            // A pattern, a clause, a computed label or an alias depends on its own braces.
            let can_move = |d: &DId| match program.decl(*d) {
                Decl::Field { .. } => self.ev.origins().label_alias(*d).is_none(),
                other => matches!(other, Decl::Let { .. } | Decl::Embed(_) | Decl::Ellipsis),
            };
            let is_plain = program.struct_decls(literal).iter().all(can_move);
            return Some(if is_plain {
                Role::Merged(literal)
            } else {
                Role::Embedded
            });
        }

        let mut parts = vec![x];
        while let Some(part) = parts.pop() {
            match program.expr(part) {
                Expr::Val(value) if value.vertex().is_none() => {}
                Expr::Bound(..) | Expr::Unary(..) | Expr::Binary(..) => {
                    program.push_parts(part, &mut parts)
                }
                _ => return None,
            }
        }
        Some(Role::Constant)
    }

    fn declares(&self, terms: &[Term], fits: fn(Decl) -> bool) -> bool {
        let mut decls = literals(terms).flat_map(|(it, _)| self.ev.program.struct_decls(it));
        decls.any(|d| fits(self.ev.program.decl(*d)))
    }

    /// Groups the fields of the merged literals by their labels.
    fn fields_of(&self, terms: &[Term]) -> Vec<Field> {
        let mut fields = Vec::new();
        let mut indexes = FxHashMap::default();

        for (literal, term) in literals(terms) {
            let mut own = FxHashSet::default();
            for d in self.ev.program.struct_decls(literal) {
                let Decl::Field { label, arc, .. } = self.ev.program.decl(*d) else {
                    continue;
                };
                let index = *indexes.entry(label).or_insert_with(|| {
                    fields.push(Field {
                        label,
                        arc,
                        row: 0,
                        decls: Vec::new(),
                    });
                    fields.len() - 1
                });

                let field = &mut fields[index];
                field.arc = field.arc.min(arc);
                field.decls.push((*d, term.scope));
                if own.insert(label) {
                    field.row = field.row.max(own.len());
                }
            }
        }

        fields.sort_by_key(|field| field.row);
        fields
    }

    /// Returns the value of some constants, unless that is `_`. A literal keeps its spelling.
    fn unified_constants(&mut self, constants: &[XId]) -> Option<ExprId> {
        constants.first()?;
        let v = self
            .ev
            .new_operand(constants.iter().map(|x| Conjunct::new(*x, EnvId::NONE)));
        self.ev.finalize(v);
        let printed = match (self.ev.base(v), self.ev.origins().basic_literal(v)) {
            (_, Some((kind, text))) => Some(self.out.literal(kind, text)),
            (value, _) if value.data == Data::Kind(Kind::TOP) => None,
            (value, _) if value.err().is_some() => Some(self.unevaluated(v)),
            (value, _) => Some(self.value(value)),
        };
        self.ev.forget(v);
        printed
    }

    fn members(&mut self, terms: &[Term], embedded: &[ExprId], fields: &[Field]) -> Vec<DeclId> {
        let mut attributes = Vec::new();
        for (_, term) in literals(terms).filter(|_| self.profile.attributes) {
            add_new(
                &mut attributes,
                self.ev.origins().attributes_of_struct(term.x),
            );
        }

        let mut members = self.attribute_members(&attributes);
        members.extend(embedded.iter().map(|x| self.out.embed(*x)));
        members.extend(fields.iter().map(|field| self.merged_field(field)));
        if self.declares(terms, |it| matches!(it, Decl::Ellipsis)) {
            members.push(self.out.decl(tree::Decl::Ellipsis { pos: Pos::NONE }));
        }
        members
    }

    fn merged_field(&mut self, field: &Field) -> DeclId {
        let decls: Vec<DId> = field.decls.iter().map(|(d, _)| *d).collect();
        let values = field
            .decls
            .iter()
            .map(|(d, scope)| (self.ev.program.decl_value(*d), *scope))
            .collect();
        let value = self.field_value(field.label, &decls, |printer| {
            deeper(|| printer.merged(values, VId::NONE))
        });

        let label = self.label(field.label);
        let member = self.field(label, field.arc, value, &decls);
        self.document(member, &decls, false);
        self.note_field(field.label, member);
        member
    }

    /// Prints the value of a field. The aliases that its declarations give it become one.
    fn field_value(
        &mut self,
        label: Label,
        decls: &[DId],
        print: impl FnOnce(&mut Self) -> ExprId,
    ) -> ExprId {
        let aliases: Vec<String> = decls
            .iter()
            .filter_map(|d| self.ev.origins().value_alias(*d))
            .collect();
        let name = aliases.first().cloned().unwrap_or_default();
        let known = self.value_aliases.len();
        self.value_aliases
            .extend(aliases.into_iter().map(|written| (written, name.clone())));
        self.definitions += u32::from(label.is_definition());

        let value = print(self);

        self.definitions -= u32::from(label.is_definition());
        self.value_aliases.truncate(known);
        if name.is_empty() {
            value
        } else {
            self.out.alias(&mut self.ev.names, &name, value)
        }
    }

    /// Prints a struct literal member by member.
    fn whole_literal(&mut self, x: XId, outer: Scope, v: VId) -> ExprId {
        let Expr::Struct(literal) = self.ev.program.expr(x) else {
            return self.expression(x, outer);
        };
        let decls = self.ev.program.struct_decls(literal).to_vec();
        let mut block = Block::of_vertex(v);
        for d in &decls {
            if let Decl::Field { label, .. } = self.ev.program.decl(*d) {
                block.labels.insert(label);
                block.aliases.extend(
                    self.ev
                        .origins()
                        .label_alias(*d)
                        .map(|alias| (label, alias)),
                );
            }
        }
        self.open(block);
        let scope = self.inner(outer);

        let attributes = if self.profile.attributes {
            self.ev.origins().attributes_of_struct(x)
        } else {
            Vec::new()
        };
        let mut members = self.attribute_members(&attributes);
        for d in decls {
            let member = deeper(|| self.member(d, scope));
            if self.profile.docs && !matches!(self.ev.program.decl(d), Decl::Comprehension(_)) {
                self.put_docs(self.ev.origins().own_docs(d), NodeId::Decl(member));
            }
            members.push(member);
        }
        self.close(members)
    }

    fn member(&mut self, d: DId, scope: Scope) -> DeclId {
        let (name, label, arc) = match self.ev.program.decl(d) {
            Decl::Let { label, .. } => return self.let_clause(label, scope),
            Decl::Ellipsis => return self.out.decl(tree::Decl::Ellipsis { pos: Pos::NONE }),
            Decl::Embed(x) => {
                let embedded = self.expression(x, scope);
                return self.out.embed(embedded);
            }
            Decl::Comprehension(c) => {
                let comprehension = self.comprehension(c, scope);
                return self.out.decl(tree::Decl::Comprehension(comprehension));
            }
            Decl::Field { label, arc, .. } => (label, self.label(label), arc),
            Decl::Pattern { filter, label, .. } => (
                Label::NONE,
                self.pattern(filter, label, scope),
                ArcType::Member,
            ),
            Decl::Dynamic { key, arc, .. } => (Label::NONE, self.computed_label(key, scope), arc),
        };

        let value = self.field_value(name, &[d], |printer| {
            printer.expression(printer.ev.program.decl_value(d), scope)
        });
        let member = self.field(label, arc, value, &[d]);
        match self.ev.origins().label_alias(d) {
            Some(alias) if name == Label::NONE => {
                self.out.alias_label(&mut self.ev.names, member, &alias)
            }
            _ => self.note_field(name, member),
        }
        member
    }

    fn pattern(&mut self, filter: XId, alias: Label, scope: Scope) -> ExprId {
        let mut printed = self.expression(filter, scope);
        if alias != Label::NONE {
            let name = label::text(&self.ev.names, alias);
            printed = self.out.alias(&mut self.ev.names, &name, printed);
        }
        self.out.list(&[printed])
    }

    fn computed_label(&mut self, key: XId, scope: Scope) -> ExprId {
        let printed = self.operand(key, scope);
        match self.out.tree.expr(printed) {
            tree::Expr::Interpolation(_) | tree::Expr::Literal(tree::LitKind::String, _) => printed,
            _ => self.out.paren(printed),
        }
    }
}

fn literals(terms: &[Term]) -> impl Iterator<Item = (SId, &Term)> {
    terms.iter().filter_map(|term| match term.role {
        Role::Merged(literal) => Some((literal, term)),
        _ => None,
    })
}
