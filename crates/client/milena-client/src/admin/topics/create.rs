//! CreateTopics.

use protocol::messages::create_topics_request::{
    CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig, CreateTopicsRequest,
};
use types::{NodeId, Uuid};

use crate::admin::ask::Target;
use crate::admin::{Admin, Effect, Outcomes, outcome};
use crate::error::ClientError;

/// A topic to create.
///
/// Example: [`Admin::create_topics`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NewTopic {
    /// Its name.
    pub name: String,
    /// The number of partitions; `None`: the default of the brokers (`num.partitions`).
    pub partitions: Option<i32>,
    /// The number of replicas of each partition; `None`: the default of the brokers
    /// (`default.replication.factor`).
    pub replication_factor: Option<i16>,
    /// The replicas of each partition, the preferred leader first. If this is not empty, `partitions` and
    /// `replication_factor` are ignored.
    pub assignments: Vec<Vec<NodeId>>,
    /// Topic configs, as pairs of name and value. Omitted ones have the defaults of the brokers.
    pub configs: Vec<(String, String)>,
}

/// A topic that was created, or that passed the validation.
///
/// Example: [`Admin::create_topics`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CreatedTopic {
    /// The topic id; zero after [`Effect::ValidateOnly`], or if the brokers are too old to return it.
    pub id: Uuid,
    /// The number of partitions; `None` if the brokers do not return it.
    pub partitions: Option<i32>,
    /// The number of replicas of each partition; `None` if the brokers do not return it.
    pub replication_factor: Option<i16>,
}

impl Admin {
    /// Creates these topics, or only validates the request.
    ///
    /// ```
    /// use milena_client::admin::{Admin, Effect, NewTopic};
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     let admin = Admin::builder(servers).build()?;
    ///     let orders = NewTopic { name: "orders".to_owned(), partitions: Some(3), ..NewTopic::default() };
    ///     for (topic, created) in admin.create_topics(&[orders], Effect::Apply).await? {
    ///         println!("{topic} has the id {}", created?.id);
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If no broker answers. For a topic: TOPIC_ALREADY_EXISTS, INVALID_TOPIC_EXCEPTION, INVALID_PARTITIONS,
    /// INVALID_REPLICATION_FACTOR, INVALID_CONFIG, and others.
    #[io::boxed]
    pub async fn create_topics(
        &self,
        topics: &[NewTopic],
        effect: Effect,
    ) -> Result<Outcomes<String, CreatedTopic>, ClientError> {
        let request = CreateTopicsRequest {
            topics: topics.iter().map(creatable).collect(),
            timeout_ms: self.timeout_ms(),
            validate_only: effect.is_validate_only(),
            ..CreateTopicsRequest::default()
        };
        let answer = self
            .ask(Target::Any, &request, |answer| answer.topics.first().map_or(0, |it| it.error_code))
            .await?;
        let outcomes = answer.topics.into_iter().map(|topic| {
            let created = outcome(&topic.name, topic.error_code, topic.error_message, "CREATE").map(|()| {
                CreatedTopic {
                    id: topic.topic_id,
                    partitions: Some(topic.num_partitions).filter(|count| *count > 0),
                    replication_factor: Some(topic.replication_factor).filter(|count| *count > 0),
                }
            });
            (topic.name, created)
        });
        Ok(outcomes.collect())
    }
}

fn creatable(topic: &NewTopic) -> CreatableTopic {
    let is_assigned = !topic.assignments.is_empty();
    let assignments =
        topic.assignments.iter().enumerate().map(|(index, brokers)| CreatableReplicaAssignment {
            partition_index: index as i32,
            broker_ids: brokers.iter().map(|node| node.0).collect(),
            ..CreatableReplicaAssignment::default()
        });
    let configs = topic.configs.iter().map(|(name, value)| CreatableTopicConfig {
        name: name.clone(),
        value: Some(value.clone()),
        ..CreatableTopicConfig::default()
    });
    CreatableTopic {
        name: topic.name.clone(),
        num_partitions: if is_assigned { -1 } else { topic.partitions.unwrap_or(-1) },
        replication_factor: if is_assigned { -1 } else { topic.replication_factor.unwrap_or(-1) },
        assignments: assignments.collect(),
        configs: configs.collect(),
        ..CreatableTopic::default()
    }
}
