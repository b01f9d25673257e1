//! Pattern constraints and the tails of lists. A field fetches what matches it when it is asked
//! for.

use crate::eval::Evaluator;
use crate::eval::model::error::ErrId;
use crate::eval::model::history::Turn;
use crate::eval::model::label::Label;
use crate::eval::model::program::{DId, Expr, Op, XId};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Conjunct, EnvId, Item, Pattern, Role, VId, Vertex};
use crate::eval::model::work::Job;
use crate::eval::solve::limit;
use crate::eval::store::stack::Read;
use crate::syntax::source::Pos;

impl Evaluator {
    /// Takes a pattern. The conjunct is the expression that labels are matched against.
    pub(super) fn take_pattern(&mut self, v: VId, filter: Conjunct, d: DId) {
        match self.constant(&filter) {
            Some(pattern) if pattern.err().is_none() => self.add_pattern(
                v,
                pattern,
                Conjunct {
                    item: Item::Decl(d),
                    ..filter
                },
            ),
            _ => self.put_off(v, Job::Pattern(d), filter),
        }
    }

    pub(super) fn run_pattern(&mut self, v: VId, filter: Conjunct, d: DId) -> Result<(), ErrId> {
        let x = self.program.conjunct_expr(&filter);
        let pattern = match self.program.expr(x) {
            Expr::Bound(..) => self.evaluate(x, filter.env)?,
            _ => self.evaluate_filter(x, filter.env)?,
        };
        self.add_pattern(
            v,
            pattern,
            Conjunct {
                item: Item::Decl(d),
                ..filter
            },
        );
        Ok(())
    }

    /// Returns the value of an expression with all its alternatives.
    fn evaluate_filter(&mut self, x: XId, env: EnvId) -> Result<Val, ErrId> {
        let source = self.resolve(x, env)?;
        let wait = self.head(source);
        self.reg.wait.add(wait);
        self.refresher().note_read(source);
        if let Some(unknown) = self.unknown_value(source, None) {
            return Err(unknown);
        }

        self.vertices.error(source).into_result()?;
        self.promise(wait, Read::Value(source), |ev| {
            ev.digest(Read::Value(source))
        })?;
        Ok(self.value(self.deref(source)))
    }

    /// Adds the constraint of the elements from `first` on.
    pub(super) fn add_tail(&mut self, v: VId, first: usize, element: Conjunct) {
        let from = self.new_int(first as i64);
        let pattern = self.values.new_bound(Op::GreaterEqual, from, Pos::NONE);
        self.add_pattern(v, pattern, element);
    }

    fn add_pattern(&mut self, v: VId, pattern: Val, mut conjunct: Conjunct) {
        conjunct.info = self.info_below(
            conjunct.info,
            self.program.conjunct_expr(&conjunct),
            Turn::Pattern,
        );
        let mut holder = Vertex::new(v, Label::NONE, Role::Apart);
        holder.key = self.key_of(&conjunct);
        holder.conjuncts.push(conjunct);

        let constraint = self.new_vertex(holder);
        self.vertices[v].body_mut().patterns.push(Pattern {
            pattern,
            constraint,
        });
    }

    /// Fetches the conjuncts of the parent's new patterns. A trial fetches those of its owner.
    #[inline]
    pub(super) fn pull(&mut self, v: VId) {
        let vertex = &self.vertices[v];
        if vertex.owner.is_some() {
            self.pull_from_owner(v, vertex.owner);
        } else if vertex.role == Role::Field && vertex.label.is_regular() {
            let parent = vertex.parent;
            while let Some(pattern) = self.vertices[parent]
                .patterns()
                .get(self.vertices[v].matched as usize)
                .cloned()
            {
                self.vertices[v].matched += 1;
                self.apply_pattern(v, pattern);
            }
        }
    }

    fn pull_from_owner(&mut self, trial: VId, owner: VId) {
        self.pull(owner);
        for index in self.vertices[trial].conjuncts.len()..self.vertices[owner].conjuncts.len() {
            let conjunct = self.vertices[owner].conjuncts[index];
            self.vertices[trial].conjuncts.push(conjunct);
        }
    }

    fn apply_pattern(&mut self, field: VId, pattern: Pattern) {
        let label = self.label(field);
        self.count_looks(field, limit::FAR_LOOKS);
        match self.at_vertex(self.vertices[field].parent, |ev| {
            ev.matches_label(pattern.pattern, label)
        }) {
            Ok(false) => {}
            Ok(true) => {
                let mut conjunct = self.vertices[pattern.constraint].conjuncts[0];
                if matches!(conjunct.item, Item::Decl(_)) {
                    conjunct.env = self.with_label(conjunct.env, label);
                }
                self.add_conjunct(field, conjunct);
            }
            Err(error) => self.add_conjunct(field, Conjunct::of_value(Val::error(error))),
        }
    }

    pub(super) fn matches_label(&mut self, pattern: Val, label: Label) -> Result<bool, ErrId> {
        let value = self.label_value(label);
        self.fits(pattern, value)
    }

    /// Returns true if an atom is an instance of an evaluated value.
    pub(crate) fn fits(&mut self, constraint: Val, atom: Val) -> Result<bool, ErrId> {
        let constraint = self.vertices.base_of(constraint);
        let (parts, needs_all) = match constraint.data {
            Data::Conj(id) => (self.values[id].clone(), true),
            Data::Disj(id) => (self.values[id].values.clone(), false),
            _ if !self.kind(constraint).meets(self.kind(atom)) => return Ok(false),
            Data::Kind(_) => return Ok(true),
            Data::Bound(_) => return self.satisfies(constraint, atom),
            Data::Validator(id) => return Ok(self.run_validator(id, atom).is_ok()),
            _ => return Ok(self.equal_atoms(constraint, atom)),
        };

        self.count_looks(self.reg.vertex, parts.len());
        for part in parts {
            if self.fits(part, atom)? != needs_all {
                return Ok(!needs_all);
            }
        }
        Ok(needs_all)
    }
}
