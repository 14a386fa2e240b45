//! One marker on one partition.

use std::future::Future;
use std::pin::Pin;
use std::time::Duration;

use storage::AppendError;
use types::{TopicName, TopicPartition};
use waits::WaitingClient;

use super::TransactionMarkers;
use crate::coordinators::{EndOfTransaction, ShardCall, batches};
use crate::partition::{PartitionAppendError, ProducerStateError, TransactionTerms};
use crate::produce::{AcknowledgementError, Unacknowledged};
use crate::{OFFSETS_TOPIC, TopicKey};

/// How long a marker waits until the in-sync replicas have it; then it is written again, which does no harm.
const ACKNOWLEDGEMENT_TIMEOUT: Duration = Duration::from_secs(30);

/// Why a partition has no marker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MarkerError {
    /// This broker does not host the partition, or there is none.
    #[error("the partition is not hosted here")]
    NotHosted,
    /// Another broker leads it, or its coordinator is not ready.
    #[error("this broker does not lead the partition, or not yet")]
    NotLeader,
    /// The producer has a newer epoch there, or the transaction has ended.
    #[error("the producer has a newer epoch")]
    InvalidProducerEpoch,
    /// A newer coordinator has written there.
    #[error("a newer coordinator has decided")]
    CoordinatorFenced,
    /// Fewer replicas are in sync than have to be.
    #[error("too few replicas are in sync")]
    NotEnoughReplicas,
    /// The in-sync replicas do not have it yet.
    #[error("the in-sync replicas do not have the marker in time")]
    TimedOut,
    /// The disk refuses.
    #[error("the disk refuses")]
    Storage,
}

/// What came of writing a marker.
#[must_use]
pub enum MarkerWrite {
    /// It is written and committed, or not written.
    Done(Result<(), MarkerError>),
    /// It is written; this waits until it is committed.
    Waiting(Outcome),
}

/// What comes of a marker that is written.
pub type Outcome = Pin<Box<dyn Future<Output = Result<(), MarkerError>> + Send>>;

impl MarkerWrite {
    /// The outcome, now or later.
    pub async fn outcome(self) -> Result<(), MarkerError> {
        match self {
            Self::Done(result) => result,
            Self::Waiting(waiting) => waiting.await,
        }
    }
}

impl TransactionMarkers {
    /// Writes the marker that ends a transaction to a partition, in line.
    pub fn write(&self, end: EndOfTransaction, partition: &TopicPartition) -> MarkerWrite {
        if *partition.topic == *OFFSETS_TOPIC {
            self.end_transaction_of_groups(end, partition)
        } else {
            self.append_marker(end, &partition.topic, partition)
        }
    }

    /// The coordinator of groups appends the marker itself: its offsets count from then on.
    fn end_transaction_of_groups(&self, end: EndOfTransaction, partition: &TopicPartition) -> MarkerWrite {
        if self.partitions.find(&TopicKey::Name(partition.topic.clone()), partition.partition).is_err() {
            return MarkerWrite::Done(Err(MarkerError::NotHosted));
        }
        match self.groups.end_transaction(partition.partition, end) {
            Err(error) => MarkerWrite::Done(Err(refused(&error))),
            Ok(ShardCall::Replied(reply)) => {
                MarkerWrite::Done(reply.map(drop).map_err(|_| MarkerError::NotLeader))
            }
            Ok(ShardCall::Pending(parked)) => MarkerWrite::Waiting(Box::pin(async move {
                parked.await.map(drop).map_err(|_unavailable| MarkerError::NotLeader)
            })),
        }
    }

    fn append_marker(
        &self,
        end: EndOfTransaction,
        topic: &TopicName,
        partition: &TopicPartition,
    ) -> MarkerWrite {
        let Ok(found) = self.partitions.find(&TopicKey::Name(topic.clone()), partition.partition) else {
            return MarkerWrite::Done(Err(MarkerError::NotHosted));
        };
        let now_ms = self.partitions.clock().now_ms();
        let batch = match batches::encode_marker(&end, now_ms) {
            Ok(batch) => batch,
            Err(error) => {
                tracing::error!(code = "program-error", %partition, %error, "a marker could not be built");
                return MarkerWrite::Done(Err(MarkerError::Storage));
            }
        };
        let terms = TransactionTerms { guard: None, transaction_version: end.transaction_version };
        let appended = match found.append_as_coordinator(batch, terms, now_ms) {
            Ok(appended) => appended,
            // A mirror has no records of this cluster's transactions, which must end nevertheless.
            Err(PartitionAppendError::ReadOnly) => return MarkerWrite::Done(Ok(())),
            Err(error) => return MarkerWrite::Done(Err(marker_error(partition, &error))),
        };
        self.partitions.listeners().after_append(&found, &appended);
        match Unacknowledged::of(0, found, &appended) {
            None => MarkerWrite::Done(Ok(())),
            Some(entry) => MarkerWrite::Waiting(Box::pin(self.acknowledged(entry))),
        }
    }

    fn acknowledged(
        &self,
        entry: Unacknowledged,
    ) -> impl Future<Output = Result<(), MarkerError>> + Send + use<> {
        let client = WaitingClient {
            client_id: Some("the coordinator of transactions".to_owned()),
            client_host: "/".to_owned(),
        };
        let waiting = self.produce.acknowledge(vec![entry], ACKNOWLEDGEMENT_TIMEOUT, client);
        async move {
            let outcome = waiting.await.pop().map_or(Ok(()), |(_, outcome)| outcome);
            outcome.map_err(|error| match error {
                AcknowledgementError::TimedOut => MarkerError::TimedOut,
                AcknowledgementError::Leadership(_) => MarkerError::NotLeader,
                AcknowledgementError::NotEnoughReplicas => MarkerError::NotEnoughReplicas,
                AcknowledgementError::Storage => MarkerError::Storage,
            })
        }
    }
}

fn marker_error(partition: &TopicPartition, error: &PartitionAppendError) -> MarkerError {
    match error {
        PartitionAppendError::Leadership(_) => MarkerError::NotLeader,
        PartitionAppendError::NotEnoughReplicas { .. }
        | PartitionAppendError::NoRoomForFallback
        | PartitionAppendError::Replaced(_)
        | PartitionAppendError::OwnerUnknown => MarkerError::NotEnoughReplicas,
        PartitionAppendError::Append(AppendError::Producer(error)) => refused(error),
        PartitionAppendError::Append(_)
        | PartitionAppendError::Flush(_)
        | PartitionAppendError::ReadOnly
        | PartitionAppendError::Schema(_) => {
            tracing::error!(code = "transaction-stuck", %partition, %error, "a marker could not be appended");
            MarkerError::Storage
        }
    }
}

fn refused(error: &ProducerStateError) -> MarkerError {
    match error {
        ProducerStateError::TransactionCoordinatorFenced { .. } => MarkerError::CoordinatorFenced,
        ProducerStateError::InvalidProducerEpoch { .. }
        | ProducerStateError::OutOfOrderSequence { .. }
        | ProducerStateError::EarlierBatchExpected { .. }
        | ProducerStateError::InvalidTransactionState { .. } => MarkerError::InvalidProducerEpoch,
    }
}
