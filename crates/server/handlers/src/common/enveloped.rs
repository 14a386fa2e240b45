//! A client's request that another node has passed on.

use bytes::Bytes;
use net::{ConnectionContext, Request};
use protocol::Reader;
use protocol::api::Api;
use protocol::frame::decode_request_header;
use protocol::records::default_principal_data::DefaultPrincipalData;
use security::Principal;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use types::ErrorCode;

/// The client's principal, as the broker knows it.
pub(crate) fn read_principal(principal: Option<Bytes>) -> Result<Principal, ErrorCode> {
    let decode = |bytes| {
        let mut reader = Reader::new(bytes);
        let version = reader.i16()?;
        DefaultPrincipalData::decode(&mut reader, version)
    };
    match principal.map(decode) {
        Some(Ok(principal)) => Ok(Principal::new(principal.r#type, principal.name)),
        _ => Err(ErrorCode::PrincipalDeserializationFailure),
    }
}

/// The request inside, as it would have come from its client.
pub(crate) fn unpack(
    request: &Request,
    inside: Bytes,
    client: &[u8],
    principal: Principal,
    is_passed_on: fn(&Api) -> bool,
) -> Result<Request, ErrorCode> {
    let address: IpAddr = match client.len() {
        4 => <[u8; 4]>::try_from(client).map(IpAddr::from).map_err(|_| ErrorCode::InvalidRequest)?,
        16 => <[u8; 16]>::try_from(client).map(IpAddr::from).map_err(|_| ErrorCode::InvalidRequest)?,
        _ => return Err(ErrorCode::InvalidRequest),
    };
    let mut reader = Reader::new(inside);
    let header = decode_request_header(&mut reader).map_err(|_| ErrorCode::InvalidRequest)?;
    let api = Api::by_key(header.api_key).filter(|api| is_passed_on(api)).ok_or(ErrorCode::InvalidRequest)?;
    if !api.has_version(header.api_version) {
        return Err(ErrorCode::UnsupportedVersion);
    }
    let outside = &request.connection;
    let mut connection = ConnectionContext::new(
        outside.id,
        outside.listener.clone(),
        outside.local_address,
        Some(SocketAddr::new(address, 0)),
    );
    connection.decoded_bytes_max = outside.decoded_bytes_max;
    connection.set_forwarded();
    connection.set_principal(principal);
    Ok(Request {
        header,
        body: reader.rest(),
        connection: Arc::new(connection),
        received_at: request.received_at,
    })
}
