//! Finds the states that a root reads, without opening any.

use crate::context::{Context, UpstreamState};
use crate::error::Error;
use crate::other_roots::StateId;
use crate::project::Project;
use pravo_model::OutputNames;
use pravo_spec::RemoteRead;
use std::collections::BTreeMap;

/// The states of other roots that one root reads.
#[derive(Clone, Default)]
pub(crate) struct Reads {
    pub(crate) states: BTreeMap<StateId, Read>,
    /// The blocks whose states are not known, with the outputs that are read from them.
    pub(crate) unknown: BTreeMap<String, OutputNames>,
    /// The error that may hide further reads.
    pub(crate) error: Option<Error>,
}

#[derive(Clone, Default)]
pub(crate) struct Read {
    /// The state as the reader names it.
    pub(crate) shown: String,
    pub(crate) names: OutputNames,
}

impl Reads {
    /// Finds the reads without a plan. `may_read_states` is false if the text shows that there is
    /// none.
    pub(crate) fn of(project: &Project, may_read_states: bool) -> Self {
        let mut reads = Self::default();
        if may_read_states {
            let context = Context::begin(project);
            let (found, error) = context.kind.remote_reads(&context);
            reads.add_blocks(&context, found);
            reads.error = error;
        }
        reads
    }

    pub(crate) fn add_blocks(&mut self, context: &Context, blocks: Vec<RemoteRead>) {
        for read in blocks {
            match read.source.map(|it| UpstreamState::of(&it, context)) {
                Some(Ok(Some(upstream))) => self.add(context, &upstream, &read.names),
                Some(Ok(None)) => {}
                Some(Err(_)) | None => drop(self.unknown.insert(read.block, read.names)),
            }
        }
    }

    pub(crate) fn add(&mut self, context: &Context, upstream: &UpstreamState, names: &OutputNames) {
        let read = self.states.entry(upstream.id(context)).or_default();
        read.shown = upstream.to_string();
        read.names.merge(names);
    }

    pub(crate) fn are_all_known(&self) -> bool {
        self.unknown.is_empty() && self.error.is_none()
    }
}
