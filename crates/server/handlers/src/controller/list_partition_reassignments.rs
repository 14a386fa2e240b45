//! ListPartitionReassignments (key 46), version 0: the reassignments under way (KIP-455).
//!
//! Broker and controller listeners; the controller answers. Needs DESCRIBE on the cluster. Null topics: all. What is not
//! being reassigned, or does not exist, is left out. Errors: CLUSTER_AUTHORIZATION_FAILED.

use controller_node::ControllerHandle;
use metadata::TopicImage;
use net::Request;
use protocol::messages::list_partition_reassignments_request::ListPartitionReassignmentsRequest;
use protocol::messages::list_partition_reassignments_response::{
    ListPartitionReassignmentsResponse, OngoingPartitionReassignment, OngoingTopicReassignment,
};
use types::{ErrorCode, PartitionIndex};

use crate::authorizer::{self, Authorizer, Operation, Resource};
use crate::common::controlled::Refusal;
use crate::common::partition_view::ids;
use crate::exchange::{self, Handled};

/// Answers from what the controller has committed.
pub(crate) fn handle(controller: &ControllerHandle, authorizer: &Authorizer, request: &Request) -> Handled {
    let body: ListPartitionReassignmentsRequest = exchange::decode(request)?;
    if !authorizer.allows(request, Operation::Describe, Resource::Cluster) {
        let denied = (ErrorCode::ClusterAuthorizationFailed, authorizer::CLUSTER_DENIED.to_owned());
        return exchange::answer(&request.header, &refused(body, denied));
    }
    let image = controller.image();
    let found: Vec<_> = match body.topics {
        None => {
            let of_topic =
                |topic: &std::sync::Arc<TopicImage>| ongoing(topic, topic.partitions.keys().copied());
            image.topics.iter().map(of_topic).collect()
        }
        Some(asked) => {
            let known = asked.into_iter().filter_map(|asked| {
                let topic = image.topics.by_name(&asked.name)?;
                Some(ongoing(topic, asked.partition_indexes.into_iter().map(PartitionIndex)))
            });
            known.collect()
        }
    };
    let response = ListPartitionReassignmentsResponse {
        error_message: None,
        topics: found.into_iter().filter(|topic| !topic.partitions.is_empty()).collect(),
        ..Default::default()
    };
    exchange::answer(&request.header, &response)
}

fn ongoing(topic: &TopicImage, partitions: impl Iterator<Item = PartitionIndex>) -> OngoingTopicReassignment {
    let under_way = partitions.filter_map(|index| {
        let partition = topic.partition(index).filter(|partition| partition.is_reassigning())?;
        Some(OngoingPartitionReassignment {
            partition_index: index.0,
            replicas: ids(&partition.replicas),
            adding_replicas: ids(&partition.adding_replicas),
            removing_replicas: ids(&partition.removing_replicas),
            ..Default::default()
        })
    });
    OngoingTopicReassignment {
        name: topic.name.to_string(),
        partitions: under_way.collect(),
        ..Default::default()
    }
}

/// The requested partitions are returned without further fields, as by Apache Kafka.
fn refused(
    body: ListPartitionReassignmentsRequest,
    (error, message): Refusal,
) -> ListPartitionReassignmentsResponse {
    let topics = body.topics.unwrap_or_default().into_iter().map(|asked| {
        let partitions = asked
            .partition_indexes
            .into_iter()
            .map(|partition_index| OngoingPartitionReassignment { partition_index, ..Default::default() });
        OngoingTopicReassignment { name: asked.name, partitions: partitions.collect(), ..Default::default() }
    });
    ListPartitionReassignmentsResponse {
        error_code: error.code(),
        error_message: Some(message),
        topics: topics.collect(),
        ..Default::default()
    }
}

/// The answer that refuses all of it.
pub(super) fn refuse(request: &Request, refusal: Refusal) -> Handled {
    exchange::answer(&request.header, &refused(exchange::decode(request)?, refusal))
}
