//! Compares a node with its record, once its dependencies are planned.

use super::{EvalState, NodeDecision, NodeEvalState, ProviderNow, PublishedValue, VisitTask};
use crate::graph::ResourceGraph;
use crate::graph::ephemerals::EphemeralReader;
use crate::graph::is_foreign;
use crate::named_files;
use crate::options::RunGoal;
use pravo_model::{Address, Data, Groups, Mode, Name, ProviderConfig, Record, hash};
use pravo_plan::normal::without_write_only;
use pravo_plan::reach::{self, DeclaredNode, ReadCause, ReadDecision, ReadFacts, RefreshInputs};
use pravo_plan::{Age, Reason, Refresh, known_types, propose};
use pravo_spec::{NodeView, SpecErrors};
use std::borrow::Cow;
use std::sync::Arc;

impl EvalState {
    /// Evaluates a node and compares it with its record.
    pub(crate) fn diff(&mut self, index: usize) -> NodeDecision {
        self.nodes[index].inputs = self.inputs(index);
        self.diff_with_known_inputs(index)
    }

    /// Like [`EvalState::diff`], for a node whose input digest is up to date.
    pub(super) fn diff_with_known_inputs(&mut self, index: usize) -> NodeDecision {
        // A node that reads a loop with unknown instances has no complete configuration yet.
        if self.graph.undecided.holds(index) {
            return NodeDecision::Held;
        }
        if self.lacks_call(EphemeralReader::Node(index)) {
            return NodeDecision::Needs;
        }

        match self.diff_configured(index) {
            // A resource with `timestamp()` would otherwise change in every round of one command.
            Ok(NodeDecision::Reach(task)) if task.hash.is_none() && self.is_done(index) => {
                NodeDecision::Skipped
            }
            // Ephemeral resources are opened only for nodes that are actually planned.
            Ok(NodeDecision::Reach(_)) if self.lacks(EphemeralReader::Node(index)) => {
                NodeDecision::Needs
            }
            Ok(decision) => decision,
            Err(errors) => NodeDecision::Failed(errors),
        }
    }

    /// Returns true if this command has applied a resource, and neither that nor any of its inputs
    /// has changed since. What is unknown in its configuration is then a function like `timestamp`.
    fn is_done(&self, index: usize) -> bool {
        let is_as_applied = |record: &Record| {
            let applied = self.input.earlier.revisions.get(&record.addr);
            record.mode == Mode::Managed && applied.is_some_and(|it| record.fits(it))
        };
        let is_as_recorded = |input: usize| match &self.nodes[input].published {
            PublishedValue::Planned { object, .. } => {
                matches!(self.recorded(input), Ok(Some(recorded)) if recorded == **object)
            }
            _ => true,
        };
        self.record(index).is_some_and(is_as_applied)
            && self.pending_upstream(index).next().is_none()
            && self.graph.inputs(index).all(is_as_recorded)
    }

    fn diff_configured(&mut self, index: usize) -> Result<NodeDecision, SpecErrors> {
        let graph = Arc::clone(&self.graph);
        let node = &graph.nodes[index];
        let address = &node.decl.address;
        self.keep_mocks_apart(index)?;
        let config = self.config_at(index)?;
        let hash = self.hash_of(index, &config)?;
        let triggers = self.triggers_at(index)?;
        let triggered = |record: &Record| !triggers.are_of(record);
        let lacks_marks = self.lacks_marks(index);

        // A cached digest lets the next plan skip this node. That would lose a pending trigger, a
        // sensitive mark or an edited file, since the hash covers none of them.
        if let Some(hash) = &hash
            && self.nodes[index].inputs.is_some()
            && self.record(index).is_some_and(|it| !triggered(it))
            && !lacks_marks
            && !self.names_files(index, &config)
        {
            self.cache_digest(index, hash);
        }
        let recorded = self.record(index).map(|record| &record.config_hash);
        self.nodes[index].as_recorded = recorded.is_some() && recorded == hash.as_ref();
        let import = self.import(index)?;
        let provider = self.provider(&node.decl.resource_type.provider_key)?;
        let record = self.record(index);
        let waits_for = self.pending_upstream(index).take(Reason::MAX_INPUTS + 1);
        let mut waits_for = Vec::from_iter(waits_for.cloned());
        waits_for.sort();
        let declared = DeclaredNode {
            triggers: Some(&triggers),
            ..declared_node(&graph, index, record, hash.as_deref(), &waits_for)
        };
        let drift = self.input.drifted.contains(address);
        let mut causes = reach::causes(record, &declared, drift);
        let requests = self.input.requests.get(address);
        causes.extend(requests.into_iter().flatten().cloned());
        if lacks_marks && (causes.is_empty() || node.decl.mode == Mode::Managed) {
            causes.push(Reason::NewlySensitive);
        }
        if node.decl.mode == Mode::Data {
            // In a preview, the object that it looks for may be one that another root will make.
            let is_early = is_new_question(&causes) && self.spec.awaits_other_root(address)?;
            let hash = hash.filter(|_| !is_early);
            return Ok(self.diff_data(index, config, hash, causes, provider));
        }

        if self.input.full && causes.iter().all(Reason::is_about_record) {
            causes.push(Reason::Full);
        }
        // A provider whose configuration is not final can plan, but it can't read.
        let summary = provider.is_usable().then_some(&provider.summary);
        let record = record.filter(|_| summary.is_some());
        let mut must_plan = record.is_some_and(|record| self.must_plan(record, summary));

        let mut files = self.files_of(index, &config);
        let has_other_files =
            self.has_other_files(index, files.as_ref()) && !self.input.read.contains(address);
        let read = self.decide_read(&ReadFacts {
            can_ask: summary.is_some(),
            has_other_files,
            ..self.read_facts(index, &causes, summary)
        });
        let read = read.cause();
        let plans_first = read == Some(ReadCause::Older)
            && self.may_plan_before_refresh(index, &causes, files.is_some());

        // The provider may notice the files only in a refresh, which a later plan has to make.
        if read.is_none() && has_other_files {
            files = named_files::unknown();
            must_plan = record.is_some();
        }

        let decision = untouched(&causes, read.as_ref()).filter(|_| !must_plan);
        Ok(decision.unwrap_or_else(|| {
            NodeDecision::Reach(Box::new(VisitTask {
                config,
                hash,
                causes,
                read,
                plans_first,
                files,
                import,
                shares_answer: false,
                may_keep_answer: false,
                is_by_hand: false,
                write: false,
                provider,
            }))
        }))
    }

    /// Returns true if a quick plan may do without the refresh of a record from Terraform's file.
    /// An apply may not, because it records which provider configuration the object belongs to.
    fn may_plan_before_refresh(&self, index: usize, causes: &[Reason], names_files: bool) -> bool {
        let node = &self.graph.nodes[index];
        let of = &node.decl.resource_type;

        self.input.refresh == Refresh::Age
            && !self.input.purpose.applies()
            && !self.input.full
            && !node.own_age
            && self
                .record(index)
                .is_some_and(|it| reach::only_lacks_hash(it, causes))
            && (!names_files || known_types::refresh_ignores_files(&of.source, &of.type_name))
    }

    /// Returns the digest of the files that a configuration names, if its record keeps one.
    fn files_of(&self, index: usize, config: &Data) -> Option<Name> {
        let node = &self.graph.nodes[index];
        if !node.tracks_files {
            return None;
        }

        // A plan that refreshes the node anyway, and that nobody will apply, needs no new digest.
        let is_refreshed = self.input.refresh == Refresh::All
            || self.input.refresh == Refresh::Expired && *node.age == Age::Always;
        let purpose = self.input.purpose;
        let is_recorded =
            purpose.applies() || purpose.may_save() || self.input.goal == RunGoal::Drift;
        if is_refreshed && !is_recorded {
            return self.record(index)?.extras.files.clone();
        }
        self.digest_of_files(index, config)
    }

    fn digest_of_files(&self, index: usize, config: &Data) -> Option<Name> {
        let node = &self.graph.nodes[index];
        let files = self.files.as_ref().filter(|_| node.tracks_files)?;
        files.digest(&node.tracked_part(config), &node.typed.kind)
    }

    /// Returns true if a node names a file of the checkout, or did when it was recorded.
    fn names_files(&self, index: usize, config: &Data) -> bool {
        let has_digest = |record: &Record| record.extras.files.is_some();
        self.record(index).is_some_and(has_digest) || self.digest_of_files(index, config).is_some()
    }

    fn has_other_files(&self, index: usize, now: Option<&Name>) -> bool {
        let differs = |it: &Record| !named_files::are_unchanged(it.extras.files.as_ref(), now);
        self.graph.nodes[index].tracks_files
            && self.files.is_some()
            && self.record(index).is_some_and(differs)
    }

    /// Returns the hash of a configuration, if all that goes into it is known.
    pub(super) fn hash_of(
        &self,
        index: usize,
        config: &Data,
    ) -> Result<Option<String>, SpecErrors> {
        self.hash_like(index, config, None)
    }

    /// Returns the hash that the version of the provider would give which has `recorded` an object.
    pub(super) fn hash_like(
        &self,
        index: usize,
        config: &Data,
        recorded: Option<&serde_json::Value>,
    ) -> Result<Option<String>, SpecErrors> {
        let node = &self.graph.nodes[index];
        let block = &node.typed.schema.block;
        let mut config = Cow::Borrowed(config);

        // An ignored `timestamp()` is unknown in every plan, and must not make the node look
        // edited.
        if self.graph.dependents_see(index) == NodeView::Object && !node.ignored.is_empty() {
            config = Cow::Owned(pravo_plan::ignored::without_unknown(&config, &node.ignored));
        }

        // Write-only values are not part of the hash.
        let is_known = config.is_wholly_known()
            || self.lacks_value(EphemeralReader::Node(index))
                && without_write_only(block, Data::clone(&config))
                    .0
                    .is_wholly_known();
        let hash =
            is_known.then(|| hash::config_hash_like(&config, block, &node.ignored, recorded));
        hash.transpose().map_err(|problem| {
            SpecErrors::one(format!(
                "{}: {problem}",
                self.graph.spell(&node.decl.address)
            ))
        })
    }

    /// Returns true if the provider has to plan a resource that is not read now: this plan has
    /// read it before, or the configuration of the provider has changed.
    pub(super) fn must_plan(
        &self,
        record: &Record,
        provider_config: Option<&ProviderConfig>,
    ) -> bool {
        record.mode == Mode::Managed
            && (self.input.read.contains(&record.addr) || is_other_config(record, provider_config))
    }

    /// Returns the facts about a node that are known without its configuration.
    pub(super) fn read_facts<'a>(
        &'a self,
        index: usize,
        causes: &[Reason],
        provider_config: Option<&'a ProviderConfig>,
    ) -> ReadFacts<'a> {
        let (node, record) = (&self.graph.nodes[index], self.record(index));
        ReadFacts {
            mode: node.decl.mode,
            record,
            inputs: RefreshInputs {
                refresh: self.input.refresh,
                age: &node.age,
                own_age: node.own_age,
                looked_at: !causes.is_empty(),
                lock: self.input.left_locks.get(&node.decl.address),
                provider_config,
            },
            can_ask: true,
            is_new_question: match node.decl.mode {
                Mode::Managed => record.is_some_and(|it| is_foreign(it, &node.decl)),
                Mode::Data => is_new_question(causes),
            },
            has_other_files: false,
            has_newer_input: node.decl.mode == Mode::Data && self.has_newer_input(index),
            has_lasting_answer: !self.input.full
                && record.is_some_and(|it| self.graph.trusts_answer(index, it)),
            always_reads_data: self.graph.conventions.always_reads_data,
        }
    }

    fn has_newer_input(&self, index: usize) -> bool {
        let read_at = self.record(index).and_then(|it| it.refreshed_at);
        let mut inputs = self.graph.inputs(index).filter_map(|it| self.record(it));
        inputs.any(|it| it.applied_at > read_at)
    }

    /// Decides if a node is read. A plan reads no resource twice, except under a changed provider
    /// configuration, where the first read is not recorded.
    pub(super) fn decide_read(&self, facts: &ReadFacts<'_>) -> ReadDecision {
        let is_read = |record: &Record| {
            self.input.read.contains(&record.addr)
                && !is_other_config(record, facts.inputs.provider_config)
        };
        if facts.mode == Mode::Managed && facts.record.is_some_and(is_read) {
            return ReadDecision::Reuse;
        }
        reach::decide_read(facts, self.input.now)
    }

    /// Returns true if equal data sources of this type need only one call. `-refresh=all` and
    /// `-full` read each by itself. Tests plan with `-full`, so their mocks and overrides are never
    /// shared.
    fn may_share_answer(&self, index: usize) -> bool {
        let decl = &self.graph.nodes[index].decl;
        let of = &decl.resource_type;
        self.input.refresh != Refresh::All
            && !self.input.full
            && known_types::read_sharing(decl.mode, &of.source, &of.type_name).is_some()
    }

    fn diff_data(
        &self,
        index: usize,
        config: Data,
        hash: Option<String>,
        mut causes: Vec<Reason>,
        provider: ProviderNow,
    ) -> NodeDecision {
        let node = &self.graph.nodes[index];
        let address = &node.decl.address;
        let pending = self.awaited_changes(index, hash.as_deref());
        let can_ask = hash.is_some() && pending.is_empty() && provider.is_usable();
        let files = can_ask.then(|| self.files_of(index, &config)).flatten();
        let decision = self.decide_read(&ReadFacts {
            can_ask,
            has_other_files: can_ask && self.has_other_files(index, files.as_ref()),
            ..self.read_facts(index, &causes, Some(&provider.summary))
        });
        if decision == ReadDecision::Reuse && self.input.refresh == Refresh::Nothing {
            return NodeDecision::Skipped;
        }

        let is_known = hash.is_some();
        let Some(hash) = hash.filter(|_| decision != ReadDecision::LeaveToApply) else {
            if is_known && !pending.is_empty() {
                causes.push(Reason::ChangesPending(pending));
            } else if causes.is_empty() {
                causes.push(Reason::InputsUnknown(pending));
            }
            let block = &node.typed.schema.block;
            let planned = propose::proposed_new(block, &Data::Unknown, &config);
            return NodeDecision::Deferred {
                planned: Arc::new(planned),
                causes,
            };
        };

        // An earlier pass of this plan has asked the same. A second answer might differ from the
        // one that other nodes were planned with.
        if let Some((asked, answer)) = self.input.answers.get(address)
            && *asked == hash
        {
            return NodeDecision::Answered {
                hash,
                answer: Arc::clone(answer),
            };
        }

        let may_keep_answer = matches!(decision, ReadDecision::ReadOrReuse(_))
            || self.input.refresh == Refresh::Nothing && self.fits_tfstate(index, &config, &causes);
        let read = decision.cause();
        untouched(&causes, read.as_ref()).unwrap_or_else(|| {
            NodeDecision::Reach(Box::new(VisitTask {
                config,
                hash: Some(hash),
                causes,
                read: Some(read.unwrap_or(ReadCause::Older)),
                plans_first: false,
                files,
                import: None,
                shares_answer: self.may_share_answer(index),
                may_keep_answer,
                is_by_hand: false,
                write: false,
                provider,
            }))
        })
    }

    /// Returns true if the answer in Terraform's file has the present arguments of a data source.
    /// That file has no hash to compare.
    fn fits_tfstate(&self, index: usize, config: &Data, causes: &[Reason]) -> bool {
        let block = &self.graph.nodes[index].typed.schema.block;
        let fits = |answer: &Data| propose::proposed_new(block, answer, config).means(answer);
        self.record(index)
            .is_some_and(|it| reach::only_lacks_hash(it, causes))
            && matches!(self.recorded(index), Ok(Some(answer)) if fits(&answer))
    }

    /// Returns the nodes whose changes keep a data source from being read now.
    fn awaited_changes(&self, index: usize, hash: Option<&str>) -> Vec<Address> {
        let mut pending = Vec::from_iter(self.pending_upstream(index).cloned());
        pending.extend(self.pending_members(index));
        pending.sort();
        pending.dedup();
        pending.extend(self.removed_inputs(index, hash));

        // In Terraform, a data source with known arguments waits only for the resources that it
        // names itself. Waiting for more would make its readers unknown, and could replace them.
        if let Some(awaited) = &self.graph.nodes[index].decl.extras.awaited
            && hash.is_some()
            && !pending.is_empty()
        {
            let groups = Groups::among(awaited);
            let is_resource = |address: &Address| {
                let index = self.graph.index(address);
                index.is_none_or(|it| self.graph.nodes[it].decl.mode == Mode::Managed)
            };
            pending.retain(|it| {
                awaited.binary_search(it).is_ok() || is_resource(it) && groups.contains(it)
            });
        }
        pending
    }

    /// Returns the resources that a data source depended on and that are to be destroyed. If its
    /// configuration is as recorded, they were in a group that its `$depends_on` names.
    fn removed_inputs(&self, index: usize, hash: Option<&str>) -> Vec<Address> {
        let record = self.record(index);
        let record = record.filter(|record| Some(&*record.config_hash) == hash);
        let is_removed = |address: &&Address| {
            let undeclared = self.input.records.of(None, address);
            self.graph.index(address).is_none()
                && undeclared
                    .is_some_and(|it| it.mode == Mode::Managed && !self.graph.undecided.keeps(it))
        };
        let used = record.iter().flat_map(|record| &*record.dependencies);
        let undeclared = self.input.records.undeclared().map(|record| &record.addr);
        let members = Groups::among(used.clone()).members(undeclared);

        let all = used.chain(members.into_values().flatten());
        all.filter(is_removed).cloned().collect()
    }

    /// Returns the direct dependencies that an apply has to change first.
    pub(super) fn pending_upstream(&self, index: usize) -> impl Iterator<Item = &Address> {
        let upstream = self.graph.graph.upstream(index);
        let is_pending = |node: &NodeEvalState| node.is_pending() || node.waits;
        let pending = upstream
            .iter()
            .filter(move |up| is_pending(&self.nodes[**up]));
        pending.map(|up| self.graph.graph.address(*up))
    }
}

/// Returns true if the provider's configuration is known and is not the recorded one.
fn is_other_config(record: &Record, provider_config: Option<&ProviderConfig>) -> bool {
    provider_config.is_some_and(|summary| reach::has_other_provider_config(record, summary))
}

/// Returns true if a data source has no recorded result for its current configuration.
fn is_new_question(causes: &[Reason]) -> bool {
    causes.iter().any(|cause| {
        matches!(
            cause,
            Reason::New
                | Reason::SpecificationChanged(..)
                | Reason::InputsUnknown(_)
                | Reason::LastApplyUnfinished
                | Reason::Imported(_)
                | Reason::TypeChanged(..)
                | Reason::SourceChanged(..)
                | Reason::SchemaVersion(..)
        )
    })
}

/// Returns the decision for a node that needs no provider call.
fn untouched(causes: &[Reason], read: Option<&ReadCause>) -> Option<NodeDecision> {
    match (causes, read) {
        ([], None) => Some(NodeDecision::Skipped),
        (all, None) if all.iter().all(Reason::is_about_record) => {
            Some(NodeDecision::Rewrite(all.to_vec()))
        }
        _ => None,
    }
}

/// Returns the current facts about a declared node.
pub(super) fn declared_node<'a>(
    graph: &'a ResourceGraph,
    index: usize,
    record: Option<&Record>,
    config_hash: Option<&'a str>,
    waits_for: &'a [Address],
) -> DeclaredNode<'a> {
    let node = &graph.nodes[index];
    DeclaredNode {
        mode: node.decl.mode,
        type_name: &node.decl.resource_type.type_name,
        source: &node.decl.resource_type.source,
        provider_key: &node.decl.resource_type.provider_key,
        provider_version: graph.version(&node.decl.resource_type.source),
        schema_version: node.typed.schema.version,
        config_hash,
        waits_for,
        dependencies: &node.dependencies,
        recorded_lifecycle: node.decl.extras.lifecycle.recorded_lifecycle(record),
        ignored: &node.ignored,
        destroy_commands: node.decl.extras.destroy_commands.as_deref(),
        triggers: None,
    }
}
