//! Prints expressions as they are written.

use rustc_hash::FxHashSet;

use super::Printer;
use super::scope::{Block, Scope};
use crate::eval::model::key::Key;
use crate::eval::model::kind::Kind;
use crate::eval::model::label::Label;
use crate::eval::model::program::{CId, Clause, Elem, Expr, Op, Run, XId};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Conjunct, EnvId, Item, VId};
use crate::syntax::deeper;
use crate::syntax::literal;
use crate::syntax::source::Pos;
use crate::syntax::tree::{self, ExprId, LitKind};

impl Printer<'_> {
    /// Prints the conjuncts of a vertex, joined by `&`.
    pub(super) fn unevaluated(&mut self, v: VId) -> ExprId {
        let conjuncts = self.written_conjuncts(v);
        self.operands_of_and(conjuncts)
    }

    pub(super) fn written_conjuncts(&mut self, v: VId) -> Vec<(XId, Scope)> {
        let conjuncts = self.ev.conjuncts(v).to_vec();
        let written = |conjunct: Conjunct| match conjunct.item {
            Item::Val(value) => (self.ev.data_scalar(value), Scope::Frame(conjunct.env)),
            _ => (
                self.ev.program.conjunct_expr(&conjunct),
                Scope::Frame(conjunct.env),
            ),
        };
        conjuncts.into_iter().map(written).collect()
    }

    /// Splits expressions at each `&`.
    pub(super) fn split(&self, mut left: Vec<(XId, Scope)>) -> Vec<(XId, Scope)> {
        let mut parts = Vec::new();
        left.reverse();
        while let Some((x, scope)) = left.pop() {
            match self.ev.program.expr(x) {
                Expr::Binary(Op::And, a, b) => left.extend([(b, scope), (a, scope)]),
                _ => parts.push((x, scope)),
            }
        }
        parts
    }

    /// Prints types, then names, then atoms, then other expressions, and literals last.
    fn operands_of_and(&mut self, conjuncts: Vec<(XId, Scope)>) -> ExprId {
        let mut parts = self.split(conjuncts);
        let mut seen = FxHashSet::default();
        parts.retain(|(x, _)| match self.ev.program.expr(*x) {
            Expr::Val(value) => {
                value.data != Data::Kind(Kind::TOP) && seen.insert(self.ev.value_key(value))
            }
            _ => seen.insert(Key::NONE.with(x.0)),
        });
        parts.sort_by_key(|(x, _)| match self.ev.program.expr(*x) {
            Expr::Val(Val {
                data: Data::Kind(_),
                ..
            }) => 0,
            Expr::Field { .. } => 1,
            Expr::Val(value) if value.is_atom() => 2,
            Expr::Val(_) => 4,
            Expr::Struct(_) | Expr::List(_) => 5,
            _ => 3,
        });
        let operands: Vec<ExprId> = parts
            .into_iter()
            .map(|(x, scope)| self.expression(x, scope))
            .collect();
        self.joined(Op::And, &operands)
    }

    pub(super) fn expression(&mut self, x: XId, scope: Scope) -> ExprId {
        if self.has_no_room(self.root) {
            return self.ident("_");
        }
        let printed = deeper(|| {
            self.outside_reference(x, scope, false)
                .unwrap_or_else(|| self.plain_expression(x, scope))
        });
        if self.ev.program.is_optional(x) {
            self.out.expr(tree::Expr::Optional(printed, Pos::NONE))
        } else {
            printed
        }
    }

    /// Prints an expression that has to be concrete, so that no type may stand in for it.
    pub(super) fn operand(&mut self, x: XId, scope: Scope) -> ExprId {
        self.outside_reference(x, scope, true)
            .unwrap_or_else(|| self.expression(x, scope))
    }

    fn plain_expression(&mut self, x: XId, scope: Scope) -> ExprId {
        let node = match self.ev.program.expr(x) {
            Expr::Val(value) => return self.value(value),
            Expr::Struct(_) => return self.merged(vec![(x, scope)], VId::NONE),
            Expr::List(elements) => return self.list(elements, scope),
            Expr::Binary(Op::And, ..) => return self.operands_of_and(vec![(x, scope)]),
            Expr::Disjunction(run, _) => return self.alternatives(run, scope),
            Expr::Interpolation(is_bytes, parts) => self.interpolation(is_bytes, parts, scope),
            Expr::Bound(op, x) | Expr::Unary(op, x) => {
                tree::Expr::Unary(op, self.operand(x, scope))
            }
            Expr::Binary(op, a, b) => tree::Expr::Binary(
                op,
                self.operand(a, scope),
                self.operand(b, scope),
                Pos::NONE,
            ),
            Expr::Open(x) => tree::Expr::Open(self.expression(x, scope), Pos::NONE),
            Expr::Selector { x, sel, .. } => {
                tree::Expr::Selector(self.operand(x, scope), self.label(sel))
            }
            Expr::Index { x, index, .. } => tree::Expr::Index(
                self.operand(x, scope),
                self.operand(index, scope),
                Pos::NONE,
            ),
            Expr::Slice(x, low, high) => {
                let x = self.operand(x, scope);
                let ends = [low, high].map(|end| end.is_some().then(|| self.operand(end, scope)));
                tree::Expr::Slice {
                    x,
                    ends: self.out.tree.push_ends(ends),
                    rbrack: Pos::NONE,
                }
            }
            Expr::Call(function, run) => {
                let function = self.expression(function, scope);
                let args: Vec<ExprId> = run
                    .range()
                    .map(|at| self.operand(self.ev.program.args[at], scope))
                    .collect();
                return self.out.call(function, &args);
            }
            _ => return self.name(x, scope),
        };
        self.out.expr(node)
    }

    fn name(&mut self, x: XId, scope: Scope) -> ExprId {
        let written = self.ev.origins().written_name(x).unwrap_or_default();
        match self.ev.program.expr(x) {
            Expr::Import(index, label) => self.package(
                &self.ev.program.imports[index as usize].path.clone(),
                Some(label),
            ),
            Expr::Let { up, label } => self.let_name(self.outer(scope, up), label),
            Expr::Field { up, label, .. } => match self.block_of(self.outer(scope, up)) {
                Some(block) if self.blocks[block].aliases.get(&label) == Some(&written) => {
                    self.ident(&written)
                }
                Some(block) if self.profile.source || written == self.label_text(label) => {
                    self.field_name(block, label)
                }
                _ => self.ident(&written),
            },
            Expr::LabelRef { up, .. } => match self.outer(scope, up) {
                Scope::Frame(env) if self.ev.view().frame(env).label == Label::NONE => {
                    self.predeclared("string")
                }
                Scope::Frame(env) => self.frame_label(env),
                Scope::Text(_) => self.ident(&written),
            },
            _ => {
                let alias = self.value_aliases.iter().rfind(|alias| alias.0 == written);
                self.ident(&alias.map_or(written, |alias| alias.1.clone()))
            }
        }
    }

    /// Prints the label that a pattern has matched, or the key of a round.
    pub(super) fn frame_label(&mut self, env: EnvId) -> ExprId {
        let label = self.ev.label_value(self.ev.view().frame(env).label);
        self.value(label)
    }

    fn alternatives(&mut self, run: Run, scope: Scope) -> ExprId {
        let mut printed = Vec::new();
        for (x, is_marked) in self.ev.program.disjunct_list(run).to_vec() {
            let alternative = self.expression(x, scope);
            printed.push(if is_marked {
                self.out.unary(Op::Multiply, alternative)
            } else {
                alternative
            });
        }
        self.joined(Op::Or, &printed)
    }

    fn list(&mut self, elements: Run, scope: Scope) -> ExprId {
        let scope = self.inner(scope);
        let mut items = Vec::new();
        for element in self.ev.program.elem_list(elements).to_vec() {
            items.push(match element {
                Elem::Expr(x) => self.expression(x, scope),
                Elem::Comprehension(c) => self.comprehension(c, scope),
                Elem::Ellipsis(x, _) => {
                    let constraint = x.is_some().then(|| self.expression(x, scope));
                    self.out.expr(tree::Expr::Ellipsis(constraint))
                }
            });
        }
        self.out.list(&items)
    }

    fn interpolation(&mut self, is_bytes: bool, run: Run, scope: Scope) -> tree::Expr {
        let parts = self.ev.program.arg_list(run).to_vec();
        let content = |x: &XId| match self.ev.program.expr(*x) {
            Expr::Val(text) => self.ev.text_of(text).unwrap_or_default().to_vec(),
            _ => Vec::new(),
        };
        let texts: Vec<Vec<u8>> = parts.iter().step_by(2).map(content).collect();
        let has_lines = texts.iter().any(|text| text.contains(&b'\n'));
        let newline = if has_lines {
            format!("\n{}", self.indent())
        } else {
            String::new()
        };
        let quotes = (if is_bytes { "'" } else { "\"" }).repeat(if has_lines { 3 } else { 1 });

        let mut items = Vec::new();
        for (index, text) in texts.iter().enumerate() {
            let next = parts.get(2 * index + 1);
            let start = if index == 0 {
                format!("{quotes}{newline}")
            } else {
                ")".to_owned()
            };
            let end = if next.is_some() {
                "\\(".to_owned()
            } else {
                format!("{newline}{quotes}")
            };
            let lines: Vec<String> = text
                .split(|byte| *byte == b'\n')
                .map(|line| escaped(line, is_bytes, &quotes))
                .collect();
            items.push(self.out.literal(
                LitKind::Piece,
                &format!("{start}{}{end}", lines.join(&newline)),
            ));
            items.extend(next.map(|x| self.operand(*x, scope)));
        }
        tree::Expr::Interpolation(self.out.exprs(&items))
    }

    pub(super) fn comprehension(&mut self, c: CId, outer: Scope) -> ExprId {
        let written = self.ev.program.comprehension(c);
        let spaces = self.ev.origins().clause_spaces(&written);
        let open_blocks = self.blocks.len();
        let mut scope = outer;
        let mut clauses = Vec::new();
        for (index, clause) in self
            .ev
            .program
            .clause_list(written.clauses)
            .to_vec()
            .into_iter()
            .enumerate()
        {
            let has_key = self.ev.origins().names_key(&written, index);
            clauses.push(self.clause(clause, Pos::wish(spaces[index]), has_key, &mut scope));
        }
        let body = self.body(written.body, scope);
        self.blocks.truncate(open_blocks);

        let has_one_test = matches!(
            clauses[..],
            [tree::Clause::If { .. } | tree::Clause::Try { .. }]
        );
        let kind = if has_one_test {
            tree::ElseKind::Else
        } else {
            tree::ElseKind::Otherwise
        };
        let fallback = written
            .orelse
            .is_some()
            .then(|| self.body(written.orelse, outer));
        let orelse = fallback.and_then(|body| self.out.else_part(kind, body));
        let clauses = self.out.clauses(clauses);
        let printed = self.out.expr_at(
            tree::Expr::Comprehension {
                clauses,
                body,
                orelse,
            },
            Pos::wish(spaces[0]),
        );
        self.document_clauses(&written, printed, clauses);
        printed
    }

    fn body(&mut self, x: XId, scope: Scope) -> ExprId {
        let printed = self.expression(x, scope);
        if matches!(self.out.tree.expr(printed), tree::Expr::Struct { .. }) {
            return printed;
        }
        let embedded = self.out.embed(printed);
        self.out.structure(&[embedded])
    }

    fn clause(
        &mut self,
        clause: Clause,
        pos: Pos,
        has_key: bool,
        scope: &mut Scope,
    ) -> tree::Clause {
        if !clause.value().is_some() {
            return tree::Clause::Try { pos, binding: None };
        }
        let x = self.operand(clause.value(), *scope);
        if !matches!(clause, Clause::If { .. }) {
            self.open(Block::default());
            *scope = self.inner(*scope);
        }

        let mut variable = |label| {
            self.block().labels.insert(label);
            let name = self.label_text(label);
            tree::Ident {
                name: self.ev.names.intern(&name),
                pos: Pos::NONE,
            }
        };
        match clause {
            Clause::If { .. } => tree::Clause::If { pos, cond: x },
            Clause::For { key, value, .. } => tree::Clause::For {
                pos,
                key: has_key.then(|| variable(key)),
                value: variable(value),
                in_pos: Pos::NONE,
                source: x,
            },
            Clause::Let { label, .. } => tree::Clause::Let {
                pos,
                name: variable(label),
                value: x,
            },
            Clause::Try { label, .. } => tree::Clause::Try {
                pos,
                binding: Some((variable(label), x)),
            },
        }
    }
}

/// Returns one line of an interpolation's text. Between triple quotes a lone quote needs no escape.
fn escaped(line: &[u8], is_bytes: bool, quotes: &str) -> String {
    let plain = String::from_utf8_lossy(line);
    let quoted = if is_bytes {
        literal::quote_bytes(line)
    } else {
        literal::quote_string(&plain)
    };
    let content = &quoted[1..quoted.len() - 1];
    if plain.contains(quotes) {
        content.to_owned()
    } else {
        content.replace(&format!("\\{}", &quotes[..1]), &quotes[..1])
    }
}
