//! A plugin that makes nothing. It keeps what is configured, and fills in what is computed.
//!
//! A schema does not say which change forces a replacement, so a mock always updates. Only
//! validations and functions reach the real plugin, which is never configured for them.

mod validator;
mod values;

pub use validator::Validator;

use super::{Plugin, PluginFuture, Plugins, Processes, unstarted};
use crate::graph::PluginInfo;
use pravo_model::mock::{Mocks, Values};
use pravo_model::{Attributes, Data, Diagnostic, Mode, ProviderSchema, Schema};
use pravo_provider::{
    Applied, ApplyRequest, CallError, DataRequest, ImportKey, Imported, Opened, PlanRequest,
    Planned, Read, ReadData, ReadRequest, Upgraded,
};
use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::Arc;
use values::MockValueFiller;

/// The plugins of one run of a test.
#[derive(Clone)]
pub struct MockPlugins {
    /// The real plugins.
    pub processes: Arc<Processes>,
    /// Their schemas.
    pub installed: Arc<BTreeMap<String, PluginInfo>>,
    /// The mocks of the run.
    pub mocks: Arc<Mocks>,
    /// The validator of the whole command.
    pub validator: Arc<Validator>,
    /// True if a configuration may hold a secret that its schema does not mark.
    pub has_secrets: bool,
}

impl Plugins for MockPlugins {
    fn launch<'a>(&'a self, source: &'a str) -> PluginFuture<'a, Arc<dyn Plugin>> {
        self.processes.launch(source)
    }

    fn mock(&self, source: &str, key: &str) -> Result<Arc<dyn Plugin>, CallError> {
        let missing = || unstarted(format!("the provider {source} is not installed"));
        Ok(Arc::new(Mocked {
            schema: Arc::clone(&self.installed.get(source).ok_or_else(missing)?.schema),
            run: self.clone(),
            source: source.to_owned(),
            key: key.to_owned(),
        }))
    }
}

/// The mock of one node.
struct Mocked {
    run: MockPlugins,
    source: String,
    key: String,
    schema: Arc<ProviderSchema>,
}

impl Mocked {
    fn schema(&self, mode: Mode, type_name: &str) -> Result<&Schema, CallError> {
        find(self.schema.types(mode), type_name)
    }

    /// Returns the filler for a type. That of an ephemeral resource has no mode.
    fn filler(&self, mode: Option<Mode>, type_name: &str) -> MockValueFiller<'_> {
        let Some((mock, address)) = self.run.mocks.find(&self.key) else {
            return MockValueFiller::new("", Values::default());
        };
        let own = mock.by_type.get(&(mode, type_name.to_owned()));
        MockValueFiller::new(address, own.unwrap_or(&mock.values).clone())
    }
}

fn find<'a>(types: &'a BTreeMap<String, Schema>, name: &str) -> Result<&'a Schema, CallError> {
    types
        .get(name)
        .ok_or_else(|| unstarted(format!("the provider has no type {name}")))
}

impl Plugin for Mocked {
    fn configure<'a>(&'a self, _: &'a Data) -> PluginFuture<'a, Vec<Diagnostic>> {
        Box::pin(async { Ok(Vec::new()) })
    }

    fn plans_destroy(&self) -> bool {
        false
    }

    fn validate<'a>(
        &'a self,
        mode: Mode,
        type_name: &'a str,
        config: &'a Data,
    ) -> PluginFuture<'a, Vec<Diagnostic>> {
        Box::pin(async move {
            let block = &self.schema(mode, type_name)?.block;
            let config = values::without_generated(config);
            let question = validator::Question {
                source: &self.source,
                mode,
                type_name,
                has_secrets: self.run.has_secrets || values::has_secrets(block, &config),
                config,
            };
            self.run
                .validator
                .validate(&self.run.processes, question)
                .await
        })
    }

    fn upgrade<'a>(
        &'a self,
        type_name: &'a str,
        _: i64,
        recorded: &'a Attributes,
    ) -> PluginFuture<'a, Upgraded> {
        Box::pin(async move {
            let schema = self.schema(Mode::Managed, type_name)?;
            let state = recorded
                .data(&schema.block.implied_type())
                .map_err(unstarted)?;
            Ok(Upgraded {
                state,
                version: schema.version,
                warnings: Vec::new(),
            })
        })
    }

    fn import<'a>(&'a self, type_name: &'a str, key: &'a ImportKey) -> PluginFuture<'a, Imported> {
        Box::pin(async move {
            let block = &self.schema(Mode::Managed, type_name)?.block;
            let config = Data::Map(
                [("id", Data::String(key.to_string()))]
                    .into_iter()
                    .collect(),
            );
            let (state, warnings) =
                self.filler(Some(Mode::Managed), type_name)
                    .object(block, &config, &Data::Null)?;
            Ok(Imported {
                type_name: type_name.to_owned(),
                state,
                private: Vec::new(),
                identity: None,
                warnings,
            })
        })
    }

    fn read<'a>(&'a self, request: &'a ReadRequest) -> PluginFuture<'a, Read> {
        let state = request.state.clone();
        Box::pin(async {
            Ok(Read {
                state,
                private: Vec::new(),
                identity: None,
                warnings: Vec::new(),
            })
        })
    }

    fn plan<'a>(&'a self, request: &'a PlanRequest) -> PluginFuture<'a, Planned> {
        Box::pin(async move {
            let block = &self.schema(Mode::Managed, &request.type_name)?.block;
            let filler = self
                .filler(Some(Mode::Managed), &request.type_name)
                .planning(request.prior.is_null());
            let (planned, warnings) = filler.object(block, &request.config, &request.prior)?;
            Ok(Planned {
                planned,
                private: Vec::new(),
                identity: None,
                requires_replace: Vec::new(),
                legacy: true,
                warnings,
            })
        })
    }

    fn apply<'a>(&'a self, request: &'a ApplyRequest) -> PluginFuture<'a, Applied> {
        Box::pin(async move {
            let mut state = request.planned.clone();
            if !state.is_wholly_known() {
                let block = &self.schema(Mode::Managed, &request.type_name)?.block;
                let filler = self.filler(Some(Mode::Managed), &request.type_name);
                (state, _) = filler.object(block, &request.config, &request.prior)?;
            }
            Ok(Applied {
                state,
                private: Vec::new(),
                identity: None,
                legacy: true,
                diagnostics: Vec::new(),
            })
        })
    }

    fn read_data<'a>(&'a self, request: &'a DataRequest) -> PluginFuture<'a, ReadData> {
        let DataRequest {
            type_name, config, ..
        } = request;
        Box::pin(async move {
            let block = &self.schema(Mode::Data, type_name)?.block;
            let (state, warnings) =
                self.filler(Some(Mode::Data), type_name)
                    .object(block, config, &Data::Null)?;
            Ok(ReadData { state, warnings })
        })
    }

    fn open<'a>(&'a self, type_name: &'a str, config: &'a Data) -> PluginFuture<'a, Opened> {
        Box::pin(async move {
            let block = &find(&self.schema.ephemerals, type_name)?.block;
            let (result, warnings) =
                self.filler(None, type_name)
                    .object(block, config, &Data::Null)?;
            Ok(Opened {
                result,
                private: None,
                renew_at: None,
                warnings,
            })
        })
    }

    fn close_open<'a>(
        &'a self,
        _: &'a str,
        _: Option<Vec<u8>>,
    ) -> PluginFuture<'a, Vec<Diagnostic>> {
        Box::pin(async { Ok(Vec::new()) })
    }

    fn call<'a>(&'a self, name: &'a str, arguments: &'a [Data]) -> PluginFuture<'a, Data> {
        Box::pin(async move {
            let plugin = self
                .run
                .validator
                .plugin(&self.run.processes, &self.source)
                .await?;
            plugin.call(name, arguments).await
        })
    }

    fn stop(&self) -> PluginFuture<'_, ()> {
        Box::pin(async { Ok(()) })
    }

    fn close(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        Box::pin(async {})
    }
}
