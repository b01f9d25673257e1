//! Calls about data sources.

use super::answer::{capabilities, end_at_sets, to_wire, warnings};
use crate::error::CallError;
use crate::request::{DataRequest, ReadData};
use crate::{Client, object};
use pravo_model::{Data, Diagnostic};
use pravo_proto::tfplugin6 as wire;

impl Client {
    /// Checks the configuration of a data source, unknown values included. Returns warnings.
    ///
    /// # Errors
    /// Fails if the plugin reports errors or the call fails.
    pub async fn validate_data(
        &self,
        type_name: &str,
        config: &Data,
    ) -> Result<Vec<Diagnostic>, CallError> {
        let offer = self.schema().await?;
        let schema = self.find_schema(&offer.schema.data_sources, "data source", type_name)?;
        let of = schema.block.implied_type();
        let request = wire::validate_data_resource_config::Request {
            type_name: type_name.to_owned(),
            config: to_wire("the configuration", config, &of)?,
        };
        let name = self.names().validate_data;
        let answer: wire::validate_data_resource_config::Response =
            self.call(name, request).await?;
        warnings(end_at_sets(answer.diagnostics, &of))
    }

    /// Reads a data source by its configuration, which must be wholly known.
    ///
    /// # Errors
    /// Fails if the plugin reports errors, the call fails, or the result is null or unknown.
    pub async fn read_data(&self, request: &DataRequest) -> Result<ReadData, CallError> {
        let DataRequest {
            type_name, config, ..
        } = request;
        let offer = self.schema().await?;
        let schema = self.find_schema(&offer.schema.data_sources, "data source", type_name)?;
        let of = schema.block.implied_type();
        let request = wire::read_data_source::Request {
            type_name: type_name.to_owned(),
            config: to_wire("the configuration", config, &of)?,
            provider_meta: self.meta(&offer, request.meta.as_deref())?,
            client_capabilities: capabilities(),
        };
        let answer = self.call("ReadDataSource", request).await?;
        let answer: wire::read_data_source::Response = answer;
        let warnings = warnings(answer.diagnostics)?;
        self.refuse_deferral(answer.deferred)?;
        let state = self.read_value("a data source", answer.state.as_ref(), &of)?;
        let state = object::normalise(&schema.block, state);
        if state.is_null() {
            return Err(self.breach(format!("gave nothing for the data source {type_name}")));
        }
        if !state.is_wholly_known() {
            return Err(self.breach(format!(
                "gave unknown values for the data source {type_name}"
            )));
        }
        Ok(ReadData { state, warnings })
    }
}
