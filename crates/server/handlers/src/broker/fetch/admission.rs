//! Which partitions of a Fetch request are read.

use broker::delayed::FetchEntry;
use broker::fetch_sessions::FetchPartition;
use broker::{Partitions, TopicKey};
use net::Request;
use types::{ErrorCode, LeaderEpoch, NodeId, TopicName};

use crate::authorizer::{Authorizer, Operation, Resource};
use crate::broker::common::errors;

/// Why a partition is not read, and its leader if that is the reason.
pub(super) type Refusal = (ErrorCode, Option<(NodeId, LeaderEpoch)>);

/// `last` is the latest decision in this request. It holds for the following partitions of its topic, and for all of a follower.
pub(super) fn admit<'a>(
    partitions: &Partitions,
    authorizer: &Authorizer,
    request: &Request,
    partition: &'a FetchPartition,
    is_follower: bool,
    last: &mut Option<(Resource<'a>, bool)>,
) -> Result<FetchEntry, Refusal> {
    let mut allows = |operation: Operation, resource: Resource<'a>| match *last {
        Some((decided, is_allowed)) if decided == resource => is_allowed,
        _ => last.insert((resource, authorizer.allows(request, operation, resource))).1,
    };
    // Clients that may not read a topic do not learn whether it exists.
    if is_follower && !allows(Operation::ClusterAction, Resource::Cluster) {
        return Err((ErrorCode::TopicAuthorizationFailed, None));
    }
    if !is_follower && !allows(Operation::Read, Resource::Topic(topic_name(partition)?)) {
        return Err((ErrorCode::TopicAuthorizationFailed, None));
    }
    find(partitions, partition)
}

fn topic_name(partition: &FetchPartition) -> Result<&TopicName, Refusal> {
    match (&partition.topic, &partition.key.topic) {
        (Some(name), _) | (None, TopicKey::Name(name)) => Ok(name),
        (None, TopicKey::Id(_)) => Err((ErrorCode::UnknownTopicId, None)),
    }
}

/// The replica of a partition that the client may read.
pub(super) fn find(partitions: &Partitions, partition: &FetchPartition) -> Result<FetchEntry, Refusal> {
    // By name first: an id without a topic whose name still exists belongs to a deleted topic with the same name.
    let by_name = TopicKey::Name(topic_name(partition)?.clone());
    let refuse = |error| (errors::lookup_error(&error), errors::looked_up_leader(&error));
    let found = partitions.find(&by_name, partition.key.partition).map_err(refuse)?;
    if let TopicKey::Id(id) = partition.key.topic
        && found.id().topic_id != id
    {
        return Err((ErrorCode::InconsistentTopicId, None));
    }
    Ok(FetchEntry { partition: found, request: partition.request, nearest: None })
}

/// Whether Apache Kafka returns this error without reading the partition.
pub(super) fn is_refused_unread(error: ErrorCode) -> bool {
    use ErrorCode::{TopicAuthorizationFailed, UnknownTopicId, UnknownTopicOrPartition};
    matches!(error, TopicAuthorizationFailed | UnknownTopicId | UnknownTopicOrPartition)
}
