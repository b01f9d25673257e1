//! The questions that a run asks about a root, whatever its language.
//!
//! [`CachedConfig`](crate::CachedConfig) and `rounds` are written once, above this trait. Methods
//! that only one language needs stay on [`Specification`] and [`Folder`].

use crate::terraform::{Command, Folder, Provisioned};
use crate::{
    Declarations, LoadOptions, OutputValue, Position, Reference, SensitiveInputs, SpecErrors,
    Specification,
};
use pravo_state::{Address, AttributePath, Block, Data, Diagnostic, Schema, SecretOrigins};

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

    /// Finds them again.
    ///
    /// # Errors
    /// Fails if the root is wrong with the values that are filled in.
    fn declare_again(self: Box<Self>) -> Result<Box<dyn Language>, SpecErrors>;

    /// Returns warnings about text that is valid, but probably not meant.
    fn warnings(&self) -> Vec<Diagnostic>;

    /// Returns the configuration of a node or an ephemeral value.
    ///
    /// # Errors
    /// Fails if a value is wrong, is missing or does not match the schema.
    fn evaluate_config(&mut self, address: &Address, schema: &Schema) -> Result<Data, SpecErrors>;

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
    fn forget(&mut self, address: &Address);

    /// Removes the objects of the nodes. The set of nodes stays as it is.
    fn forget_values(&mut self);

    /// Returns true if the root constrains values of a node that its provider picks.
    fn has_open_constraints(&self, address: &Address) -> bool;

    /// Fills in the object of a node, and checks those constraints.
    ///
    /// # Errors
    /// Fails if the object does not meet one.
    fn check_answer(
        &mut self,
        address: &Address,
        schema: &Schema,
        object: &Data,
    ) -> Result<(), SpecErrors>;

    /// Sets the parts of a node's object that are sensitive although its schema does not say so.
    fn mark(&mut self, address: &Address, paths: Vec<AttributePath>);

    /// Returns the parts of a node's configuration that are made from secrets.
    fn sensitive_inputs(&mut self, address: &Address) -> SensitiveInputs;

    /// Returns the parts of a provider's configuration that are made from secrets.
    fn sensitive_provider_inputs(&mut self, key: &str) -> SensitiveInputs;

    /// Returns the paths in a provider's configuration whose values must never be recorded.
    fn provider_secrets(&mut self, key: &str) -> Vec<AttributePath>;

    /// Returns where the values at these paths in a provider's configuration come from.
    fn secret_origins(&mut self, key: &str, secrets: &[AttributePath]) -> SecretOrigins;

    /// Fills in the secrets from outside of the root, and returns them for masking.
    ///
    /// # Errors
    /// Fails if a variable is not set.
    fn open_secrets(&mut self) -> Result<Vec<String>, SpecErrors>;

    /// Finds the file and line that set an attribute of a node.
    fn position_of(&mut self, address: &Address, path: &AttributePath) -> Option<Position>;

    /// Returns the references in a node's configuration to other nodes.
    fn references(&mut self, address: &Address) -> Vec<Reference>;

    /// Evaluates the provisioners of an object.
    ///
    /// # Errors
    /// Fails if one is wrong, or is of a type that pravo does not run.
    fn commands(&mut self, subject: Provisioned<'_>) -> Result<Vec<Command>, SpecErrors>;

    /// Gives the functions that are unknown in a plan their values.
    fn begin_apply(&mut self);

    /// Checks the conditions in Terraform's language that no changed node reads. Returns those that
    /// only warn.
    ///
    /// # Errors
    /// Returns the others that are false.
    fn check(&mut self) -> Result<Vec<Diagnostic>, SpecErrors>;

    /// Returns the root as a Terraform folder, if it is one.
    fn as_terraform(&mut self) -> Option<&mut Folder> {
        None
    }

    /// Returns the root as CUE, if that is its language.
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
