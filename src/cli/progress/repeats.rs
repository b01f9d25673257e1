//! Counts a warning that many resources share, so that it does not bury the others.

use pravo_engine::{Diagnostic, Event, Severity};
use pravo_render::Spelling;
use pravo_render::text::counted;
use std::collections::{BTreeMap, BTreeSet};

/// The warnings that were printed, without their addresses, and the other resources that had each.
#[derive(Default)]
pub(crate) struct RepeatedWarnings(BTreeMap<(String, String), BTreeSet<String>>);

impl RepeatedWarnings {
    /// Returns true if an event is a warning that was already printed for another resource.
    pub(crate) fn hold_back(&mut self, event: &Event, spelling: &Spelling) -> bool {
        let Event::Diagnosed {
            addr: Some(address),
            diagnostic,
        } = event
        else {
            return false;
        };
        let name = spelling.of(address);
        let text = diagnostic.summary.strip_prefix(&name);
        let Some(text) = text.filter(|_| diagnostic.severity == Severity::Warning) else {
            return false;
        };

        let key = (
            text.trim_start_matches(['.', ':', ' ']).to_owned(),
            diagnostic.detail.clone(),
        );
        let others = self.0.entry(key).and_modify(|others| {
            others.insert(name);
        });
        !others.or_default().is_empty()
    }

    /// Returns the counts of what was held back, if the event ends a plan or a run.
    pub(crate) fn counts_at(&mut self, event: &Event) -> Vec<Diagnostic> {
        if !matches!(event, Event::PlanMade | Event::RunEnded) {
            return Vec::new();
        }

        let all = std::mem::take(&mut self.0).into_iter();
        all.filter_map(|((text, _), others)| {
            Some(Diagnostic::warning(format!(
                "the warning {text:?} also applies to {}, such as {}; -verbose lists all",
                counted(others.len(), "more resource"),
                others.first()?
            )))
        })
        .collect()
    }
}
