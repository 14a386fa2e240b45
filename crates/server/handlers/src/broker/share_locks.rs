//! ShareLocks (key 22006), version 0: a follower of diskless partitions acknowledges and locks records for a member of a share group.
//!
//! Milena's own. The listener for brokers; needs CLUSTER_ACTION. The follower has authorized the member, and sends it the records. The
//! follower has one connection for each member, and `ClosesSession` ends the session of that connection.
//! Errors: those of ShareFetch and ShareAcknowledge.

use std::time::Duration;

use broker::share_groups::{ShareAcknowledge, ShareFetch};
use net::Request;
use protocol::private_messages::share_locks_request::{AcknowledgedRange, ShareLocksRequest};
use protocol::private_messages::share_locks_response::{LockedPartition, LockedRange, ShareLocksResponse};
use share_coordinator::partition::{AcknowledgeType, Acknowledgement, AcquireRequest};
use share_coordinator::sessions::ShareMember;
use types::{ErrorCode, PartitionIndex, TopicIdPartition};

use super::Handlers;
use super::common::{errors, shard_replies};
use crate::exchange::{self, Handled};

pub(crate) fn handle(handlers: &Handlers, request: &Request) -> Handled {
    let body: ShareLocksRequest = exchange::decode(request)?;
    let (share_groups, id) = (handlers.broker.share_groups(), |topic_id, index| TopicIdPartition {
        topic_id,
        partition: PartitionIndex(index),
    });
    let member = ShareMember { group_id: body.group_id.into(), member_id: body.member_id.into() };
    let new: Vec<_> =
        body.wanted.iter().filter(|it| it.is_new).map(|it| id(it.topic_id, it.partition)).collect();
    let open = |_| {
        if body.closes_session {
            share_groups.close_sessions_of(&request.connection);
            return Ok(());
        }
        share_groups
            .open_for_follower(&member, &request.connection, &new)
            .map_err(|error| errors::session_error(&error))
    };
    let opened = handlers.diskless_for_broker(request).and_then(open);
    if opened.is_err() || body.closes_session {
        return exchange::answer(
            &request.header,
            &ShareLocksResponse { error_code: opened.err().map_or(0, ErrorCode::code), ..Default::default() },
        );
    }
    let partitions = body
        .acknowledged
        .iter()
        .map(|it| (id(it.topic_id, it.partition), it.ranges.iter().filter_map(acknowledgement).collect()));
    let acknowledged = share_groups.acknowledge(&ShareAcknowledge {
        member: member.clone(),
        partitions: partitions.collect(),
        closes_session: false,
        zone: None,
    });
    let locked = share_groups.lock(ShareFetch {
        acquire: AcquireRequest {
            member: member.member_id.clone(),
            records_max: body.max_records,
            batch_records: body.batch_records,
            is_exact: body.is_exact,
        },
        member,
        partitions: body
            .wanted
            .iter()
            .filter_map(|it| handlers.broker.partitions().get(&id(it.topic_id, it.partition)))
            .collect(),
        max_bytes: usize::try_from(body.max_bytes).unwrap_or(0),
        min_bytes: 0,
        max_wait: Duration::ZERO,
    });
    shard_replies::answer_later(&request.header, async move {
        let codes = acknowledged
            .await
            .into_iter()
            .map(|(_, result)| result.err().map_or(0, |error| errors::acknowledge_failure(&error).code()));
        let mut response = ShareLocksResponse { acknowledge_errors: codes.collect(), ..Default::default() };
        for (id, result) in locked.await {
            let error_code = result.as_ref().err().map_or(0, |error| errors::share_fetch_error(error).code());
            let ranges = result.iter().flat_map(|read| &read.acquired).map(|it| LockedRange {
                first_offset: it.offsets.start,
                end_offset: it.offsets.end,
                delivery_count: it.delivery_count,
                ..Default::default()
            });
            response.locked.push(LockedPartition {
                topic_id: id.topic_id,
                partition: id.partition.0,
                error_code,
                ranges: ranges.collect(),
                ..Default::default()
            });
        }
        response
    })
}

fn acknowledgement(range: &AcknowledgedRange) -> Option<Acknowledgement> {
    let kind = *AcknowledgeType::ALL.get(usize::try_from(range.kind).ok()?)?;
    (range.first_offset <= range.last_offset)
        .then_some(Acknowledgement { offsets: range.first_offset..=range.last_offset, kind })
}
