//! DescribeGroups for classic groups and ConsumerGroupDescribe for consumer groups (KIP-848): members and
//! their assigned partitions.

use protocol::Reader;
use protocol::messages::consumer_group_describe_request::ConsumerGroupDescribeRequest;
use protocol::messages::consumer_group_describe_response::{self, ConsumerGroupDescribeResponse};
use protocol::messages::describe_groups_request::DescribeGroupsRequest;
use protocol::messages::describe_groups_response::{DescribedGroup, DescribedGroupMember};
use protocol::records::consumer_protocol_assignment::ConsumerProtocolAssignment;
use types::{ErrorCode, NodeId, PartitionIndex};

use super::coordinator::{group_outcome, no_such_group, not_answered};
use crate::admin::concurrently::{concurrently, each};
use crate::admin::{Admin, Outcomes};
use crate::error::ClientError;

/// A group and its members.
///
/// Example: [`Admin::describe_groups`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupDescription {
    /// The group id.
    pub group: String,
    /// The state. Classic groups: `Stable`, `Empty`, `PreparingRebalance`, `CompletingRebalance` or `Dead`.
    /// Consumer groups: `Stable`, `Empty`, `Assigning` or `Reconciling`.
    pub state: String,
    /// The epochs of a consumer group; `None` for classic groups.
    pub epochs: Option<GroupEpochs>,
    /// The protocol type: `consumer` if the members are consumers.
    pub protocol_type: String,
    /// The protocol that the members of a classic group have chosen, or the assignor of a consumer group. For
    /// consumers, both are the name of the assignor, such as `range`.
    pub protocol: String,
    /// The broker that coordinates the group.
    pub coordinator: NodeId,
    /// Its members.
    pub members: Vec<GroupMember>,
}

/// The epochs of a consumer group.
///
/// Example: [`Admin::describe_groups`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GroupEpochs {
    /// The group epoch. It increases with each change that requires a new assignment.
    pub group: i32,
    /// The assignment epoch: the group epoch for which the target assignment was computed.
    pub assignment: i32,
}

/// The epoch and target assignment of a member of a consumer group (KIP-848).
///
/// Example: [`Admin::describe_groups`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberTarget {
    /// The member epoch.
    pub epoch: i32,
    /// The target assignment: the partitions that the member will have when the rebalance is complete.
    pub assignment: Vec<(String, Vec<PartitionIndex>)>,
    /// Whether the member uses the classic protocol; `None` with brokers before Kafka 4.1, which do not
    /// return it (KIP-1099).
    pub is_classic: Option<bool>,
}

/// A member of a group.
///
/// Example: [`Admin::describe_groups`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupMember {
    /// The member id.
    pub member_id: String,
    /// `group.instance.id` (KIP-345).
    pub instance_id: Option<String>,
    /// `client.id`.
    pub client_id: String,
    /// The host that it connects from.
    pub host: String,
    /// The assigned partitions by topic; empty if the member is not a consumer.
    pub assignment: Vec<(String, Vec<PartitionIndex>)>,
    /// The epoch and target assignment; `None` in a classic group.
    pub target: Option<MemberTarget>,
}

impl Admin {
    /// Describes these groups, classic ones and consumer groups. Their coordinators are asked at the same
    /// time.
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
    ///     for (group, described) in admin.describe_groups(&["readers".to_owned()]).await? {
    ///         match described {
    ///             Ok(described) => println!("{group} is {}: {:?}", described.state, described.members),
    ///             Err(error) => println!("{group}: {error}"),
    ///         }
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If no broker answers. For a group: GROUP_ID_NOT_FOUND if it does not exist, or its coordinator did not
    /// answer.
    #[io::boxed]
    pub async fn describe_groups(
        &self,
        groups: &[String],
    ) -> Result<Outcomes<String, GroupDescription>, ClientError> {
        let asking = self.one_of(groups.len());
        let described = groups.iter().map(async |group| (group.clone(), asking.describe_group(group).await));
        each(concurrently(described).await)
    }

    #[io::boxed]
    async fn describe_group(
        &self,
        group: &str,
    ) -> Result<Result<GroupDescription, ClientError>, ClientError> {
        let classic = self.describe_classic_group(group).await?;
        let is_absent = |error: &ClientError| error.code() == Some(ErrorCode::GroupIdNotFound);
        match classic {
            Err(error) if is_absent(&error) => match self.describe_consumer_group(group).await {
                // Brokers from before KIP-848, and brokers where its protocol is disabled, have no consumer
                // groups.
                Err(ClientError::UnsupportedApi { .. }) => Ok(Err(error)),
                Ok(Err(refused)) if refused.code() == Some(ErrorCode::UnsupportedVersion) => Ok(Err(error)),
                described => described,
            },
            described => Ok(described),
        }
    }

    async fn describe_classic_group(
        &self,
        group: &str,
    ) -> Result<Result<GroupDescription, ClientError>, ClientError> {
        let request =
            DescribeGroupsRequest { groups: vec![group.to_owned()], ..DescribeGroupsRequest::default() };
        let first_error = |answer: &protocol::messages::describe_groups_response::DescribeGroupsResponse| {
            answer.groups.first().map_or(0, |group| group.error_code)
        };
        let answer = self.ask_coordinator(group, &request, first_error).await?;
        let found = answer.groups.into_iter().next();
        let found = found.ok_or_else(|| not_answered("DescribeGroups", group))?;
        Ok(match group_outcome(group, found.error_code, found.error_message.clone(), "DESCRIBE") {
            // Before version 6 of the API, the response for a group that does not exist has the state `Dead`
            // and no error.
            Ok(()) if found.group_state == "Dead" => Err(no_such_group(group)),
            Ok(()) => Ok(description(found, self.group_coordinator(group).await?)),
            Err(error) => Err(error),
        })
    }

    async fn describe_consumer_group(
        &self,
        group: &str,
    ) -> Result<Result<GroupDescription, ClientError>, ClientError> {
        let request = ConsumerGroupDescribeRequest {
            group_ids: vec![group.to_owned()],
            ..ConsumerGroupDescribeRequest::default()
        };
        let first_error = |answer: &ConsumerGroupDescribeResponse| {
            answer.groups.first().map_or(0, |group| group.error_code)
        };
        let answer = self.ask_coordinator(group, &request, first_error).await?;
        let found = answer.groups.into_iter().next();
        let found = found.ok_or_else(|| not_answered("ConsumerGroupDescribe", group))?;
        Ok(match group_outcome(group, found.error_code, found.error_message.clone(), "DESCRIBE") {
            Ok(()) => Ok(consumer_description(found, self.group_coordinator(group).await?)),
            Err(error) => Err(error),
        })
    }
}

fn consumer_description(
    group: consumer_group_describe_response::DescribedGroup,
    coordinator: NodeId,
) -> GroupDescription {
    GroupDescription {
        group: group.group_id,
        state: group.group_state,
        epochs: Some(GroupEpochs { group: group.group_epoch, assignment: group.assignment_epoch }),
        protocol_type: "consumer".to_owned(),
        protocol: group.assignor_name,
        coordinator,
        members: group.members.into_iter().map(GroupMember::from).collect(),
    }
}

impl From<consumer_group_describe_response::Member> for GroupMember {
    fn from(member: consumer_group_describe_response::Member) -> Self {
        let target = MemberTarget {
            epoch: member.member_epoch,
            assignment: named(member.target_assignment),
            is_classic: (member.member_type >= 0).then_some(member.member_type == 0),
        };
        Self {
            member_id: member.member_id,
            instance_id: member.instance_id,
            client_id: member.client_id,
            host: member.client_host,
            assignment: named(member.assignment),
            target: Some(target),
        }
    }
}

fn named(assignment: consumer_group_describe_response::Assignment) -> Vec<(String, Vec<PartitionIndex>)> {
    let topics = assignment.topic_partitions.into_iter().map(|topic| {
        let mut partitions: Vec<PartitionIndex> = topic.partitions.into_iter().map(PartitionIndex).collect();
        partitions.sort();
        (topic.topic_name, partitions)
    });
    let mut topics: Vec<_> = topics.collect();
    topics.sort();
    topics
}

fn description(group: DescribedGroup, coordinator: NodeId) -> GroupDescription {
    GroupDescription {
        group: group.group_id,
        state: group.group_state,
        epochs: None,
        protocol_type: group.protocol_type,
        protocol: group.protocol_data,
        coordinator,
        members: group.members.into_iter().map(GroupMember::from).collect(),
    }
}

impl From<DescribedGroupMember> for GroupMember {
    fn from(member: DescribedGroupMember) -> Self {
        let assignment = assignment(&member);
        Self {
            member_id: member.member_id,
            instance_id: member.group_instance_id,
            client_id: member.client_id,
            host: member.client_host,
            assignment,
            target: None,
        }
    }
}

/// Decodes the assignment of a consumer, which begins with its version. Newer versions only add fields at the
/// end, so that they can be read as the newest known one.
fn assignment(member: &DescribedGroupMember) -> Vec<(String, Vec<PartitionIndex>)> {
    let mut reader = Reader::new(member.member_assignment.clone());
    let Ok(version) = reader.i16() else { return Vec::new() };
    let version =
        version.clamp(ConsumerProtocolAssignment::MIN_VERSION, ConsumerProtocolAssignment::MAX_VERSION);
    let Ok(assignment) = ConsumerProtocolAssignment::decode(&mut reader, version) else { return Vec::new() };
    let mut topics: Vec<(String, Vec<PartitionIndex>)> = assignment
        .assigned_partitions
        .into_iter()
        .map(|topic| (topic.topic, topic.partitions.into_iter().map(PartitionIndex).collect()))
        .collect();
    topics.sort();
    topics
}
