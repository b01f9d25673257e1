//! Resolves a reference to the paths that it stands for.

use super::{Local, Scope, Walk, Work};
use crate::eval::Evaluator;
use crate::eval::model::kind::ArcType;
use crate::eval::model::label::Label;
use crate::eval::model::program::{Clause, Expr, XId};
use crate::eval::model::value::Data;
use crate::eval::model::vertex::{EnvId, VId};
use crate::eval::reference::Reference;

/// The steps of a reference, last first.
type Tail = Vec<Step>;

/// A selector or an index.
#[derive(Clone, Copy)]
enum Step {
    Fixed(Label),
    /// An index in a branch that may not be taken, so that its field need not exist.
    IfPresent(Label),
    /// An index that is not known.
    Any,
}

/// The longest chain of `let` clauses that is followed.
const MAX_LETS: usize = 100;

impl Walk<'_> {
    /// Adds the paths of a reference, and walks its indices.
    pub(super) fn reference(&mut self, ev: &mut Evaluator, work: Work) {
        let pos = ev.program.pos(work.x);
        let mut tail = Tail::new();
        let Some(base) = self.base(ev, work, &mut tail) else {
            return;
        };
        let mut refer = |path: Vec<Label>, shape| {
            if !path.is_empty() {
                self.out.push(Reference {
                    path,
                    pos,
                    own: work.own,
                    shape,
                });
            }
        };
        let mut paths = vec![base];
        while let Some(step) = tail.pop() {
            if let Step::Fixed(label) = step {
                paths.iter_mut().for_each(|path| path.push(label));
                continue;
            }
            for path in std::mem::take(&mut paths) {
                match self.by_round.then(|| fields(ev, self.root, &path)) {
                    Some(labels) if !labels.is_empty() => {
                        let selected = labels.into_iter().filter(|label| match step {
                            Step::IfPresent(wanted) => *label == wanted,
                            _ => true,
                        });
                        let below = selected.map(|label| {
                            let mut path = path.clone();
                            path.push(label);
                            path
                        });
                        paths.extend(below);
                        refer(path, true);
                    }
                    _ => refer(path, work.shape && tail.is_empty()),
                }
            }
        }
        for path in paths {
            refer(path, work.shape);
        }
    }

    /// Returns the path that a chain of selectors and indices starts from; the steps after it go to
    /// `tail`, last first.
    fn base(&mut self, ev: &mut Evaluator, work: Work, tail: &mut Tail) -> Option<Vec<Label>> {
        let Work {
            mut x, mut scope, ..
        } = work;
        let mut lets = 0;
        loop {
            match ev.program.expr(x) {
                Expr::Selector { x: y, sel, .. } => {
                    tail.push(Step::Fixed(sel));
                    x = y;
                }
                Expr::Index { x: y, index, .. } => {
                    self.push(index, scope);
                    tail.push(self.index(ev, index, scope)?);
                    x = y;
                }
                Expr::Field { up, label, .. } | Expr::Let { up, label } => {
                    let Some(frame) = self.frame(ev, scope, up) else {
                        self.pathless.variable |= work.own && tail.is_empty();
                        self.pathless.part |= work.own && !tail.is_empty();
                        (x, scope) = self.variable(scope, up, label, tail)?;
                        continue;
                    };
                    match self.named(ev, frame, label) {
                        Named::Path(path) => return Some(path),
                        Named::Nothing => return None,
                        Named::Bound(bound, env) => {
                            lets += 1;
                            if lets > MAX_LETS {
                                return None;
                            }
                            (x, scope) = (bound, Scope::Frame(env));
                        }
                    }
                }
                Expr::ValueRef { up, .. } => {
                    let frame = self.frame(ev, scope, up.checked_sub(1)?)?;
                    return self.path(ev, ev.view().frame(frame).vertex);
                }
                Expr::DynamicRef { up, label, .. } => {
                    let frame = self.frame(ev, scope, up)?;
                    self.push(label, scope);
                    tail.push(Step::Any);
                    return self.path(ev, ev.view().frame(frame).vertex);
                }
                Expr::Import(..) => {
                    self.pathless.import |= work.own;
                    return None;
                }
                Expr::LabelRef { .. } => return None,
                _ => {
                    let at = VId::NONE;
                    let value = Work {
                        x,
                        scope,
                        at,
                        ..work
                    };
                    self.selected_from(ev, value, tail);
                    return None;
                }
            }
        }
    }

    /// Evaluates an index, unless it reads a name of a literal or clause that has no frame.
    /// Returns `None` if it selects nothing, like `i-1` in a branch that a loop's first round
    /// skips.
    fn index(&self, ev: &mut Evaluator, index: XId, mut scope: Scope) -> Option<Step> {
        let mut depth = 0;
        let env = loop {
            match scope {
                Scope::Frame(env) => break env,
                Scope::Local(local) => scope = self.locals[local as usize].outer,
            }
            depth += 1;
        };

        let is_in_branch = depth > 0 && !matches!(ev.program.expr(index), Expr::Val(_));
        if is_in_branch && !(self.by_round && reads_only_beyond(ev, index, depth)) {
            return Some(Step::Any);
        }

        let value = match ev.program.expr(index) {
            Expr::Val(value) => Ok(value),
            _ => {
                let env = (0..depth).fold(env, |env, _| ev.new_env(env, VId::NONE));
                ev.evaluate(index, env)
            }
        };
        let label = match value.map(|value| value.data) {
            Ok(Data::Str(name)) => Label::string(name),
            Ok(Data::Int(number)) => Label::index_of(usize::try_from(number).ok()?),
            Err(error) if is_in_branch && ev.errors.is_fatal(error) => return None,
            _ => return Some(Step::Any),
        };
        Some(if is_in_branch {
            Step::IfPresent(label)
        } else {
            Step::Fixed(label)
        })
    }

    /// Walks a value without a path from which something is selected. A reference in it stands for
    /// regular fields only, so the hidden fields and definitions that the steps select are added.
    fn selected_from(&mut self, ev: &mut Evaluator, value: Work, tail: &Tail) {
        let is_hidden = |step: &Step| matches!(step, Step::Fixed(label) if !label.is_regular());
        let Some(hidden) = tail.iter().position(is_hidden) else {
            self.work.push(value);
            return;
        };
        let outer = std::mem::replace(&mut self.work, vec![value]);
        let first = self.out.len();
        ev.nested(|ev| self.run(ev));
        self.work = outer;
        let found: Vec<Reference> = self.out[first..].to_vec();
        for reference in found {
            // The first steps may lead from the value to the reference.
            for length in hidden + 1..=tail.len() {
                for path in existing(ev, self.root, &reference.path, &tail[..length]) {
                    self.out.push(Reference {
                        path,
                        own: false,
                        shape: value.shape,
                        ..reference
                    });
                }
            }
        }
    }

    /// Returns the frame `up` levels out, or `None` for a literal that was not
    /// evaluated.
    fn frame(&self, ev: &Evaluator, mut scope: Scope, up: u32) -> Option<EnvId> {
        let mut left = up;
        loop {
            match scope {
                Scope::Frame(env) => {
                    let env = ev.view().outer_frame(env, left);
                    return env.is_some().then_some(env);
                }
                Scope::Local(_) if left == 0 => return None,
                Scope::Local(local) => {
                    scope = self.locals[local as usize].outer;
                    left -= 1;
                }
            }
        }
    }

    /// Resolves the variable of a clause that was not evaluated. A loop variable stands for some
    /// part of the loop's source.
    fn variable(
        &self,
        mut scope: Scope,
        up: u32,
        label: Label,
        tail: &mut Tail,
    ) -> Option<(XId, Scope)> {
        for _ in 0..up {
            let Scope::Local(local) = scope else {
                return None;
            };
            scope = self.locals[local as usize].outer;
        }
        let Scope::Local(local) = scope else {
            return None;
        };
        let Local { outer, clause } = &self.locals[local as usize];
        match clause.filter(|_| self.by_round)? {
            Clause::For { value, source, .. } if value == label => {
                tail.push(Step::Any);
                Some((source, *outer))
            }
            Clause::Let { value, .. } => Some((value, *outer)),
            _ => None,
        }
    }

    fn named(&self, ev: &Evaluator, env: EnvId, label: Label) -> Named {
        let frame = ev.view().frame(env);
        if label.is_let() {
            return Named::Bound(ev.program.let_value(label), env);
        }
        if label == frame.key_name {
            return Named::Nothing;
        }
        if !frame.variable.is_some() {
            let path = self.path(ev, frame.vertex);
            return path.map_or(Named::Nothing, |path| {
                Named::Path([&path[..], &[label]].concat())
            });
        }

        match (
            self.path(ev, frame.variable),
            ev.conjuncts(frame.variable).first(),
        ) {
            (Some(path), _) => Named::Path(path),
            (None, Some(first)) => Named::Bound(ev.program.conjunct_expr(first), first.env),
            (None, None) => Named::Nothing,
        }
    }

    /// Returns the path of a vertex of the package itself.
    fn path(&self, ev: &Evaluator, v: VId) -> Option<Vec<Label>> {
        let mut at = v;
        while ev.node(at).parent().is_some() {
            if ev.node(at).is_operand() || ev.view().borrows_path(at) {
                return None;
            }
            at = ev.node(at).parent();
        }
        (at == self.root).then(|| ev.path(v))
    }
}

/// Returns the names of the regular fields and elements at a path.
fn fields(ev: &Evaluator, root: VId, path: &[Label]) -> Vec<Label> {
    let Some(v) = ev.vertex_at(root, path) else {
        return Vec::new();
    };
    let arcs = ev.node(ev.chosen(v)).arcs().iter().map(|arc| ev.node(*arc));
    let there = arcs.filter(|arc| arc.label().is_regular() && arc.arc() == ArcType::Member);
    there.map(|arc| arc.label()).collect()
}

/// Returns the paths that exist when some steps are taken from a path.
fn existing(ev: &Evaluator, root: VId, from: &[Label], tail: &[Step]) -> Vec<Vec<Label>> {
    let mut paths = vec![from.to_vec()];
    for step in tail.iter().rev() {
        let below = |path: &Vec<Label>| {
            let labels = match step {
                Step::Fixed(label) | Step::IfPresent(label) => vec![*label],
                Step::Any => fields(ev, root, path),
            };
            let longer = labels
                .into_iter()
                .map(|label| [path, &[label][..]].concat());
            longer.collect::<Vec<_>>()
        };
        paths = paths.iter().flat_map(below).collect();
        paths.retain(|path| ev.vertex_at(root, path).is_some());
    }
    paths
}

/// The target of a name.
enum Named {
    /// A field.
    Path(Vec<Label>),
    /// An expression that a let or loop clause binds, in its frame.
    Bound(XId, EnvId),
    /// Something that has no path.
    Nothing,
}

/// Returns true if all names in an expression are declared outside the innermost `depth` frames.
fn reads_only_beyond(ev: &Evaluator, x: XId, depth: u32) -> bool {
    let mut parts = vec![x];
    while let Some(x) = parts.pop() {
        match ev.program.expr(x) {
            Expr::Field { up, .. } | Expr::Let { up, .. } if up < depth => return false,
            Expr::LabelRef { up, .. } | Expr::ValueRef { up, .. } if up <= depth => return false,
            Expr::Struct(_) | Expr::List(_) | Expr::DynamicRef { .. } => return false,
            Expr::Selector { x, .. } => parts.push(x),
            Expr::Index { x, index, .. } => parts.extend([x, index]),
            _ => ev.program.push_operands(x, &mut parts),
        }
    }
    true
}
