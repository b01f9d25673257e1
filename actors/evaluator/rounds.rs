//! The evaluator's messages that concern the whole specification.

use super::Evaluator;
use super::state::NodeDescription;
use super::state::{
    DiscoveredNodes, LinkQuestion, Linked, NewAnswer, ResultsToVerify, VerifyOutcome,
};
use crate::graph::ResourceGraph;
use crate::graph::plan_scope::PlanScope;
use crate::run::RunError;
use actix::{AtomicResponse, Handler, Message};
use pravo_model::{Address, Diagnostic};
use pravo_plan::EvaluationDigests;
use pravo_spec::SpecErrors;
use std::sync::Arc;

/// Finds the nodes again, with the values of those that are marked here as planned.
#[derive(Message)]
#[rtype(result = "Result<DiscoveredNodes, RunError>")]
pub(crate) struct Discover(pub(crate) Vec<bool>);

/// Finds the nodes again, without any values.
#[derive(Message)]
#[rtype(result = "Result<DiscoveredNodes, RunError>")]
pub(crate) struct StartOver;

/// Leaves these nodes and their dependents for the next apply. No index changes in the new graph.
#[derive(Message)]
#[rtype(result = "Result<Arc<ResourceGraph>, RunError>")]
pub(crate) struct DeferNodes(pub(crate) Vec<usize>);

/// Checks claims against a plain evaluation.
#[derive(Message)]
#[rtype(result = "Result<VerifyOutcome, RunError>")]
pub(crate) struct AskSecondOpinion(pub(crate) ResultsToVerify);

/// Returns the indexes of those answers that make no difference to anything.
#[derive(Message)]
#[rtype(result = "Result<Vec<usize>, RunError>")]
pub(crate) struct FindUnused(pub(crate) Vec<NewAnswer>);

/// Returns the causes of the changes of a plan.
#[derive(Message)]
#[rtype(result = "Vec<Linked>")]
pub(crate) struct FindLinks(pub(crate) LinkQuestion);

/// Checks the conditions of a root with the values of these nodes. Returns the
/// warnings.
#[derive(Message)]
#[rtype(result = "Result<Vec<Diagnostic>, SpecErrors>")]
pub(crate) struct CheckConditions(pub(crate) Vec<usize>);

/// Returns true if only an apply can decide one of the conditions that were last checked.
#[derive(Message)]
#[rtype(result = "bool")]
pub(crate) struct HasUnknownConditions;

/// Checks the conditions of all that a node depends on, which must be applied.
#[derive(Message)]
#[rtype(result = "Result<(), SpecErrors>")]
pub(crate) struct CheckDependencies(pub(crate) usize);

/// Returns the configuration of each of these nodes, with the values of this plan.
#[derive(Message)]
#[rtype(result = "Vec<NodeDescription>")]
pub(crate) struct Describe(pub(crate) Vec<usize>);

/// Returns the digests of what a plan depends on, and of the loops with these paths.
#[derive(Message)]
#[rtype(result = "EvaluationDigests")]
pub(crate) struct DigestScope(pub(crate) PlanScope, pub(crate) Vec<String>);

/// Returns the nodes that the present values add to the graph, or take out of it.
#[derive(Message)]
#[rtype(result = "Result<Vec<Address>, RunError>")]
pub(crate) struct FindOtherNodes;

/// Gives the functions that are unknown in a plan their values.
#[derive(Message)]
#[rtype(result = "()")]
pub(crate) struct BeginApply;

/// Returns true if the root has been given outputs that another root only plans.
#[derive(Message)]
#[rtype(result = "bool")]
pub(crate) struct HasPlannedOutputs;

impl Handler<HasPlannedOutputs> for Evaluator {
    type Result = bool;

    fn handle(&mut self, _: HasPlannedOutputs, _: &mut Self::Context) -> bool {
        self.state().has_planned_outputs()
    }
}

impl Handler<CheckConditions> for Evaluator {
    type Result = AtomicResponse<Self, Result<Vec<Diagnostic>, SpecErrors>>;

    fn handle(&mut self, asked: CheckConditions, _: &mut Self::Context) -> Self::Result {
        self.lend(move |state| state.check_conditions(&asked.0))
    }
}

impl Handler<HasUnknownConditions> for Evaluator {
    type Result = bool;

    fn handle(&mut self, _: HasUnknownConditions, _: &mut Self::Context) -> bool {
        self.state().has_unknown_conditions()
    }
}

impl Handler<CheckDependencies> for Evaluator {
    type Result = Result<(), SpecErrors>;

    fn handle(&mut self, asked: CheckDependencies, _: &mut Self::Context) -> Self::Result {
        self.state().check_dependencies(asked.0)
    }
}

impl Handler<Describe> for Evaluator {
    type Result = AtomicResponse<Self, Vec<NodeDescription>>;

    fn handle(&mut self, Describe(indexes): Describe, _: &mut Self::Context) -> Self::Result {
        self.lend(move |state| Vec::from_iter(indexes.iter().map(|it| state.describe(*it, None))))
    }
}

impl Handler<DigestScope> for Evaluator {
    type Result = AtomicResponse<Self, EvaluationDigests>;

    fn handle(
        &mut self,
        DigestScope(scope, loops): DigestScope,
        _: &mut Self::Context,
    ) -> Self::Result {
        self.lend(move |state| state.digests(&scope, &loops))
    }
}

impl Handler<FindOtherNodes> for Evaluator {
    type Result = AtomicResponse<Self, Result<Vec<Address>, RunError>>;

    fn handle(&mut self, _: FindOtherNodes, _: &mut Self::Context) -> Self::Result {
        self.lend(|state| state.other_nodes())
    }
}

impl Handler<BeginApply> for Evaluator {
    type Result = ();

    fn handle(&mut self, _: BeginApply, _: &mut Self::Context) {
        self.state().begin_apply();
    }
}

impl Handler<Discover> for Evaluator {
    type Result = AtomicResponse<Self, Result<DiscoveredNodes, RunError>>;

    fn handle(&mut self, Discover(planned): Discover, _: &mut Self::Context) -> Self::Result {
        self.lend(move |state| state.discover(&planned))
    }
}

impl Handler<StartOver> for Evaluator {
    type Result = AtomicResponse<Self, Result<DiscoveredNodes, RunError>>;

    fn handle(&mut self, _: StartOver, _: &mut Self::Context) -> Self::Result {
        self.lend(|state| state.start_over())
    }
}

impl Handler<DeferNodes> for Evaluator {
    type Result = AtomicResponse<Self, Result<Arc<ResourceGraph>, RunError>>;

    fn handle(&mut self, DeferNodes(nodes): DeferNodes, _: &mut Self::Context) -> Self::Result {
        self.lend(move |state| state.hold(nodes))
    }
}

impl Handler<AskSecondOpinion> for Evaluator {
    type Result = AtomicResponse<Self, Result<VerifyOutcome, RunError>>;

    fn handle(&mut self, asked: AskSecondOpinion, _: &mut Self::Context) -> Self::Result {
        self.lend(move |state| state.second_opinion(&asked.0))
    }
}

impl Handler<FindUnused> for Evaluator {
    type Result = AtomicResponse<Self, Result<Vec<usize>, RunError>>;

    fn handle(&mut self, FindUnused(answers): FindUnused, _: &mut Self::Context) -> Self::Result {
        self.lend(move |state| state.unused_answers(answers))
    }
}

impl Handler<FindLinks> for Evaluator {
    type Result = AtomicResponse<Self, Vec<Linked>>;

    fn handle(&mut self, FindLinks(question): FindLinks, _: &mut Self::Context) -> Self::Result {
        self.lend(move |state| state.links(&question))
    }
}

/// Lets the engine look at the root with all values.
#[derive(Message)]
#[rtype(result = "Result<(), RunError>")]
pub(crate) struct Inspect(pub(crate) super::state::Inspection);

impl Handler<Inspect> for Evaluator {
    type Result = AtomicResponse<Self, Result<(), RunError>>;

    fn handle(&mut self, Inspect(look): Inspect, _: &mut Self::Context) -> Self::Result {
        self.lend(move |state| Ok(state.inspect(look)?))
    }
}
