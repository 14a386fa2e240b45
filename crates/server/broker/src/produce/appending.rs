//! Appends the batches of one Produce request: immediately if that is fast, else on another thread.
//!
//! A thread serves thousands of connections. A batch that decompresses to hundreds of megabytes, or is recompressed at a high
//! level, would delay all of them. The connection of the request waits, because its next request must not be processed first.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use io::Blocking;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::Instant;

use super::{ProduceEntry, ProduceOutcome, ProduceService, Unacknowledged};
use crate::partition::{CheckedAppend, Partition, PartitionAppendError, TransactionTerms, VerificationGuard};
use crate::schema_validation::{Attempt, ReadOutcome, Unfinished};

/// How long the thread of the connection may work on a request. Passing work to another thread costs a twentieth of it.
const SERVING_TIME_MAX: Duration = Duration::from_millis(1);

/// The outcomes for the entries of a request.
#[derive(Debug, Default)]
pub struct Appends {
    /// For each entry, in order.
    pub outcomes: Vec<ProduceOutcome>,
    /// Those that are not acknowledged yet.
    pub unacknowledged: Vec<Unacknowledged>,
}

/// The entries of a request on their way into the logs.
pub enum Appending {
    /// They are there, or refused.
    Done(Appends),
    /// They queue at a crowded partition, wait for schema ids, or another thread works on them. What is not appended when this is
    /// dropped is not appended any more.
    UnderWay(Pin<Box<dyn Future<Output = Appends> + Send>>),
}

/// Bounds the requests that other threads work on at a time to what there are processors and memory for.
#[derive(Debug)]
pub(super) struct LongAppends {
    /// A permit is a mebibyte. All of them are a quarter of the memory.
    memory: Arc<Semaphore>,
    mebibytes: usize,
    processors: usize,
}

/// Mebibytes that the codecs need in addition to the bytes of a batch, for windows and tables.
const CODECS_MEBIBYTES: usize = 64;

impl LongAppends {
    pub(super) fn new(blocking: Blocking) -> Self {
        let (processors, memory_bytes) = match blocking {
            Blocking::Threads => {
                (std::thread::available_parallelism().map_or(1, usize::from), io::memory_max())
            }
            Blocking::Inline => (1, None),
        };
        let quarter = memory_bytes.and_then(|bytes| usize::try_from(bytes >> 22).ok());
        let mebibytes = quarter.unwrap_or(CODECS_MEBIBYTES).clamp(1, u32::MAX as usize);
        Self { memory: Arc::new(Semaphore::new(mebibytes)), mebibytes, processors }
    }

    /// Waits for a processor, and for the memory that recompressing a batch of this size needs.
    async fn turn(&self, batch_bytes: usize) -> OwnedSemaphorePermit {
        let needed = CODECS_MEBIBYTES + (batch_bytes >> 20);
        let taken = needed.max(self.mebibytes.div_ceil(self.processors)).min(self.mebibytes);
        let turn = self.memory.clone().acquire_many_owned(taken as u32).await;
        turn.expect("the semaphore is never closed")
    }
}

impl Appends {
    fn with_capacity(entries: usize) -> Self {
        Self { outcomes: Vec::with_capacity(entries), unacknowledged: Vec::new() }
    }
}

impl Appending {
    /// Waits until every entry is appended or refused.
    pub async fn finished(self) -> Appends {
        match self {
            Self::Done(appends) => appends,
            Self::UnderWay(appends) => appends.await,
        }
    }
}

impl ProduceService {
    /// As [`Self::append`], for a request of the connection with this id. A request for a single partition first queues there if the
    /// partition is crowded.
    pub fn append_in_turn(
        self: &Arc<Self>,
        connection: u64,
        entries: Vec<ProduceEntry>,
        acks: i16,
    ) -> Appending {
        match &entries[..] {
            [entry] if entry.partition.turnstile.arrive(connection, || self.clock.now_ms()) => {
                let service = self.clone();
                Appending::UnderWay(Box::pin(async move {
                    entries[0].partition.turnstile.pass().await;
                    service.append(entries, acks).finished().await
                }))
            }
            _ => self.append(entries, acks),
        }
    }

    /// Appends every entry, in order. Later requests see the effects once that is done.
    pub fn append(self: &Arc<Self>, entries: Vec<ProduceEntry>, acks: i16) -> Appending {
        let mut appends = Appends::with_capacity(entries.len());
        let now_ms = self.clock.now_ms();
        // Most requests have one entry, and need no clock.
        let since = (entries.len() > 1).then(Instant::now);
        let mut entries = entries.into_iter();
        while let Some(entry) = entries.next() {
            let spent = since.map_or(Duration::ZERO, |since| since.elapsed());
            let time_max = SERVING_TIME_MAX.saturating_sub(spent);
            let attempt = Attempt { acks, now_ms, time_max: Some(time_max), read: None };
            let checked = match entry.partition.would_wait(entry.records.len(), acks) {
                true => Err(Unfinished::NeedsTime),
                false => self.schemas.check(&entry.partition, entry.records.clone(), attempt),
            };
            match checked {
                Ok(checked) => self.append_checked(&mut appends, entry, checked),
                Err(need) => {
                    let left = std::iter::once(entry).chain(entries).collect();
                    return Appending::UnderWay(Box::pin(
                        self.clone().append_left(appends, left, acks, need),
                    ));
                }
            }
        }
        Appending::Done(appends)
    }

    /// Appends the remaining entries of a request. The request waits at most once for unknown schema ids, and holds no thread meanwhile.
    async fn append_left(
        self: Arc<Self>,
        mut appends: Appends,
        mut left: Vec<ProduceEntry>,
        acks: i16,
        need: Unfinished,
    ) -> Appends {
        if need == Unfinished::NeedsTime {
            (appends, left) = self.clone().append_apart(appends, left, acks, None).await;
        }
        if !left.is_empty() {
            let read = self.schemas.next_read().await;
            (appends, left) = self.append_apart(appends, left, acks, Some(read)).await;
        }
        assert!(left.is_empty(), "with a read and without a limit on time, every check ends");
        appends
    }

    /// Appends entries on another thread, until an entry needs a read of schema ids. Returns that entry and the later ones.
    async fn append_apart(
        self: Arc<Self>,
        mut appends: Appends,
        entries: Vec<ProduceEntry>,
        acks: i16,
        read: Option<ReadOutcome>,
    ) -> (Appends, Vec<ProduceEntry>) {
        let batch_bytes = entries.iter().map(|entry| entry.records.len()).max().unwrap_or(0);
        let turn = self.long_appends.turn(batch_bytes).await;
        // Dropped with this future, when a node that stops has waited long enough: it closes its logs then.
        let wanted = Arc::new(());
        let is_wanted = Arc::downgrade(&wanted);
        let blocking = self.blocking;
        let work = move || {
            let (_turn, mut entries) = (turn, entries.into_iter());
            while let Some(entry) = entries.next() {
                let attempt =
                    Attempt { acks, now_ms: self.clock.now_ms(), time_max: None, read: read.as_ref() };
                match self.schemas.check(&entry.partition, entry.records.clone(), attempt) {
                    _ if is_wanted.strong_count() == 0 => break,
                    Ok(checked) => self.append_checked(&mut appends, entry, checked),
                    Err(_) => return (appends, std::iter::once(entry).chain(entries).collect()),
                }
            }
            (appends, Vec::new())
        };
        let progress = blocking.run(work).await;
        drop(wanted);
        progress
    }

    fn append_checked(
        &self,
        appends: &mut Appends,
        entry: ProduceEntry,
        checked: Result<CheckedAppend, PartitionAppendError>,
    ) {
        let ProduceEntry { partition, records, guard, is_buffered } = entry;
        match checked {
            Ok(checked) if is_buffered => {
                appends.outcomes.push(ProduceOutcome::Checked(partition, checked.batch.into_bytes()))
            }
            checked => self.append_to(appends, (partition, guard), (checked, records.len())),
        }
    }

    /// Appends a batch for which the producer has sent so many `bytes`, or notes its refusal.
    pub(crate) fn append_to(
        &self,
        appends: &mut Appends,
        (partition, guard): (Arc<Partition>, Option<VerificationGuard>),
        (checked, bytes): (Result<CheckedAppend, PartitionAppendError>, usize),
    ) {
        let terms = TransactionTerms { guard, ..TransactionTerms::default() };
        let appended = checked.and_then(|checked| partition.append_checked(checked, terms));
        partition.traffic().note_append(bytes, &appended);
        let outcome = match appended {
            Ok(appended) => {
                self.listeners.after_append(&partition, &appended);
                let index = appends.outcomes.len();
                appends.unacknowledged.extend(Unacknowledged::of(index, partition, &appended));
                ProduceOutcome::Appended(appended)
            }
            Err(error) => ProduceOutcome::Refused { error, log_start: partition.log().log_start_offset() },
        };
        appends.outcomes.push(outcome);
    }
}
