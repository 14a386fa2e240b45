//! DeleteTopics.

use protocol::messages::delete_topics_request::{DeleteTopicState, DeleteTopicsRequest};
use types::ColdCollect;

use crate::admin::ask::Target;
use crate::admin::{Admin, Outcomes, outcome};
use crate::error::ClientError;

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
        // The API version decides which of the two fields is sent.
        let request = DeleteTopicsRequest {
            topics: topics.collect(),
            topic_names: names.to_vec(),
            timeout_ms: self.timeout_ms(),
            ..DeleteTopicsRequest::default()
        };
        let answer = self
            .ask(Target::Any, &request, |answer| answer.responses.first().map_or(0, |it| it.error_code))
            .await?;
        let outcomes = answer.responses.into_iter().map(|topic| {
            let name = topic.name.unwrap_or_default();
            let deleted = outcome(&name, topic.error_code, topic.error_message, "DELETE");
            (name, deleted)
        });
        Ok(outcomes.cold_collect())
    }
}
