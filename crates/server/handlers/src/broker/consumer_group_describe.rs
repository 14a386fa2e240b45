//! ConsumerGroupDescribe (key 69), versions 0–1: state and members of consumer groups (KIP-848).
//!
//! v1 (KIP-1099) which protocol a member speaks. Broker listeners. Needs DESCRIBE on each group, and on each topic that a
//! member of it has or is to have. Errors of each group: UNSUPPORTED_VERSION (where `group.version` is 0 or the protocol is
//! switched off), INVALID_GROUP_ID, GROUP_ID_NOT_FOUND, COORDINATOR_LOAD_IN_PROGRESS, NOT_COORDINATOR,
//! COORDINATOR_NOT_AVAILABLE, GROUP_AUTHORIZATION_FAILED, TOPIC_AUTHORIZATION_FAILED.

use std::sync::Arc;

use broker::coordinators::Ask;
use broker::coordinators::groups::GroupCoordinator;
use group_coordinator::consumer::{ConsumerGroupDescription, ConsumerMemberDescription, NamedPartitions};
use group_coordinator::{DescribeConsumerGroup, GroupError, GroupShard};
use net::Request;
use protocol::messages::consumer_group_describe_request::ConsumerGroupDescribeRequest;
use protocol::messages::consumer_group_describe_response::{
    Assignment, ConsumerGroupDescribeResponse, DescribedGroup, Member, TopicPartitions,
};
use types::TopicName;

use crate::authorizer::Authorizer;
use crate::broker::common::group_descriptions::{self, Description, Wanted};
use crate::exchange::{self, Handled};

const CLASSIC_MEMBER: i8 = 0;
const CONSUMER_MEMBER: i8 = 1;

/// Asks each group.
pub(crate) fn handle(groups: &Arc<GroupCoordinator>, authorizer: &Authorizer, request: &Request) -> Handled {
    let body: ConsumerGroupDescribeRequest = exchange::decode(request)?;
    let wanted = Wanted {
        group_ids: body.group_ids,
        with_operations: body.include_authorized_operations,
        is_served: groups.serves_consumer_groups(),
    };
    group_descriptions::answer(groups, authorizer, request, wanted, |entries| {
        let groups = entries.into_iter().map(|entry| DescribedGroup {
            group_id: entry.group_id,
            error_code: entry.error_code,
            error_message: entry.error_message,
            authorized_operations: entry.authorized_operations,
            ..entry.description.map(described).unwrap_or_default()
        });
        ConsumerGroupDescribeResponse { groups: groups.collect(), ..Default::default() }
    })
}

impl Description for ConsumerGroupDescription {
    const TYPE: &str = "consumer";

    fn question(group_id: String) -> impl Ask<GroupShard, Answer = Result<Self, GroupError>> + 'static {
        DescribeConsumerGroup(group_id)
    }

    fn topics(&self) -> impl Iterator<Item = &TopicName> {
        self.members.iter().flat_map(|it| it.assignment.iter().chain(&it.target)).map(|it| &it.topic_name)
    }
}

fn described(description: ConsumerGroupDescription) -> DescribedGroup {
    DescribedGroup {
        group_state: description.state.to_owned(),
        group_epoch: description.group_epoch,
        assignment_epoch: description.assignment_epoch,
        assignor_name: description.assignor,
        members: description.members.into_iter().map(described_member).collect(),
        ..Default::default()
    }
}

fn described_member(member: ConsumerMemberDescription) -> Member {
    Member {
        member_id: member.member_id,
        instance_id: member.group_instance_id,
        rack_id: member.rack_id,
        member_epoch: member.member_epoch,
        client_id: member.client_id,
        client_host: member.client_host,
        subscribed_topic_names: member.subscribed_topics.iter().map(ToString::to_string).collect(),
        subscribed_topic_regex: member.subscribed_regex,
        assignment: assignment(member.assignment),
        target_assignment: assignment(member.target),
        member_type: if member.is_classic { CLASSIC_MEMBER } else { CONSUMER_MEMBER },
        ..Default::default()
    }
}

fn assignment(topics: Vec<NamedPartitions>) -> Assignment {
    let topics = topics.into_iter().map(|topic| TopicPartitions {
        topic_id: topic.topic_id,
        topic_name: topic.topic_name.to_string(),
        partitions: topic.partitions.into_iter().map(|partition| partition.0).collect(),
        ..Default::default()
    });
    Assignment { topic_partitions: topics.collect(), ..Default::default() }
}
