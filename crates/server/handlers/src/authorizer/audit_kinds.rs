//! The kind of event that a question to the authorizer is, and which node records it.

use audit::Kind;
use net::Request;
use protocol::api;
use protocol::private_messages::backup_request::BackupRequest;

use super::Operation;
use crate::exchange::decode;
use crate::routes::Side;

/// The operation decides, except in the APIs that are named.
pub(super) fn of(request: &Request, operation: Operation) -> Kind {
    let api_key = request.header.api_key;
    match operation {
        Operation::Write | Operation::IdempotentWrite | Operation::TwoPhaseCommit => Kind::Produce,
        Operation::Create
        | Operation::Delete
        | Operation::Alter
        | Operation::AlterConfigs
        | Operation::CreateTokens => Kind::Admin,
        Operation::ClusterAction => match api_key {
            api::private::RESTORE_METADATA | api::private::LINK_METADATA => Kind::Admin,
            api::WRITE_TXN_MARKERS if !claims_to_be_node(request) => Kind::Admin,
            api::DESCRIBE_QUORUM => Kind::Describe,
            _ => Kind::Cluster,
        },
        Operation::Read => match api_key {
            api::ALTER_SHARE_GROUP_OFFSETS | api::DELETE_SHARE_GROUP_OFFSETS | api::OFFSET_DELETE => {
                Kind::Admin
            }
            api::ADD_OFFSETS_TO_TXN | api::TXN_OFFSET_COMMIT => Kind::Produce,
            api::DESCRIBE_PRODUCERS => Kind::Describe,
            _ => Kind::Consume,
        },
        Operation::Describe | Operation::DescribeConfigs | Operation::DescribeTokens => match api_key {
            api::LIST_OFFSETS
            | api::OFFSET_FOR_LEADER_EPOCH
            | api::OFFSET_FETCH
            | api::CONSUMER_GROUP_HEARTBEAT
            | api::SHARE_GROUP_HEARTBEAT
            | api::STREAMS_GROUP_HEARTBEAT => Kind::Consume,
            _ => Kind::Describe,
        },
    }
}

/// Whether its client repeats this change until it is done, as a backup does with its request for copies.
#[cold]
pub(super) fn is_poll(request: &Request) -> bool {
    request.header.api_key == api::private::BACKUP
        && decode::<BackupRequest>(request).is_ok_and(|body| !body.writes_catalog)
}

/// Whether it has the client id with which nodes, also Java's, call brokers. Only a client with ClusterAction may be believed.
pub(super) fn claims_to_be_node(request: &Request) -> bool {
    request.header.client_id.as_deref().is_some_and(|id| id.starts_with("broker-"))
}

/// Whether another event stands for this allowed access. A refusal ends a request, and so is recorded where it occurs.
pub(super) fn is_recorded_elsewhere(side: Side, request: &Request, operation: Operation) -> bool {
    match (request.header.api_key, operation) {
        // The request inside has the event; a token's follows when its id is known.
        (api::ENVELOPE | api::private::RELAY, _) | (_, Operation::CreateTokens) => true,
        // The controller asks again.
        (api::CREATE_ACLS, _) | (_, Operation::Create) => side == Side::Broker,
        // The broker that relays it has asked before.
        _ => side == Side::Broker && request.connection.is_enveloped,
    }
}
