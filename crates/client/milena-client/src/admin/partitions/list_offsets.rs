//! ListOffsets, with all kinds of [`OffsetSpec`].

use std::collections::BTreeMap;

use protocol::messages::list_offsets_request::ListOffsetsRequest;
use types::{LeaderEpoch, NodeId, Offset, TopicPartition};

use crate::admin::ask::Target;
use crate::admin::concurrently::concurrently;
use crate::admin::{Admin, Outcomes, outcome};
use crate::consumer::IsolationLevel;
use crate::error::ClientError;
use crate::list_offsets;

pub use crate::list_offsets::OffsetSpec;

/// The offset that ListOffsets found in a partition.
///
/// Example: [`admin`](crate::admin).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ListedOffset {
    /// The offset; `None` if no record matches.
    pub offset: Option<Offset>,
    /// The timestamp of the record in milliseconds since 1970; `None` if the query was not about timestamps.
    pub timestamp_ms: Option<i64>,
    /// The leader epoch of the record, if the broker reports it.
    pub leader_epoch: Option<LeaderEpoch>,
}

impl Admin {
    /// Finds one offset in each of these partitions, such as the earliest, the latest, or the first one at a
    /// timestamp. With `ReadCommitted`, the latest offset is the last stable offset.
    ///
    /// # Errors
    /// If no broker answers. For a partition: its leader did not answer, UNKNOWN_TOPIC_OR_PARTITION,
    /// LEADER_NOT_AVAILABLE, and others.
    #[io::boxed]
    pub async fn list_offsets(
        &self,
        queries: &BTreeMap<TopicPartition, OffsetSpec>,
        isolation_level: IsolationLevel,
    ) -> Result<Outcomes<TopicPartition, ListedOffset>, ClientError> {
        let request = |partitions: &[TopicPartition]| {
            let questions = partitions.iter().filter_map(|partition| {
                Some((partition.clone(), LeaderEpoch::NONE, *queries.get(partition)?))
            });
            ListOffsetsRequest {
                timeout_ms: self.timeout_ms(),
                ..list_offsets::request(isolation_level, questions)
            }
        };
        self.ask_leaders(queries.keys().cloned(), request, |answer| {
            let found = list_offsets::answers(answer).map(|(partition, found)| {
                let listed = ListedOffset {
                    offset: Some(Offset(found.offset)).filter(|offset| offset.0 >= 0),
                    timestamp_ms: Some(found.timestamp).filter(|timestamp| *timestamp >= 0),
                    leader_epoch: Some(LeaderEpoch(found.leader_epoch)).filter(|epoch| epoch.0 >= 0),
                };
                let outcome =
                    outcome(&partition.to_string(), found.error_code, None, "DESCRIBE").map(|()| listed);
                (partition, outcome)
            });
            found.collect()
        })
        .await
    }

    /// Asks each of these brokers once for the offsets of the partitions that it leads, with `read_uncommitted`. Unlike
    /// [`Self::list_offsets`], this neither requests nor caches the metadata of the topics.
    ///
    /// The result has an error for a broker that does not answer, and omits a partition for which the broker returns no offset.
    #[io::boxed]
    pub async fn list_offsets_by_leader(
        &self,
        leaders: &BTreeMap<NodeId, Vec<TopicPartition>>,
        spec: OffsetSpec,
    ) -> Outcomes<NodeId, Vec<(TopicPartition, Offset)>> {
        let mut asked = Vec::new();
        for (leader, partitions) in leaders {
            let questions = partitions.iter().map(|partition| (partition.clone(), LeaderEpoch::NONE, spec));
            let request = ListOffsetsRequest {
                timeout_ms: self.timeout_ms(),
                ..list_offsets::request(IsolationLevel::ReadUncommitted, questions)
            };
            asked.push(async move {
                let answer =
                    self.ask_once(Target::Node(*leader), &request, ListOffsetsRequest::MAX_VERSION).await?;
                let known =
                    list_offsets::answers(answer).filter(|(_, it)| it.error_code == 0 && it.offset >= 0);
                Ok::<Vec<_>, ClientError>(
                    known.map(|(partition, it)| (partition, Offset(it.offset))).collect(),
                )
            });
        }
        let answers = concurrently(asked).await;
        leaders.keys().copied().zip(answers).collect()
    }
}
