//! The settings with which a topic deletes records that nobody has read. They matter where the topic is a queue of JMS.

use client::admin::{Admin, ConfigResource, ConfigSource, ResourceType};
use client::{ClientError, ErrorCode};

/// The keys that can delete records, with the values that do not.
pub const KEEPING: [(&str, &str); 3] =
    [("cleanup.policy", "delete"), ("retention.ms", "-1"), ("retention.bytes", "-1")];

/// A topic that deletes records.
pub struct Deleting {
    /// Its name.
    pub topic: String,
    /// Those that delete, as `KEY=VALUE, KEY=VALUE`.
    pub settings: String,
    /// Whether the topic inherits one of them from the brokers, so that nobody has chosen it for this topic.
    pub is_inherited: bool,
    /// The command that keeps the records.
    pub remedy: String,
}

/// Those of the topics that delete records, and an error for each that exists and cannot be described.
#[io::boxed]
pub async fn deleting(admin: &Admin, topics: &[&str]) -> Vec<Result<Deleting, ClientError>> {
    if topics.is_empty() {
        return Vec::new();
    }
    let resources = Vec::from_iter(topics.iter().map(|it| ConfigResource::new(ResourceType::Topic, *it)));
    let described = match admin.describe_configs(&resources).await {
        Ok(described) => described,
        Err(error) => return vec![Err(error)],
    };
    let mut found = Vec::new();
    for (ConfigResource { name: topic, .. }, entries) in described {
        let (mut settings, mut remedy) = (Vec::new(), format!("milena topic alter {topic}"));
        let mut is_inherited = false;
        for entry in entries.iter().flatten() {
            let value = entry.value.as_deref().unwrap_or_default();
            if let Some((key, kept)) = KEEPING.iter().find(|(key, kept)| *key == entry.name && *kept != value)
            {
                settings.push(format!("{key}={value}"));
                is_inherited |= entry.source != ConfigSource::DynamicTopic;
                remedy += &format!(" --config {key}={kept}");
            }
        }
        found.extend(
            entries.err().filter(|it| it.code() != Some(ErrorCode::UnknownTopicOrPartition)).map(Err),
        );
        found.extend(
            (!settings.is_empty())
                .then(|| Ok(Deleting { topic, settings: settings.join(", "), is_inherited, remedy })),
        );
    }
    found
}
