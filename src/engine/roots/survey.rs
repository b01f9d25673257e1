//! Finds the state that each root writes and those that it reads, without opening any.

use super::{Member, Roots};
use crate::context::Context;
use crate::error::Error;
use crate::other_roots::StateId;
use crate::parallel::{self, Edges};
use crate::search::Reads;
use pravo_model::{Diagnostic, StateLocation};
use pravo_spec::Settings;
use std::collections::{BTreeMap, BTreeSet};

/// Stands for any workspace in the path of a state. No workspace can have this name.
const ANY_WORKSPACE: &str = "*";

/// The state that one root writes.
pub(super) struct WrittenState {
    pub(super) id: StateId,
    /// Its settings. If they do not load, `id` is only a guess.
    pub(super) settings: Option<Settings>,
    /// The state by which readers of its state file know it, if its own lies elsewhere.
    alias: Option<StateId>,
    /// The paths that a reader may have meant this root by. One may hold [`ANY_WORKSPACE`].
    similar: Vec<String>,
}

/// The root that writes each state.
pub(super) type StateWriters = BTreeMap<StateId, usize>;

impl Reads {
    /// Returns the other roots that the root `own` reads.
    pub(super) fn roots(&self, writers: &StateWriters, own: usize) -> BTreeSet<usize> {
        let all = self.states.keys().filter_map(|id| writers.get(id).copied());
        all.filter(|writer| *writer != own).collect()
    }
}

impl WrittenState {
    fn of(member: &Member) -> Self {
        let context = Context::begin(&member.project);
        let settings = context.kind.early_settings(&context).ok();

        // A broken root still has to block its readers, so its state is guessed from its last
        // `init`.
        let id = match &settings {
            Some(settings) => context.state_id(&settings.state),
            None => context.state_id(&context.kind.likely_state(&context)),
        };

        // A reader that names the wrong workspace gets no order. These paths let a warning say so.
        let mut locations = vec![Settings::default().state];
        if let Some(backend) = settings.as_ref().and_then(|it| it.backend.as_ref()) {
            let places = ["default", ANY_WORKSPACE].map(|name| backend.place.in_workspace(name));
            for file in places.into_iter().filter_map(|it| it.tfstate) {
                locations.push(file.usual_state());
                locations.extend(file.sheltered_state().map(StateLocation::Local));
            }
        }

        let similar = locations.iter().map(|it| context.state_id(it).path);
        let file = settings
            .as_ref()
            .and_then(|it| it.backend.as_ref()?.place.tfstate.as_ref());
        Self {
            alias: file.map(|it| context.state_id(&it.state_beside(context.host()))),
            similar: similar.chain([id.path.clone()]).collect(),
            id,
            settings,
        }
    }

    /// Returns true if a state differs from this one only in its workspace or its endpoint, or lies
    /// where this root would keep it by default.
    pub(super) fn is_near(&self, other: &StateId) -> bool {
        self.similar
            .iter()
            .any(|path| match path.split_once(ANY_WORKSPACE) {
                Some((before, after)) => {
                    let name = other
                        .path
                        .strip_prefix(before)
                        .and_then(|it| it.strip_suffix(after));
                    name.is_some_and(|it| !it.contains('/'))
                }
                None => *path == other.path,
            })
    }
}

impl Roots {
    pub(super) fn survey(&self) -> (Vec<WrittenState>, Vec<Reads>) {
        let survey = |member: &Member| {
            let written = WrittenState::of(member);
            (written, Reads::of(&member.project, member.may_read_states))
        };
        parallel::each(&self.members, self.options.parallel, survey)
            .into_iter()
            .unzip()
    }

    /// Returns the writer of each state, and fails if one has several.
    pub(super) fn writers(&self, written: &[WrittenState]) -> Result<StateWriters, Error> {
        let mut writers = StateWriters::new();
        let mut errors = Vec::new();
        for (index, own) in written.iter().enumerate() {
            if own.settings.is_some()
                && let Some(other) = writers.insert(own.id.clone(), index)
            {
                let error = Diagnostic::error(format!(
                    "{} and {} both write the state {}",
                    self.dir(other),
                    self.dir(index),
                    own.id.path
                ));
                errors.push(
                    error.with_help("give each root its own state, or leave one out with -except"),
                );
            }
        }

        // A guess or an alias may be wrong, so it neither displaces a known writer nor is an error.
        for (index, guessed) in written.iter().enumerate() {
            writers.entry(guessed.id.clone()).or_insert(index);
        }
        for (index, own) in written.iter().enumerate() {
            if let Some(alias) = &own.alias {
                writers.entry(alias.clone()).or_insert(index);
            }
        }
        Error::failed_if_any(errors).map(|()| writers)
    }

    /// Fails if some roots read each other in a cycle.
    pub(super) fn refuse_cycles(&self, edges: &Edges) -> Result<(), Error> {
        let lists = Vec::from_iter(edges.iter().map(|it| it.iter().copied().collect()));
        let describe = |cycle: Vec<usize>| {
            let steps = cycle.iter().flat_map(|reader| {
                let writers = edges[*reader].iter().filter(|it| cycle.contains(it));
                writers.map(|writer| format!("{} reads {}", self.dir(*reader), self.dir(*writer)))
            });
            Diagnostic::error(format!(
                "roots read each other in a cycle: {}",
                Vec::from_iter(steps).join(", ")
            ))
            .with_help("leave one of them out with -except; the others then read its state")
        };
        Error::failed_if_any(
            pravo_model::cycle::cycles(&lists)
                .into_iter()
                .map(describe)
                .collect(),
        )
    }
}
