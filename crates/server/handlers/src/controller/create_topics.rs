//! CreateTopics (key 19), versions 2–7: creates topics, or only validates the request.
//!
//! v4 (KIP-464) −1 for defaults; v5 (KIP-525) the topic as made, flexible; v6 (KIP-599) throttling by quota; v7 (KIP-516) topic
//! ids. Broker and controller listeners; the controller decides. Needs CREATE on the cluster or the topic; the settings of a
//! topic require DESCRIBE_CONFIGS.
//!
//! Each topic succeeds or fails independently. Errors: TOPIC_ALREADY_EXISTS, INVALID_TOPIC_EXCEPTION, INVALID_PARTITIONS,
//! INVALID_REPLICATION_FACTOR, INVALID_REPLICA_ASSIGNMENT, INVALID_CONFIG, INVALID_REQUEST (named twice, internal),
//! POLICY_VIOLATION (too many partitions), TOPIC_AUTHORIZATION_FAILED, THROTTLING_QUOTA_EXCEEDED, REQUEST_TIMED_OUT. A broker that passes the request on
//! answers after it has applied the metadata, so that the next request of the client finds the topics.

use controller_node::{ControllerHandle, NewTopic, TopicDescription};
use net::Request;
use protocol::messages::create_topics_request::{CreatableTopic, CreateTopicsRequest};
use protocol::messages::create_topics_response::{
    CreatableTopicConfigs, CreatableTopicResult, CreateTopicsResponse,
};
use types::{ErrorCode, NodeId, PartitionIndex};

use super::common::mutation_quota;
use crate::authorizer::{Authorizer, Operation, Resource, audit_details};
use crate::common::controlled::{self, Refusal};
use crate::exchange::{self, Handled};

/// First version that refuses topics above the client's quota.
const QUOTA_STRICT_SINCE: i16 = 6;

/// Answers after the topics have been created.
pub(crate) async fn handle(
    controller: &ControllerHandle,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: CreateTopicsRequest = exchange::decode(request)?;
    let validate_only = body.validate_only;
    let may_describe = |name: &str| {
        authorizer.would_allow(&request.connection, Operation::DescribeConfigs, Resource::Topic(name))
    };
    let names: Vec<String> = body.topics.iter().map(|topic| topic.name.clone()).collect();
    let (allowed, mut denied): (Vec<_>, Vec<_>) = body
        .topics
        .into_iter()
        .partition(|topic| may_create(authorizer, request, &topic.name, validate_only));
    let topics = allowed.into_iter().map(|topic| new_topic(topic, may_describe)).collect();
    let mut response = CreateTopicsResponse::default();
    let controller = mutation_quota::paid_by_client(controller, request, QUOTA_STRICT_SINCE);
    let decision = controller.create_topics(topics, body.validate_only);
    match decision.await.map_err(controlled::refusal) {
        Ok(outcomes) => {
            for outcome in outcomes {
                let mut topic_result =
                    CreatableTopicResult { name: outcome.name, error_message: None, ..Default::default() };
                match outcome.result {
                    Ok(created) => {
                        // Also if the request is only validated: Apache Kafka returns the id that the topic would have.
                        topic_result.topic_id = created.id;
                        describe(&mut topic_result, created.description);
                    }
                    Err(error) => {
                        let (error, message) = controlled::verdict(&Err(error));
                        refuse_one(&mut topic_result, error, message);
                    }
                }
                response.topics.push(topic_result);
            }
        }
        Err(refusal) => {
            // As in Apache Kafka, every topic gets this error.
            denied.clear();
            refuse_all(&mut response, names, refusal);
        }
    }
    for topic in denied {
        let mut topic_result = CreatableTopicResult { name: topic.name, ..Default::default() };
        refuse_one(
            &mut topic_result,
            ErrorCode::TopicAuthorizationFailed,
            Some("Authorization failed.".to_owned()),
        );
        response.topics.push(topic_result);
    }
    response.throttle_time_ms = mutation_quota::throttle_time_ms(&controller, request);
    exchange::answer(&request.header, &response)
}

pub(crate) fn may_create(
    authorizer: &Authorizer,
    request: &Request,
    name: &str,
    validate_only: bool,
) -> bool {
    let detail = || audit_details::joined(validate_only, Vec::new());
    authorizer.cluster_suffices(request, Operation::Create, name, &detail)
        || authorizer.allows_change(request, Operation::Create, Resource::Topic(name), &detail)
}

fn new_topic(topic: CreatableTopic, may_describe: impl Fn(&str) -> bool) -> NewTopic {
    let assignments = topic.assignments.into_iter().map(|assignment| {
        let replicas = assignment.broker_ids.into_iter().map(NodeId).collect();
        (PartitionIndex(assignment.partition_index), replicas)
    });
    NewTopic {
        may_be_described: may_describe(&topic.name),
        name: topic.name,
        partitions: topic.num_partitions,
        replication_factor: topic.replication_factor,
        assignments: assignments.collect(),
        configs: topic.configs.into_iter().map(|config| (config.name, config.value)).collect(),
    }
}

fn describe(topic_result: &mut CreatableTopicResult, description: Option<TopicDescription>) {
    let Some(description) = description else {
        topic_result.topic_config_error_code = ErrorCode::TopicAuthorizationFailed.code();
        topic_result.num_partitions = -1;
        topic_result.replication_factor = -1;
        return;
    };
    topic_result.num_partitions = description.partitions;
    topic_result.replication_factor = description.replication_factor;
    let configs = description.configs.into_iter().map(|entry| CreatableTopicConfigs {
        name: entry.name.to_owned(),
        config_source: entry.source.id(),
        value: entry.value,
        ..Default::default()
    });
    topic_result.configs = Some(configs.collect());
}

fn refuse_one(topic_result: &mut CreatableTopicResult, error: ErrorCode, message: Option<String>) {
    topic_result.error_code = error.code();
    topic_result.error_message = message;
    topic_result.num_partitions = -1;
    topic_result.replication_factor = -1;
}

fn refuse_all(
    response: &mut CreateTopicsResponse,
    names: impl IntoIterator<Item = String>,
    (error, message): Refusal,
) {
    for name in names {
        let mut topic_result = CreatableTopicResult { name, ..Default::default() };
        refuse_one(&mut topic_result, error, Some(message.clone()));
        response.topics.push(topic_result);
    }
}

/// The answer that refuses all of it.
pub(super) fn refuse(request: &Request, refusal: Refusal) -> Handled {
    let body: CreateTopicsRequest = exchange::decode(request)?;
    let mut response = CreateTopicsResponse::default();
    refuse_all(&mut response, body.topics.into_iter().map(|topic| topic.name), refusal);
    exchange::answer(&request.header, &response)
}
