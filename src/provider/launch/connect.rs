//! The connection to a plugin. There is one for the life of the process: when it breaks it is not
//! made again, since the calls that were in flight are lost.

use super::handshake::Place;
use hyper::body::Incoming;
use hyper::client::conn::http2::{Builder, SendRequest};
use hyper::{Request, Response};
use hyper_util::rt::{TokioExecutor, TokioIo};
use rustls::pki_types::ServerName;
use std::error::Error;
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpStream, UnixStream};
use tokio_rustls::TlsConnector;
use tonic::body::Body;

/// The largest text of an error, in bytes, that is still read. Errors travel in headers.
const MAX_HEADERS: u32 = 4 << 20;

trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}
type Boxed = TokioIo<Box<dyn Stream>>;

/// One HTTP/2 connection. The channel of tonic would add a queue, a task and reconnects to it,
/// which cost a tenth of a call.
#[derive(Clone)]
pub(crate) struct Channel(SendRequest<Body>);

impl tonic::codegen::Service<Request<Body>> for Channel {
    type Response = Response<Incoming>;
    type Error = hyper::Error;
    type Future = Pin<Box<dyn Future<Output = hyper::Result<Self::Response>> + Send>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<hyper::Result<()>> {
        self.0.poll_ready(context)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        Box::pin(self.0.send_request(request))
    }
}

/// Connects to a plugin, with TLS where it has a certificate.
///
/// # Errors
/// The innermost reason, such as a certificate that is not the announced one.
pub(crate) async fn connect(place: Place, tls: Option<TlsConnector>) -> Result<Channel, String> {
    let stream = open(place, tls).await.map_err(|error| innermost(&error))?;
    let mut builder = Builder::new(TokioExecutor::new());
    let opened = builder
        .max_header_list_size(MAX_HEADERS)
        .handshake(stream)
        .await;
    let (sender, connection) = opened.map_err(|error| innermost(&error))?;
    // Ignores the result, because each call gets its own error when the connection breaks.
    tokio::spawn(connection);
    Ok(Channel(sender))
}

async fn open(place: Place, tls: Option<TlsConnector>) -> io::Result<Boxed> {
    let raw: Box<dyn Stream> = match place {
        Place::Unix(path) => Box::new(UnixStream::connect(path).await?),
        Place::Tcp(address) => Box::new(TcpStream::connect(address).await?),
    };
    let stream: Box<dyn Stream> = match tls {
        None => raw,
        Some(tls) => {
            let name = ServerName::try_from("localhost").map_err(io::Error::other)?;
            Box::new(tls.connect(name, raw).await?)
        }
    };
    Ok(TokioIo::new(stream))
}

/// The text of an error's innermost cause, which says more than the outer ones.
pub(crate) fn innermost(error: &(dyn Error + 'static)) -> String {
    let mut error = error;
    while let Some(source) = error.source() {
        error = source;
    }
    error.to_string()
}
