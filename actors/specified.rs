//! The interface between a run and its specification. `pravo_spec` implements it, and tests use a
//! small fake.

use pravo_spec::saved::{CachedConfig, Configured, InputDigest, Subject, UnreadProtection};
use pravo_spec::terraform::{Command, Provisioned};
use pravo_spec::{
    Answer, AttributeReads, Conventions, EphemeralDecl, FormerName, Language, Needs, NodeDecl,
    OpenContainer, OutputDecl, OutputValue, Position, ProviderDecl, Recorded, SecondOpinion,
    SensitiveInputs, Settings, SpecErrors, Undeclared,
};
use pravo_state::policy::Rules;
use pravo_state::{Address, AttributePath, Data, Diagnostic, Schema, SecretOrigins};
use std::io;
use std::sync::Arc;

/// A loaded specification, which the evaluator owns.
pub trait Specified: Send + 'static {
    /// Returns the settings of the root.
    fn settings(&self) -> Settings;

    /// Returns the provider instances, in the order of the specification.
    fn providers(&self) -> Vec<ProviderDecl>;

    /// Resources and data sources, in the order of the specification.
    fn nodes(&self) -> Vec<Arc<NodeDecl>>;

    /// Returns the outputs, in the order of the specification.
    fn outputs(&self) -> Vec<OutputDecl>;

    /// Decides the open containers without a plan. `recorded` returns the schema and the values of
    /// a node that has any.
    ///
    /// # Errors
    /// Fails if the specification is wrong with these values.
    fn resolve_containers(&mut self, recorded: &mut Recorded<'_>) -> Result<(), SpecErrors>;

    /// Finds the nodes again, with all values that were filled in.
    ///
    /// # Errors
    /// Fails if the specification is wrong with these values.
    fn discover_again(&mut self) -> Result<(), SpecErrors> {
        Ok(())
    }

    /// Drops all values that were filled in, and the nodes that they decided.
    ///
    /// # Errors
    /// Fails if the specification can't be evaluated again.
    fn reload(&mut self) -> Result<(), SpecErrors> {
        Ok(())
    }

    /// Returns the addresses that a `$from` in an open container may name.
    fn former_names(&mut self) -> Vec<FormerName> {
        Vec::new()
    }

    /// Returns warnings about what is valid, but probably not meant.
    fn warnings(&self) -> Vec<String> {
        Vec::new()
    }

    /// Returns the ID of each `$import` in the text, or `None` for one that is computed.
    fn import_ids(&mut self) -> Vec<Option<String>> {
        Vec::new()
    }

    /// Returns a protection in the text that may belong to a node that is not known.
    fn unread_protection(&self) -> Option<UnreadProtection> {
        None
    }

    /// Evaluates the source independently, for a second opinion. Returns `None` if there is no
    /// source.
    ///
    /// # Errors
    /// Fails if it does not load.
    fn plain_evaluation(
        &mut self,
        _answers: Vec<Answer>,
        _focus: Option<&[Address]>,
    ) -> Result<Option<Box<dyn SecondOpinion>>, SpecErrors> {
        Ok(None)
    }

    /// Returns the containers whose nodes depend on values that are not filled in.
    fn open_containers(&self) -> Vec<OpenContainer>;

    /// Returns the rules of its policies.
    fn rules(&self) -> Rules {
        Rules::new()
    }

    /// Returns the fingerprint of the specification's files.
    fn fingerprint(&self) -> String;

    /// Returns the nodes that a provider instance depends on directly, sorted.
    fn provider_dependencies(&self, address: &Address) -> Vec<Address>;

    /// Returns the dependencies of each node, in the order of the specification.
    fn all_dependencies(&self) -> Vec<Vec<Address>>;
    /// Returns the attributes that each edge reads.
    fn attribute_reads(&self) -> AttributeReads;

    /// Returns the configuration of a node, using the values filled in so far.
    ///
    /// # Errors
    /// Fails if a value does not match the schema, is missing or is not concrete.
    fn evaluate_config(&mut self, address: &Address, schema: &Schema) -> Result<Data, SpecErrors>;

    /// Returns the values of a node's `replace_triggered_by`, in the order of
    /// [`pravo_spec::Lifecycle::triggers`]. An entry that is or contains nodes gives `None`.
    ///
    /// # Errors
    /// See [`Specified::evaluate_config`].
    fn triggers(&mut self, address: &Address) -> Result<Vec<Option<Data>>, SpecErrors>;

    /// Returns the `$import` of a node, which may be unknown.
    ///
    /// # Errors
    /// Fails if it is not a valid id.
    fn import(&mut self, address: &Address) -> Result<Data, SpecErrors>;

    /// Returns the configuration object of a provider instance.
    ///
    /// # Errors
    /// See [`Specified::evaluate_config`].
    fn provider_config(&mut self, key: &str, schema: &Schema) -> Result<Data, SpecErrors>;

    /// Returns the value of an output.
    ///
    /// # Errors
    /// Fails if it is not concrete for any reason other than an unknown value.
    fn output(&mut self, name: &str) -> Result<OutputValue, SpecErrors>;

    /// Fills in the known values of a node, replacing any earlier ones.
    ///
    /// # Errors
    /// Fails if the values violate a constraint of the specification.
    fn fill(&mut self, address: &Address, schema: &Schema, data: &Data) -> Result<(), SpecErrors>;

    /// Returns true if a node constrains a value that it leaves to the provider.
    fn has_open_constraints(&mut self, _address: &Address) -> bool {
        false
    }

    /// Fills in the values of a node, and checks those constraints.
    ///
    /// # Errors
    /// Fails if the values do not meet one.
    fn check_answer(
        &mut self,
        address: &Address,
        schema: &Schema,
        data: &Data,
    ) -> Result<(), SpecErrors> {
        self.fill(address, schema, data)
    }

    /// Returns the rules of its language.
    fn conventions(&self) -> Conventions {
        Conventions::default()
    }

    /// Returns the rules for records that are not declared.
    fn undeclared(&self) -> Arc<Undeclared> {
        Arc::default()
    }

    /// Returns the nodes that [`Specified::check`] reads, or `None` if it has nothing to do.
    fn checked(&self) -> Option<Vec<Address>> {
        None
    }

    /// Evaluates the provisioners of an object.
    ///
    /// # Errors
    /// Fails if one is wrong, or is of a type that pravo does not run.
    fn commands(&mut self, _subject: Provisioned<'_>) -> Result<Vec<Command>, SpecErrors> {
        Ok(Vec::new())
    }

    /// Gives the functions that are unknown in a plan their values.
    fn begin_apply(&mut self) {}

    /// Checks the conditions that no changed node reads. Returns those that only warn.
    ///
    /// # Errors
    /// Returns the others that are false.
    fn check(&mut self) -> Result<Vec<Diagnostic>, SpecErrors> {
        Ok(Vec::new())
    }

    /// Removes the values that were filled in, except those that decided which nodes exist.
    fn forget_values(&mut self) {}

    /// Sets the schema of a node, which says what is sensitive.
    fn know(&mut self, _address: &Address, _schema: &Schema) {}

    /// Returns the parts of a node's or ephemeral value's configuration that are made from secrets.
    ///
    /// # Errors
    /// Fails if a value can't be evaluated.
    fn sensitive_inputs(&mut self, _address: &Address) -> Result<SensitiveInputs, SpecErrors> {
        Ok(SensitiveInputs::default())
    }

    /// Returns the parts of a provider's configuration that are made from secrets.
    ///
    /// # Errors
    /// See [`Specified::sensitive_inputs`].
    fn sensitive_provider_inputs(&mut self, _key: &str) -> Result<SensitiveInputs, SpecErrors> {
        Ok(SensitiveInputs::default())
    }

    /// Sets the parts of a node's answer that are sensitive although its schema does not say so.
    fn mark(&mut self, _address: &Address, _paths: Vec<AttributePath>) {}

    /// Removes the addresses that may be made from secrets from a list of undiscovered nodes.
    fn keep_plain_addresses(&mut self, _addresses: &mut Vec<Address>) {}

    /// Checks that no label is made from a sensitive value, in the addresses of these nodes and in
    /// the open containers.
    ///
    /// # Errors
    /// Returns the position of such a label.
    fn check_labels(&mut self, _nodes: &[Address]) -> Result<(), SpecErrors> {
        Ok(())
    }

    /// Returns the ephemeral values, and their readers.
    fn ephemerals(&self) -> (Vec<EphemeralDecl>, Needs) {
        (Vec::new(), Needs::default())
    }

    /// Fills in the secrets from the environment, for providers and write-only attributes. Returns
    /// them for masking.
    ///
    /// # Errors
    /// Fails if a variable is not set.
    fn open_secrets(&mut self) -> Result<Vec<String>, SpecErrors> {
        Ok(Vec::new())
    }

    /// Returns the paths in a provider's configuration whose values must never be recorded.
    ///
    /// # Errors
    /// Fails if a value can't be evaluated.
    fn provider_secrets(&mut self, _key: &str) -> Result<Vec<AttributePath>, SpecErrors> {
        Ok(Vec::new())
    }

    /// Returns where the values at these paths in a provider's configuration come from.
    ///
    /// # Errors
    /// Fails if a value can't be evaluated.
    fn secret_origins(
        &mut self,
        _key: &str,
        _secrets: &[AttributePath],
    ) -> Result<SecretOrigins, SpecErrors> {
        Ok(SecretOrigins::default())
    }

    /// Finds the file and line that set an attribute of a node.
    fn position_of(&mut self, _address: &Address, _path: &AttributePath) -> Option<Position> {
        None
    }

    /// Returns the cached input digest of a subject, if there is one.
    fn cached_digest(&self, _subject: Subject<'_>) -> Option<InputDigest> {
        None
    }

    /// Caches an input digest for later runs.
    fn cache_digest(&mut self, _subject: Subject<'_>, _proof: InputDigest) {}

    /// Returns the cached configuration of a provider instance.
    fn configured(&self, _key: &str) -> Option<Configured> {
        None
    }

    /// Caches the configuration of a provider instance for later runs.
    fn configure(&mut self, _key: &str, _configured: Configured) {}

    /// Saves the evaluation cache.
    ///
    /// # Errors
    /// Fails if it can't be written.
    fn save(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Specified for CachedConfig {
    fn commands(&mut self, subject: Provisioned<'_>) -> Result<Vec<Command>, SpecErrors> {
        self.language()?.commands(subject)
    }

    fn check_answer(
        &mut self,
        address: &Address,
        schema: &Schema,
        data: &Data,
    ) -> Result<(), SpecErrors> {
        self.language()?.check_answer(address, schema, data)
    }

    fn conventions(&self) -> Conventions {
        self.declarations().conventions
    }

    fn undeclared(&self) -> Arc<Undeclared> {
        Arc::clone(&self.declarations().undeclared)
    }

    fn checked(&self) -> Option<Vec<Address>> {
        self.declarations().checked.clone()
    }

    fn begin_apply(&mut self) {
        if let Some(root) = self.evaluated() {
            root.begin_apply();
        }
    }

    fn check(&mut self) -> Result<Vec<Diagnostic>, SpecErrors> {
        self.evaluated().map_or(Ok(Vec::new()), Language::check)
    }

    fn settings(&self) -> Settings {
        Self::settings(self).clone()
    }

    fn providers(&self) -> Vec<ProviderDecl> {
        Self::providers(self).to_vec()
    }

    fn nodes(&self) -> Vec<Arc<NodeDecl>> {
        Self::nodes(self).to_vec()
    }

    fn outputs(&self) -> Vec<OutputDecl> {
        self.declarations().outputs.clone()
    }

    fn resolve_containers(&mut self, recorded: &mut Recorded<'_>) -> Result<(), SpecErrors> {
        Self::resolve_containers(self, recorded)
    }

    fn discover_again(&mut self) -> Result<(), SpecErrors> {
        Self::discover_again(self)
    }

    fn reload(&mut self) -> Result<(), SpecErrors> {
        Self::reload(self)
    }

    fn former_names(&mut self) -> Vec<FormerName> {
        self.evaluated_cue()
            .map_or_else(Vec::new, |cue| cue.former_names())
    }

    fn import_ids(&mut self) -> Vec<Option<String>> {
        match self.evaluated_cue() {
            Some(cue) => cue.import_ids(),
            None => self.declarations().waiting_imports.clone(),
        }
    }

    fn warnings(&self) -> Vec<String> {
        self.declarations().warnings.clone()
    }

    fn unread_protection(&self) -> Option<UnreadProtection> {
        Self::unread_protection(self)
    }

    fn plain_evaluation(
        &mut self,
        answers: Vec<Answer>,
        focus: Option<&[Address]>,
    ) -> Result<Option<Box<dyn SecondOpinion>>, SpecErrors> {
        Self::plain_evaluation(self, answers, focus)
    }

    fn open_containers(&self) -> Vec<OpenContainer> {
        Self::open_containers(self).to_vec()
    }

    fn rules(&self) -> Rules {
        self.declarations().rules.clone()
    }

    fn fingerprint(&self) -> String {
        self.declarations().fingerprint().to_owned()
    }

    fn provider_dependencies(&self, address: &Address) -> Vec<Address> {
        self.declarations()
            .dependencies_of_provider(address)
            .to_vec()
    }

    fn all_dependencies(&self) -> Vec<Vec<Address>> {
        (0..Self::nodes(self).len())
            .map(|index| self.declarations().dependencies_at(index))
            .collect()
    }

    fn attribute_reads(&self) -> AttributeReads {
        self.declarations().reads.clone()
    }

    fn evaluate_config(&mut self, address: &Address, schema: &Schema) -> Result<Data, SpecErrors> {
        self.language()?.evaluate_config(address, schema)
    }

    fn triggers(&mut self, address: &Address) -> Result<Vec<Option<Data>>, SpecErrors> {
        self.language()?
            .as_cue()
            .map_or(Ok(Vec::new()), |cue| cue.triggers(address))
    }

    fn import(&mut self, address: &Address) -> Result<Data, SpecErrors> {
        self.language()?.import(address)
    }

    fn provider_config(&mut self, key: &str, schema: &Schema) -> Result<Data, SpecErrors> {
        self.language()?.provider_config(key, schema)
    }

    fn output(&mut self, name: &str) -> Result<OutputValue, SpecErrors> {
        self.language()?.output(name)
    }

    fn fill(&mut self, address: &Address, schema: &Schema, data: &Data) -> Result<(), SpecErrors> {
        self.language()?.fill(address, schema, data)
    }

    fn has_open_constraints(&mut self, address: &Address) -> bool {
        self.language()
            .is_ok_and(|spec| spec.has_open_constraints(address))
    }

    fn forget_values(&mut self) {
        Self::forget_values(self);
    }

    fn know(&mut self, address: &Address, schema: &Schema) {
        // If it can't be evaluated, the error is reported when it is used.
        if let Ok(Some(specification)) = self.language().map(Language::as_cue) {
            specification.know(address, schema);
        }
    }

    fn sensitive_inputs(&mut self, address: &Address) -> Result<SensitiveInputs, SpecErrors> {
        Ok(self.language()?.sensitive_inputs(address))
    }

    fn sensitive_provider_inputs(&mut self, key: &str) -> Result<SensitiveInputs, SpecErrors> {
        Ok(self.language()?.sensitive_provider_inputs(key))
    }

    fn mark(&mut self, address: &Address, paths: Vec<AttributePath>) {
        if let Ok(language) = self.language() {
            language.mark(address, paths);
        }
    }

    fn keep_plain_addresses(&mut self, addresses: &mut Vec<Address>) {
        if !addresses.is_empty()
            && let Ok(Some(specification)) = self.language().map(Language::as_cue)
        {
            specification.keep_plain_addresses(addresses);
        }
    }

    fn check_labels(&mut self, nodes: &[Address]) -> Result<(), SpecErrors> {
        self.language()?
            .as_cue()
            .map_or(Ok(()), |cue| cue.check_labels(nodes))
    }

    fn ephemerals(&self) -> (Vec<EphemeralDecl>, Needs) {
        (
            self.declarations().ephemerals.clone(),
            self.declarations().needs.clone(),
        )
    }

    fn open_secrets(&mut self) -> Result<Vec<String>, SpecErrors> {
        Self::open_secrets(self)
    }

    fn provider_secrets(&mut self, key: &str) -> Result<Vec<AttributePath>, SpecErrors> {
        Ok(self.language()?.provider_secrets(key))
    }

    fn secret_origins(
        &mut self,
        key: &str,
        secrets: &[AttributePath],
    ) -> Result<SecretOrigins, SpecErrors> {
        Ok(self.language()?.secret_origins(key, secrets))
    }

    fn position_of(&mut self, address: &Address, path: &AttributePath) -> Option<Position> {
        self.language().ok()?.position_of(address, path)
    }

    fn cached_digest(&self, subject: Subject<'_>) -> Option<InputDigest> {
        Self::cached_digest(self, subject)
    }

    fn cache_digest(&mut self, subject: Subject<'_>, digest: InputDigest) {
        Self::cache_digest(self, subject, digest);
    }

    fn configured(&self, key: &str) -> Option<Configured> {
        Self::configured(self, key).cloned()
    }

    fn configure(&mut self, key: &str, configured: Configured) {
        Self::configure(self, key, configured);
    }

    fn save(&mut self) -> io::Result<()> {
        Self::save(self)
    }
}
