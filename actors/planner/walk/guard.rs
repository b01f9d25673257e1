//! Takes the replacements and deposed objects of a plan through the [`Gate`].

use super::{LAST, Walk};
use crate::node::plan::{Entry, place_of};
use crate::planner::findings::Spared;
use crate::planner::gate::{Gate, advice};
use crate::run::{Class, RunError};
use pravo_plan::decide::destroy::{Objection, Verdict};
use pravo_plan::{Action, Path, Reason};
use pravo_state::{Address, Diagnostic, Record};
use std::collections::BTreeSet;

impl Walk<'_> {
    /// Returns the gate of a plan that removes these records.
    pub(super) fn gate(&self, going: BTreeSet<Address>) -> Gate {
        let records = self.findings.records.clone();
        Gate::new(&self.world.estate, records, self.options.destroy, going)
    }

    /// Notes which old objects are spared, and which must not be destroyed.
    pub(super) async fn guard_old_objects(&mut self, gate: &Gate) {
        let records = self.findings.records.clone();
        for place in Vec::from_iter(self.findings.entries.places()) {
            let (Some(record), Some(entry)) = (records.at(place), self.findings.entries.get(place))
            else {
                continue;
            };
            match self.guard_replacement(gate, record, entry).await {
                Ok(false) => {}
                Ok(true) => self.spared(record).object = true,
                Err(error) => self.errors.push((place, error)),
            }
            self.guard_deposed(gate, record);
            self.warn_of_twins(gate, record);
        }
        let is_deleted = |entry: &Entry| entry.action == Action::Delete || entry.gone;
        let deleted = self.findings.gone.iter();
        let deleted = deleted.filter(|(_, entry)| is_deleted(entry));
        for record in Vec::from_iter(deleted.filter_map(|(address, _)| records.get(address))) {
            self.guard_deposed(gate, record);
        }
    }

    /// Returns true if an entry replaces an object that is left where it is.
    pub(super) async fn guard_replacement(
        &self,
        gate: &Gate,
        record: &Record,
        entry: &Entry,
    ) -> Result<bool, RunError> {
        if entry.action != Action::Replace {
            return Ok(false);
        }
        match gate.replacement(record) {
            Verdict::Destroy => Ok(false),
            Verdict::Leave(_) => Ok(true),
            Verdict::Refuse(why) => Err(self.refuse_replacement(&record.addr, entry, &why).await),
        }
    }

    fn guard_deposed(&mut self, gate: &Gate, record: &Record) {
        let address = &record.addr;
        for old in &record.extras.deposed {
            match gate.deposed(record, old) {
                Verdict::Destroy => {}
                Verdict::Leave(why) => {
                    self.spared(record).deposed.push(old.key.clone());
                    let text = format!("{address}: a deposed object is forgotten, because {why}");
                    self.findings.warn(address, text);
                }
                Verdict::Refuse(why) => {
                    let mut error = Diagnostic::error(format!(
                        "{address}: a deposed object would be destroyed, but {why}"
                    ));
                    error.detail = format!("  {}", advice(address, &why));
                    self.errors.push((LAST, RunError::of(Class::Failed, error)));
                }
            }
        }
    }

    pub(super) fn spared(&mut self, record: &Record) -> &mut Spared {
        self.findings.spared.entry(record.addr.clone()).or_default()
    }

    /// Warns of what the heading of a forgotten record does not say.
    pub(super) fn warn_of_forgotten(&mut self, record: &Record, why: &Objection) {
        let address = &record.addr;
        if let Objection::AlsoHeld(_) = why {
            let text = format!("{address} is forgotten and not destroyed, because {why}");
            self.findings.warn(address, text);
        }
        if !record.extras.deposed.is_empty() {
            let text = format!("{address}: its deposed objects are forgotten with it");
            self.findings.warn(address, text);
        }
    }

    /// Warns of an imported object that another record holds, unless the plan removes that one.
    pub(super) fn warn_of_twins(&mut self, gate: &Gate, record: &Record) {
        if record.extras.imported.is_none() {
            return;
        }
        let twins = gate.twins(record).map(|twin| &twin.addr);
        for twin in Vec::from_iter(twins.filter(|at| !self.findings.gone.contains_key(*at))) {
            let (one, other) = (twin.min(&record.addr), twin.max(&record.addr));
            let text = format!(
                "{one} and {other} are the same object, so a change of one changes the other; \
                 remove one of them from the specification"
            );
            self.findings.warn(&record.addr, text);
        }
    }

    /// Says what asks for a replacement that is refused, and where that is written.
    async fn refuse_replacement(
        &self,
        address: &Address,
        entry: &Entry,
        why: &Objection,
    ) -> RunError {
        let forcing = &entry.extras.requires_replace;
        let paths: Vec<String> = forcing.iter().map(Path::to_string).collect();
        let because = match entry.reasons.iter().find(|r| r.forces_replacement()) {
            _ if !paths.is_empty() => format!("{} cannot change in place", paths.join(", ")),
            Some(Reason::Triggered(values)) => format!("{} changed", values.join(", ")),
            Some(_) => "-replace names it".to_owned(),
            None => "the last apply did not finish it".to_owned(),
        };
        let mut error = Diagnostic::error(format!(
            "{address}: would be replaced, as {because}, but {why}"
        ));
        let mut lines = Vec::new();
        for path in forcing {
            let place = place_of(self.world, address, path.clone()).await;
            lines.extend(place.map(|at| format!("    {at}")));
        }
        lines.dedup();
        lines.push(match why {
            Objection::Protected => {
                "  undo the change, or set $lifecycle: prevent_destroy: false".to_owned()
            }
            _ => format!("  {}", advice(address, why)),
        });
        error.detail = lines.join("\n");
        RunError::of(Class::Failed, error)
    }
}
