//! Connections of the host: accepted, proven by TLS where it is asked for, and served by HTTP/2.
//! The server of tonic would add a dozen layers to every call.

use super::certificate::Tls;
use super::dispatch::Services;
use super::life::{Ending, Visits};
use bytes::Bytes;
use h2::RecvStream;
use h2::server::SendResponse;
use http_body::Body as _;
use pravo_proto::stream::{Received, Stream};
use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::time::Duration;
use tokio::net::{UnixListener, UnixStream};
use tokio::task::JoinSet;
use tokio::time::sleep;
use tokio_rustls::TlsAcceptor;
use tonic::body::Body;
use tonic::codegen::StdError;
use tonic::codegen::http::{Request, Response};

/// How long to wait after a connection could not be accepted, as when there are too many files.
const RECOVERY: Duration = Duration::from_millis(100);

/// The most unread bytes that a host may send, in one call and in all.
const WINDOW: u32 = 1 << 20;

/// Serves the connections to a listener until the end is told and their calls are answered. One
/// that fails does not hold up the others.
pub(super) async fn accept(
    (listener, tls): (UnixListener, Option<&Tls>),
    services: Services,
    visits: Visits,
    ending: Ending,
) {
    let acceptor = tls.map(Tls::acceptor);
    let mut open = JoinSet::new();
    loop {
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            Some(_) = open.join_next() => continue,
            () = ending.clone().wait() => break,
        };
        let Ok((socket, _)) = accepted else {
            sleep(RECOVERY).await;
            continue;
        };
        let proven = proven(socket, acceptor.clone());
        let (services, visits, ending) = (services.clone(), visits.clone(), ending.clone());
        open.spawn(async move {
            let stream = proven.await?;
            visits.note();
            serve(stream, services, ending).await
        });
    }
    while open.join_next().await.is_some() {}
}

async fn proven(socket: UnixStream, acceptor: Option<TlsAcceptor>) -> std::io::Result<Stream> {
    let socket = Stream::unix(socket)?;
    Ok(match acceptor {
        Some(acceptor) => Stream::new(acceptor.accept(socket).await?),
        None => socket,
    })
}

/// Starts a task for each call on a connection. After the end is told it takes no new ones.
async fn serve(stream: Stream, mut services: Services, ending: Ending) -> Result<(), StdError> {
    let opened = h2::server::Builder::new()
        .initial_window_size(WINDOW)
        .initial_connection_window_size(WINDOW)
        .handshake(stream);
    let mut connection = opened.await?;
    let (mut told, mut is_told) = (pin!(ending.wait()), false);
    loop {
        let call = tokio::select! {
            biased;
            call = connection.accept() => call,
            () = &mut told, if !is_told => {
                is_told = true;
                connection.graceful_shutdown();
                continue;
            }
        };
        let Some((request, respond)): Option<(Request<RecvStream>, _)> = call.transpose()? else {
            return Ok(());
        };
        let answer = services.call(request.map(Received));
        // Dropping an unfinished answer resets its call, so an error needs no handling.
        tokio::spawn(send(answer, respond));
    }
}

/// Sends the answer to a call as it comes. Gives up when the host does.
async fn send(
    answer: impl Future<Output = Result<Response<Body>, std::convert::Infallible>>,
    mut respond: SendResponse<Bytes>,
) -> Result<(), StdError> {
    let (head, mut body) = answer.await?.into_parts();
    let is_whole = body.is_end_stream();
    let mut stream = respond.send_response(Response::from_parts(head, ()), is_whole)?;
    if is_whole {
        return Ok(());
    }
    loop {
        let next = poll_fn(|context| Pin::new(&mut body).poll_frame(context));
        let frame = tokio::select! {
            biased;
            frame = next => frame,
            _ = poll_fn(|context| stream.poll_reset(context)) => return Ok(()),
        };
        match frame.transpose()?.map(|frame| frame.into_data()) {
            Some(Ok(data)) => stream.send_data(data, false)?,
            Some(Err(last)) => {
                return Ok(stream.send_trailers(last.into_trailers().unwrap_or_default())?);
            }
            None => return Ok(stream.send_data(Bytes::new(), true)?),
        }
    }
}
