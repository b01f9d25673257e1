//! A server on loopback that keeps one state file, for the backends `http`, `cloud` and `remote`.
//!
//! The real `tofu` and `terraform` apply through it in the tests, which is what vouches for it.

use crate::Fault;
use crate::http::{Request, Response};
use base64::prelude::{BASE64_STANDARD, Engine};
use md5::{Digest, Md5};
use pravo_model::hash::hex;
use serde_json::{Value, json};
use std::io::{self, BufReader, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Mutex, MutexGuard};
use std::thread::spawn;

/// The token of the API, and the password of the user `ada` for `http`.
pub const TOKEN: &str = "hush-token-4471";

/// The state of a server. Its API has the workspace `prod` of the organization `acme`.
#[derive(Default)]
pub struct KeptState {
    /// The state file.
    pub file: Option<Vec<u8>>,
    /// The lock, as its holder has described it.
    pub lock: Option<Value>,
    /// True if the workspace runs on the server.
    pub runs_remotely: bool,
    /// True if the server has neither runs nor variables.
    pub only_stores: bool,
    /// The variables of a variable set.
    pub variables: Vec<&'static str>,
    /// The status for each request whose path ends in a text.
    pub refusals: Vec<(&'static str, u16)>,
    /// Each fault hits the next request whose line in the log ends in its text.
    pub faults: Vec<(&'static str, Fault)>,
    /// Another server, to which each read of the file is sent on.
    pub downloads_from: Option<String>,
    /// The method and the path of each request, and true if it had a login.
    pub log: Vec<(String, bool)>,
    outputs: Value,
    is_stopped: bool,
}

/// A server that runs until it is dropped.
pub struct StateServer {
    address: SocketAddr,
    state: Arc<Mutex<KeptState>>,
}

impl StateServer {
    /// Starts a server on a free port.
    pub fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let state = Arc::<Mutex<KeptState>>::default();

        let shared = Arc::clone(&state);
        spawn(move || {
            let streams = listener.incoming().flatten();
            for stream in streams.take_while(|_| !shared.lock().unwrap().is_stopped) {
                let state = Arc::clone(&shared);
                spawn(move || serve(&stream, &state));
            }
        });
        Self { address, state }
    }

    /// Returns its URL. The state of `http` is at `/state`, its lock at `/lock`, and the API at
    /// `/api/v2/`.
    pub fn url(&self) -> String {
        format!("http://{}", self.address)
    }

    /// Returns the name that a `cloud` block gives it.
    pub fn hostname(&self) -> String {
        format!("localhost:{}", self.address.port())
    }

    /// Returns its state. No request is served while that is held.
    pub fn state(&self) -> MutexGuard<'_, KeptState> {
        self.state
            .lock()
            .unwrap_or_else(std::sync::PoisonError::into_inner)
    }
}

impl Drop for StateServer {
    fn drop(&mut self) {
        self.state().is_stopped = true;
        // Wakes the listener.
        let _ = TcpStream::connect(self.address);
    }
}

fn serve(mut stream: &TcpStream, state: &Mutex<KeptState>) -> io::Result<()> {
    let mut reader = BufReader::new(stream);
    while let Some(request) = Request::read(&mut reader)? {
        let Some(response) = state.lock().unwrap().answer_or_fail(&request) else {
            break;
        };
        stream.write_all(&response.with_header("TFP-API-Version", "2.6").to_bytes(0))?;
    }
    Ok(())
}

impl KeptState {
    /// Returns `None` to close the connection.
    fn answer_or_fail(&mut self, request: &Request) -> Option<Response> {
        let line = format!("{} {}", request.method, request.target.split('?').next()?);
        let next = self.faults.iter().position(|(end, _)| line.ends_with(end));

        match next.map(|it| self.faults.remove(it).1) {
            None => Some(self.answer(request)),
            Some(Fault::Refuse(status, _)) => Some(Response::new(status)),
            Some(Fault::Reset) => None,
            Some(fault) => {
                self.answer(request);
                (fault == Fault::FailAfter).then(|| Response::new(502))
            }
        }
    }

    fn answer(&mut self, request: &Request) -> Response {
        let path = request.target.split('?').next().unwrap();
        let login = request.header("authorization");
        self.log
            .push((format!("{} {path}", request.method), login.is_some()));
        if let Some((_, status)) = self.refusals.iter().find(|(end, _)| path.ends_with(end)) {
            return Response::new(*status);
        }

        let basic = format!("Basic {}", BASE64_STANDARD.encode(format!("ada:{TOKEN}")));
        let body = serde_json::from_slice(&request.body).unwrap_or_default();
        match path.strip_prefix("/api/v2/") {
            _ if path == "/signed" => self.file(),
            Some(path) if login == Some(&format!("Bearer {TOKEN}")) => {
                self.api(request, path, body)
            }
            None if login == Some(&basic) => self.http(request, path, body),
            _ => Response::new(401),
        }
    }

    fn file(&self) -> Response {
        match (&self.downloads_from, &self.file) {
            (Some(other), _) => {
                Response::new(302).with_header("location", &format!("{other}/signed"))
            }
            (None, Some(file)) => Response::with_body(200, file.clone()),
            (None, None) => Response::new(404),
        }
    }

    fn http(&mut self, request: &Request, path: &str, body: Value) -> Response {
        let holder = self
            .lock
            .as_ref()
            .map(|it| it["ID"].as_str().unwrap_or_default());
        match (request.method.as_str(), path) {
            ("GET", "/state") => return self.file(),
            ("POST", "/state") if holder == request.query.get("ID").map(String::as_str) => {
                self.file = Some(request.body.clone());
            }
            ("LOCK", "/lock") if holder.is_none() => self.lock = Some(body),
            ("UNLOCK", "/lock") if holder == body["ID"].as_str() => self.lock = None,
            _ => return document(423, &self.lock.clone().unwrap_or_default()),
        }
        Response::new(200)
    }

    fn api(&mut self, request: &Request, path: &str, body: Value) -> Response {
        let path = path.strip_prefix("workspaces/ws-1/").unwrap_or(path);
        let data = match (request.method.as_str(), path) {
            ("GET", "ping") => return Response::new(204),
            ("GET", "download") => return self.file(),
            ("GET", "organizations/acme/entitlement-set") => resource(
                "entitlement-sets",
                "acme",
                json!({"operations": !self.only_stores}),
            ),
            ("GET", "organizations/acme/workspaces") => json!([self.workspace()]),
            ("GET", "organizations/acme/workspaces/prod" | "workspaces/ws-1") => self.workspace(),
            ("GET", "current-state-version") if self.file.is_some() => version(request),
            ("GET", "current-state-version-outputs") => self.outputs(),
            ("GET", "tag-bindings") => json!([resource(
                "tag-bindings",
                "1",
                json!({"key": "team", "value": "shop"})
            )]),
            ("GET", "vars") if !self.only_stores => json!([]),
            ("GET", "varsets") => json!([resource("varsets", "set-1", json!({}))]),
            ("GET", "varsets/set-1/relationships/vars") => {
                let variable = |key: &&str| {
                    resource("vars", key, json!({"key": key, "category": "terraform"}))
                };
                self.variables.iter().map(variable).collect()
            }
            ("POST", "actions/lock") if self.lock.is_none() => {
                self.lock = Some(body);
                self.workspace()
            }
            ("POST", "actions/unlock") if self.lock.take().is_some() => self.workspace(),
            ("POST", "state-versions") if self.lock.is_some() => {
                return self.add_version(request, &body["data"]["attributes"]);
            }
            ("POST", _) => return refusal(409, "the workspace is locked, or has to be"),
            _ => return refusal(404, "not found"),
        };

        let pagination = json!({"current-page": 1, "total-pages": 1});
        document(
            200,
            &json!({"data": data, "meta": {"pagination": pagination}}),
        )
    }

    fn workspace(&self) -> Value {
        let attributes = json!({
            "name": "prod",
            "tag-names": ["web"],
            "locked": self.lock.is_some(),
            "locked-reason": self.lock.as_ref().map(|it| &it["reason"]),
            "execution-mode": if self.runs_remotely { "remote" } else { "local" },
            "operations": self.runs_remotely,
            "terraform-version": "latest",
        });
        let current = self
            .file
            .as_ref()
            .map(|_| json!({"type": "state-versions", "id": "sv-1"}));

        let mut workspace = resource("workspaces", "ws-1", attributes);
        workspace["relationships"] = json!({"current-state-version": {"data": current}});
        workspace
    }

    fn outputs(&self) -> Value {
        let outputs = self
            .outputs
            .as_object()
            .into_iter()
            .flatten()
            .map(|(name, it)| {
                let attributes = json!({
                    "name": name,
                    "sensitive": false,
                    "value": it["value"],
                    "detailed-type": it["type"],
                });
                resource("state-version-outputs", name, attributes)
            });
        outputs.collect()
    }

    fn add_version(&mut self, request: &Request, attributes: &Value) -> Response {
        let decoded = |name: &str| BASE64_STANDARD.decode(attributes[name].as_str()?).ok();

        // With this answer, a client sends the state in the request, as pravo does.
        let Some(file) = decoded("state") else {
            return refusal(422, "param is missing or the value is empty: state");
        };
        let present: Value =
            serde_json::from_slice(self.file.as_deref().unwrap_or_default()).unwrap_or_default();
        let follows = present.is_null()
            || present["lineage"] == attributes["lineage"]
                && present["serial"].as_u64() < attributes["serial"].as_u64();
        if !follows || attributes["md5"] != hex(&Md5::digest(&file)) {
            return refusal(409, "the lineage, the serial or the digest is wrong");
        }

        self.file = Some(file);
        self.outputs = serde_json::from_slice(&decoded("json-state-outputs").unwrap_or_default())
            .unwrap_or_default();
        document(201, &json!({"data": version(request)}))
    }
}

fn version(request: &Request) -> Value {
    let url = format!("http://{}/api/v2/download", request.header("host").unwrap());
    resource(
        "state-versions",
        "sv-1",
        json!({"hosted-state-download-url": url}),
    )
}

fn resource(kind: &str, id: &str, attributes: Value) -> Value {
    let mut resource = json!({"type": kind, "id": id});
    resource["attributes"] = attributes;
    resource
}

fn refusal(status: u16, title: &str) -> Response {
    document(status, &json!({"errors": [{"title": title}]}))
}

fn document(status: u16, value: &Value) -> Response {
    Response::with_body(status, value.to_string())
        .with_header("content-type", "application/vnd.api+json")
}
