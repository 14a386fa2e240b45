//! A *chain* is one copy of a partition in the archive: pieces from a log start on. Its id is the time at which it began. The catalog
//! says where each chain ends, so that the next leader goes on there.

use bytes::Bytes;
use protocol::private_messages::catalog::CatalogPartition;
use protocol::private_messages::chain::Chain;
use protocol::private_messages::tail_index::TailPiece;
use replication::LeaderEpochs;
use types::{ColdSort, Offset};

use crate::history::{History, epoch_before};

/// A compacted log is copied anew when its chain has this much more than twice its size.
const SURPLUS_BYTES: u64 = 16 << 20;
/// A very short `delete.retention.ms` must not cause a new chain in every round.
const TOMBSTONE_MS_MIN: i64 = 600_000;

/// A leader's log.
#[derive(Clone, Copy, Debug)]
pub struct ChainedLog<'a> {
    /// The log start offset.
    pub start: Offset,
    /// The log end offset.
    pub end: Offset,
    /// Its leader epochs.
    pub epochs: &'a LeaderEpochs,
    /// For a compacted log: its size, and `delete.retention.ms`.
    pub compaction: Option<(u64, i64)>,
}

/// The chain in a field of a catalog or of a response; `None` if the partition has none.
pub fn chain_of(field: &Bytes) -> Option<Chain> {
    crate::decode(field.clone()).ok()
}

impl ChainedLog<'_> {
    /// Whether the log has had the last record of a chain.
    pub fn continues(&self, chain: &Chain) -> bool {
        let epoch = self.epochs.epoch_at(Offset(chain.end_offset - 1)).filter(|_| chain.last_epoch >= 0);
        chain.end_offset <= self.end.0 && epoch.is_none_or(|epoch| epoch.0 == chain.last_epoch)
    }

    /// The chain that gets the log's next records: `current`, or a new one.
    pub fn chain(&self, current: Option<&Chain>, now_ms: i64) -> Chain {
        let is_outdated = |chain: &Chain| {
            self.compaction.filter(|_| chain.complete_ms >= 0).is_some_and(|(bytes, tombstone_ms)| {
                // Compaction may have removed a tombstone that the chain lacks.
                let is_late = chain.end_offset < self.end.0
                    && now_ms.saturating_sub(chain.complete_ms) > tombstone_ms.max(TOMBSTONE_MS_MIN);
                is_late || chain.bytes.unsigned_abs() > 2 * bytes + SURPLUS_BYTES
            })
        };
        match current {
            Some(chain) if self.continues(chain) && !is_outdated(chain) => chain.clone(),
            _ => self.new_chain(current, now_ms),
        }
    }

    /// An empty chain. Once it is complete, it replaces the `previous` one, unless the log has lost records of that.
    pub fn new_chain(&self, previous: Option<&Chain>, now_ms: i64) -> Chain {
        let id = now_ms.max(previous.map_or(0, |it| it.id).saturating_add(1));
        let replaces_from = previous.filter(|it| self.continues(it)).map_or(id, |it| it.replaces_from);
        Chain { id, replaces_from, end_offset: self.start.0, ..Default::default() }
    }
}

/// The chain from which a partition is restored as of `until_ms`; `None` if no piece is of a pack. A chain that has all that the catalog
/// calls saved comes first, and then the one with the latest records.
pub fn choose_chain(pieces: &[&TailPiece], known: &CatalogPartition, until_ms: i64) -> Option<i64> {
    let mut packed: Vec<&TailPiece> = pieces.iter().copied().filter(|it| it.chain_id > 0).collect();
    packed.cold_sort_by(|a, b| a.chain_id.cmp(&b.chain_id));
    let saved = chain_of(&known.chain).filter(|it| it.end_offset > known.start_offset);
    // Earlier chains may have other records in the same epochs.
    let own_from = saved.as_ref().filter(|it| it.complete_ms >= 0).map_or(0, |it| it.replaces_from);
    let rank = |chain: &&[&TailPiece]| {
        let earlier = || chain.iter().filter(|it| it.saved_ms <= until_ms);
        let start = earlier().map(|it| it.log_start).fold(known.start_offset.max(0), i64::max);
        let has_saved = saved.as_ref().is_none_or(|saved| {
            let mut reached =
                History::empty_at(Offset(start)).tail(chain).into_iter().map(|index| chain[index]);
            let last = reached.find(|it| it.end_offset >= saved.end_offset);
            start >= saved.end_offset
                || last.is_some_and(|it| epoch_before(it, saved.end_offset) == Some(saved.last_epoch))
        });
        let reach = earlier().map(|it| (epoch_before(it, it.end_offset), it.end_offset)).max();
        // Among the chains that began later, the first has had the least compaction.
        (
            has_saved,
            chain[0].chain_id >= own_from,
            reach,
            if reach.is_some() { chain[0].chain_id } else { -chain[0].chain_id },
        )
    };
    packed.chunk_by(|a, b| a.chain_id == b.chain_id).max_by_key(rank).map(|chain| chain[0].chain_id)
}

/// Whether a `later` piece is of a log that has lost the last record of an `earlier` one.
pub fn contradicts(later: &TailPiece, earlier: &TailPiece) -> bool {
    epoch_before(later, earlier.end_offset) > epoch_before(earlier, earlier.end_offset)
}

#[cfg(test)]
mod tests {
    use protocol::private_messages::tail_index::TailEpoch;
    use types::LeaderEpoch;

    use super::*;

    fn saved() -> Chain {
        Chain {
            id: 5,
            replaces_from: 3,
            end_offset: 20,
            last_epoch: 1,
            bytes: 100 << 20,
            complete_ms: 9,
            ..Default::default()
        }
    }

    #[test]
    fn a_new_chain_replaces_only_one_whose_records_the_log_has_had() {
        const DAY_MS: i64 = 86_400_000;
        for (epoch, end, compaction, expected) in [
            (1, 30, None, (5, 3)),
            (1, 19, None, (DAY_MS, DAY_MS)),
            (2, 30, None, (DAY_MS, DAY_MS)),
            (1, 30, Some((50 << 20, DAY_MS)), (5, 3)),
            (1, 30, Some((1 << 20, DAY_MS)), (DAY_MS, 3)),
            (1, 30, Some((50 << 20, 1000)), (DAY_MS, 3)),
        ] {
            let epochs = &LeaderEpochs::from_entries([(LeaderEpoch(epoch), Offset(0))]);
            let log = ChainedLog { start: Offset(0), end: Offset(end), epochs, compaction };
            let chain = log.chain(Some(&saved()), DAY_MS);
            assert_eq!((chain.id, chain.replaces_from), expected, "{log:?}");
        }
    }

    #[test]
    fn a_restore_takes_the_chain_with_the_saved_records_even_if_it_is_older_or_newer() {
        let piece = |chain_id, start_offset, end_offset, epoch| {
            let epochs = vec![TailEpoch { epoch, ..Default::default() }];
            TailPiece { chain_id, saved_ms: chain_id, start_offset, end_offset, epochs, ..Default::default() }
        };
        let known = CatalogPartition {
            start_offset: 0,
            chain: crate::encode(&saved()).unwrap(),
            ..Default::default()
        };
        let (first, second, again, diverged) =
            (piece(5, 0, 10, 1), piece(5, 10, 20, 1), piece(7, 0, 20, 1), piece(8, 0, 30, 2));
        assert_eq!(choose_chain(&[&first, &second, &again, &diverged], &known, 6), Some(5));
        assert_eq!(choose_chain(&[&second, &again, &diverged], &known, 6), Some(7));
        assert_eq!(choose_chain(&[&first, &second, &piece(7, 0, 10, 1)], &known, 9), Some(5));
    }
}
