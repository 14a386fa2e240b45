//! The indexes of a segment in remote storage. Each function returns `None` for bytes that are no such index.

use replication::LeaderEpochs;
use types::Offset;

use crate::checkpoint::LeaderEpochCheckpoint;
use crate::index::{AbortedTransaction, OffsetPosition, SortedEntry, TimestampOffset, TransactionIndex};

/// A search downloads at most so many bytes before its batch, unless the index itself has fewer entries.
const STRIDE_BYTES: u64 = 128 << 10;

/// The entries of an offset index that are worth their memory.
#[derive(Clone, Debug)]
pub struct SparseIndex {
    start: Offset,
    entries: Vec<OffsetPosition>,
}

impl SparseIndex {
    /// Of the `.index` of a segment that begins at `start`, and has so many `bytes`.
    pub fn new(content: &[u8], start: Offset, bytes: u64) -> Option<Self> {
        let mut entries: Vec<OffsetPosition> = ascending(content, start)?;
        entries.retain(|entry| entry.position < bytes);
        entries.dedup_by_key(|entry| entry.position / STRIDE_BYTES);
        entries.shrink_to_fit();
        Some(Self { start, entries })
    }

    /// The position of a batch that is not after the one with `offset`, and an offset of that batch.
    pub fn before(&self, offset: Offset) -> (u64, Offset) {
        let before = &self.entries[..self.entries.partition_point(|entry| entry.offset <= offset)];
        before.last().map_or((0, self.start), |entry| (entry.position, entry.offset))
    }
}

/// An offset below which no record has this timestamp or a larger one, by the `.timeindex` of a segment that begins at `start`.
pub fn offset_before(content: &[u8], start: Offset, timestamp_ms: i64) -> Option<Offset> {
    let entries: Vec<TimestampOffset> = ascending(content, start)?;
    let older = entries.partition_point(|entry| entry.timestamp_ms < timestamp_ms);
    // The index has no checksum. Offsets ascend, so the last entry but one is safe even if one of the two is damaged.
    Some(older.checked_sub(2).map_or(start, |index| entries[index].offset))
}

/// The entries of a `.txnindex`.
pub fn aborted_transactions(content: &[u8]) -> Option<Vec<AbortedTransaction>> {
    TransactionIndex::decode_all(content)
}

/// The entries of a `leader-epoch-checkpoint`.
pub fn leader_epochs(content: &[u8]) -> Option<LeaderEpochs> {
    let entries = LeaderEpochCheckpoint::decode(content)?;
    Some(LeaderEpochs::from_entries(entries.into_iter().map(|entry| (entry.epoch, entry.start_offset))))
}

/// The entries up to the first that does not ascend: a file of Kafka may end with zeros.
fn ascending<E: SortedEntry<N>, const N: usize>(content: &[u8], start: Offset) -> Option<Vec<E>> {
    let (entries, []) = content.as_chunks::<N>() else { return None };
    let mut entries: Vec<E> = entries.iter().map(|bytes| E::decode(bytes, start)).collect();
    let end = entries.windows(2).position(|pair| !pair[1].may_follow(&pair[0]));
    entries.truncate(end.map_or(entries.len(), |last| last + 1));
    Some(entries)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_damaged_entry_of_a_time_index_skips_no_record() {
        let begin = |entries: [(i64, u32); 3]| {
            let entries = entries.map(|(ms, offset)| [&ms.to_be_bytes()[..], &offset.to_be_bytes()].concat());
            offset_before(&entries.concat(), Offset(0), 250)
        };
        // The wanted record is between the offsets 20 and 30.
        assert_eq!(begin([(100, 10), (200, 20), (300, 30)]), Some(Offset(10)));
        assert_eq!(begin([(100, 10), (200, 29), (300, 30)]), Some(Offset(10)));
        assert_eq!(begin([(100, 10), (200, 20), (201, 30)]), Some(Offset(20)));
        assert_eq!(begin([(100, 99), (200, 20), (300, 30)]), Some(Offset(0)));
    }
}
