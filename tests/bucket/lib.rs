//! A small server on loopback with one bucket in memory, which speaks the interfaces of S3, Azure
//! and Google. It has the quirks of real stores and fails on demand. It checks no signatures.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

mod azure;
mod dynamodb;
mod google;
mod http;
mod kms;
mod s3;
mod states;

pub use http::Request;
pub use states::{KeptState, StateServer, TOKEN};

use http::{Api, Response};
use socket2::SockRef;
use std::collections::BTreeMap;
use std::io::{self, BufReader, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Mutex, MutexGuard};
use std::thread::{sleep, spawn};
use std::time::{Duration, Instant};

/// The name of the storage account, which is the start of each path for Azure.
pub const ACCOUNT: &str = "pravotest";

/// The name of the bucket.
pub const BUCKET: &str = "pravo-test";

/// The number of connections that may wait to be accepted. Dozens of jobs overflow the usual 128,
/// and a dropped connection is only tried again after seconds.
const BACKLOG: i32 = 4096;

/// A way in which a store always differs from AWS.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Quirk {
    /// PUT ignores `If-None-Match`.
    IgnoresIfNoneMatch,
    /// PUT ignores `If-Match`.
    IgnoresIfMatch,
    /// DELETE ignores its condition.
    DeletesAnyway,
    /// A request that deletes many objects ignores their tags.
    DeletesManyAnyway,
    /// PUT with `If-Match` creates a missing object.
    CreatesMissing,
    /// A tag in quotes never matches.
    WantsBareTags,
    /// Tags are no MD5 of the body.
    Encrypts,
    /// A listing has one key a page, or three for Azure and Google.
    ShortPages,
    /// Others may write between the check of a condition and the write.
    Racy,
    /// As under the policy in Terraform's manual, only this prefix may be listed, and a missing
    /// object is denied.
    ListsOnly(&'static str),
}

/// A failure of one request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fault {
    /// The request is not carried out, and gets this status and code.
    Refuse(u16, &'static str),
    /// The request is carried out, and answered with 500.
    FailAfter,
    /// The request is carried out, and the connection is closed.
    LoseAnswer,
    /// The request is not carried out, and the connection is closed.
    Reset,
    /// The last bytes of the answer come late.
    SlowBody,
    /// The last bytes of the answer never come.
    CutBody,
    /// A listing shows what the one before it showed.
    StaleListing,
}

/// A stored object.
#[derive(Clone, Debug)]
pub struct Object {
    /// Its body.
    pub bytes: Vec<u8>,
    /// Its entity tag, which is its MD5 unless the store encrypts.
    pub tag: String,
    generation: usize,
    /// Its metadata, by the names of its headers or of its fields for Google.
    pub metadata: Vec<(String, String)>,
}

/// Chooses the fault of a request.
pub type Faults = Box<dyn FnMut(&Request) -> Option<Fault> + Send>;

/// The contents and the behaviour of a server.
#[derive(Default)]
pub struct Store {
    /// The objects by key.
    pub objects: BTreeMap<String, Object>,
    /// The items of a table of DynamoDB, by their `LockID`.
    pub items: BTreeMap<String, serde_json::Value>,
    /// The ID of each lease on Azure, by the name of its blob.
    pub leases: BTreeMap<String, String>,
    /// The bytes of the snapshots of blobs.
    pub snapshots: Vec<Vec<u8>>,
    /// Its quirks.
    pub quirks: Vec<Quirk>,
    /// Its faults.
    pub faults: Option<Faults>,
    /// How often each fault happened.
    pub injected: BTreeMap<Fault, usize>,
    /// Seconds by which its clock is ahead.
    pub clock_ahead: i64,
    /// Each request, such as `GET meta.json`, with the bytes of both bodies.
    pub log: Vec<(String, usize)>,
    /// The time that each request takes.
    pub latency: Duration,
    /// The length of the longest chain of requests in which each came after the answer to the one
    /// before. It needs a latency, or requests that are sent together are counted one by one.
    pub rounds: usize,
    /// The access key of the last request.
    pub access_key: String,
    /// A status and a body for each path that ends in a text, such as that of a token service.
    pub pages: BTreeMap<&'static str, (u16, String)>,
    /// The time that Google wants between two writes to one name. The real one wants a second.
    pub write_interval: Duration,
    /// The number of writes that came too soon.
    pub throttled: usize,
    written_at: BTreeMap<String, Instant>,
    uploads: Vec<google::Upload>,
    generations: usize,
    listings: BTreeMap<String, Response>,
    is_stopped: bool,
}

impl Store {
    /// Forgets the requests so far.
    pub fn clear_counts(&mut self) {
        self.log.clear();
        self.rounds = 0;
    }

    fn page(&self, request: &Request) -> Option<Response> {
        let path = request.target.split('?').next()?;
        let (_, (status, body)) = self.pages.iter().find(|(end, _)| path.ends_with(*end))?;
        Some(Response::with_body(*status, body.as_str()))
    }

    /// Returns the answer to a request that must not be carried out.
    fn refusal(&mut self, request: &Request) -> Option<Response> {
        match request.api {
            Api::S3 => self.s3_refusal(request),
            Api::Azure => self.azure_refusal(request),
            Api::Google => self.google_refusal(request),
        }
    }

    fn carry_out(&mut self, request: &Request) -> Response {
        match request.api {
            Api::S3 => self.s3_answer(request),
            Api::Azure => self.azure_answer(request),
            Api::Google => self.google_answer(request),
        }
    }

    /// Returns a page of the keys and directories below a prefix, and the first name of the next
    /// page.
    fn names(&self, prefix: &str, first: Option<&String>) -> (Vec<String>, Option<String>) {
        let keys = self.objects.keys().filter(|key| Some(*key) >= first);
        let mut names = Vec::from_iter(keys.filter_map(|key| {
            let name = key
                .strip_prefix(prefix)?
                .split_inclusive('/')
                .next()
                .unwrap_or_default();
            Some(format!("{prefix}{name}"))
        }));
        names.dedup();

        let size = if self.has(Quirk::ShortPages) { 3 } else { 1000 };
        let next = names.get(size).cloned();
        names.truncate(size);
        (names, next)
    }
}

/// A server that runs until it is dropped.
pub struct Server {
    address: SocketAddr,
    store: Arc<Mutex<Store>>,
}

impl Server {
    /// Starts a server on a free port.
    pub fn start(quirks: &[Quirk]) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        SockRef::from(&listener).listen(BACKLOG).unwrap();

        let store = Arc::new(Mutex::new(Store {
            quirks: quirks.to_vec(),
            ..Store::default()
        }));
        let server = Self {
            address: listener.local_addr().unwrap(),
            store: Arc::clone(&store),
        };
        spawn(move || {
            for stream in listener
                .incoming()
                .flatten()
                .take_while(|_| !store.lock().unwrap().is_stopped)
            {
                let store = Arc::clone(&store);
                spawn(move || serve(&stream, &store));
            }
        });
        server
    }

    /// Its URL.
    pub fn endpoint(&self) -> String {
        format!("http://{}", self.address)
    }

    /// Its contents and behaviour. No request is served while they are held.
    pub fn store(&self) -> MutexGuard<'_, Store> {
        self.store
            .lock()
            .unwrap_or_else(std::sync::PoisonError::into_inner)
    }

    /// Sets its faults.
    pub fn fail(&self, faults: impl FnMut(&Request) -> Option<Fault> + Send + 'static) {
        self.store().faults = Some(Box::new(faults));
    }

    /// The keys that start with a text.
    pub fn keys(&self, prefix: &str) -> Vec<String> {
        self.store()
            .objects
            .keys()
            .filter(|key| key.starts_with(prefix))
            .cloned()
            .collect()
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.store().is_stopped = true;
        // Wakes the listener.
        let _ = TcpStream::connect(self.address);
    }
}

fn serve(mut stream: &TcpStream, store: &Mutex<Store>) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let mut reader = BufReader::new(stream);
    while let Some(request) = Request::read(&mut reader)? {
        delay(store);
        let (answer, fault) = answer(store, &request);
        let (most, last) = answer.split_at(answer.len() - 3);
        match fault {
            Some(Fault::Reset | Fault::LoseAnswer) => break,
            Some(Fault::CutBody) => return stream.write_all(most),
            Some(Fault::SlowBody) => {
                stream.write_all(most)?;
                sleep(Duration::from_millis(100));
                stream.write_all(last)?;
            }
            _ => stream.write_all(&answer)?,
        }
    }
    Ok(())
}

/// Waits for the latency of the store, and counts the round of the request.
fn delay(shared: &Mutex<Store>) {
    let store = shared.lock().unwrap();
    let (latency, round) = (store.latency, store.rounds + 1);
    drop(store);
    sleep(latency);
    let mut store = shared.lock().unwrap();
    store.rounds = store.rounds.max(round);
}

fn answer(shared: &Mutex<Store>, request: &Request) -> (Vec<u8>, Option<Fault>) {
    let mut store = shared.lock().unwrap();
    let fault = store.faults.as_mut().and_then(|choose| choose(request));
    if let Some(fault) = fault {
        *store.injected.entry(fault).or_default() += 1;
    }
    let early = match fault {
        Some(Fault::Refuse(status, code)) => Some(error(request.api, status, code)),
        Some(Fault::Reset) => Some(Response::new(500)),
        Some(Fault::StaleListing) => store.listings.get(&request.key).cloned(),
        _ => store
            .page(request)
            .or_else(|| store.table_answer(request))
            .or_else(|| kms::answer(request))
            .or_else(|| store.refusal(request)),
    };
    if store.quirks.contains(&Quirk::Racy) && request.is_conditional() {
        drop(store);
        sleep(Duration::from_millis(50));
        store = shared.lock().unwrap();
    }
    let mut response = early.unwrap_or_else(|| store.carry_out(request));
    if fault == Some(Fault::FailAfter) {
        response = Response::error(500, "InternalError");
    }
    let credential = request
        .header("authorization")
        .and_then(|text| text.split(['=', '/']).nth(1));
    store.access_key = credential.unwrap_or_default().to_owned();
    store.log.push((
        format!("{} {}", request.method, request.key),
        request.body.len() + response.body.len(),
    ));
    let mut bytes = response.to_bytes(store.clock_ahead);
    if request.method == "HEAD" {
        bytes.truncate(bytes.len() - response.body.len());
    }
    (bytes, fault)
}

fn error(api: Api, status: u16, code: &str) -> Response {
    match api {
        Api::S3 => Response::error(status, code),
        Api::Azure => azure::error(status, code),
        Api::Google => google::error(status, code, "As the test wants."),
    }
}
