//! Whether a record with a null value deletes its key.

use client::admin::Admin;
use operations::caller::Caller;

use super::ProduceArguments;

/// The warning for a tombstone in `topic`; `None` if the topic is compacted, or if its settings cannot be read.
pub async fn without_effect(admin: &Admin, topic: &str) -> Option<String> {
    let policies = admin.topic_config_values(&[topic.to_owned()], "cleanup.policy").await.ok()?;
    let policy = policies.get(topic).filter(|policy| !policy.contains("compact"))?;
    Some(format!(
        "topic {topic} is not compacted (cleanup.policy={policy}), so a tombstone deletes no earlier record of its key"
    ))
}

/// Warns if `--tombstones` deletes nothing in `topic`.
pub(super) async fn warn(arguments: &ProduceArguments, admin: &Admin, topic: &str) {
    if arguments.input.tombstones
        && let Some(warning) = without_effect(admin, topic).await
    {
        Caller::Shell.warn(warning);
    }
}
