//! The connection to a plugin. There is one for the life of the process: when it breaks it is not
//! made again, since the calls that were in flight are lost.

use super::channel::Channel;
use super::handshake::Place;
use pravo_proto::stream::Stream;
use rustls::pki_types::ServerName;
use std::error::Error;
use std::io;
use tokio::net::{TcpStream, UnixStream};
use tokio_rustls::TlsConnector;

/// The largest text of an error, in bytes, that is still read. Errors travel in headers.
const MAX_HEADERS: u32 = 4 << 20;

/// How many bytes a plugin may send before they are read: in one answer, and in all.
const WINDOWS: (u32, u32) = (2 << 20, 8 << 20);

/// Connects to a plugin, with TLS where it has a certificate.
///
/// # Errors
/// The innermost reason, such as a certificate that is not the announced one.
pub(crate) async fn connect(place: Place, tls: Option<TlsConnector>) -> Result<Channel, String> {
    let (stream, peer) = open(place, tls).await.map_err(|error| innermost(&error))?;
    let opened = h2::client::Builder::new()
        .max_header_list_size(MAX_HEADERS)
        .initial_window_size(WINDOWS.0)
        .initial_connection_window_size(WINDOWS.1)
        .enable_push(false)
        .handshake(stream);
    Ok(Channel::new(
        opened.await.map_err(|error| innermost(&error))?,
        peer,
    ))
}

/// Opens the socket. Answers the process at its other end too, if that is known.
async fn open(place: Place, tls: Option<TlsConnector>) -> io::Result<(Stream, Option<u32>)> {
    let (raw, peer) = match place {
        Place::Unix(path) => {
            let socket = UnixStream::connect(path).await?;
            let peer = socket.peer_cred().ok().and_then(|peer| peer.pid());
            (
                Stream::unix(socket)?,
                peer.and_then(|pid| pid.try_into().ok()),
            )
        }
        Place::Tcp(address) => (Stream::new(TcpStream::connect(address).await?), None),
    };
    let stream = match tls {
        None => raw,
        Some(tls) => {
            let name = ServerName::try_from("localhost").map_err(io::Error::other)?;
            Stream::new(tls.connect(name, raw).await?)
        }
    };
    Ok((stream, peer))
}

/// The text of an error's innermost cause, which says more than the outer ones.
pub(crate) fn innermost(error: &(dyn Error + 'static)) -> String {
    let mut error = error;
    while let Some(source) = error.source() {
        error = source;
    }
    error.to_string()
}
