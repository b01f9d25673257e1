//! Follows each record through the skipped commits, from the oldest to this job's.
//!
//! Say that a skipped commit moves `db` to `main`, and the next one deletes the `moved` block. This
//! job sees only `main`, and would destroy `db`. A *replayed record* is that record as a queue
//! would have left it after one commit, so the last one tells the plan to move it.
//!
//! A record may have taken several paths: git does not say which parent of a merge was the trunk,
//! and Terraform's file does not say which commits were applied to it. All paths are kept. The plan
//! follows them only if they agree, and is checked against each.

mod text;

pub use text::SkippedText;

use crate::graph::skipped::{
    HistoryGap, ReplayConflict, ReplayOutcome, ReplayPath, ReplayedRecord, SkippedEffects,
    StartEvidence, newly_ignored,
};
use crate::graph::{PluginInfo, ResourceGraph, applied_records};
use crate::loaded::LoadedState;
use crate::run::RunError;
use pravo_model::transaction::short_hash;
use pravo_model::{Address, Mode, Name, Record};
use pravo_spec::Specified;
use pravo_store::{Records, RunningApply, Versioned};
use std::collections::{BTreeMap, HashMap, HashSet};
use std::rc::Rc;
use std::sync::Arc;

/// The root as one commit has it. A commit that leaves the root alone shares that of its parent.
pub enum CommitContent {
    /// The commit was evaluated.
    Text(Box<SkippedText>),
    /// The commit has an error that would have failed its own job too.
    Broken,
    /// The commit may have done anything.
    Unread(Arc<HistoryGap>),
}

/// A replay in progress. Each commit is added after its parents.
pub struct Replay<'a> {
    records: Records,
    running: &'a [RunningApply],
    /// The commit of the last finished job.
    finished: Option<&'a str>,
    /// The commits that a record or a running apply names.
    named: HashSet<Name>,
    /// The content of each commit, and the replayed records after it.
    after: HashMap<String, (Rc<CommitContent>, Rc<Traces>)>,
    result: SkippedEffects,
}

type Traces = BTreeMap<Subject, Vec<ReplayedRecord>>;

/// The thing that a replay follows, by its first address.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Subject {
    Record(Address),
    Import(Address),
    /// The record that the running apply of a commit is about to write.
    Held(Name, Address),
}

impl<'a> Replay<'a> {
    /// Begins with the state as it is. `finished` is the last commit that was fully applied.
    pub fn new(loaded: &'a LoadedState, finished: Option<&'a str>) -> Self {
        let records = applied_records(&loaded.records);
        let running = loaded.rest.as_ref().map_or(&[][..], |it| &it.running);

        let mut named = HashSet::from_iter(running.iter().filter_map(commit_of).map(Name::from));
        named.extend(records.values().filter_map(|it| it.extras.commit.clone()));
        Self {
            records,
            running,
            finished,
            named,
            after: HashMap::new(),
            result: SkippedEffects::default(),
        }
    }

    /// Evaluates a commit with these parents. No provider is asked.
    ///
    /// # Errors
    /// Fails if the text is wrong with the recorded values, or has a type that is not installed.
    pub fn read(
        &self,
        parents: &[String],
        mut spec: Box<dyn Specified>,
        installed: BTreeMap<String, PluginInfo>,
    ) -> Result<SkippedText, RunError> {
        // A loop may read a resource that this very commit moves, and may hold further moves.
        let records = self.moved_records(parents, &SkippedText::declared_by(spec.as_mut()));
        let planned = &BTreeMap::new();
        let graph = ResourceGraph::without_rounds(
            &mut *spec,
            installed,
            &records,
            planned,
            Default::default(),
        )?;

        let mut text = SkippedText::declared_by(spec.as_mut());
        let records = self.moved_records(parents, &text);
        text.configure(spec, &Arc::new(graph), records);
        Ok(text)
    }

    /// Adds a commit.
    pub fn add(&mut self, commit: &str, parents: &[String], content: Rc<CommitContent>) {
        let before = Vec::from_iter(parents.iter().map(|it| self.after[it].clone()));
        let is_shared = |other: &Rc<CommitContent>| Rc::ptr_eq(other, &content);
        let name = &Name::from(commit);

        // Most commits of a large repository leave this root alone, and share the records of their
        // parent. One that a record names is still needed as the start of its replay.
        if let [(old, _)] = &before[..]
            && is_shared(old)
            && !self.named.contains(name)
        {
            self.after.insert(commit.to_owned(), before[0].clone());
            return;
        }

        let mut replayed_records = Traces::new();
        for (old, all) in &before {
            for (subject, replayed_record) in each(all) {
                let next = if is_shared(old) {
                    replayed_record.clone()
                } else {
                    content.follow(name, replayed_record, self.record_of(subject))
                };
                next.join(replayed_records.entry(subject.clone()).or_default());
            }
        }
        self.start_records(name, &content, &mut replayed_records);
        self.start_held_nodes(name, &content, &mut replayed_records);

        // The imports and policies of the finished commit are in the state already.
        if self.finished != Some(commit) && !before.iter().any(|(old, _)| is_shared(old)) {
            self.note_edit(name, &content, &mut replayed_records);
        }
        self.after
            .insert(commit.to_owned(), (content, replayed_records.into()));
    }

    /// Returns true if no commit so far has changed the root.
    pub fn is_empty(&self) -> bool {
        self.result.last_edit.is_none()
    }

    /// Ends with this job's own commit.
    pub fn finish(
        mut self,
        commit: Option<&str>,
        parents: &[String],
        own: &SkippedText,
    ) -> SkippedEffects {
        let mut replayed_records = Traces::new();
        for (subject, replayed_record) in parents.iter().flat_map(|it| each(&self.after[it].1)) {
            replayed_record
                .clone()
                .join(replayed_records.entry(subject.clone()).or_default());
        }

        for (subject, replayed_records) in replayed_records {
            match subject {
                Subject::Import(_) => self.result.imports.extend(replayed_records),
                Subject::Held(by, node) => self.finish_held_node(&by, node, replayed_records, own),
                Subject::Record(home) => {
                    let record = Arc::clone(&self.records[&home]);

                    // If this very commit has written the record, the job is being run again. The
                    // earlier commits are behind that record, and must not move it a second time.
                    let is_own = commit.is_some() && record.extras.commit.as_deref() == commit;
                    let replayed_records = if is_own { Vec::new() } else { replayed_records };
                    self.finish_record(&record, replayed_records, own);
                }
            }
        }
        self.result
    }

    /// Starts to replay each record to which this commit may already be applied.
    fn start_records(&self, commit: &Name, content: &CommitContent, replayed_records: &mut Traces) {
        let is_finished = self.finished == Some(commit);

        for record in self.records.values().filter(|it| it.mode == Mode::Managed) {
            let all = replayed_records
                .entry(Subject::Record(record.addr.clone()))
                .or_default();
            let config = content.text().and_then(|it| it.configs.get(&record.addr));
            let fits = config.and_then(|it| it.is_that_of(record));

            // The strongest evidence comes first. A record from Terraform's file may be of any
            // commit, so the last finished job says nothing about it.
            let start = match content {
                _ if is_finished && !record.is_taken_over() => StartEvidence::Finished,
                _ if record.extras.commit.as_ref() == Some(commit) => StartEvidence::Named,
                _ if fits == Some(true) => StartEvidence::Fitting,
                CommitContent::Text(text) if text.resources.contains_key(&record.addr) => {
                    StartEvidence::Declared
                }
                CommitContent::Unread(_) => StartEvidence::Declared,
                _ if all.is_empty() => StartEvidence::Oldest,
                _ => continue,
            };

            // A job may have moved a record, and have failed before it could update the object.
            let mut replayed_record = ReplayedRecord::of_record(record, start);
            replayed_record.applied = if is_finished || fits != Some(false) {
                config.map(|it| it.arguments.clone())
            } else {
                all.first().and_then(|it| it.applied.clone())
            };
            if !is_finished {
                replayed_record = content.follow(commit, &replayed_record, Some(record));
            }
            replayed_record.join(all);
        }
    }

    /// Starts to replay each resource that the running job of a commit has locked. It may have no
    /// record yet, but will have one by the time that this job applies.
    fn start_held_nodes(
        &self,
        commit: &Name,
        content: &CommitContent,
        replayed_records: &mut Traces,
    ) {
        let Some(text) = content.text() else {
            return;
        };

        let applies = self
            .running
            .iter()
            .filter(|it| commit_of(it) == Some(commit));
        let held = applies.flat_map(|it| &it.nodes);
        for decl in held.filter_map(|it| text.resources.get(it)) {
            let replayed_record =
                ReplayedRecord::of_resource(decl, commit, text.arguments_of(&decl.address));
            replayed_records.insert(
                Subject::Held(commit.clone(), decl.address.clone()),
                vec![replayed_record],
            );
        }
    }

    /// Notes the imports, the policies or the errors of a commit that changes the root.
    fn note_edit(&mut self, commit: &Name, content: &CommitContent, replayed_records: &mut Traces) {
        let result = &mut self.result;
        result.last_edit = Some(commit.to_string());
        let text = match content {
            CommitContent::Text(text) => text,
            CommitContent::Broken => return result.broken.push(commit.to_string()),
            CommitContent::Unread(gap) => return result.gaps.push(Arc::clone(gap)),
        };

        for decl in text.resources.values().filter(|it| it.imports) {
            let all = replayed_records.entry(Subject::Import(decl.address.clone()));
            ReplayedRecord::of_resource(decl, commit, None).join(all.or_default());
        }
        if text.may_import {
            result
                .open_imports
                .push((commit.to_string(), text.open.clone()));
        }
        // A job records its policies at its end.
        let is_running = self.running.iter().any(|it| commit_of(it) == Some(commit));
        for (address, rule) in text.rules.iter().filter(|_| !text.has_run || is_running) {
            let name = format!("{address} of the skipped commit {}", short_hash(commit));
            result.rules.push((name, rule.clone()));
        }
    }

    fn finish_record(
        &mut self,
        record: &Record,
        replayed_records: Vec<ReplayedRecord>,
        own: &SkippedText,
    ) {
        let start = ReplayedRecord::of_record(record, StartEvidence::Named);
        let plain = own.apply_to(&start);
        let do_agree = replayed_records
            .iter()
            .all(|it| !it.differs_from(&replayed_records[0]));

        let mut paths = Vec::from_iter(
            replayed_records
                .into_iter()
                .map(|it| ReplayPath::to(own, it)),
        );
        for ReplayPath {
            replayed_record,
            end,
            is_certain,
        } in &mut paths
        {
            *is_certain |= do_agree;

            // The record is protected, and only a commit whose job has not run lifts that. This is
            // no reason to let a destroy pass.
            if plain.is_protected() && !end.is_protected() && !replayed_record.commit.is_empty() {
                let commit = replayed_record.commit.clone();
                replayed_record.add_conflict(ReplayConflict::Unprotected { commit });
            }
        }

        // The blocks of this job's own commit always win.
        if let Some(ReplayPath {
            replayed_record,
            end,
            ..
        }) = paths.first().filter(|_| do_agree)
        {
            let has_own_block =
                plain.address != start.address || plain.lifecycle.forget && !record.forget;
            let contradicts = end.address != plain.address || end.outcome != plain.outcome;
            if replayed_record.differs_from(&start) && !(has_own_block && contradicts) {
                self.result
                    .followed
                    .insert(record.addr.clone(), replayed_record.clone());
            }
        }

        // A path on which no commit has touched the record needs no check. The entry itself stays,
        // since it shows that the replay has seen this record.
        paths.retain(|it| {
            !it.replayed_record.commit.is_empty() || !it.replayed_record.conflicts.is_empty()
        });
        self.result.paths.insert(record.addr.clone(), paths);
    }

    fn finish_held_node(
        &mut self,
        by: &Name,
        node: Address,
        replayed_records: Vec<ReplayedRecord>,
        own: &SkippedText,
    ) {
        // If the running job makes the very object that this commit wants, no later plan will
        // destroy it, and so creates need not wait for it.
        let arguments = own.arguments_of(&node);
        if arguments.is_some() && replayed_records.iter().all(|it| it.applied == arguments) {
            self.result
                .held_alike
                .insert((by.to_string(), node.clone()));
        }

        for ReplayPath {
            replayed_record,
            end,
            ..
        } in replayed_records
            .into_iter()
            .map(|it| ReplayPath::to(own, it))
        {
            let has_left = replayed_record.address != node || replayed_record.has_ended();
            self.result.doubts_held_nodes |= !replayed_record.conflicts.is_empty()
                || has_left && own.resources.contains_key(&node)
                || end.outcome == ReplayOutcome::Supplanted;
        }
    }

    /// Returns the records, with a copy of each at any free address to which the commits move it.
    fn moved_records(&self, parents: &[String], text: &SkippedText) -> Records {
        let mut records = self.records.clone();
        for (subject, replayed_record) in parents.iter().flat_map(|it| each(&self.after[it].1)) {
            if let Subject::Record(home) = subject {
                let address = text.apply_to(replayed_record).address;
                records.entry(address).or_insert_with_key(|address| {
                    let mut moved = Versioned::clone(&self.records[home]);
                    moved.value.addr = address.clone();
                    Arc::new(moved)
                });
            }
        }
        records
    }

    fn record_of(&self, subject: &Subject) -> Option<&Record> {
        match subject {
            Subject::Record(home) => Some(&self.records[home].value),
            Subject::Import(_) | Subject::Held(..) => None,
        }
    }
}

impl CommitContent {
    fn text(&self) -> Option<&SkippedText> {
        match self {
            Self::Text(text) => Some(text),
            Self::Broken | Self::Unread(_) => None,
        }
    }

    fn follow(
        &self,
        commit: &Name,
        replayed_record: &ReplayedRecord,
        record: Option<&Record>,
    ) -> ReplayedRecord {
        match self {
            Self::Text(text) => text.follow(commit, replayed_record, record),
            Self::Broken => replayed_record.clone(),
            Self::Unread(gap) => {
                let mut replayed_record = replayed_record.clone();
                replayed_record.add_conflict(ReplayConflict::Unread(Arc::clone(gap)));
                replayed_record
            }
        }
    }
}

impl ReplayPath {
    /// Extends a replay to this job's commit. An edit that this commit also has is no conflict.
    fn to(own: &SkippedText, mut replayed_record: ReplayedRecord) -> Self {
        let end = own.apply_to(&replayed_record);
        let wanted = own
            .arguments_of(&end.address)
            .filter(|_| end.outcome == ReplayOutcome::Recorded);
        replayed_record.conflicts.retain(|conflict| match conflict {
            ReplayConflict::Edit { arguments, .. } => Some(arguments) != wanted.as_ref(),
            ReplayConflict::EditedInput { ignored, .. } => wanted
                .as_ref()
                .is_some_and(|it| !newly_ignored(&it.ignored, ignored).is_empty()),
            _ => true,
        });

        Self {
            is_certain: replayed_record.start >= StartEvidence::Finished,
            replayed_record,
            end,
        }
    }
}

fn each(replayed_records: &Traces) -> impl Iterator<Item = (&Subject, &ReplayedRecord)> {
    replayed_records.iter().flat_map(|(subject, all)| {
        all.iter()
            .map(move |replayed_record| (subject, replayed_record))
    })
}

fn commit_of(apply: &RunningApply) -> Option<&str> {
    Some(&apply.lock.holder.commit.as_ref()?.hash)
}
