//! Finds, verifies and reads the stored plans of a state.

use crate::context::Context;
use crate::error::Error;
use pravo_model::PathSet;
use pravo_model::policy::{Approval, Role};
use pravo_plan::Plan;
use pravo_plan::saved::SavedPlanData;
use pravo_seal::Sealed;
use pravo_store::plans::{PlanProgress, Summary};
use pravo_store::{Locker, State};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The fewest digits that name a plan.
const SHORTEST: usize = 6;

/// The stored plans of a state.
pub(crate) struct PlanStore {
    pub(crate) locker: Locker,
    pub(crate) seal: Option<Arc<Sealed>>,
}

/// Returns the digits of a word that can be the id of a plan, or its beginning.
pub(crate) fn digits_of(word: &str) -> Option<String> {
    let word = word.trim().to_lowercase();
    let digits = word.strip_prefix("plan-").unwrap_or(&word);
    (digits.len() >= SHORTEST && digits.chars().all(|digit| digit.is_ascii_hexdigit()))
        .then(|| digits.to_owned())
}

impl PlanStore {
    /// Opens the state of the root to read it.
    pub(crate) fn open(context: &Context) -> Result<Self, Error> {
        let (state, seal) = context.storage.open_with_seal(&context.settings()?.state)?;
        Ok(Self {
            locker: context.locker(state),
            seal,
        })
    }

    pub(crate) fn for_writing(&self, context: &Context) -> Result<Self, Error> {
        Ok(Self {
            locker: context.storage.writer(self.state().clone())?,
            seal: self.seal.clone(),
        })
    }

    pub(crate) fn state(&self) -> &State {
        self.locker.state()
    }

    /// Returns the plan whose id begins with a word.
    pub(crate) fn find(&self, context: &Context, word: &str) -> Result<Summary, Error> {
        let digits = digits_of(word).ok_or_else(|| {
            format!(
                "{word} is not an id of a stored plan; want at least {SHORTEST} digits of one \
                 that {} shows",
                context.command("plan list")
            )
        })?;
        let (start, location) = (format!("plan-{digits}"), self.state().location());
        let mut ids = Vec::from_iter(context.wait(self.state().plan_ids())?);
        ids.retain(|id| id.starts_with(&start));
        match &ids[..] {
            [id] => context.wait(self.state().plan_summary(id)),
            [] => Err(Error::failed(format!(
                "{location} has no stored plan {word}; it may have been removed, or be in the \
                 state of other tags. Run {}",
                context.command("plan list")
            ))),
            many => Err(Error::failed(format!(
                "{word} fits {}; give more digits",
                many.join(" and ")
            ))),
        }
    }

    /// Returns the author of a plan. In a sealed state that is the key that signed it, beside any
    /// other label.
    pub(crate) fn author(&self, summary: &Summary) -> Result<String, String> {
        let Some(seal) = &self.seal else {
            return Ok(summary.author.clone());
        };
        let name = seal.author_of(summary)?.name;
        Ok(match &summary.actor {
            Some(label) if *label != name => format!("{name} (as {label:?})"),
            _ => name,
        })
    }

    /// Returns the approvals that count, one for each key, with its role now. Warns of the others.
    pub(crate) fn approvals(
        &self,
        context: &Context,
        summary: &Summary,
        progress: &PlanProgress,
    ) -> Vec<(Approval, Role)> {
        let mut by_name = BTreeMap::new();
        for approval in &progress.approvals {
            match self
                .seal
                .as_ref()
                .ok_or("the state is not sealed")
                .and_then(|seal| seal.approver(summary, approval))
            {
                Ok(member) => by_name.extend([(
                    member.name.clone(),
                    (
                        Approval {
                            name: member.name,
                            ..approval.clone()
                        },
                        member.role,
                    ),
                )]),
                Err(why) => context.warn(&format!(
                    "the approval of {} does not count: {why}",
                    approval.name
                )),
            }
        }
        by_name.into_values().collect()
    }

    /// Returns an author of a plan whose name no key has.
    pub(crate) fn unknown_author<'a>(&self, summary: &'a Summary) -> Option<&'a String> {
        let seal = self.seal.as_ref()?;
        summary.unknown_author(|name| seal.has_member_named(name))
    }

    /// Marks in a plan what has become sensitive in the state since it was stored. Only its author
    /// could drop it, so it would otherwise go on showing that secret.
    pub(super) fn hide_new_secrets(&self, context: &Context, plan: &mut Plan) -> Result<(), Error> {
        let all = plan.changes.iter().chain(&plan.drift);
        let addresses = BTreeSet::from_iter(all.map(|it| it.address.clone()));
        let records = context.wait(self.state().some_records(&Vec::from_iter(addresses)))?;

        for change in plan.changes.iter_mut().chain(&mut plan.drift) {
            let Some(record) = records.get(&change.address) else {
                continue;
            };

            // The plan itself may be about to take a mark off.
            let extras = &change.extras;
            let known = extras.sensitive.iter().chain(&extras.sensitive_before);
            let known = PathSet::from_iter(known.cloned());
            let marked = pravo_actors::recorded_paths(record);
            for path in marked.into_iter().filter(|it| !known.covers(it)) {
                change.extras.sensitive.push(path.clone());
                change.extras.sensitive_before.push(path);
            }
        }

        if !plan.outputs.changed.is_empty() {
            let outputs = context.wait(self.state().outputs())?.unwrap_or_default();
            for (name, change) in &mut plan.outputs.changed {
                change.sensitive |= outputs.0.get(name).is_some_and(|it| it.sensitive);
            }
        }
        Ok(())
    }

    /// Reads a plan and marks in it what is applied.
    pub(crate) fn read(
        &self,
        context: &Context,
        summary: &Summary,
        progress: &PlanProgress,
    ) -> Result<SavedPlanData, Error> {
        let bytes = context.wait(self.state().plan_bytes(summary))?;
        let mut saved =
            SavedPlanData::parse(&bytes).map_err(|problem| format!("{} {problem}", summary.id))?;

        // The signature covers these only through the plan.
        let header = &saved.plan.header;
        let labels = [
            ("actor", &header.actor, &summary.actor),
            ("branch", &header.branch, &summary.branch),
        ];
        let altered = labels.iter().find(|(_, signed, listed)| signed != listed);
        if let Some((label, ..)) = altered.filter(|_| self.seal.is_some()) {
            return Err(Error::failed(format!(
                "{} was altered: its summary names another {label}; store the plan again",
                summary.id
            )));
        }

        let mut by_txn = BTreeMap::<_, BTreeMap<_, _>>::new();
        for (addr, done) in &progress.applied {
            by_txn
                .entry(&done.txn)
                .or_default()
                .insert(addr.clone(), done.left.clone());
        }
        for (txn, done) in by_txn {
            saved.mark(txn, &done);
        }
        Ok(saved)
    }
}
