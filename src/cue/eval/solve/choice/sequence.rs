//! Follows the defaults through the choices of a vertex, one choice after another (rule 9).
//!
//! The language says that the order of choices does not matter. In `cue` it does, once defaults
//! are nested or disagree, and programs rely on the value that it exports. Each rule here comes
//! from runs of `cue`, and its comment has a program that shows it.

use rustc_hash::{FxHashMap, FxHashSet};

use super::trials::Search;

use crate::eval::Evaluator;
use crate::eval::model::key::Key;
use crate::eval::model::kind::Kind;
use crate::eval::model::vertex::VId;
use crate::eval::model::work::Choice;

/// Says whether some choices make a value a default. If two votes differ, the later variant wins.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Vote {
    Neutral,
    For,
    Against,
}

impl Vote {
    fn only_if(self, counts: bool) -> Self {
        if counts { self } else { Self::Neutral }
    }
}

/// A trial, and the vote of the choices that lead to it.
#[derive(Clone, Copy)]
struct Candidate {
    trial: VId,
    vote: Vote,
    is_last_pick_marked: bool,
}

/// An alternative that fits a candidate.
struct Branch {
    from: Candidate,
    /// Neutral if no alternative of the choice is marked.
    mark: Vote,
    /// The candidates that are left after the choices inside the alternative. There is at least
    /// one.
    ends: Vec<Candidate>,
}

/// A walk over trials that have all been made before.
struct Walk<'a> {
    ev: &'a mut Evaluator,
    search: &'a Search,
    /// True once a closed struct that fails has stood for another. `cue` may then allow fields that
    /// a definition does not have, so the walk can't tell its default.
    is_in_doubt: bool,
}

impl Evaluator {
    /// Returns the default, if the choices leave exactly one.
    pub(super) fn default_in_sequence(&mut self, v: VId, search: &mut Search) -> Option<VId> {
        let dead_ends = search.dead_ends.iter().copied();
        let failed = FxHashSet::from_iter(dead_ends.filter(|it| self.has_deep_conflict(*it)));
        search
            .first_equal
            .retain(|_, first| !failed.contains(first));

        let start = Candidate {
            trial: v,
            vote: Vote::Neutral,
            is_last_pick_marked: false,
        };
        let mut walk = Walk {
            ev: self,
            search,
            is_in_doubt: false,
        };

        let mut ends = walk.ends(start, Key::NONE);
        if ends.len() > 1 {
            ends.retain(|end| end.vote == Vote::For);
        }
        match ends[..] {
            [only] if !walk.is_in_doubt => Some(only.trial),
            _ => None,
        }
    }
}

impl Walk<'_> {
    /// Makes all the choices that stand in the alternative `around`, or in none.
    fn ends(&mut self, start: Candidate, around: Key) -> Vec<Candidate> {
        let mut candidates = vec![start];
        while !self.ev.is_over()
            && candidates
                .iter()
                .any(|it| self.next_choice(it.trial, around).is_some())
        {
            let branches = candidates.iter().flat_map(|it| self.branches(*it, around));
            let all = count_votes(&Vec::from_iter(branches));
            candidates = self.without_duplicates(all);
        }
        candidates
    }

    fn next_choice(&self, trial: VId, around: Key) -> Option<Choice> {
        let choice = self.ev.first_open_choice(trial)?;
        let is_inside =
            around == Key::NONE || self.ev.enclosing_alternative(trial, &choice) == around;
        is_inside.then_some(choice)
    }

    fn branches(&mut self, from: Candidate, around: Key) -> Vec<Branch> {
        // A clause may bring a choice to only some of the candidates.
        let Some(choice) = self.next_choice(from.trial, around) else {
            return vec![Branch {
                from,
                mark: Vote::Neutral,
                ends: vec![from],
            }];
        };

        let trials = self.ev.vertices.work(from.trial).trials.clone();
        self.ev.count_looks(from.trial, trials.len());

        let mut branches = Vec::new();
        for (index, trial) in trials.iter().enumerate() {
            let Some(&trial) = self.search.first_equal.get(trial) else {
                continue;
            };

            let (_, is_marked) = self.ev.alternative(&choice, index);
            let start = Candidate {
                trial,
                vote: from.vote,
                is_last_pick_marked: is_marked,
            };
            let ends = crate::syntax::deeper(|| self.ends(start, choice.key.with(index as u32)));
            if !ends.is_empty() {
                let mark = if is_marked {
                    Vote::For
                } else {
                    Vote::Against.only_if(self.ev.has_marks(&choice))
                };
                branches.push(Branch { from, mark, ends });
            }
        }
        branches
    }

    /// Keeps the first of equal candidates, which is a default if any of them is.
    fn without_duplicates(&mut self, all: Vec<Candidate>) -> Vec<Candidate> {
        let mut distinct = Vec::new();
        let mut positions = FxHashMap::default();
        for candidate in all {
            let key = self.ev.likeness(candidate.trial);
            let position = *positions.entry(key).or_insert(distinct.len());
            if position == distinct.len() {
                distinct.push(candidate);
                continue;
            }

            let first = &mut distinct[position];
            if candidate.vote == Vote::For {
                first.vote = Vote::For;
            }
            self.is_in_doubt |=
                first.trial != candidate.trial && self.may_fail_by_closedness(first.trial);
        }
        distinct
    }

    fn may_fail_by_closedness(&self, trial: VId) -> bool {
        let vertex = &self.ev.vertices[trial];
        let mut marks = vertex
            .literals()
            .iter()
            .map(|it| self.ev.frames[it.info.marks]);
        vertex.kind == Kind::STRUCT
            && self.search.dead_ends.contains(&trial)
            && marks.any(|it| it.has_seal)
    }
}

/// Returns the candidates after one more choice.
fn count_votes(branches: &[Branch]) -> Vec<Candidate> {
    // Earlier choices lose their vote with the last value that they have preferred.
    // `(*1 | int) & (*3 | int) & (*2 | 1)` is `2`, but with `(*3 | 1)` at its end it has no
    // default.
    let earlier_count = branches
        .iter()
        .any(|it| it.from.vote == Vote::For || it.from.is_last_pick_marked);
    let marks_count = branches.iter().any(|it| it.mark == Vote::For);

    let mut all = Vec::new();
    let mut has_inner_vote = false;
    for branch in branches {
        if let [only] = branch.ends[..] {
            // A choice with one value is just that value: `1 | (3 | *3)` has no default.
            all.push(Candidate {
                trial: only.trial,
                vote: branch
                    .mark
                    .only_if(marks_count)
                    .max(only.vote.only_if(earlier_count)),
                is_last_pick_marked: branch.mark == Vote::For,
            });
        } else {
            // Here a mark counts although it has failed: `int & (*null | (*1 | 2))` has no default.
            let outer = branch.mark.max(branch.from.vote.only_if(earlier_count));
            for end in &branch.ends {
                let vote = outer.max(end.vote);
                has_inner_vote |= vote != Vote::Neutral;
                all.push(Candidate { vote, ..*end });
            }
        }
    }

    // An inner choice votes against the alternatives beside it: `*(4 | (3 | *2)) | int` is `2`.
    if has_inner_vote {
        for candidate in all.iter_mut().filter(|it| it.vote == Vote::Neutral) {
            candidate.vote = Vote::Against;
        }
    }
    all
}
