//! Matches the written elements of a set to those of a provider's answer, which has its own order.

use crate::cue::body::{Body, Item};
use pravo_model::Data;

/// Returns, for each written element, the elements of the answer that it may have become.
pub(super) fn candidates<'a>(written: &[Item], answer: &'a [Data]) -> Vec<Vec<&'a Data>> {
    let agreeing = |item: &Item| {
        let indices = (0..answer.len()).filter(|at| agrees(&item.body, &answer[*at]));
        indices.collect::<Vec<usize>>()
    };
    let mut candidates: Vec<Vec<usize>> = written.iter().map(agreeing).collect();
    let mut taken = vec![false; answer.len()];
    while take_certain(&mut candidates, &mut taken) {}
    // A provider may spell a value its own way. If it kept the number of elements, those that
    // agree with nothing are among the ones that are left.
    if written.len() == answer.len() {
        for indices in candidates.iter_mut().filter(|indices| indices.is_empty()) {
            indices.extend((0..answer.len()).filter(|at| !taken[*at]));
        }
    }
    let elements = |indices: Vec<usize>| indices.into_iter().map(|at| &answer[at]).collect();
    candidates.into_iter().map(elements).collect()
}

/// Removes each element of the answer that is the only candidate of a written one from the
/// candidates of the others. Returns true if it found a new one.
fn take_certain(candidates: &mut [Vec<usize>], taken: &mut [bool]) -> bool {
    let mut found = false;
    for indices in candidates.iter() {
        if let [only] = indices[..] {
            found |= !std::mem::replace(&mut taken[only], true);
        }
    }
    for indices in candidates {
        // Equal elements become one, so they may share a candidate.
        if indices.iter().any(|at| !taken[*at]) {
            indices.retain(|at| !taken[*at]);
        }
    }
    found
}

/// Returns true if a value has everything that the specification writes. Older providers don't
/// tell an empty value from null.
fn agrees(body: &Body, data: &Data) -> bool {
    match (body, data) {
        (_, Data::Dynamic(_, inner)) => agrees(body, inner),
        (_, Data::Unknown) | (Body::Null | Body::Open(_), _) => true,
        (Body::Bool(written), Data::Bool(value)) => written == value,
        (Body::Number(written), Data::Number(value)) => written == value,
        (Body::String(written), Data::String(value)) => written == value,
        (Body::String(written), Data::Null) => written.is_empty(),
        (Body::List(written), Data::Null) => written.is_empty(),
        (Body::List(written), Data::List(items)) => {
            let is_returned = |item: &Item| items.iter().any(|data| agrees(&item.body, data));
            let is_written = |data: &Data| written.iter().any(|item| agrees(&item.body, data));
            written.iter().all(is_returned) && items.iter().all(is_written)
        }
        (Body::Struct(entries), Data::Map(_) | Data::Null) => entries.iter().all(|entry| {
            let value = data.get(&entry.label).unwrap_or(&Data::Null);
            entry.body.as_ref().is_none_or(|body| agrees(body, value))
        }),
        _ => false,
    }
}
