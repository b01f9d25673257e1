//! Puts the outputs of other roots into the specification: `#RemoteOutputs`.

use super::{Answers, Environment};
use crate::SpecErrors;
use crate::cue::discover::{Kind, KindStruct};
use crate::cue::fill::{self, Filling};
use crate::cue::graph::{Graph, Hit, Target};
use crate::cue::specification::build::vertex;
use crate::cue::specification::settings::state_location;
use crate::cue::view::{Path, View};
use pravo_cue::eval::label::Label;
use pravo_model::{OutputNames, PublishedOutputs, StateLocation, hash, json};
use std::collections::BTreeSet;

impl Environment {
    /// Returns the digest of what a state publishes now. Planned outputs have none.
    pub(super) fn remote_digest(&self, location: &StateLocation) -> Option<String> {
        let published = self
            .outputs(location)
            .ok()
            .filter(|it| it.planned.is_empty())?;
        Some(hash::sha256_hex(json::pretty(&published).as_bytes()))
    }

    /// Fills in the outputs of each root whose location is known. Returns true if any are new.
    pub(crate) fn fill_remote(
        &self,
        view: &mut View,
        found: &[KindStruct],
        answers: &mut Answers,
    ) -> Result<bool, SpecErrors> {
        let mut is_new = false;
        for thing in found
            .iter()
            .filter(|thing| thing.kind == Kind::RemoteOutputs)
        {
            // One location may come from another root's output. `check_remote` reports those that
            // stay open.
            let (false, Ok(location)) = (view.is_answered(&thing.path), location_of(view, thing))
            else {
                continue;
            };
            let values = self
                .published(thing, &location)?
                .into_data()
                .map_err(|error| refused(thing, format!("an output of {location} {error}")))?;
            view.answer(
                &thing.path,
                Filling::Struct(vec![("outputs".to_owned(), fill::known(&values))]),
            );
            answers.remote.extend(
                self.remote_digest(&location)
                    .map(|digest| (location, digest)),
            );
            is_new = true;
        }
        Ok(is_new)
    }

    /// Refuses outputs that are read or declared here and not published there. A default or a value
    /// written here would otherwise stand in for them.
    pub(crate) fn check_remote(
        &self,
        view: &mut View,
        found: &[KindStruct],
        answers: &mut Answers,
    ) -> Result<(), SpecErrors> {
        answers.outputs_read.clear();
        let mut errors = SpecErrors::default();
        for thing in found {
            let is_planned = thing.kind == Kind::PlannedOutputs && view.is_answered(&thing.path);
            if thing.kind != Kind::RemoteOutputs && !is_planned {
                continue;
            }

            let location = location_of(view, thing)?;
            let PublishedOutputs {
                values, sensitive, ..
            } = self.published(thing, &location)?;
            let path = outputs_path(view, thing);
            let hits = all_hits(view, thing);
            answers
                .outputs_read
                .push((location.clone(), names_in(view, &hits)));

            let read = hits.iter().filter_map(|hit| hit.rest.first().copied());
            let declared = view
                .vertex(&path)
                .map(|v| view.children(v))
                .unwrap_or_default();
            let labels = read.chain(declared.into_iter().map(|v| view.ev.label(v)));
            let names: BTreeSet<String> = labels.map(|label| view.label(label)).collect();
            for name in names.iter().filter(|name| !values.contains_key(*name)) {
                errors.append(refused(
                    thing,
                    if sensitive.contains(name) {format!(
                            "the output {name} of {location} is sensitive, so it is not given out"
                        )} else {format!(
                            "the state at {location} has no output {name}; declare and apply it there"
                        )},
                ));
            }
        }
        self.note_outputs_read(answers);
        errors.into_result()
    }

    /// Tells the caller which outputs a specification reads.
    pub(crate) fn note_outputs_read(&self, answers: &Answers) {
        let Some(values) = &self.values else { return };
        for (location, names) in &answers.outputs_read {
            values.note_outputs_read(location, names);
        }
    }

    fn published(
        &self,
        thing: &KindStruct,
        location: &StateLocation,
    ) -> Result<PublishedOutputs, SpecErrors> {
        self.outputs(location)
            .map_err(|problem| refused(thing, problem))
    }
}

/// Marks the remote outputs that have unknown values, and those whose location may wait for one.
pub(crate) fn mark_planned_outputs(view: &View, found: &mut [KindStruct]) {
    let is_open =
        |it: &KindStruct| it.kind == Kind::RemoteOutputs && view.answer_at(&it.path).has_unknown();
    if found
        .iter()
        .any(|it| is_open(it) && view.is_answered(&it.path))
    {
        for thing in found.iter_mut().filter(|it| is_open(it)) {
            thing.kind = Kind::PlannedOutputs;
        }
    }
}

pub(super) fn outputs_path(view: &mut View, thing: &KindStruct) -> Path {
    [&thing.path[..], &[view.ev.string_label("outputs")]].concat()
}

/// Returns all references in the package to the `outputs` of a `#RemoteOutputs`.
pub(super) fn all_hits(view: &mut View, thing: &KindStruct) -> Vec<Hit<Label>> {
    Graph::new(&[(outputs_path(view, thing), Target::Node(0))])
        .reads(&[], view)
        .0
}

/// Returns the outputs that some references to `outputs` name.
pub(super) fn names_in(view: &View, hits: &[Hit<Label>]) -> OutputNames {
    let mut names = OutputNames::default();
    for hit in hits {
        names.insert(hit.rest.first().map(|it| view.label(*it)).as_deref());
    }
    names
}

pub(super) fn location_of(
    view: &mut View,
    thing: &KindStruct,
) -> Result<StateLocation, SpecErrors> {
    let name = format!("{}.state", thing.address);
    let inner = view.composite(vertex(view, thing)?);
    if inner.and_then(|inner| view.named(inner, "state")).is_none() {
        return Err(SpecErrors::at(
            format!("{name}: field is required but not present"),
            thing.position.as_ref(),
        ));
    }
    state_location(view, &thing.path)
}

fn refused(thing: &KindStruct, problem: String) -> SpecErrors {
    SpecErrors::outside(
        format!("{}: {problem}", thing.address),
        thing.position.as_ref(),
    )
}
