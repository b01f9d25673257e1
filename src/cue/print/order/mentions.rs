//! Lists the declarations that decide the order of a struct's fields.

use rustc_hash::FxHashSet;
use smallvec::SmallVec;

use crate::eval::Evaluator;
use crate::eval::model::history::Turn;
use crate::eval::model::program::{DId, Decl, SId, XId};
use crate::eval::model::vertex::{Conjunct, EnvId, Item, VId};

/// One declaration of a field.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Mention {
    pub(super) literal: SId,
    /// The outermost reference that brought the declaration, if any.
    pub(super) reference: XId,
    pub(super) round: EnvId,
    /// The number of clauses around the declaration, within its struct.
    pub(super) clauses: usize,
    pub(super) decl: DId,
    /// The index of the field.
    pub(super) field: usize,
}

/// Returns true if one literal declares each field once, and in this order. Most structs are like
/// that.
pub(super) fn are_as_written(ev: &Evaluator, fields: &[VId]) -> bool {
    let mut before = None;
    fields.iter().all(|field| match ev.conjuncts(*field) {
        [
            Conjunct {
                item: Item::Decl(decl),
                env,
                ..
            },
        ] => before
            .replace((decl, env))
            .is_none_or(|(earlier, frame)| earlier < decl && frame == env),
        _ => false,
    })
}

/// Fills `mentions` with the declarations of the fields of `v`, sorted.
pub(super) fn find(
    ev: &Evaluator,
    v: VId,
    fields: &[VId],
    copied_by: Option<XId>,
    mentions: &mut Vec<Mention>,
) {
    let view = ev.view();
    let mut frames = None;
    mentions.clear();
    let loops = loops_with_computed_labels(ev, fields);
    let loop_above = |conjunct| {
        if loops.is_empty() {
            return None;
        }
        view.loop_above(conjunct)
            .filter(|body| loops.contains(body))
    };
    for (index, field) in fields.iter().enumerate() {
        for (decl, conjunct) in declarations(ev, v, *field) {
            let literal = ev.program.decl_struct(decl);

            // A label with an alias has a frame of its own, beside that of its literal.
            let mut round = conjunct.env;
            if matches!(ev.program.decl(decl), Decl::Dynamic { named: true, .. }) {
                let frames = frames.get_or_insert_with(|| view.frames_beside(*field));
                let key = (literal, view.frame(round).up);
                round = frames.get(&key).copied().unwrap_or(round);
            }

            mentions.push(Mention {
                literal: loop_above(conjunct).unwrap_or(literal),
                reference: copied_by.unwrap_or_else(|| view.first_reference(conjunct)),
                round,
                clauses: view.clauses_around(conjunct),
                decl,
                field: index,
            });
        }
    }

    mentions.sort_unstable();
    for literal in mentions.chunk_by_mut(|a, b| a.literal == b.literal) {
        if literal[0].round != literal[literal.len() - 1].round {
            assign_to_rounds(literal);
        }
    }
}

/// Returns the bodies of the loops that write computed labels from above. All that such a loop
/// writes goes round by round.
fn loops_with_computed_labels(ev: &Evaluator, fields: &[VId]) -> FxHashSet<SId> {
    let is_computed = |it: &&Conjunct| match it.item {
        Item::Decl(d) => matches!(ev.program.decl(d), Decl::Dynamic { .. }),
        _ => false,
    };
    let conjuncts = fields.iter().flat_map(|it| ev.conjuncts(*it));
    conjuncts
        .filter(is_computed)
        .filter_map(|it| ev.view().loop_above(it))
        .collect()
}

/// Returns the declarations of a field. One that several references bring counts only for the first
/// of them.
fn declarations(ev: &Evaluator, v: VId, field: VId) -> SmallVec<(DId, &Conjunct), 4> {
    let mut all = SmallVec::<_, 4>::new();
    for conjunct in ev.conjuncts(field) {
        if let Item::Decl(decl) = conjunct.item
            && !matches!(ev.program.decl(decl), Decl::Pattern { .. })
        {
            all.push((decl, conjunct));
        }
    }
    if all.len() < 2 {
        return all;
    }

    let reference = |conjunct| ev.view().first_reference(conjunct);
    all.sort_by_key(|(decl, _)| *decl);
    let mut kept = SmallVec::new();
    for copies in all.chunk_by_mut(|a, b| a.0 == b.0) {
        if let [only] = copies {
            kept.push(*only);
            continue;
        }
        if copies
            .iter()
            .any(|it| reference(it.1) != reference(copies[0].1))
        {
            // A pattern has to wait for a computed label.
            let view = ev.view();
            let is_computed = copies.iter().any(|it| view.has_turn(it.1, Turn::Computed));
            copies.sort_by_cached_key(|(_, it)| {
                (
                    is_computed && view.has_turn(it, Turn::Pattern),
                    ev.arrival(v, it),
                )
            });
        }

        let first = reference(copies[0].1);
        let mut rounds = FxHashSet::default();
        kept.extend(copies.iter().copied().filter(|(_, conjunct)| {
            reference(conjunct) == first && rounds.insert(ev.view().frame(conjunct.env).key)
        }));
    }
    kept
}

/// Gives the fields of a computed label to the rounds of its loop, in the order of the struct.
fn assign_to_rounds(literal: &mut [Mention]) {
    let mut fields = Vec::from_iter(literal.iter().map(|it| (it.decl, it.field)));
    fields.sort_unstable();

    literal.sort_by_key(|mention| mention.decl);
    for (mention, (_, field)) in literal.iter_mut().zip(fields) {
        mention.field = field;
    }
    literal.sort_unstable();
}
