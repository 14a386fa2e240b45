//! Commits offsets in this cluster, for a group of any type.

use net::client::ApiConnection;
use protocol::messages::alter_share_group_offsets_request::{
    AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsRequestPartition, AlterShareGroupOffsetsRequestTopic,
};
use protocol::messages::offset_commit_request::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use types::Uuid;

use crate::refusal::Refusal;
use crate::source::{GroupOffsets, SourceGroup};

/// Without a leader epoch, which consumers would compare with that of their metadata. Topics without an id are left out.
#[io::boxed]
pub(crate) async fn commit(
    coordinator: &ApiConnection,
    id_of: &(dyn Fn(&str) -> Option<Uuid> + Sync),
    group: &SourceGroup,
    offsets: &GroupOffsets,
) -> Result<(), Refusal> {
    let offsets: Vec<_> =
        offsets.iter().filter_map(|(name, offset)| Some((id_of(&name.topic)?, name, offset))).collect();
    let (topics, group_id) = (offsets.chunk_by(|a, b| a.0 == b.0), group.name.clone());
    let codes: Vec<i16> = if group.is_share {
        let topics = topics.map(|of_topic| {
            let partitions =
                of_topic.iter().map(|(_, name, (offset, _))| AlterShareGroupOffsetsRequestPartition {
                    partition_index: name.partition.0,
                    start_offset: offset.0,
                    ..Default::default()
                });
            AlterShareGroupOffsetsRequestTopic {
                topic_name: of_topic[0].1.topic.to_string(),
                partitions: partitions.collect(),
                ..Default::default()
            }
        });
        let response = coordinator
            .call(&AlterShareGroupOffsetsRequest { group_id, topics: topics.collect(), ..Default::default() })
            .await?;
        response
            .responses
            .iter()
            .flat_map(|it| &it.partitions)
            .map(|it| it.error_code)
            .chain([response.error_code])
            .collect()
    } else {
        let topics = topics.map(|of_topic| {
            let partitions =
                of_topic.iter().map(|(_, name, (offset, metadata))| OffsetCommitRequestPartition {
                    partition_index: name.partition.0,
                    committed_offset: offset.0,
                    committed_metadata: Some(metadata.clone()),
                    ..Default::default()
                });
            let (topic_id, name) = (of_topic[0].0, of_topic[0].1.topic.to_string());
            OffsetCommitRequestTopic {
                name,
                topic_id,
                partitions: partitions.collect(),
                ..Default::default()
            }
        });
        let response = coordinator
            .call(&OffsetCommitRequest { group_id, topics: topics.collect(), ..Default::default() })
            .await?;
        response.topics.iter().flat_map(|it| &it.partitions).map(|it| it.error_code).collect()
    };
    codes.into_iter().try_for_each(Refusal::check)
}
