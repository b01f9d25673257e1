//! The connection to a plugin. There is one for the life of the process: when it breaks it is not
//! made again, since the calls that were in flight are lost.

use super::handshake::Listen;
use hyper_util::rt::TokioIo;
use rustls::pki_types::ServerName;
use std::error::Error;
use std::io;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpStream, UnixStream};
use tokio_rustls::TlsConnector;
use tonic::transport::{Channel, Endpoint};

/// The largest text of an error, in bytes, that is still read. Errors travel in headers.
const MAX_HEADERS: u32 = 4 << 20;

trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

/// An open connection to a plugin.
pub(crate) struct Connection {
    pub(crate) channel: Channel,
    /// The ID of the process at the other end, if the system reports it.
    pub(crate) peer: Option<u32>,
}

/// Connects to a plugin, with TLS where it has a certificate.
///
/// # Errors
/// Returns the innermost cause, such as a certificate that differs from the announced one.
pub(crate) async fn connect(
    location: Listen,
    tls: Option<TlsConnector>,
) -> Result<Connection, String> {
    let (stream, peer) = open(location, tls)
        .await
        .map_err(|error| innermost(&error))?;
    // The channel gets this one stream, so its attempts to reconnect fail.
    let mut stream = Some(TokioIo::new(stream));
    let connector = tower::service_fn(move |_| {
        std::future::ready(
            stream
                .take()
                .ok_or(io::Error::from(io::ErrorKind::NotConnected)),
        )
    });
    // A plugin listens on one socket and ignores the host name.
    let channel = Endpoint::from_static("http://localhost")
        .http2_max_header_list_size(MAX_HEADERS)
        .connect_with_connector(connector)
        .await
        .map_err(|error| innermost(&error))?;
    Ok(Connection { channel, peer })
}

/// Opens the socket. Also returns the ID of the process at its other end, if that is known.
async fn open(
    location: Listen,
    tls: Option<TlsConnector>,
) -> io::Result<(Box<dyn Stream>, Option<u32>)> {
    let (raw, peer): (Box<dyn Stream>, _) = match location {
        Listen::Unix(path) => {
            let socket = UnixStream::connect(path).await?;
            let peer = socket.peer_cred().ok().and_then(|peer| peer.pid());
            (Box::new(socket), peer.and_then(|pid| pid.try_into().ok()))
        }
        Listen::Tcp(address) => (Box::new(TcpStream::connect(address).await?), None),
    };
    let Some(tls) = tls else {
        return Ok((raw, peer));
    };
    let name = ServerName::try_from("localhost").map_err(io::Error::other)?;
    Ok((Box::new(tls.connect(name, raw).await?), peer))
}

/// Returns the text of an error's innermost cause, which says more than the outer ones.
pub(crate) fn innermost(error: &(dyn Error + 'static)) -> String {
    let mut error = error;
    while let Some(source) = error.source() {
        error = source;
    }
    error.to_string()
}
