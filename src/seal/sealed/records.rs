//! Refuses records that are older than those this machine has seen.

use super::Sealed;
use crate::seen::{Presence, Sighting};
use pravo_model::{Record, Transaction};
use pravo_store::{Error, History};
use std::collections::HashSet;

impl Sealed {
    /// Checks the clear text of a record that was read, and remembers it.
    pub(super) async fn authorize_record(&self, key: &str, clear: &[u8]) -> Result<(), Error> {
        // The reader of the record reports one that can't be parsed.
        let Some(found) = Sighting::of(clear) else {
            return Ok(());
        };
        let known = self.seen_before(key);
        if known == Some(&found) {
            return Ok(());
        }
        let problem = match known {
            Some(known) if found.is_older_than(known) && found.revision < known.revision => {
                Some(format!(
                    "was rolled back: it has revision {}, and this machine has seen revision {}",
                    found.revision, known.revision
                ))
            }
            Some(known) if found.is_older_than(known) => {
                Some("was rolled back: this machine has seen a newer one".to_owned())
            }
            Some(known) if found.is_covered_by(known) => match known.presence {
                Presence::Present => return Ok(()),
                Presence::Deleted => Some("was put back after this machine removed it".to_owned()),
                // It may have been lost and restored, or hidden by a listing that lagged behind.
                Presence::Missing => self.objection_of_log(clear).await?,
            },
            _ => None,
        };
        match problem {
            Some(problem) => Err(self.outdated(key, &problem)),
            None => {
                self.news().note(key.to_owned(), found);
                Ok(())
            }
        }
    }

    async fn objection_of_log(&self, clear: &[u8]) -> Result<Option<String>, Error> {
        let log = self.log.get_or_try_init(|| self.read_log()).await?;
        let record = Record::parse(clear).ok();
        Ok(record.and_then(|record| History::of(log).objection(&record)))
    }

    async fn read_log(&self) -> Result<Vec<Transaction>, Error> {
        let opened = self.open_log(usize::MAX).await?;
        let log = opened
            .iter()
            .map(|opened| Transaction::parse(&opened.clear));
        Ok(log.filter_map(Result::ok).collect())
    }

    /// Notes the records that this machine knew and a listing of all records does not show.
    pub(super) fn note_listing<'a>(&self, listed: impl Iterator<Item = &'a String>) {
        let Some(before) = &self.access.seen else {
            return;
        };
        let (listed, mut news) = (HashSet::<_>::from_iter(listed), self.news());
        for (key, known) in &before.records {
            if known.presence == Presence::Present && !listed.contains(key) {
                let missing = || known.clone().with(Presence::Missing);
                news.records.entry(key.clone()).or_insert_with(missing);
            }
        }
    }

    pub(super) fn note_deleted(&self, key: &str) {
        let mut news = self.news();
        if let Some(last) = news.records.get(key).or(self.seen_before(key)).cloned() {
            news.note(key.to_owned(), last.with(Presence::Deleted));
        }
    }

    /// Returns what the machine knew of a record when the state was opened. Later reads do not
    /// count, because a command's reads and writes overlap.
    pub(super) fn seen_before(&self, key: &str) -> Option<&Sighting> {
        self.access.seen.as_ref()?.records.get(key)
    }
}
