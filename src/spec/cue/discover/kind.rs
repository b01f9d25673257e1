//! The kinds of things that a specification can declare.

/// The value of `$kind`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Resource,
    Data,
    Ephemeral,
    Call,
    Provider,
    Output,
    Env,
    SecretEnv,
    SensitiveEnv,
    RemoteOutputs,
    /// Remote outputs in a command that reads no state.
    UnreadOutputs,
    /// Remote outputs in a preview, of which some are unknown until their root is applied.
    PlannedOutputs,
    Policy,
    /// A call of a Terraform module.
    Module,
    /// A part of such a call that is no resource, such as an input.
    OfCall,
}

impl Kind {
    pub(super) fn parse(text: &str) -> Option<Self> {
        Some(match text {
            "resource" => Self::Resource,
            "data" => Self::Data,
            "ephemeral" => Self::Ephemeral,
            "call" => Self::Call,
            "provider" => Self::Provider,
            "output" => Self::Output,
            "env" => Self::Env,
            "secret_env" => Self::SecretEnv,
            "remote_outputs" => Self::RemoteOutputs,
            "policy" => Self::Policy,
            "module" => Self::Module,
            _ => return None,
        })
    }

    /// Returns its name for messages.
    pub(crate) fn words(self) -> &'static str {
        match self {
            Self::Resource => "a resource",
            Self::Data => "a data source",
            Self::Ephemeral => "an ephemeral resource",
            Self::Call => "a function call",
            Self::Provider => "a provider",
            Self::Output => "an output",
            Self::Env => "an environment variable",
            Self::SecretEnv => "a secret environment variable",
            Self::SensitiveEnv => "a sensitive environment variable",
            Self::RemoteOutputs | Self::UnreadOutputs | Self::PlannedOutputs => "remote outputs",
            Self::Policy => "a policy",
            Self::Module => "a call of a module",
            Self::OfCall => "a value of a module",
        }
    }

    /// Returns true for a resource or data source, which has a record.
    pub(crate) fn is_node(self) -> bool {
        matches!(self, Self::Resource | Self::Data)
    }

    /// Returns true for an ephemeral value, which exists only while a command runs.
    pub(crate) fn is_ephemeral(self) -> bool {
        matches!(
            self,
            Self::SensitiveEnv
                | Self::SecretEnv
                | Self::Ephemeral
                | Self::Call
                | Self::UnreadOutputs
                | Self::PlannedOutputs
                | Self::OfCall
        )
    }

    /// Returns true for the outputs of another root, known or not.
    pub(crate) fn is_remote(self) -> bool {
        matches!(
            self,
            Self::RemoteOutputs | Self::UnreadOutputs | Self::PlannedOutputs
        )
    }
}
