//! Keys that expressions share if they mean the same, although they stand in different frames.
//! Each round of a loop has a frame of its own, and equal work is done only once.

use crate::eval::Evaluator;
use crate::eval::model::key::Key;
use crate::eval::model::program::{DId, Decl, Elem, Expr, XId};
use crate::eval::model::value::Val;
use crate::eval::model::vertex::EnvId;

/// A larger expression gets no key.
const MAX_PARTS: u32 = 64;

/// Says how a name from outside of the expression counts.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Names {
    /// By the field that it means. That evaluates nothing, so the key never changes.
    ByTarget,
    /// By its value, if that is an atom.
    ByValue,
}

/// Tells the keys of different forms apart.
#[derive(Clone, Copy)]
enum Form {
    Struct,
    List,
    Tail,
    Pattern,
    Disjunction,
    Operator,
    Call,
    Import,
    Text,
    InnerName,
}

impl Form {
    fn key(self) -> Key {
        Key::NONE.with(self as u8).with(self as u8)
    }
}

struct Walk<'e> {
    ev: &'e mut Evaluator,
    env: EnvId,
    names: Names,
    parts: u32,
}

impl Evaluator {
    /// Returns a key for a small expression without clauses.
    pub(super) fn meaning_key(&mut self, x: XId, env: EnvId, names: Names) -> Option<Key> {
        Walk {
            ev: self,
            env,
            names,
            parts: 0,
        }
        .expr(x, 0)
    }

    /// Returns the atom of a reference into the variable of a clause, or of an interpolation.
    pub(super) fn atom_of_round(&mut self, x: XId, env: EnvId) -> Option<Val> {
        if matches!(self.program.expr(x), Expr::Interpolation(..)) {
            return self.final_atom(x, env);
        }
        Walk {
            ev: self,
            env,
            names: Names::ByValue,
            parts: 0,
        }
        .outer_atom(x, 0)
    }

    /// Returns the value of an expression if it is an atom for good, and not just by default.
    fn final_atom(&mut self, x: XId, env: EnvId) -> Option<Val> {
        let (target, wait) = self.waiting(|ev| ev.resolve(x, env));
        let target = target.ok().filter(|_| !wait.is_some())?;
        self.head(target);

        let end = &self.vertices[self.vertices.shared(target)];
        let is_final =
            end.is_finished() && end.body().is_none() && !end.has_choices && !end.may_change();
        let atom = (is_final && end.base.is_atom()).then_some(end.base)?;
        self.refresher().note_read(target);
        Some(atom)
    }
}

impl Walk<'_> {
    /// `depth` is the number of literals around `x`, each of which has a frame.
    fn expr(&mut self, x: XId, depth: u32) -> Option<Key> {
        self.parts += 1;
        if self.parts > MAX_PARTS || !x.is_some() {
            return None;
        }
        if self.names == Names::ByValue
            && let Some(atom) = self.outer_atom(x, depth)
        {
            return Some(self.ev.value_key(atom));
        }

        match self.ev.program.expr(x) {
            Expr::Val(value) => Some(self.ev.value_key(value)),
            Expr::Import(index, _) => Some(Form::Import.key().with(index)),
            Expr::Field { up, label, .. } => {
                let Some(up) = up.checked_sub(depth) else {
                    return Some(Form::InnerName.key().with(up).with(label.bits()));
                };
                let frame = self.ev.frames[self.ev.frames.outer(self.env, up)];
                let owner = if frame.variable.is_some() {
                    frame.key
                } else {
                    self.ev.vertices[frame.vertex].key
                };
                Some(owner.with(label.bits()))
            }
            Expr::Let { up, label } | Expr::LabelRef { up, label } => {
                let frame = self.ev.frames.outer(self.env, up.checked_sub(depth)?);
                Some(self.ev.frames[frame].key.with(label.bits()))
            }
            Expr::Selector { x, sel, .. } => Some(self.expr(x, depth)?.with(sel.bits())),
            Expr::Bound(op, x) | Expr::Unary(op, x) => {
                self.all(Form::Operator.key().with(op as u8), &[x], depth)
            }
            Expr::Binary(op, left, right) => {
                self.all(Form::Operator.key().with(op as u8), &[left, right], depth)
            }
            Expr::Call(function, run) => {
                let key = Form::Call.key().with(self.expr(function, depth)?);
                let arguments = self.ev.program.arg_list(run).to_vec();
                self.all(key, &arguments, depth)
            }
            Expr::Interpolation(is_bytes, run) => {
                let parts = self.ev.program.arg_list(run).to_vec();
                self.all(Form::Text.key().with(is_bytes), &parts, depth)
            }
            Expr::Disjunction(run, _) => {
                (0..run.range().len()).try_fold(Form::Disjunction.key(), |key, index| {
                    let (x, is_marked) = self.ev.program.disjunct_list(run)[index];
                    Some(key.with(self.expr(x, depth)?).with(is_marked))
                })
            }
            Expr::List(run) => run.range().try_fold(Form::List.key(), |key, at| {
                Some(key.with(self.element(self.ev.program.elems[at], depth + 1)?))
            }),
            Expr::Struct(literal) => {
                let mut decls = self.ev.program.struct_lit(literal).decls.range();
                decls.try_fold(Form::Struct.key(), |key, at| {
                    Some(key.with(self.decl(self.ev.program.decl_lists[at], depth + 1)?))
                })
            }
            _ => None,
        }
    }

    fn all(&mut self, start: Key, parts: &[XId], depth: u32) -> Option<Key> {
        parts
            .iter()
            .try_fold(start, |key, x| Some(key.with(self.expr(*x, depth)?)))
    }

    fn element(&mut self, element: Elem, depth: u32) -> Option<Key> {
        match element {
            Elem::Expr(x) => self.expr(x, depth),
            Elem::Ellipsis(XId::NONE, _) => Some(Form::Tail.key()),
            Elem::Ellipsis(x, _) => self.all(Form::Tail.key(), &[x], depth),
            Elem::Comprehension(_) => None,
        }
    }

    fn decl(&mut self, d: DId, depth: u32) -> Option<Key> {
        match self.ev.program.decl(d) {
            Decl::Field { label, arc, value } => {
                Some(self.expr(value, depth)?.with(label.bits()).with(arc as u8))
            }
            Decl::Pattern { filter, value, .. } => {
                self.all(Form::Pattern.key(), &[filter, value], depth)
            }
            Decl::Ellipsis => Some(Form::Tail.key()),
            _ => None,
        }
    }

    /// Returns the atom of a reference into the variable of a clause around the expression.
    fn outer_atom(&mut self, x: XId, depth: u32) -> Option<Val> {
        let mut start = x;
        while let Expr::Selector { x: from, .. } = self.ev.program.expr(start) {
            start = from;
        }
        let Expr::Field { up, .. } = self.ev.program.expr(start) else {
            return None;
        };
        let outer = self.ev.frames.outer(self.env, up.checked_sub(depth)?);
        if !self.ev.frames[outer].variable.is_some() {
            return None;
        }

        // The reference only passes through the frames of the literals, so any frames will do.
        let mut env = self.env;
        for _ in 0..depth {
            let mut frame = self.ev.frames[env];
            frame.up = env;
            env = self.ev.push_frame(frame);
        }
        self.ev.final_atom(x, env)
    }
}
