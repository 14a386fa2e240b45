//! Predicts the refusals of requests that have no validation mode, from the settings of the cluster and the rights of this user.
//!
//! A setting or a right that cannot be read causes no refusal: the request itself decides then.

use std::collections::{BTreeMap, BTreeSet};

use client::ClientError;
use client::admin::{
    Admin, ConfigEntry, ConfigResource, FencedBrokers, Outcomes, ResourceType, TopicDescription,
};
use client::producer::Acks;
use record_formats::sending::TopicRules;
use terminal::failure::{Failure, FailureClass};
use types::{ErrorCode, NodeId, PartitionIndex, REMOTE_LOG_METADATA_TOPIC};

use crate::connect::with_short_timeouts;
use crate::replicas::{MIN_IN_SYNC, TopicReplicas, Trouble};
use crate::rights::{self, DELETE, Right, WRITE};

const INTERNAL: &str = "it is an internal topic, whose records only the brokers change";

/// Describes the topics that DeleteTopics will delete, and has the expected errors for the others.
pub async fn of_deleting_topics(
    admin: &Admin,
    names: &[String],
) -> Result<Outcomes<String, TopicDescription>, ClientError> {
    let mut topics = described_with_right(admin, names, DELETE).await?;
    if controller_setting(&with_short_timeouts(admin), "delete.topic.enable").await.as_deref()
        == Some("false")
    {
        refuse(&mut topics, ErrorCode::TopicDeletionDisabled, "delete.topic.enable is false", &|_| true);
    }
    if topics.contains_key(REMOTE_LOG_METADATA_TOPIC) {
        let all = Vec::from_iter(admin.list_topics().await?.into_iter().map(|topic| topic.name));
        if let Some(tiered) = tiered_among(admin, &all).await.first() {
            let reason = format!(
                "it lists the remote segments of topics with remote.storage.enable=true, such as {tiered}"
            );
            refuse(&mut topics, ErrorCode::PolicyViolation, &reason, &|it| {
                it.name == REMOTE_LOG_METADATA_TOPIC
            });
        }
    }
    Ok(topics)
}

/// The topics among `names` that are known to be tiered.
pub(crate) async fn tiered_among(admin: &Admin, names: &[String]) -> BTreeSet<String> {
    if names.is_empty() {
        return BTreeSet::new();
    }
    let mut values = admin.topic_config_values(names, "remote.storage.enable").await.unwrap_or_default();
    values.retain(|name, value| balance::is_tiered(name, value));
    values.into_keys().collect()
}

/// Describes the topics in which DeleteRecords is allowed, and has the expected errors for the others.
pub(crate) async fn of_deleting_records(
    admin: &Admin,
    names: &[String],
) -> Result<Outcomes<String, TopicDescription>, ClientError> {
    let mut topics = described_with_right(admin, names, DELETE).await?;
    refuse(&mut topics, ErrorCode::InvalidTopicException, INTERNAL, &|topic| {
        config::INTERNAL_TOPICS.contains(&&*topic.name)
    });
    let policies = admin.topic_config_values(names, "cleanup.policy").await.unwrap_or_default();
    let reason = "cleanup.policy is compact; records can be deleted only if it also has delete";
    refuse(&mut topics, ErrorCode::PolicyViolation, reason, &|topic| {
        policies.get(&topic.name).is_some_and(|it| it.contains("compact") && !it.contains("delete"))
    });
    Ok(topics)
}

/// Checks that a topic takes records from this user, and returns the rules for single records. Without a `partition`, one partition
/// that takes records is enough.
///
/// # Errors
/// The error that a producer would get, with the right or the setting that causes it.
#[io::boxed]
pub async fn of_writing(
    admin: &Admin,
    name: &str,
    partition: Option<PartitionIndex>,
    acks: Acks,
) -> Result<TopicRules, Failure> {
    let mut topics = described_with_right(admin, &[name.to_owned()], WRITE).await?;
    refuse(&mut topics, ErrorCode::InvalidTopicException, INTERNAL, &|topic| topic.is_internal);
    let topic = topics.remove(name).transpose()?;
    let settings = topic_settings(admin, name).await.unwrap_or_default();
    let minimum = value(&settings, MIN_IN_SYNC).and_then(|it| it.parse().ok()).filter(|_| acks == Acks::All);
    if let Some((topic, minimum)) = topic.zip(minimum) {
        let replicas = TopicReplicas::new(topic, minimum, &BTreeMap::new());
        let mut targets =
            replicas.topic.partitions.iter().filter(|it| partition.is_none_or(|index| it.index == index));
        if targets.all(|it| matches!(replicas.trouble(it), Some(Trouble::UnderMinInSync | Trouble::Offline)))
        {
            let message = format!("topic {name}: {MIN_IN_SYNC} is {minimum}, and fewer replicas are in sync");
            return Err(Failure::new(FailureClass::Refused, ErrorCode::NotEnoughReplicas.name(), message));
        }
    }
    Ok(TopicRules::of(&settings))
}

/// The settings of a topic; `None` if they cannot be read.
pub async fn topic_settings(admin: &Admin, name: &str) -> Option<Vec<ConfigEntry>> {
    settings(admin, ConfigResource::new(ResourceType::Topic, name)).await
}

/// The settings of a resource; `None` if they cannot be read.
pub async fn settings(admin: &Admin, resource: ConfigResource) -> Option<Vec<ConfigEntry>> {
    admin.describe_configs(&[resource]).await.ok()?.into_values().next()?.ok()
}

/// The value of `key` in these settings.
pub fn value<'a>(settings: &'a [ConfigEntry], key: &str) -> Option<&'a str> {
    settings.iter().find(|entry| entry.name == key)?.value.as_deref()
}

/// A setting of the active controller. Clients of brokers can read it only if that controller is a broker, too.
async fn controller_setting(admin: &Admin, key: &str) -> Option<String> {
    let leader = admin.describe_quorum().await.ok()?.leader;
    let brokers = admin.describe_cluster(FencedBrokers::Excluded).await.ok()?.nodes;
    let id = brokers.iter().find(|broker| broker.id == leader)?.id;
    broker_setting(admin, id, key).await
}

/// A setting of a broker; `None` if it cannot be read.
pub async fn broker_setting(admin: &Admin, id: NodeId, key: &str) -> Option<String> {
    value(&settings(admin, ConfigResource::new(ResourceType::Broker, id.to_string())).await?, key)
        .map(str::to_owned)
}

#[io::boxed]
async fn described_with_right(
    admin: &Admin,
    names: &[String],
    right: Right,
) -> Result<Outcomes<String, TopicDescription>, ClientError> {
    let mut topics = admin.describe_topics(names).await?;
    for (name, error) in rights::denied_topics(admin, names, right).await {
        topics.insert(name, Err(error));
    }
    Ok(topics)
}

fn refuse(
    topics: &mut Outcomes<String, TopicDescription>,
    code: ErrorCode,
    reason: &str,
    is_refused: &dyn Fn(&TopicDescription) -> bool,
) {
    for (name, topic) in topics.iter_mut().filter(|(_, topic)| topic.as_ref().is_ok_and(is_refused)) {
        *topic = Err(ClientError::topic(format!("topic {name}"), code, Some(reason.to_owned())));
    }
}
