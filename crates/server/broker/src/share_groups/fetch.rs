//! ShareFetch: reads the log from the first available record, and locks the records that the member gets.
//!
//! No mutex is held while the log is read. If another member acquires the records during the read, the fetch reads again from the next
//! available record.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt;
use io::FileRegion;
use share_coordinator::partition::{AcquireRequest, AcquiredRecords, Check, Limits, LogBatch};
use share_coordinator::sessions::ShareMember;
use storage::{BatchPlace, IoMode, LogError, batch_places};
use tokio::time::Instant;
use types::{ErrorCode, Offset, TopicIdPartition};

use super::ShareGroups;
use super::led_share_partition::LedSharePartition;
use crate::partition::{
    Isolation, Partition, PartitionRead, PartitionReadError, ReadError, ReadFrom, ReadRequest, Source,
};

/// The parameters of a ShareFetch request: which partitions to read, how much to read, and how long to wait.
#[derive(Clone, Debug)]
pub struct ShareFetch {
    /// The member that has sent the request.
    pub member: ShareMember,
    /// The partitions, in the order in which they are read.
    pub partitions: Vec<Arc<Partition>>,
    /// The limit on the number of records, for all partitions together.
    pub acquire: AcquireRequest,
    /// The limit on the bytes of all partitions together. The last batch may exceed the limit.
    pub max_bytes: usize,
    /// As soon as this many bytes are available, the fetch is answered without waiting for `max_wait`.
    pub min_bytes: usize,
    /// How long to wait for `min_bytes`.
    pub max_wait: Duration,
}

/// The records that a ShareFetch has read from one partition and has locked for the member.
#[derive(Debug)]
pub struct ShareRead {
    /// The batches of the log from the first acquired record to the last acquired record.
    pub records: FileRegion,
    /// The offset ranges within `records` that are locked for the member.
    pub acquired: Vec<AcquiredRecords>,
    pub(super) source: Source,
    pub(super) partition: Arc<Partition>,
    /// `None` if another broker has the locks.
    pub(super) share_partition: Option<Arc<LedSharePartition>>,
}

/// Why a ShareFetch fails for one partition.
#[derive(Debug, thiserror::Error)]
pub enum ShareFetchError {
    /// The partition's log cannot be read on this broker.
    #[error(transparent)]
    Read(#[from] PartitionReadError),
    /// The share coordinator has refused to read or to write the state of the share partition.
    #[error("the state of the share partition is not available: {0}")]
    State(ErrorCode),
    /// This broker acts for the leader, which has refused or has not answered.
    #[error("the leader of the partition: {0}")]
    OfLeader(ErrorCode),
}

pub(super) type Results = Vec<(TopicIdPartition, Result<ShareRead, ShareFetchError>)>;

/// A fetch that is not answered yet.
struct PendingFetch {
    service: Arc<ShareGroups>,
    request: ShareFetch,
    /// The share partition for each partition of the request; `None` if this broker does not lead the partition.
    share_partitions: Vec<Option<Arc<LedSharePartition>>>,
    /// For each partition of the request, the check that must pass before this fetch delivers records. In a check, the driver task verifies
    /// that the state in memory still matches the share coordinator's state.
    checks: Vec<Check>,
    limits: Limits,
    isolation: Isolation,
}

impl ShareGroups {
    /// Locks records as soon as `min_bytes` are available or `max_wait` has passed. The result omits partitions with neither records nor an
    /// error.
    pub(super) async fn fetch(self: Arc<Self>, mut request: ShareFetch) -> Results {
        let deadline = Instant::now() + request.max_wait;
        request.max_bytes = request.max_bytes.min(usize::try_from(self.parts.fetch.max_bytes()).unwrap_or(0));
        let config = self.parts.groups.config(&request.member.group_id);
        let isolation = match &*config.share_isolation_level {
            "read_committed" => Isolation::ReadCommitted,
            _ => Isolation::ReadUncommitted,
        };
        let open = |partition: &Arc<Partition>| {
            Some(self.open(&request.member.group_id, partition.id(), partition.led_epoch()?))
        };
        let share_partitions: Vec<_> = request.partitions.iter().map(open).collect();
        let now_ms = self.parts.ports.uptime_ms();
        let check = |share_partition: &Arc<LedSharePartition>| {
            if share_partition.checks().age_ms(now_ms) >= config.share_session_timeout_ms.into() {
                share_partition.request_state_check(now_ms);
            }
            share_partition.checks().last()
        };
        let checks = share_partitions
            .iter()
            .map(|share_partition| share_partition.as_ref().map(check).unwrap_or_default())
            .collect();
        let pending = Arc::new(PendingFetch {
            service: self.clone(),
            request,
            share_partitions,
            checks,
            limits: self.limits_of(&config),
            isolation,
        });
        if let Some(results) = pending.attempt(false).await {
            return results;
        }
        loop {
            // The fetch first registers in the purgatory (`wait`), and only then tries to acquire records. In this order it misses no
            // change of a partition.
            //
            // The purgatory calls the closure after each change, and the wait ends when the closure returns `Some`. But the purgatory also
            // calls the closure at the first poll (`now_or_never` below), when nothing has changed. `is_first` makes the closure return
            // `None` for that call.
            let keys = pending.request.partitions.iter().map(|partition| partition.id());
            let mut is_first = true;
            let mut changed = pin!(
                self.parts
                    .fetch
                    .delayed()
                    .wait(keys, deadline, move || (!std::mem::take(&mut is_first)).then_some(()))
            );
            let is_last = changed.as_mut().now_or_never().is_some() || Instant::now() >= deadline;
            if let Some(results) = pending.attempt(is_last).await {
                return results;
            }
            let _ = changed.await;
        }
    }

    /// Counts the bytes that are sent to the member, for the metrics.
    pub(super) fn note_sent(&self, read: &ShareRead) {
        read.partition.traffic().note_sent(read.records.length, false);
        if let Some(tier) = self.parts.fetch.tiered_storage().filter(|_| read.source == Source::Tier) {
            tier.cold.note_sent(&read.partition, read.records.length);
        }
    }

    /// Unlocks records that were acquired but will not be sent, and restores their delivery counts.
    pub(super) fn give_back(&self, member: &ShareMember, read: &ShareRead) {
        let Some(share_partition) = &read.share_partition else { return };
        share_partition.change(|partition| partition.give_back(&member.member_id, &read.acquired));
        self.wake_fetches(share_partition);
    }
}

impl PendingFetch {
    /// Tries to acquire records. Returns `None` if the fetch has to wait longer. `is_last` marks the final attempt, which never returns
    /// `None`.
    async fn attempt(self: &Arc<Self>, is_last: bool) -> Option<Results> {
        let mut results = self.read_all(is_last, IoMode::NonBlocking);
        if !results.iter().any(|(_, result)| result.is_ok())
            && results.iter().any(|(_, result)| needs_disk(result))
        {
            let pending = self.clone();
            results = self
                .service
                .parts
                .ports
                .blocking
                .run(move || pending.read_all(is_last, IoMode::Blocking))
                .await;
        }
        results.retain(|(_, result)| !needs_disk(result));
        // The fetch stops waiting if there are records or a leadership error. After any other error the fetch keeps waiting, because an
        // early response would make the client repeat its request immediately.
        let ends_wait = |result: &_| {
            matches!(result, Ok(_) | Err(ShareFetchError::Read(PartitionReadError::Leadership(_))))
        };
        let is_loaded = || {
            let is_ready = |share_partition: &LedSharePartition, check| {
                share_partition.state().is_some() && share_partition.checks().has_passed(check)
            };
            self.share_partitions.iter().zip(&self.checks).all(|(share_partition, check)| {
                share_partition.as_ref().is_none_or(|share_partition| is_ready(share_partition, *check))
            })
        };
        (is_last
            || results.iter().any(|(_, result)| ends_wait(result))
            || self.request.min_bytes == 0 && is_loaded())
        .then_some(results)
    }

    fn read_all(&self, is_last: bool, io_mode: IoMode) -> Results {
        let has_enough =
            is_last || self.request.min_bytes <= 1 || self.available_bytes(io_mode) >= self.request.min_bytes;
        let mut acquire = self.request.acquire.clone();
        let mut bytes_left = self.request.max_bytes;
        let mut results = Vec::new();
        for ((partition, share_partition), check) in
            self.request.partitions.iter().zip(&self.share_partitions).zip(&self.checks)
        {
            let may_acquire = has_enough && acquire.records_max > 0 && bytes_left > 0;
            let result = match (partition.check_readable(None, ReadFrom::Leader), share_partition) {
                (Err(error), _) => {
                    // Wakes the share partition's driver task, which ends if this broker no longer leads the partition.
                    share_partition.iter().for_each(|share_partition| share_partition.changed.notify_one());
                    Err(PartitionReadError::from(error).into())
                }
                (Ok(()), Some(share_partition))
                    if may_acquire && share_partition.is_current(partition.led_epoch()) =>
                {
                    self.acquire(partition, (share_partition, *check), &acquire, bytes_left, io_mode)
                }
                (Ok(()), _) => Ok(None),
            };
            if let Ok(Some(read)) = &result {
                acquire.records_max -=
                    read.acquired.iter().map(|it| it.offsets.end - it.offsets.start).sum::<i64>();
                bytes_left = bytes_left.saturating_sub(read.records.length);
            }
            results.extend(result.transpose().map(|result| (partition.id(), result)));
        }
        results
    }

    /// The number of bytes that the fetch could deliver now. If a partition's records are in remote storage, or if the read fails, the
    /// partition counts as having `min_bytes` available.
    fn available_bytes(&self, io_mode: IoMode) -> usize {
        let of_partition =
            |(partition, share_partition): (&Arc<Partition>, &Option<Arc<LedSharePartition>>)| {
                let from = self.next_offset(partition, share_partition.as_ref()?)?;
                Some(match self.read(partition, from, self.request.max_bytes, io_mode) {
                    Ok(read) if read.source == Source::Local => {
                        read.records.map_or(0, |region| region.length)
                    }
                    _ => self.request.min_bytes,
                })
            };
        self.request
            .partitions
            .iter()
            .zip(&self.share_partitions)
            .filter_map(of_partition)
            .fold(0, usize::saturating_add)
    }

    fn acquire(
        &self,
        partition: &Arc<Partition>,
        (share_partition, check): (&Arc<LedSharePartition>, Check),
        acquire: &AcquireRequest,
        max_bytes: usize,
        io_mode: IoMode,
    ) -> Result<Option<ShareRead>, ShareFetchError> {
        (*share_partition.written.borrow()).map_err(ShareFetchError::State)?;
        if !share_partition.checks().has_passed(check) {
            return Ok(None);
        }
        let mut tried = None;
        while let Some(from) =
            self.next_offset(partition, share_partition).filter(|from| tried.replace(*from) != Some(*from))
        {
            let read = match self.read(partition, from, max_bytes, io_mode) {
                // The log start offset has just moved past `from`. The next iteration skips the deleted records.
                Err(PartitionReadError::Read(ReadError::OffsetOutOfRange { .. })) => continue,
                read => read?,
            };
            let Some(region) = &read.records else { break };
            let places = batch_places(region, from, acquire.records_max, io_mode)
                .map_err(|error| PartitionReadError::Read(error.into()))?;
            let batches: Vec<_> = places
                .iter()
                .map(|it| LogBatch {
                    offsets: it.offsets.clone(),
                    is_aborted: is_aborted(it, &read),
                    is_empty: it.is_empty,
                })
                .collect();
            let now_ms = self.service.parts.ports.uptime_ms();
            let Some((acquired, _)) =
                share_partition.change(|it| it.acquire(from, &batches, acquire, &self.limits, now_ms))
            else {
                break;
            };
            if let Some(records) = containing(region, &places, &acquired) {
                share_partition.locked.notify_one();
                return Ok(Some(ShareRead {
                    records,
                    acquired,
                    source: read.source,
                    partition: partition.clone(),
                    share_partition: Some(share_partition.clone()),
                }));
            }
        }
        Ok(None)
    }

    /// The offset of the first available record that the member may read. As a side effect, archives the records before the log start
    /// offset.
    fn next_offset(&self, partition: &Partition, share_partition: &LedSharePartition) -> Option<Offset> {
        let offsets = partition.log().offsets();
        let (next, _) = share_partition.change(|it| {
            let before = it.ticket();
            it.skip(0..offsets.log_start.0);
            if it.ticket() != before {
                tracing::warn!(share_partition = %share_partition.key, log_start = %offsets.log_start, "records were deleted before the share group processed them");
            }
            it.next_offset(&self.limits)
        })?;
        next.filter(|next| *next < self.isolation.end(&offsets))
    }

    fn read(
        &self,
        partition: &Arc<Partition>,
        from: Offset,
        max_bytes: usize,
        io_mode: IoMode,
    ) -> Result<PartitionRead, PartitionReadError> {
        self.service.parts.fetch.read(
            partition,
            ReadRequest::of_consumer(from, max_bytes, self.isolation),
            io_mode,
        )
    }
}

fn needs_disk(result: &Result<ShareRead, ShareFetchError>) -> bool {
    matches!(
        result,
        Err(ShareFetchError::Read(PartitionReadError::Read(ReadError::Log(LogError::NotInMemory))))
    )
}

fn is_aborted(batch: &BatchPlace, read: &PartitionRead) -> bool {
    let mut aborted = read.aborted_transactions.iter().flatten();
    aborted.any(|it| {
        batch.transaction == Some(it.producer_id)
            && (it.first_offset.0..it.last_offset.0).contains(&batch.offsets.start)
    })
}

/// Trims `region` to the batches that contain the acquired records. The result begins with the batch of the first acquired record, and ends
/// with the batch of the last. Returns `None` if no record is acquired.
fn containing(
    region: &FileRegion,
    places: &[BatchPlace],
    acquired: &[AcquiredRecords],
) -> Option<FileRegion> {
    let first = acquired.first()?.offsets.start;
    let end = acquired.last()?.offsets.end;
    let position = places.iter().find(|place| place.offsets.end > first)?.bytes.start;
    let length = places.iter().find(|place| place.offsets.end >= end)?.bytes.end - position;
    Some(FileRegion { file: region.file.clone(), position, length: length as usize })
}
