//! Runs the waves of a plan: one from all sources, then one from the inputs that a read found
//! changed, until a wave finds none.

use super::Walk;
use super::crew::Role;
use crate::estate::transients::Reader;
use crate::evaluator::desk::Verdict;
use crate::evaluator::{Check, Configure, Survey};
use crate::node::plan::{Aim, Planned};
use crate::node::turn::{Duty, Finding};
use crate::run::RunError;
use pravo_plan::Refresh;
use pravo_plan::reach::{Look, read_cause};
use pravo_plan::wave::{Outcome, Turn, Wave};
use pravo_state::Mode;
use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};
use std::sync::Arc;

/// How the waves of a round ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Ending {
    /// Every node of the round is planned, or has failed.
    Done,
    /// A read changed a node of an earlier round, so other nodes may exist.
    Outdated,
}

/// What waits for an actor in one wave.
struct Queue {
    /// Nodes whose turn has come, and whether something that they read has changed. Those that
    /// wait for nobody come first, in the order of the suspects.
    first: VecDeque<(usize, bool)>,
    /// The others follow in the order of the specification, in which they lie in memory too.
    later: BinaryHeap<Reverse<(usize, bool)>>,
    has_begun: bool,
    /// Inputs of planned nodes, whose records may be due.
    inputs: VecDeque<usize>,
    /// By place: whether a node ever stood in `inputs`.
    seen: Vec<bool>,
}

impl Queue {
    fn new(nodes: usize) -> Self {
        Self {
            first: VecDeque::new(),
            later: BinaryHeap::new(),
            has_begun: false,
            inputs: VecDeque::new(),
            seen: vec![false; nodes],
        }
    }

    fn add_turn(&mut self, place: usize, reached: bool) {
        match self.has_begun {
            true => self.later.push(Reverse((place, reached))),
            false => self.first.push_back((place, reached)),
        }
    }

    fn next_turn(&mut self) -> Option<(usize, bool)> {
        self.has_begun = true;
        self.first.pop_front().or_else(|| Some(self.later.pop()?.0))
    }

    fn add_inputs(&mut self, places: &[usize]) {
        let is_new = |place: &usize| !std::mem::replace(&mut self.seen[*place], true);
        self.inputs.extend(places.iter().copied().filter(is_new));
    }
}

impl Walk<'_> {
    /// Plans the nodes of `scope` that no earlier round has planned. It includes all dependencies.
    pub(super) async fn waves(&mut self, scope: &[bool]) -> Result<Ending, RunError> {
        let estate = &self.world.estate;
        let mut wave = Wave::new(&estate.graph);
        let mut places = estate.sorted.clone();
        places.retain(|place| scope[*place] && !self.answered[*place]);
        let (mut changed, earlier_messages) = (Vec::new(), self.messages);
        loop {
            places.retain(|place| !self.is_left_out(*place));
            let mut suspects = self.world.evaluate(Survey(self.input(), places)).await?;
            if self.options.refresh == Refresh::Expired {
                suspects.sort_by_cached_key(|(place, _)| {
                    let record = self.findings.records.get(estate.graph.address(*place));
                    record.and_then(|record| record.refreshed_at)
                });
            }
            if self.findings.suspects.is_none() {
                let unseen = self
                    .findings
                    .left_out
                    .iter()
                    .filter_map(|at| estate.place(at));
                let all = suspects.iter().map(|(place, _)| *place).chain(unseen);
                self.findings.suspects = Some(all.collect());
            }
            wave.begin(&suspects, &changed);
            changed = self.run(&mut wave, scope).await?;
            self.messages = earlier_messages + wave.messages();
            if changed.is_empty() || self.world.halt.is_set() {
                return Ok(Ending::Done);
            }
            if changed.iter().any(|place| self.answered[*place]) {
                return Ok(Ending::Outdated);
            }
            // No record is read twice, so this ends.
            let again = estate.graph.reachable(changed.iter().copied());
            self.errors.retain(|(place, _)| !again[*place]);
            places = estate
                .sorted
                .iter()
                .copied()
                .filter(|place| again[*place] && scope[*place])
                .collect();
            self.findings.forget(estate, &places);
        }
    }

    pub(super) fn is_left_out(&self, place: usize) -> bool {
        self.findings
            .left_out
            .contains(self.world.estate.graph.address(place))
    }

    /// Runs one wave to its end. Answers the inputs that were not as recorded.
    async fn run(&mut self, wave: &mut Wave<'_>, scope: &[bool]) -> Result<Vec<usize>, RunError> {
        let estate = &self.world.estate;
        let (mut queue, mut changed) = (Queue::new(estate.nodes.len()), Vec::new());
        loop {
            self.deliver(wave, scope, &mut queue).await?;
            self.start_waiting(&mut queue).await;
            if self.crew.is_idle() {
                return Ok(changed);
            }
            match self.crew.hear().await? {
                (Role::Turn(place), report) => {
                    wave.tell(place, &report.outcome, |reader, changed| {
                        estate.reads(reader, place, changed)
                    });
                    if self.take_turn(place, report.finding)? {
                        queue.add_inputs(estate.graph.upstream(place));
                    }
                }
                (Role::Input(place), report) => {
                    let is_planned = matches!(&report.finding, Finding::Asked(r) if r.planned);
                    self.take_answer(place, report.finding);
                    let read = self.findings.reads.get(estate.graph.address(place));
                    if is_planned || read.is_some_and(|(_, found)| found.is_news()) {
                        changed.push(place);
                    }
                }
                (Role::Record, _) => unreachable!("records are worked on after the waves"),
            }
        }
    }

    /// Lets the messages travel as far as they get without an actor.
    async fn deliver(
        &self,
        wave: &mut Wave<'_>,
        scope: &[bool],
        queue: &mut Queue,
    ) -> Result<(), RunError> {
        loop {
            let mut unchecked = Vec::new();
            while let Some((place, turn)) = wave.next_turn() {
                match turn {
                    _ if !scope[place] => {}
                    _ if self.is_left_out(place) => wave.tell(place, &Outcome::Same, |_, _| false),
                    Turn::Check => unchecked.push(place),
                    Turn::Reached | Turn::Source => queue.add_turn(place, turn == Turn::Reached),
                }
            }
            if unchecked.is_empty() {
                return Ok(());
            }
            let skipped = self.world.evaluate(Check(unchecked.clone())).await?;
            for (place, is_skipped) in unchecked.into_iter().zip(skipped) {
                match is_skipped {
                    true => wave.tell(place, &Outcome::Same, |_, _| false),
                    false => queue.add_turn(place, false),
                }
            }
        }
    }

    async fn start_waiting(&mut self, queue: &mut Queue) {
        while self.crew.has_room() && !self.world.halt.is_set() {
            if let Some(place) = queue.inputs.pop_front() {
                if let Some(aim) = self.read_of_input(place).await {
                    let work = self.ticket(place).work(self.world, aim);
                    self.crew.start_aside(Role::Input(place), Box::new(work));
                }
            } else if let Some((place, reached)) = queue.next_turn() {
                let address = self.world.estate.graph.address(place).clone();
                let ticket = Box::new(self.ticket(place));
                self.crew
                    .start(Role::Turn(place), address, Duty::Turn { ticket, reached });
            } else {
                return;
            }
        }
    }

    /// The read of a record that a planned node reads, if it is due and its provider can do it. A
    /// record that is left unread counts as such in the summary.
    async fn read_of_input(&self, place: usize) -> Option<Aim> {
        let node = &self.world.estate.nodes[place];
        let address = &node.decl.address;
        if node.decl.mode == Mode::Data || self.findings.is_read(address) {
            return None;
        }
        let look = Look {
            refresh: self.options.refresh,
            age: &node.age,
            own_age: node.own_age,
            looked_at: true,
            lock: None,
            provider_config: None,
        };
        read_cause(self.findings.records.at(place)?, &look, self.findings.now)?;
        let key = &node.decl.offered.provider_key;
        self.world.run_errands(Reader::Instance(key)).await.ok()?;
        let provider = self
            .world
            .evaluate(Configure(key.to_string()))
            .await
            .ok()?
            .ok()?;
        let aim = if self.findings.held.contains(address) {
            Aim::Read
        } else {
            Aim::Input
        };
        provider.is_known().then(|| aim(provider))
    }

    /// Notes what a node found in its turn. Answers whether the plan looks at its inputs.
    fn take_turn(&mut self, place: usize, finding: Finding) -> Result<bool, RunError> {
        let estate = &self.world.estate;
        let decl = &estate.nodes[place].decl;
        let looks = match &finding {
            Finding::Asked(report) => report.planned,
            other => matches!(other, Finding::Judged(Verdict::Deferred { .. })),
        };
        match finding {
            Finding::Judged(Verdict::Held) => {
                self.findings.held.insert(decl.address.clone());
            }
            Finding::Judged(Verdict::Rewrite(causes)) => {
                self.findings.rewrite(estate, place, causes)?
            }
            Finding::Judged(Verdict::Answered { hash, answer }) => {
                self.findings.answered(estate, place, (hash, answer))
            }
            Finding::Judged(Verdict::Deferred { planned, causes }) => {
                self.findings.deferred(estate, place, (planned, causes))
            }
            other => match self.take_answer(place, other) {
                Some((_, Planned::Same { reasons, .. })) => {
                    self.findings.same.insert(place, reasons);
                }
                Some((address, Planned::Entry(entry))) => {
                    if let (Mode::Data, Some(hash)) = (decl.mode, &entry.frozen.config_hash) {
                        self.answers.insert(
                            address,
                            (hash.to_string(), Arc::clone(&entry.frozen.planned)),
                        );
                    }
                    self.findings.entries.insert(place, entry);
                }
                None => {}
            },
        }
        Ok(looks)
    }
}
