//! Explains why a plan changes or skips each resource.

use crate::context::Context;
use crate::error::Error;
use crate::plan::PlanOptions;
use crate::project::Project;
use crate::retry::{self, AttemptScope};
use crate::run::Run;
use pravo_actors::{Options, RunPurpose, Session};
use pravo_model::Address;
use pravo_plan::causes::Causes;
use pravo_plan::reason::sentences;
use pravo_plan::{Action, Change, Plan, Reason};
use pravo_render::summary::Summary;
use std::collections::HashMap;

/// The reasons for what a plan does with one resource or data source.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Explanation {
    /// Its address.
    pub address: Address,
    /// The address as the user writes it, in the syntax of CUE or of Terraform.
    pub spelling: String,
    /// The planned action.
    pub action: Action,
    /// The reasons for it.
    pub reasons: Vec<String>,
    /// The same reasons in the words of the root's language, for people.
    pub reasons_in_own_words: Vec<String>,
    /// The sentences that lead from it back to the change that causes it, if one is known.
    pub causes: Vec<String>,
    /// The direct dependents that the plan changes too.
    pub reaches: Vec<Address>,
    /// In a preview of many roots, the changes that read it through an output, each as
    /// `DIRECTORY:ADDRESS`.
    pub reaches_in_other_roots: Vec<String>,
}

impl Project {
    /// Makes a plan and explains every resource, as `pravo why` does: declared ones in the order of
    /// the specification, then the others.
    ///
    /// # Errors
    /// See [`Project::plan`].
    pub fn why(&self, options: &PlanOptions) -> Result<Vec<Explanation>, Error> {
        let context = Context::begin(self);
        let options = PlanOptions {
            include_skipped: true,
            ..options.clone()
        };

        let plan = retry::within(
            options.lock_timeout,
            &options.cancel,
            AttemptScope::OneStep,
            |time_left| {
                let session = Options {
                    purpose: RunPurpose::Inspect,
                    ..options.for_session(&context, time_left)
                };
                let part = options.branch_part();
                Run::start_from(&context, part, session, &options.cancel)?.call(Session::plan)
            },
        )?;

        for warning in &plan.warnings {
            context.warn(warning);
        }
        Ok(explain(&plan))
    }
}

pub(crate) fn explain(plan: &Plan) -> Vec<Explanation> {
    let spelling = &plan.spelling();
    let wording = plan.wording();

    let summary = Summary::of(plan);

    let changed = plan
        .changes
        .iter()
        .enumerate()
        .map(|(index, change)| Explanation {
            address: change.address.clone(),
            spelling: plan.address_of(change),
            action: change.action,
            reasons: sentences(&change.reasons, spelling),
            reasons_in_own_words: wording.sentences_of(change, spelling),
            causes: if repeats_reasons(plan, change, summary.causes(), index) {
                Vec::new()
            } else {
                summary.causes_of(index)
            },
            reaches: change
                .dependents
                .iter()
                .filter(|it| plan.expects.contains_key(*it))
                .cloned()
                .collect(),
            reaches_in_other_roots: Vec::new(),
        });
    let left_alone = plan.left_alone.iter().map(|node| Explanation {
        address: node.address.clone(),
        spelling: plan
            .header
            .syntax
            .address(&node.address, node.mode, &node.type_name),
        action: Action::NoOp,
        reasons: sentences(&node.reasons, spelling),
        reasons_in_own_words: wording.sentences(&node.reasons, spelling),
        causes: Vec::new(),
        reaches: Vec::new(),
        reaches_in_other_roots: Vec::new(),
    });

    let ranks: HashMap<&Address, usize> = plan.order.iter().zip(0..).collect();
    let mut all = Vec::from_iter(changed.chain(left_alone));
    all.sort_by_cached_key(|it| ranks.get(&it.address).copied().unwrap_or(usize::MAX));
    all
}

/// Returns true if the reasons of a change in CUE already name its whole chain of causes.
fn repeats_reasons(plan: &Plan, change: &Change, causes: &Causes<'_>, index: usize) -> bool {
    let [link] = &change.extras.links[..] else {
        return false;
    };
    !plan.header.syntax.has_blocks()
        && causes.chain(index).nth(1).is_none()
        && change
            .reasons
            .contains(&Reason::InputsUnknown(vec![link.from.clone()]))
}
