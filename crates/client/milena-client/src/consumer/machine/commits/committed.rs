//! Reads committed offsets, for partitions without a position and for the application.

use std::collections::BTreeMap;

use protocol::messages::offset_fetch_request::{
    OffsetFetchRequest, OffsetFetchRequestGroup, OffsetFetchRequestTopic, OffsetFetchRequestTopics,
};
use protocol::messages::offset_fetch_response::OffsetFetchResponse;
use tokio::time::Instant;
use types::{ErrorCode, LeaderEpoch, Offset, TopicName, TopicPartition};

use super::{Commits, OffsetAndMetadata, Offsets, Outcome, Question, Retry};
use crate::consumer::GroupProtocol;
use crate::consumer::machine::coordinator::Coordinator;
use crate::consumer::machine::effect::{Asked, CoordinatorCall};
use crate::consumer::machine::group_member::GroupMember;
use crate::consumer::machine::output::Output;
use crate::error::{ClientError, error_code};
use crate::network_client::topic_error;

impl Commits {
    /// Requests the committed offsets of these partitions for the application.
    pub(in crate::consumer::machine) fn read(
        &mut self,
        partitions: Vec<TopicPartition>,
        until: Instant,
        outcome: Outcome<Offsets>,
    ) {
        let id = self.id();
        let retry = Retry::until(Some(until));
        self.questions.insert(id, Question { partitions, outcome, retry });
    }

    pub(super) fn send_question(
        &mut self,
        id: u64,
        member: Option<&GroupMember>,
        coordinator: &Coordinator,
        output: &mut Output,
    ) {
        let Some(question) = self.questions.get_mut(&id) else { return };
        question.retry.is_under_way = true;
        let partitions = question.partitions.clone();
        let request = self.request(partitions.iter(), member);
        let call = CoordinatorCall::CommittedOffsets { id: Some(id), asked: Asked::new(), request };
        coordinator.call(call, output);
    }

    /// Requests the committed offsets of partitions that have no position.
    pub(in crate::consumer::machine) fn read_for_positions(
        &self,
        asked: Asked,
        member: Option<&GroupMember>,
        coordinator: &Coordinator,
        output: &mut Output,
    ) {
        let request = self.request(asked.keys(), member);
        coordinator.call(CoordinatorCall::CommittedOffsets { id: None, asked, request }, output);
    }

    fn request<'a>(
        &self,
        partitions: impl Iterator<Item = &'a TopicPartition>,
        member: Option<&GroupMember>,
    ) -> OffsetFetchRequest {
        let mut topics: BTreeMap<&TopicName, Vec<i32>> = BTreeMap::new();
        for partition in partitions {
            topics.entry(&partition.topic).or_default().push(partition.partition.0);
        }
        let group_id = self.config.group_id.clone().unwrap_or_default();
        let of_group = topics.iter().map(|(name, indexes)| OffsetFetchRequestTopics {
            name: name.to_string(),
            partition_indexes: indexes.clone(),
            ..OffsetFetchRequestTopics::default()
        });
        let member = member.filter(|member| {
            self.config.group_protocol == GroupProtocol::Consumer && member.has_generation()
        });
        let (member_epoch, member_id) = member.map(GroupMember::identity).unzip();
        let group = OffsetFetchRequestGroup {
            group_id: group_id.clone(),
            member_id,
            member_epoch: member_epoch.unwrap_or(-1),
            topics: Some(of_group.collect()),
            ..OffsetFetchRequestGroup::default()
        };
        // Versions before 8 have only one group, in top-level fields.
        let before = topics.iter().map(|(name, indexes)| OffsetFetchRequestTopic {
            name: name.to_string(),
            partition_indexes: indexes.clone(),
            ..OffsetFetchRequestTopic::default()
        });
        OffsetFetchRequest {
            group_id,
            topics: Some(before.collect()),
            groups: vec![group],
            // The coordinator waits for offsets in open transactions, because the group may have to continue
            // after them (KIP-447).
            require_stable: true,
            ..OffsetFetchRequest::default()
        }
    }

    /// Handles the committed offsets for a call of the application. After an error, the call is retried if
    /// its time limit allows that.
    pub(in crate::consumer::machine) fn handle_read(
        &mut self,
        id: u64,
        found: Result<Offsets, ClientError>,
        now: Instant,
        output: &mut Output,
    ) {
        if let Err(error) = &found
            && error.is_retriable()
            && let Some(question) = self.questions.get_mut(&id)
            && question.retry.retries(now, &self.client)
        {
            return;
        }
        if let Some(question) = self.questions.remove(&id) {
            output.tell(move || (question.outcome)(found));
        }
    }
}

/// Returns the committed offsets. Partitions without one are omitted.
pub(in crate::consumer::machine) fn committed_offsets(
    answer: OffsetFetchResponse,
) -> Result<Offsets, ClientError> {
    let failed = |code: i16| match error_code(code) {
        ErrorCode::None => Ok(()),
        code => Err(ClientError::Server { api: "OffsetFetch", code }),
    };
    let mut offsets = Offsets::new();
    let mut take = |topic: &str, index: i32, offset: i64, epoch: i32, metadata: Option<String>, code: i16| {
        let partition = TopicPartition::new(topic, index);
        match error_code(code) {
            // Topics that do not exist have no committed offsets.
            ErrorCode::None | ErrorCode::UnknownTopicOrPartition => {}
            code => return Err(topic_error(&partition.to_string(), code)),
        }
        if offset >= 0 {
            let (offset, leader_epoch) = (Offset(offset), LeaderEpoch(epoch));
            let metadata = metadata.unwrap_or_default();
            offsets.insert(partition, OffsetAndMetadata { offset, leader_epoch, metadata });
        }
        Ok(())
    };
    failed(answer.error_code)?;
    for topic in answer.topics {
        for each in topic.partitions {
            let (offset, epoch) = (each.committed_offset, each.committed_leader_epoch);
            take(&topic.name, each.partition_index, offset, epoch, each.metadata, each.error_code)?;
        }
    }
    for group in answer.groups {
        failed(group.error_code)?;
        for topic in group.topics {
            for each in topic.partitions {
                let (offset, epoch) = (each.committed_offset, each.committed_leader_epoch);
                take(&topic.name, each.partition_index, offset, epoch, each.metadata, each.error_code)?;
            }
        }
    }
    Ok(offsets)
}
