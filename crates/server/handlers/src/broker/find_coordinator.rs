//! FindCoordinator (key 10), versions 0–6: which broker coordinates a group or a transactional id.
//!
//! v1 key types (0 group, 1 transactional id), throttle time and message; v3 flexible; v4 (KIP-699) several keys at once;
//! v5 TRANSACTION_ABORTABLE; v6 (KIP-932) share groups' partitions (type 2). Broker listeners. Needs DESCRIBE on the group
//! or the transactional id, CLUSTER_ACTION on the cluster for type 2.
//!
//! The first look makes the internal topic. Errors: COORDINATOR_NOT_AVAILABLE (the topic cannot be made, its partition
//! has no leader), INVALID_REQUEST (unknown key type, malformed key of type 2), GROUP_AUTHORIZATION_FAILED,
//! TRANSACTIONAL_ID_AUTHORIZATION_FAILED, CLUSTER_AUTHORIZATION_FAILED.
//!
//! Difference from Apache Kafka: the answer that makes the topic names the coordinator.

use broker::coordinators::list::Coordinators;
use broker::{AppliedMetadata, CoordinatorTopic, NodeEndpoint, TopicCreation};
use net::Request;
use protocol::messages::find_coordinator_request::FindCoordinatorRequest;
use protocol::messages::find_coordinator_response::{Coordinator, FindCoordinatorResponse};
use share_coordinator::SharePartitionKey;
use types::{ErrorCode, NodeId};

use crate::authorizer::{Authorizer, Operation, Resource};
use crate::exchange::{self, Handled};

/// First version with several keys.
const KEYS_SINCE: i16 = 4;
/// First version that knows share groups.
const SHARE_SINCE: i16 = 6;

const GROUP: i8 = 0;
const TRANSACTION: i8 = 1;
const SHARE: i8 = 2;

type Found = Result<(NodeId, NodeEndpoint), ErrorCode>;

/// Answers from the broker's image, after the topic has been created if it did not exist.
pub(crate) async fn handle(
    metadata: &AppliedMetadata,
    creation: &TopicCreation,
    coordinators: &Coordinators,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: FindCoordinatorRequest = exchange::decode(request)?;
    let finder = Finder { metadata, creation, coordinators, authorizer, request };
    if request.header.api_version < KEYS_SINCE {
        let found = finder.find(body.key_type, &body.key).await;
        return exchange::answer(&request.header, &to_response(found));
    }
    let mut coordinators = Vec::with_capacity(body.coordinator_keys.len());
    for key in body.coordinator_keys {
        let found = finder.find(body.key_type, &key).await;
        coordinators.push(to_coordinator(key, found));
    }
    exchange::answer(&request.header, &FindCoordinatorResponse { coordinators, ..Default::default() })
}

struct Finder<'a> {
    metadata: &'a AppliedMetadata,
    creation: &'a TopicCreation,
    coordinators: &'a Coordinators,
    authorizer: &'a Authorizer,
    request: &'a Request,
}

impl Finder<'_> {
    async fn find(&self, key_type: i8, key: &str) -> Found {
        let Self { authorizer, request, .. } = self;
        let may = |operation, resource| authorizer.allows(request, operation, resource);
        match key_type {
            GROUP if !may(Operation::Describe, Resource::Group(key)) => {
                return Err(ErrorCode::GroupAuthorizationFailed);
            }
            TRANSACTION if !may(Operation::Describe, Resource::TransactionalId(key)) => {
                return Err(ErrorCode::TransactionalIdAuthorizationFailed);
            }
            SHARE
                if request.header.api_version >= SHARE_SINCE
                    && !may(Operation::ClusterAction, Resource::Cluster) =>
            {
                return Err(ErrorCode::ClusterAuthorizationFailed);
            }
            _ => {}
        }
        let (topic, key) = match key_type {
            GROUP => (CoordinatorTopic::Offsets, key.to_owned()),
            TRANSACTION => (CoordinatorTopic::Transactions, key.to_owned()),
            SHARE if request.header.api_version >= SHARE_SINCE => (
                CoordinatorTopic::ShareState,
                SharePartitionKey::parse(key).ok_or(ErrorCode::InvalidRequest)?.to_string(),
            ),
            _ => return Err(ErrorCode::InvalidRequest),
        };
        if !self.creation.ensure(topic).await {
            return Err(ErrorCode::CoordinatorNotAvailable);
        }
        let leader = self.leader(topic, &key).ok_or(ErrorCode::CoordinatorNotAvailable)?;
        let endpoint = self.metadata.endpoint(leader, &request.connection.listener);
        Ok((leader, endpoint.ok_or(ErrorCode::CoordinatorNotAvailable)?))
    }

    /// The leader of the partition that the key belongs to.
    fn leader(&self, topic: CoordinatorTopic, key: &str) -> Option<NodeId> {
        let image = self.metadata.image();
        let index = self.coordinators.partition_of(topic.name(), &image, key)?;
        image.topics.by_name(topic.name())?.partition(index)?.leader
    }
}

fn to_response(found: Found) -> FindCoordinatorResponse {
    let (error, message) = explained(&found);
    let (node, host, port) = address(found);
    FindCoordinatorResponse {
        error_code: error.code(),
        error_message: Some(message.unwrap_or("NONE").to_owned()),
        node_id: node.0,
        host,
        port,
        ..Default::default()
    }
}

fn to_coordinator(key: String, found: Found) -> Coordinator {
    let (error, message) = explained(&found);
    let (node, host, port) = address(found);
    Coordinator {
        key,
        node_id: node.0,
        host,
        port,
        error_code: error.code(),
        error_message: Some(message.unwrap_or_default().to_owned()),
        ..Default::default()
    }
}

fn address(found: Found) -> (NodeId, String, i32) {
    match found {
        Ok((node, endpoint)) => (node, endpoint.host, endpoint.port),
        Err(_) => (NodeId::NONE, String::new(), -1),
    }
}

fn explained(found: &Found) -> (ErrorCode, Option<&'static str>) {
    match found {
        Ok(_) => (ErrorCode::None, None),
        Err(error) => (*error, Some(error.name())),
    }
}
