//! Finds where the secrets of a provider's configuration come from.
//!
//! Records keep the result, to tell instances apart that differ only in their credentials. The
//! origins come from the references in the text, so they are the same whether or not an ephemeral
//! resource is open, and after a secret is rotated.

use super::{Specification, text_of};
use crate::cue::discover::KIND;
use crate::cue::view::{Path, Shape};
use pravo_cue::eval::label::Label;
use pravo_model::{AttributePath, SecretOrigins};

impl Specification {
    /// Returns the origins of the values at these paths in the configuration of an instance.
    pub fn secret_origins(&mut self, key: &str, secrets: &[AttributePath]) -> SecretOrigins {
        if let Some(provider) = self.calls.provider(key) {
            return self.calls.secret_origins(provider, secrets);
        }
        let mut found = SecretOrigins::default();
        let Some(number) = self.providers.iter().position(|p| p.key == key) else {
            return found;
        };

        for secret in secrets {
            let path = self.view.path_below(&self.provider_paths[number], secret);
            let origins = self.origins_of(&path);
            let is_copy = matches!(&origins[..], [only] if self.are_equal_strings(only, &path));
            found.is_computed |= !is_copy;

            let mut names = Vec::from_iter(origins.iter().map(|path| self.origin_name(path)));
            names.sort();
            names.dedup();
            found.origins.insert(secret.to_string(), names);
        }
        found
    }

    /// Returns the attributes and secret variables that a value reads. If there are none, returns
    /// the plain strings at which its references end, such as a tag.
    fn origins_of(&mut self, path: &[Label]) -> Vec<Path> {
        let references = self.view.written_references(path);
        let (hits, _) = self.graph.lead(references.clone(), &mut self.view);
        if !hits.is_empty() {
            return hits.iter().map(|hit| self.path_of_hit(hit)).collect();
        }

        let mut plain = self.graph.plain_reads(references, &mut self.view);
        plain.retain(|path| {
            self.string_at(path).is_some() && self.view.written_references(path).is_empty()
        });
        plain
    }

    /// Returns `env NAME` for the value of an environment variable, and otherwise the path.
    fn origin_name(&mut self, path: &[Label]) -> String {
        if let Some((_, parent)) = path.split_last()
            && let Some(v) = self.view.vertex(parent)
            && let Some("env" | "secret_env") = text_of(&mut self.view, v, &[KIND]).as_deref()
            && let Some(name) = text_of(&mut self.view, v, &["name"])
        {
            return format!("env {name}");
        }
        self.view.text(path)
    }

    fn are_equal_strings(&mut self, one: &[Label], other: &[Label]) -> bool {
        let text = self.string_at(one);
        text.is_some() && text == self.string_at(other)
    }

    fn string_at(&mut self, path: &[Label]) -> Option<String> {
        let v = self.view.evaluated(path)?;
        match self.view.shape(v) {
            Shape::String(text) => Some(text),
            _ => None,
        }
    }
}
