//! The list of resources: the results of a search, or one level of the tree of addresses.

use super::fold::{by_next_step, last_step};
use super::page;
use super::scope::Scope;
use crate::snapshot::public_values;
use pravo_engine::Address;
use serde_json::{Value, json};

/// The maximum number of characters of a matching value that a row shows.
const EXCERPT: usize = 80;

pub(super) fn answer(scope: &Scope<'_>) -> Result<Value, String> {
    let (mut matches, words) = (scope.matches(), scope.words());
    let (count, under, limit) = (matches.len(), &scope.question.under, scope.question.limit());
    let group_name = scope.path_name(under);

    let mut answer = if words.is_empty() {
        page(
            by_next_step(&matches, under.len()),
            limit,
            |(path, members)| {
                let mut row = match members[..] {
                    [only] => scope.row(only),
                    _ => json!({"under": path, "marks": scope.marks(members.iter().copied())}),
                };
                let whole = match members[..] {
                    [only] => scope.name(only),
                    _ => scope.path_name(path),
                };
                row["label"] = last_step(&whole, &group_name).into();
                row
            },
        )
    } else {
        // Matches in the address come first.
        matches.sort_by_cached_key(|address| missing_word(scope, address, &words).is_some());
        page(matches, limit, |address| {
            let mut row = scope.row(address);
            row["match"] = excerpt(scope, address, &words).into();
            row
        })
    };
    answer["matches"] = count.into();
    answer["groupName"] = group_name.into();
    if count == 0 {
        answer["empty"] = scope.why_no_match().into();
    }
    Ok(answer)
}

/// Returns the first word that is not in an address.
fn missing_word<'a>(scope: &Scope<'_>, address: &Address, words: &'a [String]) -> Option<&'a str> {
    let address = scope.name(address).to_lowercase();
    words
        .iter()
        .map(String::as_str)
        .find(|word| !address.contains(word))
}

/// Returns the attribute by which a resource was found, if it was not found by its address.
fn excerpt(scope: &Scope<'_>, address: &Address, words: &[String]) -> Option<String> {
    let word = missing_word(scope, address, words)?;
    let values = public_values(scope.state()?, scope.record(address)?);
    values.iter().find_map(|(name, value)| {
        let line = value
            .lines()
            .find(|line| line.to_lowercase().contains(word))?;
        let separator = if scope.snapshot.spelling.syntax.has_blocks() {
            " = "
        } else {
            ": "
        };
        Some(format!(
            "{name}{separator}{}",
            String::from_iter(line.trim().chars().take(EXCERPT))
        ))
    })
}
