//! Computes the value of a `terraform_remote_state`.
//!
//! This data source has no record and no provider. Like a local, it is computed when something
//! reads it, and its readers take over its edges.
//!
//! Like any data source, it is not read while a resource in its `depends_on` has a pending change.
//! That is how a root waits for a run of another root.

use super::Evaluation;
use super::cells::Cell;
use super::frame::Frame;
use crate::data::{from_data, mark_each, to_plain};
use crate::error::{Error, Result};
use crate::expression::Evaluator;
use crate::host::{RemoteOutput, RemoteState};
use crate::value::{Entries, Marks, Value};
use pravo_model::{Address, Data, Type};
use rustc_hash::FxHashMap;
use std::cell::RefCell;
use std::collections::hash_map::Entry;

/// The changes that a `terraform_remote_state` may wait for.
#[derive(Clone, Default)]
pub(super) struct AwaitedChanges {
    /// Each resource that has had a pending change, with true for as long as it has.
    is_pending: FxHashMap<Address, bool>,
    /// The outputs that were read after such a change, so that all readers get the same.
    late_outputs: RefCell<FxHashMap<Address, Vec<RemoteOutput>>>,
}

/// The time at which a `terraform_remote_state` is read.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ReadTime {
    /// It waits for no change, so it has the outputs that the plan has.
    WithPlan,
    Later,
    /// The changes that it has waited for are applied.
    Now,
}

impl Evaluation {
    /// Says if an apply has yet to change the object that is filled in for a node.
    pub fn set_pending(&mut self, address: &Address, is_pending: bool) {
        let known = &mut self.awaited_changes.is_pending;
        if (is_pending || known.contains_key(address))
            && known.insert(address.clone(), is_pending) != Some(is_pending)
        {
            self.invalidate(address);
        }
    }

    /// Returns true for a `terraform_remote_state` that waits for a change in its `depends_on`.
    pub(super) fn is_read_later(&self, node: usize) -> bool {
        self.is_remote_state(node) && self.read_time(node) == ReadTime::Later
    }

    fn read_time(&self, node: usize) -> ReadTime {
        let Some(awaited) = self.awaited_resources(node) else {
            return ReadTime::Later;
        };

        let mut time = ReadTime::WithPlan;
        for resource in awaited {
            self.cells.note_read(Cell::Object(resource));
            let address = &self.tree.nodes[resource].address;
            match self.awaited_changes.is_pending.get(address) {
                _ if self.trace.is_some() || !self.objects.contains_key(address) => {
                    return ReadTime::Later;
                }
                Some(true) => return ReadTime::Later,
                Some(false) if self.impure.is_some() => time = ReadTime::Now,
                Some(false) | None => {}
            }
        }
        time
    }

    /// Says if the states of other roots are read. By default their outputs are unknown.
    pub fn set_reads_states(&mut self, reads: bool) {
        self.reads_states = reads;
    }

    /// Returns true if the states of other roots are read.
    pub fn reads_states(&self) -> bool {
        self.reads_states
    }

    pub(super) fn remote_state(&self, node: usize) -> Result<Value> {
        self.cells.get(Cell::Object(node), || {
            self.read_remote_state(node).map_err(|error| {
                error
                    .inside(|| self.name_of(node).to_string())
                    .at(self.resource_of(node).span.clone())
                    .fatal()
            })
        })
    }

    fn read_remote_state(&self, node: usize) -> Result<Value> {
        let written = self.remote_arguments(node)?;
        let mut attributes = written.entries().cloned().unwrap_or_default();
        let can_read = self.reads_states && !written.has_unknown();
        let outputs = match can_read.then(|| self.read_time(node)) {
            None | Some(ReadTime::Later) => Value::unknown(Type::Dynamic),
            Some(time) => self.remote_outputs(node, &attributes, time)?,
        };
        attributes.insert("outputs".to_owned(), outputs);
        Ok(Value::object(attributes))
    }

    /// Returns true for a `terraform_remote_state` with an output that is unknown until its root is
    /// applied.
    pub fn has_unknown_outputs(&self, node: usize) -> bool {
        if !self.reads_states || !self.is_remote_state(node) {
            return false;
        }

        let object = self.remote_state(node).ok();
        let outputs = object.as_ref().and_then(|it| it.entries()?.get("outputs"));
        outputs.is_some_and(|it| !it.is_unknown() && it.has_unknown())
    }

    pub(super) fn remote_arguments(&self, node: usize) -> Result<Value> {
        let config =
            self.decode_node(node, &mut Evaluator::new(Some(&Frame::of_node(self, node))))?;
        let written = from_data(&config.data, &self.linked_of(node).schema.kind)?;
        let marks = config.marks();
        let paths = marks.iter().map(|(path, marks)| (&*path.0, *marks));
        Ok(mark_each(&written, paths.collect()))
    }

    fn remote_outputs(&self, node: usize, arguments: &Entries, time: ReadTime) -> Result<Value> {
        let state = RemoteState::from_arguments(arguments)?;

        let defaults = &arguments["defaults"];
        let mut outputs = match defaults.entries() {
            Some(entries) => entries.clone(),
            None if defaults.is_null() => Entries::new(),
            None => return Err(defaults.instead_of("an object").about("defaults")),
        };
        for output in self.fetch(node, state, time).map_err(Error::invalid)? {
            // Terraform does not mark these values, so roots use them freely.
            let marks = Marks {
                suspected: output.is_sensitive,
                ..Marks::default()
            };
            outputs.insert(
                output.name,
                from_data(&output.value, &Type::Dynamic)?.marked(marks),
            );
        }
        Ok(Value::object(outputs).marked(defaults.marks()))
    }

    fn fetch(
        &self,
        node: usize,
        state: RemoteState,
        time: ReadTime,
    ) -> Result<Vec<RemoteOutput>, String> {
        let installation = &self.program.installation;
        let read = &self.linked_of(node).outputs_read;
        if time != ReadTime::Now {
            return installation.remote_outputs(state, read);
        }

        let mut late_outputs = self.awaited_changes.late_outputs.borrow_mut();
        let outputs = match late_outputs.entry(self.tree.nodes[node].address.clone()) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => new.insert(installation.current_remote_outputs(state, read)?),
        };
        Ok(outputs.clone())
    }
}

impl RemoteState {
    /// The arguments that say which state is meant.
    pub(crate) const ARGUMENTS: [&str; 3] = ["backend", "workspace", "config"];

    /// Reads the arguments of a block. It fails if one of [`Self::ARGUMENTS`] is unknown.
    pub(crate) fn from_arguments(arguments: &Entries) -> Result<Self> {
        let given = Self::ARGUMENTS.map(|name| arguments.get(name));
        if given.into_iter().flatten().any(Value::has_unknown) {
            return Err(Error::invalid("the state is not known yet"));
        }

        let [backend, workspace, config] = given;
        Ok(Self {
            backend: backend
                .and_then(Value::as_str)
                .unwrap_or_default()
                .to_owned(),
            workspace: workspace
                .and_then(Value::as_str)
                .unwrap_or("default")
                .to_owned(),
            settings: match config.map(to_plain).transpose()? {
                None | Some(Data::Null) => pravo_model::Entries::default(),
                Some(Data::Map(settings)) => settings,
                Some(_) => return Err(Error::invalid("config: want an object")),
            },
        })
    }
}
