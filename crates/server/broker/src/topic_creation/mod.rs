//! Creates the topics that clients need and that do not exist yet: the coordinators' topics, and others if
//! `auto.create.topics.enable` is true. The controller decides.

mod coordinator_topics;

use std::sync::Arc;
use std::time::Duration;

use controller_channel::{ChannelError, ControllerChannel};
use protocol::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig, CreateTopicsRequest};
use types::ErrorCode;

use crate::{
    AppliedMetadata, AutomaticTopicSettings, BrokerSettings, OffsetsTopicSettings, ShareCoordinatorSettings,
    TransactionsTopicSettings,
};

pub use coordinator_topics::CoordinatorTopic;

/// How long a client waits for a controller.
const CALL_TIMEOUT: Duration = Duration::from_secs(5);

/// Why a topic was not created; `None` if it was.
pub type CreationRefused = Option<(ErrorCode, Option<String>)>;

impl AutomaticTopicSettings {
    /// The request for a topic. The default dead-letter topic of a share group has no retention, whoever uses it first.
    pub fn topic(self, name: String) -> CreatableTopic {
        let kept = [("cleanup.policy", "delete"), ("retention.ms", "-1"), ("retention.bytes", "-1")];
        let has_letters = config::is_default_dead_letter_topic(&name);
        let configs = kept.into_iter().filter(|_| has_letters).map(|(key, value)| CreatableTopicConfig {
            name: key.to_owned(),
            value: Some(value.to_owned()),
            ..Default::default()
        });
        CreatableTopic {
            name,
            configs: configs.collect(),
            num_partitions: self.partitions.unwrap_or(-1),
            replication_factor: self.replication_factor.unwrap_or(-1),
            ..Default::default()
        }
    }
}

/// Creates topics on behalf of clients.
#[derive(Clone, Debug)]
pub struct TopicCreation {
    controller: ControllerChannel,
    metadata: Arc<AppliedMetadata>,
    automatic_topics: AutomaticTopicSettings,
    offsets_topic: OffsetsTopicSettings,
    transactions_topic: TransactionsTopicSettings,
    share_coordinator: ShareCoordinatorSettings,
}

impl TopicCreation {
    pub(crate) fn new(
        controller: ControllerChannel,
        metadata: Arc<AppliedMetadata>,
        settings: &BrokerSettings,
    ) -> Self {
        Self {
            controller,
            metadata,
            automatic_topics: settings.automatic_topics,
            offsets_topic: settings.offsets_topic,
            transactions_topic: settings.transactions_topic,
            share_coordinator: settings.share_coordinator,
        }
    }

    /// `auto.create.topics.enable`.
    pub fn is_automatic(&self) -> bool {
        self.automatic_topics.is_enabled
    }

    /// A topic that is created because a client uses it.
    pub fn automatic(&self, name: String) -> CreatableTopic {
        self.automatic_topics.topic(name)
    }

    /// Creates topics for this broker or for the request of a client, whose rights and quotas then apply, and returns the outcome for
    /// each. This broker has then applied the metadata of those that were created,
    /// so that, unlike with Apache Kafka, the client need not ask again.
    ///
    /// # Errors
    /// The controller does not answer.
    #[io::boxed]
    pub async fn create(
        &self,
        topics: Vec<CreatableTopic>,
        client: Option<&net::Request>,
    ) -> Result<Vec<(String, CreationRefused)>, ChannelError> {
        let timeout_ms = i32::try_from(CALL_TIMEOUT.as_millis()).unwrap_or(i32::MAX);
        let request = CreateTopicsRequest { topics, timeout_ms, ..Default::default() };
        let response = match client {
            Some(client) => self.controller.call_for(client, &request, CALL_TIMEOUT).await?,
            None => self.controller.call(&request, CALL_TIMEOUT).await?,
        };
        let outcomes = response
            .topics
            .into_iter()
            .map(|topic| {
                let error = ErrorCode::from_code(topic.error_code).unwrap_or(ErrorCode::UnknownServerError);
                (topic.name, (!error.is_none()).then_some((error, topic.error_message)))
            })
            .collect();
        self.metadata.applied_acknowledged(&self.controller).await;
        Ok(outcomes)
    }
}
