//! Whether a changelog still has all rows of a store that is rebuilt from it.

use topology::InternalTopic;
use types::{Offset, TopicPartition};

use crate::error::StreamsError;
use crate::shared::Shared;

const POLICY: &str = "cleanup.policy";

/// Fails if a changelog that should be compacted is not, and has lost the records before `start`.
///
/// Operators set `compact,delete` on purpose, to let old rows expire, so that policy gets only a warning.
pub(super) async fn check(
    shared: &Shared,
    changelog: &InternalTopic,
    partition: &TopicPartition,
    start: Offset,
) -> Result<(), StreamsError> {
    if start == Offset(0) || changelog.configs.get(POLICY).is_none_or(|declared| declared != "compact") {
        return Ok(());
    }
    let policies =
        shared.admin.topic_config_values(&[changelog.name.to_string()], POLICY).await.unwrap_or_default();
    match policies.get(&*changelog.name).map(String::as_str) {
        Some("compact") => {}
        Some("delete") if !shared.settings.allows_recreated_topics => {
            return Err(StreamsError::Topics(format!(
                "the changelog {partition} has {POLICY}=delete, and has lost the rows before offset {start}; reset the \
                 application, or set {POLICY}=compact to continue without them"
            )));
        }
        policy => {
            tracing::warn!(%partition, %start, policy, "the changelog has lost its oldest records, and the store may be missing rows")
        }
    }
    Ok(())
}
