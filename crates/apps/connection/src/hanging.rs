//! Hanging transactions: they are open in a partition, but unknown to their coordinator.
//!
//! A coordinator lists the partitions of an open transaction, and the partitions that still lack the marker of an ended one. No
//! coordinator will end a transaction that is open in any other partition (KIP-664).

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use client::ClientError;
use client::admin::{Admin, ProducerDescription, TransactionsFilter};
use types::{ErrorCode, NodeId, TopicPartition};

/// The number of partitions in a request.
const PARTITIONS_AT_ONCE: usize = 500;

/// A transaction that is open in a partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpenTransaction {
    /// Where.
    pub partition: TopicPartition,
    /// Its producer.
    pub producer: ProducerDescription,
}

/// The hanging transactions of these partitions whose producers have been inactive for longer than `silence`: in the
/// replicas of `broker`, or else in those of the leaders.
///
/// # Errors
/// If no broker answers.
#[io::boxed]
pub async fn hanging(
    admin: &Admin,
    partitions: &[TopicPartition],
    broker: Option<NodeId>,
    now_ms: i64,
    silence: Duration,
) -> Result<Vec<OpenTransaction>, ClientError> {
    let silence_ms = i64::try_from(silence.as_millis()).unwrap_or(i64::MAX);
    let mut open = Vec::new();
    for some in partitions.chunks(PARTITIONS_AT_ONCE) {
        let described = match broker {
            Some(broker) => admin.describe_producers_at(broker, some).await?,
            None => admin.describe_producers(some).await?,
        };
        for (partition, producers) in described {
            let is_old = |it: &ProducerDescription| {
                it.transaction_start.is_some() && now_ms.saturating_sub(it.last_timestamp_ms) > silence_ms
            };
            let producers = producers?.into_iter().filter(is_old);
            open.extend(producers.map(|producer| OpenTransaction { partition: partition.clone(), producer }));
        }
    }
    if open.is_empty() {
        return Ok(open);
    }
    let known = known(admin, &open).await?;
    open.retain(|it| {
        let partitions = known.get(&it.producer.producer_id);
        partitions.is_none_or(|partitions| !partitions.contains(&it.partition))
    });
    Ok(open)
}

/// The partitions in which the coordinators will end transactions, by producer id.
async fn known(
    admin: &Admin,
    open: &[OpenTransaction],
) -> Result<BTreeMap<i64, BTreeSet<TopicPartition>>, ClientError> {
    let producer_ids: BTreeSet<i64> = open.iter().map(|it| it.producer.producer_id).collect();
    let filter =
        TransactionsFilter { producer_ids: producer_ids.into_iter().collect(), ..Default::default() };
    let listed = admin.list_transactions(&filter).await?;
    let ids: Vec<String> = listed.iter().map(|it| it.transactional_id.clone()).collect();
    let mut known = BTreeMap::new();
    let mut described = admin.describe_transactions(&ids).await?;
    for listing in listed {
        match described.remove(&listing.transactional_id) {
            Some(Ok(found)) => _ = known.insert(listing.producer_id, found.partitions.into_iter().collect()),
            // It has ended since it was listed.
            None | Some(Err(ClientError::Topic { code: ErrorCode::TransactionalIdNotFound, .. })) => {}
            Some(Err(error)) => return Err(error),
        }
    }
    Ok(known)
}
