//! A client's request that another node has passed on.

use bytes::Bytes;
use net::{ConnectionContext, Request};
use protocol::api::Api;
use protocol::frame::decode_request_header;
use protocol::records::default_principal_data::DefaultPrincipalData;
use protocol::{Reader, group_tags};
use security::{Groups, Identity, Principal, Proof};
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use types::ErrorCode;

/// The client's identity, as the broker knows it.
pub(crate) fn read_principal(principal: Option<Bytes>) -> Result<Identity, ErrorCode> {
    let decode = |bytes| {
        let mut reader = Reader::new(bytes);
        let version = reader.i16()?;
        DefaultPrincipalData::decode(&mut reader, version)
    };
    let malformed = ErrorCode::PrincipalDeserializationFailure;
    let Some(Ok(data)) = principal.map(decode) else { return Err(malformed) };
    let groups = group_tags::value(&data.unknown_tagged_fields);
    let groups = groups.map(|bytes| Groups::decode(&bytes).ok_or(malformed)).transpose()?;
    let proof = if data.token_authenticated { Proof::TokenElsewhere } else { Proof::Own };
    Ok(Identity { principal: Principal::new(data.r#type, data.name), groups, proof })
}

/// The request inside, as it would have come from its client.
pub(crate) fn unpack(
    request: &Request,
    inside: Bytes,
    client: &[u8],
    identity: Identity,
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
    connection.is_enveloped = true;
    connection.set_forwarded();
    connection.set_identity(identity);
    Ok(Request {
        header,
        body: reader.rest(),
        connection: Arc::new(connection),
        received_at: request.received_at,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn packed(identity: &Identity) -> Option<Bytes> {
        let connection = ConnectionContext::new(0, "SECURE".into(), None, None);
        // It has authenticated before, without groups.
        connection.set_identity(identity.principal.clone().into());
        connection.set_identity(identity.clone());
        let request = Request {
            header: net::RequestHeader { api_key: 19, api_version: 7, correlation_id: 0, client_id: None },
            body: Bytes::new(),
            connection: Arc::new(connection.without_waits()),
            received_at: tokio::time::Instant::now(),
        };
        controller_channel::pack_envelope(&request).expect("it is short").request_principal
    }

    #[test]
    fn an_identity_travels_whole_and_without_groups_as_in_kafka() {
        let ann = Identity::from(Principal::user("ann"));
        assert_eq!(packed(&ann), Some(Bytes::from_static(b"\0\0\x05User\x04ann\0\0")));
        let (none, ops) = (Some(Groups::default()), Groups::new(&["ops"]).ok());
        let of_users = [None, none.clone(), ops.clone()].map(|groups| (groups, Proof::Own));
        let of_tokens = [None, none, ops].map(|groups| (groups, Proof::TokenElsewhere));
        for (groups, proof) in of_users.into_iter().chain(of_tokens) {
            let identity = Identity { groups, proof, ..ann.clone() };
            assert_eq!(read_principal(packed(&identity)), Ok(identity));
        }
    }
}
