//! One HTTP/2 connection as the transport of all calls. The channel of tonic and the client of
//! hyper would each add a queue and a task to every call.

use bytes::Bytes;
use h2::RecvStream;
use h2::client::{Connection, SendRequest};
use http_body::Body as _;
use pravo_proto::stream::{Received, Stream};
use std::future::poll_fn;
use std::pin::Pin;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::task::{Context, Poll, Waker, ready};
use tonic::body::Body;
use tonic::codegen::http::{HeaderMap, Request, Response};
use tonic::codegen::{BoxFuture, Service, StdError};

/// The connection to a plugin. Copies share it.
#[derive(Clone)]
pub(crate) struct Channel {
    sender: SendRequest<Bytes>,
    wire: Weak<Wire>,
    /// The process that listens at the other end, where the system tells it.
    pub(crate) peer: Option<u32>,
}

/// The socket below a channel, which a task of its own reads and writes.
struct Wire {
    /// The connection until it ends, and the waker of that task.
    open: Mutex<Option<(Connection<Stream>, Waker)>>,
    /// The number of requests that wait for the task.
    unsent: AtomicUsize,
}

/// The number of waiting requests at which a caller writes them itself: half the usual parallelism.
/// A plugin that gets all at once answers all at once, and the two processes only take turns.
const EARLY: usize = 5;

impl Channel {
    /// Starts the task of a connection.
    pub(super) fn new(
        (sender, connection): (SendRequest<Bytes>, Connection<Stream>),
        peer: Option<u32>,
    ) -> Self {
        let driven = Arc::new(Wire {
            open: Mutex::new(Some((connection, Waker::noop().clone()))),
            unsent: AtomicUsize::new(0),
        });
        let wire = Arc::downgrade(&driven);
        tokio::spawn(poll_fn(move |context| driven.drive(Some(context.waker()))));
        Self { sender, wire, peer }
    }

    /// Sends a request, and reads all of the answer. Answers its body and its trailers, or its
    /// headers if it has none.
    pub(crate) async fn exchange(
        self,
        head: Request<()>,
        body: Bytes,
    ) -> Result<(Bytes, HeaderMap), h2::Error> {
        let (head, mut stream) = self.send(head, body).await?.into_parts();
        let mut parts = Vec::new();
        while let Some(part) = stream.data().await.transpose()? {
            stream.flow_control().release_capacity(part.len())?;
            parts.push(part);
        }
        let body = match &mut parts[..] {
            [only] => std::mem::take(only),
            parts => parts.concat().into(),
        };
        Ok((body, stream.trailers().await?.unwrap_or(head.headers)))
    }

    async fn send(self, head: Request<()>, body: Bytes) -> Result<Response<RecvStream>, h2::Error> {
        let (answer, mut stream) = self.sender.ready().await?.send_request(head, false)?;
        stream.send_data(body, true)?;
        if let Some(wire) = self.wire.upgrade()
            && wire.unsent.fetch_add(1, Ordering::Relaxed) + 1 >= EARLY
        {
            // The task hears of the end of the connection.
            let _ = wire.drive(None);
        }
        answer.await
    }
}

impl Wire {
    /// Reads and writes what it can, for the task or in its place. Ready once the connection has
    /// ended.
    fn drive(&self, task: Option<&Waker>) -> Poll<()> {
        let mut open = self.open.lock().unwrap_or_else(PoisonError::into_inner);
        let Some((connection, waker)) = &mut *open else {
            return Poll::Ready(());
        };
        if let Some(task) = task {
            waker.clone_from(task);
        }
        self.unsent.store(0, Ordering::Relaxed);
        // Ignores the result, because each call gets its own error when the connection breaks.
        let _ = ready!(Pin::new(connection).poll(&mut Context::from_waker(waker)));
        waker.wake_by_ref();
        *open = None;
        Poll::Ready(())
    }
}

impl Service<Request<Body>> for Channel {
    type Response = Response<Received>;
    type Error = StdError;
    type Future = BoxFuture<Self::Response, StdError>;

    /// Answers at once, as each call waits for the connection itself.
    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), StdError>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        Box::pin(stream(self.clone(), request))
    }
}

/// Makes a call whose answer is a stream. Its request has one message, which is in memory already.
async fn stream(channel: Channel, request: Request<Body>) -> Result<Response<Received>, StdError> {
    let (head, mut body) = request.into_parts();
    let mut message = Vec::new();
    while let Some(frame) = poll_fn(|context| Pin::new(&mut body).poll_frame(context)).await {
        message.extend(frame?.into_data().unwrap_or_default());
    }
    let answer = channel.send(Request::from_parts(head, ()), message.into());
    Ok(answer.await?.map(Received))
}
