//! The task that owns the buffered batches. It uploads them after `milena.diskless.linger.ms`, and then sends each leader one request at a
//! time.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use bytes::Bytes;
use diskless::{Queue, Stream, Ticket};
use io::TaskSet;
use protocol::private_messages::sequence_request::{AwaitedBatch, SequenceRequest};
use protocol::private_messages::sequence_response::{BatchResult, SequenceResponse};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, sleep_until};
use types::{ErrorCode, NodeId};
use waits::BatchStage;

use super::Diskless;
use super::buffered::{Buffered, refusal};
use super::sequencing::{Progress, Sequencer};
use crate::partition::TierError;

const OBJECT_BYTES: usize = 8 << 20;
const UPLOADS_MAX: usize = 4;
const AWAITED_PER_REQUEST_MAX: usize = 4096;

struct Entry {
    diskless: Arc<Diskless>,
    sequencer: Arc<dyn Sequencer>,
    queue: Queue<Buffered>,
    /// The batches of the next objects, each with its size and its time of arrival.
    open: VecDeque<(Ticket, usize, Instant)>,
    open_bytes: usize,
    uploads: usize,
    /// The leaders that have a request.
    busy: BTreeSet<NodeId>,
    awaited: BTreeMap<NodeId, VecDeque<Awaited>>,
    /// Batches that their clients will send again.
    failed: BTreeMap<Ticket, BatchResult>,
    /// Whether a batch may have become ready, or a leader idle.
    may_send: bool,
    tasks: TaskSet<()>,
    events: mpsc::UnboundedSender<Event>,
}

/// A batch that is appended, and not acknowledged yet.
struct Awaited {
    asked: AwaitedBatch,
    result: BatchResult,
    deadline: Instant,
    answer: oneshot::Sender<BatchResult>,
}

enum Event {
    Uploaded(Vec<Ticket>, Result<Vec<Bytes>, TierError>),
    Answered(NodeId, Vec<Ticket>, Vec<Awaited>, Result<SequenceResponse, String>),
}

pub(super) async fn run(
    diskless: Arc<Diskless>,
    mut arrived: mpsc::UnboundedReceiver<Buffered>,
    sequencer: Arc<dyn Sequencer>,
) {
    let (events, mut happened) = mpsc::unbounded_channel();
    let (queue, open, busy, awaited, failed) = Default::default();
    let mut entry = Entry {
        diskless,
        sequencer,
        queue,
        open,
        open_bytes: 0,
        uploads: 0,
        busy,
        awaited,
        failed,
        may_send: false,
        tasks: TaskSet::new(),
        events,
    };
    loop {
        let upload_at = entry.upload_at();
        tokio::select! {
            biased;
            Some(ended) = entry.tasks.join_next() => ended.expect("uploads and calls do not panic"),
            Some(event) = happened.recv() => entry.handle(event),
            () = sleep_until(upload_at.unwrap_or_else(Instant::now)), if upload_at.is_some() => entry.upload(),
            Some(first) = arrived.recv() => {
                entry.add(first);
                std::iter::from_fn(|| arrived.try_recv().ok()).for_each(|batch| entry.add(batch));
            }
        }
        while std::mem::take(&mut entry.may_send) {
            entry.answer_failed();
            entry.send();
        }
    }
}

impl Entry {
    fn add(&mut self, batch: Buffered) {
        let (header, is_diskless) = (batch.header, batch.of.0.is_diskless());
        let stream = Stream { connection: batch.terms.connection.id, partition: batch.of.0.id() };
        let numbered = header.has_producer_id().then_some((
            header.producer_id,
            header.producer_epoch,
            header.base_sequence.0,
        ));
        let outage = self.diskless.uploads.lock().outage.clone();
        match (self.queue.push(stream, numbered, batch, self.diskless.ports.started_at.elapsed()), outage) {
            (Err(batch), _) => {
                _ = batch
                    .answer
                    .send(refusal(ErrorCode::NotEnoughReplicas, "an earlier batch has to be sent again"))
            }
            (Ok(ticket), _) if !is_diskless => self.set_ready(ticket, None),
            (Ok(ticket), Some(error)) => self.fall_back(ticket, &error),
            (Ok(ticket), None) => {
                self.open.push_back((ticket, header.size(), Instant::now()));
                self.open_bytes += header.size();
            }
        }
    }

    fn upload_at(&self) -> Option<Instant> {
        let (.., since) = self.open.front().filter(|_| self.uploads < UPLOADS_MAX)?;
        let is_full = self.open_bytes >= OBJECT_BYTES.min(self.diskless.room_bytes as usize / 2);
        Some(if is_full { *since } else { *since + self.diskless.tier.config().diskless_linger })
    }

    fn upload(&mut self) {
        let (mut batches, mut bytes) = (Vec::new(), 0);
        while let Some((ticket, size, _)) =
            self.open.pop_front_if(|(_, size, _)| bytes == 0 || bytes + *size <= OBJECT_BYTES)
        {
            bytes += size;
            batches.extend(self.queue.get(ticket).map(|it| {
                it.of.enter(BatchStage::Put);
                ((it.of.0.leadership().leader(), it.of.0.id(), ticket), (it.header, it.batch.clone()))
            }));
        }
        self.open_bytes -= bytes;
        // Each leader reads one range.
        batches.sort_unstable_by_key(|(order, _)| *order);
        let (tickets, batches): (Vec<_>, Vec<_>) =
            batches.into_iter().map(|((.., ticket), batch)| (ticket, batch)).unzip();
        let outage = self.diskless.uploads.lock().outage.clone();
        if let Some(error) = outage {
            tickets.into_iter().for_each(|ticket| self.fall_back(ticket, &error));
        } else if !tickets.is_empty() {
            let (diskless, events) = (self.diskless.clone(), self.events.clone());
            self.uploads += 1;
            self.tasks.spawn(async move {
                diskless.upload(batches, |outcome| _ = events.send(Event::Uploaded(tickets, outcome))).await
            });
        }
    }

    fn handle(&mut self, event: Event) {
        self.may_send = true;
        match event {
            Event::Uploaded(tickets, outcome) => {
                self.uploads -= 1;
                match outcome {
                    Ok(pointers) => tickets
                        .into_iter()
                        .zip(pointers)
                        .for_each(|(ticket, pointer)| self.set_ready(ticket, Some(pointer))),
                    Err(error) => tickets.into_iter().for_each(|ticket| self.fall_back(ticket, &error)),
                }
            }
            Event::Answered(leader, tickets, awaited, Err(reason)) => {
                self.busy.remove(&leader);
                let unknown = refusal(
                    ErrorCode::RequestTimedOut,
                    format!("the leader, broker {leader}, has not answered: {reason}"),
                );
                tickets.into_iter().for_each(|ticket| self.fail(ticket, unknown.clone()));
                awaited.into_iter().for_each(|it| _ = it.answer.send(unknown.clone()));
            }
            Event::Answered(leader, tickets, awaited, Ok(response)) => {
                self.busy.remove(&leader);
                for (mut awaited, result) in awaited.into_iter().zip(response.awaited) {
                    (awaited.result.progress, awaited.result.error_code) =
                        (result.progress, result.error_code);
                    self.answer_or_await(leader, awaited);
                }
                let mut refuses_pointers = false;
                for (ticket, result) in tickets.into_iter().zip(response.batches) {
                    match Progress::of(result.progress) {
                        Progress::PointerRefused => {
                            refuses_pointers = true;
                            self.set_ready(ticket, None);
                        }
                        // Otherwise each of the later pointers would take a round trip to be refused.
                        Progress::NotTried if refuses_pointers => self.set_ready(ticket, None),
                        Progress::NotTried => self.set_ready_again(ticket),
                        _ => self.sequenced(leader, ticket, result),
                    }
                }
            }
        }
    }

    fn sequenced(&mut self, leader: NodeId, ticket: Ticket, result: BatchResult) {
        match Progress::of(result.progress) {
            Progress::Refused
                if ErrorCode::from_code(result.error_code).is_some_and(ErrorCode::is_retriable) =>
            {
                self.fail(ticket, result)
            }
            _ => {
                let Some(batch) = self.queue.remove(ticket) else { return };
                self.diskless.note_sequenced(&batch, leader, Progress::of(result.progress));
                let (id, BatchResult { end_offset, leader_epoch, .. }) = (batch.of.0.id(), &result);
                let asked = AwaitedBatch {
                    topic_id: id.topic_id,
                    partition: id.partition.0,
                    acks: batch.terms.acks,
                    end_offset: *end_offset,
                    leader_epoch: *leader_epoch,
                    ..Default::default()
                };
                self.answer_or_await(
                    leader,
                    Awaited {
                        asked,
                        result,
                        deadline: Instant::now() + batch.terms.timeout,
                        answer: batch.answer,
                    },
                );
            }
        }
    }

    fn answer_or_await(&mut self, leader: NodeId, mut awaited: Awaited) {
        if Progress::of(awaited.result.progress) == Progress::Pending {
            if Instant::now() < awaited.deadline && !awaited.answer.is_closed() {
                return self.awaited.entry(leader).or_default().push_back(awaited);
            }
            awaited.result.error_code = ErrorCode::RequestTimedOut.code();
        }
        _ = awaited.answer.send(awaited.result);
    }

    fn send(&mut self) {
        let image = self.diskless.metadata().image();
        let mut sent =
            self.queue.send(|id| image.topics.partition(id.topic_id, id.partition)?.leader, &self.busy);
        self.awaited.retain(|_, awaited| !awaited.is_empty());
        self.awaited
            .keys()
            .filter(|leader| !self.busy.contains(leader))
            .for_each(|leader| _ = sent.entry(Some(*leader)).or_default());
        for (leader, ticket) in
            sent.iter().flat_map(|(leader, tickets)| tickets.iter().map(move |ticket| (leader, *ticket)))
        {
            if leader.is_none() {
                self.fail(ticket, refusal(ErrorCode::NotLeaderOrFollower, "the partition has no leader"));
            } else if self.queue.get(ticket).is_some_and(|batch| batch.is_late()) {
                self.fail(
                    ticket,
                    refusal(
                        ErrorCode::RequestTimedOut,
                        "the upload took longer than the timeout of the request",
                    ),
                );
            }
        }
        self.answer_failed();
        for (leader, tickets) in sent.into_iter().filter_map(|(leader, tickets)| Some((leader?, tickets))) {
            let (tickets, batches) = tickets
                .into_iter()
                .filter_map(|ticket| Some((ticket, self.queue.get(ticket)?.to_request())))
                .unzip();
            let awaited = self.awaited.entry(leader).or_default();
            let awaited: Vec<_> = awaited.drain(..awaited.len().min(AWAITED_PER_REQUEST_MAX)).collect();
            let request = SequenceRequest {
                batches,
                awaited: awaited.iter().map(|it| it.asked.clone()).collect(),
                ..Default::default()
            };
            let (diskless, sequencer, events) =
                (self.diskless.clone(), self.sequencer.clone(), self.events.clone());
            self.busy.insert(leader);
            self.tasks.spawn(async move {
                let response = diskless.call_leader(leader, request, &*sequencer).await;
                _ = events.send(Event::Answered(leader, tickets, awaited, response));
            });
        }
    }

    fn fall_back(&mut self, ticket: Ticket, error: &TierError) {
        match self.diskless.tier.config().diskless_fallback {
            true => self.set_ready(ticket, None),
            // Every client repeats the batch after this error, and knows that it was not written.
            false => self.fail(
                ticket,
                refusal(ErrorCode::NotEnoughReplicas, format!("remote storage takes no objects: {error}")),
            ),
        }
    }

    fn set_ready(&mut self, ticket: Ticket, pointer: Option<Bytes>) {
        if let Some(batch) = self.queue.get(ticket) {
            batch.pointer = pointer;
            batch.of.enter(BatchStage::Leader);
            self.set_ready_again(ticket);
        }
    }

    fn set_ready_again(&mut self, ticket: Ticket) {
        let bytes = self.queue.get(ticket).map_or(0, |batch| batch.request_bytes());
        self.queue.set_ready(ticket, bytes);
        self.may_send = true;
    }

    fn fail(&mut self, ticket: Ticket, result: BatchResult) {
        self.failed.insert(ticket, result);
        self.may_send = true;
    }

    fn answer_failed(&mut self) {
        let failed = std::mem::take(&mut self.failed);
        if !failed.is_empty() {
            let removed = self
                .queue
                .fail(|ticket| failed.contains_key(&ticket), self.diskless.ports.started_at.elapsed());
            removed.into_iter().for_each(|(cause, batch)| _ = batch.answer.send(failed[&cause].clone()));
        }
    }
}
