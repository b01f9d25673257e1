//! Computes the value of a `terraform_remote_state`.
//!
//! This data source has no record and no provider. Like a local, it is computed when something
//! reads it, and its readers take over its edges.

use super::Evaluation;
use super::cells::Cell;
use super::frame::Frame;
use crate::data::{from_data, mark_at, to_plain};
use crate::error::{Error, Result};
use crate::expression::Evaluator;
use crate::host::RemoteState;
use crate::value::{Entries, Marks, Value};
use pravo_state::{Data, Type};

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
        let config =
            self.decode_node(node, &mut Evaluator::new(Some(&Frame::of_node(self, node))))?;
        let mut written = from_data(&config.data, &self.linked_of(node).schema.kind)?;
        for (path, marks) in config.marks() {
            written = mark_at(&written, &path.0, marks);
        }

        let mut attributes = written.entries().cloned().unwrap_or_default();
        let outputs = if self.reads_states && !written.has_unknown() {
            self.remote_outputs(node, &attributes)?
        } else {
            Value::unknown(Type::Dynamic)
        };
        attributes.insert("outputs".to_owned(), outputs);
        Ok(Value::object(attributes))
    }

    fn remote_outputs(&self, node: usize, arguments: &Entries) -> Result<Value> {
        let state = RemoteState {
            read: self.linked_of(node).outputs_read.clone(),
            backend: arguments["backend"].as_str().unwrap_or_default().to_owned(),
            workspace: arguments["workspace"]
                .as_str()
                .unwrap_or("default")
                .to_owned(),
            settings: match to_plain(&arguments["config"])? {
                Data::Null => pravo_state::Entries::default(),
                Data::Map(settings) => settings,
                _ => return Err(Error::invalid("config: want an object")),
            },
        };

        let defaults = &arguments["defaults"];
        let mut outputs = match defaults.entries() {
            Some(entries) => entries.clone(),
            None if defaults.is_null() => Entries::new(),
            None => return Err(defaults.instead_of("an object").about("defaults")),
        };
        for output in self
            .program
            .installation
            .remote_outputs(state)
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
