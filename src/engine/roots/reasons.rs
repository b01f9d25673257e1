//! Follows a change from the resources of one root, through its outputs, into the readers.

use super::Root;
use super::report::Report;
use crate::error::Error;
use crate::other_roots::{NextOutput, NextOutputs, PendingOutputs};
use crate::plan::Planned;
use crate::why::{Explanation, explain};
use pravo_model::{Address, Data, PublishedOutputs};
use pravo_plan::{ChangedOutput, Plan, Reason};
use pravo_spec::ExternalValues;
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// The changed outputs of other roots that reach each change and each output of a plan.
#[derive(Default)]
pub(super) struct Origins(HashMap<String, BTreeSet<ChangedOutput>>);

impl Origins {
    pub(super) fn of(planned: &Planned) -> Result<Self, Error> {
        let plan = planned.as_document().plan();
        let declared = plan
            .changes
            .iter()
            .filter(|it| !it.removed)
            .map(|it| it.address.clone());
        let outputs = plan
            .outputs
            .facts
            .dependencies
            .keys()
            .filter_map(|it| Address::parse(it).ok());
        let readers = Vec::from_iter(declared.chain(outputs));
        if readers.is_empty() || !planned.context.has_planned_outputs() {
            return Ok(Self::default());
        }

        let found = planned.run.call(|session| {
            session.inspect(|root, _| {
                Vec::from_iter(
                    readers
                        .into_iter()
                        .map(|it| (it.to_string(), root.remote_reads_of(&it))),
                )
            })
        })?;
        let origins = found.into_iter().map(|(reader, reads)| {
            let outputs = reads
                .iter()
                .flat_map(|it| planned.context.planned_outputs_in(it));
            (reader, outputs.map(|it| it.origin.clone()).collect())
        });
        Ok(Self(origins.collect()))
    }

    /// Gives each change a reason for each changed output that it reads.
    pub(super) fn add_reasons(&self, plan: &mut Plan) {
        for change in &mut plan.changes {
            let origins = self.reaching(change.address.as_str());
            let reasons = origins.map(|it| Reason::OutputChanges(it.clone().into()));
            change.reasons.splice(0..0, reasons);
        }
    }

    /// Returns the outputs that the plan of the root in `dir` hands on.
    pub(super) fn next_outputs(&self, dir: &str, plan: &Plan) -> NextOutputs {
        let facts = &plan.outputs.facts;
        let changed = plan.outputs.changed.iter().map(|(address, it)| {
            (
                address,
                it.after
                    .clone()
                    .map_or(PendingOutputs::Removed, PendingOutputs::Planned),
                it.sensitive,
            )
        });
        let hidden = plan
            .outputs
            .marked
            .iter()
            .map(|address| (address, PendingOutputs::Hidden, true));
        let typed = plan
            .outputs
            .typed
            .iter()
            .map(|address| (address, PendingOutputs::Typed, false));
        let held = facts.held.iter().map(|(address, is_sensitive)| {
            (
                address,
                PendingOutputs::Planned(Data::Unknown),
                *is_sensitive,
            )
        });

        let pending = plan
            .changes
            .iter()
            .filter(|it| it.is_change() || it.deferred());
        let pending: HashMap<_, _> = pending.map(|it| (&it.address, it)).collect();

        let mut outputs = BTreeMap::new();
        for (address, value, is_sensitive) in changed.chain(hidden).chain(typed).chain(held) {
            let read = facts.dependencies.get(address).into_iter().flatten();
            let own =
                read.filter_map(|it| Some(format!("{dir}:{}", plan.address_of(pending.get(it)?))));
            let inherited = self.reaching(address).flat_map(|it| it.causes.clone());

            let origin = ChangedOutput {
                root: dir.to_owned(),
                name: PublishedOutputs::name_of(address),
                causes: BTreeSet::from_iter(own.chain(inherited))
                    .into_iter()
                    .collect(),
            };
            outputs.insert(
                address.clone(),
                NextOutput {
                    value,
                    is_sensitive,
                    kind: facts.types.get(address).cloned(),
                    origin,
                },
            );
        }
        NextOutputs {
            are_first: !facts.has_recorded_value,
            changed: outputs,
        }
    }

    fn reaching(&self, reader: &str) -> impl Iterator<Item = &ChangedOutput> + use<'_> {
        self.0.get(reader).into_iter().flatten()
    }
}

impl Report {
    /// Explains the resources of each root that has a preview, as `pravo why -all` does. Unchanged
    /// ones need [`PlanOptions::include_skipped`](crate::PlanOptions::include_skipped).
    pub fn explain(&self) -> Vec<(&Root, Vec<Explanation>)> {
        let plans = || {
            self.roots
                .iter()
                .filter_map(|it| Some((&it.root, it.plan.as_ref()?.plan())))
        };

        let mut reached = HashMap::<&str, BTreeSet<String>>::new();
        for (root, plan) in plans() {
            for change in &plan.changes {
                for cause in change.reasons.iter().flat_map(causes) {
                    reached.entry(cause).or_default().insert(format!(
                        "{}:{}",
                        root.dir,
                        plan.address_of(change)
                    ));
                }
            }
        }

        let explained = plans().map(|(root, plan)| {
            let mut all = explain(plan);
            for one in &mut all {
                let readers = reached.get(format!("{}:{}", root.dir, one.spelling).as_str());
                one.reaches_in_other_roots
                    .extend(readers.into_iter().flatten().cloned());
            }
            (root, all)
        });
        explained.collect()
    }
}

fn causes(reason: &Reason) -> &[String] {
    match reason {
        Reason::OutputChanges(output) => &output.causes,
        _ => &[],
    }
}
