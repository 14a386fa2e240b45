//! Lists all topics with a Metadata request.

use protocol::Request;
use protocol::messages::metadata_request::MetadataRequest;
use types::Uuid;

use crate::admin::ask::Target;
use crate::admin::{Admin, whole};
use crate::error::ClientError;

/// An entry in the list of topics.
///
/// Example: [`Admin::builder`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicListing {
    /// Its name.
    pub name: String,
    /// The topic id; zero if the brokers are too old to return it.
    pub id: Uuid,
    /// Whether it is an internal topic, such as `__consumer_offsets`.
    pub is_internal: bool,
    /// The number of partitions.
    pub partitions: usize,
    /// The number of replicas of its first partition.
    pub replication_factor: usize,
}

impl Admin {
    /// Lists the topics that this user may describe, sorted by name.
    ///
    /// # Errors
    /// If no broker answers.
    #[io::boxed]
    pub async fn list_topics(&self) -> Result<Vec<TopicListing>, ClientError> {
        let request =
            MetadataRequest { topics: None, allow_auto_topic_creation: false, ..MetadataRequest::default() };
        let answer = self.ask(Target::Any, &request, |answer| answer.error_code).await?;
        whole(MetadataRequest::API, answer.error_code)?;
        let mut topics: Vec<TopicListing> = answer
            .topics
            .into_iter()
            .map(|topic| TopicListing {
                name: topic.name.unwrap_or_default(),
                id: topic.topic_id,
                is_internal: topic.is_internal,
                partitions: topic.partitions.len(),
                replication_factor: topic.partitions.first().map_or(0, |first| first.replica_nodes.len()),
            })
            .collect();
        topics.sort_by(|left, right| left.name.cmp(&right.name));
        Ok(topics)
    }
}
