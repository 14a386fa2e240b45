//! The topics of destinations. The server uses them with its own login, after it has asked the brokers for the user's rights.

use std::collections::BTreeMap;
use std::slice;
use std::sync::Arc;
use std::time::Duration;

use amqp_model::{Condition, Error, Opening, Right, TopicFacts, colliding_topic};
use client::admin::acls::AclOperation;
use client::admin::{Admin, Effect, FencedBrokers, NewTopic, OffsetSpec};
use client::{AutoCreate, ClientError, ErrorCode, NetworkClient, TopicMetadata, TopicPartition};
use connection::retention::{self, Deleting};
use connector::clients::growing_factor;
use tokio::sync::OnceCell;
use tokio::time::{Instant, sleep, timeout};

use crate::settings::Settings;

/// All frames of a connection wait for its question.
const OPENING_TIME: Duration = Duration::from_secs(30);
/// A leader that needs longer for its offsets may have failed. The topic is then opened without them.
const OFFSETS_TIME: Duration = Duration::from_secs(5);

pub(crate) struct Topics {
    pub(crate) settings: Arc<Settings>,
    pub(crate) admin: Admin,
    is_apache_kafka: OnceCell<bool>,
}

impl Topics {
    pub(crate) fn new(settings: Arc<Settings>) -> Self {
        Self { admin: Admin::new(own_client(&settings)), settings, is_apache_kafka: OnceCell::new() }
    }

    /// Describes a topic, which is created if it is missing. Without a user, the server acts for itself.
    pub(crate) async fn open(&self, opening: &Opening, user: Option<&Admin>) -> Result<TopicFacts, Error> {
        let opened = async {
            match self.open_as(opening, &opening.topic, user).await {
                Err(Refusal::Cluster(error)) if error.code() == Some(ErrorCode::InvalidTopicException) => {
                    self.open_as(opening, &colliding_topic(&opening.name), user).await
                }
                opened => opened,
            }
        };
        let late = || {
            Condition::InternalError
                .because(format!("the brokers do not respond for the topic {}", opening.topic))
        };
        match timeout(OPENING_TIME, opened).await.map_err(|_| late())? {
            Ok(facts) => Ok(facts),
            Err(Refusal::User(error)) => Err(error),
            Err(Refusal::Cluster(error)) => Err(refused(&error)),
        }
    }

    async fn open_as(
        &self,
        opening: &Opening,
        topic: &str,
        user: Option<&Admin>,
    ) -> Result<TopicFacts, Refusal> {
        if let Some((user, right)) = user.zip(opening.right) {
            let allowed = user.authorized_operations_on_names(&[topic.to_owned()]).await?;
            if !has_right(allowed.get(topic), right) {
                return Err(Refusal::User(denied(&format!("{right:?}"), topic)));
            }
        }
        let client = self.admin.client();
        // The topic may have been deleted a moment ago.
        if let Some(known) = client.known_topic(topic).filter(|_| opening.is_open)
            && let Ok((facts, true)) = timeout(Duration::from_secs(1), self.facts_of(known, false)).await
        {
            return self.checked(opening, facts).await;
        }
        let is_created = self.look_up(topic).await?.is_none() && self.create(topic, user).await?;
        let facts = self.await_facts(topic).await?;
        self.checked(opening, TopicFacts { is_created, ..facts }).await
    }

    /// Asks a broker. The client's cache also keeps topics that have been deleted.
    pub(crate) async fn look_up(&self, topic: &str) -> Result<Option<Arc<TopicMetadata>>, ClientError> {
        match self.admin.client().refresh(&[topic.into()], AutoCreate::Forbidden).await {
            Err(error) if error.code() == Some(ErrorCode::UnknownTopicOrPartition) => Ok(None),
            Err(error) if !error.is_retriable() => Err(error),
            _ => self.admin.client().topic(topic, AutoCreate::Forbidden).await.map(Some),
        }
    }

    /// Whether the controller has a topic. A broker that does not know the topic may only be behind.
    pub(crate) async fn exists(&self, topic: &str) -> bool {
        let probe = NewTopic { name: topic.to_owned(), ..NewTopic::default() };
        let outcomes = self.admin.create_topics(&[probe], Effect::ValidateOnly).await.unwrap_or_default();
        outcomes
            .into_values()
            .any(|it| it.is_err_and(|error| error.code() == Some(ErrorCode::TopicAlreadyExists)))
    }

    /// Not every broker knows a new topic at once, not even its leader.
    async fn await_facts(&self, topic: &str) -> Result<TopicFacts, ClientError> {
        let started_at = Instant::now();
        loop {
            if let Some(found) = self.look_up(topic).await?
                && let (facts, is_complete) = self.facts_of(found, true).await
                && (is_complete || started_at.elapsed() >= OFFSETS_TIME)
            {
                return Ok(facts);
            }
            sleep(Duration::from_millis(10).max(started_at.elapsed() / 10)).await;
        }
    }

    /// The topic for the state. Its small segments are compacted soon, so that a start has little to read.
    pub(crate) async fn for_state(&self) -> Result<NewTopic, ClientError> {
        let configs = [("cleanup.policy", "compact"), ("segment.bytes", "16777216")];
        self.durable(NewTopic {
            name: self.settings.state_topic(),
            partitions: Some(1),
            replication_factor: self.settings.new_topic.replication_factor,
            configs: configs.map(|(key, value)| (key.to_owned(), value.to_owned())).into(),
            ..NewTopic::default()
        })
        .await
    }

    /// Returns false if somebody else was faster.
    async fn create(&self, name: &str, user: Option<&Admin>) -> Result<bool, Refusal> {
        let topic =
            self.durable(NewTopic { name: name.to_owned(), ..self.settings.new_topic.clone() }).await?;
        let code = async |admin: &Admin, effect| {
            admin
                .create_topics(slice::from_ref(&topic), effect)
                .await
                .map(|it| it.into_values().find_map(Result::err))
        };
        if let Some(user) = user
            && code(user, Effect::ValidateOnly)
                .await?
                .is_some_and(|it| it.code() == Some(ErrorCode::TopicAuthorizationFailed))
        {
            return Err(Refusal::User(denied("Create", name)));
        }
        match code(&self.admin, Effect::Apply).await? {
            Some(error) if error.code() != Some(ErrorCode::TopicAlreadyExists) => Err(error.into()),
            existed => Ok(existed.is_none()),
        }
    }

    /// Chooses the replicas, unless the settings have. Apache Kafka syncs a single replica only with `flush.messages`.
    async fn durable(&self, mut topic: NewTopic) -> Result<NewTopic, ClientError> {
        let brokers = self.admin.describe_cluster(FencedBrokers::Included).await?.nodes.len();
        let replicas = topic.replication_factor.unwrap_or(brokers.clamp(1, 3) as i16);
        if topic.replication_factor.is_none() {
            topic.replication_factor = growing_factor(&self.admin, &topic.name, replicas).await?;
        }
        if (replicas == 1 || brokers == 1)
            && topic.configs.iter().all(|(key, _)| key != "flush.messages")
            && self.is_apache_kafka().await?
        {
            topic.configs.push(("flush.messages".to_owned(), "1".to_owned()));
        }
        Ok(topic)
    }

    /// Apache Kafka closes the connection at a request of Milena's, so this is asked once, with a separate client.
    async fn is_apache_kafka(&self) -> Result<bool, ClientError> {
        let ask = || async {
            let status = Admin::new(own_client(&self.settings)).backup_status().await?;
            Ok(status.failures.values().any(|it| matches!(it, ClientError::NotMilena { .. })))
        };
        self.is_apache_kafka.get_or_try_init(ask).await.copied()
    }

    /// Rejects a topic whose inherited retention would delete waiting messages. A value that is set on the topic is its owner's choice.
    async fn checked(&self, opening: &Opening, facts: TopicFacts) -> Result<TopicFacts, Refusal> {
        if !opening.checks_retention || facts.is_created {
            return Ok(facts);
        }
        let reason = match retention::deleting(&self.admin, &[&facts.topic]).await.pop() {
            Some(Ok(Deleting { topic, settings, remedy, is_inherited: true })) => format!(
                "the topic {topic} has {settings}, which deletes messages that nobody has received; run `{remedy}`, or set these values on the topic to accept that"
            ),
            Some(Err(error)) => format!(
                "the retention of the topic {} is unknown, and may delete messages that nobody has received; the server's user needs DescribeConfigs: {error}",
                facts.topic
            ),
            _ => return Ok(TopicFacts { is_retention_checked: true, ..facts }),
        };
        Err(Refusal::User(Condition::NotAllowed.because(reason)))
    }

    pub(crate) async fn facts_of(&self, topic: Arc<TopicMetadata>, needs_starts: bool) -> (TopicFacts, bool) {
        self.facts(&[topic], needs_starts).await.remove(0)
    }

    /// In the order of the topics, each with whether all its leaders have responded. Each leader is asked once, so that nobody waits
    /// for the return of an unavailable partition.
    pub(crate) async fn facts(
        &self,
        topics: &[Arc<TopicMetadata>],
        needs_starts: bool,
    ) -> Vec<(TopicFacts, bool)> {
        let mut by_leader = BTreeMap::<_, Vec<_>>::new();
        for topic in topics {
            for (leader, index) in topic.partitions.iter().filter_map(|it| Some((it.leader?, it.index))) {
                by_leader.entry(leader).or_default().push(TopicPartition::new(topic.name.clone(), index));
            }
        }
        let list = async |spec: OffsetSpec| {
            let answers = self.admin.list_offsets_by_leader(&by_leader, spec).await;
            BTreeMap::from_iter(answers.into_values().flatten().flatten().map(|(it, offset)| (it, offset.0)))
        };
        let listed = async {
            let starts = if needs_starts { Some(list(OffsetSpec::Earliest).await) } else { None };
            (starts, list(OffsetSpec::Latest).await)
        };
        let (starts, ends) = timeout(OFFSETS_TIME, listed).await.unwrap_or_default();
        let of_topic = |topic: &Arc<TopicMetadata>| {
            let range = |index| {
                let partition = TopicPartition::new(topic.name.clone(), index);
                Some(*starts.as_ref().map_or(Some(&0), |it| it.get(&partition))?..*ends.get(&partition)?)
            };
            let partitions = Vec::from_iter(topic.partitions.iter().map(|it| range(it.index)));
            let is_complete = topic
                .partitions
                .iter()
                .zip(&partitions)
                .all(|(it, range)| it.leader.is_none() || range.is_some());
            let facts = TopicFacts {
                topic: Arc::from(&*topic.name),
                id: *topic.id.as_bytes(),
                is_created: false,
                is_retention_checked: false,
                partitions,
            };
            (facts, is_complete)
        };
        topics.iter().map(of_topic).collect()
    }
}

enum Refusal {
    User(Error),
    Cluster(ClientError),
}

impl From<ClientError> for Refusal {
    fn from(error: ClientError) -> Self {
        Self::Cluster(error)
    }
}

/// With its own connections. A broker would create a missing topic with the retention of the cluster.
pub(crate) fn own_client(settings: &Settings) -> NetworkClient {
    NetworkClient::without_auto_creation(settings.client.clone())
}

pub(crate) fn has_right(operations: Option<&u32>, right: Right) -> bool {
    let needed = if right == Right::Read { AclOperation::Read } else { AclOperation::Write };
    operations.is_some_and(|bits| needed.is_in(*bits))
}

pub(crate) fn denied(operation: &str, topic: &str) -> Error {
    let command = format!("milena acl allow USER {} --topic {topic}", operation.to_lowercase());
    Condition::UnauthorizedAccess
        .because(format!("the user lacks the {operation} permission on the topic {topic}: {command}"))
}

/// What a client is told about an error of the server's own request.
pub(crate) fn refused(error: &ClientError) -> Error {
    match error.code() {
        _ if connector::clients::is_about_record(error) => {
            Condition::MessageSizeExceeded.because(error.to_string())
        }
        Some(ErrorCode::TopicAuthorizationFailed) => Condition::UnauthorizedAccess.because(format!(
            "the server's own user: {error}; milena acl allow amqp all --topic TOPIC mends that"
        )),
        _ => Condition::InternalError.because(error.to_string()),
    }
}
