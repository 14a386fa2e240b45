//! The transactions of one producer (KIP-98, KIP-360, KIP-447, KIP-890): a state machine that decides which
//! request is next and what a response means. It does no IO: the [sender](super::sender) sends the requests,
//! one at a time, and passes the responses to it.
//!
//! The next request depends only on the state ([`calls`]), so that a failed request is simply created again.
//! The states are those of Kafka's producer:
//!
//! ```text
//! Uninitialized -> Initializing -> Ready -> InTransaction -> CommittingTransaction -> Ready
//!                      ^                     |        |              |
//!                      | new epoch           |        v              v
//!                      +--- AbortingTransaction <- AbortableError <--+        any -> FatalError
//! ```
//!
//! Once a transaction must be aborted, none of its batches is retried, and the producer epoch increases
//! before the next transaction, so that brokers reject batches that are still in flight. With
//! `transaction.version` 2, the epoch increases with every transaction, and partitions and groups need not be
//! added to the transaction in advance.
//!
//! | file | content |
//! |---|---|
//! | `calls` | which request is sent to the coordinators, and when |
//! | `answers` | what their responses mean: retry, abort, or a fatal error |
//! | `transaction_call` | how the requests are sent |
//! | `handle` | the lock that the sender and the application share |
//! | `transactional_producer` | the public API |
//! | `bill_orders` | the example in its documentation |

mod answers;
mod calls;
mod handle;
mod transaction_call;
mod transactional_producer;

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use tokio::time::Instant;
use types::{ErrorCode, ProducerEpoch, ProducerId, TopicPartition};

use crate::background_request::BackgroundRequest;
use crate::config::ClientConfig;
use crate::consumer::{ConsumerGroupMetadata, Offsets};
use crate::error::ClientError;

pub(super) use handle::Transactions;
pub(super) use transaction_call::{TransactionAnswer, TransactionCall};
pub use transactional_producer::{
    InitTransactionsError, Transaction, TransactionError, TransactionalProducer,
};

/// The first level of `transaction.version` at which the epoch increases with every transaction (KIP-890).
const EPOCH_PER_TRANSACTION: i16 = 2;

/// The state of a transactional producer; see the module.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum State {
    Uninitialized,
    Initializing,
    Ready,
    InTransaction,
    CommittingTransaction,
    AbortingTransaction,
    /// The transaction must be aborted because of this error.
    AbortableError(ClientError),
    /// The producer can no longer be used because of this error.
    FatalError(ClientError),
}

/// Offsets that are to be committed with the transaction, and the group and member that they belong to.
#[derive(Clone, Debug)]
struct PendingOffsets {
    id: u64,
    group: ConsumerGroupMetadata,
    offsets: Offsets,
    /// The request to add the group to the transaction was sent, if it is needed. The coordinator may have
    /// processed it.
    is_asked: bool,
    /// The group belongs to the transaction, so that the offsets can be committed.
    is_added: bool,
}

/// The state machine; see the module.
pub(in crate::producer) struct TransactionMachine {
    transactional_id: String,
    timeout: Duration,
    state: State,
    producer: Option<(ProducerId, ProducerEpoch)>,
    /// Whether `transaction.version` is at least 2, so that writing to a partition or group adds it to the
    /// transaction.
    is_version_2: bool,
    coordinator: Option<String>,
    /// The last group whose coordinator was requested, and the address of this coordinator.
    group_coordinator: Option<(String, String)>,
    /// Partitions that belong to the transaction and can be written to.
    partitions: BTreeSet<TopicPartition>,
    /// Partitions that must be added to the transaction.
    new_partitions: BTreeSet<TopicPartition>,
    /// Partitions in an AddPartitionsToTxn request that has not succeeded yet.
    adding: BTreeSet<TopicPartition>,
    offsets: VecDeque<PendingOffsets>,
    last_offsets: u64,
    /// The coordinator knows the transaction, so it needs an EndTxn request.
    has_begun: bool,
    /// The epoch must increase before the next transaction (KIP-360).
    needs_new_epoch: bool,
    /// The request in flight. There is at most one.
    call: BackgroundRequest,
    wake_at: Option<Instant>,
    client: ClientConfig,
}

impl TransactionMachine {
    /// `timeout` is `transaction.timeout.ms`.
    pub(super) fn new(transactional_id: String, timeout: Duration, client: ClientConfig) -> Self {
        Self {
            transactional_id,
            timeout,
            state: State::Uninitialized,
            producer: None,
            is_version_2: false,
            coordinator: None,
            group_coordinator: None,
            partitions: BTreeSet::new(),
            new_partitions: BTreeSet::new(),
            adding: BTreeSet::new(),
            offsets: VecDeque::new(),
            last_offsets: 0,
            has_begun: false,
            needs_new_epoch: false,
            call: BackgroundRequest::default(),
            wake_at: None,
            client,
        }
    }

    pub(super) const fn state(&self) -> &State {
        &self.state
    }

    /// The current producer id and epoch.
    pub(super) const fn producer(&self) -> Option<(ProducerId, ProducerEpoch)> {
        self.producer
    }

    /// Whether Produce requests add partitions to the transaction (version 12 and later).
    pub(super) const fn is_version_2(&self) -> bool {
        self.is_version_2
    }

    /// Requests a producer id, unless the producer has one or has failed for good.
    pub(super) fn initialize(&mut self) {
        let was_refused = matches!(self.state, State::AbortableError(_)) && self.producer.is_none();
        if self.state == State::Uninitialized || was_refused {
            self.state = State::Initializing;
        }
    }

    /// Begins a transaction. Returns false if the last one has not ended.
    pub(super) fn begin(&mut self) -> bool {
        let is_ready = self.state == State::Ready;
        if is_ready {
            self.state = State::InTransaction;
        }
        is_ready
    }

    /// Adds the partition of a record to the transaction.
    ///
    /// # Errors
    /// `NotInTransaction`, or the error because of which the transaction must be aborted.
    pub(super) fn add_partition(&mut self, partition: &TopicPartition) -> Result<(), ClientError> {
        match &self.state {
            State::InTransaction => {}
            State::AbortableError(error) | State::FatalError(error) => return Err(error.clone()),
            _ => return Err(ClientError::NotInTransaction),
        }
        if self.partitions.contains(partition) {
            return Ok(());
        }
        if self.is_version_2 {
            self.has_begun = true;
            self.partitions.insert(partition.clone());
        } else if !self.adding.contains(partition) {
            self.new_partitions.insert(partition.clone());
        }
        Ok(())
    }

    /// Adds offsets to the transaction. Returns a number for [`Self::are_offsets_sent`].
    ///
    /// # Errors
    /// The errors of [`Self::add_partition`].
    pub(super) fn add_offsets(
        &mut self,
        offsets: Offsets,
        group: ConsumerGroupMetadata,
    ) -> Result<u64, ClientError> {
        match &self.state {
            State::InTransaction => {}
            State::AbortableError(error) | State::FatalError(error) => return Err(error.clone()),
            _ => return Err(ClientError::NotInTransaction),
        }
        self.last_offsets += 1;
        if !offsets.is_empty() {
            self.has_begun |= self.is_version_2;
            let (id, is_added) = (self.last_offsets, self.is_version_2);
            self.offsets.push_back(PendingOffsets { id, group, offsets, is_asked: false, is_added });
        }
        Ok(self.last_offsets)
    }

    /// Whether the group coordinator has accepted these offsets.
    pub(super) fn are_offsets_sent(&self, id: u64) -> bool {
        self.offsets.front().is_none_or(|first| first.id > id)
    }

    /// Commits the transaction. The coordinator is asked after all records have a result.
    ///
    /// # Errors
    /// The errors of [`Self::add_partition`].
    pub(super) fn commit(&mut self) -> Result<(), ClientError> {
        match &self.state {
            State::InTransaction => self.state = State::CommittingTransaction,
            State::AbortableError(error) | State::FatalError(error) => return Err(error.clone()),
            _ => return Err(ClientError::NotInTransaction),
        }
        Ok(())
    }

    /// Aborts the transaction. This has no effect if none is open.
    pub(super) fn abort(&mut self) {
        if matches!(self.state, State::InTransaction | State::AbortableError(_)) {
            self.state = State::AbortingTransaction;
            self.new_partitions.clear();
            // If the request to add a group has no response yet, it must have one before EndTxn is sent.
            self.offsets.retain(|pending| pending.is_asked && !pending.is_added);
        }
    }

    /// Whether records of this partition may be sent.
    pub(super) fn may_send(&self, partition: &TopicPartition) -> bool {
        matches!(self.state, State::InTransaction | State::CommittingTransaction)
            && self.partitions.contains(partition)
    }

    /// The error for batches that still wait, if the transaction is aborted or must be; otherwise `None`.
    pub(super) fn abort_reason(&self) -> Option<ClientError> {
        match &self.state {
            State::AbortingTransaction => Some(ClientError::TransactionAborted),
            State::AbortableError(error) | State::FatalError(error) => Some(error.clone()),
            _ => None,
        }
    }

    /// Whether a transaction is open, or is being committed or aborted.
    pub(super) const fn is_open(&self) -> bool {
        matches!(
            self.state,
            State::InTransaction
                | State::CommittingTransaction
                | State::AbortingTransaction
                | State::AbortableError(_)
        )
    }

    /// Handles the error of records that were not written, or may not have been.
    pub(super) fn failed(&mut self, error: ClientError) {
        match error.code() {
            Some(
                ErrorCode::ClusterAuthorizationFailed
                | ErrorCode::TransactionalIdAuthorizationFailed
                | ErrorCode::ProducerFenced
                | ErrorCode::UnsupportedVersion
                | ErrorCode::InvalidProducerIdMapping,
            ) => self.fatal(error),
            _ => self.abortable(error),
        }
    }

    /// The transaction can no longer be committed and must be aborted.
    fn abortable(&mut self, error: ClientError) {
        self.needs_new_epoch |= !self.is_version_2 && self.producer.is_some();
        match self.state {
            State::Initializing | State::InTransaction | State::CommittingTransaction => {
                tracing::info!(id = %self.transactional_id, %error, "the transaction has to be aborted");
                self.state = State::AbortableError(lacking(error));
            }
            State::Uninitialized => self.fatal(error),
            _ => {}
        }
    }

    /// The producer can no longer be used.
    pub(super) fn fatal(&mut self, error: ClientError) {
        if !matches!(self.state, State::FatalError(_)) {
            tracing::info!(id = %self.transactional_id, %error, "the transactional producer cannot continue");
            self.state = State::FatalError(lacking(error));
        }
    }

    /// The transaction has ended.
    fn ended(&mut self) {
        self.partitions.clear();
        self.new_partitions.clear();
        self.adding.clear();
        self.offsets.clear();
        self.has_begun = false;
        self.state = match self.producer {
            None => State::Uninitialized,
            Some(_) if self.needs_new_epoch => State::Initializing,
            Some(_) => State::Ready,
        };
    }

    fn again_after(&mut self, now: Instant, wait: Duration) {
        self.call.failed(now, |_| wait);
    }
}

/// Adds the missing ACL operation to the message: READ for groups, because their offsets are committed,
/// otherwise WRITE.
fn lacking(error: ClientError) -> ClientError {
    let is_of_group = error.code() == Some(ErrorCode::GroupAuthorizationFailed);
    error.with_missing_operation(if is_of_group { "READ" } else { "WRITE" })
}

#[cfg(test)]
#[path = "transaction_test.rs"]
mod tests;
