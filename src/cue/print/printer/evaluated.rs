//! Prints evaluated values. A value that could not be evaluated is printed as it is written.

use super::Printer;
use super::build::line_group;
use super::scope::Block;
use crate::eval::model::error::ErrId;
use crate::eval::model::kind::{ArcType, Kind};
use crate::eval::model::label::{self, LabelKind};
use crate::eval::model::program::Op;
use crate::eval::model::value::{Data, DisjId, Disjunction, FuncId, Val, Validator};
use crate::eval::model::vertex::VId;
use crate::number::Number;
use crate::print::order::Around;
use crate::print::report::comment_text;
use crate::syntax::deeper;
use crate::syntax::literal;
use crate::syntax::source::Rel;
use crate::syntax::tree::{self, DeclId, ExprId, LitKind, NodeId};

impl Printer<'_> {
    pub(super) fn value(&mut self, value: Val) -> ExprId {
        match value.data {
            Data::Vertex(v) => deeper(|| self.vertex(v)),
            Data::Unset | Data::Kind(Kind::TOP) => self.ident("_"),
            Data::Struct => self.out.structure(&[]),
            Data::List(_) => self.out.list(&[]),
            Data::Err(error) => self.bottom(error),
            Data::Func(id) => self.function(id),
            Data::Conj(id) => self.conjunction(self.ev.conjunction(id).to_vec()),
            Data::Disj(id) => self.disjunction(id),
            Data::Kind(kind) => {
                let names: Vec<ExprId> = kind
                    .names()
                    .into_iter()
                    .map(|name| self.type_name(name))
                    .collect();
                self.joined(Op::Or, &names)
            }
            Data::Bound(id) => {
                let limit = self.value(self.ev.bound(id).value);
                self.out.unary(self.ev.bound(id).op, limit)
            }
            Data::Validator(id) => {
                let Validator { func, args, .. } = self.ev.validator(id).clone();
                let function = self.function(func);
                let args: Vec<ExprId> = args.into_iter().map(|arg| self.value(arg)).collect();
                self.out.call(function, &args)
            }
            _ => self.atom(value),
        }
    }

    fn atom(&mut self, value: Val) -> ExprId {
        let (kind, form) = match value.data {
            Data::Null => return self.out.literal(LitKind::Null, "null"),
            Data::Bool(true) => return self.out.literal(LitKind::True, "true"),
            Data::Bool(false) => return self.out.literal(LitKind::False, "false"),
            Data::Str(_) => (LitKind::String, literal::Form::String),
            Data::Bytes(_) => (LitKind::Bytes, literal::Form::Bytes),
            _ => {
                let number = self.ev.number(value).unwrap_or(Number::int(0));
                return self.out.literal(
                    if number.is_int() {
                        LitKind::Int
                    } else {
                        LitKind::Float
                    },
                    &number.token(),
                );
            }
        };

        let text = self.ev.text_of(value).unwrap_or_default();
        match self.ev.str(value) {
            _ if self.is_full => self.out.string(""),
            _ if text.contains(&b'\n') => self
                .out
                .literal(kind, &literal::quote_multi(text, form, &self.indent())),
            Some(text) => self.out.string(text),
            None => self.out.literal(kind, &literal::quote_bytes(text)),
        }
    }

    fn type_name(&mut self, name: &str) -> ExprId {
        match name {
            "null" => self.atom(Val::bare(Data::Null)),
            "list" => self.ident("[...]"),
            "struct" => self.ident("{...}"),
            _ => self.predeclared(name),
        }
    }

    fn bottom(&mut self, error: ErrId) -> ExprId {
        let bottom = self.out.expr(tree::Expr::Bottom);
        let comment = format!("// {}", comment_text(self.ev, error));
        self.out
            .comment(NodeId::Expr(bottom), &[comment], Rel::Blank, line_group());
        bottom
    }

    fn function(&mut self, id: FuncId) -> ExprId {
        let func = self.ev.func(id);
        if func.package.is_empty() {
            return self.predeclared(func.name);
        }
        let package = self.package(func.package, None);
        let name = self.ident(func.name);
        self.out.expr(tree::Expr::Selector(package, name))
    }

    /// Prints the type first. A range of integers from zero or above is a `uint`.
    fn conjunction(&mut self, mut parts: Vec<Val>) -> ExprId {
        if let Some(name) = self.ev.range_name(&parts) {
            return self.predeclared(name);
        }
        parts.sort_by_key(|part| !matches!(part.data, Data::Kind(_)));

        let bound = |index: usize| self.ev.as_bound(*parts.get(index)?);
        let has_upper = bound(2).is_some_and(|upper| matches!(upper.op, Op::Less | Op::LessEqual));
        let lower = bound(1)
            .filter(|lower| has_upper && matches!(lower.op, Op::Greater | Op::GreaterEqual));
        let start =
            lower.and_then(|lower| Some((lower.op, self.ev.number(lower.value)?.value.sign())));
        let replaced = match start.filter(|_| parts[0].data == Data::Kind(Kind::INT)) {
            Some((Op::GreaterEqual, 0)) => 2,
            Some((_, 0..)) => 1,
            _ => 0,
        };

        let mut operands: Vec<ExprId> = (replaced > 0)
            .then(|| self.predeclared("uint"))
            .into_iter()
            .collect();
        operands.extend(parts[replaced..].iter().map(|part| self.value(*part)));
        self.joined(Op::And, &operands)
    }

    fn disjunction(&mut self, id: DisjId) -> ExprId {
        let Disjunction {
            mut values,
            mut defaults,
            ..
        } = self.ev.disjunction(id).clone();
        if self.profile.take_defaults && defaults > 0 {
            values.truncate(std::mem::take(&mut defaults));
        }
        let mut alternatives = Vec::new();
        for (index, value) in values.into_iter().enumerate() {
            let printed = self.value(value);
            alternatives.push(if index < defaults {
                self.out.unary(Op::Multiply, printed)
            } else {
                printed
            });
        }
        self.joined(Op::Or, &alternatives)
    }

    fn vertex(&mut self, declared: VId) -> ExprId {
        self.ev.finalize(declared);
        let v = self.ev.deref(declared);
        let base = self.ev.base(v);
        self.repeated += self.blocks.len();
        if self.has_no_room(declared) {
            return self.ident("_");
        }

        if let Data::Err(error) = base.data {
            let is_optional = self.ev.arc_type(declared) == ArcType::Optional;
            let is_incomplete = self.ev.errors.incomplete(error) && !self.profile.is_final;
            if (is_optional || is_incomplete) && !self.ev.conjuncts(v).is_empty() {
                let has_path = !self
                    .ev
                    .node(v)
                    .holders()
                    .any(|holder| self.ev.node(holder).is_operand());
                return self.unevaluated(if has_path { v } else { declared });
            }
            if !self.profile.errors || !self.ev.error(error).child_error {
                return self.bottom(error);
            }
        }
        let is_alone = self.ev.node(v).is_value_alone();
        if is_alone && self.is_word(base) {
            return self.leaf(base);
        }
        if !self.inside.insert(v) {
            return self.ident("_");
        }
        let printed = if is_alone {
            self.leaf(base)
        } else {
            self.with_fields(v, base)
        };
        self.inside.remove(&v);
        printed
    }

    /// Prints a value without fields. Most of them occur often, and then share their syntax.
    fn leaf(&mut self, value: Val) -> ExprId {
        let is_shared = match value.data {
            Data::Disj(id) => self
                .ev
                .disjunction(id)
                .values
                .iter()
                .all(|value| self.is_word(*value)),
            _ => self.is_word(value),
        };
        if !is_shared {
            return self.value(value);
        }
        self.leaves.get(value.data).unwrap_or_else(|| {
            let printed = self.value(value);
            self.leaves.insert(value.data, printed);
            printed
        })
    }

    /// Returns true for a short value that is printed the same wherever it stands.
    fn is_word(&self, value: Val) -> bool {
        match self.ev.str(value) {
            Some(text) => text.len() < 64 && !text.contains('\n'),
            None => matches!(
                value.data,
                Data::Null | Data::Bool(_) | Data::Int(_) | Data::Kind(_)
            ),
        }
    }

    fn with_fields(&mut self, v: VId, base: Val) -> ExprId {
        let mut fields = self.orders.printed_arcs(self.ev, v, Around::own(v), None);
        let is_list = self.ev.node(v).is_list()
            || fields
                .first()
                .is_some_and(|first| self.ev.label(*first).is_int());
        let is_struct = !is_list && matches!(base.data, Data::Struct | Data::Err(_));
        fields.retain(|field| self.is_shown(*field));
        let attributes = if self.profile.attributes {
            self.ev.origins().member_attributes(v)
        } else {
            Vec::new()
        };
        if !is_struct && fields.is_empty() && attributes.is_empty() {
            return if is_list {
                self.elements(v)
            } else {
                self.value(base)
            };
        }

        self.open(Block::of_vertex(v));
        let mut members = Vec::with_capacity(fields.len());
        if !is_struct && !is_list {
            let scalar = self.value(base);
            members.push(self.out.embed(scalar));
        }
        members.extend(self.attribute_members(&attributes));
        members.extend(fields.into_iter().map(|field| self.evaluated_field(field)));
        if is_list {
            let list = self.elements(v);
            members.push(self.out.embed(list));
        }
        self.close(members)
    }

    fn is_shown(&self, field: VId) -> bool {
        let label = self.ev.label(field);
        let is_wanted = match label.kind() {
            LabelKind::String => true,
            LabelKind::Definition => self.profile.definitions,
            _ => {
                label.is_hidden()
                    && self.profile.hidden
                    && label::suffix(&self.ev.names, label) == self.profile.package
            }
        };
        is_wanted && (self.profile.optional || self.ev.arc_type(field) != ArcType::Optional)
    }

    fn evaluated_field(&mut self, field: VId) -> DeclId {
        let value = self.value(Val::of(field));
        let decls = if self.profile.attributes || self.profile.docs {
            self.ev.origins().declarations(field)
        } else {
            Vec::new()
        };
        let label = self.label(self.ev.label(field));
        let member = self.field(label, self.ev.arc_type(field), value, &decls);
        self.document(member, &decls, true);
        self.note_field(self.ev.label(field), member);
        member
    }

    fn elements(&mut self, list: VId) -> ExprId {
        let mut items = Vec::new();
        for element in self.ev.elements(list).collect::<Vec<_>>() {
            items.push(match self.ev.origins().basic_literal(element) {
                Some((kind, text)) => self.out.literal(kind, text),
                None => self.value(Val::of(element)),
            });
        }
        if !self.profile.take_defaults && self.ev.is_open_list(list) {
            let tail = self
                .ev
                .patterns(list)
                .first()
                .map(|pattern| pattern.constraint);
            let tail = tail.map(|constraint| self.unevaluated(constraint));
            items.push(self.out.expr(tree::Expr::Ellipsis(tail)));
        }
        self.out.list(&items)
    }
}
