//! Whether what a source has answered continues a mirror.
//!
//! After every interruption, the source is asked where the mirror's last epoch ends ([`check_epoch_end`]), and sends the mirror's last batch
//! again, which [`take`] compares. The first finds a truncation even if that batch is gone, and the second finds a new topic without ids.

use bytes::Bytes;
use record::{AnyHeader, BatchHeader, Batches};
use types::{LeaderEpoch, Offset};

use crate::{Fault, epochs};

/// Leaves room for the offsets of this cluster.
const OFFSET_MAX: i64 = i64::MAX / 2;

/// The end of a mirror's log.
#[derive(Clone, Copy, Debug)]
pub struct MirrorEnd {
    /// The next offset.
    pub offset: Offset,
    /// The epoch of the last batch; `None` if the log has never had one.
    pub last_epoch: Option<LeaderEpoch>,
    /// The last batch, until the source has confirmed it.
    pub unconfirmed: Option<BatchHeader>,
}

impl MirrorEnd {
    /// From where the source is read.
    pub fn fetch_offset(&self) -> Offset {
        self.unconfirmed.map_or(self.offset, |batch| batch.last_offset())
    }
}

/// What else decides about fetched batches.
#[derive(Clone, Copy, Debug)]
pub struct Terms {
    /// The mirror's leader epoch. Its followers take no batch of a later one.
    pub leader_epoch: LeaderEpoch,
    /// The topic is compacted, and tombstones that were written after the mirror's end may be gone already.
    pub may_miss_deletions: bool,
}

/// The part of an answer that continues a mirror.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Taken {
    /// Whole batches to append. Their checksums are left to the log.
    pub batches: Bytes,
    /// The answer had a batch, so the mirror's end is confirmed.
    pub confirms: bool,
    /// The largest timestamp among the batches, in milliseconds.
    pub newest_ms: Option<i64>,
    /// The epoch of the next batch, which has to wait until the mirror's epoch is raised.
    pub held_epoch: Option<LeaderEpoch>,
}

/// Judges the records of a fetch from [`MirrorEnd::fetch_offset`].
///
/// # Errors
/// If they cannot continue the mirror. The batches before an invalid one are taken first.
pub fn take(records: &Bytes, end: &MirrorEnd, terms: Terms) -> Result<Taken, Fault> {
    let (mut taken, mut range) = (Taken::default(), 0..0);
    let (mut next, mut epoch, mut first) = (end.offset, end.last_epoch, None);
    for batch in Batches::new(records.clone()) {
        let judged =
            batch.map_err(|error| invalid(next, &error)).and_then(|batch| usable(&batch.header(), next));
        let judged = judged.and_then(|header| match end.unconfirmed.filter(|_| !taken.confirms) {
            Some(own) if header.base_offset < end.offset => compare(&own, &header).map(|()| (header, true)),
            _ => continues(&header, next, epoch, terms).map(|()| (header, false)),
        });
        let (header, is_known) = match judged {
            Ok(judged) => judged,
            Err(fault) if range.is_empty() => return Err(fault),
            Err(_) => break,
        };
        taken.confirms = true;
        if is_known {
            range = header.size()..header.size();
            continue;
        }
        if header.partition_leader_epoch > terms.leader_epoch {
            taken.held_epoch = Some(header.partition_leader_epoch);
            break;
        }
        // One append goes into one segment, whose offsets have 31 bits.
        if header.last_offset().0 - first.get_or_insert(header.base_offset).0 > i64::from(i32::MAX) {
            break;
        }
        (next, epoch) = (header.next_offset(), Some(header.partition_leader_epoch));
        taken.newest_ms = taken.newest_ms.max(Some(header.max_timestamp));
        range.end += header.size();
    }
    taken.batches = records.slice(range);
    debug_assert_eq!(taken.breach(end, terms), None);
    Ok(taken)
}

/// The header of a batch that a log of this cluster may have.
///
/// # Errors
/// For old formats, batches without an epoch, and values that Kafka never writes.
pub fn usable(header: &AnyHeader, offset: Offset) -> Result<BatchHeader, Fault> {
    let header = *header.as_batch().ok_or(Fault::OldFormat { offset, magic: header.magic() })?;
    // Codec 7 would be a pointer into our own object store.
    header.attributes.codec().map_err(|error| invalid(offset, &error))?;
    if !(0..OFFSET_MAX).contains(&header.base_offset.0) || header.last_offset_delta < 0 {
        return Err(invalid(offset, &"its offsets are out of range"));
    }
    match header.partition_leader_epoch.0 {
        epoch if (0..=epochs::SOURCE_MAX.0).contains(&epoch) => Ok(header),
        epoch => Err(Fault::NoEpoch { offset: header.base_offset, epoch }),
    }
}

/// Compaction on either side may have removed records of the batch, or given it a time for the deletion of its tombstones.
fn compare(own: &BatchHeader, source: &BatchHeader) -> Result<(), Fault> {
    let identity = |it: &BatchHeader| {
        (
            it.base_offset,
            it.last_offset(),
            it.partition_leader_epoch,
            it.producer_id,
            it.producer_epoch,
            it.base_sequence,
        )
    };
    let is_cleaned =
        |it: &BatchHeader| it.count <= it.last_offset_delta || it.attributes.has_delete_horizon();
    match identity(own) == identity(source)
        && (own.crc == source.crc || is_cleaned(own) || is_cleaned(source))
    {
        true => Ok(()),
        false => {
            Err(Fault::Diverged { offset: own.base_offset.max(source.base_offset), end: own.next_offset() })
        }
    }
}

fn continues(
    header: &BatchHeader,
    next: Offset,
    epoch: Option<LeaderEpoch>,
    terms: Terms,
) -> Result<(), Fault> {
    // The source's log may start within its first batch.
    let Some(epoch) = epoch else { return Ok(()) };
    if header.base_offset < next || header.partition_leader_epoch < epoch {
        return Err(Fault::Diverged { offset: header.base_offset, end: next });
    }
    let has_gap = header.base_offset > next || header.count <= header.last_offset_delta;
    match has_gap && terms.may_miss_deletions {
        true => Err(Fault::MissedDeletions { offset: next }),
        false => Ok(()),
    }
}

fn invalid(offset: Offset, reason: &dyn ToString) -> Fault {
    Fault::Invalid { offset, reason: reason.to_string() }
}

/// Judges the source's answer to OffsetForLeaderEpoch for the mirror's last epoch. A negative offset says nothing.
///
/// # Errors
/// If the source does not have all of the mirror's records of that epoch.
pub fn check_epoch_end(
    end: &MirrorEnd,
    (epoch, source_end): (LeaderEpoch, Offset),
    is_compacted: bool,
) -> Result<(), Fault> {
    if source_end.0 < 0 {
        Ok(())
    } else if source_end < end.offset {
        Err(Fault::Truncated { source_end, end: end.offset })
    } else if Some(epoch) < end.last_epoch && !is_compacted {
        Err(Fault::Diverged { offset: end.offset.plus(-1), end: end.offset })
    } else {
        Ok(())
    }
}

/// How a mirror goes on after its source has refused an offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fit {
    /// It has never had records, and begins at this offset.
    StartAt(Offset),
    /// The source has deleted exactly what the mirror has, so there is no batch to compare.
    Confirmed,
    /// The source has changed since its answer: it is compared again.
    Again,
}

/// Judges the source's log start and high watermark after OFFSET_OUT_OF_RANGE.
///
/// # Errors
/// If records are missing on either side. A follower would empty or cut its log; a mirror may have the last copy.
pub fn fit(end: &MirrorEnd, source_start: Offset, source_end: Offset) -> Result<Fit, Fault> {
    if source_start.0 >= OFFSET_MAX {
        Err(invalid(source_start, &"the log start is out of range"))
    } else if source_start > end.offset {
        end.last_epoch.map_or(Ok(Fit::StartAt(source_start)), |_| {
            Err(Fault::Overtaken { source_start, end: end.offset })
        })
    } else if source_end < end.offset {
        Err(Fault::Truncated { source_end, end: end.offset })
    } else if source_start == end.offset {
        Ok(Fit::Confirmed)
    } else {
        Ok(Fit::Again)
    }
}
