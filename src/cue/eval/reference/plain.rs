//! Proves by its type that a value can't contain a struct with fields of its own, whatever it turns
//! out to be.

use crate::eval::Evaluator;
use crate::eval::model::kind::Kind;
use crate::eval::model::program::{Decl, Elem, Expr, Op, XId};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{EnvId, VId};

/// The maximum number of expressions that one proof looks at. References can form cycles.
const MAX_STEPS: u32 = 200;

struct Proof<'a> {
    ev: &'a mut Evaluator,
    steps: u32,
}

impl Evaluator {
    /// Returns true if a value is certain to be a scalar, or a list or map of scalars, even though
    /// it is not known yet. Returns false if its type does not show that.
    pub fn is_plain_data(&mut self, v: VId) -> bool {
        Proof { ev: self, steps: 0 }.vertex(v)
    }
}

impl Proof<'_> {
    /// Returns a value is the unification of its conjuncts, so one plain conjunct is enough.
    fn vertex(&mut self, v: VId) -> bool {
        let target = self.ev.deref(v);
        let conjuncts = self.ev.node(target).conjuncts().to_vec();
        self.is_scalar(self.ev.base(target))
            || conjuncts
                .iter()
                .any(|c| self.expression(self.ev.program.conjunct_expr(c), Some(c.env)))
    }

    fn is_scalar(&self, value: Val) -> bool {
        let is_composite = matches!(value.data, Data::Vertex(_) | Data::Disj(_));
        !is_composite && is_scalar_kind(self.ev.kind(value))
    }

    /// `env` is `None` inside a literal, whose frame does not exist yet.
    fn expression(&mut self, x: XId, env: Option<EnvId>) -> bool {
        self.steps += 1;
        if !x.is_some() || self.steps > MAX_STEPS {
            return false;
        }
        match self.ev.program.expr(x) {
            Expr::Val(value) => self.is_scalar(value),
            Expr::Bound(op, _) => op != Op::NotEqual && op != Op::Equal,
            Expr::Binary(Op::And, a, b) => self.expression(a, env) || self.expression(b, env),
            Expr::Binary(Op::Or, a, b) => self.expression(a, env) && self.expression(b, env),
            Expr::Interpolation(..) | Expr::Unary(..) | Expr::Binary(..) => true,
            Expr::Disjunction(run, _) => {
                let alternatives = self.ev.program.disjunct_list(run).to_vec();
                alternatives.iter().all(|(x, _)| self.expression(*x, env))
            }
            Expr::List(run) => {
                let elements = self.ev.program.elem_list(run).to_vec();
                elements.into_iter().all(|element| self.element(element))
            }
            Expr::Struct(s) => {
                let decls = self.ev.program.struct_decls(s).to_vec();
                decls
                    .iter()
                    .any(|d| self.declaration(self.ev.program.decl(*d)))
            }
            Expr::Call(function, arguments) => {
                self.call(function, self.ev.program.arg_list(arguments).len())
            }
            Expr::Index { x, .. } | Expr::Slice(x, ..) => self.expression(x, env),
            _ => env
                .and_then(|env| self.target(x, env))
                .is_some_and(|v| self.vertex(v)),
        }
    }

    fn element(&mut self, element: Elem) -> bool {
        match element {
            Elem::Expr(x) | Elem::Ellipsis(x, _) => self.expression(x, None),
            Elem::Comprehension(c) => {
                let comprehension = self.ev.program.comprehension(c);
                let (body, orelse) = (comprehension.body, comprehension.orelse);
                self.expression(body, None) && (!orelse.is_some() || self.expression(orelse, None))
            }
        }
    }

    /// Returns true if a declaration makes the whole of its struct plain.
    fn declaration(&mut self, decl: Decl) -> bool {
        match decl {
            Decl::Embed(x) => self.expression(x, None),
            Decl::Pattern { filter, value, .. } => {
                let matches_all = matches!(
                    self.ev.program.expr(filter),
                    Expr::Val(Val { data: Data::Kind(kind), .. }) if Kind::STRING.within(kind)
                );
                matches_all && self.is_flat(value)
            }
            _ => false,
        }
    }

    /// Returns true for plain data that is no map.
    fn is_flat(&mut self, x: XId) -> bool {
        !matches!(self.ev.program.expr(x), Expr::Struct(_)) && self.expression(x, None)
    }

    fn call(&mut self, function: XId, arguments: usize) -> bool {
        let value = match self.ev.program.expr(function) {
            Expr::Val(value) => Some(value),
            Expr::Selector { x, .. } if matches!(self.ev.program.expr(x), Expr::Import(..)) => {
                self.ev.evaluate(function, EnvId::NONE).ok()
            }
            _ => None,
        };
        let Some(Data::Func(id)) = value.map(|value| value.data) else {
            return false;
        };
        let function = self.ev.func(id);
        // With fewer arguments it is a validator. The lists of `strings` contain only strings.
        // `and` and `or` return anything, whatever their declarations say.
        function.params.len() == arguments
            && !matches!(function.name, "and" | "or")
            && (is_scalar_kind(function.result) || function.package == "strings")
    }

    /// Returns the vertex that a reference names, even if it is an optional field.
    fn target(&mut self, x: XId, env: EnvId) -> Option<VId> {
        match self.ev.program.expr(x) {
            Expr::Field { up, label, .. }
                if !self
                    .ev
                    .view()
                    .frame(self.ev.view().outer_frame(env, up))
                    .variable
                    .is_some() =>
            {
                self.ev.field(
                    self.ev
                        .view()
                        .frame(self.ev.view().outer_frame(env, up))
                        .vertex,
                    label,
                )
            }
            Expr::Field { .. } | Expr::Let { .. } => self.ev.resolve(x, env).ok(),
            Expr::Selector { x, sel, .. } => self
                .target(x, env)
                .and_then(|holder| self.ev.field(holder, sel)),
            _ => None,
        }
    }
}

fn is_scalar_kind(kind: Kind) -> bool {
    kind != Kind::BOTTOM && !kind.meets(Kind::COMPOSITE)
}
