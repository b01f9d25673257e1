//! The calls of the provider.

use crate::cloud::Cloud;
use crate::journal::{self, Verb};
use crate::kinds::{self, fill};
use crate::log::{Watch, meta, note, sent};
use crate::script::{Rule, rule, shown, value as written};
use crate::{beside, sets, tls};
use pravo_model::{Data, Schema, Type};
use pravo_proto::tfplugin6::provider_server::Provider;
use pravo_proto::tfplugin6::{self as wire, AttributePath, DynamicValue, attribute_path};
use pravo_proto::{json, plugin, schema, types, value};
use serde_json::json;
use std::io::Write;
use std::path::Path;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, SystemTime};
use tonic::{Request, Response, Status};

/// The `mode` that each planned object gets if the `endpoint` is `mode:` and a word. It stands for
/// the default tags of a cloud's provider.
static DEFAULT_MODE: OnceLock<String> = OnceLock::new();

type Answer<T> = Result<Response<T>, Status>;

/// The provider in one version of the protocol.
pub(crate) struct Service {
    /// Whether it speaks version 6, which has nested attributes.
    newer: bool,
    stopped: AtomicBool,
}

impl Service {
    pub(crate) fn new(newer: bool) -> Self {
        Self {
            newer,
            stopped: AtomicBool::new(false),
        }
    }

    fn schema(&self, kind: &str) -> (Schema, Type) {
        let schema = kinds::resource(kind, self.newer);
        let object = schema.block.implied_type();
        (schema, object)
    }

    /// Does what a rule says before the answer.
    async fn obey(&self, rule: &Rule) -> Result<(), Status> {
        tokio::time::sleep(Duration::from_millis(rule.delay)).await;

        // A test that fails removes its directory, and must not leave its commands waiting.
        let may_still_appear =
            |file: &Path| !file.exists() && file.parent().is_some_and(Path::exists);
        while rule.until_stop && !self.stopped.load(Ordering::SeqCst)
            || rule.until.as_deref().is_some_and(may_still_appear)
        {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        if rule.chatter {
            chatter().await;
        }
        if let Some(line) = &rule.log {
            let level = if line.starts_with('{') {
                ""
            } else {
                "[DEBUG] "
            };
            eprintln!("{level}{line}");
        }
        if let Some(message) = &rule.die {
            eprintln!("{message}");
            std::process::exit(2);
        }
        if rule.sever {
            tls::SEVERED.store(true, Ordering::SeqCst);
        }
        match &rule.status {
            Some(text) => Err(Status::unknown(text.clone())),
            None => Ok(()),
        }
    }
}

fn read(value: Option<&DynamicValue>, kind: &Type) -> Result<Data, Status> {
    value::from_wire(value, kind).map_err(|error| Status::invalid_argument(error.to_string()))
}

/// An object as the rule wants it sent.
fn write(rule: &Rule, object: Data, kind: &Type) -> Option<DynamicValue> {
    let object = match (object, kind) {
        (Data::Map(mut entries), Type::Object(attributes, _)) => {
            for (name, other) in &rule.set {
                entries.insert(name.clone(), written(other, &attributes[name]));
            }
            Data::Map(entries)
        }
        (object, _) => object,
    };
    let bytes = |msgpack, json| Some(DynamicValue { msgpack, json });
    match rule.state.as_deref() {
        Some("absent") => None,
        Some("garbage") => bytes(vec![0x81, 0xa1], Vec::new()),
        Some("null") => value::to_wire(&Data::Null, kind).ok(),
        _ if rule.json => {
            let text = pravo_model::json::to_json(&object, kind).expect("the object has its type");
            bytes(Vec::new(), text.to_string().into_bytes())
        }
        _ => value::to_wire(&object, kind).ok(),
    }
}

fn complaints(rule: &Rule) -> Vec<wire::Diagnostic> {
    let one = |severity: i32, text: &Option<String>| {
        text.clone().map(|summary| wire::Diagnostic {
            severity,
            summary,
            attribute: (!rule.at.is_empty()).then(|| wire::AttributePath {
                steps: rule.at.iter().map(step).collect(),
            }),
            ..Default::default()
        })
    };
    let found = [one(1, &rule.error), one(2, &rule.warning)];
    found.into_iter().flatten().collect()
}

fn deferred(rule: &Rule) -> Option<wire::Deferred> {
    rule.defer.then_some(wire::Deferred { reason: 3 })
}

fn path(name: &str) -> AttributePath {
    AttributePath {
        steps: vec![step(&name.into())],
    }
}

/// A name, or the number of an element.
fn step(written: &serde_json::Value) -> attribute_path::Step {
    use attribute_path::step::Selector;
    let selector = match written.as_i64() {
        Some(number) => Selector::ElementKeyInt(number),
        None => Selector::AttributeName(written.as_str().unwrap().to_owned()),
    };
    attribute_path::Step {
        selector: Some(selector),
    }
}

/// The rule of a call about an object.
fn rule_of(call: &str, object: &Data) -> Rule {
    let text = |name: &str| object.get(name).and_then(Data::as_str);
    rule(
        call,
        text("name").or_else(|| text("do")).unwrap_or_default(),
    )
}

fn identity_type() -> Type {
    Type::Object([("id".into(), Type::Number)].into(), vec![])
}

fn identity(id: i64) -> Option<wire::ResourceIdentityData> {
    let data = Data::Map([("id".into(), id.into())].into());
    Some(wire::ResourceIdentityData {
        identity_data: value::to_wire(&data, &identity_type()).ok(),
    })
}

/// An identity as a test reads it.
fn identified(identity: Option<&wire::ResourceIdentityData>) -> String {
    let data = identity.and_then(|identity| identity.identity_data.as_ref());
    match value::from_wire(data, &identity_type()) {
        Ok(Data::Map(entries)) => shown(&entries["id"]).to_string(),
        Ok(_) => "none".to_owned(),
        Err(error) => error.to_string(),
    }
}

async fn chatter() {
    let junk = vec![b'x'; 1 << 20];
    std::io::stdout().write_all(&junk).unwrap();
    let mut errors = std::io::stderr();
    errors.write_all(&junk).unwrap();
    errors.write_all(b"\n[1,2]\n\xff\xfe\nplain\n").unwrap();
    for _ in 0..1024 {
        let print = plugin::StdioData {
            channel: 1,
            data: vec![b'y'; 1024],
        };
        beside::PRINTS.get().unwrap().send(Ok(print)).await.unwrap();
    }
}

#[tonic::async_trait]
impl Provider for Service {
    async fn get_provider_schema(
        &self,
        _: Request<wire::get_provider_schema::Request>,
    ) -> Answer<wire::get_provider_schema::Response> {
        note("schema", json!({}));
        let rule = rule("schema", "");
        let mut answer = schema::write(&kinds::offer(self.newer, &rule));
        answer.diagnostics = complaints(&rule);
        Ok(Response::new(answer))
    }

    async fn get_resource_identity_schemas(
        &self,
        _: Request<wire::get_resource_identity_schemas::Request>,
    ) -> Answer<wire::get_resource_identity_schemas::Response> {
        let attribute = wire::resource_identity_schema::IdentityAttribute {
            name: "id".into(),
            r#type: types::to_bytes(&Type::Number),
            ..Default::default()
        };
        let schema = wire::ResourceIdentitySchema {
            version: 1,
            identity_attributes: vec![attribute],
        };
        let kinds = ["fake_thing", "test_thing"].into_iter().chain(sets::NAMES);
        let one = |kind: &str| (kind.to_owned(), schema.clone());
        Ok(Response::new(
            wire::get_resource_identity_schemas::Response {
                identity_schemas: kinds.map(one).collect(),
                diagnostics: vec![],
            },
        ))
    }

    async fn validate_provider_config(
        &self,
        request: Request<wire::validate_provider_config::Request>,
    ) -> Answer<wire::validate_provider_config::Response> {
        let kind = kinds::provider().block.implied_type();
        let config = request.into_inner().config;
        note("prepare", json!({"config": sent(config.as_ref(), &kind)}));
        Ok(Response::new(wire::validate_provider_config::Response {
            diagnostics: complaints(&rule("prepare", "")),
        }))
    }

    async fn configure_provider(
        &self,
        request: Request<wire::configure_provider::Request>,
    ) -> Answer<wire::configure_provider::Response> {
        let kind = kinds::provider().block.implied_type();
        let request = request.into_inner();
        let config = sent(request.config.as_ref(), &kind);
        note(
            "configure",
            json!({"config": config, "host": request.terraform_version}),
        );
        let endpoint = read(request.config.as_ref(), &kind)?
            .get("endpoint")
            .cloned();
        let endpoint = endpoint.as_ref().and_then(Data::as_str);
        Cloud::connect(endpoint);
        if let Some(mode) = endpoint.and_then(|it| it.strip_prefix("mode:")) {
            DEFAULT_MODE.get_or_init(|| mode.to_owned());
        }
        let rule = rule("configure", "");
        self.obey(&rule).await?;
        Ok(Response::new(wire::configure_provider::Response {
            diagnostics: complaints(&rule),
        }))
    }

    async fn stop_provider(
        &self,
        _: Request<wire::stop_provider::Request>,
    ) -> Answer<wire::stop_provider::Response> {
        note("stop", json!({}));
        self.stopped.store(true, Ordering::SeqCst);
        Ok(Response::new(wire::stop_provider::Response {
            error: "not at once".into(),
        }))
    }

    async fn validate_resource_config(
        &self,
        request: Request<wire::validate_resource_config::Request>,
    ) -> Answer<wire::validate_resource_config::Response> {
        let request = request.into_inner();
        let kind = &request.type_name;
        let (_, object) = self.schema(kind);
        let config = read(request.config.as_ref(), &object)?;
        note(
            "validate",
            json!({"kind": kind, "config": sent(request.config.as_ref(), &object)}),
        );
        Ok(Response::new(wire::validate_resource_config::Response {
            diagnostics: complaints(&rule_of("validate", &config)),
        }))
    }

    async fn upgrade_resource_state(
        &self,
        request: Request<wire::upgrade_resource_state::Request>,
    ) -> Answer<wire::upgrade_resource_state::Response> {
        let request = request.into_inner();
        let raw = request.raw_state.unwrap_or_default().json;
        let text = String::from_utf8_lossy(&raw);
        note("upgrade", json!({"version": request.version, "raw": text}));
        let mut state = serde_json::from_slice(&raw).unwrap();
        if request.type_name == "test_thing" {
            json::strip(&mut state, &self.schema("test_thing").1);
        } else if request.version == 1 {
            // `do` had another name.
            state["do"] = state["old"].take();
            state.as_object_mut().unwrap().remove("old");
        }
        let rule = rule("upgrade", "");
        self.obey(&rule).await?;
        Ok(Response::new(wire::upgrade_resource_state::Response {
            // An answer may be JSON.
            upgraded_state: Some(DynamicValue {
                msgpack: vec![],
                json: state.to_string().into_bytes(),
            }),
            diagnostics: complaints(&rule),
        }))
    }

    async fn upgrade_resource_identity(
        &self,
        request: Request<wire::upgrade_resource_identity::Request>,
    ) -> Answer<wire::upgrade_resource_identity::Response> {
        let request = request.into_inner();
        let raw = request.raw_identity.unwrap_or_default().json;
        // Version 0 had a text in the place of the number.
        let raw: serde_json::Value = serde_json::from_slice(&raw).unwrap();
        let id = raw["id"].as_str().and_then(|text| text.parse().ok());
        Ok(Response::new(wire::upgrade_resource_identity::Response {
            upgraded_identity: id.and_then(identity),
            diagnostics: vec![],
        }))
    }

    async fn read_resource(
        &self,
        request: Request<wire::read_resource::Request>,
    ) -> Answer<wire::read_resource::Response> {
        let request = request.into_inner();
        let kind = &request.type_name;
        let (_, object) = self.schema(kind);
        let mut state = read(request.current_state.as_ref(), &object)?;
        note(
            "read",
            json!({
                "state": sent(request.current_state.as_ref(), &object),
                "private": request.private,
                "meta": meta(request.provider_meta.as_ref()),
                "identity": identified(request.current_identity.as_ref()),
            }),
        );
        journal::note_start(kind, Verb::Read, &state);
        let rule = rule_of("read", &state);
        self.obey(&rule).await?;
        if let Some(cloud) = Cloud::get() {
            state = cloud.read(state);
        }
        let mut private = request.private;
        let mut found = identity(8);
        if kind == "fake_thing" {
            if let (Data::Map(entries), true) = (&mut state, !rule.set.contains_key("seen")) {
                let seen = identified(request.current_identity.as_ref());
                entries.insert("seen".to_owned(), seen.into());
            }
            private.reverse();
            found = identity(7);
        }
        Ok(Response::new(wire::read_resource::Response {
            new_state: write(&rule, state, &object),
            private: rule.private.clone().unwrap_or(private),
            new_identity: found,
            diagnostics: complaints(&rule),
            deferred: deferred(&rule),
        }))
    }

    async fn plan_resource_change(
        &self,
        request: Request<wire::plan_resource_change::Request>,
    ) -> Answer<wire::plan_resource_change::Response> {
        let request = request.into_inner();
        let kind = &request.type_name;
        let (schema, object) = self.schema(kind);
        let prior = read(request.prior_state.as_ref(), &object)?;
        let proposed = read(request.proposed_new_state.as_ref(), &object)?;
        let config = read(request.config.as_ref(), &object)?;
        note(
            "plan",
            json!({
                "prior": sent(request.prior_state.as_ref(), &object),
                "proposed": sent(request.proposed_new_state.as_ref(), &object),
                "config": sent(request.config.as_ref(), &object),
                "private": request.prior_private,
                "meta": meta(request.provider_meta.as_ref()),
                "identity": identified(request.prior_identity.as_ref()),
            }),
        );
        let about = if config.is_null() { &prior } else { &config };
        let mut rule = rule_of("plan", about);
        self.obey(&rule).await?;
        if rule.needs.as_ref().is_some_and(|it| !it.exists()) {
            rule.defer = request
                .client_capabilities
                .is_some_and(|it| it.deferral_allowed);
            rule.error = (!rule.defer).then(|| "no such kind".to_owned());
        }
        let mut planned = match rule.state.as_deref() {
            Some("prior") => prior.clone(),
            _ => fill(&schema.block, &proposed, &Data::is_null, &|_| Data::Unknown),
        };
        if let (Data::Map(entries), Some(mode)) = (&mut planned, DEFAULT_MODE.get()) {
            entries.insert("mode".to_owned(), mode.as_str().into());
        }
        if Cloud::get().is_some() {
            planned = Cloud::plan(&prior, planned);
        }
        let renamed =
            !prior.is_null() && !proposed.is_null() && prior.get("name") != proposed.get("name");
        let replace = rule.replace.iter().map(|name| path(name));
        let private = match kind.as_str() {
            "fake_thing" => (0..=255).collect(),
            _ => request.prior_private,
        };
        Ok(Response::new(wire::plan_resource_change::Response {
            planned_state: write(&rule, planned, &object),
            requires_replace: replace.chain(renamed.then(|| path("name"))).collect(),
            planned_private: rule.private.clone().unwrap_or(private),
            diagnostics: complaints(&rule),
            legacy_type_system: rule.legacy,
            deferred: deferred(&rule),
            planned_identity: request.prior_identity,
        }))
    }

    async fn apply_resource_change(
        &self,
        request: Request<wire::apply_resource_change::Request>,
    ) -> Answer<wire::apply_resource_change::Response> {
        let request = request.into_inner();
        let kind = &request.type_name;
        let (schema, object) = self.schema(kind);
        let prior = read(request.prior_state.as_ref(), &object)?;
        let planned = read(request.planned_state.as_ref(), &object)?;
        let config = read(request.config.as_ref(), &object)?;
        note(
            "apply",
            json!({
                "prior": sent(request.prior_state.as_ref(), &object),
                "planned": sent(request.planned_state.as_ref(), &object),
                "config": sent(request.config.as_ref(), &object),
                "private": request.planned_private,
                "meta": meta(request.provider_meta.as_ref()),
                "identity": identified(request.planned_identity.as_ref()),
            }),
        );
        let about = if config.is_null() { &prior } else { &config };
        let name = about.get("name").and_then(Data::as_str).unwrap_or_default();
        let made = |kind: &Type| match kind {
            Type::String => Data::from(format!("made-{name}")),
            Type::Number => 1.into(),
            Type::Set(_) => Data::List(vec!["made".into()]),
            _ => Data::Null,
        };
        let unknown = |value: &Data| *value == Data::Unknown;
        let mut state = fill(&schema.block, &planned, &unknown, &made);
        let verb = Verb::of_change(&prior, &planned);
        if let Some(cloud) = Cloud::get() {
            state = cloud.complete(verb, state);
        }
        let changed = if verb == Verb::Delete { &prior } else { &state }.clone();

        journal::note_start(kind, verb, &changed);
        let watch = Watch::new("apply", name);
        let mut rule = rule_of("apply", about);
        self.obey(&rule).await?;
        watch.end();

        if let (Data::Map(entries), "fake_thing") = (&mut state, kind.as_str()) {
            let seen = if rule.until_stop {
                "stopped".to_owned()
            } else {
                seen(&request, &config)
            };
            entries.insert("seen".to_owned(), seen.into());
        }
        if let Some(cloud) = Cloud::get()
            && let Err(reason) = cloud.change(verb, &changed, &config).await
        {
            rule.error = Some(reason.to_owned());
            state = prior;
        }

        // A create that fails has still made the object with which it answers.
        let new_state = write(&rule, state, &object);
        match (verb, read(new_state.as_ref(), &object)) {
            (Verb::Create, Ok(made)) if !made.is_null() => journal::note_end(kind, verb, &made),
            (Verb::Create, _) => {}
            _ if rule.error.is_none() => journal::note_end(kind, verb, &changed),
            _ => {}
        }
        Ok(Response::new(wire::apply_resource_change::Response {
            new_state,
            private: rule.private.clone().unwrap_or(request.planned_private),
            diagnostics: complaints(&rule),
            legacy_type_system: rule.legacy,
            new_identity: identity(8),
        }))
    }

    async fn import_resource_state(
        &self,
        request: Request<wire::import_resource_state::Request>,
    ) -> Answer<wire::import_resource_state::Response> {
        let request = request.into_inner();
        let (schema, object) = self.schema(&request.type_name);
        let rule = rule("import", &request.id);
        let name = match &request.identity {
            Some(identity) => format!("identity {}", identified(Some(identity))),
            None => request.id,
        };
        let named = match Cloud::get() {
            Some(cloud) => cloud.import(&name, &object),
            None => Data::Map([("name".to_owned(), name.into())].into()),
        };
        let state = fill(&schema.block, &named, &|_| false, &|_| Data::Null);
        let one = wire::import_resource_state::ImportedResource {
            type_name: request.type_name,
            state: write(&rule, state, &object),
            private: b"imported".into(),
            identity: identity(8),
        };
        Ok(Response::new(wire::import_resource_state::Response {
            imported_resources: vec![one; rule.count.unwrap_or(1)],
            diagnostics: complaints(&rule),
            deferred: deferred(&rule),
        }))
    }

    async fn validate_data_resource_config(
        &self,
        _: Request<wire::validate_data_resource_config::Request>,
    ) -> Answer<wire::validate_data_resource_config::Response> {
        Ok(Response::new(Default::default()))
    }

    async fn read_data_source(
        &self,
        request: Request<wire::read_data_source::Request>,
    ) -> Answer<wire::read_data_source::Response> {
        let request = request.into_inner();
        let schema = kinds::lookup();
        let object = schema.block.implied_type();
        let config = read(request.config.as_ref(), &object)?;
        note(
            "data",
            json!({
                "config": sent(request.config.as_ref(), &object),
                "meta": meta(request.provider_meta.as_ref()),
            }),
        );
        let rule = rule_of("data", &config);
        self.obey(&rule).await?;
        let answer = match (Cloud::get(), config.get("name")) {
            (Some(_), Some(name)) => name.clone(),
            _ => "found".into(),
        };
        let found = fill(&schema.block, &config, &Data::is_null, &|_| answer.clone());
        Ok(Response::new(wire::read_data_source::Response {
            state: write(&rule, found, &object),
            diagnostics: complaints(&rule),
            deferred: deferred(&rule),
        }))
    }

    async fn validate_ephemeral_resource_config(
        &self,
        _: Request<wire::validate_ephemeral_resource_config::Request>,
    ) -> Answer<wire::validate_ephemeral_resource_config::Response> {
        Ok(Response::new(Default::default()))
    }

    async fn open_ephemeral_resource(
        &self,
        request: Request<wire::open_ephemeral_resource::Request>,
    ) -> Answer<wire::open_ephemeral_resource::Response> {
        let schema = kinds::lookup();
        let object = schema.block.implied_type();
        let config = read(request.into_inner().config.as_ref(), &object)?;
        note("open", json!({}));
        let rule = rule_of("open", &config);
        let answer: Data = match Cloud::get() {
            Some(cloud) => format!("hush-{}", cloud.next_number()).into(),
            None => "open".into(),
        };
        let found = fill(&schema.block, &config, &Data::is_null, &|_| answer.clone());
        Ok(Response::new(wire::open_ephemeral_resource::Response {
            result: write(&rule, found, &object),
            private: Some(vec![1]),
            diagnostics: complaints(&rule),
            deferred: deferred(&rule),
            renew_at: soon(&rule).map(Into::into),
        }))
    }

    async fn renew_ephemeral_resource(
        &self,
        request: Request<wire::renew_ephemeral_resource::Request>,
    ) -> Answer<wire::renew_ephemeral_resource::Response> {
        let private = request.into_inner().private;
        note("renew", json!({"private": private}));
        Ok(Response::new(wire::renew_ephemeral_resource::Response {
            private: private.map(|old| [old, vec![2]].concat()),
            renew_at: soon(&rule("open", "")).map(Into::into),
            ..Default::default()
        }))
    }

    async fn close_ephemeral_resource(
        &self,
        request: Request<wire::close_ephemeral_resource::Request>,
    ) -> Answer<wire::close_ephemeral_resource::Response> {
        note("close", json!({"private": request.into_inner().private}));
        Ok(Response::new(Default::default()))
    }

    /// Joins texts; null counts as `-`.
    async fn call_function(
        &self,
        request: Request<wire::call_function::Request>,
    ) -> Answer<wire::call_function::Response> {
        let arguments = request.into_inner().arguments;
        let said = arguments.iter().map(|one| sent(Some(one), &Type::String));
        note("function", json!({"arguments": said.collect::<Vec<_>>()}));
        let mut joined = String::new();
        for argument in &arguments {
            let argument = read(Some(argument), &Type::String)?;
            joined.push_str(argument.as_str().unwrap_or("-"));
        }
        let rule = rule("function", &joined);
        let error = rule.error.map(|text| wire::FunctionError {
            text,
            function_argument: Some(1),
        });
        let result = match error {
            // What plugins answer beside an error.
            Some(_) => Data::Unknown,
            None => joined.into(),
        };
        Ok(Response::new(wire::call_function::Response {
            result: value::to_wire(&result, &Type::String).ok(),
            error,
        }))
    }
}

/// When an ephemeral resource has to be renewed.
fn soon(rule: &Rule) -> Option<SystemTime> {
    Some(SystemTime::now() + Duration::from_millis(rule.renew_in?))
}

/// What a `fake_thing` tells of the request that made it.
fn seen(request: &wire::apply_resource_change::Request, config: &Data) -> String {
    let values = [
        &request.prior_state,
        &request.planned_state,
        &request.config,
    ];
    let nulls = values.map(|value| value.as_ref().is_some_and(|value| value.msgpack == [0xc0]));
    format!(
        "nulls={nulls:?} private={} identity={} secret={:?}",
        request.planned_private.len(),
        identified(request.planned_identity.as_ref()),
        config.get("secret").cloned().unwrap_or_default(),
    )
}
