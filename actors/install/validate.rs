//! Asks plugins to validate configurations. No plugin is configured, so no credentials are needed.

use super::{FoundProvider, Installer};
use crate::diagnostics::about;
use crate::plugin::PluginError;
use crate::run::{ErrorKind, RunError};
use crate::secrets::Secrets;
use futures_util::{StreamExt, stream};
use pravo_model::{
    Address, AttributePath, Data, Diagnostic, Label, Mode, ProviderSchema, Severity, Spelling,
};
use pravo_plan::decide::value_at;
use pravo_provider::{CallError, Client};
use pravo_spec::{Declarations, Ephemeral, Language, Position, ResourceType};
use std::collections::{BTreeMap, BTreeSet};

/// The number of configurations that a plugin validates at the same time.
const AT_ONCE: usize = 10;

/// The owner of a configuration.
#[derive(Clone, Copy)]
enum Subject {
    Provider,
    Node(Mode),
    Ephemeral,
}

/// One configuration to validate.
struct Check {
    subject: Subject,
    address: Address,
    type_name: String,
    config: Data,
    position: Option<Position>,
    /// The values that the plugin's messages must not repeat.
    secrets: Secrets,
}

impl Installer {
    /// Has the plugins validate all resources, data sources and ephemeral resources, and the
    /// providers that these use. One plugin runs at a time. Returns their errors and warnings.
    ///
    /// # Errors
    /// Fails if a configuration can't be evaluated, or a plugin is missing or does not respond.
    pub fn validate(&self, specification: &mut dyn Language) -> Result<Vec<Diagnostic>, RunError> {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()
            .map_err(|error| RunError::failed(format!("failed to start a runtime: {error}")))?;
        let declared = specification.declarations();
        let spelling = Spelling {
            command_hints: self.options.command_hints.clone(),
            ..declared.spelling()
        };
        let mut diagnostics = Vec::new();
        for (source, users) in users_by_source(&declared) {
            let found = self.one(&source)?;
            let checks = checks(specification, &found.installed.schema, users, &spelling)?;
            let answers = runtime.block_on(self.ask(&found, &checks, &spelling))?;
            for (check, answer) in checks.iter().zip(answers) {
                let explain = |diagnostic| check.explain(diagnostic, specification, &spelling);
                diagnostics.extend(answer.into_iter().map(explain));
            }
        }
        Ok(diagnostics)
    }

    /// Starts a plugin and returns its diagnostics for each check.
    async fn ask(
        &self,
        found: &FoundProvider,
        checks: &[Check],
        spelling: &Spelling,
    ) -> Result<Vec<Vec<Diagnostic>>, RunError> {
        let client = Client::launch(&found.located, &self.launch).await;
        let client = client.map_err(|error| RunError::failed(error.to_string()))?;
        let calls = stream::iter(checks).map(|check| check.ask(&client));
        let results: Vec<_> = calls.buffered(AT_ONCE).collect().await;

        let mut answers = Vec::new();
        for (check, result) in checks.iter().zip(results) {
            match result {
                Ok(diagnostics) | Err(CallError::Diagnostics(diagnostics)) => {
                    answers.push(diagnostics);
                }
                Err(error) => {
                    client.close().await;
                    let diagnostics = PluginError::from(error).diagnostics().into_iter();
                    return Err(RunError {
                        error_kind: ErrorKind::Failed,
                        diagnostics: diagnostics.map(|d| check.masked(d, spelling)).collect(),
                    });
                }
            }
        }
        client.close().await;
        Ok(answers)
    }
}

/// A resource, data source or ephemeral resource that uses a provider.
struct User {
    subject: Subject,
    address: Address,
    resource_type: ResourceType,
}

fn users_by_source(declared: &Declarations) -> BTreeMap<String, Vec<User>> {
    let mut users = BTreeMap::<String, Vec<User>>::new();
    let mut add = |subject, address: &Address, resource_type: &ResourceType| {
        users
            .entry(resource_type.source.to_string())
            .or_default()
            .push(User {
                subject,
                address: address.clone(),
                resource_type: resource_type.clone(),
            });
    };
    for node in &declared.nodes {
        add(Subject::Node(node.mode), &node.address, &node.resource_type);
    }
    for ephemeral in &declared.ephemerals {
        if let Ephemeral::Ephemeral(resource_type) = &ephemeral.what {
            add(Subject::Ephemeral, &ephemeral.address, resource_type);
        }
    }
    users
}

/// Evaluates the configurations of the users of one plugin, after those of their providers.
fn checks(
    specification: &mut dyn Language,
    schema: &ProviderSchema,
    users: Vec<User>,
    spelling: &Spelling,
) -> Result<Vec<Check>, RunError> {
    let mut checks = Vec::new();
    let keys: BTreeSet<&str> = users
        .iter()
        .map(|user| &*user.resource_type.provider_key)
        .collect();
    for provider in specification.declarations().providers {
        if !keys.contains(provider.key.as_str()) {
            continue;
        }
        let config = specification.provider_config(&provider.key, &schema.provider)?;
        if config == Data::Unknown {
            continue;
        }

        let mut secrets = secrets_at(&config, &specification.provider_secrets(&provider.key));
        secrets.take(&schema.provider.block, &config);
        checks.push(Check {
            subject: Subject::Provider,
            address: provider.address,
            type_name: String::new(),
            config,
            position: provider.position,
            secrets,
        });
    }
    for user in users {
        let (address, type_name) = (user.address, user.resource_type.type_name.to_string());
        let types = match user.subject {
            Subject::Node(Mode::Managed) => &schema.resources,
            Subject::Node(Mode::Data) => &schema.data_sources,
            Subject::Ephemeral | Subject::Provider => &schema.ephemerals,
        };
        let schema = types.get(&type_name).ok_or_else(|| {
            RunError::failed(format!(
                "{}: the installed provider has no type {type_name}; run {}",
                spelling.of(&address),
                spelling.command_hints.quote("init")
            ))
        })?;
        let config = specification.evaluate_config(&address, schema)?;
        let mut secrets = secrets_at(&config, &specification.sensitive_inputs(&address).paths);
        secrets.take(&schema.block, &config);
        checks.push(Check {
            subject: user.subject,
            address,
            type_name,
            config,
            position: None,
            secrets,
        });
    }
    Ok(checks)
}

fn secrets_at(config: &Data, paths: &[AttributePath]) -> Secrets {
    let mut secrets = Secrets::default();
    for value in paths.iter().filter_map(|path| value_at(config, path)) {
        secrets.all(value);
    }
    secrets
}

impl Check {
    async fn ask(&self, client: &Client) -> Result<Vec<Diagnostic>, CallError> {
        let (kind, config) = (&self.type_name, &self.config);
        match self.subject {
            Subject::Provider => client.validate_provider_config(config).await,
            Subject::Node(Mode::Managed) => client.validate_resource(kind, config).await,
            Subject::Node(Mode::Data) => client.validate_data(kind, config).await,
            Subject::Ephemeral => client.validate_ephemeral(kind, config).await,
        }
    }

    /// Removes secrets from a diagnostic and adds the address.
    fn masked(&self, mut diagnostic: Diagnostic, spelling: &Spelling) -> Diagnostic {
        diagnostic.map_texts(&|text| self.secrets.mask(text));
        about(&self.address, diagnostic, spelling)
    }

    /// Like [`Self::masked`], and adds the position to an error.
    fn explain(
        &self,
        diagnostic: Diagnostic,
        specification: &mut dyn Language,
        spelling: &Spelling,
    ) -> Diagnostic {
        let path = diagnostic
            .attribute
            .as_deref()
            .and_then(AttributePath::parse);
        let position = specification.position_of(&self.address, &path.unwrap_or_default());
        let mut diagnostic = self.masked(diagnostic, spelling);
        match (
            position.or_else(|| self.position.clone()),
            diagnostic.severity,
        ) {
            (Some(position), Severity::Error) => diagnostic.add_position(position),
            (Some(position), Severity::Warning) => diagnostic.add_label(Label::new(position, None)),
            (None, _) => {}
        }
        diagnostic
    }
}
