//! Prints what is written for one value, with its constants unified and its plain literals merged.

use rustc_hash::{FxHashMap, FxHashSet};

use super::Printer;
use super::scope::{Block, Scope};
use crate::eval::model::kind::{ArcType, Kind};
use crate::eval::model::label::{self, Label};
use crate::eval::model::program::{DId, Decl, Expr, Op, SId, XId};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Conjunct, EnvId, VId};
use crate::print::origin::{Attribute, add_new};
use crate::syntax::deeper;
use crate::syntax::source::Pos;
use crate::syntax::tree::{self, DeclId, ExprId, NodeId};

/// The parts of a value, by the way in which they are printed.
#[derive(Default)]
struct Parts {
    /// Expressions that are joined to the struct with `&`.
    operands: Vec<(XId, Scope)>,
    embedded: Vec<(XId, Scope)>,
    constants: Vec<XId>,
    fields: Vec<Field>,
    field_index: FxHashMap<Label, usize>,
    attributes: Vec<Attribute>,
    has_literal: bool,
    has_ellipsis: bool,
    has_let: bool,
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
            && self.stays_whole(x)
        {
            return self.whole_literal(x, scope, v);
        }
        let mut parts = Parts::default();
        self.open(Block::default());
        self.sort_parts(conjuncts, false, &mut parts);

        let mut operands: Vec<ExprId> = parts
            .operands
            .iter()
            .map(|(x, scope)| self.expression(*x, *scope))
            .collect();
        *self.block() = Block::of_vertex(if parts.fields.is_empty() {
            VId::NONE
        } else {
            v
        });
        self.block().labels.extend(parts.field_index.keys());
        let mut embedded: Vec<ExprId> = parts
            .embedded
            .iter()
            .map(|(x, scope)| self.expression(*x, *scope))
            .collect();
        embedded.extend(self.unified_constants(&parts.constants));

        let has_members = !parts.fields.is_empty()
            || !parts.attributes.is_empty()
            || parts.has_ellipsis
            || parts.has_let;
        let needs_braces = match (operands.len(), embedded.len()) {
            (0, 0) => parts.has_literal,
            (0, 1) | (_, 0) => false,
            _ => true,
        };
        if has_members || needs_braces {
            let members = self.members(parts, &embedded);
            operands.push(self.close(members));
        } else {
            self.blocks.pop();
            operands.extend(embedded);
        }
        self.joined(Op::And, &operands)
    }

    /// Returns true for a literal with a pattern, a clause, a computed label or an alias.
    fn stays_whole(&self, x: XId) -> bool {
        let Expr::Struct(literal) = self.ev.program.expr(x) else {
            return false;
        };
        self.ev
            .program
            .struct_decls(literal)
            .iter()
            .any(|d| match self.ev.program.decl(*d) {
                Decl::Field { .. } => self.ev.origins().label_alias(*d).is_some(),
                Decl::Let { .. } | Decl::Embed(_) | Decl::Ellipsis => false,
                _ => true,
            })
    }

    fn is_constant(&self, x: XId) -> bool {
        deeper(|| match self.ev.program.expr(x) {
            Expr::Val(value) => value.vertex().is_none(),
            Expr::Bound(_, x) | Expr::Unary(_, x) => self.is_constant(x),
            Expr::Binary(_, a, b) => self.is_constant(b) && self.is_constant(a),
            _ => false,
        })
    }

    fn sort_parts(&mut self, conjuncts: Vec<(XId, Scope)>, is_embedded: bool, parts: &mut Parts) {
        for (x, scope) in if is_embedded {
            conjuncts
        } else {
            self.split(conjuncts)
        } {
            match self.ev.program.expr(x) {
                Expr::Val(Val {
                    data: Data::Vertex(v),
                    ..
                }) => {
                    let conjuncts = self.written_conjuncts(v);
                    deeper(|| self.sort_parts(conjuncts, is_embedded, parts));
                }
                Expr::Struct(_) if self.stays_whole(x) => parts.embedded.push((x, scope)),
                Expr::Struct(literal) => deeper(|| self.sort_members(x, literal, scope, parts)),
                _ if self.is_constant(x) => parts.constants.push(x),
                _ if is_embedded => parts.embedded.push((x, scope)),
                _ => parts.operands.push((x, scope)),
            }
        }
    }

    fn sort_members(&mut self, x: XId, literal: SId, outer: Scope, parts: &mut Parts) {
        let scope = self.inner(outer);
        parts.has_literal |= !self.ev.program.struct_lit(literal).embeds;
        if self.profile.attributes {
            add_new(
                &mut parts.attributes,
                self.ev.origins().attributes_of_struct(x),
            );
        }

        let mut embedded = Vec::new();
        let mut own = FxHashSet::default();
        for d in self.ev.program.struct_decls(literal) {
            match self.ev.program.decl(*d) {
                Decl::Field { label, arc, .. } => {
                    let index = *parts.field_index.entry(label).or_insert(parts.fields.len());
                    if index == parts.fields.len() {
                        parts.fields.push(Field {
                            label,
                            arc,
                            row: 0,
                            decls: Vec::new(),
                        });
                    }
                    let field = &mut parts.fields[index];
                    field.arc = field.arc.min(arc);
                    field.decls.push((*d, scope));
                    if own.insert(label) {
                        field.row = field.row.max(own.len());
                    }
                }
                Decl::Embed(x) => embedded.push((x, scope)),
                Decl::Ellipsis => parts.has_ellipsis = true,
                _ => parts.has_let = true,
            }
        }
        self.sort_parts(embedded, true, parts);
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

    fn members(&mut self, mut parts: Parts, embedded: &[ExprId]) -> Vec<DeclId> {
        let mut members = self.attribute_members(&parts.attributes);
        members.extend(embedded.iter().map(|x| self.out.embed(*x)));
        parts.fields.sort_by_key(|field| field.row);
        members.extend(parts.fields.iter().map(|field| self.merged_field(field)));
        if parts.has_ellipsis {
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
