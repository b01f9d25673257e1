//! The secrets that go into a node, a provider or an output, and the places that may take none.

use super::compare::scalar;
use super::{Scope, Secrecy, SecretPart, Source, Specification, secret};
use crate::{Ephemeral, SpecErrors};
use pravo_cue::eval::label::Label;
use pravo_model::{Address, AttributePath, Block, Data};

/// The maximum number of secrets that are collected behind one part of a configuration. The limit
/// keeps the work linear where each node of a chain adds one.
const MAX_ORIGINS: usize = 64;

/// The parts of a configuration that are made from sensitive values.
#[derive(Clone, Debug, Default)]
pub struct SensitiveInputs {
    /// The paths of the parts, sorted. A path ends at a map that has a sensitive key.
    pub paths: Vec<AttributePath>,
    /// The known scalars in the parts, by their full paths.
    pub values: Vec<(AttributePath, Data)>,
    /// The sensitive keys in the parts.
    pub keys: Vec<String>,
    /// The secrets that the parts are made from.
    pub origins: Vec<Data>,
    /// In Terraform's language, where a value does not say what it is made from: the sensitive
    /// strings that were first met since the last call. The parts of any node may contain them.
    pub newly_seen: Vec<String>,
}

impl Specification {
    /// Returns the parts of a node's configuration that are made from sensitive values. A type
    /// whose schema was never given ([`Self::know`]) is assumed to have no sensitive attribute.
    pub fn sensitive_inputs(&mut self, address: &Address) -> SensitiveInputs {
        let Ok(number) = self.number(address) else {
            return SensitiveInputs::default();
        };
        if self.links[number].part.is_some() {
            return self.calls.sensitive_inputs(address);
        }
        let top = self.links[number].path.clone();
        let mut parts = self.secret_parts(Secrecy::Sensitive, Scope::Node(number), &top);
        parts.retain(|part| !(part.is_own_source() && self.is_declared(&part.sources[0])));
        self.inputs_of(&top, parts)
    }

    /// Returns the parts of a provider's configuration that are made from sensitive values.
    pub fn sensitive_provider_inputs(&mut self, key: &str) -> SensitiveInputs {
        self.provider_inputs(key, Secrecy::Sensitive)
    }

    /// Returns the paths in a provider's configuration whose values each run obtains anew.
    pub fn provider_secrets(&mut self, key: &str) -> Vec<AttributePath> {
        self.provider_inputs(key, Secrecy::Volatile).paths
    }

    fn provider_inputs(&mut self, key: &str, secrecy: Secrecy) -> SensitiveInputs {
        let Some(number) = self.providers.iter().position(|p| p.key == key) else {
            return SensitiveInputs::default();
        };
        if self.calls.provider(key).is_some() {
            return self.calls.sensitive_inputs(&self.providers[number].address);
        }
        let top = self.provider_paths[number].clone();
        let parts = self.secret_parts(secrecy, Scope::Data, &top);
        self.inputs_of(&top, parts)
    }

    fn inputs_of(&mut self, top: &[Label], parts: Vec<SecretPart>) -> SensitiveInputs {
        let mut inputs = SensitiveInputs::default();
        for part in parts {
            inputs
                .paths
                .push(self.view.attribute_path(&part.path[top.len()..]));
            inputs.keys.extend(part.keys);
            for (path, value) in part.values {
                let path = self.view.attribute_path(&path[top.len()..]);
                inputs.values.push((path, value));
            }

            let sources = part.sources.iter().take(MAX_ORIGINS);
            let mut open = Vec::from_iter(sources.filter_map(|it| self.view.vertex(&it.path)));
            while let Some(v) = open.pop() {
                inputs.origins.extend(scalar(&self.view, v));
                open.extend(self.view.children(v));
            }
        }
        inputs.paths.sort();
        inputs.paths.dedup();
        inputs
    }

    /// Returns true if the output with this number and value is sensitive.
    ///
    /// # Errors
    /// Fails if it does not say so, although a schema or a variable makes it sensitive. That a
    /// provider repeats a secret can't be foreseen, so such an output is just hidden.
    pub(in super::super) fn is_sensitive_output(
        &mut self,
        number: usize,
        value: &[Label],
    ) -> Result<bool, SpecErrors> {
        if self.outputs[number].sensitive {
            return Ok(true);
        }

        let parts = self.secret_parts(Secrecy::Sensitive, Scope::Data, value);
        let mut sources = parts.iter().flat_map(|part| &part.sources);
        if sources.any(|source| self.is_declared(source)) {
            let output = &self.outputs[number];
            let name = &output.address;
            return Err(SpecErrors::at(
                format!("{name} is made from something sensitive: set sensitive: true"),
                output.position.as_ref(),
            ));
        }
        Ok(!parts.is_empty())
    }

    /// Returns true if a source is an ephemeral value, or the schema of its node calls it
    /// sensitive.
    pub(super) fn is_declared(&self, source: &Source) -> bool {
        source.node.is_some_and(|number| {
            if let Some(Ephemeral::OfCall { is_sensitive, .. }) =
                self.ephemeral(number).map(|it| &it.what)
            {
                return *is_sensitive;
            }
            number >= self.nodes.len()
                || self.block_of(number).is_some_and(|block| {
                    self.test_attribute(number, &source.path, |names| {
                        secret::reads_sensitive(&block, names)
                    })
                })
        })
    }

    /// Applies a test to the names that lead from a node to a path.
    fn test_attribute(
        &self,
        number: usize,
        path: &[Label],
        test: impl Fn(&[&str]) -> bool,
    ) -> bool {
        let labels = &path[self.links[number].path.len()..];
        let names = Vec::from_iter(labels.iter().map(|label| self.view.label(*label)));
        test(&Vec::from_iter(names.iter().map(String::as_str)))
    }

    /// Fails if a recorded attribute of a node is made from a value that must never be recorded.
    pub(in super::super) fn check_recorded_attributes(
        &mut self,
        number: usize,
        block: &Block,
    ) -> Result<(), SpecErrors> {
        let top = self.links[number].path.clone();
        let mut errors = SpecErrors::default();
        for part in self.secret_parts(Secrecy::Unrecorded, Scope::Node(number), &top) {
            if !self.test_attribute(number, &part.path, |names| {
                secret::is_write_only(block, names)
            }) {
                errors.append(self.would_record(&part.path, &part));
            }
        }
        errors.into_result()
    }

    /// Fails if the value at a path is made from one that must never be recorded.
    pub(in super::super) fn check_recorded_value(
        &mut self,
        path: &[Label],
    ) -> Result<(), SpecErrors> {
        match self
            .secret_parts(Secrecy::Unrecorded, Scope::Data, path)
            .first()
        {
            Some(part) => Err(self.would_record(path, part)),
            None => Ok(()),
        }
    }

    fn would_record(&mut self, path: &[Label], part: &SecretPart) -> SpecErrors {
        let written = self
            .view
            .evaluated(path)
            .and_then(|v| self.view.position(v));
        let source = part
            .sources
            .iter()
            .find_map(|source| self.ephemeral(source.node?));
        let secret = match source {
            Some(source) => format!("{}, {}", source.address, source.what.words()),
            None => "a secret environment variable or an ephemeral resource".to_owned(),
        };
        let summary = format!(
            "{} would record the value of {secret}: only providers, ephemeral resources, function \
             calls and write-only attributes can take it",
            self.view.text(path)
        );

        let declared = source.and_then(|source| source.position.as_ref());
        let error = pravo_model::Diagnostic::error(summary).with_code(crate::codes::SECRET);
        error.at(written.as_ref()).at(declared).into()
    }
}
