//! The interface between a run and its plugins. Real plugins are processes, and tests use scripted
//! ones.

mod background;
mod early;
mod masked;
mod mock;

use background::BackgroundPlugin;
pub use early::EarlyPlugins;
pub(crate) use masked::MaskingPlugins;
pub use mock::{MockPlugins, Validator};

use pravo_model::schema::PluginCapabilities;
use pravo_model::{Attributes, CommandHints, Data, Diagnostic, Mode, ProviderSchema};
use pravo_provider::{
    Applied, ApplyRequest, CallError, Client, DataRequest, ImportKey, Imported, LaunchOptions,
    Located, MoveRequest, Opened, PlanRequest, Planned, Read, ReadData, ReadRequest, Renewed,
    Upgraded,
};
use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// The future that a plugin call returns.
pub type PluginFuture<'a, T> = Pin<Box<dyn Future<Output = Result<T, CallError>> + Send + 'a>>;

/// The reason why a plugin call failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PluginError {
    /// The plugin returned errors.
    Refused(Vec<Diagnostic>),
    /// There was no response, so the outcome of the call is unknown.
    Lost(Vec<Diagnostic>),
}

impl PluginError {
    pub(crate) fn refused(text: impl Into<String>) -> Self {
        Self::Refused(vec![Diagnostic::error(text)])
    }

    pub(crate) fn diagnostics(self) -> Vec<Diagnostic> {
        match self {
            Self::Refused(diagnostics) | Self::Lost(diagnostics) => diagnostics,
        }
    }

    pub(crate) fn is_lost(&self) -> bool {
        matches!(self, Self::Lost(_))
    }
}

impl From<CallError> for PluginError {
    fn from(error: CallError) -> Self {
        if error.is_outcome_unknown() {
            return Self::Lost(vec![in_words(&error)]);
        }
        match error {
            CallError::Diagnostics(diagnostics) => Self::Refused(diagnostics),
            other => Self::Refused(vec![in_words(&other)]),
        }
    }
}

/// Converts an error to a diagnostic. Its first line is the summary, and the rest, such as the
/// plugin's last output, is the detail.
fn in_words(error: &CallError) -> Diagnostic {
    let text = error.to_string();
    let (summary, detail) = text.split_once('\n').unwrap_or((&text, ""));
    let mut diagnostic = Diagnostic::error(summary);
    diagnostic.detail = detail.to_owned();
    diagnostic
}

/// One running plugin process. Calls may run at the same time.
pub trait Plugin: Send + Sync + 'static {
    /// Validates the configuration and configures the instance. Returns the warnings. This is the
    /// first call.
    fn configure<'a>(&'a self, config: &'a Data) -> PluginFuture<'a, Vec<Diagnostic>>;

    /// Returns true if the provider wants to plan destroys. This is known once it is configured.
    fn plans_destroy(&self) -> bool;

    /// Measures the memory of its process, in bytes, if that can be done.
    fn memory(&self) -> Option<u64> {
        None
    }

    /// Validates a configuration, and returns the warnings.
    fn validate<'a>(
        &'a self,
        mode: Mode,
        type_name: &'a str,
        config: &'a Data,
    ) -> PluginFuture<'a, Vec<Diagnostic>>;

    /// Upgrades a recorded object to the current schema.
    fn upgrade<'a>(
        &'a self,
        type_name: &'a str,
        version: i64,
        recorded: &'a Attributes,
    ) -> PluginFuture<'a, Upgraded>;

    /// Imports an existing object by its id.
    fn import<'a>(&'a self, type_name: &'a str, key: &'a ImportKey) -> PluginFuture<'a, Imported>;

    /// Converts a recorded object of another type or provider.
    fn move_state<'a>(&'a self, request: &'a MoveRequest) -> PluginFuture<'a, Read> {
        unsupported_type("conversion to", &request.type_name)
    }

    /// Reads an object.
    fn read<'a>(&'a self, request: &'a ReadRequest) -> PluginFuture<'a, Read>;

    /// Plans a change.
    fn plan<'a>(&'a self, request: &'a PlanRequest) -> PluginFuture<'a, Planned>;

    /// Makes a change.
    fn apply<'a>(&'a self, request: &'a ApplyRequest) -> PluginFuture<'a, Applied>;

    /// Reads a data source.
    fn read_data<'a>(&'a self, request: &'a DataRequest) -> PluginFuture<'a, ReadData>;

    /// Checks the configuration of an ephemeral resource and opens it.
    fn open<'a>(&'a self, type_name: &'a str, _config: &'a Data) -> PluginFuture<'a, Opened> {
        unsupported_type("ephemeral resource", type_name)
    }

    /// Renews an ephemeral resource, given the plugin's private data.
    fn renew<'a>(
        &'a self,
        type_name: &'a str,
        _private: Option<Vec<u8>>,
    ) -> PluginFuture<'a, Renewed> {
        unsupported_type("ephemeral resource", type_name)
    }

    /// Closes an ephemeral resource, and returns the warnings.
    fn close_open<'a>(
        &'a self,
        type_name: &'a str,
        _private: Option<Vec<u8>>,
    ) -> PluginFuture<'a, Vec<Diagnostic>> {
        unsupported_type("ephemeral resource", type_name)
    }

    /// Calls a function. That needs no configured instance.
    fn call<'a>(&'a self, name: &'a str, _arguments: &'a [Data]) -> PluginFuture<'a, Data> {
        unsupported_type("function", name)
    }

    /// Asks the plugin to cancel its running calls.
    fn stop(&self) -> PluginFuture<'_, ()>;

    /// Ends the process. Returns when it is gone.
    fn close(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>>;
}

/// Returns the error for a feature that a plugin does not have.
fn unsupported_type<'a, T: Send + 'a>(word: &'static str, name: &'a str) -> PluginFuture<'a, T> {
    let error = CallError::NoType {
        plugin: "the provider".to_owned(),
        word,
        name: name.to_owned(),
    };
    Box::pin(std::future::ready(Err(error)))
}

/// Starts plugins.
pub trait Plugins: Send + Sync + 'static {
    /// Starts the plugin of a provider.
    fn launch<'a>(&'a self, source: &'a str) -> PluginFuture<'a, Arc<dyn Plugin>>;

    /// Returns the mock with a provider key.
    ///
    /// # Errors
    /// Fails outside of a test.
    fn mock(&self, _source: &str, _key: &str) -> Result<Arc<dyn Plugin>, CallError> {
        Err(unstarted(
            "this object was mocked by a test, and no provider has it",
        ))
    }
}

/// The plugins that were found on this machine, by source with host.
#[derive(Clone, Debug)]
pub struct Processes {
    located: BTreeMap<String, Located>,
    options: LaunchOptions,
    /// The flags for the command that installs a missing plugin.
    pub(crate) command_hints: CommandHints,
    /// The processes that may have been started already.
    pub early: std::sync::Weak<EarlyPlugins>,
}

impl Processes {
    /// Creates a launcher that starts these plugins on demand.
    pub fn new(located: BTreeMap<String, Located>, options: LaunchOptions) -> Self {
        Self {
            located,
            options,
            command_hints: CommandHints::default(),
            early: Default::default(),
        }
    }
}

fn unstarted(text: impl std::fmt::Display) -> CallError {
    CallError::Diagnostics(vec![Diagnostic::error(text.to_string())])
}

impl Plugins for Processes {
    fn launch<'a>(&'a self, source: &'a str) -> PluginFuture<'a, Arc<dyn Plugin>> {
        Box::pin(async move {
            let located = self.located.get(source).ok_or_else(|| {
                unstarted(format!(
                    "the provider {source} is not installed; run {}",
                    self.command_hints.quote("init")
                ))
            })?;
            if let Some(early) = self.early.upgrade().and_then(|it| it.take(source, located)) {
                return early.plugin().await;
            }

            let client = Client::launch(located, &self.options)
                .await
                .map_err(unstarted)?;
            let process = Process {
                client,
                plans_destroy: AtomicBool::new(false),
            };
            Ok(Arc::new(process) as Arc<dyn Plugin>)
        })
    }
}

/// Returns a runtime on which a caller outside of the actors can talk to a plugin.
pub(crate) fn own_runtime() -> Result<tokio::runtime::Runtime, String> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build();
    runtime.map_err(|error| format!("the system gives no runtime: {error}"))
}

/// Starts a plugin, reads its schema and stops it. It blocks, for callers without a runtime.
///
/// # Errors
/// Returns a sentence if the plugin does not start or gives no schema.
pub fn schema_of(located: &Located, options: &LaunchOptions) -> Result<ProviderSchema, String> {
    own_runtime()?.block_on(async {
        let client = Client::launch(located, options)
            .await
            .map_err(|e| e.to_string())?;
        let offer = client.schema().await;
        client.close().await;
        offer
            .map(|offer| ProviderSchema {
                unasked: offer
                    .capabilities
                    .schema_optional
                    .then(|| PluginCapabilities {
                        plan_destroy: offer.capabilities.plan_destroy,
                        meta: offer.meta.clone(),
                    }),
                ..(*offer.schema).clone()
            })
            .map_err(|e| e.to_string())
    })
}

/// A real plugin process.
struct Process {
    client: Client,
    plans_destroy: AtomicBool,
}

impl Plugin for Process {
    fn configure<'a>(&'a self, config: &'a Data) -> PluginFuture<'a, Vec<Diagnostic>> {
        Box::pin(async move {
            let offer = self.client.schema().await?;
            self.plans_destroy
                .store(offer.capabilities.plan_destroy, Ordering::Relaxed);
            let mut warnings = self.client.validate_provider_config(config).await?;
            warnings.extend(self.client.configure(config).await?);
            Ok(warnings)
        })
    }

    fn plans_destroy(&self) -> bool {
        self.plans_destroy.load(Ordering::Relaxed)
    }

    fn memory(&self) -> Option<u64> {
        self.client.memory()
    }

    fn validate<'a>(
        &'a self,
        mode: Mode,
        type_name: &'a str,
        config: &'a Data,
    ) -> PluginFuture<'a, Vec<Diagnostic>> {
        Box::pin(async move {
            match mode {
                Mode::Managed => self.client.validate_resource(type_name, config).await,
                Mode::Data => self.client.validate_data(type_name, config).await,
            }
        })
    }

    fn upgrade<'a>(
        &'a self,
        type_name: &'a str,
        version: i64,
        recorded: &'a Attributes,
    ) -> PluginFuture<'a, Upgraded> {
        Box::pin(self.client.upgrade(type_name, version, recorded.value()))
    }

    fn import<'a>(&'a self, type_name: &'a str, key: &'a ImportKey) -> PluginFuture<'a, Imported> {
        Box::pin(self.client.import(type_name, key))
    }

    fn move_state<'a>(&'a self, request: &'a MoveRequest) -> PluginFuture<'a, Read> {
        Box::pin(self.client.move_state(request))
    }

    fn read<'a>(&'a self, request: &'a ReadRequest) -> PluginFuture<'a, Read> {
        Box::pin(self.client.read(request))
    }

    fn plan<'a>(&'a self, request: &'a PlanRequest) -> PluginFuture<'a, Planned> {
        Box::pin(self.client.plan(request))
    }

    fn apply<'a>(&'a self, request: &'a ApplyRequest) -> PluginFuture<'a, Applied> {
        Box::pin(self.client.apply(request))
    }

    fn read_data<'a>(&'a self, request: &'a DataRequest) -> PluginFuture<'a, ReadData> {
        Box::pin(self.client.read_data(request))
    }

    fn open<'a>(&'a self, type_name: &'a str, config: &'a Data) -> PluginFuture<'a, Opened> {
        Box::pin(async move {
            let mut warnings = self.client.validate_ephemeral(type_name, config).await?;
            let mut opened = self.client.open(type_name, config).await?;
            warnings.append(&mut opened.warnings);
            Ok(Opened { warnings, ..opened })
        })
    }

    fn renew<'a>(
        &'a self,
        type_name: &'a str,
        private: Option<Vec<u8>>,
    ) -> PluginFuture<'a, Renewed> {
        Box::pin(self.client.renew(type_name, private))
    }

    fn close_open<'a>(
        &'a self,
        type_name: &'a str,
        private: Option<Vec<u8>>,
    ) -> PluginFuture<'a, Vec<Diagnostic>> {
        Box::pin(self.client.close_ephemeral(type_name, private))
    }

    fn call<'a>(&'a self, name: &'a str, arguments: &'a [Data]) -> PluginFuture<'a, Data> {
        Box::pin(self.client.call_function(name, arguments))
    }

    fn stop(&self) -> PluginFuture<'_, ()> {
        Box::pin(async move {
            if let Some(text) = self.client.stop().await? {
                tracing::info!(text, "a plugin returned an error when asked to stop");
            }
            Ok(())
        })
    }

    fn close(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        Box::pin(async move {
            let ended = self.client.close().await;
            tracing::debug!(?ended, "a plugin ended");
        })
    }
}
