//! A producer's batch at its entry. Its place in the buffer is the effect of its request, so the next request of the connection can begin, and
//! share the upload.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt;
use net::ConnectionContext;
use protocol::private_messages::sequence_request::SequencedBatch;
use protocol::private_messages::sequence_response::BatchResult;
use record::BatchHeader;
use tokio::sync::{OwnedSemaphorePermit, oneshot};
use tokio::time::Instant;
use types::ErrorCode;
use waits::BatchStage;

use super::Diskless;
use super::upload::UPLOAD_TIMEOUT;
use crate::partition::{BufferedBatch, Partition};

/// The memory that a batch needs besides its bytes.
const BATCH_OVERHEAD_BYTES: usize = 768;

/// What all batches of a Produce request have in common.
#[derive(Debug)]
#[allow(missing_docs, reason = "the fields of the request")]
pub struct ProduceTerms {
    pub connection: Arc<ConnectionContext>,
    pub version: i16,
    pub acks: i16,
    pub transactional_id: Option<String>,
    /// For the replication; the upload is not counted.
    pub timeout: Duration,
}

/// The wait for the leader's result. The batch is appended also if this is dropped.
#[derive(Debug)]
pub struct Sequencing(oneshot::Receiver<BatchResult>);

#[derive(Debug)]
pub(super) struct Buffered {
    pub(super) of: BufferedBatch,
    pub(super) terms: Arc<ProduceTerms>,
    pub(super) header: BatchHeader,
    pub(super) batch: Bytes,
    /// `None` if the leader gets the whole batch.
    pub(super) pointer: Option<Bytes>,
    pub(super) since: Instant,
    pub(super) answer: oneshot::Sender<BatchResult>,
    _room: OwnedSemaphorePermit,
}

pub(super) fn refusal(error: ErrorCode, reason: impl Into<String>) -> BatchResult {
    BatchResult { error_code: error.code(), error_message: Some(reason.into()), ..Default::default() }
}

impl Sequencing {
    /// The result, after the acknowledgement that the request has asked for.
    pub async fn result(self) -> BatchResult {
        self.0.await.unwrap_or_else(|_| refusal(ErrorCode::RequestTimedOut, "the broker stops"))
    }
}

impl Buffered {
    /// The batch as its leader gets it.
    pub(super) fn to_request(&self) -> SequencedBatch {
        let id = self.of.0.id();
        SequencedBatch {
            topic_id: id.topic_id,
            partition: id.partition.0,
            connection: self.terms.connection.id.cast_signed(),
            produce_version: self.terms.version,
            acks: self.terms.acks,
            transactional_id: self
                .terms
                .transactional_id
                .clone()
                .filter(|_| self.header.attributes.is_transactional()),
            batch: self.pointer.as_ref().unwrap_or(&self.batch).clone(),
            ..Default::default()
        }
    }

    /// About the size of [`Self::to_request`].
    pub(super) fn request_bytes(&self) -> usize {
        self.pointer.as_ref().unwrap_or(&self.batch).len()
            + self.terms.transactional_id.as_ref().map_or(0, String::len)
    }

    /// Whether the producer may have given the batch up. Under transaction version 1, such a batch would enter the next transaction.
    pub(super) fn is_late(&self) -> bool {
        let is_given_up = || {
            self.since.elapsed() > self.terms.timeout
                || self.terms.connection.closed().now_or_never().is_some()
        };
        self.header.attributes.is_transactional() && is_given_up()
    }
}

impl Diskless {
    /// Adds a checked batch to the buffer. Waits while the buffer is full.
    #[io::boxed]
    pub async fn buffer(
        &self,
        partition: Arc<Partition>,
        batch: Bytes,
        terms: Arc<ProduceTerms>,
    ) -> Sequencing {
        let producer = &*terms.connection;
        let distance = self.distance_of_client(producer, None);
        partition.tier().activity.lock().note_transfer(batch.len(), distance, Some(producer));
        let (mut of, since) = (BufferedBatch::new(partition, producer, batch.len()), Instant::now());
        let bytes =
            batch.len() + BATCH_OVERHEAD_BYTES + terms.transactional_id.as_ref().map_or(0, String::len);
        let room = self.room.clone().acquire_many_owned(bytes.min(self.room_bytes as usize) as u32).await;
        let header = BatchHeader::parse(&batch).expect("the batch was checked");
        let (answer, result) = oneshot::channel();
        terms.connection.allow_long_pipeline();
        let _room = room.expect("the semaphore is never closed");
        of.enter(BatchStage::Buffer);
        _ = self.arrivals.send(Buffered { of, terms, header, batch, pointer: None, since, answer, _room });
        Sequencing(result)
    }

    /// The memory of the buffered batches.
    pub fn buffered_bytes(&self) -> usize {
        self.room_bytes as usize - self.room.available_permits()
    }

    /// Waits for a few seconds until the buffer is empty. A producer with `acks=0` does not send its batches again.
    #[io::boxed]
    pub async fn drain(&self) {
        let wait = self.tier.config().diskless_linger + UPLOAD_TIMEOUT + Duration::from_secs(1);
        _ = tokio::time::timeout(wait, self.room.acquire_many(self.room_bytes)).await;
    }
}
