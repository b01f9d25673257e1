//! The questions that a run asks about a root, whatever its language.
//!
//! A new question is one method here. Its default is the answer of a language that lacks the
//! feature.

use crate::terraform::{Command, Folder, Provisioned};
use crate::{
    Answer, Declarations, FormerName, LoadOptions, OutputValue, Position, Reference, RemoteRead,
    SensitiveInputs, SpecErrors, Specification,
};
use pravo_model::{Address, AttributePath, Block, Data, Diagnostic, Schema, SecretOrigins};

/// Loads and evaluates a root.
///
/// # Errors
/// Returns every error in it, ready to print.
pub fn load(options: &LoadOptions) -> Result<Box<dyn Language>, SpecErrors> {
    Ok(match &options.terraform {
        Some(terraform) => Box::new(Folder::load(options, terraform)?),
        None => Box::new(Specification::load(options)?),
    })
}

/// An evaluated root. Every answer uses the values that are filled in at the time.
pub trait Language: Send {
    /// Returns the nodes, edges and open containers that were found last.
    fn declarations(&self) -> Declarations;

    /// Finds the nodes, edges and open containers again.
    ///
    /// # Errors
    /// Fails if the root is wrong with the values that are filled in.
    fn declare_again(self: Box<Self>) -> Result<Box<dyn Language>, SpecErrors>;

    /// Returns warnings about text that is valid, but probably not meant.
    fn warnings(&self) -> Vec<Diagnostic> {
        Vec::new()
    }

    /// Returns the configuration of a node or an ephemeral value.
    ///
    /// # Errors
    /// Fails if a value is wrong, is missing or does not match the schema.
    fn evaluate_config(&mut self, address: &Address, schema: &Schema) -> Result<Data, SpecErrors>;

    /// Returns the configurations that some nodes would have if others had these objects. One that
    /// can't be evaluated is `None`. No later answer depends on this call.
    fn configs_with(&mut self, _: &[Answer], _nodes: &[&Address]) -> Option<Vec<Option<Data>>> {
        None
    }

    /// Returns the nodes that would have other keys with the `base64gzip` of the tool that has
    /// written the state.
    fn nodes_with_packed_keys(&self) -> Vec<Address> {
        Vec::new()
    }

    /// Returns the configuration of each node as it is, and with other bytes from `base64gzip`.
    /// Returns `None` unless the tool that has written the state packs otherwise than pravo does.
    fn configs_with_other_gzip(&mut self, _nodes: &[Address]) -> Option<Vec<[Data; 2]>> {
        None
    }

    /// Returns the configuration of a provider instance.
    ///
    /// # Errors
    /// See [`Language::evaluate_config`].
    fn provider_config(&mut self, key: &str, schema: &Schema) -> Result<Data, SpecErrors>;

    /// Returns the value of an output.
    ///
    /// # Errors
    /// Fails if it can't be evaluated.
    fn output(&mut self, name: &str) -> Result<OutputValue, SpecErrors>;

    /// Returns the ID under which a node is imported, which may be unknown.
    ///
    /// # Errors
    /// Fails if it is not a valid ID.
    fn import(&mut self, address: &Address) -> Result<Data, SpecErrors>;

    /// Fills in the object of a node, in place of any earlier one.
    ///
    /// # Errors
    /// Fails if the object does not fit the root.
    fn fill(&mut self, address: &Address, schema: &Schema, object: &Data)
    -> Result<(), SpecErrors>;

    /// Removes the object of a node.
    fn forget(&mut self, _address: &Address) {}

    /// Removes the objects of the nodes. The set of nodes stays as it is.
    fn forget_values(&mut self) {}

    /// Returns true if the root constrains values of a node that its provider picks.
    fn has_open_constraints(&self, _address: &Address) -> bool {
        false
    }

    /// Fills in the object of a node, and checks those constraints.
    ///
    /// # Errors
    /// Fails if the object does not meet one.
    fn check_answer(
        &mut self,
        address: &Address,
        schema: &Schema,
        object: &Data,
    ) -> Result<(), SpecErrors> {
        self.fill(address, schema, object)
    }

    /// Returns the source of each precondition and postcondition of a node.
    fn condition_texts(&self, _address: &Address) -> Vec<String> {
        Vec::new()
    }

    /// Says if an apply has yet to change the object that is filled in for a node.
    fn set_pending(&mut self, _address: &Address, _is_pending: bool) {}

    /// Sets the parts of a node's object that are sensitive although its schema does not say so.
    fn mark(&mut self, _address: &Address, _paths: Vec<AttributePath>) {}

    /// Returns the parts of a node's configuration that are made from secrets.
    fn sensitive_inputs(&mut self, _address: &Address) -> SensitiveInputs {
        SensitiveInputs::default()
    }

    /// Returns the parts of a provider's configuration that are made from secrets.
    fn sensitive_provider_inputs(&mut self, _key: &str) -> SensitiveInputs {
        SensitiveInputs::default()
    }

    /// Returns the paths in a provider's configuration whose values must never be recorded.
    fn provider_secrets(&mut self, _key: &str) -> Vec<AttributePath> {
        Vec::new()
    }

    /// Returns where the values at these paths in a provider's configuration come from.
    fn secret_origins(&mut self, _key: &str, _secrets: &[AttributePath]) -> SecretOrigins {
        SecretOrigins::default()
    }

    /// Returns a digest of the text and the plain values that are combined with those secrets.
    fn plain_parts_of_secrets(&mut self, _key: &str, _secrets: &[AttributePath]) -> Option<String> {
        None
    }

    /// Fills in the secrets from outside of the root, and returns them for masking.
    ///
    /// # Errors
    /// Fails if a variable is not set.
    fn open_secrets(&mut self) -> Result<Vec<String>, SpecErrors> {
        Ok(Vec::new())
    }

    /// Finds the file and line that set an attribute of a node.
    fn position_of(&mut self, _address: &Address, _path: &AttributePath) -> Option<Position> {
        None
    }

    /// Returns the references in a node's configuration to other nodes.
    fn references(&mut self, _address: &Address) -> Vec<Reference> {
        Vec::new()
    }

    /// Returns the names of the root's variables that reach a node through no other node, or `None`
    /// if the language can't tell.
    fn variables_of(&mut self, _address: &Address) -> Option<Vec<String>> {
        None
    }

    /// Returns the reads of other roots, also those in modules.
    fn remote_reads(&mut self) -> Vec<RemoteRead> {
        Vec::new()
    }

    /// Returns the reads of other roots that reach a node or an output through no other node. Each
    /// has only the names that reach it.
    fn remote_reads_of(&mut self, _address: &Address) -> Vec<RemoteRead> {
        Vec::new()
    }

    /// Returns a warning for each string in a configuration or an output that refers to a node in
    /// the syntax of another language.
    fn foreign_references(&mut self, _address: &Address, _config: &Data) -> Vec<Diagnostic> {
        Vec::new()
    }

    /// Returns the values of a node's `replace_triggered_by`, in the order of
    /// [`Lifecycle::triggers`](crate::Lifecycle::triggers). An entry that is or contains nodes
    /// gives `None`.
    ///
    /// # Errors
    /// See [`Language::evaluate_config`].
    fn triggers(&mut self, _address: &Address) -> Result<Vec<Option<Data>>, SpecErrors> {
        Ok(Vec::new())
    }

    /// Returns the former addresses that the nodes of open containers may have.
    fn former_names(&self) -> Vec<FormerName> {
        Vec::new()
    }

    /// Returns the IDs that the nodes of open containers may import. One that is computed is
    /// `None`.
    fn import_ids(&self) -> Vec<Option<String>> {
        Vec::new()
    }

    /// Sets the schema of a node, which says what is sensitive.
    fn know(&mut self, _address: &Address, _schema: &Schema) {}

    /// Checks that no label is made from a secret, in the addresses of these nodes and in the open
    /// containers.
    ///
    /// # Errors
    /// Returns the position of such a label.
    fn check_labels(&mut self, _nodes: &[Address]) -> Result<(), SpecErrors> {
        Ok(())
    }

    /// Removes the addresses that may be made from secrets from a list of undiscovered nodes.
    fn keep_plain_addresses(&mut self, _addresses: &mut Vec<Address>) {}

    /// Evaluates the provisioners of an object.
    ///
    /// # Errors
    /// Fails if one is wrong, or is of a type that pravo does not run.
    fn commands(&mut self, _subject: Provisioned<'_>) -> Result<Vec<Command>, SpecErrors> {
        Ok(Vec::new())
    }

    /// Gives the functions that are unknown in a plan their values.
    fn begin_apply(&mut self) {}

    /// Checks the conditions in Terraform's language that no changed node reads. Returns those that
    /// only warn.
    ///
    /// # Errors
    /// Returns the others that are false.
    fn check(&mut self) -> Result<Vec<Diagnostic>, SpecErrors> {
        Ok(Vec::new())
    }

    /// Returns true if only an apply can decide one of those conditions.
    fn has_unknown_conditions(&self) -> bool {
        false
    }

    /// Checks the conditions of a node that is applied, or that needs no change.
    ///
    /// # Errors
    /// Returns the first that is false.
    fn check_finished(&mut self, _address: &Address) -> Result<(), SpecErrors> {
        Ok(())
    }

    /// Checks the conditions that a node waits for without reading them. All that it depends on
    /// must be applied.
    ///
    /// # Errors
    /// Returns the first that is false.
    fn check_awaited(&mut self, _address: &Address) -> Result<(), SpecErrors> {
        Ok(())
    }

    /// Returns the root as a Terraform folder, if it is one. The actors never call this.
    fn as_terraform(&mut self) -> Option<&mut Folder> {
        None
    }

    /// Returns the root as CUE, if that is its language. The actors never call this.
    fn as_cue(&mut self) -> Option<&mut Specification> {
        None
    }
}

/// An evaluation that is given all objects first, and shares no shortcut with the one that it
/// checks.
pub trait SecondOpinion {
    /// Returns the resources and data sources that it finds.
    fn nodes(&self) -> Vec<Address>;

    /// Returns the outputs that it finds.
    fn outputs(&self) -> Vec<Address>;

    /// Returns true if something undecided may still declare a node at this address.
    fn may_appear(&mut self, address: &Address) -> bool;

    /// Returns true if it can't tell whether there is a node at this address.
    fn is_uncertain(&mut self, address: &Address) -> bool {
        self.may_appear(address)
    }

    /// Returns the configuration of a node, if it can be evaluated.
    fn config(&mut self, address: &Address, block: &Block) -> Option<Data>;

    /// Returns the value of an output, if that is known.
    fn output(&mut self, address: &Address) -> Option<Data>;

    /// Makes another pass. Returns false if that would change nothing.
    fn refine(&mut self) -> bool {
        false
    }

    /// Takes the undecided conditions to be true. Returns false if there are none.
    fn assume_conditions(&mut self) -> bool {
        false
    }
}
