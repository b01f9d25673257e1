//! Keeps the records that an edit of a folder's state removes or overwrites, as a recovery file.

use super::edited::EditTarget;
use crate::error::Error;
use crate::invocation::write;
use crate::storage::{IGNORE_FILE, IGNORED};
use pravo_model::{Record, Revision, TransactionId};
use pravo_store::Versioned;
use pravo_store::recovery::{FailedWrite, Recovery};
use std::path::{Path, PathBuf};
use std::{fs, io};

const DIRECTORY: &str = ".pravo/backups";

/// The number of files that are kept.
const MAX_BACKUPS: usize = 20;

impl EditTarget<'_> {
    /// Saves the writes that undo an edit, runs it, and says how to undo it. `written` has each new
    /// record with the one that it replaces.
    pub(super) fn with_backup(
        &self,
        written: &[(&Record, Option<&Versioned<Record>>)],
        removed: &[Versioned<Record>],
        edit: impl FnOnce() -> Result<(), Error>,
    ) -> Result<(), Error> {
        let context = self.context;
        let removed = removed.iter().filter(|it| !it.origin.provider.is_empty());
        let mut writes =
            Vec::from_iter(removed.map(|old| undoing(old, Revision::none(), Some(old))));
        for (new, old) in written {
            let count = new.revision.max(old.map_or(0, |it| it.revision) + 1);
            writes.push(undoing(new, Revision { count, ..new.at() }, *old));
        }
        if !self.is_stored() || !context.is_folder() || writes.iter().all(|it| it.record.is_none())
        {
            return edit();
        }

        let recovery = Recovery {
            txn: TransactionId::make(&*context.clock()),
            lineage: self.state.lineage().unwrap_or_default().to_owned(),
            created: context.now(),
            writes,
        };
        let file = self
            .save(&recovery)
            .map_err(|error| format!("cannot write a backup to {DIRECTORY}: {error}"))?;

        // An edit that fails halfway needs its backup too.
        let result = edit();
        if matches!(result, Err(Error::Locked(_))) {
            fs::remove_file(file).ok();
        } else {
            let name = file.strip_prefix(&context.root).unwrap_or(&file).display();
            context.warn(&format!(
                "to undo this edit, run {}",
                context.command(&format!("state recover {name}"))
            ));
            remove_oldest(&context.root.join(DIRECTORY));
        }
        result
    }

    fn save(&self, recovery: &Recovery) -> io::Result<PathBuf> {
        let root = &self.context.root;

        // In a checkout that can't be written, the file goes to the temporary directory.
        if write(&root.join(IGNORE_FILE), IGNORED.as_bytes(), 0o644).is_ok() {
            fs::create_dir_all(root.join(DIRECTORY))?;
        }
        recovery.save_anywhere(&root.join(DIRECTORY), &**self.state.objects())
    }
}

/// Returns the write that puts the `old` record back. Its revision rises, as a seal demands.
fn undoing(edited: &Record, expects: Revision, old: Option<&Versioned<Record>>) -> FailedWrite {
    FailedWrite {
        addr: edited.addr.clone(),
        record: old.map(|old| Record {
            revision: old.revision.max(expects.count) + 1,
            ..old.value.clone()
        }),
        expects,
    }
}

/// The names sort by time. A file that can't be removed is tried again after the next edit.
fn remove_oldest(directory: &Path) {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    let mut files = Vec::from_iter(entries.map(|it| it.path()));
    files.sort();
    for file in files.iter().rev().skip(MAX_BACKUPS) {
        fs::remove_file(file).ok();
    }
}
