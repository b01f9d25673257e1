//! Keeps the results that the state has not taken in a recovery file, and refuses to go on without
//! them. An apply that ignored such a file would create its objects a second time.

mod git;

use crate::codes;
use crate::loaded::LoadedState;
use crate::run::{ErrorKind, RunError};
use pravo_model::diagnostic::shell_word;
use pravo_model::{Address, ClockAndRng, Diagnostic, ProcessStatus, Spelling, TransactionId};
use pravo_store::recovery::{FailedWrite, Origin, Recovery};
use pravo_store::{Error, Locker, State};
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The number of resources that a message names.
const MAX_NAMED: usize = 3;

/// The recovery files of a root.
pub struct Files<'a> {
    /// The directory of the root.
    pub root: &'a Path,
    /// The spelling of its addresses and commands.
    pub spelling: &'a Spelling,
    /// Decrypts a file of a sealed state, and returns any other as it is.
    pub unseal: &'a dyn Fn(Vec<u8>) -> Result<Vec<u8>, String>,
}

impl Files<'_> {
    /// Checks that the state has all that earlier applies have left in such files.
    ///
    /// # Errors
    /// Names each file that has something else, or that can't be read.
    pub fn check(&self, locker: &Locker, loaded: &LoadedState) -> Result<(), RunError> {
        let locks = loaded.rest.iter().flat_map(|rest| &rest.locks);
        let paths = Recovery::find(self.root, locks.filter_map(|lock| lock.txn.as_ref()));
        if !paths.is_empty() {
            git::hide_files(self.root);
        }

        let errors = paths
            .iter()
            .filter_map(|path| self.error_for(path, locker, loaded));
        RunError::all(errors.collect()).map_or(Ok(()), Err)
    }

    fn error_for(&self, path: &Path, locker: &Locker, loaded: &LoadedState) -> Option<RunError> {
        let name = shown(self.root, path);
        let failure =
            |kind, error: Diagnostic| Some(RunError::of(kind, error.with_code(codes::UNRECOVERED)));
        let unreadable = |problem: String| {
            let help = "it may have records that the state lacks; if it is not needed, remove it";
            let error = Diagnostic::error(format!("{name} {problem}")).with_help(help);
            failure(ErrorKind::Failed, error)
        };

        let bytes = match std::fs::read(path) {
            Ok(bytes) => bytes,
            // An apply that was only slow has removed its file meanwhile.
            Err(error) if error.kind() == io::ErrorKind::NotFound => return None,
            Err(error) => return unreadable(format!("can't be read: {error}")),
        };
        let is_dealt_with = Recovery::is_recovered(self.root, &bytes);
        let recovery = match (self.unseal)(bytes.clone()).and_then(|it| Recovery::parse(&it)) {
            Ok(recovery) if locker.state().lineage() == Some(&recovery.lineage) => recovery,
            Err(problem) if !is_dealt_with => return unreadable(problem),
            _ => return None,
        };

        let mut locks = loaded.rest.iter().flat_map(|rest| &rest.locks);
        let is_running = locks.any(|lock| {
            lock.txn.as_ref() == Some(&recovery.txn)
                && locker.process_status(&lock.holder) == ProcessStatus::Alive
        });
        if !is_running && recovery.has_landed(&loaded.records) {
            std::fs::remove_file(path).ok();
            return None;
        }

        let missing = recovery.missing_from(&loaded.records);
        if is_dealt_with || missing.is_empty() {
            // Without the note, the file is only read again next time.
            Recovery::note_as_recovered(self.root, &bytes).ok();
            return None;
        }

        let resources = self.spelling.few(missing, MAX_NAMED);
        if is_running {
            let error = Diagnostic::error(format!(
                "a running apply has yet to record what it did to {resources}"
            ));
            return failure(
                ErrorKind::Locked,
                error.with_help("wait for it with -lock-timeout"),
            );
        }
        let mut error = Diagnostic::error(format!(
            "the state lacks what an earlier apply did to {resources}, which is kept in {name}"
        ));
        error.suggest_bare(
            "record it first",
            &self.spelling.command_hints,
            &command(&name),
        );
        failure(ErrorKind::Failed, error)
    }
}

/// The recovery file of a running apply. It has the writes that have failed, and those that take
/// long, since the process may be killed while it waits for them.
pub(crate) struct OwnFile {
    root: PathBuf,
    txn: TransactionId,
    state: State,
    clock: Arc<dyn ClockAndRng>,
    failed: Vec<FailedWrite>,
    delayed: BTreeMap<Address, FailedWrite>,
    /// True once a write has found that the bucket is gone. The file then has all records.
    is_bucket_gone: bool,
    path: Option<PathBuf>,
}

impl OwnFile {
    pub(crate) fn new(
        root: PathBuf,
        txn: TransactionId,
        state: State,
        clock: Arc<dyn ClockAndRng>,
    ) -> Self {
        Self {
            root,
            txn,
            state,
            clock,
            failed: Vec::new(),
            delayed: BTreeMap::new(),
            is_bucket_gone: false,
            path: None,
        }
    }

    /// Adds a write that has failed. Returns the name of the file.
    pub(crate) fn add_failed(&mut self, write: FailedWrite, error: &Error) -> io::Result<String> {
        self.is_bucket_gone |= error.is_missing_bucket();
        self.delayed.remove(&write.addr);
        self.failed.push(write);
        self.save()
    }

    /// Adds a write that is still being tried.
    pub(crate) fn add_delayed(&mut self, write: FailedWrite) -> io::Result<()> {
        self.delayed.insert(write.addr.clone(), write);
        self.save().map(drop)
    }

    /// Takes out the delayed write of a node, if it has one. An empty file is removed.
    pub(crate) fn remove_delayed(&mut self, node: &Address) -> io::Result<()> {
        if self.delayed.remove(node).is_none() {
            return Ok(());
        }
        if self.delayed.is_empty() && self.failed.is_empty() {
            return self.path.take().map_or(Ok(()), std::fs::remove_file);
        }
        self.save().map(drop)
    }

    fn save(&mut self) -> io::Result<String> {
        let state = &self.state;
        let writes = self.failed.iter().chain(self.delayed.values());
        let kept = self.is_bucket_gone.then(|| state.kept_records());
        let recovery = Recovery {
            records: kept
                .iter()
                .flatten()
                .map(|(_, it)| it.value.clone())
                .collect(),
            txn: self.txn.clone(),
            lineage: state.lineage().unwrap_or_default().to_owned(),
            created: self.clock.now(),
            writes: writes.cloned().collect(),
        };

        if self.path.is_none() {
            git::hide_files(&self.root);
        }
        let path = recovery.save_anywhere(&self.root, state.objects().as_ref(), Origin::Apply)?;
        Ok(shown(&self.root, self.path.insert(path)))
    }
}

/// Returns the command that recovers a file.
pub(crate) fn command(name: &str) -> String {
    format!("state recover {}", shell_word(name))
}

fn shown(root: &Path, path: &Path) -> String {
    let relative = path.strip_prefix(root).unwrap_or(path);
    relative.display().to_string()
}
