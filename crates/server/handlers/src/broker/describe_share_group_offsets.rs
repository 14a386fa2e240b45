//! DescribeShareGroupOffsets (key 90), versions 0–1: how far share groups are in their partitions (KIP-932).
//!
//! v1 (KIP-1226) the lag. Broker listeners. Needs DESCRIBE on each group and on each topic; without a list of topics, the others are
//! omitted. A partition that the group has not read, or that does not exist, starts at −1.
//!
//! Errors of each group: UNSUPPORTED_VERSION (where `share.version` is 0), NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS,
//! COORDINATOR_NOT_AVAILABLE, GROUP_AUTHORIZATION_FAILED. Of each partition: COORDINATOR_NOT_AVAILABLE, LEADER_NOT_AVAILABLE,
//! TOPIC_AUTHORIZATION_FAILED.

use std::sync::Arc;

use broker::AppliedMetadata;
use broker::coordinators::groups::GroupCoordinator;
use broker::share_groups::{ShareGroups, ShareOffset};
use group_coordinator::share::{InitializedPartitions, by_topic};
use metadata::MetadataImage;
use net::Request;
use protocol::messages::describe_share_group_offsets_request::{
    DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsRequestGroup as AskedGroup,
};
use protocol::messages::describe_share_group_offsets_response::{
    DescribeShareGroupOffsetsResponse, DescribeShareGroupOffsetsResponseGroup as GroupOffsets,
    DescribeShareGroupOffsetsResponsePartition as PartitionOffset,
    DescribeShareGroupOffsetsResponseTopic as TopicOffsets,
};
use types::{ErrorCode, PartitionIndex, TopicIdPartition, Uuid};

use crate::authorizer::{Authorizer, Operation, Resource};
use crate::broker::common::{errors, mentions, shard_replies};
use crate::exchange::{self, Handled};

/// Asks the share coordinator and the leaders of the partitions.
pub(crate) fn handle(
    metadata: &AppliedMetadata,
    groups: &Arc<GroupCoordinator>,
    share_groups: &Arc<ShareGroups>,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: DescribeShareGroupOffsetsRequest = exchange::decode(request)?;
    mentions::check(body.groups.iter().flat_map(|group| {
        mentions::offsets(&group.group_id, group.topics.as_deref(), |it| (&it.topic_name, &it.partitions))
    }))?;
    let (groups, share_groups) = (groups.clone(), share_groups.clone());
    let call = Call {
        image: metadata.image(),
        groups,
        share_groups,
        authorizer: authorizer.clone(),
        request: exchange::without_body(request),
    };
    shard_replies::answer_later(&request.header, async move {
        let mut groups = Vec::with_capacity(body.groups.len());
        for asked in body.groups {
            let group = GroupOffsets { group_id: asked.group_id.clone(), ..Default::default() };
            groups.push(match call.describe(asked).await {
                Ok(topics) => GroupOffsets { topics, ..group },
                Err(error) => GroupOffsets { error_code: error.code(), ..group },
            });
        }
        DescribeShareGroupOffsetsResponse { groups, ..Default::default() }
    })
}

struct Call {
    image: Arc<MetadataImage>,
    groups: Arc<GroupCoordinator>,
    share_groups: Arc<ShareGroups>,
    authorizer: Authorizer,
    request: Request,
}

/// A topic of the answer. Its id is zero if it does not exist.
struct AskedTopic {
    name: String,
    id: Result<Uuid, ErrorCode>,
    partitions: Vec<PartitionIndex>,
}

impl Call {
    async fn describe(&self, asked: AskedGroup) -> Result<Vec<TopicOffsets>, ErrorCode> {
        if !self.share_groups.is_enabled() {
            return Err(ErrorCode::UnsupportedVersion);
        }
        if !self.may_describe(Resource::Group(&asked.group_id)) {
            return Err(ErrorCode::GroupAuthorizationFailed);
        }
        let topics: Vec<AskedTopic> = match asked.topics {
            Some(topics) => topics
                .into_iter()
                .map(|it| self.topic(it.topic_name, it.partitions.into_iter().map(PartitionIndex).collect()))
                .collect(),
            None => {
                let all = self
                    .groups
                    .ask(&asked.group_id, InitializedPartitions(asked.group_id.clone()))
                    .answer()
                    .await;
                let all = by_topic(&all.map_err(|error| errors::unavailable(&error))?).into_iter();
                let named = all.filter_map(|(id, partitions)| {
                    Some(self.topic(self.image.topics.by_id(id)?.name.to_string(), partitions))
                });
                named.filter(|topic| topic.id.is_ok()).collect()
            }
        };
        let ids = topics.iter().flat_map(|topic| {
            topic
                .partitions
                .iter()
                .filter_map(|&partition| Some(TopicIdPartition { topic_id: topic.id.ok()?, partition }))
        });
        let existing =
            ids.filter(|id| self.image.topics.partition(id.topic_id, id.partition).is_some()).collect();
        let offsets = self.share_groups.describe_offsets(&asked.group_id, existing).await;
        let described = topics.into_iter().map(|AskedTopic { name, id, partitions }| {
            let of = |partition| {
                id.and_then(|topic_id| {
                    offsets.get(&TopicIdPartition { topic_id, partition }).copied().transpose()
                })
            };
            let partitions =
                partitions.into_iter().map(|partition| to_offset(partition, of(partition))).collect();
            TopicOffsets {
                topic_name: name,
                topic_id: id.unwrap_or(Uuid::ZERO),
                partitions,
                ..Default::default()
            }
        });
        Ok(described.collect())
    }

    fn topic(&self, name: String, partitions: Vec<PartitionIndex>) -> AskedTopic {
        let id = self
            .may_describe(Resource::Topic(&name))
            .then(|| self.image.topics.id_of(&name).unwrap_or(Uuid::ZERO));
        AskedTopic { name, id: id.ok_or(ErrorCode::TopicAuthorizationFailed), partitions }
    }

    fn may_describe(&self, resource: Resource<'_>) -> bool {
        self.authorizer.allows(&self.request, Operation::Describe, resource)
    }
}

fn to_offset(index: PartitionIndex, offset: Result<Option<ShareOffset>, ErrorCode>) -> PartitionOffset {
    let none = PartitionOffset { partition_index: index.0, start_offset: -1, ..Default::default() };
    match offset {
        Ok(None) => none,
        Ok(Some(it)) => PartitionOffset {
            start_offset: it.start_offset.0,
            leader_epoch: it.leader_epoch.0,
            lag: it.lag.unwrap_or(-1),
            ..none
        },
        Err(error) => {
            PartitionOffset { error_code: error.code(), error_message: Some(error.to_string()), ..none }
        }
    }
}
