//! Works out the defaults from the survivors (rule 9). A choice whose marked alternatives have all
//! failed counts as unmarked.

use std::cmp::Reverse;

use rustc_hash::FxHashMap;
use smallvec::SmallVec;

use super::trials::Survivor;
use crate::eval::model::key::Key;
use crate::eval::model::work::Choice;

/// The pick of one alternative.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct Decision {
    /// The alternative in which the choice stands, or none.
    pub(super) around: Key,
    pub(super) choice: Key,
    pub(super) index: u32,
    pub(super) is_marked: bool,
    /// True if any alternative of the choice is marked.
    pub(super) has_marks: bool,
}

impl Decision {
    fn is_same_pick(&self, other: &Self) -> bool {
        (self.choice, self.index, self.around) == (other.choice, other.index, other.around)
    }
}

/// The decisions that lead to a survivor, the last first.
pub(super) type Way = SmallVec<Decision, 2>;

/// Returns true if `way` takes all the marked picks of `other`.
fn covers(way: &[Decision], other: &[Decision]) -> bool {
    // Two ways mostly make their decisions in the same order.
    let mut marked = other.iter().enumerate().filter(|(_, it)| it.is_marked);
    marked.all(|(index, decision)| {
        way.get(index)
            .into_iter()
            .chain(way)
            .any(|it| it.is_same_pick(decision))
    })
}

/// Adds more ways to the same survivor. A way adds nothing if another covers it.
pub(super) fn add_ways(ways: &mut SmallVec<Way, 1>, more: SmallVec<Way, 1>) {
    for way in more {
        if !ways.iter().any(|known| covers(known, &way)) {
            ways.retain(|known| !covers(&way, known));
            ways.push(way);
        }
    }
}

/// Returns for each survivor whether it is a default. `choices` are those of the owner.
pub(super) fn find(survivors: &[Survivor], choices: &[Choice]) -> Vec<bool> {
    let mut votes = Votes::new(survivors, &[]);
    let found = select(survivors, |way| votes.within(way, Key::NONE) == Some(true));

    let is_inherited = |decision: &Decision| decision.is_marked && decision.around != Key::NONE;
    if found.contains(&true) || !all_ways(survivors).flatten().any(is_inherited) {
        return found;
    }

    let positions = FxHashMap::from_iter(choices.iter().map(|it| it.key).zip(0..));
    select(survivors, |way| {
        votes.in_turn(&as_they_came(way, &positions))
    })
}

/// Sorts a way by the positions of its outermost choices, which trials may make in another order.
fn as_they_came(way: &Way, positions: &FxHashMap<Key, usize>) -> Way {
    let mut groups = Vec::from_iter(way.split_inclusive(|it| it.around == Key::NONE));
    groups.sort_by_key(|group| {
        let position = group.last().and_then(|it| positions.get(&it.choice));
        Reverse(position.copied().unwrap_or(usize::MAX))
    });
    groups.concat().into()
}

fn select(survivors: &[Survivor], mut takes_defaults: impl FnMut(&Way) -> bool) -> Vec<bool> {
    let is_default = |survivor: &Survivor| {
        let mut marked = survivor
            .ways
            .iter()
            .filter(|way| way.iter().any(|decision| decision.is_marked));
        survivors.len() > 1 && marked.any(&mut takes_defaults)
    };
    survivors.iter().map(is_default).collect()
}

fn all_ways(survivors: &[Survivor]) -> impl Iterator<Item = &Way> {
    survivors.iter().flat_map(|survivor| &survivor.ways)
}

struct Votes<'a> {
    survivors: &'a [Survivor],
    /// Only the ways that cover these decisions count.
    given: &'a [Decision],
    has_default: FxHashMap<(Key, Key), bool>,
}

impl<'a> Votes<'a> {
    fn new(survivors: &'a [Survivor], given: &'a [Decision]) -> Self {
        Self {
            survivors,
            given,
            has_default: FxHashMap::default(),
        }
    }

    /// Returns true if a way takes all defaults but the inherited ones that its earlier defaults
    /// rule out. With `_a: *2 | int`, that makes `1` the default of `(*1 | int) & (*_a | int)`.
    fn in_turn(&mut self, way: &Way) -> bool {
        let mut takes_any = false;
        for (index, decision) in way.iter().enumerate().rev() {
            if decision.around != Key::NONE || !self.has_default(decision) {
                continue;
            }

            let mut rest = Votes::new(self.survivors, &way[index + 1..]);
            if rest.takes_default(way, decision) {
                takes_any = true;
            } else if decision.has_marks || rest.has_default(decision) {
                return false;
            }
        }
        takes_any
    }

    /// Returns true if a way takes a default of each choice that stands directly in an alternative.
    /// Returns `None` if none of those choices has a default.
    fn within(&mut self, way: &Way, around: Key) -> Option<bool> {
        let mut verdict = None;
        for decision in way.iter().filter(|decision| decision.around == around) {
            if self.has_default(decision) {
                verdict = Some(verdict != Some(false) && self.takes_default(way, decision));
            }
        }
        verdict
    }

    fn takes_default(&mut self, way: &Way, decision: &Decision) -> bool {
        if decision.has_marks && !decision.is_marked {
            return false;
        }
        let inner =
            crate::syntax::deeper(|| self.within(way, decision.choice.with(decision.index)));
        inner.unwrap_or(decision.is_marked)
    }

    /// Returns true if any survivor takes a default of this decision's choice.
    fn has_default(&mut self, decision: &Decision) -> bool {
        let key = (decision.around, decision.choice);
        if let Some(known) = self.has_default.get(&key) {
            return *known;
        }

        self.has_default.insert(key, false);
        let given = self.given;
        let found = all_ways(self.survivors)
            .filter(|way| covers(way, given))
            .any(|way| {
                let same = way.iter().find(|other| (other.around, other.choice) == key);
                same.is_some_and(|same| self.takes_default(way, same))
            });
        self.has_default.insert(key, found);
        found
    }
}
