//! Appends lines to the topic of the audit trail, from a broker or from a node that is only a controller.

use std::sync::Arc;

use metadata::MetadataImage;
use protocol::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use record::{BatchBuilder, BatchOptions};
use tokio::sync::watch;
use types::{ErrorCode, PartitionIndex, TopicIdPartition};

use crate::leaders::{self, Leaders, WriteFailure};
use crate::{Broker, CoordinatorTopic, Peers, TopicCreation};

/// The way to the topic's first partition.
pub struct AuditTopic {
    name: String,
    way: Way,
}

enum Way {
    Broker(Box<Leaders>, Box<TopicCreation>),
    Controller(Box<Peers>, watch::Receiver<Arc<MetadataImage>>),
}

impl AuditTopic {
    /// For a broker, which creates the topic whenever it is absent.
    pub fn of_broker(name: String, broker: &Broker) -> Self {
        let (partitions, produce) = (broker.partitions().clone(), broker.produce().clone());
        let leaders = Leaders { partitions, produce, peers: broker.peers().apart(), client_id: "audit" };
        Self { name, way: Way::Broker(Box::new(leaders), Box::new(broker.topic_creation().clone())) }
    }

    /// For a controller, whose writes fail until a broker has created the topic.
    pub fn of_controller(name: String, peers: Peers, images: watch::Receiver<Arc<MetadataImage>>) -> Self {
        Self { name, way: Way::Controller(Box::new(peers), images) }
    }

    /// Appends a record for each line, and waits until they are committed.
    ///
    /// # Errors
    /// The reason. The lines may be committed anyway.
    pub async fn append(&self, lines: &[String], now_ms: i64) -> Result<(), String> {
        let build = || {
            let mut batch = BatchBuilder::new(BatchOptions::default())?;
            for line in lines {
                batch.append(now_ms, None, Some(line.as_bytes()), &[])?;
            }
            batch.build()
        };
        let Some(records) = build().map_err(|error| error.to_string())? else { return Ok(()) };
        match &self.way {
            Way::Broker(leaders, creation) => {
                let find = || self.partition(&leaders.partitions.metadata().image());
                if find().is_err() {
                    self.create(creation).await?;
                }
                leaders.append(find()?, records).await
            }
            Way::Controller(peers, images) => {
                let image = images.borrow().clone();
                let appended = leaders::produce(peers, &image, self.partition(&image)?, records).await;
                appended.map_err(|(WriteFailure::Refused(reason) | WriteFailure::Temporary(reason))| reason)
            }
        }
    }

    fn partition(&self, image: &MetadataImage) -> Result<TopicIdPartition, String> {
        let topic = image.topics.by_name(&self.name).ok_or("no broker has created the topic")?;
        Ok(TopicIdPartition { topic_id: topic.id, partition: PartitionIndex(0) })
    }

    async fn create(&self, creation: &TopicCreation) -> Result<(), String> {
        let configs = [
            ("cleanup.policy", "delete"),
            ("max.message.bytes", "1048588"),
            ("remote.storage.enable", "false"),
            // 30 days. With a limit on the size, a flood could push out the past.
            ("retention.ms", "2592000000"),
            ("retention.bytes", "-1"),
            ("unclean.leader.election.enable", "false"),
        ];
        let config = |(name, value): (&str, &str)| CreatableTopicConfig {
            name: name.to_owned(),
            value: Some(value.to_owned()),
            ..Default::default()
        };
        let topic = CreatableTopic {
            name: self.name.clone(),
            num_partitions: 1,
            configs: configs.map(config).into(),
            ..creation.configured(CoordinatorTopic::Offsets)
        };
        let outcomes = creation.create(vec![topic], None).await.map_err(|error| error.to_string())?;
        match outcomes.into_iter().find_map(|(_, refused)| refused) {
            None | Some((ErrorCode::TopicAlreadyExists, _)) => Ok(()),
            Some((error, message)) => Err(format!(
                "it cannot be created with offsets.topic.replication.factor: {}",
                message.unwrap_or_else(|| error.to_string())
            )),
        }
    }
}
