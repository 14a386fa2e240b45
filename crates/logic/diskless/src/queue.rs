//! The batches at an entry, from their arrival until a leader has appended or refused them.
//!
//! *Invariant:* the batches of a partition are sent in the order of their arrival, whichever upload ends first, and to one leader at a time.
//!
//! *Invariant:* no batch is skipped. A leader accepts any sequence from a producer that it does not know. So if a batch fails, and the client
//! will send it again, the later batches of its connection and partition fail, too.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use types::{NodeId, ProducerEpoch, ProducerId, TopicIdPartition};

/// A request to a leader takes batches until it has this size.
const REQUEST_BYTES: usize = 4 << 20;
const REQUEST_BATCHES_MAX: usize = 4096;
/// How long a failed batch is expected again. The client may send it to another broker instead.
const RETRY_WAIT: Duration = Duration::from_secs(2);

/// The place of a batch in the queue.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ticket(u64);

/// The batches that one connection sends to one partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[allow(missing_docs, reason = "the names say it")]
pub struct Stream {
    pub connection: u64,
    pub partition: TopicIdPartition,
}

/// The id and the epoch of an idempotent producer, and the first sequence of its batch.
type Numbered = (ProducerId, ProducerEpoch, i32);

/// The batches to send, by their leaders; `None` for partitions without a leader.
pub type Sent = BTreeMap<Option<NodeId>, Vec<Ticket>>;

/// See the module's text. `T` is what the caller keeps of a batch.
#[derive(Debug)]
pub struct Queue<T> {
    batches: BTreeMap<Ticket, Queued<T>>,
    next: Ticket,
    /// The first failed batch of a stream, and until when it is expected again.
    expected: BTreeMap<Stream, (Numbered, Duration)>,
}

#[derive(Debug)]
struct Queued<T> {
    stream: Stream,
    numbered: Option<Numbered>,
    /// Its size in a request; `None` while it is uploaded, and while a leader has it.
    ready_bytes: Option<usize>,
    batch: T,
}

impl<T> Default for Queue<T> {
    fn default() -> Self {
        Self { batches: BTreeMap::new(), next: Ticket::default(), expected: BTreeMap::new() }
    }
}

impl<T> Queue<T> {
    /// Adds a batch, which is not ready yet.
    ///
    /// # Errors
    /// The batch, if it was on its way while an earlier batch of its producer failed.
    pub fn push(
        &mut self,
        stream: Stream,
        numbered: Option<Numbered>,
        batch: T,
        now: Duration,
    ) -> Result<Ticket, T> {
        if let (Some(((id, epoch, sequence), until)), Some(new)) = (self.expected.get(&stream), numbered)
            && now < *until
            && (new.0, new.1) == (*id, *epoch)
            && new.2 > *sequence
        {
            return Err(batch);
        }
        self.expected.remove(&stream);
        self.next.0 += 1;
        self.batches.insert(self.next, Queued { stream, numbered, ready_bytes: None, batch });
        Ok(self.next)
    }

    /// `None` if the batch has left the queue.
    pub fn get(&mut self, ticket: Ticket) -> Option<&mut T> {
        self.batches.get_mut(&ticket).map(|queued| &mut queued.batch)
    }

    /// Whether no batch is queued.
    pub fn is_empty(&self) -> bool {
        self.batches.is_empty()
    }

    /// Lets a batch be sent, with so many bytes: after its upload, or again after a leader has not tried it.
    pub fn set_ready(&mut self, ticket: Ticket, bytes: usize) {
        self.batches.entry(ticket).and_modify(|queued| queued.ready_bytes = Some(bytes));
    }

    /// The batches that can be sent now to leaders that are not `busy`. They stay in the queue, and are no longer ready.
    pub fn send(
        &mut self,
        leader_of: impl Fn(TopicIdPartition) -> Option<NodeId>,
        busy: &BTreeSet<NodeId>,
    ) -> Sent {
        let (mut sent, mut sizes, mut held) = (Sent::new(), BTreeMap::new(), BTreeSet::new());
        for (ticket, queued) in &mut self.batches {
            let partition = queued.stream.partition;
            if let Some(bytes) = queued.ready_bytes.filter(|_| !held.contains(&partition)) {
                let leader = leader_of(partition);
                let size: &mut usize = sizes.entry(leader).or_default();
                if leader.is_none_or(|leader| {
                    !busy.contains(&leader) && (*size == 0 || *size + bytes <= REQUEST_BYTES)
                }) {
                    *size += bytes.max(REQUEST_BYTES / REQUEST_BATCHES_MAX);
                    queued.ready_bytes = None;
                    sent.entry(leader).or_default().push(*ticket);
                    continue;
                }
            }
            held.insert(partition);
        }
        sent
    }

    /// Removes a batch that is appended, or that the client will not send again.
    pub fn remove(&mut self, ticket: Ticket) -> Option<T> {
        self.batches.remove(&ticket).map(|queued| queued.batch)
    }

    /// Removes batches that their clients will send again, and the later batches of their streams. Each comes with the batch that has failed.
    pub fn fail(&mut self, has_failed: impl Fn(Ticket) -> bool, now: Duration) -> Vec<(Ticket, T)> {
        self.expected.retain(|_, (_, until)| now < *until);
        let mut causes = BTreeMap::new();
        let removed: Vec<_> = self
            .batches
            .extract_if(.., |ticket, queued| {
                if has_failed(*ticket) && !causes.contains_key(&queued.stream) {
                    causes.insert(queued.stream, *ticket);
                    self.expected.extend(
                        queued.numbered.map(|numbered| (queued.stream, (numbered, now + RETRY_WAIT))),
                    );
                }
                causes.contains_key(&queued.stream)
            })
            .collect();
        removed.into_iter().map(|(_, queued)| (causes[&queued.stream], queued.batch)).collect()
    }
}
