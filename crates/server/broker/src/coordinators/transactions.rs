//! The coordinator of transactions.

use std::sync::Arc;

use transaction_coordinator::{
    TransactionError, TransactionReply, TransactionRequest, TransactionShard, TransactionWhy,
};
use types::{ProducerId, TopicPartition, TransactionVersion};
use waits::TransactionWait;

use super::{Coordinator, CoordinatorParts, ShardCall, ShardReply, ShardView, Unavailable, ViewError};
use crate::delayed::{DelayedFetches, DelayedProduces};
use crate::partitions::Partitions;
use crate::ports::Ports;
use crate::{AppliedMetadata, BrokerSettings, ProducerIds, ProducerIdsError, TRANSACTIONS_TOPIC};

/// The feature whose level is the version of transactions (KIP-890).
const TRANSACTION_VERSION: &str = "transaction.version";

/// Why it is not known what a transaction waits for.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TransactionWhyError {
    /// Its coordinator has not read its log, and the producer waits for that.
    #[error("the coordinator of this transactional id has not read its log")]
    NotLoaded(TransactionWait),
    /// There is no such transactional id.
    #[error("the transactional id does not exist")]
    NotFound,
    /// Another broker coordinates it.
    #[error("another broker coordinates this transactional id")]
    NotCoordinator,
}

/// Coordinates the transactional ids whose partitions of `__transaction_state` this broker leads.
#[derive(Debug)]
pub struct TransactionCoordinator {
    shards: Arc<Coordinator<TransactionShard>>,
    metadata: Arc<AppliedMetadata>,
    partitions: Arc<Partitions>,
    producer_ids: ProducerIds,
}

/// The shards of `__transaction_state`. They are created before the partitions of the broker, which notify them.
pub(crate) fn new_shards(
    settings: &BrokerSettings,
    (delayed_produces, delayed_fetches): (&DelayedProduces, &DelayedFetches),
    ports: &Ports,
) -> Arc<Coordinator<TransactionShard>> {
    let transaction_settings = settings.transactions;
    Arc::new(Coordinator::new(CoordinatorParts {
        topic: TRANSACTIONS_TOPIC,
        partitions: settings.transactions_topic.partitions,
        settings: settings.transaction_coordinator,
        new_shard: move || TransactionShard::new(transaction_settings),
        ports: ports.clone(),
        delayed_produces: delayed_produces.clone(),
        delayed_fetches: delayed_fetches.clone(),
    }))
}

impl TransactionCoordinator {
    pub(crate) fn new(
        shards: Arc<Coordinator<TransactionShard>>,
        partitions: Arc<Partitions>,
        producer_ids: ProducerIds,
    ) -> Self {
        Self { shards, metadata: partitions.metadata().clone(), partitions, producer_ids }
    }

    /// The shards of `__transaction_state`.
    pub(crate) fn shards(&self) -> &Arc<Coordinator<TransactionShard>> {
        &self.shards
    }

    /// The producer ids that this broker assigns.
    pub fn producer_ids(&self) -> &ProducerIds {
        &self.producer_ids
    }

    /// An id for a new producer.
    ///
    /// # Errors
    /// If the controller allocates no ids now.
    pub async fn new_producer_id(&self) -> Result<ProducerId, ProducerIdsError> {
        let cluster = self.metadata.image().producer_ids;
        self.producer_ids.next(cluster).await
    }

    /// The state of a transactional id, and what it waits for.
    ///
    /// # Errors
    /// See [`TransactionWhyError`].
    pub fn why(&self, transactional_id: &str) -> Result<TransactionWhy, TransactionWhyError> {
        let image = self.metadata.image();
        let partition = self.shards.partition_of(&image, transactional_id);
        match self.shards.view(partition, |shard, now| shard.why(transactional_id, now)) {
            Ok(ShardView { seen, held }) => {
                let mut why = seen.map_err(|_not_found| TransactionWhyError::NotFound)?;
                if held > 0 {
                    let partition = TopicPartition::new(TRANSACTIONS_TOPIC, partition);
                    why.waits.push(TransactionWait::NotCommitted { partition, replies: held });
                }
                Ok(why)
            }
            Err(ViewError::LogNotRead(log)) => {
                Err(TransactionWhyError::NotLoaded(TransactionWait::LogNotRead(log)))
            }
            Err(ViewError::NotCoordinator)
                if !self.metadata.is_led_here(&image, TRANSACTIONS_TOPIC, partition) =>
            {
                Err(TransactionWhyError::NotCoordinator)
            }
            Err(ViewError::Loading | ViewError::NotCoordinator) => {
                let unopened = self.partitions.unopened_log(&image, TRANSACTIONS_TOPIC, partition);
                let wait = unopened.map_or(TransactionWait::Loading, TransactionWait::LogNotOpened);
                Err(TransactionWhyError::NotLoaded(wait))
            }
        }
    }

    /// The current `transaction.version` of the cluster.
    pub fn version(&self) -> TransactionVersion {
        let level = self.metadata.image().features.level(TRANSACTION_VERSION);
        // The controller refuses brokers that do not support a finalized level, so that the level is always known.
        TransactionVersion::from_level(level).unwrap_or(TransactionVersion::V2)
    }

    /// Calls the shard that a transactional id belongs to.
    pub fn call(&self, transactional_id: &str, request: TransactionRequest) -> ShardCall<TransactionShard> {
        self.shards.call_by_key(&self.metadata, transactional_id, request)
    }

    /// Calls every shard, in the order of their partitions.
    pub fn call_all(&self, request: impl Fn() -> TransactionRequest) -> Vec<ShardCall<TransactionShard>> {
        self.shards.call_all(request)
    }

    /// Calls the shard that a transactional id belongs to. If the shard needs a new producer id, it is called again with one.
    ///
    /// # Errors
    /// Why the shard does not reply. `Loading` if the controller assigns no producer ids now, so that clients try again.
    pub async fn call_with_producer_id(
        &self,
        transactional_id: &str,
        request: impl Fn(Option<ProducerId>) -> TransactionRequest,
    ) -> ShardReply<TransactionShard> {
        let reply = self.call(transactional_id, request(None)).reply().await;
        if !matches!(&reply, Ok(reply) if needs_producer_id(reply)) {
            return reply;
        }
        let fresh = self.new_producer_id().await.map_err(|error| {
            tracing::warn!(%error, transactional_id, "no producer id for a transactional id");
            Unavailable::Loading
        })?;
        self.call(transactional_id, request(Some(fresh))).reply().await
    }
}

fn needs_producer_id(reply: &TransactionReply) -> bool {
    matches!(
        reply,
        TransactionReply::InitProducerId(Err(TransactionError::NeedsProducerId))
            | TransactionReply::End(Err(TransactionError::NeedsProducerId))
            | TransactionReply::AbortTimedOut(Err(TransactionError::NeedsProducerId))
            | TransactionReply::AbortHanging(Err(TransactionError::NeedsProducerId))
    )
}
