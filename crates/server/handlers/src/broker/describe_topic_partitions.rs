//! DescribeTopicPartitions (key 75), version 0: topics page by page, with eligible leader replicas (KIP-966).
//!
//! Broker listeners. Needs DESCRIBE on a topic. At most `response_partition_limit` partitions, and never more than
//! `max.request.partition.size.limit`, are returned; if there are more, the answer contains the cursor at which to continue. A
//! cursor outside the requested topics, or before partition 0, is INVALID_REQUEST for each topic.

use std::collections::BTreeSet;

use metadata::{MetadataImage, TopicImage};
use net::Request;
use protocol::messages::describe_topic_partitions_request::DescribeTopicPartitionsRequest;
use protocol::messages::describe_topic_partitions_response::{
    Cursor, DescribeTopicPartitionsResponse, DescribeTopicPartitionsResponsePartition,
    DescribeTopicPartitionsResponseTopic,
};
use types::{ErrorCode, PartitionIndex};

use crate::authorizer::{Authorizer, Operation, Resource};
use crate::common::partition_view::{PartitionView, ids};
use crate::common::{internal_topics, topic_names};
use crate::exchange::{self, Handled};

/// Answers from the broker's own image. `partitions_max` is `max.request.partition.size.limit`.
pub(crate) fn handle(
    image: &MetadataImage,
    partitions_max: i32,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: DescribeTopicPartitionsRequest = exchange::decode(request)?;
    let is_all = body.topics.is_empty();
    let (first_topic, first_partition) =
        body.cursor.as_ref().map_or(("", 0), |cursor| (cursor.topic_name.as_str(), cursor.partition_index));
    let names: BTreeSet<&str> =
        body.topics.iter().map(|topic| topic.name.as_str()).filter(|name| *name >= first_topic).collect();
    let is_cursor_astray = body.cursor.is_some() && !is_all && !names.contains(first_topic);
    if is_cursor_astray || first_partition < 0 {
        return exchange::answer(&request.header, &refuse_all(&body));
    }
    if is_all {
        authorizer.note_list(request);
    }
    let may_see = |name: &&str| {
        let (connection, topic) = (&request.connection, Resource::Topic(name));
        match is_all {
            true => authorizer.would_allow(connection, Operation::Describe, topic),
            false => authorizer.allows(request, Operation::Describe, topic),
        }
    };
    let mut left = body.response_partition_limit.min(partitions_max).max(1) as usize;
    let mut response = DescribeTopicPartitionsResponse::default();
    // The names of all topics are not collected, so that the cost of a page does not grow with the cluster.
    let of_all = image.topics.names_from(first_topic).take_while(|_| is_all).map(|name| &**name);
    for name in of_all.chain(names.iter().copied()).filter(may_see) {
        if left == 0 {
            response.next_cursor = Some(cursor(name, 0));
            break;
        }
        let Some(topic) = image.topics.by_name(name) else {
            if !is_all {
                response.topics.push(unknown(name, topic_names::unknown_topic_error(name)));
            }
            continue;
        };
        let from = if name == first_topic { first_partition } else { 0 };
        let listed = partitions(image, &request.connection.listener, topic, from, left);
        left -= listed.len();
        let next = from + listed.len() as i32;
        let is_cut = topic.partition(PartitionIndex(next)).is_some();
        response.topics.push(DescribeTopicPartitionsResponseTopic {
            name: Some(topic.name.to_string()),
            topic_id: topic.id,
            is_internal: topic.is_internal(),
            partitions: listed,
            ..Default::default()
        });
        if is_cut {
            response.next_cursor = Some(cursor(name, next));
            break;
        }
    }
    for topic in &mut response.topics {
        let name = topic.name.as_deref().unwrap_or_default();
        topic.topic_authorized_operations =
            authorizer.allowed_operations(&request.connection, Resource::Topic(name));
    }
    if !is_all {
        let hidden = names.iter().copied().filter(|name| !may_see(name));
        response.topics.extend(hidden.map(|name| DescribeTopicPartitionsResponseTopic {
            is_internal: false,
            ..unknown(name, ErrorCode::TopicAuthorizationFailed)
        }));
    }
    exchange::answer(&request.header, &response)
}

/// INVALID_REQUEST for every requested topic.
fn refuse_all(body: &DescribeTopicPartitionsRequest) -> DescribeTopicPartitionsResponse {
    let refused = body.topics.iter().map(|topic| DescribeTopicPartitionsResponseTopic {
        error_code: ErrorCode::InvalidRequest.code(),
        name: Some(topic.name.clone()),
        ..Default::default()
    });
    DescribeTopicPartitionsResponse { topics: refused.collect(), ..Default::default() }
}

fn partitions(
    image: &MetadataImage,
    listener: &str,
    topic: &TopicImage,
    from: i32,
    limit: usize,
) -> Vec<DescribeTopicPartitionsResponsePartition> {
    let wanted = topic.partitions.range(PartitionIndex(from)..).take(limit);
    let listed = wanted.map(|(index, partition)| {
        let view = PartitionView::new(image, listener, partition);
        DescribeTopicPartitionsResponsePartition {
            partition_index: index.0,
            leader_id: view.leader().map_or(-1, |leader| leader.0),
            leader_epoch: partition.leader_epoch.0,
            replica_nodes: view.replicas(),
            isr_nodes: view.isr(),
            eligible_leader_replicas: Some(ids(&partition.eligible_leader_replicas)),
            // As in Kafka, only a partition without a leader shows any.
            last_known_elr: Some(
                partition.leader.map_or_else(|| ids(&partition.last_known_eligible), |_| Vec::new()),
            ),
            offline_replicas: view.offline_replicas(),
            ..Default::default()
        }
    });
    listed.collect()
}

fn unknown(name: &str, error: ErrorCode) -> DescribeTopicPartitionsResponseTopic {
    DescribeTopicPartitionsResponseTopic {
        error_code: error.code(),
        name: Some(name.to_owned()),
        is_internal: internal_topics::is_internal(name),
        ..Default::default()
    }
}

fn cursor(topic: &str, partition_index: i32) -> Box<Cursor> {
    Box::new(Cursor { topic_name: topic.to_owned(), partition_index, ..Default::default() })
}
