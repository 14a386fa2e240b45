//! The records that wait to be sent: `send` appends them, in a queue of batches for each partition, and the
//! [sender](super::sender) takes the batches.

use std::collections::BTreeMap;
use std::sync::{Arc, MutexGuard};

use record::BatchBuilder;
use tokio::sync::{Notify, Semaphore, watch};
use tokio::time::{Instant, timeout_at};
use types::{ErrorCode, Mutex, Offset, PartitionIndex, TopicName, TopicPartition};

use crate::error::ClientError;
use crate::network_client::{NetworkClient, topic_error};
use crate::producer::batch::{Delivery, ProducerBatch, SplitError};
use crate::producer::topic_queue::{PartitionQueue, TopicQueue};
use crate::producer::transaction::Transactions;
use crate::producer::{ProducerConfig, ProducerRecord, interceptor};

/// Kafka's RecordAccumulator: a queue of batches for each partition. `buffer.memory` limits its size.
pub(crate) struct RecordAccumulator {
    config: ProducerConfig,
    /// The transactions of a producer with `transactional.id`.
    transactions: Option<Arc<Transactions>>,
    queues: Mutex<Queues>,
    /// The free bytes of `buffer.memory`.
    memory: Semaphore,
    /// Batches without a result so far, by their number. The value is the number of parts: 1, unless the
    /// batch was split.
    incomplete: watch::Sender<BTreeMap<u64, usize>>,
    /// Notified when there may be a new batch to send.
    work: Notify,
}

#[derive(Default)]
struct Queues {
    topics: BTreeMap<TopicName, TopicQueue>,
    /// The number of the last batch that was created.
    batches_so_far: u64,
    /// The number of callers that wait in `flush`.
    flushing: usize,
    closed: bool,
}

/// Why a record was not appended.
pub(crate) enum AppendError {
    /// The metadata of the topic is not in the cache.
    UnknownTopic,
    /// The cached metadata does not have the partition. It may have been added since.
    NoSuchPartition(ClientError),
    /// The record cannot be appended, and retrying does not help.
    Final(ClientError),
}

impl RecordAccumulator {
    pub(crate) fn new(config: ProducerConfig, transactions: Option<Arc<Transactions>>) -> Self {
        let memory = Semaphore::new(config.buffer_memory.min(Semaphore::MAX_PERMITS));
        Self {
            config,
            transactions,
            queues: Mutex::new(Queues::default()),
            memory,
            incomplete: watch::Sender::new(BTreeMap::new()),
            work: Notify::new(),
        }
    }

    /// The transactions of a producer with `transactional.id`.
    pub(crate) const fn transactions(&self) -> Option<&Arc<Transactions>> {
        self.transactions.as_ref()
    }

    /// Wakes up the sender.
    pub(crate) fn ring(&self) {
        self.work.notify_one();
    }

    /// The largest number of bytes that a record can need in a batch.
    pub(crate) fn size_of(record: &ProducerRecord<'_>) -> usize {
        BatchBuilder::record_size(i64::MAX, i32::MAX, record.key, record.value, record.headers)
    }

    /// Reserves `size` bytes of `buffer.memory` for a record. If there is too little free memory, waits until
    /// `deadline`.
    ///
    /// # Errors
    /// If the record is too large, no memory became free in time, or the producer is closed.
    pub(crate) async fn reserve(
        &self,
        size: usize,
        deadline: impl FnOnce() -> Instant,
    ) -> Result<(), ClientError> {
        let limit = self.config.max_request_size.min(self.config.buffer_memory);
        if size > limit {
            return Err(ClientError::RecordTooLarge { size, limit });
        }
        let permits = u32::try_from(size).unwrap_or(u32::MAX);
        if let Ok(permit) = self.memory.try_acquire_many(permits) {
            permit.forget();
            return Ok(());
        }
        // Memory becomes free only when batches are acknowledged, so the sender now sends batches that are
        // not full.
        self.work.notify_one();
        let permit = timeout_at(deadline(), self.memory.acquire_many(permits)).await;
        let used_up = ClientError::BufferExhausted { size, after: self.config.max_block };
        permit.map_err(|_| used_up)?.map_err(|_| ClientError::Closed)?.forget();
        Ok(())
    }

    /// Releases the memory that was reserved for a record.
    pub(crate) fn release(&self, size: usize) {
        self.memory.add_permits(size);
    }

    /// Appends a record, for which `size` bytes are reserved. If `named` is `None`, the default partitioner
    /// chooses the partition. Sending a record takes no other lock than the one in this method and that of
    /// the transactions.
    pub(crate) fn append(
        &self,
        record: &ProducerRecord<'_>,
        named: Option<PartitionIndex>,
        timestamp: i64,
        size: usize,
        client: &NetworkClient,
        entropy: &io::Entropy,
    ) -> Result<Delivery, AppendError> {
        let version = client.metadata_version();
        let mut queues = self.lock();
        if queues.closed {
            return Err(AppendError::Final(ClientError::Closed));
        }
        if queues.topics.get(record.topic).is_none_or(|topic| topic.version() != version) {
            let known = client.known_topic(record.topic).ok_or(AppendError::UnknownTopic)?;
            match queues.topics.get_mut(record.topic) {
                Some(topic) => topic.learn(known, version),
                None => {
                    let name = known.name.clone();
                    queues.topics.insert(name, TopicQueue::new(known, version));
                }
            }
        }
        let order = queues.batches_so_far + 1;
        let topic = queues.topics.get_mut(record.topic).expect("it is known by now");
        let placed = topic.place(record, named, size, &self.config, entropy);
        let queue = placed.map_err(AppendError::NoSuchPartition)?;
        if let Some(transactions) = &self.transactions {
            let added = transactions.look(|machine| machine.add_partition(&queue.partition));
            added.map_err(AppendError::Final)?;
        }
        let limit = queue.limit(&self.config);
        if let Some(last) = queue.batches.back_mut().filter(|last| last.has_room(size, limit)) {
            return last.append(record, timestamp, size).map_err(AppendError::Final);
        }
        let room = limit.bytes.min(limit.uncompressed_bytes).max(size);
        let mut batch = ProducerBatch::new(queue.partition.clone(), order, room, Instant::now())
            .map_err(AppendError::Final)?;
        let delivery = batch.append(record, timestamp, size).map_err(AppendError::Final)?;
        queue.batches.push_back(batch);
        queues.batches_so_far = order;
        self.incomplete.send_modify(|incomplete| *incomplete.entry(order).or_default() += 1);
        self.work.notify_one();
        Ok(delivery)
    }

    /// Returns the partitions that have a batch to send now, and when the next batch is due. `room` returns
    /// how many batches of a partition may be in flight.
    pub(crate) fn ready(
        &self,
        now: Instant,
        room: impl Fn(&TopicPartition) -> usize,
    ) -> (Vec<TopicPartition>, Option<Instant>) {
        let queues = self.lock();
        let at_once = self.sends_at_once(&queues);
        let mut ready = Vec::new();
        let mut next: Option<Instant> = None;
        for queue in queues.topics.values().flat_map(TopicQueue::queues) {
            match queue.due(&self.config, at_once, now) {
                Some(due) if due > now => next = Some(next.map_or(due, |earlier| earlier.min(due))),
                Some(_) if queue.may_take(room(&queue.partition)) => ready.push(queue.partition.clone()),
                Some(_) | None => {}
            }
        }
        (ready, next)
    }

    /// Takes the oldest batch of a partition if it is due and fewer than `room` batches are in flight. The
    /// caller must pass the batch to [`Self::complete`], [`Self::put_back`] or [`Self::split`] later.
    pub(crate) fn take(
        &self,
        partition: &TopicPartition,
        room: usize,
        now: Instant,
    ) -> Option<ProducerBatch> {
        let mut queues = self.lock();
        let at_once = self.sends_at_once(&queues);
        let queue = queues.get_mut(partition)?;
        let is_due = queue.due(&self.config, at_once, now).is_some_and(|due| due <= now);
        if !is_due || !queue.may_take(room) {
            return None;
        }
        queue.take()
    }

    fn sends_at_once(&self, queues: &Queues) -> bool {
        queues.flushing > 0 || queues.closed || self.memory.available_permits() < self.config.batch_size
    }

    /// Returns a batch that is to be sent again or later. It gets its place before the batches that were
    /// created after it.
    pub(crate) fn put_back(&self, batch: ProducerBatch) {
        let mut queues = self.lock();
        let queue = queues.of(&batch.partition);
        queue.came_back(batch.was_tried());
        queue.insert(batch);
    }

    /// Ends the retry pause of the oldest batch of a partition.
    pub(crate) fn end_backoff(&self, partition: &TopicPartition, now: Instant) {
        if let Some(batch) = self.lock().get_mut(partition).and_then(|queue| queue.batches.front_mut()) {
            batch.not_before = batch.not_before.min(now);
        }
    }

    /// Sends no more batches of a partition until those in flight have a result, because new batches get
    /// sequence numbers of another producer id.
    pub(crate) fn await_all_under_way(&self) {
        self.lock().queues_mut().for_each(PartitionQueue::await_all_under_way);
    }

    /// Splits a batch that was too large for the broker into parts of at most half its size, and returns them
    /// to the queue. New batches of the partition are smaller, too.
    ///
    /// # Errors
    /// If the records of the batch cannot be decoded. The error contains the batch, which the caller must
    /// complete.
    pub(crate) fn split(&self, batch: ProducerBatch) -> Result<(), SplitError> {
        let partition = batch.partition.clone();
        let order = batch.order();
        let size = self.lock().of(&partition).shrink(&self.config, batch.uncompressed_size);
        let parts = batch.split(size)?;
        self.incomplete.send_modify(|incomplete| *incomplete.entry(order).or_insert(1) += parts.len() - 1);
        let mut queues = self.lock();
        let queue = queues.of(&partition);
        queue.came_back(true);
        parts.into_iter().for_each(|part| queue.insert(part));
        Ok(())
    }

    /// Sets the result of a batch that was taken.
    pub(crate) fn complete(&self, batch: &mut ProducerBatch, outcome: Result<Option<Offset>, ClientError>) {
        {
            let mut queues = self.lock();
            let queue = queues.of(&batch.partition);
            queue.came_back(outcome.is_err());
            if outcome.is_ok() {
                queue.was_written(batch, &self.config);
            }
        }
        self.end(batch, outcome);
    }

    /// Removes and returns the waiting batches that are older than `delivery.timeout.ms`, and returns when
    /// the next one expires.
    pub(crate) fn expire(&self, now: Instant) -> (Vec<ProducerBatch>, Option<Instant>) {
        let mut queues = self.lock();
        let mut expired = Vec::new();
        let mut next: Option<Instant> = None;
        for queue in queues.queues_mut() {
            while let Some(first) = queue.batches.front() {
                let deadline = first.created_at + self.config.delivery_timeout;
                if deadline > now {
                    next = Some(next.map_or(deadline, |earlier| earlier.min(deadline)));
                    break;
                }
                expired.extend(queue.batches.pop_front());
            }
        }
        (expired, next)
    }

    /// Takes all waiting batches. The caller must pass each to [`end`](Self::end).
    pub(crate) fn take_all(&self) -> Vec<ProducerBatch> {
        self.lock().queues_mut().flat_map(|queue| queue.batches.drain(..)).collect()
    }

    /// Fails all waiting batches, because nothing can be sent.
    pub(crate) fn fail_all(&self, error: &ClientError) {
        for mut batch in self.take_all() {
            // A user who may write to any topic gets a producer id (KIP-679). CLUSTER_AUTHORIZATION_FAILED
            // therefore means that the user has no WRITE access to the topic.
            let error = match error.code() {
                Some(ErrorCode::ClusterAuthorizationFailed) => {
                    topic_error(&batch.partition.to_string(), ErrorCode::TopicAuthorizationFailed)
                }
                _ => error.clone(),
            };
            self.end(&mut batch, Err(error));
        }
    }

    /// Sets the result of a batch that is neither waiting nor counted as in flight.
    pub(crate) fn end(&self, batch: &mut ProducerBatch, outcome: Result<Option<Offset>, ClientError>) {
        let outcome = outcome.map_err(|error| error.with_missing_operation("WRITE"));
        for interceptor in &self.config.interceptors {
            interceptor::acknowledged(&**interceptor, &batch.partition, batch.count(), &outcome);
        }
        batch.complete(outcome);
        self.memory.add_permits(batch.reserved);
        self.incomplete.send_modify(|incomplete| has_ended(incomplete, batch.order()));
    }

    /// Waits until all records that were appended before this call are acknowledged or have failed.
    pub(crate) async fn flush(&self) {
        let _flushing = Flushing::new(self);
        let last = self.lock().batches_so_far;
        self.work.notify_one();
        let is_done = |incomplete: &BTreeMap<u64, usize>| {
            incomplete.first_key_value().is_none_or(|(oldest, _)| *oldest > last)
        };
        // The channel cannot be closed, because `self` owns its sender.
        let _ = self.incomplete.subscribe().wait_for(is_done).await;
    }

    /// Accepts no more records. Those that were appended are still sent.
    pub(crate) fn close(&self) {
        self.lock().closed = true;
        self.memory.close();
        self.work.notify_one();
    }

    /// Fails all waiting batches with `Closed`, because the sender has ended.
    pub(crate) fn abandon(&self) {
        self.close();
        drop(self.take_all());
        self.incomplete.send_modify(BTreeMap::clear);
    }

    /// Whether any batch has no result yet.
    pub(crate) fn has_incomplete(&self) -> bool {
        !self.incomplete.borrow().is_empty()
    }

    /// Whether it accepts no more records.
    pub(crate) fn is_closed(&self) -> bool {
        self.lock().closed
    }

    /// Whether it is closed and all batches have a result.
    pub(crate) fn is_finished(&self) -> bool {
        self.lock().closed && self.incomplete.borrow().is_empty()
    }

    /// Waits until there may be a new batch to send.
    pub(crate) async fn work(&self) {
        self.work.notified().await;
    }

    fn lock(&self) -> MutexGuard<'_, Queues> {
        self.queues.lock()
    }
}

/// Removes one part of a batch. After [`RecordAccumulator::abandon`] there is none.
fn has_ended(incomplete: &mut BTreeMap<u64, usize>, order: u64) {
    if let Some(parts) = incomplete.get_mut(&order) {
        *parts -= 1;
        if *parts == 0 {
            incomplete.remove(&order);
        }
    }
}

impl Queues {
    fn get_mut(&mut self, partition: &TopicPartition) -> Option<&mut PartitionQueue> {
        self.topics.get_mut(&partition.topic)?.get_mut(partition.partition)
    }

    /// The queue of a batch that was taken. Queues are never removed.
    fn of(&mut self, partition: &TopicPartition) -> &mut PartitionQueue {
        self.get_mut(partition).expect("queues stay")
    }

    fn queues_mut(&mut self) -> impl Iterator<Item = &mut PartitionQueue> {
        self.topics.values_mut().flat_map(TopicQueue::queues_mut)
    }
}

/// Counts a caller of `flush`. While there is one, batches are sent without waiting for `linger.ms`. It also
/// ends if the future of `flush` is dropped.
struct Flushing<'a>(&'a RecordAccumulator);

impl<'a> Flushing<'a> {
    fn new(accumulator: &'a RecordAccumulator) -> Self {
        accumulator.lock().flushing += 1;
        Self(accumulator)
    }
}

impl Drop for Flushing<'_> {
    fn drop(&mut self) {
        self.0.lock().flushing -= 1;
    }
}
