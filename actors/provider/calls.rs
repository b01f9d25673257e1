//! The calls of a plugin, as requests that a provider actor receives.

use crate::plugin::{Plugin, PluginFuture};
use pravo_model::{Attributes, Data, Diagnostic, Mode};
use pravo_provider::{
    Applied, ApplyRequest, DataRequest, ImportKey, Imported, MoveRequest, Opened, PlanRequest,
    Planned, Read, ReadData, ReadRequest, Renewed, Upgraded,
};

/// The arguments of one call.
pub(crate) trait Request: Send + Sync + 'static {
    type Response: Send + 'static;

    fn send_to<'a>(&'a self, plugin: &'a dyn Plugin) -> PluginFuture<'a, Self::Response>;
}

impl Request for ReadRequest {
    type Response = Read;

    fn send_to<'a>(&'a self, plugin: &'a dyn Plugin) -> PluginFuture<'a, Self::Response> {
        plugin.read(self)
    }
}

impl Request for PlanRequest {
    type Response = Planned;

    fn send_to<'a>(&'a self, plugin: &'a dyn Plugin) -> PluginFuture<'a, Self::Response> {
        plugin.plan(self)
    }
}

impl Request for ApplyRequest {
    type Response = Applied;

    fn send_to<'a>(&'a self, plugin: &'a dyn Plugin) -> PluginFuture<'a, Self::Response> {
        plugin.apply(self)
    }
}

impl Request for MoveRequest {
    type Response = Read;

    fn send_to<'a>(&'a self, plugin: &'a dyn Plugin) -> PluginFuture<'a, Self::Response> {
        plugin.move_state(self)
    }
}

/// Checks the configuration of a resource or data source. The response has the warnings.
pub(crate) struct Validate {
    pub(crate) mode: Mode,
    pub(crate) type_name: String,
    pub(crate) config: Data,
}

impl Request for Validate {
    type Response = Vec<Diagnostic>;

    fn send_to<'a>(&'a self, plugin: &'a dyn Plugin) -> PluginFuture<'a, Self::Response> {
        plugin.validate(self.mode, &self.type_name, &self.config)
    }
}

/// Upgrades a recorded object to the current schema.
pub(crate) struct Upgrade {
    pub(crate) type_name: String,
    pub(crate) schema_version: i64,
    pub(crate) attributes: Attributes,
}

impl Request for Upgrade {
    type Response = Upgraded;

    fn send_to<'a>(&'a self, plugin: &'a dyn Plugin) -> PluginFuture<'a, Self::Response> {
        plugin.upgrade(&self.type_name, self.schema_version, &self.attributes)
    }
}

/// Finds an existing object.
pub(crate) struct Import {
    pub(crate) type_name: String,
    pub(crate) key: ImportKey,
}

impl Request for Import {
    type Response = Imported;

    fn send_to<'a>(&'a self, plugin: &'a dyn Plugin) -> PluginFuture<'a, Self::Response> {
        plugin.import(&self.type_name, &self.key)
    }
}

impl Request for DataRequest {
    type Response = ReadData;

    fn send_to<'a>(&'a self, plugin: &'a dyn Plugin) -> PluginFuture<'a, Self::Response> {
        plugin.read_data(self)
    }
}

/// Checks the configuration of an ephemeral resource and opens it.
pub(crate) struct OpenEphemeral {
    pub(crate) type_name: String,
    pub(crate) config: Data,
}

impl Request for OpenEphemeral {
    type Response = Opened;

    fn send_to<'a>(&'a self, plugin: &'a dyn Plugin) -> PluginFuture<'a, Self::Response> {
        plugin.open(&self.type_name, &self.config)
    }
}

/// Renews an ephemeral resource.
pub(crate) struct RenewEphemeral {
    pub(crate) type_name: String,
    pub(crate) private: Option<Vec<u8>>,
}

impl Request for RenewEphemeral {
    type Response = Renewed;

    fn send_to<'a>(&'a self, plugin: &'a dyn Plugin) -> PluginFuture<'a, Self::Response> {
        plugin.renew(&self.type_name, self.private.clone())
    }
}

/// Closes an ephemeral resource. The response has the warnings.
pub(crate) struct CloseEphemeral {
    pub(crate) type_name: String,
    pub(crate) private: Option<Vec<u8>>,
}

impl Request for CloseEphemeral {
    type Response = Vec<Diagnostic>;

    fn send_to<'a>(&'a self, plugin: &'a dyn Plugin) -> PluginFuture<'a, Self::Response> {
        plugin.close_open(&self.type_name, self.private.clone())
    }
}

/// Calls a function, which needs no configured provider.
#[derive(Clone)]
pub(crate) struct CallFunction {
    pub(crate) name: String,
    pub(crate) arguments: Vec<Data>,
}

impl Request for CallFunction {
    type Response = Data;

    fn send_to<'a>(&'a self, plugin: &'a dyn Plugin) -> PluginFuture<'a, Self::Response> {
        plugin.call(&self.name, &self.arguments)
    }
}
