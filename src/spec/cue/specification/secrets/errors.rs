//! Keeps what is made from secrets out of errors.
//!
//! An error may quote a piece of a secret that never became a value, so no list of known secrets
//! has it. Where a secret is involved, a string or a number is shown only if the source has it too.

use super::{Scope, Secrecy, Specification};
use crate::SpecErrors;
use crate::cue::view::View;
use pravo_cue::eval::label::Label;
use pravo_model::Diagnostic;

/// The text that replaces a secret.
const MASK: &str = "(sensitive)";

/// The number of digits from which a number is masked. Shorter ones are mostly counts and indexes.
const MIN_DIGITS: usize = 4;

impl Specification {
    /// Masks the errors about the value at a path, if a secret goes into that value.
    pub(in super::super) fn mask_errors(
        &mut self,
        scope: Scope,
        top: &[Label],
        errors: SpecErrors,
    ) -> SpecErrors {
        let parts = self.secret_parts(Secrecy::Sensitive, scope, top);
        if parts.iter().all(|part| part.is_own_source()) {
            return errors;
        }
        let mut keys: Vec<String> = parts.into_iter().flat_map(|part| part.keys).collect();
        keys.extend(labels_below(&errors.0, top.len()));
        self.view.mask_values(errors, &keys)
    }

    /// Masks the errors of a typed expression, which may have computed anything from a secret.
    pub(in super::super) fn mask_errors_of_expression(&mut self, errors: SpecErrors) -> SpecErrors {
        if self.is_exposed(Scope::Data) {
            let keys = Vec::from_iter(labels_below(&errors.0, 0));
            self.view.mask_values(errors, &keys)
        } else {
            errors
        }
    }

    /// Evaluates the whole package if it has secrets.
    ///
    /// # Errors
    /// Returns the errors that the package has only with its secrets, masked.
    pub(in super::super) fn evaluate_with_secrets(&mut self) -> Result<(), SpecErrors> {
        if !self.is_exposed(Scope::Data) {
            return Ok(());
        }
        let Err(errors) = self.view.evaluate() else {
            return Ok(());
        };
        let without = self.with_shadow(Secrecy::Any, |comparison| comparison.shadow.evaluate());
        if without.as_ref() == Err(&errors) {
            return Ok(());
        }
        let keys = labels_below(&errors.0, 0);
        Err(self.view.mask_values(errors, &keys))
    }
}

impl View {
    /// Masks the computed labels that a sentence names. CUE prints those without quotes.
    fn mask_labels(&self, text: &str) -> String {
        let is_in_label = |c: char| c.is_alphanumeric() || c == '_' || c == '$';
        let mut words = text.split(' ');
        let mut masked = words.next().unwrap_or_default().to_owned();
        for word in words {
            let rest = word.trim_start_matches(is_in_label);
            let label = &word[..word.len() - rest.len()];
            let is_computed = self.ev.names.lookup(label).is_some() && !self.is_in_source(label);
            masked.extend([" ", if is_computed { MASK } else { label }, rest]);
        }
        masked
    }

    /// Masks these keys, and all strings and numbers, unless they stand in the source.
    fn mask_values(&self, mut errors: SpecErrors, keys: &[String]) -> SpecErrors {
        let keys = Vec::from_iter(keys.iter().filter(|key| !self.is_in_source(key)));
        let mask = |text: &str| {
            let mut text = mask_literals(text, |literal| self.is_in_source(literal));
            for key in &keys {
                if text == **key {
                    return MASK.to_owned();
                }
                text = text.replace(&format!(".{key}"), &format!(".{MASK}"));
            }
            self.mask_labels(&text)
        };
        for error in &mut errors.0 {
            error.map_texts(&mask);
        }
        errors
    }
}

/// Returns the labels in the paths of errors, from a depth on. Those of a failed alternative are in
/// no value.
fn labels_below(errors: &[Diagnostic], depth: usize) -> Vec<String> {
    let mut labels = Vec::new();
    for error in errors {
        let below = error.path().iter().skip(depth);
        labels.extend(
            below
                .filter(|label| label.parse::<usize>().is_err())
                .cloned(),
        );
        labels.extend(labels_below(error.causes(), depth));
    }
    labels
}

/// Masks the strings, bytes and long numbers in a message that are not plain.
fn mask_literals(text: &str, is_plain: impl Fn(&str) -> bool) -> String {
    let mut masked = String::new();
    let mut rest = text;
    while let Some(first) = rest.chars().next() {
        // This leaves out apostrophes, and the numbers in positions.
        let may_begin = !masked.ends_with(|c: char| c.is_alphanumeric() || c == ':');
        let (start, end) = match first {
            '"' => (1, closing_quote(rest, first)),
            '\'' if may_begin => (1, closing_quote(rest, first)),
            '0'..='9' if may_begin => (0, rest.bytes().take_while(u8::is_ascii_digit).count()),
            _ => {
                masked.push(first);
                rest = &rest[first.len_utf8()..];
                continue;
            }
        };

        let literal = &rest[start..end];
        let is_harmless = start == 0 && end < MIN_DIGITS || literal.starts_with("pravo ");
        let after = rest.len().min(end + start);
        masked.push_str(&rest[..start]);
        masked.push_str(if is_harmless || is_plain(literal) {
            literal
        } else {
            MASK
        });
        masked.push_str(&rest[end..after]);
        rest = &rest[after..];
    }
    masked
}

/// Returns the offset of the quote that closes the one at the start, or else of the end of the
/// line.
fn closing_quote(text: &str, quote: char) -> usize {
    let mut is_escaped = false;
    for (at, c) in text.char_indices().skip(1) {
        if c == '\n' || c == quote && !is_escaped {
            return at;
        }
        is_escaped = c == '\\' && !is_escaped;
    }
    text.len()
}
