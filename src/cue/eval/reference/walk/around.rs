//! Finds what decides a value from outside its own conjuncts: the comprehensions that could write
//! to it, and the expressions that select its struct.

use super::{Scope, Walk, Work};
use crate::eval::Evaluator;
use crate::eval::model::label::Label;
use crate::eval::model::program::{CId, Decl, Elem, Expr, Op, XId};
use crate::eval::model::vertex::VId;
use crate::eval::reference::Part;

impl Walk<'_> {
    /// Walks the comprehensions of the structs on the way to a path that could write to it.
    pub(crate) fn clauses_around(&mut self, ev: &mut Evaluator, path: &[Label]) {
        let mut at = ev.chosen(self.root);
        for (depth, label) in path.iter().enumerate() {
            let below = &path[depth..];
            for clause in ev.unknown_values().clauses_writing(at, below) {
                let Part::Comprehension(c) = clause.part else {
                    continue;
                };
                let scope = Scope::Frame(clause.env);
                if clause.error.is_some() {
                    self.comprehension_at(ev, c, place(XId::NONE, scope, at), below);
                } else {
                    self.clauses(ev, c, scope);
                }
            }
            match ev.node(at).field(*label) {
                Some(field) => at = ev.chosen(field),
                None => break,
            }
        }
        self.run(ev);
    }

    /// Walks the indices and conditions that choose what a vertex is built from.
    pub(crate) fn choosing(&mut self, ev: &mut Evaluator, v: VId) {
        let conjuncts = ev.node(v).conjuncts().iter();
        let mut stack: Vec<_> = conjuncts
            .map(|c| (ev.program.conjunct_expr(c), c.env))
            .collect();
        while let Some((x, env)) = stack.pop() {
            match ev.program.expr(x) {
                Expr::Binary(Op::And, a, b) => stack.extend([(a, env), (b, env)]),
                Expr::Open(y) | Expr::Selector { x: y, .. } => stack.push((y, env)),
                Expr::Disjunction(run, _) => {
                    let alternatives = ev.program.disjunct_list(run).iter();
                    stack.extend(alternatives.map(|(y, _)| (*y, env)));
                }
                Expr::Index { x: y, index, .. } => {
                    self.push(index, Scope::Frame(env));
                    self.conditions_in_list(ev, y, Scope::Frame(env));
                    stack.push((y, env));
                }
                _ => {}
            }
        }
        self.run(ev);
    }

    fn conditions_in_list(&mut self, ev: &Evaluator, x: XId, scope: Scope) {
        let Expr::List(elements) = ev.program.expr(x) else {
            return;
        };
        let scope = self.local(scope, None);
        for element in ev.program.elem_list(elements) {
            if let Elem::Comprehension(c) = element {
                self.clauses(ev, *c, scope);
            }
        }
    }

    /// Walks what a comprehension writes at a path below its struct, and then its clauses too.
    /// Returns true if it writes there.
    fn comprehension_at(&mut self, ev: &mut Evaluator, c: CId, at: Work, below: &[Label]) -> bool {
        let before = self.work.len();
        let comprehension = ev.program.comprehension(c);
        let scope = self.clauses(ev, c, at.scope);
        let body = place(comprehension.body, scope, at.at);
        let fallback = place(comprehension.orelse, at.scope, at.at);
        let writes = self.written_at(ev, body, below) | self.written_at(ev, fallback, below);
        if !writes {
            self.work.truncate(before);
        }
        writes
    }

    /// Walks what an expression writes at a path below it. Returns true if it may write there.
    fn written_at(&mut self, ev: &mut Evaluator, work: Work, below: &[Label]) -> bool {
        if !work.x.is_some() {
            return false;
        }
        match ev.program.expr(work.x) {
            Expr::Binary(Op::And, a, b) if !below.is_empty() => {
                self.written_at(ev, Work { x: a, ..work }, below)
                    | self.written_at(ev, Work { x: b, ..work }, below)
            }
            Expr::Struct(s) if !below.is_empty() => {
                let inner = place(XId::NONE, self.literal_scope(ev, work), work.at);
                let decls = ev.program.struct_decls(s).to_vec();
                let mut writes = false;
                for d in &decls {
                    let decl = ev.program.decl(*d);
                    writes |= ev.nested(|ev| self.declared_at(ev, decl, inner, below));
                }
                // The `let` clauses of a body that has not run are not arcs yet.
                for d in decls.into_iter().filter(|_| writes) {
                    if let Decl::Let { value, .. } = ev.program.decl(d) {
                        self.push(value, inner.scope);
                    }
                }
                writes
            }
            _ => {
                self.push(work.x, work.scope);
                true
            }
        }
    }

    fn declared_at(&mut self, ev: &mut Evaluator, decl: Decl, at: Work, below: &[Label]) -> bool {
        let field = ev
            .node(ev.chosen(at.at))
            .field(below[0])
            .unwrap_or_default();
        match decl {
            Decl::Field { label, value, .. } if label == below[0] => {
                self.written_at(ev, place(value, at.scope, field), &below[1..])
            }
            Decl::Pattern { value, .. } => {
                self.written_at(ev, place(value, at.scope, field), &below[1..])
            }
            Decl::Comprehension(c) => self.comprehension_at(ev, c, at, below),
            Decl::Embed(x) => self.written_at(ev, Work { x, ..at }, below),
            _ => false,
        }
    }
}

/// Returns the work for an expression that would be unified into a vertex.
fn place(x: XId, scope: Scope, at: VId) -> Work {
    Work {
        x,
        scope,
        own: false,
        shape: false,
        at,
    }
}
