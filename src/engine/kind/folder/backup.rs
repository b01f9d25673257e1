//! Keeps the records that an edit of a folder's state removes or overwrites, as a recovery file.

use crate::context::Context;
use crate::error::Error;
use crate::invocation::write;
use crate::storage::{IGNORE_FILE, IGNORED};
use pravo_model::{Address, Record, Revision, TransactionId};
use pravo_store::recovery::{FailedWrite, Origin, Recovery};
use pravo_store::{Records, State, Versioned};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

const DIRECTORY: &str = ".pravo/backups";

/// The time for which a file is kept. A limit on their number would lose the first of a long loop.
const LIFETIME: Duration = Duration::from_secs(30 * 24 * 3600);

/// Makes the backups of a stored state.
pub(crate) struct Backup<'a> {
    pub(crate) context: &'a Context,
    pub(crate) state: &'a State,
}

impl Backup<'_> {
    /// Saves the writes that undo an edit, runs it, and says how to undo it. `written` has each new
    /// record with the one that it replaces.
    pub(crate) fn around_edit(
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
        if writes.iter().all(|it| it.record.is_none()) {
            return edit();
        }

        let recovery = Recovery {
            txn: TransactionId::make(&*context.clock()),
            lineage: self.state.lineage().unwrap_or_default().to_owned(),
            created: context.now(),
            writes,
            records: Vec::new(),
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
            remove_expired(&context.root.join(DIRECTORY));
        }
        result
    }

    /// Like [`Backup::around_edit`], for an import that puts `new` records in place of all.
    pub(crate) fn around_import(
        &self,
        old: &Records,
        new: &BTreeMap<Address, Record>,
        edit: impl FnOnce() -> Result<(), Error>,
    ) -> Result<(), Error> {
        let written = Vec::from_iter(
            new.values()
                .map(|it| (it, old.get(&it.addr).map(AsRef::as_ref))),
        );
        let removed = old.values().filter(|it| !new.contains_key(&it.addr));
        self.around_edit(
            &written,
            &Vec::from_iter(removed.map(|it| Versioned::clone(it))),
            edit,
        )
    }

    fn save(&self, recovery: &Recovery) -> io::Result<PathBuf> {
        let root = &self.context.root;

        // In a checkout that can't be written, the file goes to the temporary directory.
        if write(&root.join(IGNORE_FILE), IGNORED.as_bytes(), 0o644).is_ok() {
            fs::create_dir_all(root.join(DIRECTORY))?;
        }
        recovery.save_anywhere(&root.join(DIRECTORY), &**self.state.objects(), Origin::Edit)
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

/// A file that can't be removed is tried again after the next edit.
fn remove_expired(directory: &Path) {
    for entry in fs::read_dir(directory).into_iter().flatten().flatten() {
        let written = entry.metadata().and_then(|it| it.modified());
        if written.is_ok_and(|it| it.elapsed().is_ok_and(|age| age > LIFETIME)) {
            fs::remove_file(entry.path()).ok();
        }
    }
}
