//! The settings with which a topic deletes records that nobody has read. They matter where the topic is a queue of JMS.

use client::ClientError;
use client::admin::{Admin, ConfigResource, ResourceType};

/// The keys that can delete records, with the values that do not.
pub const KEEPING: [(&str, &str); 3] =
    [("cleanup.policy", "delete"), ("retention.ms", "-1"), ("retention.bytes", "-1")];

/// A setting that deletes records.
pub struct Deleting {
    /// The topic that has it.
    pub topic: String,
    /// `KEY=VALUE`.
    pub setting: String,
    /// The command that keeps the records.
    pub remedy: String,
}

/// The deleting settings of those of the topics that the user may describe.
///
/// # Errors
/// If no broker answers.
#[io::boxed]
pub async fn deleting(admin: &Admin, topics: &[&str]) -> Result<Vec<Deleting>, ClientError> {
    let resources = Vec::from_iter(topics.iter().map(|it| ConfigResource::new(ResourceType::Topic, *it)));
    let mut found = Vec::new();
    for (ConfigResource { name: topic, .. }, entries) in admin.describe_configs(&resources).await? {
        for entry in entries.unwrap_or_default() {
            let value = entry.value.unwrap_or_default();
            if let Some((key, kept)) = KEEPING.iter().find(|(key, kept)| *key == entry.name && *kept != value)
            {
                let remedy = format!("milena topic alter {topic} --config {key}={kept}");
                found.push(Deleting { topic: topic.clone(), setting: format!("{key}={value}"), remedy });
            }
        }
    }
    Ok(found)
}
