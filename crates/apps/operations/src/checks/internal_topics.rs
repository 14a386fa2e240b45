//! Checks the internal topics for settings that would harm other topics, and that Milena's brokers therefore ignore.

use client::ClientError;
use client::admin::{Admin, ConfigEntry, ConfigResource, ConfigSource, ResourceType};
use config::{INTERNAL_TOPICS, InternalRule};

use super::finding::{Finding, State};

/// One finding for each topic with such settings. Topics that do not exist, or that the user may not describe, are skipped.
pub(super) async fn check(admin: &Admin) -> Result<Vec<Finding>, ClientError> {
    let resources = INTERNAL_TOPICS.map(|topic| ConfigResource::new(ResourceType::Topic, topic));
    let described = admin.describe_configs(&resources).await?;
    Ok(described.iter().filter_map(|(topic, entries)| harmful(&topic.name, entries.as_ref().ok()?)).collect())
}

fn harmful(topic: &str, entries: &[ConfigEntry]) -> Option<Finding> {
    let (mut seen, mut help) = (Vec::new(), format!("milena config set topic {topic}"));
    for entry in entries.iter().filter(|entry| entry.source == ConfigSource::DynamicTopic) {
        let value = entry.value.as_deref().unwrap_or_default();
        if let Some(rule) = InternalRule::broken_by(topic, &entry.name, value) {
            seen.push(format!("{}={value}: {}", rule.key, rule.harm));
            help += &format!(" {}={}", rule.key, rule.safe);
        }
    }
    let text = format!("{topic} has harmful settings, which have no effect on Milena's brokers");
    (!seen.is_empty()).then(|| Finding::new("internal", State::Warning, text).seen(seen).help(help))
}
