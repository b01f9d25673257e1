//! Walks the expressions of conjuncts, without recursion.

mod around;
mod names;

use std::collections::HashSet;

use super::guard::{Guards, opens_frame};
use super::undecided::{Part, Undecided};
use super::{Extent, Reference};
use crate::eval::Evaluator;
use crate::eval::model::kind::ArcType;
use crate::eval::model::program::{CId, Clause, DId, Decl, Elem, Expr, Op, SId, XId};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Conjunct, EnvId, Item, VId};

/// The scope in which names are looked up.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Scope {
    /// A frame of the evaluation.
    Frame(EnvId),
    /// A literal or clause that has no frame of its own, by its index.
    Local(u32),
}

/// A literal or clause that has no frame of its own, because it was not evaluated.
struct Local {
    outer: Scope,
    /// The clause that opens it: its names stand for parts of other expressions.
    clause: Option<Clause>,
}

/// An expression to visit.
#[derive(Clone, Copy)]
struct Work {
    x: XId,
    scope: Scope,
    own: bool,
    /// True if only the names of its fields matter.
    shape: bool,
    /// The vertex that the expression is a conjunct of. It is 0 inside other expressions.
    at: VId,
}

pub(super) struct Walk<'a> {
    root: VId,
    guards: &'a Guards,
    locals: Vec<Local>,
    work: Vec<Work>,
    guarded: HashSet<(CId, EnvId)>,
    pub(super) out: Vec<Reference>,
    pub(super) pathless: Pathless,
    /// True if a value counts as built from its fields and elements.
    deep: bool,
    /// True below a definition or hidden field, where a value that uses it may set optional fields.
    is_template: bool,
    /// True if a loop counts by what its iterations read, and not by its whole source.
    pub(super) by_round: bool,
    /// True if `len(x)` and `x != _|_` count as reads of the shape of `x`.
    pub(super) counts_are_shapes: bool,
    /// The calls and slices whose results the value is built from.
    calls: Vec<Work>,
}

/// The sources without a path that a value is built from.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Pathless {
    /// True if one is in an imported package.
    pub import: bool,
    /// True if one is a loop variable.
    pub variable: bool,
    /// True if one is a part of a loop variable.
    pub part: bool,
}

/// Returns the reference in `len(x)`, `x == _|_` or `x != _|_`.
fn counted(ev: &Evaluator, x: XId) -> Option<XId> {
    let operand = match ev.program.expr(x) {
        Expr::Binary(Op::Equal | Op::NotEqual, a, b) if ev.view().is_literal_bottom(b) => a,
        Expr::Call(function, run) => match (ev.program.expr(function), ev.program.arg_list(run)) {
            (
                Expr::Val(Val {
                    data: Data::Func(id),
                    ..
                }),
                [a],
            ) if ev.func(id).name == "len" => *a,
            _ => return None,
        },
        _ => return None,
    };
    ev.program.is_reference(operand).then_some(operand)
}

impl<'a> Walk<'a> {
    pub(super) fn new(root: VId, guards: &'a Guards) -> Walk<'a> {
        Walk {
            root,
            guards,
            locals: Vec::new(),
            work: Vec::new(),
            guarded: HashSet::new(),
            out: Vec::new(),
            pathless: Pathless::default(),
            deep: false,
            is_template: false,
            by_round: false,
            counts_are_shapes: false,
            calls: Vec::new(),
        }
    }

    /// Walks the conjuncts of a vertex, and those of its arcs, as far as asked.
    pub(super) fn vertex(&mut self, ev: &mut Evaluator, top: VId, extent: Extent) {
        let mut above = std::iter::successors(Some(top), |v| ev.parent(*v));
        self.is_template = above.any(|v| ev.parent(v).is_some() && !ev.label(v).is_regular());
        let last_kind = if self.is_template {
            ArcType::Optional
        } else {
            ArcType::Required
        };
        let mut stack = vec![top];
        while let Some(v) = stack.pop() {
            let conjuncts = ev.node(v).conjuncts().to_vec();
            for c in &conjuncts {
                self.conjunct(ev, c, v, self.deep || v == top);
            }
            self.run(ev);
            if extent == Extent::Own {
                return;
            }
            let holder = ev.node(v).alternative();
            if extent == Extent::Shape {
                self.names(ev, holder);
                return;
            }
            let arcs = ev.node(holder).arcs().iter().rev().copied();
            let below = arcs.filter(|a| {
                let arc = ev.node(*a);
                arc.label().is_regular() && arc.arc() <= last_kind
            });
            stack.extend(below);
        }
    }

    /// Walks the arguments of the calls whose results a vertex is built from.
    pub(super) fn arguments(&mut self, ev: &mut Evaluator, v: VId) {
        self.vertex(ev, v, Extent::Own);
        self.out.clear();
        for call in std::mem::take(&mut self.calls) {
            self.push(call.x, call.scope);
        }
        self.run(ev);
    }

    /// Walks what decides the names of the fields of a vertex.
    fn names(&mut self, ev: &mut Evaluator, v: VId) {
        for arc in ev.node(v).arcs().to_vec() {
            for c in ev.node(arc).conjuncts().to_vec() {
                self.label(ev, &c);
            }
        }
        self.run(ev);
    }

    /// Walks what decides an undecided part: its conditions, the sources of its loops, its label;
    /// a value as a whole.
    pub(super) fn deciding(&mut self, ev: &mut Evaluator, undecided: &Undecided) {
        let scope = Scope::Frame(undecided.env);
        match undecided.part {
            Part::Comprehension(c) | Part::Elements(c) => {
                self.clauses(ev, c, scope);
            }
            Part::Label(d) => {
                if let Decl::Dynamic { key, .. } = ev.program.decl(d) {
                    self.push(key, scope);
                }
            }
            Part::Value(x) => self.value(x, scope),
        }
        self.run(ev);
    }

    /// Walks what an undecided part brings once it is decided.
    pub(super) fn bringing(&mut self, ev: &mut Evaluator, undecided: &Undecided) {
        self.deep = true;
        let scope = Scope::Frame(undecided.env);
        match undecided.part {
            Part::Comprehension(c) | Part::Elements(c) => {
                let comp = ev.program.comprehension(c);
                self.value(comp.orelse, scope);
                let clauses = ev.program.clause_list(comp.clauses);
                let frames = clauses.iter().filter(|c| opens_frame(c)).count();
                let scope = (0..frames).fold(scope, |scope, _| self.local(scope, None));
                self.value(comp.body, scope);
            }
            Part::Label(d) => self.value(ev.program.decl_value(d), scope),
            Part::Value(x) => self.value(x, scope),
        }
        self.run(ev);
    }

    /// Walks a vertex for what it and everything below it is built from.
    pub(super) fn made_of(&mut self, ev: &mut Evaluator, top: VId) {
        self.deep = true;
        self.vertex(ev, top, Extent::Regular);
    }

    fn value(&mut self, x: XId, scope: Scope) {
        if x.is_some() {
            self.work.push(Work {
                x,
                scope,
                own: true,
                shape: false,
                at: VId::NONE,
            });
        }
    }

    fn conjunct(&mut self, ev: &Evaluator, c: &Conjunct, at: VId, own: bool) {
        let x = ev.program.conjunct_expr(c);
        self.label(ev, c);
        if x.is_some() {
            self.work.push(Work {
                x,
                scope: Scope::Frame(c.env),
                own,
                shape: false,
                at,
            });
        }
    }

    /// Walks the computed label of a conjunct, and the comprehensions around it.
    fn label(&mut self, ev: &Evaluator, c: &Conjunct) {
        if let Item::Decl(d) = c.item {
            self.decl_guards(ev, d, c.env);
            self.computed_label(ev, d, c.env);
        }
    }

    fn computed_label(&mut self, ev: &Evaluator, d: DId, env: EnvId) {
        if let Decl::Dynamic { key, .. } = ev.program.decl(d) {
            self.push(key, Scope::Frame(env));
        }
    }

    /// Walks the computed labels of the conjuncts of a vertex.
    pub(super) fn computed_labels(&mut self, ev: &mut Evaluator, v: VId) {
        for c in ev.node(v).conjuncts().to_vec() {
            if let Item::Decl(d) = c.item {
                self.computed_label(ev, d, c.env);
            }
        }
        self.run(ev);
    }

    /// Walks the sources and conditions of the comprehensions around a declaration.
    fn decl_guards(&mut self, ev: &Evaluator, d: DId, env: EnvId) {
        let mut next = self.guards.of_decl(d);
        let mut env = env;
        while let Some(guard) = next {
            env = ev.view().outer_frame(env, guard.frames);
            let clauses = ev.program.comprehension(guard.comprehension).clauses;
            for clause in ev.program.clause_list(clauses).to_vec().iter().rev() {
                if opens_frame(clause) {
                    env = ev.view().outer_frame(env, 1);
                }
                let new = self.guarded.insert((guard.comprehension, env)) || !opens_frame(clause);
                if new {
                    self.clause(clause, Scope::Frame(env));
                }
            }
            next = self.guards.of_comprehension(guard.comprehension);
        }
    }

    fn clause(&mut self, clause: &Clause, scope: Scope) {
        let x = clause.value();
        if x.is_some() {
            self.work.push(Work {
                x,
                scope,
                own: false,
                shape: self.by_round && matches!(clause, Clause::For { .. }),
                at: VId::NONE,
            });
        }
    }

    fn push(&mut self, x: XId, scope: Scope) {
        if x.is_some() {
            self.work.push(Work {
                x,
                scope,
                own: false,
                shape: false,
                at: VId::NONE,
            });
        }
    }

    /// Walks the value of a field or element of a literal.
    fn part(&mut self, x: XId, scope: Scope, own: bool) {
        if self.deep && own {
            self.value(x, scope)
        } else {
            self.push(x, scope)
        }
    }

    fn local(&mut self, outer: Scope, clause: Option<Clause>) -> Scope {
        self.locals.push(Local { outer, clause });
        Scope::Local(self.locals.len() as u32 - 1)
    }

    fn run(&mut self, ev: &mut Evaluator) {
        while let Some(work) = self.work.pop() {
            self.expression(ev, work);
        }
    }

    fn expression(&mut self, ev: &mut Evaluator, work: Work) {
        let Work { x, scope, .. } = work;
        if ev.program.is_reference(x) {
            self.reference(ev, work);
            return;
        }
        if work.own && matches!(ev.program.expr(x), Expr::Call(..) | Expr::Slice(..)) {
            self.calls.push(work);
        }
        if let Some(x) = counted(ev, x).filter(|_| self.counts_are_shapes) {
            let (own, shape, at) = (false, true, VId::NONE);
            return self.work.push(Work {
                x,
                scope,
                own,
                shape,
                at,
            });
        }
        match ev.program.expr(x) {
            Expr::Struct(s) => self.structure(ev, s, work),
            Expr::List(run) => self.list(ev, run, work),
            Expr::Binary(Op::And, a, b) => {
                self.work.push(Work { x: b, ..work });
                self.work.push(Work { x: a, ..work });
            }
            Expr::Disjunction(run, _) => {
                let list = ev.program.disjunct_list(run).iter().rev();
                self.work.extend(list.map(|(x, _)| Work { x: *x, ..work }));
            }
            Expr::Open(y) => self.work.push(Work { x: y, ..work }),
            Expr::Bound(_, y) | Expr::Unary(_, y) => self.push(y, scope),
            Expr::Binary(_, a, b) => {
                self.push(b, scope);
                self.push(a, scope);
            }
            Expr::Slice(y, lo, hi) => {
                for x in [hi, lo, y] {
                    self.push(x, scope);
                }
            }
            Expr::Interpolation(_, run) => {
                for x in ev.program.arg_list(run).to_vec().into_iter().rev() {
                    self.push(x, scope);
                }
            }
            Expr::Call(f, run) => {
                for x in ev.program.arg_list(run).to_vec().into_iter().rev() {
                    self.push(x, scope);
                }
                self.push(f, scope);
            }
            _ => {}
        }
    }

    /// Walks a struct literal. If it is a conjunct of a vertex, its fields are walked as arcs
    /// instead.
    fn structure(&mut self, ev: &mut Evaluator, s: SId, work: Work) {
        let decls = ev.program.struct_decls(s).to_vec();
        let mut inner = None;
        for d in decls.into_iter().rev() {
            let decl = ev.program.decl(d);
            if work.at.is_some() && self.is_arc(ev, work.at, decl) {
                continue;
            }
            let scope = *inner.get_or_insert_with(|| self.literal_scope(ev, work));
            match decl {
                Decl::Field { value, .. } => self.part(value, scope, work.own),
                Decl::Let { value, .. } if !work.at.is_some() => self.push(value, scope),
                Decl::Let { .. } | Decl::Ellipsis => {}
                Decl::Pattern { filter, value, .. } => {
                    self.push(value, scope);
                    self.push(filter, scope);
                }
                Decl::Dynamic { key, value, .. } => {
                    self.part(value, scope, work.own);
                    self.push(key, scope);
                }
                Decl::Comprehension(c) => {
                    let skip = work.at.is_some() && self.fired(ev, work.at, c);
                    self.comprehension(ev, c, Work { scope, ..work }, skip);
                }
                Decl::Embed(x) => self.work.push(Work { x, scope, ..work }),
            }
        }
    }

    fn literal_scope(&mut self, ev: &mut Evaluator, work: Work) -> Scope {
        match work.scope {
            Scope::Frame(env) if work.at.is_some() => {
                Scope::Frame(ev.new_env(env, ev.node(work.at).alternative()))
            }
            scope => self.local(scope, None),
        }
    }

    /// Returns true if a declaration is an arc of the vertex, so that its value is walked there.
    fn is_arc(&self, ev: &Evaluator, at: VId, decl: Decl) -> bool {
        let holder = ev.node(at).alternative();
        match decl {
            Decl::Field { label, arc, .. } => {
                !label.is_regular()
                    || arc == ArcType::Optional && !self.is_template
                    || ev
                        .node(holder)
                        .field(label)
                        .is_some_and(|a| !ev.node(a).conjuncts().is_empty())
            }
            Decl::Dynamic { .. } => !ev.node(holder).arcs().is_empty(),
            _ => false,
        }
    }

    /// Returns true if a comprehension added arcs to a vertex. These are then walked in their own
    /// frames.
    fn fired(&self, ev: &Evaluator, at: VId, c: CId) -> bool {
        let holder = ev.node(at).alternative();
        ev.node(holder).arcs().iter().any(|a| {
            ev.node(*a)
                .conjuncts()
                .iter()
                .any(|conjunct| match conjunct.item {
                    Item::Decl(d) => self.guards.of_decl(d).is_some_and(|g| g.comprehension == c),
                    _ => false,
                })
        })
    }

    fn comprehension(&mut self, ev: &Evaluator, c: CId, work: Work, skip_body: bool) {
        let comp = ev.program.comprehension(c);
        let scope = self.clauses(ev, c, work.scope);
        if comp.orelse.is_some() {
            self.work.push(Work {
                x: comp.orelse,
                at: VId::NONE,
                ..work
            });
        }
        if !skip_body {
            self.work.push(Work {
                x: comp.body,
                scope,
                at: VId::NONE,
                ..work
            });
        }
    }

    /// Walks the conditions and sources of a comprehension. Returns the scope of its body.
    fn clauses(&mut self, ev: &Evaluator, c: CId, mut scope: Scope) -> Scope {
        let clauses = ev.program.comprehension(c).clauses;
        for clause in ev.program.clause_list(clauses).to_vec() {
            self.clause(&clause, scope);
            if opens_frame(&clause) {
                scope = self.local(scope, Some(clause));
            }
        }
        scope
    }

    /// Walks a list literal. If it is a conjunct of a vertex, its elements are walked as arcs
    /// instead.
    fn list(&mut self, ev: &mut Evaluator, run: crate::eval::model::program::Run, work: Work) {
        let holder = ev.node(work.at).alternative();
        let arcs = work.at.is_some() && !ev.node(holder).arcs().is_empty();
        let scope = self.local(work.scope, None);
        let own = self.deep && work.own;
        let inner = Work {
            scope,
            own,
            at: VId::NONE,
            ..work
        };
        for elem in ev.program.elem_list(run).to_vec().into_iter().rev() {
            match elem {
                Elem::Expr(_) if arcs => {}
                Elem::Expr(x) | Elem::Ellipsis(x, _) => self.part(x, scope, own),
                Elem::Comprehension(c) => self.comprehension(ev, c, inner, arcs),
            }
        }
    }
}
