//! Verifies that a partition is in a transaction, before the first records of the transaction are appended (KIP-890). Otherwise
//! a delayed Produce request could append after the end of its transaction, and that new transaction would never end.
//!
//! The partition issues a guard, the coordinator of transactions verifies, and the records are appended with the guard. A
//! marker that is written in between invalidates the guard. If the transaction is already open in a partition, nothing has to
//! be verified there.
//!
//! The coordinator may be on another broker: see `remote`. `offset_commit` verifies the offsets that a group commits in a transaction.

mod offset_commit;
mod remote;

use std::collections::BTreeSet;
use std::sync::Arc;

use coordinator::Unavailable;
use io::Clock;
use storage::log_dirs::LogDirs;
use tokio::time::Instant;
use transaction_coordinator::{
    AddPartitions, Producer, TransactionError, TransactionReply, TransactionRequest, VerifyPartitions,
};
use types::{TopicPartition, TransactionVersion};

use crate::coordinators::transactions::TransactionCoordinator;
use crate::partition::{LeadershipError, Partition, VerificationGuard};
use crate::partitions::Partitions;
use crate::{AppliedMetadata, JoinRetries, Peers, TRANSACTIONS_TOPIC};
pub use offset_commit::TransactionalCommitError;

/// Asks the coordinators of transactions, on this broker and on others.
#[derive(Debug)]
pub struct TransactionVerifier {
    metadata: Arc<AppliedMetadata>,
    log_dirs: Arc<LogDirs>,
    transactions: Arc<TransactionCoordinator>,
    peers: Arc<Peers>,
    retries: JoinRetries,
    clock: Clock,
}

/// What a client's request does to the transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Joining {
    /// Nothing: partitions must have been added before.
    Never,
    /// Partitions join by being written to (Produce 12, TxnOffsetCommit 5, and above).
    ByWriting,
}

/// A partition that is about to be written to.
#[derive(Debug)]
pub struct ToVerify {
    /// Which.
    pub partition: Arc<Partition>,
    /// First sequence of the records; −1 if they have none.
    pub sequence: i32,
}

/// Why records of a transaction are not appended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum VerificationError {
    /// This broker does not lead the partition.
    #[error(transparent)]
    Leadership(#[from] LeadershipError),
    /// The partition is not in the transaction.
    #[error("the partition is not in the transaction")]
    NotInTransaction,
    /// The coordinator refuses.
    #[error(transparent)]
    Refused(#[from] TransactionError),
    /// The coordinator does not answer.
    #[error(transparent)]
    Unavailable(#[from] Unavailable),
}

/// For each partition the guard that its append has to show, if it needs one.
pub type Verified = Vec<Result<Option<VerificationGuard>, VerificationError>>;

impl TransactionVerifier {
    pub(crate) fn new(
        partitions: &Partitions,
        transactions: Arc<TransactionCoordinator>,
        peers: Arc<Peers>,
        retries: JoinRetries,
    ) -> Self {
        Self {
            metadata: partitions.metadata().clone(),
            log_dirs: partitions.log_dirs().clone(),
            transactions,
            peers,
            retries,
            clock: partitions.clock().clone(),
        }
    }

    /// Verifies that records of a transaction may be appended to partitions, or makes the partitions join it.
    pub async fn verify(
        &self,
        transactional_id: &str,
        producer: Producer,
        partitions: &[ToVerify],
        joining: Joining,
    ) -> Verified {
        if joining == Joining::Never && !self.log_dirs.verifies_transactions() {
            return partitions.iter().map(|_| Ok(None)).collect();
        }
        let began = Instant::now();
        loop {
            let verified = self.verify_once(transactional_id, producer, partitions, joining).await;
            let is_early = |one: &Result<_, _>| {
                matches!(one, Err(VerificationError::Refused(TransactionError::ConcurrentTransactions)))
            };
            if joining == Joining::Never
                || began.elapsed() >= self.retries.longest
                || !verified.iter().any(is_early)
            {
                return verified;
            }
            tokio::time::sleep(self.retries.back_off).await;
        }
    }

    async fn verify_once(
        &self,
        transactional_id: &str,
        producer: Producer,
        partitions: &[ToVerify],
        joining: Joining,
    ) -> Verified {
        let now_ms = self.clock.now_ms();
        let who = (producer.id, producer.epoch);
        let bumps = joining == Joining::ByWriting;
        let begin = |one: &ToVerify| -> Result<Option<VerificationGuard>, VerificationError> {
            // The coordinator may have forgotten the producer, or be busy with the end of its transaction.
            if one.partition.is_fenced(who)? {
                return Err(TransactionError::ProducerFenced.into());
            }
            let guard = one.partition.start_verification(who, one.sequence, bumps, now_ms);
            guard.map_err(VerificationError::from)
        };
        let mut verified: Verified = partitions.iter().map(begin).collect();
        let asked: Vec<usize> =
            (0..partitions.len()).filter(|at| matches!(verified[*at], Ok(Some(_)))).collect();
        if asked.is_empty() {
            return verified;
        }
        let names: Vec<TopicPartition> =
            asked.iter().map(|at| partitions[*at].partition.name().clone()).collect();
        let told = self.ask_about(transactional_id, producer, names, joining).await;
        for (nth, at) in asked.into_iter().enumerate() {
            match &told {
                Ok(is_in) if is_in[nth] => {}
                Ok(_) => verified[at] = Err(VerificationError::NotInTransaction),
                Err(error) => verified[at] = Err(*error),
            }
        }
        verified
    }

    /// Whether each of the partitions is in the transaction.
    async fn ask_about(
        &self,
        transactional_id: &str,
        producer: Producer,
        names: Vec<TopicPartition>,
        joining: Joining,
    ) -> Result<Vec<bool>, VerificationError> {
        let image = self.metadata.image();
        let shard = self.transactions.shards().partition_of(&image, transactional_id);
        let topic = image.topics.by_name(TRANSACTIONS_TOPIC);
        let leader =
            topic.and_then(|topic| topic.partition(shard)?.leader).ok_or(Unavailable::NotAvailable)?;
        if leader != self.metadata.node_id() {
            let asked =
                self.ask_other_coordinator(&image, leader, transactional_id, producer, &names, joining);
            return asked.await;
        }
        let count = names.len();
        let transactional_id = transactional_id.to_owned();
        let request = match joining {
            Joining::Never => TransactionRequest::VerifyPartitions(VerifyPartitions {
                transactional_id: transactional_id.clone(),
                producer,
                partitions: names,
            }),
            Joining::ByWriting => TransactionRequest::AddPartitions(AddPartitions {
                transactional_id: transactional_id.clone(),
                producer,
                partitions: BTreeSet::from_iter(names),
                client_version: TransactionVersion::V2,
                server_version: self.transactions.version(),
            }),
        };
        match self.transactions.call(&transactional_id, request).reply().await? {
            TransactionReply::VerifyPartitions(is_in) => Ok(is_in?),
            TransactionReply::AddPartitions(joined) => {
                joined?;
                Ok(vec![true; count])
            }
            other => {
                tracing::error!(
                    code = "program-error",
                    ?other,
                    "a transaction shard replied to something else than it was asked"
                );
                Err(Unavailable::NotAvailable.into())
            }
        }
    }
}
