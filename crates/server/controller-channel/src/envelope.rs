//! A client's request, packed for the controller of another node (KIP-590).

use std::net::IpAddr;

use protocol::frame::encode_request_header;
use protocol::messages::envelope_request::EnvelopeRequest;
use protocol::records::default_principal_data::DefaultPrincipalData;
use protocol::{EncodeError, Writer, group_tags};

/// Packs a request with the identity and the address of its client.
///
/// # Errors
/// If the client id or the principal is too long.
pub fn pack(request: &net::Request) -> Result<EnvelopeRequest, EncodeError> {
    let mut data = Writer::with_capacity(request.body.len() + 64);
    encode_request_header(&mut data, &request.header)?;
    data.raw(&request.body);
    let identity = request.connection.identity();
    let principal = DefaultPrincipalData {
        r#type: identity.principal.kind().to_owned(),
        name: identity.principal.name().to_owned(),
        token_authenticated: identity.is_by_token(),
        // Without the field, as from a node of Kafka, the groups are unknown.
        unknown_tagged_fields: group_tags::field(identity.groups.as_ref().map(|groups| groups.encode())),
    };
    let mut principal_data = Writer::new();
    principal_data.i16(DefaultPrincipalData::MAX_VERSION);
    principal.encode(&mut principal_data, DefaultPrincipalData::MAX_VERSION)?;
    let address = match request.connection.peer_ip().map(|ip| ip.to_canonical()) {
        Some(IpAddr::V6(address)) => address.octets().to_vec(),
        Some(IpAddr::V4(address)) => address.octets().to_vec(),
        None => [127, 0, 0, 1].to_vec(),
    };
    Ok(EnvelopeRequest {
        request_data: data.into_bytes(),
        request_principal: Some(principal_data.into_bytes()),
        client_host_address: address.into(),
        ..Default::default()
    })
}
