//! Handles the responses of the coordinators: success, a retry, an abort of the transaction, or a fatal error
//! of the producer.

use std::collections::BTreeMap;
use std::time::Duration;

use protocol::messages::add_partitions_to_txn_response::AddPartitionsToTxnResponse;
use protocol::messages::end_txn_response::EndTxnResponse;
use protocol::messages::find_coordinator_response::FindCoordinatorResponse;
use protocol::messages::init_producer_id_response::InitProducerIdResponse;
use protocol::messages::txn_offset_commit_response::TxnOffsetCommitResponse;
use tokio::time::Instant;
use types::{ErrorCode, ProducerEpoch, ProducerId, TopicPartition};

use super::{EPOCH_PER_TRANSACTION, State, TransactionAnswer, TransactionMachine};
use crate::error::{ClientError, error_code};
use crate::find_coordinator::{self, CoordinatorKey, Found};
use crate::network_client::topic_error;

/// The retry pause for the first partition of a transaction while the coordinator still writes the markers of
/// the last one. This takes only milliseconds (KAFKA-5482).
const AFTER_CONCURRENT_TRANSACTIONS: Duration = Duration::from_millis(20);

/// The coordinator that answered.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Whose {
    Transaction,
    Group,
}

impl TransactionMachine {
    /// Handles the response of the last request.
    pub(in crate::producer) fn handle(&mut self, answer: TransactionAnswer, now: Instant) {
        match answer {
            TransactionAnswer::FindCoordinator(answer) => self.handle_coordinator(answer, now),
            TransactionAnswer::FindGroupCoordinator(answer) => self.handle_group_coordinator(answer, now),
            TransactionAnswer::InitProducerId(answer) => self.handle_init_producer_id(answer, now),
            TransactionAnswer::AddPartitions(answer) => self.handle_add_partitions(answer, now),
            TransactionAnswer::AddOffsets(answer) => {
                let answer = answer.and_then(|answer| server("AddOffsetsToTxn", answer.error_code));
                self.handle_add_offsets(answer, now);
            }
            TransactionAnswer::CommitOffsets(answer) => self.handle_commit_offsets(answer, now),
            TransactionAnswer::EndTxn(answer) => self.handle_end_txn(answer, now),
        }
    }

    fn handle_coordinator(&mut self, answer: Result<FindCoordinatorResponse, ClientError>, now: Instant) {
        let of = CoordinatorKey::TransactionalId(&self.transactional_id);
        match answer.and_then(|answer| find_coordinator::found(of, answer)) {
            Ok(Found { address, .. }) => {
                self.coordinator = Some(address);
                self.call.succeeded();
            }
            Err(error) => self.call_failed(error, Whose::Transaction, now),
        }
    }

    fn handle_group_coordinator(
        &mut self,
        answer: Result<FindCoordinatorResponse, ClientError>,
        now: Instant,
    ) {
        let Some(pending) = self.offsets.front() else { return self.call.succeeded() };
        let group_id = pending.group.group_id.clone();
        match answer.and_then(|answer| find_coordinator::found(CoordinatorKey::Group(&group_id), answer)) {
            Ok(Found { address, .. }) => {
                self.group_coordinator = Some((group_id, address));
                self.call.succeeded();
            }
            Err(error) => self.call_failed(error, Whose::Group, now),
        }
    }

    fn handle_init_producer_id(
        &mut self,
        answer: Result<(InitProducerIdResponse, i16), ClientError>,
        now: Instant,
    ) {
        let answer = answer.and_then(|(answer, level)| {
            server("InitProducerId", answer.error_code).map(|()| (answer, level))
        });
        match answer {
            Ok((answer, level)) => {
                self.call.succeeded();
                self.producer = Some((ProducerId(answer.producer_id), ProducerEpoch(answer.producer_epoch)));
                self.is_version_2 = level >= EPOCH_PER_TRANSACTION;
                self.needs_new_epoch = false;
                if self.state == State::Initializing {
                    self.state = State::Ready;
                }
            }
            Err(error) if error.is_retriable() => self.call_failed(error, Whose::Transaction, now),
            // The application may call `init_transactions` again after access was granted.
            Err(error) if is_abortable_at_start(&error) => {
                self.call.succeeded();
                self.abortable(error);
            }
            Err(error) => self.fatal(fenced(error)),
        }
    }

    fn handle_add_partitions(
        &mut self,
        answer: Result<AddPartitionsToTxnResponse, ClientError>,
        now: Instant,
    ) {
        let answer = match answer {
            Ok(answer) => answer,
            Err(error) => return self.call_failed(error, Whose::Transaction, now),
        };
        let refused = answer.results_by_topic_v3_and_below.iter().flat_map(|topic| {
            topic.results_by_partition.iter().filter_map(|each| {
                let code = error_code(each.partition_error_code);
                let subject = TopicPartition::new(topic.name.as_str(), each.partition_index).to_string();
                (code != ErrorCode::None).then(|| topic_error(&subject, code))
            })
        });
        let mut refused: Vec<ClientError> = refused.collect();
        // OPERATION_NOT_ATTEMPTED only means that another partition has an error, so the other error is
        // reported.
        refused.sort_by_key(|error| error.code() == Some(ErrorCode::OperationNotAttempted));
        match refused.into_iter().next() {
            None => {
                self.call.succeeded();
                self.has_begun = true;
                self.partitions.append(&mut self.adding);
            }
            Some(error) => {
                if error.code() == Some(ErrorCode::ConcurrentTransactions) && self.partitions.is_empty() {
                    return self
                        .again_after(now, self.client.retry_backoff.min(AFTER_CONCURRENT_TRANSACTIONS));
                }
                if error.is_retriable() || ends_the_producer(&error) {
                    return self.call_failed(error, Whose::Transaction, now);
                }
                self.call.succeeded();
                self.adding.clear();
                self.abortable(error);
            }
        }
    }

    fn handle_add_offsets(&mut self, answer: Result<(), ClientError>, now: Instant) {
        match answer {
            Ok(()) => {
                self.call.succeeded();
                self.has_begun = true;
                if self.state == State::AbortingTransaction {
                    return self.offsets.clear();
                }
                if let Some(first) = self.offsets.front_mut() {
                    first.is_added = true;
                }
            }
            Err(error) => {
                if !error.is_retriable() {
                    self.offsets.clear();
                }
                self.call_failed(error, Whose::Transaction, now);
            }
        }
    }

    fn handle_commit_offsets(&mut self, answer: Result<TxnOffsetCommitResponse, ClientError>, now: Instant) {
        let answer = match answer {
            Ok(answer) => answer,
            Err(error) => return self.call_failed(error, Whose::Group, now),
        };
        let codes: BTreeMap<TopicPartition, ErrorCode> = (answer.topics.iter())
            .flat_map(|topic| {
                topic.partitions.iter().map(|each| {
                    let partition = TopicPartition::new(topic.name.as_str(), each.partition_index);
                    (partition, error_code(each.error_code))
                })
            })
            .collect();
        // The transaction was aborted meanwhile.
        let Some(first) = self.offsets.front_mut() else { return self.call.succeeded() };
        first.offsets.retain(|partition, _| codes.get(partition) != Some(&ErrorCode::None));
        if first.offsets.is_empty() {
            self.offsets.pop_front();
            return self.call.succeeded();
        }
        let refused = codes.iter().filter(|(_, code)| **code != ErrorCode::None);
        // If there is an error that is not retriable, it decides.
        let worst = refused.min_by_key(|(_, code)| code.is_retriable());
        let error = match worst {
            Some((_, code @ (ErrorCode::UnknownMemberId | ErrorCode::IllegalGeneration))) => {
                ClientError::CommitFailed { code: *code }
            }
            Some((partition, code)) => topic_error(&partition.to_string(), *code),
            None => ClientError::malformed("TxnOffsetCommit", "partitions are missing".to_owned()),
        };
        self.call_failed(error, Whose::Group, now);
    }

    fn handle_end_txn(&mut self, answer: Result<(EndTxnResponse, i16), ClientError>, now: Instant) {
        let answer =
            answer.and_then(|(answer, level)| server("EndTxn", answer.error_code).map(|()| (answer, level)));
        let (answer, level) = match answer {
            Ok(answer) => answer,
            // Aborting again would lead to the same error.
            Err(error) if !error.is_retriable() && self.state == State::AbortingTransaction => {
                return self.fatal(fenced(error));
            }
            Err(error) => return self.call_failed(error, Whose::Transaction, now),
        };
        self.call.succeeded();
        if answer.producer_id >= 0 {
            self.producer = Some((ProducerId(answer.producer_id), ProducerEpoch(answer.producer_epoch)));
            self.needs_new_epoch = false;
        }
        // The last transaction began before the upgrade of `transaction.version` and ended in the old way.
        // The epoch must increase, so that late batches of it cannot become part of the next transaction.
        self.needs_new_epoch |= !self.is_version_2 && level >= EPOCH_PER_TRANSACTION;
        self.ended();
    }

    /// Handles a failed request: it is retried, or the transaction must be aborted, or the producer can no
    /// longer be used.
    fn call_failed(&mut self, error: ClientError, whose: Whose, now: Instant) {
        let moved =
            matches!(error.code(), Some(ErrorCode::NotCoordinator | ErrorCode::CoordinatorNotAvailable))
                || (whose == Whose::Group && error.code() == Some(ErrorCode::RequestTimedOut));
        if moved || error.is_about_connection() {
            match whose {
                Whose::Transaction => self.coordinator = None,
                Whose::Group => self.group_coordinator = None,
            }
        }
        self.call.failed(now, |failures| self.client.backoff(failures));
        if error.is_retriable() {
            tracing::debug!(id = %self.transactional_id, %error, "the request to the coordinator is retried");
            return;
        }
        self.call.succeeded();
        match error.code() {
            Some(
                ErrorCode::UnknownProducerId
                | ErrorCode::TransactionAbortable
                | ErrorCode::TopicAuthorizationFailed
                | ErrorCode::GroupAuthorizationFailed
                | ErrorCode::FencedInstanceId
                | ErrorCode::UnknownMemberId
                | ErrorCode::IllegalGeneration,
            ) => {
                if whose == Whose::Group {
                    self.offsets.clear();
                }
                self.abortable(error);
            }
            _ => self.fatal(fenced(error)),
        }
    }
}

/// Whether the application may repeat `init_transactions` after this error.
fn is_abortable_at_start(error: &ClientError) -> bool {
    matches!(
        error.code(),
        Some(
            ErrorCode::TransactionalIdAuthorizationFailed
                | ErrorCode::ClusterAuthorizationFailed
                | ErrorCode::TransactionAbortable
        )
    )
}

/// Whether the error means that the producer can no longer use its transactional id.
fn ends_the_producer(error: &ClientError) -> bool {
    matches!(
        error.code(),
        Some(
            ErrorCode::ProducerFenced
                | ErrorCode::InvalidProducerEpoch
                | ErrorCode::InvalidProducerIdMapping
                | ErrorCode::InvalidTxnState
                | ErrorCode::TransactionalIdAuthorizationFailed
        )
    )
}

/// Old coordinators return INVALID_PRODUCER_EPOCH if another producer has the transactional id. It is
/// converted to PRODUCER_FENCED.
fn fenced(error: ClientError) -> ClientError {
    match error {
        ClientError::Server { api, code: ErrorCode::InvalidProducerEpoch } => {
            ClientError::Server { api, code: ErrorCode::ProducerFenced }
        }
        ClientError::Topic { subject, code: ErrorCode::InvalidProducerEpoch, message, .. } => {
            ClientError::topic(subject, ErrorCode::ProducerFenced, message)
        }
        error => error,
    }
}

fn server(api: &'static str, code: i16) -> Result<(), ClientError> {
    match error_code(code) {
        ErrorCode::None => Ok(()),
        code => Err(ClientError::Server { api, code }),
    }
}
