//! ShareGroupDescribe (key 77), version 1: state and members of share groups (KIP-932).
//!
//! Broker listeners. Needs DESCRIBE on each group, and on each topic that a member of it has. Errors of each group: UNSUPPORTED_VERSION
//! (where `share.version` is 0), INVALID_GROUP_ID, GROUP_ID_NOT_FOUND, COORDINATOR_LOAD_IN_PROGRESS, NOT_COORDINATOR,
//! COORDINATOR_NOT_AVAILABLE, GROUP_AUTHORIZATION_FAILED, TOPIC_AUTHORIZATION_FAILED.

use std::sync::Arc;

use broker::coordinators::groups::GroupCoordinator;
use broker::share_groups::ShareGroups;
use group_coordinator::share::{DescribeShareGroup, ShareGroupDescription, ShareMemberDescription};
use net::Request;
use protocol::messages::share_group_describe_request::ShareGroupDescribeRequest;
use protocol::messages::share_group_describe_response::{
    Assignment, DescribedGroup, Member, ShareGroupDescribeResponse, TopicPartitions,
};
use types::ErrorCode;

use crate::authorizer::{Authorizer, Operation, Resource};
use crate::broker::common::group_replies::{self, group_reply};
use crate::broker::common::mentions;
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
    mentions::check(&body.group_ids)?;
    let (mut answers, mut named) = (Vec::new(), Vec::new());
    for group_id in body.group_ids {
        if !share_groups.is_enabled() {
            answers.push(refused(group_id, ErrorCode::UnsupportedVersion, None));
        } else if !authorizer.allows(request, Operation::Describe, Resource::Group(&group_id)) {
            answers.push(refused(group_id, ErrorCode::GroupAuthorizationFailed, None));
        } else if group_id.is_empty() {
            answers.push(refused(group_id, ErrorCode::InvalidGroupId, None));
        } else {
            named.push(group_id);
        }
    }
    let asked = named.iter().map(|group| groups.ask(group, DescribeShareGroup(group.clone()))).collect();
    let (authorizer, asker) = (authorizer.clone(), exchange::without_body(request));
    group_replies::answer_all(&request.header, asked, move |replies| {
        let is_hidden = |group: &ShareGroupDescription| {
            let mut topics = group.members.iter().flat_map(|member| &member.assignment);
            !topics.all(|topic| {
                authorizer.allows(&asker, Operation::Describe, Resource::Topic(&topic.topic_name))
            })
        };
        answers.extend(named.into_iter().zip(replies).map(|(group_id, reply)| match group_reply(reply) {
            Ok(group) if is_hidden(&group) => {
                let words = "not allowed to describe a topic that the group reads".to_owned();
                refused(group_id, ErrorCode::TopicAuthorizationFailed, Some(words))
            }
            Ok(group) if body.include_authorized_operations => DescribedGroup {
                authorized_operations:
                    authorizer.allowed_operations(&asker.connection, Resource::Group(&group_id)),
                ..described(group_id, group)
            },
            Ok(group) => described(group_id, group),
            Err(error) => {
                let words = (error == ErrorCode::GroupIdNotFound)
                    .then(|| format!("there is no share group {group_id}"));
                refused(group_id, error, words)
            }
        }));
        ShareGroupDescribeResponse { groups: answers, ..Default::default() }
    })
}

fn described(group_id: String, group: ShareGroupDescription) -> DescribedGroup {
    DescribedGroup {
        group_id,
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

fn refused(group_id: String, error: ErrorCode, words: Option<String>) -> DescribedGroup {
    DescribedGroup { error_code: error.code(), error_message: words, group_id, ..Default::default() }
}
