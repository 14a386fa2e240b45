//! A worker of a share group, by single requests: it holds its locks until it is told otherwise.

use std::ops::RangeInclusive;

use protocol::api;
use protocol::messages::share_fetch_request::{
    AcknowledgementBatch, FetchPartition, FetchTopic, ShareFetchRequest,
};
use protocol::messages::share_fetch_response::ShareFetchResponse;
use types::Uuid;

use crate::commands::node::Node;
use crate::commands::wire::Wire;

pub(super) const ACCEPT: i8 = 1;
pub(super) const RELEASE: i8 = 2;
pub(crate) const REJECT: i8 = 3;

/// A session for the partition `jobs-0`.
pub(crate) struct Worker {
    wire: Wire,
    group: &'static str,
    topic_id: Uuid,
    epoch: i32,
}

impl Worker {
    pub(crate) fn of(node: &Node, group: &'static str) -> Self {
        let topic_id =
            node.done(&["topic", "describe", "jobs", "-o", "template={id}"]).trim().parse().expect("an id");
        Self { wire: Wire::to(&node.bootstrap), group, topic_id, epoch: 0 }
    }

    /// Acknowledges records, and then locks exactly `count` others.
    pub(crate) fn fetch(&mut self, said: &[(RangeInclusive<i64>, i8)], count: i32) {
        let answer = self.ask(said, count);
        let partitions = || answer.responses.iter().flat_map(|topic| &topic.partitions);
        let locked: i64 = partitions()
            .flat_map(|it| &it.acquired_records)
            .map(|it| it.last_offset - it.first_offset + 1)
            .sum();
        assert!(
            answer.error_code == 0
                && partitions().all(|it| it.acknowledge_error_code == 0)
                && locked == i64::from(count),
            "{answer:?}"
        );
    }

    /// Goes on with its session on a new connection.
    pub(super) fn reconnect(&mut self, node: &Node) {
        self.wire = Wire::to(&node.bootstrap);
    }

    /// Sends a ShareFetch with acknowledgements, for `count` records.
    pub(super) fn ask(&mut self, said: &[(RangeInclusive<i64>, i8)], count: i32) -> ShareFetchResponse {
        let batches = said.iter().map(|(offsets, kind)| AcknowledgementBatch {
            first_offset: *offsets.start(),
            last_offset: *offsets.end(),
            acknowledge_types: vec![*kind],
            ..Default::default()
        });
        let partitions =
            vec![FetchPartition { acknowledgement_batches: batches.collect(), ..Default::default() }];
        let request = ShareFetchRequest {
            group_id: Some(self.group.to_owned()),
            member_id: Some("worker".to_owned()),
            share_session_epoch: self.epoch,
            max_wait_ms: if count > 0 { 30_000 } else { 0 },
            min_bytes: 1,
            max_records: count,
            batch_size: count,
            share_acquire_mode: 1,
            topics: vec![FetchTopic { topic_id: self.topic_id, partitions, ..Default::default() }],
            ..Default::default()
        };
        self.epoch += 1;
        self.wire.ask(api::SHARE_FETCH, 2, &request)
    }
}
