//! Works out the defaults from the survivors (rule 9). A choice whose marked alternatives have all
//! failed counts as unmarked.

use rustc_hash::FxHashMap;
use smallvec::SmallVec;

use super::trials::Survivor;
use crate::eval::model::key::Key;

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

/// The decisions that lead to a survivor, the last first.
pub(super) type Way = SmallVec<[Decision; 2]>;

/// Adds more ways to the same survivor. A way adds nothing if another takes all its marked picks.
pub(super) fn add_ways(ways: &mut SmallVec<[Way; 1]>, more: SmallVec<[Way; 1]>) {
    let covers = |a: &Way, b: &Way| {
        b.iter()
            .all(|decision| !decision.is_marked || a.contains(decision))
    };
    for way in more {
        if !ways.iter().any(|known| covers(known, &way)) {
            ways.retain(|known| !covers(&way, known));
            ways.push(way);
        }
    }
}

/// Returns for each survivor whether it is a default.
pub(super) fn find(survivors: &[Survivor]) -> Vec<bool> {
    let mut votes = Votes {
        survivors,
        has_default: FxHashMap::default(),
    };
    let is_default = |survivor: &Survivor| {
        let mut marked = survivor
            .ways
            .iter()
            .filter(|way| way.iter().any(|decision| decision.is_marked));
        survivors.len() > 1 && marked.any(|way| votes.within(way, Key::NONE) == Some(true))
    };
    survivors.iter().map(is_default).collect()
}

struct Votes<'a> {
    survivors: &'a [Survivor],
    has_default: FxHashMap<(Key, Key), bool>,
}

impl Votes<'_> {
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
        let found = self
            .survivors
            .iter()
            .flat_map(|survivor| &survivor.ways)
            .any(|way| {
                let same = way.iter().find(|other| (other.around, other.choice) == key);
                same.is_some_and(|same| self.takes_default(way, same))
            });
        self.has_default.insert(key, found);
        found
    }
}
