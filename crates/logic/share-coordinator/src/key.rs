//! The name of a share partition.

use std::fmt;
use std::sync::Arc;

use types::{PartitionIndex, TopicIdPartition};

/// One partition as one share group reads it. The key's text, `group:topicId:partition`, decides which shard stores the state.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SharePartitionKey {
    /// The group.
    pub group_id: Arc<str>,
    /// The partition.
    pub partition: TopicIdPartition,
}

impl SharePartitionKey {
    /// Parses the text of a key, as FindCoordinator has it. The group id may contain colons.
    pub fn parse(text: &str) -> Option<Self> {
        let (rest, index) = text.rsplit_once(':')?;
        let (group_id, topic_id) =
            rest.rsplit_once(':').filter(|(group_id, _)| !group_id.trim().is_empty())?;
        let partition = TopicIdPartition {
            topic_id: topic_id.parse().ok()?,
            partition: PartitionIndex(index.parse().ok()?),
        };
        Some(Self { group_id: group_id.into(), partition })
    }
}

impl fmt::Display for SharePartitionKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}:{}", self.group_id, self.partition.topic_id, self.partition.partition)
    }
}
