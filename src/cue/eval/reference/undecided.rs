//! Parts of a value that were not settled when it was evaluated: what they wait for, and what they
//! may add.

use super::guard::{Guard, Guards};
use crate::eval::context::{Evaluator, Registers};
use crate::eval::error::{Arg, ErrId};
use crate::eval::kind::ArcType;
use crate::eval::label::Label;
use crate::eval::library::R;
use crate::eval::node::{Cond, Flags, Mode, Run, Subject, Task};
use crate::eval::program::{CId, Clause, DId, Decl, Expr, Op, XId};
use crate::eval::value::Data;
use crate::eval::vertex::{CloseInfo, Conjunct, EnvId, Item, VId};
use crate::syntax::source::Pos;

/// A part of a value that may come out differently once more is known.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Undecided {
    /// What was written.
    pub part: Part,
    /// The frame its names are looked up in.
    pub env: EnvId,
    /// Why it was left open. None for a comprehension that is decided with the answers so far.
    pub error: Option<ErrId>,
}

/// What an undecided part is.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Part {
    /// A comprehension.
    Comprehension(CId),
    /// A comprehension in a list.
    Elements(CId),
    /// A field whose label is computed.
    Label(DId),
    /// A value, or one that is embedded.
    Value(XId),
}

impl Evaluator {
    /// What was left undecided of a vertex itself, in the order of evaluation. It is kept only
    /// where [`Evaluator::partial`] is set.
    pub fn undecided(&self, v: VId) -> &[Undecided] {
        self.vx(self.deref(v)).undecided()
    }

    /// Where an undecided part stands.
    pub fn undecided_pos(&self, undecided: &Undecided) -> Pos {
        match undecided.part {
            Part::Comprehension(c) | Part::Elements(c) => self.program.comprehension(c).pos,
            Part::Label(d) => self.program.decl_pos(d),
            Part::Value(x) => self.program.pos(x),
        }
    }

    /// The paths, below the vertex, of what an undecided part may add. An empty path stands for
    /// anything.
    pub fn undecided_fields(&self, undecided: &Undecided) -> Vec<Vec<Label>> {
        let Part::Comprehension(c) = undecided.part else {
            return vec![Vec::new()];
        };
        let comp = self.program.comprehension(c);
        let mut found = Vec::new();
        let mut stack = vec![(Vec::new(), comp.orelse), (Vec::new(), comp.body)];
        while let Some((path, x)) = stack.pop() {
            if !x.is_some() {
                continue;
            }
            let Expr::Struct(s) = self.program.expr(x) else {
                found.push(path);
                continue;
            };
            let before = (found.len(), stack.len());
            for d in self.program.struct_decls(s).iter().rev() {
                match self.program.decl(*d) {
                    Decl::Field { label, value, .. } => {
                        if label.is_regular() {
                            let mut below = path.clone();
                            below.push(label);
                            stack.push((below, value));
                        }
                    }
                    Decl::Comprehension(c) => {
                        let comp = self.program.comprehension(c);
                        stack.push((path.clone(), comp.orelse));
                        stack.push((path.clone(), comp.body));
                    }
                    Decl::Embed(x) => stack.push((path.clone(), x)),
                    Decl::Dynamic { .. } | Decl::Pattern { .. } => found.push(path.clone()),
                    Decl::Let { .. } | Decl::Ellipsis => {}
                }
            }
            if before == (found.len(), stack.len()) && !path.is_empty() {
                found.push(path);
            }
        }
        found
    }

    /// The errors of the parts that a text or a calculation is made of, each evaluated by itself.
    /// The evaluation ends at the first part that has to wait and does not say what is wrong with
    /// the next.
    pub fn part_errors(&mut self, v: VId) -> Vec<ErrId> {
        let conjuncts = self.vx(v).conjuncts.clone();
        let whole = conjuncts.iter().map(|c| (self.conjunct_expr(c), c.env));
        let mut stack: Vec<(XId, EnvId)> = whole.filter(|(x, _)| x.is_some()).collect();
        let mut errors = Vec::new();
        while let Some((x, env)) = stack.pop() {
            match self.program.expr(x) {
                Expr::Interpolation(_, run) => {
                    let parts = self.program.arg_list(run).iter().rev();
                    stack.extend(parts.map(|part| (*part, env)));
                }
                Expr::Binary(Op::And | Op::Or | Op::LogicAnd | Op::LogicOr, ..) => {}
                Expr::Binary(_, a, b) => stack.extend([(b, env), (a, env)]),
                _ if self.is_reference(x) => errors.extend(self.part_error(x, env)),
                _ => {}
            }
        }
        errors
    }

    /// The error of an expression in a frame.
    fn part_error(&mut self, x: XId, env: EnvId) -> Option<ErrId> {
        let registers = Registers {
            env,
            ..Registers::default()
        };
        let saved = std::mem::replace(&mut self.reg, registers);
        let value = self.eval_value(x, Flags::new(Cond::SCALAR, Mode::Finalize));
        let error = self.take_err();
        self.reg = saved;
        match value.map(|value| value.data) {
            Ok(Data::Err(error)) => Some(error),
            _ => error.is_some().then_some(error),
        }
    }

    /// What a condition that is not decided would bring, evaluated by itself: its mistakes are
    /// there whatever the condition turns out to be. Conditions inside stay as they are, so that a
    /// definition which uses itself behind one comes to an end. Nothing where the clause may be
    /// there to keep the body from being looked at, and where its body needs the round of a loop.
    pub fn try_body(&mut self, undecided: &Undecided) -> Option<VId> {
        let Part::Comprehension(c) = undecided.part else {
            return None;
        };
        let comp = self.program.comprehension(c);
        for clause in self.program.clause_list(comp.clauses).to_vec() {
            let Clause::If { cond, .. } = clause else {
                return None;
            };
            if !self.may_hold(cond, undecided.env) {
                return None;
            }
        }
        let conjunct = Conjunct {
            item: Item::Expr(comp.body),
            env: undecided.env,
            info: CloseInfo::default(),
        };
        let saved = std::mem::take(&mut self.reg);
        let body = self.inline_vertex([conjunct]);
        // Messages name the path that it would have.
        let owner = self.envs[undecided.env.i()].vertex;
        self.vm(body).parent = owner;
        if self.expects_answers() {
            self.note_copy(body, owner);
        }
        self.finalize(body);
        self.reg = saved;
        Some(body)
    }

    /// Whether a comprehension is written in the body of another.
    pub fn is_inside(&self, guards: &Guards, inner: &Undecided, outer: &Undecided) -> bool {
        let (Part::Comprehension(inner), Part::Comprehension(outer)) = (inner.part, outer.part)
        else {
            return false;
        };
        guards
            .of_comprehension(inner)
            .is_some_and(|guard| guard.comprehension == outer)
    }

    /// Whether no part of a condition is false for good or asks whether something is there.
    fn may_hold(&mut self, cond: XId, env: EnvId) -> bool {
        match self.program.expr(cond) {
            Expr::Binary(Op::LogicAnd, a, b) => self.may_hold(a, env) && self.may_hold(b, env),
            _ => {
                let value = super::walk::evaluate(self, cond, env);
                let no = value.is_some_and(|v| v.data == Data::Bool(false));
                !no && !self.has_test(cond)
            }
        }
    }

    /// Whether `x == _|_` or the like stands in a condition.
    fn has_test(&self, x: XId) -> bool {
        match self.program.expr(x) {
            Expr::Binary(Op::Equal | Op::NotEqual, a, b) => {
                self.is_literal_bottom(a) || self.is_literal_bottom(b)
            }
            Expr::Binary(_, a, b) => self.has_test(a) || self.has_test(b),
            Expr::Unary(_, y) => self.has_test(y),
            _ => false,
        }
    }

    /// Whether a field is there only because a comprehension put it there.
    pub fn comes_with(&self, guards: &Guards, v: VId, undecided: &Undecided) -> bool {
        let Part::Comprehension(c) = undecided.part else {
            return false;
        };
        // What only says how a field has to be, if it is there, does not bring it.
        let brings = |conjunct: &&Conjunct| match conjunct.item {
            Item::Decl(d) => !matches!(
                self.program.decl(d),
                Decl::Pattern { .. }
                    | Decl::Field {
                        arc: ArcType::Optional | ArcType::Required,
                        ..
                    }
            ),
            _ => true,
        };
        let within = |conjunct: &Conjunct| {
            let Item::Decl(d) = conjunct.item else {
                return false;
            };
            let outer = |guard: &Guard| guards.of_comprehension(guard.comprehension);
            let mut around = std::iter::successors(guards.of_decl(d), outer);
            around.any(|guard| guard.comprehension == c)
        };
        let mut conjuncts = self.vx(v).conjuncts.iter().filter(brings).peekable();
        conjuncts.peek().is_some() && conjuncts.all(within)
    }

    /// The field that an error says is not there.
    pub fn absent_field(&self, e: ErrId) -> Option<Label> {
        let messages = self.errors[e.i()].messages.iter();
        messages
            .map(|m| &self.messages[m.i()])
            .filter(|message| message.template.starts_with("undefined field"))
            .find_map(|message| match message.args[..] {
                [Arg::Label(label)] => Some(label),
                _ => None,
            })
    }

    /// Whether an expression selects a field that stands in a vertex, though something else of it
    /// is undecided.
    pub(crate) fn selects_decided(&mut self, x: XId, v: VId) -> R<bool> {
        let label = match self.program.expr(x) {
            Expr::Selector { sel, .. } => sel,
            Expr::Index { index, .. } => {
                let saved = self.take_err();
                let value = self.eval_value(index, Flags::SCALAR)?;
                let label = if self.has_err() {
                    Label::NONE
                } else {
                    self.label_of(index, value)
                };
                self.reg.errs = saved;
                label
            }
            _ => return Ok(false),
        };
        let field = self.arc_raw(self.deref(v), label);
        Ok(field.is_some_and(|field| self.vx(field).arc == ArcType::Member))
    }

    /// Notes what a task that ended with this error, or with none, decided or left open.
    pub(crate) fn note_outcome(&mut self, task: &Task, error: ErrId) {
        match (task.run, task.subject) {
            (_, Subject::Comp(c)) if !error.is_some() => {
                self.note_decided_part(task.node, Part::Comprehension(c), task.env);
            }
            _ if !self.incomplete(error) => {}
            (Run::Comprehension | Run::Dynamic | Run::Resolver, _) => {
                self.note_undecided(task, error);
            }
            (Run::Expr, Subject::Expr(x)) => {
                self.note_pending_part(task.node, Part::Value(x), task.env, error);
            }
            (Run::Pattern, Subject::Decl(d)) => {
                self.note_pending_part(task.node, Part::Label(d), task.env, error);
            }
            _ => {}
        }
    }

    /// Notes that a task left its part of a vertex open.
    pub(crate) fn note_undecided(&mut self, task: &Task, error: ErrId) {
        let part = match (task.run, task.subject) {
            (_, Subject::Comp(c)) => Part::Comprehension(c),
            (Run::Dynamic, Subject::Decl(d)) => Part::Label(d),
            (_, Subject::Decl(d)) => Part::Value(self.program.decl_value(d)),
            (_, Subject::Expr(x)) => Part::Value(x),
            _ => return,
        };
        self.note_part(task.node, part, task.env, error);
    }

    /// Notes that a part of a vertex was left open.
    pub(crate) fn note_part(&mut self, v: VId, part: Part, env: EnvId, error: ErrId) {
        if !self.partial {
            return;
        }
        self.note_pending_part(v, part, env, error);
        let error = Some(error);
        self.vm(v).add_undecided(Undecided { part, env, error });
    }
}
