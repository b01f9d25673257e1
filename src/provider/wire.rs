//! One call on the wire. The messages of both versions have the same bytes, but for the schema;
//! what differs is the name of a call.

use crate::launch::channel::Channel;
use std::marker::PhantomData;
use tonic::codec::{BufferSettings, Codec};
use tonic::codegen::http::Uri;
use tonic_prost::{ProstDecoder, ProstEncoder};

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

/// The address that calls name. A plugin listens on one socket and does not look at it.
pub(crate) fn origin() -> Uri {
    Uri::from_static("http://localhost")
}

/// The codec of prost with buffers that begin small, as most messages are.
struct Small<Q, A>(PhantomData<(Q, A)>);

fn small_buffers() -> BufferSettings {
    BufferSettings::new(512, 32 * 1024)
}

impl<Q, A> Codec for Small<Q, A>
where
    Q: prost::Message + 'static,
    A: prost::Message + Default + 'static,
{
    type Encode = Q;
    type Decode = A;
    type Encoder = ProstEncoder<Q>;
    type Decoder = ProstDecoder<A>;

    fn encoder(&mut self) -> Self::Encoder {
        ProstEncoder::new(small_buffers())
    }

    fn decoder(&mut self) -> Self::Decoder {
        ProstDecoder::new(small_buffers())
    }
}

/// Makes a call and waits for its answer, however long or large it is.
pub(crate) async fn unary<Q, A>(
    channel: Channel,
    path: String,
    request: Q,
) -> Result<A, tonic::Status>
where
    Q: prost::Message + 'static,
    A: prost::Message + Default + 'static,
{
    let path = path
        .parse()
        .map_err(|_| tonic::Status::internal("the call has no name"))?;
    let mut client = tonic::client::Grpc::with_origin(channel, origin())
        .max_decoding_message_size(usize::MAX)
        .max_encoding_message_size(usize::MAX);
    let codec = Small(PhantomData::<(Q, A)>);
    let answer = client.unary(tonic::Request::new(request), path, codec);
    Ok(answer.await?.into_inner())
}
