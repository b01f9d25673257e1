//! One HTTP/2 connection as the transport of tonic's calls. The channel of tonic and the client of
//! hyper would each add a queue and a task to every call.

use bytes::Bytes;
use h2::RecvStream;
use h2::client::SendRequest;
use http_body::{Body as _, Frame};
use std::future::poll_fn;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use tonic::body::Body;
use tonic::codegen::http::{Request, Response};
use tonic::codegen::{BoxFuture, Service, StdError};

/// The connection to a plugin. Copies share it.
#[derive(Clone)]
pub(crate) struct Channel {
    pub(super) sender: SendRequest<Bytes>,
    /// The process that listens at the other end, where the system tells it.
    pub(crate) peer: Option<u32>,
}

impl Service<Request<Body>> for Channel {
    type Response = Response<Answer>;
    type Error = StdError;
    type Future = BoxFuture<Self::Response, StdError>;

    /// Answers at once, as each call waits for the connection itself.
    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), StdError>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        Box::pin(send(self.sender.clone(), request))
    }
}

/// Sends a request whole. Each call to a plugin has one message, which is in memory already.
async fn send(
    sender: SendRequest<Bytes>,
    request: Request<Body>,
) -> Result<Response<Answer>, StdError> {
    let (head, mut body) = request.into_parts();
    let mut message = Bytes::new();
    while let Some(frame) = poll_fn(|context| Pin::new(&mut body).poll_frame(context)).await {
        let more = frame?.into_data().unwrap_or_default();
        message = match message.is_empty() {
            true => more,
            false => [message, more].concat().into(),
        };
    }
    let mut sender = sender.ready().await?;
    let (answer, mut stream) = sender.send_request(Request::from_parts(head, ()), false)?;
    stream.send_data(message, true)?;
    Ok(answer.await?.map(Answer))
}

/// The body of an answer.
pub(crate) struct Answer(RecvStream);

impl http_body::Body for Answer {
    type Data = Bytes;
    type Error = h2::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, h2::Error>>> {
        let frame = match ready!(self.0.poll_data(context)?) {
            Some(data) => {
                self.0.flow_control().release_capacity(data.len())?;
                Some(Frame::data(data))
            }
            None => ready!(self.0.poll_trailers(context))?.map(Frame::trailers),
        };
        Poll::Ready(frame.map(Ok))
    }
}
