//! The actor that owns the specification.
//!
//! The session starts it, and the planner and the nodes send it requests. It sends no messages
//! itself. If it ends, the run fails before anything more is applied.
//!
//! The evaluator stores the values that nodes have published in [`state::EvalState`], and uses them
//! to evaluate the configuration of other nodes.
//!
//! The actor shares a thread with the other actors, because waking another thread takes longer than
//! most requests. Passes over many nodes run on a second thread, so that they block nothing else.

pub(crate) mod client;
pub(crate) mod ephemeral;
pub(crate) mod rounds;
pub(crate) mod state;

use crate::secrets::Secrets;
use crate::supervision::{EndGuard, MAILBOX_CAPACITY};
use actix::{
    Actor, ActorFutureExt, AtomicResponse, Context, Handler, Message, MessageResult, WrapFuture,
};
use pravo_model::command::ProvisionerPhase;
use pravo_model::{Address, AttributePath, Data, Name, Record};
use pravo_plan::propagation::{DirtyReason, NodeOutcome};
use pravo_plan::{OutputValue, Triggers};
use pravo_spec::terraform::Command;
use pravo_spec::{Position, SpecErrors};
use pravo_store::Records;
use state::{EvalState, NodeDecision, PlanInput, PublishedValue};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Loads the records, and clears all published values.
#[derive(Message)]
#[rtype(result = "()")]
pub(crate) struct Load(pub(crate) PlanInput);

/// Loads the current records, and finds the nodes that may have changed by themselves. The given
/// nodes must be in dependency order.
#[derive(Message)]
#[rtype(result = "Vec<(usize, DirtyReason)>")]
pub(crate) struct FindChanged(pub(crate) PlanInput, pub(crate) Vec<usize>);

/// Evaluates nodes that have no actor, each with a flag that is true if something that it reads may
/// have changed. Returns the outcome of each that is as recorded, and `None` for those to be
/// planned.
#[derive(Message)]
#[rtype(result = "Vec<Option<NodeOutcome>>")]
pub(crate) struct Check(pub(crate) Vec<(usize, bool)>);

/// Compares a node with its record, using the values published so far.
#[derive(Message)]
#[rtype(result = "NodeDecision")]
pub(crate) struct DiffNode(pub(crate) usize);

/// Publishes the planned values of a node. Returns the outcome for its dependents.
#[derive(Message)]
#[rtype(result = "NodeOutcome")]
pub(crate) struct PublishPlanned {
    pub(crate) index: usize,
    pub(crate) published: PublishedValue,
    /// True if something that it reads has changed.
    pub(crate) reached: bool,
}

/// Restores the node values of a saved plan.
#[derive(Message)]
#[rtype(result = "()")]
pub(crate) struct Restore(pub(crate) Vec<(usize, PublishedValue)>);

/// Takes back the planned values of some nodes. Returns those that have no object.
#[derive(Message)]
#[rtype(result = "Vec<usize>")]
pub(crate) struct ShowAsRecorded {
    pub(crate) unapplied: Vec<usize>,
    /// Those of them whose recorded objects the apply has destroyed.
    pub(crate) lost: BTreeSet<usize>,
}

/// Publishes the values of an applied node.
#[derive(Message)]
#[rtype(result = "()")]
pub(crate) struct PublishValue {
    pub(crate) address: Address,
    pub(crate) object: Arc<Data>,
    /// The time of the object's last change, from the record that the apply wrote.
    pub(crate) applied_at: Option<pravo_model::Time>,
}

/// Evaluates the configuration of a node, using the values published so far.
#[derive(Message)]
#[rtype(result = "Result<Data, SpecErrors>")]
pub(crate) struct EvaluateConfig(pub(crate) Address);

/// Evaluates the `replace_triggered_by` of a node, using the values published so far.
#[derive(Message)]
#[rtype(result = "Result<Triggers, SpecErrors>")]
pub(crate) struct EvaluateTriggers(pub(crate) Address);

/// Evaluates the provisioners that run when a change creates or destroys this object.
#[derive(Message)]
#[rtype(result = "Result<Vec<Command>, SpecErrors>")]
pub(crate) struct EvaluateCommands {
    pub(crate) change: Arc<pravo_plan::Change>,
    pub(crate) when: ProvisionerPhase,
    pub(crate) object: Arc<Data>,
}

/// Evaluates the configuration of a provider instance, using the values published so far.
#[derive(Message)]
#[rtype(result = "Result<state::ProviderNow, SpecErrors>")]
pub(crate) struct Configure(pub(crate) String);

/// Evaluates the configuration of a provider instance for destroying recorded objects.
#[derive(Message)]
#[rtype(result = "Result<state::ProviderNow, SpecErrors>")]
pub(crate) struct ConfigureForRecorded(pub(crate) String);

/// Finds the records that are still to be upgraded, among some nodes and their dependencies.
#[derive(Message)]
#[rtype(result = "Vec<(usize, Record)>")]
pub(crate) struct FindOlderRecords(pub(crate) Vec<Address>);

/// Gives the object in the record of a node, as its provider has upgraded it.
#[derive(Message)]
#[rtype(result = "()")]
pub(crate) struct NoteUpgraded(pub(crate) usize, pub(crate) Data);

/// Evaluates all outputs. It carries the recorded ones, which are reused where nothing changed.
#[derive(Message)]
#[rtype(result = "BTreeMap<String, Result<OutputValue, SpecErrors>>")]
pub(crate) struct EvaluateOutputs(pub(crate) BTreeMap<String, OutputValue>);

/// Checks the object of a node, or its record, against the constraints in the specification.
#[derive(Message)]
#[rtype(result = "Result<(), SpecErrors>")]
pub(crate) struct CheckAnswer(pub(crate) usize, pub(crate) Option<Arc<Data>>);

/// Checks that no label in these addresses is made from a sensitive value.
#[derive(Message)]
#[rtype(result = "Result<(), SpecErrors>")]
pub(crate) struct CheckLabels(pub(crate) Vec<Address>);

/// Returns the secrets that went into a node, and into the provider instance with this key.
#[derive(Message)]
#[rtype(result = "state::GivenSecrets")]
pub(crate) struct FindSecrets(pub(crate) Address, pub(crate) Name);

/// Returns, for each of these nodes, the arguments that may differ from its record only because
/// the tool of the state has other bytes from `base64gzip`.
#[derive(Message)]
#[rtype(result = "BTreeMap<Address, Vec<String>>")]
pub(crate) struct FindPackedArguments(pub(crate) Vec<Address>);

/// Returns the nodes whose records may have other keys for the same reason.
#[derive(Message)]
#[rtype(result = "Vec<Address>")]
pub(crate) struct FindPackedKeys;

/// Returns the secrets that the run knows, for masking.
#[derive(Message)]
#[rtype(result = "Arc<Secrets>")]
pub(crate) struct KnownSecrets;

/// Returns the source position of a node's attribute.
#[derive(Message)]
#[rtype(result = "Option<Position>")]
pub(crate) struct PositionOf(pub(crate) Address, pub(crate) AttributePath);

pub(crate) struct Evaluator {
    /// `None` while another thread is using it.
    state: Option<Box<EvalState>>,
    _guard: EndGuard,
}

impl Evaluator {
    pub(crate) fn new(state: EvalState, guard: EndGuard) -> Self {
        Self {
            state: Some(Box::new(state)),
            _guard: guard,
        }
    }

    fn state(&mut self) -> &mut EvalState {
        self.state.as_mut().expect("no other thread has the state")
    }

    /// Runs work on another thread. No other message is handled in the meantime.
    fn lend<T: Send + 'static>(
        &mut self,
        work: impl FnOnce(&mut EvalState) -> T + Send + 'static,
    ) -> AtomicResponse<Self, T> {
        let mut state = self.state.take().expect("no other thread has the state");
        let work = tokio::task::spawn_blocking(move || (work(&mut state), state));
        AtomicResponse::new(Box::pin(work.into_actor(self).map(|done, evaluator, _| {
            let (answer, state) = done.expect("the work ends with its result");
            evaluator.state = Some(state);
            answer
        })))
    }
}

impl Actor for Evaluator {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        ctx.set_mailbox_capacity(MAILBOX_CAPACITY);
    }
}

impl Handler<FindChanged> for Evaluator {
    type Result = AtomicResponse<Self, Vec<(usize, DirtyReason)>>;

    fn handle(
        &mut self,
        FindChanged(input, indexes): FindChanged,
        _: &mut Self::Context,
    ) -> Self::Result {
        self.lend(move |state| state.find_changed(input, &indexes))
    }
}

impl Handler<Check> for Evaluator {
    type Result = MessageResult<Check>;

    fn handle(&mut self, Check(indexes): Check, _: &mut Self::Context) -> Self::Result {
        let state = self.state();
        let check = |(index, reached)| {
            state
                .is_skipped(index)
                .then(|| state.publish(index, PublishedValue::Same, reached))
        };
        MessageResult(indexes.into_iter().map(check).collect())
    }
}

/// Asks which of these resources have a provider that is now configured otherwise than their
/// records say.
#[derive(Message)]
#[rtype(result = "Vec<Address>")]
pub(crate) struct FindReconfigured(pub(crate) Vec<Address>);

impl Handler<FindReconfigured> for Evaluator {
    type Result = MessageResult<FindReconfigured>;

    fn handle(&mut self, question: FindReconfigured, _: &mut Self::Context) -> Self::Result {
        let FindReconfigured(mut addresses) = question;
        let state = self.state();
        addresses.retain(|address| !state.has_recorded_provider_config(address));
        MessageResult(addresses)
    }
}

/// Asks which of these resources have other attributes in newer records than in the loaded ones.
#[derive(Message)]
#[rtype(result = "Vec<usize>")]
pub(crate) struct FindRewritten(pub(crate) Vec<usize>, pub(crate) Records);

impl Handler<FindRewritten> for Evaluator {
    type Result = MessageResult<FindRewritten>;

    fn handle(&mut self, question: FindRewritten, _: &mut Self::Context) -> Self::Result {
        let FindRewritten(mut indexes, records) = question;
        let state = self.state();
        indexes.retain(|index| state.is_rewritten(*index, &records));
        MessageResult(indexes)
    }
}

impl Handler<DiffNode> for Evaluator {
    type Result = MessageResult<DiffNode>;

    fn handle(&mut self, DiffNode(index): DiffNode, _: &mut Self::Context) -> Self::Result {
        MessageResult(self.state().diff(index))
    }
}

impl Handler<Restore> for Evaluator {
    type Result = ();

    fn handle(&mut self, Restore(nodes): Restore, _: &mut Self::Context) {
        self.state().restore(nodes);
    }
}

impl Handler<ShowAsRecorded> for Evaluator {
    type Result = Vec<usize>;

    fn handle(&mut self, question: ShowAsRecorded, _: &mut Self::Context) -> Vec<usize> {
        self.state()
            .show_as_recorded(&question.unapplied, &question.lost)
    }
}

impl Handler<Load> for Evaluator {
    type Result = ();

    fn handle(&mut self, load: Load, _: &mut Self::Context) {
        self.state().load(load.0);
    }
}

impl Handler<PublishPlanned> for Evaluator {
    type Result = MessageResult<PublishPlanned>;

    fn handle(&mut self, publish: PublishPlanned, _: &mut Self::Context) -> Self::Result {
        MessageResult(
            self.state()
                .publish(publish.index, publish.published, publish.reached),
        )
    }
}

impl Handler<PublishValue> for Evaluator {
    type Result = ();

    fn handle(&mut self, keep: PublishValue, _: &mut Self::Context) {
        self.state()
            .keep(&keep.address, keep.object, keep.applied_at);
    }
}

impl Handler<EvaluateConfig> for Evaluator {
    type Result = Result<Data, SpecErrors>;

    fn handle(&mut self, config: EvaluateConfig, _: &mut Self::Context) -> Self::Result {
        self.state().config(&config.0)
    }
}

impl Handler<EvaluateTriggers> for Evaluator {
    type Result = Result<Triggers, SpecErrors>;

    fn handle(&mut self, asked: EvaluateTriggers, _: &mut Self::Context) -> Self::Result {
        self.state().triggers(&asked.0)
    }
}

impl Handler<EvaluateCommands> for Evaluator {
    type Result = Result<Vec<Command>, SpecErrors>;

    fn handle(&mut self, asked: EvaluateCommands, _: &mut Self::Context) -> Self::Result {
        self.state()
            .commands(&asked.change, asked.when, &asked.object)
    }
}

impl Handler<Configure> for Evaluator {
    type Result = Result<state::ProviderNow, SpecErrors>;

    fn handle(&mut self, configure: Configure, _: &mut Self::Context) -> Self::Result {
        self.state().provider(&configure.0)
    }
}

impl Handler<ConfigureForRecorded> for Evaluator {
    type Result = Result<state::ProviderNow, SpecErrors>;

    fn handle(&mut self, configure: ConfigureForRecorded, _: &mut Self::Context) -> Self::Result {
        self.state().provider_of_recorded(&configure.0)
    }
}

impl Handler<FindOlderRecords> for Evaluator {
    type Result = Vec<(usize, Record)>;

    fn handle(&mut self, question: FindOlderRecords, _: &mut Self::Context) -> Self::Result {
        self.state().older_records(&question.0)
    }
}

impl Handler<NoteUpgraded> for Evaluator {
    type Result = ();

    fn handle(&mut self, NoteUpgraded(index, object): NoteUpgraded, _: &mut Self::Context) {
        self.state().note_upgraded(index, object);
    }
}

impl Handler<EvaluateOutputs> for Evaluator {
    type Result = MessageResult<EvaluateOutputs>;

    fn handle(&mut self, asked: EvaluateOutputs, _: &mut Self::Context) -> Self::Result {
        MessageResult(self.state().outputs(&asked.0))
    }
}

impl Handler<CheckAnswer> for Evaluator {
    type Result = Result<(), SpecErrors>;

    fn handle(&mut self, asked: CheckAnswer, _: &mut Self::Context) -> Self::Result {
        self.state().check_answer(asked.0, asked.1)
    }
}

impl Handler<CheckLabels> for Evaluator {
    type Result = Result<(), SpecErrors>;

    fn handle(&mut self, asked: CheckLabels, _: &mut Self::Context) -> Self::Result {
        self.state().check_labels(&asked.0)
    }
}

impl Handler<FindSecrets> for Evaluator {
    type Result = MessageResult<FindSecrets>;

    fn handle(&mut self, asked: FindSecrets, _: &mut Self::Context) -> Self::Result {
        MessageResult(self.state().given_secrets(&asked.0, &asked.1))
    }
}

impl Handler<FindPackedArguments> for Evaluator {
    type Result = MessageResult<FindPackedArguments>;

    fn handle(&mut self, asked: FindPackedArguments, _: &mut Self::Context) -> Self::Result {
        MessageResult(self.state().packed_arguments(asked.0))
    }
}

impl Handler<FindPackedKeys> for Evaluator {
    type Result = MessageResult<FindPackedKeys>;

    fn handle(&mut self, _: FindPackedKeys, _: &mut Self::Context) -> Self::Result {
        MessageResult(self.state().packed_keys())
    }
}

impl Handler<KnownSecrets> for Evaluator {
    type Result = MessageResult<KnownSecrets>;

    fn handle(&mut self, _: KnownSecrets, _: &mut Self::Context) -> Self::Result {
        MessageResult(self.state().secrets())
    }
}

impl Handler<PositionOf> for Evaluator {
    type Result = MessageResult<PositionOf>;

    fn handle(
        &mut self,
        PositionOf(address, path): PositionOf,
        _: &mut Self::Context,
    ) -> Self::Result {
        MessageResult(self.state().position_of(&address, &path))
    }
}
