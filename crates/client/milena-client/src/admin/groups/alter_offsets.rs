//! Changes the committed offsets of a group without members: an OffsetCommit request with no member id.

use std::collections::BTreeMap;

use protocol::messages::offset_commit_request::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use protocol::messages::offset_commit_response::OffsetCommitResponse;
use types::{LeaderEpoch, Offset, PartitionIndex, TopicName, TopicPartition};

use crate::admin::{Admin, Outcomes, outcome};
use crate::consumer::ConsumerGroupMetadata;
use crate::error::ClientError;
use crate::error_subject::ErrorSubject;

/// The newest version with topic names. Later versions have topic ids only.
const NEWEST_BY_NAME: i16 = 9;

/// An offset to commit for a partition.
///
/// Example: [`Admin::alter_group_offsets`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OffsetToCommit {
    /// The offset of the next record to read.
    pub offset: Offset,
    /// The leader epoch of the last record that was read, if it is known.
    pub leader_epoch: Option<LeaderEpoch>,
    /// Any text to store with the offset.
    pub metadata: String,
}

impl Admin {
    /// Commits these offsets for a group that has no members. The group is created if it does not exist.
    ///
    /// ```
    /// use std::collections::BTreeMap;
    /// use milena_client::admin::{Admin, OffsetToCommit};
    /// use milena_client::{Offset, TopicPartition};
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     # node.client("setup").topic("orders", milena_client::AutoCreate::Allowed).await?;
    ///     let admin = Admin::builder(servers).build()?;
    ///     let first = OffsetToCommit { offset: Offset(0), leader_epoch: None, metadata: String::new() };
    ///     let offsets = BTreeMap::from([(TopicPartition::new("orders", 0), first)]);
    ///     for (partition, altered) in admin.alter_group_offsets("readers", &offsets).await? {
    ///         println!("{partition}: {altered:?}");
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If no broker answers. For a partition: UNKNOWN_MEMBER_ID if the group has members,
    /// UNKNOWN_TOPIC_OR_PARTITION, and others.
    #[io::boxed]
    pub async fn alter_group_offsets(
        &self,
        group: &str,
        offsets: &BTreeMap<TopicPartition, OffsetToCommit>,
    ) -> Result<Outcomes<TopicPartition, ()>, ClientError> {
        self.commit_offsets_as(&ConsumerGroupMetadata::of_group(group), offsets).await
    }

    /// Commits offsets with the identity of `member`.
    pub(crate) async fn commit_offsets_as(
        &self,
        member: &ConsumerGroupMetadata,
        offsets: &BTreeMap<TopicPartition, OffsetToCommit>,
    ) -> Result<Outcomes<TopicPartition, ()>, ClientError> {
        let group = member.group_id.as_str();
        let mut topics: BTreeMap<&TopicName, Vec<OffsetCommitRequestPartition>> = BTreeMap::new();
        for (partition, commit) in offsets {
            topics.entry(&partition.topic).or_default().push(OffsetCommitRequestPartition {
                partition_index: partition.partition.0,
                committed_offset: commit.offset.0,
                committed_leader_epoch: commit.leader_epoch.map_or(-1, |epoch| epoch.0),
                committed_metadata: Some(commit.metadata.clone()),
                ..OffsetCommitRequestPartition::default()
            });
        }
        let topics = topics.into_iter().map(|(name, partitions)| OffsetCommitRequestTopic {
            name: name.to_string(),
            partitions,
            ..OffsetCommitRequestTopic::default()
        });
        let request = OffsetCommitRequest {
            group_id: group.to_owned(),
            generation_id_or_member_epoch: member.generation_id,
            member_id: member.member_id.clone(),
            group_instance_id: member.group_instance_id.clone(),
            retention_time_ms: -1,
            topics: topics.collect(),
            ..OffsetCommitRequest::default()
        };
        let first_error = |answer: &OffsetCommitResponse| {
            let mut partitions = answer.topics.iter().flat_map(|topic| &topic.partitions);
            partitions.next().map_or(0, |partition| partition.error_code)
        };
        let answer = self.ask_coordinator_at(group, &request, NEWEST_BY_NAME, first_error).await?;
        let mut altered = Outcomes::new();
        for topic in answer.topics {
            for answered in topic.partitions {
                let index = PartitionIndex(answered.partition_index);
                let partition = TopicPartition { topic: topic.name.as_str().into(), partition: index };
                let subject = format!("{}, {partition}", ErrorSubject::Group(group));
                altered.insert(partition, outcome(&subject, answered.error_code, None, "READ"));
            }
        }
        Ok(altered)
    }
}
