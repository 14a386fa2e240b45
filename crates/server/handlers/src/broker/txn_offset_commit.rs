//! TxnOffsetCommit (key 28), versions 0–6: how far a group has read counts when the transaction is committed (KIP-98).
//!
//! v2 (KIP-320) leader epochs, and COORDINATOR_LOAD_IN_PROGRESS (before: COORDINATOR_NOT_AVAILABLE); v3 (KIP-447) flexible,
//! member, generation and group instance id; v4 TRANSACTION_ABORTABLE (before: INVALID_TXN_STATE); v5 (KIP-890) the group's
//! partition joins the transaction by this; v6 (KIP-1319) topic ids, GROUP_ID_NOT_FOUND and STALE_MEMBER_EPOCH (before:
//! ILLEGAL_GENERATION). Broker listeners. Needs WRITE on the transactional id, READ on the group and on each topic.
//!
//! Errors of each partition: TOPIC_AUTHORIZATION_FAILED, UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, OFFSET_METADATA_TOO_LARGE,
//! and those of the whole request, repeated for each partition: TRANSACTIONAL_ID_AUTHORIZATION_FAILED, GROUP_AUTHORIZATION_FAILED,
//! INVALID_GROUP_ID, UNKNOWN_MEMBER_ID, ILLEGAL_GENERATION, FENCED_INSTANCE_ID, those of the coordinator of transactions
//! (INVALID_PRODUCER_ID_MAPPING, INVALID_PRODUCER_EPOCH, CONCURRENT_TRANSACTIONS, TRANSACTION_ABORTABLE, INVALID_TXN_STATE),
//! COORDINATOR_LOAD_IN_PROGRESS, NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE.

use broker::AppliedMetadata;
use broker::coordinators::groups::GroupCoordinator;
use broker::transaction_verification::{Joining, TransactionVerifier};
use group_coordinator::offsets::CommitOffsetsInTransaction;
use net::Request;
use protocol::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequest, TxnOffsetCommitRequestPartition,
};
use protocol::messages::txn_offset_commit_response::{
    TxnOffsetCommitResponse, TxnOffsetCommitResponsePartition, TxnOffsetCommitResponseTopic,
};
use transaction_coordinator::Producer;
use types::{ErrorCode, ProducerEpoch, ProducerId};

use crate::authorizer::{Authorizer, Operation, Resource};
use crate::broker::common::commits::{self, AskedOffset, AskedTopic, CommitResults, TopicResults};
use crate::broker::common::errors;
use crate::broker::common::group_replies::{self, group_reply};
use crate::exchange::{self, Handled};

/// First version that knows COORDINATOR_LOAD_IN_PROGRESS.
const LOADING_SINCE: i16 = 2;
/// First version that knows TRANSACTION_ABORTABLE.
const ABORTABLE_SINCE: i16 = 4;
/// First version that makes the partition join the transaction.
const JOINS_SINCE: i16 = 5;
/// First version that names topics by id, and knows the errors of consumer groups.
const TOPIC_IDS_SINCE: i16 = 6;

/// Asks the transaction's coordinator whether the group's partition is in it, then the group.
pub(crate) async fn handle(
    metadata: &AppliedMetadata,
    groups: &GroupCoordinator,
    verifier: &TransactionVerifier,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: TxnOffsetCommitRequest = exchange::decode(request)?;
    let version = request.header.api_version;
    let may = |operation, resource: Resource<'_>| authorizer.allows(request, operation, resource);
    let denied = if !may(Operation::Write, Resource::TransactionalId(&body.transactional_id)) {
        Some(ErrorCode::TransactionalIdAuthorizationFailed)
    } else if !may(Operation::Read, Resource::Group(&body.group_id)) {
        Some(ErrorCode::GroupAuthorizationFailed)
    } else {
        None
    };
    let image = metadata.image();
    let may_read = |name: &str| may(Operation::Read, Resource::Topic(name));
    let (mut results, mut offsets) = (CommitResults::new(version >= TOPIC_IDS_SINCE), Vec::new());
    for topic in body.topics {
        let named = AskedTopic { id: topic.topic_id, name: &topic.name };
        let asked = topic.partitions.into_iter().map(asked_offset);
        match denied {
            None => results.sort(&image, may_read, named, asked, &mut offsets),
            Some(error) => results.refuse(named, asked.map(|it| it.partition), error),
        }
    }
    if offsets.is_empty() {
        return exchange::answer(&request.header, &response(results.finish(|_| ErrorCode::None)));
    }
    let producer = Producer { id: ProducerId(body.producer_id), epoch: ProducerEpoch(body.producer_epoch) };
    let commit = CommitOffsetsInTransaction {
        producer: (producer.id, producer.epoch),
        group_id: body.group_id,
        member_id: body.member_id,
        group_instance_id: body.group_instance_id,
        generation_or_member_epoch: body.generation_id_or_member_epoch,
        knows_member_epochs: version >= TOPIC_IDS_SINCE,
        offsets,
    };
    let called = match commit.group_id.is_empty() {
        true => Err(ErrorCode::InvalidGroupId),
        false => {
            let joining = if version >= JOINS_SINCE { Joining::ByWriting } else { Joining::Never };
            let called =
                groups.commit_in_transaction(verifier, &body.transactional_id, producer, joining, commit);
            called
                .await
                .map_err(|error| errors::transactional_commit_error(&error, version >= ABORTABLE_SINCE))
        }
    };
    let answer =
        move |reply| response(results.finish(|at| known_at(version, commits::result_at(&reply, at))));
    match called {
        Ok(called) => group_replies::answer(&request.header, called, |reply| answer(group_reply(reply))),
        Err(error) => exchange::answer(&request.header, &answer(Err(error))),
    }
}

/// The error as clients of this version know it.
fn known_at(version: i16, error: ErrorCode) -> ErrorCode {
    match error {
        ErrorCode::CoordinatorLoadInProgress if version < LOADING_SINCE => ErrorCode::CoordinatorNotAvailable,
        error => error,
    }
}

fn asked_offset(partition: TxnOffsetCommitRequestPartition) -> AskedOffset {
    AskedOffset {
        partition: partition.partition_index,
        offset: partition.committed_offset,
        leader_epoch: partition.committed_leader_epoch,
        metadata: partition.committed_metadata,
    }
}

fn response(topics: Vec<TopicResults>) -> TxnOffsetCommitResponse {
    let partition = |(partition_index, error): (i32, ErrorCode)| TxnOffsetCommitResponsePartition {
        partition_index,
        error_code: error.code(),
        ..Default::default()
    };
    let topics = topics.into_iter().map(|topic| TxnOffsetCommitResponseTopic {
        name: topic.name,
        topic_id: topic.id,
        partitions: topic.partitions.into_iter().map(partition).collect(),
        ..Default::default()
    });
    TxnOffsetCommitResponse { topics: topics.collect(), ..Default::default() }
}
