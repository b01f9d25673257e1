//! One call on the wire. The messages of both versions have the same bytes, but for the schema;
//! what differs is the name of a call.

use crate::launch::channel::Channel;
use bytes::{Buf as _, Bytes};
use tonic::Status;
use tonic::codegen::http::header::{CONTENT_TYPE, TE};
use tonic::codegen::http::uri::{Authority, Scheme};
use tonic::codegen::http::{HeaderMap, HeaderValue, Method, Request, Uri};
use tonic::metadata::GRPC_CONTENT_TYPE;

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

/// The host that calls name. A plugin listens on one socket and does not look at it.
const HOST: &str = "localhost";

/// The length of what gRPC puts before a message: a byte for compression, and four for its length.
const PREFIX: usize = 5;

/// The address that calls name.
pub(crate) fn origin() -> Uri {
    address(String::from("/")).expect("it is a path")
}

fn address(path: String) -> Option<Uri> {
    let host = Uri::builder()
        .scheme(Scheme::HTTP)
        .authority(Authority::from_static(HOST));
    host.path_and_query(path).build().ok()
}

/// Makes a call and waits for its answer, however long or large it is. The client of tonic would
/// treat the one message of each direction as a stream, which costs more than the message.
///
/// # Errors
/// The status that the plugin answered; one with a source if the connection broke.
pub(crate) async fn unary<Q, A>(channel: Channel, path: String, request: Q) -> Result<A, Status>
where
    Q: prost::Message,
    A: prost::Message + Default,
{
    let mut head = Request::new(());
    *head.method_mut() = Method::POST;
    *head.uri_mut() = address(path).ok_or_else(|| Status::internal("the call has no name"))?;
    head.headers_mut()
        .insert(TE, HeaderValue::from_static("trailers"));
    head.headers_mut().insert(CONTENT_TYPE, GRPC_CONTENT_TYPE);
    let answer = channel.exchange(head, framed(&request)?).await;
    let (body, last_headers) = answer.map_err(|error| Status::from_error(error.into()))?;
    read(body, &last_headers)
}

fn framed(message: &impl prost::Message) -> Result<Bytes, Status> {
    let length = message.encoded_len();
    let told =
        u32::try_from(length).map_err(|_| Status::resource_exhausted("the call is too large"))?;
    let mut bytes = Vec::with_capacity(PREFIX + length);
    bytes.push(0);
    bytes.extend(told.to_be_bytes());
    message.encode(&mut bytes).expect("a vector has room");
    Ok(bytes.into())
}

/// Reads an answer. Its last headers have the status.
fn read<A: prost::Message + Default>(mut body: Bytes, headers: &HeaderMap) -> Result<A, Status> {
    if headers
        .get(Status::GRPC_STATUS)
        .is_none_or(|code| code != "0")
    {
        let status = Status::from_header_map(headers);
        return Err(status.unwrap_or_else(|| Status::unknown("its answer has no status")));
    }
    if body.len() < PREFIX || body.get_u8() != 0 || body.get_u32() as usize != body.len() {
        return Err(Status::internal(
            "its answer is not one whole, uncompressed message",
        ));
    }
    A::decode(body).map_err(|error| Status::internal(error.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use tonic::Code;

    fn answer(body: &[u8], status: Option<&'static str>) -> Result<String, Code> {
        let status = status.map(|code| (Status::GRPC_STATUS, HeaderValue::from_static(code)));
        let read = read(Bytes::copy_from_slice(body), &status.into_iter().collect());
        read.map_err(|status| status.code())
    }

    #[test]
    fn only_one_whole_message_with_a_good_status_is_an_answer() {
        let good = framed(&"text".to_owned()).unwrap();
        assert_eq!(answer(&good, Some("0")).unwrap(), "text");
        assert_eq!(answer(&good, Some("12")), Err(Code::Unimplemented));
        assert_eq!(answer(&good, Some("x")), Err(Code::Unknown));
        assert_eq!(answer(&good, None), Err(Code::Unknown));
        let cut = (0..good.len()).map(|length| good[..length].to_vec());
        let others = [
            good.repeat(2),
            [&[1], &good[1..]].concat(),
            vec![0, 0, 0, 0, 1, 0xff],
        ];
        for body in cut.chain(others) {
            assert_eq!(answer(&body, Some("0")), Err(Code::Internal), "{body:?}");
        }
    }
}
