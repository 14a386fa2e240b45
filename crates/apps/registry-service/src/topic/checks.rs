//! Creates the topic, and checks that it keeps every schema.

use std::collections::BTreeMap;
use std::sync::Arc;

use client::admin::{Admin, ConfigResource, Effect, NewTopic, OffsetSpec, ResourceType, TopicDescription};
use client::consumer::IsolationLevel;
use client::{ClientConfig, ClientError, NetworkClient};
use types::{ErrorCode, PartitionIndex, TopicPartition};

use crate::settings::Settings;

const POLICY: &str = "cleanup.policy";

/// Why the topic cannot be used now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Problem {
    /// The problem may pass by itself.
    Passing(String),
    /// An operator has to act.
    Lasting(String),
}

impl From<ClientError> for Problem {
    fn from(error: ClientError) -> Self {
        // A broker may have stopped since the brokers were counted.
        let passes = error.is_retriable()
            || error.code() == Some(ErrorCode::InvalidReplicationFactor)
            || matches!(error, ClientError::CallTimeout { .. });
        if passes { Self::Passing(error.to_string()) } else { Self::Lasting(error.to_string()) }
    }
}

/// The topic in a cluster.
pub(crate) struct Topic {
    pub(super) settings: Arc<Settings>,
    pub(super) admin: Admin,
    pub(super) partition: TopicPartition,
}

impl Topic {
    pub(crate) fn new(settings: Arc<Settings>, client: ClientConfig) -> Self {
        let partition = TopicPartition::new(settings.topic.as_str(), PartitionIndex(0));
        Self { settings, admin: Admin::new(NetworkClient::new(client)), partition }
    }

    /// `None` if the asked broker knows no such topic.
    pub(super) async fn describe(&self) -> Result<Option<TopicDescription>, ClientError> {
        let described = self.admin.describe_topics(std::slice::from_ref(&self.settings.topic)).await?;
        match described.into_values().next().transpose() {
            Err(error) if error.code() == Some(ErrorCode::UnknownTopicOrPartition) => Ok(None),
            other => other,
        }
    }

    /// Creates the topic with as many replicas as the settings and the number of brokers allow.
    pub(super) async fn create(&self, brokers: usize) -> Result<(), ClientError> {
        let replicas = self.settings.replicas.min(brokers.max(1).try_into().unwrap_or(i16::MAX));
        // An unclean election would lose acknowledged schemas, and so would a single replica that loses power before a sync.
        let configs =
            [(POLICY, "compact"), ("unclean.leader.election.enable", "false"), ("flush.messages", "1")];
        let topic = NewTopic {
            name: self.settings.topic.clone(),
            partitions: Some(1),
            replication_factor: Some(replicas),
            configs: configs.map(|(key, value)| (key.to_owned(), value.to_owned())).into(),
            ..NewTopic::default()
        };
        match self.admin.create_topics(&[topic], Effect::Apply).await?.into_values().next() {
            Some(Err(error)) if error.code() == Some(ErrorCode::TopicAlreadyExists) => {}
            Some(Err(error)) => return Err(error),
            _ => tracing::info!(topic = self.settings.topic, replicas, "created the topic of the schemas"),
        }
        Ok(())
    }

    /// Checks that the records have one order, that none expire, and that none were cut off.
    pub(super) async fn check(&self, described: &TopicDescription) -> Result<(), Problem> {
        let (name, partitions) = (&self.settings.topic, described.partitions.len());
        if self.settings.skips_validation {
            return Ok(());
        }
        if partitions != 1 {
            return Err(Problem::Lasting(format!("{name} has {partitions} partitions, and must have one")));
        }
        let configs = self.admin.describe_configs(&[ConfigResource::new(ResourceType::Topic, name)]).await?;
        let entries = configs.into_values().next().transpose()?.unwrap_or_default();
        let policy = entries.into_iter().find(|entry| entry.name == POLICY).and_then(|entry| entry.value);
        if let Some(policy) = policy.filter(|policy| policy.trim() != "compact") {
            return Err(Problem::Lasting(format!(
                "{name} has {POLICY}={policy}, so schemas can expire: set {POLICY}=compact"
            )));
        }
        let asked = BTreeMap::from([(self.partition.clone(), OffsetSpec::Earliest)]);
        let listed = self.admin.list_offsets(&asked, IsolationLevel::ReadUncommitted).await?;
        match listed.into_values().next().transpose()?.and_then(|listed| listed.offset) {
            Some(start) if start.0 > 0 => Err(Problem::Lasting(format!(
                "the records of {name} before offset {start} were deleted, so schemas may be missing and their ids could be \
                 given again; kafkastore.topic.skip.validation=true accepts that"
            ))),
            _ => Ok(()),
        }
    }
}
