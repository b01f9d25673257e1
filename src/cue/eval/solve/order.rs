//! The order in which a loop yields fields. It comes from the text, never from the order in which
//! steps happened to run (rule 10).
//!
//! Fields that take fewer steps come first. A clause announces the labels that it spells out, so
//! those take no step, and even precede the own fields of a struct further down. A computed
//! label or an embedding that reads its own struct comes last, and several of them come in reverse.
//! That is how `cue` orders them, and the order of a list is data.
//!
//! For example, `[for name, _ in zones {name}]` may assign subnets by position, so another order
//! would replace them. Each declaration gets a [`Rank`], and a field takes the least of its own.

mod clauses;

use std::cmp::Reverse;

use smallvec::SmallVec;

use crate::eval::Evaluator;
use crate::eval::model::history::{Place, PlaceId, Turn};
use crate::eval::model::kind::Kind;
use crate::eval::model::program::{DId, Decl, Expr, Op, XId};
use crate::eval::model::vertex::{CloseInfo, Conjunct, Item, VId};

/// Where a declaration stands. The parts are compared in this order.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Default)]
struct Rank {
    /// The number of levels between the struct and the clause that announces the label.
    announced: Reverse<usize>,
    /// How late the declaration comes in its struct, then how late that does in its parent, and so
    /// on.
    delays: Vec<Delay>,
    /// The way through the text, from the outside in.
    way: Vec<Fork>,
}

/// One number on the way to a declaration, and the direction in which such numbers are sorted.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Fork {
    Forwards(i64),
    Backwards(Reverse<i64>),
}

impl Fork {
    const LAST: Self = Self::Backwards(Reverse(i64::MIN));

    fn at(x: XId) -> Self {
        Self::Forwards(x.0.into())
    }

    fn reverse(&mut self) {
        *self = match *self {
            Self::Forwards(number) => Self::Backwards(Reverse(number)),
            Self::Backwards(Reverse(number)) => Self::Forwards(number),
        };
    }
}

impl Delay {
    /// Returns the delay as a part of the way, where it has happened in the target of a reference.
    fn forks(self) -> [Fork; 2] {
        let steps = i64::from(self.steps);
        let steps = if self.is_reversed {
            Fork::Backwards(Reverse(-steps))
        } else {
            Fork::Forwards(steps)
        };
        [Fork::Forwards(self.alternatives.into()), steps]
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
struct Delay {
    /// True for a step that reads its own struct.
    is_reversed: bool,
    /// The number of choices that have to be made first.
    alternatives: u32,
    /// The number of steps that have to run one after another. Those before a reversal count
    /// downwards.
    steps: i32,
    /// True below a clause that adds to the field which it reads.
    is_held_back: bool,
    /// True for a pattern that has to wait for the first declaration of its field.
    follows_field: bool,
}

/// The first reference of a struct that is made of nothing but references. It is followed only when
/// one of the others has reached a literal.
struct Postponed {
    reference: XId,
    /// The rank just before all that stands in that literal.
    until: Rank,
}

impl Postponed {
    /// Returns the rank of a declaration that the reference brings.
    fn moved(&self, mut rank: Rank) -> Rank {
        if let Some((own, until)) = rank.delays.first_mut().zip(self.until.delays.get(1))
            && !own.is_reversed
            && !until.is_reversed
        {
            own.steps += until.steps - 1;
            rank.delays
                .splice(1.., self.until.delays[2..].iter().copied());
            rank.way.splice(..0, self.until.way.iter().copied());
        }
        rank
    }
}

/// The most copies of copies that are looked into.
const MAX_DEPTH: u32 = 4;

impl Evaluator {
    /// Notes in the place of the running step whether it has read its own struct.
    pub(super) fn after_reads(&mut self, mut info: CloseInfo, at: XId) -> CloseInfo {
        if self.reg.reads_own {
            info.place = self.frames.add_place(info.place, at, Turn::OwnRead);
            self.so_far_mut(self.reg.vertex).needs_sorting = true;
        }
        info
    }

    /// Returns true for two declarations of a field of which one is computed. Such a field is
    /// printed where a loop would yield it, so its struct has to be sorted.
    pub(super) fn compete_for_place(&self, one: &Conjunct, other: &Conjunct) -> bool {
        let is_computed = |d| matches!(self.program.decl(d), Decl::Dynamic { .. });
        match (one.item, other.item) {
            (Item::Decl(a), Item::Decl(b)) => a != b && (is_computed(a) || is_computed(b)),
            _ => false,
        }
    }

    /// Returns a key that sorts the declarations of one field of `v` as `cue` meets them.
    pub(crate) fn arrival(&self, v: VId, declaration: &Conjunct) -> impl Ord + use<> {
        let x = self.program.conjunct_expr(declaration);
        self.rank(v, declaration.info.place, x, 0)
    }

    pub(super) fn sort_fields(&mut self, v: VId) {
        let vertex = &self.vertices[v];
        if vertex.kind == Kind::LIST || vertex.body().is_none_or(|body| body.is_sorted) {
            return;
        }

        let mut fields = vertex.arcs.clone();
        self.spend(v, fields.len() as u64);
        let announced = self.announced_labels(v);
        let declared = self
            .conjuncts(v)
            .iter()
            .filter(|conjunct| self.frames[conjunct.info.place].turn != Turn::Pattern);
        let first = declared
            .filter_map(|conjunct| {
                self.rank(v, conjunct.info.place, XId::NONE, MAX_DEPTH)
                    .delays
                    .get(1)
                    .copied()
            })
            .min();
        let postponed = self.postponed_reference(v);
        fields.sort_by_cached_key(|field| {
            let declarations = self
                .conjuncts(*field)
                .iter()
                .map(|conjunct| (conjunct.info.place, self.program.conjunct_expr(conjunct)));
            let all = declarations.chain(
                announced
                    .get(&self.label(*field))
                    .into_iter()
                    .flatten()
                    .copied(),
            );

            // A pattern such as `[string]: T` constrains a field, but does not bring it about.
            all.filter(|(place, _)| self.frames[*place].turn != Turn::Pattern)
                .map(|(place, x)| {
                    let rank = self.rank_of_label(v, place, x, first.unwrap_or_default());
                    match &postponed {
                        Some(it) if self.comes_through(place, it.reference) => it.moved(rank),
                        _ => rank,
                    }
                })
                .min()
        });
        self.vertices[v].arcs = fields;
        self.vertices[v].body_mut().is_sorted = true;
    }

    fn postponed_reference(&self, v: VId) -> Option<Postponed> {
        let reference = self.leading_reference(v)?;
        let literals = self.vertices[v].literals().iter();
        let others = literals.filter(|it| !self.comes_through(it.info.place, reference));
        let ranks = others.map(|it| {
            let before = XId(self.first_part(it.x).0.saturating_sub(1));
            self.rank(v, it.info.place, before, 0)
        });

        let mut until = ranks.min()?;
        until.way.push(Fork::LAST);
        Some(Postponed { reference, until })
    }

    fn comes_through(&self, place: PlaceId, reference: XId) -> bool {
        let mut turns = self.frames.turns(place);
        turns.any(|it| matches!(it.turn, Turn::Copy(..)) && it.at == reference)
    }

    /// Returns the expression with which the text of a literal begins.
    fn first_part(&self, literal: XId) -> XId {
        let inner = |x: &XId| match self.program.expr(*x) {
            Expr::Binary(_, left, _) => Some(left),
            Expr::Struct(literal) => {
                let decls = self.program.struct_decls(literal).iter();
                decls.map(|d| self.last_expr(*d)).find(|x| x.is_some())
            }
            _ => None,
        };
        std::iter::successors(Some(literal), inner)
            .last()
            .unwrap_or(literal)
    }

    fn last_expr(&self, d: DId) -> XId {
        match self.program.decl(d) {
            Decl::Comprehension(c) => self.program.comprehension(c).body,
            _ => self.program.decl_value(d),
        }
    }

    /// Returns the position up to which the text is evaluated when a reference is followed. That
    /// is the first declaration of the field around it that stands beside its target.
    fn evaluated_until(&self, v: VId, reference: &Place, source: PlaceId) -> XId {
        let mut levels = self
            .frames
            .turns(source)
            .filter(|it| it.turn == Turn::Field);
        let Some(scope) = levels.nth(self.prefixes(reference.at).count() - 1) else {
            return reference.at;
        };

        let mut firsts = self
            .vertices
            .upwards(v)
            .filter_map(|it| self.conjuncts(it).first());
        let first = firsts.find(|it| self.frames[it.info.place].at == scope.at);
        first.map_or(reference.at, |it| {
            self.program.conjunct_expr(it).min(reference.at)
        })
    }

    /// Returns the first reference of a struct that is made of nothing but references.
    fn leading_reference(&self, v: VId) -> Option<XId> {
        let mut left = Vec::from_iter(
            self.conjuncts(v)
                .iter()
                .map(|it| self.program.conjunct_expr(it)),
        );
        let mut first = None;
        while let Some(x) = left.pop() {
            match self.program.expr(x) {
                Expr::Binary(Op::And, one, other) => left.extend([one, other]),
                _ if self.program.is_reference(x) => first = Some(x),
                _ => return None,
            }
        }
        first.filter(|x| self.names_field(*x))
    }

    /// `first` is the delay of the first declaration of the struct itself.
    fn rank_of_label(&self, v: VId, place: PlaceId, x: XId, first: Delay) -> Rank {
        let mut announcement = None;
        let mut levels = 0;
        let mut inner = XId::NONE;
        for turn in self.frames.turns(place) {
            match turn.turn {
                Turn::Field if inner.is_some() && !self.spells_out(turn.at, inner) => break,
                Turn::Field => levels += 1,
                Turn::OwnRead => announcement = announcement.map(|(_, levels)| (turn.up, levels)),
                Turn::Round(_) => announcement = Some((turn.up, levels - 1)),
                Turn::Alternative(_) if levels > 1 => {
                    announcement = announcement.filter(|(_, levels)| *levels == 0);
                    break;
                }
                _ => break,
            }
            inner = turn.at;
        }

        match announcement {
            Some((clause, levels)) => Rank {
                announced: Reverse(levels),
                ..self.rank(v, clause, x, 0)
            },
            None => {
                let mut rank = self.rank(v, place, x, 0);
                rank.delays.remove(0);
                let mut above = self
                    .frames
                    .turns(place)
                    .map(|place| place.turn)
                    .filter(|turn| matches!(turn, Turn::Field | Turn::Computed | Turn::Pattern));
                if above.nth(1) == Some(Turn::Pattern) {
                    rank.delays[1] = rank.delays[1].max(Delay {
                        follows_field: true,
                        ..first
                    });
                }
                rank
            }
        }
    }

    /// Returns true if the literal `inner` stands in a field of `outer` that is itself a literal.
    fn spells_out(&self, outer: XId, inner: XId) -> bool {
        let Expr::Struct(literal) = self.program.expr(outer) else {
            return false;
        };
        let decls = self.program.struct_decls(literal);
        let holder = decls.get(decls.partition_point(|d| self.last_expr(*d) < inner));
        holder.is_none_or(|d| matches!(self.program.expr(self.last_expr(*d)), Expr::Struct(_)))
    }

    /// Returns true for a reference, unless it means a `let` or a part of an operand.
    fn names_field(&self, x: XId) -> bool {
        let start = self.prefixes(x).last().unwrap_or(x);
        self.program.is_reference(start) && !matches!(self.program.expr(x), Expr::Let { .. })
    }

    /// Returns `a.b[0]`, `a.b` and `a`.
    fn prefixes(&self, x: XId) -> impl Iterator<Item = XId> {
        std::iter::successors(Some(x), |x| match self.program.expr(*x) {
            Expr::Selector { x, .. } | Expr::Index { x, .. } => Some(x),
            _ => None,
        })
    }

    /// Returns true if a reference is all that its literal says about a field.
    fn stands_alone(&self, reference: &Place) -> bool {
        let Expr::Struct(literal) = self.program.expr(self.frames[reference.up].at) else {
            return false;
        };
        let fields =
            self.program
                .struct_decls(literal)
                .iter()
                .filter_map(|d| match self.program.decl(*d) {
                    Decl::Field { label, value, .. } => Some((label, value)),
                    _ => None,
                });
        let own = fields.clone().find(|(_, value)| *value == reference.at);
        own.is_some_and(|(own, _)| fields.filter(|(label, _)| *label == own).count() == 1)
    }

    /// Walks from the top of the file down to a declaration. Each field on the way closes the delay
    /// of one level, and each loop or reference adds to the current one.
    fn rank(&self, v: VId, place: PlaceId, x: XId, depth: u32) -> Rank {
        let mut rank = Rank::default();
        let mut delay = Delay::default();
        let turns: SmallVec<&Place, 16> = self.frames.turns(place).collect();
        let mut has_read_own = false;
        let mut is_in_earlier_struct = false;
        let mut evaluated_until = None;
        let mut is_evaluated = false;
        let mut is_held_back = false;
        for place in turns.into_iter().rev() {
            match place.turn {
                // Only the first such read in a struct counts, and that of a clause changes
                // nothing.
                Turn::OwnRead
                    if std::mem::replace(&mut has_read_own, true)
                        || matches!(self.program.expr(place.at), Expr::Struct(_)) => {}
                Turn::OwnRead => {
                    delay = Delay {
                        is_reversed: true,
                        steps: -delay.steps,
                        ..delay
                    };
                    rank.way.push(Fork::at(place.at));
                    rank.way.iter_mut().for_each(Fork::reverse);
                }
                Turn::Field | Turn::Computed | Turn::Pattern => {
                    delay.steps += i32::from(place.turn != Turn::Field);
                    rank.delays.push(std::mem::take(&mut delay));
                    delay.is_held_back = is_held_back;
                    has_read_own = false;
                    evaluated_until = None;
                    is_evaluated = false;
                }
                Turn::Alternative(number) => delay.alternatives = number,
                Turn::Round(number) => {
                    is_held_back |=
                        delay.is_reversed && self.frames[place.up].turn == Turn::OwnRead;
                    delay.steps += 1;
                    rank.way
                        .extend([Fork::at(place.at), Fork::Forwards(number.into())]);
                }
                Turn::Copy(source, copied) => {
                    // A reference to an earlier reference goes straight to the end of the chain.
                    // So does a field of an earlier struct, which has followed that reference
                    // before.
                    let until = *evaluated_until
                        .get_or_insert_with(|| self.evaluated_until(v, place, source));
                    let is_link = self.names_field(copied)
                        && (!place.at.is_some() || self.names_field(place.at));
                    is_evaluated = is_link && (is_evaluated || copied < until);
                    let is_followed =
                        || is_evaluated || is_in_earlier_struct && self.stands_alone(place);
                    // The result of a call has taken its step already.
                    if place.at.is_some() && !(is_link && is_followed()) {
                        delay.steps += 1;
                    }
                    is_in_earlier_struct |= copied < place.at;
                    rank.way.push(Fork::at(place.at));
                    if depth < MAX_DEPTH {
                        let source = self.rank(v, source, copied, depth + 1);
                        rank.way
                            .extend(source.delays.iter().flat_map(|delay| delay.forks()));
                        rank.way.extend(source.way);
                    }
                }
            }
        }
        rank.delays.push(delay);
        rank.delays.reverse();
        rank.way.push(Fork::at(x));
        rank
    }
}
