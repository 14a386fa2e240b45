//! Why a transaction's request is refused.

/// Refusals, one for each of Kafka's error codes that transactions use; `handlers` has the mapping.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TransactionError {
    /// A fresh producer id is needed but the request has none: repeat it with one. Never sent to a client.
    #[error("a fresh producer id is needed")]
    NeedsProducerId,
    /// An empty transactional id (`INVALID_REQUEST`).
    #[error("the transactional id is empty")]
    EmptyTransactionalId,
    /// Two-phase commit is not enabled (`TRANSACTIONAL_ID_AUTHORIZATION_FAILED`, KIP-939).
    #[error("two-phase commit is not enabled (transaction.two.phase.commit.enable)")]
    TwoPhaseCommitDisabled,
    /// The request needs something that does not exist at this `transaction.version`, or in Kafka 4.4 at all
    /// (`UNSUPPORTED_VERSION`).
    #[error("not supported at this transaction.version")]
    UnsupportedVersion,
    /// The timeout is not positive, or greater than `transaction.max.timeout.ms` (`INVALID_TRANSACTION_TIMEOUT`).
    #[error("the transaction timeout is out of bounds")]
    InvalidTransactionTimeout,
    /// The previous transaction is not complete yet: repeat the request soon (`CONCURRENT_TRANSACTIONS`).
    #[error("the transaction before is not complete yet")]
    ConcurrentTransactions,
    /// Another producer has replaced this one (`PRODUCER_FENCED`; `INVALID_PRODUCER_EPOCH` to old clients).
    #[error("a newer producer uses this transactional id")]
    ProducerFenced,
    /// The transactional id is not known, or has another producer id (`INVALID_PRODUCER_ID_MAPPING`).
    #[error("the transactional id does not have this producer id")]
    InvalidProducerIdMapping,
    /// The transaction cannot end in this way in its current state (`INVALID_TXN_STATE`).
    #[error("the transaction is in a state in which it cannot do this")]
    InvalidTransactionState,
    /// There is no such transactional id (`TRANSACTIONAL_ID_NOT_FOUND`).
    #[error("the transactional id does not exist")]
    TransactionalIdNotFound,
    /// The records do not fit into a batch of the internal topic. Nothing is written (`UNKNOWN_SERVER_ERROR`, as in
    /// Kafka).
    #[error("the record is larger than a batch may be")]
    TooLarge,
}
