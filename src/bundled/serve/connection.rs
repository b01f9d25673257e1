//! Connections of the host: accepted, proven by TLS where it is asked for, handed to the server.

use super::certificate::Tls;
use super::life::Visits;
use pravo_proto::stream::Stream;
use std::io;
use std::time::Duration;
use tokio::net::UnixListener;
use tokio::sync::mpsc;
use tokio::time::sleep;
use tokio_rustls::TlsAcceptor;
use tokio_stream::wrappers::ReceiverStream;

/// How many accepted connections may wait for the server.
const WAITING: usize = 16;

/// How long to wait after a connection could not be accepted, as when there are too many files.
const RECOVERY: Duration = Duration::from_millis(100);

/// The connections to a listener, as they come. One that fails in TLS is left out and does not
/// hold up the others.
pub(super) fn accept(
    listener: UnixListener,
    tls: Option<&Tls>,
    visits: Visits,
) -> ReceiverStream<io::Result<Stream>> {
    let (send, receive) = mpsc::channel(WAITING);
    let acceptor = tls.map(Tls::acceptor);
    tokio::spawn(async move {
        loop {
            let Ok((stream, _)) = listener.accept().await else {
                sleep(RECOVERY).await;
                continue;
            };
            let (acceptor, send, visits) = (acceptor.clone(), send.clone(), visits.clone());
            tokio::spawn(async move {
                if let Ok(connection) = proven(stream, acceptor).await {
                    visits.note();
                    // A server that has ended takes no more connections.
                    let _ = send.send(Ok(connection)).await;
                }
            });
        }
    });
    ReceiverStream::new(receive)
}

async fn proven(
    stream: tokio::net::UnixStream,
    acceptor: Option<TlsAcceptor>,
) -> io::Result<Stream> {
    Ok(match acceptor {
        Some(acceptor) => Stream::new(acceptor.accept(stream).await?),
        None => Stream::new(stream),
    })
}
