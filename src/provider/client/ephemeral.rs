//! Calls about ephemeral resources, which are open for a while and are never recorded.

use super::answer::{capabilities, time, to_wire, warnings};
use crate::Client;
use crate::error::CallError;
use crate::request::{Opened, Renewed};
use pravo_model::{Data, Diagnostic};
use pravo_proto::tfplugin6 as wire;

impl Client {
    /// Checks the configuration of an ephemeral resource, unknown values included. Returns
    /// warnings.
    ///
    /// # Errors
    /// Fails if the plugin reports errors or the call fails.
    pub async fn validate_ephemeral(
        &self,
        type_name: &str,
        config: &Data,
    ) -> Result<Vec<Diagnostic>, CallError> {
        let offer = self.schema().await?;
        let schema = self.find_schema(&offer.schema.ephemerals, "ephemeral resource", type_name)?;
        let request = wire::validate_ephemeral_resource_config::Request {
            type_name: type_name.to_owned(),
            config: to_wire("the configuration", config, &schema.block.implied_type())?,
        };
        let answer = self
            .call("ValidateEphemeralResourceConfig", request)
            .await?;
        let answer: wire::validate_ephemeral_resource_config::Response = answer;
        warnings(answer.diagnostics)
    }

    /// Opens an ephemeral resource, whose configuration must be fully known. If the result is
    /// unusable, it is closed again.
    ///
    /// # Errors
    /// Fails if the plugin reports errors, the call fails, or the result is null or unknown.
    pub async fn open(&self, type_name: &str, config: &Data) -> Result<Opened, CallError> {
        let offer = self.schema().await?;
        let schema = self.find_schema(&offer.schema.ephemerals, "ephemeral resource", type_name)?;
        let of = schema.block.implied_type();
        let request = wire::open_ephemeral_resource::Request {
            type_name: type_name.to_owned(),
            config: to_wire("the configuration", config, &of)?,
            client_capabilities: capabilities(),
        };
        let answer = self.call("OpenEphemeralResource", request).await?;
        let answer: wire::open_ephemeral_resource::Response = answer;
        let warnings = warnings(answer.diagnostics)?;
        self.refuse_deferral(answer.deferred)?;
        let result = self
            .read_value("an ephemeral resource", answer.result.as_ref(), &of)
            .and_then(|result| {
                if result.is_null() || !result.is_wholly_known() {
                    Err(self.breach(format!(
                        "gave no known value for the ephemeral resource {type_name}"
                    )))
                } else {
                    Ok(result)
                }
            });
        match result {
            Ok(result) => Ok(Opened {
                result,
                private: answer.private,
                renew_at: answer.renew_at.and_then(|at| time(at.seconds, at.nanos)),
                warnings,
            }),
            Err(error) => {
                if let Err(second) = self.close_ephemeral(type_name, answer.private).await {
                    tracing::debug!(type_name, "an ephemeral resource was not closed: {second}");
                }
                Err(error)
            }
        }
    }

    /// Renews an ephemeral resource.
    ///
    /// # Errors
    /// Fails if the plugin reports errors or the call fails.
    pub async fn renew(
        &self,
        type_name: &str,
        private: Option<Vec<u8>>,
    ) -> Result<Renewed, CallError> {
        let request = wire::renew_ephemeral_resource::Request {
            type_name: type_name.to_owned(),
            private,
        };
        let answer = self.call("RenewEphemeralResource", request).await?;
        let answer: wire::renew_ephemeral_resource::Response = answer;
        Ok(Renewed {
            warnings: warnings(answer.diagnostics)?,
            private: answer.private,
            renew_at: answer.renew_at.and_then(|at| time(at.seconds, at.nanos)),
        })
    }

    /// Closes an ephemeral resource. Returns warnings.
    ///
    /// # Errors
    /// Fails if the plugin reports errors or the call fails.
    pub async fn close_ephemeral(
        &self,
        type_name: &str,
        private: Option<Vec<u8>>,
    ) -> Result<Vec<Diagnostic>, CallError> {
        let request = wire::close_ephemeral_resource::Request {
            type_name: type_name.to_owned(),
            private,
        };
        let answer = self.call("CloseEphemeralResource", request).await?;
        let answer: wire::close_ephemeral_resource::Response = answer;
        warnings(answer.diagnostics)
    }
}
