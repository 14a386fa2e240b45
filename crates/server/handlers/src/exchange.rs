//! Request bytes to messages and messages to response bytes.

use net::{Answer, Chunk, CloseReason, Request, RequestHeader, Response};
use protocol::{DecodeBudget, EncodeError, Message, Reader, Writer};
use smallvec::SmallVec;

/// What a handler returns: an answer, or why the connection ends.
pub type Handled = Result<Answer, CloseReason>;

/// Room for the responses that have nothing to list, in bytes.
const SMALL_RESPONSE: usize = 64;

/// The request's body; bytes after it are ignored, as Kafka does.
///
/// # Errors
/// A body that is no encoding of its message ends the connection.
pub fn decode<M: Message>(request: &Request) -> Result<M, CloseReason> {
    let budget = DecodeBudget::new(request.connection.decoded_bytes_max);
    let mut reader = Reader::with_budget(request.body.clone(), budget);
    M::decode(&mut reader, request.header.api_version)
        .map_err(|error| CloseReason::refused(format!("malformed {}: {error}", M::NAME)))
}

/// Who has asked what, for a question to the authorizer after the handler has returned.
pub(crate) fn without_body(request: &Request) -> Request {
    let (header, connection) = (request.header.clone(), request.connection.clone());
    Request { header, body: Default::default(), connection, received_at: request.received_at }
}

/// Answers now with this message.
///
/// # Errors
/// When the message cannot be written at the request's version.
pub fn answer<M: Message>(header: &RequestHeader, message: &M) -> Handled {
    Ok(Answer::Now(respond(header, message, Vec::new())?))
}

/// A response with this message; `regions[id]` fills the gap that external records of that id left.
///
/// # Errors
/// When the message cannot be written at the request's version: a bug of the handler, which ends one connection.
pub(crate) fn respond<M: Message>(
    header: &RequestHeader,
    message: &M,
    regions: Vec<io::FileRegion>,
) -> Result<Response, CloseReason> {
    respond_with(header, M::NAME, &|writer| message.encode(writer, header.api_version), regions)
}

/// The part of [`respond`] that is the same for all messages.
fn respond_with(
    header: &RequestHeader,
    name: &str,
    encode: &dyn Fn(&mut Writer) -> Result<(), EncodeError>,
    regions: Vec<io::FileRegion>,
) -> Result<Response, CloseReason> {
    let mut writer = Writer::with_capacity(SMALL_RESPONSE);
    protocol::frame::encode_response_header(
        &mut writer,
        header.api_key,
        header.api_version,
        header.correlation_id,
    );
    encode(&mut writer).map_err(|error| CloseReason::refused(format!("unencodable {name}: {error}")))?;
    let (throttle_time_at, errors) = (writer.throttle_time_at(), writer.take_errors());
    let (mut bytes, gaps) = writer.into_parts();
    if gaps.is_empty() {
        return Ok(Response { throttle_time_at, errors, ..Response::from(bytes) });
    }
    let mut chunks = SmallVec::with_capacity(2 * gaps.len() + 1);
    let mut written = 0;
    for gap in gaps {
        let head = bytes.split_to(gap.position - written);
        written = gap.position;
        chunks.push(Chunk::Bytes(head));
        chunks.push(Chunk::File(regions[gap.id as usize].clone()));
    }
    if !bytes.is_empty() {
        chunks.push(Chunk::Bytes(bytes));
    }
    Ok(Response { chunks, throttle_time_at, errors })
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use protocol::messages::{
        api_versions_response::ApiVersionsResponse, fetch_response::FetchResponse,
        produce_response::ProduceResponse,
    };

    use super::*;

    /// What a client reads at the newest version, after it was told to wait.
    fn read_throttled<M: Message + Default>(api_key: i16, api_version: i16) -> M {
        let header = RequestHeader { api_key, api_version, correlation_id: 7, client_id: None };
        let mut response = respond(&header, &M::default(), Vec::new()).expect("a default can be written");
        let Chunk::Bytes(shared) = response.chunks[0].clone() else { panic!("it is in memory") };
        let before = shared.to_vec();
        response.set_throttle_time(Duration::from_millis(1_234));
        assert_eq!(shared, before, "a copy elsewhere stays as it was");
        let mut reader = Reader::new(response.into_bytes().expect("nothing is in a file"));
        protocol::frame::decode_response_header(&mut reader, api_key, api_version).expect("a header");
        M::decode(&mut reader, api_version).expect("the message")
    }

    #[test]
    fn a_client_can_be_told_to_wait_wherever_the_field_is() {
        assert_eq!(read_throttled::<FetchResponse>(1, 13).throttle_time_ms, 1_234);
        assert_eq!(read_throttled::<ProduceResponse>(0, 12).throttle_time_ms, 1_234);
        assert_eq!(read_throttled::<ApiVersionsResponse>(18, 4).throttle_time_ms, 1_234);
    }
}
