//! Finds the commits between the last finished job and this one, and replays them.
//!
//! Whatever can't be found or read becomes a gap, and a gap proves nothing.
//!
//! Read next: `skipped/reader.rs` reads one commit, and `actors/replay.rs` follows the records.

mod imports;
mod reader;
mod sources;
mod unit;

use super::commits;
use super::pending::PendingRun;
use crate::context::Context;
use crate::error::Error;
use crate::platform::git::{Git, Range, Step};
use pravo_actors::{CommitContent, HistoryGap, Replay, SkippedEffects};
use pravo_model::NewestJobMark;
use pravo_model::newest::FinishedJob;
use pravo_model::transaction::short_hash;
use pravo_team::{CommitRange, CommitRole, TrunkOptions};
use reader::{CommitReader, EvaluatedCommit};
use std::collections::HashMap;
use std::rc::Rc;

/// Stands in for the hash of the commits that the clone lacks.
const MISSING: &str = "unknown";

/// Returns the effects of the skipped commits, or `None` if there is certain to be none.
///
/// # Errors
/// Fails if this job's own text is wrong.
pub(super) fn replay(
    pending_run: &PendingRun<'_>,
    trunk: &TrunkOptions,
    newest: &NewestJobMark,
) -> Result<Option<SkippedEffects>, Error> {
    let holder = pending_run.context.holder();
    let Some(commit_range) = trunk.commit_range(&holder, newest) else {
        return Ok(None);
    };
    let finished = &commit_range.finished;
    let own = holder.commit.as_ref().map(|it| it.hash.as_str());

    // The states that other commits read are no inputs of this job.
    let context = &pending_run
        .context
        .without_planned_outputs()
        .with_current_outputs();
    let history = find_history(context, finished, own);
    let base = history
        .as_ref()
        .ok()
        .and_then(|(_, range)| range.finished.as_deref());
    let mut replay = Replay::new(&pending_run.loaded, base);

    let parents = match &history {
        Ok((git, range)) => {
            let reader = CommitReader::new(context, pending_run, git, finished.commit.is_none());
            add_commits(&mut replay, &reader, range, &commit_range)
        }
        Err(_) if commit_range.is_next => return Ok(None),
        Err(gap) => {
            if !gap.may_import {
                context.warn_once(format!(
                    "this first job looks for no skipped import: {}",
                    gap.summary
                ));
            }
            replay.add(
                MISSING,
                &[],
                CommitContent::Unread(gap.clone().into()).into(),
            );
            vec![MISSING.to_owned()]
        }
    };
    if replay.is_empty() {
        return Ok(None);
    }

    let text = pending_run.context.cached_config()?;
    let installed = commits::providers_for(context, &text, &text, &pending_run.loaded.records)?;
    let text = replay.read(&parents, Box::new(text), installed)?;
    let mut skipped = replay.finish(own, &parents, &text);

    if commit_range.merges_drafts && !commit_range.is_next {
        skipped.take_as_drafts();
    }
    Ok(Some(skipped))
}

/// Returns the commits up to this job's own, or the gap if any of them is missing.
pub(crate) fn find_history(
    context: &Context,
    finished: &FinishedJob,
    own: Option<&str>,
) -> Result<(Git, Range), HistoryGap> {
    let commit_range = match (&finished.commit, finished.number) {
        (Some(commit), _) => format!(
            "since commit {}, whose job was the last to finish",
            short_hash(commit)
        ),
        (None, Some(number)) => format!("since job {number}, which was the last to finish"),
        (None, None) => format!("before commit {}", short_hash(own.unwrap_or_default())),
    };
    let gap = |summary: String, help: &str| HistoryGap {
        summary,
        causes: Vec::new(),
        help: help.to_owned(),
        may_import: finished.commit.is_some() || finished.number.is_some(),
    };
    let unknown = |why: String| {
        let help = "run the jobs in between first, or run this job in a clone with the history";
        gap(
            format!("the commits are not known {commit_range}: {why}"),
            help,
        )
    };
    let own = own.ok_or_else(|| unknown("the root is not in a git repository".to_owned()))?;

    let git = context.git().at_top().map_err(unknown)?;
    let number = context.holder().sequence;
    let find = if number.is_some() {
        Range::find_or_fetch
    } else {
        Range::find
    };
    let range = find(&git, finished, own).map_err(unknown)?;

    // Only a number shows that a first job may have overtaken another.
    let may_skip = finished.commit.is_some() || number > Some(1);
    if may_skip && !range.is_whole {
        let tried = number.map_or("", |_| ", and can't fetch it");
        let summary = format!("this clone lacks the history {commit_range}{tried}");
        let help = "run \"git fetch --unshallow\", or the jobs in between; then run this job again";
        return Err(gap(summary, help));
    }
    Ok((git, range))
}

/// Adds the commits before this job's own, and returns the parents of that. A commit is read only
/// if it differs from each parent in a file which that parent has read.
fn add_commits(
    replay: &mut Replay<'_>,
    reader: &CommitReader<'_>,
    range: &Range,
    commit_range: &CommitRange,
) -> Vec<String> {
    let Some((own, earlier)) = range.steps.split_last() else {
        return Vec::new();
    };

    let roles = commit_range.roles(&Vec::from_iter(earlier.iter().map(|it| it.commit.as_str())));
    let mut reads = HashMap::<&String, Rc<EvaluatedCommit>>::new();
    for (step, role) in earlier.iter().zip(roles) {
        let Step {
            commit,
            parents,
            edits,
        } = step;
        tracing::debug!(commit, ?role, "following an earlier commit");
        let read_anew = || reader.read(replay, step, role, range.finished.as_ref() == Some(commit));

        let mut before = parents.iter().map(|it| &reads[it]).zip(edits);
        let unchanged = before.find(|(read, edits)| !reader.is_outdated(read, edits));
        let read = match (unchanged, parents.first(), role) {
            (Some((read, _)), ..) => Rc::clone(read),
            (_, None, _) | (.., CommitRole::Skipped) => read_anew().into(),
            (_, Some(parent), _) => {
                let text = (role == CommitRole::Attempted)
                    .then(read_anew)
                    .filter(EvaluatedCommit::has_text);
                text.unwrap_or_else(|| reads[parent].passed_on()).into()
            }
        };
        replay.add(commit, parents, Rc::clone(&read.content));
        reads.insert(commit, read);
    }
    own.parents.clone()
}
