//! OffsetFetch: the committed offsets of groups.

use std::collections::BTreeMap;

use protocol::messages::offset_fetch_request::{OffsetFetchRequest, OffsetFetchRequestGroup};
use protocol::messages::offset_fetch_response::OffsetFetchResponse;
use types::{LeaderEpoch, Offset, PartitionIndex, TopicName, TopicPartition};

use super::coordinator::group_outcome;
use crate::admin::concurrently::{concurrently, each};
use crate::admin::{Admin, Outcomes, outcome};
use crate::error::ClientError;

/// The newest version with topic names. Later versions have topic ids only.
const NEWEST_BY_NAME: i16 = 9;

/// The committed offset of a group for a partition.
///
/// Example: [`Admin::list_group_offsets`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommittedOffset {
    /// The offset of the next record to read.
    pub offset: Offset,
    /// The leader epoch of the last record that was read; `None` if it was not committed.
    pub leader_epoch: Option<LeaderEpoch>,
    /// The text that was committed with the offset.
    pub metadata: String,
}

/// The committed offsets of a group, by partition.
///
/// Example: [`Admin::list_group_offsets`].
pub type CommittedOffsets = BTreeMap<TopicPartition, CommittedOffset>;

impl Admin {
    /// Returns all committed offsets of these groups. Their coordinators are asked at the same time.
    ///
    /// # Errors
    /// If no broker answers. For a group: the errors of [`Self::list_group_offsets`].
    #[io::boxed]
    pub async fn list_offsets_of_groups(
        &self,
        groups: &[String],
    ) -> Result<Outcomes<String, CommittedOffsets>, ClientError> {
        let asking = self.one_of(groups.len());
        let listed = groups.iter().map(async |group| {
            let told = match asking.list_group_offsets(group).await {
                Err(error) if error.code().is_none() => Err(error),
                told => Ok(told),
            };
            (group.clone(), told)
        });
        each(concurrently(listed).await)
    }

    /// Returns all committed offsets of a group. The result is empty if the group does not exist.
    ///
    /// ```
    /// # use client as milena_client;
    /// use milena_client::admin::Admin;
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     let admin = Admin::builder(servers).build()?;
    ///     for (partition, committed) in admin.list_group_offsets("readers").await? {
    ///         println!("{partition}: {}", committed.offset);
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If no broker answers, or the coordinator returns an error for the group or for a partition.
    #[io::boxed]
    pub async fn list_group_offsets(&self, group: &str) -> Result<CommittedOffsets, ClientError> {
        let request = OffsetFetchRequest {
            group_id: group.to_owned(),
            topics: None,
            groups: vec![OffsetFetchRequestGroup {
                group_id: group.to_owned(),
                topics: None,
                ..OffsetFetchRequestGroup::default()
            }],
            ..OffsetFetchRequest::default()
        };
        let verdict = |answer: &OffsetFetchResponse| {
            answer.groups.first().map_or(answer.error_code, |group| group.error_code)
        };
        let answer = self.ask_coordinator_at(group, &request, NEWEST_BY_NAME, verdict).await?;
        group_outcome(group, verdict(&answer), None, "DESCRIBE")?;
        let mut committed = BTreeMap::new();
        for (topic, index, offset, epoch, metadata, code) in partitions(answer) {
            outcome(&format!("group {group}, {topic}-{index}"), code, None, "DESCRIBE")?;
            if offset >= 0 {
                let epoch = Some(LeaderEpoch(epoch)).filter(|epoch| epoch.0 >= 0);
                committed.insert(
                    TopicPartition { topic: TopicName::from(topic), partition: PartitionIndex(index) },
                    CommittedOffset {
                        offset: Offset(offset),
                        leader_epoch: epoch,
                        metadata: metadata.unwrap_or_default(),
                    },
                );
            }
        }
        Ok(committed)
    }
}

type Row = (String, i32, i64, i32, Option<String>, i16);

/// Responses of versions 1 to 7 have one group, in top-level fields; later versions have a list of groups.
fn partitions(answer: OffsetFetchResponse) -> Vec<Row> {
    let of_groups = answer.groups.into_iter().flat_map(|group| group.topics).flat_map(|topic| {
        topic.partitions.into_iter().map(move |it| {
            let (index, offset) = (it.partition_index, it.committed_offset);
            (topic.name.clone(), index, offset, it.committed_leader_epoch, it.metadata, it.error_code)
        })
    });
    let of_one = answer.topics.into_iter().flat_map(|topic| {
        topic.partitions.into_iter().map(move |it| {
            let (index, offset) = (it.partition_index, it.committed_offset);
            (topic.name.clone(), index, offset, it.committed_leader_epoch, it.metadata, it.error_code)
        })
    });
    of_groups.chain(of_one).collect()
}
