//! Gives the topic of a captured table its retention if a consumer, such as a sink, has made the brokers create it first.

use client::admin::{
    Admin, ConfigChange, ConfigOperation, ConfigResource, ConfigSource, Effect, NewTopic, OffsetSpec,
    ResourceType,
};
use client::consumer::IsolationLevel;
use client::{ErrorCode, Offset, TopicPartition};
use connector::Fault;

use crate::definition::RETENTION_CHOICES;

/// Sets the configs of `wanted`, unless the topic has ever had a record, or has a retention of its own.
pub(super) async fn configure(admin: &Admin, wanted: &NewTopic) -> Result<(), Fault> {
    let resource = || ConfigResource::new(ResourceType::Topic, &*wanted.name);
    let entries = match admin.describe_configs(&[resource()]).await?.into_values().next().transpose() {
        // The worker has only just created the topic, or may not see its configs.
        Err(error)
            if matches!(
                error.code(),
                Some(ErrorCode::UnknownTopicOrPartition | ErrorCode::TopicAuthorizationFailed)
            ) =>
        {
            return Ok(());
        }
        entries => entries?.unwrap_or_default(),
    };
    let is_chosen = entries.iter().any(|entry| {
        entry.source == ConfigSource::DynamicTopic && RETENTION_CHOICES.contains(&entry.name.as_str())
    });
    if is_chosen || has_had_records(admin, &wanted.name).await? {
        return Ok(());
    }
    let set = |(name, value): &(String, String)| ConfigChange {
        name: name.clone(),
        operation: ConfigOperation::Set(value.clone()),
    };
    let changes = [(resource(), Vec::from_iter(wanted.configs.iter().map(set)))].into();
    let outcomes = admin.incremental_alter_configs(&changes, Effect::Apply).await?;
    Ok(outcomes.into_values().collect::<Result<(), _>>()?)
}

async fn has_had_records(admin: &Admin, topic: &str) -> Result<bool, Fault> {
    let described = admin.describe_topics(&[topic.to_owned()]).await?.into_values().next().transpose()?;
    let partitions = described.iter().flat_map(|it| &it.partitions);
    let asked = partitions.map(|it| (TopicPartition::new(topic, it.index.0), OffsetSpec::Latest)).collect();
    for end in admin.list_offsets(&asked, IsolationLevel::ReadUncommitted).await?.into_values() {
        if end?.offset != Some(Offset(0)) {
            return Ok(true);
        }
    }
    Ok(false)
}
