//! OffsetFetch: the committed offsets of groups.

use std::collections::{BTreeMap, BTreeSet};

use protocol::messages::find_coordinator_request::FindCoordinatorRequest;
use protocol::messages::offset_fetch_request::{OffsetFetchRequest, OffsetFetchRequestGroup};
use protocol::messages::offset_fetch_response::OffsetFetchResponse;
use types::{LeaderEpoch, NodeId, Offset, PartitionIndex, TopicName, TopicPartition};

use super::coordinator::group_outcome;
use crate::admin::ask::Target;
use crate::admin::concurrently::{concurrently, each};
use crate::admin::{Admin, Outcomes, outcome};
use crate::error::ClientError;
use crate::error_subject::ErrorSubject;
use crate::find_coordinator::{self, CoordinatorKey};

/// The most groups in one request.
const BATCH: usize = 100;

/// Fewer groups than this are asked for singly, all at the same time.
const BATCHED_MIN: usize = 32;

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
        let mut answers = Vec::new();
        let mut left: BTreeSet<&String> = groups.iter().collect();
        if groups.len() >= BATCHED_MIN {
            for (group, offsets) in self.list_offsets_in_batches(groups).await {
                left.remove(&group);
                answers.push((group, Ok(Ok(offsets))));
            }
        }
        let asking = self.one_of(groups.len());
        let left: Vec<String> = left.into_iter().cloned().collect();
        let listed = left.iter().map(async |group| {
            let told = match asking.list_group_offsets(group).await {
                Err(error) if error.code().is_none() => Err(error),
                told => Ok(told),
            };
            (group.clone(), told)
        });
        answers.extend(concurrently(listed).await);
        each(answers)
    }

    /// Returns all committed offsets of a group. The result is empty if the group does not exist.
    ///
    /// ```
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
        let request = request(&[group.to_owned()]);
        let verdict = |answer: &OffsetFetchResponse| {
            answer.groups.first().map_or(answer.error_code, |group| group.error_code)
        };
        let answer = self.ask_coordinator_at(group, &request, NEWEST_BY_NAME, verdict).await?;
        group_outcome(group, verdict(&answer), None, "DESCRIBE")?;
        committed(group, answer)
    }

    /// The offsets of those groups for which batched requests succeed at the first attempt (KIP-699, KIP-709).
    async fn list_offsets_in_batches(&self, groups: &[String]) -> Vec<(String, CommittedOffsets)> {
        let mut coordinators: BTreeMap<NodeId, Vec<String>> = BTreeMap::new();
        for batch in groups.chunks(BATCH) {
            let first = find_coordinator::request(CoordinatorKey::Group(&batch[0]));
            let request = FindCoordinatorRequest { coordinator_keys: batch.to_vec(), ..first };
            let Ok(answer) = self.ask_once(Target::Any, &request, FindCoordinatorRequest::MAX_VERSION).await
            else {
                break;
            };
            for found in answer.coordinators.into_iter().filter(|found| found.error_code == 0) {
                coordinators.entry(NodeId(found.node_id)).or_default().push(found.key);
            }
        }
        coordinators.retain(|node, _| !self.excluded.contains(node));
        let asked = concurrently(coordinators.iter().map(|(node, groups)| self.fetch_batches(*node, groups)));
        asked.await.into_iter().flatten().collect()
    }

    async fn fetch_batches(&self, coordinator: NodeId, groups: &[String]) -> Vec<(String, CommittedOffsets)> {
        let mut listed = Vec::new();
        for batch in groups.chunks(BATCH) {
            let Ok(answer) = self.ask_once(Target::Node(coordinator), &request(batch), NEWEST_BY_NAME).await
            else {
                break;
            };
            for group in answer.groups.into_iter().filter(|group| group.error_code == 0) {
                let name = group.group_id.clone();
                let alone = OffsetFetchResponse { groups: vec![group], ..OffsetFetchResponse::default() };
                listed.extend(committed(&name, alone).ok().map(|offsets| (name, offsets)));
            }
        }
        listed
    }
}

/// The request for all offsets of these groups. Versions 1 to 7 ask only for the first group.
fn request(groups: &[String]) -> OffsetFetchRequest {
    let of_group = |group: &String| OffsetFetchRequestGroup {
        group_id: group.clone(),
        topics: None,
        ..Default::default()
    };
    OffsetFetchRequest {
        group_id: groups[0].clone(),
        topics: None,
        groups: groups.iter().map(of_group).collect(),
        ..OffsetFetchRequest::default()
    }
}

/// The offsets in a response for one group.
fn committed(group: &str, answer: OffsetFetchResponse) -> Result<CommittedOffsets, ClientError> {
    let mut committed = BTreeMap::new();
    for (topic, index, offset, epoch, metadata, code) in partitions(answer) {
        outcome(&format!("{}, {topic}-{index}", ErrorSubject::Group(group)), code, None, "DESCRIBE")?;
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
