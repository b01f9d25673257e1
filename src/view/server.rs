//! The HTTP server. It answers only `GET` requests that have its token and name its host.

use crate::answer::{self, Question};
use crate::page;
use crate::snapshot::Loader;
use crate::watcher::Watcher;
use axum::Router;
use axum::extract::{Path, Query, Request, State};
use axum::http::{HeaderValue, StatusCode, header, uri::Authority};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use pravo_engine::Project;
use sha2::{Digest, Sha256};
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener};
use std::path::PathBuf;
use std::sync::Arc;

/// The headers of every response. The page can load nothing from anywhere else.
const HEADERS: [(&str, &str); 5] = [
    (
        "content-security-policy",
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; \
         connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; \
         require-trusted-types-for 'script'",
    ),
    ("cache-control", "no-store"),
    ("cross-origin-resource-policy", "same-origin"),
    ("referrer-policy", "no-referrer"),
    ("x-content-type-options", "nosniff"),
];

/// A viewer that is listening, and has begun to read the state.
pub struct Viewer {
    listener: TcpListener,
    shared: Arc<Shared>,
}

struct Shared {
    address: SocketAddr,
    /// The host as the user gave it, which may be a name.
    host: String,
    /// The first segment of every path.
    token: String,
    watcher: Watcher,
}

impl Viewer {
    /// Listens on `HOST:PORT`. A plan file is shown beside the stored plans.
    ///
    /// # Errors
    /// Fails if the address is not valid or can't be used.
    pub fn bind(project: &Project, plan_file: Option<PathBuf>, listen: &str) -> io::Result<Self> {
        let listener = TcpListener::bind(listen)?;
        listener.set_nonblocking(true)?;
        let shared = Arc::new(Shared {
            address: listener.local_addr()?,
            host: listen.rsplit_once(':').map_or(listen, |it| it.0).to_owned(),
            token: uuid::Uuid::new_v4().simple().to_string(),
            watcher: Watcher::start(Loader::new(project, plan_file))?,
        });
        Ok(Self { listener, shared })
    }

    /// Returns true if only this machine can connect.
    pub fn is_loopback(&self) -> bool {
        self.shared.address.ip().is_loopback()
    }

    /// Returns the address of the page, with the token.
    pub fn url(&self) -> String {
        let mut address = self.shared.address;
        if address.ip().is_unspecified() {
            address.set_ip(Ipv4Addr::LOCALHOST.into());
        }
        format!("http://{address}/{}/", self.shared.token)
    }

    /// Serves the page until the process ends.
    ///
    /// # Errors
    /// Fails if the system gives no runtime.
    pub fn serve(self) -> io::Result<()> {
        let guard = middleware::from_fn_with_state(Arc::clone(&self.shared), guard);
        let router = Router::new()
            .route("/{token}/", get(index))
            .route("/{token}/{name}", get(file))
            .route("/{token}/api/{name}", get(api))
            .layer(guard)
            .with_state(self.shared);
        let mut builder = tokio::runtime::Builder::new_current_thread();
        builder.enable_all().build()?.block_on(async {
            axum::serve(tokio::net::TcpListener::from_std(self.listener)?, router).await
        })
    }
}

impl Shared {
    /// Returns true if a `Host` header names this server. Any other name could belong to a web site
    /// that has pointed it here. The port may differ, as it does behind a tunnel.
    fn is_own_host(&self, header: Option<&HeaderValue>) -> bool {
        let Some(Ok(authority)) = header.map(|text| Authority::try_from(text.as_bytes())) else {
            return false;
        };
        let (host, own) = (authority.host(), self.address.ip());
        match host.trim_matches(['[', ']']).parse::<IpAddr>() {
            Ok(ip) => ip == own || ip.is_loopback() || own.is_unspecified(),
            Err(_) => ["localhost", &self.host]
                .iter()
                .any(|it| it.eq_ignore_ascii_case(host)),
        }
    }

    /// Compares digests, so that the time it takes says nothing about the token.
    fn has_token(&self, path: &str) -> bool {
        Sha256::digest(path.split('/').nth(1).unwrap_or_default()) == Sha256::digest(&self.token)
    }
}

async fn guard(State(shared): State<Arc<Shared>>, request: Request, next: Next) -> Response {
    let mut response = if !shared.is_own_host(request.headers().get(header::HOST)) {
        let text = "This server answers only to the host that \"pravo view\" printed.\n";
        (StatusCode::FORBIDDEN, text).into_response()
    } else if !shared.has_token(request.uri().path()) {
        let text = "The token is missing or wrong. Open the address that \"pravo view\" printed.\n";
        (StatusCode::FORBIDDEN, text).into_response()
    } else {
        next.run(request).await
    };
    for (name, value) in HEADERS {
        response
            .headers_mut()
            .insert(name, HeaderValue::from_static(value));
    }
    response
}

async fn index(State(shared): State<Arc<Shared>>) -> Response {
    shared.watcher.reload();
    respond("text/html; charset=utf-8", page::INDEX)
}

async fn file(Path((_, name)): Path<(String, String)>) -> Response {
    match page::FILES.iter().find(|(known, _)| *known == name) {
        Some((name, text)) => respond(page::media_type(name), *text),
        None => StatusCode::NOT_FOUND.into_response(),
    }
}

async fn api(
    State(shared): State<Arc<Shared>>,
    Path((_, name)): Path<(String, String)>,
    Query(question): Query<Question>,
) -> Response {
    let snapshot = shared.watcher.snapshot().await;
    let work = move || answer::answer(&snapshot, &name, &question).map(|it| it.to_string());
    match tokio::task::spawn_blocking(work).await {
        Ok(Some(json)) => respond("application/json", json),
        Ok(None) => StatusCode::NOT_FOUND.into_response(),
        Err(_) => StatusCode::INTERNAL_SERVER_ERROR.into_response(),
    }
}

fn respond(media_type: &'static str, body: impl IntoResponse) -> Response {
    ([(header::CONTENT_TYPE, media_type)], body).into_response()
}
