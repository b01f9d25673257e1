//! The order in which fields are printed. They keep the order of the text as far as the text gives
//! one, and otherwise go by name.

mod sort;

use rustc_hash::FxHashMap;
use smallvec::SmallVec;

use crate::eval::Evaluator;
use crate::eval::model::program::{DId, Decl, Expr, Op, SId, XId};
use crate::eval::model::vertex::{EnvId, Item, VId};
use crate::syntax::source::Pos;

pub(super) type Arcs = SmallVec<[VId; 16]>;

/// The vertices that decide the order of fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Around {
    /// The vertex whose literals count.
    pub literals: VId,
    /// The vertex whose expressions show which literals were joined with `&`, if any.
    pub joins: Option<VId>,
}

impl Around {
    /// Uses the vertex itself for both.
    pub fn own(v: VId) -> Self {
        Self {
            literals: v,
            joins: Some(v),
        }
    }
}

impl Evaluator {
    /// Returns the fields of a vertex that was evaluated, in printed order; elements of lists come
    /// first.
    pub fn printed_arcs(&self, v: VId) -> Vec<VId> {
        let v = self.deref(v);
        Orders::default()
            .printed_arcs(self, v, Around::own(v))
            .into_vec()
    }
}

/// One declaration of a field.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Mention {
    literal: SId,
    /// The outermost reference that brought the declaration, if any.
    reference: XId,
    round: EnvId,
    /// The number of clauses around the declaration, within its struct.
    clauses: usize,
    decl: DId,
    /// The index of the field.
    field: usize,
}

/// The declarations of one literal.
struct Row<'a> {
    mentions: &'a [Mention],
    /// The position at which the literal counts: that of its reference, or of what has given it
    /// its last field.
    pos: Pos,
    /// True for an operand of `&`, and for literals that count at the same position.
    is_joined: bool,
    /// True if any of its labels is computed.
    is_computed: bool,
}

/// Tells the rows of one struct apart, and the files that they are in.
#[derive(Clone, Copy, Default, PartialEq)]
struct RowId {
    file: u32,
    row: u32,
}

/// Memory that is used again for each struct.
#[derive(Default)]
pub(super) struct Orders {
    mentions: Vec<Mention>,
    /// Pairs of fields of which the first comes before the second.
    pairs: Vec<(usize, usize)>,
}

impl Orders {
    pub(super) fn printed_arcs(&mut self, ev: &Evaluator, v: VId, around: Around) -> Arcs {
        let (mut arcs, fields): (Arcs, Arcs) = ev
            .node(v)
            .arcs()
            .iter()
            .copied()
            .partition(|arc| ev.label(*arc).is_int());
        if fields.len() < 2 {
            arcs.extend(fields);
            return arcs;
        }

        self.find_mentions(ev, &fields);
        if let Some(order) = self.order_of_only_row(fields.len()) {
            arcs.extend(order.into_iter().map(|index| fields[index]));
            return arcs;
        }

        self.find_pairs(ev, &fields, around);
        let name = |index: usize| ev.names.get(ev.label(fields[index]).name());
        arcs.extend(
            sort::by_pairs(fields.len(), &mut self.pairs, name)
                .into_iter()
                .map(|index| fields[index]),
        );
        arcs
    }

    /// Returns the order of the text, if one literal declares all the fields.
    fn order_of_only_row(&self, count: usize) -> Option<SmallVec<[usize; 16]>> {
        let row = |it: &Mention| (it.literal, it.round);
        let first = row(self.mentions.first()?);
        if self.mentions.iter().any(|it| row(it) != first) {
            return None;
        }

        let mut is_listed: SmallVec<[bool; 32]> = smallvec::smallvec![false; count];
        let mut order = SmallVec::from_iter(self.mentions.iter().map(|it| it.field));
        order.retain(|field: &mut usize| !std::mem::replace(&mut is_listed[*field], true));
        (order.len() == count).then_some(order)
    }

    fn find_mentions(&mut self, ev: &Evaluator, fields: &[VId]) {
        self.mentions.clear();
        let mut frames = None;
        for (field, v) in fields.iter().enumerate() {
            for conjunct in ev.conjuncts(*v) {
                if let Item::Decl(decl) = conjunct.item
                    && !matches!(ev.program.decl(decl), Decl::Pattern { .. })
                {
                    // The computed labels that a loop writes from above go round by round.
                    let literal = ev
                        .view()
                        .loop_above(conjunct)
                        .unwrap_or(ev.program.decl_struct(decl));
                    let reference = ev.view().first_reference(conjunct);
                    // A label with an alias has a frame of its own, beside that of its literal.
                    let mut round = conjunct.env;
                    if matches!(ev.program.decl(decl), Decl::Dynamic { named: true, .. }) {
                        let frames = frames.get_or_insert_with(|| ev.view().frames_beside(*v));
                        let key = (ev.program.decl_struct(decl), ev.view().frame(round).up);
                        round = frames.get(&key).copied().unwrap_or(round);
                    }

                    self.mentions.push(Mention {
                        literal,
                        round,
                        clauses: ev.view().clauses_around(conjunct),
                        decl,
                        field,
                        reference,
                    });
                }
            }
        }
        self.mentions.sort_unstable();
        // A literal that several references bring counts for the first of them.
        self.mentions.dedup_by(|later, first| {
            later.literal == first.literal
                && later.reference != first.reference
                && !is_computed(ev, later)
        });

        // The rounds of a loop get the fields of a computed label in the order of the struct.
        for literal in self
            .mentions
            .chunk_by_mut(|a, b| a.literal == b.literal)
            .filter(|literal| literal[0].round != literal[literal.len() - 1].round)
        {
            let mut fields: Vec<_> = literal
                .iter()
                .map(|mention| (mention.decl, mention.field))
                .collect();
            fields.sort_unstable();
            literal.sort_by_key(|mention| mention.decl);
            literal
                .iter_mut()
                .zip(fields)
                .for_each(|(mention, (_, field))| mention.field = field);
            literal.sort_unstable();
        }
    }

    fn find_pairs(&mut self, ev: &Evaluator, fields: &[VId], around: Around) {
        let count = fields.len();
        let mut places = indirect_places(ev, around.literals, fields);
        let joined = joined_operands(ev, around);
        let mut rows: SmallVec<[Row<'_>; 4]> = self
            .mentions
            .chunk_by(|a, b| {
                a.literal == b.literal && (a.round == b.round || !a.reference.is_some())
            })
            .map(|mentions| row(ev, mentions, &joined, &places))
            .collect();
        rows.sort_by(|a, b| {
            ev.sources
                .compare(a.pos, b.pos)
                .then(a.is_computed.cmp(&b.is_computed))
                .then(a.mentions[0].clauses.cmp(&b.mentions[0].clauses))
                .then(a.mentions[0].round.cmp(&b.mentions[0].round))
        });

        let gaps = gaps(ev, around.literals, &rows, &places, &joined);
        let stand_together = |a: &Row<'_>, b: &Row<'_>| {
            let next_gap = gaps.get(gaps.partition_point(|gap| *gap <= a.pos));
            a.is_joined && b.is_joined && next_gap.is_none_or(|gap| *gap >= b.pos)
        };

        for row in &rows {
            places.remove(&row.mentions[0].literal);
        }
        join_neighbours(places.into_values().collect(), &mut rows);

        self.pairs.clear();
        let mut last_mention: SmallVec<[Option<RowId>; 32]> = smallvec::smallvec![None; count];
        let mut current = RowId::default();
        for file in rows.chunk_by(|a, b| ev.sources.file_of(a.pos) == ev.sources.file_of(b.pos)) {
            current.file += 1;
            // The last fields of the rows before. Rows that stand side by side all follow these.
            let mut ends: SmallVec<[usize; 4]> = SmallVec::new();
            for side_by_side in file.chunk_by(stand_together) {
                let mut next_ends = SmallVec::new();
                for row in side_by_side {
                    let mut before = ends.clone();
                    current.row += 1;
                    for mention in row.mentions {
                        let earlier = last_mention[mention.field].replace(current);
                        let is_new_in_file = earlier.is_none_or(|it| it.file != current.file);
                        if is_new_in_file || row.is_joined && earlier != Some(current) {
                            self.pairs
                                .extend(before.drain(..).map(|earlier| (earlier, mention.field)));
                            before.push(mention.field);
                        }
                    }
                    next_ends.extend(before);
                }
                ends = next_ends;
                ends.sort_unstable();
                ends.dedup();
            }
        }
    }
}

fn is_computed(ev: &Evaluator, mention: &Mention) -> bool {
    matches!(ev.program.decl(mention.decl), Decl::Dynamic { .. })
}

fn row<'a>(
    ev: &Evaluator,
    mentions: &'a [Mention],
    joined: &[Operand],
    places: &Places,
) -> Row<'a> {
    let last = mentions[mentions.len() - 1];
    let last = mentions
        .iter()
        .copied()
        .find(|mention| mention.field == last.field)
        .unwrap_or(last);
    let positions = [
        ev.program.pos(last.reference),
        places.get(&last.literal).copied().unwrap_or(Pos::NONE),
        ev.program.decl_pos(last.decl),
        ev.program.struct_lit(last.literal).pos,
    ];
    let operands = [
        Operand::Literal(last.literal),
        Operand::Other(last.reference),
    ];
    Row {
        mentions,
        pos: positions
            .into_iter()
            .find(|pos| pos.is_valid())
            .unwrap_or(Pos::NONE),
        is_joined: operands
            .iter()
            .any(|operand| joined.binary_search(operand).is_ok()),
        is_computed: mentions.iter().any(|mention| is_computed(ev, mention)),
    }
}

/// Returns the sorted positions of the literals that give no field. Such a literal separates the
/// rows before it from those behind it.
fn gaps(ev: &Evaluator, v: VId, rows: &[Row<'_>], places: &Places, joined: &[Operand]) -> Vec<Pos> {
    if rows.len() < 2 || ev.structs(v).len() < 3 {
        return Vec::new();
    }

    let mut with_fields =
        SmallVec::<[SId; 8]>::from_iter(rows.iter().map(|row| row.mentions[0].literal));
    with_fields.sort_unstable();
    let is_gap = |literal: &SId| {
        with_fields.binary_search(literal).is_err()
            && !places.contains_key(literal)
            && joined.binary_search(&Operand::Literal(*literal)).is_err()
    };

    let literals = ev.structs(v).iter().map(|info| info.lit).filter(is_gap);
    let mut gaps = Vec::from_iter(literals.map(|it| ev.program.struct_lit(it).pos));
    gaps.sort_unstable();
    gaps
}

/// Joins the rows that share their position with another row, or with a literal without fields.
fn join_neighbours(mut hosts: SmallVec<[Pos; 4]>, rows: &mut [Row<'_>]) {
    hosts.sort_unstable();

    for neighbours in rows.chunk_by_mut(|a, b| a.pos == b.pos && !b.is_computed) {
        if neighbours.len() > 1
            || !neighbours[0].is_computed && hosts.binary_search(&neighbours[0].pos).is_ok()
        {
            neighbours.iter_mut().for_each(|row| row.is_joined = true);
        }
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
        .any(|info| ev.program.struct_lit(info.lit).embeds);
    if ev.structs(v).len() < 2 || !has_embedding && ev.node(v).patterns().is_empty() {
        return places;
    }

    let literals = ev.structs(v).iter().map(|info| info.lit);
    let hosts =
        FxHashMap::from_iter(literals.flat_map(|it| embedded(ev, it).map(move |x| (x, it))));

    for field in fields {
        let mut conjuncts = SmallVec::<[_; 4]>::from_iter(ev.conjuncts(*field));
        if !hosts.is_empty() {
            conjuncts.sort_by_cached_key(|conjunct| ev.arrival(v, conjunct));
        }

        for wants_patterns in [false, true] {
            // A pattern that several references bring counts for the first of them.
            let mut patterns: SmallVec<[DId; 4]> = SmallVec::new();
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
    Other(XId),
}

/// Returns the operands of `&` in the declarations of a value, sorted.
fn joined_operands(ev: &Evaluator, around: Around) -> SmallVec<[Operand; 4]> {
    let conjuncts = around.joins.iter().flat_map(|v| ev.conjuncts(*v));
    let mut left: SmallVec<[_; 8]> = conjuncts
        .map(|conjunct| (ev.program.conjunct_expr(conjunct), false))
        .collect();
    let mut operands: SmallVec<[Operand; 4]> = SmallVec::new();
    while let Some((x, is_operand)) = left.pop() {
        match ev.program.expr(x) {
            Expr::Binary(Op::And, a, b) => left.extend([(a, true), (b, true)]),
            Expr::Struct(literal) => {
                operands.extend(is_operand.then_some(Operand::Literal(literal)));
                left.extend(embedded(ev, literal).map(|x| (x, false)));
            }
            _ => operands.extend(is_operand.then_some(Operand::Other(x))),
        }
    }
    operands.sort_unstable();
    operands
}
