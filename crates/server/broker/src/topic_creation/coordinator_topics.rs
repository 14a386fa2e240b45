//! The internal topics of coordinators: created when the first client looks for its coordinator.

use protocol::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use types::ErrorCode;

use super::TopicCreation;
use crate::{OFFSETS_TOPIC, SHARE_STATE_TOPIC, TRANSACTIONS_TOPIC};

/// A topic whose partitions are the shards of a coordinator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CoordinatorTopic {
    /// `__consumer_offsets`.
    Offsets,
    /// `__transaction_state`.
    Transactions,
    /// `__share_group_state`.
    ShareState,
}

impl CoordinatorTopic {
    /// The coordinator's topic with this name.
    pub fn named(name: &str) -> Option<Self> {
        [Self::Offsets, Self::Transactions, Self::ShareState].into_iter().find(|topic| topic.name() == name)
    }

    /// Its name.
    pub fn name(self) -> &'static str {
        match self {
            Self::Offsets => OFFSETS_TOPIC,
            Self::Transactions => TRANSACTIONS_TOPIC,
            Self::ShareState => SHARE_STATE_TOPIC,
        }
    }

    /// The setting that most often prevents its creation.
    fn usual_obstacle(self) -> &'static str {
        match self {
            Self::Offsets => "offsets.topic.replication.factor",
            Self::Transactions => "transaction.state.log.replication.factor",
            Self::ShareState => "share.coordinator.state.topic.replication.factor",
        }
    }
}

impl TopicCreation {
    /// A coordinator's topic with the configured settings.
    pub fn configured(&self, topic: CoordinatorTopic) -> CreatableTopic {
        let config = |key: &str, value: String| CreatableTopicConfig {
            name: key.to_owned(),
            value: Some(value),
            ..Default::default()
        };
        let compact = config("cleanup.policy", "compact".to_owned());
        let (partitions, replication_factor, configs) = match topic {
            CoordinatorTopic::Offsets => {
                let settings = self.offsets_topic;
                let configs = vec![
                    compact,
                    config("compression.type", "producer".to_owned()),
                    config("segment.bytes", settings.segment_bytes.to_string()),
                ];
                (settings.partitions, settings.replication_factor, configs)
            }
            CoordinatorTopic::ShareState => {
                let settings = self.share_coordinator;
                // The coordinator deletes what it no longer needs.
                let configs = vec![
                    config("cleanup.policy", "delete".to_owned()),
                    config("retention.ms", "-1".to_owned()),
                    config("compression.type", "producer".to_owned()),
                    config("min.insync.replicas", settings.min_insync_replicas.to_string()),
                    config("segment.bytes", settings.segment_bytes.to_string()),
                ];
                (settings.partitions, settings.replication_factor, configs)
            }
            CoordinatorTopic::Transactions => {
                let settings = self.transactions_topic;
                let configs = vec![
                    config("unclean.leader.election.enable", "false".to_owned()),
                    config("compression.type", "uncompressed".to_owned()),
                    compact,
                    config("min.insync.replicas", settings.min_insync_replicas.to_string()),
                    config("segment.bytes", settings.segment_bytes.to_string()),
                ];
                (settings.partitions, settings.replication_factor, configs)
            }
        };
        CreatableTopic {
            name: topic.name().to_owned(),
            num_partitions: partitions,
            replication_factor,
            configs,
            ..Default::default()
        }
    }

    /// Creates a coordinator's topic if it does not exist. Returns whether this broker has applied its metadata, so that the
    /// client need not ask again; if not, the log says why.
    #[io::boxed]
    pub async fn ensure(&self, topic: CoordinatorTopic) -> bool {
        if self.metadata.image().topics.by_name(topic.name()).is_some() {
            return true;
        }
        let refused = match self.create(vec![self.configured(topic)], None).await {
            Ok(outcomes) => outcomes.into_iter().find_map(|(_, refused)| match refused? {
                (ErrorCode::TopicAlreadyExists, _) => None,
                (error, message) => Some(message.unwrap_or_else(|| error.to_string())),
            }),
            Err(error) => Some(error.to_string()),
        };
        if let Some(reason) = refused {
            let replication_factor = self.configured(topic).replication_factor;
            tracing::warn!(
                topic = topic.name(),
                reason,
                replication_factor,
                see = topic.usual_obstacle(),
                "the topic of a coordinator cannot be created, its clients are not served"
            );
            return false;
        }
        true
    }
}
