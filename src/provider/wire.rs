//! One call on the wire. The messages of both versions have the same bytes, but for the schema;
//! what differs is the name of a call.

use prost::bytes::{Buf, BufMut, Bytes};
use tonic::client::Grpc;
use tonic::codec::{Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};
use tonic::codegen::http::uri::PathAndQuery;
use tonic::transport::Channel;
use tonic::{Request, Status};

/// The paths of the calls that have other names in the other version.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Names {
    /// The path of the service, with a slash at either end.
    pub(crate) service: &'static str,
    pub(crate) schema: &'static str,
    pub(crate) validate_provider: &'static str,
    pub(crate) configure: &'static str,
    pub(crate) validate_resource: &'static str,
    pub(crate) validate_data: &'static str,
    pub(crate) stop: &'static str,
}

/// Makes a call and waits for its response, without a limit on time or size.
///
/// # Errors
/// Fails like [`exchange`] and [`decode`].
pub(crate) async fn unary<Q, A>(channel: Channel, path: String, request: Q) -> Result<A, Status>
where
    Q: prost::Message,
    A: prost::Message + Default,
{
    decode(exchange(channel, path, request.encode_to_vec()).await?)
}

/// Sends an encoded request and returns the encoded response. It is not generic, so that tonic's
/// client is compiled once and not for each type of message.
///
/// # Errors
/// Returns the status that the plugin sent, or one with a source if the connection broke.
pub(crate) async fn exchange(
    channel: Channel,
    path: String,
    request: Vec<u8>,
) -> Result<Bytes, Status> {
    let path = PathAndQuery::try_from(path).map_err(|error| Status::internal(error.to_string()))?;
    let mut client = Grpc::new(channel).max_decoding_message_size(usize::MAX);
    let ready = client.ready().await;
    ready.map_err(|error| Status::from_error(error.into()))?;
    let response = client.unary(Request::new(request), path, BytesCodec);
    Ok(response.await?.into_inner())
}

/// Decodes a response.
///
/// # Errors
/// Fails if the bytes are not a message of that type.
pub(crate) fn decode<A: prost::Message + Default>(response: Bytes) -> Result<A, Status> {
    A::decode(response).map_err(|error| Status::internal(error.to_string()))
}

/// Passes encoded messages through unchanged.
struct BytesCodec;

impl Codec for BytesCodec {
    type Encode = Vec<u8>;
    type Decode = Bytes;
    type Encoder = Self;
    type Decoder = Self;

    fn encoder(&mut self) -> Self {
        Self
    }

    fn decoder(&mut self) -> Self {
        Self
    }
}

impl Encoder for BytesCodec {
    type Item = Vec<u8>;
    type Error = Status;

    fn encode(&mut self, message: Vec<u8>, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        buffer.put_slice(&message);
        Ok(())
    }
}

impl Decoder for BytesCodec {
    type Item = Bytes;
    type Error = Status;

    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> Result<Option<Bytes>, Status> {
        Ok(Some(buffer.copy_to_bytes(buffer.remaining())))
    }
}
