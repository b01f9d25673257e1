//! A provider that plans at once, in this process: every change makes the `id` unknown.

use pravo_actors::plugin::{Plugin, PluginFuture, Plugins};
use pravo_model::{
    Attribute, AttributeKind, Attributes, Data, Diagnostic, Mode, ProviderSchema, Schema, Type,
};
use pravo_provider::{
    Applied, ApplyRequest, DataRequest, Imported, PlanRequest, Planned, Read, ReadData,
    ReadRequest, Upgraded,
};
use std::pin::Pin;
use std::sync::Arc;

/// Its one type.
pub const KIND: &str = "instant_thing";

pub struct Instant;

pub fn schema() -> ProviderSchema {
    let attribute = |name: &str| Attribute {
        name: name.to_owned(),
        kind: AttributeKind::Value(Type::String),
        required: name == "input",
        optional: false,
        computed: name == "id",
        sensitive: false,
        write_only: false,
        deprecated: false,
        description: String::new(),
    };
    let mut thing = Schema::default();
    thing.block.attributes = ["id", "input"].map(attribute).into();
    ProviderSchema {
        resources: [(KIND.to_owned(), thing)].into(),
        ..ProviderSchema::default()
    }
}

pub fn object(id: Data, input: Data) -> Data {
    Data::Map([("id", id), ("input", input)].into_iter().collect())
}

fn now<'a, T: Send + 'a>(answer: T) -> PluginFuture<'a, T> {
    Box::pin(std::future::ready(Ok(answer)))
}

impl Plugins for Instant {
    fn launch<'a>(&'a self, _: &'a str) -> PluginFuture<'a, Arc<dyn Plugin>> {
        now(Arc::new(Self) as Arc<dyn Plugin>)
    }
}

impl Plugin for Instant {
    fn configure<'a>(&'a self, _: &'a Data) -> PluginFuture<'a, Vec<Diagnostic>> {
        now(Vec::new())
    }

    fn plans_destroy(&self) -> bool {
        false
    }

    fn validate<'a>(
        &'a self,
        _: Mode,
        _: &'a str,
        _: &'a Data,
    ) -> PluginFuture<'a, Vec<Diagnostic>> {
        now(Vec::new())
    }

    fn upgrade<'a>(
        &'a self,
        _: &'a str,
        version: i64,
        _: &'a Attributes,
    ) -> PluginFuture<'a, Upgraded> {
        now(Upgraded {
            state: object("made".into(), "made".into()),
            version,
            warnings: Vec::new(),
        })
    }

    fn plan<'a>(&'a self, request: &'a PlanRequest) -> PluginFuture<'a, Planned> {
        now(Planned {
            planned: object(Data::Unknown, request.config.get("input").unwrap().clone()),
            private: Vec::new(),
            identity: None,
            requires_replace: Vec::new(),
            legacy: false,
            warnings: Vec::new(),
        })
    }

    fn import<'a>(
        &'a self,
        _: &'a str,
        _: &'a pravo_provider::ImportKey,
    ) -> PluginFuture<'a, Imported> {
        unreachable!("no import is declared")
    }

    fn read<'a>(&'a self, _: &'a ReadRequest) -> PluginFuture<'a, Read> {
        unreachable!("no record grows old")
    }

    fn read_data<'a>(&'a self, _: &'a DataRequest) -> PluginFuture<'a, ReadData> {
        unreachable!("no data source is declared")
    }

    fn apply<'a>(&'a self, _: &'a ApplyRequest) -> PluginFuture<'a, Applied> {
        unreachable!("nothing is applied")
    }

    fn stop(&self) -> PluginFuture<'_, ()> {
        now(())
    }

    fn close(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        Box::pin(async {})
    }
}
