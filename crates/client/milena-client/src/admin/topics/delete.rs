//! DeleteTopics.

use protocol::messages::delete_topics_request::{DeleteTopicState, DeleteTopicsRequest};
use protocol::messages::delete_topics_response::DeleteTopicsResponse;

use crate::admin::ask::Target;
use crate::admin::features::NodeVersions;
use crate::admin::{Admin, Outcomes, outcome};
use crate::error::ClientError;

const DELETE_TOPICS: i16 = 20;

impl Admin {
    /// Deletes these topics and all their records.
    ///
    /// # Errors
    /// If no broker answers. For a topic: UNKNOWN_TOPIC_OR_PARTITION, TOPIC_DELETION_DISABLED, and others.
    #[io::boxed]
    pub async fn delete_topics(&self, names: &[String]) -> Result<Outcomes<String, ()>, ClientError> {
        let topics = names
            .iter()
            .map(|name| DeleteTopicState { name: Some(name.clone()), ..DeleteTopicState::default() });
        // Version 6 drops `topic_names`. Earlier versions, those of Kafka before 2.8, cannot have `topics`.
        let mut request = DeleteTopicsRequest {
            topics: topics.collect(),
            topic_names: names.to_vec(),
            timeout_ms: self.timeout_ms(),
            ..DeleteTopicsRequest::default()
        };
        let verdict = |answer: &DeleteTopicsResponse| answer.responses.first().map_or(0, |it| it.error_code);
        let is_old =
            |node: NodeVersions| node.apis.get(&DELETE_TOPICS).is_some_and(|(_, newest)| *newest < 6);
        let answer = match self.ask(Target::Any, &request, verdict).await {
            Err(error) if !error.is_retriable() && self.describe_versions(None).await.is_ok_and(is_old) => {
                request.topics.clear();
                self.ask(Target::Any, &request, verdict).await?
            }
            answer => answer?,
        };
        let outcomes = answer.responses.into_iter().map(|topic| {
            let name = topic.name.unwrap_or_default();
            let deleted = outcome(&name, topic.error_code, topic.error_message, "DELETE");
            (name, deleted)
        });
        Ok(outcomes.collect())
    }
}
