//! Reads OpenTofu's `encryption` block and `TF_ENCRYPTION`, for the keys that open a state file.
//!
//! The text may hold a passphrase, so the errors here name blocks and quote no line.

use super::backend::settings;
use super::constants::Constants;
use super::{Configuration, ROOT};
use crate::data::to_plain;
use crate::error::{Error, Result};
use crate::source::Source;
use crate::syntax::{Block, Body, Expression};
use pravo_model::{Data, Diagnostic, Entries};
use std::collections::BTreeMap;

/// The variable whose blocks override those of the root.
const VARIABLE: &str = "TF_ENCRYPTION";

const AES_GCM: &str = "method.aes_gcm.";
const UNENCRYPTED: &str = "method.unencrypted.";

/// The files that a key is for.
#[derive(Clone, Copy)]
pub enum Encrypted {
    /// That of the root.
    OwnState,
    /// Those that `terraform_remote_state` reads.
    RemoteStates,
    /// The saved plans.
    Plans,
}

/// A key provider of the method `aes_gcm`.
pub struct StateKey {
    /// Its address, such as `key_provider.pbkdf2.main`.
    pub address: String,
    /// Its type.
    pub kind: String,
    /// Its settings, which may be secrets.
    pub settings: Entries,
    /// The additional data that the method authenticates.
    pub aad: Vec<u8>,
}

/// The root's block, with those of override files and of the variable laid over it.
#[derive(Default)]
struct Merged {
    /// The key providers and the methods, by their addresses.
    blocks: BTreeMap<String, Body>,
    state: Option<Body>,
    /// Each `enforced` of the state. A later block can't lift an earlier one.
    enforced: Vec<Expression>,
    remote_states: Vec<Body>,
    plan: Option<Body>,
}

impl Configuration {
    /// Returns true unless the root wants its state encrypted, and allows no file in the clear.
    ///
    /// # Errors
    /// Fails if the blocks are wrong.
    pub fn allows_clear_state(&self) -> Result<bool, Vec<Diagnostic>> {
        let merged = self.merged_encryption()?;
        let methods = merged.methods(Encrypted::OwnState)?;
        let has_clear_method =
            methods.is_empty() || methods.iter().any(|it| it.starts_with(UNENCRYPTED));
        Ok(has_clear_method && !self.is_enforced(&merged)?)
    }

    /// Returns true if OpenTofu would not write the root's own state in the clear.
    ///
    /// # Errors
    /// Fails if the blocks are wrong.
    pub fn encrypts_state(&self) -> Result<bool, Vec<Diagnostic>> {
        let merged = self.merged_encryption()?;
        let methods = merged.methods(Encrypted::OwnState)?;
        Ok(methods
            .first()
            .is_some_and(|it| !it.starts_with(UNENCRYPTED))
            || self.is_enforced(&merged)?)
    }

    /// Returns true if OpenTofu would encrypt a saved plan.
    ///
    /// # Errors
    /// Fails if the blocks are wrong.
    pub fn encrypts_plans(&self) -> Result<bool, Vec<Diagnostic>> {
        let methods = self.merged_encryption()?.methods(Encrypted::Plans)?;
        Ok(methods
            .first()
            .is_some_and(|it| !it.starts_with(UNENCRYPTED)))
    }

    /// Returns the keys that may open some state files: that of each method, and then those of its
    /// fallbacks. A key that is wrong or unsupported matters only if no other opens a file.
    ///
    /// # Errors
    /// Fails if the blocks are wrong.
    pub fn state_keys(
        &self,
        files: Encrypted,
    ) -> Result<Vec<Result<StateKey, Vec<Diagnostic>>>, Vec<Diagnostic>> {
        let merged = self.merged_encryption()?;
        let constants = Constants::new(self, ROOT);

        let mut methods = merged.methods(files)?;
        methods.retain(|it| !it.starts_with(UNENCRYPTED));
        Ok(methods
            .iter()
            .map(|it| Ok(merged.key_of(it, &constants)?))
            .collect())
    }

    fn is_enforced(&self, merged: &Merged) -> Result<bool> {
        let constants = Constants::new(self, ROOT);
        for expression in &merged.enforced {
            let value = to_plain(&constants.known(&expression.clone().with_templates()?)?)?;
            if !matches!(value, Data::Bool(false) | Data::Null) && value.as_str() != Some("false") {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn merged_encryption(&self) -> Result<Merged> {
        let mut merged = Merged::default();
        for block in &self.text(ROOT).encryption {
            merged.add(block.body.clone())?;
        }

        let text = self.host.variable(VARIABLE).unwrap_or_default();
        let source = Source::new(VARIABLE, &text);
        let parsed = if text.trim_start().starts_with('{') {
            Body::parse_json(&source)
        } else {
            Body::parse(&source)
        };
        parsed.and_then(|body| merged.add(body)).map_err(|_| {
            Error::invalid(format!(
                "{VARIABLE}: want the content of an encryption block, in HCL or JSON"
            ))
        })?;
        Ok(merged)
    }
}

impl Merged {
    fn add(&mut self, mut body: Body) -> Result<()> {
        for word in ["key_provider", "method"] {
            for Block { labels, body, .. } in body.take_blocks(word, 2)? {
                let address = format!("{word}.{}", labels.join("."));
                lay_over(self.blocks.entry(address).or_default(), body);
            }
        }

        if let Some(mut state) = body.take_block("state")? {
            state.body.recognize_blocks("fallback", 0)?;
            self.enforced.extend(state.body.take("enforced"));
            lay_over(self.state.get_or_insert_default(), state.body);
        }

        if let Some(mut plan) = body.take_block("plan")? {
            plan.body.recognize_blocks("fallback", 0)?;
            lay_over(self.plan.get_or_insert_default(), plan.body);
        }

        if let Some(mut remote) = body.take_block("remote_state_data_sources")? {
            let named = remote.body.take_blocks("remote_state_data_source", 1)?;
            let all = named.into_iter().chain(remote.body.take_block("default")?);
            self.remote_states.extend(all.map(|it| it.body));
        }
        Ok(())
    }

    /// Returns the addresses of the methods for some files, in the order in which they are tried.
    fn methods(&self, files: Encrypted) -> Result<Vec<String>> {
        let targets = match files {
            Encrypted::OwnState => self.state.as_slice(),
            Encrypted::RemoteStates => &self.remote_states,
            Encrypted::Plans => self.plan.as_slice(),
        };

        let mut methods = Vec::new();
        for target in targets {
            let mut next = Some(target.clone());
            while let Some(mut body) = next {
                methods.extend(body.take("method").as_ref().map(address_in));
                next = body.take_block("fallback")?.map(|it| it.body);
            }
        }
        Ok(methods)
    }

    fn key_of(&self, method: &str, constants: &Constants<'_>) -> Result<StateKey> {
        let mut body = self.block(method)?;
        if !method.starts_with(AES_GCM) {
            return Err(unsupported(method));
        }

        let keys = body.take("keys");
        let keys = keys.ok_or_else(|| Error::invalid(format!("{method} has no keys")))?;
        let address = address_in(&keys);
        let provider = self.block(&address)?;
        let kind = address.split('.').nth(1).unwrap_or_default().to_owned();

        let is_chained = provider.arguments.iter().any(|it| it.name == "chain");
        if is_chained || !matches!(kind.as_str(), "pbkdf2" | "aws_kms") {
            return Err(unsupported(&address));
        }

        let aad = bytes_of(settings(&body, constants)?.get("aad"));
        Ok(StateKey {
            aad: aad
                .ok_or_else(|| Error::invalid(format!("{method}: aad: want a list of bytes")))?,
            settings: settings(&provider, constants)?,
            address,
            kind,
        })
    }

    fn block(&self, address: &str) -> Result<Body> {
        let missing = || {
            Error::invalid(
                "the encryption block refers to a method or a key provider that it does not \
                 declare",
            )
        };
        self.blocks.get(address).cloned().ok_or_else(missing)
    }
}

/// Replaces the arguments and the nested blocks of a body by those of the same names in another.
fn lay_over(base: &mut Body, over: Body) {
    base.arguments
        .retain(|it| over.arguments.iter().all(|other| other.name != it.name));
    base.blocks
        .retain(|it| over.blocks.iter().all(|other| other.name != it.name));

    base.arguments.extend(over.arguments);
    base.blocks.extend(over.blocks);
}

/// Returns the address that a reference names, such as `method.aes_gcm.main`. It may be written
/// with brackets, and in JSON as a string or a template.
fn address_in(reference: &Expression) -> String {
    let span = reference.span();
    let is_separator = |c: char| !c.is_alphanumeric() && !"_-".contains(c);
    let names = span.text().split(is_separator).filter(|it| !it.is_empty());
    Vec::from_iter(names).join(".")
}

fn bytes_of(list: Option<&Data>) -> Option<Vec<u8>> {
    match list {
        None | Some(Data::Null) => Some(Vec::new()),
        Some(Data::List(items)) => {
            let byte = |item: &Data| match item {
                Data::Number(number) => number.to_string().parse().ok(),
                _ => None,
            };
            items.iter().map(byte).collect()
        }
        Some(_) => None,
    }
}

fn unsupported(address: &str) -> Error {
    Error::invalid(format!(
        "pravo can't decrypt with {address}; it knows the method aes_gcm, with a passphrase in \
         pbkdf2 or a key in aws_kms"
    ))
    .with_help("write a copy with \"tofu state pull\", and import that")
}
