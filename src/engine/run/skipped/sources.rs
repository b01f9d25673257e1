//! Tells if a commit may differ from its parent in anything that the root reads.

use crate::platform::git::{Edit, EditKind, Snapshot, is_source};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The files on which the result of reading a commit depends.
pub(super) enum Sources {
    Listed {
        /// The files and directories that were opened or looked for, behind any links.
        paths: BTreeSet<PathBuf>,
        /// The directories in which a further file would count.
        directories: BTreeSet<PathBuf>,
    },
    /// The read has failed, and only another source file or link can fix that.
    AnySource,
    Unknown,
}

impl Sources {
    /// Returns what a root has read of a snapshot.
    pub(super) fn of(root: &Path, snapshot: &Snapshot) -> Self {
        let paths = snapshot.located();
        let near = paths
            .iter()
            .flat_map(|it| it.ancestors())
            .chain(root.ancestors());
        Self::Listed {
            directories: near.map(Path::to_owned).collect(),
            paths,
        }
    }

    pub(super) fn are_changed_by(&self, edits: &[Edit]) -> bool {
        let mut edits = edits.iter();
        match self {
            Self::Unknown => true,
            Self::AnySource => edits.any(|it| it.kind == EditKind::Link || is_source(&it.path)),
            Self::Listed { paths, directories } => edits.any(|Edit { path, kind }| {
                let is_near = path.parent().is_some_and(|it| directories.contains(it));
                let is_found = match kind {
                    EditKind::Link => true,
                    EditKind::Presence => is_near || path.ancestors().any(|it| paths.contains(it)),
                    EditKind::Content => paths.contains(path),
                };

                // These are read without being listed: CUE that a tag leaves out, and pins.
                let is_unlisted = path
                    .extension()
                    .is_some_and(|it| it == "cue" || it == "lock");
                is_found || is_near && is_unlisted || path.iter().any(|it| it == "cue.mod")
            }),
        }
    }
}
