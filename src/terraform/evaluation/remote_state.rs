//! Computes the value of a `terraform_remote_state`.
//!
//! This data source has no record and no provider. Like a local, it is computed when something
//! reads it, and its readers take over its edges.

use super::Evaluation;
use super::cells::Cell;
use super::frame::Frame;
use crate::data::{from_data, mark_each, to_plain};
use crate::error::{Error, Result};
use crate::expression::Evaluator;
use crate::host::RemoteState;
use crate::value::{Entries, Marks, Value};
use pravo_model::{Data, Type};

impl Evaluation {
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
        let outputs = if self.reads_states && !written.has_unknown() {
            self.remote_outputs(node, &attributes)?
        } else {
            Value::unknown(Type::Dynamic)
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

    fn remote_outputs(&self, node: usize, arguments: &Entries) -> Result<Value> {
        let state = RemoteState::from_arguments(arguments)?;

        let defaults = &arguments["defaults"];
        let mut outputs = match defaults.entries() {
            Some(entries) => entries.clone(),
            None if defaults.is_null() => Entries::new(),
            None => return Err(defaults.instead_of("an object").about("defaults")),
        };
        for output in self
            .program
            .installation
            .remote_outputs(state, &self.linked_of(node).outputs_read)
            .map_err(Error::invalid)?
        {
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
