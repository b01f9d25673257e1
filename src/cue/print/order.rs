//! The order in which fields are printed. They keep the order of the text as far as the text gives
//! one, and otherwise go by name.

mod mentions;
mod rows;
mod sort;

use smallvec::SmallVec;

use crate::eval::Evaluator;
use crate::eval::model::program::XId;
use crate::eval::model::vertex::VId;
use mentions::Mention;
use rows::Literals;

pub(super) type Arcs = SmallVec<VId, 16>;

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
            .printed_arcs(self, v, Around::own(v), None)
            .into_vec()
    }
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
    /// With `copied_by`, the order is that of a copy which this reference has made.
    pub(super) fn printed_arcs(
        &mut self,
        ev: &Evaluator,
        v: VId,
        around: Around,
        copied_by: Option<XId>,
    ) -> Arcs {
        let (mut arcs, fields): (Arcs, Arcs) = ev
            .node(v)
            .arcs()
            .iter()
            .copied()
            .partition(|arc| ev.label(*arc).is_int());
        if fields.len() < 2 || mentions::are_as_written(ev, &fields) {
            arcs.extend(fields);
            return arcs;
        }

        mentions::find(ev, v, &fields, copied_by, &mut self.mentions);
        if let Some(order) = self.order_of_only_row(fields.len()) {
            arcs.extend(order.into_iter().map(|index| fields[index]));
            return arcs;
        }

        let literals = Literals::new(ev, around, &fields, copied_by);
        self.find_pairs(ev, &literals, fields.len());
        let name = |index: usize| ev.names.get(ev.label(fields[index]).name());
        arcs.extend(
            sort::by_pairs(fields.len(), &mut self.pairs, name)
                .into_iter()
                .map(|index| fields[index]),
        );
        arcs
    }

    /// Returns the order of the text, if one literal declares all the fields.
    fn order_of_only_row(&self, count: usize) -> Option<SmallVec<usize, 16>> {
        let row = |it: &Mention| (it.literal, it.round);
        let first = row(self.mentions.first()?);
        if self.mentions.iter().any(|it| row(it) != first) {
            return None;
        }

        let mut is_listed: SmallVec<bool, 32> = std::iter::repeat_n(false, count).collect();
        let mut order = SmallVec::from_iter(self.mentions.iter().map(|it| it.field));
        order.retain(|field: &usize| !std::mem::replace(&mut is_listed[*field], true));
        (order.len() == count).then_some(order)
    }

    fn find_pairs(&mut self, ev: &Evaluator, literals: &Literals<'_>, count: usize) {
        let rows = literals.rows(&self.mentions);

        self.pairs.clear();
        let mut last_mention: SmallVec<Option<RowId>, 32> =
            std::iter::repeat_n(None, count).collect();
        let mut current = RowId::default();
        for file in rows.chunk_by(|a, b| ev.sources.file_of(a.pos) == ev.sources.file_of(b.pos)) {
            current.file += 1;
            // The last fields of the rows before. Rows that stand side by side all follow these.
            let mut ends: SmallVec<usize, 4> = SmallVec::new();
            for side_by_side in file.chunk_by(|a, b| a.is_joined && b.is_joined) {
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
