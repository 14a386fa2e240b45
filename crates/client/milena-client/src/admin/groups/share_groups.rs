//! Share groups (KIP-932): their members and their offsets. They are listed and deleted like other groups.

use std::collections::{BTreeMap, BTreeSet};

use protocol::messages::alter_share_group_offsets_request::{
    AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsRequestPartition as AlteredPartition,
    AlterShareGroupOffsetsRequestTopic as AlteredTopic,
};
use protocol::messages::delete_share_group_offsets_request::{
    DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsRequestTopic as DeletedTopic,
};
use protocol::messages::describe_share_group_offsets_request::{
    DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsRequestGroup as AskedGroup,
};
use protocol::messages::share_group_describe_request::ShareGroupDescribeRequest;
use protocol::messages::share_group_describe_response::Member;
use types::{LeaderEpoch, Offset, PartitionIndex, TopicPartition};

use super::coordinator::{group_outcome, not_answered};
use super::describe::{GroupDescription, GroupEpochs, GroupMember, MemberTarget};
use crate::admin::concurrently::{Answered, concurrently, each};
use crate::admin::{Admin, Outcomes, outcome};
use crate::error::ClientError;
use crate::error_subject::ErrorSubject;

/// How far a share group is in a partition.
///
/// Example: [`Admin::list_share_group_offsets`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ShareOffset {
    /// All records before it are done with; `None` until a member has asked for the partition.
    pub start_offset: Option<Offset>,
    /// The epoch of the partition's leader that has read the group's state last.
    pub leader_epoch: Option<LeaderEpoch>,
    /// The number of records that are not done with, if the brokers know it (KIP-1226).
    pub lag: Option<i64>,
}

impl Admin {
    /// Describes share groups. Their `protocol_type` is `share`, and several members may have the same partition.
    ///
    /// # Errors
    /// If no broker answers. For a group: GROUP_ID_NOT_FOUND if it does not exist or is of another type.
    #[io::boxed]
    pub async fn describe_share_groups(
        &self,
        groups: &[String],
    ) -> Result<Outcomes<String, GroupDescription>, ClientError> {
        let asking = self.one_of(groups.len());
        each(
            concurrently(
                groups.iter().map(async |group| (group.clone(), asking.describe_share_group(group).await)),
            )
            .await,
        )
    }

    #[io::boxed]
    async fn describe_share_group(&self, group: &str) -> Answered<GroupDescription> {
        let request = ShareGroupDescribeRequest { group_ids: vec![group.to_owned()], ..Default::default() };
        let answer = self
            .ask_coordinator(group, &request, |answer| answer.groups.first().map_or(0, |it| it.error_code))
            .await?;
        let found =
            answer.groups.into_iter().next().ok_or_else(|| not_answered("ShareGroupDescribe", group))?;
        if let Err(error) = group_outcome(group, found.error_code, found.error_message, "DESCRIBE") {
            return Ok(Err(error));
        }
        Ok(Ok(GroupDescription {
            group: found.group_id,
            state: found.group_state,
            epochs: Some(GroupEpochs { group: found.group_epoch, assignment: found.assignment_epoch }),
            protocol_type: "share".to_owned(),
            protocol: found.assignor_name,
            coordinator: self.group_coordinator(group).await?,
            members: found.members.into_iter().map(member).collect(),
        }))
    }

    /// Returns the offsets of a share group in all its partitions. The result is empty if the group does not exist.
    ///
    /// ```
    /// async fn print_lags(admin: &milena_client::admin::Admin) -> Result<(), milena_client::ClientError> {
    ///     for (partition, offset) in admin.list_share_group_offsets("workers").await? {
    ///         println!("{partition}: {:?} records to do", offset?.lag);
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If the coordinator does not answer or refuses the request. For a partition: its leader or its share coordinator is not available.
    #[io::boxed]
    pub async fn list_share_group_offsets(
        &self,
        group: &str,
    ) -> Result<Outcomes<TopicPartition, ShareOffset>, ClientError> {
        let groups = vec![AskedGroup { group_id: group.to_owned(), topics: None, ..Default::default() }];
        let request = DescribeShareGroupOffsetsRequest { groups, ..Default::default() };
        let answer = self
            .ask_coordinator(group, &request, |answer| answer.groups.first().map_or(0, |it| it.error_code))
            .await?;
        let found = answer
            .groups
            .into_iter()
            .next()
            .ok_or_else(|| not_answered("DescribeShareGroupOffsets", group))?;
        group_outcome(group, found.error_code, found.error_message, "DESCRIBE")?;
        let mut offsets = Outcomes::new();
        for topic in found.topics {
            for it in topic.partitions {
                let partition = TopicPartition::new(topic.topic_name.as_str(), it.partition_index);
                let is_started = it.start_offset >= 0;
                let offset = ShareOffset {
                    start_offset: is_started.then_some(Offset(it.start_offset)),
                    leader_epoch: (is_started && it.leader_epoch >= 0)
                        .then_some(LeaderEpoch(it.leader_epoch)),
                    lag: (is_started && it.lag >= 0).then_some(it.lag),
                };
                let result = outcome(
                    &format!("{}, {partition}", ErrorSubject::Group(group)),
                    it.error_code,
                    it.error_message,
                    "DESCRIBE",
                );
                offsets.insert(partition, result.map(|()| offset));
            }
        }
        Ok(offsets)
    }

    /// [`Self::list_share_group_offsets`] for several groups. Their coordinators are asked at the same time.
    #[io::boxed]
    pub async fn list_offsets_of_share_groups(
        &self,
        groups: &[String],
    ) -> Outcomes<String, Outcomes<TopicPartition, ShareOffset>> {
        let asking = self.one_of(groups.len());
        concurrently(
            groups.iter().map(async |group| (group.clone(), asking.list_share_group_offsets(group).await)),
        )
        .await
        .into_iter()
        .collect()
    }

    /// Lets a share group without members start at these offsets: all records from there on are delivered again. The group is created
    /// if it does not exist.
    ///
    /// # Errors
    /// If the coordinator does not answer; NON_EMPTY_GROUP; GROUP_ID_NOT_FOUND for a group of another type. For a partition:
    /// UNKNOWN_TOPIC_OR_PARTITION, and others.
    #[io::boxed]
    pub async fn alter_share_group_offsets(
        &self,
        group: &str,
        offsets: &BTreeMap<TopicPartition, Offset>,
    ) -> Result<Outcomes<TopicPartition, ()>, ClientError> {
        let mut topics = BTreeMap::<_, Vec<_>>::new();
        for (it, offset) in offsets {
            topics.entry(&it.topic).or_default().push(AlteredPartition {
                partition_index: it.partition.0,
                start_offset: offset.0,
                ..Default::default()
            });
        }
        let topics = topics.into_iter().map(|(name, partitions)| AlteredTopic {
            topic_name: name.to_string(),
            partitions,
            ..Default::default()
        });
        let request = AlterShareGroupOffsetsRequest {
            group_id: group.to_owned(),
            topics: topics.collect(),
            ..Default::default()
        };
        let answer = self.ask_coordinator(group, &request, |answer| answer.error_code).await?;
        group_outcome(group, answer.error_code, answer.error_message, "READ")?;
        let mut altered = Outcomes::new();
        for topic in answer.responses {
            for it in topic.partitions {
                let partition = TopicPartition::new(topic.topic_name.as_str(), it.partition_index);
                let result = outcome(
                    &format!("{}, {partition}", ErrorSubject::Group(group)),
                    it.error_code,
                    it.error_message,
                    "READ",
                );
                altered.insert(partition, result);
            }
        }
        Ok(altered)
    }

    /// Lets a share group without members forget these topics.
    ///
    /// # Errors
    /// If the coordinator does not answer; NON_EMPTY_GROUP; GROUP_ID_NOT_FOUND. For a topic: UNKNOWN_TOPIC_OR_PARTITION, also if the
    /// group has no offsets of it.
    #[io::boxed]
    pub async fn delete_share_group_offsets(
        &self,
        group: &str,
        topics: &BTreeSet<String>,
    ) -> Result<Outcomes<String, ()>, ClientError> {
        let topics = topics
            .iter()
            .map(|name| DeletedTopic { topic_name: name.clone(), ..Default::default() })
            .collect();
        let request =
            DeleteShareGroupOffsetsRequest { group_id: group.to_owned(), topics, ..Default::default() };
        let answer = self.ask_coordinator(group, &request, |answer| answer.error_code).await?;
        group_outcome(group, answer.error_code, answer.error_message, "DELETE")?;
        let results = answer.responses.into_iter().map(|it| {
            let result = outcome(
                &format!("{}, topic {}", ErrorSubject::Group(group), it.topic_name),
                it.error_code,
                it.error_message,
                "READ",
            );
            (it.topic_name, result)
        });
        Ok(results.collect())
    }
}

/// A member has its target at once.
fn member(member: Member) -> GroupMember {
    let topics = member.assignment.topic_partitions.into_iter();
    let sorted = |indexes: Vec<i32>| {
        indexes.into_iter().collect::<BTreeSet<_>>().into_iter().map(PartitionIndex).collect()
    };
    let mut assignment: Vec<(String, Vec<PartitionIndex>)> =
        topics.map(|topic| (topic.topic_name, sorted(topic.partitions))).collect();
    assignment.sort();
    GroupMember {
        member_id: member.member_id,
        instance_id: None,
        client_id: member.client_id,
        host: member.client_host,
        target: Some(MemberTarget {
            epoch: member.member_epoch,
            assignment: assignment.clone(),
            is_classic: None,
        }),
        assignment,
    }
}
