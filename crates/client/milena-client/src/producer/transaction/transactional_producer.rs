//! The public API for transactions.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::timeout;
use types::ErrorCode;

use super::{State, TransactionMachine, Transactions};
use crate::consumer::{ConsumerGroupMetadata, Offsets};
use crate::error::ClientError;
use crate::producer::{Delivery, Producer, ProducerRecord};

/// A [`Producer`] with a `transactional.id`, which can send records in transactions.
/// [`Producer::init_transactions`] creates it and fences other producers with the same id.
///
/// This example reads records, processes them and writes the results exactly once:
///
#[doc = "```no_run"]
#[doc = include_str!("bill_orders.rs")]
#[doc = "# fn main() {}"]
#[doc = "```"]
pub struct TransactionalProducer {
    producer: Producer,
    transactions: Arc<Transactions>,
}

/// Why a call about a transaction failed.
///
/// Example: [`TransactionalProducer`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TransactionError {
    /// The transaction must be aborted. Its records will not be visible to consumers with
    /// `isolation.level=read_committed`. Call [`Transaction::abort`] or drop the transaction, then begin the
    /// next one.
    #[error("the transaction must be aborted: {0}")]
    Abortable(#[source] ClientError),
    /// The producer can no longer be used. PRODUCER_FENCED means that another producer with the same
    /// `transactional.id` has replaced it.
    #[error("the transactional producer cannot continue: {0}")]
    Fatal(#[source] ClientError),
    /// The call did not complete within `max.block.ms`. It continues in the background, and
    /// [`TransactionalProducer::begin`] waits for it.
    #[error("{what} took longer than {} ms, and continues", after.as_millis())]
    Unfinished {
        /// The operation.
        what: &'static str,
        /// The time limit, `max.block.ms`.
        after: Duration,
    },
}

impl TransactionError {
    /// The error code of a broker's response; `None` if the error has another cause.
    pub fn code(&self) -> Option<ErrorCode> {
        match self {
            Self::Abortable(error) | Self::Fatal(error) => error.code(),
            Self::Unfinished { .. } => None,
        }
    }
}

/// The error of [`Producer::init_transactions`]. It returns the producer, so that the call can be repeated.
///
/// Example: [`Transaction`].
#[derive(Debug, thiserror::Error)]
#[error("{error}")]
pub struct InitTransactionsError {
    /// The producer. If the error is `Unfinished`, the request continues in the background.
    pub producer: Box<Producer>,
    /// The reason.
    #[source]
    pub error: TransactionError,
}

impl From<InitTransactionsError> for TransactionError {
    fn from(failed: InitTransactionsError) -> Self {
        failed.error
    }
}

/// The result of the last operation; `None` while it is in progress or the transaction is open.
fn outcome(machine: &TransactionMachine) -> Option<Result<(), TransactionError>> {
    match machine.state() {
        State::Ready => Some(Ok(())),
        State::AbortableError(error) => Some(Err(TransactionError::Abortable(error.clone()))),
        State::FatalError(error) => Some(Err(TransactionError::Fatal(error.clone()))),
        _ => None,
    }
}

impl Producer {
    /// Activates the `transactional.id`. Other producers with the same id are fenced, and their open
    /// transactions are aborted. Waits for at most `max.block.ms`.
    ///
    /// # Errors
    /// `Fatal`: `transactional.id` is not set (`NoTransactionalId`), or the cluster rejects it permanently.
    /// `Abortable`, such as CLUSTER_AUTHORIZATION_FAILED, and `Unfinished`: the call can be repeated with the
    /// producer in the error.
    #[io::boxed(Sync)]
    pub async fn init_transactions(self) -> Result<TransactionalProducer, InitTransactionsError> {
        let Some(transactions) = self.accumulator.transactions().cloned() else {
            let error = TransactionError::Fatal(ClientError::NoTransactionalId);
            return Err(InitTransactionsError { producer: Box::new(self), error });
        };
        transactions.change(TransactionMachine::initialize);
        let this = TransactionalProducer { producer: self, transactions };
        match this.ends("init_transactions").await {
            Ok(()) => Ok(this),
            Err(error) => Err(InitTransactionsError { producer: Box::new(this.producer), error }),
        }
    }
}

impl TransactionalProducer {
    /// Begins a transaction. If the last one is still being committed or aborted, waits for at most
    /// `max.block.ms`.
    ///
    /// # Errors
    /// `Abortable`: the last commit was `Unfinished` and has failed since. That transaction is aborted; call
    /// `begin` again. `Fatal`. `Unfinished`: the last transaction has not ended in time.
    #[io::boxed(Sync)]
    pub async fn begin(&mut self) -> Result<Transaction<'_>, TransactionError> {
        let ended = self.ends("the end of the last transaction").await;
        if ended.is_err() {
            self.change(TransactionMachine::abort);
        }
        ended?;
        match self.change(TransactionMachine::begin) {
            true => Ok(Transaction { producer: self }),
            // The producer's task has ended since the check above.
            false => Err(self.refused(ClientError::Closed)),
        }
    }

    /// Closes the producer. If a transaction is still being committed or aborted, waits for at most
    /// `max.block.ms`.
    #[io::boxed(Sync)]
    pub async fn close(self) {
        self.producer.close().await;
    }

    /// Waits until no operation is in progress, for at most `max.block.ms`.
    async fn ends(&self, what: &'static str) -> Result<(), TransactionError> {
        self.producer.accumulator.ring();
        let after = self.producer.config.max_block;
        let ended = timeout(after, self.transactions.until(outcome)).await;
        ended.unwrap_or(Err(TransactionError::Unfinished { what, after }))
    }

    fn change<T>(&self, change: impl FnOnce(&mut TransactionMachine) -> T) -> T {
        let changed = self.transactions.change(change);
        self.producer.accumulator.ring();
        changed
    }

    /// Converts an error: `Fatal` if the producer can no longer be used, otherwise `Abortable`.
    fn refused(&self, error: ClientError) -> TransactionError {
        self.transactions.look(|machine| match machine.state() {
            State::FatalError(error) => TransactionError::Fatal(error.clone()),
            _ => TransactionError::Abortable(error),
        })
    }
}

/// An open transaction. If it is dropped without a call to [`commit`](Self::commit), it is aborted.
///
/// ```
/// use milena_client::producer::{Producer, ProducerRecord};
///
/// #[tokio::main]
/// async fn main() -> Result<(), Box<dyn std::error::Error>> {
///     let servers = "localhost:9092";
///     # let node = embedded::Milena::builder().start()?;
///     # let servers = node.bootstrap();
///     let producer = Producer::builder(servers).set("transactional.id", "billing-1").build()?;
///     let mut producer = producer.init_transactions().await?;
///     let transaction = producer.begin().await?;
///     for topic in ["bills", "parcels"] {
///         transaction.send(ProducerRecord { topic, value: Some(b"7"), ..ProducerRecord::default() }).await?;
///     }
///     transaction.commit().await?;
///     Ok(())
/// }
/// ```
pub struct Transaction<'a> {
    producer: &'a TransactionalProducer,
}

impl Transaction<'_> {
    /// Sends a record in the transaction; see [`Producer::send`]. You need not wait for the [`Delivery`],
    /// because [`commit`](Self::commit) fails if a record was not written.
    ///
    /// # Errors
    /// `Abortable`: this record or an earlier one could not be sent. `Fatal`.
    pub async fn send(&self, record: ProducerRecord<'_>) -> Result<Delivery, TransactionError> {
        let sent = self.producer.producer.send(record).await;
        sent.map_err(|error| {
            self.producer.change(|machine| machine.failed(error.clone()));
            self.producer.refused(error)
        })
    }

    /// Commits these offsets of a consumer group together with the transaction. If the transaction is
    /// aborted, they are not committed. Waits for at most `max.block.ms` until the group coordinator has
    /// accepted them. Set `enable.auto.commit=false` in the consumer.
    ///
    /// # Errors
    /// `Abortable`: among others `CommitFailed`, if the consumer is no longer a member of its group
    /// (KIP-447). `Fatal`. `Unfinished`.
    #[io::boxed(Sync)]
    pub async fn send_offsets(
        &self,
        offsets: Offsets,
        group: &ConsumerGroupMetadata,
    ) -> Result<(), TransactionError> {
        let added = self.producer.change(|machine| machine.add_offsets(offsets, group.clone()));
        let id = added.map_err(|error| self.producer.refused(error))?;
        let sent = self.producer.transactions.until(|machine| match outcome(machine) {
            Some(Err(error)) => Some(Err(error)),
            _ => machine.are_offsets_sent(id).then_some(Ok(())),
        });
        let after = self.producer.producer.config.max_block;
        let unfinished = TransactionError::Unfinished { what: "sending offsets", after };
        timeout(after, sent).await.unwrap_or(Err(unfinished))
    }

    /// Sends all records without waiting for `linger.ms`, and waits until each is acknowledged or has failed.
    #[io::boxed(Sync)]
    pub async fn flush(&self) {
        self.producer.producer.flush().await;
    }

    /// Sends the remaining records and commits the transaction, which makes all its records visible at once.
    /// Waits for at most `max.block.ms`.
    ///
    /// # Errors
    /// `Abortable`: a record was not written, or the coordinator requires an abort. The transaction is then
    /// aborted, because this call consumes it. `Fatal`. `Unfinished`: it is not known yet whether the commit
    /// will succeed.
    pub async fn commit(self) -> Result<(), TransactionError> {
        let begun = self.producer.change(TransactionMachine::commit);
        begun.map_err(|error| self.producer.refused(error))?;
        let after = self.producer.producer.config.max_block;
        let committed = timeout(after, async {
            self.flush().await;
            self.producer.transactions.until(outcome).await
        });
        committed.await.unwrap_or(Err(TransactionError::Unfinished { what: "the commit", after }))
    }

    /// Aborts the transaction: none of its records and offsets becomes visible. Waits for at most
    /// `max.block.ms`.
    ///
    /// # Errors
    /// `Fatal`, `Unfinished`.
    pub async fn abort(self) -> Result<(), TransactionError> {
        self.producer.change(TransactionMachine::abort);
        self.producer.ends("the abort").await
    }
}

impl Drop for Transaction<'_> {
    fn drop(&mut self) {
        self.producer.change(TransactionMachine::abort);
    }
}
