//! ShareGroupDescribe (key 77), version 1: state and members of share groups (KIP-932).
//!
//! Broker listeners. Needs DESCRIBE on each group, and on each topic that a member of it has. Errors of each group: UNSUPPORTED_VERSION
//! (where `share.version` is 0), INVALID_GROUP_ID, GROUP_ID_NOT_FOUND, COORDINATOR_LOAD_IN_PROGRESS, NOT_COORDINATOR,
//! COORDINATOR_NOT_AVAILABLE, GROUP_AUTHORIZATION_FAILED, TOPIC_AUTHORIZATION_FAILED.

use std::sync::Arc;

use broker::coordinators::Ask;
use broker::coordinators::groups::GroupCoordinator;
use broker::share_groups::ShareGroups;
use group_coordinator::share::{DescribeShareGroup, ShareGroupDescription, ShareMemberDescription};
use group_coordinator::{GroupError, GroupShard};
use net::Request;
use protocol::messages::share_group_describe_request::ShareGroupDescribeRequest;
use protocol::messages::share_group_describe_response::{
    Assignment, DescribedGroup, Member, ShareGroupDescribeResponse, TopicPartitions,
};
use types::TopicName;

use crate::authorizer::Authorizer;
use crate::broker::common::group_descriptions::{self, Description, Wanted};
use crate::exchange::{self, Handled};

/// The only assignor of share groups.
const ASSIGNOR: &str = "simple";

/// Asks each group.
pub(crate) fn handle(
    groups: &Arc<GroupCoordinator>,
    share_groups: &ShareGroups,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: ShareGroupDescribeRequest = exchange::decode(request)?;
    let wanted = Wanted {
        group_ids: body.group_ids,
        with_operations: body.include_authorized_operations,
        is_served: share_groups.is_enabled(),
    };
    group_descriptions::answer(groups, authorizer, request, wanted, |entries| {
        let groups = entries.into_iter().map(|entry| DescribedGroup {
            group_id: entry.group_id,
            error_code: entry.error_code,
            error_message: entry.error_message,
            authorized_operations: entry.authorized_operations,
            ..entry.description.map(described).unwrap_or_default()
        });
        ShareGroupDescribeResponse { groups: groups.collect(), ..Default::default() }
    })
}

impl Description for ShareGroupDescription {
    const TYPE: &str = "share";

    fn question(group_id: String) -> impl Ask<GroupShard, Answer = Result<Self, GroupError>> + 'static {
        DescribeShareGroup(group_id)
    }

    fn topics(&self) -> impl Iterator<Item = &TopicName> {
        self.members.iter().flat_map(|it| &it.assignment).map(|it| &it.topic_name)
    }
}

fn described(group: ShareGroupDescription) -> DescribedGroup {
    DescribedGroup {
        group_state: group.state.to_owned(),
        group_epoch: group.group_epoch,
        assignment_epoch: group.assignment_epoch,
        assignor_name: ASSIGNOR.to_owned(),
        members: group.members.into_iter().map(described_member).collect(),
        ..Default::default()
    }
}

fn described_member(member: ShareMemberDescription) -> Member {
    let topics = member.assignment.into_iter().map(|topic| TopicPartitions {
        topic_id: topic.topic_id,
        topic_name: topic.topic_name.to_string(),
        partitions: topic.partitions.into_iter().map(|partition| partition.0).collect(),
        ..Default::default()
    });
    Member {
        member_id: member.member_id,
        rack_id: member.rack_id,
        member_epoch: member.member_epoch,
        client_id: member.client_id,
        client_host: member.client_host,
        subscribed_topic_names: member.subscribed_topics.iter().map(ToString::to_string).collect(),
        assignment: Assignment { topic_partitions: topics.collect(), ..Default::default() },
        ..Default::default()
    }
}
