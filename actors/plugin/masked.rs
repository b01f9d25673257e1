//! Wraps plugins so that their diagnostics contain no known secret.

use super::{Plugin, PluginFuture, Plugins};
use crate::evaluator::{Evaluator, KnownSecrets};
use crate::graph::PluginInfo;
use crate::secrets::Secrets;
use actix::Addr;
use pravo_model::{Attributes, Data, Diagnostic, Mode, ProviderSchema, Schema};
use pravo_provider::{
    Applied, ApplyRequest, CallError, DataRequest, ImportKey, Imported, MoveRequest, Opened,
    PlanRequest, Planned, Read, ReadData, ReadRequest, Renewed, Upgraded,
};
use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::Arc;

/// Starts plugins whose diagnostics are masked.
pub(crate) struct MaskingPlugins {
    pub(crate) plugins: Arc<dyn Plugins>,
    pub(crate) installed: BTreeMap<String, PluginInfo>,
    pub(crate) evaluator: Addr<Evaluator>,
}

impl MaskingPlugins {
    fn wrap(&self, source: &str, plugin: Arc<dyn Plugin>) -> Arc<dyn Plugin> {
        let installed = self.installed.get(source);
        Arc::new(Masked {
            plugin,
            schema: installed.map(|i| Arc::clone(&i.schema)).unwrap_or_default(),
            evaluator: self.evaluator.clone(),
        })
    }
}

impl Plugins for MaskingPlugins {
    fn launch<'a>(&'a self, source: &'a str) -> PluginFuture<'a, Arc<dyn Plugin>> {
        Box::pin(async move { Ok(self.wrap(source, self.plugins.launch(source).await?)) })
    }

    fn mock(&self, source: &str, key: &str) -> Result<Arc<dyn Plugin>, CallError> {
        Ok(self.wrap(source, self.plugins.mock(source, key)?))
    }
}

struct Masked {
    plugin: Arc<dyn Plugin>,
    schema: Arc<ProviderSchema>,
    evaluator: Addr<Evaluator>,
}

/// Selects the warnings of a response.
type WarningsOf<T> = fn(&mut T) -> &mut Vec<Diagnostic>;

impl Masked {
    /// Masks the secrets of the request, and all others that the run knows, in a response.
    async fn mask<T>(
        &self,
        schema: Option<&Schema>,
        sent: &[&Data],
        mut answer: Result<T, CallError>,
        warnings_of: WarningsOf<T>,
    ) -> Result<T, CallError> {
        let (diagnostics, text) = written(&mut answer, warnings_of);
        if diagnostics.is_empty() && text.is_none() {
            return answer;
        }
        let mut secrets = Secrets::default();
        for (schema, object) in schema.iter().flat_map(|s| sent.iter().map(move |o| (s, o))) {
            secrets.take(&schema.block, object);
        }
        if let Ok(known) = self.evaluator.send(KnownSecrets).await {
            secrets.join(&known);
        }

        let mask = |text: &str| secrets.mask(text);
        for diagnostic in diagnostics {
            diagnostic.map_texts(&mask);
        }
        if let Some(text) = text {
            *text = mask(text);
        }
        answer
    }

    fn resource(&self, type_name: &str) -> Option<&Schema> {
        self.schema.resources.get(type_name)
    }
}

/// Returns the diagnostics and the other text that the plugin wrote in a response.
fn written<T>(
    answer: &mut Result<T, CallError>,
    warnings_of: WarningsOf<T>,
) -> (&mut [Diagnostic], Option<&mut String>) {
    match answer {
        Ok(answer) => (warnings_of(answer), None),
        Err(CallError::Diagnostics(all)) => (all, None),
        Err(CallError::Refused { text, .. } | CallError::Function { text, .. }) => {
            (&mut [], Some(text))
        }
        Err(CallError::Lost { end: Some(end), .. }) => (&mut [], Some(&mut end.words)),
        Err(_) => (&mut [], None),
    }
}

impl Plugin for Masked {
    fn configure<'a>(&'a self, config: &'a Data) -> PluginFuture<'a, Vec<Diagnostic>> {
        Box::pin(async move {
            let answer = self.plugin.configure(config).await;
            self.mask(
                Some(&self.schema.provider),
                &[config],
                answer,
                |warnings_of| warnings_of,
            )
            .await
        })
    }

    fn plans_destroy(&self) -> bool {
        self.plugin.plans_destroy()
    }

    fn memory(&self) -> Option<u64> {
        self.plugin.memory()
    }

    fn validate<'a>(
        &'a self,
        mode: Mode,
        type_name: &'a str,
        config: &'a Data,
    ) -> PluginFuture<'a, Vec<Diagnostic>> {
        Box::pin(async move {
            let answer = self.plugin.validate(mode, type_name, config).await;
            let schema = self.schema.types(mode).get(type_name);
            self.mask(schema, &[config], answer, |warnings_of| warnings_of)
                .await
        })
    }

    fn upgrade<'a>(
        &'a self,
        type_name: &'a str,
        version: i64,
        recorded: &'a Attributes,
    ) -> PluginFuture<'a, Upgraded> {
        Box::pin(async move {
            let answer = self.plugin.upgrade(type_name, version, recorded).await;
            self.mask(self.resource(type_name), &[], answer, |a| &mut a.warnings)
                .await
        })
    }

    fn import<'a>(&'a self, type_name: &'a str, key: &'a ImportKey) -> PluginFuture<'a, Imported> {
        Box::pin(async move {
            let answer = self.plugin.import(type_name, key).await;
            self.mask(None, &[], answer, |a| &mut a.warnings).await
        })
    }

    fn move_state<'a>(&'a self, request: &'a MoveRequest) -> PluginFuture<'a, Read> {
        Box::pin(async move {
            let answer = self.plugin.move_state(request).await;
            self.mask(None, &[], answer, |a| &mut a.warnings).await
        })
    }

    fn read<'a>(&'a self, request: &'a ReadRequest) -> PluginFuture<'a, Read> {
        Box::pin(async move {
            let answer = self.plugin.read(request).await;
            let schema = self.resource(&request.type_name);
            self.mask(schema, &[&request.state], answer, |a| &mut a.warnings)
                .await
        })
    }

    fn plan<'a>(&'a self, request: &'a PlanRequest) -> PluginFuture<'a, Planned> {
        Box::pin(async move {
            let answer = self.plugin.plan(request).await;
            let (schema, sent) = (
                self.resource(&request.type_name),
                [&request.config, &request.prior],
            );
            self.mask(schema, &sent, answer, |a| &mut a.warnings).await
        })
    }

    fn apply<'a>(&'a self, request: &'a ApplyRequest) -> PluginFuture<'a, Applied> {
        Box::pin(async move {
            let answer = self.plugin.apply(request).await;
            let schema = self.resource(&request.type_name);
            let talks = |made: &&Applied| !made.diagnostics.is_empty();
            let made = answer
                .as_ref()
                .ok()
                .filter(talks)
                .map(|made| made.state.clone());
            let made = made.unwrap_or_default();
            let sent = [&request.config, &request.prior, &request.planned, &made];
            self.mask(schema, &sent, answer, |a| &mut a.diagnostics)
                .await
        })
    }

    fn read_data<'a>(&'a self, request: &'a DataRequest) -> PluginFuture<'a, ReadData> {
        let DataRequest {
            type_name, config, ..
        } = request;
        Box::pin(async move {
            let answer = self.plugin.read_data(request).await;
            let schema = self.schema.data_sources.get(type_name);
            self.mask(schema, &[config], answer, |a| &mut a.warnings)
                .await
        })
    }

    fn open<'a>(&'a self, type_name: &'a str, config: &'a Data) -> PluginFuture<'a, Opened> {
        Box::pin(async move {
            let answer = self.plugin.open(type_name, config).await;
            let schema = self.schema.ephemerals.get(type_name);
            let result = answer.as_ref().map(|opened| opened.result.clone());
            let sent = [config, &result.unwrap_or_default()];
            self.mask(schema, &sent, answer, |a| &mut a.warnings).await
        })
    }

    fn renew<'a>(
        &'a self,
        type_name: &'a str,
        private: Option<Vec<u8>>,
    ) -> PluginFuture<'a, Renewed> {
        Box::pin(async move {
            let answer = self.plugin.renew(type_name, private).await;
            self.mask(None, &[], answer, |a| &mut a.warnings).await
        })
    }

    fn close_open<'a>(
        &'a self,
        type_name: &'a str,
        private: Option<Vec<u8>>,
    ) -> PluginFuture<'a, Vec<Diagnostic>> {
        Box::pin(async move {
            let answer = self.plugin.close_open(type_name, private).await;
            self.mask(None, &[], answer, |warnings_of| warnings_of)
                .await
        })
    }

    fn call<'a>(&'a self, name: &'a str, arguments: &'a [Data]) -> PluginFuture<'a, Data> {
        Box::pin(async move {
            match self.plugin.call(name, arguments).await {
                Ok(answer) => Ok(answer),
                // Only a failure contains text from the plugin.
                Err(failure) => {
                    let failed = self
                        .mask(None, &[], Err(failure), |warnings_of| warnings_of)
                        .await;
                    failed.map(|_: Vec<Diagnostic>| Data::Null)
                }
            }
        })
    }

    fn stop(&self) -> PluginFuture<'_, ()> {
        self.plugin.stop()
    }

    fn close(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        self.plugin.close()
    }
}
