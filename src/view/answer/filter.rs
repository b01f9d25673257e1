//! Selects the records that match the search and the filters of a question.

use super::fold::has_type;
use super::scope::Scope;
use crate::snapshot::Resource;
use pravo_engine::Address;
use std::time::Duration;

impl<'a> Scope<'a> {
    /// Returns the words of the search, in lower case.
    pub(super) fn words(&self) -> Vec<String> {
        self.question
            .q
            .split_whitespace()
            .map(str::to_lowercase)
            .collect()
    }

    /// Returns the addresses of the matching records, in natural order.
    pub(super) fn matches(&self) -> Vec<&'a Address> {
        let (question, words, now) = (self.question, self.words(), self.snapshot.now());
        let is_old = |resource: &Resource| {
            let age = now
                .zip(resource.record.refreshed_at())
                .map(|(now, then)| now.since(then));
            age.is_none_or(|age| age >= Duration::from_secs(question.age))
        };
        let has_word = |resource: &Resource, word: &str| {
            let syntax = self.snapshot.spelling.syntax;
            self.state()
                .is_some_and(|state| resource.search_text(state, syntax).contains(word))
        };
        let all = self.snapshot.resources.all().iter();
        let matching = all.filter(|resource| {
            let record = &resource.record;
            let address = record.address();
            (question.under.is_empty() || address.is_in(&question.under))
                && has_type(record.type_name(), &question.kind)
                && (question.provider.is_empty() || record.provider() == question.provider)
                && (question.flag.is_empty() || self.flags(address).any(|it| it == question.flag))
                && is_old(resource)
                && words.iter().all(|word| has_word(resource, word))
        });
        matching.map(|resource| resource.record.address()).collect()
    }

    /// Returns the sentence that explains an empty list of records.
    pub(super) fn why_no_match(&self) -> String {
        match self.snapshot.resources.all().len() {
            _ if self.snapshot.read_at.is_none() => "The records could not be read.".to_owned(),
            0 => "The state has no resources yet. Run \"pravo apply\" to create them.".to_owned(),
            1 => "The only resource does not match.".to_owned(),
            all => format!("None of the {all} resources matches."),
        }
    }
}
