//! Batches that another process can send again without doubling them. For Milena's own commands: this module is not a stable API.
//!
//! A repeatable batch is the only batch of its producer id in its partition. The leader takes a second batch with this id and the same
//! number of records for a retry (KIP-98), until it forgets the id after `producer.id.expiration.ms`.

use std::time::Duration;

use bytes::Bytes;
use record::{BatchBuilder, BatchOptions, BuildError, Compression};
use types::{ErrorCode, ProducerEpoch, ProducerId, Sequence, TopicPartition};

use super::produce_call::{self, Terms};
use super::verdict::leaves_open_what_was_written;
use super::{HeaderRef, ProducerConfig, background_calls};
use crate::admin::outcome;
use crate::error::ClientError;
use crate::network_client::{AutoCreate, NetworkClient, topic_error};
use crate::retry_timer::RetryTimer;

/// The key, the value and the headers of a record.
pub type Content<'a> = (Option<&'a [u8]>, Option<&'a [u8]>, Vec<HeaderRef<'a>>);

/// The producer of a batch, and the sequence number of its first record.
pub type Numbers = (ProducerId, ProducerEpoch, Sequence);

/// What a call of [`send`] has achieved.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fate {
    /// All in-sync replicas have the batch, from this call or from an earlier one.
    Written,
    /// This call has not written the batch.
    Refused(ClientError),
    /// This call may have written the batch.
    Unknown(ClientError),
}

/// Asks the cluster for an unused producer id.
///
/// # Errors
/// If no broker answers, or the user may write to no topic.
#[io::boxed]
pub async fn new_producer_id(client: &NetworkClient) -> Result<ProducerId, ClientError> {
    Ok(RetryTimer::new(client.config()).retry(|| background_calls::new_producer_id(client)).await?.0)
}

/// Starts a task that writes `records` as one batch with `acks=all`. The records get the present time. After temporary errors, the task
/// tries again until `timeout` has passed, and then reports `DeliveryTimeout`.
pub fn send(
    client: &NetworkClient,
    (partition, producer_id): (TopicPartition, ProducerId),
    records: &[Content<'_>],
    compression: Compression,
    timeout: Duration,
) -> io::Task<Fate> {
    let numbers = (producer_id, ProducerEpoch(0), Sequence(0));
    send_numbered(client, (partition, numbers), records, compression, timeout)
}

/// Same as [`send`], for any batch of a producer id. The leader appends the batch only if it follows the last batch of this id. It also
/// reports [`Fate::Written`] if a recent batch with other records has the same numbers.
pub fn send_numbered(
    client: &NetworkClient,
    (partition, numbers): (TopicPartition, Numbers),
    records: &[Content<'_>],
    compression: Compression,
    timeout: Duration,
) -> io::Task<Fate> {
    let (client, batch) = (client.clone(), encode(numbers, records, compression));
    io::spawn(async move {
        let batch = match batch {
            Ok(batch) => batch,
            Err(error) => return Fate::Refused(ClientError::Batch { reason: error.to_string() }),
        };
        let (mut retries, mut may_be_written) = (RetryTimer::lasting(client.config(), timeout), false);
        let error = loop {
            let Err(error) = attempt(&client, &partition, batch.clone()).await else { return Fate::Written };
            may_be_written |= leaves_open_what_was_written(&error);
            if !error.is_retriable() {
                break error;
            }
            if !retries.back_off().await {
                break ClientError::DeliveryTimeout { after: timeout, last: error.to_string() };
            }
            // If the refresh fails, the next attempt goes to the same leader.
            let _ = client.refresh(std::slice::from_ref(&partition.topic), AutoCreate::Forbidden).await;
        };
        if may_be_written { Fate::Unknown(error) } else { Fate::Refused(error) }
    })
}

fn encode(numbers: Numbers, records: &[Content<'_>], compression: Compression) -> Result<Bytes, BuildError> {
    let mut batch = BatchBuilder::new(BatchOptions { compression, ..BatchOptions::default() })?;
    let (id, epoch, sequence) = numbers;
    batch.set_producer(id, epoch, sequence, false);
    let now_ms = io::Clock::System.now_ms();
    for (key, value, headers) in records {
        batch.append(now_ms, *key, *value, headers)?;
    }
    Ok(batch.build()?.unwrap_or_default())
}

async fn attempt(
    client: &NetworkClient,
    partition: &TopicPartition,
    batch: Bytes,
) -> Result<(), ClientError> {
    let subject = partition.to_string();
    let leader = client.snapshot().leader(partition);
    let (node, _) = leader.ok_or_else(|| topic_error(&subject, ErrorCode::LeaderNotAvailable))?;
    let terms = Terms::new(&ProducerConfig::default(), None);
    let begun = produce_call::begin(client, node, &terms, vec![(partition.clone(), batch)]).await?;
    match begun.expect("acks=all has a response").await?.remove(partition) {
        Some(answer) if answer.code == ErrorCode::DuplicateSequenceNumber => Ok(()),
        Some(answer) => outcome(&subject, answer.code.code(), answer.message, "WRITE"),
        None => Err(ClientError::malformed("Produce", format!("no response for {subject}"))),
    }
}
