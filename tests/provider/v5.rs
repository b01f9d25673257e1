//! The same provider in version 5.

use crate::kinds;
use crate::service::Service;
use pravo_model::Data;
use pravo_proto::tfplugin5::provider_server::Provider;
use pravo_proto::tfplugin5::{self as older};
use pravo_proto::tfplugin6::{self as wire, provider_server::Provider as Newer};
use pravo_proto::{schema, value};
use tonic::{Request, Response, Status};

type Answer<T> = Result<Response<T>, Status>;

pub(crate) struct Older(pub(crate) Service);

#[tonic::async_trait]
impl Provider for Older {
    async fn get_schema(
        &self,
        _: Request<older::get_provider_schema::Request>,
    ) -> Answer<older::get_provider_schema::Response> {
        let request = Request::new(wire::get_provider_schema::Request {});
        let answer = self.0.get_provider_schema(request).await?.into_inner();
        let answer = schema::to_v5(answer).map_err(|e| Status::internal(e.to_string()))?;
        Ok(Response::new(answer))
    }

    /// Answers another configuration than it got, as some plugins do. It is not the one that hosts
    /// pass on.
    async fn prepare_provider_config(
        &self,
        request: Request<older::prepare_provider_config::Request>,
    ) -> Answer<older::prepare_provider_config::Response> {
        let config = request.into_inner().config;
        let request = Request::new(wire::validate_provider_config::Request { config });
        let answer = self.0.validate_provider_config(request).await?.into_inner();
        let kind = kinds::provider().block.implied_type();
        let other = Data::Map([("endpoint".to_owned(), "prepared".into())].into());
        Ok(Response::new(older::prepare_provider_config::Response {
            prepared_config: value::to_wire(&other, &kind).ok(),
            diagnostics: answer.diagnostics,
        }))
    }

    async fn configure(
        &self,
        request: Request<wire::configure_provider::Request>,
    ) -> Answer<wire::configure_provider::Response> {
        self.0.configure_provider(request).await
    }

    async fn validate_resource_type_config(
        &self,
        request: Request<wire::validate_resource_config::Request>,
    ) -> Answer<wire::validate_resource_config::Response> {
        self.0.validate_resource_config(request).await
    }

    async fn validate_data_source_config(
        &self,
        request: Request<wire::validate_data_resource_config::Request>,
    ) -> Answer<wire::validate_data_resource_config::Response> {
        self.0.validate_data_resource_config(request).await
    }

    async fn read_data_source(
        &self,
        request: Request<wire::read_data_source::Request>,
    ) -> Answer<wire::read_data_source::Response> {
        self.0.read_data_source(request).await
    }

    async fn get_resource_identity_schemas(
        &self,
        request: Request<wire::get_resource_identity_schemas::Request>,
    ) -> Answer<wire::get_resource_identity_schemas::Response> {
        self.0.get_resource_identity_schemas(request).await
    }

    async fn stop(
        &self,
        request: Request<wire::stop_provider::Request>,
    ) -> Answer<wire::stop_provider::Response> {
        self.0.stop_provider(request).await
    }

    async fn upgrade_resource_state(
        &self,
        request: Request<wire::upgrade_resource_state::Request>,
    ) -> Answer<wire::upgrade_resource_state::Response> {
        self.0.upgrade_resource_state(request).await
    }

    async fn upgrade_resource_identity(
        &self,
        request: Request<wire::upgrade_resource_identity::Request>,
    ) -> Answer<wire::upgrade_resource_identity::Response> {
        self.0.upgrade_resource_identity(request).await
    }

    async fn read_resource(
        &self,
        request: Request<wire::read_resource::Request>,
    ) -> Answer<wire::read_resource::Response> {
        self.0.read_resource(request).await
    }

    async fn plan_resource_change(
        &self,
        request: Request<wire::plan_resource_change::Request>,
    ) -> Answer<wire::plan_resource_change::Response> {
        self.0.plan_resource_change(request).await
    }

    async fn apply_resource_change(
        &self,
        request: Request<wire::apply_resource_change::Request>,
    ) -> Answer<wire::apply_resource_change::Response> {
        self.0.apply_resource_change(request).await
    }

    async fn import_resource_state(
        &self,
        request: Request<wire::import_resource_state::Request>,
    ) -> Answer<wire::import_resource_state::Response> {
        self.0.import_resource_state(request).await
    }
}
