//! DeleteTopics (key 20), versions 1–6: deletes topics by name or id.
//!
//! v4 flexible; v5 (KIP-599) throttling by quota and messages; v6 (KIP-516) topic ids. Broker and controller listeners; the
//! controller decides. Needs DELETE on the cluster or on the topic; without DESCRIBE, the client learns neither whether a name
//! exists nor the name of an id. Errors: UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, TOPIC_DELETION_DISABLED,
//! TOPIC_AUTHORIZATION_FAILED, THROTTLING_QUOTA_EXCEEDED, INVALID_REQUEST. A broker that passes the request on answers after it has
//! removed the partitions.

use controller_node::{ControllerHandle, DeleteAccess, TopicToDelete};
use net::{CloseReason, Request};
use protocol::messages::delete_topics_request::DeleteTopicsRequest;
use protocol::messages::delete_topics_response::{DeletableTopicResult, DeleteTopicsResponse};
use types::{ErrorCode, Uuid};

use super::common::mutation_quota;
use crate::authorizer::{Authorizer, Operation, Resource};
use crate::common::controlled::{self, Refusal};
use crate::exchange::{self, Handled};

/// First version with an error of its own for disabled deletion.
const TOPIC_DELETION_DISABLED_SINCE: i16 = 3;
/// First version that keeps topics above the client's quota.
const QUOTA_STRICT_SINCE: i16 = 5;
/// First version that lists topics with their ids.
const TOPIC_IDS_SINCE: i16 = 6;

/// Answers after the topics have been deleted.
pub(crate) async fn handle(
    controller: &ControllerHandle,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: DeleteTopicsRequest = exchange::decode(request)?;
    let version = request.header.api_version;
    let topics = topics(body, version);
    let access = {
        let (authorizer, asker) = (authorizer.clone(), exchange::without_body(request));
        move |name: &str| access(&authorizer, &asker, name)
    };
    let controller = mutation_quota::paid_by_client(controller, request, QUOTA_STRICT_SINCE);
    let mut response = DeleteTopicsResponse::default();
    match controller.delete_topics(topics.clone(), access).await.map_err(controlled::refusal) {
        Ok(outcomes) => {
            for outcome in outcomes {
                let (error, error_message) = controlled::verdict(&outcome.result);
                response.responses.push(DeletableTopicResult {
                    name: outcome.name.map(|name| name.to_string()),
                    topic_id: outcome.id,
                    error_code: error.code(),
                    error_message,
                    ..Default::default()
                });
            }
        }
        Err((ErrorCode::TopicDeletionDisabled, _)) if version < TOPIC_DELETION_DISABLED_SINCE => {
            return Err(CloseReason::refused(
                "topic deletion is disabled, and the client is too old for its error code",
            ));
        }
        Err(refusal) => refuse_all(&mut response, topics, refusal),
    }
    response.throttle_time_ms = mutation_quota::throttle_time_ms(&controller, request);
    exchange::answer(&request.header, &response)
}

pub(crate) fn topics(body: DeleteTopicsRequest, version: i16) -> Vec<TopicToDelete> {
    if version < TOPIC_IDS_SINCE {
        let by_name = |name| TopicToDelete { name: Some(name), id: Uuid::ZERO };
        return body.topic_names.into_iter().map(by_name).collect();
    }
    body.topics.into_iter().map(|topic| TopicToDelete { name: topic.name, id: topic.topic_id }).collect()
}

pub(crate) fn access(authorizer: &Authorizer, request: &Request, name: &str) -> DeleteAccess {
    if authorizer.cluster_suffices(request, Operation::Delete, name, &String::new) {
        return DeleteAccess::Delete;
    }
    let topic = Resource::Topic(name);
    let may_describe = authorizer.would_allow(&request.connection, Operation::Describe, topic);
    let may_delete = authorizer.allows(request, Operation::Delete, topic);
    match (may_describe, may_delete) {
        (false, _) => DeleteAccess::Nothing,
        (true, false) => DeleteAccess::Describe,
        (true, true) => DeleteAccess::Delete,
    }
}

fn refuse_all(response: &mut DeleteTopicsResponse, topics: Vec<TopicToDelete>, (error, message): Refusal) {
    response.responses.extend(topics.into_iter().map(|topic| DeletableTopicResult {
        name: topic.name,
        topic_id: topic.id,
        error_code: error.code(),
        error_message: Some(message.clone()),
        ..Default::default()
    }));
}

/// The answer that refuses all of it.
pub(super) fn refuse(request: &Request, refusal: Refusal) -> Handled {
    let topics = topics(exchange::decode(request)?, request.header.api_version);
    let mut response = DeleteTopicsResponse::default();
    refuse_all(&mut response, topics, refusal);
    exchange::answer(&request.header, &response)
}
