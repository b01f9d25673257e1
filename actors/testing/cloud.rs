//! A fake cloud and its plugin. Each thing has a name. Changing `force` replaces it, and `echo` is
//! the input in brackets, known after the apply.

use super::estate::attribute;
use super::mortal::Life;
use crate::plugin::{Plugin, PluginFuture, Plugins};
use pravo_model::{
    AttributePath, Attributes, Block, Data, Diagnostic, Entries, Mode, ProviderSchema, Schema, Type,
};
use pravo_provider::{
    Applied, ApplyRequest, CallError, DataRequest, Imported, PlanRequest, Planned, Read, ReadData,
    ReadRequest, Upgraded,
};
use pravo_store::MemoryStore;
use serde_json::Value;
use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};

/// A fault to inject into the change of a thing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mishap {
    /// The call fails without doing anything.
    Refused,
    /// The thing can't be deleted.
    InUse,
    /// Nothing is done; the error repeats the input.
    Babbles,
    /// Nothing is done. The planned object, or for a delete the old one, is returned with an error.
    Pretends,
    /// The change is made, and the object is returned with an error.
    HalfDone,
    /// The change is made, and only an error is returned.
    TimesOut,
    /// The input `C` is stored instead of the configured one, as legacy plugins may do.
    StoresOther,
    /// The same, but only by a create.
    IgnoresOnCreate,
    /// The call waits for a stop request, makes the change, and returns only an error.
    GivesUp,
    /// Waits for the request to stop, then makes the change without an error.
    Lingers,
    /// The change is made, and the response is lost.
    AnswerLost,
    /// The plugin plans another value than before, from its second plan on.
    PlansOtherwise,
    /// The work on it ends by a panic.
    Panic,
    /// While it is done, another command writes its record.
    RecordTaken,
    /// While it is done, another command takes over the lock of every other node.
    LocksTaken,
}

#[derive(Default)]
pub(crate) struct Inner {
    /// Things by id.
    pub(crate) things: BTreeMap<String, Data>,
    /// The suffix that a lookup appends to its key.
    pub(crate) suffix: String,
    /// Every call: `plan a`, `create a`, `read a`, …
    pub(crate) calls: Vec<String>,
    /// The names of the things whose changes have met a mishap.
    pub(crate) struck: Vec<String>,
    pub(crate) launched: usize,
    pub(crate) closed: usize,
    /// The bytes that a plugin keeps of each thing; `None` if its memory can't be measured.
    pub(crate) leak: Option<u64>,
    pub(crate) at_work: usize,
    pub(crate) peak_running: usize,
    /// The plugin was asked to stop.
    stopped: bool,
    /// The endpoint through which each thing was deleted, by its name.
    pub(crate) deleted_at: BTreeMap<String, Data>,
    /// The same for each thing that was created or updated.
    pub(crate) written_at: BTreeMap<String, Data>,
    /// True if the plugin refuses a configuration that is not wholly known.
    pub(crate) strict: bool,
    /// True if a new thing gets its `id` from its name, whoever came before it.
    pub(crate) named_ids: bool,
    mishaps: BTreeMap<String, Mishap>,
    plans: BTreeMap<String, usize>,
    /// Counts calls and objects, and so decides who goes first.
    pub(crate) serial: u64,
}

#[derive(Default)]
pub(crate) struct Cloud(Mutex<Inner>);

impl Cloud {
    pub(crate) fn lock(&self) -> MutexGuard<'_, Inner> {
        self.0.lock().unwrap()
    }

    pub(crate) fn mishap(&self, name: &str, mishap: Mishap) {
        let mut inner = self.lock();
        inner.plans.clear();
        inner.mishaps.insert(name.to_owned(), mishap);
    }

    pub(crate) fn heal(&self) {
        self.lock().mishaps.clear();
    }

    /// Returns the calls since the last time, in order.
    pub(crate) fn calls(&self) -> Vec<String> {
        std::mem::take(&mut self.lock().calls)
    }

    /// Returns the names of all things, sorted.
    pub(crate) fn names(&self) -> Vec<String> {
        let inner = self.lock();
        let mut names: Vec<String> = inner.things.values().map(name_of).collect();
        names.sort();
        names
    }
}

fn name_of(thing: &Data) -> String {
    thing
        .get("name")
        .and_then(Data::as_str)
        .unwrap_or_default()
        .to_owned()
}

/// A data source that answers with the endpoint of its provider.
pub(crate) const REGION: &str = "aws_region";

/// A data source whose answer follows from its key up to any `@`, and that refuses the key `wrong`.
pub(crate) const DOCUMENT: &str = "aws_iam_policy_document";

/// Returns the schema of the plugin.
pub(crate) fn schema() -> ProviderSchema {
    let block = |attributes: Vec<pravo_model::Attribute>| Schema {
        version: 0,
        block: Block {
            attributes,
            ..Block::default()
        },
    };
    let thing = vec![
        attribute("echo", "c"),
        attribute("force", "o"),
        attribute("id", "c"),
        attribute("input", "o"),
        attribute("name", "r"),
        pravo_model::Attribute {
            sensitive: true,
            ..attribute("secret", "o")
        },
    ];
    let lookup = || block(vec![attribute("key", "r"), attribute("value", "c")]);
    ProviderSchema {
        provider: block(vec![attribute("endpoint", "o")]),
        resources: BTreeMap::from([("cloud_thing".to_owned(), block(thing))]),
        data_sources: BTreeMap::from(
            ["cloud_lookup", REGION, DOCUMENT].map(|it| (it.to_owned(), lookup())),
        ),
        ..ProviderSchema::default()
    }
}

pub(crate) struct CloudPlugins {
    cloud: Arc<Cloud>,
    life: Arc<Life>,
    objects: Arc<MemoryStore>,
}

impl CloudPlugins {
    pub(crate) fn new(cloud: Arc<Cloud>, life: Arc<Life>, objects: Arc<MemoryStore>) -> Self {
        Self {
            cloud,
            life,
            objects,
        }
    }
}

impl Plugins for CloudPlugins {
    fn launch<'a>(&'a self, _: &'a str) -> PluginFuture<'a, Arc<dyn Plugin>> {
        Box::pin(async move {
            self.cloud.lock().launched += 1;
            let plugin = CloudPlugin {
                cloud: Arc::clone(&self.cloud),
                life: Arc::clone(&self.life),
                objects: Arc::clone(&self.objects),
                endpoint: OnceLock::new(),
                ended: AtomicBool::new(false),
                kills_before: self.life.plugin_kills(),
            };
            Ok(Arc::new(plugin) as Arc<dyn Plugin>)
        })
    }
}

struct CloudPlugin {
    cloud: Arc<Cloud>,
    life: Arc<Life>,
    objects: Arc<MemoryStore>,
    endpoint: OnceLock<Data>,
    ended: AtomicBool,
    /// The number of times that plugins were killed before this one started.
    kills_before: u64,
}

/// An answer that is an error and no object.
fn refusal(text: impl Into<String>) -> Applied {
    Applied {
        state: Data::Null,
        private: Vec::new(),
        identity: None,
        legacy: false,
        diagnostics: vec![Diagnostic::error(text)],
    }
}

fn lost() -> CallError {
    CallError::Lost {
        plugin: "cloud".into(),
        end: None,
    }
}

/// Counts a call as running until it is dropped.
struct AtWork<'a>(&'a Cloud);

impl Drop for AtWork<'_> {
    fn drop(&mut self) {
        self.0.lock().at_work -= 1;
    }
}

impl CloudPlugin {
    /// Takes a step. Returns true if both the plugin and its process are still alive.
    fn step(&self) -> bool {
        self.life.step() && self.life.plugin_kills() == self.kills_before
    }

    /// Begins a call: notes it and lets others go first, differently each time.
    async fn begin(&self, call: &str, thing: &Data) -> Result<AtWork<'_>, CallError> {
        if self.ended.load(Ordering::Relaxed) || !self.step() {
            return Err(lost());
        }
        let pauses = {
            let mut inner = self.cloud.lock();
            inner.calls.push(format!("{call} {}", name_of(thing)));
            inner.at_work += 1;
            inner.peak_running = inner.peak_running.max(inner.at_work);
            inner.serial += 1;
            inner.serial.wrapping_mul(2_654_435_761) % 7
        };
        let at_work = AtWork(&self.cloud);
        for _ in 0..pauses {
            tokio::task::yield_now().await;
        }
        Ok(at_work)
    }

    /// Waits until the plugin is asked to stop.
    async fn until_stopped(&self) {
        while !self.cloud.lock().stopped {
            tokio::time::sleep(std::time::Duration::from_millis(1)).await;
        }
    }

    fn take_record(&self, name: &str) {
        let key = format!("resources/{name}.json");
        let mut bytes = self.objects.contents()[&key].clone();
        bytes.push(b'\n');
        self.objects.plant(&key, bytes);
    }

    fn take_locks(&self, except: &str) {
        for (key, bytes) in self.objects.contents() {
            if key.starts_with("locks/") && key != format!("locks/{except}.lock") {
                let mut lock: Value = serde_json::from_slice(&bytes).unwrap();
                lock["nonce"] = "another".into();
                lock["user"] = "mallory".into();
                lock["host"] = "elsewhere".into();
                self.objects.plant(&key, lock.to_string());
            }
        }
    }

    fn change(&self, request: &ApplyRequest) -> Data {
        let mut inner = self.cloud.lock();
        let endpoint = self.endpoint.get().unwrap().clone();
        if request.planned.is_null() {
            inner.deleted_at.insert(name_of(&request.prior), endpoint);
        } else {
            inner.written_at.insert(name_of(&request.planned), endpoint);
        }
        inner.change(request)
    }

    fn mishap(&self, thing: &Data) -> Option<Mishap> {
        self.cloud.lock().mishaps.get(&name_of(thing)).copied()
    }
}

fn with(thing: &Data, entries: &[(&str, Data)]) -> Data {
    let Data::Map(mut all) = thing.clone() else {
        return thing.clone();
    };
    for (name, value) in entries {
        all.insert((*name).to_owned(), value.clone());
    }
    Data::Map(all)
}

fn echo(thing: &Data) -> Data {
    match thing.get("input") {
        Some(Data::String(input)) => format!("[{input}]").into(),
        Some(Data::Unknown) => Data::Unknown,
        _ => Data::Null,
    }
}

impl Inner {
    fn planned(&mut self, request: &PlanRequest, mishap: Option<Mishap>) -> Data {
        let proposed = &request.proposed;
        let name = name_of(proposed);
        let count = self.plans.entry(name).or_default();
        *count += 1;
        if request.prior.is_null() {
            return with(proposed, &[("id", Data::Unknown), ("echo", Data::Unknown)]);
        }
        let other = mishap == Some(Mishap::PlansOtherwise) && *count > 1;
        let same = request.prior.get("input") == proposed.get("input");
        let value = match (other, same) {
            (true, _) => "something else".into(),
            (false, true) => request.prior.get("echo").cloned().unwrap_or_default(),
            (false, false) => echo(proposed),
        };
        with(proposed, &[("echo", value)])
    }

    fn change(&mut self, request: &ApplyRequest) -> Data {
        let id = request
            .prior
            .get("id")
            .and_then(Data::as_str)
            .map(str::to_owned);
        if request.planned.is_null() {
            self.things.remove(&id.unwrap_or_default());
            return Data::Null;
        }
        let id = id.unwrap_or_else(|| {
            self.serial += 1;
            if self.named_ids {
                format!("id-{}", name_of(&request.planned))
            } else {
                format!("id-{}", self.serial)
            }
        });

        // An update that leaves the input alone writes back the echo of its plan.
        let echo = match request.planned.get("echo") {
            Some(planned) if request.prior.get("echo") == Some(planned) => planned.clone(),
            _ => echo(&request.config),
        };
        let thing = with(
            &request.planned,
            &[("id", id.clone().into()), ("echo", echo)],
        );
        self.things.insert(id, thing.clone());
        thing
    }
}

impl Plugin for CloudPlugin {
    fn memory(&self) -> Option<u64> {
        let inner = self.cloud.lock();
        Some((1 << 30) + inner.leak? * inner.things.len() as u64)
    }

    fn configure<'a>(&'a self, config: &'a Data) -> PluginFuture<'a, Vec<Diagnostic>> {
        Box::pin(async {
            let endpoint = config.get("endpoint").cloned().unwrap_or_default();
            self.endpoint.set(endpoint).expect("it is configured once");
            let wrong = match config.get("endpoint") {
                Some(Data::String(endpoint)) if endpoint == "nowhere" => {
                    "there is no cloud at nowhere"
                }
                Some(Data::Unknown) if self.cloud.lock().strict => "the endpoint is missing",
                _ => return Ok(Vec::new()),
            };
            Err(CallError::Diagnostics(vec![Diagnostic::error(wrong)]))
        })
    }

    fn plans_destroy(&self) -> bool {
        true
    }

    fn validate<'a>(
        &'a self,
        _: Mode,
        _: &'a str,
        _: &'a Data,
    ) -> PluginFuture<'a, Vec<Diagnostic>> {
        Box::pin(async { Ok(Vec::new()) })
    }

    fn upgrade<'a>(
        &'a self,
        type_name: &'a str,
        version: i64,
        raw: &'a Attributes,
    ) -> PluginFuture<'a, Upgraded> {
        Box::pin(async move {
            let of: Type = schema().resources[type_name].block.implied_type();
            let state = raw.data(&of).unwrap();
            Ok(Upgraded {
                state,
                version,
                warnings: Vec::new(),
            })
        })
    }

    fn import<'a>(
        &'a self,
        type_name: &'a str,
        key: &'a pravo_provider::ImportKey,
    ) -> PluginFuture<'a, Imported> {
        Box::pin(async move {
            let id = key.to_string();
            let id = id.as_str();
            let about = with(&Data::Map(Entries::new()), &[("name", id.into())]);
            let _work = self.begin("import", &about).await?;
            Ok(Imported {
                type_name: type_name.to_owned(),
                state: with(&about, &[("id", id.into())]),
                private: b"i".to_vec(),
                identity: None,
                warnings: Vec::new(),
            })
        })
    }

    fn read<'a>(&'a self, request: &'a ReadRequest) -> PluginFuture<'a, Read> {
        Box::pin(async move {
            let _work = self.begin("read", &request.state).await?;
            let inner = self.cloud.lock();
            let id = request
                .state
                .get("id")
                .and_then(Data::as_str)
                .unwrap_or_default();
            let state = inner.things.get(id).cloned().unwrap_or_default();
            Ok(Read {
                state,
                private: b"p".to_vec(),
                identity: None,
                warnings: Vec::new(),
            })
        })
    }

    fn plan<'a>(&'a self, request: &'a PlanRequest) -> PluginFuture<'a, Planned> {
        Box::pin(async move {
            let about = if request.proposed.is_null() {
                &request.prior
            } else {
                &request.proposed
            };
            let _work = self.begin("plan", about).await?;
            let mishap = self.mishap(about);
            let planned = if request.proposed.is_null() {
                Data::Null
            } else {
                self.cloud.lock().planned(request, mishap)
            };
            Ok(Planned {
                planned,
                private: request.private.clone(),
                identity: None,
                requires_replace: vec![
                    AttributePath::attribute("force"),
                    AttributePath::attribute("name"),
                ],
                legacy: false,
                warnings: Vec::new(),
            })
        })
    }

    fn apply<'a>(&'a self, request: &'a ApplyRequest) -> PluginFuture<'a, Applied> {
        Box::pin(async move {
            let (call, about) = match (request.prior.is_null(), request.planned.is_null()) {
                (true, _) => ("create", &request.planned),
                (false, true) => ("delete", &request.prior),
                (false, false) => ("update", &request.planned),
            };
            let _work = self.begin(call, about).await?;
            let mishap = self.mishap(about);
            if mishap.is_some() {
                self.cloud.lock().struck.push(name_of(about));
            }

            let mut diagnostics = Vec::new();
            match mishap {
                Some(Mishap::Panic) => panic!("the test wants it"),
                Some(Mishap::Refused) => return Ok(refusal("no room")),
                Some(Mishap::InUse) if call == "delete" => return Ok(refusal("in use")),
                Some(Mishap::Pretends) if call == "create" => return Ok(refusal("frozen")),
                Some(Mishap::Pretends) => {
                    let state = with(about, &[("echo", "pretended".into())]);
                    return Ok(Applied {
                        state,
                        ..refusal("frozen")
                    });
                }
                Some(Mishap::Babbles) => {
                    let input = about.get("input").and_then(Data::as_str);
                    return Ok(refusal(format!("no {input:?}")));
                }
                Some(Mishap::Lingers) => self.until_stopped().await,
                Some(Mishap::GivesUp) => {
                    self.until_stopped().await;
                    self.cloud.lock().change(request);
                    return Ok(refusal("context canceled"));
                }
                Some(Mishap::TimesOut) => {
                    self.cloud.lock().change(request);
                    return Ok(refusal("timeout"));
                }
                Some(Mishap::RecordTaken) => self.take_record(&name_of(about)),
                Some(Mishap::LocksTaken) => self.take_locks(&name_of(about)),
                Some(Mishap::HalfDone) => diagnostics.push(Diagnostic::error("only half done")),
                _ => {}
            }
            if !self.step() {
                return Err(lost());
            }
            let mut state = self.change(request);
            let legacy = mishap == Some(Mishap::StoresOther) && !state.is_null()
                || mishap == Some(Mishap::IgnoresOnCreate) && call == "create";
            if legacy {
                state = with(&state, &[("input", "C".into())]);
                let id = state.get("id").and_then(Data::as_str).unwrap_or_default();
                self.cloud
                    .lock()
                    .things
                    .insert(id.to_owned(), state.clone());
            }
            // The object exists now; the process may die before it hears of it.
            if !self.step() || mishap == Some(Mishap::AnswerLost) {
                return Err(lost());
            }
            let private = b"p".to_vec();
            Ok(Applied {
                state,
                private,
                identity: None,
                legacy,
                diagnostics,
            })
        })
    }

    fn read_data<'a>(&'a self, request: &'a DataRequest) -> PluginFuture<'a, ReadData> {
        let DataRequest {
            type_name, config, ..
        } = request;
        Box::pin(async move {
            let key = config
                .get("key")
                .and_then(Data::as_str)
                .unwrap_or_default()
                .to_owned();
            let _work = self
                .begin("look up", &with(config, &[("name", key.clone().into())]))
                .await?;
            let value = match type_name.as_str() {
                REGION => format!("{key} {:?}", self.endpoint.get().and_then(Data::as_str)),
                DOCUMENT if key == "wrong" => {
                    return Err(CallError::Diagnostics(vec![Diagnostic::error(
                        "no such action",
                    )]));
                }
                DOCUMENT => format!("<{}>", key.split('@').next().unwrap_or_default()),
                _ => format!("{key}{}", self.cloud.lock().suffix),
            };
            let state = with(config, &[("value", value.into())]);
            Ok(ReadData {
                state,
                warnings: Vec::new(),
            })
        })
    }

    fn stop(&self) -> PluginFuture<'_, ()> {
        Box::pin(async {
            self.cloud.lock().stopped = true;
            Ok(())
        })
    }

    fn close(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        Box::pin(async move {
            self.ended.store(true, Ordering::Relaxed);
            self.cloud.lock().closed += 1;
        })
    }
}
