//! Finds the commits between the last finished job and this one, and reads those that matter.
//!
//! Read next: `actors/graph/skipped.rs` replays them on the records.

use super::commits;
use crate::context::Context;
use crate::error::Error;
use crate::platform::git::{Git, Range, Snapshot, Step, is_source};
use pravo_actors::{Installed, Relation, Skipped, SkippedText, Trunk};
use pravo_spec::CachedConfig;
use pravo_state::newest::Finished;
use pravo_state::transaction::short_hash;
use pravo_state::{Diagnostic, Mode, Newest};
use pravo_store::Records;
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// The words with which a commit acts on records or policies, in either language. If no record is
/// removed, the commits are read only if one of them edits such a line.
const WORDS: [&str; 8] = [
    "moved",
    "removed",
    "import",
    "from",
    "destroy",
    "prevent_destroy",
    "Policy",
    "rule",
];

/// A job, with all that is needed to read other commits.
pub(super) struct Job<'a> {
    pub(super) context: &'a Context,
    pub(super) trunk: &'a Trunk,
    pub(super) specification: &'a CachedConfig,
    pub(super) installed: &'a BTreeMap<String, Installed>,
    pub(super) records: &'a Records,
}

impl Job<'_> {
    /// Returns the effects of the skipped commits, or `None` if there is certain to be none.
    pub(super) fn replay_skipped(&self, newest: &Newest) -> Option<Skipped> {
        let holder = self.context.holder();
        let finished = self.trunk.skipped_since(&holder, newest)?;
        let own = holder.commit.map(|it| it.hash);

        let mut gaps = Vec::new();
        let texts = match self.read_since(&finished, own.as_deref(), &mut gaps) {
            Ok(texts) => texts,
            Err(problem) => {
                gaps.push(Diagnostic::warning(problem));
                None
            }
        };

        let all = texts.as_deref().unwrap_or_default();
        let mut skipped = Skipped::replay(all, own.as_deref(), self.records);
        let is_complete = texts.is_some() && gaps.is_empty();
        skipped.rules = is_complete.then(|| all.iter().flat_map(SkippedText::rules).collect());
        skipped.gaps = gaps;
        Some(skipped)
    }

    /// Returns the texts since a finished job, the oldest first, unless none of them can matter.
    /// Those that can't be read are added to `gaps`.
    ///
    /// # Errors
    /// Returns a sentence if git does not have them.
    fn read_since(
        &self,
        finished: &Finished,
        own: Option<&str>,
        gaps: &mut Vec<Diagnostic>,
    ) -> Result<Option<Vec<SkippedText>>, String> {
        let (Some(last), Some(own)) = (finished.commit.as_deref(), own) else {
            return Err(
                "without git, the commits since the last finished job are not known".into(),
            );
        };
        commits::refuse_cached_root(self.context)?;

        let lacking = || {
            format!(
                "this clone lacks the history since commit {}, whose job was the last to finish; \
                 fetch it, for example with \"git fetch --unshallow\"",
                short_hash(last)
            )
        };
        if self.trunk.ancestry.relations(own, &[last]) == [Relation::Unknown] {
            return Err(lacking());
        }

        let git = Git::new(&self.context.root, &self.context.platform).at_top()?;
        let range = Range::new(&git, last, own).ok_or_else(lacking)?;
        if !self.has_undeclared_resource() && !range.mentions(&WORDS)? {
            return Ok(None);
        }
        self.read_steps(&git, &range.steps()?, gaps).map(Some)
    }

    fn has_undeclared_resource(&self) -> bool {
        let nodes = self.specification.nodes().iter();
        let declared = HashSet::<_>::from_iter(nodes.map(|it| &it.address));
        let mut resources = self.records.values().filter(|it| it.mode == Mode::Managed);
        resources.any(|it| !it.addresses().all(|address| declared.contains(address)))
    }

    /// Goes back from this job's commit. The one before a commit has the same text, unless that
    /// commit has changed a file which its own text may read.
    fn read_steps(
        &self,
        git: &Git,
        steps: &[Step],
        gaps: &mut Vec<Diagnostic>,
    ) -> Result<Vec<SkippedText>, String> {
        let mut texts = Vec::<SkippedText>::new();
        let mut sources = Some(Sources::of(self.context, self.specification));

        for (newer, Step { commit, .. }) in steps.iter().zip(steps.iter().skip(1)) {
            if sources.as_ref().is_some_and(|it| !it.are_changed_by(newer)) {
                if let Some(text) = texts.last_mut() {
                    text.add_parent(commit.clone());
                }
                continue;
            }

            sources = None;
            let snapshot = match Snapshot::of(git, commit) {
                Ok(snapshot) => Arc::new(snapshot),
                Err(problem) => {
                    gaps.push(unreadable(commit, &Error::failed(problem)));
                    continue;
                }
            };
            commits::refuse_generated_sources(self.context, self.specification, &snapshot)?;

            match self.read(commit, &snapshot) {
                Ok(Some((text, read))) => {
                    texts.push(text);
                    sources = Some(read);
                }
                Ok(None) => {}
                // Its job would have failed in a queue too.
                Err(error) if is_own_fault(&snapshot, &error) => {
                    let commit = short_hash(commit);
                    let text = format!("commit {commit} has errors, and is passed over");
                    gaps.push(Diagnostic::warning(text));
                }
                Err(error) => gaps.push(unreadable(commit, &error)),
            }
        }

        texts.reverse();
        Ok(texts)
    }

    fn read(
        &self,
        commit: &str,
        files: &Arc<Snapshot>,
    ) -> Result<Option<(SkippedText, Sources)>, Error> {
        let context = self.context.for_snapshot(Arc::clone(files));
        let Some(mut specification) = commits::load(&context)? else {
            return Ok(None);
        };

        let sources = Sources::of(self.context, &specification);
        let text = SkippedText::read(
            commit.into(),
            &mut specification,
            self.installed,
            self.records,
        )?;
        Ok(Some((text, sources)))
    }
}

/// The files that a text has read, and the directories in which another source file would count.
struct Sources {
    files: BTreeSet<PathBuf>,
    directories: BTreeSet<PathBuf>,
}

impl Sources {
    fn of(context: &Context, specification: &CachedConfig) -> Self {
        let files = BTreeSet::from_iter(commits::files_of(context, specification));
        let directories = files.iter().filter_map(|it| it.parent());
        let directories = directories.chain(context.root.ancestors());
        Self {
            directories: directories.map(Path::to_owned).collect(),
            files,
        }
    }

    fn are_changed_by(&self, step: &Step) -> bool {
        step.changed.iter().any(|path| {
            let is_near = path
                .parent()
                .is_some_and(|it| self.directories.contains(it));
            let has_values = path.to_string_lossy().contains(".tfvars");
            self.files.contains(path) || is_source(path) && (is_near || has_values)
        })
    }
}

/// Returns true if a commit can't be read because its text is wrong, whatever is installed.
fn is_own_fault(snapshot: &Snapshot, error: &Error) -> bool {
    let mut mistakes = error.diagnostics().iter().flat_map(Diagnostic::mistakes);
    matches!(error, Error::Specification(_))
        && !mistakes.any(|it| it.code() == Some(pravo_spec::codes::PACKAGE))
        && !snapshot.lacks_installation.load(Ordering::Relaxed)
}

fn unreadable(commit: &str, error: &Error) -> Diagnostic {
    let commit = short_hash(commit);
    Diagnostic::error(format!("commit {commit} can't be evaluated here:"))
        .with_causes(error.diagnostics())
        .with_help(Skipped::advice(&commit))
}
