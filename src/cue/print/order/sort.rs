//! Sorts numbered things of which some must come before others.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use smallvec::SmallVec;

type Numbers = SmallVec<usize, 16>;

/// Returns the numbers below `count`. Of those that may come next, the smallest name does. Things
/// whose pairs contradict each other stay together, and go by name.
pub(super) fn by_pairs<'n>(
    count: usize,
    pairs: &mut Vec<(usize, usize)>,
    name: impl Fn(usize) -> &'n str,
) -> Numbers {
    let sorted = without_cycles(count, pairs, &name);
    if sorted.len() == count {
        return sorted;
    }

    let mut circles = circles(count, pairs);
    let mut cycle_of = vec![0; count];
    for (number, circle) in circles.iter_mut().enumerate() {
        circle.sort_by_key(|member| name(*member));
        circle.iter().for_each(|member| cycle_of[*member] = number);
    }
    for pair in pairs.iter_mut() {
        *pair = (cycle_of[pair.0], cycle_of[pair.1]);
    }
    let sorted = without_cycles(circles.len(), pairs, &|number| name(circles[number][0]));
    sorted
        .into_iter()
        .flat_map(|number| circles[number].iter().copied())
        .collect()
}

/// Sorts as far as no cycle is in the way.
fn without_cycles<'n>(
    count: usize,
    pairs: &mut Vec<(usize, usize)>,
    name: &impl Fn(usize) -> &'n str,
) -> Numbers {
    pairs.retain(|(first, second)| first != second);
    pairs.sort_unstable();
    let mut waiting: Numbers = std::iter::repeat_n(0, count).collect();
    pairs.iter().for_each(|(_, second)| waiting[*second] += 1);

    let entry = |number| Reverse((name(number), number));
    let mut ready: BinaryHeap<_> = (0..count)
        .filter(|number| waiting[*number] == 0)
        .map(entry)
        .collect();
    let mut sorted = Numbers::new();
    while let Some(Reverse((_, number))) = ready.pop() {
        sorted.push(number);
        for next in followers(pairs, number) {
            waiting[next] -= 1;
            if waiting[next] == 0 {
                ready.push(entry(next));
            }
        }
    }
    sorted
}

fn followers(sorted_pairs: &[(usize, usize)], number: usize) -> impl Iterator<Item = usize> {
    let from = sorted_pairs.partition_point(|pair| pair.0 < number);
    sorted_pairs[from..]
        .iter()
        .take_while(move |pair| pair.0 == number)
        .map(|pair| pair.1)
}

/// Returns the strongly connected components, by one search forwards and one backwards.
fn circles(count: usize, pairs: &[(usize, usize)]) -> Vec<Vec<usize>> {
    let mut is_seen = vec![false; count];
    let mut finished = Vec::new();
    (0..count).for_each(|number| search(pairs, number, &mut is_seen, &mut finished));

    let mut backwards: Vec<_> = pairs
        .iter()
        .map(|(first, second)| (*second, *first))
        .collect();
    backwards.sort_unstable();
    is_seen.fill(false);
    let circle = |number| {
        let mut members = Vec::new();
        search(&backwards, number, &mut is_seen, &mut members);
        (!members.is_empty()).then_some(members)
    };
    finished.into_iter().rev().filter_map(circle).collect()
}

/// Adds to `out` all that can be reached and is not seen yet, each after its followers.
fn search(pairs: &[(usize, usize)], number: usize, is_seen: &mut [bool], out: &mut Vec<usize>) {
    if !std::mem::replace(&mut is_seen[number], true) {
        for next in followers(pairs, number) {
            crate::syntax::deeper(|| search(pairs, next, is_seen, out));
        }
        out.push(number);
    }
}
