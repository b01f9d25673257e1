//! Splits a value into the terms that it is written with.

use super::Writer;
use crate::eval::model::kind::Kind;
use crate::eval::model::program::{DId, Decl, Expr, Op, SId, XId};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Conjunct, EnvId, VId};

/// One of the things that a value has to satisfy.
pub(super) enum Term {
    /// A named value, which gets a schema of its own.
    Reference(VId),
    /// One of several values, each with whether it is a default.
    Choice(Vec<(VId, bool)>),
    /// A value that is described as it is evaluated.
    Plain(VId),
}

impl Writer<'_> {
    pub(super) fn terms(&mut self, v: VId) -> Vec<Term> {
        let value = self.ev.deref(v);
        let has_struct = self.ev.kind(Val::of(v)).meets(Kind::COMPOSITE);
        let is_choice = matches!(self.ev.base(value).data, Data::Disj(_));
        let mut terms = Vec::new();
        if !self.request.expand || is_choice && has_struct {
            self.split_conjuncts(v, &mut terms);
        }

        let has_reference = terms.iter().any(|term| matches!(term, Term::Reference(_)));
        let is_list = matches!(self.ev.base(value).data, Data::List(_));
        if has_reference || has_struct && !is_list && !matches!(terms[..], [] | [Term::Plain(_)]) {
            return terms;
        }
        vec![self.evaluated_term(value)]
    }

    fn evaluated_term(&mut self, v: VId) -> Term {
        let Data::Disj(d) = self.ev.base(v).data else {
            return Term::Plain(v);
        };
        let choice = self.ev.disjunction(d).clone();
        let mut alternatives = Vec::new();
        for (index, value) in choice.values.into_iter().enumerate() {
            let alone = self.finished(v, Conjunct::of_value(self.ev.view().unwrap(value)));
            alternatives.push((alone, index < choice.defaults));
        }
        Term::Choice(alternatives)
    }

    /// Evaluates a part of a vertex alone, under the same path.
    fn finished(&mut self, at: VId, conjunct: Conjunct) -> VId {
        let v = self.ev.new_beside(at, [conjunct]);
        self.ev.finalize(v);
        v
    }

    fn split_conjuncts(&mut self, v: VId, terms: &mut Vec<Term>) {
        for conjunct in self.ev.conjuncts(v).to_vec() {
            if conjunct.env.is_some() && !self.ev.is_over() {
                self.split(
                    self.ev.program.conjunct_expr(&conjunct),
                    conjunct.env,
                    v,
                    terms,
                );
            }
        }
    }

    fn split(&mut self, x: XId, env: EnvId, at: VId, terms: &mut Vec<Term>) {
        self.ev.spend(VId::NONE, 1);
        crate::syntax::deeper(|| match self.ev.program.expr(x) {
            Expr::Binary(Op::And, a, b) => {
                self.split(a, env, at, terms);
                self.split(b, env, at, terms);
            }
            Expr::Disjunction(run, _) => {
                let alternatives = self.ev.program.disjunct_list(run).to_vec().into_iter();
                terms.push(Term::Choice(
                    alternatives
                        .map(|(x, is_marked)| (self.finished(at, Conjunct::new(x, env)), is_marked))
                        .collect(),
                ));
            }
            Expr::Struct(literal) if self.ev.program.struct_lit(literal).embeds => {
                self.split_literal(literal, env, at, terms)
            }
            _ => match self.named_target(x, env) {
                Some(target) if !self.request.expand => terms.push(Term::Reference(target)),
                Some(_) if self.expanding.contains(&vec![x]) => {}
                Some(target) => {
                    self.expanding.push(vec![x]);
                    self.split_conjuncts(target, terms);
                    self.expanding.pop();
                }
                None => {
                    let v = self.finished(at, Conjunct::new(x, env));
                    terms.push(self.evaluated_term(self.ev.deref(v)));
                }
            },
        });
    }

    fn split_literal(&mut self, literal: SId, env: EnvId, at: VId, terms: &mut Vec<Term>) {
        let program = &mut self.ev.program;
        let (embeddings, own): (Vec<DId>, Vec<DId>) = program
            .struct_decls(literal)
            .iter()
            .partition(|d| matches!(program.decl(**d), Decl::Embed(_)));
        let rest = program.part_of_struct(literal, &own);
        let host = self.finished(at, Conjunct::new(rest, env));

        let inner = self.ev.new_env(env, host);
        for d in embeddings {
            self.split(self.ev.program.decl_value(d), inner, at, terms);
        }
        if !own.is_empty() {
            terms.push(Term::Plain(host));
        }
    }

    /// Returns the target of a reference, if that has a path and no format of its own.
    fn named_target(&mut self, x: XId, env: EnvId) -> Option<VId> {
        let target = self
            .ev
            .program
            .is_reference(x)
            .then(|| self.ev.resolve(x, env))?
            .ok()?;
        self.ev.finalize(target);
        let is_time = matches!(self.ev.base(target).data, Data::Validator(id) if self.ev.func(self.ev.validator(id).func).name == "Time");
        (!is_time && !self.ev.path(target).is_empty()).then_some(target)
    }
}
