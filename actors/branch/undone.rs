//! Keeps a plan without `-skip-unmerged` from undoing the work of unmerged branches unasked.
//!
//! Only a branch with a name counts. Any other commit that the checkout lacks gets a warning from
//! `planner/plan_run/commits.rs`.

use super::outputs::overlapping;
use super::{Branch, Foreign, Item};
use crate::codes;
use crate::run::{RunError, job_order_error};
use pravo_model::{Address, Diagnostic};
use pravo_plan::outputs::parts::OutputPart;
use pravo_plan::{Plan, some_of};
use std::collections::BTreeMap;

impl Branch {
    /// Notes in a plan the work of branches that has shown only while planning.
    pub(crate) fn note_undone_nodes(&self, plan: &mut Plan, found: &BTreeMap<Address, Foreign>) {
        for (address, foreign) in found {
            self.note_undone(plan, &Item::Node(address.clone()), foreign);
        }
    }

    /// Notes in a finished plan all other work of branches that it undoes, and warns of it.
    pub fn note_undone_work(&self, plan: &mut Plan) {
        let changes = plan.changes.iter();
        let changes = changes.filter(|it| it.needs_consent() || it.moved_from().is_some());
        let nodes = changes.filter_map(|it| {
            Some((
                Item::Node(it.address.clone()),
                self.foreign.get(&it.address)?,
            ))
        });
        let outputs = plan.outputs.changed.keys().filter_map(|name| {
            let whole = OutputPart::new(name, &[]);
            let foreign = overlapping(&self.foreign_values, &whole)?;
            Some((Item::Output(whole), foreign))
        });
        let policies = plan.policies.iter().filter_map(|it| {
            let item = Item::Policy(it.addr.clone());
            self.foreign_values.get(&item).map(|it| (item, it))
        });

        for (item, foreign) in Vec::from_iter(nodes.chain(outputs).chain(policies)) {
            self.note_undone(plan, &item, foreign);
        }
        let warnings = sentences(plan).map(|it| format!("{it}; -skip-unmerged leaves that alone"));
        let warnings = Vec::from_iter(warnings);
        plan.warnings.extend(warnings);
    }

    fn note_undone(&self, plan: &mut Plan, item: &Item, foreign: &Foreign) {
        if foreign.is_written() && foreign.author.branch().is_some() {
            let of_branch = plan.seen.undone_branches.entry(foreign.author.to_string());
            of_branch.or_default().insert(self.spell(item));
        }
    }
}

/// Fails if a plan undoes the work of an unmerged branch.
///
/// # Errors
/// Names the branches, and the flags that say what is to happen to their work.
pub fn refuse_undoing_branches(plan: &Plan) -> Result<(), RunError> {
    let sentences = Vec::from_iter(sentences(plan));
    if sentences.is_empty() {
        return Ok(());
    }

    let help = "plan with -skip-unmerged to leave that alone, and add -closed=NAME if the branch is \
                merged or closed; to undo it on purpose, pass -allow-older";
    let error = Diagnostic::error(sentences.join("; ")).with_help(help);
    Err(job_order_error(error, codes::OLDER_COMMIT))
}

fn sentences(plan: &Plan) -> impl Iterator<Item = String> {
    plan.seen.undone_branches.iter().map(|(branch, items)| {
        let items = some_of(&Vec::from_iter(items.iter().map(String::as_str)));
        format!("this plan undoes what {branch} has applied to {items}")
    })
}
