//! Topics that are created because a client has requested their metadata (`auto.create.topics.enable`).

use std::collections::{BTreeMap, BTreeSet};

use broker::{CoordinatorTopic, TopicCreation};
use net::Request;
use types::ErrorCode;

use crate::authorizer::{Authorizer, Operation, Resource};
use crate::common::{internal_topics, topic_names};

/// Creates topics with the defaults of this broker's file, else the controller's, and returns why some were not created. The broker's image then contains the
/// others.
pub(crate) async fn create(
    creation: &TopicCreation,
    authorizer: &Authorizer,
    request: &Request,
    missing: BTreeSet<String>,
) -> BTreeMap<String, ErrorCode> {
    let mut answers = BTreeMap::new();
    let mut topics = Vec::new();
    for name in missing {
        let may_create = authorizer.would_allow(&request.connection, Operation::Create, Resource::Cluster)
            || authorizer.allows(request, Operation::Create, Resource::Topic(&name));
        if !may_create {
            answers.insert(name, ErrorCode::TopicAuthorizationFailed);
        } else if !topic_names::is_legal(&name) {
            answers.insert(name, ErrorCode::InvalidTopicException);
        } else if let Some(topic) = CoordinatorTopic::named(&name) {
            topics.push(creation.configured(topic));
        } else if internal_topics::is_internal(&name) || authorizer.is_audit_topic(&name) {
            // The brokers make them, with settings of their own.
            answers.insert(name, ErrorCode::UnknownTopicOrPartition);
        } else {
            topics.push(creation.automatic(name));
        }
    }
    if topics.is_empty() {
        return answers;
    }
    let names: Vec<String> = topics.iter().map(|topic| topic.name.clone()).collect();
    match creation.create(topics, Some(request)).await {
        Ok(outcomes) => {
            for (name, error) in outcomes {
                let error = match error {
                    // Created now, or by another request a moment ago.
                    None | Some((ErrorCode::TopicAlreadyExists, _)) => continue,
                    Some((
                        error @ (ErrorCode::InvalidTopicException | ErrorCode::InvalidReplicationFactor),
                        _,
                    )) => error,
                    Some(_) => ErrorCode::UnknownTopicOrPartition,
                };
                answers.insert(name, error);
            }
        }
        Err(_) => {
            answers.extend(names.into_iter().map(|name| (name, ErrorCode::UnknownTopicOrPartition)));
        }
    }
    answers
}
