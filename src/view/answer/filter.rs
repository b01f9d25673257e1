//! Selects the resources that match the search and the filters of a question.

use super::Question;
use super::fold::has_type;
use super::scope::Scope;
use crate::snapshot::{Resource, natural_order};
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

    /// Returns the addresses of the matching resources, in natural order.
    pub(super) fn matches(&self) -> Vec<&'a Address> {
        let mut all = self.matching_records();
        let recorded = all.len();
        all.extend(self.matching_locks());
        if all.len() > recorded {
            all.sort_by(|a, b| natural_order(a, b));
        }
        all
    }

    /// Returns true if a resource is in the group that was opened, or if none was.
    pub(super) fn is_in_group(&self, address: &Address, kind: &str) -> bool {
        let under = &self.question.under;
        (under.is_empty() || address.is_in(under)) && has_type(kind, &self.question.kind)
    }

    /// Returns the matches of a flag such as `locked` that have no record, as during their create.
    fn matching_locks(&self) -> impl Iterator<Item = &'a Address> {
        let (question, words) = (self.question, self.words());
        let locked = self.snapshot.activity.locks.keys();

        locked.filter(move |address| {
            let has_word = |word: &String| self.name(address).to_lowercase().contains(word);
            self.flags(address).any(|it| it == question.flag)
                && self.record(address).is_none()
                && !address.is_family()
                && self.is_in_group(address, self.kind(address))
                && question.provider.is_empty()
                && words.iter().all(has_word)
        })
    }

    fn matching_records(&self) -> Vec<&'a Address> {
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
            self.is_in_group(address, record.type_name())
                && (question.provider.is_empty() || record.provider() == question.provider)
                && (question.flag.is_empty() || self.flags(address).any(|it| it == question.flag))
                && is_old(resource)
                && words.iter().all(|word| has_word(resource, word))
        });
        matching.map(|resource| resource.record.address()).collect()
    }

    /// Returns the sentence that explains an empty list of records.
    pub(super) fn why_no_match(&self) -> String {
        let all = self.snapshot.resources.all();
        if self.snapshot.read_at.is_none() {
            return "The records could not be read.".to_owned();
        }
        if all.is_empty() {
            return "The state has no resources yet. Run \"pravo apply\" to create them."
                .to_owned();
        }

        let Question { under, kind, .. } = self.question;
        let mut group = String::new();
        if !kind.is_empty() {
            group += &format!(" of the type {kind}");
        }
        if !under.is_empty() {
            group += &format!(" in {}", self.path_name(under));
        }

        let records = all.iter().map(|it| &it.record);
        let searched = records.filter(|it| self.is_in_group(it.address(), it.type_name()));
        match searched.count() {
            0 => format!("There is no resource{group}."),
            1 => format!("The only resource{group} does not match."),
            count => format!("None of the {count} resources{group} matches."),
        }
    }
}
