//! Groups the declarations of a struct by their literals, and sorts those by position.

use rustc_hash::{FxHashMap, FxHashSet};
use smallvec::SmallVec;

use super::Around;
use super::mentions::Mention;
use crate::eval::Evaluator;
use crate::eval::model::program::{DId, Decl, Expr, Op, SId, XId};
use crate::eval::model::vertex::{Item, VId};
use crate::syntax::source::Pos;

/// The declarations of one literal. A row without any still separates its neighbours.
pub(super) struct Row<'a> {
    pub(super) mentions: &'a [Mention],
    /// The position at which the literal counts: that of its reference, or of what has given it
    /// its last field.
    pub(super) pos: Pos,
    /// True for an operand of `&`, for a literal that a loop repeats, and for literals that count
    /// at the same position. Neighbours that are both joined have no order.
    pub(super) is_joined: bool,
    /// True if any of its labels is computed.
    is_computed: bool,
}

/// What is known about the literals of one struct.
pub(super) struct Literals<'e> {
    ev: &'e Evaluator,
    all: &'e [SId],
    places: Places,
    repeated: Vec<SId>,
    operands: SmallVec<Operand, 4>,
}

impl<'e> Literals<'e> {
    pub(super) fn new(
        ev: &'e Evaluator,
        around: Around,
        fields: &[VId],
        copied_by: Option<XId>,
    ) -> Self {
        let mut places = indirect_places(ev, around.literals, fields);
        if let Some(reference) = copied_by {
            let pos = ev.program.pos(reference);
            places.values_mut().for_each(|place| *place = pos);
        }

        Self {
            ev,
            all: ev.structs(around.literals),
            repeated: ev.repeated_literals(around.literals),
            places,
            operands: joined_operands(ev, around),
        }
    }

    /// Returns the rows in the order of their positions.
    pub(super) fn rows<'a>(&self, mentions: &'a [Mention]) -> SmallVec<Row<'a>, 4> {
        let mut rows: SmallVec<Row<'a>, 4> = mentions
            .chunk_by(|a, b| {
                a.literal == b.literal && (a.round == b.round || !a.reference.is_some())
            })
            .map(|mentions| self.row(mentions))
            .collect();

        let literal_of = |row: &Row<'_>| self.ev.program.decl_struct(row.mentions[0].decl);
        let mut with_fields: SmallVec<SId, 8> = rows.iter().map(literal_of).collect();
        with_fields.sort_unstable();
        let is_empty = |it: &&SId| with_fields.binary_search(it).is_err();
        rows.extend(
            self.all
                .iter()
                .filter(is_empty)
                .map(|it| self.empty_row(*it)),
        );

        let rank = |row: &Row<'_>| {
            let first = row.mentions.first();
            (row.is_computed, first.map(|it| (it.clauses, it.round)))
        };
        rows.sort_by(|a, b| {
            let by_position = self.ev.sources.compare(a.pos, b.pos);
            by_position.then_with(|| rank(a).cmp(&rank(b)))
        });

        for neighbours in rows.chunk_by_mut(|a, b| a.pos == b.pos && !b.is_computed) {
            if neighbours.len() > 1 {
                neighbours.iter_mut().for_each(|row| row.is_joined = true);
            }
        }
        rows
    }

    fn row<'a>(&self, mentions: &'a [Mention]) -> Row<'a> {
        let program = &self.ev.program;
        let end = &mentions[mentions.len() - 1];
        let last = mentions
            .iter()
            .find(|it| it.field == end.field)
            .unwrap_or(end);
        let positions = [
            program.pos(last.reference),
            self.places.get(&last.literal).copied().unwrap_or(Pos::NONE),
            program.decl_pos(last.decl),
            program.struct_lit(last.literal).pos,
        ];

        let is_computed = mentions
            .iter()
            .any(|it| matches!(program.decl(it.decl), Decl::Dynamic { .. }));
        Row {
            mentions,
            pos: positions
                .into_iter()
                .find(|pos| pos.is_valid())
                .unwrap_or(Pos::NONE),
            is_joined: self.is_repeated(last.literal) && !is_computed
                || self.has_operand(Operand::Literal(program.decl_struct(last.decl)))
                || self.has_operand(Operand::Reference(program.pos(last.reference))),
            is_computed,
        }
    }

    fn empty_row(&self, literal: SId) -> Row<'static> {
        let own = self.ev.program.struct_lit(literal).pos;
        let pos = self.places.get(&literal).copied().unwrap_or(own);
        Row {
            mentions: &[],
            pos,
            is_joined: self.is_repeated(literal)
                || self.has_operand(Operand::Literal(literal))
                || self.has_operand(Operand::Reference(pos)),
            is_computed: false,
        }
    }

    fn is_repeated(&self, literal: SId) -> bool {
        self.repeated.binary_search(&literal).is_ok()
    }

    fn has_operand(&self, operand: Operand) -> bool {
        self.operands.binary_search(&operand).is_ok()
    }
}

/// The positions at which some literals count.
type Places = FxHashMap<SId, Pos>;

/// Returns the positions of the literals that give fields through an embedding or a pattern. What
/// reaches the last field decides.
fn indirect_places(ev: &Evaluator, v: VId, fields: &[VId]) -> Places {
    let mut places = Places::default();
    let has_embedding = ev
        .structs(v)
        .iter()
        .any(|literal| ev.program.struct_lit(*literal).embeds);
    if ev.structs(v).len() < 2 || !has_embedding && ev.node(v).patterns().is_empty() {
        return places;
    }

    let literals = ev.structs(v).iter().copied();
    let hosts =
        FxHashMap::from_iter(literals.flat_map(|it| embedded(ev, it).map(move |x| (x, it))));

    for field in fields {
        let mut conjuncts = SmallVec::<_, 4>::from_iter(ev.conjuncts(*field));
        if !hosts.is_empty() {
            conjuncts.sort_by_cached_key(|conjunct| ev.arrival(v, conjunct));
        }

        for wants_patterns in [false, true] {
            // A pattern that several references bring counts for the first of them.
            let mut patterns: SmallVec<DId, 4> = SmallVec::new();
            for conjunct in &conjuncts {
                let Item::Decl(decl) = conjunct.item else {
                    continue;
                };
                if matches!(ev.program.decl(decl), Decl::Pattern { .. }) != wants_patterns {
                    continue;
                }

                if wants_patterns {
                    if patterns.contains(&decl) {
                        continue;
                    }
                    patterns.push(decl);
                }

                let literal = ev.program.decl_struct(decl);
                let reference = ev.view().first_reference(conjunct);
                let pos = match reference {
                    XId::NONE => ev.program.decl_pos(decl),
                    reference => ev.program.pos(reference),
                };
                if wants_patterns || ev.program.struct_lit(literal).embeds {
                    places.insert(literal, pos);
                }
                places.extend(hosts.get(&reference).map(|host| (*host, pos)));
            }
        }
    }
    places
}

fn embedded(ev: &Evaluator, literal: SId) -> impl Iterator<Item = XId> {
    let decls = if ev.program.struct_lit(literal).embeds {
        ev.program.struct_decls(literal)
    } else {
        &[]
    };
    decls
        .iter()
        .filter(|d| matches!(ev.program.decl(**d), Decl::Embed(_)))
        .map(|d| ev.program.decl_value(*d))
}

/// An operand of `&`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Operand {
    Literal(SId),
    Reference(Pos),
}

/// Returns the operands of `&` in the declarations of a value, sorted.
fn joined_operands(ev: &Evaluator, around: Around) -> SmallVec<Operand, 4> {
    let conjuncts = around.joins.iter().flat_map(|v| ev.conjuncts(*v));
    let mut left: SmallVec<_, 8> = conjuncts
        .map(|conjunct| (ev.program.conjunct_expr(conjunct), false))
        .collect();
    let mut operands: SmallVec<Operand, 4> = SmallVec::new();
    let mut calls = FxHashSet::default();
    while let Some((x, is_operand)) = left.pop() {
        match ev.program.expr(x) {
            Expr::Binary(Op::And, a, b) => left.extend([(a, true), (b, true)]),
            Expr::Struct(literal) => {
                operands.extend(is_operand.then_some(Operand::Literal(literal)));
                left.extend(embedded(ev, literal).map(|x| (x, false)));
            }
            // A literal in `close` counts as if it were written here.
            Expr::Call(_, arguments) if calls.insert(x) => {
                if let [argument] = *ev.program.arg_list(arguments) {
                    let copied = ev.view().copied_by(around.literals, argument);
                    let is_literal = |x: &XId| matches!(ev.program.expr(*x), Expr::Struct(_));
                    left.extend(copied.into_iter().filter(is_literal).map(|x| (x, false)));
                }
            }
            _ if is_operand && ev.program.is_reference(x) && ev.program.pos(x).is_valid() => {
                operands.push(Operand::Reference(ev.program.pos(x)))
            }
            _ => {}
        }
    }
    operands.sort_unstable();
    operands
}
